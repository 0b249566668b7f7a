"""Tests of checking a live run: the consistent cut, the worker process and the verdicts."""

import contextlib
import io
import json
import os
import random
import signal
import subprocess
import sys
import threading
from collections.abc import Iterable, Iterator, Mapping
from operator import itemgetter
from pathlib import Path
from typing import Any

import pytest

from orchestrator.live.recording.packed_lines import PackedEvents
from orchestrator.results.checking import LiveChecker
from orchestrator.results.feed import Feed
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.streaming.feed_index import pieces_of
from orchestrator.results.streaming.live_verdict import LiveVerdict
from orchestrator.results.streaming.moving_cut import At, MovingCut
from orchestrator.results.worker import IncrementalChecker, serve
from paxos.checker import check_lines, explain
from paxos.events import Event, encode
from tests.support.web.server import recorded, scripted

LATE_NS = 10**9


def closed(
    events: Iterable[Event],
    now_ns: int,
    members: Iterable[str] = (),
    starts: Mapping[str, At] | None = None,
) -> list[Event]:
    """Return the consistent cut of events that all arrived at time 0."""
    part = MovingCut(members)
    part.add(events)
    return part.take(now_ns, starts)


def table_of(events: list[Event]) -> dict[str, Any]:
    """Return a run description for a log that begins with every node's first event."""
    nodes = sorted({event["node"] for event in events} - {LAB})
    members = [node for node in nodes if node.startswith("n")]
    numbers = sorted({event["instance"] for event in events if "instance" in event})
    return {
        "run": "r",
        "members": members,
        "instances": {f"i{number}": number for number in numbers},
        "pieces": {},
    }


def shuffled(events: list[Event], seed: int) -> list[Event]:
    """Return a random arrival order of the events that keeps each writer's order."""
    rng = random.Random(seed)
    own: dict[str, list[Event]] = {}
    for event in events:
        own.setdefault(event["node"], []).append(event)
    writers = [event["node"] for event in events]
    rng.shuffle(writers)
    queues = {node: iter(events) for node, events in own.items()}
    return [next(queues[node]) for node in writers]


def without_states(verdict: dict[str, Any]) -> dict[str, Any]:
    """Return a verdict without the nodes' reported states, which live checking drops."""
    for violation in verdict["violations"]:
        for line in violation["events"]:
            line.pop("before", None)
            line.pop("after", None)
    return verdict


LOGS = ("R4-ignores-reported-values", "R6b-promise-forgotten", "agreement-two-values-learned")


def log(name: str) -> list[Event]:
    """Return an example log or a recorded log by name."""
    return recorded(name) if name.startswith("local-") else scripted(name)


