"""The docs of the scenario format match the parser and the template."""

import re

import pytest
from ruamel.yaml import YAML

from orchestrator.cli.commands.new import TEMPLATE
from paxos.events.wording import unmet_text
from paxos.scenario import contents, model, parse
from paxos.scenario.field_tables import with_fields
from paxos.scenario.multi import fields as multi_fields
from paxos.scenario.steps import VERBS
from paxos.simulator.player import play
from tests.support.multi.transcripts import run_of, unmet
from tests.support.paths import ROOT

DOCUMENT = (ROOT / "docs/reference/scenario-format.md").read_text(encoding="utf-8")
HOW_TO = (ROOT / "docs/how-to/write-a-scenario.md").read_text(encoding="utf-8")


def example(heading: str) -> str:
    """Return the first YAML block after a heading of the guide."""
    return HOW_TO.split(f"# {heading}\n")[1].split("```yaml\n")[1].split("```")[0]


def test_every_step_and_failpoint_is_documented() -> None:
    for word in (*VERBS, "repeat", *model.FAILPOINTS):
        assert f"`{word}" in HOW_TO + DOCUMENT, word


def test_field_tables_are_up_to_date() -> None:
    """They are generated from the parser's own definitions."""
    is_fresh = with_fields(DOCUMENT) == DOCUMENT
    assert is_fresh, "run `make schema`"


def test_every_setting_is_explained_in_the_linked_section() -> None:
    page = (ROOT / "docs/reference/settings.md").read_text(encoding="utf-8")
    for title, module in (("Single-decree Paxos", contents), ("Multi-Paxos", multi_fields)):
        section = page.split(f"### {title}\n")[1].split("\n#")[0]
        for field in module.SETTINGS.fields:
            assert f"| `--{field.name.replace('_', '-')}` |" in section


def test_minimal_example_runs() -> None:
    data = YAML(typ="safe").load(example("Start with a minimal scenario"))
    assert list(data) == ["title", "steps"]
    assert play(parse("two", data), 5, seed=1).failure is None


@pytest.mark.parametrize("seed", range(5))
def test_partition_example_passes_with_the_checks_that_the_reader_appends(seed) -> None:
    headings = "Continue while a proposal waits", "Add expectations", "Require events in the log"
    scenario = parse("split", YAML(typ="safe").load("".join(map(example, headings))))
    assert scenario.expectations
    assert scenario.must_happen
    assert not unmet(play(scenario, 5, seed=seed).record)


def test_textbook_trace_passes_and_its_false_expectation_fails_as_shown() -> None:
    text = example("Type a textbook trace")
    assert not unmet(run_of(parse("trace", YAML(typ="safe").load(text))))
    changed = text.replace("- chosen: {value: pear}", "- chosen: {value: apple}")
    (finding,) = unmet(run_of(parse("trace", YAML(typ="safe").load(changed))))
    assert unmet_text(finding.expectation, finding.evidence) in HOW_TO


@pytest.mark.parametrize("seed", range(5))
def test_leader_example_kills_two_leaders(seed) -> None:
    scenario = parse("twice", YAML(typ="safe").load(example("Kill the leader")))
    run = run_of(scenario, seed=seed)
    assert not unmet(run)
    events = run.backend.events()
    leaders = [event["node"] for event in events.of("leader_elected")]
    assert [event["of"] for event in events.of("node_exited")] == leaders[:2]


@pytest.mark.parametrize("seed", range(3))
def test_wait_for_a_new_leader_ends_with_another_nodes_election(seed):
    (text,) = re.findall(r"### Waiting for a new leader.*?```yaml\n(.*?)```", DOCUMENT, re.DOTALL)
    data = YAML(typ="safe").load(text)
    assert run_of(parse("new", data), seed=seed).failure is None

    del data["steps"][-1]  # The run now ends with the wait.
    events = run_of(parse("new", data), seed=seed).backend.events()
    killed, successor = (event["node"] for event in events.of("leader_elected"))
    assert [event["of"] for event in events.of("node_exited")] == [killed] != [successor]


def test_show_example_matches_an_event_of_the_template() -> None:
    """A reader can append it to the template."""
    text = TEMPLATE.read_text("utf-8") + example("Keep an event in the output")
    scenario = parse("mine", YAML(typ="safe").load(text))
    (entry,) = scenario.show
    assert play(scenario, 5, seed=1).record.backend.events().find(entry)
