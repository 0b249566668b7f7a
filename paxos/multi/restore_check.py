"""The check that a state machine's ``restore`` has kept the whole state.

After a restore, the machine's snapshot must consist of the bytes that it was given. Their order may
differ, because the order of a set does. Otherwise the node stops before it applies a command, because
its next checkpoint would replace the last good copy of the state.

A correct class can fail this check too, if it has a new format or a timestamp in its snapshot. A node
cannot tell that from a loss. So ``verify_machine`` rejects a class that would stop a node, and an
operator can overrule the check in ``backup_directory``.
"""

from collections import Counter
from contextlib import suppress
from types import CoroutineType
from typing import Any, NamedTuple


class RestoreProblem(NamedTuple):
    """A sign that a restore has failed.

    Attributes:
        text: continues a sentence whose subject is ``restore``.
        is_certain: whether no correct class shows this sign.
    """

    text: str
    is_certain: bool


def restore_problem(machine: Any, data: bytes, returned: object) -> RestoreProblem | None:
    """Return the sign, if any, that a machine has not restored ``data``.

    Args:
        returned: the value that the machine's ``restore`` has just returned.
    """
    if isinstance(returned, CoroutineType):
        returned.close()  # Otherwise Python would warn that it was never awaited.
    snapshot = try_snapshot(machine)
    if _has_same_bytes(snapshot, data):
        return None
    if isinstance(returned, CoroutineType):
        return RestoreProblem("is async, so it has not run", is_certain=True)
    if snapshot is None:
        return RestoreProblem("returned, but snapshot then failed", is_certain=True)
    is_other_machine = type(returned) is type(machine) and returned is not machine
    if is_other_machine and _has_same_bytes(try_snapshot(returned), data):
        return RestoreProblem("returned a new machine instead of changing self", is_certain=True)
    text = f"got {len(data):,} bytes, but snapshot then gave {len(snapshot):,} with other content"
    return RestoreProblem(text, is_certain=False)


def _has_same_bytes(snapshot: bytes | None, data: bytes) -> bool:
    # Equal sizes alone would miss a counter that went from 7 back to 0.
    if snapshot is None or len(snapshot) != len(data):
        return False
    return snapshot == data or Counter(snapshot) == Counter(data)


def try_snapshot(machine: Any) -> bytes | None:
    """Return a snapshot, or ``None`` if that fails."""
    with suppress(Exception):
        if isinstance(snapshot := machine.snapshot(), bytes):
            return snapshot
    return None
