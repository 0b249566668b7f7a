"""The error by which the runner hands an aborted run to its caller."""

from typing import TYPE_CHECKING

from orchestrator.utils.errors import LabError

if TYPE_CHECKING:
    from orchestrator.harness.runner import RealRun


class RunAborted(LabError):
    """A run could not be ended cleanly. Its events so far can still be saved and checked."""

    def __init__(self, record: "RealRun") -> None:
        super().__init__(f"the run was aborted: {record.failure}")
        self.record = record
