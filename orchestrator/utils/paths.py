"""The directories in which runs and disks are stored."""

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from orchestrator.utils.resources import IS_INSTALLED, NAME, enclosing_clone, project

PROJECT: Final = project()
"""The project directory, which holds the scenarios, the Compose file and the web UI."""

HOME_VARIABLE: Final = "PAXOS_LAB_HOME"


@dataclass(frozen=True, slots=True)
class LabPaths:
    """The ``state/`` and ``logs/`` directories.

    Attributes:
        home: the lab directory, which contains both. It is ``PAXOS_LAB_HOME`` if that is set,
            and otherwise the project directory. An installed package uses the clone that
            contains the working directory, or else the user's data directory.
    """

    home: Path

    @classmethod
    def from_environment(cls) -> LabPaths:
        """Locate the lab directory as described for :attr:`home`."""
        given = os.environ.get(HOME_VARIABLE)
        if given:
            return cls(Path(given).resolve())
        if not IS_INSTALLED:
            return cls(PROJECT)
        from platformdirs import user_data_path  # noqa: PLC0415 - slow, and not needed above

        return cls(enclosing_clone() or user_data_path(NAME, appauthor=False))

    @property
    def state(self) -> Path:
        """The directory of the nodes' disks."""
        return self.home / "state"

    @property
    def logs(self) -> Path:
        """The directory that holds the run directories."""
        return self.home / "logs"

    @staticmethod
    def shown(path: Path) -> str:
        """Format a path for display, relative to the working directory if that is shorter."""
        relative = os.path.relpath(path)
        return relative if len(relative) < len(str(path)) else str(path)
