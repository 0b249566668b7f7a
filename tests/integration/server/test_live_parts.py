"""A long live run is split into parts, each of which is a complete run directory."""

import json
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest

from node.wire import paxos_pb2
from orchestrator.live.recording import recorder
from orchestrator.live.refusal import Refusal
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from tests.support.terminal import terminal_in
from tests.support.web.server import local_run
from tests.support.web.violated_runs import read

pytestmark = pytest.mark.timeout(600)
SIZE = "PAXOS_LAB_PART_EVENTS"


@pytest.fixture
def run(tmp_path, monkeypatch):
    """A live run of three local nodes, with parts of 400 events."""
    monkeypatch.setenv(SIZE, "400")
    live = local_run(tmp_path)
    yield live
    if not live.live.progress:
        live.end()


def decide(run, value="v", instance="new"):
    """Propose a value at n1, and return the reply."""
    run.command({"propose": {"at": "n1", "value": value, "instance": instance}})
    run.wait({"await": run.last_request_name, "limit_s": 120})
    return run.answer_to(run.last_request_name)


def next_part(run):
    """Decide values until a new part starts."""
    before = run.live.run
    while run.live.run == before:
        assert decide(run)["outcome"] == "ok"
        run.look()


def events(folder, *kinds):
    """Return a part's events of these types."""
    events = map(json.loads, (folder / "events.jsonl").read_bytes().splitlines())
    return [event for event in events if event["event"] in kinds]


def checked_parts(run, home):
    """End the run, and return its parts, which must all pass a fresh check."""
    result = run.end()
    folders = [home / "logs" / part["run"] for part in result["parts"]]
    for folder in folders:
        verdict = check_and_replay_path(folder)
        assert verdict.verdict == "ok", verdict.unknown
        # The replay is skipped if no instance started in the part.
        assert verdict.conformance["verdict"] == "ok" or not any(verdict.chosen.values())
        assert not verdict.departed
        assert json.loads((folder / "verdict.json").read_bytes())["verdict"] == "ok"
    assert (result["verdict"], result["exit_code"]) == ("ok", 0), result
    assert "note" not in json.dumps(result["parts"])
    assert not list((home / "logs").glob(".*"))
    return folders


def test_faults_names_and_pending_requests_carry_over(run, tmp_path):
    decide(run, "pear", "fruit")
    run.command({"configure": {"patience_ms": 5000}})
    run.command({"isolate": "n3"})
    request = {"at": "n3", "value": "late", "instance": "stuck", "timeout_ms": 120_000}
    run.command({"propose": request})
    next_part(run)
    assert [fault["name"] for fault in run.state()["faults"]] == ["isolate n3"]
    run.wait({"learned": {"by": ["n1"], "instance": "fruit", "value": "pear"}})
    assert decide(run, "plum", "fruit")["value"] == "pear"
    run.command({"heal": "all"})
    run.wait({"await": "late", "limit_s": 120})
    assert run.answer_to("late")["value"] == "late"

    second = checked_parts(run, tmp_path)[1]
    assert [event["fault"] for event in events(second, "fault_applied")] == ["isolate"]
    verbs = [type(step.action).__name__ for step in read_scenario(second / "scenario.yaml").steps]
    assert verbs[:3] == ["Configure", "Cut", "Propose"]


@pytest.mark.parametrize(("fault", "undo"), [("kill", "start"), ("pause", "resume")])
def test_node_stays_away_for_a_whole_part(run, tmp_path, fault, undo):
    run.command({fault: "n3"})
    next_part(run)
    next_part(run)
    run.command({undo: "n3"})
    run.wait({"learned": {"by": ["n3"], "instance": "live-1"}, "limit_s": 120})
    folders = checked_parts(run, tmp_path)
    for folder in folders[:3]:
        assert [event["fault"] for event in events(folder, "fault_applied")] == [fault]
        assert f"- {fault}:" in (folder / "scenario.yaml").read_text("utf-8")


def test_external_clients_fill_parts_and_are_checked(run, tmp_path):
    def propose(instance):
        return run._clients.propose(f"n{instance % 3 + 1}", instance, "x", 60_000, None).outcome

    with ThreadPoolExecutor(4) as pool:
        replies = [pool.submit(propose, instance) for instance in range(10, 40)]
        for reply in replies:
            assert reply.result() == "ok"
            run.look()
    folders = checked_parts(run, tmp_path)
    assert len(folders) > 1
    checked = {number for folder in folders for number in check_and_replay_path(folder).chosen}
    assert len(checked) > 15


