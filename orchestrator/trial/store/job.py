"""What the launcher tells the process that checks a store."""

import json
from typing import NamedTuple, Self

from orchestrator.trial.classes.access import Access


class StoreJob(NamedTuple):
    """The settings of one check.

    Attributes:
        shown_path: the file, as it appears in the command that repeats a failure.
        extra_s: the CPU time until which each set of runs with faults continues.
        skeleton: the skeleton's text, which a confined process could not read.
        access: the limits on a submission. The user's own file has none.
    """

    shown_path: str
    seed: int
    extra_s: float
    skeleton: str
    access: Access | None

    @classmethod
    def from_json(cls, text: str) -> Self:
        """Restore a job that ``json.dumps`` has encoded."""
        shown_path, seed, extra_s, skeleton, access = json.loads(text)
        return cls(shown_path, seed, extra_s, skeleton, Access(*access) if access else None)
