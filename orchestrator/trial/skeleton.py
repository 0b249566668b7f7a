"""Acceptor skeletons, which ``try --skeleton`` copies into a directory of the user's choice."""

import contextlib
import os
from pathlib import Path
from typing import Final

from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT

LANGUAGES: Final = ("python", "js", "go", "java", "rust")

_SKELETONS: Final = PROJECT / "examples" / "skeletons"
_PROTO: Final = PROJECT / "proto" / "node" / "wire" / "paxos.proto"
_PROTO_FOLDERS: Final = {"java": "src/main/proto"}
"""Where a language's build tools expect ``paxos.proto``, if not next to the program."""


def write_skeleton(language: str, folder: Path) -> str:
    """Write all files of a skeleton, or none, and return the instructions for the user.

    Raises:
        LabError: one of the files already exists or cannot be written.
    """
    skeleton = _SKELETONS / language
    sources = {
        path.relative_to(skeleton): path
        for path in sorted(skeleton.rglob("*"))
        # pip byte-compiles every Python file that it installs.
        if path.is_file() and path.suffix != ".pyc"
    }
    sources[Path(_PROTO_FOLDERS.get(language, ""), _PROTO.name)] = _PROTO
    if existing := [str(name) for name in sources if os.path.lexists(folder / name)]:
        raise LabError(
            f"{folder} already contains {', '.join(existing)}, so nothing was written; "
            "choose another directory"
        )
    try:
        with contextlib.ExitStack() as undo:
            for name, source in sources.items():
                _copy(source, folder / name, undo)
            undo.pop_all()
    except OSError as error:
        raise LabError(
            f"cannot write {error.filename or folder} ({error.strerror}); choose another directory"
        ) from error
    rows = "".join(f"    {name}\n" for name in sources)
    return f"Created in {folder}:\n\n{rows}\n{(skeleton / 'README.md').read_text(encoding='utf-8')}"


def _copy(source: Path, target: Path, undo: contextlib.ExitStack) -> None:
    for folder in reversed(target.parents):
        if not folder.exists():
            folder.mkdir()
            undo.callback(folder.rmdir)
    with target.open("xb") as file:
        undo.callback(target.unlink)
        file.write(source.read_bytes())
