"""Numbered node states and their transitions. The core runs once for each state and input.

A *fact* is something that has happened: a message was sent, a client may make its next call, or
the rules can observe something. Each fact gets a bit, so a set of facts is an integer.
"""

import traceback
from collections.abc import Hashable, Iterator
from dataclasses import dataclass, field
from pathlib import PurePath
from typing import Final, NamedTuple

from paxos.explorer.model import ModelError
from paxos.explorer.multi import budget, replicas, rules
from paxos.explorer.multi.models import (
    KEY,
    MEMBERS,
    NEW_DISK,
    Model,
)
from paxos.multi_protocol import effects, messages
from paxos.multi_protocol.effects import Timer
from paxos.multi_protocol.invariants import broken_invariants
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId, node_name

MAX_FACT_COUNT: Final = 5_000
MAX_NODE_STATE_COUNT: Final = 200_000


class Move(NamedTuple):
    """One step of an interleaving.

    Attributes:
        inputs: what the node handles first; see :func:`replicas.inputs_of`.
        request: the position in the model of the request that the input carries.
        fault: ``crash``, ``new_disk`` or ``restore_disk``. The node restarts at once.
        write_count: with inputs, the node crashes before the next write after this many.
    """

    node: NodeId
    inputs: tuple[effects.Input, ...] = ()
    request: int | None = None
    fault: str = ""
    write_count: int = 0


class Step(NamedTuple):
    """A transition of one node.

    Attributes:
        after: the number of the node's next state.
        added: the facts that the step adds.
        reached: the reachability properties that the step shows.
        needs: the fact without which the step cannot happen, or 0.
    """

    after: int
    added: int
    cost: budget.Cost
    reached: frozenset[str]
    needs: int
    move: Move


class Options(NamedTuple):
    """The possible steps of a node, given a set of facts.

    Attributes:
        free_facts: the facts of the *free* steps, which leave the node unchanged and cost nothing.
        free_reached: the reachability properties that each of them shows.
        changes: all other steps.
    """

    free_facts: int
    free_reached: frozenset[frozenset[str]]
    changes: tuple[Step, ...]


class _Outside(NamedTuple):
    """The part of a node's state that survives a crash.

    Attributes:
        requests: the positions in the model of the requests that have not arrived yet.
        old_disk: the disk that was replaced, while it may still return.
    """

    disk: Checkpoint
    requests: tuple[int, ...]
    old_disk: Checkpoint | None = None
    is_replaced: bool = False


@dataclass(slots=True)
class _Node:
    """One state of a node. Its replica is never changed.

    Attributes:
        facts: what the rules observe in this state.
        untried: the facts that the node has not been given yet. Bit 0 stands for the inputs that
            need no fact.
        useful: the facts that enable one of ``steps``.
    """

    replica: Replica
    outside: _Outside
    facts: int
    untried: int = -1
    useful: int = 0
    steps: list[Step] = field(default_factory=list)
    options: dict[int, Options] = field(default_factory=dict)


def bits_of(mask: int) -> Iterator[int]:
    """Yield the set bits of a mask, lowest first."""
    while mask:
        lowest = mask & -mask
        yield lowest
        mask ^= lowest


