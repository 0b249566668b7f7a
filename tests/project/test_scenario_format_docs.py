"""The docs of the scenario format match the parser and the template."""

import re

from orchestrator.cli.commands.new import TEMPLATE
from paxos.scenario import model
from paxos.scenario.field_tables import with_fields
from paxos.scenario.steps import VERBS
from tests.support.paths import ROOT

DOCUMENT = (ROOT / "docs/reference/scenario-format.md").read_text(encoding="utf-8")
HOW_TO = (ROOT / "docs/how-to/write-a-scenario.md").read_text(encoding="utf-8")


def test_every_verb_and_failpoint_is_explained() -> None:
    """The reference of the file format leaves none out."""
    for word in (*VERBS, "repeat", *model.FAILPOINTS):
        assert f"`{word}" in HOW_TO + DOCUMENT, word


def test_the_tables_of_fields_are_fresh() -> None:
    """They are made of what the reader reads by."""
    is_fresh = with_fields(DOCUMENT) == DOCUMENT
    assert is_fresh, "run `make schema`"


def test_the_example_is_what_new_writes() -> None:
    """And that is run in ``test_own_scenario``."""
    assert re.findall(r"```yaml\n(.*?)```", HOW_TO, re.DOTALL) == [TEMPLATE.read_text("utf-8")]
