"""A correct acceptor and a correct node, of which each program in this folder changes one part.

A ballot is a tuple (round, node), a pair is (ballot, value), and an acceptor's state in one
instance is (promised ballot, accepted pair or ``None``).
"""

import ast
import os
import random
import sys
import threading
import time
from concurrent import futures
from pathlib import Path

import grpc

sys.path.insert(0, str(Path(__file__).parents[4]))

from node.wire import paxos_pb2 as pb
from node.wire import paxos_pb2_grpc as rpc

STATE = Path(os.environ["PAXOS_STATE_DIR"])
EMPTY = (0, 0), None


def sync(path):
    """Sync a file or a directory."""
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def replace_file(path, data):
    """Replace a file's content atomically and durably."""
    temporary = path.with_suffix(".new")
    temporary.write_bytes(data)
    sync(temporary)
    temporary.replace(path)
    sync(path.parent)


def encode(record):
    """Return a record as one line."""
    return repr(record).encode() + b"\n"


def decode(line):
    """Return the record in a line."""
    return ast.literal_eval(line.decode())


def read_log(path):
    """Return a log's records. Create the log if needed, and cut off an unfinished last line."""
    path.touch()
    data = path.read_bytes()
    complete = data[: data.rfind(b"\n") + 1]
    os.truncate(path, len(complete))
    sync(path)
    sync(path.parent)
    return [decode(line) for line in complete.splitlines()]


def _key(ballot):
    return ballot.round, ballot.node_id


def _wire(ballot):
    return pb.Ballot(round=ballot[0], node_id=ballot[1])


class Acceptor(rpc.PaxosServicer):
    """An acceptor with an append-only log."""

    def __init__(self):
        self.lock = threading.Lock()
        self.states = self.load()

    def load(self):
        """Return the stored state of each instance."""
        return dict(read_log(STATE / "log"))

    def save(self, instance, state):
        """Store a state. The lock is held."""
        with (STATE / "log").open("ab") as file:
            file.write(encode((instance, state)))
            file.flush()
            os.fsync(file)

    def before_reply(self):
        """Do nothing. This is called after the lock is released."""

    def acknowledges_again(self, _instance, _pair):
        """Return whether to acknowledge an Accept below the promise, without changing state."""
        return False

    def _grant(self, instance, ballot, pair=None):
        with self.lock:
            state = self.states.get(instance, EMPTY)
            if ballot >= state[0] and state != (ballot, pair or state[1]):
                state = ballot, pair or state[1]
                self.save(instance, state)
                self.states[instance] = state
        self.before_reply()
        return state

    def Prepare(self, request, _context):  # noqa: N802
        """Promise, unless a higher ballot was promised."""
        promised, pair = self._grant(request.instance, _key(request.ballot))
        if promised > _key(request.ballot):
            return pb.PrepareReply(nack=pb.Nack(ballot=request.ballot, promised=_wire(promised)))
        report = pair and pb.Proposal(ballot=_wire(pair[0]), value=pair[1])
        return pb.PrepareReply(promise=pb.Promise(ballot=request.ballot, accepted=report))

    def Accept(self, request, _context):  # noqa: N802
        """Accept, unless a higher ballot was promised."""
        pair = _key(request.ballot), request.value
        promised, _ = self._grant(request.instance, pair[0], pair)
        if promised > pair[0] and not self.acknowledges_again(request.instance, pair):
            return pb.AcceptReply(nack=pb.Nack(ballot=request.ballot, promised=_wire(promised)))
        return pb.AcceptReply(accepted=pb.Accepted(ballot=request.ballot, value=request.value))


class Node(Acceptor):
    """A complete node. It sends no Learn, and runs a ballot for every client request."""

    def __init__(self):
        super().__init__()
        self.me = int(os.environ["PAXOS_NODE"][1:])
        entries = (entry.split("=") for entry in os.environ["PAXOS_ACCEPTORS"].split(","))
        options = [("grpc.max_reconnect_backoff_ms", 200)]
        self.peers = {
            name: rpc.PaxosStub(grpc.insecure_channel(address, options))
            for name, address in entries
        }
        self.quorum = len(self.peers) // 2 + 1
        self.calls = futures.ThreadPoolExecutor(64)
        self.rival_round = 0
        file = STATE / "round"
        self.round = decode(file.read_bytes()) if file.exists() else 0

    def next_round(self):
        """Return an unused round. The lock is held."""
        self.round = max(self.round, self.rival_round) + 1
        replace_file(STATE / "round", encode(self.round))
        return self.round

    def ask(self, method, request, names):
        """Call acceptors, and return their grants by name as soon as they form a quorum."""
        calls = {
            self.calls.submit(getattr(self.peers[name], method), request, timeout=1): name
            for name in names
        }
        granted = {}
        for call in futures.as_completed(calls):
            if call.exception() is not None:
                continue
            if call.result().HasField("nack"):
                self.rival_round = max(self.rival_round, call.result().nack.promised.round)
                continue
            granted[calls[call]] = call.result()
            if len(granted) == self.quorum:
                break
        return granted

    def prepare(self, head):
        """Run phase 1, and return the pair or ``None`` that each acceptor reported."""
        reports = {}
        for name, reply in self.ask("Prepare", pb.PrepareRequest(**head), self.peers).items():
            pair = _key(reply.promise.accepted.ballot), reply.promise.accepted.value
            reports[name] = pair if reply.promise.HasField("accepted") else None
        return reports

    def pick(self, _instance, _ballot, reports, own):
        """Return the value to propose."""
        return max(filter(None, reports.values()), default=(None, own))[1]

    def recipients(self, _reports):
        """Return the acceptors that get the Accept."""
        return self.peers

    def Propose(self, request, _context):  # noqa: N802
        """Try ballots until a value is chosen or the client's timeout expires."""
        deadline = time.monotonic() + (request.timeout_ms or 10_000) / 1000
        while time.monotonic() < deadline:
            with self.lock:
                ballot = self.next_round(), self.me
            head = {"instance": request.instance, "source": self.me, "ballot": _wire(ballot)}
            if len(reports := self.prepare(head)) >= self.quorum:
                value = self.pick(request.instance, ballot, reports, request.value)
                accept = pb.AcceptRequest(**head, value=value)
                if len(self.ask("Accept", accept, self.recipients(reports))) >= self.quorum:
                    is_own = value == request.value
                    return pb.ProposeReply(
                        outcome="CHOSEN", value=value, yours=is_own, ballot=_wire(ballot)
                    )
            time.sleep(random.uniform(0.01, 0.1))  # The backoff between ballots.
        return pb.ProposeReply(outcome="UNKNOWN", reason="no quorum in time")


def serve(servicer):
    """Serve until the process is killed."""
    server = grpc.server(futures.ThreadPoolExecutor(64))
    rpc.add_PaxosServicer_to_server(servicer, server)
    server.add_insecure_port(os.environ["PAXOS_LISTEN"])
    server.start()
    server.wait_for_termination()
