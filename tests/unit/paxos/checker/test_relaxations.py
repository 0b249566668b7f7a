"""R1 and R4 allow two safe designs in users' code, and still catch their unsafe neighbours."""

from dataclasses import dataclass, replace

import pytest

from orchestrator.trial.capture.recording import TrafficCapture
from orchestrator.trial.proposer.failures import sentence_of
from orchestrator.utils.paths import LabPaths
from paxos import explorer, protocol
from paxos.checker import check_lines, check_path, explain
from paxos.events import event_id_of
from paxos.events.rules import OWN_CLASSES
from paxos.explorer import counterexample
from paxos.explorer.plain_engine import PlainSearch
from paxos.protocol import Accept, Accepted, Ballot, Prepare, Promise, Proposal, Roles, Send
from paxos.scenario import parse
from paxos.simulator import Conditions, World
from paxos.simulator.implementation import Implementation
from paxos.simulator.player import play
from paxos.variant_lookup import protocol_under_test
from paxos.variants import VARIANTS
from tests.support.core.sentence_audit import false_sentences
from tests.support.trial.traffic import acceptor


def rules_of(verdict):
    """List the violated rules in order."""
    return [violation.rule for violation in verdict.violations]


def checked(recording, folder):
    """Return the rules that recorded traffic violates. Its run directory must give the same."""
    rules = rules_of(recording.verdict())
    assert rules_of(check_path(recording.keep(LabPaths(folder)))) == rules
    events = recording.events()
    assert not false_sentences(events, explain(events)["whys"])
    return rules


@pytest.mark.parametrize(
    ("script", "rules"),
    [
        ("a1 p2:1 a1", []),
        ("a1 p2:1 kill a1 p3:1 a1", []),
        ("a1 a2 p3:2 a1", []),
        # The Accept took effect before the kill, or may have.
        ("c1 kill p2:1 a1", []),
        ("c1 kill a2 p3:2 a1", []),
        ("p2 a1", ["R1"]),
        ("a1 p3:1 a2", ["R1"]),
        ("a2 p3:2 a1", ["R1"]),
        ("n1 a2 p3:2 a1", ["R1"]),
        ("c1 kill p2 a1", ["R1"]),
        ("c1 kill p2 p3:1 a1", ["R1"]),
        # The repeated Accept changed the acceptor's state.
        ("a1 p3:1 a1 p2:1", ["R1"]),
        ("a1 a2 p3:2 a1 p4:1", ["R2"]),
    ],
)
def test_program_may_acknowledge_only_an_earlier_acceptance_again(script, rules, tmp_path):
    """All these Accepts carry the same value."""
    assert checked(acceptor(script), tmp_path) == rules


APPLE, PEAR = Proposal(Ballot(1, 1), "apple"), Proposal(Ballot(1, 2), "pear")
HELD = {"n1": APPLE, "n2": PEAR, "n3": None}


def retrying(first, second, value):
    """Record n3 hearing ``first`` in one ballot and ``second`` in the next, then proposing."""
    recording = TrafficCapture("try-proposer", "A proposer alone", {"main": 1}, "n3")
    exchanged = recording.recorder.exchanged
    for node in ("n1", "n2"):
        ballot, own = HELD[node].ballot, HELD[node].value
        recording.recorder.requested(node, 1, own, 100)
        for other in (node, "n3"):
            exchanged(node, other, Prepare(1, ballot), Promise(1, ballot, None))
        exchanged(node, node, Accept(1, ballot, own), Accepted(1, ballot, own))
    recording.recorder.requested("n3", 1, "kiwi", 100)
    for ballot, heard in ((Ballot(1, 3), first), (Ballot(2, 3), second)):
        for node in heard.split():
            exchanged("n3", node, Prepare(1, ballot), Promise(1, ballot, HELD[node]))
    exchanged("n3", "n3", Accept(1, ballot, value), Accepted(1, ballot, value))
    return recording


@pytest.mark.parametrize(
    ("first", "second", "value", "rules"),
    [
        ("n2", "n1 n3", "pear", []),
        ("n2", "n1 n3", "apple", []),
        # n3 may have promised itself internally.
        ("n2", "n1", "pear", []),
        ("n2", "n1 n3", "kiwi", ["R4"]),
        ("n1", "n2 n3", "apple", ["R4"]),
        ("", "n2", "apple", ["R4"]),
        ("n2", "n3", "pear", ["R4"]),
    ],
)
def test_program_may_use_a_remembered_report_unless_its_quorum_reports_a_higher_one(
    first, second, value, rules, tmp_path
):
    """It still needs a quorum of Promises for the current ballot."""
    assert checked(retrying(first, second, value), tmp_path) == rules


