"""Random seeds and the lookup of variants. Every fuzzer process imports this, so it is small."""

import secrets
from typing import Final

from orchestrator.utils.errors import LabError
from paxos import variant_lookup
from paxos.protocols import ProtocolName
from paxos.simulator.implementation import Implementation
from paxos.variants import UnknownVariant

MOST_SEED: Final = 2**32 - 1
"""The largest seed that is picked at random. It is short enough to type."""


def new_seed() -> int:
    """Return a random seed."""
    return secrets.randbelow(MOST_SEED) + 1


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
