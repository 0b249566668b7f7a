"""The first steps of a fork that runs a student's code, which include its confinement."""

import os
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from orchestrator.trial.classes.access import Access
from orchestrator.trial.classes.confinement import confine, readable_paths
from orchestrator.trial.classes.denials import Denials


def preparation(path: Path, access: Access | None) -> Callable[[], Denials]:
    """Return the function that a fork calls before it runs any of the file's code."""
    readable = readable_paths()
    scratch = tempfile.gettempdir()

    def enter() -> Denials:
        denials = Denials([path.parent, Path(scratch)])
        if access:
            denials.watch()
            os.environ.clear()
            os.environ.update(HOME=scratch, TMPDIR=scratch, PATH=os.defpath, USER="student")
        if access and access.is_confined:
            confine(readable, [path.parent, Path(scratch)])
        # Append, so that the user's files cannot shadow Paxos Lab's modules.
        sys.path.append(str(path.parent))
        _link_neighbours(path)
        return denials

    return enter


def _link_neighbours(path: Path) -> None:
    """Let the code read the files beside it from the working directory, which gets its new files."""
    with suppress(OSError):
        for neighbour in path.parent.iterdir():
            Path(neighbour.name).symlink_to(neighbour)
