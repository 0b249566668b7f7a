"""A live run on local processes through the HTTP API, with real gRPC, signals and disks."""

import contextlib
import json
import os
import signal
import sys
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Final
from unittest.mock import patch

import pytest
from ruamel.yaml import YAML

from orchestrator.__main__ import main
from orchestrator.admin.live_client import run_owners
from orchestrator.backends.docker import inventory
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.web import run_web
from orchestrator.harness.network_faults import NetworkFaults
from orchestrator.live import offer
from orchestrator.live.bells import Bells
from orchestrator.live.controller import ActiveRun
from orchestrator.live.run_source import start_run
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.web.live import child_daemon
from orchestrator.web.live.proxy import Relay
from paxos.check import check_and_replay_path
from paxos.checker import OK
from paxos.events import Event
from paxos.runner.undo_log import UndoLog
from tests.support.web.server import Listener, Page, lab_web, live_run, local_run, serving

pytestmark = pytest.mark.timeout(600)


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("home")


@pytest.fixture(scope="module")
def site(home: Path) -> Iterator[Page]:
    """A web server whose live runs use five local processes."""
    with lab_web(home, "--world", "local") as (page, _):
        yield page


@pytest.fixture
def run(site: Page) -> Iterator[str]:
    """A live run, which is ended after the test unless the test did."""
    with live_run(site) as name:
        yield name


@contextlib.contextmanager
def relaying(home: Path, world: str | None, node_count: int | None) -> Iterator[Page]:
    """Run the web UI's server in this process, so that a test can change how it finds clusters."""
    paths = LabPaths(home)
    relay = Relay(paths, offer.WantedCluster(paths, world, node_count), ())
    with serving(paths.logs, relay.answer) as url:
        try:
            yield Page(url)
        finally:
            relay.let_go()


def run_web_with_bug(home: Path, monkeypatch: pytest.MonkeyPatch, broken: str, error: str) -> None:
    """Pause a node and stop ``web``, with a daemon in which the method ``broken`` fails."""
    code = (
        "from unittest.mock import patch; from orchestrator.utils.errors import LabError;"
        f" patch({broken!r}, side_effect=LabError({error!r})).start();"
        f" import {child_daemon.__name__} as daemon; daemon.main()"
    )

    def serve(logs: Path, _port: int, live: Any, *_: object, on_stop: Any, **__: object) -> None:
        with serving(logs, live) as url:
            assert Page(url).post("live/begin", {})[0] == 200
            Page(url).command(pause="n1")
            on_stop()

    monkeypatch.setattr(
        child_daemon.interpreter, "command", lambda _, *words: [sys.executable, "-c", code, *words]
    )
    monkeypatch.setattr("orchestrator.cli.commands.web.serve", serve)
    run_web(LabPaths(home), 0, "local", 3)


def ended(site: Page, home: Path) -> tuple[dict[str, Any], Path]:
    """End the run, and return the reply and the run's folder."""
    status, answer = site.post("live/end", {})
    assert status == 200, answer
    return answer, home / "logs" / answer["run"]


def refused(site: Page, **step: Any) -> str:
    """The sentence with which a step is refused."""
    status, answer = site.post("live/commands", step)
    assert status in {400, 409}, (status, answer)
    assert answer["ok"] is False
    return str(answer["sentence"])


