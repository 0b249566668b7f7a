"""A cache of the protocol's state transitions, which makes simulations faster.

The protocol core is a pure function of a state and an input, so its results can be reused. A
simulation visits the same few states many times, and so do simulations with other seeds. For each
pair of state and input seen so far, the cache stores the next state, the effects, and the log
event of each effect. For a new pair, the real protocol core computes the result.

States and inputs are interned: equal ones are represented by a single object. A transition can
therefore be looked up by object identity, without hashing the whole state again.
"""

from dataclasses import dataclass
from typing import Final

from paxos import protocol
from paxos.events import HEADER, SCHEMA_VERSION, Event
from paxos.protocol.kinds import REPLIES, input_kind, instance_of
from paxos.recorder import record

STATE_LIMIT: Final = 5_000
"""The maximum number of cached states. The whole cache is cleared when it is full."""

BLANK: Final[Event] = dict.fromkeys(HEADER) | {"v": SCHEMA_VERSION}
"""The header fields of a log event, with only the schema version filled in.

Every cached event already contains these fields. To log an event, a node copies the cached one and
fills in the header, which is faster than building a new dictionary.
"""


class InternedInput:
    """An interned input to the protocol core, such as a received message or a timeout.

    Attributes:
        kind: the kind of input, such as ``prepare``. Failpoints select inputs by this name.
        source: the sender, or 0 if the input is not a message.
        is_reply: whether the input is a reply to a request. Faults such as drop and delay are
            applied to a request when it is sent, and to a reply when it is received.
        timer: the timer that fired, if the input is a timeout.
    """

    __slots__ = ("input", "instance", "is_reply", "kind", "source", "timer")

    def __init__(self, core_input: protocol.Input) -> None:
        self.input = core_input
        self.source: protocol.NodeId = 0
        self.is_reply = False
        self.timer: tuple[int, protocol.Timer, int] | None = None
        self.instance = instance_of(core_input)
        self.kind = input_kind(core_input)
        if isinstance(core_input, protocol.Received):
            self.source = core_input.source
            self.is_reply = self.kind in REPLIES or (self.kind == "learn" and core_input.answer)
        elif isinstance(core_input, protocol.TimeoutFired):
            self.timer = core_input.instance, core_input.timer, core_input.token


@dataclass(slots=True, eq=False)
class SendAct:
    """A message to send, with its log event and the input that the receiver gets."""

    event: Event
    to: protocol.NodeId
    given: InternedInput
    is_last: bool


@dataclass(slots=True, eq=False)
class PersistAct:
    """A record to write to disk, and the log event that reports the write.

    If ``sync`` is true, the event is logged after the record has been synced. Otherwise the event
    is logged before the record is written.
    """

    event: Event
    records: tuple[protocol.Record]
    sync: bool


@dataclass(slots=True, eq=False)
class SetTimerAct:
    """A timer to set."""

    event: Event
    key: tuple[int, protocol.Timer, int]
    least_ms: int
    most_ms: int


@dataclass(slots=True, eq=False)
class CancelTimerAct:
    """A timer to cancel."""

    event: Event
    key: tuple[int, protocol.Timer, int]


@dataclass(slots=True, eq=False)
class AnswerAct:
    """A reply to a client."""

    event: Event
    answer: protocol.Answer


@dataclass(slots=True, eq=False)
class PassAct:
    """A client request to forward to another node.

    The request crosses the network like any message. The receiving node handles it as a new
    request, and gives it a request number of its own.
    """

    event: Event
    to: protocol.NodeId
    given: InternedInput


Act = SendAct | PersistAct | SetTimerAct | CancelTimerAct | AnswerAct | PassAct
"""An effect with its log event, ready to be carried out."""


@dataclass(slots=True, eq=False)
class CachedStep:
    """The protocol core's result for one input.

    Attributes:
        event: the log event that reports the input.
        after: the next state.
        acts: the effects, in order.
    """

    event: Event
    after: State
    acts: tuple[Act, ...]
    given: InternedInput


class State:
    """An interned state of one instance, with the cached result of each input."""

    __slots__ = ("instance", "learned", "settled", "steps")

    def __init__(self, instance: protocol.Instance) -> None:
        self.instance = instance
        self.steps: dict[InternedInput, CachedStep] = {}
        self.settled = instance.settled
        self.learned = instance.learner.learned is not None


