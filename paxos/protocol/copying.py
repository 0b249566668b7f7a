"""A version of ``dataclasses.replace`` that is twice as fast. The protocol calls it very often.

This module is not about Paxos. It copies an instance of this package's dataclasses by setting each
attribute directly. The standard function is used if a class has a ``__post_init__``, or if it is a
subclass that is defined elsewhere.
"""

import dataclasses
from collections.abc import Callable
from functools import lru_cache
from typing import TYPE_CHECKING, Any


@lru_cache(maxsize=256)
def _setters(kind: Any) -> dict[str, Callable[[Any, Any], None]]:
    """Return a setter for each field, or an empty dict if the standard function must be used."""
    if not kind.__module__.startswith(f"{__package__}.") or hasattr(kind, "__post_init__"):
        return {}
    return {field.name: getattr(kind, field.name).__set__ for field in dataclasses.fields(kind)}


def _replace(old: Any, /, **changes: Any) -> Any:
    kind: Any = type(old)
    setters = _setters(kind)
    if not setters or not changes.keys() <= setters.keys():
        return dataclasses.replace(old, **changes)
    new = object.__new__(kind)
    for name, set_slot in setters.items():
        set_slot(new, changes[name] if name in changes else getattr(old, name))
    return new


if TYPE_CHECKING:
    # mypy can check keyword arguments only for the standard function, so give mypy that one.
    from dataclasses import replace as replace  # noqa: PLC0414 - exported
else:
    replace = _replace
