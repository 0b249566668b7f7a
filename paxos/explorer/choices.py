"""Which values can still be chosen from a state on: a small search for the correct protocol.

A search over whole nodes (``tables``) grows with everything that a node can do,
and five nodes with two ballots are out of its reach. What is chosen depends on
less, so this search keeps less. It calls the real acceptors and proposers, and
leaves out what no choice of the *correct* protocol depends on:

1. *Nobody learns.* Learning sets a proposer at rest and changes no acceptor: it
   ends behaviour and adds none.
2. *Nobody is refused.* A refusal only tells how high to go; here a ballot may
   begin above any that somebody may have promised, whether its proposer knows
   or not.
3. *A promise is heard at once.* A promise that is heard later could as well have
   been given later; one that is never heard only binds its acceptor, which takes
   possible choices away and adds none.
4. *Acceptors have no names.* A quorum is a number of acceptors, so states that
   differ in who is who are one: a state holds its acceptors sorted.
5. *What is over is forgotten*: requests that would be refused, promises of a
   ballot that is past phase 1, and who accepted what can no longer be chosen.

Each of these allows as much as real nodes can do, or more, so a value that
cannot be chosen here cannot be chosen. None of them holds for every broken
protocol, so those are searched as whole nodes. A test compares both searches.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from typing import Final, NamedTuple, TypeVar

from paxos import protocol
from paxos.explorer.node import Pair
from paxos.explorer.tables import Interned, bits_of

T = TypeVar("T")

_REQUEST: Final = 1
"""The number of the one client's wish that a begun ballot has here."""


@dataclass(frozen=True, slots=True)
class AcceptorStart:
    """An acceptor as the search finds it.

    Attributes:
        node: whose it is; only what was heard before the search depends on that.
        acceptor: its state; that of its disk, if it is down.
        accepted: all that it ever accepted, what it has overwritten since included.
        requests: Prepares and Accepts to it that may still arrive.
        promises: Promises of it that may still arrive, with their addressees.
        gone: whether it will never answer again, for its disk is lost.
    """

    node: protocol.NodeId
    acceptor: protocol.Acceptor
    accepted: frozenset[Pair] = frozenset()
    requests: tuple[protocol.Prepare | protocol.Accept, ...] = ()
    promises: tuple[tuple[protocol.NodeId, protocol.Promise], ...] = ()
    gone: bool = False


@dataclass(frozen=True, slots=True)
class ChoiceBounds:
    """How often what may happen, from the state on.

    Attributes:
        beginners: the nodes that may begin ballots.
        values: what new clients may wish for.
        ballots: how many ballots may be begun in all.
        crashes: how many proposers may lose their memory in all.
        limit: how many states are visited at most.
    """

    beginners: tuple[protocol.NodeId, ...]
    values: tuple[str, ...]
    ballots: int
    crashes: int = 0
    limit: int = 100_000


@dataclass(frozen=True, slots=True)
class Choices:
    """What was found.

    Attributes:
        values: those that some state has chosen, in the order in which they were found.
        two: whether some state has chosen two.
        depth: how many levels.
        complete: whether these are all that there are.
    """

    values: tuple[str, ...]
    two: bool
    states: int
    depth: int
    complete: bool


class _Column(NamedTuple):
    """An acceptor in a state, in small numbers.

    Attributes:
        kept: the number of its :class:`Acceptor`; -1 - that number if it is gone.
        history: the pairs that it has accepted and that may still count, as bits.
        accepts: the pairs that it alone is asked to accept, from before, as bits.
        prepares: the proposers whose old Prepare may still arrive, as bits.
        late: by proposer, the reports of old Promises that may still arrive.
        heard: by proposer, the report that it counts in its present ballot; -1 for none.
    """

    kept: int
    history: int
    accepts: int
    prepares: int
    late: tuple[tuple[int, ...], ...]
    heard: tuple[int, ...]

    def heard_as(self, position: int, report: int) -> "_Column":
        """The same, where a proposer counts this report and waits for nothing old."""
        return self._replace(
            prepares=self.prepares & ~(1 << position),
            late=_changed(self.late, position, ()),
            heard=_changed(self.heard, position, report),
        )


class _State(NamedTuple):
    """The columns are sorted, so that who is who makes no difference.

    Attributes:
        columns: the number of each acceptor's :class:`_Column`.
        pushed: the pairs that every acceptor is asked to accept, as bits.
        chosen: the values that are chosen, as bits.
    """

    columns: tuple[int, ...]
    proposers: tuple[int, ...]
    pushed: int
    chosen: int
    ballots: int
    crashes: int


