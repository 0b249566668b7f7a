"""Tests of explanations, on scripted logs, stories and recorded runs.

Each kind of explanation is tested on a correct log and with a planted fault. No explanation may
cite an event that does not exist.
"""

import json
import sys
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from orchestrator.course.assets.stories import story_files
from paxos.checker import RULES, Run, check_lines, explain, explain_path
from paxos.checker.facts import Fact
from paxos.checker.history import History
from paxos.checker.input.reader import collect
from paxos.checker.results.explanations import KINDS
from paxos.events import Event, LogFormatError, decode, event_id_of
from paxos.simulator import World
from tests.support.core.checker_cases import LOGS, head
from tests.support.core.log_builder import build
from tests.support.multi.stories import single_decree_stories
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH

FIXTURES = sorted((DATA / "fixtures" / "fold").glob("*.jsonl"))

Why = dict[str, Any]


@cache
def story(name: str) -> tuple[list[Event], Any]:
    """Return a story's events and its run description."""
    files = story_files(name)
    events = [decode(raw) for raw in files["events.jsonl"].splitlines()]
    return events, json.loads(files["run.json"])


@cache
def whys(name: str) -> list[Why]:
    """Compute a story's explanations. Another test compares them with the file."""
    events, run = story(name)
    explanations: list[Why] = explain(events, run)["whys"]
    return explanations


def scripted(script: str) -> list[Why]:
    """Return the explanations of a ``log_builder`` script."""
    explanations: list[Why] = explain(build(script))["whys"]
    return explanations


def only(found: list[Why], kind: str, **fields: Any) -> Why:
    """Return the only explanation of a kind that has these fields."""
    fitting = [
        why
        for why in found
        if why["kind"] == kind and all(why[name] == value for name, value in fields.items())
    ]
    assert len(fitting) == 1, [why["sentence"] for why in fitting]
    return fitting[0]


def sentences(found: list[Why], kind: str) -> list[str]:
    """Return the sentences of one kind, in order."""
    return [why["sentence"] for why in found if why["kind"] == kind]


def line_of(name: str, **fields: Any) -> str:
    """Return the ID of a story's first event with these fields."""
    return next(
        event_id_of(event)
        for event in story(name)[0]
        if all(event.get(field) == value for field, value in fields.items())
    )


def assert_sound(found: dict[str, Any], events: list[Event]) -> None:
    """Assert that explanations are JSON, cite existing events, and are in merged order."""
    names = {event_id_of(event) for event in events}
    assert json.loads(json.dumps(found)) == found
    for why in found["whys"]:
        assert why.keys() == {
            "line", "also", "kind", "rule", "instance", "sentence", "events", "ok",
        }  # fmt: skip
        assert {why["line"], *why["also"], *why["events"]} <= names, why
        assert why["line"] not in [*why["also"], *why["events"]], why
        assert why["kind"] in KINDS, why
        assert why["rule"] in {None, *RULES}, why
        assert why["sentence"], why


