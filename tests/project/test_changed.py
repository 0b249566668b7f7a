"""The selection of tests for ``make test-changed``."""

import subprocess

import pytest

from tests.support.changed import TESTS_OF, changed_files, paths_for


def test_table_names_existing_paths_and_reaches_every_test_file(root):
    assert all(any(root.glob(f"{start}*")) for start in TESTS_OF)
    assert all((root / "tests" / one).exists() for row in TESTS_OF.values() for one in row.split())
    selected = {root / one for one in paths_for(root, TESTS_OF)}
    assert all(selected & set(file.parents) for file in (root / "tests").rglob("test_*.py"))


def test_longest_match_counts_and_no_test_is_selected_twice(root):
    own = "tests/project/test_changed.py"
    assert paths_for(root, [own, "tests/unit/test_deleted.py"]) == [own]
    assert paths_for(root, [own, "README.md", "orchestrator/trial/report.py"]) == [
        "tests/integration/trial",
        "tests/project",
        "tests/unit/orchestrator/try_kv",
    ]


@pytest.mark.needs("git")
def test_committed_moved_and_new_files_count_as_changed(tmp_path):
    git = [
        "git",
        "-c",
        "user.name=Test",
        "-c",
        "user.email=test@example.com",
        "-c",
        "commit.gpgsign=false",
    ]
    for name in ("same", "old"):
        (tmp_path / name).write_text(name)
    for words in ("init", "add .", "commit -m first", "mv old moved", "commit -m second"):
        subprocess.run([*git, *words.split()], cwd=tmp_path, check=True, capture_output=True)
    (tmp_path / "new file").touch()
    assert changed_files(tmp_path, "HEAD~") == ["moved", "old", "new file"]
    with pytest.raises(SystemExit, match="nonsense"):
        changed_files(tmp_path, "nonsense")
