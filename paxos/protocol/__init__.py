"""Single-decree Paxos as a pure function: (state, input) -> (state, ordered effects).

Section numbers (§) refer to Lamport's "Paxos Made Simple". A *ballot* is the
paper's proposal number. An *instance* is one independent consensus decision.
Start with ``acceptor``, then read ``proposer`` and ``learner``.

Why it is safe. A value is *chosen* when a majority of acceptors has accepted it
at one ballot. A proposer sends Accept at ballot b only after a majority has
promised to reject every ballot below b and has reported what it accepted. Now
take any majority that could choose a value v at a lower ballot a. The two
majorities share an acceptor, and there are two cases:

- The shared acceptor promised b before it could accept at a. Then it rejects
  ballot a, so that majority never chooses v at a.
- The shared acceptor accepted v at a before it promised b. Then its Promise
  reports a proposal at a or higher. If v is chosen at a, then by induction every
  proposal from a up to b carries v. The proposer takes the value of the highest
  reported proposal, so it proposes v too.

So once a value is chosen, every higher ballot proposes the same value.

Every module in this package follows these rules:

1. No I/O, clock, randomness, logging, ``async`` or threads. An import contract
   enforces this.
2. States and messages are frozen, slotted dataclasses, so the model checker can
   hash them and tests can compare and print them.
3. Handlers are named ``on_<message>`` or ``on_<timer>``, return
   ``(state, effects)``, and never raise because of what a peer sent.
4. Effects run in list order, and a ``Persist`` precedes every ``Send`` that
   relies on it (§2.5). A crash can stop the list before or after any effect. The node, the
   simulator and the model checker all inject their crashes at these points.
5. A handler that ignores an input returns ``Ignore`` with the reason.
6. Effects never depend on set or dict order, on ``hash()`` or on floats, so two
   runs print the same bytes on every Python version.

A *driver* feeds the inputs and executes the effects: ``node/single/driver.py``
over gRPC, and ``paxos/simulator/`` in virtual time.

Modules:

- ``acceptor``, ``proposer``, ``learner``: the three roles.
- ``instance``: one node's three roles for one instance; the driver's entry point.
- ``messages``, ``kinds``: the messages, and a table of their names and fields.
- ``effects``: inputs, effects, timers and disk records.
- ``ballot``, ``quorum``, ``config``: proposal numbers, majorities and settings.
- ``non_voting``: the roles of a node that no longer votes because it lost its disk.

Part: the core.
"""

from paxos.protocol.acceptor import Acceptor
from paxos.protocol.ballot import (
    GUESTS,
    RANGE_SIZE,
    Ballot,
    NodeId,
    NumberScheme,
    Proposal,
    RangeExhausted,
    next_round,
    node_name,
)
from paxos.protocol.config import Config, Settings
from paxos.protocol.effects import (
    AcceptorRecord,
    Answer,
    CancelTimer,
    Effect,
    Ignore,
    Input,
    LearnedRecord,
    LinkUp,
    Outcome,
    Pass,
    Persist,
    ProposeRequested,
    Received,
    Record,
    RoundRecord,
    Send,
    SetTimer,
    Started,
    TimeoutFired,
    Timer,
)
from paxos.protocol.instance import ROLES, Instance, Roles, Stored
from paxos.protocol.learner import Learner, Tally
from paxos.protocol.messages import (
    Accept,
    Accepted,
    Learn,
    Learned,
    Message,
    Nack,
    Prepare,
    Promise,
    Status,
)
from paxos.protocol.proposer import PendingRequest, Phase, Proposer, Report
from paxos.protocol.quorum import majority, tolerated

__all__ = [
    "GUESTS",
    "RANGE_SIZE",
    "ROLES",
    "Accept",
    "Accepted",
    "Acceptor",
    "AcceptorRecord",
    "Answer",
    "Ballot",
    "CancelTimer",
    "Config",
    "Effect",
    "Ignore",
    "Input",
    "Instance",
    "Learn",
    "Learned",
    "LearnedRecord",
    "Learner",
    "LinkUp",
    "Message",
    "Nack",
    "NodeId",
    "NumberScheme",
    "Outcome",
    "Pass",
    "PendingRequest",
    "Persist",
    "Phase",
    "Prepare",
    "Promise",
    "Proposal",
    "ProposeRequested",
    "Proposer",
    "RangeExhausted",
    "Received",
    "Record",
    "Report",
    "Roles",
    "RoundRecord",
    "Send",
    "SetTimer",
    "Settings",
    "Started",
    "Status",
    "Stored",
    "Tally",
    "TimeoutFired",
    "Timer",
    "majority",
    "next_round",
    "node_name",
    "tolerated",
]
