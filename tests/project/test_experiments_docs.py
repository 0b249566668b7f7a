"""docs/tutorial/experiments.md matches the shipped scenarios."""

import re
from dataclasses import replace

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.scenarios.catalog import BROKEN, FOLDER, broken_names, scenario_names
from orchestrator.scenarios.reading import read_scenario
from orchestrator.verification.implementations import implementation_of
from paxos.checker import check_lines
from paxos.simulator.player import play
from paxos.variants import VARIANTS
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH

DOCUMENT = (ROOT / "docs/tutorial/experiments.md").read_text(encoding="utf-8")

INSIGHTS = (
    "Two phases",
    "Only one value can ever be chosen",
    "A chosen value binds every later proposal",
    "Majorities intersect, and N ≥ 2F + 1",
    "A minority cannot decide, and loses nothing",
    "Persist before you reply",
    "Ballots must be unique and increasing",
    "The ballot scheme affects liveness",
    "Timeouts, retries, back-off",
    "Graceful degradation",
)


def section(heading: str) -> str:
    """Return the section whose heading starts with the given text."""
    match = re.search(rf"^### {re.escape(heading)}.*?(?=^##)", DOCUMENT, re.MULTILINE | re.DOTALL)
    assert match is not None, f"no section begins with {heading!r}"
    return match[0]


@pytest.mark.parametrize("insight", INSIGHTS)
def test_every_insight_is_an_experiment(insight: str) -> None:
    text = section(insight)
    for word in ("*Predict*", "*Run*", "*See*"):
        assert word in text
    run = re.findall(r"`make scenario-([a-z-]+)`", text)
    assert run
    assert set(run) <= set(scenario_names())


def test_every_scenario_appears_in_an_experiment() -> None:
    run = set(re.findall(r"`make scenario-([a-z-]+)`", DOCUMENT))
    assert run == set(scenario_names())


@pytest.fixture(scope="module")
def listing() -> str:
    """The output of the command to which the page refers for all scenarios."""
    assert "paxos-lab list --all" in DOCUMENT
    return CliRunner().invoke(app, ["list", "--all"]).output


@pytest.mark.parametrize("name", scenario_names())
def test_every_scenario_is_listed_with_its_title(name: str, listing: str) -> None:
    title = read_scenario(FOLDER / f"{name}.yaml").title
    assert f" {name} {title} " in f" {' '.join(listing.split())} "


@pytest.mark.parametrize(
    ("name", "variant"),
    [
        (name, variant)
        for name in scenario_names()
        for variant in read_scenario(FOLDER / f"{name}.yaml").broken_by
    ],
)
def test_each_broken_by_variant_violates_its_rule(name: str, variant: str) -> None:
    """The first violation is of the variant's own rule."""
    scenario = replace(read_scenario(FOLDER / f"{name}.yaml"), variant=variant)
    for seed in (1, 2) if THOROUGH else (1,):
        played = play(scenario, scenario.node_counts[0], seed, implementation_of(variant))
        violations = check_lines(played.events).violations
        assert [broken.rule for broken in violations[:1]] == [VARIANTS[variant].violates]


@pytest.mark.parametrize("name", broken_names())
def test_every_broken_scenario_is_named_with_its_rule(name: str, listing: str) -> None:
    """A reader must be able to look up the scenarios that violate a rule."""
    rule = read_scenario(BROKEN / f"{name}.yaml").breaks
    listed = re.search(rf"^{name} +(R[1-7]) ", listing, re.MULTILINE)
    assert listed is not None
    assert listed[1] == rule