def test_live_run_from_start_to_run_directory(site: Page, home: Path, run: str) -> None:
    rows: list[str] = []

    def read(listener: Listener, event: str, **fields: Any) -> Event:
        """Read on to a line, and keep every line on the way."""
        for message in listener:
            if message.event != "lines":
                continue
            rows.extend(message.data.split("\n"))
            for log_event in message.lines:
                if log_event["event"] == event and fields.items() <= log_event.items():
                    return log_event
        raise AssertionError(f"no {event}")

    with Listener(site) as first, Listener(site) as other:
        reply = site.command(propose={"at": "n2", "value": "pear"})
        assert reply["sentence"] == "A client asked n2 to propose 'pear' in instance 1."
        answer = read(first, "propose_completed")
        assert (answer["outcome"], answer["value"]) == ("ok", "pear")
        assert site.command(kill="n1")["sentence"] == "n1 killed: exit code 137 (SIGKILL)."
        assert read(first, "node_exited", of="n1")["exit_code"] == 137
        first.cut()
        site.command(start="n1")
        with Listener(site, first.cursor, resumed=True) as again:
            read(again, "node_started", node="n1", incarnation=2)
            reply, folder = ended(site, home)
            for message in again:
                if message.event == "lines":
                    rows.extend(message.data.split("\n"))
        theirs = [m.data.split("\n") for m in other if m.event == "lines"]
    # Over the cut no line is missing and none came twice; both clients had the same.
    assert rows == [row for batch in theirs for row in batch]
    assert (reply["run"], reply["verdict"]) == (run, "ok")
    merged = (folder / "events.jsonl").read_text("utf-8").splitlines()
    assert sorted(merged) == sorted(rows)
    table = json.loads((folder / "run.json").read_bytes())
    assert (table["world"], table["instances"]) == ("local", {"live-1": 1})
    assert json.loads((folder / "why.json").read_bytes())["whys"]
    (expected,) = json.loads((folder / "verdict.json").read_bytes())["expectations"][:1]
    assert expected["expectation"] == "every fault was undone in the end"
    assert (expected["met"], expected["evidence"]) == (True, "3 commands")
    assert not [path for path in (home / "logs").iterdir() if path.name.startswith(".")]
    verdict = check_and_replay_path(folder)
    assert (verdict.verdict, verdict.departed) == (OK, False), verdict.as_text()
    assert exit_code("check", str(folder)) == 0
    assert run in json.loads(site.get("runs.json")[2])["runs"][0]["run"]


def test_commands_are_exported_as_a_runnable_scenario(site: Page, home: Path, run: str) -> None:
    with Listener(site) as listener:
        site.command(propose={"at": "n1", "value": "apple"})
        listener.until("propose_completed")
        site.command(partition=[["n1", "n2"], ["n3", "n4", "n5"]])
        site.command(isolate="n3")
        site.command(isolate="n4")
        site.command(heal="all")
        site.command(kill=["n4", "n5"])
        site.command(start="all")
        site.command(hold={"name": "slow", "kinds": ["accept"]})
        site.command(propose={"at": "n2", "value": "pear", "instance": "new"})
        listener.until("message_held", kind="accept")
        site.command(release={"name": "slow"})
        listener.until("propose_completed", value="pear")
    _, folder = ended(site, home)
    scenario = read_scenario(folder / "scenario.yaml")
    assert scenario.instances == ("live-1", "live-2")
    assert {"events.jsonl", "scenario.yaml"} <= set(
        json.loads(site.get("runs.json")[2])["runs"][0]["files"]
    )
    assert run in scenario.title
    assert played_again(folder, home, "sim", "--seed", "7") == {"live-1": "apple", "live-2": "pear"}
    title = json.loads((folder / "run.json").read_bytes())["title"]
    assert title == (
        "Live: propose apple at n1; partition n1 n2 | n3 n4 n5; isolate n3; and 7 more commands"
    )


ANSWERED: Final = {"event": "propose_completed"}


def learned(*nodes: str) -> list[dict[str, Any]]:
    """The lines with which these nodes learn a value."""
    return [{"event": "value_learned", "node": node} for node in nodes]


def exit_code(*words: str) -> int:
    """Run the command line in this process."""
    try:
        main(words)
    except SystemExit as ended:
        return int(ended.code or 0)
    return 0


def played_again(folder: Path, home: Path, world: str, *words: str) -> dict[str, str]:
    """Run a live run's exported scenario, which must pass. Return each instance's value."""
    file = folder / "scenario.yaml"
    with patch.dict(os.environ, {HOME_VARIABLE: str(home / "again")}):
        assert exit_code("scenario", str(file), "--world", world, *words) == 0
    again = home / "again" / "logs" / "latest"
    instances = json.loads((again / "run.json").read_bytes())["instances"]
    chosen = json.loads((again / "verdict.json").read_bytes())["chosen"]
    return {name: chosen[str(number)]["value"] for name, number in instances.items()}


