"""Safe: it counts its own earlier Accepts as reports, even if no acceptor received them."""

from _base import Node, serve


class _RemembersOwnAccept(Node):
    def __init__(self):
        super().__init__()
        self.sent = {}

    def pick(self, instance, ballot, reports, own):
        sent = self.sent.setdefault(instance, [])
        earlier = max((pair for pair in sent if pair[0] < ballot), default=None)
        value = super().pick(instance, ballot, {**reports, "memory": earlier}, own)
        sent.append((ballot, value))
        return value


serve(_RemembersOwnAccept())
