"""The broken variant ``reply-before-write``."""

from paxos.protocol import AcceptorRecord, Effect, Persist, Roles
from paxos.variants.variant import Insight, Size, Variant


def reply_first(effects: list[Effect]) -> list[Effect]:
    """Move an acceptor's replies ahead of the write that they depend on."""
    # A proposer still persists its round first, so this variant has one bug and reuses no ballot.
    writes: list[Effect] = [
        effect
        for effect in effects
        if isinstance(effect, Persist) and isinstance(effect.record, AcceptorRecord)
    ]
    return [effect for effect in effects if effect not in writes] + writes


def write_first(effects: list[Effect]) -> list[Effect]:
    """Keep the effects in their original order, which is the correct behaviour."""
    return effects


VARIANT = Variant(
    name="reply-before-write",
    change="An acceptor replies before it writes to disk.",
    breaks="R6",
    insight=Insight.PERSISTENCE,
    seen_in="PySyncObj #84",
    story=(
        "A node acknowledged data that was not yet on its disk. The issue has been open since 2018."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1),
    steps=2,
    seeds=5,
    roles=Roles(arrange=reply_first),
    shown=(None, reply_first),
    repairs={reply_first: write_first},
)
