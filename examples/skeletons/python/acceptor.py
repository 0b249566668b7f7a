"""The frame of a Paxos acceptor. As it stands it says yes to all, and remembers nothing.

Fill in the places marked FILL, and try it after each: README.md says how.
"""

import os
from concurrent import futures
from pathlib import Path
from threading import Lock

import grpc

pb, rpc = grpc.protos_and_services("paxos.proto")
FOLDER = Path(os.environ["PAXOS_STATE_DIR"])  # Empty at first; it outlives a kill.

# By instance. An InstanceStatus has what an acceptor must remember: `promised` and `accepted`.
states = {}
lock = Lock()


def is_below(one, other):
    """Ballots are ordered by round, then by node."""
    return (one.round, one.node_id) < (other.round, other.node_id)


def load(instance):
    """What was last saved of an instance."""
    # FILL 4: after a kill `states` is empty. Read what `save` wrote, if it wrote anything:
    # pb.InstanceStatus.FromString makes a state of the bytes.
    return states.get(instance, pb.InstanceStatus())


def save(instance, state):
    """Remember; the reply leaves after this."""
    # FILL 3: write state.SerializeToString() to a file in FOLDER. The power may fail at any
    # line: write beside it, os.fsync that, rename it, os.fsync the folder.
    states[instance] = state


class Acceptor(rpc.PaxosServicer):
    """The two calls of "Paxos Made Simple" §2.2."""

    def Prepare(self, request, _context):
        """Promise to refuse every lower ballot, and report what was accepted."""
        with lock:
            state = load(request.instance)
            # FILL 2: if request.ballot is below state.promised, refuse with
            # a pb.PrepareReply(nack=pb.Nack(ballot=request.ballot, promised=state.promised))
            # If not, it is the new promise: state.promised.CopyFrom(request.ballot)
            save(request.instance, state)
            accepted = state.accepted if state.HasField("accepted") else None
            return pb.PrepareReply(promise=pb.Promise(ballot=request.ballot, accepted=accepted))

    def Accept(self, request, _context):
        """Accept a value, unless that breaks a promise."""
        with lock:
            state = load(request.instance)
            # FILL 1: if its ballot is below the promised one, refuse as shown above,
            # with a pb.AcceptReply. If not, its ballot is promised, and
            # state.accepted becomes pb.Proposal(ballot=request.ballot, value=request.value).
            save(request.instance, state)
            return pb.AcceptReply(accepted=pb.Accepted(ballot=request.ballot, value=request.value))


if __name__ == "__main__":
    server = grpc.server(futures.ThreadPoolExecutor(8))
    rpc.add_PaxosServicer_to_server(Acceptor(), server)
    server.add_insecure_port(os.environ["PAXOS_LISTEN"])
    server.start()
    server.wait_for_termination()
