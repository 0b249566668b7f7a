"""Tests of logs whose nodes end at different points, as when a cluster keeps running."""

from collections.abc import Iterator, Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.harness.recording import RealRun, Recording
from paxos.checker import Verdict, check_lines, merge
from paxos.events import Event, closing_fields
from paxos.rng import Rng
from paxos.sandbox import run
from tests.support.core.log_builder import build
from tests.support.core.sandbox_recipes import MANY, events_of
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH

HEARD = {"prepare_received", "promise_received", "accept_received", "accepted_received"}
LEGAL = sorted((DATA / "logs").glob("legal-*.txt"))


def table_of(events: list[Event], instances: Mapping[str, int], count: int) -> dict[str, Any]:
    """Return a run description in which each node's log ends where these events do."""
    pieces: dict[str, list[dict[str, Any]]] = {f"n{number}": [] for number in range(1, count + 1)}
    for event in events:
        own = pieces.get(event["node"])
        if own is None:
            continue
        if not own or own[-1]["incarnation"] != event["incarnation"]:
            if own:
                own[-1]["last"] = None
            own.append({"incarnation": event["incarnation"], "first": event["seq"], "last": 0})
        own[-1]["last"] = event["seq"]
    for node in down(events):
        pieces[node][-1]["last"] = None
    return {"members": list(pieces), "instances": dict(instances), "pieces": pieces}


def down(events: list[Event]) -> set[str]:
    """Return the nodes whose disks were read. They stayed down, so their logs are complete."""
    return {event["of"] for event in events if event["event"] == "disk_read"}


def cuts(events: list[Event], rng: Rng, count: int) -> Iterator[list[Event]]:
    """Draw a log in which each running node's last incarnation is cut at its own point."""
    ordered = merge(events)
    nodes = sorted({event["node"] for event in ordered} - {"orchestrator"})
    for _ in range(count):
        kept = [event for event in ordered if event["node"] == "orchestrator"]
        for node in nodes:
            own = [event for event in ordered if event["node"] == node]
            ends = [
                n
                for n, event in enumerate(own, 1)
                if event["incarnation"] == own[-1]["incarnation"]
            ]
            kept += own if node in down(ordered) else own[: rng.between(ends[0], len(own))]
        yield merge(kept)


def verdict_of(events: list[Event], instances: Mapping[str, int], count: int) -> Verdict:
    """Check events against a run description that records each end."""
    return check_lines(events, table_of(events, instances, count))


@pytest.mark.parametrize("path", LEGAL, ids=lambda path: path.stem)
def test_recorded_ends_never_make_a_legal_log_violate_a_rule(path: Path) -> None:
    """Events after a node's end are unknown, so their absence is not a violation."""
    events = build(path.read_text("utf-8"))
    count = next(len(event["members"]) for event in events if "members" in event)
    instances = {f"i{number}": number for event in events if (number := event.get("instance"))}
    for cut in cuts(events, Rng(11), 150 if THOROUGH else 40):
        verdict = verdict_of(cut, instances, count)
        assert verdict.verdict in {"ok", "unknown"}, verdict.as_text()


@pytest.mark.parametrize("name", ["duel", "wall", "gates", "crash", "fork of a scenario"])
def test_recorded_ends_never_make_a_safe_run_violate_a_rule(name: str) -> None:
    """Messages and client requests may pass through nodes whose logs end earlier."""
    result = run(MANY[name], scenario_data())
    table = result["run"]
    events = [
        event for event in events_of(result) if event["event"] not in {"run_started", "log_closed"}
    ]
    unknown_rules = set()
    for cut in cuts(events, Rng(5), 60 if THOROUGH else 20):
        verdict = verdict_of(cut, table["instances"], len(table["members"]))
        assert verdict.verdict in {"ok", "unknown"}, verdict.as_text()
        unknown_rules |= {rule for unknown in verdict.unknown for rule in unknown.rules}
    assert "R5" in unknown_rules or "R4" in unknown_rules


