"""Tests that a log checked in shards gets exactly the result that it gets in memory."""

import copy
import io
import json
import random
from functools import cache

import pytest

from orchestrator.results.writer import collect
from orchestrator.scenarios.catalog import broken_names, scenario_names
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos import check
from paxos import check as check_module
from paxos.checker import explain_path
from paxos.checker.results.explanations import ALSO
from paxos.checker.shards.history import ShardedLog, load_spooled
from paxos.checker.shards.results import check_and_explain_in_shards
from paxos.conformance import conform
from paxos.conformance.replay import NodeReplay
from paxos.conformance.shards import conform_in_shards
from paxos.events import encode, event_id_of
from paxos.simulator import World
from paxos.simulator.fuzz import run_seed
from paxos.variants import VARIANTS
from tests.support.core.big_log import log_lines
from tests.support.core.checker_cases import LOGS, write
from tests.support.core.log_builder import build
from tests.support.core.random_faults import rough_world
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH

STORED = sorted(
    [
        *DATA.glob("fixtures/*/*.jsonl"),
        *DATA.parent.glob("released/*/exported/*.jsonl"),
        *{path.parent for path in DATA.parent.glob("released/*/runs/**/run.json")},
    ]
)


def results(path):
    """Return the verdict in its three forms, and the verdict with explanations."""
    verdict = check.check_and_replay_path(path)
    return verdict, verdict.as_json(), verdict.as_text(), check_module.check_and_explain_path(path)


def checked_both_ways(path, shard_events=1, shard_instances=1):
    """Assert that both ways give equal results, and return the verdict."""
    in_memory = results(path)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(check_module, "_LONG_BYTES", -1)
        patch.setattr(check_module, "SHARD_EVENTS", shard_events)
        patch.setattr(check_module, "SHARD_INSTANCES", shard_instances)
        # A long log must not be read into memory.
        patch.delattr(check, "load")
        assert results(path) == in_memory
    return in_memory[0]


@cache
def busy_log():
    """Return the events of six overlapping instances, with two restarts and a partition."""
    world = World(3, node_count=3)
    for number in range(1, 7):
        world.propose(number * 3, 1 + number % 3, f"value {number}", instance=number)
    world.propose(10, 3, "rival", instance=3)
    world.kill(12, 2)
    world.start(300, 2)
    world.partition(305, [1], [2, 3])
    world.propose(310, 1, "alone", instance=7)
    world.power_loss(400, 3)
    world.start(500, 3)
    world.run(1_500)
    return world.lines


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_example_log(path, tmp_path):
    """These logs violate every rule, and include the unusual legal cases."""
    assert checked_both_ways(write(tmp_path, build(path.read_text("utf-8")))).line_count


@pytest.mark.parametrize("path", STORED, ids=lambda path: "-".join(path.parts[-3:]))
def test_stored_log(path):
    """Logs of real nodes have unsynchronized clocks, truncated files and recorded traffic."""
    assert checked_both_ways(path).line_count


@pytest.mark.parametrize("name", [*scenario_names(), *broken_names()][:: 1 if THOROUGH else 4])
def test_scenario(name, tmp_path):
    """The broken scenarios add violations, and the others add every kind of fault."""
    scenario = read_scenario(find_scenario(name))
    place, played = play_sim(scenario, scenario.node_counts[0], 7, "20260101-000000-run")
    result = collect(LabPaths(tmp_path), place, played)
    assert checked_both_ways(result.folder, 200, 3).verdict == result.verdict.verdict


@pytest.mark.parametrize("name", list(VARIANTS)[:: 1 if THOROUGH else 4])
def test_broken_variant_under_random_faults(name, tmp_path):
    """The replay finds departures here, and the log has no run.json."""
    events = rough_world(len(name), VARIANTS[name].roles).lines
    assert checked_both_ways(write(tmp_path, events)).line_count == len(events)


def damaged(lines, rng):
    """Return a log with a few events removed, repeated, changed or given a wrong cause."""
    lines = copy.deepcopy(lines)
    for _ in range(rng.randint(1, 4)):
        field = rng.choice(["value", "ballot", "cause", "instance", "seq", "incarnation", "v"])
        event = rng.choice([line for line in lines if field in line])
        other = rng.choice([line for line in lines if field in line])
        if field == "seq":
            lines.remove(event)
        elif field == "incarnation":
            gone = event["node"], event["incarnation"]
            lines = [event for event in lines if (event["node"], event["incarnation"]) != gone]
        elif field == "v":
            lines.append(event)
        else:
            event[field] = other[field]
    return lines