@pytest.mark.parametrize("world", ["sim", "local"])
def test_export_of_a_run_ending_in_a_proposal_reaches_the_same_decision(
    site: Page, home: Path, run: str, world: str
) -> None:
    """No command follows the proposal, so the file waits for the run's final state."""
    assert run
    with Listener(site) as listener:
        site.command(propose={"at": "n1", "value": "apple"})
        listener.until_all(ANSWERED, *learned(*site.live()["members"]))
    _, folder = ended(site, home)
    steps = YAML(typ="safe").load(folder / "scenario.yaml")["steps"]
    assert steps[1:] == [{"await": "apple"}, {"learned": {"by": "all", "instance": "live-1"}}]
    assert played_again(folder, home, world) == {"live-1": "apple"}
    lines = (home / "again" / "logs" / "latest" / "events.jsonl").read_text("utf-8")
    assert lines.count('"event":"value_learned"') == 5


def test_export_waits_for_the_progress_between_commands(site: Page, home: Path, run: str) -> None:
    assert run
    with Listener(site) as listener:
        site.command(partition=[["n1", "n2"], ["n3", "n4", "n5"]])
        site.command(propose={"at": "n1", "value": "pear"})
        listener.until("timeout_fired", node="n1", timer="patience")
        site.command(propose={"at": "n4", "value": "kiwi"})
        listener.until_all(ANSWERED, *learned("n3", "n4", "n5"))
        site.command(heal="all")
        listener.until_all(ANSWERED, *learned("n1", "n2"))
    _, folder = ended(site, home)
    steps = YAML(typ="safe").load(folder / "scenario.yaml")["steps"]
    assert [next(iter(step)) for step in steps] == [
        *("partition", "propose", "wait", "wait", "propose"),
        *("await", "learned", "heal", "await", "learned"),
    ], steps
    assert steps[2]["wait"] == {"event": "propose_received", "node": "n1", "instance": "live-1"}
    assert (steps[3]["wait"]["timer"], steps[3]["new"]) == ("patience", True)
    assert (steps[5]["await"], steps[8]["await"]) == ("kiwi", "pear")
    assert played_again(folder, home, "sim", "--seed", "7") == {"live-1": "kiwi"}


def test_proposals_create_the_instances_they_name(site: Page, run: str) -> None:
    assert run
    assert site.live()["instances"] == {"live-1": 1}
    with Listener(site) as listener:
        for fields, number in (
            ({}, 1),
            ({"instance": "new"}, 2),
            ({}, 2),
            ({"instance": "live-1"}, 1),
            ({"instance": "fruit"}, 3),
            ({"instance": "new"}, 4),
        ):
            site.command(propose={"at": "n1", "value": "fig", **fields})
            assert listener.until("propose_invoked")["instance"] == number
    live = site.live()
    assert live["instances"] == {"live-1": 1, "live-2": 2, "fruit": 3, "live-4": 4}
    assert live["instance"] == "live-4"
    assert "lower-case letters" in refused(
        site, propose={"at": "n1", "value": "x", "instance": "A B"}
    )


def test_a_value_is_chosen_in_an_instance_that_began_later(
    site: Page, home: Path, run: str
) -> None:
    assert run
    with Listener(site) as listener:
        site.command(propose={"at": "n3", "value": "kiwi", "instance": "later"})
        assert listener.until("propose_completed")["value"] == "kiwi"
    _, folder = ended(site, home)
    verdict = json.loads((folder / "verdict.json").read_bytes())
    assert verdict["chosen"]["2"]["value"] == "kiwi"
    assert verdict["verdict"] == "ok"
    # Its merged log says so alone: the line that closes it names what the first could not.
    alone = home / "alone.jsonl"
    alone.write_bytes((folder / "events.jsonl").read_bytes())
    other_verdict = check_and_replay_path(alone)
    assert (other_verdict.verdict, other_verdict.departed) == (OK, False), other_verdict.as_text()
    assert other_verdict.as_json()["chosen"].keys() == {"1", "2"}


