"""The web UI shows faults on real nodes as starting, in force and ending, and never wrongly."""

import json
import shutil
from collections.abc import Iterator
from dataclasses import replace
from itertools import groupby
from pathlib import Path
from typing import Final

import pytest

from orchestrator.console.fault_phases import IS_LEAKED, LEAKING, FaultPhases
from paxos.checker import merge
from paxos.events import Event, event_id_of
from tests.support.cut_properties import crossings
from tests.support.fault_phases import terminal_phases, web_phases
from tests.support.paths import RELEASED, ROOT, released_folders
from tests.support.thorough import THOROUGH
from tests.support.web.export_rules import trace_faults
from tests.support.web.tools import ask
from tests.support.web.view_properties import Playback, play, violations_in, web_violations

RUNS: Final = ROOT / "tests" / "data" / "real_runs"
PARTITION: Final = RUNS / "docker-partition.jsonl"
PAUSE: Final = RUNS / "docker-pause.jsonl"
FAULTS: Final = RUNS / "local-faults.jsonl"
MULTI: Final = RUNS / "local-multi-partition.jsonl"
LEAK: Final = RUNS / "local-leak.jsonl"
each_log = pytest.mark.parametrize(
    "log", [PARTITION, PAUSE, FAULTS, MULTI, LEAK], ids=lambda log: log.stem
)


def events_of(log: Path) -> list[Event]:
    return [json.loads(row) for row in log.read_bytes().splitlines()]


def played(folder: Path, events: list[Event]) -> Playback:
    log = folder / "events.jsonl"
    log.write_text("".join(json.dumps(event) + "\n" for event in events))
    return play(log)


def step_of(events: list[Event], name: str, **fields: object) -> int:
    wanted = {"event": name, **fields}.items()
    return next(step for step, event in enumerate(events) if wanted <= event.items())


def looks(playback: Playback, subject: str, view: str = "ring") -> list[str]:
    """Return the successive looks of a node or a link, apart from the healthy one."""
    shown = [picture.get(subject) for picture in playback.views[view] if picture is not None]
    return [look for look, _ in groupby(shown) if look]


def kinds(playback: Playback) -> list[str]:
    return [caption["kind"] for caption in playback.captions]


@each_log
def test_views_of_a_real_run_have_no_violation(log: Path) -> None:
    assert web_violations(log) == []


@each_log
def test_terminal_shows_the_same_phases_and_leaks(log: Path) -> None:
    playback = play(log)
    events = playback.events
    terminal, web = terminal_phases(events), web_phases(playback)
    assert any(terminal.values())
    assert terminal == {name: phases for name, (phases, _) in web.items()}

    arranged = FaultPhases().arrange(events)
    leaked = [event for event in arranged if IS_LEAKED in event]
    assert list(map(event_id_of, leaked)) == list(map(event_id_of, crossings(events)))
    assert all(f"{event['source']}>{event['node']}" in web[event["cause"]][1] for event in leaked)
    web_count = sum(is_leaking for is_leaking, _ in groupby(bool(s) for _, s in web.values()))
    assert web_count == sum(event["event"] == LEAKING for event in arranged)
    assert bool(leaked) == (log in {LEAK, MULTI})


def released_logs(folder: Path) -> Iterator[Path]:
    """Yield the logs of the released runs. The short list has only the oldest run of each name."""
    for subfolder in ("", "multi"):
        names = set()
        for release in released_folders(subfolder):
            for run in sorted(release.glob("runs/*")):
                if THOROUGH or run.stem not in names:
                    names.add(run.stem)
                    unpacked = run if run.is_dir() else folder / run.relative_to(RELEASED)
                    if unpacked != run:
                        shutil.unpack_archive(run, unpacked)
                    yield from unpacked.glob("events.jsonl")


