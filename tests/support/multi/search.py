"""A bounded, exhaustive search over the real Multi-Paxos core, on three nodes.

A state is the three nodes, the number of restarts, and a set of *facts*: the messages sent so far
and the values applied so far. A message is never removed from the set, so it can arrive late, any
number of times, or never. Three things keep the search small:

- Each distinct node state gets a number, and the core runs once for each number and input.
- An input that leaves its node unchanged can only add facts, so it is taken at once.
- A state is skipped if another one has the same nodes and all of its facts, because that state
  can do everything that the skipped one can.

The search ignores time: timeouts are not compared, and a leader may repeat its Commit whenever it
likes. It does not cover link hints, abandoned commands or epochs.
"""

import pickle
from collections import Counter, deque
from dataclasses import dataclass, field
from typing import NamedTuple

from paxos._multi import effects
from paxos._multi.commands import Command
from paxos._multi.context import Context, Settings
from paxos._multi.invariants import broken_invariants
from paxos._multi.limits import LIMITS
from paxos._multi.messages import KINDS, Forward
from paxos._multi.records import Checkpoint, recover
from paxos._multi.replica import Replica
from paxos.protocol import Ballot, Stored

MEMBERS = (1, 2, 3)


class Bound(NamedTuple):
    """The limits of a search. A step that would exceed them is not taken.

    Attributes:
        clients: the node that receives each command. Every command puts its own key.
        ballots: the ballots that may be used, as (round, node).
        restarts: the nodes of which one may restart once, also in the middle of a step.
        forwards: whether Forward messages can arrive, directly at a node that has a ballot.
            All others are lost.
    """

    clients: tuple[int, ...]
    ballots: tuple[tuple[int, int], ...]
    slot_count: int
    restarts: tuple[int, ...] = ()
    forwards: bool = False
    settings: Settings = Settings()


@dataclass
class Outcome:
    """What a search found.

    Attributes:
        state_count: the states whose successors were computed.
        node_state_count: the distinct states of single nodes.
        moves: for each kind of input, how many steps changed a node.
        violation: the first broken rule. The search stops there.
    """

    state_count: int = 0
    node_state_count: int = 0
    moves: Counter = field(default_factory=Counter)
    violation: str | None = None


class _Node(NamedTuple):
    """A replica (pickled, because a step changes it in place), its disk and its future commands."""

    node_id: int
    replica: bytes
    disk: Checkpoint
    unsent: tuple[Command, ...]
    timers: tuple[effects.Timer, ...]


def _frozen(value):
    """Return a hashable copy of a field of a role."""
    if isinstance(value, dict):
        return tuple((key, _frozen(one)) for key, one in value.items())
    if isinstance(value, set):
        return frozenset(value)
    if isinstance(value, deque):
        return tuple(value)
    if value.__hash__ is None:
        return tuple(_frozen(getattr(value, name)) for name in value.__slots__)
    return value


def _fingerprint(replica):
    """Return all state of a replica. Fields are found by reflection, so none can be forgotten."""
    roles = (replica.acceptor, replica.learner, replica.leader, replica.elector, replica.clients)
    links = {"context", "learner", "leader", "elector", "store"}
    fields = [
        _frozen(dict(sorted(value.items())) if name == "accepted" else value)
        for role in (*roles, replica.learner.store)
        for name, value in vars(role).items()
        if name not in links
    ]
    return (frozenset(replica.context.timers), *fields)


def _forget_time(replica):
    """Reset the fields that only decide when a timer fires, or whether a message is repeated."""
    leader, clients = replica.leader, replica.clients
    leader.peers_applied, leader._resend_below, leader._resend_count = {}, 0, 0
    replica.elector.attempt_count = replica.elector.restart_count = 0
    # Forget the routes too, and the commands that a node has passed on for its peers.
    replica.elector._has_heard_leader = True
    clients._held, clients._relayed, clients._relayed_applied = {}, {}, {}
    clients._unanswered &= clients.waiting.keys()
    clients._detour_count = LIMITS.detour_command_count * bool(clients._detour_count)
    replica.context.timers.discard(effects.Timer.RESEND)
    if leader.ballot is None:
        leader.next_slot = 0
    if not clients.waiting:
        replica.elector.applied_before, clients._unanswered = 0, set()
        if leader.election is None:
            replica.context.timers.clear()


def _written(disk, record):
    if isinstance(record, Checkpoint):
        return record
    return recover(disk, {record.instance: Stored().with_record(record)})


def _bits(mask):
    while mask:
        lowest = mask & -mask
        yield lowest
        mask ^= lowest


