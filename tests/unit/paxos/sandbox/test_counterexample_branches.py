"""Switching a run to manual delivery, and counterexamples as branches of a run."""

import json
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import story_files
from paxos.sandbox import SandboxError, run, whatif
from paxos.sandbox.recipe import read_recipe
from paxos.sandbox.whatif import NO_LONGER_REACHABLE, STEP_FINISHES, VIOLATED_BEFORE_MANUAL
from paxos.variants import VARIANTS
from tests.support.core.sandbox_recipes import APPLE, MANY, PEAR, fork, recipe
from tests.support.thorough import THOROUGH, if_thorough

TAKE_OVER = {"by_hand": True}
MOVED_MANUALLY = {"counterexample", "by hand", "by hand from there"}
TIMED = {name: made for name, made in MANY.items() if name not in MOVED_MANUALLY}
FIG = {"propose": {"at": "n1", "value": "fig"}}
KIWI = {"propose": {"at": "n3", "value": "kiwi"}}
NOT_IN_A_TAB = {
    # Its violation is many steps away, and needs more states than these questions allow.
    *("lowest-report", "most-reported", "half-quorum", "stale-nack", "across-ballots"),
    # They break no rule: a cluster only does not come to an end.
    *("strict-accept", "accepts-once", "never-retries", "no-backoff", "ranges-starve"),
}
"""Variants with no counterexample from the events that these tests start at."""
ONLY_EXPLORED = {
    # Worlds damage records of a promise only, and there is none yet.
    ("corrupt-skipped", 4): "the disk of n1 has no intact record to corrupt",
    # The explorer copies any promise that was ever sent; all peers hold a higher one by then.
    ("promises-copied", 40): "copy any promise that was ever sent",
}
"""Counterexamples that the simulator cannot run, with part of the expected explanation."""


def shared(a: dict[str, Any], b: dict[str, Any]) -> int:
    """How many lines two runs begin with that are the same."""
    first, second = a["lines"].splitlines(), b["lines"].splitlines()
    pairs = zip(first, second, strict=False)
    return next((n for n, (x, y) in enumerate(pairs) if x != y), min(len(first), len(second)))


def events_of(result: dict[str, Any]) -> list[dict[str, Any]]:
    return [json.loads(line) for line in result["lines"].splitlines()]


@cache
def parent_of(name: str) -> dict[str, Any]:
    """Run the named recipe, which has automatic delivery."""
    return run(TIMED[name], scenario_data())


def gone(answer: dict[str, Any]) -> dict[str, Any]:
    """Run the branch that an answer offers."""
    assert answer["branch"] is not None, answer["no_branch"]
    return run(answer["branch"]["recipe"], scenario_data())


def promised(answer: dict[str, Any]) -> str:
    """Return the rule that an answer's counterexample claims to violate."""
    return next(str(name) for name, state in answer["properties"].items() if state == "broken")


def broken(result: dict[str, Any]) -> set[str]:
    return {violation["rule"] for violation in result["verdict"]["violations"]}


