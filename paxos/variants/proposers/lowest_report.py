"""The broken variant ``lowest-report``."""

from paxos.protocol import Proposer, Report, Roles
from paxos.variants.variant import TOLD, InMessages, Insight, Variant


class TakesLowestReport(Proposer):
    """A proposer whose phase 2(a) uses < instead of >."""

    __slots__ = ()

    def highest_report(self) -> Report | None:
        """Return the Promise that reports the lowest-numbered proposal."""
        highest: Report | None = None
        for report in self.promises:
            if report.accepted is None:
                continue
            if (
                highest is None
                or highest.accepted is None
                or report.accepted.ballot < highest.accepted.ballot
            ):
                highest = report
        return highest


VARIANT = Variant(
    name="lowest-report",
    change="A proposer pushes the lowest-numbered value reported, not the highest.",
    breaks="R4",
    insight=Insight.BINDING,
    seen_in=f"DiscoveringPaxos 8924256 {TOLD}",
    story="Two reports must differ before it matters, so most tests never see it.",
    seeds=50,
    in_messages=InMessages("R4", 14, 17, ballots=3, safe_ballots=2),
    roles=Roles(proposer=TakesLowestReport),
    shown=(Proposer.highest_report, TakesLowestReport.highest_report),
)