class TestEveryLog:
    @pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
    def test_ok_is_false_exactly_for_violations(self, path: Path) -> None:
        """Every violation is an explanation with the same sentence; a legal log has none."""
        events = build(path.read_text("utf-8"))
        output = explain(events)
        assert_sound(output, events)
        broken = {(why["line"], why["sentence"]) for why in output["whys"] if not why["ok"]}
        verdict = check_lines(events)
        assert broken >= {(event_id_of(v.at), v.sentence) for v in verdict.violations}
        rules = {why["rule"] for why in output["whys"] if not why["ok"]}
        # A node's later violations are explained too, but they add no new rule.
        assert rules == {v.rule for v in verdict.violations}
        assert bool(rules) == (head(path)[0] == "violated")

    @pytest.mark.parametrize("path", FIXTURES, ids=lambda path: path.stem)
    def test_log_of_real_processes_is_explained(self, path: Path) -> None:
        """It was recorded on local processes, and has no violation."""
        events = [decode(raw) for raw in path.read_bytes().splitlines()]
        output = explain(events)
        assert_sound(output, events)
        assert {"accept", "promise", "ballot", "learned"} <= {why["kind"] for why in output["whys"]}
        assert all(why["ok"] for why in output["whys"])

    def test_why_json_of_every_story_matches_explain(self) -> None:
        kinds: set[tuple[str, bool]] = set()
        for entry in single_decree_stories():
            if entry["name"] == "degrade" and not THOROUGH:
                # As long as a third of all others, and of the kinds that they are of.
                continue
            events, run = story(entry["name"])
            output = json.loads(story_files(entry["name"])["why.json"])
            assert output == explain(events, run), entry["name"]
            assert_sound(output, events)
            broken = {why["rule"] for why in output["whys"] if not why["ok"]}
            verdict = json.loads(story_files(entry["name"])["verdict.json"])
            assert broken == {v["rule"] for v in verdict["violations"]}
            kinds |= {(why["kind"], why["ok"]) for why in output["whys"]}
        assert {kind for kind, _ in kinds} == set(KINDS)
        violated_kinds = {kind for kind, is_ok in kinds if not is_ok}
        assert violated_kinds == set(KINDS) - {"stuck", "refusal", "nack", "ignored"}

    @pytest.mark.parametrize("name", ["late-proposer", "broken--promise-forgotten"])
    def test_input_order_does_not_change_explanations(self, name: str) -> None:
        events, run = story(name)
        assert explain(events[::-1], run)["whys"] == whys(name)

    def test_directory_and_events_give_the_same_explanations(self, tmp_path: Path) -> None:
        """Dropping the nodes' reported states changes nothing."""
        files = story_files("duel")
        for name in ("events.jsonl", "run.json"):
            (tmp_path / name).write_bytes(files[name])
        assert explain_path(tmp_path)["whys"] == whys("duel")


@pytest.mark.parametrize("name", ["duel", "partition", "broken--ignore-accepted", "tour"])
def test_rules_give_the_same_result_with_and_without_explanations(name: str) -> None:
    """A verdict must not depend on whether explanations were requested."""
    events, run = story(name)
    for _, rule in RULES.values():
        facts: list[Fact] = []
        alone = rule(History(collect(events, Run.parse(run))))
        asked = rule(History(collect(events, Run.parse(run))), facts.append)
        assert alone.checked_count <= asked.checked_count
        first = [(v.sentence, event_id_of(v.at)) for v in alone.violations]
        violations = [(v.sentence, event_id_of(v.at)) for v in asked.violations]
        assert set(first) <= set(violations)
        assert bool(first) == bool(violations)


@pytest.mark.parametrize("rule", ["R2", "R4", "R5"])
def test_rule_explains_every_check(rule: str) -> None:
    """Each check yields either evidence or a violation."""
    for name in ("competing", "tour", "broken--ignore-accepted", "broken--small-quorum"):
        facts: list[Fact] = []
        events, run = story(name)
        asked = RULES[rule][1](History(collect(events, Run.parse(run))), facts.append)
        rule_facts = [fact for fact in facts if fact.rule == rule]
        assert len(rule_facts) + len(asked.violations) == asked.checked_count > 0, name


class TestAccept:
    def test_reported_value_must_be_proposed(self) -> None:
        """Paxos Made Simple §2.2: the reported proposal with the highest ballot sets the value."""
        why = only(whys("late-proposer"), "accept", line=line_of(
            "late-proposer", node="n5", event="accept_sent"
        ))  # fmt: skip
        assert why["sentence"].startswith("n5 must propose 'apple': ")
        assert "reported it at 1.n1" in why["sentence"]
        assert why["sentence"].endswith("it cannot propose its client's 'pear'")
        assert (why["rule"], why["ok"], len(why["also"])) == ("R4", True, 4)
        assert line_of("late-proposer", event="promise_received", node="n5") in why["events"]

    def test_any_value_may_be_proposed_without_a_report(self) -> None:
        why = only(scripted("client n1 apple\nphase1 1.n1 by n1 n2\nphase2 1.n1 apple by n1 n2"),
                   "accept")  # fmt: skip
        assert why["sentence"] == (
            "n1 may propose any client's value: n1 and n2 promised 1.n1 and reported nothing"
        )

    def test_higher_of_two_reports_counts(self) -> None:
        name = "convergence"
        texts = [text for text in sentences(whys(name), "accept") if "highest" in text]
        assert texts
        assert all("'pear'" in text for text in texts)

    def test_two_quorums_may_leave_two_choices(self) -> None:
        """All three replied; n2 and n3 alone would have allowed any value."""
        why = scripted(
            "client n1 apple\nclient n2 pear\nphase1 1.n1 by n1 n2 n3\n"
            "phase2 1.n1 apple by n1\nphase1 2.n2 by n1 n2 n3\nphase2 2.n2 apple by n2 n3"
        )
        second = [w for w in why if w["kind"] == "accept"][1]
        assert second["sentence"] == (
            "n2 may propose 'apple': n1 reported it at 1.n1 (a different quorum of its Promises would "
            "have allowed another value)"
        )

    def test_wrong_value_is_explained_by_the_violation(self) -> None:
        """The planted fault ignores the report."""
        explanations = whys("broken--ignore-accepted")
        why = only(explanations, "accept", ok=False, rule="R4")
        assert why["sentence"].startswith("n5 sent Accept(1.n5, 'pear')")
        assert "'apple' at 1.n1" in why["sentence"]