class Search:
    """One search. Node states are numbers, and sets of facts are bit masks."""

    def __init__(self, bound, replica_class=Replica):
        self.bound, self.replica_class = bound, replica_class
        self.ballots = {Ballot(*ballot) for ballot in bound.ballots}
        self.outcome = Outcome()
        self.nodes, self.numbers, self.broken = [], {}, {}
        self.fact_bits, self.inputs = {}, {}
        self.addressed_to = dict.fromkeys(MEMBERS, 0)
        self.claims, self.contradictions = {}, []
        self.steps, self.options = {}, {}

    def run(self):
        """Visit every state within the bound, or stop at the first violation."""
        commands = [
            Command(f"c{i}", 1, "put", f"k{i}", "v") for i in range(len(self.bound.clients))
        ]
        owners = list(zip(self.bound.clients, commands, strict=True))
        start = tuple(
            self._start(node, Checkpoint(), tuple(one for at, one in owners if at == node))
            for node in MEMBERS
        )
        outcome = self.outcome
        seen, queue = {(start, False): [0]}, deque([(start, False, 0)])
        while queue and outcome.violation is None:
            nodes, has_restarted, facts = queue.popleft()
            if facts not in seen[nodes, has_restarted]:
                continue
            outcome.state_count += 1
            outcome.violation = self._violation(nodes, facts)
            for after, restarted, more in self._successors(nodes, has_restarted, facts):
                known = seen.setdefault((after, restarted), [])
                if any(more | other == other for other in known):
                    continue
                more = self._with_free_facts(after, more)  # noqa: PLW2901
                known[:] = [other for other in known if more | other != more]
                known.append(more)
                queue.append((after, restarted, more))
        outcome.node_state_count = len(self.nodes)
        return outcome

    def _violation(self, nodes, facts):
        for pair, sentence in self.contradictions:
            if facts & pair == pair:
                return sentence
        return next((self.broken[node] for node in nodes if node in self.broken), None)

    def _successors(self, nodes, has_restarted, facts):
        for index, number in enumerate(nodes):
            for kind, after, added in self._options(number, facts)[1]:
                if kind != "restart" or not has_restarted:
                    self.outcome.moves[kind] += 1
                    changed = (*nodes[:index], after, *nodes[index + 1 :])
                    yield changed, has_restarted or kind == "restart", facts | added

    def _with_free_facts(self, nodes, facts):
        before = None
        while facts != before:
            before = facts
            for number in nodes:
                facts |= self._options(number, facts)[0]
        return facts

    def _options(self, number, facts):
        """Return the facts that a node can add without changing, and the steps that change it."""
        node = self.nodes[number]
        key = number, facts & self.addressed_to[node.node_id]
        if key not in self.options:
            free, changes = 0, {}
            for bit in (0, *_bits(key[1])):
                for kind, after, added in self._steps(number, bit):
                    if after == number:
                        free |= added
                    else:
                        changes[kind, after, added] = None
            self.options[key] = free, tuple(changes)
        return self.options[key]

    def _steps(self, number, bit):
        """Return the results of one message, or for bit 0 those of all other inputs."""
        if (number, bit) not in self.steps:
            node, steps = self.nodes[number], []
            if bit:
                given = self.inputs[bit]
                steps += self._step(node, KINDS[type(given.message)], given)
            else:
                peers = tuple(member for member in MEMBERS if member != node.node_id)
                for timer in node.timers:
                    steps += self._step(node, "timer", effects.TimerFired(timer, peers))
                if node.unsent:
                    rest = node._replace(unsent=node.unsent[1:])
                    steps += self._step(rest, "request", effects.Requested(node.unsent[:1]))
                if node.node_id in self.bound.restarts:
                    steps.append(("restart", self._start(node.node_id, node.disk, node.unsent), 0))
            self.steps[number, bit] = steps
        return self.steps[number, bit]

    def _step(self, node, kind, given):
        """Run the core. Return the complete step, and the step cut short before each write."""
        replica = pickle.loads(node.replica)  # noqa: S301
        done = replica.step(given)
        ballot = replica.leader.ballot
        if (ballot is not None and ballot not in self.ballots) or any(
            isinstance(one, effects.Opened) and one.slot > self.bound.slot_count for one in done
        ):
            return []
        steps, disk, added = [], node.disk, 0
        for effect in done:
            if isinstance(effect, effects.Persist):
                # A crash at any other position differs from one of these only by lost messages.
                if node.node_id in self.bound.restarts and (added or disk != node.disk):
                    steps.append(("restart", self._start(node.node_id, disk, node.unsent), added))
                disk = _written(disk, effect.record)
            elif isinstance(effect, effects.Send):
                added |= self._message_bit(node.node_id, effect)
            elif isinstance(effect, effects.Learned | effects.Applied):
                added |= self._claim_bit(f"two values in slot {effect.slot}", effect.value)
        learner = replica.learner
        added |= self._claim_bit(f"two stores after slot {learner.applied}", learner.store.dump())
        return [*steps, (kind, self._number(replica, disk, node.unsent), added)]

    def _start(self, node_id, disk, unsent):
        context = Context(node_id, MEMBERS, self.bound.settings)
        return self._number(self.replica_class(context, disk), disk, unsent)

    def _number(self, replica, disk, unsent):
        """Return the number of a node state. The disk matters only if the node can restart."""
        node_id = replica.context.node_id
        # A variant must fail by its effects, so only the real core's invariants are checked.
        broken = broken_invariants(replica) if self.replica_class is Replica else []
        if any(entry.version > 1 for entry in replica.learner.store.entries.values()):
            broken.append("a write ran twice")
        _forget_time(replica)
        relevant_disk = disk if node_id in self.bound.restarts else None
        key = node_id, relevant_disk, unsent, tuple(broken), _fingerprint(replica)
        number = self.numbers.setdefault(key, len(self.nodes))
        if number == len(self.nodes):
            timers = (*replica.context.timers, *[effects.Timer.RESEND] * replica.leader.leads)
            self.nodes.append(_Node(node_id, pickle.dumps(replica), disk, unsent, timers))
            if broken:
                self.broken[number] = broken[0]
        return number

    def _message_bit(self, source, send):
        message = send.message
        if isinstance(message, Forward):
            may_lead = any(ballot.node_id == send.to for ballot in self.ballots)
            if message.relayed or not (self.bound.forwards and may_lead):
                return 0
        bit = self.fact_bits.setdefault((source, send), 1 << len(self.fact_bits))
        self.inputs[bit] = effects.Received(source, message)
        self.addressed_to[send.to] |= bit
        return bit

    def _claim_bit(self, violation, value):
        """Return the bit of a value, which contradicts every other one under the same name."""
        claims = self.claims.setdefault(violation, {})
        if value not in claims:
            bit = self.fact_bits[violation, value] = 1 << len(self.fact_bits)
            self.contradictions += [(bit | other, violation) for other in claims.values()]
            claims[value] = bit
        return claims[value]