IMPOSSIBLE: Final[list[tuple[dict[str, Any], str]]] = [
    ({"kill": "n9"}, "'n9' is not one of n1, n2, n3, n4, n5"),
    ({"kill": "postgres"}, "'postgres' is not one of"),
    ({"dance": "n1"}, "Unknown command 'dance'"),
    ({}, "exactly one of"),
    ({"kill": "n1", "stop": "n2"}, "exactly one of"),
    ({"kill": []}, "this list is empty"),
    ({"kill": {"node": "n1"}}, "this must be a string"),
    ({"start": "n1"}, "Cannot start n1: it is running."),
    ({"resume": "n1"}, "Cannot resume n1: it is running."),
    ({"resume": "all"}, "No node is paused."),
    ({"propose": {"at": "n1"}}, "'value' is missing"),
    ({"propose": {"at": "n1", "value": 7}}, "this must be a string"),
    ({"heal": "all"}, "No network fault is active."),
    ({"heal": "wall"}, "No fault named 'wall' is active."),
    ({"release": {"name": "wall"}}, "No rule named 'wall' is active."),
    ({"partition": [["n1"]]}, "at least two groups"),
    ({"configure": {}}, "at least one"),
    ({"propose": {"at": "n1", "value": "x", "name": {"a": 1}}}, "this must be a string"),
    ({"propose": {"at": "n1", "value": "\ud800"}}, "lone Unicode surrogate"),
    ({"hold": {"name": "\ud800"}}, "lone Unicode surrogate"),
    ({"wait": {"event": "nack_sent"}}, "cannot wait"),
    ({"fire": {}}, "until a node's phase timeout expires"),
    ({"deliver": {}}, "hold messages and release them"),
]


def test_impossible_command_is_rejected_with_a_reason(site: Page, run: str) -> None:
    assert run
    before = site.live()
    for step, why in IMPOSSIBLE:
        assert why in refused(site, **step), step
    # Lines from the beginning may still be on their way.
    assert {**site.live(), "line_count": before["line_count"]} == before


def test_command_is_refused_if_its_node_is_in_the_wrong_state(site: Page, run: str) -> None:
    assert run
    site.command(pause="n2")
    assert refused(site, kill="n2") == "Cannot kill n2: it is paused: resume it first."
    assert site.live()["paused"] == ["n2"]
    site.command(resume="all")
    site.command(stop=["n2", "n3"])
    assert refused(site, pause="n3") == "Cannot pause n3: it is down: start it first."
    assert site.live()["down"] == ["n2", "n3"]
    sentence = site.command(start="all")["sentence"]
    assert "n2 started again" in sentence
    assert "n3 started again" in sentence
    assert "incarnation 2" in site.command(restart="n1")["sentence"]
    assert site.live()["down"] == []


def test_cuts_accumulate_and_a_new_partition_replaces_the_old(site: Page, run: str) -> None:
    assert run
    site.command(cut=["n1", "n2"])
    site.command(cut=["n3", "n4"])
    site.command(isolate="n5")
    assert "already cut" in refused(site, cut=["n4", "n3"])
    assert "is already isolated" in refused(site, isolate="n5")
    names = [fault["name"] for fault in site.live()["faults"]]
    assert names == ["cut n1-n2", "cut n3-n4", "isolate n5"]
    answer = site.command(heal=["cut n1-n2", "isolate n5"])
    assert [fault["name"] for fault in answer["live"]["faults"]] == ["cut n3-n4"]
    site.command(partition=[["n1"], ["n2", "n3", "n4", "n5"]])
    answer = site.command(partition=[["n1", "n2"], ["n3", "n4", "n5"]])
    assert "healed" in answer["sentence"]
    assert [fault["text"] for fault in answer["live"]["faults"]] == ["n3-n4", "n1, n2 | n3, n4, n5"]
    site.command(drop={"name": "loss", "percent": 50})
    assert "named 'loss' is already active" in refused(site, drop={"name": "loss", "percent": 9})
    assert site.command(heal="all")["live"]["faults"] == []


def test_node_that_exits_by_itself_is_noticed(site: Page, home: Path, run: str) -> None:
    assert run
    with Listener(site) as listener:
        site.command(failpoint={"node": "n4", "point": "after_sync"})
        site.command(propose={"at": "n1", "value": "fig"})
        assert listener.until("node_exited")["of"] == "n4"
        assert listener.until("disk_read")["of"] == "n4"
    # A listener is told first what is so: whether that was before or is to come.
    with Listener(site) as listener:
        state = next(m for m in listener if m.event == "live" and m.content["down"])
        assert state.content["down"] == ["n4"]
        assert refused(site, kill="n4").startswith("Cannot kill n4: it is down")
    _, folder = ended(site, home)
    assert check_and_replay_path(folder).verdict == OK


