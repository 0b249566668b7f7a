"""Tests that every broken variant is detected, and of the commands that describe variants."""

import json
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.verification import variant_checks as trials
from orchestrator.verification.implementations import implementation_of
from orchestrator.verification.multi import variants as multi_variants
from orchestrator.verification.variant_docs import diff, markdown
from paxos.explorer import Explored
from paxos.explorer.messages import AGREEMENT, explore_messages
from paxos.protocol import ROLES
from paxos.simulator.fuzz import find
from paxos.variants import LIVENESS, VARIANTS, ModelBounds, Variant
from tests.support.thorough import THOROUGH

# The search for the one that is left out takes as long as all others; its messages show it, too.
EXPOSED = [
    name
    for name, variant in VARIANTS.items()
    if variant.counterexample_bounds is not None and (THOROUGH or name != "late-promise")
]
IN_MESSAGES = [
    name for name, variant in VARIANTS.items() if variant.message_set_results is not None
]
LEAST = {"ballots": 1, "crashes": 0, "disk_faults": 0}
REDUCIBLE = [
    (name, bound)
    for name in EXPOSED
    for bound, least in LEAST.items()
    if getattr(VARIANTS[name].counterexample_bounds, bound) > least
    # Without a crash it is the correct protocol.
    and (name, bound) != ("number-reused", "crashes")
]
FOUND_LATE = {"accepted-counted-twice": 113, "stale-nack": 88, "most-reported": 4173}
"""The seeds that show those first that hardly any does: they are tried before all others."""


def counterexample_bounds(variant: Variant) -> ModelBounds:
    """The smallest size at which the explorer shows it."""
    assert variant.counterexample_bounds is not None
    return variant.counterexample_bounds


@cache
def shortest(name: str) -> Explored:
    """Model-check a variant at the smallest size that exposes its bug."""
    return trials.explore_size(name, counterexample_bounds(VARIANTS[name]))