def test_explanation_of_a_remembered_report_cites_the_report_and_the_quorum():
    """It must not claim that the quorum reported the value, or that it reported nothing."""
    events = retrying("n2", "n1 n3", "pear").events()
    (why,) = (w for w in explain(events)["whys"] if "n3 may propose" in w["sentence"])
    by_id = {event_id_of(event): event for event in events}
    report, *promises = (by_id[name] for name in why["events"])
    assert why["sentence"] == (
        f"n3 may propose 'pear': it was proposed at 1.n2 ({event_id_of(report)}), and n1 and n3 "
        "promised 2.n3 and reported nothing above 1.n2"
    )
    assert report["accepted"] == {"ballot": "1.n2", "value": "pear"}
    assert [(p["source"], p["ballot"]) for p in promises] == [("n1", "2.n3"), ("n3", "2.n3")]


def test_only_an_accept_without_any_promise_is_called_a_skipped_phase_1():
    """A quorum that is too small is another mistake."""
    (skipped,) = retrying("n3", "", "kiwi").verdict().violations
    assert "phase 1 is never skipped" in sentence_of(skipped)
    (too_few,) = retrying("", "n3", "kiwi").verdict().violations
    assert "contract" not in sentence_of(too_few)


def test_ballot_reused_after_a_restart_names_the_acceptors_that_make_it_safe():
    """Two values in one incarnation are not safe among any acceptors."""
    recording, ballot = TrafficCapture("try-proposer", "Reuse", {"main": 1}, "n3"), Ballot(1, 3)
    recording.recorder.sent("n3", "n1", Prepare(1, ballot))
    recording.killed()
    recording.started()
    recording.recorder.sent("n3", "n1", Prepare(1, ballot))
    for value in ("apple", "pear"):
        recording.recorder.sent("n3", "n1", Accept(1, ballot, value))
    reused, two_values = (v for v in recording.verdict().violations if v.rule == "R3")
    assert "safe only among acceptors that promise only strictly higher" in sentence_of(reused)
    assert "contract" not in sentence_of(two_values)


@dataclass(frozen=True)
class AcknowledgesAgain(protocol.Acceptor):
    # The model checker has no move for a step that changes nothing and sends nothing new.
    has_repeated: bool = False

    def is_known(self, message):
        """Return whether the Accept is the one that it holds."""
        return self.accepted == Proposal(message.ballot, message.value)

    def on_accept(self, source, message):
        """Acknowledge a known Accept even below the promise, and write nothing."""
        if self.is_known(message):
            reply = Accepted(self.instance, message.ballot, message.value)
            return replace(self, has_repeated=True), [Send(source, reply)]
        return super().on_accept(source, message)


class AcknowledgesSameValue(AcknowledgesAgain):
    def is_known(self, message):
        """Ignore the ballot, which is unsafe."""
        is_low = message.ballot < self.promised
        return is_low and self.accepted is not None and self.accepted.value == message.value


@dataclass(frozen=True)
class Remembers(protocol.Proposer):
    kept: protocol.Report | None = None

    def begin(self):
        """Keep the highest report for the next ballot."""
        return protocol.Proposer.begin(replace(self, kept=self.highest_report()))

    def highest_report(self):
        """Return the higher of the kept report and those of this ballot."""
        known = filter(None, (self.kept, super().highest_report()))
        return max(known, key=lambda report: report.accepted.ballot, default=None)


class PrefersRemembered(Remembers):
    def highest_report(self):
        """Prefer the kept report to a higher one, which is unsafe."""
        return self.kept or super().highest_report()


def duel(seed, roles, variant=None):
    """Simulate two proposers on a slow network that duplicates messages."""
    conditions = Conditions(latency_least_us=1_000, latency_most_us=50_000, duplicate_percent=50)
    world = World(seed, 3, conditions=conditions, roles=roles, variant=variant)
    world.propose(0, 1, "apple")
    world.propose(60, 3, "pear")
    world.run(2_000)
    return world


def test_verdict_of_a_world_relaxes_the_rules_for_a_users_class():
    """The log itself stays as it was, unless the world is given the variant's name."""
    roles = Roles(acceptor=AcknowledgesAgain)
    seed = next(seed for seed in range(50) if not duel(seed, roles, "one-of-ours").verdict().ok)
    world = duel(seed, roles)
    assert world.verdict().ok
    assert rules_of(check_lines(world.lines))[0] == "R1"
    assert check_lines(duel(seed, roles, OWN_CLASSES).lines).ok


