"""The broken variant ``lowest-report``.

The bug: a proposer proposes the reported value with the lowest ballot instead of the highest.
"""

from typing import override

from paxos.protocol import Proposer, Report, Roles
from paxos.variants.variant import MessageSetResults, Principle, Variant


class TakesLowestReport(Proposer):
    """A proposer whose phase 2(a) uses < instead of >."""

    __slots__ = ()

    @override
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
    change="A proposer proposes the reported value with the lowest ballot instead of the highest.",
    violates="R4",
    principle=Principle.BINDING,
    seen_in="DiscoveringPaxos 8924256",
    story="The bug matters only when two Promises report different values, so most tests miss it.",
    max_fuzzer_seed=50,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=14, disagreement_steps=17, ballots=3, safe_ballots=2
    ),
    roles=Roles(proposer=TakesLowestReport),
    correct_and_broken_code=(Proposer.highest_report, TakesLowestReport.highest_report),
)
