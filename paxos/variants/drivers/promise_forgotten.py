"""The broken variant ``promise-forgotten``."""

from dataclasses import replace

from paxos.protocol import Ballot, Roles, Stored
from paxos.variants.variant import InMessages, Insight, Size, Variant


def forget_promise(stored: Stored) -> Stored:
    """Recover the accepted proposal but not the promise."""
    accepted = stored.accepted
    return replace(stored, promised=Ballot.ZERO if accepted is None else accepted.ballot)


def keep_promise(stored: Stored) -> Stored:
    """Recover all stored state, which is the correct behaviour."""
    return stored


VARIANT = Variant(
    name="promise-forgotten",
    change="An acceptor forgets its promise when it restarts.",
    breaks="R6",
    insight=Insight.PERSISTENCE,
    seen_in="PySyncObj PR 202",
    story="The log survived a restart, but the node's promise did not.",
    exposed_by=Size(proposing=1, values=1, ballots=1, crashes=1),
    steps=3,
    seeds=5,
    in_messages=InMessages("R1", 5, 13),
    roles=Roles(recover=forget_promise),
    shown=(None, forget_promise),
    repairs={forget_promise: keep_promise},
)