def named_one_by_one(events: list[Event], rng: Rng) -> dict[str, int]:
    """Return each node's last event, as if each were asked in turn during the run."""
    nodes = sorted({event["node"] for event in events} - {"orchestrator"})
    moments = sorted(rng.between(len(events) // 2, len(events)) for _ in nodes)
    return {
        node: max(event["seq"] for event in events[:moment] if event["node"] == node)
        for node, moment in zip(nodes, moments, strict=True)
    }


def closed_by_runner(events: list[Event], last: Mapping[str, int]) -> dict[str, int]:
    """Return the ends that the orchestrator records, given the ends that the nodes reported."""
    begins = {node: int(name.rpartition("/")[2]) for node, name in events[0]["begins"].items()}
    watch = Watch({})
    watch.begin({node: Start(1, first) for node, first in begins.items()})
    watch.put(events)
    pieces = {
        node: [{"incarnation": 1, "first": first, "last": last[node]}]
        for node, first in begins.items()
    }
    cluster = cast("Any", SimpleNamespace(members=tuple(begins)))
    played = cast("RealRun", SimpleNamespace(watch=watch, pieces=pieces))
    Recording(cluster, cast("Any", None), played)._extend_to_consistent_cut()
    return {node: own[0]["last"] or 0 for node, own in pieces.items()}


def test_cut_includes_a_cause_that_never_arrives():
    """The checker then sees a gap, instead of a receipt without its send."""
    watch = Watch({})
    watch.begin({"n1": Start(1, 1), "n2": Start(1, 1)})
    first = {"incarnation": 1, "seq": 1, "event": "link_up"}
    events = {"n1": [first | {"node": "n1"}], "n2": [first | {"node": "n2", "cause": "n1/1/3"}]}
    watch.put([*events["n1"], *events["n2"]])
    cut = watch.await_consistent_cut({"n1": (1, 1), "n2": (1, 1)}, lambda: events, 0)
    assert cut == {"n1": (1, 3), "n2": (1, 1)}


@pytest.mark.parametrize("seed", range(12))
def test_running_cluster_closes_its_log_at_a_consistent_cut(seed: int) -> None:
    """The ends are moved until no event within them refers to a later one.

    With the ends as first reported, some of these logs would be unknown.
    """
    rng = Rng(seed)
    events = events_of(run(MANY["duel"], scenario_data()))
    *events, closing = events
    ends = closed_by_runner(events, named_one_by_one(events, rng))
    # A slow log reader delivers only some of the events after the ends.
    came = {node: last + rng.between(0, 8) for node, last in ends.items()}
    kept = [event for event in events if event["seq"] <= came.get(event["node"], event["seq"])]
    starts = {node: (1, int(name.rpartition("/")[2])) for node, name in events[0]["begins"].items()}
    within = [{"node": node, "incarnation": 1, "seq": last} for node, last in ends.items()]
    fields = closing_fields(within, starts, events[0]["instances"])
    verdict = check_lines([*kept, {**closing, **fields}])
    assert verdict.verdict == "ok", verdict.as_text()
    # An earlier end is detected if it cuts off an event that another log refers to.
    quoted = [
        event["cause"].split("/")
        for event in kept
        if event["event"] in HEARD and event["seq"] <= ends[event["node"]]
    ]
    node, most = next(
        (node, max(int(seq) for writer, _, seq in quoted if writer == node))
        for node in ends
        if any(writer == node for writer, _, _ in quoted)
    )
    fields["pieces"][node][0]["last"] = most - 1
    cut = [event for event in kept if event["node"] != node or event["seq"] < most]
    assert check_lines([*cut, {**closing, **fields}]).verdict == "unknown"


def test_recorded_ends_of_a_running_cluster_are_moved() -> None:
    """Otherwise the previous test would prove nothing."""
    *events, _ = events_of(run(MANY["duel"], scenario_data()))
    moved = 0
    for seed in range(12):
        named = named_one_by_one(events, Rng(seed))
        ends = closed_by_runner(events, named)
        assert all(ends[node] >= last for node, last in named.items())
        moved += ends != named
    assert moved > 3


@pytest.mark.parametrize("is_lost", [False, True])
def test_write_that_a_removed_container_did_not_report_is_no_violation(is_lost):
    events = build("""
        client n1 apple
        phase1 1.n1 by n1 n2
        n1 accept 1.n1 apple to n2
        n2 killed
        n2 back 1.n1 with 1.n1 apple
    """)
    if is_lost:
        *_, own = (event for event in events if (event["node"], event["incarnation"]) == ("n2", 1))
        *_, last = (event for event in events if event["node"] == "orchestrator")
        header = {name: last[name] for name in ("v", "node", "incarnation", "at_ns")}
        fields = {"of": "n2", "last_read": f"n2/1/{own['seq']}", "reason": "it was removed"}
        events.append({**header, "seq": last["seq"] + 1, "event": "log_lost", **fields})
    assert check_lines(events).verdict == ("unknown" if is_lost else "violated")
