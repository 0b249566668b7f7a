"""The protocol's messages ("Paxos Made Simple" §2.2 and §2.3).

They are frozen, so a message in flight can be shared, compared and hashed. Each
carries its instance. The sender is passed alongside a message, not inside it.

To add a field, follow the recipe "A message field" in ``docs/internals/extending.md``.
"""

from dataclasses import dataclass

from paxos.protocol.ballot import Ballot, NodeId, Proposal


@dataclass(frozen=True, slots=True)
class Prepare:
    """Phase 1(a): a request to promise to reject every lower ballot (1a in ``Paxos.tla``)."""

    instance: int
    ballot: Ballot


@dataclass(frozen=True, slots=True)
class Promise:
    """Phase 1(b): the promise, with the highest-numbered proposal accepted so far (1b)."""

    instance: int
    ballot: Ballot
    accepted: Proposal | None


@dataclass(frozen=True, slots=True)
class Accept:
    """Phase 2(a): a request to accept this value at this ballot (2a)."""

    instance: int
    ballot: Ballot
    value: str


@dataclass(frozen=True, slots=True)
class Accepted:
    """Phase 2(b): the acceptor has accepted this value at this ballot (2b)."""

    instance: int
    ballot: Ballot
    value: str


@dataclass(frozen=True, slots=True)
class Nack:
    """A rejection of a Prepare or an Accept, because ``promised`` is higher (end of §2.2)."""

    instance: int
    ballot: Ballot
    promised: Ballot


@dataclass(frozen=True, slots=True)
class Learn:
    """§2.3: this value is chosen, because these acceptors accepted it at this ballot."""

    instance: int
    ballot: Ballot
    value: str
    acceptors: tuple[NodeId, ...]


@dataclass(frozen=True, slots=True)
class Learned:
    """The acknowledgement of a :class:`Learn`, after which the Learn is no longer resent."""

    instance: int


@dataclass(frozen=True, slots=True)
class Status:
    """A request for the chosen value. A node that knows it replies with :class:`Learn`."""

    instance: int


Message = Prepare | Promise | Accept | Accepted | Nack | Learn | Learned | Status
