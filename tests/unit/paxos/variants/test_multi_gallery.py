"""The scenarios of the broken Multi-Paxos variants, and the commands that show them."""

import contextlib
import json
from dataclasses import replace

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.multi_catalog import broken_multi_names
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.verification.multi import variants as multi_variants
from orchestrator.verification.simulation import play_sim
from paxos.checker import OK
from paxos.checker.history import quoted_value
from paxos.checker.multi.labels import with_batch_labels
from paxos.variants.multi import VARIANTS


def simulate(home, scenario, seed=1):
    """Run a scenario in the simulator."""
    with contextlib.closing(
        Session(LabPaths(home), silent=True, seed=seed, simulate=play_sim)
    ) as session:
        return session.run_and_print(plan_run(scenario, "sim", scenario.node_counts[0]))


@pytest.fixture
def lab(tmp_path):
    """A function that runs a command on a terminal of 80 columns."""
    runner = CliRunner(env={HOME_VARIABLE: str(tmp_path), "COLUMNS": "80"})
    return lambda words: runner.invoke(app, words.split(), catch_exceptions=False)


def test_every_variant_has_a_scenario_of_its_name():
    """The commands find a variant's scenario by that name."""
    variants = {name: read_scenario(find_scenario(name)).variant for name in broken_multi_names()}
    assert variants == {name: name for name in VARIANTS}


@pytest.mark.parametrize("name", VARIANTS)
def test_the_checker_catches_the_variant(tmp_path, name):
    """The first violated rule does not depend on the seed, and the verdict has no raw batch."""
    for seed in (1, 2, 3):
        result = simulate(tmp_path, read_scenario(find_scenario(name)), seed)
        text = result.verdict.as_text(width=80)
        assert result.caught, (text, result.unmet)
        assert '"put"' not in text
        assert '"cas"' not in text


@pytest.mark.parametrize("name", VARIANTS)
def test_the_correct_protocol_is_safe_under_the_same_steps(tmp_path, name):
    """With manual delivery it may stop early, because it does not send the harmful message."""
    scenario = replace(read_scenario(find_scenario(name)), variant=None, breaks=None)
    result = simulate(tmp_path, scenario)
    assert result.verdict.verdict == OK, result.verdict.as_text()
    assert result.failure is None or scenario.manual
    assert result.unmet, "the harm must not occur"


def test_a_late_commit_of_another_ballot_still_does_harm(tmp_path):
    """n1 times out before the Commit arrives, and asks its peers for the chosen value."""
    delay = "  - delay: {name: late, to: n1, kinds: commit, delay_ms: 2000}\n"
    text = find_scenario("commit-any-ballot").read_text()
    path = tmp_path / "late-commit.yaml"
    path.write_text(text.replace("steps:\n", f"steps:\n{delay}"))
    result = simulate(tmp_path, read_scenario(path))
    assert result.caught, result.unmet


def test_a_stale_read_directly_after_the_write_is_not_linearizable(tmp_path):
    """The client's reply has the timestamp of the node's answer, and is merged before it."""
    result = simulate(tmp_path, read_scenario(find_scenario("leader-reads-alone")))
    assert [v.rule for v in result.verdict.violations] == ["L3", "linearizable"]


def test_variant_shows_the_code_and_runs_the_scenario(lab):
    result = lab("variant commit-any-ballot")
    assert result.exit_code == 0
    assert "-    return proposal.ballot == ballot\n+    return True" in result.output
    assert "Caught: R5 (justified learning) was violated first, as expected." in result.output


def test_a_violation_without_a_name_of_its_own_is_printed_once(lab):
    output = lab("scenario expire-without-log --world sim").output
    assert output.count("L3 (honest result) was violated in slot") == 1


def test_no_store_is_shown_after_a_violation(lab):
    """The table replays the slots on a correct store, which broken nodes do not have."""
    assert "Store on" in lab("scenario multi-retried-write --world sim").output
    assert "Store on" not in lab("variant snapshot-without-sessions").output


def test_variants_reports_the_rules_of_scenario_and_fuzzer(lab):
    result = lab("variants --protocol multi no-sessions --json")
    [row] = json.loads(result.output)
    assert (result.exit_code, row["scenario_rules"]) == (0, ["L3", "linearizable"])
    assert {"L2", "L3"} & set(row["fuzzer_rules"])


def test_variants_fails_if_the_fuzzer_finds_nothing(lab, monkeypatch):
    """The scenario alone is not enough."""
    monkeypatch.setattr(multi_variants, "SEED_LIMIT", 0)
    result = lab("variants --protocol multi no-sessions")
    assert result.exit_code == 1
    assert "0 of 1 caught" in result.output


def test_the_template_runs_as_it_is(lab, tmp_path):
    assert lab(f"new {tmp_path}/mine --protocol multi").exit_code == 0
    scenario = read_scenario(tmp_path / "mine.yaml")
    assert (scenario.protocol, simulate(tmp_path, scenario).exit_code) == ("multi", 0)


def test_batches_that_look_alike_still_get_short_names():
    """Two clients read the same key, and two leaders propose their reads for one slot."""
    event = {"incarnation": 1, "seq": 7, "commands": [{"op": "get", "key": "a"}]}
    opened = [event | {"node": node, "value": f"batch of {node}"} for node in ("n1", "n2")]
    sentence = " and ".join(quoted_value(event["value"]) for event in opened)
    assert with_batch_labels(sentence, opened) == (
        "[get 'a', proposed in n1/1/7] and [get 'a', proposed in n2/1/7]"
    )