class StepCache:
    """All interned states and inputs.

    Attributes:
        cleared_count: the number of times that the cache has been cleared.
    """

    def __init__(self) -> None:
        self.cleared_count = 0
        self._initial_states: dict[tuple[object, ...], State] = {}
        self._states: dict[protocol.Instance, State] = {}
        self._inputs: dict[protocol.Input, InternedInput] = {}

    def state(self, instance: protocol.Instance) -> State:
        """Return the interned object for a state."""
        if len(self._states) >= STATE_LIMIT:
            # A running simulation may still hold State objects after the cache is cleared.
            # They keep working, because each of them stores its own transitions.
            self._states.clear()
            self._inputs.clear()
            self._initial_states.clear()
            self.cleared_count += 1
        # Hashing a state is slow. setdefault hashes it once, whereas a lookup followed by an
        # insertion would hash it twice. On a cache hit the new State object is discarded, but
        # creating it is cheaper than hashing twice.
        return self._states.setdefault(instance, State(instance))

    def first(
        self,
        number: int,
        node: protocol.NodeId,
        members: tuple[protocol.NodeId, ...],
        settings: protocol.Settings,
        roles: protocol.Roles,
    ) -> State:
        """Return the initial state of an instance that is new to a node."""
        key = number, node, members, settings, roles
        initial = self._initial_states.get(key)
        if initial is None:
            initial = self.state(protocol.Instance.new(*key))
            self._initial_states[key] = initial
        return initial

    def intern_input(self, core_input: protocol.Input) -> InternedInput:
        """Return the interned object for an input."""
        interned = self._inputs.get(core_input)
        if interned is None:
            interned = InternedInput(core_input)
            self._inputs[core_input] = interned
        return interned

    def step(self, before: State, interned: InternedInput) -> CachedStep:
        """Return the transition for an input, computing it on first use."""
        step = before.steps.get(interned)
        if step is None:
            step = self._compute(before, interned)
            before.steps[interned] = step
        return step

    def _compute(self, before: State, interned: InternedInput) -> CachedStep:
        after, effects = before.instance.step(interned.input)
        recorded = record(interned.input, before.instance, effects, after)
        sends = [
            position for position, effect in enumerate(effects) if isinstance(effect, protocol.Send)
        ]
        answers_status = isinstance(interned.input, protocol.Received) and isinstance(
            interned.input.message, protocol.Status
        )
        node = before.instance.config.node_id
        acts = [
            self._act(
                effect,
                BLANK | event,
                node,
                answers_status=answers_status,
                is_last=sends[-1:] == [position],
            )
            for position, (effect, event) in enumerate(zip(effects, recorded.effects, strict=True))
            # An Ignore effect has no event and needs no action.
            if event is not None
        ]
        return CachedStep(BLANK | recorded.given, self.state(after), tuple(acts), interned)

    def _act(
        self,
        effect: protocol.Effect,
        event: Event,
        node: protocol.NodeId,
        *,
        answers_status: bool,
        is_last: bool,
    ) -> Act:
        match effect:
            case protocol.Send(to, message):
                received = self.intern_input(protocol.Received(node, message, answers_status))
                return SendAct(event, to, received, is_last)
            case protocol.Persist(written, sync):
                return PersistAct(event, (written,), sync)
            case protocol.SetTimer(instance, timer, token, least_ms, most_ms):
                return SetTimerAct(event, (instance, timer, token), least_ms, most_ms)
            case protocol.CancelTimer(instance, timer, token):
                return CancelTimerAct(event, (instance, timer, token))
            case protocol.Pass(instance, request, to, value, timeout_ms):
                forwarded = InternedInput(
                    protocol.ProposeRequested(instance, request, value, timeout_ms)
                )
                forwarded.source = node
                return PassAct(event, to, forwarded)
            case protocol.Answer():
                return AnswerAct(event, effect)
            case _:
                raise AssertionError(f"the simulator cannot carry out this effect: {effect}")


TABLE: Final = StepCache()
"""The process-wide cache, shared by all simulations."""
