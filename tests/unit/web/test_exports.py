"""Exports for ShiViz, Perfetto and Paxos Lab. Each check is also tried on a planted fault."""

import json
from collections import Counter
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from ruamel.yaml import YAML

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import story_files
from orchestrator.scenarios.catalog import BROKEN as BROKEN_FOLDER
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario, read_with_data
from paxos.events import Event, event_id_of, narrate
from paxos.sandbox import run as play
from paxos.scenario import parse
from tests.support.core.big_log import log_lines
from tests.support.multi.stories import single_decree_stories
from tests.support.thorough import THOROUGH
from tests.support.web.export_rules import (
    causes_are_below,
    clocks_match_causality,
    shiviz_events,
    shiviz_faults,
    trace_faults,
)
from tests.support.web.server import recorded, text_of
from tests.support.web.tools import ask, on_a_real_day, simulated, verdict_json


@pytest.fixture(scope="module")
def stories() -> dict[str, list[Event]]:
    """The events of every story that the web UI offers, or of a sample in the short list.

    `degrade` has a third of all events, and its measurements are those of `sizes`.
    """
    names = [story["name"] for story in single_decree_stories()]
    if not THOROUGH:
        names.remove("degrade")
        names = names[::3]
    texts = {name: story_files(name)["events.jsonl"].splitlines() for name in names}
    return {name: [json.loads(row) for row in rows] for name, rows in texts.items()}


class TestShiViz:
    @settings(max_examples=6)
    @given(seed=st.integers(0, 10_000))
    def test_vector_clocks_are_ordered_exactly_as_the_events_are(self, seed: int) -> None:
        log_events = simulated(seed)[:260]
        (text,) = ask("shiviz", runs=[log_events])
        events = shiviz_events(text)
        assert [host for host, _, _ in events] == [event["node"] for event in log_events]
        assert clocks_match_causality(log_events, [clock for _, clock, _ in events])
        assert shiviz_faults(events) == []

    def test_every_story_is_valid_for_shiviz(self, stories: dict[str, list[Event]]) -> None:
        texts = ask("shiviz", runs=list(stories.values()))
        assert len(texts) > (60 if THOROUGH else 20)
        for (name, log_events), text in zip(stories.items(), texts, strict=True):
            events = shiviz_events(text)
            sentences = [f"{narrate(event)} [{event_id_of(event)}]" for event in log_events]
            assert [event_type for _, _, event_type in events] == sentences, name
            assert shiviz_faults(events) == [], name
            assert causes_are_below(log_events, [clock for _, clock, _ in events]), name

    @pytest.mark.parametrize("run", ["local-partition", "local-crash-after-promise"])
    def test_recorded_run_is_valid_for_shiviz(self, run: str) -> None:
        log_events = recorded(run)
        (text,) = ask("shiviz", runs=[log_events])
        events = shiviz_events(text)
        assert len(events) == len(log_events)
        assert shiviz_faults(events) == []
        assert causes_are_below(log_events, [clock for _, clock, _ in events])

    def test_check_detects_wrong_vector_clocks(self) -> None:
        log_events = recorded("local-partition")
        (text,) = ask("shiviz", runs=[log_events])
        events = shiviz_events(text)
        clocks = [clock for _, clock, _ in events]
        assert clocks_match_causality(log_events, clocks)
        place = next(
            i
            for i, event in enumerate(log_events)
            if event.get("cause") and not event["cause"].startswith(f"{event['node']}/")
        )
        node = log_events[place]["node"]
        assert not clocks_match_causality(
            log_events, [*clocks[:place], {node: clocks[place][node]}, *clocks[place + 1 :]]
        )
        assert not clocks_match_causality(log_events, [clocks[-1], *clocks[1:]])
        assert not causes_are_below(
            log_events, [*clocks[:place], {node: clocks[place][node]}, *clocks[place + 1 :]]
        )
        host, clock, description = events[place]
        for spoiled in (
            {**clock, host: clock[host] + 1},
            {**clock, "n9": 1},
            {**clock, "n2": 10_000},
        ):
            spoiled_events = [*events[:place], (host, spoiled, description), *events[place + 1 :]]
            assert shiviz_faults(spoiled_events) != []

    def test_run_that_would_take_minutes_to_load_is_refused(self) -> None:
        """The time to load it grows with the square of its length."""
        event = recorded("local-partition")[0]
        assert ask("shivizRefusal", line=event, count=5_000) is None
        said = ask("shivizRefusal", line=event, count=5_001)
        assert "5,001 events" in said
        assert "takes minutes" in said

    def test_line_separator_in_a_value_does_not_split_an_event(self) -> None:
        """A dot in ShiViz's regular expression does not match a line separator."""
        events = [
            {**event, "value": "a\u2028n1 {}\rb"} if event.get("value") == "pear" else event
            for event in recorded("local-partition")
        ]
        (text,) = ask("shiviz", runs=[events])
        assert len(shiviz_events(text)) == len(events)
        cut = text.replace("\N{REPLACEMENT CHARACTER}", "\u2028", 1)
        with pytest.raises(AssertionError, match="left over"):
            shiviz_events(cut)


