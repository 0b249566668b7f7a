"""Wrong: it takes any Accept of its accepted value for a duplicate, whatever the ballot."""

import paxos


class AcknowledgesByValue(paxos.Acceptor):
    def on_accept(self, source, message):
        """Acknowledge an Accept below the promise if its value is the accepted one."""
        if (
            message.ballot < self.promised
            and self.accepted
            and self.accepted.value == message.value
        ):
            reply = paxos.Accepted(self.instance, message.ballot, message.value)
            return self, [paxos.Send(source, reply)]
        return super().on_accept(source, message)
