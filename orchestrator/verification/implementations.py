"""The code that a simulation runs: the correct protocol, a broken variant or a user's classes.

Every fuzzer process imports this module, so it is small.
"""

from contextlib import AbstractContextManager, nullcontext
from typing import Protocol

from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.errors import LabError
from paxos import variant_lookup
from paxos.protocols import ProtocolName
from paxos.simulator.implementation import Implementation
from paxos.variants import UnknownVariant


class UserClasses(Protocol):
    """A user's role classes, which a command has chosen. They can be pickled for a worker."""

    @property
    def file(self) -> ClassesFile:
        """The snapshot of their file."""

    def running(self, *, prints: bool = False) -> AbstractContextManager[Implementation]:
        """Return a context with the classes, which turns their errors into ``ClassesError``.

        With ``prints``, their output goes to stderr.
        """

    def omits_nacks(self) -> bool:
        """Return whether the acceptor rejects some kind of request without a Nack."""

    def may_be_slow(self) -> bool:
        """Return whether they follow the rules, but may miss a time limit for lack of Nacks."""


def implementation_of(
    variant: str | None, *, protocol: ProtocolName = ProtocolName.SINGLE
) -> Implementation:
    """Return the classes of the correct protocol, or of the broken variant with this name.

    Raises:
        LabError: there is no such variant.
    """
    try:
        return variant_lookup.implementation_of(variant, protocol=protocol)
    except UnknownVariant as unknown:
        raise LabError(str(unknown)) from unknown


def running_parts(
    variant: str | None,
    classes: UserClasses | None,
    *,
    protocol: ProtocolName = ProtocolName.SINGLE,
    prints: bool = False,
) -> AbstractContextManager[Implementation]:
    """Return a context with the user's classes if there are any, or else with the variant's."""
    if classes is None:
        return nullcontext(implementation_of(variant, protocol=protocol))
    return classes.running(prints=prints)