def trace_of(events: list[Event]) -> dict[str, Any]:
    (trace,) = ask("traces", runs=[events])
    made: dict[str, Any] = trace
    return made


class TestTrace:
    def test_every_story_follows_the_trace_format(self, stories: dict[str, list[Event]]) -> None:
        """In virtual time, many events have the same timestamp."""
        traces = ask("traces", runs=list(stories.values()))
        for (name, events), trace in zip(stories.items(), traces, strict=True):
            assert trace_faults(trace) == [], name
            exported = [e["args"]["line"] for e in trace["traceEvents"] if e["ph"] == "X"]
            assert sorted(exported) == sorted(map(event_id_of, events)), name

    def test_there_is_an_arrow_for_each_message_that_arrived(self) -> None:
        log_events = recorded("local-partition")
        events = trace_of(log_events)["traceEvents"]
        assert trace_faults({"traceEvents": events}) == []
        received = {event["cause"] for event in log_events if "cause" in event}
        flows = [event for event in events if event["ph"] == "s"]
        known = {event_id_of(event) for event in log_events if event["event"].endswith("_sent")}
        assert len(flows) == len(received & known)
        instants = Counter(event["cat"] for event in events if event["ph"] == "i")
        assert instants["lost"] > 0
        assert instants["chosen"] == 1
        assert instants["learned"] == sum(event["event"] == "value_learned" for event in log_events)

    def test_a_node_is_a_process_and_a_role_a_track(self) -> None:
        events = trace_of(recorded("local-partition"))["traceEvents"]
        names = [event["args"]["name"] for event in events if event["name"] == "process_name"]
        assert names == ["orchestrator", "n1", "n2", "n3", "n4", "n5"]
        threads = {
            (e["pid"], e["args"]["name"]): e["tid"] for e in events if e["name"] == "thread_name"
        }
        assert {"proposer", "acceptor", "learner", "process"} <= {name for _, name in threads}
        assert all(tid == pid for (pid, name), tid in threads.items() if name == "process")

    def test_events_of_a_node_keep_their_order_despite_its_clock(self) -> None:
        events = recorded("local-partition")
        back = [
            {**event, "at_ns": event["at_ns"] - 40_000_000 * (index % 3)}
            for index, event in enumerate(events)
        ]
        trace = trace_of(back)
        assert trace_faults(trace) == []
        for node in ("n1", "n5"):
            expected = [
                e["args"]["line"]
                for e in trace["traceEvents"]
                if e["ph"] == "X" and e["args"]["line"].startswith(f"{node}/")
            ]
            assert expected == [event_id_of(event) for event in events if event["node"] == node]

    @pytest.mark.parametrize(
        "fault",
        [
            "lose an end",
            "go back",
            "bind to nothing",
            "bind to another",
            "unname",
            "share a number",
            "rename an end",
            "hide the time",
        ],
    )
    def test_the_check_notices_a_planted_fault(self, fault: str) -> None:
        trace = trace_of(recorded("local-partition"))
        events = trace["traceEvents"]
        slices = [event for event in events if event["ph"] == "X" and event["pid"] == 20]
        begin = next(event for event in events if event["ph"] == "s")
        if fault == "lose an end":
            events.remove(next(event for event in events if event["ph"] == "f"))
        elif fault == "go back":
            slices[5]["ts"] = slices[4]["ts"]
            slices[5]["tid"] = slices[4]["tid"]
        elif fault == "bind to nothing":
            begin["tid"] = 20
        elif fault == "bind to another":
            other = next(e for e in events if e["ph"] == "s" and e["pid"] != begin["pid"])
            begin["id"], other["id"] = other["id"], begin["id"]
        elif fault == "unname":
            events.remove(next(event for event in events if event["name"] == "thread_name"))
        elif fault == "share a number":
            for event in events:
                event["tid"] -= event["pid"]
        elif fault == "rename an end":
            begin["name"] += "!"
        else:
            slices[5]["ts"] = slices[5].pop("ts")
        assert trace_faults(trace) != []


