"""Logs and metadata from other programs: every reader accepts them, or reports an error."""

import asyncio
import json
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner
from starlette.types import ASGIApp, Message, Scope

from orchestrator.cli.main import app as command_line
from orchestrator.course.assets.stories import story_files
from orchestrator.utils.errors import LabError
from orchestrator.verification.whatif import run_whatif
from orchestrator.web.app import create_app
from paxos.checker import LogFormatError, check_lines, check_path
from paxos.events import Event, cluster, decode, problems
from paxos.events.event_format import NO_BALLOT
from paxos.explorer import ProtocolUnderTest
from paxos.sandbox.logs import read_events
from paxos.sandbox.recipe import SandboxError
from paxos.sandbox.user_code.handler import repaired_implementation
from paxos.variants import load
from paxos.whatif import WhatIfError, whatif
from paxos.whatif.manual_steps import NotReplayable, scenario_of
from paxos.whatif.moment import find_moment
from paxos.whatif.reconstruction import reconstruct
from tests.support.core.explorer_cases import protocol_under_test
from tests.support.paths import DATA
from tests.support.web.indexer import column_of, index_of
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import assert_terminal_agrees, states

FIXTURES = DATA / "fixtures"
RUN = FIXTURES / "whatif" / "local-late-proposer.jsonl"
LAST_INT = 2**63 - 513
"""The last integer that is below 2^63 in a double, too."""


def recorded() -> list[Event]:
    """A run on real nodes."""
    return [decode(row) for row in RUN.read_bytes().splitlines()]


def written(events: list[Event]) -> str:
    """Write events to a file without validating them."""
    return "".join(f"{json.dumps(event)}\n" for event in events)


def story(name: str) -> tuple[list[Event], dict[str, Any]]:
    """The lines and the table of a recorded story, to be changed."""
    files = story_files(name)
    lines = [json.loads(row) for row in files["events.jsonl"].splitlines()]
    return lines, json.loads(files["run.json"])


def changed(event: str, **fields: Any) -> list[Event]:
    """The run with the first such line changed."""
    events = recorded()
    place = next(n for n, log_event in enumerate(events) if log_event["event"] == event)
    events[place] = {**events[place], **fields}
    return events


def fault(**detail: Any) -> Event:
    """Return a partition event with the given content."""
    return {
        "v": 1,
        "node": "orchestrator",
        "incarnation": 1,
        "seq": 1,
        "at_ns": 5,
        "event": "fault_applied",
        "fault": detail.pop("verb", "partition"),
        "targets": ["n1"],
        "mechanism": "gate",
        "detail": detail,
        "evidence": "it was seen",
        "elapsed_ms": 1,
    }


def gate(*rules: Any) -> Event:
    """Return an event that sets a node's filter rules."""
    header = {"v": 1, "node": "n1", "incarnation": 1, "seq": 2, "at_ns": 6}
    return {**header, "event": "gate_changed", "rules": list(rules)}


def run_started(**fields: Any) -> Event:
    """The runner's first line."""
    event = next(event for event in recorded() if event["event"] == "run_started")
    return {**event, **fields}


