"""Sample events for the web UI's reducer, and a helper that runs it in Node.js."""

from collections.abc import Iterator, Sequence
from functools import reduce
from typing import Any

from paxos.events import CATALOGUE, SCHEMA_VERSION, Event, event_id_of
from paxos.events.event_format import NO_BALLOT
from paxos.events.fold import empty, fold
from tests.support.core.log_builder import ORCHESTRATOR, LogBuilder
from tests.support.web.nodejs import ask_node

FIVE = ["n1", "n2", "n3", "n4", "n5"]


def page(ask: str, lines: list[Any]) -> Any:
    return ask_node("fold.mjs", {"ask": ask, "lines": lines})


def states(lines: list[Event]) -> list[Any]:
    """Return the web UI's state after each event."""
    return list(page("fold", lines))


def folded(lines: list[Event], members: Sequence[str] = ()) -> Any:
    """Return the web UI's state after all events."""
    return ask_node("fold.mjs", {"ask": "last", "lines": lines, "members": list(members)})


def assert_terminal_agrees(lines: list[Event], page_state: Any) -> None:
    """Check that Python's reducer reaches the same cluster, disks and chosen values."""
    state = reduce(fold, lines, empty())
    for field in ("members", "quorums", "nodes", "faults", "cuts"):
        assert state.get(field) == page_state.get(field), field
    for instance in {*state["instances"], *page_state["instances"]}:
        ours = state["instances"].get(instance, {"disks": {}, "chosen": []})
        theirs = page_state["instances"][instance]
        choices = [{k: v for k, v in choice.items() if k != "line"} for choice in theirs["chosen"]]
        assert ours["chosen"] == choices, instance
        disks = {node: acceptor["disk"] for node, acceptor in theirs["acceptors"].items()}
        assert _written(ours["disks"]) == _written(disks), instance


def _written(disks: dict[str, Any]) -> dict[str, Any]:
    blank = {"promised": NO_BALLOT, "accepted": None}
    return {node: disk for node, disk in disks.items() if disk != blank}


def fault(builder: LogBuilder, event: str, verb: str, targets: list[str], **detail: Any) -> None:
    """A line of the runner about a fault."""
    builder.write(
        ORCHESTRATOR,
        event,
        fault=verb,
        targets=targets,
        mechanism="gate",
        detail=detail,
        evidence="it was seen",
        elapsed_ms=1,
    )


def ends(builder: LogBuilder) -> None:
    """Every way in which a process may end."""
    for sentence in ("n2 loses power", "read n2 2.n1", "n2 back 2.n1", "n4 stops", "n4 back"):
        builder.say(*sentence.split())
    builder.write("n3", "failpoint_hit", failpoint="after the sync", instance=1)
    builder.write(ORCHESTRATOR, "node_exited", of="n3", exit_code=137, reason="SIGKILL")
    fault(builder, "fault_applied", "kill", ["n3"])
    builder.say(*["n3", "back", "1.n1"])
    builder.write("n3", "failpoint_hit", failpoint="after the sync", instance=1, power=True)
    builder.say(*["n3", "back", "1.n1"])
    builder.write("n4", "power_lost", bytes=132, names=0)
    fault(builder, "fault_applied", "power_loss", ["n4"])
    builder.say(*["n4", "back"])
    builder.write(ORCHESTRATOR, "node_exited", of="n5", exit_code=1, reason="a failed sync")


