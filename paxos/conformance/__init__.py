"""Conformance checking: a replay of a log through the protocol core.

The rules in :mod:`paxos.checker` apply to any implementation. This package checks whether the
nodes behaved exactly as the protocol core does. It reads each node's events in order, passes
each input (a message, a timer, a client request, a link coming up) to
:meth:`paxos.protocol.Instance.step`, and compares the result with the log: the state before
and after, the reason for ignoring an input, the progress of a quorum, and then each record,
message, timer and reply, in order and field by field. A difference is called a *departure*.

A crash can interrupt a step's effects at any point, so effects may be missing at the end of an
incarnation (one life of a node's process). Two things are known only to the code that carries
out the effects, not to the core: a record's number in its file, which is not compared, and a
timer's random duration, which only has to be in range. A long value is represented by its
digest, which is safe because the core never inspects a value.

``inputs``   converts an event back to the input that it records;
``replay``   replays one node's events;
``earlier``  selects the steps that can be replayed in an instance that began before the run;
``shards``   replays a log that is too long for memory;
``verdict``  combines the results of all nodes, as text and as JSON.

Part: the core.
"""

from paxos.conformance.inputs import body_of, message_of, restored, stored_of
from paxos.conformance.replay import Departure, NodeReplay, OutOfOrder, Present
from paxos.conformance.verdict import (
    DEPARTED,
    OK,
    SKIPPED,
    UNKNOWN,
    Conformance,
    RunSetup,
    conform,
    conform_in_any_order,
    replay_of,
)

__all__ = [
    "DEPARTED",
    "OK",
    "SKIPPED",
    "UNKNOWN",
    "Conformance",
    "Departure",
    "NodeReplay",
    "OutOfOrder",
    "Present",
    "RunSetup",
    "body_of",
    "conform",
    "conform_in_any_order",
    "message_of",
    "replay_of",
    "restored",
    "stored_of",
]
