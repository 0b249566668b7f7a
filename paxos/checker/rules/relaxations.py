"""Safe behaviour that R1 and R4 allow in a user's program or classes, but not in our own nodes.

``docs/explanation/checker.md`` gives the safety argument for each exception. The model checker
has the same exceptions in :mod:`paxos.explorer.rules`.

``tests/unit/paxos/checker/test_relaxations_model.py`` verifies that agreement holds under the
relaxed rules, in all states of three acceptors, three ballots and two values.
"""

from collections.abc import Iterable

from paxos.checker.history import BallotKey, Durable, History, order_of, pair_of, value_key
from paxos.events import Event


def is_acknowledged_again(history: History, steps: Iterable[Event | Durable], reply: Event) -> bool:
    """Return whether an Accepted repeats an acceptance that was made before any higher Promise.

    Args:
        steps: the acceptor's steps. They must include a Promise of a higher ballot than that of
            ``reply``, sent before ``reply``.
    """
    pair = pair_of(reply)
    unanswered_count = 0
    for step in steps:
        if type(step) is Durable:
            if step.accepted is not None and pair_of(step.accepted) == pair:
                return True
        elif step["event"] == "accepted_sent" and pair_of(step) == pair:
            return True
        elif step["event"] == "accept_received" and pair_of(step) == pair:
            unanswered_count += 1
        elif step["event"] == "nack_sent" and step["ballot"] == reply["ballot"]:
            unanswered_count -= step.get("request") == "accept"
        elif step["event"] == "promise_sent" and order_of(step["ballot"]) > pair[0]:
            # If the acceptor was killed before it answered an Accept, the traffic does not show
            # whether it accepted. This Promise does not show that either if it reports a higher
            # pair. The acceptor may then have accepted, so the Accepted is allowed.
            report = step["accepted"]
            is_hidden = report is not None and order_of(report["ballot"]) > pair[0]
            if unanswered_count > 0 and is_hidden and reply["node"] in history.witnessed:
                return True
            # The acceptance may be among the missing events.
            return not history.is_complete_until(step)
    return False


def earlier_proposal(
    history: History, accept: Event, least: BallotKey, proposals: Iterable[tuple[Event, Event]]
) -> tuple[Event, Event] | None:
    """Find a proposal of the Accept's value with ``least`` <= ballot < the Accept's ballot.

    Args:
        least: the lowest ballot for which a quorum of the Promises reports nothing higher.
        proposals: each proposal's ballot and value, with the event that shows them.
    """
    ballot = order_of(accept["ballot"])
    value = value_key(accept["value"])
    return next(
        (
            (proposal, event)
            for proposal, event in proposals
            if least <= order_of(proposal["ballot"]) < ballot
            and value_key(proposal["value"]) == value
            and not history.order.before(accept, event)
        ),
        None,
    )
