"""``scenario --classes`` and ``fuzz --classes`` in the simulator."""

import hashlib
import json
import re
import shlex
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.trial.in_process.preflight import for_classes
from orchestrator.utils.classes_file import read_snapshot
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises.file import assembled, skeleton
from tests.support.core.exercise_answers import HARMLESS, OTHER_STYLE, SOLUTIONS, STALLING, edited
from tests.support.core.submissions import LACKING
from tests.support.thorough import THOROUGH

TABLE = [
    name
    for row in (PROJECT / "README.md").read_text().splitlines()
    if row.startswith("|")
    for name in re.findall(r"`make scenario-([a-z-]+)`", row)
    if read_scenario(find_scenario(name)).protocol == "single"
]
NO_STORED_VOTE = edited("on_accept", "state.persist(), ", "")
NO_NACKS = HARMLESS["prepare-without-nack"], HARMLESS["accept-without-nack"]
FILE = Path("my paxos.py")
MINE = "--classes 'my paxos.py'"
SIM = f"--world sim --seed 1 {MINE}"


@pytest.fixture(autouse=True)
def _isolated(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(sys, "path", list(sys.path))
    monkeypatch.setattr(sys, "dont_write_bytecode", sys.dont_write_bytecode)


def write(*answers):
    text = assembled(SOLUTIONS | dict(answers))[0]
    FILE.write_text(text)
    return text


def accepting_after(statement):
    return edited("on_accept", "    if message.ballot", f"    {statement}\n    if message.ballot")


def run(command):
    return CliRunner().invoke(app, shlex.split(command), catch_exceptions=False)


def refusal(command):
    with pytest.raises(LabError) as raised:
        run(command)
    return str(raised.value)


def check_table(names, needs_nacks=()):
    for name in names:
        command = f"scenario {name} {SIM} --json"
        if name == "flexible-quorums":
            assert "needs quorums of 4" in refusal(command)
        elif name in needs_nacks:
            assert "needs Nacks" in refusal(command)
        else:
            done = run(command)
            assert done.exit_code == 0, (name, done.output)


@pytest.mark.parametrize("style", [SOLUTIONS, OTHER_STYLE], ids=["ours", "other"])
def test_both_styles_run_the_scenarios_of_the_readme(style):
    assert {"partition", "restart-all", "degrade"} <= set(TABLE)
    write(*style.items())
    check_table([name for name in TABLE if THOROUGH or style is SOLUTIONS or name != "degrade"])


@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_variation_passes_or_the_output_says_what_the_scenario_needs(name):
    write(HARMLESS[name])
    needs_nacks = {"competing", "duel"} if name == "accept-without-nack" else ()
    # degrade takes longer than all the others together.
    check_table([scenario for scenario in TABLE if scenario != "degrade"], needs_nacks)


def test_classes_that_use_the_quorum_sizes_run_flexible_quorums():
    write(
        edited("on_promise", "config.quorum", "config.promise_quorum"),
        edited("find_chosen", "config.quorum", "config.accept_quorum"),
    )
    assert run(f"scenario flexible-quorums {SIM}").exit_code == 0


def test_acceptor_that_does_not_store_its_vote_is_unsafe():
    write(NO_STORED_VOTE)
    (verdict,) = json.loads(run(f"scenario restart-all {SIM} --json").stdout)
    assert (verdict["exit_code"], verdict["violations"][0]["rule"]) == (1, "R6")


def test_mistake_that_stalls_is_not_called_a_detail_and_gets_shorter_waits():
    write(STALLING["accept-less-or-equal"])
    done = run(f"scenario basic {SIM}")
    assert done.exit_code == 1
    assert "on_accept does not follow rule 2b" in done.stdout
    basic = read_scenario(find_scenario("basic"))
    on_real_nodes = for_classes(basic, read_snapshot(FILE), 5, None)
    assert on_real_nodes.steps[0].limit_s < basic.steps[0].limit_s


def test_late_promises_do_not_move_phase_1_below_the_accept():
    write()
    output = run(f"scenario basic {SIM}").stdout
    assert output.index("Promise(1.n1)") < output.index("Accept(1.n1")
    assert "UNSAFE" not in output
    assert "--classes 'my paxos.py'" in output


def test_run_records_the_file_and_check_does_not_execute_it():
    text = write() + "open('executed', 'w').close()\n"
    FILE.write_text(text, encoding="utf-8-sig", newline="\r\n")
    assert run(f"scenario basic {SIM}").exit_code == 0
    digest = hashlib.sha256(FILE.read_bytes()).hexdigest()
    table = json.loads(Path("logs/latest/run.json").read_text())
    assert table["classes"] == {"name": FILE.name, "sha256": digest, "text": text}
    Path("executed").unlink()
    assert run("check").exit_code == 0
    assert not Path("executed").exists()


def test_prints_appear_once_and_leave_the_json_intact():
    FILE.write_text(write(accepting_after("print('voting')")) + "print('loading')\n")
    done = run(f"scenario basic {SIM} --json --step")
    assert json.loads(done.stdout)[0]["exit_code"] == 0
    assert (done.stderr.count("loading"), done.stderr.count("voting")) == (1, 5)
    assert json.loads(run(f"fuzz --seeds 1..2 --jobs 1 --json {MINE}").stdout)["seeds"] == 2


@pytest.mark.parametrize("command", [f"scenario basic {SIM}", f"fuzz --seeds 1..3 --jobs 1 {MINE}"])
@pytest.mark.parametrize(
    ("statement", "problem"),
    [
        ("print('clue'); 1 / 0", "ZeroDivisionError.*clue"),
        ("while True: pass", "does not end"),
        ("raise SystemExit", "exits"),
    ],
)
def test_error_in_a_handler_names_file_and_line(command, statement, problem):
    line = write(accepting_after(statement)).partition(statement)[0].count("\n") + 1
    assert re.match(f"(?s){FILE}, line {line}: on_accept .*{problem}", refusal(command))


def test_wrong_result_names_the_line_of_the_handler():
    line = write(accepting_after("return None")).partition("def on_accept(")[0].count("\n") + 1
    assert f"line {line}: on_accept returned None" in refusal(f"scenario basic {SIM}")


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (None, "does not exist"),
        (b"\ndef (", "line 2: the file has a syntax error"),
        (b"\x89PNG\xff", "line 1: not valid UTF-8"),
        (b"#" * 70_000, "larger than"),
        (b"import my_helpers", "this one file"),
        (b"", "no subclass"),
        (skeleton().encode(), "Still empty"),
        (LACKING["unindented"].encode(), "outside the class"),
    ],
    ids=["missing", "syntax", "binary", "large", "import", "no class", "empty exercise", "lacking"],
)
def test_unusable_file_is_refused(content, problem):
    if content is not None:
        FILE.write_bytes(content)
    assert problem in refusal(f"scenario basic {MINE}")
    assert problem in refusal(f"fuzz --world local {MINE}")