class TestVerdict:
    @pytest.mark.parametrize("name", [*LOGS, "legal-stays-down", "local-partition"])
    def test_live_verdict_always_matches_the_checker(self, name: str, tmp_path: Path) -> None:
        """The file grows piece by piece, and each result is compared with a full check."""
        whole = log(name)
        events = shuffled(whole, seed=1)
        table = table_of(whole)
        path = tmp_path / "feed.jsonl"
        step = max(1, len(events) // 25)
        compared, verdicts, part = 0, set(), list[Event]()
        with path.open("ab") as feed, path.open("rb") as read:
            checker = IncrementalChecker(read, tuple(table["members"]))
            for first in range(0, len(events), step):
                end = min(first + step, len(events))
                feed.write(b"".join(map(encode, events[first:end])))
                feed.flush()
                checker.read(feed.tell(), end, 0)
                report = checker.check(table, LATE_NS)
                part = closed(events[:end], LATE_NS, table["members"])
                assert report["judged_count"] == len(part)
                assert report["has_more"] is (len(part) < end)
                if "verdict" not in report:
                    continue
                compared += 1
                own = {**table, "pieces": pieces_of(part)}
                in_cut = set(map(id, part))
                prefix = next((n for n in range(end) if id(events[n]) not in in_cut), end)
                spoken_of = {"line_count": len(part), "prefix_count": prefix, "feed_count": end}
                expected = check_lines(part, own, trusted=True).as_json() | spoken_of
                assert without_states(report["verdict"]) == without_states(expected)
                assert report["why"] == explain(part, own, trusted=True) | spoken_of
                verdicts.add(expected["verdict"])
        assert compared > 3
        assert len(part) == len(events)
        assert ("violated" in verdicts) is (name in LOGS)

    @pytest.mark.parametrize("at_once", [True, False])
    def test_verdict_covers_recent_instances_and_earlier_violations(self, tmp_path, at_once):
        """The checker loads few of 300 later instances, and still reports the first one."""
        events = log(LOGS[0])
        table = table_of(events)
        own = [event for event in events if event["node"] == "orchestrator"]
        request = next(event for event in own if event["event"] == "propose_invoked")
        numbers = range(1000, 1300)
        later = [
            request | {"seq": seq, "instance": number, "operation": number}
            for seq, number in enumerate(numbers, own[-1]["seq"] + 1)
        ]
        table = {**table, "instances": table["instances"] | {f"i{n}": n for n in numbers}}
        path = tmp_path / "feed.jsonl"
        with path.open("ab", buffering=0) as feed, path.open("rb") as read:
            checker = IncrementalChecker(read, tuple(table["members"]))
            for batch in [events + later] if at_once else [events, later[:100], later[100:]]:
                feed.write(b"".join(map(encode, batch)))
                checker.read(feed.tell(), path.read_bytes().count(b"\n"), 0)
                verdict = checker.check(table, LATE_NS)["verdict"]
        assert (verdict["verdict"], verdict["line_count"]) == ("violated", len(events + later))
        assert len(verdict["chosen"]) == 26

    def test_node_without_events_does_not_stop_the_checker(self, tmp_path):
        """A node that is unavailable when the run starts has an empty list of pieces."""
        whole = log(LOGS[0])
        table = table_of(whole)
        table = {**table, "pieces": {**table["pieces"], "n3": []}}
        path = tmp_path / "feed.jsonl"
        path.write_bytes(b"".join(encode(event) for event in whole if event["node"] != "n3"))
        with path.open("rb") as read:
            checker = IncrementalChecker(read, tuple(table["members"]))
            checker.read(path.stat().st_size, path.read_bytes().count(b"\n"), 0)
            assert checker.check(table, LATE_NS)["judged_count"] > 0

    @pytest.mark.parametrize("request_event", ["propose_invoked", "propose_received"])
    def test_proposal_in_an_instance_that_is_not_checked_does_not_pass(
        self, tmp_path, request_event
    ):
        """Such an instance began in an earlier part, or by an external client."""
        events = recorded("local-partition")
        table = table_of(events)
        request = next(event for event in events if event["event"] == request_event)
        last = max(
            (e for e in events if e["node"] == request["node"]),
            key=itemgetter("incarnation", "seq"),
        )
        request = request | {"incarnation": last["incarnation"], "seq": last["seq"] + 1}
        request["instance"] = 999
        request.pop("cause", None)
        path = tmp_path / "feed.jsonl"
        results = []
        with path.open("ab", buffering=0) as feed, path.open("rb") as read:
            checker = IncrementalChecker(read, tuple(table["members"]))
            for count, batch in enumerate([events, [request]], len(events)):
                feed.write(b"".join(map(encode, batch)))
                checker.read(feed.tell(), count, 0)
                results.append(checker.check(table, LATE_NS)["verdict"]["verdict"])
        assert results == ["ok", "unknown"]


class TestProcess:
    def test_worker_answers_requests_in_sequence(self, tmp_path: Path) -> None:
        events = recorded("local-partition")
        path = tmp_path / "feed.jsonl"
        path.write_bytes(b"".join(map(encode, events)))
        asked = {
            "size": path.stat().st_size,
            "count": len(events),
            "table": table_of(events),
            "has_viewers": True,
        }
        rows = [
            json.dumps({**asked, "now_ns": now_ns}).encode() + b"\n"
            for now_ns in (0, LATE_NS, LATE_NS)
        ]
        answers = io.BytesIO()
        with path.open("rb") as feed:
            serve(feed, io.BytesIO(b"".join(rows)), answers)
        answers.seek(0)
        # The orchestrator's events count one second after they arrive.
        head = json.loads(answers.readline())
        assert (head["judged_count"] < len(events), head["has_more"]) == (True, True)
        answers.read(head["verdict"] + head["why"])
        head = json.loads(answers.readline())
        verdict, why = (json.loads(answers.read(head[name])) for name in ("verdict", "why"))
        assert verdict["chosen"]
        assert verdict["line_count"] == why["feed_count"] == len(events)
        again = json.loads(answers.readline())
        assert (again["judged_count"], again["verdict"], again["why"]) == (len(events), 0, 0)
        assert answers.read() == b""

    def test_worker_checks_nothing_until_the_run_has_a_viewer(self, tmp_path):
        events = log(LOGS[0])
        path = tmp_path / "feed.jsonl"
        path.write_bytes(b"".join(map(encode, events)))
        request = {"size": path.stat().st_size, "count": len(events), "table": table_of(events)}
        requests = "".join(
            json.dumps({**request, "now_ns": now_ns, "has_viewers": has_viewers}) + "\n"
            for now_ns, has_viewers in [(0, False), (LATE_NS, True)]
        )
        answers = io.BytesIO()
        with path.open("rb") as feed:
            serve(feed, io.BytesIO(requests.encode()), answers)
        answers.seek(0)
        assert json.loads(answers.readline()) == {"has_more": True, "verdict": 0, "why": 0}
        verdict = json.loads(answers.read(json.loads(answers.readline())["verdict"]))
        assert (verdict["verdict"], verdict["line_count"]) == ("violated", len(events))


class TestLiveChecker:
    @pytest.fixture
    def feed(self, tmp_path: Path) -> Iterator[Feed]:
        """A feed that is kept in ``events.jsonl``."""
        with contextlib.closing(Feed(tmp_path / "events.jsonl")) as feed:
            yield feed

    def test_new_events_trigger_a_new_verdict(self, feed: Feed, tmp_path: Path) -> None:
        events = recorded("local-partition")
        said: list[dict[str, Any]] = []
        heard = threading.Semaphore(0)

        def publish(verdict: LiveVerdict) -> None:
            said.append(json.loads(verdict.verdict_json))
            heard.release()

        table = table_of(events)
        checker = LiveChecker(tmp_path / "events.jsonl", feed, lambda: table, publish, lambda: True)
        with contextlib.closing(checker):
            for part in (events[:200], events[200:]):
                feed.append([encode(event) for event in part])
                checker.notice()
                assert heard.acquire(timeout=60)
            # The orchestrator's events count one second later.
            while said[-1]["line_count"] < len(events):
                assert heard.acquire(timeout=60)
        assert (said[0]["feed_count"], said[-1]["feed_count"]) == (200, len(events))
        assert checker._process.returncode == -signal.SIGKILL
        assert not checker._thread.is_alive()

    def test_run_continues_if_the_worker_is_killed(
        self, feed: Feed, tmp_path: Path, capsys: pytest.CaptureFixture[str]
    ) -> None:
        checker = LiveChecker(
            tmp_path / "events.jsonl", feed, dict, lambda _found: None, lambda: True
        )
        with contextlib.closing(checker):
            os.kill(checker._process.pid, signal.SIGKILL)
            checker._process.wait()
            checker.notice()
            checker._thread.join(60)
        assert capsys.readouterr().err.startswith("Live checking stopped; the run is checked")

    def test_partial_reply_is_discarded(
        self,
        feed: Feed,
        tmp_path: Path,
        monkeypatch: pytest.MonkeyPatch,
        capsys: pytest.CaptureFixture[str],
    ) -> None:
        """The worker exits while writing a verdict, so readers keep the previous one."""
        head = json.dumps({"judged_count": 1, "has_more": False, "verdict": 20, "why": 10})
        text = f"input(); print({head!r}); print('{{\"verdict\": ', end='')"

        def begin(_what: str, _feed: Path) -> subprocess.Popen[bytes]:
            pipe = subprocess.PIPE
            return subprocess.Popen([sys.executable, "-c", text], stdin=pipe, stdout=pipe)

        monkeypatch.setattr("orchestrator.results.checking._start_worker", begin)
        said: list[LiveVerdict] = []
        checker = LiveChecker(tmp_path / "events.jsonl", feed, dict, said.append, lambda: True)
        with contextlib.closing(checker):
            checker.notice()
            checker._thread.join(60)
            assert not checker._thread.is_alive()
        assert said == []
        assert "the checker process exited in the middle of a reply" in capsys.readouterr().err


class TestConsistentCut:
    @pytest.mark.parametrize("seed", range(3))
    def test_cut_is_the_same_for_single_and_batched_events(self, seed: int) -> None:
        events = shuffled(recorded("local-partition"), seed)
        members = ["n1", "n2", "n3", "n4", "n5"]
        growing = MovingCut(members)
        cut: list[Event] = []
        for end, event in enumerate(events, 1):
            growing.add([event])
            cut += growing.take(LATE_NS)
            if end % 7 == 0:
                whole = closed(events[:end], LATE_NS, members)
                assert sorted(map(encode, cut)) == sorted(map(encode, whole))

    def test_an_effect_waits_for_its_cause(self) -> None:
        """Any prefix of any arrival order gives a consistent cut."""
        events = recorded("local-partition")
        late = [event for event in events if event["node"] != "n1"]
        part = closed(late + [event for event in events if event["node"] == "n1"][:3], LATE_NS)
        names = {f"{x['node']}/{x['incarnation']}/{x['seq']}" for x in part}
        writers = {event["node"] for event in part}
        assert 0 < len(part) < len(late)
        for event in part:
            cause = event.get("cause")
            if cause is not None and cause.split("/")[0] in writers:
                assert cause in names, event
        assert len(closed(events, LATE_NS)) == len(events)

    def test_cut_waits_for_a_members_late_first_events(self) -> None:
        """Its Promise was sent, but none of its events has arrived. Pre-run ones are ignored."""
        events: list[Event] = [
            {"node": "n1", "incarnation": 1, "seq": seq, "at_ns": 0, "event": "x", "cause": cause}
            for seq, cause in ((1, None), (2, "n2/1/5"), (3, None))
        ]
        assert len(closed(events, 0, ["n1", "n2"])) == 1
        assert len(closed(events, 0, ["n1", "n2"], {"n2": (1, 5)})) == 1
        assert len(closed(events, 0, ["n1", "n2"], {"n2": (1, 6)})) == 3
        # An external client's events never arrive.
        assert len(closed(events, 0, ["n1"])) == 3

    def test_orchestrator_event_waits_for_the_nodes_to_catch_up(self) -> None:
        """It arrives at once, while earlier node events may be late.

        The wait is measured from its arrival, not from its timestamp.
        """
        events = recorded("local-partition")
        early, late = (closed(events, now_ns) for now_ns in (LATE_NS - 1, LATE_NS))
        assert not [event for event in early if event["node"] == LAB]
        assert len(late) == len(events)

    def test_exited_node_has_no_last_event_in_its_piece(self) -> None:
        """The checker then requires evidence of its final state."""
        events = [
            {"node": "n1", "incarnation": 1, "seq": 4, "event": "prepare_sent"},
            {
                "node": "orchestrator",
                "incarnation": 1,
                "seq": 1,
                "event": "node_exited",
                "of": "n1",
            },
        ]
        assert pieces_of(events[:1])["n1"] == [{"incarnation": 1, "first": 4, "last": 4}]
        assert pieces_of(events)["n1"] == [{"incarnation": 1, "first": 4, "last": None}]
        events.append({"node": "n1", "incarnation": 2, "seq": 1, "event": "node_started"})
        assert pieces_of(events)["n1"] == [
            {"incarnation": 1, "first": 4, "last": None},
            {"incarnation": 2, "first": 1, "last": 1},
        ]


def test_packed_events_find_what_plain_events_find_after_old_events_are_dropped():
    """Positions stay the same, also if a drop ends in the middle of a compressed block."""
    events = [{"event": "ab"[seq % 3 == 0], "seq": seq, "instance": 1} for seq in range(1000)]
    packed = PackedEvents({"one": 1})
    for first in range(0, 1000, 250):
        packed.extend([*events[first : first + 250], {"event": "a", "instance": 2}])
        packed.drop_before(first + 7)
        kept = events[first + 7 : first + 250]
        assert (len(packed.all), list(packed.all)) == (first + 250, kept)
        assert packed.of("b") == [event for event in kept if event["event"] == "b"]