class TestTakingOver:
    @pytest.mark.parametrize("part", [1, 7, *if_thorough(4, 9)])
    @pytest.mark.parametrize("name", TIMED)
    def test_switch_keeps_the_prefix_and_then_waits(self, name: str, part: int) -> None:
        parent = parent_of(name)
        position = (parent["line_count"] - parent["closing"]) * part // 10
        result = run(fork(TIMED[name], position, TAKE_OVER), scenario_data())
        assert shared(parent, result) >= position
        assert result["refused"] == []
        assert result["stopped"] in {"waits", "rest"}
        assert result["faults"] == []
        assert result["verdict"]["conformance"]["verdict"] in {"ok", "skipped"}
        says = [event for event in events_of(result) if event["event"] == "step_started"]
        assert says[-1]["say"] == "From here on, you deliver every message and fire every timer."
        behind = events_of(result)[events_of(result).index(says[-1]) :]
        # A step under way comes to its end; no message arrives, and no timer runs out.
        assert not any(event["event"].endswith("_received") for event in behind)
        assert not any(event["event"] == "timeout_fired" for event in behind)

    def test_message_in_flight_can_be_delivered(self) -> None:
        made = fork(recipe((6, PEAR)), 24, TAKE_OVER)
        before = run(made, scenario_data())
        message = next(held for held in before["held"] if held["what"] == "message")
        after = run(fork(made, 10_000, message["step"]), scenario_data())
        assert after["refused"] == []
        arrived = [
            event.get("cause") for event in events_of(after) if event["event"].endswith("_received")
        ]
        assert arrived.count(message["line"]) == 1

    def test_lost_message_can_be_delivered(self) -> None:
        """With manual delivery, no message is lost for good."""
        made = recipe((6, {"drop": {"name": "loss", "percent": 100}}), (8, PEAR))
        result = run(fork(made, 60, TAKE_OVER), scenario_data())
        lost = {
            event["message"] for event in events_of(result) if event["event"] == "message_dropped"
        }
        assert lost
        assert lost <= {held["line"] for held in result["held"] if held["what"] == "message"}

    def test_delivered_message_can_be_delivered_again(self) -> None:
        """The core must answer a repeated message as if it were the first."""
        made = fork(recipe((6, PEAR)), 60, TAKE_OVER)
        events = events_of(run(made, scenario_data()))
        prepare = next(event for event in events if event["event"] == "prepare_received")
        step = {"kind": "prepare", "from": prepare["source"], "to": prepare["node"]}
        step |= {"ballot": prepare["ballot"], "again": True}
        again = run(fork(made, 10_000, {"deliver": step}), scenario_data())
        assert again["refused"] == []
        causes = [
            event.get("cause") for event in events_of(again) if event["event"] == "prepare_received"
        ]
        assert causes.count(prepare["cause"]) == 2

    def test_pending_timer_can_be_fired(self) -> None:
        """Every node keeps its timers."""
        made = fork(recipe((6, PEAR)), 30, TAKE_OVER)
        timer = next(o for o in run(made, scenario_data())["held"] if o["what"] == "timer")
        after = run(fork(made, 10_000, timer["step"]), scenario_data())
        assert after["refused"] == []
        assert any(event["event"] == "timeout_fired" for event in events_of(after))

    def test_paused_node_stays_paused_and_resumes_with_an_empty_inbox(self) -> None:
        """Its queued messages wait for manual delivery too."""
        made = recipe((6, {"pause": "n3"}), (8, PEAR))
        taken = fork(made, 60, TAKE_OVER)
        assert run(taken, scenario_data())["paused"] == ["n3"]
        result = run(fork(taken, 10_000, {"resume": "n3"}), scenario_data())
        assert result["paused"] == []
        assert not any(
            event["event"].endswith("_received")
            for event in events_of(result)
            if event["node"] == "n3"
        )

    def test_switched_recipe_is_exported_with_sandbox_commands(self) -> None:
        """A scenario uses manual delivery from its first step or not at all."""
        result = run(fork(recipe((6, PEAR)), 30, TAKE_OVER), scenario_data())
        assert "sandbox" in result["scenario"]
        assert "cannot switch to manual delivery" in result["scenario_why"]

    @pytest.mark.parametrize(
        ("made", "sentence"),
        [
            (recipe((6, TAKE_OVER), manual=True), "already uses manual delivery"),
            (recipe((6, TAKE_OVER), (9, TAKE_OVER)), "already uses manual delivery"),
            (recipe((6, {"by_hand": False})), "write it as `by_hand: true`"),
            (recipe((6, TAKE_OVER), (9, {"partition": [["n1"], ["n2"]]})), "cannot be used with"),
            (
                recipe((6, {"fire": {"node": "n1", "timer": "patience"}}), (9, TAKE_OVER)),
                "`manual: true`",
            ),
            (
                recipe((6, TAKE_OVER), (9, {"drop_message": "n1/1/20"})),
                "not available with manual delivery",
            ),
        ],
    )
    def test_invalid_switch_is_rejected(self, made: Any, sentence: str) -> None:
        with pytest.raises(SandboxError, match=sentence):
            run(made, scenario_data())


def ways(
    limit: int, moments: tuple[int, ...] = (4, 20, 40, 60), **more: Any
) -> Iterator[dict[str, Any]]:
    """Return the answers that have a counterexample, at a few moments of a run."""
    made = recipe((4, FIG), (14, KIWI), nodes=3, seed=3, **more)
    for position in moments:
        answer = whatif({"recipe": made, "at": position, "limit": limit}, scenario_data())
        if answer["verdict"] == "can go wrong":
            yield answer | {"made": made, "asked": position}


