"""The broken variant ``most-reported``.

The bug: a proposer proposes the most often reported value instead of the one with the highest
ballot.
"""

from typing import override

from paxos.protocol import Proposer, Report, Roles
from paxos.variants.variant import Principle, Variant


class TakesMostReported(Proposer):
    """A proposer whose phase 2(a) counts the reports of each value, as if they were votes."""

    __slots__ = ()

    @override
    def highest_report(self) -> Report | None:
        """Return a Promise with the most often reported value. The ballot only breaks ties."""
        reports = {report.node: report.accepted for report in self.promises if report.accepted}
        if not reports:
            return None
        values = [proposal.value for proposal in reports.values()]
        node = max(reports, key=lambda n: (values.count(reports[n].value), reports[n].ballot))
        return Report(node, reports[node])


VARIANT = Variant(
    name="most-reported",
    change=(
        "A proposer proposes the most often reported value instead of the one with the highest "
        "ballot."
    ),
    violates="R4",
    principle=Principle.BINDING,
    seen_in="a wrong proposer that was written to test Paxos Lab",
    story=(
        "Paxos decides by majority, so it seems natural to count the reports too. With three "
        "nodes, two different reports are always a tie, which the ballot breaks correctly. With "
        "five, two reports of an old value can outvote the only report of the chosen one."
    ),
    max_fuzzer_seed=4_200,
    first_seed=4_151,
    roles=Roles(proposer=TakesMostReported),
    correct_and_broken_code=(Proposer.highest_report, TakesMostReported.highest_report),
)