def walls() -> list[Event]:
    """Return a log with every kind of partition, loss, crash and guest."""
    builder = LogBuilder()
    builder.start(5)

    def say(*sentences: str) -> None:
        for sentence in sentences:
            builder.say(*sentence.split())

    def gate(event: str, message: Event, **fields: Any) -> None:
        about = {"source": "n1", "to": message["to"], "kind": "prepare", "instance": 1}
        builder.write("n1", event, message=event_id_of(message), rule="r", **about, **fields)

    bridge = [["n1", "n4"], ["n1", "n5"], ["n2", "n4"], ["n2", "n5"]]
    fault(builder, "fault_applied", "partition", FIVE, pairs=bridge)
    say("client n1 apple", "n1 prepare 1.n1 to n1 n2 n3 n4 n5", "n3 gets prepare 1.n1")
    say("n3 disk 1.n1", "n3 promise 1.n1", "n1 gets promise 1.n1 from n3")
    fault(builder, "fault_undone", "partition", FIVE)
    deaf = {"action": "cut", "from": ["n1"], "to": ["n2"]}
    fault(builder, "fault_applied", "cut one way", ["n1", "n2"], **deaf)
    fault(builder, "fault_applied", "isolate", ["n5"])
    fault(builder, "fault_applied", "partition", FIVE, sides=[FIVE[:3], FIVE[3:]])
    few = {"action": "cut", "kinds": ["learn"]}
    rules = [{"name": "x", "action": "cut", "source": "n4", "to": "n1"}, {"name": "y", **few}]
    builder.write("n4", "gate_changed", rules=rules)
    builder.write("n5", "gate_changed", rules=[{"name": "all", "action": "cut"}])
    fault(builder, "fault_applied", "cut one way", ["n1"], **few)
    builder.write("n5", "gate_changed", rules=[])
    builder.write("n4", "gate_changed", rules=[])
    for verb, targets in (("partition", FIVE), ("isolate", ["n5"]), ("cut one way", ["n1"])):
        fault(builder, "fault_undone", verb, targets)
    fault(builder, "fault_undone", "cut one way", ["n1", "n2"])

    sent = [
        builder.write("n1", "prepare_sent", instance=1, to=to, ballot="2.n1") for to in FIVE[1:]
    ]
    gate("message_held", sent[0])
    gate("message_delayed", sent[1], delay_ms=5)
    gate("message_duplicated", sent[1], copies=1)
    gate("message_reordered", sent[1], behind=event_id_of(sent[2]))
    gate("message_dropped", sent[2])
    fault(builder, "fault_applied", "pause", ["n5"])
    failed = {"message": event_id_of(sent[3]), "kind": "prepare", "status": "DEADLINE_EXCEEDED"}
    builder.write("n1", "call_failed", to="n5", instance=1, **failed)
    fault(builder, "fault_undone", "pause", ["n5"])
    late = {"instance": 1, "ballot": "2.n1"}
    builder.write("n5", "prepare_received", source="n1", cause=event_id_of(sent[3]), **late)
    builder.write("n5", "promise_sent", to="n1", accepted=None, **late)
    gate("message_released", sent[0])
    say("n2 gets prepare 2.n1", "n2 disk 2.n1", "n2 promise 2.n1", "n1 gets promise 2.n1 from n2")

    ends(builder)

    say("instance 2", "stranger n1 plum")
    guest = {"instance": 2, "ballot": "1.g1"}
    long = {"bytes": 300, "sha256": "ab" * 32}
    builder.write("n1", "prepare_received", source="g1", **guest)
    builder.write("n1", "promise_sent", to="g1", accepted=None, **guest)
    builder.write("n1", "accept_received", source="g1", value=long, **guest)
    builder.write("n1", "accepted_sent", to="g1", value=long, **guest)
    # As another program's acceptor may write it: it need not say that nothing is promised.
    alone = {"record": "acceptor", "number": 9, "accepted": {"ballot": "1.g1", "value": long}}
    builder.write("n3", "state_persisted", instance=2, **alone)
    asked = builder.write("n2", "status_sent", to="n1")
    builder.write("n1", "status_received", source="n2", cause=event_id_of(asked))

    say("instance 3", "phase1 1.n1 by n1 n2 n3", "phase2 1.n1 apple by n1 n2 n3")
    say("phase1 2.n2 by n2 n4 n1", "phase2 2.n2 pear by n2 n4 n1")
    say("n1 learns 1.n1 apple by n1 n2 n3", "n2 learns 2.n2 pear by n1 n2 n4")
    return builder.events