class Tables:
    """The node states and facts of one search. They are added as the search meets them.

    Attributes:
        observed: the facts that the rules read.
        call_count: how many times the core was called.
    """

    def __init__(self, model: Model, replica_class: type[Replica]) -> None:
        self.model = model
        self.replica_class = replica_class
        self.observed = 0
        self.call_count = 0
        self.nodes: list[_Node] = []
        self._numbers: dict[Hashable, tuple[int, int]] = {}
        self._bits: dict[Hashable, int] = {}
        self._observations: dict[int, rules.Observation] = {}
        self._messages: dict[int, effects.Received] = {}
        self._awaited = dict.fromkeys(MEMBERS, 0)
        """For each node, the facts that can enable one of its steps."""
        self._commands = [model.command(index) for index in range(len(model.requests))]
        self._request_needs = []
        for request in model.requests:
            need = NEW_DISK if request.op == "admit" else request.after
            self._request_needs.append(self._bit(need) if need else 0)
            self._awaited[request.at] |= self._request_needs[-1]
        self._restore_need = self._bit(model.restored_after) if model.restored_after else 0
        if model.replaced is not None:
            self._awaited[model.replaced] |= self._restore_need

    def first_state(self, node: NodeId) -> tuple[int, int]:
        """Return the number of a node's initial state, and what the rules observe in it."""
        requests = tuple(i for i, call in enumerate(self.model.requests) if call.at == node)
        return self._start(node, ORIGINAL_DISK, _Outside(Checkpoint(), requests))

    def observations(self, facts: int) -> list[rules.Observation]:
        """Return the observations among a set of facts."""
        return [self._observations[bit] for bit in bits_of(facts & self.observed)]

    def options(self, node_id: NodeId, number: int, facts: int) -> Options:
        """Return what a node in this state can do."""
        node = self.nodes[number]
        if untried := (facts & self._awaited[node_id] | 1) & node.untried:
            node.untried &= ~untried
            for bit in bits_of(untried):
                self._add_steps(number, bit & ~1)
        facts &= node.useful
        if (options := node.options.get(facts)) is None:
            free_facts = 0
            free = []
            changes: dict[Hashable, Step] = {}
            for step in node.steps:
                if step.needs & facts != step.needs:
                    continue
                if step.after == number and not step.cost:
                    free_facts |= step.added
                    free.append(step)
                else:
                    changes.setdefault(step[:4], step)
            free_reached = frozenset(step.reached for step in free if step.reached)
            options = Options(free_facts, free_reached, tuple(changes.values()))
            node.options[facts] = options
        return options

    def steps(self, node_id: NodeId, number: int, facts: int) -> list[Step]:
        """Return the steps of :meth:`options`, also those that have the same result as another."""
        self.options(node_id, number, facts)
        return [step for step in self.nodes[number].steps if step.needs & facts == step.needs]

    # --- steps ------------------------------------------------------------------------

    def _add_steps(self, number: int, needs: int) -> None:
        node = self.nodes[number]
        for move in self._moves(node, needs):
            for step in self._run(number, needs, move):
                if step.after != number or step.added & ~node.facts:
                    node.steps.append(step)
                    node.useful |= needs

    def _moves(self, node: _Node, needs: int) -> Iterator[Move]:
        """Yield the moves that need this fact, or for 0 those that need none."""
        context = node.replica.context
        outside = node.outside
        node_id = context.node_id
        requests = outside.requests
        if needs in self._messages:
            yield Move(node_id, (self._messages[needs],))
        elif requests and self._request_needs[requests[0]] == needs:
            command = self._commands[requests[0]]
            # The steps `add` and `remove` also take the epoch from the node that they call.
            if (
                command.op != "voters"
                or command.expected == node.replica.learner.store.configuration.epoch
            ):
                yield Move(node_id, (effects.Requested((command,)),), requests[0])
        if outside.old_disk is not None and needs == self._restore_need:
            yield Move(node_id, fault="restore_disk")
        if needs:
            return
        # The leader repeats an Accept only when its timer fires for the second time.
        for timer, count in (Timer.ELECTION, 1), (Timer.RESEND, 1), (Timer.RESEND, 2):
            if timer in context.timers:
                yield Move(node_id, (replicas.fired(timer, node_id),) * count)
        if self.model.forces_elections and (inputs := replicas.forced_election(node.replica)):
            yield Move(node_id, inputs)
        if self._may_crash(node_id):
            yield Move(node_id, fault="crash")
        if node_id == self.model.replaced and not outside.is_replaced:
            yield Move(node_id, fault="new_disk")

    def _may_crash(self, node: NodeId) -> bool:
        return self.model.crashes > 0 and node in self.model.crashing

    def _run(self, number: int, needs: int, move: Move) -> list[Step]:
        """Return a move's step, and the steps in which a crash interrupts it."""
        try:
            if not move.inputs:
                return [self._restart(self.nodes[number], needs, move)]
            return list(self._steps_of(number, needs, move))
        except ModelError:
            raise
        except Exception as error:
            # A changed core can raise anything, and that is a finding.
            frame = traceback.extract_tb(error.__traceback__)[-1]
            place = f"{PurePath(frame.filename).name}:{frame.lineno}"
            failed = rules.Failed(f"{node_name(move.node)} raised {error!r} at {place}")
            return [Step(number, self._observe(failed), (), frozenset(), needs, move)]

    def _restart(self, node: _Node, needs: int, move: Move) -> Step:
        disk, requests, old_disk, _ = node.outside
        if move.fault == "crash":
            after, added = self._start(move.node, node.replica.context.disk, node.outside)
            return Step(after, added, (budget.CRASH,), frozenset({"crash"}), needs, move)
        if old_disk is not None:
            outside = _Outside(old_disk, requests, is_replaced=True)
            after, added = self._start(move.node, ORIGINAL_DISK, outside)
            return Step(after, added, (), frozenset({"old-disk"}), needs, move)
        kept = disk if self.model.restored_after else None
        outside = _Outside(Checkpoint(), requests, kept, is_replaced=True)
        after, added = self._start(move.node, NEW_DISK, outside)
        return Step(after, added | self._bit(NEW_DISK), (), frozenset(), needs, move)

    def _steps_of(self, number: int, needs: int, move: Move) -> Iterator[Step]:
        node = self.nodes[number]
        node_id = move.node
        replica = replicas.copied(node.replica)
        outside = node.outside
        disk_name = replica.context.disk
        if move.request is not None:
            outside = outside._replace(requests=outside.requests[1:])
        added = 0
        write_count = 0
        is_timeout = move.inputs[0] == replicas.fired(Timer.ELECTION, node_id)
        cost: budget.Cost = (
            (budget.TIMEOUT,) if is_timeout and self.model.timeouts is not None else ()
        )
        reached: set[str] = set()
        for core_input, step_effects in replicas.inputs_of(replica, move.inputs, self.model):
            ballot = replica.leader.ballot
            self.call_count += 1
            step_effects.extend(replica.step(core_input))
            if replica.leader.ballot not in (None, ballot):
                cost += (budget.BALLOT,)
            for effect in step_effects:
                if isinstance(effect, effects.Persist):
                    # A crash at any other position differs from one of these only by lost messages.
                    if self._may_crash(node_id) and (added or write_count):
                        after, state_facts = self._start(node_id, disk_name, outside)
                        interrupted = move._replace(fault="crash", write_count=write_count)
                        mid_step = frozenset({"mid-step"})
                        yield Step(
                            after,
                            added | state_facts,
                            (*cost, budget.CRASH),
                            mid_step,
                            needs,
                            interrupted,
                        )
                    outside = outside._replace(disk=replicas.written(outside.disk, effect.record))
                    write_count += 1
                added |= self._facts_of(effect, core_input, node_id, reached)
                reached.update(rules.reached_by(effect, disk_name, self.model))
        after, state_facts = self._number(replica, outside)
        yield Step(after, added | state_facts, cost, frozenset(reached), needs, move)

    # --- node states ------------------------------------------------------------------

    def _start(self, node: NodeId, disk_name: str, outside: _Outside) -> tuple[int, int]:
        replica = replicas.started(self.replica_class, self.model, node, disk_name, outside.disk)
        marked = [e for e in replica.apply_marked_slots() if isinstance(e, effects.Applied)]
        number, facts = self._number(replica, outside)
        for applied in marked:
            facts |= self._observe(rules.Decided(applied.slot, applied.value))
        return number, facts

    def _number(self, replica: Replica, outside: _Outside) -> tuple[int, int]:
        """Return the number of a node state, and what the rules observe in that state."""
        context = replica.context
        learner = replica.learner
        # A disk matters only if the node can restart from it.
        may_return = self.model.restored_after and context.node_id == self.model.replaced
        may_restart = bool(may_return) or self._may_crash(context.node_id)
        relevant_outside = outside if may_restart else outside[1:]
        state = replicas.fingerprint(
            replica, self.model, has_requests=bool(outside.requests), may_restart=may_restart
        )
        key = context.node_id, context.disk, relevant_outside, state
        if (numbered := self._numbers.get(key)) is not None:
            return numbered
        if len(self.nodes) >= MAX_NODE_STATE_COUNT:
            raise ModelError(f"single nodes have more than {MAX_NODE_STATE_COUNT:,} states")
        store = learner.store
        facts = self._observe(
            rules.Stored(learner.applied, store.revision, store.entries.get(KEY), store.dump())
        )
        # As in the simulator, a variant is exempt from the invariants, so it must really do harm.
        for invariant in broken_invariants(replica) if self.replica_class is Replica else ():
            text = f"{node_name(context.node_id)} broke the invariant that {invariant}"
            facts |= self._observe(rules.Failed(text))
        self._numbers[key] = len(self.nodes), facts
        self.nodes.append(_Node(replica, outside, facts))
        return self._numbers[key]

    # --- facts ------------------------------------------------------------------------

    def _facts_of(
        self, effect: effects.Effect, core_input: effects.Input, node: NodeId, reached: set[str]
    ) -> int:
        facts = 0
        if isinstance(effect, effects.Send):
            facts = self._send(node, effect)
            received = core_input.message if isinstance(core_input, effects.Received) else None
            if isinstance(effect.message, messages.Accepted) and isinstance(
                received, messages.Accept
            ):
                facts |= self._observe(
                    rules.Vote(node, received.slot, received.ballot, received.value)
                )
        elif isinstance(effect, effects.Learned | effects.Applied):
            facts = self._observe(rules.Decided(effect.slot, effect.value))
        elif isinstance(effect, effects.Answer):
            results = dict(effect.results)
            for request, command in zip(self.model.requests, self._commands, strict=True):
                if request.at != node or command.name not in results:
                    continue
                facts |= self._bits.get(request.value or request.op, 0)
                if request.op in {"put", "get"}:
                    reached.add("write" if request.op == "put" else "read")
                    facts |= self._observe(
                        rules.Answered(request, effect.slot, results[command.name])
                    )
        return facts

    def _send(self, source: NodeId, send: effects.Send) -> int:
        """Return the fact that a message was sent, or 0 if the model never delivers it later."""
        model = self.model
        message = send.message
        if (
            (send.to == source and not model.delays_own)
            or {source, send.to} == {*model.cut}
            or (isinstance(message, messages.Forward) and not model.forwards)
            or (
                isinstance(message, messages.Accept)
                and message.slot % model.limits.epoch_slot_count > model.slots
            )
        ):
            return 0
        bit = self._bit((source, send))
        self._messages[bit] = effects.Received(source, message)
        self._awaited[send.to] |= bit
        return bit

    def _observe(self, observation: rules.Observation) -> int:
        bit = self._bit(observation)
        self._observations[bit] = observation
        self.observed |= bit
        return bit

    def _bit(self, fact: Hashable) -> int:
        if len(self._bits) > MAX_FACT_COUNT:
            raise ModelError(f"the nodes sent more than {MAX_FACT_COUNT:,} different messages")
        return self._bits.setdefault(fact, 1 << (budget.BIT_COUNT + len(self._bits)))