def test_violation_across_parts_is_the_verdict_of_the_run(run, tmp_path):
    """Only the joined logs show that a Promise in the second part hides an accepted value."""
    decide(run, "pear", "fruit")
    next_part(run)
    append = run.live.feed.append

    def forged(row):
        event = json.loads(row)
        if event["event"] == "promise_sent":
            event["accepted"] = None
        return json.dumps(event).encode() + b"\n"

    run.live.feed.append = lambda rows: append([forged(row) for row in rows])
    run.command({"kill": "all"})
    run.command({"start": "all"})
    number = run.state()["instances"]["fruit"]
    prepare = paxos_pb2.PrepareRequest(
        instance=number, source=101, ballot={"round": 99, "node_id": 101}
    )
    run._clients._paxos_stub("n2").Prepare(prepare, timeout=60)
    result = run.end()
    assert (result["verdict"], result["exit_code"]) == ("violated", 1)
    [joined] = [part["run"] for part in result["parts"] if part["verdict"] == "violated"]
    assert joined.endswith("-joined")
    assert check_and_replay_path(tmp_path / "logs" / joined).rules["R2"].verdict == "violated"
    checked = read(tmp_path, "check", "--json")
    assert (checked.exit_code, json.loads(checked.stdout)["run"]) == (1, joined)


def test_instance_whose_first_part_was_deleted_makes_the_verdict_unknown(run, tmp_path):
    """Without the first part, a second chosen value would go unnoticed."""
    decide(run, "pear", "fruit")
    first = tmp_path / "logs" / run.live.run
    next_part(run)
    run.recorder._closer._thread.submit(shutil.rmtree, first).result()
    assert decide(run, "plum", "fruit")["value"] == "pear"
    result = run.end()
    assert (result["verdict"], result["exit_code"]) == ("unknown", 3)
    assert "were not checked again" in result["sentence"]
    assert read(tmp_path, "check").exit_code == 3


def test_old_automatic_names_are_forgotten_and_not_reused(run, monkeypatch):
    monkeypatch.setattr(recorder, "_REMEMBERED_COUNT", 2)
    decide(run, "pear", "fruit")
    next_part(run)
    names = list(run.state()["instances"])
    assert (names[:2], len(names)) == (["live-1", "fruit"], 4)
    with pytest.raises(Refusal, match="no longer remembers"):
        decide(run, instance="live-3")
    decide(run)
    assert run.state()["instance"] == f"live-{int(names[-1].removeprefix('live-')) + 1}"


@pytest.mark.parametrize("size", ["many", "99", "1e6"])
def test_invalid_part_size_is_refused(tmp_path, monkeypatch, size):
    monkeypatch.setenv(SIZE, size)
    with pytest.raises(LabError, match=f"{SIZE} is '{size}'"):
        local_run(tmp_path)


def test_down_lists_the_parts_and_then_finds_nothing_running(tmp_path, monkeypatch):
    monkeypatch.setenv(SIZE, "400")
    with terminal_in(tmp_path) as terminal:
        terminal.done("up --world local --nodes 3")
        assert terminal.json("measure row n1 12")["figures"]["ok"] == 12
        said = terminal.done("down")
        folders = sorted((tmp_path / "logs").glob("2*"))
        assert len(folders) > 1
        assert all(LabPaths.shown(folder) in said for folder in folders)
        assert {check_and_replay_path(folder).verdict for folder in folders} == {"ok"}
        assert terminal.done("down").startswith("Nothing is running.")


def test_values_up_to_the_limit_are_chosen_and_larger_ones_are_refused(tmp_path):
    """JSON writes a quote as two bytes, and a control character as six."""
    with terminal_in(tmp_path) as terminal:
        terminal.done("up --world local --nodes 3")
        for value in ("x" * 65_536, '"' * 33_000, "\x01" * 65_536):
            reply = terminal.json(f"propose n1 '{value}' --instance new")
            assert reply["answers"][0]["outcome"] == "ok"
        assert "130,000 bytes, but nodes" in terminal.done(f"propose n1 {'x' * 130_000}", 2)
        assert "but the limit is" in terminal.done(f"propose n1 {chr(1) * 130_000}", 2)
        assert terminal.down()["verdict"] == "ok"
