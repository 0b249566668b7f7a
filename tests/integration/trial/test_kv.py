"""`paxos-lab try --kv` on the example stores, and on programs that misbehave."""

import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import try_command
from orchestrator.trial import runner
from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.kv import part_run, parts, waits
from paxos.checker.registers import Result
from tests.support.skips import missing_tool
from tests.support.thorough import THOROUGH
from tests.support.trial.programs import EXAMPLES, HERE
from tests.support.trial.raft import MISTAKES
from tests.support.web.nodejs import node_path

EXAMPLE = [sys.executable, str(EXAMPLES / "lin_kv_node.py")]
FAULTY = [sys.executable, "-S", str(HERE / "faulty_store.py")]
RAFT = [sys.executable, "-S", str(HERE / "raft.py")]
MULTI_PAXOS = [sys.executable, "-S", str(HERE / "multi_paxos.py")]
PAXOS_LAB = [sys.executable, "-m", "orchestrator"]


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setenv("PIDS", str(tmp_path / "pids"))


@pytest.fixture
def _no_repeats(monkeypatch):
    """Run each episode once, with a generous time limit."""
    monkeypatch.setattr(runner.Trial, "has_time", lambda _: False)


@pytest.fixture
def _short_waits(monkeypatch):
    """Give up on a silent store soon, but let its nodes take their time to start."""
    monkeypatch.setattr(waits, "ANSWER_LIMIT_S", 2.0)


def _try(*words):
    return CliRunner().invoke(
        try_command, ["--kv", "--seed=1", *map(str, words)], catch_exceptions=False
    )


def _report(*words):
    return json.loads(_try("--json", *words).stdout)


def _outcomes(report):
    return {part["name"]: part["outcome"] for part in report["parts"]}


def _javascript(*words):
    return [node_path(), EXAMPLES / "lin_kv_node.js", *words]


def _patched_example(folder, patch):
    """Return the command for the example, with a statement that runs before it."""
    program = folder / "patched.py"
    program.write_text(
        f"import os, runpy, tempfile\n{patch}\nrunpy.run_path({EXAMPLE[1]!r}, run_name='__main__')"
    )
    return [sys.executable, program]


def _pids(folder):
    path = folder / "pids"
    return [int(word) for word in path.read_text().split()] if path.exists() else []


def _survivors(folder):
    def is_alive(pid):
        try:
            os.kill(pid, 0)
        except ProcessLookupError:
            return False
        return True

    assert _pids(folder)
    return list(filter(is_alive, _pids(folder)))


def _needs_strace():
    if not traced_power.works():
        missing_tool("needs strace")


@pytest.mark.usefixtures("_no_repeats")
def test_example_passes_every_part():
    _needs_strace()
    report = _report("--require=kv", "--", *EXAMPLE)
    assert _outcomes(report) == dict.fromkeys(parts.PLANS, "kept"), report
    assert report["exit_code"] == 0


@pytest.mark.usefixtures("_no_repeats")
def test_example_passes_on_five_nodes():
    part = "kv.partitions" if THOROUGH else "kv.quiet"
    report = _report("--nodes=5", f"--only={part}", "--", *EXAMPLE)
    assert report["exit_code"] == 0, report
    assert (Path(report["parts"][0]["run"]) / "n4.stderr").exists()


def test_stale_read_fails_with_a_short_story_and_a_history_that_fails_again(tmp_path):
    junit = tmp_path / "junit.xml"
    variant = [*EXAMPLE, "--variant", "leader-reads-alone"]
    report = _report("--only=kv.partitions", "--time=150", "--junit", junit, "--", *variant)
    [part] = report["parts"]
    assert (report["exit_code"], report["judged_as"]) == (1, "kv"), report
    assert any("cut off" in step for step in part["story"])
    assert len(part["story"]) <= 12
    assert ET.parse(junit).find("testcase/failure").get("type") == part["rule"]  # noqa: S314
    run = Path(part["run"])
    assert b"init_ok" in (run / "messages.log").read_bytes()
    again = subprocess.run(
        [*PAXOS_LAB, "check", run / "history.edn"], capture_output=True, text=True, check=False
    )
    assert again.returncode == 1
    assert part["rule"] in again.stdout


