"""The acceptor of "Paxos Made Simple", exactly as written, as a class for Paxos Lab's nodes.

    paxos-lab try examples/acceptor_class.py

A handler returns the next state and the effects for the node to carry out, in order. Swap
`Persist` and `Send`, or change a comparison, and run the command again to see the test fail.
"""

from dataclasses import replace

import paxos
from paxos.protocol import AcceptorRecord, Effect

Step = tuple[paxos.Acceptor, list[Effect]]


class PaperAcceptor(paxos.Acceptor):
    """An acceptor that inherits three fields: `instance`, `promised` and `accepted`."""

    def on_prepare(self, source: int, message: paxos.Prepare) -> Step:
        """Promise if the ballot is higher than that of any Prepare answered before."""
        if message.ballot <= self.promised:
            return self.refuse(source, message.ballot)
        state = replace(self, promised=message.ballot)
        return state.reply(source, paxos.Promise(self.instance, message.ballot, self.accepted))

    def on_accept(self, source: int, message: paxos.Accept) -> Step:
        """Accept unless a higher ballot was promised, and remember the highest proposal."""
        if message.ballot < self.promised:
            return self.refuse(source, message.ballot)
        state = self
        # This acceptor does not raise its promise, so a lower ballot may still arrive. If that
        # replaced the higher proposal, two values could be chosen.
        if self.accepted is None or message.ballot > self.accepted.ballot:
            state = replace(self, accepted=paxos.Proposal(message.ballot, message.value))
        return state.reply(source, paxos.Accepted(self.instance, message.ballot, message.value))

    def reply(self, to: int, message: paxos.Promise | paxos.Accepted) -> Step:
        """Write the state to disk, and only then send the reply."""
        record = AcceptorRecord(self.instance, self.promised, self.accepted)
        return self, [paxos.Persist(record), paxos.Send(to, message)]

    def refuse(self, to: int, ballot: paxos.Ballot) -> Step:
        """Send a Nack with the promised ballot, which the proposer must exceed."""
        return self, [paxos.Send(to, paxos.Nack(self.instance, ballot, self.promised))]