def test_damaged_logs(tmp_path):
    """Instances are no longer independent here: a cause may lie in another shard."""
    seen = set()
    for seed in range(60 if THOROUGH else 20):
        path = tmp_path / f"{seed}.jsonl"
        path.write_bytes(b"".join(map(encode, damaged(busy_log(), random.Random(seed)))))
        verdict = checked_both_ways(path)
        seen |= {verdict.verdict, verdict.conformance["verdict"]}
    assert seen == {"ok", "violated", "unknown", "departed"}


@pytest.mark.parametrize("limit", [0, 7, 40, 100])
def test_same_explanations_are_dropped_at_the_limit(limit, tmp_path):
    """The most informative explanations are chosen among all shards."""
    folder, file = write(tmp_path, busy_log()), io.BytesIO()
    _, whys = check_and_explain_in_shards(load_spooled([folder], file, ALSO), file, 1, limit)
    assert json.dumps(whys) == json.dumps(explain_path(folder, limit=limit))
    assert len(whys["whys"]) == limit


def test_log_of_many_pages_is_held_one_shard_at_a_time(tmp_path, monkeypatch):
    """Neither the rules nor the replay hold more than one shard."""
    folder, file = write(tmp_path, log_lines(12_000)), io.BytesIO()
    assert len(checked_both_ways(folder, 1_000, 10).chosen) > 100

    sharded = ShardedLog(load_spooled([folder], file), file, 1_000)
    held = [
        len(results.history.order.events)
        for results in sharded.apply_rules(with_facts=False, silence_is_gap=False)
    ]
    assert len(held) > 7
    assert max(held) < 1_050

    states = []
    end = NodeReplay._end_incarnation
    monkeypatch.setattr(
        NodeReplay,
        "_end_incarnation",
        lambda self: (
            states.append(len(self._incarnation.instances) if self._incarnation else 0),
            end(self),
        ),
    )
    conform_in_shards(log_lines(12_000), None, file, 10)
    assert max(states) == 10


def renumbered(lines):
    """Give the events consecutive sequence numbers."""
    return [{**line, "seq": seq} for seq, line in enumerate(lines, 1)]


def two_proposals():
    """Return n1's first event, and its events for two proposals until it sends the Prepares."""
    world = World(1, node_count=3)
    world.propose(0, 1, "apple", instance=1)
    world.propose(500, 1, "pear", instance=2)
    world.run(1_000)
    own = [event for event in world.lines if event["node"] == "n1"]
    by_instance = [[event for event in own if event.get("instance") == number] for number in (1, 2)]
    return [event for event in own if "instance" not in event], by_instance


def event_like(line, event):
    """Return an event with the header of another."""
    header = {name: line[name] for name in ("v", "node", "incarnation", "seq", "at_ns")}
    return {**header, "event": event}


def test_failpoint_excuses_one_instance_only_across_shards():
    """Each shard alone would be excused by the same failpoint."""
    start, instances = two_proposals()
    armed = next(
        event for event in run_seed(238, recovers=True).events if event_id_of(event) == "n1/1/52"
    )
    events = [*start, {name: field for name, field in armed.items() if name != "instance"}]
    for own in instances:
        last_prepare = [event for event in own if event["event"] == "prepare_sent"][-1]
        next_input = next(event for event in own if event["event"] == "prepare_received")
        events += [*own[: own.index(last_prepare)], next_input]
    events = renumbered(events)
    conformance = conform_in_shards(events, None, io.BytesIO(), 1)
    assert conformance == conform(events)
    assert [departure.instance for departure in conformance.departures] == [2]


def test_failed_write_in_one_shard_excuses_pending_effects_in_another():
    """A failed sync holds back the effects of all instances in its batch."""
    start, (first, second) = two_proposals()

    def until(own, event):
        return own[: [event["event"] for event in own].index(event)]

    stop = event_like(start[0], "node_stopped")
    pending = [*start, *until(second, "prepare_sent")]
    assert conform(renumbered([*pending, stop])).verdict == "departed"
    lines = renumbered([*pending, *until(first, "state_persisted"), stop])
    conformance = conform_in_shards(lines, None, io.BytesIO(), 1)
    assert conformance == conform(lines)
    assert conformance.verdict == "ok"
