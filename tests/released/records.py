"""Selection of the released records that a test reads.

The latest release has all its records. An earlier release keeps a record only if it was the first
to write that record, or a field, event or format version in it. Its JSON files are unchanged, so
they also describe records that are gone.
"""

import re
from collections.abc import Callable, Collection, Sequence
from itertools import product
from pathlib import Path
from typing import Any
from zipfile import ZipFile

import pytest

from tests.released.played import recorded
from tests.support.paths import RELEASED, released_folders

type Selection = Callable[[Sequence[Path], Sequence[str]], Collection[Path]]
"""Chooses among the folders of releases, oldest first, given the paths of a test's records."""


def version_of(folder: Path) -> tuple[int, ...]:
    """Return the version of the release that a folder belongs to."""
    return tuple(map(int, folder.relative_to(RELEASED).parts[0].split(".")))


def is_latest(folder: Path) -> bool:
    """Return whether a folder belongs to the latest release."""
    return version_of(folder) == version_of(released_folders()[-1])


def every_release(folders: Sequence[Path], _paths: Sequence[str]) -> Collection[Path]:
    """Select all folders."""
    return folders


def oldest_and_latest(folders: Sequence[Path], _paths: Sequence[str]) -> Collection[Path]:
    """Select two folders, for an expensive check of records that a cheaper test reads in all."""
    return {folders[0], folders[-1]}


def oldest_of_each_format(folders: Sequence[Path], paths: Sequence[str]) -> Collection[Path]:
    """Select one folder for each format of the disks in these archives."""
    oldest: dict[frozenset[str], Path] = {}
    for folder in folders:
        oldest.setdefault(_disk_format([folder / path for path in paths]), folder)
    return oldest.values()


def _disk_format(archives: Sequence[Path]) -> frozenset[str]:
    """Return the version tags and the kinds of files in archives of state directories."""
    features = set()
    for path in archives:
        with ZipFile(path) as archive:
            for name in archive.namelist():
                features.add(Path(name).name.partition("-")[0])
                text = archive.read(name).decode("latin-1")
                features.update(re.findall(r'"version":\d+|"acceptor_v\d+"', text))
    return frozenset(features)


def for_records(
    *patterns: str,
    subfolders: tuple[str, ...] = ("",),
    since: tuple[int, ...] = (),
    short_list: Selection = every_release,
    **arguments: Any,
) -> pytest.MarkDecorator:
    """Run a test with each folder that has all these records as its ``release``.

    Args:
        patterns: paths in the folder. They may contain ``{name}`` for one of ``arguments``.
        subfolders: the folders of a release to search.
        since: the first release to include.
        short_list: selects the folders of the short list. The full list has all.
        arguments: further arguments of the test, each with its values.
    """
    cases = []
    for subfolder, *values in product(subfolders, *arguments.values()):
        named = dict(zip(arguments, values, strict=True))
        paths = [pattern.format(**named) for pattern in patterns]
        folders = [
            folder
            for folder in released_folders(subfolder)
            if version_of(folder) >= since and all((folder / path).exists() for path in paths)
        ]
        assert any(map(is_latest, folders)), f"the latest release lacks one of {paths}"
        selected = short_list(folders, paths)
        for folder in folders:
            name = "-".join([folder.relative_to(RELEASED).as_posix(), *values])
            marks = [] if folder in selected else [pytest.mark.thorough]
            cases.append(pytest.param(folder, *values, id=name, marks=marks))
    return pytest.mark.parametrize(("release", *arguments), cases)


def kept(release: Path, kind: str) -> dict[str, Any]:
    """Return the entries of ``KIND.json`` whose records are in the folder ``KIND``."""
    entries = recorded(release, kind)
    if is_latest(release):
        return entries
    names = {path.name.removesuffix(".zip") for path in (release / kind).iterdir()}
    return {name: entry for name, entry in entries.items() if name.partition("/")[0] in names}
