"""The broken variant ``ignore-accepted``.

The bug: a proposer always proposes its client's value, ignoring the values that Promises report.
"""

from typing import override

from paxos.protocol import Proposer, Report, Roles
from paxos.variants.variant import MessageSetResults, ModelBounds, Principle, Variant


class IgnoresReports(Proposer):
    """A proposer whose phase 2(a) always uses the client's value."""

    __slots__ = ()

    @override
    def highest_report(self) -> Report | None:
        """Ignore all reported proposals while there is a client request."""
        return None if self.pending else super().highest_report()


VARIANT = Variant(
    name="ignore-accepted",
    change=(
        "A proposer always proposes its client's value, ignoring the values that Promises report."
    ),
    violates="R4",
    principle=Principle.BINDING,
    seen_in="NicolasT/paxos 4b144a1",
    story=(
        "The client proposed pear, so it looks like a mistake that the proposer must propose apple."
    ),
    counterexample_bounds=ModelBounds(proposing=2, values=2, ballots=2),
    counterexample_steps=11,
    max_fuzzer_seed=20,
    disagreement_bounds=ModelBounds(nodes=3, proposing=2, values=2, ballots=2),
    disagreement_steps=14,
    message_set_results=MessageSetResults(
        violates="R4", counterexample_steps=9, disagreement_steps=12
    ),
    roles=Roles(proposer=IgnoresReports),
    correct_and_broken_code=(Proposer.highest_report, IgnoresReports.highest_report),
)
