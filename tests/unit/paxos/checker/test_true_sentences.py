"""Tests that every explanation agrees with the events, whichever implementation wrote them."""

import json
import random
import re
import zipfile

import pytest

from orchestrator.course.assets.stories import story_files
from orchestrator.trial.capture.recording import TrafficCapture
from paxos.checker import explain, explain_path
from paxos.events import decode
from paxos.events.rules import OWN_CLASSES
from paxos.protocol import (
    Accept,
    Accepted,
    Ballot,
    Learn,
    Learned,
    Nack,
    Prepare,
    Promise,
    Proposal,
)
from paxos.runner.outcomes import ClientAnswer
from paxos.variants import VARIANTS
from tests.support.core.checker_cases import GOOD, LOGS
from tests.support.core.log_builder import build
from tests.support.core.random_faults import rough_world
from tests.support.core.sentence_audit import false_sentences
from tests.support.multi.stories import single_decree_stories
from tests.support.paths import DATA
from tests.support.thorough import THOROUGH
from tests.support.trial import traffic

STORED = sorted(
    [*DATA.glob("fixtures/fold/*.jsonl"), *DATA.parent.glob("released/*/runs/*/events.jsonl")]
)
NODES = ("n1", "n2", "n3")


def audited(lines):
    """Assert that a log's explanations are true, and return their sentences as one text."""
    whys = explain(lines)["whys"]
    assert false_sentences(lines, whys) == []
    return "\n".join(why["sentence"] for why in whys)


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_example_log(path):
    """These logs violate every rule, and include the unusual legal cases."""
    assert audited(build(path.read_text("utf-8")))


@pytest.mark.parametrize("path", STORED, ids=lambda path: "-".join(path.parts[-4:]))
def test_stored_log(path):
    """Real nodes wrote these logs, or the traffic recorder did."""
    events = [decode(raw) for raw in path.read_bytes().splitlines()]
    assert false_sentences(events, explain_path(path)["whys"]) == []


def test_stored_trial_of_a_complete_node():
    """The traffic recorder wrote it for five real processes."""
    with zipfile.ZipFile(DATA.parent / "released/0.2.0/runs/try-program-passed.zip") as archive:
        assert audited([decode(raw) for raw in archive.read("events.jsonl").splitlines()])


@pytest.mark.parametrize("name", VARIANTS)
def test_broken_variant_under_random_faults(name):
    """A broken node also produces unusual events that violate no rule."""
    seeds = range(len(name), len(name) + (6 if THOROUGH else 2))
    assert "".join(audited(rough_world(seed, VARIANTS[name].roles).lines) for seed in seeds)


def test_stories():
    """They have the faults that random runs lack, and a counterexample for each variant."""
    for entry in single_decree_stories()[:: 1 if THOROUGH else 4]:
        files = story_files(entry["name"])
        events = [decode(raw) for raw in files["events.jsonl"].splitlines()]
        assert false_sentences(events, json.loads(files["why.json"])["whys"]) == [], entry["name"]


@pytest.mark.parametrize("seed", range(30 if THOROUGH else 8))
def test_correct_run_and_a_prefix_of_it(seed):
    """A prefix leaves proposals open, with messages in flight."""
    events = rough_world(seed).lines
    for part in (events, events[: random.Random(seed).randrange(len(events))]):
        assert false_sentences(part, explain(part)["whys"]) == []