GOOD: list[Event] = [
    fault(),
    fault(pairs=[["n1", "n2"], ["g1", "n3"]], any=[None]),
    fault(verb="cut one way", ways=[["n2", "n1"]], rule="deaf", action="cut"),
    fault(verb="cut one way", **{"from": ["n3", "n1"], "to": []}),
    fault(sides=[["n3", "n1"], []], groups=[["n1"], ["n2"]]),
    fault(verb="cut one way", kinds=["learn"]),
    fault(verb="disk_fault", fault="lose"),
    gate(),
    gate({"name": "x", "action": "cut", "source": "n4", "to": 1}, {"action": "cut", "to": None}),
    gate({"kinds": ["learn"], "first_instance": 3, "percent": 50}),
    gate({}),
    run_started(instances={}),
    run_started(instances={"fruit": LAST_INT}),
    run_started(at_ns=LAST_INT),
    run_started(at_ns=-LAST_INT),
]
BAD: list[Event] = [
    fault() | {"detail": []},
    fault(pairs=5),
    fault(pairs=None),
    fault(pairs=[["n1"]]),
    fault(pairs=[["n1", "n2", "n3"]]),
    fault(ways=[["n1", "x"]]),
    fault(ways=[["n1", ["n2"]]]),
    fault(ways="n1"),
    fault(sides=[["n1"], 5]),
    fault(sides={"n1": 1}),
    fault(groups=[[None]]),
    fault(**{"from": 5}),
    fault(**{"from": "n1"}),
    fault(to=False),
    fault(to=[1]),
    fault(kinds="learn"),
    fault(kinds=[{"toString": 1}]),
    fault(fault=["x"]),
    fault(fault=None),
    gate("n1"),
    gate([]),
    gate(None),
    gate({"action": ["cut"]}),
    gate({"action": "cut", "source": []}),
    gate({"action": "cut", "source": True}),
    gate({"action": "cut", "to": "x"}),
    gate({"action": "cut", "kinds": 5}),
    gate({"action": "cut", "first_instance": {}}),
    gate() | {"rules": {}},
    run_started(instances=[]),
    run_started(instances={"fruit": {}}),
    run_started(instances={"fruit": 0}),
    run_started(instances={"fruit": True}),
    run_started(instances={"fruit": "1"}),
    run_started(at_ns=LAST_INT + 1),
    run_started(at_ns=-LAST_INT - 1),
    run_started(at_ns=10**300),
    run_started(instances={"fruit": LAST_INT + 1}),
    run_started(seq=2**70),
]


class TestLogFormat:
    def test_python_and_javascript_validate_events_alike(self) -> None:
        answer = ask_node("fold.mjs", {"ask": "problem", "lines": [*GOOD, *BAD]})
        assert [problems(event) for event in GOOD] == [[] for _ in GOOD]
        assert answer[: len(GOOD)] == [None for _ in GOOD]
        for event in BAD:
            assert "line 1" in index_of(written([event]).encode())
        for event, theirs_ in zip(BAD, answer[len(GOOD) :], strict=True):
            (ours,) = problems(event)
            assert theirs_ is not None, event
            assert ours.startswith(theirs_), "the same field, for the same reason"

    def test_valid_events_give_the_same_state_in_both_languages(self) -> None:
        for count, state in enumerate(states(GOOD), start=1):
            assert_terminal_agrees(GOOD[:count], state)

    def test_member_that_is_not_a_cluster_node_is_accepted(self) -> None:
        """A list of nodes may name the orchestrator, to which no filter rule applies."""
        state = cluster.empty(["orchestrator", "n1", "n2"])
        state = cluster.follow(state, gate({"action": "cut", "source": 2}))
        assert state["cuts"] == ["n2>n1"]

    @pytest.mark.parametrize("depth", [900, 3_000, 100_000])
    def test_deeply_nested_event_is_rejected(self, depth: int) -> None:
        row = json.dumps(gate()).replace("[]", "[" * depth + "]" * depth)
        with pytest.raises(LogFormatError) as refused:
            decode(row)
        assert len(str(refused.value)) < 200

    def test_blank_line_is_skipped(self, tmp_path: Path) -> None:
        rows = written(recorded()).splitlines(keepends=True)
        text = "".join([*rows[:3], "\n", *rows[3:]])
        log = tmp_path / "events.jsonl"
        log.write_text("".join(rows))
        expected = check_path(tmp_path)
        log.write_text(text)
        assert check_path(tmp_path) == expected
        assert read_events(text) == read_events("".join(rows))
        with pytest.raises(SandboxError, match="line 5 is not a log event"):
            read_events(text.replace(rows[3], "{\n"))
        text += "\n \n"
        sizes = [len(row.encode()) for row in rows]
        sizes[3] += len("\n")
        assert column_of(index_of(text.encode()), "lines.size") == sizes

    def test_impossible_timestamp_is_rejected_in_any_event(self, tmp_path: Path) -> None:
        (tmp_path / "events.jsonl").write_text(written(changed("gate_changed", at_ns=10**300)))
        with pytest.raises(LogFormatError, match=r"gate_changed\.at_ns is not a valid int"):
            check_path(tmp_path)


