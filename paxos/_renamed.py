"""An alias that keeps the released name of a renamed method working."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

_Method = TypeVar("_Method", bound=Callable[..., Any])


def old_method(method: _Method) -> _Method:
    """Return an alias of the method ``new``, to assign to its released name ``old`` in the class.

    With a plain ``old = new``, a call of ``new`` would skip a subclass that overrides ``old``. So
    the function is stored as ``old``, and ``new`` looks it up there. This adds no stack frame.
    """
    return cast("_Method", _Alias(method))


class _Alias:
    """A descriptor that swaps places with its method when the class is created."""

    def __init__(self, method: Callable[..., Any]) -> None:
        self._method = method

    def __set_name__(self, owner: type, old_name: str) -> None:
        self._old_name = old_name
        setattr(owner, old_name, self._method)
        setattr(owner, self._method.__name__, self)

    def __get__(self, instance: object, owner: type | None = None) -> Any:
        return getattr(owner if instance is None else instance, self._old_name)
