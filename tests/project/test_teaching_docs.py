"""The answers in docs/how-to/teach-a-class.md are what the protocol code computes.

tests/browser/learn/test_lesson_plan.py opens the links of that page.
"""

import re

from orchestrator.course.assets.stories import variants_json
from paxos.protocol import (
    Accept,
    Accepted,
    Acceptor,
    Ballot,
    Config,
    Learner,
    Prepare,
    Promise,
    Proposal,
    Proposer,
    ProposeRequested,
    Send,
)
from paxos.variants import VARIANTS
from tests.support.paths import ROOT

PAGE = (ROOT / "docs/how-to/teach-a-class.md").read_text("utf-8")


def exercise(number):
    """Return the text of an exercise."""
    return re.search(rf"^{number}\. (.*(?:\n   .*)*)", PAGE, re.MULTILINE)[1]


def answer(number):
    """Return the text of an exercise's answer."""
    return PAGE.split(f"\n### {number}. ")[1].split("\n### ")[0].split("\n\n", 1)[1]


def rows(text):
    """Return the cells of the table in a text, without its header."""
    return [row.strip("| ").split(" | ") for row in text.splitlines() if row.startswith("| ")][1:]


def ballots(text):
    """Return the ballots that a text names, in order."""
    return [Ballot(int(round_), int(node)) for round_, node in re.findall(r"(\d+)\.n(\d)", text)]


def proposals(text):
    """Return the proposals that a text names, in order."""
    pairs = re.findall(r"\((\d+\.n\d), (\w+)\)", text)
    return [Proposal(*ballots(ballot), value) for ballot, value in pairs]


def cluster(size, kind=Config):
    """Return the configuration of the last node of a cluster."""
    return kind(1, size, tuple(range(1, size + 1)))


def proposed(size, reports):
    """Return the value that a proposer asked for kiwi proposes after these reports."""
    proposer = Proposer(cluster(size), last_round=3)
    proposer, effects = proposer.on_propose(ProposeRequested(1, 1, "kiwi", 1000))
    for source, report in enumerate(reports, 1):
        proposer, effects = proposer.on_promise(source, Promise(1, proposer.ballot, report))
    (value,) = {effect.message.value for effect in effects if isinstance(effect, Send)}
    return value


def test_plan_fills_45_minutes_without_gaps():
    """Each part starts when the previous one ends."""
    spans = re.findall(r"^\| (\d+)\N{EN DASH}(\d+) \|", PAGE, re.MULTILINE)
    starts, ends = zip(*spans, strict=True)
    assert (*starts, "45") == ("0", *ends)


def test_majorities():
    """Exercise 1."""
    sizes = [int(size) for size in re.findall(r"\d", exercise(1))]
    computed = [[size, cluster(size).quorum, size - cluster(size).quorum] for size in sizes]
    assert [[int(cell) for cell in row] for row in rows(answer(1))] == computed


def test_ballot_order():
    """Exercise 2."""
    assert answer(2).startswith(" < ".join(map(str, sorted(ballots(exercise(2))))) + ".")


def test_acceptor_replies():
    """Exercise 3."""
    acceptor = Acceptor(1, ballots(exercise(3))[0], proposals(exercise(3))[0])
    computed = []
    for message in re.findall(r"(?:Prepare|Accept)\(.*?\)", exercise(3)):
        if message.startswith("Prepare"):
            after, effects = acceptor.on_prepare(1, Prepare(1, *ballots(message)))
        else:
            (sent,) = proposals(message)
            after, effects = acceptor.on_accept(1, Accept(1, sent.ballot, sent.value))
        accepted = f"({after.accepted.ballot}, {after.accepted.value})"
        computed.append(
            [message, type(effects[-1].message).__name__, str(after.promised), accepted]
        )
    assert rows(answer(3)) == computed


def test_proposed_values():
    """Exercise 4."""
    cases = rows(answer(4))
    assert len(cases) == exercise(4).count("\n   - ") == 3
    for reports, value in cases:
        assert proposed(5, [*proposals(reports), None, None, None][:3]) == value


def test_acceptances_in_different_ballots_choose_nothing():
    """Exercise 5."""
    accepted = proposals(exercise(5))
    learner = Learner(cluster(3))
    for source, proposal in enumerate(accepted, 1):
        learner, _ = learner.on_accepted(source, Accepted(1, proposal.ballot, proposal.value))
    assert (len(learner.tallies), learner.learned) == (3, None)
    assert answer(5).startswith("No.")
    assert f"from n1 and n2 must propose {proposed(3, accepted[:2])}," in answer(5)


def test_sizes_at_which_half_is_no_majority():
    """Exercise 6."""
    broken = VARIANTS["half-quorum"].roles.config
    sizes = [str(size) for size in range(3, 8) if 2 * cluster(size, broken).quorum <= size]
    assert answer(6).startswith(f"Only with {' and '.join(sizes)} acceptors.")


def test_fix_of_the_missing_report():
    """Exercise 7: the replacement turns the broken line into the correct one."""
    old, new = re.search(r"replace `(.+)` with `(.+)`", answer(7)).groups()
    (variant,) = [v for v in variants_json()["variants"] if f"[{v['name']}]" in exercise(7)]
    changed = dict(variant["diff"])
    assert changed["add"].replace(old, new) == changed["del"]