class TestWhatIf:
    def test_record_may_omit_an_empty_promise(self) -> None:
        events, run = story("late-proposer")
        place = next(n for n, event in enumerate(events) if event.get("record") == "acceptor")
        promised = events[place].pop("promised")
        node = events[place]["node"]
        assert promised != NO_BALLOT
        assert problems(events[place]) == []
        moment = find_moment(events, place + 1, run)
        (now,) = (n for n in reconstruct(moment, ProtocolUnderTest()).nodes if n.name == node)
        assert str(now.start.local.disk.durable.promised) == NO_BALLOT
        # The core writes what it promised, so that is what the replay says.
        assert (
            "deviates from the protocol core"
            in whatif(events, place + 1, run=run, limit=50)["sentence"]
        )

    def test_record_without_its_round_is_ignored(self) -> None:
        events, run = story("late-proposer")
        place = next(n for n, event in enumerate(events) if event.get("record") == "round")
        del events[place]["round"]
        answer = whatif(events, place + 1, run=run, limit=50)
        assert answer["verdict"] == "unknown"
        assert "deviates from the protocol core" in answer["sentence"]

    def test_a_record_of_another_kind_changes_no_disk(self) -> None:
        events, run = story("late-proposer")
        place = next(n for n, event in enumerate(events) if event.get("record") == "acceptor")
        events[place]["record"] = "x"
        node = events[place]["node"]
        moment = find_moment(events, place + 1, run)
        (now,) = (n for n in reconstruct(moment, ProtocolUnderTest()).nodes if n.name == node)
        assert str(now.start.local.disk.durable.promised) == NO_BALLOT

    @pytest.mark.parametrize("detail", [{"sides": [["n1"], 5]}, [], {"fault": {}}])
    def test_malformed_fault_is_reported(self, detail: Any) -> None:
        """The caller may pass events that were never validated."""
        with pytest.raises(WhatIfError, match=r"fault_applied\.detail is not a valid fault"):
            whatif(changed("fault_applied", detail=detail), "end", instance=1)

    def test_disk_fault_without_details_is_not_replayed(self) -> None:
        events = changed("fault_applied", fault="disk_fault", detail={}, mechanism="disk")
        moment = find_moment(events, "end", instance=1)
        now = reconstruct(moment, ProtocolUnderTest())
        with pytest.raises(NotReplayable, match="does not name the kind of disk fault"):
            scenario_of(moment, now, [], "agreement")

    @pytest.mark.parametrize(
        ("name", "at"), [("late-proposer", 15), ("broken--number-reused-shortest", 20)]
    )
    def test_metadata_with_too_few_members_is_questioned(self, name: str, at: int) -> None:
        """A cluster of one would look safe, and its model would have no peers to send to."""
        events, run = story(name)
        everybody = ", ".join(run["members"])
        under_test = protocol_under_test(run.get("variant"))
        answer = whatif(events, at, run={**run, "members": ["n1"]}, limit=50, under_test=under_test)
        assert answer["verdict"] == "unknown"
        assert f"lists the members {everybody}, but the run has n1" in answer["sentence"]


class TestRunMetadata:
    def test_members_must_be_a_list(self) -> None:
        run = {"members": {"n1": 1}, "instances": {"fruit": 1}, "pieces": {}}
        with pytest.raises(LogFormatError, match="'members' is not a list"):
            check_lines(recorded(), run)
        with pytest.raises(WhatIfError, match=r"^run\.json is not a valid run description"):
            whatif(recorded(), "end", run=run)

    def test_deeply_nested_metadata_is_rejected(self, tmp_path: Path) -> None:
        (tmp_path / "events.jsonl").write_text(written(recorded()))
        (tmp_path / "run.json").write_text('{"members":' + "[" * 100_000 + "]" * 100_000 + "}")
        with pytest.raises(LogFormatError, match=r"run\.json is not .*: it is nested too deeply"):
            check_path(tmp_path)
        with pytest.raises(LabError, match=r"run\.json is not .*: it is nested too deeply"):
            run_whatif(str(tmp_path), "end", {}, as_json=True)

    def test_instance_numbers_must_be_numbers(self, tmp_path: Path) -> None:
        events = changed("run_started", instances={"a": {}})
        (tmp_path / "events.jsonl").write_text(written(events))
        result = CliRunner().invoke(command_line, ["check", str(tmp_path)])
        assert (
            "run_started.instances is not a valid numbers" in f"{result.output} {result.exception}"
        )
        with pytest.raises(LogFormatError, match=r"run_started\.instances is not a valid numbers"):
            check_lines(events)


