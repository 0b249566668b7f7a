"""The web UI's index of a log: its content matches the reducer's states."""

import json
import math
import struct
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from orchestrator.course.assets.stories import story_files
from paxos.events import CATALOGUE, Event, event_id_of
from paxos.simulator.fuzz import run_seed
from tests.support.core.big_log import log_lines
from tests.support.core.log_builder import build
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH
from tests.support.web.indexer import column_of, header_of, index_of, page
from tests.support.web.reducer import samples, spoiled, walls

FIXTURES = sorted((DATA / "fixtures" / "fold").glob("*.jsonl"))
SCRIPTS = sorted((DATA / "logs").glob("*.txt"))
SEEDS = (3, 11, 15, 25, 59)


def odd() -> list[Event]:
    """Return a log with awkward values: lone surrogates, quotes, control characters, a long one."""
    values: list[Any] = [
        "plain",
        "\ud800 half",
        'a "quoted" \\ one',
        "\x00\x1f\x7f\u2028\N{PEAR}",
        "",
        {"bytes": 300, "sha256": "0f" * 32},
    ]
    return [
        {
            "v": 1,
            "node": "n1",
            "incarnation": 3,
            "seq": 90 + number,
            "at_ns": 1_764_000_000_123_456_789 + number,
            "event": "propose_received",
            "instance": 4,
            "request": 1,
            "value": value,
            "timeout_ms": 5,
        }
        for number, value in enumerate(values)
    ]


def written(events: list[Event]) -> bytes:
    """Encode a log, including lone surrogates, which the canonical encoder rejects."""
    rows = (json.dumps(event, separators=(",", ":")) for event in events)
    return "".join(f"{row}\n" for row in rows).encode()


def recorded(path: Path) -> list[Event]:
    """Return the events of a fixture."""
    return [json.loads(row) for row in path.read_text("utf-8").splitlines()]


LOGS = [
    *(pytest.param(recorded(path), id=path.stem) for path in FIXTURES),
    *(pytest.param(list(run_seed(seed).events), id=f"fuzz-{seed}") for seed in SEEDS),
    pytest.param(walls(), id="walls"),
    pytest.param(list(log_lines(4_000 if THOROUGH else 1_500)), id="long"),
]


class TestReading:
    @pytest.mark.parametrize("lines", [*LOGS, pytest.param(odd(), id="odd")])
    def test_index_does_not_depend_on_the_size_of_the_pieces(self, lines: list[Event]) -> None:
        data = written(lines)
        index = index_of(data)
        assert column_of(index, "lines.size") == [len(row) for row in data.splitlines(True)]
        assert column_of(index, "lines.seq") == [event["seq"] for event in lines]
        assert index_of(data, piece=1_021) == index

    def test_awkward_values_are_kept(self) -> None:
        assert header_of(index_of(written(odd())))["values"] == [line["value"] for line in odd()]

    def test_members_from_run_json_are_included(self) -> None:
        """A piece of a log may begin after its nodes have started."""
        data = written(recorded(FIXTURES[0])[40:])
        members = ["n1", "n2", "n3", "n4", "n5", "n6", "n7"]
        assert header_of(index_of(data, members=members))["members"] == members
        assert header_of(index_of(data))["members"] != members

    @pytest.mark.parametrize(("missing_bytes", "is_torn"), [(0, False), (1, False), (9, True)])
    def test_unfinished_last_line_is_omitted(self, missing_bytes: int, is_torn: bool) -> None:
        """A log may be read while it is written. A line that lacks only its newline counts."""
        events = recorded(FIXTURES[0])
        data = written(events)
        index = index_of(data[: len(data) - missing_bytes])
        assert header_of(index)["torn"] == is_torn
        assert len(column_of(index, "lines.seq")) == len(events) - is_torn

    @pytest.mark.parametrize(
        "broken",
        [
            b"no json",
            b'{"event":"no_such_event"}',
            b"[]",
            b'{"v":1,"node":"n1","incarnation":1,"seq":1,"at_ns":1,"event":"node_ready"}',
            b"\xff\xfe",
            (
                b'{"v":1,"node":"n1","incarnation":1,"seq":9999999999,"at_ns":1,'
                b'"event":"node_ready","instance_count":0}'
            ),
        ],
    )
    def test_malformed_line_is_named(self, broken: bytes) -> None:
        assert "line 6" in index_of(written(recorded(FIXTURES[0])[:5]) + broken + b"\n")

    @pytest.mark.parametrize("data", [b"", b"not a log", b"\x00\x01"])
    def test_non_log_file_is_rejected(self, data: bytes) -> None:
        assert isinstance(index_of(data), str)

    def test_each_line_is_validated(self) -> None:
        assert all(page("checks", lines=[*samples()]))
        assert not any(page("checks", lines=[*spoiled()]))


