"""Lookup of a protocol variant by name, for the simulator and the model checker."""

from dataclasses import replace

from paxos.explorer import Accused
from paxos.protocol import Settings
from paxos.simulator.parts import CORRECT, Parts
from paxos.variants import UnknownVariant, load


def parts_of(variant: str | None) -> Parts:
    """Return the named broken variant, or the correct protocol for ``None``.

    Raises:
        UnknownVariant: there is no such variant.
    """
    if variant is None:
        return CORRECT
    if Parts(name=variant).are_own:
        raise UnknownVariant(
            f"{variant} is not a variant: it marks a run of a user's own classes; "
            "run them with `paxos-lab try FILE`"
        )
    found = load(variant)
    return Parts(found.roles, found.keeping, dict(found.settings), found.name)


def accused_of(parts: Parts) -> Accused:
    """Return the same implementation in the form that the model checker explores."""
    settings = replace(Settings(), own_ballots=False, **parts.settings)
    return Accused(
        parts.roles,
        settings,
        parts.keeping.faults,
        parts.name or "",
        only_promises_bind=parts.are_own,
    )
