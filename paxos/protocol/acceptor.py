"""The acceptor: phases 1(b) and 2(b) of "Paxos Made Simple" §2.2.

Safety depends on two duties, which an acceptor must also fulfil after a crash:
it keeps its promise, and it reports its accepted proposal with the highest ballot, if any.
"""

from dataclasses import dataclass, replace

from paxos.protocol.ballot import Ballot, NodeId, Proposal
from paxos.protocol.effects import AcceptorRecord, Effect, Persist, Send
from paxos.protocol.messages import Accept, Accepted, Nack, Prepare, Promise


@dataclass(frozen=True, slots=True)
class Acceptor:
    """The state of one acceptor in one instance. All of it is stored on disk.

    Attributes:
        instance: the number of the instance.
        promised: the highest ballot promised; lower ballots are rejected
            (``maxBal`` in ``Paxos.tla``).
        accepted: the highest-numbered proposal accepted, if any
            (``maxVBal`` and ``maxVal``).
    """

    instance: int
    promised: Ballot = Ballot.ZERO
    accepted: Proposal | None = None

    def on_prepare(self, source: NodeId, message: Prepare) -> tuple[Acceptor, list[Effect]]:
        """Handle Prepare: promise to reject every ballot below ``message.ballot``.

        Phase 1(b) of "Paxos Made Simple" §2.2. The promise is persisted before
        the reply is sent (§2.5): an acceptor that forgets a promise can let two
        values be chosen.

        A repeated Prepare for the promised ballot gets a Promise again, in case
        the first was lost. The state does not change, so nothing is written. If the acceptor has
        already accepted a proposal at this ballot, the Promise reports that proposal. The proposer
        is then past phase 1 and ignores the reply. (§2.2 lets the acceptor send no reply in that
        case, which only saves a message.)

        Returns:
            The next state and the effects: ``Persist`` if the state changed,
            then one ``Send`` of a ``Promise`` or a ``Nack``.
        """
        if message.ballot < self.promised:
            return self, [self._nack(source, message.ballot)]
        # No higher ballot was promised, so the acceptor can promise this one.
        # The Promise reports its accepted proposal with the highest ballot, if
        # it has any, because that proposal's value may already be chosen.
        reply = Send(source, Promise(self.instance, message.ballot, self.accepted))
        if message.ballot == self.promised:
            return self, [reply]
        promised = replace(self, promised=message.ballot)
        return promised, [promised._persist(), reply]

    def on_accept(self, source: NodeId, message: Accept) -> tuple[Acceptor, list[Effect]]:
        """Handle Accept: accept the proposal unless a higher ballot was promised.

        Phase 2(b) of §2.2. The ballot may equal the promised one or exceed it, so
        the acceptor need not have seen this ballot's Prepare. The proposal is
        persisted before the reply is sent (§2.5).

        Like the paper's acceptor, this class does not check whether it accepted
        another value at the same ballot. Sending one value per ballot is the
        proposer's duty (the log checker's rule R3), and a check here would hide a
        faulty proposer.

        Returns:
            The next state and the effects: ``Persist`` if the state changed,
            then one ``Send`` of an ``Accepted`` or a ``Nack``.
        """
        if message.ballot < self.promised:
            return self, [self._nack(source, message.ballot)]
        # Accepting ballot b also promises b, as in Phase2b of Paxos.tla. Suppose that
        # `promised` stayed at 1 after the acceptor accepted ballot 3. A delayed Accept
        # for ballot 2 could then overwrite the proposal of ballot 3 with an older one.
        accepted = replace(
            self, promised=message.ballot, accepted=Proposal(message.ballot, message.value)
        )
        reply = Send(source, Accepted(self.instance, message.ballot, message.value))
        if accepted == self:
            return self, [reply]
        return accepted, [accepted._persist(), reply]

    def _nack(self, source: NodeId, ballot: Ballot) -> Send:
        # The Nack reports the higher ballot that was promised, so the proposer can
        # retry above it (end of §2.2). A Nack helps progress; safety does not need it.
        return Send(source, Nack(self.instance, ballot, self.promised))

    def _persist(self) -> Persist:
        return Persist(AcceptorRecord(self.instance, self.promised, self.accepted))
