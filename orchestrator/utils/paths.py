"""Where the lab keeps what runs leave behind."""

import os
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from platformdirs import user_data_path

from orchestrator.utils.resources import IS_INSTALLED, NAME, project, standing_in

PROJECT: Final = project()
"""The project's folder: scenarios, the compose file and the page are in it."""

HOME_VARIABLE: Final = "PAXOS_LAB_HOME"


@dataclass(frozen=True, slots=True)
class Places:
    """The folders ``state/`` and ``logs/``.

    Attributes:
        home: the folder that holds both: the project's, unless the
            environment says otherwise. An installed lab takes the clone that one
            stands in, else a folder of the user's.
    """

    home: Path

    @classmethod
    def from_environment(cls) -> "Places":
        """The places that ``PAXOS_LAB_HOME`` gives, or those of this lab."""
        given = os.environ.get(HOME_VARIABLE)
        if given:
            return cls(Path(given).resolve())
        if not IS_INSTALLED:
            return cls(PROJECT)
        return cls(standing_in() or user_data_path(NAME, appauthor=False))

    @property
    def state(self) -> Path:
        """Where disks are."""
        return self.home / "state"

    @property
    def logs(self) -> Path:
        """Where runs are, a folder each."""
        return self.home / "logs"

    @staticmethod
    def shown(path: Path) -> str:
        """A path as a person would type it here: relative where that is shorter."""
        relative = os.path.relpath(path)
        return relative if len(relative) < len(str(path)) else str(path)