# What YAML, of one version or another, takes for something else, or not at all.
NO_PLAIN_TEXTS = [
    *("yes", "no", "null", "~", "1.0", "3.n5", "$b", "a: b", "- a", "#x", "a #x", "", " ", "a "),
    *("[", "{a}", "&a", "*a", "!x", "%y", "@z", "`", "0x1f", "1e3", "off", "true", "Null", "="),
    *("<<", "\x7f", "\x85", "\u2028", "\ufeff", "\t", "a\nb", "2026-01-01"),
]


class TestYaml:
    def test_every_scenario_survives_a_round_trip(self, tmp_path: Path) -> None:
        files = sorted(FOLDER.glob("*.yaml")) + sorted(BROKEN_FOLDER.glob("*.yaml"))
        loaded = [read_with_data(path) for path in files]
        texts = ask("yaml", scenarios=[data for _, data in loaded])
        assert len(files) > 40
        for path, (scenario, _), text in zip(files, loaded, texts, strict=True):
            copy = tmp_path / path.name
            copy.write_text(text, "utf-8")
            assert read_scenario(copy) == scenario, path
            assert max(map(len, text.splitlines())) < 600

    @settings(max_examples=12)
    @given(
        texts=st.lists(
            st.one_of(
                st.text(st.characters(exclude_categories=["Cs"])),
                st.sampled_from(NO_PLAIN_TEXTS),
            ),
            min_size=8,
        )
    )
    def test_any_text_stays_text(self, texts: list[str]) -> None:
        data = {
            "list": texts,
            "keys": dict.fromkeys(texts, 1),
            "nest": [{"a": {"b": {"c": texts}}}],
        }
        (text,) = ask("yaml", scenarios=[data])
        assert YAML(typ="safe", pure=True).load(text) == data

    def test_other_types_survive_a_round_trip(self) -> None:
        data: dict[str, Any] = {
            "a": 1,
            "b": True,
            "c": None,
            "d": [],
            "e": {},
            "f": [[1, 2], [3]],
            "g": [{"h": []}],
        }
        (text,) = ask("yaml", scenarios=[data])
        assert YAML(typ="safe", pure=True).load(text) == data
        assert "'1'" not in text


