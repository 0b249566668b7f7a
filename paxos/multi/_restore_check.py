"""A node's check of each restore: the machine must then hold the snapshot that it was given.

Equal states may have different snapshots, so a difference alone proves nothing. A node stops only
if the value that ``restore`` returned also shows the mistake, and otherwise it warns.
"""

from contextlib import suppress
from types import CoroutineType
from typing import Any, NamedTuple


class RestoreProblem(NamedTuple):
    """What was seen after a restore, and whether it is certainly a mistake."""

    text: str
    is_certain: bool = False


def restore_problem(machine: Any, data: bytes, returned: object) -> RestoreProblem | None:
    """Return the sign, if any, that a machine has not restored ``data``.

    Args:
        returned: the value that the machine's ``restore`` has just returned.
    """
    if isinstance(returned, CoroutineType):
        returned.close()  # Otherwise Python would warn that it was never awaited.
    snapshot = _try_snapshot(machine)
    if snapshot == data:
        return None
    if isinstance(returned, CoroutineType):
        return RestoreProblem("is async, so it has not run", is_certain=True)
    if snapshot is None:
        return RestoreProblem("returned, but snapshot then failed")
    # The order of a set or a timestamp changes a snapshot's bytes, but rarely its size.
    has_other_size = len(snapshot) != len(data)
    is_other_machine = type(returned) is type(machine) and returned is not machine
    if is_other_machine and _try_snapshot(returned) == data:
        return RestoreProblem("returned a new machine instead of changing self", has_other_size)
    if has_other_size:
        return RestoreProblem(f"got {len(data):,} bytes, but snapshot then gave {len(snapshot):,}")
    return None


def _try_snapshot(machine: Any) -> bytes | None:
    # The node does not need this snapshot, so a failure must not stop it.
    with suppress(Exception):
        if isinstance(snapshot := machine.snapshot(), bytes):
            return snapshot
    return None
