"""A failure of `try --kv` whose messages a test writes out: n1 accepts below its promise."""

import itertools

from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.journal import CLIENT
from orchestrator.trial.kv.network import Packet
from orchestrator.trial.kv.protocol import encode
from orchestrator.trial.kv.results import StoreResult
from orchestrator.trial.report import Outcome
from paxos.checker.registers import Fault, History, check_history
from tests.support.trial.failure_page import saved

MARKUP = '</script></pre><img src=x onerror="document.title=1"><!--$rows'


class Script:
    """A cluster without nodes. Each event takes a millisecond."""

    def __init__(self):
        self.cluster = StoreCluster(3, 1)
        self.times_ns, self.numbers = itertools.count(10**6, 10**6), itertools.count(1)

    def fault(self, text, *, is_repair=False):
        self.cluster.faults.append(Fault(next(self.times_ns), text, is_repair))

    def send(self, sender, dest, **body):
        line = encode({"src": sender, "dest": dest, "body": body}, next(self.numbers))
        self.cluster.journal.send(next(self.times_ns), packet := Packet(sender, dest, line))
        return packet

    def end(self, packet, *, arrives=True, was_held=False):
        self.cluster.journal.end(next(self.times_ns), packet, arrives=arrives, was_held=was_held)

    def deliver(self, sender, dest, **body):
        self.end(self.send(sender, dest, **body))

    def request(self, node, function):
        message = self.cluster.clients.request(node, function, 7, now_ns := next(self.times_ns))
        self.cluster.journal.add(now_ns, CLIENT, "request", encode(message, 0), node)
        return message

    def reply(self, request, **body):
        body["in_reply_to"], now_ns = request["body"]["msg_id"], next(self.times_ns)
        self.cluster.journal.add(now_ns, request["dest"], "reply", encode({"body": body}, 0))
        self.cluster.clients.on_reply(request["src"], body, now_ns)

    def violation(self):
        history = History(self.cluster.clients.operations, self.cluster.faults)
        return check_history(history).violation

    def save(self, folder, stderr=b""):
        story = [event.partition(". ")[2] for event in self.violation().lines]
        return saved(self.cluster, folder, StoreResult(Outcome.BROKEN, story=story), stderr)


def lost_write(bodies=()):
    """Return the script. n0 sends these further bodies to n1 between the write and the read."""
    script = Script()
    for _ in range(20):
        script.deliver("n0", "n1", type="accept", ballot=[1, "n0"], slot=2, value=None)
    script.deliver("n2", "n1", type="prepare", ballot=[2, "n2"])
    script.deliver("n1", "n2", type="promise", ballot=[2, "n2"])
    script.deliver("n0", "n1", type="accept", ballot=[1, "n0"], slot=2, value=None)
    script.cluster.network.hold({("n0", "n2")})
    script.fault(script.cluster.faults.pop().text)
    write = script.request("n0", "write")
    accept = {"type": "accept", "ballot": [1, "n0"], "slot": 3, "value": write["body"]}
    late, _ = (script.send("n0", dest, **accept) for dest in ("n1", "n2"))
    script.end(script.send("n2", "n0", type="prepare", ballot=[2, "n2"]), arrives=False)
    script.end(late, was_held=True)
    script.deliver("n1", "n0", type="accepted", ballot=[1, "n0"], slot=3)
    script.reply(write, type="write_ok")
    script.deliver("n2", "n1", type="accept", ballot=[2, "n2"], slot=3, value=None)
    for body in bodies:
        script.deliver("n0", "n1", **body)
    script.reply(script.request("n2", "read"), type="error", code=20)
    script.send("n1", "n2", type="accepted", ballot=[2, "n2"], slot=3)
    return script
