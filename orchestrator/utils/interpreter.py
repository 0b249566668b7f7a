"""Another Python of the lab's own, which finds the same modules as this one."""

import os
import sys


def command(module: str, *words: str) -> list[str]:
    """What runs a module of the lab.

    ``-P``, for else Python looks first in the folder that one stands in, and takes a
    ``paxos.py`` there for the lab's.
    """
    return [sys.executable, "-P", "-m", module, *words]


def surroundings() -> dict[str, str]:
    """The environment that belongs to it."""
    return {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
