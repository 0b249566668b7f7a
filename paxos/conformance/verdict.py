"""The conformance result of a whole log: whether and where it differs from the core."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Final

from paxos.conformance.replay import Departure, NodeReplay, Place
from paxos.events import Event, event_id_of, narrate, node_key
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import ROLES, Roles

OK: Final = "ok"
DEPARTED: Final = "departed"
UNKNOWN: Final = "unknown"
SKIPPED: Final = "skipped"

_ORCHESTRATOR: Final = "orchestrator"
_FROM_THE_WIRE: Final = "the log was recorded from traffic, which does not show internal steps"
# The JSON lists this many departures. Call conform() to get all of them.
_LISTED_DEPARTURES: Final = 20


@dataclass(frozen=True, slots=True)
class RunSetup:
    """The part of ``run.json`` that a replay needs.

    Attributes:
        instances: the numbers of the run's instances.
        begins: the position of each node's first event in the run.
        settings: each node's settings at the start.
        variant: the broken variant that ran, if any.
        quorums: the quorum sizes of phase 1 and phase 2; ``None`` for majorities.
        earlier: the log's ``earlier_state`` events, for the instances from before the run.
    """

    members: tuple[str, ...]
    instances: frozenset[int]
    begins: Mapping[str, Place]
    settings: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    variant: str | None = None
    quorums: tuple[int, int] | None = field(default=None, kw_only=True)
    earlier: tuple[Event, ...] = field(default=(), kw_only=True, repr=False)


@dataclass(frozen=True, slots=True)
class Conformance:
    """The result of comparing a log with what the protocol core would have written.

    Attributes:
        verdict: ``departed`` if an event differs, else ``unknown`` if part of the log could
            not be replayed, else ``ok``. ``skipped`` if the comparison does not apply, for
            example to a broken variant, which differs by design.
        reasons: why the verdict is unknown or skipped.
        departures: the first departure of each instance and incarnation, ordered by node.
    """

    verdict: str
    reasons: tuple[str, ...]
    node_count: int
    step_count: int
    effect_count: int
    departures: tuple[Departure, ...]

    @classmethod
    def of(cls, replays: Sequence[NodeReplay], setup: RunSetup | None = None) -> Conformance:
        """Finish the replays of all nodes, and combine their results in the order given."""
        departures = tuple(departure for replay in replays for departure in replay.finish())
        verdict, reasons = _combine(replays, departures, setup)
        return cls(
            verdict,
            tuple(reasons),
            node_count=len(replays),
            step_count=sum(replay.step_count for replay in replays),
            effect_count=sum(replay.effect_count for replay in replays),
            departures=departures,
        )

    def sentence(self) -> str:
        """Return the result as one sentence, without a full stop."""
        compared = (
            f"{self.step_count:,} step{'s' * (self.step_count != 1)} of "
            f"{self.node_count} node{'s' * (self.node_count != 1)} replayed through the "
            "protocol core"
        )
        count = len(self.departures)
        places = f"{count} place{'s' * (count != 1)}"
        match self.verdict:
            case "ok":
                return f"{compared}: every state, record and message matches"
            case "departed":
                return f"{compared}: the log differs in {places}"
            case "skipped":
                remark = f"; the log differs from the protocol core in {places}" if count else ""
                return f"not checked: {self.reasons[0]}{remark}"
            case _:
                return f"{compared}, but the replay is incomplete: {self.reasons[0]}"

    def as_json(self) -> dict[str, Any]:
        """Return the value of ``conformance`` in ``verdict.json``."""
        return {
            "verdict": self.verdict,
            "sentence": self.sentence(),
            "reasons": list(self.reasons),
            "nodes": self.node_count,
            "steps": self.step_count,
            "effects": self.effect_count,
            "departure_count": len(self.departures),
            "departures": [
                _departure_json(departure) for departure in self.departures[:_LISTED_DEPARTURES]
            ],
        }


def conform(events: Iterable[Event], setup: RunSetup | None = None) -> Conformance:
    """Replay a log through the protocol core.

    Args:
        events: the events of all nodes, each node's in order. The orchestrator's are skipped.
        setup: the run's setup. If it is omitted, each node's log must begin with event 1.

    Raises:
        OutOfOrder: a node's events are out of order.
    """
    replays: dict[str, NodeReplay] = {}
    for event in events:
        node = event["node"]
        if node == _ORCHESTRATOR:
            continue
        if "witnessed" in event:
            return Conformance(SKIPPED, (_FROM_THE_WIRE,), 0, 0, 0, ())
        replay = replays.get(node)
        if replay is None:
            replay = replay_of(node, setup)
            replays[node] = replay
        replay.take(event)
    return Conformance.of([replays[node] for node in sorted(replays, key=node_key)], setup)


def conform_in_any_order(events: Iterable[Event], setup: RunSetup | None = None) -> Conformance:
    """Replay events in any order. Unlike :func:`conform`, this keeps every event in memory."""
    return conform(sorted(events, key=lambda event: (event["incarnation"], event["seq"])), setup)


def replay_of(
    node: str, setup: RunSetup | None, roles: Roles = ROLES, *, any_disk: bool = False
) -> NodeReplay:
    """Create a :class:`NodeReplay` for a node of this run."""
    if setup is None:
        return NodeReplay(node, roles=roles, any_disk=any_disk)
    members = tuple(sorted(map(node_key, setup.members)))
    roles = replace(roles, quorums=setup.quorums)
    begin = setup.begins.get(node)
    settings = setup.settings.get(node)
    return NodeReplay(
        node,
        members,
        setup.instances,
        begin,
        settings,
        roles,
        any_disk=any_disk,
        earlier=setup.earlier,
    )


def _combine(
    replays: Sequence[NodeReplay], departures: tuple[Departure, ...], setup: RunSetup | None
) -> tuple[str, list[str]]:
    variants = {variant for replay in replays for variant in replay.variants}
    if setup is not None and setup.variant is not None:
        variants.add(setup.variant)
    if variants == {OWN_CLASSES}:
        return SKIPPED, ["the nodes ran custom role classes, which may differ from the core"]
    if variants:
        return SKIPPED, [f"the nodes ran the broken variant {', '.join(sorted(variants))}"]
    uncertainties = [uncertainty for replay in replays for uncertainty in replay.uncertainties]
    if not any(replay.step_count for replay in replays):
        return (
            (UNKNOWN, uncertainties)
            if uncertainties
            else (SKIPPED, ["the log contains no step of any node"])
        )
    # A node that answers from what it had learned before the run changes no state.
    if not any(replay.shows_states for replay in replays) and not (setup and setup.earlier):
        return SKIPPED, ["no event records a state, so the log is from another implementation"]
    if departures:
        return DEPARTED, uncertainties
    return (UNKNOWN, uncertainties) if uncertainties else (OK, [])


def _departure_json(departure: Departure) -> dict[str, Any]:
    event = departure.event
    return {
        "node": event["node"],
        "instance": departure.instance,
        "line": event_id_of(event),
        "sentence": f"{narrate(event)} But {departure.sentence}",
        "found": event,
        "expected": departure.expected,
    }
