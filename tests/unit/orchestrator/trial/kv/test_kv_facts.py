"""`try --kv` reports the network's behaviour correctly, and its clients wait for replies."""

import bisect
import itertools
import random
import re

import pytest

from orchestrator.trial.kv.link_text import described, links_from
from orchestrator.trial.report import Outcome
from tests.support.trial.raft import Raft, options_of
from tests.support.trial.virtual_store import PROTOCOLS, VirtualNode, try_virtually


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def named_links(text):
    """Read the links in a description, as a user would."""
    links = set()
    for part in re.split("between|from", text)[1:]:
        senders, to, dests = (re.findall(r"n\d", side) or side for side in part.partition(" to "))
        links |= links_from(senders, dests) if to else set(itertools.permutations(senders, 2))
    return links


def test_a_description_names_exactly_its_links():
    rng, names = random.Random(1), [f"n{number}" for number in range(5)]
    for _ in range(300):
        links = set(rng.sample(sorted(links_from(names, names)), rng.randint(1, 25)))
        assert named_links(described(links)) == links


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_the_recorded_faults_explain_which_messages_were_held_and_delivered(protocol):
    [cluster] = try_virtually([], 1, protocol=protocol, names=["kv.elections"], time_s=30).clusters
    everything = links_from(cluster.names, cluster.names)
    holds, deliveries = [(0, set())], []
    for fault in cluster.faults:
        named = named_links(fault.text)
        if "delivered" in fault.text:
            deliveries.append((fault.at, named))
        elif "held" in fault.text or "healed" in fault.text:
            holds.append((fault.at, everything - named if "all" in fault.text else named))

    def at(changes, time_ns):
        return changes[bisect.bisect(changes, time_ns, key=lambda change: change[0]) - 1][1]

    delivered = [entry for entry in cluster.journal.entries if entry.event == "delivered"]
    for message in delivered:
        link = message.sender, message.dest
        if message.was_held:
            # A hold may begin while the message is on its way, which takes no measurable time.
            assert link in at(holds, message.sent_ns) | at(holds, message.sent_ns + 1000)
            assert link in at(deliveries, message.ended_ns)
        else:
            assert link not in at(holds, message.ended_ns)
    assert {entry.was_held for entry in delivered} == {True, False}


class SlowNode(VirtualNode):
    """A node that needs 0.1 s for each request of a client."""

    def receive(self):
        requests = [line for line in self.inbox if re.search(b'"src":"c[1-9]', line)]
        is_free = self.clock.now >= getattr(self, "busy_until", 0)
        self.inbox = [line for line in self.inbox if line not in requests[is_free:]]
        if requests and is_free:
            self.busy_until = self.clock.now + 0.1
        messages = super().receive()
        if waiting := requests[is_free:]:
            self.inbox, self.input_due = waiting, self.busy_until
        return messages

    def send(self, line):
        self.input_due = float("inf")
        super().send(line)


def test_a_slow_store_gets_requests_only_as_fast_as_it_answers(monkeypatch):
    monkeypatch.setattr("tests.support.trial.virtual_store.VirtualNode", SlowNode)
    run = try_virtually(["--forwards"], 1, names=["kv.quiet", "kv.partitions"])
    assert {result.outcome for result in run.report.results.values()} == {Outcome.KEPT}
    assert sum(op.end is None for op in run.clusters[0].clients.operations) <= 6


def test_a_node_that_answers_nothing_takes_no_requests_from_the_others():
    class Mute(Raft):
        def on_request(self, message):
            if self.role == "leader":
                super().on_request(message)

    run = try_virtually([], 1, names=["kv.quiet"], create=lambda *x: Mute(*x, options_of([])))
    assert run.report.outcome is Outcome.KEPT
    assert run.seconds < 4


class Primary(Raft):
    """n0 serves all requests. Each costs a message to every node, and perhaps one to forward it."""

    def tick(self, now):
        self.restart_timer(now)

    def receive(self, _now, message):
        body = message["body"]
        if body["type"] == "copy":
            return
        if self.name != "n0":
            self.outbox.append({**message, "dest": "n0"})
            return
        for name in ("n0", "n1", "n2"):
            self.send(name, "copy")
        value = body.get("value", body.get("to", self.store.get(body["key"])))
        if body["type"] == "cas" and self.store.get(body["key"]) != body["from"]:
            self.send(message["src"], "error", code=22, in_reply_to=body["msg_id"])
            return
        self.store[body["key"]] = value
        self.send(message["src"], f"{body['type']}_ok", value=value, in_reply_to=body["msg_id"])


def test_quiet_part_counts_the_messages_between_nodes_for_each_request():
    run = try_virtually([], 1, names=["kv.quiet"], create=lambda *x: Primary(*x, options_of([])))
    [part] = run.report.as_json()["parts"]
    # Two copies, and two requests in three are forwarded.
    assert part["messages_per_request"] == pytest.approx(2 + 2 / 3, abs=0.2)
    assert str(part["messages_per_request"]) in part["detail"]


def test_part_with_faults_has_no_count_of_messages():
    [part] = try_virtually([], 1, names=["kv.pauses"]).report.as_json()["parts"]
    assert (part["outcome"], part["messages_per_request"]) == (Outcome.KEPT, None)
