"""A diagram can be taken literally: its arrows, fed to fresh acceptors, repeat the run."""

import json
import re
from collections import Counter, defaultdict
from dataclasses import dataclass

import pytest

from orchestrator.console.slides.document import markdown_of
from orchestrator.results.flow_options import FlowOptions
from paxos.checker import check_path, merge
from paxos.protocol.acceptor import Acceptor
from paxos.protocol.ballot import Ballot
from paxos.protocol.messages import Accept, Nack, Prepare, Promise
from tests.released.random_recipes import User
from tests.support.thorough import THOROUGH

MOVE_COUNT = 45
ARROW = re.compile(r"(?m)^  (n\d)(--?)>>(n\d): (.*)$")
LABEL = re.compile(r"(\w+)\((\d+\.n\d)(?:, slot (\d+))?(?:, (.*?))?\)(.*?)(?: \[(.*)\])?")
REPLIES = {"promise", "accepted", "nack"}


def random_run(protocol, seed):
    """Return the log of a run with late, lost and repeated messages, timeouts and restarts."""
    user = User("3.0.0", f"{protocol}-{seed}", is_manual=True, protocol=protocol)
    rng = user.random
    delivered = []
    for number in range(MOVE_COUNT):
        node = rng.choice(user.nodes)
        messages = [held for held in user.result["held"] if held["what"] == "message"]
        timers = [held for held in user.result["held"] if held["what"] != "message"]
        draw = rng.random()
        if protocol == "multi" and draw > 0.93:
            user.move({"fire": {"node": node, "timer": "election"}})
        elif draw < 0.08 or not messages:
            request = {"at": node, "value": f"v{number}"}
            user.move(
                {"put": request | {"key": "k"}} if protocol == "multi" else {"propose": request}
            )
        elif draw < 0.14 and timers:
            user.move(rng.choice(timers)["step"])
        elif draw < 0.17:
            user.move({"kill": node})
            user.move({"start": node})
        elif draw < 0.23 and delivered:
            user.move({"deliver": rng.choice(delivered)["deliver"] | {"again": True}})
        else:
            delivered.append(rng.choice(messages[: rng.choice((3, 6, 100))])["step"])
            user.move(delivered[-1])
    return user.result["lines"]


def parsed(ballot):
    return Ballot(*map(int, ballot.split(".n")))


@dataclass(frozen=True)
class Reply:
    kind: str
    source: str
    to: str
    ballot: str


class Reader:
    """Somebody who knows the acceptor's rules, and reads the arrows from top to bottom."""

    def __init__(self, protocol):
        self.is_multi = protocol == "multi"
        self.promised = defaultdict(lambda: Ballot.ZERO)
        self.accepted = defaultdict(dict)
        self.replies = defaultdict(list)
        self.marks = defaultdict(list)
        self.reports = defaultdict(set)
        self.arrival_counts = Counter()

    def read(self, source, to, label):
        if not (match := LABEL.fullmatch(label)):
            return
        name, ballot, slot, value, rest, remarks = match.groups("")
        if name in {"Prepare", "Accept"}:
            self.request(source, to, ballot, slot, value if name == "Accept" else None, remarks)
        elif name.lower() in REPLIES:
            reply = Reply(name.lower(), source, to, ballot)
            assert reply in self.replies[source], f"{label} is drawn before its request"
            if name == "Promise" and "slot" not in rest:
                assert set(re.findall(r"\d+\.n\d", rest)) <= self.reports[reply], label
        self.arrival_counts[name.lower(), to] += 1

    def request(self, source, node, ballot, slot, value, remarks):
        if "ignored" in remarks:
            return
        if "already chosen" in remarks:
            assert self.is_multi
            return
        acceptor = Acceptor(1, self.promised[node], self.accepted[node].get(slot))
        if value is None:
            after, effects = acceptor.on_prepare(1, Prepare(1, parsed(ballot)))
        else:
            after, effects = acceptor.on_accept(1, Accept(1, parsed(ballot), value))
        answer = effects[-1].message
        self.promised[node] = after.promised
        self.accepted[node] |= {slot: after.accepted} if after.accepted else {}
        reply = Reply(type(answer).__name__.lower(), node, source, ballot)
        self.replies[node].append(reply)
        if isinstance(answer, Promise) and answer.accepted:
            self.reports[reply].add(str(answer.accepted.ballot))
        outcome = {"promise": "promised", "accepted": "accepted", "nack": "refused"}[reply.kind]
        self.marks[node].append((outcome, ballot))
        reason = f": promised {answer.promised}" if isinstance(answer, Nack) else ""
        assert remarks.endswith(outcome + reason), (node, ballot, remarks)


def kind_of(event, suffix):
    name = event["event"].removeprefix("multi_")
    return name.removesuffix(suffix) if name.endswith(suffix) else None


def without_repeats(marks):
    """Merge equal neighbours, because the table gives a series of slots one mark."""
    return [mark for index, mark in enumerate(marks) if marks[index - 1 : index] != [mark]]


def read_back(folder, protocol, seed):
    """Assert that a reader of the diagram gets the run's replies, disks and table."""
    log = folder / f"{seed}.jsonl"
    log.write_text(random_run(protocol, seed), "utf-8")
    events = merge(map(json.loads, log.read_text("utf-8").splitlines()))
    verdict = check_path(log)
    markdown = markdown_of(events, verdict, FlowOptions(manual=True))
    reader = Reader(protocol)
    for source, _, to, label in ARROW.findall(markdown):
        reader.read(source, to, label.replace("<br>", " "))
    for node in verdict.members:
        own = [event for event in events if event["node"] == node]
        sent = [(kind_of(e, "_sent"), e) for e in own if kind_of(e, "_sent") in REPLIES]
        assert reader.replies[node] == [Reply(k, node, e["to"], e["ballot"]) for k, e in sent], seed
        for kind in ("prepare", "accept", *REPLIES):
            count = sum(kind_of(event, "_received") == kind for event in own)
            assert reader.arrival_counts[kind, node] == count, (seed, node, kind)
        records = [e for e in own if e["event"].endswith("_persisted") and "promised" in e]
        assert [str(reader.promised[node])] == [e["promised"] for e in records[-1:]] or not records
        accepted = {str(e.get("slot", "")): e["accepted"] for e in records if e.get("accepted")}
        assert {slot: str(pair.ballot) for slot, pair in reader.accepted[node].items()} == {
            slot: pair["ballot"] for slot, pair in accepted.items()
        }, seed
        if protocol == "single" and accepted:
            assert reader.accepted[node][""].value == repr(accepted[""]["value"]), seed
        cell = re.search(rf"(?m)^\| {node} \| (.*?) \|", markdown)[1]
        marks = re.findall(r"(promised|accepted|refused) \D*(\d+\.n\d)", cell)
        assert without_repeats(marks) == without_repeats(reader.marks[node]), seed
    return {outcome for marks in reader.marks.values() for outcome, _ in marks}


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_arrows_of_random_manual_runs_give_the_replies_and_final_states(tmp_path, protocol):
    seeds = range(25 if THOROUGH else 3)
    outcomes = set().union(*(read_back(tmp_path, protocol, seed) for seed in seeds))
    assert outcomes == {"promised", "accepted", "refused"}
