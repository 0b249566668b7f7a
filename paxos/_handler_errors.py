"""Descriptions of what is wrong with the result or the exception of a user's handler.

``paxos-lab try`` and the web UI's exercises share them. Each function returns an empty string if
it finds nothing to say.
"""

import functools
import reprlib
from collections.abc import Callable, Sequence
from dataclasses import fields, is_dataclass
from operator import attrgetter
from types import UnionType
from typing import Any, Final, get_args, get_origin

from paxos import protocol

_MOST_NODE: Final = 9


def shape_error(state: Any, answer: Any) -> str:
    """Check that a handler returned a state and a list. The text follows the handler's name."""
    match answer:
        case (after, [*_]) if type(after) is type(state):
            return ""
    wanted = f"the next {type(state).__name__} and a list of effects"
    return f"returned {reprlib.repr(answer)}, and must return {wanted}"


def content_error(state: Any, after: Any, effects: Sequence[Any]) -> str:
    """Check the next state and the effects. The text follows the handler's name."""
    if after is not state and (wrong := _field_type_error(after, state) or mutable_part(after)):
        return f"returned a state with {wrong}"
    instance = (state if isinstance(state, protocol.Acceptor) else state.config).instance
    for effect in effects:
        if wrong := _type_error(effect, protocol.Effect, "an effect"):
            return f"returned {wrong}"
        about = getattr(effect, "message", getattr(effect, "record", effect))
        if getattr(about, "instance", instance) != instance:
            return f"refers to instance {about.instance} in instance {instance}"
        if isinstance(effect, protocol.Send) and not 1 <= effect.to <= _MOST_NODE:
            return f"sends to {effect.to}, which is not a node ID"
    return ""


def attribute_hint(error: BaseException) -> str:
    """List the fields of an object whose missing attribute caused an exception."""
    thing = error.obj if isinstance(error, AttributeError) else None
    names = [one.name for one in fields(thing)] if is_dataclass(thing) else []
    names += getattr(thing, "_fields", ())
    return f". Its fields are {', '.join(names)}" if names else ""


@functools.cache
def field_values(kind: Any) -> Callable[[Any], Any]:
    """Return a function that reads all fields of a dataclass."""
    return attrgetter(*(field.name for field in fields(kind)))


def mutable_part(state: Any) -> str:
    """Describe why a state is not hashable, or return an empty string if it is."""
    try:
        hash((state, field_values(state.__class__)(state)))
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