class TestExplorer:
    @pytest.mark.parametrize("name", EXPOSED)
    def test_counterexample_has_documented_length(self, name: str) -> None:
        """The lengths are pinned, so a change means that the variant or model changed."""
        variant = VARIANTS[name]
        explored = shortest(name)
        first = trials.first_found(explored)
        if variant.violates == LIVENESS:
            assert first == trials.NEVER
            assert explored.complete
        else:
            assert first is not None
            assert (first, len(explored.traces[first])) == (
                variant.violates,
                variant.counterexample_steps,
            )

    @pytest.mark.parametrize(("name", "bound"), REDUCIBLE[:: 1 if THOROUGH else 5])
    def test_smaller_model_finds_nothing(self, name: str, bound: str) -> None:
        """``counterexample_bounds`` is the smallest size that exposes the bug."""
        variant = VARIANTS[name]
        size = counterexample_bounds(variant)
        smaller = replace(size, **{bound: getattr(size, bound) - 1})
        explored = trials.explore_size(name, smaller)
        assert explored.complete
        assert explored.first_broken is None

    @pytest.mark.parametrize(
        "name", ["skips-phase-1", *(["one-promise", "number-reused"] if THOROUGH else [])]
    )
    def test_two_values_are_chosen(self, name: str) -> None:
        """Only the smallest models run here; `explore --until agreement` checks the rest."""
        variant = VARIANTS[name]
        assert variant.disagreement_bounds is not None
        explored = trials.explore_size(name, variant.disagreement_bounds, until=("agreement",))
        assert len(explored.traces["agreement"]) == variant.disagreement_steps

    @pytest.mark.parametrize("name", IN_MESSAGES)
    def test_message_set_model_matches_documented_figures(self, name: str) -> None:
        """Finding two values at three ballots takes seconds, so the short list omits it."""
        variant = VARIANTS[name]
        bounds = variant.message_set_results
        assert bounds is not None
        is_whole = THOROUGH or bounds.ballots < 3
        explored = explore_messages(
            bounds.acceptors,
            bounds.values,
            bounds.ballots,
            variant.roles,
            until=frozenset({bounds.violates, AGREEMENT} if is_whole else {bounds.violates}),
        )
        first = explored.first_broken
        assert first is not None
        assert (first.what, len(first.steps)) == (bounds.violates, bounds.counterexample_steps)
        if is_whole:
            two_values = explored.traces.get(AGREEMENT)
            steps = None if two_values is None else len(two_values.steps)
            assert steps == bounds.disagreement_steps
        if 0 < bounds.safe_ballots < bounds.ballots:
            safe = explore_messages(
                bounds.acceptors, bounds.values, bounds.safe_ballots, variant.roles
            )
            assert safe.complete
            assert AGREEMENT not in safe.traces

    @pytest.mark.parametrize(
        "name", [name for name in EXPOSED if VARIANTS[name].counterexample_steps]
    )
    def test_checker_confirms_shortest_counterexample(self, name: str) -> None:
        """The log of real objects shows the violation that the model showed."""
        assert trials.replayed(name, shortest(name)) == VARIANTS[name].violates

    def test_correct_protocol_passes_the_same_checks(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """This shows that the variant causes the violation, not the model's size or the checks."""
        monkeypatch.setattr(trials, "CORRECT_SEEDS", 5)
        if not THOROUGH:
            # The first has 4.8 million states.
            monkeypatch.setattr(trials, "CORRECT_SIZES", trials.CORRECT_SIZES[1:])
        assert trials.check_correct_protocol().as_it_should_be


class TestSimulator:
    @pytest.mark.parametrize("name", VARIANTS)
    def test_fuzzer_finds_variant_within_its_seeds(self, name: str) -> None:
        """The first rule violated in the log is the variant's ``breaks``."""
        variant = VARIANTS[name]
        late = FOUND_LATE.get(name, 1)
        assert late <= variant.max_fuzzer_seed
        outcome = find((late, *range(1, variant.max_fuzzer_seed + 1)), implementation_of(name))
        assert outcome is not None
        assert outcome.rule == variant.violates, outcome.verdict.as_text()

    @pytest.mark.parametrize("seed", [7, 18, 20])
    def test_recovered_promise_without_any_request_violates_r6(self, seed: int) -> None:
        """The node's log has no earlier event for that instance."""
        outcome = find([seed], implementation_of("promises-copied"))
        assert outcome is not None
        assert outcome.rule == "R6"


class TestCommands:
    def test_caught_variant_exits_0(self) -> None:
        result = CliRunner().invoke(app, ["variants", "skips-phase-1", "strict-accept"])
        assert result.exit_code == 0
        assert "R4, 1 step " in result.output
        assert "never chosen" in result.output
        assert result.output.count("caught\n") == 2
        assert "2 of 2 caught" in result.output
        assert max(map(len, result.output.splitlines())) <= 80

    def test_rare_variant_is_caught_without_running_all_earlier_seeds(self) -> None:
        """Thousands of seeds would take minutes, also for a repair in the web UI."""
        variant = VARIANTS["most-reported"]
        assert variant.max_fuzzer_seed - variant.first_seed < 200
        assert trials.try_variant(variant).caught

    def test_surviving_variant_exits_1(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """This detects a weakened check as well as an accidentally fixed variant."""
        harmless = replace(VARIANTS["skips-phase-1"], roles=ROLES)
        monkeypatch.setitem(VARIANTS, "skips-phase-1", harmless)
        result = CliRunner().invoke(app, ["variants", "skips-phase-1"])
        assert result.exit_code == 1
        assert "survived" in result.output

    def test_unknown_name_is_rejected_before_any_output(self) -> None:
        """Earlier valid names must not run first, because they take time."""
        result = CliRunner().invoke(app, ["variants", "one-promise", "nosuch"])
        assert "unknown variant 'nosuch'" in str(result.exception)
        assert result.output == ""

    def test_json_has_one_object_per_variant(self) -> None:
        result = CliRunner().invoke(app, ["variants", "one-promise", "--json"])
        assert result.exit_code == 0
        (variant,) = json.loads(result.output)
        assert (variant["variant"], variant["steps"], variant["caught"]) == ("one-promise", 3, True)

    def test_variant_without_node_model_shows_trace_and_seed(self) -> None:
        """The message-set trace is printed, because it cannot be replayed."""
        result = CliRunner().invoke(app, ["variant", "lowest-report"])
        assert result.exit_code == 0
        assert "14  a proposer sends Accept(2, v1)." in result.output
        assert "Seed" in result.output
        assert "violates R4 (justified accept):" in result.output

    def test_liveness_variant_reports_never_chosen(self) -> None:
        result = CliRunner().invoke(app, ["variant", "strict-accept"])
        assert result.exit_code == 0
        assert "chosen     never       A value can be chosen" in result.output


class TestDescriptions:
    def test_generated_page_is_current(self, root: Path) -> None:
        """Regenerate it with: paxos-lab variants --docs > docs/reference/variants.md."""
        page = markdown() + multi_variants.markdown()
        assert (root / "docs/reference/variants.md").read_text(encoding="utf-8") == page

    @pytest.mark.parametrize(
        "name", ["strict-accept", "lowest-report", "half-quorum", "no-backoff"]
    )
    def test_one_line_change_gives_one_line_diff(self, name: str) -> None:
        changed = [row for row in diff(VARIANTS[name]) if row[0] in "+-"]
        assert [row[0] for row in changed] == ["-", "+"]

    @pytest.mark.parametrize("name", VARIANTS)
    def test_diff_has_changes_and_no_comments(self, name: str) -> None:
        rows = diff(VARIANTS[name])
        assert any(row[0] in "+-" for row in rows)
        assert not any('"""' in row or row[1:].lstrip().startswith("#") for row in rows)