Watch = Callable[[int], bool]
"""Called now and then with the count of states; the search stops when it returns false."""


def find_choices(
    acceptors: Sequence[AcceptorStart],
    proposers: Sequence[protocol.Proposer],
    bounds: ChoiceBounds,
    watch: Watch | None = None,
) -> Choices:
    """Visit all that can happen, nearest first.

    Args:
        proposers: those that may act: the beginners, and whoever has a ballot
            under way. One that has learned is to be left out.
    """
    search = _Search(acceptors, proposers, bounds)
    try:
        return search.run(watch)
    finally:
        # Its caches refer to it, so that all its tables would wait for the collector.
        vars(search).clear()


class _Search:
    """What an acceptor or a proposer does is asked once and then looked up, by numbers."""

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
        # By acceptor, the pairs that it would newly accept, as bits; by pair, its value's bit.
        self._takes: list[int] = []
        self._value_bits: list[int] = []
        self._ids = tuple(proposer.config.node_id for proposer in proposers)
        # What was begun before the search went to whom it went; later ballots go to all.
        self._old = tuple(proposer.ballot for proposer in proposers)
        self._old_rounds = {0, *(ballot.round for ballot in self._old)} | {
            request.ballot.round for start in acceptors for request in start.requests
        }
        self._accepts = cache(self._find_accepts)
        self._promises = cache(self._find_promises)
        self._with_history = cache(self._find_with_history)
        self._unheard = cache(self._find_unheard)
        self._pushes = cache(self._find_pushes)
        self._begun = cache(self._find_begun)
        self._acting = cache(self._find_acting)
        columns = [self._column(start, proposers) for start in acceptors]
        numbers = tuple(self._proposers.number(_at_start(proposer)) for proposer in proposers)
        self._first = self._normal(columns, numbers, 0, 0, 0, 0)

    def run(self, watch: Watch | None) -> Choices:
        seen = {self._first}
        level, depth, chosen, two = [self._first], 0, self._first.chosen, False
        complete = True
        while level and complete:
            depth += 1
            following = []
            for count, state in enumerate(level):
                two = two or state.chosen.bit_count() > 1
                for after in self._after(state):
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

    # Things as numbers.

    def _column(self, start: AcceptorStart, proposers: Sequence[protocol.Proposer]) -> int:
        kept = self._acceptor(start.acceptor)
        heard, late, prepares = [], [], 0
        for position, proposer in enumerate(proposers):
            is_preparing = proposer.phase is protocol.Phase.PREPARING
            reports = {report.node: report.accepted for report in proposer.promises}
            known = is_preparing and start.node in reports
            heard.append(self._reports.number(reports[start.node]) if known else -1)
            old = {
                self._reports.number(promise.accepted)
                for to, promise in start.promises
                if to == self._ids[position] and promise.ballot == proposer.ballot
            }
            late.append(tuple(sorted(old)) if is_preparing and not known else ())
            asked = any(
                isinstance(request, protocol.Prepare) and request.ballot == proposer.ballot
                for request in start.requests
            )
            prepares |= (is_preparing and not known and asked) << position
        history = accepts = 0
        for ballot, value in sorted(start.accepted):
            history |= 1 << self._pair(protocol.Proposal(ballot, value))
        for request in start.requests:
            if isinstance(request, protocol.Accept):
                accepts |= 1 << self._pair(protocol.Proposal(request.ballot, request.value))
        if start.gone:
            kept = -1 - kept
        column = _Column(kept, history, accepts, prepares, tuple(late), tuple(heard))
        return self._live_column(column)

    def _live_column(self, column: _Column) -> int:
        """The number of a column, without requests that would be refused."""
        kept, accepts = column.kept, column.accepts
        live = accepts & self._takes[kept] if kept >= 0 else 0
        return self._columns.number(column if live == accepts else column._replace(accepts=live))

    def _acceptor(self, acceptor: protocol.Acceptor) -> int:
        number = self._acceptors.number(acceptor)
        if number == len(self._takes):
            takes = 0
            for bit, pair in enumerate(self._pairs.items):
                takes |= (_accepted(acceptor, pair) != acceptor) << bit
            self._takes.append(takes)
        return number

    def _pair(self, pair: protocol.Proposal) -> int:
        bit = self._pairs.number(pair)
        if bit == len(self._value_bits):
            self._value_bits.append(1 << self._values.number(pair.value))
            for number, acceptor in enumerate(self._acceptors.items):
                self._takes[number] |= (_accepted(acceptor, pair) != acceptor) << bit
        return bit

    def _normal(
        self,
        columns: Sequence[int],
        proposers: tuple[int, ...],
        pushed: int,
        chosen: int,
        ballots: int,
        crashes: int,
    ) -> _State:
        """The state that stands for this one: without what can make no difference any more.

        A pair that nobody can newly accept has been chosen by now, or never
        will be; either way who accepted it does not matter.
        """
        known, takes = self._columns.items, self._takes
        living = met = 0
        # By how many acceptors accepted each pair, as bits: by one at least, by two, up to a quorum.
        by_count = [0] * self._quorum
        for number in columns:
            kept, history, accepts, _, _, _ = known[number]
            if kept >= 0:
                living |= takes[kept] & (accepts | pushed)
            if history:
                met |= history
                more = history
                for place, counted in enumerate(by_count):
                    by_count[place] = counted | more
                    more &= counted
        by_quorum = by_count[-1]
        for bit in bits_of(by_quorum):
            chosen |= self._value_bits[bit]
        counts = met & living & ~by_quorum
        if met != counts:
            columns = [self._with_history(one, known[one].history & counts) for one in columns]
        if crashes >= self._bounds.crashes:
            proposers = self._acting(proposers, ballots < self._bounds.ballots)
        return _State(tuple(sorted(columns)), proposers, pushed & living, chosen, ballots, crashes)

    def _find_with_history(self, number: int, history: int) -> int:
        """A column whose history has only those of its pairs that still count."""
        return self._columns.number(self._columns.items[number]._replace(history=history))

    def _find_acting(self, proposers: tuple[int, ...], may_begin: bool) -> tuple[int, ...]:
        """The proposers when no crash is left, but -1 for one that will do nothing any more."""
        beginners = self._bounds.beginners if may_begin else ()
        known, preparing = self._proposers.items, protocol.Phase.PREPARING
        return tuple(
            one if one >= 0 and (node in beginners or known[one].phase is preparing) else -1
            for node, one in zip(self._ids, proposers, strict=True)
        )

    # What can happen.

    def _after(self, state: _State) -> Iterator[_State]:
        columns, proposers, pushed, chosen, ballots, crashes = state
        before = -1
        for place, number in enumerate(columns):
            # Sorted: what an equal acceptor does was tried already.
            if number == before:
                continue
            before = number
            column = self._columns.items[number]
            if column.kept < 0:
                continue
            others = columns[:place] + columns[place + 1 :]
            for bit in bits_of(self._takes[column.kept] & (column.accepts | pushed)):
                changed = (*others, self._accepts(number, bit))
                yield self._normal(changed, proposers, pushed, chosen, ballots, crashes)
            for position, proposer in enumerate(proposers):
                if proposer < 0 or column.heard[position] >= 0:
                    continue
                for after in self._promises(number, position, proposer):
                    changed = (*others, after)
                    yield self._settled(state._replace(columns=changed), position)
        for position in range(len(self._ids)):
            yield from self._begins(state, position)

    def _find_accepts(self, number: int, bit: int) -> int:
        """A column after its acceptor has accepted a pair."""
        column = self._columns.items[number]
        kept = self._acceptor(_accepted(self._acceptors.items[column.kept], self._pairs.items[bit]))
        return self._live_column(column._replace(kept=kept, history=column.history | 1 << bit))

    def _find_promises(self, number: int, position: int, proposer: int) -> tuple[int, ...]:
        """A column after its promise to a proposer was heard, in each way in which that can be."""
        asking, column = self._proposers.items[proposer], self._columns.items[number]
        if asking.phase is not protocol.Phase.PREPARING:
            return ()
        found = [(column.kept, report) for report in column.late[position]]
        if asking.ballot != self._old[position] or column.prepares >> position & 1:
            found += self._promised(column.kept, asking.ballot)
        return tuple(
            self._live_column(column.heard_as(position, report)._replace(kept=kept))
            for kept, report in found
        )

    def _promised(self, number: int, ballot: protocol.Ballot) -> Iterator[tuple[int, int]]:
        """What an acceptor is after it has promised, and what it reports; nothing if it refuses."""
        acceptor = self._acceptors.items[number]
        request = protocol.Prepare(acceptor.instance, ballot)
        after, effects = acceptor.on_prepare(ballot.node_id, request)
        for effect in effects:
            if isinstance(effect, protocol.Send) and isinstance(effect.message, protocol.Promise):
                yield self._acceptor(after), self._reports.number(effect.message.accepted)

    def _settled(self, state: _State, position: int) -> _State:
        """The state behind phase 2's beginning, if a quorum has just promised."""
        known = self._columns.items
        heard = [known[number].heard[position] for number in state.columns]
        reports = sorted(number for number in heard if number >= 0)
        if len(reports) < self._quorum:
            return self._normal(*state)
        pushes = self._pushes(state.proposers[position], tuple(reports))
        if pushes is None:
            return self._normal(*state)
        after, bit = pushes
        return self._reset(state._replace(pushed=state.pushed | 1 << bit), position, after)

    def _find_pushes(self, number: int, reports: Sequence[int]) -> tuple[int, int] | None:
        """A proposer that a quorum has promised this, and the pair that it asks to accept."""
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
        bare = self._proposers.number(replace(pushing, promises=(), reported=None))
        return bare, self._pair(pushing.pushing)

    def _begins(self, state: _State, position: int) -> Iterator[_State]:
        bounds = self._bounds
        number = state.proposers[position]
        if number < 0:
            return
        if self._ids[position] in bounds.beginners and state.ballots < bounds.ballots:
            more = state._replace(ballots=state.ballots + 1)
            met = dict.fromkeys(
                after for floor in self._floors(state) for after in self._begun(number, floor)
            )
            for after in met:
                yield self._reset(more, position, after)
        if state.crashes < bounds.crashes:
            proposer = self._proposers.items[number]
            after = self._proposers.number(
                protocol.Proposer(proposer.config, last_round=proposer.last_round)
            )
            if after != number:
                yield self._reset(state._replace(crashes=state.crashes + 1), position, after)

    def _find_begun(self, number: int, floor: int) -> tuple[int, ...]:
        """A proposer after it has begun a ballot above a round, in each way in which that can be."""
        proposer = self._proposers.items[number]
        raised = replace(proposer, highest=max(proposer.highest, protocol.Ballot(floor, 0)))
        return tuple(map(self._proposers.number, _begun(raised, self._bounds.values)))

    def _floors(self, state: _State) -> list[int]:
        """What a refusal could tell a new ballot to go above: whatever anybody has promised.

        A ballot that was promised and then outdone may still be told of, so all
        that were begun or asked for count.
        """
        kept = [self._columns.items[number].kept for number in state.columns]
        rounds = {self._acceptors.items[number].promised.round for number in kept if number >= 0}
        rounds |= {
            self._proposers.items[number].ballot.round for number in state.proposers if number >= 0
        }
        return sorted(rounds | self._old_rounds)

    def _reset(self, state: _State, position: int, number: int) -> _State:
        """A proposer is another one, has heard nothing, and waits for nothing old."""
        columns, proposers, pushed, chosen, ballots, crashes = state
        unheard = [self._unheard(column, position) for column in columns]
        proposers = _changed(proposers, position, number)
        return self._normal(unheard, proposers, pushed, chosen, ballots, crashes)

    def _find_unheard(self, number: int, position: int) -> int:
        """A column of which a proposer has heard nothing, and waits for nothing old."""
        return self._columns.number(self._columns.items[number].heard_as(position, -1))


