"""Methods with two released names. A subclass may override either name, and call either one."""

from collections.abc import Callable
from typing import Any, TypeVar, cast

_Method = TypeVar("_Method", bound=Callable[..., Any])


def old_method(method: _Method) -> _Method:
    """Return an alias of the method ``new``, to assign to its earlier name ``old`` in the class.

    The class must derive from :class:`RenamedMethods`. With a plain ``old = new``, a call of one
    name would skip an override of the other.
    """
    return cast("_Method", _Declaration(method))


class RenamedMethods:
    """A base class that makes an override of a renamed method apply to both of its names."""

    def __init_subclass__(cls, **options: Any) -> None:
        """Add the missing name to each class or mixin that defines only one name of a pair."""
        super().__init_subclass__(**options)
        for position, base in enumerate(cls.__mro__):
            aliases = [member for member in vars(base).values() if isinstance(member, _Alias)]
            for alias in aliases:
                for overriding in cls.__mro__[:position]:
                    _add_alias(overriding, alias.name, alias.target)
                    _add_alias(overriding, alias.target, alias.name)


def _add_alias(owner: type, name: str, target: str) -> None:
    if target in vars(owner) and name not in vars(owner):
        setattr(owner, name, _Alias(owner, name, target))


class _Declaration:
    """A placeholder that stores a method under its old name, and makes the new name an alias.

    The lab calls the new name, so a patch of either name takes effect.
    """

    def __init__(self, method: Callable[..., Any]) -> None:
        self._method = method

    def __set_name__(self, owner: type, old_name: str) -> None:
        new_name = self._method.__name__
        setattr(owner, old_name, self._method)
        setattr(owner, new_name, _Alias(owner, new_name, old_name))


class _Alias:
    """A descriptor that returns the method ``target``. Unlike a wrapper, it adds no stack frame."""

    def __init__(self, owner: type, name: str, target: str) -> None:
        self._owner = owner
        self.name = name
        self.target = target

    def __get__(self, instance: object, cls: type) -> Any:
        nearest = next(base for base in cls.__mro__ if self.name in vars(base))
        if nearest is self._owner:
            return getattr(cls if instance is None else instance, self.target)
        # Only super() gets past a nearer definition. Its call must not return to the override,
        # so the search for the target starts at the owner too.
        previous = cls.__mro__[cls.__mro__.index(self._owner) - 1]
        return getattr(super(previous, cls if instance is None else instance), self.target)
