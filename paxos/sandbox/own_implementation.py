"""The code that the variant ``own-classes`` stands for in a recipe.

A recipe never contains code. That variant is therefore refused, except during a request that
brings the student's answers with it.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Final

from paxos.events.rules import OWN_CLASSES
from paxos.protocol import Roles
from paxos.protocols import ProtocolName
from paxos.simulator.implementation import Implementation
from paxos.variant_lookup import implementation_of

_ROLES: Final[ContextVar[Roles | None]] = ContextVar("own_roles", default=None)


@contextmanager
def using_roles(roles: Roles) -> Iterator[None]:
    """Let ``own-classes`` stand for these roles within a ``with`` block."""
    token = _ROLES.set(roles)
    try:
        yield
    finally:
        _ROLES.reset(token)


def implementation_named(
    variant: str | None, protocol: ProtocolName = ProtocolName.SINGLE
) -> Implementation:
    """Return the student's roles if they are loaded and meant, or else what ``implementation_of`` does."""
    roles = _ROLES.get()
    if roles is not None and (variant, protocol) == (OWN_CLASSES, ProtocolName.SINGLE):
        return Implementation(roles, name=OWN_CLASSES)
    return implementation_of(variant, protocol=protocol)
