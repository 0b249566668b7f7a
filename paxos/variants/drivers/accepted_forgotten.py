"""The broken variant ``accepted-forgotten``."""

from dataclasses import replace

from paxos.protocol import Roles, Stored
from paxos.variants.variant import InMessages, Insight, Size, Variant


def forget_accepted(stored: Stored) -> Stored:
    """Recover the promise but not the accepted proposal."""
    return replace(stored, accepted=None)


def keep_accepted(stored: Stored) -> Stored:
    """Recover all stored state, which is the correct behaviour."""
    return stored


VARIANT = Variant(
    name="accepted-forgotten",
    change="An acceptor forgets its accepted proposal when it restarts.",
    breaks="R6",
    insight=Insight.PERSISTENCE,
    seen_in="ScyllaDB #6149",
    story=(
        "An accepted proposal expired after a time. An older proposal that had not expired was "
        "then proposed again."
    ),
    exposed_by=Size(proposing=1, values=1, ballots=1, crashes=1),
    steps=7,
    seeds=20,
    in_messages=InMessages("R2", 8, 13),
    roles=Roles(recover=forget_accepted),
    shown=(None, forget_accepted),
    repairs={forget_accepted: keep_accepted},
)
