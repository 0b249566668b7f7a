"""Helpers to start a Python subprocess that imports the same modules as this process."""

import os
import sys


def command(module: str, *words: str) -> list[str]:
    """Return the command line that runs one of this project's modules.

    ``-P`` keeps the working directory off ``sys.path``, where a user's ``paxos.py`` would shadow
    ours.
    """
    return [sys.executable, "-P", "-m", module, *words]


def surroundings() -> dict[str, str]:
    """Return the environment for :func:`command`."""
    return {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