def _accepted(acceptor: protocol.Acceptor, pair: protocol.Proposal) -> protocol.Acceptor:
    """An acceptor after it was asked to accept a pair; the same if it refuses."""
    request = protocol.Accept(acceptor.instance, pair.ballot, pair.value)
    after, _ = acceptor.on_accept(pair.ballot.node_id, request)
    return after if after.accepted == pair else acceptor


def _begun(proposer: protocol.Proposer, values: Sequence[str]) -> Iterator[protocol.Proposer]:
    """A proposer after it has begun a ballot: for those who wait, or for a new client."""
    if proposer.wishes and proposer.phase is not protocol.Phase.IDLE:
        wishes = [proposer.wishes]
    else:
        wishes = [(protocol.Wish(_REQUEST, value),) for value in values]
    for wished in wishes:
        begun, _ = replace(proposer, wishes=wished, attempt=0).begin()
        if begun.phase is protocol.Phase.PREPARING and begun.ballot != proposer.ballot:
            # How high to go is told anew with each ballot.
            yield _at_start(begun)


def _at_start(proposer: protocol.Proposer) -> protocol.Proposer:
    """A proposer without what no choice depends on; what it has heard stands in the columns."""
    wishes = tuple(protocol.Wish(_REQUEST, wish.value) for wish in proposer.wishes[:1])
    return replace(
        proposer,
        promises=(),
        refused_by=(),
        reported=None,
        highest=protocol.Ballot.ZERO,
        attempt=0,
        wishes=wishes,
    )


def _changed(items: tuple[T, ...], position: int, item: T) -> tuple[T, ...]:
    return (*items[:position], item, *items[position + 1 :])
