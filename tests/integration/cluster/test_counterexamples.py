"""Tests that the recorded counterexamples match what the model checker finds.

To record them again, run this file with ``--rewrite``. Commit a changed step only if you can
explain why it changed.
"""

from dataclasses import asdict
from typing import Final

import pytest

from orchestrator.scenarios.catalog import BROKEN
from orchestrator.scenarios.reading import read_scenario
from orchestrator.verification.explore import write_scenario
from paxos.events.rules import rule_label
from paxos.explorer import ALWAYS, Model, explore
from paxos.explorer.counterexample import scenario
from paxos.scenario import parse
from paxos.variants import VARIANTS
from tests.support.core.explorer_cases import protocol_under_test
from tests.support.transcripts import REWRITE

QUICK: Final = (
    "accept-below-promise",
    "accepted-counted-twice",
    "accepted-forgotten",
    "across-ballots",
    "answer-when-promised",
    "corrupt-skipped",
    "disk-reformatted",
    "half-quorum",
    "ignore-accepted",
    "number-reused",
    "number-shared",
    "one-promise",
    "own-value-told",
    "promise-counted-twice",
    "promise-forgotten",
    "promise-not-raised",
    "promise-omits-accepted",
    "promised-as-accepted",
    "reply-before-write",
    "skips-phase-1",
    "small-quorum",
    "stale-promises",
    "sync-lies",
    "sync-retried",
    "unknown-as-failed",
    "written-in-place",
)
SLOW: Final = ("late-promise",)
"""The search for these takes long, so only ``--rewrite`` repeats it."""


@pytest.mark.parametrize("name", (*QUICK, *SLOW) if REWRITE else QUICK)
def test_recorded_counterexample_matches_model_checker(name: str) -> None:
    """A changed step means that the protocol, the model or the variant changed."""
    variant = VARIANTS[name]
    assert variant.counterexample_bounds is not None, "the explorer finds it at some size"
    model, under_test = Model(**asdict(variant.counterexample_bounds)), protocol_under_test(name)
    exploration = explore(model, under_test, until=ALWAYS)
    rule = exploration.first_broken
    assert rule is not None
    title = f"Shortest counterexample to {rule_label(rule)} with {name}"
    data = scenario(
        exploration.traces[rule], exploration.model, under_test, title=title, breaks=rule
    )
    path = BROKEN / f"{name}-shortest.yaml"
    if REWRITE:
        write_scenario(path, data)
    recorded = read_scenario(path)
    assert recorded.steps == parse(path.stem, data).steps
    assert (recorded.variant, recorded.breaks) == (name, variant.violates)


def test_every_recorded_counterexample_is_covered() -> None:
    files = {path.stem.removesuffix("-shortest") for path in BROKEN.glob("*-shortest.yaml")}
    assert files == {*QUICK, *SLOW}
