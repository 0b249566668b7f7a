"""Descriptions of what is wrong with the result or the exception of a user's handler.

A node, ``paxos-lab try`` and the web UI's exercises share them. A handler is a method such as
``on_prepare``, which returns the role's next state and a list of effects. A function that describes
a problem returns an empty string if there is none.
"""

import functools
import reprlib
from collections.abc import Callable, Sequence
from dataclasses import fields, is_dataclass
from operator import attrgetter
from types import UnionType
from typing import Any, Final, get_args, get_origin

from paxos import protocol

CHANGED_IN_PLACE: Final = (
    "changes a state in place. Return a new one: dataclasses.replace(self, ...)"
)
NAMED_METHODS: Final = frozenset(
    {"on_prepare", "on_accept", "on_promise", "pick_value", "find_chosen"}
)
"""The methods that an error names instead of the handler that called them.

A student writes these methods, and may not have written that handler. A node logs the error, so it
needs the names without the exercises.
"""
_MAX_NODE_ID: Final = 9
_SCALARS: Final = (int, str, bool)


def shape_error(state: Any, result: Any) -> str:
    """Check that a handler returned a state and a list. The text follows the handler's name."""
    match result:
        case (next_state, [*_]) if type(next_state) is type(state):
            return ""
    expected = f"the next {type(state).__name__} and a list of effects"
    return f"returned {reprlib.repr(result)}, and must return {expected}"


def content_error(state: Any, next_state: Any, effects: Sequence[Any]) -> str:
    """Check the next state and the effects. The text follows the handler's name."""
    if next_state is not state and (
        problem := _field_type_error(next_state, state) or mutable_part(next_state)
    ):
        return f"returned a state with {problem}"
    instance = (state if isinstance(state, protocol.Acceptor) else state.config).instance
    previous = None
    for effect in effects:
        # The Sends of a broadcast share their message, so it is checked only once.
        if problem := _type_error(effect, protocol.Effect, "an effect", previous):
            return f"returned {problem}"
        previous = effect
        payload = getattr(effect, "message", getattr(effect, "record", effect))
        if getattr(payload, "instance", instance) != instance:
            return f"refers to instance {payload.instance} in instance {instance}"
        if isinstance(effect, protocol.Send) and not 1 <= effect.to <= _MAX_NODE_ID:
            return f"sends to {effect.to}, which is not a node ID"
    return ""


def attribute_hint(error: BaseException) -> str:
    """List the fields of an object whose missing attribute caused an exception."""
    owner = error.obj if isinstance(error, AttributeError) else None
    names = [field.name for field in fields(owner)] if is_dataclass(owner) else []
    names += getattr(owner, "_fields", ())
    return f". Its fields are {', '.join(names)}" if names else ""


def method_hint(error: BaseException) -> str:
    """Explain a ``NameError`` about one of ``NAMED_METHODS``. Return ``""`` for any other error."""
    name = error.name if isinstance(error, NameError) else None
    if name not in NAMED_METHODS:
        return ""
    return (
        f". It is a method, so only another method can call it, as self.{name}(...). "
        "Remove any call outside a method; the checks call it for you"
    )


@functools.cache
def field_values(cls: Any) -> Callable[[Any], Any]:
    """Return a function that reads all fields of a dataclass."""
    return attrgetter(*(field.name for field in fields(cls)))


def mutable_part(state: Any) -> str:
    """Describe why a state is not hashable, or return an empty string if it is."""
    try:
        hash((state, field_values(state.__class__)(state)))
    except TypeError as error:
        return f"a mutable field ({error}): use tuples, frozensets and frozen dataclasses"
    return ""


def _type_error(value: Any, expected: Any, name: str, checked_value: Any = None) -> str:
    """Describe how a value differs from the type that the core declares, or return ``""``.

    Args:
        checked_value: a value that passed earlier. The parts that ``value`` shares with it are
            skipped.
    """
    classes = _classes_of(expected)
    if not isinstance(value, classes):
        names = " or ".join(cls.__name__ for cls in classes)
        return f"{reprlib.repr(value)} as {name}, which must be {names}"
    if type(checked_value) is not type(value):
        checked_value = None
    if isinstance(value, tuple):
        checked = set(map(id, checked_value or ()))
        new = (item for item in value if id(item) not in checked)
        errors = (_type_error(item, get_args(expected)[0], f"an item of {name}") for item in new)
        return next(filter(None, errors), "")
    return _field_type_error(value, checked_value)


def _field_type_error(value: Any, checked_value: Any = None) -> str:
    """Type-check a value's fields, except those shared with ``checked_value``."""
    for name, expected in _core_fields(value.__class__):
        part = getattr(value, name)
        if type(part) is expected and expected in _SCALARS:
            continue
        earlier = getattr(checked_value, name, None)
        if checked_value is not None and part is earlier:
            continue
        if problem := _type_error(part, expected, f"{type(value).__name__}.{name}", earlier):
            return problem
    return ""


@functools.cache
def _classes_of(expected: Any) -> tuple[Any, ...]:
    return (
        get_args(expected)
        if isinstance(expected, UnionType)
        else (get_origin(expected) or expected,)
    )


@functools.cache
def _core_fields(kind: Any) -> list[tuple[str, Any]]:
    """List the fields that a class inherits from the core. Paxos Lab reads no other fields."""
    core = next((cls for cls in kind.__mro__ if cls.__module__.startswith("paxos.protocol")), None)
    return [(field.name, field.type) for field in fields(core)] if is_dataclass(core) else []
