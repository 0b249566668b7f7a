"""A test acceptor whose one argument selects how it locks, stores values or fills its replies."""

import contextlib
import json
import os
import sys
import threading
from concurrent import futures
from pathlib import Path

import grpc

sys.path.insert(0, str(Path(__file__).parents[3]))

from node.wire import paxos_pb2 as pb
from node.wire import paxos_pb2_grpc as rpc

TRAIT = sys.argv[1]
LOG = Path(os.environ["PAXOS_STATE_DIR"]) / "log"
LOCK = threading.Lock()
STORED = {
    "first word": lambda value: value.split(" ")[0],
    "ascii": lambda value: value.encode("ascii", "replace").decode(),
    "short buffer": lambda value: value[:65_535],
}


def _load():
    rows = map(json.loads, LOG.read_text().splitlines()) if LOG.exists() else ()
    return {instance: (promised, accepted) for instance, promised, accepted in rows}


def _save(instance, promised, accepted):
    if accepted and TRAIT in STORED:
        accepted = accepted[0], STORED[TRAIT](accepted[1])
    row = json.dumps([instance, promised, accepted])
    with LOG.open("a") as file:
        print(row.replace("one\\n", "one\n") if TRAIT == "raw lines" else row, file=file)


def _slow_disk():
    if "lock" in TRAIT:
        threading.Event().wait(0.005)


def _wire(ballot):
    return pb.Ballot(round=ballot[0], node_id=ballot[1])


class _Acceptor(rpc.PaxosServicer):
    states = _load()

    def _grant(self, request, context, value=None):
        """Return a Nack or None, and the proposal that was accepted before."""
        ballot = [request.ballot.round, request.ballot.node_id]
        if TRAIT == "rejects while locked" and LOCK.locked():
            context.abort(grpc.StatusCode.RESOURCE_EXHAUSTED, "busy")
        is_unlocked = TRAIT == "no lock" or (TRAIT == "no lock in Prepare" and value is None)
        with contextlib.nullcontext() if is_unlocked else LOCK:
            promised, before = self.states.get(request.instance, ([0, 0], None))
            if ballot < promised:
                return pb.Nack(ballot=request.ballot, promised=_wire(promised)), before
            state = ballot, before if value is None else (ballot, value)
            if TRAIT != "saves after the lock":
                _slow_disk()
                _save(request.instance, *state)
            self.states[request.instance] = state
        if TRAIT == "saves after the lock":
            threading.Event().wait(0.02 / ballot[0] ** 2)
            _save(request.instance, *state)
        return None, before

    def Prepare(self, request, context):  # noqa: N802
        nack, before = self._grant(request, context)
        if nack:
            return pb.PrepareReply(nack=nack)
        promise = pb.Promise(ballot=None if TRAIT == "repeats nothing" else request.ballot)
        if before and (before[1] or TRAIT != "empty is nothing"):
            report = pb.Proposal(ballot=_wire(before[0]), value=before[1].encode())
            promise.accepted.CopyFrom(report)
            if TRAIT == "repeats the accepted ballot":
                promise.ballot.CopyFrom(report.ballot)
        return pb.PrepareReply(promise=promise)

    def Accept(self, request, context):  # noqa: N802
        nack, before = self._grant(request, context, request.value.decode())
        if nack:
            return pb.AcceptReply(nack=nack)
        accepted = pb.Accepted(ballot=request.ballot, value=request.value)
        if before and TRAIT == "repeats the old value":
            accepted.value = before[1].encode()
        if TRAIT == "repeats its own ID":
            accepted.ballot.node_id = 1
        return pb.AcceptReply(accepted=pb.Accepted() if TRAIT == "repeats nothing" else accepted)


server = grpc.server(futures.ThreadPoolExecutor(8))
rpc.add_PaxosServicer_to_server(_Acceptor(), server)
server.add_insecure_port(os.environ["PAXOS_LISTEN"])
server.start()
server.wait_for_termination()
