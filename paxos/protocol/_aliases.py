"""Support for ``wishes``, the name of ``Proposer.pending`` in earlier releases.

This module is not about Paxos.
"""

from abc import ABCMeta
from inspect import Parameter, Signature, signature
from typing import TYPE_CHECKING, Any


class AcceptsWishes(ABCMeta):
    """The metaclass that lets the constructor of any proposer take ``wishes`` for ``pending``.

    Wrapping ``__init__`` would not be enough, because ``@dataclass`` gives a subclass a new one.
    The base is ``ABCMeta``, so that a proposer can still inherit from an abstract class.
    """

    if not TYPE_CHECKING:  # A type checker would no longer check the constructor's arguments.

        def __call__(cls, /, *args: Any, **fields: Any) -> Any:
            # ``dataclasses.replace(proposer, wishes=new)`` passes the old ``pending`` too.
            if "wishes" in fields:
                fields["pending"] = fields.pop("wishes")
            return super().__call__(*args, **fields)

    @property
    def __signature__(cls) -> Signature:
        """The constructor's parameters, which ``__call__`` would hide, with both names."""
        _, *parameters = signature(cls.__init__).parameters.values()  # type: ignore[misc]
        names = {one.name: one for one in parameters}
        if "pending" in names and "wishes" not in names:
            pending = names["pending"]
            parameters[parameters.index(pending)] = pending.replace(name="wishes")
            parameters.append(pending.replace(kind=Parameter.KEYWORD_ONLY))
        return Signature(sorted(parameters, key=lambda one: one.kind))
