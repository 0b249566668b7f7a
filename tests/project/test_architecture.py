"""The call paths on the architecture page match the code, and its borders hold at run time."""

import inspect
import json
import os
import pkgutil
import re
import subprocess
import sys
from pathlib import Path
from unittest import mock

import pytest
from click import Command
from click.testing import CliRunner

from orchestrator.backends.docker.engine import layout_of
from orchestrator.backends.docker.partitions import DockerLinkNetworks
from orchestrator.cli.main import app
from orchestrator.harness.network_faults import NetworkFaults
from paxos.runner.errors import StepFailed
from tests.support.paths import ROOT
from tests.support.terminal import terminal_in


def documented_steps(subject):
    """Return the file and the function of each row in the table of a path."""
    page = (ROOT / "docs/internals/architecture.md").read_text(encoding="utf-8")
    section = re.split(f"\n### The path of (?:a )?{subject}\n", page)[1].split("\n##")[0]
    rows = [line.split("|") for line in section.splitlines() if re.match(r"\| \d", line)]
    return [(row[2].strip(" `"), row[3].strip(" `")) for row in rows]


def location(code):
    return Path(code.co_filename).relative_to(ROOT).as_posix(), code.co_qualname


@pytest.mark.parametrize("subject", ["`make up`", "partition", "Prepare"])
def test_every_function_of_a_path_is_defined_in_its_file(subject):
    steps = documented_steps(subject)
    assert steps
    for file, name in steps:
        module = file.removesuffix(".py").replace("/", ".")
        defined = pkgutil.resolve_name(f"{module}:{name}")
        function = inspect.unwrap(defined.callback if isinstance(defined, Command) else defined)
        assert location(function.__code__) == (file, name)


def test_the_path_of_a_partition_is_the_stack_at_the_docker_call(tmp_path, monkeypatch):
    """Local processes stand in for the containers, and a mock for the Docker SDK."""
    stack = []

    def record_stack(_container, _network):
        stack.extend(
            location(call.frame.f_code)
            for call in reversed(inspect.stack(context=0))
            if call.frame.f_globals["__name__"].startswith(("orchestrator.", "paxos."))
        )
        raise StepFailed("the test needs no further step")

    api = mock.Mock(disconnect_container_from_network=record_stack)
    api.inspect_network.return_value = {"IPAM": {"Config": [{"Subnet": "192.0.2.0/29"}]}}
    cut = NetworkFaults.cut

    def cut_with_docker(network, name, pairs):
        with mock.patch.object(
            network._cluster, "link_networks", DockerLinkNetworks(api, layout_of(5), ())
        ):
            # Several links would be cut on other threads, whose stacks lack the callers.
            cut(network, name, pairs[:1])

    monkeypatch.setattr(NetworkFaults, "cut", cut_with_docker)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    result = CliRunner().invoke(app, ["scenario", "partition", "--world", "local"])
    assert stack, result.output

    first_step = stack.index(("paxos/runner/faults.py", "Faults.cut"))
    steps = documented_steps("partition")
    assert stack[first_step:] == steps[steps.index(stack[first_step]) : steps.index(stack[-1]) + 1]
    callers = {(file, name.split(".")[0]) for file, name in stack[:first_step]}
    assert callers >= {
        ("orchestrator/harness/session.py", "Session"),
        ("orchestrator/harness/runner.py", "Runner"),
        ("paxos/runner/run.py", "Player"),
        ("paxos/runner/step_executor.py", "StepExecutor"),
    }


_TRACED_RUN = """
import json, sys

names = set(sys.argv[2:])
calls = []

def note_first_call(code, _offset):
    if code.co_qualname in names:
        calls.append((code.co_filename, code.co_qualname))
    return sys.monitoring.DISABLE

sys.monitoring.use_tool_id(sys.monitoring.PROFILER_ID, "path")
sys.monitoring.register_callback(
    sys.monitoring.PROFILER_ID, sys.monitoring.events.PY_START, note_first_call
)
sys.monitoring.set_events(sys.monitoring.PROFILER_ID, sys.monitoring.events.PY_START)
from orchestrator.__main__ import main
try:
    main(["scenario", "partition", "--world", "local"])
finally:
    with open(sys.argv[1], "w") as file:
        json.dump(calls, file)
"""


def test_a_run_on_local_processes_takes_the_path_of_a_partition_in_order(tmp_path):
    """It skips the steps that only containers take. ``at_once`` also has earlier callers."""
    steps = [
        (file, name)
        for file, name in documented_steps("partition")
        if not file.startswith("orchestrator/backends/") and name != "at_once"
    ]
    trace = tmp_path / "calls.json"
    subprocess.run(
        [sys.executable, "-c", _TRACED_RUN, trace, *(name for _, name in steps)],
        cwd=ROOT,
        env={**os.environ, "PAXOS_LAB_HOME": str(tmp_path)},
        check=True,
    )
    calls = [(os.path.relpath(file, ROOT), name) for file, name in json.loads(trace.read_bytes())]
    assert [call for call in calls if call in steps] == steps


_COURSE_AND_BUG_FINDERS = re.compile(
    r"paxos\.(grading|sandbox|simulator|explorer|whatif|reach|variants|variant_lookup)\b"
    r"|orchestrator\.(course|trial|verification|benchmarks)\b"
    r"|orchestrator\.cli\.commands\.(trial|grade|site|explore|fuzz|variants|whatif|reach|bench)"
)

_LISTED_MODULES = """
import json, sys
from orchestrator.__main__ import main
try:
    main(sys.argv[2:])
finally:
    with open(sys.argv[1], "w") as file:
        json.dump(list(sys.modules), file)
"""


def modules_loaded_by(words, terminal):
    listing = terminal.home / "modules.json"
    command = [sys.executable, "-c", _LISTED_MODULES, listing, *words.split()]
    subprocess.run(command, cwd=ROOT, env=terminal.environment, check=True)
    return set(filter(_COURSE_AND_BUG_FINDERS.match, json.loads(listing.read_bytes())))


def test_main_commands_load_nothing_of_the_course_or_the_bug_finders(tmp_path):
    """The import contracts allow the command line those imports, so only a run can show this."""
    with terminal_in(tmp_path) as terminal:
        for words in ("scenario partition", "up --nodes 3", "state"):
            assert modules_loaded_by(f"{words} --world local", terminal) == set(), words
        assert "orchestrator.verification" in modules_loaded_by("explore --help", terminal)
