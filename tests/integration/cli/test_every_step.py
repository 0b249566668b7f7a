"""Every scenario step as a command, against a live cluster of each protocol that has the step."""

import json
import shlex

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.protocols import PROTOCOL_NAMES
from paxos.scenario.multi.protocols import verbs_of
from paxos.scenario.verb import Place
from tests.support.terminal import UP, latest_verdict, terminal

__all__ = ["terminal"]

FAULTS = """
    pause n3; resume n3; stop n3; start n3; restart n3; kill n3; start; power-loss n3; start n3
    partition n1,n2 n3; heal; isolate n3; heal; cut n1 n3; heal
    drop dropped 10; delay delayed 1; duplicate doubled; reorder swapped 1
    cut-one-way mute --from n3 --to n1; heal; hold held --to n3; release held
    drop 10; heal drop-1; cut-one-way n3 n1; heal cut-one-way-1; hold --to n3; release
"""
SESSIONS = {
    ("single", "--disk-faults"): f"""
        propose n1 apple --name first --background; await first; learned; wait value_learned
        measure calm n1 2; configure --no-backoff
        {FAULTS}
        hold late --to n3; propose n1 pear --instance new; failpoint n3 before_write; release late
        exits n3; disk-fault n3 corrupt; refuses n3
    """,
    ("single", "--manual"): """
        propose n1 apple; deliver prepare n1 n2 --ballot 1.n1; fire n1 patience
        next-round n2 5; propose n2 pear; deliver prepare n2 n3,n1; deliver promise n1 n2 --ballot 5.n2
    """,
    ("multi", "--disk-faults"): f"""
        put k apple --name first --background; await first; retry first; get k
        cas k apple pear; delete k; workload --operations 8; applied; wait slot_applied
        lock l A --ttl-s 600; renew A; put k fig --fence A; watch l 1; unlock A
        configure --checkpoint-slot-count 50; remove n3; add n3
        {FAULTS}
        new-disk n3; kill n3; restore-disk n3; start n3; replace n3; new-disk n3; replace n3
        failpoint n3 before_write; put k plum; exits n3; disk-fault n3 corrupt; refuses n3
        replace n3; get k
    """,
    ("multi", "--manual"): """
        put k apple --at n1; deliver prepare n1 n2; fire n1 election
        remove n2 --at n1; new-disk n3; admit n3 n1
    """,
}
"""The commands for each protocol and flag of ``up``. Each of them must succeed."""


def commands_of(session):
    """Return the words of each command."""
    return [words for text in session.replace("\n", ";").split(";") if (words := shlex.split(text))]


@pytest.mark.parametrize("protocol", PROTOCOL_NAMES)
def test_sessions_use_every_step_that_is_a_command(protocol):
    """Steps that only a recipe may use have no command."""
    steps = {name for name, verb in verbs_of(protocol).items() if set(verb.places) - {Place.RECIPE}}
    sessions = (session for (own, _), session in SESSIONS.items() if own == protocol)
    used = {words[0].replace("-", "_") for session in sessions for words in commands_of(session)}
    assert used == steps


@pytest.mark.parametrize(("protocol", "flag"), SESSIONS)
def test_each_step_succeeds_on_a_live_cluster(terminal, monkeypatch, protocol, flag):
    monkeypatch.setenv(HOME_VARIABLE, str(terminal.home))
    terminal.done(f"{UP} --protocol {protocol} {flag}")
    for words in commands_of(SESSIONS[protocol, flag]):
        # In this process, because starting Python for each command would take most of the time.
        result = CliRunner().invoke(app, [*words, "--json", "--world", "local"])
        assert result.exit_code == 0, (words, result.output, result.exception)
        assert json.loads(result.stdout)["ok"]
    terminal.begin("down").communicate(timeout=240)
    assert latest_verdict(terminal.home)["verdict"] == "ok"
