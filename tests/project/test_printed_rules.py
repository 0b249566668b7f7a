"""The printed rules forbid every broken variant, and the web UI has the same texts as the docs."""

import pytest

from orchestrator.course.assets.docs import generated_files, table_rows
from paxos.variants import VARIANTS
from paxos.variants.clauses import CLAUSES, RULES
from paxos.variants.multi import VARIANTS as MULTI_VARIANTS
from tests.support.paths import ROOT

STORE_VARIANTS = {
    "no-sessions",
    "snapshot-without-sessions",
    "mark-covers-lost-vote",
    "expire-without-log",
    "expire-ignores-renewal",
    "watch-skips-gap",
    "edited-lists",
    "counts-once-accepted",
    "removed-node-votes",
    "snapshot-without-voters",
}
"""These break the store, a change of voters or an optimisation. The panel lacks their rules."""


def test_generated_files_are_up_to_date():
    for path, text in generated_files(ROOT).items():
        assert path.read_text("utf-8") == text, "run `make web-texts`"


def test_every_clause_belongs_to_a_variant():
    assert CLAUSES.keys() <= {*VARIANTS, *MULTI_VARIANTS}


@pytest.mark.parametrize("name", [*VARIANTS, *MULTI_VARIANTS])
def test_variant_contradicts_a_printed_clause(name):
    page = ROOT / "docs/explanation" / ("paxos.md" if name in VARIANTS else "multi-paxos.md")
    rules = {rule: text for rule, _, text in table_rows(page, "The rules")}
    assert tuple(rules) == RULES
    assert CLAUSES.get(name), "quote the clause in paxos/variants/clauses.py"
    for rule, clause in CLAUSES[name]:
        if name in STORE_VARIANTS:
            (text,) = [text for text, reason in table_rows(page, rule) if f"`{name}`" in reason]
        else:
            text = rules[rule]
        assert text.count(clause) == 1
