"""A scenario that the user has named, together with its file."""

from dataclasses import dataclass
from pathlib import Path

from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from paxos.scenario import Scenario


@dataclass(frozen=True, slots=True)
class ScenarioFile:
    """A scenario and where it came from. A command resolves a name once, and passes this on.

    Attributes:
        argument: the name or path as the user gave it, for the command that repeats a run.
    """

    argument: str
    path: Path
    scenario: Scenario

    @classmethod
    def named(cls, argument: str) -> ScenarioFile:
        """Find and read a scenario, given a bundled scenario's name or a file name.

        Raises:
            LabError: the file does not exist, or is unreadable or invalid.
        """
        path = find_scenario(argument)
        return cls(argument, path, read_scenario(path))
