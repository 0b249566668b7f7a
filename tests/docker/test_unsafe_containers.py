"""Unsafe containers reach a violation by manual delivery, and are removed afterwards."""

import contextlib
from collections.abc import Iterator

import pytest

from orchestrator.backends.docker.engine import (
    containers_of,
    layout_for,
    layouts_of,
    networks_of,
    volumes_of,
)
from orchestrator.backends.docker.provision import start_temporary
from orchestrator.backends.spec import ClusterSpec, DiskUse, VariantCode
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.catalog import BROKEN
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.checker import VIOLATED
from tests.support.docker_lab import Lab, lab_of
from tests.support.expected_state import UNNOTICED_CHOICE
from tests.support.terminal import Terminal, play_manually, stage_two_ballots
from tests.support.thorough import THOROUGH

pytestmark = pytest.mark.timeout(600)


def spec_with(variant):
    return ClusterSpec("docker", 3, code=VariantCode(variant), disks=DiskUse.TEMPORARY)


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """A lab for three nodes, without a cluster."""
    with lab_of(3, tmp_path_factory.mktemp("home")) as new_lab:
        yield new_lab


def left_behind(lab: Lab) -> list[str]:
    layout = layouts_of(3)[1]
    return [
        *containers_of(lab.api, layout),
        *networks_of(lab.api, layout),
        *volumes_of(lab.api, layout),
    ]


@pytest.mark.parametrize(
    ("name", "rules"),
    [
        ("reply-before-write-by-hand", {"R2", "R6", "R7", "agreement"}),
        ("number-reused-by-hand", {"R3", "agreement"}),
        ("ignore-accepted-by-hand", {"R4", "R7", "agreement"}),
        ("ignore-accepted-shortest", {"R4"}),
    ][: None if THOROUGH else 1],
)
def test_manual_delivery_on_containers_reaches_the_violation(
    lab: Lab, name: str, rules: set[str]
) -> None:
    scenario = read_scenario(BROKEN / f"{name}.yaml")
    with contextlib.closing(Session(LabPaths(lab.home), silent=True)) as session:
        result = session.run_and_print(plan_run(scenario, "docker", 3))
        assert len(containers_of(lab.api, layouts_of(3)[1])) == 4
    assert result.verdict.verdict == VIOLATED
    assert result.first_broken == scenario.breaks
    assert {violation.rule for violation in result.verdict.violations} == rules
    assert not result.unmet, [finding.expectation for finding in result.unmet]
    assert left_behind(lab) == []


@pytest.mark.thorough
def test_expected_state_on_containers_is_the_state_after_the_last_step(lab: Lab) -> None:
    with contextlib.closing(Session(LabPaths(lab.home), silent=True)) as session:
        result = session.run_and_print(plan_run(UNNOTICED_CHOICE.scenario, "docker", 3))
    UNNOTICED_CHOICE.assert_results(result)
    assert left_behind(lab) == []


def test_cluster_that_fails_to_start_is_removed(lab: Lab) -> None:
    with pytest.raises(LabError, match="unknown variant"):
        start_temporary(LabPaths(lab.home), spec_with("no-such-variant"), print)
    assert left_behind(lab) == []


def test_unsafe_cluster_shares_no_name_address_or_port_with_the_normal_one(lab: Lab) -> None:
    """Both must be able to run at the same time."""
    safe, unsafe = lab.layout, layout_for(spec_with("small-quorum"))
    assert safe.project != unsafe.project
    assert not unsafe.project.startswith(safe.project)
    networks = [safe.control_subnet, *(link.subnet for link in safe.link_networks)]
    others = [unsafe.control_subnet, *(link.subnet for link in unsafe.link_networks)]
    assert not any(network.overlaps(other) for network in networks for other in others)
    assert safe.control_port(1) != unsafe.control_port(1)


def test_terminal_delivers_messages_between_containers(lab: Lab) -> None:
    terminal = Terminal(lab.home, lab.layout.settings.port_base, has_engine=True)
    terminal.done("up --manual --nodes 3")
    try:
        play_manually(terminal)
    finally:
        lab.run("down", "--nodes", "3")
    assert left_behind(lab) == []


@pytest.mark.thorough
def test_volumes_keep_what_a_manual_scenario_has_staged(lab: Lab) -> None:
    terminal = Terminal(lab.home, lab.layout.settings.port_base, has_engine=True)
    terminal.done("up --manual --nodes 3")
    try:
        stage_two_ballots(terminal)
        file = lab.home / "question.yaml"
        terminal.done(f"reach 1:x 3:x 4:y --save '{file}'")
        terminal.done(f"scenario '{file}'")
        (instance,) = terminal.json("state --last 1")["instances"]
        accepted = [node["disk"]["accepted"] for node in instance["nodes"].values()]
        table = [(vote["ballot"].partition(".")[0], vote["value"]) for vote in accepted]
        assert table == [("1", "x"), ("3", "x"), ("4", "y")]
    finally:
        lab.run("down", "--nodes", "3")
    assert left_behind(lab) == []