def test_disk_faults_are_allowed_and_the_next_run_has_new_disks(
    site: Page, home: Path, run: str
) -> None:
    assert run
    with Listener(site) as listener:
        site.command(propose={"at": "n3", "value": "fig"})
        listener.until("propose_completed")
    assert site.post("live/disk", {"node": "n3"})[1]["disk"]["can_start"]
    assert site.post("live/disk", {"node": "n3"}, X_Paxos_Lab_Token=None)[0] == 403
    for bad in ({}, {"node": "n3/."}, {"node": ["n3"]}, {"node": "n3", "page": -1}):
        assert site.post("live/disk", bad)[0] == 400
    site.command(power_loss="n3")
    assert (
        "The disk of n3 fails"
        in site.command(disk_fault={"node": "n3", "fault": "corrupt"})["sentence"]
    )
    status, answer = site.post("live/commands", {"start": "n3"})
    assert (status, answer["ok"]) == (500, False)
    assert "its checksum is" in answer["sentence"]
    disk = site.post("live/disk", {"node": "n3"})[1]["disk"]
    assert [record["status"] for record in disk["records"]].count("damaged") == 1
    assert not disk["can_start"]
    ended(site, home)
    assert site.post("live/disk", {"node": "n3"})[0] == 409
    assert site.post("live/begin", {})[0] == 200
    assert site.live()["down"] == []


def test_verdict_is_streamed_during_the_run(site: Page, run: str) -> None:
    """The verdict covers a consistent cut, so a late event causes no false violation."""
    assert run
    with Listener(site) as listener:
        site.command(propose={"at": "n1", "value": "fig"})
        verdicts = []
        for message in listener:
            if message.event == "verdict":
                verdicts.append(message.content)
                if message.content["chosen"].get("1"):
                    break
        whys = listener.message("why").content
        assert verdicts[-1]["chosen"]["1"]["value"] == "fig"
        assert {verdict["verdict"] for verdict in verdicts} <= {"ok", "unknown"}
        assert any(why["kind"] == "accept" for why in whys["whys"])


def test_one_run_at_a_time_and_every_tab_sees_it(site: Page, run: str) -> None:
    status, answer = site.post("live/begin", {})
    assert (status, answer["run"]) == (409, run)
    assert site.live()["run"] == run


def test_commands_are_carried_out_one_after_another(site: Page, run: str) -> None:
    assert run

    def toggle(node: str) -> list[int]:
        steps = [{"kill": node}, {"start": node}, {"pause": node}, {"resume": node}]
        return [site.post("live/commands", step)[0] for step in steps]

    with ThreadPoolExecutor(3) as pool:
        assert list(pool.map(toggle, ["n1", "n2", "n3"])) == [[200] * 4] * 3


