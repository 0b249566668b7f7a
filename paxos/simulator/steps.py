"""Steps of the core, each computed once: a handler is a function of (state, input).

A world meets the same few states again and again, and so do the worlds of
many seeds. So every state that was met keeps, for each input that it was
given, the state that followed and the effects with their lines, ready to be
carried out. Nothing is guessed: an input that a state was never given goes to
the core and to the recorder.

States and inputs that are equal are one object here, so that a step is found
by identity, without hashing a state again.
"""

from dataclasses import dataclass
from typing import Final

from paxos import protocol
from paxos.events import HEADER, SCHEMA_VERSION, Line
from paxos.protocol.kinds import REPLIES, input_kind, instance_of
from paxos.recorder import record

STATE_LIMIT: Final = 5_000
"""How many states are kept; with one more all are forgotten, and met anew."""

BLANK: Final[Line] = dict.fromkeys(HEADER) | {"v": SCHEMA_VERSION}
"""A header to be filled in. Each line here has one: a copy is cheaper than a new line."""


class Given:
    """An input. Equal ones are one object.

    Attributes:
        kind: its name as failpoints know it; of a message, the message's.
        source: who sent the message; 0 for what is no message.
        is_reply: whether it answers a request, so that its addressee's gate is
            the one that judges it.
        timer: the timer that ran out, if it is one.
    """

    __slots__ = ("input", "instance", "is_reply", "kind", "source", "timer")

    def __init__(self, given: protocol.Input) -> None:
        self.input = given
        self.source: protocol.NodeId = 0
        self.is_reply = False
        self.timer: tuple[int, protocol.Timer, int] | None = None
        self.instance, self.kind = instance_of(given), input_kind(given)
        if isinstance(given, protocol.Received):
            self.source = given.source
            self.is_reply = self.kind in REPLIES or (self.kind == "learn" and given.answer)
        elif isinstance(given, protocol.TimeoutFired):
            self.timer = given.instance, given.timer, given.token


@dataclass(slots=True, eq=False)
class SendAct:
    """Send a message: its line, and the input that it is at its addressee."""

    line: Line
    to: protocol.NodeId
    given: Given
    is_last: bool


@dataclass(slots=True, eq=False)
class PersistAct:
    """Write a record; with ``sync`` its line follows the sync, else it precedes the write."""

    line: Line
    records: tuple[protocol.Record]
    sync: bool


@dataclass(slots=True, eq=False)
class SetTimerAct:
    """Set a timer."""

    line: Line
    key: tuple[int, protocol.Timer, int]
    least_ms: int
    most_ms: int


@dataclass(slots=True, eq=False)
class CancelTimerAct:
    """Cancel a timer."""

    line: Line
    key: tuple[int, protocol.Timer, int]


@dataclass(slots=True, eq=False)
class AnswerAct:
    """Answer a client."""

    line: Line
    answer: protocol.Answer


@dataclass(slots=True, eq=False)
class PassAct:
    """Pass a wish on: it travels like a message, and is numbered anew where it arrives."""

    line: Line
    to: protocol.NodeId
    given: Given


Act = SendAct | PersistAct | SetTimerAct | CancelTimerAct | AnswerAct | PassAct
"""An effect with its line, ready to be carried out."""


@dataclass(slots=True, eq=False)
class CachedStep:
    """What the core made of one input.

    Attributes:
        line: the input's, without its cause.
        acts: the effects, in order.
    """

    line: Line
    after: "State"
    acts: tuple[Act, ...]
    given: Given


class State:
    """A state of one instance, and what became of each input that it was given."""

    __slots__ = ("instance", "learned", "settled", "steps")

    def __init__(self, instance: protocol.Instance) -> None:
        self.instance = instance
        self.steps: dict[Given, CachedStep] = {}
        self.settled = instance.settled
        self.learned = instance.learner.learned is not None


class StepCache:
    """Every state and input that was met.

    Attributes:
        cleared_count: how often all were forgotten.
    """

    def __init__(self) -> None:
        self.cleared_count = 0
        self._firsts: dict[tuple[object, ...], State] = {}
        self._states: dict[protocol.Instance, State] = {}
        self._givens: dict[protocol.Input, Given] = {}

    def state(self, instance: protocol.Instance) -> State:
        """The one object that stands for this state."""
        if len(self._states) >= STATE_LIMIT:
            # Whoever still holds one keeps its steps: they stay right.
            self._states.clear()
            self._givens.clear()
            self._firsts.clear()
            self.cleared_count += 1
        # Hashed once: that costs more than a State that is not needed.
        return self._states.setdefault(instance, State(instance))

    def first(
        self,
        number: int,
        node: protocol.NodeId,
        members: tuple[protocol.NodeId, ...],
        settings: protocol.Settings,
        roles: protocol.Roles,
    ) -> State:
        """The state of an instance that a node has not heard of yet."""
        key = number, node, members, settings, roles
        found = self._firsts.get(key)
        if found is None:
            found = self._firsts[key] = self.state(protocol.Instance.new(*key))
        return found

    def given(self, given: protocol.Input) -> Given:
        """The one object that stands for this input."""
        found = self._givens.get(given)
        if found is None:
            found = self._givens[given] = Given(given)
        return found

    def step(self, before: State, given: Given) -> CachedStep:
        """What the core makes of an input."""
        step = before.steps.get(given)
        if step is None:
            step = before.steps[given] = self._compute(before, given)
        return step

    def _compute(self, before: State, given: Given) -> CachedStep:
        after, effects = before.instance.step(given.input)
        recorded = record(given.input, before.instance, effects, after)
        sends = [place for place, effect in enumerate(effects) if isinstance(effect, protocol.Send)]
        answers = isinstance(given.input, protocol.Received) and isinstance(
            given.input.message, protocol.Status
        )
        node = before.instance.config.node_id
        acts = [
            self._act(effect, BLANK | line, node, answers=answers, is_last=sends[-1:] == [place])
            for place, (effect, line) in enumerate(zip(effects, recorded.effects, strict=True))
            # An Ignore has no line and asks for nothing.
            if line is not None
        ]
        return CachedStep(BLANK | recorded.given, self.state(after), tuple(acts), given)

    def _act(
        self,
        effect: protocol.Effect,
        line: Line,
        node: protocol.NodeId,
        *,
        answers: bool,
        is_last: bool,
    ) -> Act:
        match effect:
            case protocol.Send(to, message):
                received = self.given(protocol.Received(node, message, answers))
                return SendAct(line, to, received, is_last)
            case protocol.Persist(written, sync):
                return PersistAct(line, (written,), sync)
            case protocol.SetTimer(instance, timer, token, least_ms, most_ms):
                return SetTimerAct(line, (instance, timer, token), least_ms, most_ms)
            case protocol.CancelTimer(instance, timer, token):
                return CancelTimerAct(line, (instance, timer, token))
            case protocol.Pass(instance, request, to, value, timeout_ms):
                wish = Given(protocol.ProposeRequested(instance, request, value, timeout_ms))
                wish.source = node
                return PassAct(line, to, wish)
            case protocol.Answer():
                return AnswerAct(line, effect)
            case _:
                raise AssertionError(f"an effect with a line and nothing to do: {effect}")


TABLE: Final = StepCache()
"""That of this process: what one world has met is ready for the next."""


Step, Table = CachedStep, StepCache  # Released under these names.
