"""The result of one part of ``try --kv``, and the report of all parts."""

from dataclasses import replace

from orchestrator.trial.report import Outcome, Report, Result
from orchestrator.utils.paths import Places


class StoreResult(Result):
    """A result whose ``run`` directory holds a client history, and no logs of Paxos nodes."""

    def told(self, width: int) -> list[str]:
        """Return the lines that explain what went wrong."""
        rows = Result.told(replace(self, run=None), width)
        if self.run and rows:
            rows += [
                "The history (for `paxos-lab check`), the messages and each node's stderr:",
                f"  {Places.shown(self.run)}",
            ]
        return rows


class StoreReport(Report):
    """A report in which silence is no pass.

    A part that cannot run on this machine or with this program has a plain :class:`Result`, and
    is left out of the verdict. A :class:`StoreResult` that is not checked prevents a pass.
    """

    @property
    def outcome(self) -> Outcome:
        """The outcome of the trial."""
        is_inconclusive = any(
            isinstance(result, StoreResult) and result.outcome is Outcome.NOT_JUDGED
            for result in self.results.values()
        )
        outcome = super().outcome
        return Outcome.NOT_JUDGED if is_inconclusive and outcome is Outcome.KEPT else outcome
