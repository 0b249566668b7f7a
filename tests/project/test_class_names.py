"""A class name means one thing in ``orchestrator/``, so that a reader knows which class runs."""

import ast
from collections import defaultdict

from tests.support.paths import ROOT


def shared_names(package):
    """Return the files of each class name that several files of a package define."""
    files = defaultdict(set)
    for path in package.rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.ClassDef):
                files[node.name].add(path.relative_to(package).as_posix())
    return {name: paths for name, paths in files.items() if len(paths) > 1}


def test_no_two_classes_of_the_orchestrator_share_a_name():
    assert shared_names(ROOT / "orchestrator") == {}


def test_a_shared_name_is_found(tmp_path):
    (tmp_path / "inner").mkdir()
    (tmp_path / "one.py").write_text("class Plan: ...\nclass Row: ...\n")
    (tmp_path / "inner/two.py").write_text("class Plan: ...\n")
    assert shared_names(tmp_path) == {"Plan": {"one.py", "inner/two.py"}}