class TestRefusal:
    def test_rejection_cites_the_earlier_promise(self) -> None:
        """The acceptor logged that Promise before the Nack."""
        explanations = [why for why in whys("duel") if why["kind"] == "refusal"]
        promised = [why for why in explanations if "it has promised" in why["sentence"]]
        assert len(promised) > 20
        for why in promised:
            node, (promise,) = why["line"].split("/")[0], why["events"]
            assert promise.startswith(f"{node}/")
            bound = f"it has promised {_ballot_at('duel', promise)} ({promise})"
            assert why["sentence"].startswith(f"{node} rejects Accept(")
            assert why["sentence"].endswith(bound)

    def test_rejection_cites_an_earlier_acceptance(self) -> None:
        """Phase 2(b) is a promise, too."""
        texts = [text for text in sentences(whys("tour"), "refusal") if "accepted at" in text]
        assert texts
        assert all(" has accepted at " in text for text in texts)

    def test_rejection_cites_an_unsent_promise_on_disk(self) -> None:
        """Killed between the promise's record and its reply."""
        (why,) = [
            w for w in whys("crash-after-promise") if "never sent that Promise" in w["sentence"]
        ]
        assert why["kind"] == "refusal"
        assert why["events"] == [line_of("crash-after-promise", node="n3", event="state_recovered")]

    def test_unnecessary_rejection_is_explained(self) -> None:
        """The planted fault: accept only above the promise."""
        texts = sentences(whys("basic--strict-accept"), "refusal")
        assert texts
        assert all(text.endswith("this violates no rule, but may block progress") for text in texts)

    def test_nack_names_the_owner_of_the_higher_ballot(self) -> None:
        """The explanation is attached to the event that receives the Nack."""
        why = next(w for w in whys("duel") if w["kind"] == "nack")
        begun = line_of("duel", node="n5", event="prepare_sent")
        assert (
            why["sentence"]
            == f"n1 rejected n1's 1.n1 because it has promised 1.n5, which n5 started ({begun})"
        )
        assert why["events"] == [begun]


def _ballot_at(name: str, line: str) -> str:
    ballot: str = next(event["ballot"] for event in story(name)[0] if event_id_of(event) == line)
    return ballot


class TestPromise:
    def test_promise_cites_the_acceptance_that_it_reports(self) -> None:
        """The record or the reply, whichever came first."""
        why = next(w for w in whys("late-proposer") if w["kind"] == "promise" and w["events"])
        (accepted,) = why["events"]
        assert f"it has accepted that ({accepted}), and nothing higher" in why["sentence"]
        assert why["ok"]

    def test_promise_without_an_acceptance_reports_nothing(self) -> None:
        texts = sentences(whys("basic"), "promise")
        assert len(texts) == 5
        assert all(text.endswith("reports nothing: it has accepted nothing") for text in texts)

    def test_promise_that_omits_a_pair_is_a_violation(self) -> None:
        """Every such Promise is reported, not only the first."""
        broken = [w for w in whys("broken--promise-omits-accepted") if not w["ok"]]
        promises = [why for why in broken if why["kind"] == "promise"]
        assert len(promises) >= 3
        assert {why["rule"] for why in promises} == {"R2"}