class TestBranches:
    @pytest.mark.parametrize("name", sorted(set(VARIANTS) - NOT_IN_A_TAB))
    def test_branch_reaches_the_predicted_violation(self, name: str) -> None:
        count = 0
        parent: dict[str, Any] | None = None
        # Each variant has a way within so many states from one of the moments at least.
        for answer in ways(6_000, variant=name):
            if answer["not_playable"] is not None:
                assert answer["branch"] is None
                assert answer["not_playable"] in answer["no_branch"]
                continue
            if (name, answer["asked"]) in ONLY_EXPLORED:
                assert ONLY_EXPLORED[name, answer["asked"]] in answer["no_branch"]
                continue
            result = gone(answer)
            assert result["refused"] == []
            assert promised(answer) in broken(result)
            parent = parent or run(answer["made"], scenario_data())
            assert shared(parent, result) >= answer["branch"]["after"] == answer["asked"]
            count += 1
            if not THOROUGH:
                # The first moment with a way says it; other moments lead through the same code.
                break
        assert count

    @pytest.mark.parametrize("name", sorted(NOT_IN_A_TAB))
    def test_excluded_variants_have_no_short_counterexample(self, name: str) -> None:
        """A node that was reconstructed wrongly from the log would violate a rule quickly."""
        answers = ways(60_000, variant=name) if THOROUGH else ways(2_000, (20, 60), variant=name)
        assert list(answers) == []

    @pytest.mark.parametrize(
        "fault",
        [
            {"pause": "n2"},
            {"partition": [["n1"], ["n2", "n3"]]},
            {"hold": {"name": "hold", "kinds": ["accepted"]}},
            {"drop": {"name": "loss", "percent": 100}},
            {"kill": "n2"},
        ],
        ids=lambda fault: next(iter(fault)),
    )
    def test_branch_works_under_any_active_fault(self, fault: dict[str, Any]) -> None:
        """The counterexample first resumes paused nodes, and no cut blocks it."""
        made = recipe((4, fault), (6, FIG), (14, KIWI), nodes=3, variant="small-quorum")
        answer = whatif({"recipe": made, "at": 30}, scenario_data())
        assert promised(answer) in broken(gone(answer))

    def test_manual_run_continues_manually(self) -> None:
        made = recipe((4, FIG), nodes=3, manual=True, variant="small-quorum")
        answer = whatif({"recipe": made, "at": 10}, scenario_data())
        commands = answer["branch"]["recipe"]["commands"]
        assert not any("by_hand" in command["do"] for command in commands)
        assert promised(answer) in broken(gone(answer))

    def test_scenario_is_interrupted_at_the_branch(self) -> None:
        """A fork of a story is a branch as well."""
        made = recipe(nodes=5, scenario="partition", variant="small-quorum")
        answer = whatif({"recipe": made, "at": 70}, scenario_data())
        result = gone(answer)
        assert promised(answer) in broken(result)
        assert shared(run(made, scenario_data()), result) >= 70

    def test_a_log_without_a_recipe_becomes_one(self) -> None:
        """It is replayed with manual delivery from its start, as a run on containers would be."""
        files = story_files("broken--ignore-accepted-shortest")
        lines, table = files["events.jsonl"].decode(), json.loads(files["run.json"])
        for known in (table, None):
            answer = whatif({"jsonl": lines, "run": known, "at": 12, "ballots": 1}, scenario_data())
            assert answer["branch"]["after"] == 0
            result = gone(answer)
            assert result["refused"] == []
            assert promised(answer) in broken(result)

    def test_branch_violates_the_rule_in_the_requested_instance(self) -> None:
        first = {"propose": {"at": "n1", "value": "fig", "instance": "fruit"}}
        second = {"propose": {"at": "n3", "value": "leek", "instance": "herb"}}
        made = recipe(
            (4, first), (6, second), nodes=3, variant="small-quorum", instances=["fruit", "herb"]
        )
        asked = {"recipe": made, "at": 12, "instance": "herb"}
        answer = whatif(asked, scenario_data())
        violations = gone(answer)["verdict"]["violations"]
        assert {"rule": promised(answer), "instance": 2}.items() <= violations[0].items()

    def test_safe_run_has_no_branch(self) -> None:
        answer = whatif({"recipe": recipe((6, APPLE)), "at": 40, "ballots": 1}, scenario_data())
        assert answer["verdict"] == "safe within bounds"
        assert "branch" not in answer

    @pytest.mark.parametrize("after", [4, 200_000])
    def test_early_command_keeps_its_actual_position(self, after: int) -> None:
        """Its ``after`` may be higher than the number of events."""
        pear = {"propose": {"at": "n1", "value": "pear"}}
        made = recipe((after, pear), variant="ignore-accepted", nodes=3)
        answer = whatif({"recipe": made, "at": 30, "ballots": 2}, scenario_data())
        assert promised(answer) in broken(gone(answer))

    @pytest.mark.parametrize("at", range(7, 27))
    def test_manual_story_is_interrupted_at_the_exact_event(self, at: int) -> None:
        """Every event of it has a branch, including the exit of n1."""
        made = recipe(scenario="broken/number-reused-shortest", nodes=3)
        answer = whatif({"recipe": made, "at": at}, scenario_data())
        assert answer["verdict"] == "can go wrong"
        result = gone(answer)
        assert answer["branch"]["after"] == at
        assert result["refused"] == []
        assert promised(answer) in broken(result)
        assert shared(run(made, scenario_data()), result) >= at
        # What the story does by itself behind the moment must not pass for the way.
        request_count = [event["event"] for event in events_of(result)[at:]].count(
            "propose_invoked"
        )
        assert request_count == len([step for step in answer["steps"] if "propose" in step])

    def test_refused_command_of_the_run_does_not_affect_the_branch(self) -> None:
        """A refusal before the branch says nothing about the steps after it."""
        made = recipe((4, {"start": "n1"}), (6, FIG), nodes=3, variant="small-quorum")
        assert run(made, scenario_data())["refused"]
        answer = whatif({"recipe": made, "at": 30}, scenario_data())
        assert promised(answer) in broken(gone(answer))

    @pytest.mark.parametrize(
        ("variant", "seed", "command", "at"),
        [
            ("number-reused", 0, (15, {"restart": "n1"}), 24),
            ("ignore-accepted", 8, (26, {"power_loss": "all"}), 33),
            ("promise-forgotten", 3, (44, {"power_loss": "all"}), 49),
        ],
    )
    def test_branch_starts_after_a_command_in_progress(
        self, variant: str, seed: int, command: tuple[int, dict[str, Any]], at: int
    ) -> None:
        made = recipe((6, FIG), command, nodes=3, variant=variant, seed=seed)
        answer = whatif({"recipe": made, "at": at, "limit": 30_000}, scenario_data())
        assert answer["way"][0] == STEP_FINISHES
        assert promised(answer) in broken(gone(answer))

    @pytest.mark.parametrize(
        ("variant", "seed", "command", "at", "sentence"),
        [
            ("promise-forgotten", 1, (30, {"restart": "n2"}), 35, VIOLATED_BEFORE_MANUAL),
            ("ignore-accepted", 8, (19, {"power_loss": "all"}), 20, NO_LONGER_REACHABLE),
        ],
    )
    def test_unreachable_branch_is_explained(
        self, variant: str, seed: int, command: tuple[int, Any], at: int, sentence: str
    ) -> None:
        made = recipe((6, FIG), command, nodes=3, variant=variant, seed=seed)
        answer = whatif({"recipe": made, "at": at, "limit": 30_000}, scenario_data())
        assert (answer["branch"], answer["no_branch"]) == (None, sentence)

    @pytest.mark.parametrize("story", ["sizes", *(["degrade"] if THOROUGH else [])])
    def test_measure_step_can_be_continued_manually(self, story: str) -> None:
        """Every waiting message can be delivered, and the branch uses the explored instance."""
        made = recipe(scenario=story, variant="ignore-accepted", nodes=5)
        taken = fork(made, 150, TAKE_OVER)
        result = run(taken, scenario_data())
        step = next(o["step"] for o in result["held"] if o["what"] == "message")
        (verb, content) = next(iter(step.items()))
        assert content["instance"] not in read_recipe(made, scenario_data()).instances
        given = run(fork(taken, result["line_count"], {verb: content}), scenario_data())
        assert given["refused"] == []
        assert "sandbox" in given["scenario"]
        asked = {"recipe": made, "at": 150, "ballots": 1}
        answer = whatif(asked, scenario_data())
        assert answer["instance"] > 1
        assert {"instance": answer["instance"], "rule": promised(answer)}.items() <= (
            gone(answer)["verdict"]["violations"][0].items()
        )
