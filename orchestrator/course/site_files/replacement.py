"""Replacement of a site. Only the files that its marker lists are overwritten or deleted."""

import contextlib
import filecmp
import os
import shutil
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Final

from orchestrator.course.site_files.names import MARK
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented, object_in
from orchestrator.utils.option_hints import option
from orchestrator.utils.own_files import (
    delete_files,
    files_in,
    folders_of,
    is_plain_file,
    other_entries,
)

_STAGING: Final = f"{MARK}.new"
_ABOUT: Final = "Made by paxos-lab site, which replaces or deletes only these files."


def claim(out: Path) -> None:
    """Create and mark the output directory, unless it is a site already.

    Raises:
        LabError: ``out`` is neither a site that lists its files nor an empty directory.
    """
    if (out / MARK).is_file():
        _listed_names(out)
        return
    advice = f"choose another with {option('out', 'DIR')}"
    if out.is_dir() and any(out.iterdir()):
        raise LabError(f"{out} is not empty and is not a generated site: {advice}")
    if out.exists() and not out.is_dir():
        raise LabError(f"{out} is not a directory: {advice}")
    out.mkdir(parents=True, exist_ok=True)
    _write_list(out / MARK, ())


@contextlib.contextmanager
def replacing(out: Path) -> Iterator[Path]:
    """Yield an empty directory, whose files replace the site's when the block ends normally.

    Raises:
        LabError: one of the user's files is in the way. The old site is then unchanged.
    """
    new = out.resolve() / _STAGING
    # An export that was killed leaves this directory behind.
    shutil.rmtree(new, ignore_errors=True)
    new.mkdir()
    try:
        yield new
        _move_in(new, out)
    finally:
        shutil.rmtree(new, ignore_errors=True)


def exported_files(out: Path) -> set[str]:
    """Return the names of the files in a site that an export made, except the marker."""
    return {name for name in _listed_names(out) if is_plain_file(out, name)}


def users_entries(out: Path) -> list[str]:
    """List the files and folders in a site that no export is known to have made."""
    return other_entries(out, {MARK, *exported_files(out)})


def _listed_names(out: Path) -> list[str]:
    listed = object_in(out / MARK).get("files")
    if not isinstance(listed, list):
        raise LabError(
            f"the site in {out} was not changed, because its {MARK} does not list the generated "
            "files: it is damaged, or from release 0.11.0 or earlier. Move the directory away "
            f"and try again, or choose another with {option('out', 'DIR')}"
        )
    return [str(name) for name in listed]


def _move_in(new: Path, out: Path) -> None:
    old_files, new_files = exported_files(out), files_in(new)
    if blocked := _in_the_way(new, out, new_files - old_files):
        raise LabError(
            f"the site in {out} was not changed, because the export would overwrite what it did "
            f"not make: {', '.join(blocked)}. Move that away, or choose another directory with "
            f"{option('out', 'DIR')}"
        )

    def record(names: Collection[str]) -> None:
        _write_list(new / MARK, names)
        (new / MARK).replace(out / MARK)

    # If this export is interrupted, the next one must know the files of both sites.
    record(old_files | new_files)
    # Files move one by one and the pages last, so that a visitor never finds a file missing.
    for name in sorted(new_files, key=lambda name: "/" not in name):
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        (new / name).replace(out / name)
    delete_files(out, old_files - new_files)
    record(new_files)


def _in_the_way(new: Path, out: Path, added: Collection[str]) -> list[str]:
    """List the entries of ``out`` that adding these files would overwrite or write through."""
    folders = [
        name for name in folders_of(added) if (out / name).is_symlink() or not (out / name).is_dir()
    ]
    files = [
        name
        for name in added
        if not (is_plain_file(out, name) and filecmp.cmp(new / name, out / name, shallow=False))
    ]
    return sorted(name for name in (*folders, *files) if os.path.lexists(out / name))


def _write_list(path: Path, names: Collection[str]) -> None:
    path.write_text(indented({"about": _ABOUT, "files": sorted(names)}) + "\n", "utf-8")