@pytest.mark.timeout(600)
@pytest.mark.thorough
@pytest.mark.parametrize("mistake", MISTAKES)
def test_raft_mistake_is_found_on_real_processes(mistake):
    words = ["--only=kv.elections", "--time=400", "--", *RAFT, "--mistake", mistake]
    [part] = _report(*words)["parts"]
    assert part["outcome"] == "broken", part
    assert len(part["story"]) <= 12


@pytest.mark.timeout(300)
@pytest.mark.thorough
def test_mistake_that_needs_a_leaders_unsynced_vote_is_found_on_real_processes():
    _needs_strace()
    words = ["--only=kv.power", "--time=200", "--", *MULTI_PAXOS, "--mistake", "reuses-ballot"]
    [part] = _report(*words)["parts"]
    assert part["outcome"] == "broken", part


@pytest.mark.parametrize("has_disk", [False, True])
def test_crash_after_a_restart_has_a_hint_only_without_a_disk(has_disk, tmp_path):
    elsewhere = "" if has_disk else "; open('empty', 'w'); os.chdir(tempfile.mkdtemp())"
    program = _patched_example(tmp_path, f"os.mkdir('started'){elsewhere}")
    report = _report("--only=kv.kills", "--", *program)
    assert report["exit_code"] == 2, report
    assert ("--no-restarts" in report["parts"][0]["hint"]) == (not has_disk)


def test_store_that_never_syncs_survives_kills_but_not_power_loss(tmp_path):
    _needs_strace()
    # It syncs while it formats its disk, because it could not restart otherwise.
    patch = (
        "import paxos.storage as storage; real = storage.open_storage\n"
        "def opened(*given, **named):\n"
        "    found = real(*given, **named); os.fsync = os.fdatasync = lambda _: None\n"
        "    return found\n"
        "storage.open_storage = opened"
    )
    report = _report("--only=kv.kills", "--only=kv.power", "--", *_patched_example(tmp_path, patch))
    assert _outcomes(report) == {"kv.kills": "kept", "kv.power": "broken"}, report
    assert "Unsynced" in report["parts"][1]["hint"]


@pytest.mark.thorough
def test_store_that_forgets_its_disk_fails_with_a_hint_at_no_restarts(tmp_path):
    program = _patched_example(tmp_path, "os.chdir(tempfile.mkdtemp())")
    report = _report("--only=kv.kills", "--time=150", "--", *program)
    assert report["exit_code"] == 1, report
    assert "--no-restarts" in report["parts"][0]["hint"]


@pytest.mark.usefixtures("_no_repeats")
def test_javascript_store_passes_without_faults_and_restarts():
    only = ["--only=kv.quiet", "--only=kv.kills", "--only=kv.power"]
    report = _report("--no-restarts", *only, "--", *_javascript())
    assert list(_outcomes(report).values()) == ["kept", "not judged", "not judged"]
    assert (report["exit_code"], report["restarts"]) == (0, False)


def test_javascript_store_with_local_reads_fails():
    # With this seed, the first nodes to be cut off are backups, so the primary goes on writing.
    # Without --time the part has two seconds, and a busy machine needs half of them for the start.
    report = _report("--only=kv.random", "--time=30", "--", *_javascript("--local-reads"))
    assert report["exit_code"] == 1, report


@pytest.mark.usefixtures("_no_repeats")
def test_store_that_is_silent_during_a_partition_does_not_pass(monkeypatch):
    monkeypatch.setattr(waits, "ANSWER_LIMIT_S", 5.0)
    report = _report("--only=kv.quiet", "--only=kv.partitions", "--", *_javascript())
    assert _outcomes(report) == {"kv.quiet": "kept", "kv.partitions": "not judged"}
    assert report["exit_code"] == 3


@pytest.mark.usefixtures("_no_repeats")
def test_search_at_its_limit_is_not_checked(monkeypatch):
    monkeypatch.setattr(part_run, "check_history", lambda _: Result(unchecked_keys=(1,)))
    report = _report("--only=kv.quiet", "--", *_javascript())
    assert report["exit_code"] == 3
    assert "limit" in report["parts"][0]["detail"]


