"""What a log that was written from the wire cannot show.

Such a rule is *not judged*: it is never said to be kept. Most are applied all the same,
with every doubt counted for the accused, because a breach that is seen is one.
"""

from typing import Final

from paxos.checker.history import History
from paxos.events import show
from paxos.events.witnessed import ACCEPTOR, PLAYED

_OF_ACCEPTORS: Final = ("R1", "R2")
_WITHOUT_OWN_REPLY: Final = ("R1", "R3")


def why_not_applied(history: History, rule: str) -> str | None:
    """Why a rule would only judge what the lab made up; ``None`` if it is to be applied."""
    if history.witnessed and rule == "R6":
        return "network traffic does not show disk writes"
    if ACCEPTOR in history.witnessed.values() and rule not in _OF_ACCEPTORS:
        return "only an acceptor was tested"
    return None


def why_not_judged(history: History, rule: str, judged_count: int) -> str | None:
    """Why a rule that nothing broke is not known to be kept; ``None`` if it is."""
    if not history.witnessed:
        return None
    if reason := why_not_applied(history, rule):
        return reason
    roles = history.witnessed.values()
    if PLAYED in roles and ACCEPTOR not in roles and rule in _OF_ACCEPTORS:
        return "the acceptors were simulated"
    if not judged_count:
        return "no Learn was seen" if rule == "R5" else "no relevant message was seen"
    inside = sorted({node for node, _ in history.asks_inside})
    if inside and rule not in _WITHOUT_OWN_REPLY:
        return f"{show('nodes', inside)} may accept internally, which the traffic does not show"
    return None