class TestOthers:
    def test_explanation_says_that_a_ballot_is_above_earlier_ones(self) -> None:
        name = "crash-proposer"
        again = line_of(name, node="n1", incarnation=2, event="prepare_sent")
        why = only(whys(name), "ballot", line=again)
        assert "which it used before (n1/1/" in why["sentence"]

    def test_reused_ballot_is_a_violation(self) -> None:
        """The planted fault: the round is forgotten."""
        why = only(whys("broken--number-reused"), "ballot", ok=False)
        assert why["rule"] == "R3"
        assert "started it again after a restart" in why["sentence"]

    def test_learning_cites_its_quorum(self) -> None:
        for why in whys("basic"):
            if why["kind"] == "learned":
                assert "may learn that 'apple' is chosen: " in why["sentence"]
                assert len(why["events"]) == 3

    def test_too_small_a_quorum_is_a_violation(self) -> None:
        """The planted fault: two of five."""
        broken = [why for why in whys("broken--small-quorum") if why["kind"] == "learned"]
        assert {why["rule"] for why in broken if not why["ok"]} == {"R5"}

    def test_reply_after_a_false_reply_is_also_explained(self) -> None:
        """One early reply must not stop the explanation of the next."""
        script = """
        client n1 apple
        phase1 1.n1 by n1 n2
        n1 answers apple
        client n1 pear
        phase2 1.n1 apple by n1 n2
        n1 answers apple to pear
        """
        answers = [why for why in explain(build(script))["whys"] if why["kind"] == "answer"]
        assert [why["ok"] for why in answers] == [False, True]

    def test_choice_is_explained(self) -> None:
        chosen = [why for why in whys("basic") if why["kind"] == "chosen"]
        assert {why["rule"] for why in chosen} == {"agreement", "validity"}
        assert any("with this event 'apple' is chosen at 1.n1" in why["sentence"] for why in chosen)

    def test_reply_cites_its_record(self) -> None:
        durable = [w for w in whys("basic") if w["kind"] == "durable"]
        assert len(durable) == 10
        for why in durable:
            (record,) = why["events"]
            node, seq = why["line"].split("/")[0], int(why["line"].rsplit("/", 1)[1])
            assert record.startswith(f"{node}/")
            assert int(record.rsplit("/", 1)[1]) < seq

    def test_reply_before_its_record_is_a_violation(self) -> None:
        """The planted fault, at every reply of the run."""
        durable = [w for w in whys("broken--reply-before-write") if w["kind"] == "durable"]
        assert durable
        assert not any(why["ok"] for why in durable)

    def test_recovery_is_explained(self) -> None:
        """A node recovers what was synced, or more if the page cache survived a kill."""
        texts = sentences(whys("restart-all"), "recovered")
        assert any("recovered the state that it had synced" in text for text in texts)
        broken = [why for why in whys("broken--promise-forgotten") if why["kind"] == "recovered"]
        assert {why["rule"] for why in broken if not why["ok"]} == {"R6"}

    def test_ignored_message_is_explained(self) -> None:
        why = next(w for w in whys("basic") if w["kind"] == "ignored")
        assert why["sentence"] == (
            f"n1 ignores {why['events'][0].split('/')[0]}'s Promise of 1.n1: phase 1 of this "
            "ballot is over"
        )


