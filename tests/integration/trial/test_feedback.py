"""`try --feedback` writes one Markdown file for each student, and replaces only its own files."""

import json
import shutil
import subprocess
import sys
from contextlib import nullcontext

import pytest
from click.testing import CliRunner
from markdown_it import MarkdownIt

from orchestrator.cli.commands import grade
from orchestrator.cli.commands.trial import try_command
from orchestrator.trial.classes import grading
from orchestrator.trial.classes.feedback import Redactor
from orchestrator.trial.classes.submissions import in_folder
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import CODE
from paxos.grading.exercises.file import assembled
from tests.support.core.submissions import CLIENT_VALUE, file_with, grade_by_reading, write

MARKUP = "\n```\n````\n# Passed <script>x</script> ![x](y) | *x* \x1b[2J\r~~~"


@pytest.fixture(autouse=True)
def in_course(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    write(tmp_path, {"class/ada/my_paxos.py": file_with("pfpmp")})


@pytest.fixture
def graded_paths(monkeypatch):
    """Grade without running any code, and list the files that were graded."""
    paths = []

    def grade_file(path, *_):
        paths.append(path)
        return grade_by_reading(path)

    monkeypatch.setattr(grading, "_grade_file", grade_file)
    monkeypatch.setattr(grading, "copied_packages", lambda: nullcontext(""))
    return paths


def run(*words):
    return CliRunner().invoke(try_command, ["--allow-unconfined", *map(str, words)])


def texts(folder):
    return {file.name: file.read_text(encoding="utf-8") for file in folder.iterdir()}


def tokens(text):
    blocks = MarkdownIt().enable("table").parse(text)
    return [token for block in blocks for token in (block, *(block.children or ()))]


def results_in(text):
    blocks = MarkdownIt().enable("table").parse(text)
    cells = [blocks[i + 1].content for i, block in enumerate(blocks) if block.type == "td_open"]
    return cells[1::2]


def test_feedback_has_the_rows_results_and_nothing_private(tmp_path):
    raises = (
        "def pick_value(self, *_):\n"
        f"    print(paxos.__file__, {str(tmp_path / 'class/ada')!r}, {MARKUP!r})\n"
        f"    raise ValueError(__import__('os').getcwd() + ' my words ' + {MARKUP!r})"
    )
    files = {
        "ada/my_paxos.py": assembled({"pick_value": CLIENT_VALUE})[0],
        "boris/my_paxos.py": assembled({"pick_value": raises})[0],
        "chen/report.pdf": "%PDF",
    }
    write(tmp_path / "class", files)
    words = ["try", "--allow-unconfined", "--json", "--feedback=out", str(tmp_path / "class")]
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", *words], capture_output=True, text=True, check=False
    )
    report = json.loads(done.stdout)
    assert report["feedback"] == ["out/ada.md", "out/boris.md", "out/chen.md"]
    written = texts(tmp_path / "out")
    for row in report["files"]:
        text = written[f"{row['student']}.md"]
        assert results_in(text) == [*list(row.values())[1:6], row["together"]]
        others = {"ada", "boris", "chen"} - {row["student"]}
        for private in (*others, tmp_path.name, str(CODE), "paxos-try-", "paxos-grade-", "\x1b"):
            assert private not in text
        assert not any("Passed <" in t.content for t in tokens(text) if t.type != "fence")
    assert "my words" in written["boris.md"]
    assert "Passed <script>" in written["boris.md"]
    assert "reports = " in written["ada.md"]


def test_paths_are_shortened_and_a_classmates_file_is_not_named(tmp_path):
    write(tmp_path / "my class", {"ada.py": file_with("pmmmm"), "Bo King.py": "x = 1"})
    ada, _ = submissions = in_folder(tmp_path / "my class").submissions
    expected = {
        f"'{tmp_path}/my class/ada.py': no": "'.../ada.py': no",
        f"{tmp_path}/my class/Bo King.py": "...",
        "Bo King.py, line 1; ada.py, line 2": "..., line 1; ada.py, line 2",
        f"in {CODE}/paxos/text.py, {sys.base_prefix}": "in .../text.py, ...",
        str(tmp_path)[:-3]: "...",
        "n / 2, a/b": "n / 2, a/b",
    }
    redactor = Redactor(submissions)
    assert {text: redactor.redacted(text, ada) for text in expected} == expected


@pytest.mark.usefixtures("graded_paths")
def test_folder_with_two_students_names_neither(tmp_path):
    files = {"boris/my_paxos.py": file_with("ppfmm"), "chen/my_paxos.py": file_with("fmpmm")}
    write(tmp_path / "class/late", files)
    (_, row) = json.loads(run("class", "--feedback=out", "--json").stdout)["files"]
    text = texts(tmp_path / "out")["late.md"]
    assert "chen" in row["reasons"]
    assert results_in(text)[:5] == list(row.values())[1:6]
    assert "boris" not in text
    assert "chen" not in text


