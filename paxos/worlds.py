"""The names of the worlds, the three places in which nodes can run."""

from enum import StrEnum
from typing import Final


class WorldName(StrEnum):
    """The value of ``--world``, and of ``world`` in arguments and files.

    A member equals its text, and prints like it. Write ``str(world)`` into a log event or
    a YAML file, because ``marshal`` and the YAML writer refuse a subclass of ``str``.
    """

    DOCKER = "docker"
    """Each node is a container."""
    LOCAL = "local"
    """Each node is a process on this machine."""
    SIM = "sim"
    """The nodes run in the deterministic simulator."""

    def __repr__(self) -> str:
        """Return the quoted text, so that a message shows the name as the user writes it."""
        return repr(self.value)


REAL_WORLDS: Final = (WorldName.DOCKER, WorldName.LOCAL)
"""The worlds whose nodes are real processes."""