class TestColumns:
    @pytest.mark.parametrize("lines", LOGS)
    @pytest.mark.parametrize("step", [1_000_000, 7])
    def test_columns_match_a_fold_of_the_log(self, lines: list[Event], step: int) -> None:
        """This covers symbols, turning points, choices and each instance's state at every event.

        It also holds for a timeline that grew a few events at a time, and for the state folded
        from one instance's events plus those that affect all instances.
        """
        if step == 7 and len(lines) > 1_000:
            lines = lines[:1_000]
        assert page("differences", lines=lines, step=step) == []

    def test_columns_match_a_fold_of_every_example_log(self) -> None:
        """The logs cover broken protocols and unusual legal runs."""
        for path in SCRIPTS:
            assert page("differences", lines=build(path.read_text("utf-8")), step=7) == [], path

    @pytest.mark.parametrize(
        ("table", "column"),
        [
            ("lines", "shape"),
            ("lines", "instance"),
            ("flights", "ended"),
            ("flights", "kind"),
            ("lost", "at"),
            ("points", "kind"),
            ("chosen", "quorum"),
            ("ballots", "proposer"),
            ("shared", "at"),
        ],
    )
    def test_one_wrong_number_makes_a_difference(self, table: str, column: str) -> None:
        """The comparison can fail: it looks at each of these columns."""
        log_events = walls()
        events = [event["event"] for event in log_events]
        place = events.index("state_persisted") if table == "lines" else 0
        assert page("differences", lines=log_events, step=1_000, spoil=[table, column, place])

    def test_index_begins_with_its_magic_and_a_header_that_names_its_columns(self) -> None:
        """Every column is aligned to eight bytes, so that it can be used without copying."""
        index = index_of(written(walls()))
        assert index[:8] == b"PXLCOL01"
        (length,) = struct.unpack("<I", index[8:12])
        small = json.loads(index[16 : 16 + length])
        assert (16 + length) % 8 == 0
        assert all(offset % 8 == 0 for _, _, _, offset in small["columns"])
        assert small["columns"][0] == ["lines.ms", "f64", len(walls()), 0]
        assert small["members"] == ["n1", "n2", "n3", "n4", "n5"]


def timed(events: list[Event], ahead_s: dict[str, float], set_s: float = 0) -> list[Event]:
    """Return a simulated log as the orchestrator would write it, with skewed node clocks.

    Args:
        events: the log. The orchestrator's events get ``behind``.
        ahead_s: how far each node's clock is ahead; the other clocks are correct.
        set_s: how far each clock is reset in the middle of the run.
    """
    last: dict[str, str] = {}
    out = []
    for number, event in enumerate(events):
        node = event["node"]
        off_s = ahead_s.get(node, 0) + (
            set_s if node in ahead_s and number > len(events) / 2 else 0
        )
        known = {"behind": list(last.values())} if node == "orchestrator" else {}
        at_ns = 1_764_000_000_123_456_789 + event["at_ns"] + int(off_s * 1e9)
        out.append({**event, "at_ns": at_ns, **known})
        if not known:
            last[node] = event_id_of(event)
    return out


def times(events: list[Event]) -> list[float]:
    """Return the events' times according to the index, in milliseconds."""
    return column_of(index_of(written(events)), "lines.ms")


STORY = [json.loads(row) for row in story_files("partition")["events.jsonl"].splitlines()]
ALL = ("n1", "n2", "n3", "n4", "n5")
OFF = [
    pytest.param(dict.fromkeys(ALL, 30.0), 0, id="all ahead"),
    pytest.param(dict.fromkeys(ALL, -1800.0), 0, id="all behind"),
    pytest.param({"n1": 0.05, "n2": -0.05, "n3": 30.0, "n4": -1800.0}, 0, id="each its own"),
    pytest.param(dict.fromkeys(ALL, 0.0), -10, id="set back"),
    pytest.param({"n2": 0.0}, 10, id="set ahead"),
]