_OF_DETAIL = {"ways": [["n1", "n2"]], "from": ["n1", "n2"], "to": ["n3"], "kinds": ["accept"]}
_OF_KIND: dict[str, Any] = {
    "txn": {"comparisons": [], "then": [{"op": "put", "key": "a", "value": "1"}], "otherwise": []},
    "key": "fruit",
    "int": 7,
    "instance": 3,
    "bool": True,
    "text": "some text",
    "node": "n2",
    "nodes": ["n1", "n2", "g1"],
    "ballot": "3.n5",
    "value": "it's <b>\u202eodd\x07\u00a0\u2028 \N{PEAR}</b>",
    "proposal": {"ballot": "1.n1", "value": {"bytes": 300, "sha256": "0f" * 32}},
    "learned": {"ballot": "1.n1", "value": "apple", "acceptors": ["n1"]},
    "line": "n1/2/417",
    "state": {"acceptor": {"promised": "1.n1", "accepted": None}},
    "fault": {"sides": [["n1"], ["n2", "n3"]], "any": ["thing"]},
    "rules": [{"name": "slow", "action": "delay", "source": "n1", "delay_ms": 50}],
    "numbers": {"fruit": 3},
    "slot": 4,
    "slot_values": [{"slot": 4, "value": "[]"}],
    "pairs": [{"slot": 5, "ballot": "1.n1", "value": "[]"}],
    "expected": "it's <b>old</b>",
    "commands": [{"session": "s", "number": 1, "op": "put", "key": "it's\n", "value": "v"}] * 2,
    "results": [
        {
            "session": "s",
            "number": 1,
            "status": "ok",
            "revision": 2,
            "found": True,
            "repeated": True,
        }
    ],
    "object": {"any": ["thing"]},
}


def samples() -> Iterator[Event]:
    """Each event with all its fields, once for each of its sentences."""
    for event, entry in CATALOGUE["events"].items():
        fields = {name.removesuffix("?"): kind for name, kind in entry["fields"].items()}
        log_event = {
            "v": SCHEMA_VERSION,
            "node": ORCHESTRATOR if entry["by"] == "orchestrator" else "n1",
            "incarnation": 2,
            "seq": 5,
            "at_ns": 10,
            "event": event,
            **{name: _OF_KIND[kind.removesuffix("?")] for name, kind in fields.items()},
        }
        for choice in entry["say"]:
            wanted = choice.get("when", {}).items()
            fitting = dict(log_event)
            for path, want in wanted:
                field, _, inner = path.partition(".")
                if inner:
                    given = _OF_DETAIL.get(inner, 3) if want == "*" else want
                    fitting[field] = {**fitting[field], inner: given}
                elif want is None and not fields[field].endswith("?"):
                    # The condition holds if an optional field is missing.
                    del fitting[field]
                elif want != "*":
                    fitting[field] = want
            # Conditions of earlier sentences must not hold for a later one.
            for other in entry["say"]:
                if other is choice:
                    break
                for path, want in other.get("when", {}).items():
                    if want is True and path not in choice.get("when", {}):
                        fitting[path] = False
                    if want == "*" and path not in choice.get("when", {}):
                        if f"{path}?" in entry["fields"]:
                            fitting.pop(path, None)
                        elif fields.get(path, "").endswith("?"):
                            fitting[path] = None
            yield fitting


def spoiled() -> Iterator[object]:
    """Lines that are not of this format, each in one way."""
    yield from ([], 5, "text", None, {}, {"event": "no_such_event"})
    for event in samples():
        entry = CATALOGUE["events"][event["event"]]
        for name in [*CATALOGUE["header"], *entry["fields"]]:
            if not name.endswith("?"):
                yield {key: value for key, value in event.items() if key != name}
        yield {**event, "surprise": 1}
        yield {**event, "v": SCHEMA_VERSION + 1}
        yield {**event, "seq": 0}
        for name, kind in entry["fields"].items():
            wrong: Any = 1.5 if kind.removesuffix("?") != "object" else "no object"
            yield {**event, name.removesuffix("?"): wrong}
            if kind == "nodes":
                yield {**event, name.removesuffix("?"): ["n2", "n1"]}
