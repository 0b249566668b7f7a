"""The broken variant ``answer-when-promised``.

The bug: a proposer reports a value to its client as chosen as soon as a quorum has promised.
"""

from dataclasses import replace
from typing import override

from paxos.protocol import Answer, Effect, Outcome, Proposer, Roles
from paxos.variants.variant import ModelBounds, Principle, Variant


class AnswersWhenPromised(Proposer):
    """A proposer that treats the start of phase 2 as success."""

    __slots__ = ()

    @override
    def _push(self) -> tuple[Proposer, list[Effect]]:
        """Send Accept, and immediately reply to every client that the value is chosen."""
        pushed, effects = super()._push()
        if pushed.pushing is None:
            return pushed, effects
        answers: list[Effect] = [
            Answer(self.config.instance, req.request, Outcome.CHOSEN, req.value, pushed.pushing, "")
            for req in pushed.pending
            if not req.answered
        ]
        pending = tuple(replace(req, answered=True) for req in pushed.pending)
        return replace(pushed, wishes=pending), [*effects, *answers]


VARIANT = Variant(
    name="answer-when-promised",
    change="A proposer reports a value to its client as chosen as soon as a quorum has promised.",
    violates="R7",
    principle=Principle.PHASES,
    seen_in="textbooks, as a mistake to avoid",
    story=(
        "After phase 1 the rest looks like a formality. But the quorum has agreed only to a "
        "ballot, and another value may be chosen until a quorum has accepted in one ballot."
    ),
    counterexample_bounds=ModelBounds(proposing=1, values=1, ballots=1),
    counterexample_steps=5,
    max_fuzzer_seed=5,
    roles=Roles(proposer=AnswersWhenPromised),
    correct_and_broken_code=(Proposer._push, AnswersWhenPromised._push),
)
