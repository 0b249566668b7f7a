"""The broken variant ``number-reused``."""

from dataclasses import replace

from paxos.protocol import Roles, Stored
from paxos.variants.variant import InMessages, Insight, Size, Variant


def forget_round(stored: Stored) -> Stored:
    """Forget the last round used, so that the proposer starts again from the first."""
    return replace(stored, round=-1)


def keep_round(stored: Stored) -> Stored:
    """Recover all stored state, which is the correct behaviour."""
    return stored


VARIANT = Variant(
    name="number-reused",
    change="A proposer forgets which rounds it has used when it restarts.",
    breaks="R3",
    insight=Insight.NUMBERS,
    seen_in="PaxosCluster #1",
    story=(
        "PaxosCluster did not store its proposal number on disk. phxpaxos does not either (see its "
        "issue 145), but its proposer starts above the ballot that its own acceptor has promised."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=2, crashes=1),
    steps=3,
    seeds=20,
    two_values_at=Size(proposing=1, crashes=1),
    two_values_steps=13,
    in_messages=InMessages("R3", 5, 9, ballots=1, safe_ballots=0),
    roles=Roles(recover=forget_round),
    shown=(None, forget_round),
    repairs={forget_round: keep_round},
)