class TestScenario:
    def test_sandbox_run_is_exported_as_a_scenario(self, tmp_path: Path) -> None:
        commands = [{"after": 0, "do": {"propose": {"name": "a", "at": "n1", "value": "apple"}}}]
        recipe = {"v": 1, "seed": 7, "nodes": 3, "variant": None, "manual": False}
        made = play({**recipe, "scenario": None, "settings": {}, "commands": commands})
        branch = {"id": 4, "scenario": made["scenario"], "scenarioWhy": made["scenario_why"]}
        sandbox = {"branches": [branch], "current": 4}
        source = {"kind": "sandbox", "name": "sandbox"}
        path = tmp_path / "sandbox.yaml"
        path.write_text(ask("scenario", source=source, sandbox=sandbox)["file"], "utf-8")
        assert read_scenario(path) == parse(path.stem, made["scenario"])
        # Nobody has asked anything of it; one that goes on from a scenario keeps its question.
        assert "predict" not in made["scenario"]
        story: dict[str, Any] = {**recipe, "nodes": 5, "scenario": "basic", "settings": {}}
        went_on = play(
            {**story, "commands": [{"after": 9_999, "do": {"kill": "n2"}}]}, scenario_data()
        )
        assert went_on["scenario"]["predict"] == scenario_data()["basic"]["predict"]
        branch |= {"scenario": None, "scenarioWhy": "it drops one message"}
        answer = ask("scenario", source=source, sandbox=sandbox)
        assert answer["error"].endswith("it drops one message")

    def test_scenario_names_the_variant_that_replaced_its_protocol(self) -> None:
        variant = "ignore-accepted"
        recipe = {"v": 1, "seed": 7, "nodes": 5, "variant": variant, "scenario": "basic"}
        made = play({**recipe, "manual": False, "settings": {}, "commands": []}, scenario_data())
        assert parse("exported", made["scenario"]).variant == variant
        answer = ask(
            "scenario",
            source={"kind": "run", "name": "r"},
            meta={"variant": variant},
            lines=recorded("local-partition"),
            served={"scenarios.json": {"scenarios": {"partition": {"version": 1}}}},
        )
        assert variant in answer["file"].partition("variant: ")[2]

    def test_scenario_of_a_run_is_found_by_its_name(self) -> None:
        events = recorded("local-partition")
        source = {"kind": "run", "name": "r"}
        table = {"scenarios.json": {"scenarios": {"partition": {"version": 1}}}}
        assert ask("scenario", source=source, lines=events, served=table) == {
            "file": "version: 1\n"
        }
        for name in ("constructor", "gone"):
            other = [
                {**event, "scenario": name} if event["event"] == "run_started" else event
                for event in events
            ]
            answer = ask("scenario", source=source, lines=other, served=table)
            assert "only a log" in answer["error"]


class TestLog:
    def test_log_is_unchanged_after_a_check_in_the_browser(self) -> None:
        """A new verdict creates a new timeline, which must keep the original rows."""
        events = on_a_real_day(simulated(3)[:300])
        text = text_of(events)
        answer = ask("exported", files={"mine.jsonl": text}, verdict=verdict_json(events))
        assert answer == text

    def test_logs_of_nodes_are_merged_with_their_own_rows(self) -> None:
        events = on_a_real_day(simulated(4)[:300])
        files = {
            f"{node}.jsonl": text_of(event for event in events if event["node"] == node)
            for node in {event["node"] for event in events}
        }
        rows = ask("exported", files=files, verdict=None).splitlines(keepends=True)
        assert sorted(rows) == sorted(text_of(events).splitlines(keepends=True))
        merged = [json.loads(row) for row in rows]
        places = {event_id_of(event): place for place, event in enumerate(merged)}
        assert all(
            places[event["cause"]] < place
            for place, event in enumerate(merged)
            if event.get("cause") in places
        )

    def test_rows_are_exported_byte_for_byte(self) -> None:
        rows = text_of(on_a_real_day(simulated(5)[:40])).splitlines()
        rows[3] = rows[3].replace('"v":1', '"v" : 1e0').replace('"n', '"\\u006e', 1)
        text = "\n".join(rows) + "\n"
        assert ask("exported", files={"events.jsonl": text}, verdict=None) == text

    def test_growing_run_exports_the_rows_that_arrived(self) -> None:
        events = on_a_real_day(long_log())
        rows = text_of(events).splitlines()
        sentences = [f"{narrate(event)} [{event_id_of(event)}]" for event in events]
        # At once, or growing.
        for step in (40_000, 700) if THOROUGH else (700,):
            grown = ask("grown", rows=rows, step=step)
            assert grown["log"].splitlines() == rows
            assert grown["shiviz"].splitlines()[3::2] == sentences


def long_log() -> list[Event]:
    """Return more events than the web UI keeps uncompressed: 33 chunks of 1,024.

    One run is repeated with new instances and incarnations, which is faster than simulating.
    """
    once = list(log_lines(3_000))
    count = 1 + max(event["incarnation"] for event in once)
    higher = 1 + max(event.get("instance", 0) for event in once)
    return [again(event, time * count, time * higher) for time in range(12) for event in once]


def again(event: Event, incarnations: int, instances: int) -> Event:
    """A line of a later incarnation, about a later instance."""
    later = {**event, "incarnation": event["incarnation"] + incarnations}
    if "instance" in event:
        later["instance"] += instances
    for name in ("cause", "message"):
        if event.get(name):
            node, incarnation, seq = event[name].split("/")
            later[name] = f"{node}/{int(incarnation) + incarnations}/{seq}"
    return later
