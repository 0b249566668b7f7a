"""The message-set model: the real handlers under the semantics of Lamport's ``Paxos.tla``.

A state is the set of all messages ever sent. None is ever removed, so loss, delay, duplication
and reordering need no actions. An acceptor's state follows from what it has sent. A proposer has
no state: a ballot may send its Accept as soon as a quorum's Promises allow it. The state counts
match those published for the same semantics:

    acceptors, values, ballots    distinct    generated    depth
    1, 1, (0, 1)                        25           82        9
    3, 2, (0, 1)                     3,921       23,563       17
    3, 2, (0, 1, 2)                185,369    1,361,380       25

"Generated" counts the initial state and every transition, including repeated messages. Phase2a
counts once for each quorum (a minimal majority) and each Promise in it that may determine the
value. Depth counts from 1.

The actions are the core's handlers, restricted by the guards of the specification:

Phase1a   a proposer starts a ballot (:meth:`Proposer.on_propose`);
Phase1b   ``Acceptor.on_prepare``, except for the ballot that is already promised, which the core
          answers again and the specification does not;
Phase2a   ``Proposer.on_promise`` with any Promises in any order, if it sends an Accept; once per
          ballot;
Phase2b   ``Acceptor.on_accept``, if it accepts, including a repeated acceptance.

A broken variant's roles can replace the correct ones. An acceptor may then also restart, if
:attr:`Roles.recover` changes its state. If that function forgets the proposer's round, the proposer
may also reuse a ballot. Neither can happen with the correct roles, so their state counts are
unaffected. The model has no timers and no disk, so it does not check R6. The rules are checked on
messages alone.

A state is an integer: the number of each acceptor's interned state, then one bit per message.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import combinations, product
from typing import Final

from paxos import protocol
from paxos.explorer.numbering import Interned, bits_of
from paxos.protocol import Accept, Accepted, Ballot, Message, NodeId, Prepare, Promise, Proposal

CHOSEN: Final = "a value can be chosen"
AGREEMENT: Final = "agreement"
RULES: Final = ("R1", "R2", "R3", "R4", "R5", AGREEMENT)
"""The safety properties that this model checks."""

MAX_ACCEPTORS: Final = 5
_INSTANCE: Final = 1
_PROPOSER: Final = 1
_MEMORY_BITS: Final = 12
_MESSAGE_SHIFT: Final = MAX_ACCEPTORS * _MEMORY_BITS
_REPORT_EVERY: Final = 50_000


@dataclass(frozen=True, slots=True)
class Trace:
    """A shortest trace to a property.

    Attributes:
        what: a rule, or :data:`CHOSEN`.
        steps: one sentence for each step.
    """

    what: str
    steps: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Progress:
    """The progress of a search; levels count from 1."""

    distinct: int
    generated: int
    depth: int
    frontier: int


@dataclass(frozen=True, slots=True)
class Explored:
    """The result of a search.

    Attributes:
        distinct, generated, depth: the counts, as defined in the module docstring.
        complete: whether every state was visited; false if the search was stopped.
        traces: the shortest trace to each violated rule and to :data:`CHOSEN`.
    """

    acceptors: int
    values: int
    ballots: int
    distinct: int
    generated: int
    depth: int
    complete: bool
    traces: dict[str, Trace]

    @property
    def verdicts(self) -> dict[str, str]:
        """Return ``holds``, ``violated`` or, if the search was stopped, ``not found`` per rule.

        The reachability property :data:`CHOSEN` is ``reached``, ``never`` or ``not found``.
        """
        unseen = "holds" if self.complete else "not found"
        by_rule = {rule: "violated" if rule in self.traces else unseen for rule in RULES}
        never = "never" if self.complete else "not found"
        return by_rule | {CHOSEN: "reached" if CHOSEN in self.traces else never}

    @property
    def first_broken(self) -> Trace | None:
        """Return the shortest trace to a violation."""
        broken = [self.traces[rule] for rule in RULES if rule in self.traces]
        return min(broken, key=lambda trace: len(trace.steps), default=None)


def explore_messages(
    acceptors: int,
    values: int,
    ballots: int,
    roles: protocol.Roles = protocol.ROLES,
    *,
    until: frozenset[str] | None = None,
    watch: Callable[[Progress], bool] = lambda _progress: True,
) -> Explored:
    """Visit every state, breadth-first.

    Args:
        acceptors: the number of acceptors, 1 to 5.
        values: how many different values may be proposed.
        ballots: the number of ballots, which are numbered 0 to ``ballots - 1``.
        roles: the correct roles, or those of a broken variant.
        until: stop when there is a trace to each of these rules or :data:`CHOSEN`.
        watch: called periodically with the progress; false stops the search.
    """
    assert 1 <= acceptors <= MAX_ACCEPTORS, (
        f"the model needs 1 to {MAX_ACCEPTORS} acceptors, not {acceptors}"
    )
    assert values >= 1, f"the model needs at least one value, not {values}"
    assert ballots >= 1, f"the model needs at least one ballot, not {ballots}"
    return _Search(_Model(acceptors, values, ballots, roles), until, watch).run()


# --- the model ---------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class _Edge:
    """A transition of one acceptor or ballot, shared by states that agree on the bits it reads.

    Attributes:
        change: the bits to flip in the acceptors' part of the state.
        sent: the state bit of the message that is sent; 0 for none.
        ways: how many times the specification counts this transition.
        broken: the rules that it violates.
    """

    change: int
    sent: int
    ways: int
    broken: tuple[str, ...]
    sentence: str


@dataclass(slots=True)
class _Attempt:
    """A proposer's possible states at one ballot, for any Promises in any order.

    Attributes:
        nodes: its states, each with the values for which it has sent an Accept.
        starts: the states just after starting the ballot, one for each value.
        prepare: the bit of its Prepare; 0 for none.
        ways: the next state for each (state, message) that changes anything.
        heeded: bit set of the messages that change at least one of the proposer's states.
    """

    nodes: Interned[tuple[protocol.Proposer, frozenset[str]]] = field(default_factory=Interned)
    starts: list[int] = field(default_factory=list)
    prepare: int = 0
    ways: dict[tuple[int, int], int] = field(default_factory=dict)
    heeded: int = 0
    steps: dict[int, tuple[_Edge, ...]] = field(default_factory=dict)


class _Model:
    """The transition relation, with each transition computed once by the protocol core."""

    def __init__(self, acceptors: int, values: int, ballots: int, roles: protocol.Roles) -> None:
        self.bounds: Final = (acceptors, values, ballots)
        self.roles: Final = roles
        self.members: Final = tuple(range(1, acceptors + 1))
        self.ballots: Final = tuple(Ballot(number + 1, _PROPOSER) for number in range(ballots))
        self.values: Final = tuple(f"v{number + 1}" for number in range(values))
        self.quorum: Final = protocol.majority(acceptors)
        self._config = roles.config(_INSTANCE, _PROPOSER, self.members, protocol.Settings())
        # A ballot is reused if the round is not recovered from the disk.
        self._reuses = roles.recover(protocol.Stored(round=1)).round != 1
        self._memories: Interned[protocol.Acceptor] = Interned()
        self._messages: list[tuple[NodeId, Message]] = []
        self._bits: dict[tuple[NodeId, Message], int] = {}
        self._attempts: dict[Ballot, _Attempt] = {}
        # Masks of state bits: requests, each acceptor's replies, and Accepted messages.
        self._requests = 0
        self._replies = dict.fromkeys(self.members, 0)
        self._acceptances = 0
        # For each acceptor: the mask of its state, and a cache of its transitions. The cache key
        # consists of the state bits that the transitions depend on.
        self._acceptor_steps: list[tuple[NodeId, int, dict[int, tuple[_Edge, ...]]]] = [
            (member, ((1 << _MEMORY_BITS) - 1) << self._shift(member), {})
            for member in self.members
        ]
        self._chosen_and_learned: dict[int, tuple[frozenset[str], frozenset[str]]] = {
            0: (frozenset(),) * 2
        }
        first = self._memory(roles.acceptor(_INSTANCE))
        self.initial = sum(first << self._shift(member) for member in self.members)
        self._prepares = tuple(step for ballot in self.ballots for step in self._begin(ballot))

    # --- queries --------------------------------------------------------------

    def steps(self, state: int) -> list[_Edge]:
        """Return every transition of a state, in a fixed order."""
        edges = list(self._prepares)
        for ballot in self.ballots:
            attempt = self._attempts[ballot]
            key = state & (attempt.heeded | self._requests)
            steps = attempt.steps.get(key)
            if steps is None:
                # ``heeded`` may grow during this call, so the key is computed again.
                steps = self._attempt_steps(ballot, attempt, state)
                attempt.steps[state & (attempt.heeded | self._requests)] = steps
            edges += steps
        for member, state_mask, cached_steps in self._acceptor_steps:
            key = state & (state_mask | self._requests | self._replies[member])
            steps = cached_steps.get(key)
            if steps is None:
                steps = tuple(self._steps_of(member, state))
                cached_steps[key] = steps
            edges += steps
        return edges

    def chosen_and_learned(self, state: int) -> tuple[frozenset[str], frozenset[str]]:
        """Return the values that are chosen, and the values that a learner may learn."""
        key = state & self._acceptances
        cached = self._chosen_and_learned.get(key)
        if cached is None:
            cached = (self._chosen(key), self._learned(key))
            self._chosen_and_learned[key] = cached
        return cached

    def messages(self, bits: int) -> Iterator[tuple[NodeId, Message]]:
        """Return the messages in a bit set with their senders; sender 0 is a proposer."""
        return (self._messages[bit] for bit in bits_of(bits >> _MESSAGE_SHIFT))

    # --- acceptors ------------------------------------------------------------

    def _steps_of(self, member: NodeId, state: int) -> Iterator[_Edge]:
        shift = self._shift(member)
        number = state >> shift & ((1 << _MEMORY_BITS) - 1)
        memory = self._memories.items[number]
        replies = [message for _, message in self.messages(state & self._replies[member])]
        for _, request in self.messages(state & self._requests):
            assert isinstance(request, Prepare | Accept), "a request must be a Prepare or an Accept"
            if isinstance(request, Prepare):
                if request.ballot == memory.promised:
                    continue
                after, effects = memory.on_prepare(_PROPOSER, request)
            else:
                after, effects = memory.on_accept(_PROPOSER, request)
            for reply in _sent(effects):
                if isinstance(reply, Promise | Accepted):
                    yield _Edge(
                        (number ^ self._memory(after)) << shift,
                        self._bit(member, reply),
                        1,
                        _broken_by_reply(reply, replies),
                        _reply_sentence(member, reply),
                    )
        recovered = self.roles.recover(protocol.Stored(memory.promised, memory.accepted, round=1))
        restarted = self._memory(
            self.roles.acceptor(_INSTANCE, recovered.promised, recovered.accepted)
        )
        if restarted != number:
            yield _Edge((number ^ restarted) << shift, 0, 1, (), f"n{member} restarts")

    def _memory(self, acceptor: protocol.Acceptor) -> int:
        number = self._memories.number(acceptor)
        assert number < 1 << _MEMORY_BITS, "an acceptor has too many states for _MEMORY_BITS"
        return number

    def _shift(self, member: NodeId) -> int:
        return (member - 1) * _MEMORY_BITS

    # --- messages -------------------------------------------------------------

    def _bit(self, sender: NodeId, message: Message) -> int:
        bit = self._bits.get((sender, message))
        if bit is None:
            bit = 1 << (_MESSAGE_SHIFT + len(self._messages))
            self._bits[sender, message] = bit
            self._messages.append((sender, message))
            if sender:
                self._replies[sender] |= bit
            else:
                self._requests |= bit
            if isinstance(message, Accepted):
                self._acceptances |= bit
            if isinstance(message, Promise):
                for attempt in self._attempts.values():
                    self._extend(attempt, range(len(attempt.nodes)), [(bit, sender, message)])
        return bit

    # --- proposers ------------------------------------------------------------

    def _begin(self, ballot: Ballot) -> Iterator[_Edge]:
        """Yield Phase1a, which is the same for all values because a Prepare carries none."""
        attempt = _Attempt()
        self._attempts[ballot] = attempt
        idle = self.roles.proposer(self._config, last_round=ballot.round - 1)
        for value in self.values:
            begun, effects = idle.on_propose(protocol.ProposeRequested(_INSTANCE, 1, value, 1))
            assert begun.ballot == ballot, (
                f"the proposer started ballot {begun.ballot}, not {ballot}"
            )
            attempt.starts.append(attempt.nodes.number((begun, _proposed_values(effects))))
            if Prepare(_INSTANCE, ballot) in _sent(effects):
                attempt.prepare = self._bit(0, Prepare(_INSTANCE, ballot))
        # A proposer that skips phase 1 sends no Prepare.
        if attempt.prepare:
            yield _Edge(
                0, attempt.prepare, 1, (), f"a proposer sends Prepare({_spec_number(ballot)})"
            )

    def _extend(
        self, attempt: _Attempt, nodes: range, promises: list[tuple[int, NodeId, Promise]]
    ) -> None:
        """Deliver Promises to these proposer states, then all Promises to each new state."""
        todo = [(node, promise) for node in nodes for promise in promises]
        heeded = attempt.heeded
        while todo:
            node, (bit, source, promise) = todo.pop()
            proposer, proposed = attempt.nodes.items[node]
            after, effects = proposer.on_promise(source, promise)
            proposed_after = proposed | _proposed_values(effects)
            if (after, proposed_after) == (proposer, proposed):
                continue
            state_count = len(attempt.nodes)
            number = attempt.nodes.number((after, proposed_after))
            attempt.ways[node, bit] = number
            attempt.heeded |= bit
            if number == state_count:
                todo += [(number, reply) for reply in self._promises()]
        if attempt.heeded != heeded:
            # The cached keys lack the bits that have just become relevant.
            attempt.steps.clear()

    def _promises(self) -> Iterator[tuple[int, NodeId, Promise]]:
        for (sender, message), bit in self._bits.items():
            if isinstance(message, Promise):
                yield bit, sender, message

    def _attempt_steps(self, ballot: Ballot, attempt: _Attempt, state: int) -> tuple[_Edge, ...]:
        """Return the Phase2a transitions of a ballot: the Accepts that it may send now."""
        if attempt.prepare & ~state:
            return ()
        proposed = frozenset(
            request.value
            for _, request in self.messages(state & self._requests)
            if isinstance(request, Accept) and request.ballot == ballot
        )
        # The specification counts each quorum and each Promise in it that justifies the value.
        ways: dict[str, dict[tuple[protocol.Report, ...], int]] = {}
        for node in self._reach(attempt, state):
            proposer, sent = attempt.nodes.items[node]
            fresh = sent if self._reuses else sent - proposed if sent >= proposed else frozenset()
            for value in fresh if len(fresh) == 1 else ():
                ways.setdefault(value, {})[proposer.promises] = _witness_count(proposer, value)
        return tuple(
            _Edge(
                0,
                self._bit(0, Accept(_INSTANCE, ballot, value)),
                sum(counts.values()),
                self._broken_by_accept(ballot, value, proposed, state),
                f"a proposer sends Accept({_spec_number(ballot)}, {value})",
            )
            for value, counts in sorted(ways.items())
        )

    def _reach(self, attempt: _Attempt, state: int) -> list[int]:
        """Return the proposer states that the Promises sent so far can produce, sorted."""
        bits = [bit for bit, _, _ in self._promises() if bit & state & attempt.heeded]
        reached = set(attempt.starts)
        todo = list(attempt.starts)
        while todo:
            node = todo.pop()
            for bit in bits:
                after = attempt.ways.get((node, bit))
                if after is not None and after not in reached:
                    reached.add(after)
                    todo.append(after)
        return sorted(reached)

    def _broken_by_accept(
        self, ballot: Ballot, value: str, proposed: frozenset[str], state: int
    ) -> tuple[str, ...]:
        broken = ["R3"] if proposed - {value} else []
        reports: dict[NodeId, list[Proposal | None]] = {}
        for sender, message in self.messages(state):
            if isinstance(message, Promise) and message.ballot == ballot:
                reports.setdefault(sender, []).append(message.accepted)
        if not self._is_justified(value, reports):
            broken.append("R4")
        return tuple(broken)

    def _is_justified(self, value: str, reports: dict[NodeId, list[Proposal | None]]) -> bool:
        """Check R4: some quorum reports nothing, or its highest report has this value."""
        for members in combinations(sorted(reports), self.quorum):
            for answers in product(*(reports[member] for member in members)):
                highest = _highest(answers)
                if not highest or any(pair.value == value for pair in highest):
                    return True
        return False

    # --- learners -------------------------------------------------------------

    def _chosen(self, bits: int) -> frozenset[str]:
        by_pair: dict[tuple[Ballot, str], set[NodeId]] = {}
        for sender, message in self.messages(bits):
            assert isinstance(message, Accepted), "expected only Accepted messages"
            by_pair.setdefault((message.ballot, message.value), set()).add(sender)
        return frozenset(
            value for (_, value), senders in by_pair.items() if len(senders) >= self.quorum
        )

    def _learned(self, bits: int) -> frozenset[str]:
        """Return the values that a learner can learn from any subset of these Accepted messages.

        Each message is delivered twice, to test duplicates. Each subset is delivered in only one
        order, because a learner only counts the messages.
        """
        learner: protocol.Learner = self.roles.learner(self._config)
        learned: frozenset[str] = frozenset()
        for sender, message in self.messages(bits):
            assert isinstance(message, Accepted), "expected only Accepted messages"
            for _ in range(2):
                learner, _ = learner.on_accepted(sender, message)
            learned |= self.chosen_and_learned(bits ^ self._bits[sender, message])[1]
        if learner.learned is not None:
            learned |= {learner.learned.value}
        return learned


def _sent(effects: list[protocol.Effect]) -> list[Message]:
    return [effect.message for effect in effects if isinstance(effect, protocol.Send)]


def _proposed_values(effects: list[protocol.Effect]) -> frozenset[str]:
    """Return the values of the Accepts among the effects."""
    return frozenset(message.value for message in _sent(effects) if isinstance(message, Accept))


def _highest(reports: Iterable[Proposal | None]) -> list[Proposal]:
    """Return the reported proposals that have the highest ballot."""
    pairs = [pair for pair in reports if pair is not None]
    return [pair for pair in pairs if all(other.ballot <= pair.ballot for other in pairs)]


def _witness_count(proposer: protocol.Proposer, value: str) -> int:
    """Count the Promises that may have determined the value; 1 if the choice was free."""
    highest = _highest(report.accepted for report in proposer.promises)
    return max(1, sum(pair.value == value for pair in highest))


def _broken_by_reply(reply: Promise | Accepted, replies: list[Message]) -> tuple[str, ...]:
    """Check R1 and R2 against the acceptor's earlier replies."""
    earlier = [sent for sent in replies if isinstance(sent, Promise | Accepted)]
    broken = ["R1"] if any(sent.ballot > reply.ballot for sent in earlier) else []
    if isinstance(reply, Promise):
        pairs = [Proposal(s.ballot, s.value) for s in earlier if isinstance(s, Accepted)]
        if (pairs or reply.accepted) and reply.accepted not in _highest(pairs):
            broken.append("R2")
    return tuple(broken)