class TestInternalErrors:
    """Unexpected errors do as little damage as possible."""

    @pytest.fixture
    def at_work(self, tmp_path: Path) -> ActiveRun:
        """A live run of three nodes in this process; each test ends it."""
        return local_run(tmp_path)

    def test_partly_applied_fault_is_undone(
        self, at_work: ActiveRun, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        def broken(*_: object, **__: object) -> str:
            raise RuntimeError("unforeseen")

        real = NetworkFaults.probe

        def broken_once(*_: object, **__: object) -> str:
            monkeypatch.setattr(NetworkFaults, "probe", real)
            return broken()

        monkeypatch.setattr(NetworkFaults, "probe", broken_once)
        with pytest.raises(RuntimeError, match="unforeseen"):
            at_work.command({"isolate": "n2"})
        rows = at_work.live.feed.follow().read().splitlines()
        assert [row for row in rows if b'"fault_undone"' in row]
        monkeypatch.setattr(UndoLog, "undo_all", broken)
        answer = at_work.end()
        assert answer["run"] == at_work.live.run
        assert "unforeseen" in answer["sentence"]

    @pytest.mark.parametrize(
        ("broken", "is_collected"),
        [("results.writer.check_and_explain", False), ("live.ending.write_scenario", True)],
    )
    def test_run_directory_is_complete_or_has_the_events_so_far(
        self,
        at_work: ActiveRun,
        tmp_path: Path,
        monkeypatch: pytest.MonkeyPatch,
        broken: str,
        *,
        is_collected: bool,
    ) -> None:
        def fail(*_: object, **__: object) -> str:
            raise OSError(5, "Input/output error")

        at_work.command({"pause": "n1"})
        monkeypatch.setattr(f"orchestrator.{broken}", fail)
        with pytest.raises(OSError, match="Input/output error"):
            at_work.end()
        logs = tmp_path / "logs"
        assert [path.name for path in logs.iterdir() if path.name.startswith(".")] == []
        files = {path.name for path in (logs / at_work.live.run).iterdir()}
        assert "events.jsonl" in files
        assert ("verdict.json" in files) is ("n1.jsonl" in files) is is_collected

    def test_aborted_run_fails_the_web_command(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        broken = "orchestrator.live.ending.Ending.save"
        with pytest.raises(LabError, match="The run broke off"):
            run_web_with_bug(tmp_path, monkeypatch, broken, "The run broke off")

    def test_fault_that_cannot_be_undone_fails_the_web_command(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        broken = "paxos.runner.undo_log.UndoLog.undo_all"
        with pytest.raises(LabError, match="Some faults could not be undone: n1 is still paused"):
            run_web_with_bug(tmp_path, monkeypatch, broken, "n1 is still paused")
        (run,) = (path for path in (tmp_path / "logs").glob("*-live"))
        assert json.loads((run / "verdict.json").read_bytes())["verdict"] == "unknown"

    @pytest.mark.cold
    def test_leftovers_of_a_killed_server_are_cleared_at_the_next_start(
        self, home: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        place = home / "killed"
        with lab_web(place, "--world", "local", "--nodes", "3") as (site, process):
            run = site.post("live/begin", {})[1]["run"]
            with Listener(site) as listener:
                site.command(propose={"at": "n2", "value": "pear"})
                listener.until("propose_completed")
            (daemon,) = run_owners(LabPaths(place))
            os.kill(daemon.process, signal.SIGKILL)
            process.kill()
            process.wait()
            # As it stands while its folder is written.
            logs = place / "logs"
            (logs / run).rename(logs / f".{run}.lab-feed.{process.pid}")
            (logs / f".{run}.lab-part.{process.pid}").mkdir()
        names: list[str] = []
        monkeypatch.setattr(
            "orchestrator.cli.commands.web.serve",
            lambda *_, **__: names.extend(path.name for path in logs.iterdir()),
        )
        run_web(LabPaths(place), 0, "local", 3)
        assert names == [run]
        assert b"pear" in (logs / run / "events.jsonl").read_bytes()


def until(last: str, rows: Iterable[str]) -> Iterator[str]:
    """Rows as they come, up to the one with this text."""
    for row in rows:
        yield row.rstrip("\n")
        if last in row:
            return


class TestCommand:
    @pytest.mark.cold
    def test_web_command_prints_a_short_summary(self, home: Path) -> None:
        with lab_web(home / "rows", "--world", "local", "--nodes", "7") as (site, process):
            assert site.live()["members"] == [f"n{number}" for number in range(1, 8)]
            assert process.stdout is not None
            # All is told before it is ended: an interrupt may come at any time.
            rows = list(until("Ctrl-C stops the server", process.stdout))
            process.send_signal(signal.SIGINT)
            _, complaint = process.communicate(timeout=240)
        printed = "\n".join(rows)
        assert (process.returncode, complaint) == (0, "")
        assert max(map(len, rows)) <= 80
        assert len(f"The web UI is at http://127.0.0.1:65535/#token={site.token}") <= 80
        heads = [row.split()[0] for row in rows if not row.startswith(" ")]
        assert heads == ["Runs", "Live", "Sandbox"]
        assert "starts 7 local processes" in printed
        assert "\x1b" not in printed

    @pytest.mark.parametrize("engine_answers", [False, True])
    def test_live_run_uses_local_nodes_if_no_containers_are_up(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, engine_answers: bool
    ) -> None:
        monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/no-engine.sock")
        if engine_answers:
            monkeypatch.setattr(offer, "engine_answers", lambda: True)
        with relaying(tmp_path, None, 3) as site:
            live = site.live()
            assert (live["available"], live["world"]) == (True, "local")
            assert live["why"].startswith("A live run starts 3 local processes")
            with live_run(site):
                assert site.live()["world"] == "local"
                assert "disk_fault" in site.live()["commands"]

    def test_containers_that_are_up_are_preferred_and_get_no_disk_faults(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """The disks of these containers outlive the run."""
        monkeypatch.setattr(offer, "engine_answers", lambda: True)
        monkeypatch.setattr(inventory, "running_containers", lambda: [ClusterSpec("docker", 3)])
        source = offer.WantedCluster(LabPaths(tmp_path), None, None)
        assert (source.offer().world, len(source.offer().members)) == ("docker", 3)
        with (
            patch("orchestrator.backends.docker.cluster.DockerCluster") as containers,
            patch("orchestrator.backends.rpc.Clients"),
            patch("orchestrator.live.run.LiveRun") as started,
        ):
            start_run(LabPaths(tmp_path), ClusterSpec("docker", 3), Bells())
        assert started.call_args.args[1] is containers.return_value
        assert started.call_args.kwargs["hurts_disks"] is False

    def test_requested_docker_without_an_engine_says_what_to_do(
        self, home: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setenv("DOCKER_HOST", f"unix://{home}/no-engine.sock")
        with relaying(home / "engine", "docker", None) as site:
            live = site.live()
            assert live["available"] is False
            assert live["why"].startswith("Docker is not responding")
            assert "WORLD=local" in live["why"]
            status, answer = site.post("live/begin", {})
            assert (status, answer["ok"]) == (503, False)


@pytest.mark.cold
class TestEnd:
    def test_interrupt_ends_the_run_cleanly(self, site: Page, home: Path) -> None:
        """A second server shares the disks, so it can start a run only after the first one's ends."""
        with lab_web(home, "--world", "local") as (second, process):
            with live_run(site):
                status, answer = second.post("live/begin", {})
                assert status == 503
                assert "another run uses" in answer["sentence"]
            status, answer = second.post("live/begin", {})
            assert status == 200, answer
            run = answer["run"]
            second.command(isolate="n1")
            second.command(propose={"at": "n2", "value": "pear"})
            with Listener(second) as listener:
                listener.until("propose_completed")
                process.send_signal(signal.SIGINT)
                # What is done is told as it goes on.
                goes_on = "A live run is active on 5 local processes."
                assert any(
                    message.event == "live"
                    and message.content["state"] == "ending"
                    and message.content["why"] != goes_on
                    for message in listener
                )
                process.send_signal(signal.SIGTERM)
                process.send_signal(signal.SIGINT)
                last = list(listener)[-1]
            assert (last.event, last.content["run"]) == ("ended", run)
            printed, complaint = process.communicate(timeout=240)
        assert (process.returncode, complaint) == (0, "")
        assert f"logs/{run}" in printed
        assert "Safety held" in " ".join(printed.split())
        folder = home / "logs" / run
        assert check_and_replay_path(folder).verdict == OK
        events = [json.loads(row) for row in (folder / "events.jsonl").read_text().splitlines()]
        undone = [event for event in events if event["event"] == "fault_undone"]
        assert [event["fault"] for event in undone] == ["isolate"]

    def test_interrupt_during_a_command_ends_the_run(self, home: Path) -> None:
        with (
            ThreadPoolExecutor(1) as pool,
            lab_web(home / "third", "--world", "local", "--nodes", "3") as (site, process),
        ):
            run = site.post("live/begin", {})[1]["run"]
            with Listener(site) as listener:
                site.command(kill=["n1", "n2"])
                # It ends when all links are ready, which takes longer than to hear of this.
                command = pool.submit(site.post, "live/commands", {"start": "all"})
                listener.until("node_started", incarnation=2)
                process.send_signal(signal.SIGTERM)
                assert list(listener)[-1].event == "ended"
            status, _ = command.result()
            _, complaint = process.communicate(timeout=240)
        assert status in {200, 503}
        assert (process.returncode, complaint) == (0, "")
        assert json.loads((home / "third" / "logs" / run / "verdict.json").read_bytes())["lines"]
