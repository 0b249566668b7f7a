"""A guard that verifies that the user's handlers are pure functions, like those of the core.

The model checker calls a handler once for each state and input, and reuses the result in every
interleaving. If the result depended on anything else, the model checker would report
counterexamples that cannot happen.
"""

import functools
import reprlib
from collections.abc import Callable, Hashable
from dataclasses import fields, is_dataclass, replace
from operator import attrgetter
from pathlib import Path
from types import UnionType
from typing import Any, Final, get_args, get_origin

from node import custom_roles
from node.custom_roles import BadClass
from paxos import protocol
from paxos.events.messages import REPLIES
from paxos.protocol.kinds import message_kind

_MOST_NODE: Final = 9
_MEMORY_COUNT: Final = 5_000
"""The number of calls that are stored with their results, to be repeated later."""

Handler = Callable[..., Any]
Call = tuple[str, Handler, Any, tuple[Any, ...], tuple[tuple[str, Any], ...]]
"""The handler's name, the handler, the state, and the positional and keyword arguments."""


class Guard:
    """The loader and monitor of a file of classes. An invalid handler call raises ``BadClass``.

    Attributes:
        call: a token that identifies the running call of the user's code; ``None`` between calls.
            The worker detects a hang when the token stays the same for too long.
        replies_unasked: whether a handler sent a reply that no gRPC call would be waiting for.
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.call: object = None
        self.replies_unasked = False
        self._answers: dict[Call, Hashable] = {}

    def load(self) -> dict[str, Any]:
        """Load the classes, wrap their handlers with checks, and return them by role."""
        self.call = object()
        found = custom_roles.load(self.path)
        for role, kind in found.items():
            self._make_one(role, kind)
            for name in dir(getattr(protocol.ROLES, role)):
                if name.startswith("on_") or name == "begin":
                    setattr(kind, name, self._guarded(name, getattr(kind, name)))
        self.call = None
        return found

    def ask_again(self) -> None:
        """Repeat earlier calls. A different result reveals state kept outside the dataclass."""
        for call, answer in self._answers.items():
            self._compare(call, answer, self._answer(call))

    def _make_one(self, role: str, kind: Any) -> None:
        where = custom_roles.place_of(self.path, kind)
        try:
            roles = protocol.Roles(**{role: kind})
            made = protocol.Instance.new(1, 1, (1, 2, 3), protocol.Settings(), roles)
            replace(getattr(made, role))
        except BaseException as error:  # User code may raise anything.
            raise custom_roles.raised(
                self.path, error, f"making a {kind.__name__}", where
            ) from error
        if wrong := _mutable_part(getattr(made, role)):
            raise BadClass(f"{where}: {kind.__name__} has {wrong}.")

    def _guarded(self, name: str, handler: Handler) -> Handler:
        def guarded(state: Any, *given: Any, **named: Any) -> Any:
            if self.call is not None:
                # A call from one handler to another is internal to the class, and is not checked.
                return handler(state, *given, **named)
            call = name, handler, state, given, tuple(named.items())
            answer = self._answer(call)
            known = self._answers.get(call)
            if known is None:
                self._examine(call, *answer)
                known = self._answer(call)
                if len(self._answers) < _MEMORY_COUNT:
                    self._answers[call] = known
            self._compare(call, known, answer)
            return answer[0], list(answer[1])

        return guarded

    def _answer(self, call: Call) -> tuple[Any, tuple[Any, ...]]:
        name, handler, state, given, named = call
        values = _values(state.__class__)
        before = values(state)
        self.call = object()
        try:
            answer = handler(state, *given, **dict(named))
        except BaseException as error:  # User code may raise anything.
            raise custom_roles.raised(self.path, error, name, self._place(call)) from error
        finally:
            self.call = None
        if values(state) != before:
            raise self._fault(call, custom_roles.IN_PLACE)
        match answer:
            case (after, [*effects]) if type(after) is type(state):
                return after, tuple(effects)
        wanted = f"the next {type(state).__name__} and a list of effects"
        raise self._fault(call, f"returned {reprlib.repr(answer)}, and must return {wanted}")

    def _examine(self, call: Call, after: Any, effects: tuple[Any, ...]) -> None:
        _, _, state, given, _ = call
        if after is not state and (
            wrong := _field_type_error(after, state) or _mutable_part(after)
        ):
            raise self._fault(call, f"returned a state with {wrong}")
        instance = (state if isinstance(state, protocol.Acceptor) else state.config).instance
        for effect in effects:
            if wrong := _type_error(effect, protocol.Effect, "an effect"):
                raise self._fault(call, f"returned {wrong}")
            about = getattr(effect, "message", getattr(effect, "record", effect))
            if getattr(about, "instance", instance) != instance:
                raise self._fault(
                    call, f"refers to instance {about.instance} in instance {instance}"
                )
            if isinstance(effect, protocol.Send) and not 1 <= effect.to <= _MOST_NODE:
                raise self._fault(call, f"sends to {effect.to}, which is not a node ID")
        sends = (one for one in effects if isinstance(one, protocol.Send))
        replied = [one.to for one in sends if message_kind(one.message) in REPLIES]
        self.replies_unasked |= replied not in ([], [*given[:1]])

    def _compare(self, call: Call, one: Hashable, other: Hashable) -> None:
        if one != other:
            raise self._fault(
                call,
                "returned different results for the same state and input. It must not use "
                "randomness or a clock, or keep state outside the fields of its dataclass",
            )

    def _place(self, call: Call) -> str:
        """Return the source location of the handler, or of the class if it is inherited."""
        _, handler, state, _, _ = call
        where = custom_roles.place_of(self.path, handler)
        return where if where != self.path.name else custom_roles.place_of(self.path, type(state))

    def _fault(self, call: Call, did: str) -> BadClass:
        return BadClass(f"{self._place(call)}: {call[0]} {did}.")


@functools.cache
def _values(kind: Any) -> Callable[[Any], Any]:
    return attrgetter(*(field.name for field in fields(kind)))


def _mutable_part(state: Any) -> str:
    """Describe why a state is not hashable, or return an empty string if it is."""
    try:
        hash((state, _values(state.__class__)(state)))
    except TypeError as error:
        return f"a mutable field ({error}): use tuples, frozensets and frozen dataclasses"
    return ""


def _type_error(value: Any, wanted: Any, name: str) -> str:
    """Describe how a value differs from the type that the core declares, or return ``""``."""
    kinds = get_args(wanted) if isinstance(wanted, UnionType) else (get_origin(wanted) or wanted,)
    if not isinstance(value, kinds):
        names = " or ".join(kind.__name__ for kind in kinds)
        return f"{reprlib.repr(value)} as {name}, which must be {names}"
    if isinstance(value, tuple):
        found = (_type_error(one, get_args(wanted)[0], f"an item of {name}") for one in value)
        return next(filter(None, found), "")
    return _field_type_error(value)


def _field_type_error(value: Any, sound: Any = None) -> str:
    """Type-check a value's fields, except those shared with ``sound``, a value checked earlier."""
    for name, wanted in _declared(value.__class__):
        part = getattr(value, name)
        is_new = sound is None or part is not getattr(sound, name)
        if is_new and (wrong := _type_error(part, wanted, f"{type(value).__name__}.{name}")):
            return wrong
    return ""


@functools.cache
def _declared(kind: Any) -> list[tuple[str, Any]]:
    """List the fields that a class inherits from the core. Paxos Lab reads no other fields."""
    core = next((one for one in kind.__mro__ if one.__module__.startswith("paxos.protocol")), None)
    return [(field.name, field.type) for field in fields(core)] if is_dataclass(core) else []
