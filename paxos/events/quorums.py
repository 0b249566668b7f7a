"""The quorum sizes of a run, for readers of its log. They share no code with the protocol core."""

from collections.abc import Mapping
from typing import Any, Final

from paxos.protocols import ProtocolName

UNKNOWN_SIZES: Final = (0, 0)
"""The sizes of a run whose log gives invalid or contradictory ones."""


def majority(member_count: int) -> int:
    """Return the size of a majority."""
    return member_count // 2 + 1


def recorded_sizes(source: Mapping[str, Any]) -> tuple[int, int] | None:
    """Return the ``quorums`` of an event or a ``run.json`` that lists ``members``.

    Returns:
        ``None`` if there are none, and :data:`UNKNOWN_SIZES` if they are invalid.
    """
    if "quorums" not in source:
        return None
    sizes = source["quorums"]
    count = len(source["members"])
    is_multi = source.get("protocol") == ProtocolName.MULTI
    if is_multi or not isinstance(sizes, list) or len(sizes) != 2:
        return UNKNOWN_SIZES
    is_valid = all(type(size) is int and 1 <= size <= count for size in sizes)
    return (sizes[0], sizes[1]) if is_valid else UNKNOWN_SIZES


def sizes_field(sizes: tuple[int, int] | None) -> dict[str, Any]:
    """Return the field ``quorums`` for an event or a file, or no field for majorities."""
    return {} if sizes is None else {"quorums": list(sizes)}


def phase_sizes(state: Mapping[str, Any]) -> tuple[int, int]:
    """Return the quorum sizes of phase 1 and phase 2 in a state of ``paxos.events.cluster``."""
    promise_quorum, accept_quorum = state.get("quorums") or [majority(len(state["members"]))] * 2
    return promise_quorum, accept_quorum
