"""The check that a state machine's ``restore`` has kept the whole state.

After a restore, the machine's snapshot must consist of the bytes that it was given. Their order may
differ, because the order of a set does. Otherwise the node stops before it applies a command, because
its next checkpoint would replace the last good copy of the state. Pickles are compared by their
instructions instead, because their bytes depend on which equal strings are the same object.

A correct class can fail this check too, if it has a new format or a timestamp in its snapshot. A node
cannot tell that from a loss. So ``verify_machine`` rejects a class that would stop a node, and an
operator can overrule the check in ``backup_directory``.

No other check would do. Results cannot confirm a loss, because no command may read the lost part.
Nor can a second restore, because the lost part is then empty. A comparison with the peers would
miss a mistake that they all share.
"""

import pickle
import pickletools
from collections import Counter
from contextlib import suppress
from types import CoroutineType
from typing import Any, Final, NamedTuple

_PUT_OPCODES: Final = frozenset({"MEMOIZE", "BINPUT", "LONG_BINPUT"})
_GET_OPCODES: Final = frozenset({"BINGET", "LONG_BINGET"})


class _Instruction(NamedTuple):
    opcode: str
    argument: str = ""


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
    if _has_same_content(snapshot, data):
        return None
    if isinstance(returned, CoroutineType):
        return RestoreProblem("is async, so it has not run", is_certain=True)
    if snapshot is None:
        return RestoreProblem("returned, but snapshot then failed", is_certain=True)
    is_other_machine = type(returned) is type(machine) and returned is not machine
    if is_other_machine and _has_same_content(try_snapshot(returned), data):
        return RestoreProblem("returned a new machine instead of changing self", is_certain=True)
    text = f"got {len(data):,} bytes, but snapshot then gave {len(snapshot):,} with other content"
    return RestoreProblem(text, is_certain=False)


def _has_same_content(snapshot: bytes | None, data: bytes) -> bool:
    if snapshot is None:
        return False
    if snapshot == data:
        return True
    if instructions := _pickle_instructions(data):
        return _pickle_instructions(snapshot) == instructions
    # Equal sizes alone would miss a counter that went from 7 back to 0.
    return len(snapshot) == len(data) and Counter(snapshot) == Counter(data)


def _pickle_instructions(data: bytes) -> Counter[_Instruction] | None:
    """Count a pickle's instructions without running them, or return ``None`` for other data.

    A reference to an earlier object counts as the last instruction that built that object.
    """
    if not data.startswith(pickle.PROTO):
        return None
    counts: Counter[_Instruction] = Counter()
    memo: dict[object, _Instruction] = {}
    latest = _Instruction("PROTO")
    with suppress(ValueError, KeyError):
        for opcode, argument, position in pickletools.genops(data):
            if opcode.name == "STOP":
                return counts if position == len(data) - 1 else None
            if opcode.name in _PUT_OPCODES:
                memo[len(memo) if argument is None else argument] = latest
            elif opcode.name != "FRAME":
                is_reference = opcode.name in _GET_OPCODES
                # As text, a bytearray can be hashed, and NaN equals itself.
                latest = (
                    memo[argument] if is_reference else _Instruction(opcode.name, repr(argument))
                )
                counts[latest] += 1
    return None


def try_snapshot(machine: Any) -> bytes | None:
    """Return a snapshot, or ``None`` if that fails."""
    with suppress(Exception):
        if isinstance(snapshot := machine.snapshot(), bytes):
            return snapshot
    return None
