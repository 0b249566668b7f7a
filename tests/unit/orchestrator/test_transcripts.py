"""The wording of help, hints, status and Multi-Paxos verdicts. ``--rewrite`` regenerates it."""

import contextlib
import io
import json
import os
import shutil
import subprocess
from dataclasses import replace
from pathlib import Path

import pytest
from rich.console import Console

from node.state.formatting import make_ready
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import noted
from orchestrator.admin.status import show_status
from orchestrator.backends.membership import Membership
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.live.recording.outcomes import outcome_of, summary
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.checker import check_lines
from paxos.events.subject import BUILT_IN
from paxos.variants.multi import VARIANTS
from tests.support.multi.logs import check_part, edited, first, steady_run
from tests.support.paths import DATA, ROOT
from tests.support.transcripts import assert_transcript, shell

__all__ = ["shell"]

RUN = "20260101-120000-live"


def daemon(protocol):
    """Return the description of a live run on three local processes. No process is started."""
    return LiveClient(RUN, ClusterSpec("local", 3, protocol=protocol), 1, 1, "")


def simulate(name):
    """Save a simulated run of a scenario in the current directory."""
    scenario = read_scenario(find_scenario(name))
    with contextlib.closing(
        Session(LabPaths(Path.cwd()), silent=True, seed=1, simulate=play_sim)
    ) as session:
        session.run_and_print(plan_run(scenario, "sim", scenario.node_counts[0]))


def test_help_matches_its_transcript(shell):
    shell.run("--help")
    shell.run("--help-all")
    shell.assert_transcript("help")


def test_make_help_matches_its_transcript():
    # The flags of an enclosing `make test` would add lines about directories.
    done = subprocess.run(
        ["make", "help"],
        cwd=ROOT,
        env={"PATH": os.environ["PATH"]},
        capture_output=True,
        text=True,
        check=True,
    )
    rows = done.stdout.splitlines()
    assert len(rows) <= 40
    assert max(map(len, rows)) <= 80
    assert_transcript("make-help", done.stdout)


def test_list_matches_its_transcript(shell):
    shell.run("list")
    shell.run("list --all")
    shell.assert_transcript("list")


def test_hints_without_a_cluster_match_their_transcript(shell):
    for words in (
        "kill n1",
        "put a b",
        "status",
        "state --protocol multi",
        "demo --protocol multi --nodes 5",
        "whatif --protocol multi",
        "try --protocol multi",
        "kill n1 --protocol multi",
        "up --world local --protocol multi --variant nothing",
        "up --world local --variant no-sessions",
        "scenario basic --variant no-sessions",
    ):
        shell.run(words, 2)
    shell.assert_transcript("hints/no-cluster")


@pytest.mark.parametrize(
    ("protocol", "commands"),
    [
        (
            "single",
            ["put a b", "replace n3", "hold x --slot 1", "up --world local --protocol multi"],
        ),
        ("multi", ["propose n1 a", "recover n3", "hold x --instance a", "up --world local"]),
    ],
)
def test_hints_for_the_other_protocol_match_their_transcript(shell, tmp_path, protocol, commands):
    with noted(LabPaths(tmp_path), daemon(protocol)):
        for words in commands:
            shell.run(f"{words} --nodes 3", 2)
    shell.assert_transcript(f"hints/cluster-runs-{protocol}")


def test_replace_does_not_suggest_recover_on_throwaway_disks(shell, tmp_path):
    with noted(
        LabPaths(tmp_path),
        replace(daemon("single"), spec=ClusterSpec("local", 3, disks=DiskUse.THROWAWAY)),
    ):
        hint = shell.run("replace n3 --nodes 3", 2)
    assert "make recover" not in hint
    assert "PROTOCOL=multi" in hint


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_next_steps_after_up_match_their_transcript(shell, monkeypatch, protocol):
    def start_majority(_places, spec, _say, *, allows_older_disks):
        assert not spec.is_throwaway
        assert not allows_older_disks
        members = tuple(f"n{n + 1}" for n in range(spec.node_count))
        return Membership("docker", members, protocol=spec.protocol)

    monkeypatch.setattr("orchestrator.backends.docker.provision.start_majority", start_majority)
    monkeypatch.setattr("orchestrator.admin.live_client.ensure_daemon", lambda *_: daemon(protocol))
    monkeypatch.setattr(
        LiveClient,
        "look",
        lambda _: {"standing": [], "conditions": dict.fromkeys(("n1", "n2", "n3"), "running")},
    )
    monkeypatch.setattr(LiveClient, "state", lambda _: {"why": "[The daemon describes its run.]"})
    local = "--nodes 3 --world local"
    for options in ("--nodes 5", "--nodes 3", local, f"{local} --manual", f"{local} --disk-faults"):
        shell.run(f"up --protocol {protocol} {options}")
    shell.assert_transcript(f"hints/up-{protocol}")