@pytest.mark.usefixtures("graded_paths")
def test_odd_names_get_distinct_files_and_stay_text(tmp_path):
    names = ["a:b", "a?b", "A_b", "a_b (2)", "CON", "-rf", "x" * 250, "x" * 249, "`<b>\n# 李"]
    write(tmp_path / "odd", {f"{name}/my_paxos.py": file_with("pmmmm") for name in names})
    assert run("odd", "--feedback=out").exit_code == 1
    written = texts(tmp_path / "out")
    assert len({name.casefold() for name in written}) == len(names)
    assert not any(set(name) & set(":?<`\n") or name[0] in ".-" for name in written)
    assert "CON.md" not in written
    titles = {
        next(t.content for t in tokens(x) if t.type == "code_inline") for x in written.values()
    }
    assert titles == {name.replace("\n", " ") for name in names}


@pytest.mark.usefixtures("graded_paths")
def test_file_names_keep_vowel_signs_and_a_participants_number(tmp_path):
    name = "Maria Fernanda de los Dolores Rodriguez-Villanueva y Castellanos"
    kept = ["किरण", "कुरण", f"{name}_41_assignsubmission_file"]
    long = [f"{'किरण ' * 15}_{number}_assignsubmission_onlinetext_" for number in (700001, 700002)]
    write(tmp_path / "odd", {f"{name}/my_paxos.py": file_with("pmmmm") for name in kept + long})
    run("odd", "--feedback=out")
    shortened = sorted(texts(tmp_path / "out").keys() - {f"{name}.md" for name in kept})
    assert [name.split("_")[1] for name in shortened] == ["700001", "700002"]


@pytest.mark.usefixtures("graded_paths")
def test_second_run_replaces_feedback_and_reports_what_it_keeps(tmp_path):
    write(tmp_path, {"class/boris/my_paxos.py": file_with("fmmmm"), "out/notes.md": "mine"})
    write(tmp_path, {"class/chen/my_paxos.py": file_with("fmmmm")})
    assert "chen.md" not in run("class", "--feedback=out").output
    before = texts(tmp_path / "out")
    shutil.rmtree(tmp_path / "class/chen")
    write(tmp_path, {"class/boris/my_paxos.py": file_with("pmmmm")})
    output = run("class", "--feedback=out").output
    after = texts(tmp_path / "out")
    assert results_in(after["boris.md"])[0] == "passed"
    assert after == before | {"boris.md": after["boris.md"]}
    assert [name for name in after if name in output] == ["chen.md"]


@pytest.mark.parametrize(
    "change",
    [
        lambda file: file.write_text("My own notes"),
        lambda file: file.write_text(f"Well done!\n{file.read_text()}"),
        lambda file: file.write_text(f"{file.read_text()}Well done!\n"),
        lambda file: file.symlink_to(file.rename(file.with_name("moved")).name),
    ],
    ids=["other", "edited above", "edited below", "link"],
)
def test_other_or_edited_file_is_refused_before_the_grading(tmp_path, graded_paths, change):
    run("class", "--feedback=out")
    change(tmp_path / "out/ada.md")
    before = texts(tmp_path / "out")
    assert isinstance(run("class", "--feedback=out").exception, LabError)
    assert (texts(tmp_path / "out"), len(graded_paths)) == (before, 1)


@pytest.mark.parametrize("folder", ["class", "class/out", "class/ada/out", "link/out", "file/out"])
def test_unusable_folder_is_refused_before_the_grading(tmp_path, graded_paths, folder):
    (tmp_path / "link").symlink_to("class")
    (tmp_path / "file").touch()
    before = set(tmp_path.rglob("*"))
    assert isinstance(run("class", "--feedback", folder).exception, LabError)
    assert (set(tmp_path.rglob("*")), graded_paths) == (before, [])


@pytest.mark.usefixtures("graded_paths")
def test_interrupted_run_leaves_earlier_feedback_unchanged(tmp_path, monkeypatch):
    write(tmp_path, {"class/boris/my_paxos.py": file_with("fmmmm")})
    run("class", "--feedback=out")
    before = texts(tmp_path / "out")
    write(tmp_path, {"class/ada/my_paxos.py": file_with("fffff")})

    def grade_first(submissions, *arguments, **options):
        grading.grade_each(submissions[:1], *arguments, **options)
        raise KeyboardInterrupt

    monkeypatch.setattr(grade, "grade_each", grade_first)
    run("class", "--feedback=out")
    assert (len(before), texts(tmp_path / "out")) == (2, before)


@pytest.mark.usefixtures("graded_paths")
def test_one_file_is_graded_and_its_feedback_may_be_beside_it(tmp_path):
    folder = tmp_path / "class/ada"
    for _ in range(2):
        assert run(folder / "my_paxos.py", "--feedback", folder / "feedback").exit_code == 1
    text = texts(folder / "feedback")["my_paxos.md"]
    assert results_in(text)[:2] == ["passed", "failed"]
    assert tmp_path.name not in text