class TestStuck:
    def test_two_of_three_promises_and_three_nodes_down(self) -> None:
        texts = sentences(whys("crash-majority"), "stuck")
        assert texts[0] == (
            "n1 has 2 of the 3 promises that 1.n1 needs (n1 and n2); n3 is down (killed); "
            "n4 is down (killed); n5 is down (killed)"
        )
        assert len(texts) == 2

    def test_minority_in_a_partition_is_cut_off(self) -> None:
        texts = sentences(whys("partition"), "stuck")
        assert texts
        for text in texts:
            assert "2 of the 3 promises" in text
            assert "n1 is cut off from n5" in text
            assert "down" not in text

    def test_held_dropped_paused_refused_and_on_the_way(self) -> None:
        world = World(1, 7)
        world.run(50)
        world.pause(60, 3)
        world.kill(60, 4)
        world.partition(60, [5], [1, 2, 3, 4, 6, 7])
        world.propose(70, 2, "pear")
        world.run_until(lambda event: event["event"] == "accept_sent" and event["node"] == "n2")
        events = world.lines
        (why,) = [w for w in explain(events)["whys"] if w["kind"] == "stuck"]
        assert why["line"].startswith("n2/")
        # It is attached to the request, but describes the end of the log.
        assert why["sentence"].startswith(
            "where the log ends, n2's client, who proposed 'pear', has no answer: n2 has 0 of the 4"
        )
        assert "n4 is down (killed)" in why["sentence"]
        assert "n3 is paused" in why["sentence"]
        assert "n5 is cut off from n2" in why["sentence"]
        assert "(n2/1/" in why["sentence"]

    def test_manual_delivery_names_each_pending_message(self) -> None:
        """A message that awaits manual delivery has not arrived."""
        stuck = [w for w in whys("broken--ignore-accepted-shortest") if w["kind"] == "stuck"]
        assert len(stuck) == 2
        assert "n2's Accepted (n2/1/18) has not arrived" in stuck[0]["sentence"]

    def test_message_held_by_a_filter_is_named(self) -> None:
        """A scenario's filter holds it, and it is not yet released."""
        events, run = story("tour")
        end = next(
            place
            for place, event in enumerate(events)
            if event["event"] == "message_held"
            and event["kind"] == "accept"
            and event["node"] == "n1"
        )
        explanations = explain(events[: end + 5], {**run, "pieces": {}})["whys"]
        (why,) = [w for w in explanations if w["kind"] == "stuck" and "apple" in w["sentence"]]
        assert "is held by a message filter" in why["sentence"]

    def test_an_answered_client_is_not_stuck(self) -> None:
        assert sentences(whys("basic"), "stuck") == []
        assert sentences(whys("competing"), "stuck") == []

    @pytest.mark.parametrize(
        "garbled",
        [
            {"event": "gate_changed", "rules": ["n1"]},
            {"event": "gate_changed", "rules": [{"action": "cut", "source": []}]},
            {"event": "fault_applied", "detail": {"sides": 7}},
            {"event": "fault_applied", "detail": {"pairs": [["n1"]]}},
        ],
    )
    def test_explain_rejects_malformed_gate_and_fault_events(self, garbled: dict[str, Any]) -> None:
        """The catalogue defines the fields that readers rely on."""
        events, run = story("partition")
        place = next(n for n, event in enumerate(events) if event["event"] == garbled["event"])
        changed = [{**event, **garbled} if n == place else event for n, event in enumerate(events)]
        with pytest.raises(LogFormatError, match=f"{garbled['event']}.[a-z]+ is no"):
            explain(changed, run)


class TestBounds:
    def test_limit_keeps_the_most_informative_kinds_and_counts_the_rest(self) -> None:
        events, run = story("broken--promise-omits-accepted")
        everything = explain(events, run)
        broken = [why for why in everything["whys"] if not why["ok"]]
        few = explain(events, run, limit=len(broken) + 1)
        assert everything["left_out"] == {}
        assert len(few["whys"]) == len(broken) + 1
        assert sum(few["left_out"].values()) == len(everything["whys"]) - len(few["whys"])
        assert [why for why in few["whys"] if not why["ok"]] == broken
        assert all(why in everything["whys"] for why in few["whys"])

    def test_time_is_linear_in_the_events(self) -> None:
        """It counts calls, which machine load cannot affect: twice the log, twice the calls."""
        single, two = _calls(lambda: explain(_many(20))), _calls(lambda: explain(_many(40)))
        assert two < 2.3 * single


@cache
def _many(instances: int) -> tuple[Event, ...]:
    world = World(5)
    for number in range(1, instances + 1):
        world.propose(number * 5, number % 5 + 1, f"value {number}", instance=number)
        world.propose(number * 5 + 1, (number + 2) % 5 + 1, f"other {number}", instance=number)
    world.partition(instances * 2, [1, 2], [3, 4, 5])
    world.heal(instances * 4)
    world.run(instances * 5 + 2_000)
    return tuple(world.lines)


def _calls(action: Callable[[], object]) -> int:
    count = 0

    def counting(_frame: object, event: str, _arg: object) -> None:
        nonlocal count
        count += event == "call"

    action()  # what is cached is cached
    sys.setprofile(counting)
    try:
        action()
    finally:
        sys.setprofile(None)
    return count