def test_views_of_released_runs_have_no_violation_and_keep_their_order(tmp_path: Path) -> None:
    seen: dict[bool, set[str]] = {True: set(), False: set()}
    for log in released_logs(tmp_path):
        playback = play(log)
        stored = events_of(log)
        is_simulated = any(event.get("world") == "sim" for event in stored)
        # Up to 0.9.0, the simulator stored a command's end before the node's reply.
        has_early_replies = any(
            event["event"] == "command_completed" and "behind" not in event for event in stored
        )
        assert playback.events == (merge(stored) if has_early_replies else stored), log
        assert violations_in(playback) == [], log
        seen[is_simulated].update(*(view.values() for view in playback.views["ring"] if view))
    assert seen[False] >= {"down", "cut", "healing"}
    assert {"down"} <= seen[True] <= {"down", "paused", "cut"}


@pytest.mark.parametrize(
    ("log", "subject", "expected"),
    [
        (PARTITION, "n5>n3", ["cut", "healing"]),
        (PAUSE, "n1", ["paused", "resuming"]),
        (MULTI, "n3", ["down", "restarting"]),
        # n3 restarts without its message filter, which does not end the partition.
        (MULTI, "n3>n1", ["cutting", "cut", "cutting", "cut", "healing"]),
    ],
)
def test_fault_passes_through_its_phases(log: Path, subject: str, expected: list[str]) -> None:
    playback = play(log)
    assert looks(playback, subject) == looks(playback, subject, "spacetime") == expected
    assert expected[-1] in kinds(playback)


def test_restart_is_not_shown_as_a_leak_if_no_message_gets_through(tmp_path: Path) -> None:
    events = events_of(LEAK)
    started = step_of(events, "node_started", node="n3", incarnation=2)
    crossed = started + step_of(events[started:], "status_received")
    assert looks(played(tmp_path, events[:crossed]), "n3>n2")[-1] == "cut"
    assert looks(played(tmp_path, events[: crossed + 1]), "n3>n2")[-2:] == ["cut", "cutting"]


def test_partition_is_in_force_from_its_verification_until_its_repair_begins() -> None:
    playback = play(PARTITION)
    cut = [step for step, v in enumerate(playback.views["ring"]) if v and "cut" in v.values()]
    repair = step_of(playback.events, "step_started", say="The partition heals.")
    assert cut == list(range(step_of(playback.events, "fault_applied"), repair + 1))
    assert kinds(playback).index("healing") < kinds(playback).index("adopt")


def test_message_sent_during_a_partition_is_shown_as_that() -> None:
    playback = play(PARTITION)
    (position,) = (caption["at"] for caption in playback.captions if caption["kind"] == "delayed")
    message = playback.events[position]["cause"]
    assert event_id_of(playback.events[playback.outlasting[message]]) == message
    reply = event_id_of(
        playback.events[step_of(playback.events, "promise_sent", node="n3", to="n5")]
    )
    assert reply not in playback.outlasting
    assert any(
        event["event"] == "promise_sent" and event_id_of(event) in playback.drawn
        for event in playback.events[position:]
    )


@each_log
@pytest.mark.parametrize("opened", ["live", "long"])
def test_live_and_long_runs_look_like_recorded_ones(log: Path, opened: str) -> None:
    other, recorded = play(log, opened), play(log)
    assert (other.views, other.captions) == (recorded.views, recorded.captions)


@pytest.mark.parametrize(
    ("log", "fault", "subject", "expected"),
    [
        (PARTITION, "partition", "n5>n3", ["cut", "healing"]),
        (MULTI, "partition", "n3>n1", ["cut", "healing"]),
        (PAUSE, "pause", "n1", ["paused", "resuming"]),
    ],
)
def test_contradiction_ends_a_fault_whose_repair_is_not_logged_yet(
    tmp_path: Path, log: Path, fault: str, subject: str, expected: list[str]
) -> None:
    events = events_of(log)
    playback = played(tmp_path, events[: step_of(events, "fault_undone", fault=fault)])
    assert violations_in(playback) == []
    assert looks(playback, subject)[-2:] == expected
    assert playback.outlasting == {}


