"""Safe behaviour that R1 and R4 allow in a user's program or classes, but not in our own nodes.

``docs/explanation/checker.md`` gives the safety argument for each. The model checker has the
same exceptions in :mod:`paxos.explorer.rules`.
"""

from collections.abc import Iterable

from paxos.checker.history import BallotKey, Durable, History, order_of, pair_of, value_key
from paxos.events import Line


def is_acknowledged_again(history: History, steps: Iterable[Line | Durable], reply: Line) -> bool:
    """Return whether an Accepted repeats an acceptance from before every higher Promise.

    Args:
        steps: the acceptor's steps, in which a higher Promise precedes ``reply``.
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
            # Traffic does not show whether an Accept took effect before a kill, and a Promise
            # that reports a higher pair does not show it either.
            report = step["accepted"]
            is_hidden = report is not None and order_of(report["ballot"]) > pair[0]
            if unanswered_count > 0 and is_hidden and reply["node"] in history.witnessed:
                return True
            # A missing event may hold the acceptance.
            return not history.is_whole_until(step)
    return False


def earlier_proposal(
    history: History, accept: Line, least: BallotKey, proposals: Iterable[tuple[Line, Line]]
) -> tuple[Line, Line] | None:
    """Find a proposal of an Accept's value at a lower ballot that is not below ``least``.

    Args:
        least: the highest ballot that some quorum of the Promises reports.
        proposals: each proposal's ballot and value, with the event that shows them.
    """
    ballot, value = order_of(accept["ballot"]), value_key(accept["value"])
    return next(
        (
            (proposal, line)
            for proposal, line in proposals
            if least <= order_of(proposal["ballot"]) < ballot
            and value_key(proposal["value"]) == value
            and not history.order.before(accept, line)
        ),
        None,
    )
