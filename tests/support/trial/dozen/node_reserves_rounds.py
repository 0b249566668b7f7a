"""Safe: it reserves large rounds in blocks, and sends Accept only to the nodes that promised."""

from _base import STATE, Node, encode, replace_file, serve


class _ReservesRounds(Node):
    reserved = 0

    def next_round(self):
        self.round = max(self.round, self.rival_round, 2**40) + 1
        if self.round > self.reserved:
            self.reserved = self.round + 1000
            replace_file(STATE / "round", encode(self.reserved))
        return self.round

    def recipients(self, reports):
        return list(reports)


serve(_ReservesRounds())
