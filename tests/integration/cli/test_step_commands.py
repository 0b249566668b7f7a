"""Scenario steps as commands on a live cluster of local processes."""

import fcntl
import json
import os
import re
import shlex
import shutil
import signal
import socket
from dataclasses import replace
from pathlib import Path

import pytest
from click.shell_completion import ShellComplete
from click.testing import CliRunner

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import noted, run_owners
from orchestrator.backends.docker import teardown
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.steps import command_of, step_of, with_cli_names
from orchestrator.cli.main import app
from orchestrator.live.terminal_api import _describe
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.scenario import Names, ScenarioError, read_step, verbs
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.verb import Place
from tests.support.paths import ROOT
from tests.support.terminal import (
    UP,
    ended,
    play_manually,
    stage_two_ballots,
    terminal,
    terminal_in,
)
from tests.support.web.server import Listener, lab_web

__all__ = ["terminal"]


@pytest.fixture(scope="module")
def up(tmp_path_factory):
    """Three nodes, started by two commands at once. Each test leaves them healthy."""
    with terminal_in(tmp_path_factory.mktemp("home")) as shell:
        for process in [shell.begin(UP), shell.begin(UP)]:
            ended(process)
        assert len(run_owners(LabPaths(shell.home))) == 1
        yield shell


def test_every_step_is_a_command_and_shadows_no_other():
    wanted = {*verbs.allowed(Place.FILE), *verbs.allowed(Place.LIVE), *MULTI_VERBS}
    text = CliRunner().invoke(app, ["--help-all"]).output
    groups = "".join(part for part in text.split("\n\n") if part.startswith("Live cluster:"))
    listed = set(re.findall(r"^  (\S+)", groups, flags=re.MULTILINE))
    # `replace`, `add` and `remove` are listed beside `recover`, under "Manage a live cluster".
    listed.update(re.findall(r"^  (replace|add|remove) ", text, flags=re.MULTILINE))
    assert listed == {name.replace("_", "-") for name in wanted}
    assert listed.isdisjoint(app.commands)


@pytest.mark.parametrize(
    ("words", "content"),
    [
        ("propose n1 5", {"at": "n1", "value": "5"}),
        ("kill n1,n2 n3", ["n1", "n2", "n3"]),
        ("pause all", "all"),
        ("heal", "all"),
        ("await a,b", ["a,b"]),
        ("isolate n1", "n1"),
        ("partition n1,n2 n3", [["n1", "n2"], ["n3"]]),
        ("drop x 20 --from n1,n2", {"name": "x", "percent": 20, "from": ["n1", "n2"]}),
        ("configure --no-backoff", {"backoff": False}),
        (
            "wait value_learned value=5 count=2",
            [{"event": "value_learned", "value": "5", "count": 2}],
        ),
        ("wait '{event: value_learned}'", {"event": "value_learned"}),
    ],
)
def test_arguments_are_converted_to_a_scenario_step(words, content):
    name, *arguments = shlex.split(words)
    verb = verbs.VERBS[name]
    step = step_of(verb, command_of(verb).make_context(name, arguments).params)
    assert step == {name: content}
    assert verb.makes(read_step(step, Names(("n1", "n2", "n3"), ("one",))).action)


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("deliver prepare n1 n2,n9", "deliver TO: 'n9' is not one of n1"),
        (
            "deliver prepare n1 n2 --ballot 1.n1 --value a",
            "deliver --value: cannot be combined with",
        ),
        ("propose value a", "propose AT: 'value' is not one of n1"),
        ("power_loss n1 n9", "power-loss: 'n9' is not one of n1"),
        ("hold x --to n1,n9", "hold --to: 'n9' is not one of n1"),
        ("delay x 9 --delay-most-ms 5", "delay --delay-most-ms: 5 is out of range (9 to"),
        (
            "release x --to n1",
            "release: --kinds, --from and --to only work with a count: give --first",
        ),
        ("learned --limit-s 0", "learned --limit-s: 0 is out of range"),
    ],
)
def test_parser_error_names_arguments_and_flags(words, expected):
    name, *arguments = shlex.split(words)
    verb = verbs.VERBS[name]
    step = step_of(verb, command_of(verb).make_context(name, arguments).params)
    with pytest.raises(ScenarioError) as refused:
        read_step(step, Names(("n1", "n2"), ("one",), manual=bool(verb.manual)))
    assert with_cli_names(verb, str(refused.value)).startswith(expected)


