"""The skeletons that ``try --skeleton`` writes into a directory of the user's choice."""

import contextlib
import os
import shlex
from pathlib import Path
from typing import Final

from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises import file as exercises

LANGUAGES: Final = ("python", "js", "go", "java", "rust")
"""The languages of the acceptor's skeletons. The other skeletons are ``classes`` and ``store``."""

_SKELETONS: Final = PROJECT / "examples" / "skeletons"
_PROTO: Final = PROJECT / "proto" / "node" / "wire" / "paxos.proto"
_PROTO_FOLDERS: Final = {"java": "src/main/proto"}
"""Where a language's build tools expect ``paxos.proto``, if not next to the program."""
_EXERCISES_README: Final = """\
The file has five exercises, each with its rule. Write them in order, and after
each one run:

    paxos-lab try {path}

Each exercise gets its own result. The lab's code stands in for the others.
Before you submit the file, check it exactly as it will be graded:

    paxos-lab try --feedback feedback {path}
"""


def write_skeleton(language: str, folder: Path) -> str:
    """Write all files of a skeleton, or none, and return the instructions for the user.

    Raises:
        LabError: one of the files already exists or cannot be written.
    """
    sources, readme = _files(language, folder)
    if existing := [str(name) for name in sources if os.path.lexists(folder / name)]:
        raise LabError(
            f"{folder} already contains {', '.join(existing)}, so nothing was written; "
            "choose another directory"
        )
    try:
        with contextlib.ExitStack() as undo:
            for name, source in sources.items():
                _write(source, folder / name, undo)
            undo.pop_all()
    except OSError as error:
        raise LabError(
            f"cannot write {error.filename or folder} ({error.strerror}); choose another directory"
        ) from error
    rows = "".join(f"    {name}\n" for name in sources)
    if language != "classes" and not folder.samefile("."):
        # The commands of a skeleton's README work only in its directory.
        readme = f"Change to that directory:\n\n    cd {shlex.quote(str(folder))}\n\n{readme}"
    return f"Created in {folder}:\n\n{rows}\n{readme}"


def _files(language: str, folder: Path) -> tuple[dict[Path, bytes], str]:
    """Return the content of each file of a skeleton, and its instructions."""
    if language == "classes":
        readme = _EXERCISES_README.format(path=shlex.quote(str(folder / exercises.FILE_NAME)))
        return {Path(exercises.FILE_NAME): exercises.skeleton().encode()}, readme
    skeleton = _SKELETONS / language
    files = {
        path.relative_to(skeleton): path.read_bytes()
        for path in sorted(skeleton.rglob("*"))
        # pip byte-compiles every Python file that it installs.
        if path.is_file() and path.suffix != ".pyc"
    }
    if language in LANGUAGES:
        files[Path(_PROTO_FOLDERS.get(language, ""), _PROTO.name)] = _PROTO.read_bytes()
    return files, (skeleton / "README.md").read_text(encoding="utf-8")


def _write(content: bytes, target: Path, undo: contextlib.ExitStack) -> None:
    for folder in reversed(target.parents):
        if not folder.exists():
            folder.mkdir()
            undo.callback(folder.rmdir)
    with target.open("xb") as file:
        undo.callback(target.unlink)
        file.write(content)
