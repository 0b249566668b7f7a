"""The map of the six parts agrees with the tree, the packages' docstrings and the contracts."""

import ast
import re
import tomllib

import pytest

from tests.support.paths import ROOT

PAGE = (ROOT / "docs/internals/architecture.md").read_text(encoding="utf-8")
MAP = PAGE.split("\n## The six parts\n")[1].split("\n## ")[0]
ROWS = [line.split(" | ") for line in MAP.splitlines() if line.count("|") == 7][1:]
FOLDERS = {row[0][2:]: re.findall(r"`([\w/]+)/`", row[2]) for row in ROWS if row[1:]}
PACKAGES = [
    file.parent.relative_to(ROOT).as_posix()
    for top in ("paxos", "node", "orchestrator")
    for file in sorted((ROOT / top).rglob("__init__.py"))
]


def part_of(folder):
    """Return the part that lists the folder, or the nearest one around it."""
    matches = [
        (len(listed), part)
        for part, folders in FOLDERS.items()
        for listed in folders
        if f"{folder}/".startswith(f"{listed}/")
    ]
    part = max(matches)[1]
    is_multi = part in {"The core", "The page"} and "multi" in folder.split("/")
    return "Multi-Paxos" if is_multi else part


def test_map_has_six_parts_and_names_only_paths_that_exist():
    assert len(FOLDERS) == 6
    for path in re.findall(r"`(\w+/[\w./]*)`", MAP):
        assert (ROOT / path).exists() or (ROOT / "tests" / path).exists(), path


def test_each_package_names_its_part():
    for package in PACKAGES:
        docstring = ast.get_docstring(ast.parse((ROOT / package / "__init__.py").read_bytes()))
        part = part_of(package).replace("The ", "the ")
        assert docstring.splitlines()[-1].startswith(f"Part: {part}"), package


@pytest.mark.parametrize("part", ["The course", "The bug finders", "The library"])
def test_a_contract_protects_exactly_the_packages_of_a_part(part):
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    [contract] = [
        contract
        for contract in project["tool"]["importlinter"]["contracts"]
        if contract["name"].endswith(part.lower())
    ]
    protected = {name.replace(".", "/") for name in contract["protected_modules"]}
    assert protected.intersection(PACKAGES) == set(FOLDERS[part]).intersection(PACKAGES)