def test_verdict_of_a_world_keeps_the_strict_rules_for_a_variants_class():
    """The paper allows this variant's first mistake, so only the strict R1 reports it."""
    roles = VARIANTS["promise-not-raised"].roles
    assert any("R1" in rules_of(duel(seed, roles).verdict()) for seed in range(50))


class Scripted(PlainSearch):
    """A search of one interleaving. ``3 apple`` proposes, and ``3 Prepare 1.n1 1`` delivers."""

    def __init__(self, tables, moves):
        super().__init__(tables)
        self.moves = moves

    def rows(self, state):
        """Yield the next move of the script."""
        self.last = state
        wanted = self.moves[len(self.trace(state)) :][:1]
        for position, row, after in super().rows(state):
            action = self.tables.actions.items[row.action]
            what = action.value or action.verb
            if sent := action.envelope:
                what = f"{type(sent.message).__name__} {sent.message.ballot} {sent.source}"
            if action.after:
                what += " {} after {}".format(*action.after)
            if [f"{position + 1} {what}"] == wanted:
                yield position, row, after


def phase_1(ballot, *acceptors):
    """List the moves in which these acceptors promise a ballot."""
    owner = ballot[-1]
    return [
        move
        for node in acceptors
        for move in (f"{node} Prepare {ballot} {owner}", f"{owner} Promise {ballot} {node}")
    ]


APPLE_AT_N1 = ["1 apple", *phase_1("1.n1", 1, 3), "1 Accept 1.n1 1"]
PEAR_AT_N2 = [*APPLE_AT_N1, "2 pear", *phase_1("1.n2", 2, 3), "2 Accept 1.n2 2", "3 apple"]
REPEATED = [*APPLE_AT_N1, "3 pear", "1 Prepare 1.n3 3", "1 Accept 1.n1 1"]
UNREPLIED = [*APPLE_AT_N1[:-1], "1 Accept 1.n1 1 kill after 1", "1 start", *REPEATED[-3:]]
OVERTAKEN = [*APPLE_AT_N1, "2 apple", *phase_1("1.n2", 2, 3), "3 pear", "1 Prepare 1.n3 3"]
HIGH_THEN_LOW = [*PEAR_AT_N2, *phase_1("1.n3", 2), "3 start_ballot", *phase_1("2.n3", 1, 3)]
LOW_THEN_HIGH = [*PEAR_AT_N2, *phase_1("1.n3", 1), "3 start_ballot", *phase_1("2.n3", 2, 3)]


@pytest.mark.parametrize(
    ("roles", "moves", "name", "rule"),
    [
        (Roles(acceptor=AcknowledgesAgain), REPEATED, OWN_CLASSES, None),
        (Roles(acceptor=AcknowledgesAgain), REPEATED, "one-of-ours", "R1"),
        (Roles(acceptor=AcknowledgesAgain), UNREPLIED, OWN_CLASSES, None),
        (Roles(acceptor=AcknowledgesSameValue), [*OVERTAKEN, "1 Accept 1.n2 2"], OWN_CLASSES, "R1"),
        (Roles(proposer=Remembers), HIGH_THEN_LOW, OWN_CLASSES, None),
        (Roles(proposer=Remembers), HIGH_THEN_LOW, "one-of-ours", "R4"),
        (Roles(proposer=Remembers), LOW_THEN_HIGH, OWN_CLASSES, None),
        (Roles(proposer=PrefersRemembered), LOW_THEN_HIGH, OWN_CLASSES, "R4"),
    ],
)
def test_model_checker_and_log_checker_relax_the_rules_only_for_users_classes(
    roles, moves, name, rule
):
    """The same interleaving violates the strict rule if the class is one of the lab's variants."""
    implementation, model = (
        Implementation(roles, name=name),
        explorer.Model(3, 3, 2, 4, 1, whole_steps=True),
    )
    search = Scripted(explorer.Tables(model, protocol_under_test(implementation)), moves)
    assert search.run((), 1_000, None).first_broken == rule
    trace = search.trace(search.last)
    assert len(trace) == len(moves)
    data = counterexample.scenario(
        trace, model, protocol_under_test(implementation), title="relaxed", breaks="R1"
    )
    played = play(parse("relaxed", data), 3, 1, implementation)
    assert played.failure is None
    assert rules_of(check_lines(played.world.lines))[:1] == ([rule] if rule else [])
