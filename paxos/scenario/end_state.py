"""The expectations on the cluster's state after the last step: their fields and their checks.

These are ``chosen``, ``not_chosen``, ``acceptor`` and ``voters``. The caller derives the
:class:`EndState` from the run's log with the checker, which this package may not import.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from paxos.events import Event, ballot_key, logged_value, node_key, show
from paxos.events.event_format import NO_BALLOT
from paxos.events.messages import NO_PAIR
from paxos.scenario import model as do
from paxos.scenario import shapes
from paxos.scenario.reading import Fields
from paxos.scenario.shapes import IN_INSTANCE, NODE, TEXT, Field, record


class Proposal(NamedTuple):
    """A ballot and a value, as the log writes them."""

    ballot: str
    value: str | Event


class Disk(NamedTuple):
    """An acceptor's state on disk in one instance."""

    promised: str = NO_BALLOT
    accepted: Proposal | None = None


@dataclass(frozen=True, slots=True)
class EndState:
    """The state of a cluster when the last step ended.

    Attributes:
        chosen: by instance name, every proposal that a quorum has accepted.
        disks: by instance name and node, the acceptor's state; ``None`` if its disk is damaged.
        voters: the voters of Multi-Paxos.
        incomplete: the nodes whose logs lack events.
    """

    chosen: Mapping[str, Sequence[Proposal]] = field(default_factory=dict)
    disks: Mapping[str, Mapping[str, Disk | None]] = field(default_factory=dict)
    voters: tuple[str, ...] = ()
    incomplete: tuple[str, ...] = ()


def _check_acceptor_fields(written: Fields) -> None:
    if written.data.get("accepted") == NO_PAIR and "value" in written:
        raise written["value"].error("an acceptor with `accepted: none` has no value; leave it out")


_BALLOT_OR_NONE: Final = shapes.or_word(shapes.BALLOT, NO_PAIR, NO_BALLOT)
CHOSEN: Final = record(Field("value", TEXT, "The value."), IN_INSTANCE)
NOT_CHOSEN: Final = record(Field("value", TEXT, "The value (default: any).", None), IN_INSTANCE)
ACCEPTOR: Final = record(
    Field("of", NODE, "The node."),
    Field("promised", _BALLOT_OR_NONE, "The highest ballot that it has promised.", None),
    Field("accepted", _BALLOT_OR_NONE, "The ballot of the last proposal that it accepted.", None),
    Field("value", TEXT, "The value of that proposal.", None),
    IN_INSTANCE,
    check=_check_acceptor_fields,
)


def describe_state(expected: do.StateExpectation) -> str:
    """Return the default description of an expected state."""
    match expected:
        case do.Chosen(value):
            return f"{_quoted(value)} is chosen"
        case do.NotChosen(value):
            return "no value is chosen" if value is None else f"{_quoted(value)} is not chosen"
        case do.Acceptor(node, promised, accepted, value):
            return _acceptor_text(node, promised, accepted, value)
        case do.Voters(nodes):
            return f"the voters are {', '.join(sorted(set(nodes), key=node_key))}"


def check_state(expected: do.StateExpectation, state: EndState) -> tuple[bool, str]:
    """Return whether the state is as expected, and the evidence."""
    if state.incomplete:
        return False, f"unknown, because the log lacks events of {', '.join(state.incomplete)}"
    match expected:
        case do.Chosen(value, instance) | do.NotChosen(value, instance):
            chosen = state.chosen[instance]
            is_chosen = any(_has_value(proposal, value) for proposal in chosen)
            return is_chosen == isinstance(expected, do.Chosen), _chosen_text(chosen)
        case do.Acceptor(node):
            return _check_acceptor(expected, state.disks[expected.instance][node])
        case do.Voters(nodes):
            return set(nodes) == set(state.voters), describe_state(do.Voters(state.voters))


def _check_acceptor(expected: do.Acceptor, disk: Disk | None) -> tuple[bool, str]:
    if disk is None:
        return False, f"the disk of {expected.of} is damaged"
    accepted, value = disk.accepted or (NO_BALLOT, None)
    ballots = (expected.promised, disk.promised), (expected.accepted, accepted)
    is_met = all(
        wanted is None or ballot_key(wanted) == ballot_key(actual) for wanted, actual in ballots
    ) and (expected.value is None or logged_value(expected.value) == value)
    return is_met, _acceptor_text(expected.of, disk.promised, accepted, value)


def _has_value(proposal: Proposal, value: str | None) -> bool:
    return value is None or proposal.value == logged_value(value)


def _chosen_text(chosen: Sequence[Proposal]) -> str:
    # A chosen value may be accepted again in higher ballots, so name only the first.
    ballots: dict[str, str] = {}
    for ballot, value in chosen:
        ballots.setdefault(_quoted(value), ballot)
    texts = (f"{value} is chosen in ballot {ballot}" for value, ballot in ballots.items())
    return ", and ".join(texts) or "no value is chosen"


def _acceptor_text(
    node: str, promised: str | None, accepted: str | None, value: str | Event | None
) -> str:
    """Describe an acceptor's state, without the parts that are ``None``."""
    parts = []
    if promised is not None:
        parts.append(f"promised {'nothing' if promised == NO_BALLOT else promised}")
    if accepted == NO_BALLOT:
        parts.append("accepted nothing")
    elif accepted is not None or value is not None:
        ballot = "" if accepted is None else f" in ballot {accepted}"
        parts.append(f"accepted {'a value' if value is None else _quoted(value)}{ballot}")
    return f"{node} has {' and '.join(parts) or 'an undamaged disk'}"


def _quoted(value: str | Event) -> str:
    return show("value", logged_value(value) if isinstance(value, str) else value)