@pytest.mark.parametrize(
    ("outcome", "reason", "expected"),
    [
        (
            "failed",
            "promises of 19.n5 came from n4, n5, none from n1, n2, n3; 3 of 5 are needed",
            "Proposal failed: Promise(19.n5) came from n4, n5, none from n1, n2, n3; a quorum is 3",
        ),
        (
            "unknown",
            "no quorum was known to have accepted 1.n1; 2 of 3 are needed",
            "Outcome unknown: too few Accepted(1.n1) replies arrived",
        ),
        ("unknown", "UNAVAILABLE: closed", "Outcome unknown: UNAVAILABLE: closed. 'pear' may"),
    ],
)
def test_unsuccessful_proposal_is_described_in_plain_terms(outcome, reason, expected):
    answer = {"outcome": outcome, "wanted": "pear", "reason": reason}
    assert _describe(answer, {}).startswith(expected)


def test_missing_quorum_is_described_from_the_details_and_not_from_the_reason():
    facts = {"ballot": "19.n5", "promise_count": 2, "quorum": 3, "member_count": 5}
    answer = {"outcome": "failed", "wanted": "pear", "reason": "any text"}
    assert _describe(answer, {"too_few_promises": facts}).startswith(
        "Proposal failed: no quorum (2 of 5 promised ballot 19.n5; 3 are needed). "
    )


def test_manual_cluster_supports_delivery_and_disk_faults(terminal):
    terminal.done(f"{UP} --manual")
    assert "already running with --manual" in terminal.done(UP, 2)
    assert "no prepare from n1 to n2" in terminal.done("deliver prepare n1 n2", 2)
    play_manually(terminal)
    assert not (terminal.home / "state" / "local" / "3").exists()


def test_measure_works_and_unsafe_steps_name_the_flag_they_need(up):
    assert up.json("measure calm n1 3")["figures"]["ok"] == 3
    assert "2 of 2 values were chosen" in up.done("measure calm n2 2 --every-ms 1")
    assert "up --manual" in up.done("deliver prepare n1 n2", 2)
    assert "up --disk-faults" in up.done("disk-fault n1 lose", 2)


def test_shell_completes_steps_choices_and_node_names(up, monkeypatch):
    monkeypatch.setenv(HOME_VARIABLE, str(up.home))

    def offered(*words):
        completions = ShellComplete(app, {}, "lab", "").get_completions(list(words[:-1]), words[-1])
        return [completion.value for completion in completions]

    assert offered("pa") == ["pause", "partition"]
    assert offered("kill", "") == ["all", "n1", "n2", "n3"]
    assert offered("hold", "x", "--kinds", "accept,prep") == ["accept,prepare"]


@pytest.mark.cold
def test_documented_session_records_a_run_and_leaves_no_daemon(terminal):
    text = (ROOT / "docs/how-to/run-a-cluster.md").read_text(encoding="utf-8").split("```")[1]
    said = [terminal.done(words) for words in re.findall(r"^paxos-lab (.*)", text, re.MULTILINE)]
    assert "'pear' is chosen in instance 2." in said
    folder = terminal.home / "logs" / "latest"
    assert json.loads((folder / "verdict.json").read_bytes())["verdict"] == "ok"
    terminal.done(f"scenario '{folder}/scenario.yaml' --world sim --seed 1")
    terminal.done("kill n1", 2)
    assert not list((terminal.home / "state" / "live").glob("*.json"))


def test_waiting_proposal_does_not_block_heal(up):
    up.done("isolate n1")
    failed = up.json("propose n1 fig --instance new --timeout-ms 50", 1)
    assert failed["answers"][0]["outcome"] == "failed"
    assert "details" not in failed["answers"][0]
    assert re.match(
        r"Proposal failed: no quorum \([01] of 3 promised ballot \d+\.n1; 2 are needed\)\.",
        failed["sentence"],
    )
    waiting = up.begin("propose n1 plum --timeout-ms 200000")
    assert "learned so far: nothing" in up.done("learned --limit-s 1", 1)
    up.done("wait propose_invoked value=plum --limit-s 200")
    up.done("heal")
    assert "'plum' is chosen" in ended(waiting)
    assert "no proposal named 'lime'" in up.json("await lime", 2)["sentence"]