@pytest.mark.parametrize(
    ("command", "problem"),
    [
        ("scenario basic --protocol multi", "single-decree"),
        ("scenario basic --variant one-promise", "--variant"),
        ("scenario one-promise-by-hand", "broken variant"),
        ("scenario duel", "needs Nacks"),
        ("fuzz --protocol multi", "single-decree"),
        ("fuzz --variant one-promise", "--variant"),
        ("fuzz --quorums 4,2", "majorities"),
    ],
)
def test_conflict_is_refused_before_anything_starts(command, problem):
    write(*NO_NACKS)
    assert problem in refusal(f"{command} {MINE}")
    assert list(Path().iterdir()) == [FILE]


def test_scenario_that_passes_names_the_command_that_checks_the_rules():
    write()
    done = run(f"scenario basic {SIM}")
    assert (done.exit_code, "try 'my paxos.py'" in done.stdout) == (0, True)


def test_node_setting_in_the_environment_gets_a_warning(monkeypatch):
    monkeypatch.setenv("PAXOS_UNSAFE_CLASSES", "mine.py")
    assert "--classes" in run("scenario basic --world sim --seed 1").stderr


def test_failure_of_the_fuzzer_repeats_only_with_the_classes():
    write(NO_STORED_VOTE)
    failure = run(f"fuzz --seeds 1..5 --jobs 1 {MINE}")
    assert failure.exit_code == 1
    again = failure.stdout.rpartition("paxos-lab ")[2]
    assert json.loads(run(f"{again} --json").stdout)[0]["violations"][0]["rule"] == "R6"
    assert "--classes FILE" in refusal(again.replace(MINE, ""))


def test_seed_that_is_slow_for_lack_of_nacks_is_inconclusive(monkeypatch):
    monkeypatch.setattr("paxos.simulator.fuzz.LIVENESS_S", 1)
    write(*NO_NACKS)
    done = run(f"fuzz --seeds 1..10 --jobs 1 {MINE}")
    assert done.exit_code == 3
    assert "without a Nack" in done.stdout
    assert f"paxos-lab fuzz --seeds 1..10 {MINE}" in done.stdout
