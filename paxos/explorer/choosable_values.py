"""Search for the values that the correct protocol can still choose from a given state.

The node model (``tables``) includes everything that a node can do, which gives too many states for
five nodes and two ballots. This search calls the real acceptors and proposers, but omits what has
no influence on the value that the *correct* protocol chooses:

1. *No learning.* Learning only stops a proposer and changes no acceptor, so a search without
   learning misses no value.
2. *No Nacks.* A Nack only says how high the next ballot must be. In this search, a proposer may
   start above any ballot that an acceptor may have promised, even if no Nack has reported that
   ballot.
3. *Promises arrive at once.* A delayed Promise is treated as a Promise that was sent later. A lost
   Promise is left out: its only effect is that its acceptor rejects more requests, which cannot
   help any value to be chosen.
4. *Acceptors are interchangeable.* A quorum depends on how many acceptors reply, not on which ones.
   So a state stores the acceptors sorted, and two states that differ only in the order of the
   acceptors are the same.
5. *Obsolete data is dropped*: requests that would be rejected, Promises for a ballot that is past
   phase 1, and acceptances of proposals that can no longer be chosen.

Each abstraction allows at least what real nodes can do, so a value that cannot be chosen in this
search cannot be chosen by real nodes either. The abstractions may be wrong for a broken protocol,
so broken protocols are checked with the node model. A test compares the two searches.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from typing import Final, NamedTuple

from paxos import protocol
from paxos.explorer.node import Pair
from paxos.explorer.numbering import Interned, bits_of

_REQUEST: Final = 1
"""The request number of the single client request that each ballot has in this search."""


@dataclass(frozen=True, slots=True)
class AcceptorStart:
    """An acceptor at the start of the search.

    Attributes:
        node: its node ID, used only to find this acceptor's Promises among those that the proposers
            received before the search.
        acceptor: its state, taken from its disk if it is down.
        accepted: every (ballot, value) pair that it ever accepted, including overwritten ones.
        requests: Prepares and Accepts that may still reach it.
        promises: its Promises that may still be delivered, with their recipients.
        gone: whether it has lost its disk and will never reply again.
    """

    node: protocol.NodeId
    acceptor: protocol.Acceptor
    accepted: frozenset[Pair] = frozenset()
    requests: tuple[protocol.Prepare | protocol.Accept, ...] = ()
    promises: tuple[tuple[protocol.NodeId, protocol.Promise], ...] = ()
    gone: bool = False


@dataclass(frozen=True, slots=True)
class ChoiceBounds:
    """The bounds of the search, counted from the initial state.

    Attributes:
        ballot_starters: the nodes that may start ballots.
        values: the values that new clients may propose.
        ballots: the total number of ballots that may be started.
        crashes: the total number of times that a proposer may lose its memory.
        limit: the maximum number of states to visit.
    """

    ballot_starters: tuple[protocol.NodeId, ...]
    values: tuple[str, ...]
    ballots: int
    crashes: int = 0
    limit: int = 100_000


@dataclass(frozen=True, slots=True)
class Choices:
    """The result of the search.

    Attributes:
        values: the values that are chosen in some state, in the order in which they were found.
        two: whether two values are chosen in one state.
        depth: the number of levels.
        complete: whether every state was visited.
    """

    values: tuple[str, ...]
    two: bool
    states: int
    depth: int
    complete: bool


class _Column(NamedTuple):
    """An acceptor within a state, encoded as small integers.

    Attributes:
        acceptor_index: the index ``i`` of its :class:`Acceptor` state, or ``-1 - i`` if its disk
            is lost.
        history: bit set of the (ballot, value) pairs that it has accepted and that may still be
            chosen.
        accepts: bit set of the Accepts that were sent to it before the search.
        prepares: bit set of the proposers whose Prepare from before the search may still arrive.
        late: for each proposer, the reports in this acceptor's Promises that were sent before the
            search and may still arrive. A *report* is the accepted proposal in a Promise.
        heard: for each proposer, the report that it has received from this acceptor for its current
            ballot; -1 if it has received none.
    """

    acceptor_index: int
    history: int
    accepts: int
    prepares: int
    late: tuple[tuple[int, ...], ...]
    heard: tuple[int, ...]

    def heard_as(self, position: int, report: int) -> _Column:
        """Return a copy in which the proposer at ``position`` has received ``report``.

        The copy drops that proposer's Prepare and this acceptor's Promises to it, if any of them
        are still in flight from before the search.
        """
        return self._replace(
            prepares=self.prepares & ~(1 << position),
            late=_with_item(self.late, position, ()),
            heard=_with_item(self.heard, position, report),
        )


class _State(NamedTuple):
    """A state of the search. The columns are sorted, which makes acceptors interchangeable.

    Attributes:
        columns: the number of each acceptor's :class:`_Column`.
        proposed: bit set of the pairs that were sent in an Accept to all acceptors.
        chosen: bit set of the chosen values.
    """

    columns: tuple[int, ...]
    proposers: tuple[int, ...]
    proposed: int
    chosen: int
    ballots: int
    crashes: int


Watch = Callable[[int], bool]
"""A callback that periodically receives the state count; false stops the search."""


def find_choices(
    acceptors: Sequence[AcceptorStart],
    proposers: Sequence[protocol.Proposer],
    bounds: ChoiceBounds,
    watch: Watch | None = None,
) -> Choices:
    """Visit every reachable state, breadth-first.

    Args:
        proposers: the proposers that may start a ballot or have one in progress. The caller must
            omit the proposers of nodes that have learned the chosen value.
    """
    search = _Search(acceptors, proposers, bounds)
    try:
        return search.run(watch)
    finally:
        # The caches form a reference cycle, which would keep the tables alive until the next GC.
        vars(search).clear()


class _Search:
    """The search. It numbers all objects, and caches each handler's result by those numbers."""

    def __init__(
        self,
        acceptors: Sequence[AcceptorStart],
        proposers: Sequence[protocol.Proposer],
        bounds: ChoiceBounds,
    ) -> None:
        self._bounds = bounds
        self._quorum = protocol.majority(len(acceptors))
        self._acceptors: Interned[protocol.Acceptor] = Interned()
        self._reports: Interned[protocol.Proposal | None] = Interned()
        self._proposers: Interned[protocol.Proposer] = Interned()
        self._pairs: Interned[protocol.Proposal] = Interned()
        self._values: Interned[str] = Interned()
        self._columns: Interned[_Column] = Interned()
        # ``_would_accept`` holds, for each acceptor state, the pairs that it would accept and
        # does not hold yet. ``_value_bits`` holds, for each pair, the bit that stands for its value.
        self._would_accept: list[int] = []
        self._value_bits: list[int] = []
        self._ids = tuple(proposer.config.node_id for proposer in proposers)
        # A request that was sent before the search can reach only the acceptors that it is still in
        # flight to. A request of a new ballot can reach every acceptor.
        self._initial_ballots = tuple(proposer.ballot for proposer in proposers)
        self._initial_rounds = {0, *(ballot.round for ballot in self._initial_ballots)} | {
            request.ballot.round for start in acceptors for request in start.requests
        }
        self._accepts = cache(self._find_accepts)
        self._promises = cache(self._find_promises)
        self._with_history = cache(self._find_with_history)
        self._unheard = cache(self._find_unheard)
        self._phase_2_starts = cache(self._find_phase_2_start)
        self._begun = cache(self._find_begun)
        self._acting = cache(self._find_acting)
        columns = [self._column(start, proposers) for start in acceptors]
        numbers = tuple(self._proposers.number(_at_start(proposer)) for proposer in proposers)
        self._first = self._canonical(columns, numbers, 0, 0, 0, 0)

    def run(self, watch: Watch | None) -> Choices:
        seen = {self._first}
        level = [self._first]
        depth = 0
        chosen = self._first.chosen
        two = False
        complete = True
        while level and complete:
            depth += 1
            following = []
            for count, state in enumerate(level):
                two = two or state.chosen.bit_count() > 1
                for after in self._successors(state):
                    if after not in seen:
                        seen.add(after)
                        following.append(after)
                        chosen |= after.chosen
                stopped = count % 500 == 0 and watch is not None and not watch(len(seen))
                if stopped or len(seen) > self._bounds.limit:
                    complete = False
                    break
            level = following
        values = tuple(self._values.items[bit] for bit in bits_of(chosen))
        return Choices(values, two, len(seen), depth, complete)

    # Numbering.

    def _column(self, start: AcceptorStart, proposers: Sequence[protocol.Proposer]) -> int:
        acceptor_index = self._acceptor(start.acceptor)
        heard = []
        late = []
        prepares = 0
        for position, proposer in enumerate(proposers):
            is_preparing = proposer.phase is protocol.Phase.PREPARING
            reports = {report.node: report.accepted for report in proposer.promises}
            is_counted = is_preparing and start.node in reports
            heard.append(self._reports.number(reports[start.node]) if is_counted else -1)
            in_flight = {
                self._reports.number(promise.accepted)
                for to, promise in start.promises
                if to == self._ids[position] and promise.ballot == proposer.ballot
            }
            late.append(tuple(sorted(in_flight)) if is_preparing and not is_counted else ())
            has_prepare = any(
                isinstance(request, protocol.Prepare) and request.ballot == proposer.ballot
                for request in start.requests
            )
            prepares |= (is_preparing and not is_counted and has_prepare) << position
        history = 0
        accepts = 0
        for ballot, value in sorted(start.accepted):
            history |= 1 << self._pair(protocol.Proposal(ballot, value))
        for request in start.requests:
            if isinstance(request, protocol.Accept):
                accepts |= 1 << self._pair(protocol.Proposal(request.ballot, request.value))
        if start.gone:
            acceptor_index = -1 - acceptor_index
        column = _Column(acceptor_index, history, accepts, prepares, tuple(late), tuple(heard))
        return self._live_column(column)

    def _live_column(self, column: _Column) -> int:
        """Return the number of a column after dropping requests that would be rejected."""
        acceptor_index = column.acceptor_index
        accepts = column.accepts
        live = accepts & self._would_accept[acceptor_index] if acceptor_index >= 0 else 0
        return self._columns.number(column if live == accepts else column._replace(accepts=live))

    def _acceptor(self, acceptor: protocol.Acceptor) -> int:
        number = self._acceptors.number(acceptor)
        if number == len(self._would_accept):
            would_accept = 0
            for bit, pair in enumerate(self._pairs.items):
                would_accept |= (_accepted(acceptor, pair) != acceptor) << bit
            self._would_accept.append(would_accept)
        return number

    def _pair(self, pair: protocol.Proposal) -> int:
        bit = self._pairs.number(pair)
        if bit == len(self._value_bits):
            self._value_bits.append(1 << self._values.number(pair.value))
            for number, acceptor in enumerate(self._acceptors.items):
                self._would_accept[number] |= (_accepted(acceptor, pair) != acceptor) << bit
        return bit

    def _canonical(
        self,
        columns: Sequence[int],
        proposers: tuple[int, ...],
        proposed: int,
        chosen: int,
        ballots: int,
        crashes: int,
    ) -> _State:
        """Return the canonical form of a state, without data that no longer matters.

        If no further acceptor can accept a pair, that pair is either chosen already or never will
        be. In both cases the state need not record which acceptors accepted the pair.
        """
        all_columns = self._columns.items
        would_accept = self._would_accept
        acceptable = 0
        ever_accepted = 0
        # by_count[k] is the bit set of pairs that more than k acceptors have accepted.
        by_count = [0] * self._quorum
        for number in columns:
            acceptor_index, history, accepts, _, _, _ = all_columns[number]
            if acceptor_index >= 0:
                acceptable |= would_accept[acceptor_index] & (accepts | proposed)
            if history:
                ever_accepted |= history
                carry = history
                for place, counted in enumerate(by_count):
                    by_count[place] = counted | carry
                    carry &= counted
        by_quorum = by_count[-1]
        for bit in bits_of(by_quorum):
            chosen |= self._value_bits[bit]
        undecided = ever_accepted & acceptable & ~by_quorum
        if ever_accepted != undecided:
            columns = [self._with_history(c, all_columns[c].history & undecided) for c in columns]
        if crashes >= self._bounds.crashes:
            proposers = self._acting(proposers, ballots < self._bounds.ballots)
        return _State(
            tuple(sorted(columns)), proposers, proposed & acceptable, chosen, ballots, crashes
        )

    def _find_with_history(self, number: int, history: int) -> int:
        """Return the column with its history reduced to the pairs that may still be chosen."""
        return self._columns.number(self._columns.items[number]._replace(history=history))

    def _find_acting(self, proposers: tuple[int, ...], may_begin: bool) -> tuple[int, ...]:
        """Replace each proposer that can no longer act with -1, once all crashes are used up."""
        ballot_starters = self._bounds.ballot_starters if may_begin else ()
        all_proposers = self._proposers.items
        preparing = protocol.Phase.PREPARING
        return tuple(
            n if n >= 0 and (node in ballot_starters or all_proposers[n].phase is preparing) else -1
            for node, n in zip(self._ids, proposers, strict=True)
        )

    # Transitions.

    def _successors(self, state: _State) -> Iterator[_State]:
        columns, proposers, proposed, chosen, ballots, crashes = state
        before = -1
        for place, number in enumerate(columns):
            # The columns are sorted, so equal columns are adjacent. Expand only the first of them.
            if number == before:
                continue
            before = number
            column = self._columns.items[number]
            if column.acceptor_index < 0:
                continue
            others = columns[:place] + columns[place + 1 :]
            for bit in bits_of(
                self._would_accept[column.acceptor_index] & (column.accepts | proposed)
            ):
                changed = (*others, self._accepts(number, bit))
                yield self._canonical(changed, proposers, proposed, chosen, ballots, crashes)
            for position, proposer in enumerate(proposers):
                if proposer < 0 or column.heard[position] >= 0:
                    continue
                for after in self._promises(number, position, proposer):
                    changed = (*others, after)
                    yield self._settled(state._replace(columns=changed), position)
        for position in range(len(self._ids)):
            yield from self._begins(state, position)

    def _find_accepts(self, number: int, bit: int) -> int:
        """Return the column after its acceptor has accepted a pair."""
        column = self._columns.items[number]
        acceptor_index = self._acceptor(
            _accepted(self._acceptors.items[column.acceptor_index], self._pairs.items[bit])
        )
        return self._live_column(
            column._replace(acceptor_index=acceptor_index, history=column.history | 1 << bit)
        )

    def _find_promises(self, number: int, position: int, proposer: int) -> tuple[int, ...]:
        """Return each possible column after a proposer has received this acceptor's Promise."""
        proposer_state = self._proposers.items[proposer]
        column = self._columns.items[number]
        if proposer_state.phase is not protocol.Phase.PREPARING:
            return ()
        promises = [(column.acceptor_index, report) for report in column.late[position]]
        if (
            proposer_state.ballot != self._initial_ballots[position]
            or column.prepares >> position & 1
        ):
            promises += self._promised(column.acceptor_index, proposer_state.ballot)
        return tuple(
            self._live_column(
                column.heard_as(position, report)._replace(acceptor_index=acceptor_index)
            )
            for acceptor_index, report in promises
        )

    def _promised(self, number: int, ballot: protocol.Ballot) -> Iterator[tuple[int, int]]:
        """Yield (next acceptor state, report) if the acceptor promises; otherwise yield nothing."""
        acceptor = self._acceptors.items[number]
        request = protocol.Prepare(acceptor.instance, ballot)
        after, effects = acceptor.on_prepare(ballot.node_id, request)
        for effect in effects:
            if isinstance(effect, protocol.Send) and isinstance(effect.message, protocol.Promise):
                yield self._acceptor(after), self._reports.number(effect.message.accepted)

    def _settled(self, state: _State, position: int) -> _State:
        """Return the state after starting phase 2, if a quorum has just promised."""
        all_columns = self._columns.items
        heard = [all_columns[number].heard[position] for number in state.columns]
        reports = sorted(number for number in heard if number >= 0)
        if len(reports) < self._quorum:
            return self._canonical(*state)
        proposal = self._phase_2_starts(state.proposers[position], tuple(reports))
        if proposal is None:
            return self._canonical(*state)
        after, bit = proposal
        return self._reset(state._replace(proposed=state.proposed | 1 << bit), position, after)

    def _find_phase_2_start(self, number: int, reports: Sequence[int]) -> tuple[int, int] | None:
        """Give a quorum's reports to a proposer; return its next state and the pair it proposes."""
        proposer = self._proposers.items[number]
        *first, last = [
            protocol.Report(node, self._reports.items[report])
            for node, report in enumerate(reports, 1)
        ]
        waiting = replace(proposer, promises=tuple(first))
        promise = protocol.Promise(proposer.config.instance, proposer.ballot, last.accepted)
        pushing, _ = waiting.on_promise(last.node, promise)
        if pushing.pushing is None:
            return None
        stripped = self._proposers.number(replace(pushing, promises=(), reported=None))
        return stripped, self._pair(pushing.pushing)

    def _begins(self, state: _State, position: int) -> Iterator[_State]:
        bounds = self._bounds
        number = state.proposers[position]
        if number < 0:
            return
        if self._ids[position] in bounds.ballot_starters and state.ballots < bounds.ballots:
            with_ballot_used = state._replace(ballots=state.ballots + 1)
            started = dict.fromkeys(
                after for floor in self._floors(state) for after in self._begun(number, floor)
            )
            for after in started:
                yield self._reset(with_ballot_used, position, after)
        if state.crashes < bounds.crashes:
            proposer = self._proposers.items[number]
            after = self._proposers.number(
                protocol.Proposer(proposer.config, last_round=proposer.last_round)
            )
            if after != number:
                yield self._reset(state._replace(crashes=state.crashes + 1), position, after)

    def _find_begun(self, number: int, floor: int) -> tuple[int, ...]:
        """Return each possible proposer state after starting a ballot above round ``floor``."""
        proposer = self._proposers.items[number]
        raised = replace(proposer, highest=max(proposer.highest, protocol.Ballot(floor, 0)))
        return tuple(map(self._proposers.number, _begun(raised, self._bounds.values)))

    def _floors(self, state: _State) -> list[int]:
        """Return the rounds that a Nack could require a new ballot to exceed.

        A Nack in flight may report a promise that its acceptor has since replaced with a higher
        one. The result therefore includes the round of every ballot that was started or sent, not
        only the current promises.
        """
        acceptor_indexes = [self._columns.items[number].acceptor_index for number in state.columns]
        rounds = {
            self._acceptors.items[number].promised.round
            for number in acceptor_indexes
            if number >= 0
        }
        rounds |= {
            self._proposers.items[number].ballot.round for number in state.proposers if number >= 0
        }
        return sorted(rounds | self._initial_rounds)

    def _reset(self, state: _State, position: int, number: int) -> _State:
        """Replace a proposer's state, and clear its Promises and old messages in flight."""
        columns, proposers, proposed, chosen, ballots, crashes = state
        unheard = [self._unheard(column, position) for column in columns]
        proposers = _with_item(proposers, position, number)
        return self._canonical(unheard, proposers, proposed, chosen, ballots, crashes)

    def _find_unheard(self, number: int, position: int) -> int:
        """Return the column with a proposer's report and old messages cleared."""
        return self._columns.number(self._columns.items[number].heard_as(position, -1))