def test_status_and_state_query_the_nodes(up):
    up.done("failpoint n3 after_sync --instance new")
    up.done("propose n1 kiwi")
    up.done("exits n3")
    status = up.json("status")
    assert (status["standing"], status["links"]["ready"]) == (["n3 is down"], ["n1-n2"])
    nodes = up.json("state")["instances"][-1]["nodes"]
    assert (nodes["n1"]["memory"]["learned"]["value"], nodes["n3"]["memory"]) == ("kiwi", None)
    up.done("start")


def test_status_says_which_port_serves_clients(up):
    """Local nodes and containers use the two ranges in opposite ways."""
    status = up.json("status")
    client = int(status["nodes"][0]["paxos"].rpartition(":")[2])
    assert status["ports"] == {
        f"n{i + 1}": {"client": client + i, "control": client + 100 + i} for i in range(3)
    }


def test_scenario_with_active_faults_fails_or_asks_on_a_terminal(up):
    scenario = "scenario sizes --nodes 3"
    up.done("pause n2")
    for words in (scenario, "bench --nodes 3"):
        assert "n2 is paused. Nothing was done" in up.done(words, 2)
    keys, screen = os.openpty()
    with os.fdopen(keys, "wb", buffering=0) as keyboard, os.fdopen(screen) as seat:
        keyboard.write(b"y\n")
        # Nobody reads the screen, which a spinner would fill.
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("TERM", "dumb")
            assert "Safety held" in ended(up.begin(scenario, stdin=seat, stderr=seat))
    assert up.json("status")["standing"] == []


@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("failpoint n2 after_sync", "restart n2"),
        ("configure --patience-ms 777", "configure --patience-ms 400"),
    ],
)
def test_refused_scenario_names_the_command_that_undoes_the_fault(up, fault, repair):
    up.done(fault)
    assert f"paxos-lab {repair.split()[0]}" in up.done("scenario sizes --nodes 3", 2)
    up.done(repair)
    assert up.json("status")["standing"] == []


@pytest.mark.cold
def test_web_ui_shares_the_run_and_leaves_its_faults_on_exit(up):
    up.done("cut n1 n2")
    with lab_web(up.home) as (site, server), Listener(site, 2, resumed=True) as listener:
        first = listener.message("lines")
        assert first.cursor == 2 + len(first.lines)
        assert site.post("live/commands", {"kill": "n1"}, X_Paxos_Lab_Token="old")[0] == 403
        # Only the server knows the variants, and only the daemon knows that its run is active.
        for variant, status in (("no-such-variant", 400), ("no-sessions", 409)):
            assert site.post("live/begin", {"protocol": "multi", "variant": variant})[0] == status
        site.command(pause="n3")
        up.done("resume n3")
        listener.until("fault_undone", targets=["n3"])
        server.send_signal(signal.SIGINT)
        assert server.wait(240) == 0
        assert not server.stderr.read()
    assert "healed" in up.done("heal 'cut n1-n2'")


def test_terminal_controls_a_run_that_the_web_ui_started(terminal):
    with lab_web(terminal.home, "--world", "local", "--nodes", "3") as (site, _):
        run = site.post("live/begin", {})[1]["run"]
        assert terminal.json("disk-fault n3 tear")["run"] == run


def test_commands_need_the_token_from_the_private_run_file(up):
    (note,) = (up.home / "state" / "live").glob("*.json")
    assert note.stat().st_mode & 0o077 == 0
    (daemon,) = run_owners(LabPaths(up.home))
    refused = replace(daemon, token="other").ask("/terminal/order", {"kill": "n1"})
    assert "token" in refused["sentence"]
    assert daemon.look()["standing"] == []


def test_live_run_of_another_user_is_reported(tmp_path, monkeypatch):
    def forbidden(*_):
        raise PermissionError

    with noted(LabPaths(tmp_path), LiveClient("run", ClusterSpec("local", 3), 1, 1, "")):
        monkeypatch.setattr(Path, "open", forbidden)
        with pytest.raises(LabError, match=f"belongs to another user.*{HOME_VARIABLE}"):
            run_owners(LabPaths(tmp_path))


