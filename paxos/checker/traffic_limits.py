"""The limits of a log that was recorded from network traffic.

A rule that such a log cannot confirm gets the result ``not judged``, never ``ok``. Most such
rules are still applied, because a visible violation is real. Every uncertainty is resolved in
favour of the implementation under test.

No message is invented, so these are not checked:

- R6 and conformance, because disk events are inferred;
- any rule for which no relevant message was seen, such as a Learn for R5;
- all but R1 and R2, if only an acceptor was tested;
- R1 and R2, if the acceptors were simulated to test a proposer;
- all but R1 and R3, if a node never sent requests to itself, because it may vote internally.

An Accept that a kill interrupted may or may not count, until a Promise reports it (R2). Only a
restart proves that a ballot was reused, because requests can be reordered (R3). A node that votes
internally is assumed to have promised itself with any possible report, and to have accepted when it
says so (R4, R5, R7).
"""

from typing import Final

from paxos.checker.history import History
from paxos.events import show
from paxos.events.witnessed import ACCEPTOR, PLAYED

_OF_ACCEPTORS: Final = ("R1", "R2")
_WITHOUT_OWN_REPLY: Final = ("R1", "R3")


def why_not_applied(history: History, rule: str) -> str | None:
    """Return why a rule cannot be applied to recorded traffic, or ``None`` if it can be."""
    if history.witnessed and rule == "R6":
        return "network traffic does not show disk writes"
    if ACCEPTOR in history.witnessed.values() and rule not in _OF_ACCEPTORS:
        return "only an acceptor was tested"
    return None


def why_not_checked(history: History, rule: str, checked_count: int) -> str | None:
    """Return why a rule without violations is still unconfirmed, or ``None`` if it held."""
    if not history.witnessed:
        return None
    if reason := why_not_applied(history, rule):
        return reason
    roles = history.witnessed.values()
    if PLAYED in roles and ACCEPTOR not in roles and rule in _OF_ACCEPTORS:
        return "the acceptors were simulated"
    if not checked_count:
        return "no Learn was seen" if rule == "R5" else "no relevant message was seen"
    inside = sorted({node for node, _ in history.internal_senders})
    if inside and rule not in _WITHOUT_OWN_REPLY:
        return f"{show('nodes', inside)} may accept internally, which the traffic does not show"
    return None
