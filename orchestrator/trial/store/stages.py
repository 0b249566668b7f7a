"""The four stages of "Build a replicated store", and the runs that each must pass."""

import enum
from dataclasses import dataclass
from typing import Final


class RunSet(enum.StrEnum):
    """A set of simulated runs. Its value is the name of the stage that adds it."""

    NO_FAULTS = "store.stage1"
    NETWORK_FAULTS = "store.stage2"
    MESSAGE_COUNT = "store.stage3"
    POWER_LOSSES = "store.stage4"


@dataclass(frozen=True)
class Stage:
    """One part of ``try store.py``. It passes if its own runs and those that it ``needs`` pass."""

    runs: RunSet
    title: str
    needs: tuple[RunSet, ...] = ()

    @property
    def name(self) -> str:
        """The name of the part, on which graders rely."""
        return self.runs.value


_REPLICATED: Final = (RunSet.NO_FAULTS, RunSet.NETWORK_FAULTS)
STAGES: Final = (
    Stage(RunSet.NO_FAULTS, "one primary"),
    Stage(RunSet.NETWORK_FAULTS, "Paxos for each slot", (RunSet.NO_FAULTS,)),
    Stage(RunSet.MESSAGE_COUNT, "a leader", _REPLICATED),
    Stage(RunSet.POWER_LOSSES, "a disk", _REPLICATED),
)
DEFAULT_SEED: Final = 1