class TestClocks:
    """Writers have clocks of their own."""

    def test_consistent_timestamps_are_unchanged(self) -> None:
        events = timed(STORY, {})
        begin = float(events[0]["at_ns"])
        assert times(events) == [(float(event["at_ns"]) - begin) / 1e6 for event in events]

    @pytest.mark.parametrize(("ahead_s", "set_s"), OFF)
    def test_skew_correction_restores_causality_and_duration(
        self, ahead_s: dict[str, float], set_s: float
    ) -> None:
        """Each corrected time is right to within the delay of a few messages."""
        right = times(timed(STORY, {}))
        events = timed(STORY, ahead_s, set_s)
        corrected = times(events)
        places = {event_id_of(event): place for place, event in enumerate(events)}
        for index, event in enumerate(events):
            assert corrected[index] >= corrected[places.get(event.get("cause", ""), index)]
            assert corrected[index] == pytest.approx(right[index], abs=60)

    @pytest.mark.parametrize(("ahead_s", "set_s"), OFF)
    def test_a_growing_log_gets_the_same_times(
        self, ahead_s: dict[str, float], set_s: float
    ) -> None:
        """Later events may revise the estimate of the skew."""
        events = timed(STORY, ahead_s, set_s)
        answer = page("times", lines=events, step=7)
        assert answer["ms"] == times(events)
        # What only closes the log has no place of its own.
        end = max(answer["x"])
        scales = [x / ms for x, ms in zip(answer["x"], answer["ms"], strict=True) if ms and x < end]
        assert scales == [pytest.approx(scales[0])] * len(scales)

    @pytest.mark.parametrize(("behind_s", "begun_ms"), [(1800, 1000), (3, 3000)])
    def test_new_run_with_a_slow_clock_starts_recently(
        self, behind_s: int, begun_ms: float
    ) -> None:
        """No message has constrained the clocks yet, so a few seconds may have passed."""
        begin = next(event for event in timed(STORY, {}) if event["event"] == "run_started")
        asked = {**begin, "node": "n1", "seq": 9, "at_ns": begin["at_ns"] - behind_s * 10**9}
        asked = {**{name: asked[name] for name in CATALOGUE["header"]}, "event": "gate_changed"}
        events = [{**asked, "rules": []}, {**begin, "behind": ["n1/1/9"]}]
        assert times(events) == [0, pytest.approx(begun_ms)]

    @settings(max_examples=30, deadline=None)
    @given(st.randoms(use_true_random=False), st.sampled_from([10**3, 10**10, 2**62]))
    def test_absurd_timestamps_give_finite_times(self, rng: Any, most: int) -> None:
        """An untrusted log may contain any timestamp."""
        events = [{**event, "at_ns": rng.randrange(most)} for event in timed(STORY, {})]
        assert [math.isfinite(ms) for ms in times(events)] == [True] * len(events)


class TestLines:
    def test_old_events_of_a_growing_run_are_evicted_and_refetched(self) -> None:
        report = page("memory", count=80_000)
        assert report["atHand"] == [None, 8, 80_000]
        assert report["back"] == 1
        assert report["text"] == list(range(1_021, 1_031))

    def test_events_of_a_long_log_are_fetched_in_chunks_on_demand(self, tmp_path: Path) -> None:
        events = [*odd()[3:4] * 700, *log_lines(900)]
        rows = [json.dumps(event, ensure_ascii=False) for event in events]
        path = tmp_path / "events.jsonl"
        path.write_text("".join(f"{row}\n" for row in rows), "utf-8")
        places = [3, 5, 699, 700, 1_599]
        report = page("store", file=str(path), places=places)
        assert report["first"] is None
        assert report["reads"] == 3
        logged = [(event["seq"], event.get("value")) for event in report["lines"]]
        assert logged == [(events[place]["seq"], events[place].get("value")) for place in places]
        assert report["text"] == "".join(f"{row}\n" for row in rows[500:520])
