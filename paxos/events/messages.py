"""The messages as the catalogue has them, for those who may not import the protocol.

A test holds this equal to ``paxos.protocol.kinds``.
"""

from typing import Final

from paxos.events.lines import CATALOGUE

KINDS: Final[tuple[str, ...]] = tuple(CATALOGUE["messages"])
"""The kinds of message. Stored indexes and seeds count on their order."""

ANSWERED_BY: Final[dict[str, tuple[str, ...]]] = {
    kind: tuple(entry["answered_by"])
    for kind, entry in CATALOGUE["messages"].items()
    if "answered_by" in entry
}
"""The requests, each with the kinds that answer it."""

REPLIES: Final = frozenset(KINDS - ANSWERED_BY.keys())
"""The kinds that do nothing but answer."""

SENT: Final = {f"{kind}_sent": kind for kind in KINDS}
RECEIVED: Final = {f"{kind}_received": kind for kind in KINDS}
"""The events at the two ends of a message, each with its kind."""

FIELDS: Final[dict[str, dict[str, str]]] = {
    kind: {
        name.removesuffix("?"): type_
        for name, type_ in CATALOGUE["events"][f"{kind}_sent"]["fields"].items()
        if name in CATALOGUE["events"][f"{kind}_received"]["fields"]
        and name.removesuffix("?") != "instance"
    }
    for kind in KINDS
}
"""What each kind carries besides its instance: the fields that both of its ends log."""

OPTIONAL: Final[dict[str, list[str]]] = {
    event: [name for name in FIELDS[kind] if name not in CATALOGUE["events"][event]["fields"]]
    for event, kind in (SENT | RECEIVED).items()
}
"""By event, the fields of its message whose name has a ``?``: older logs lack them."""

MARKS: Final = ("ballot", "value", "promised", "accepted")
"""The fields by which the step ``deliver`` of a scenario tells messages apart."""

CARRIED: Final = {kind: tuple(name for name in FIELDS[kind] if name in MARKS) for kind in KINDS}
"""Those of :data:`MARKS` that each kind has."""

NO_PAIR: Final = "none"
"""What ``deliver`` calls the report of an acceptor that has accepted nothing."""
