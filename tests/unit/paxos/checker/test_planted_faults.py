"""Tests that plant faults in one correct run, or remove events from it.

The run has a late proposer that must adopt a reported value, a Nack, an acceptor killed between
write and sync, and a Learn. Each planted fault changes the script once, and the named rule must
be violated first. A missing event must make the verdict unknown, never violated or ok.
"""

import pytest

from paxos.checker import check_lines, merge
from paxos.events import Line, line_id
from tests.support.core.checker_cases import FAULTS, GOOD
from tests.support.core.log_builder import build
from tests.support.thorough import THOROUGH


def test_unmodified_run_is_ok() -> None:
    verdict = check_lines(build(GOOD))
    assert verdict.verdict == "ok", verdict.as_text()
    chosen = verdict.chosen[1]
    assert chosen is not None
    assert (chosen.value, chosen.ballot, sorted(chosen.acceptances)) == (
        "apple",
        "1.n1",
        ["n1", "n2"],
    )
    # Chosen at two ballots, and one value all the same.
    assert verdict.rules["validity"].judged == 1
    assert [fact for fact, count in verdict.coverage.items() if not count] == [
        # The script does not record which client value was displaced.
        "a proposer gave way to a reported value"
    ]


@pytest.mark.parametrize(("rule", "sound", "faulty"), FAULTS)
def test_a_planted_fault_is_caught_by_its_rule_first(rule: str, sound: str, faulty: str) -> None:
    script = GOOD.replace(sound, faulty, 1)
    assert script != GOOD
    verdict = check_lines(build(script))
    assert verdict.verdict == "violated"
    assert verdict.violations[0].rule == rule, verdict.as_text()


def without(lines: list[Line], *gone: Line) -> list[Line]:
    """Return the events without the given ones."""
    return [line for line in lines if all(line is not other for other in gone)]


def inner_lines(lines: list[Line]) -> list[Line]:
    """Return the nodes' events, except each incarnation's last, whose loss is undetectable."""
    ends = {(line["node"], line["incarnation"]): line for line in lines}
    return [
        line
        for line in lines
        if line["node"] != "orchestrator" and line is not ends[line["node"], line["incarnation"]]
    ]


@pytest.mark.parametrize("name", [line_id(line) for line in inner_lines(build(GOOD))])
def test_missing_event_makes_the_verdict_unknown(name: str) -> None:
    lines = build(GOOD)
    verdict = check_lines([line for line in lines if line_id(line) != name])
    assert verdict.verdict == "unknown", verdict.as_text()
    assert verdict.unknown[0].node == name.partition("/")[0]


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_a_missing_log_makes_the_verdict_unknown(node: str) -> None:
    """A member without a log may have done anything."""
    verdict = check_lines([line for line in build(GOOD) if line["node"] != node])
    assert verdict.verdict == "unknown", verdict.as_text()
    assert f"the log of {node} is missing" in verdict.as_text()


def test_no_prefix_of_a_correct_run_violates_a_rule() -> None:
    """Safety properties hold at every moment of a run."""
    lines = merge(build(GOOD))
    for count in range(len(lines)):
        verdict = check_lines(lines[:count])
        assert verdict.verdict != "violated", (count, verdict.as_text())


@pytest.mark.parametrize(("rule", "sound", "faulty"), FAULTS)
def test_missing_event_never_causes_a_new_violation(rule: str, sound: str, faulty: str) -> None:
    """Removing events may hide a fault, but must not make a new rule fail first."""
    script = GOOD.replace(sound, faulty, 1)
    lines = build(script)
    whole = {violation.rule for violation in check_lines(lines).violations}
    for line in list(inner_lines(lines))[:: 1 if THOROUGH else 3]:
        cut = check_lines(without(lines, line))
        assert {violation.rule for violation in cut.violations} <= whole, (rule, line_id(line))


@pytest.mark.parametrize("order", ["reversed", "by writer"])
def test_input_order_does_not_matter(order: str) -> None:
    """The verdict depends on each writer's numbers and on causes alone."""
    lines = build(GOOD)
    shuffled = lines[::-1] if order == "reversed" else sorted(lines, key=lambda line: line["node"])
    assert check_lines(shuffled).as_json() == check_lines(lines).as_json()


def test_clocks_do_not_matter() -> None:
    """The same run with each node's clock hours apart has the same verdict."""
    hours = {"n1": 5, "n2": 0, "n3": 9, "orchestrator": 2}
    lines = [
        {**line, "at_ns": line["at_ns"] + hours[line["node"]] * 3_600_000_000_000}
        for line in build(GOOD)
    ]
    verdict = check_lines(lines)
    assert verdict.verdict == "ok", verdict.as_text()
    assert verdict.chosen[1] is not None


def test_repeated_acceptance_is_not_late_if_the_first_is_missing() -> None:
    """n2 accepts, n1 learns, n2 accepts again; without the first, nothing is proven."""
    script = """
    client n1 apple
    phase1 1.n1 by n1 n2
    phase2 1.n1 apple by n1 n2
    n1 learns 1.n1 apple by n1 n2
    n1 accept 1.n1 apple to n2
    n2 gets accept 1.n1 apple
    n2 accepted 1.n1 apple
    """
    lines = build(script)
    first = [line for line in lines if line["node"] == "n2" and "value" in str(line)][1:3]
    assert [line["event"] for line in first] == ["state_persisted", "accepted_sent"]
    assert check_lines(lines).verdict == "ok"
    verdict = check_lines(without(lines, *first))
    assert verdict.verdict == "unknown", verdict.as_text()


def test_recovery_explained_by_a_missing_request_is_not_a_violation() -> None:
    """n2 recovers a promise that it wrote, and the event of the request is lost."""
    lines = build(
        """
        n3 prepare 2.n3 to n2
        n2 gets prepare 2.n3
        n1 prepare 1.n1 to n2
        n2 gets prepare 1.n1
        n2 nack 1.n1 for 2.n3
        n2 killed
        n2 back 2.n3
        """
    )
    assert check_lines(lines).verdict == "ok"
    asked = next(line for line in lines if line["event"] == "prepare_received")
    verdict = check_lines(without(lines, asked))
    assert verdict.verdict == "unknown", verdict.as_text()


def test_missing_acceptance_is_not_a_violation() -> None:
    """n1 learns from n2 what n2's log no longer shows."""
    lines = build(GOOD)
    gone = [
        line
        for line in lines
        if line["node"] == "n2" and line["incarnation"] == 2 and "2.n3" in str(line.get("accepted"))
    ]
    gone += [line for line in lines if line["node"] == "n2" and line["event"] == "accepted_sent"]
    assert len(gone) == 2
    lines.append({**lines[-1], "node": "n2", "incarnation": 2, "seq": 12})
    verdict = check_lines(without(lines, *gone))
    assert verdict.verdict == "unknown", verdict.as_text()


@pytest.mark.parametrize("event", ["prepare_received", "state_persisted", "nack_sent"])
def test_promise_with_the_wrong_cause_does_not_count(event: str) -> None:
    """The cause must be the send event of the same Promise."""
    lines = build(GOOD)
    other = next(line for line in lines if line["node"] == "n2" and line["event"] == event)
    received = next(
        line for line in lines if line["event"] == "promise_received" and line["source"] == "n2"
    )
    received["cause"] = line_id(other)
    verdict = check_lines(lines)
    assert verdict.violations[0].rule == "R4", verdict.as_text()