class RandomProgram:
    """The traffic of three nodes with random habits, both safe and unsafe."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.recording = TrafficCapture("random", "Random traffic", {"main": 1})
        self.wire = self.recording.recorder
        self.promised = dict.fromkeys(NODES, Ballot(0, 0))
        self.accepted = {node: [] for node in NODES}
        self.remembered = {node: [] for node in NODES}
        self.late = []
        self.quorums = self.random.choice([(2, 2), (3, 1), (3, 2)])
        habits = ("remembers", "internal", "paper", "strict")
        self.habits = {habit for habit in habits if self.random.random() < 0.4}

    def lines(self):
        """Run six ballots in random order, and return the recorded events."""
        for round_ in self.random.sample(range(1, 7), 6):
            self._propose(self.random.choice(NODES), round_)
            while self.late and self.random.random() < 0.7:
                self._deliver(self.late.pop(self.random.randrange(len(self.late))))
        return self.recording.events()

    def _propose(self, node, round_):
        ballot, own = Ballot(round_, int(node[1])), self.random.choice(["apple", "pear", "it's"])
        request = self.wire.requested(node, 1, own, 100)
        promises = self._broadcast(node, Prepare(1, ballot), self.quorums[0])
        if "remembers" not in self.habits:
            self.remembered[node].clear()
        self.remembered[node] += [p.accepted for p in promises.values() if p.accepted]
        if len(promises) >= self.quorums[0]:
            value = max(self.remembered[node], key=lambda pair: pair.ballot, default=None)
            value = own if value is None else value.value
            votes = self._broadcast(node, Accept(1, ballot, value), self.quorums[1])
            if len(votes) >= self.quorums[1]:
                named = self.random.choice([(), tuple(sorted(int(voter[1]) for voter in votes))])
                if self.random.random() < 0.4:
                    self.wire.exchanged(node, "n2", Learn(1, ballot, value, named), Learned(1))
                self.wire.answered(request, ClientAnswer("ok", value, yours=value == own))
                return
        if self.random.random() < 0.4:
            self.wire.answered(request, ClientAnswer("failed", None))

    def _broadcast(self, node, request, quorum):
        """Send a request to all nodes, and return the grants. Surplus calls may arrive late."""
        granted = {}
        for to in self.random.sample(NODES, 3):
            if to == node and "internal" in self.habits:
                reply = self._handle(to, request)
            elif len(granted) >= quorum and self.random.random() < 0.7:
                self.late.append(self.wire.sent(node, to, request))
                continue
            else:
                reply = self._deliver(self.wire.sent(node, to, request))
            if isinstance(reply, Promise | Accepted):
                granted[to] = reply
        return granted

    def _deliver(self, call):
        entered, reply = self.wire.delivered(call), self._handle(call.to, call.message)
        if self.random.random() < 0.1:
            return None
        self.wire.returned(self.wire.replied(entered, reply))
        return reply

    def _handle(self, node, request):
        ballot, promised = request.ballot, self.promised[node]
        is_accept = isinstance(request, Accept)
        if ballot < promised or (is_accept and "strict" in self.habits and ballot != promised):
            return Nack(1, ballot, promised)
        if not (is_accept and "paper" in self.habits):
            self.promised[node] = ballot
        if is_accept:
            self.accepted[node].append(Proposal(ballot, request.value))
            return Accepted(1, ballot, request.value)
        below = [pair for pair in self.accepted[node] if pair.ballot < ballot]
        return Promise(1, ballot, max(below, key=lambda pair: pair.ballot, default=None))


@pytest.mark.parametrize("first_seed", range(0, 1000 if THOROUGH else 200, 50))
def test_traffic_of_random_programs(first_seed):
    """They use flexible quorums, remember reports, and call their own acceptor internally."""
    for seed in range(first_seed, first_seed + 50):
        assert audited(RandomProgram(seed).lines()), seed


def test_reply_before_a_majority_does_not_count_later_acceptances():
    """With flexible quorums, n3 answers after one acceptance, and the others follow."""
    recording = TrafficCapture("flexible", "Flexible quorums", {"main": 1}, "n3")
    wire, ballot = recording.recorder, Ballot(1, 3)
    request = wire.requested("n3", 1, "apple", 100)
    for node in NODES:
        wire.exchanged("n3", node, Prepare(1, ballot), Promise(1, ballot, None))
    late = [wire.sent("n3", node, Accept(1, ballot, "apple")) for node in ("n1", "n2")]
    wire.exchanged("n3", "n3", Accept(1, ballot, "apple"), Accepted(1, ballot, "apple"))
    wire.answered(request, ClientAnswer("ok", "apple", yours=True))
    for call in late:
        wire.replied(wire.delivered(call), Accepted(1, ballot, "apple"))
    assert "n3 may reply" not in audited(recording.events())


@pytest.mark.parametrize(
    ("script", "said"),
    [
        ("a1 a3 p2:1", "need not report its higher acceptance"),
        ("c1 p2:1", "it may have accepted that, but the traffic does not show it"),
        ("a1 p2:1", "and the log shows nothing higher"),
    ],
)
def test_report_of_a_recorded_acceptor(script, said):
    """Traffic does not show an acceptance whose reply was lost."""
    assert said in audited(traffic.acceptor(script).events())


START = "client n1 apple\nphase1 1.n1 by n1 n2\n"


@pytest.mark.parametrize(
    ("script", "said"),
    [
        ("n1 prepare 2.n1 to n2\nn1 prepare 1.n1 to n2", "starts 1.n1, below 2.n1"),
        (
            START + "n1 prepare 2.n1 to n2\nn2 nack 2.n1 for 1.n1\nn1 gets nack 2.n1 from n2",
            "although its Nack names no higher ballot",
        ),
        (
            START + "n3 nack 1.n1 for 2.n2\nn1 gets nack 1.n1 from n3\nn2 prepare 2.n2 to n1",
            "and reports that it has promised 2.n2, a ballot of n2",
        ),
        (START + "phase2 1.n1 apple by n2\nn1 fails apple", "failed, and the log does not show"),
        (START + "n1 fails apple", "failed: it was never chosen for this request"),
        (START + "phase2 1.n1 apple by n1 n2 n3", "more than the 2 acceptances"),
        (
            "n1 prepare 1.n1 to n2\nn2 gets prepare 1.n1\nn2 killed\nn2 back",
            "recovered no promise and no accepted value",
        ),
        (
            START + "phase2 1.n1 apple by n1\nphase1 2.n1 by n2 n3\nphase2 2.n1 apple by n2\n"
            "n1 answers apple",
            "no quorum had accepted it at a single ballot by then",
        ),
        (
            "client n3 apple\n" + START + "phase2 1.n1 apple by n1 n2\nn3 answers apple",
            "it could not yet know that a quorum had accepted it",
        ),
        (
            START + "phase2 1.n1 apple by n1\nclient n2 pear\nphase1 2.n2 by n2 n3\n"
            "phase2 2.n2 pear by n2\nphase1 3.n3 by n1 n2 n3\nphase2 3.n3 apple by n3",
            "reported it at 1.n1, and n1 and n3 reported nothing higher",
        ),
    ],
)
def test_unusual_log_gets_a_true_sentence(script, said):
    """The built-in nodes never behave in these ways."""
    assert said in audited(build(script))


def test_class_that_follows_the_paper_is_not_said_to_have_accepted_nothing():
    """It accepted a ballot above the one that it promises, and need not report that."""
    events = build(
        "client n2 pear\nphase1 2.n2 by n1 n2\nphase2 2.n2 pear by n3\nn1 prepare 1.n1 to n3\n"
        "n3 gets prepare 1.n1\nn3 promise 1.n1\nn3 nack 1.n1 for 2.n2"
    )
    for event in events:
        if event["event"] == "node_started":
            event["variant"] = OWN_CLASSES
    assert "n3 reports nothing: it was seen to accept nothing below 1.n1" in audited(events)


@pytest.mark.parametrize("is_earlier", [True, False])
def test_remembered_proposal_is_cited_only_if_it_came_first(is_earlier):
    """The Promises report 'apple', but n3 proposes the value of a ballot in between."""
    between = "n2 accept 2.n2 pear to n2\n"
    events = build(
        f"{START}phase2 1.n1 apple by n1\nclient n2 pear\nphase1 2.n2 by n2 n3\n"
        f"phase1 3.n3 by n1 n3\n{between * is_earlier}n3 accept 3.n3 pear to n3\n{between}"
    )
    for event in events:
        if event["event"] == "node_started":
            event["variant"] = OWN_CLASSES
    said = "it was proposed at 2.n2" if is_earlier else "its proposal at 2.n2 only later"
    assert said in audited(events)


def test_reply_that_arrived_too_late_is_not_said_to_be_in_flight():
    """The proposer received the Promise and ignored it."""
    events = build("client n1 apple\nphase1 1.n1 by n1 n2")
    events[-1]["ignored"] = "this ballot was abandoned"
    assert "arrived but was not counted" in audited(events)


def test_missing_events_are_not_taken_for_events_that_never_happened():
    """The log lacks one event of n2."""
    events = build(GOOD + "client n1 plum\nn2 promise 3.n1 with 2.n3 apple")
    events.remove(next(event for event in events if (event["node"], event["seq"]) == ("n2", 3)))
    text = audited(events)
    assert "and the log shows nothing higher" in text
    assert "(as far as the log shows: it lacks events of n2)" in text


@pytest.mark.parametrize(
    ("true", "false"),
    [
        ("chosen: [^:]* had accepted it", "chosen: n1, n2 and n3 had accepted it"),
        ("n2 and n3 have accepted it", "n3 have accepted it"),
        ("have accepted it at 2.n3", "have accepted it at 1.n1"),
        ("must propose 'apple'", "must propose 'pear'"),
        ("n2 reported it", "n3 reported it"),
        ("n1 and n2 promised", "n1 and n3 promised"),
        (r"it has promised 2\.n3 \(n2/2/\d+\)", "it has promised 2.n3 (n2/1/5)"),
        (r"before \(orchestrator/1/1\)", "before (orchestrator/1/2)"),
        ("its first ballot", "as everybody knows"),
    ],
)
def test_audit_catches_a_planted_false_sentence(true, false):
    """Each case changes the nodes, count, ballot, value or event of one true sentence."""
    events = build(GOOD)
    whys = explain(events)["whys"]
    why = next(why for why in whys if re.search(true, why["sentence"]))
    why["sentence"] = re.sub(true, false, why["sentence"])
    (complaint,) = false_sentences(events, whys)
    assert why["sentence"] in complaint


def test_audit_catches_evidence_from_after_the_event():
    """The cited event exists, but follows the explained one."""
    events = build(GOOD)
    why = next(why for why in explain(events)["whys"] if why["kind"] == "chosen")
    why["events"].append("n3/1/12")
    assert "comes later" in false_sentences(events, [why])[0]