def _reply_sentence(member: NodeId, reply: Promise | Accepted) -> str:
    if isinstance(reply, Accepted):
        return f"n{member} sends Accepted({_spec_number(reply.ballot)}, {reply.value})"
    pair = reply.accepted
    report = "nothing" if pair is None else f"({_spec_number(pair.ballot)}, {pair.value})"
    return f"n{member} sends Promise({_spec_number(reply.ballot)}), which reports {report}"


def _spec_number(ballot: Ballot) -> int:
    """Return a ballot's number in the specification, which counts from 0."""
    return ballot.round - 1


# --- the search --------------------------------------------------------------


class _Search:
    """A breadth-first search that keeps each state's parent, for traces."""

    def __init__(
        self, model: _Model, until: frozenset[str] | None, watch: Callable[[Progress], bool]
    ) -> None:
        self._model = model
        self._until = until
        self._watch = watch
        self._parents: dict[int, int] = {model.initial: -1}
        self._traces: dict[str, Trace] = {}
        self._generated = 1
        self._depth = 1

    def run(self) -> Explored:
        level = [self._model.initial]
        complete = True
        while level and complete:
            following: list[int] = []
            complete = self._expand(level, following)
            level = following
            self._depth += bool(level)
        counts = len(self._parents), self._generated, self._depth
        return Explored(*self._model.bounds, *counts, complete, self._traces)

    def _expand(self, level: list[int], following: list[int]) -> bool:
        """Visit the successors of a level, and return whether to continue."""
        parents = self._parents
        model = self._model
        steps_of = model.steps
        for count, state in enumerate(level):
            if count % _REPORT_EVERY == 0 and not self._should_continue(len(level) - count):
                return False
            for step in steps_of(state):
                self._generated += step.ways
                if step.broken:
                    for rule in step.broken:
                        self._note(rule, state, step)
                after = (state ^ step.change) | step.sent
                if after not in parents:
                    parents[after] = state
                    following.append(after)
                    self._check(state, after, step)
        return self._until is None or not self._until <= self._traces.keys()

    def _should_continue(self, frontier: int) -> bool:
        return self._watch(Progress(len(self._parents), self._generated, self._depth, frontier))

    def _check(self, state: int, after: int, step: _Edge) -> None:
        chosen, learned = self._model.chosen_and_learned(after)
        if not chosen and not learned:
            return
        if chosen:
            self._note(CHOSEN, state, step)
        if not learned <= chosen:
            self._note("R5", state, step)
        if len(chosen | learned) > 1:
            self._note(AGREEMENT, state, step)

    def _note(self, what: str, state: int, last: _Edge) -> None:
        """Keep the first trace to a property; in a breadth-first search none is shorter."""
        if what in self._traces:
            return
        sentences = [last.sentence]
        while self._parents[state] >= 0:
            before = self._parents[state]
            sentences.append(self._sentence(before, state))
            state = before
        self._traces[what] = Trace(what, tuple(reversed(sentences)))

    def _sentence(self, state: int, after: int) -> str:
        return next(
            step.sentence
            for step in self._model.steps(state)
            if (state ^ step.change) | step.sent == after
        )
