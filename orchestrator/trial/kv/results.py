"""The result of one part of ``try --kv``, and the report of all parts."""

from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, Final

from orchestrator.trial.report import Outcome, PartResult, Report
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import wrapped

_NO_PROOF: Final = "A pass is no proof: it misses any bug that these faults did not show a client."


@dataclass(frozen=True)
class StoreResult(PartResult):
    """A result whose ``run`` directory holds a client history, and no logs of Paxos nodes.

    Attributes:
        story_times_s: when each step of the story began. Saving a failed part fills this in.
            A part without a verdict has observations as its story, and no times.
        messages_per_request: the messages between nodes for each served request, in ``kv.quiet``.
    """

    story_times_s: list[float] = field(default_factory=list)
    messages_per_request: float | None = None

    @property
    def page_name(self) -> str:
        """The name of the page with the diagram of the messages."""
        return "diagram.html" if self.outcome is Outcome.KEPT else "failure.html"

    @property
    def page(self) -> Path | None:
        """The path of that page, if the part has run."""
        return self.run / self.page_name if self.run else None

    def explanation_rows(self, width: int) -> list[str]:
        """Return the lines that explain what went wrong."""
        times = [f"{time_s:.4f} s  " for time_s in self.story_times_s]
        column = max(map(len, times), default=0)
        story = [f"{time:>{column}}{step}" for time, step in zip(times, self.story, strict=False)]
        rows = PartResult.explanation_rows(
            replace(self, run=None, story=story or self.story), width
        )
        if self.run and rows:
            stored = "stderr and disk" if self.story_times_s else "stderr"
            rows += [
                f"The history (for `paxos-lab check`), messages, and each node's {stored}:",
                f"  {LabPaths.shown(self.run)}",
            ]
        if self.page and rows:
            rows += [
                "A diagram of the messages that led here, to open in a browser:",
                f"  {LabPaths.shown(self.page)}",
            ]
        return rows


class SkippedResult(StoreResult):
    """The result of a part that cannot run on this program. It does not prevent a pass."""


class StoreReport(Report):
    """A report in which silence is no pass.

    A part that cannot run has a :class:`SkippedResult` or a plain :class:`PartResult`, and is left out
    of the verdict. Any other part that is not checked prevents a pass.
    """

    @property
    def outcome(self) -> Outcome:
        """The outcome of the trial."""
        is_inconclusive = any(
            type(result) is StoreResult and result.outcome is Outcome.NOT_CHECKED
            for result in self.results.values()
        )
        outcome = super().outcome
        return Outcome.NOT_CHECKED if is_inconclusive and outcome is Outcome.KEPT else outcome

    def ending(self, width: int) -> str:
        """Format the text below the table. A pass also says what it does not prove."""
        rows = []
        if self.outcome is Outcome.KEPT:
            results = (x for x in self.results.values() if isinstance(x, StoreResult))
            if page := next((result.page for result in results if result.page), None):
                rows += ["Each part saved a diagram of its messages, such as:"]
                rows += [f"  {LabPaths.shown(page)}", ""]
            rows += wrapped(_NO_PROOF, width)
        return "".join(f"\n{row}" for row in rows) + super().ending(width)

    def _is_explained(self, result: PartResult) -> bool:
        # A part without a verdict may show the cause of a failure or error, such as a traceback.
        if result.outcome is Outcome.NOT_CHECKED and result.sentence:
            return self.outcome in (Outcome.BROKEN, Outcome.UNUSABLE)
        return super()._is_explained(result)

    def as_json(self) -> dict[str, Any]:
        """Return the report as JSON data. Every part has every field."""
        data = super().as_json()
        for part, result in zip(data["parts"], self.results.values(), strict=True):
            page = result.page if isinstance(result, StoreResult) else None
            part.setdefault("story_times_s", [])
            part.setdefault("messages_per_request", None)
            part["page"] = page and str(page)
        return data