def test_power_loss_is_not_checked_without_strace(monkeypatch):
    monkeypatch.setenv("PATH", "/nowhere")
    [part] = _report("--only=kv.power", "--", *EXAMPLE)["parts"]
    assert part["outcome"] == "not judged"
    assert "strace" in part["detail"]


@pytest.mark.parametrize(
    ("how", "words"),
    [
        ("crashes", "ended with exit code 1"),
        ("logs-to-stdout", "not JSON: `?[31mgot a request`"),
        ("unknown-dest", '"dest": "node0"'),
        ("floods-one-line", "without a line break"),
        ("floods-blank-lines", "floods its output"),
        ("floods-replies", "floods its output"),
        ("calls-service", "built-in lin-kv service"),
        ("starts-full", "before anything was written"),
    ],
)
def test_program_that_breaks_the_protocol_is_an_error(how, words, tmp_path):
    report = _report("--", *FAULTY, how)
    first = report["parts"][0]
    assert report["exit_code"] == 2, report
    assert words in first["sentence"]
    assert not _survivors(tmp_path)
    if how == "crashes":
        assert "out of cheese" in first["output"]
        assert any("cheese" in path.read_text() for path in Path(first["run"]).glob("*.stderr"))


@pytest.mark.usefixtures("_short_waits")
@pytest.mark.parametrize(
    ("how", "words"),
    [
        ("stops-reading", "has not read its stdin for"),
        ("floods-peers", "has not read its stdin for"),
        ("refuses", "no leader"),
    ],
)
def test_program_that_serves_nothing_is_not_checked(how, words, tmp_path):
    report = _report("--", *FAULTY, how)
    assert set(_outcomes(report).values()) == {"not judged"}
    assert report["exit_code"] == 3
    first = report["parts"][0]
    assert words in " ".join(first["story"])
    assert [step[:2] for step in first["story"][:3]] == ["n0", "n1", "n2"]
    assert Path(first["page"]).exists()
    assert ("n2: thread 'main' panicked" in first["output"]) == (how == "refuses")
    assert not _survivors(tmp_path)


@pytest.mark.usefixtures("_no_repeats")
def test_node_that_waits_for_its_peers_before_it_answers_init_passes():
    assert _report("--only=kv.quiet", "--", *FAULTY, "greets")["exit_code"] == 0


def test_program_that_never_reads_is_not_checked_within_the_time_limit():
    report = _report("--time=1", "--only=kv.quiet", "--", *FAULTY, "never-reads")
    assert report["exit_code"] == 3
    assert "has not read its stdin" in report["parts"][0]["story"][0]


def test_program_that_reads_init_but_does_not_answer_gets_advice_to_flush(monkeypatch):
    monkeypatch.setattr(waits, "START_LIMIT_S", 3.0)
    report = _report("--only=kv.quiet", "--", "sh", "-c", "read line; sleep 600")
    assert report["exit_code"] == 3
    assert "flush" in report["parts"][0]["story"][0]


@pytest.mark.cold
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM], ids=["Ctrl-C", "SIGTERM"])
def test_no_process_outlives_an_interrupted_command(number, tmp_path):
    argv = [*PAXOS_LAB, "try", "--kv", "--", *FAULTY, "refuses"]
    with subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as command:
        while len(_pids(tmp_path)) < 6 and command.poll() is None:
            time.sleep(0.02)
        command.send_signal(number)
        assert b"Traceback" not in command.communicate()[1]
    assert command.returncode == 130
    assert not _survivors(tmp_path)


@pytest.mark.parametrize(
    "words", [["--nodes=5", "--", "true"], ["--kv"], ["--kv", "--image=x", "--", "true"]], ids=str
)
def test_options_that_do_not_fit_together_are_usage_errors(words):
    done = CliRunner().invoke(try_command, words)
    assert done.exit_code == 2
    assert "--kv" in done.output


@pytest.mark.parametrize("part", ["kv", "kv.kills", "kv.power"])
def test_required_part_that_no_restarts_skips_is_refused_before_any_node_starts(part, tmp_path):
    done = _try("--no-restarts", "--require", part, "--", *FAULTY, "crashes")
    assert done.exit_code == 2
    assert not list(tmp_path.iterdir())