def test_next_steps_after_simulated_runs_match_their_transcript(shell):
    shell.run("scenario basic --world sim --seed 7")
    shell.run("scenario multi-steady-leader --world sim --seed 7")
    shell.run("new mine")
    shell.assert_transcript("hints/scenario")


@pytest.mark.parametrize(("protocol", "folder"), [("single", "3"), ("multi", "3-multi")])
def test_status_of_stopped_nodes_matches_its_transcript(shell, tmp_path, protocol, folder):
    """The last two `status` commands find one and two disks lost."""
    disks = tmp_path / "state/local" / folder
    make_ready(disks, "paxos-lab-local-3", (1, 2, 3), protocol=protocol)
    shell.run("status")
    shell.run("status -v")
    for node in ("n3", "n2"):
        shutil.rmtree(disks / node)
        shell.run("status")
    shell.assert_transcript(f"status/{protocol}-stopped")


@pytest.mark.parametrize("name", ["single-with-faults", "multi", "multi-with-old-disk"])
def test_status_of_running_nodes_matches_its_transcript(name):
    """The input is what `status --json` printed for a local cluster."""
    output = io.StringIO()
    status = json.loads((DATA / "status" / f"{name}.json").read_text("utf-8"))
    show_status(Console(file=output, width=80, force_terminal=False), status)
    rows = output.getvalue().splitlines()
    assert_transcript(f"status/{name}", "".join(f"{row.rstrip()}\n" for row in rows))


@pytest.mark.parametrize("name", ["multi-steady-leader", "multi-replace", *VARIANTS])
def test_check_of_a_multi_paxos_run_matches_its_transcript(shell, name):
    simulate(name)
    shell.run("check", 1 if name in VARIANTS else 0)
    if name == "multi-steady-leader":
        shell.run("check -v")
    shell.assert_transcript(f"multi-check/{name}")


def test_down_of_a_multi_paxos_run_matches_its_transcript(shell, tmp_path, monkeypatch):
    """The runs are correct, wrong, on kept disks, and in two parts of which one has a gap."""
    events = steady_run(checkpoint_slot_count=4).events
    correct = check_lines(events), 0
    wrong = check_lines(edited(events, "commands_answered", {"slot": 3}, slot=2)), 1
    later = check_part(events, events.index(first(events, "commands_received", node="n3"))), 0
    with_gap = check_lines(events[:20] + events[21:]), 3
    for parts, code in (([correct], 0), ([wrong], 1), ([later], 0), ([with_gap, correct], 0)):
        names = [RUN, f"{RUN}-part-2"][: len(parts)]
        outcomes = [outcome_of(name, *part) for name, part in zip(names, parts, strict=True)]
        ended = {"ok": True, **summary(tmp_path / "logs" / names[-1], outcomes, BUILT_IN)}
        monkeypatch.setattr(LiveClient, "ask", lambda *_, ended=ended: ended)
        with noted(LabPaths(tmp_path), daemon("multi")):
            shell.run("down", code)
    shell.assert_transcript("multi-down")


def test_failed_step_is_reported_in_plain_words(shell):
    Path("s.yaml").write_text("title: t\nnodes: 3\nsteps:\n  - kill: n1\n  - refuses: n1\n")
    for command in ("scenario s.yaml --world sim --seed 1", "check"):
        printed = " ".join(shell.run(command, 1).split())
        assert (
            '"every step completed", got "step 2: expected n1 to refuse its disk, but it' in printed
        )
