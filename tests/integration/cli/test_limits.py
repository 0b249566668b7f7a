"""Oversized input is refused with a clear error, and large legitimate input still opens."""

import gzip
import json
import os
import resource
import subprocess
import sys

import pytest

from orchestrator.live.scenario_export import as_yaml
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from paxos import limits
from paxos.checker import LogFormatError, check_path, whole_events
from paxos.sandbox.api import answer
from tests.support.thorough import THOROUGH, if_thorough

RAISE = "set PAXOS_LAB_LIMIT_FACTOR=10"
STEPS = "title: t\nsteps:\n"
RECIPE = {"v": 1, "seed": 1, "nodes": 3, "commands": []}
PROPOSE = {"after": 0, "do": {"propose": {"at": "n1", "value": "apple"}}}
LOG = answer(json.dumps({"do": "run", "recipe": {**RECIPE, "commands": [PROPOSE]}}), {})[1]
EVENT = LOG.splitlines(keepends=True)[0]


def cap():
    """Limit memory, and CPU time generously: without a limit, these inputs take minutes."""
    if sys.platform == "linux":
        resource.setrlimit(resource.RLIMIT_AS, (1 << 30, 1 << 30))
    resource.setrlimit(resource.RLIMIT_CPU, (20, 20))


def refusal(folder, *arguments):
    """Run a command that must refuse its input, and return the error."""
    done = subprocess.run(
        [sys.executable, "-m", "orchestrator", *arguments],
        cwd=folder,
        env={**os.environ, "PAXOS_LAB_HOME": str(folder)},
        preexec_fn=cap,
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == 2, done.stderr[-500:]
    assert done.stderr.startswith("error: ")
    assert len(done.stderr) < 120_000
    return done.stderr


def anchors(first, again):
    """Return nine anchors, each of which holds ten aliases of the one before."""
    rows = [f"a{n}: &a{n} " + again % ",".join([f"*a{n - 1}"] * 10) for n in range(1, 9)]
    return "\n".join([f"a0: &a0 {first}", *rows])


def repeated(word, levels, inner):
    """Return a scenario of nested `repeat` steps, 1,000 times each."""
    for _ in range(levels):
        inner = f"{{{word}: {{times: 1000, steps: [{inner}]}}}}"
    return f"{STEPS}- {inner}"


SCENARIOS = {
    "anchors": (lambda: anchors("[x,x,x,x,x,x,x,x,x,x]", "[%s]"), f"aliases, or, to raise the limit, {RAISE}"),
    "merge keys": (lambda: anchors("{x: y}", "{<<: [%s]}"), "aliases expand to more than"),
    "long alias": (lambda: f"a: &a {'x' * 100_000}\nb: [{'*a,' * 1000}]", "s.yaml:2: aliases expand"),
    "bytes": (lambda: "title: " + "x" * 22_000_000, f"larger than 16 MB; to raise the limit, {RAISE}"),
    "long line": (lambda: "x" * 15_000_000, "s.yaml:1: the line has more than 1,000,000"),
    "lines": (lambda: STEPS + "- kill: n1\n" * 200_000, "more than 300,000 lines"),
    "json": (lambda: json.dumps({"steps": [0] * 1_000_000}), "more than 300,000 lines"),
    "brackets": (lambda: "[" * 5000, "s.yaml:1: the YAML is nested too deeply"),
    "dashes": (lambda: "\n" + "- " * 5000, "s.yaml:2: the YAML is nested too deeply"),
    "repeat": (lambda: repeated("repeat", 3, "{kill: n1}"), "s.yaml:3: steps[0]: the scenario has more than 100,000 steps"),
    "misspelt repeat": (lambda: repeated("repaet", 3, "{kill: n1}"), "100,000 steps"),
    "empty repeat": (lambda: repeated("repeat", 4, ""), "100,000 steps"),
    "mistakes": (lambda: STEPS + "- kil: n1\n" * 2000, "stopped after 100 mistakes"),
    "long mistake": (lambda: STEPS + "- kill: " + "x" * 200_000, "[...]"),
    "number": (lambda: f"{STEPS}- kill: n1\nnodes: 0x{'f' * 9000}", "must be a whole number"),
}  # fmt: skip


@pytest.mark.parametrize("name", SCENARIOS)
def test_oversized_scenario_is_refused(tmp_path, name):
    make, expected = SCENARIOS[name]
    (tmp_path / "s.yaml").write_text(make())
    assert expected in refusal(tmp_path, "scenario", "s.yaml", "--world", "sim")


def test_aliases_in_an_event_pattern_on_the_command_line_are_limited(tmp_path):
    """The fields of a pattern are parsed as YAML too."""
    pattern = "node=" + anchors("[x]", "[%s]")
    assert "aliases expand" in refusal(tmp_path, "wait", "value_learned", pattern)


def test_scenario_with_aliases_and_many_unquoted_numbers_opens(tmp_path):
    """Unquoted numbers are reread as strings, so they do not count as mistakes."""
    rows = "".join(f"- propose: {{at: *at, value: {n}}}\n" for n in range(150))
    (tmp_path / "s.yaml").write_text(f"{STEPS}- kill: &at n1\n{rows}")
    assert read_scenario(tmp_path / "s.yaml").steps[-1].action.value == "149"


def test_export_of_a_long_live_run_opens(tmp_path):
    names = [f"i{n}" for n in range(3000 if THOROUGH else 300)]
    steps = [{"propose": {"at": "n1", "value": "v", "instance": n, "name": n}} for n in names]
    steps.append({"propose": {"at": "n1", "value": "[\x01," * 21_845}})
    (tmp_path / "s.yaml").write_text(as_yaml({"title": "t", "instances": names, "steps": steps}))
    assert len(read_scenario(tmp_path / "s.yaml").steps) == len(names) + 1


def test_setting_raises_the_limits(tmp_path, monkeypatch):
    (tmp_path / "s.yaml").write_text(f"{STEPS}- kill: n1" + "\n" * 310_000)
    (tmp_path / "log").write_bytes(LOG + b"\n" * 110_000)
    with pytest.raises(LabError, match=RAISE):
        read_scenario(tmp_path / "s.yaml")
    with pytest.raises(LogFormatError, match=RAISE):
        check_path(tmp_path / "log")
    monkeypatch.setenv("PAXOS_LAB_LIMIT_FACTOR", "10")
    assert len(read_scenario(tmp_path / "s.yaml").steps) == 1
    assert check_path(tmp_path / "log").verdict == "ok"


LINES = {
    "blank lines": (lambda: b"\n" * 1_000_000, "more than 100,000 lines are blank"),
    "spaces": (lambda: (b" " * 1_000_000 + b"\n") * 40, "32 MB of lines are blank"),
    "long line": (lambda: b'{"v":[' + b"{}," * 20_000_000 + b"0]}\n", "longer than 32 MB"),
    "entries": (lambda: b'{"v":[' + b"{}," * 10_000_000 + b"0]}\n", "2,000,000 entries"),
    "strings": (lambda: b'{"v":[' + b'",",' * 8_000_000 + b"0]}\n", "2,000,000 entries"),
    "nesting": (lambda: b'{"v":' + b"[" * 300 + b"]" * 300 + b"}\n", "nested too deeply"),
}
LOGS = {
    **{name: (lambda make=make: LOG + make(), said) for name, (make, said) in LINES.items()},
    "gzip of line feeds": (lambda: gzip.compress(b"\n" * 10_000_000) * 1000, "are blank"),
    "gzip of one event": (lambda: gzip.compress(EVENT * 50_000) * 100, "150 times its size"),
    "padding": (lambda: b" " * 1_000_000 + b"x{\n", "is not a log"),
}


@pytest.mark.parametrize("name", LOGS)
def test_oversized_log_is_refused(tmp_path, name):
    make, expected = LOGS[name]
    (tmp_path / "log.jsonl").write_bytes(make())
    # Both commands use the same reader, so the short list runs `whatif` only once.
    commands = [["check", "log.jsonl"], ["whatif", "log.jsonl", "--at", "n1/1/1"]]
    for command in commands if THOROUGH or name == "long line" else commands[:1]:
        error = refusal(tmp_path, *command)
        assert "log.jsonl" in error
        assert expected in error


@pytest.mark.parametrize("name", LINES if THOROUGH else ["blank lines", "long line", "nesting"])
def test_sandbox_applies_the_limits_on_lines(name):
    """The web server has this reader of its own."""
    make, expected = LINES[name]
    data = LOG + make()
    reply, _ = answer(json.dumps({"do": "judge", "jsonl": data.decode()}), {})
    assert expected in json.loads(reply)["error"]


def test_sandbox_refuses_a_huge_recipe_before_parsing_it():
    """Parsing would take many times the memory of the text."""
    reply, _ = answer('{"do":"run","recipe":[' + "0," * 3_000_000 + "0]}", {})
    assert "2,000,000 entries" in json.loads(reply)["error"]


@pytest.mark.parametrize("name", ["long line", "nesting", *if_thorough("entries")])
def test_oversized_run_description_is_refused(tmp_path, name):
    make, expected = LINES[name]
    (tmp_path / "events.jsonl").write_bytes(LOG)
    (tmp_path / "run.json").write_bytes(make())
    for command in (["check", "."], ["whatif", ".", "--at", "n1/1/1"]):
        error = refusal(tmp_path, *command)
        assert "run.json is not a valid run description" in error
        assert expected.replace("longer", "larger") in error


def test_run_description_with_too_many_members_is_refused(tmp_path):
    """The checker does work for each member, even for one without a log."""
    (tmp_path / "events.jsonl").write_bytes(LOG)
    (tmp_path / "run.json").write_text(json.dumps({"members": [f"n{n}" for n in range(1, 1002)]}))
    with pytest.raises(LogFormatError, match="1,001 members"):
        check_path(tmp_path)


def test_too_many_files_and_too_large_a_file_are_refused(tmp_path):
    for number in range(1001):
        (tmp_path / f"{number}.jsonl").touch()
    assert "1,001 log files" in refusal(tmp_path, "check", ".")
    os.truncate(tmp_path / "0.jsonl", 9 << 30)  # A sparse file takes no space.
    assert "larger than 8 GB" in refusal(tmp_path, "check", "0.jsonl")


def test_long_values_with_escapes_and_brackets_open(tmp_path):
    """Brackets, commas and escaped quotes inside strings are not structure."""
    event = next(line for line in map(json.loads, LOG.splitlines()) if "after" in line)
    values = [sign * 65_536 for sign in '\x01"\\[{,'] * 4
    event["before"] = event["after"] = {"proposer": {"values": values}}
    (tmp_path / "log").write_text(json.dumps(event) + "\n")
    assert list(whole_events([tmp_path / "log"])) == [event]


def test_double_spaced_log_of_any_length_opens(tmp_path, monkeypatch):
    """Each event allows one more blank line."""
    monkeypatch.setattr(limits, "SKIPPED_LINES", 2)
    (tmp_path / "log").write_bytes(gzip.compress(LOG.replace(b"\n", b"\r\n\r\n")))
    assert check_path(tmp_path / "log").verdict == "ok"
