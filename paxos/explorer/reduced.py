"""State-space reduction that drops messages which can no longer have an effect.

A message is *dead* if delivering it, now or later, changes nothing that matters. Examples are a
Promise whose proposer is past phase 1, an Accepted for a learner that has learned, and a Prepare
whose ballot is abandoned and whose recipient has already promised that ballot or a higher one. A
state behaves the same with and without its dead messages, so the search treats the two as one.

This argument may be false for a broken protocol (such a reduction once hid a planted bug in a
study). The search therefore tests it as it runs, and raises :class:`NotReducible` if a test fails:

1. Each dropped message is delivered once to the real object, which must not change and may reply
   only with dead messages.
2. No step of a node may make a dead message live again.

The state counts of a reduced search are never reported as those of the full model. This module has
the plain engine's search, and ``reduced_arrays`` has the numpy engine's.
"""

from collections.abc import Iterator

from paxos.explorer.dead_messages import DeadMessages
from paxos.explorer.node_table import Row
from paxos.explorer.plain_engine import PlainSearch, State
from paxos.explorer.tables import Tables


class ReducedSearch(PlainSearch):
    """A breadth-first search over states without their dead messages.

    It requires whole steps, because a message cannot be test-delivered to a node that has pending
    effects.
    """

    def __init__(self, tables: Tables) -> None:
        super().__init__(tables)
        self._dead = DeadMessages(tables)

    def expand(self) -> Iterator[None]:
        """Search one more level, yielding periodically."""
        yield from super().expand()
        self._dead.test_new_messages()

    def rows(self, state: State) -> Iterator[tuple[int, Row, State]]:
        """Yield each transition of a state, with dead messages removed from the next state."""
        view = self._dead.view
        for position, row, after in super().rows(state):
            before = view(position, state[position])
            self._dead.test_step(position, before, view(position, row.target))
            stripped = self.without_dead(after)
            # A message may be dead as soon as it is sent. Sending it then changes no state, but may
            # still violate a rule.
            if stripped != state or row.broken:
                yield position, row, stripped

    def without_dead(self, state: State) -> State:
        """Return a state with its dead messages removed."""
        stripped = list(state)
        positions = range(self.model.nodes)
        for to in positions:
            ignored = self._dead.ignored_by(to, self._dead.view(to, state[to]))
            for sender in positions:
                stripped[sender] = self._dead.strip(sender, stripped[sender], to, ignored)
        return tuple(stripped)
