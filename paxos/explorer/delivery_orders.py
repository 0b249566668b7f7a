"""Narrow search with many ballots: all orders in which requests reach the last node.

The other nodes take each ballot through phase 1 in one fixed order. This finds an acceptor that
accepts ballot 2, then accepts ballot 1 and forgets ballot 2. That bug shows only in the acceptor's
Promise for a third ballot, and a full search with three ballots does not get that deep.
"""

from collections.abc import Iterator

from paxos.explorer.actions import Action
from paxos.explorer.node_table import Row
from paxos.explorer.plain_engine import PlainSearch, State
from paxos.protocol import Prepare, Promise


class LatecomerSearch(PlainSearch):
    """The search. It needs ``Model.whole_steps``, and all nodes but the last must be a quorum."""

    def rows(self, state: State) -> Iterator[tuple[int, Row, State]]:
        """Yield every transition of the last node, and the single next step of the others."""
        done = {move.action for move in self.trace(state)}
        deliveries = []
        beginnings = []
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
