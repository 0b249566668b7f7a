"""The points at which a process can be made to end, as scenarios and logs name them."""

from enum import StrEnum
from typing import Final


class Failpoint(StrEnum):
    """Where. The text goes on from "n2 is killed"."""

    BEFORE_WRITE = "before the write"
    BEFORE_SYNC = "between the write and its sync"
    AFTER_SYNC = "after the sync, before any reply"
    BETWEEN_SENDS = "between two sends"
    AFTER_REPLY = "after the last message of a step"

    @property
    def point(self) -> str:
        """Its name in a scenario."""
        return self.name.lower()


WORDS: Final = {failpoint.point: str(failpoint) for failpoint in Failpoint}
"""Each point by its name in a scenario, with its words in the log of a real node."""

SIMULATED_WORDS: Final = {**WORDS, Failpoint.AFTER_REPLY.point: "after the reply"}
"""The same for a simulated node. One differs, and must: a seed gives the same bytes for ever."""
