"""A search of few schedules with many ballots: all orders in which requests reach the last node.

The other nodes get each ballot through phase 1, in one way only. An acceptor that accepts 2,
then 1, and forgets 2 tells no lie before a third ballot asks, and with three ballots a search
of all schedules does not come so far.
"""

from collections.abc import Iterator

from paxos.explorer.plain import PlainSearch, State
from paxos.explorer.tables import Action, Row
from paxos.protocol import Prepare, Promise


class LatecomerSearch(PlainSearch):
    """With whole steps, and a last node that no quorum needs."""

    def rows(self, state: State) -> Iterator[tuple[int, Row, State]]:
        """All that can happen to the last node, and the one next step of the others."""
        done = {move.action for move in self.trace(state)}
        deliveries, beginnings = [], []
        for position, row, after in super().rows(state):
            action = self.tables.actions.items[row.action]
            if position + 1 == self.model.nodes:
                yield position, row, after
            elif action.verb == "start_ballot":
                beginnings.append((position, row, after))
            elif self._is_of_phase_1(action) and action not in done:
                deliveries.append((position, row, after))
        yield from (deliveries or beginnings)[:1]

    def _is_of_phase_1(self, action: Action) -> bool:
        sent = action.envelope
        if sent is None or sent.source == self.model.nodes:
            return False
        return isinstance(sent.message, Prepare | Promise)
