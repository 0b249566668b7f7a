"""The two call paths on the architecture page match the code."""

import inspect
import pkgutil
import re
from pathlib import Path
from unittest import mock

import pytest
from click.testing import CliRunner

from orchestrator.backends.docker.engine import layout_of
from orchestrator.backends.docker.partitions import DockerLinkNetworks
from orchestrator.cli.main import app
from orchestrator.harness.network_faults import NetworkFaults
from paxos.runner.errors import StepFailed
from tests.support.paths import ROOT


def documented_steps(subject):
    """Return the file and the function of each row in the table of a path."""
    page = (ROOT / "docs/internals/architecture.md").read_text(encoding="utf-8")
    section = page.split(f"\n## The path of a {subject}\n")[1].split("\n## ")[0]
    rows = [line.split("|") for line in section.splitlines() if re.match(r"\| \d", line)]
    return [(row[2].strip(" `"), row[3].strip(" `")) for row in rows]


def location(code):
    return Path(code.co_filename).relative_to(ROOT).as_posix(), code.co_qualname


@pytest.mark.parametrize("subject", ["partition", "Prepare"])
def test_every_function_of_a_path_is_defined_in_its_file(subject):
    steps = documented_steps(subject)
    assert steps
    for file, name in steps:
        module = file.removesuffix(".py").replace("/", ".")
        function = inspect.unwrap(pkgutil.resolve_name(f"{module}:{name}"))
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
    assert stack[first_step:] == documented_steps("partition")
    callers = {(file, name.split(".")[0]) for file, name in stack[:first_step]}
    assert callers >= {
        ("orchestrator/harness/session.py", "Session"),
        ("orchestrator/harness/runner.py", "Runner"),
        ("paxos/runner/run.py", "Player"),
        ("paxos/runner/step_executor.py", "StepExecutor"),
    }