def _accepted(acceptor: protocol.Acceptor, pair: protocol.Proposal) -> protocol.Acceptor:
    """Return the acceptor after an Accept for a pair; it is unchanged if it rejects."""
    request = protocol.Accept(acceptor.instance, pair.ballot, pair.value)
    after, _ = acceptor.on_accept(pair.ballot.node_id, request)
    return after if after.accepted == pair else acceptor


def _begun(proposer: protocol.Proposer, values: Sequence[str]) -> Iterator[protocol.Proposer]:
    """Yield the proposer after starting a ballot, for a waiting client or for a new client."""
    if proposer.pending and proposer.phase is not protocol.Phase.IDLE:
        alternatives = [proposer.pending]
    else:
        alternatives = [(protocol.PendingRequest(_REQUEST, value),) for value in values]
    for pending in alternatives:
        begun, _ = replace(proposer, wishes=pending, attempt=0).begin()
        if begun.phase is protocol.Phase.PREPARING and begun.ballot != proposer.ballot:
            # ``highest`` is reset, because ``_floors`` supplies it again for each new ballot.
            yield _at_start(begun)


def _at_start(proposer: protocol.Proposer) -> protocol.Proposer:
    """Strip the fields that no choice depends on; the columns hold the received Promises."""
    pending = tuple(protocol.PendingRequest(_REQUEST, r.value) for r in proposer.pending[:1])
    return replace(
        proposer,
        promises=(),
        refused_by=(),
        reported=None,
        highest=protocol.Ballot.ZERO,
        attempt=0,
        wishes=pending,
    )


def _with_item[T](items: tuple[T, ...], position: int, item: T) -> tuple[T, ...]:
    return (*items[:position], item, *items[position + 1 :])
