"""Lookup of a protocol variant by name, for the simulator and the model checker."""

from dataclasses import replace

from paxos.explorer import ProtocolUnderTest
from paxos.protocol import Settings
from paxos.protocols import ProtocolName
from paxos.simulator.implementation import CORRECT, Implementation
from paxos.simulator.multi.world import MultiImplementation
from paxos.variants import UnknownVariant, load
from paxos.variants.multi import VARIANTS as _MULTI_VARIANTS


def implementation_of(
    variant: str | None, *, protocol: ProtocolName = ProtocolName.SINGLE
) -> Implementation:
    """Return the named broken variant of a protocol, or the correct protocol for ``None``.

    Raises:
        UnknownVariant: there is no such variant.
    """
    if variant is None:
        return CORRECT
    if protocol == ProtocolName.MULTI:
        if variant not in _MULTI_VARIANTS:
            names = ", ".join(_MULTI_VARIANTS)
            raise UnknownVariant(f"Multi-Paxos has no variant {variant!r}; choose from: {names}")
        multi = _MULTI_VARIANTS[variant]
        return MultiImplementation(
            name=variant,
            replica=multi.replica,
            needs_replacement=multi.needs_replacement,
            needs_reconfiguration=multi.needs_reconfiguration,
        )
    if variant in _MULTI_VARIANTS:
        raise UnknownVariant(
            f"{variant} is a variant of Multi-Paxos, not of single-decree Paxos; "
            f"run it with `paxos-lab variant {variant}`, or add `--protocol multi` "
            "(with make: `PROTOCOL=multi`)"
        )
    if Implementation(name=variant).is_user_code:
        raise UnknownVariant(
            f"{variant} is not a variant: it marks a run of a user's own classes; "
            "give their file to `scenario` or `fuzz` with --classes FILE, "
            "or test it with `paxos-lab try FILE`"
        )
    loaded = load(variant)
    return Implementation(loaded.roles, loaded.storage_ops, dict(loaded.settings), loaded.name)


def protocol_under_test(implementation: Implementation) -> ProtocolUnderTest:
    """Return the same implementation in the form that the model checker explores."""
    settings = replace(Settings(), own_ballots=False, **implementation.settings)
    return ProtocolUnderTest(
        implementation.roles,
        settings,
        implementation.storage_ops.faults,
        implementation.name or "",
        only_promises_bind=implementation.is_user_code,
    )