def test_syntax_error_without_a_line_number_is_reported() -> None:
    with pytest.raises(SandboxError, match=r"^this is not valid Python: .*null"):
        repaired_implementation(load("promise-not-raised"), "\0")


def answered(app: ASGIApp, path: str) -> tuple[int, dict[str, str], bytes]:
    """Send a GET directly to the application, without a server."""
    sent: list[Message] = []

    async def send(message: Message) -> None:
        sent.append(message)

    async def receive() -> Message:
        return {"type": "http.request", "body": b"", "more_body": False}

    scope: Scope = {
        "type": "http",
        "asgi": {"version": "3.0", "spec_version": "2.4"},
        "http_version": "1.1",
        "method": "GET",
        "scheme": "http",
        "path": path,
        "raw_path": path.encode(),
        "query_string": b"",
        "headers": [(b"host", b"127.0.0.1")],
        "client": ("127.0.0.1", 1),
        "server": ("127.0.0.1", 2),
    }
    failure: BaseException | None = None

    async def ask() -> None:
        nonlocal failure
        try:
            await app(scope, receive, send)
        except RuntimeError as error:
            # It is told on, for the server to write it down.
            failure = error

    # A browser of another test may have left a loop running in this thread.
    with ThreadPoolExecutor(1) as thread:
        thread.submit(lambda: asyncio.run(ask())).result()
    start, *rest = sent
    headers = {name.decode(): value.decode() for name, value in start["headers"]}
    assert (failure is not None) == (start["status"] == 500)
    return start["status"], headers, b"".join(message.get("body", b"") for message in rest)


class TestServer:
    @pytest.fixture
    def logs(self, tmp_path: Path) -> Path:
        """Malformed runs: a 400-digit timestamp, invalid members, a line of plain text."""
        rows = written(recorded())
        runs = {
            "clock": {"events.jsonl": written(changed("gate_changed", at_ns=10**300))},
            "members": {"events.jsonl": rows, "run.json": '{"members": [1, {"a": 2}, null]}'},
            "text": {"events.jsonl": f"{rows}so it was\n"},
            "table": {"events.jsonl": rows, "run.json": '{"members":' + "[" * 100_000},
            "empty": {"history.jsonl": "{}\n"},
        }
        for run, files in runs.items():
            (tmp_path / "logs" / run).mkdir(parents=True)
            for file, text in files.items():
                (tmp_path / "logs" / run / file).write_text(text)
        return tmp_path / "logs"

    def test_derived_file_error_does_not_reveal_the_path(self, logs: Path) -> None:
        app = create_app(logs)
        for run, file, words in (
            ("clock", "why.json", "run: events.jsonl:"),
            (
                "members",
                "why.json",
                "run: run.json is not a valid run description: 1 is not a node name",
            ),
            ("text", "why.json", "run: events.jsonl:"),
            (
                "table",
                "why.json",
                "run: run.json is not a valid run description: it is nested too deeply",
            ),
            ("empty", "why.json", "run: this folder contains no log"),
        ):
            status, headers, body = answered(app, f"/runs/{run}/{file}")
            assert (status, words in body.decode()) == (422, True), (run, file, body)
            assert str(logs) not in body.decode()
            assert headers["content-security-policy"].startswith("default-src 'none'")

    def test_internal_error_has_the_security_headers(
        self, logs: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """The response is built outside all middleware, and does not reveal the cause."""

        def fails(_logs: Path) -> list[Any]:
            raise RuntimeError("a secret")

        monkeypatch.setattr("orchestrator.web.files.list_runs", fails)
        app = create_app(logs)
        status, headers, body = answered(app, "/runs.json")
        assert status == 500
        assert b"bug in Paxos Lab" in body
        assert b"secret" not in body
        _, right, _ = answered(app, "/live.json")
        safe = set(right) - {"content-length", "content-type", "vary"}
        assert "content-security-policy" in safe
        assert {name: headers[name] for name in safe} == {name: right[name] for name in safe}

    def test_shutdown_response_has_the_security_headers(self, logs: Path) -> None:
        async def cancelled(*_: object) -> Any:
            raise asyncio.CancelledError

        app = create_app(logs, cancelled)
        app.state.stopping.set()
        status, headers, body = answered(app, "/live.json")
        assert (status, body) == (503, b"The server is shutting down.\n")
        assert headers["x-content-type-options"] == "nosniff"