def test_down_fails_if_the_daemon_refuses_to_end_the_run(tmp_path, monkeypatch):
    """This happens while another ``down`` is in progress."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setattr(
        LiveClient, "ask", lambda *_: {"ok": False, "sentence": "No.", "run": "run"}
    )
    note = noted(LabPaths(tmp_path), LiveClient("run", ClusterSpec("local", 3), 1, 1, ""))
    with note, pytest.raises(LabError, match="another command is ending"):
        app.main(["down", "--world", "local"], standalone_mode=False)


@pytest.mark.cold
def test_killed_daemon_takes_its_nodes_down_and_its_run_file_is_ignored(terminal):
    terminal.done(UP)
    terminal.done("pause n1")
    folder = terminal.home / "state" / "live"
    (daemon,) = run_owners(LabPaths(terminal.home))
    node = socket.create_connection(("127.0.0.1", terminal.port_base + 1), 240)
    with node, next(folder.glob("*.json")).open("rb") as note:
        os.kill(daemon.process, signal.SIGKILL)
        fcntl.flock(note, fcntl.LOCK_SH)
        with pytest.raises(ConnectionResetError):
            node.recv(1)
    # A power loss can leave a run file empty. Only its name then shows that it is ours.
    (folder / f"{daemon.run}-torn1234.json").touch()
    (folder / "notes.json").touch()
    said = terminal.done("heal", 2)
    assert "was killed" in said
    assert daemon.run in said
    assert [path.name for path in folder.iterdir()] == ["notes.json"]


def test_up_reports_a_port_in_use_and_starts_nothing(terminal):
    with socket.create_server(("127.0.0.1", terminal.port_base + 2)):
        assert f"{terminal.port_base + 2} is in use" in terminal.done(UP, 2)
    assert [path.name for path in terminal.home.rglob("*") if path.is_file()] == ["lab.lock"]


def test_recover_brings_a_node_back_and_clean_ends_the_run(terminal):
    terminal.done(UP)
    run = terminal.json("kill n3")["run"]
    assert "is healthy" in terminal.done("recover n3", 2)
    assert [owner.run for owner in run_owners(LabPaths(terminal.home))] == [run]
    disks = terminal.home / "state" / "local" / "3"
    shutil.rmtree(disks / "n3")
    assert "n3 is back" in terminal.done("recover n3")
    assert "is chosen" in terminal.done("propose n3 apple")
    assert "will be ended first" in terminal.done("clean --force")
    assert (run_owners(LabPaths(terminal.home)), disks.exists()) == ([], False)


def test_try_explains_a_wrong_path(terminal):
    assert "is a directory" in terminal.done(f"try '{terminal.home}'", 2)
    assert "create its directory" in terminal.done(
        f"try a.py --junit '{terminal.home}/no/a.xml'", 2
    )


def test_clean_ignores_a_file_that_the_daemon_has_already_removed(tmp_path: Path) -> None:
    """The daemon deletes its error file as it exits, after ``clean`` has listed that file."""
    paths, folder = LabPaths(tmp_path), tmp_path / "state" / "local" / "3"
    folder.mkdir(parents=True)
    gone = tmp_path / "state" / "live" / "local-3.stderr"
    teardown.remove(paths, [3], teardown.LabResources(folders=(gone, folder)), print)
    assert not folder.exists()


def test_state_shows_what_a_manual_scenario_has_staged(terminal):
    terminal.done(f"{UP} --manual")
    stage_two_ballots(terminal)
    for command in ("next-round n2 5", "propose n2 y", "fire n2 patience", "fire n2 retry"):
        terminal.done(command)
    assert "choose 7 or higher" in terminal.done("next-round n2 6", 2)
    assert "5.n2, 6.n2" in terminal.done("deliver prepare n2 n3", 2)
    terminal.done("kill n3")
    terminal.done("deliver prepare n2 n1,n3 --ballot 5.n2", 2)
    # The saved scenario can repeat this step only if it has kept the delivery to n1.
    terminal.done("deliver promise n1 n2")
    assert terminal.down()["conformance"]["verdict"] == "ok"
    terminal.done(f"scenario '{terminal.home}/logs/latest/scenario.yaml' --world sim --seed 1")


def test_unnamed_filter_is_listed_and_undone_by_the_name_in_its_reply(up):
    up.done("propose n1 apple --instance new")
    number = up.json("status")["nodes"][0]["highest_instance"]
    reply = up.json(f"drop 50 --to n2 --instance {number}")
    assert reply["name"] == "drop-1"
    assert f"only to instance {number}" in reply["sentence"]
    assert up.json("status")["standing"] == [
        f"'drop-1' (drop 50 % of everything to n2, only in instance {number})"
    ]
    up.done("heal drop-1")
    refused = up.begin("partition n1 n2 --json")
    assert "partition n1,n2 n3`" in json.loads(refused.communicate(timeout=60)[0])["sentence"]
    assert up.json("status")["standing"] == []
