"""Finding each student's answers in the folder that a course platform provides."""

from pathlib import Path

import pytest

from orchestrator.trial.classes._submissions import from_paths, in_folder
from paxos._exercises.file import skeleton
from tests.support.core.submissions import FIRST_ONLY, RIGHT, SAVED


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())


def outcomes(found):
    return {one.student: one.grade if one.problem else Path(one.path).name for one in found}


@pytest.mark.parametrize("wrapper", ["", "Assignment 1"])
def test_every_student_folder_has_one_file_or_a_reason(tmp_path, wrapper):
    files = {
        "renamed/my_paxos (2).py": RIGHT,
        "renamed/my_paxos.py": skeleton(),
        "nested/hw/final/answers.TXT": SAVED["UTF-16"],
        "nested/__MACOSX/._answers.TXT": b"\0\5",
        "nested/env/pyvenv.cfg": "",
        "nested/env/other.py": FIRST_ONLY,
        "copies/a.py": RIGHT,
        "copies/b.py": SAVED["BOM and CRLF"],
        "invalid/mine.py": skeleton().replace("        ...", "        return (", 1),
        "invalid/my_paxos.py": skeleton(),
        "untouched/my_paxos.py": skeleton(),
        "versions/a.py": RIGHT,
        "versions/b.py": FIRST_ONLY,
        "packed/work.ZIP": b"PK\3\4\0" + RIGHT.encode(),
        "report/report.pdf": b"%PDF",
        "nothing/.keep": "",
    }
    write(tmp_path / wrapper, files)
    write(tmp_path, {"__MACOSX/._renamed": b"\0"})
    found = {one.student: one for one in in_folder(tmp_path)}
    assert outcomes(found.values()) == {
        "renamed": "my_paxos (2).py",
        "nested": "answers.TXT",
        "copies": "a.py",
        "invalid": "mine.py",
        "untouched": "my_paxos.py",
        "versions": "error",
        "packed": "error",
        "report": "missing",
        "nothing": "missing",
    }
    assert "a.py, b.py" in found["versions"].problem
    assert "work.ZIP" in found["packed"].problem
    assert "my_paxos.py" in found["renamed"].note
    named = from_paths([str(tmp_path / wrapper / one) for one in found])
    assert named == list(found.values())


def test_every_file_of_a_flat_list_has_a_row_except_the_grades(tmp_path):
    files = {"ada_1_my_paxos.py": RIGHT, "bo_2_my_paxos-1.py": RIGHT}
    write(tmp_path, files | {"cy_3.zip": "", "di_4.pdf": "", "grades.csv": ""})
    expected = {name: name for name in files} | {"cy_3.zip": "error", "di_4.pdf": "missing"}
    assert outcomes(in_folder(tmp_path, [tmp_path / "grades.csv"])) == expected


def test_student_is_not_mistaken_for_the_folder_of_a_tool(tmp_path):
    environment = {"pyvenv.cfg": "", "lib/python3/site-packages/other.py": FIRST_ONLY}
    write(tmp_path / "venv", environment)
    write(tmp_path / "ada", environment | {"my_paxos.py": RIGHT})
    # An archiver may replace each letter outside ASCII with an underscore.
    write(tmp_path, {"___17/my_paxos.py": RIGHT, "__pycache__/my_paxos.pyc": b"\0"})
    assert outcomes(in_folder(tmp_path)) == {"ada": "my_paxos.py", "___17": "my_paxos.py"}