def test_event_that_was_read_late_postpones_a_pause(tmp_path: Path) -> None:
    events = events_of(PAUSE)
    paused = step_of(events, "fault_applied", fault="pause")
    last = max(step for step in range(paused) if events[step]["node"] == "n1")
    for event in events[last : paused + 1]:
        event.get("behind", []).clear()
    events.insert(paused, events.pop(last))
    playback = played(tmp_path, events)
    assert violations_in(playback) == []
    assert looks(playback, "n1") == ["pausing", "paused", "resuming"]
    (position,) = (caption["at"] for caption in playback.captions if caption["kind"] == "pause")
    assert playback.views["ring"][position] == {"n1": "paused"}


def test_cut_that_a_paused_node_missed_outlasts_its_first_messages(tmp_path: Path) -> None:
    events = events_of(PAUSE)
    paused = step_of(events, "fault_applied", fault="pause")
    cut = {"event": "fault_applied", "fault": "isolate", "mechanism": "gate", "elapsed_ms": 0}
    assert events[paused + 1]["event"] == "step_started"
    events[paused + 1] = events[paused] | cut | {"seq": events[paused + 1]["seq"]}
    filtered = paused + step_of(events[paused:], "gate_changed", node="n1")
    playback = played(tmp_path, events[: filtered + 1])
    assert looks(playback, "n5>n1") == ["cut", "cutting", "cut"]


@pytest.mark.parametrize(
    ("log", "kind", "event"),
    [(FAULTS, "stuck", "prepare_sent"), (MULTI, "prepare", "multi_prepare_sent")],
)
def test_retries_of_a_minority_are_one_key_moment(log: Path, kind: str, event: str) -> None:
    playback = play(log)
    assert len({e["ballot"] for e in playback.events if e["event"] == event}) > 3
    assert {len(list(run)) for name, run in groupby(kinds(playback)) if name == kind} == {1}


@pytest.mark.parametrize(
    ("log", "word"), [(PARTITION, "crosses"), (MULTI, "crosses"), (PAUSE, "acts")]
)
def test_properties_fail_if_faults_are_shown_as_instant(
    tmp_path: Path, log: Path, word: str
) -> None:
    events = events_of(log)
    events[step_of(events, "run_started")]["world"] = "sim"
    violations = violations_in(played(tmp_path, events))
    assert {text.partition(":")[0] for text in violations if word in text} == {"ring", "spacetime"}


@pytest.mark.parametrize(
    ("log", "event"), [(PARTITION, "promise_sent"), (MULTI, "multi_accepted_sent")]
)
def test_property_fails_if_a_reply_is_drawn_before_its_request(log: Path, event: str) -> None:
    playback = play(log)
    reply = event_id_of(playback.events[step_of(playback.events, event)])
    (violation,) = violations_in(replace(playback, drawn={reply: 0}))
    assert violation.startswith(reply)


def test_request_of_an_earlier_step_does_not_take_the_next_steps_caption(tmp_path: Path) -> None:
    events = events_of(PARTITION)
    first, second = (step_of(events, "propose_received", node=node) for node in ("n1", "n5"))
    events.insert(first, events.pop(second))
    captions = {caption["at"]: caption["text"] for caption in played(tmp_path, events).captions}
    assert "pear" in captions[first]


def test_trace_has_a_span_for_each_phase() -> None:
    traces = ask("traces", runs=[events_of(PARTITION), events_of(PAUSE)])
    assert [trace_faults(trace) for trace in traces] == [[], []]
    begun = [span for trace in traces for span in trace["traceEvents"] if span["ph"] == "b"]
    names = [span["name"] for span in begun if span["cat"] != "ballot"]
    assert names == ["partition: n1 n2 n3 | n4 n5", "partition healing", "paused", "resuming"]


def test_ring_draws_the_replies_of_multi_paxos() -> None:
    playback = play(MULTI)
    drawn = {event["event"] for event in playback.events if event_id_of(event) in playback.drawn}
    assert {"multi_promise_sent", "multi_accepted_sent"} <= drawn
