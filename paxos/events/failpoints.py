"""The failpoints at which a process can be killed, as scenarios and logs name them."""

from enum import StrEnum
from typing import Final


class Failpoint(StrEnum):
    """A crash point. Its value completes the sentence "n2 is killed ..." and is logged."""

    BEFORE_WRITE = "before the write"
    BEFORE_SYNC = "between the write and its sync"
    AFTER_SYNC = "after the sync, before any reply"
    BETWEEN_SENDS = "between two sends"
    AFTER_REPLY = "after the last message of a step"

    @property
    def point(self) -> str:
        """The failpoint's name in a scenario."""
        return self.name.lower()


WORDS: Final = {failpoint.point: str(failpoint) for failpoint in Failpoint}
"""The text that a real node logs for each failpoint, by its name in a scenario."""

SIMULATED_WORDS: Final = {**WORDS, Failpoint.AFTER_REPLY.point: "after the reply"}
"""The texts that a simulated node logs. One differs, because a seed's log must never change."""
