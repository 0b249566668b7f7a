"""The signs that a state machine's ``restore`` has lost a part of the state.

After a restore, the machine must hold the snapshot that it was given. Equal states may have
different snapshots, so a difference alone proves nothing, and a node only warns. It stops if there
is a second sign:

- ``restore`` returned a coroutine or another machine. That is certainly a mistake.
- The snapshot is still the initial one, although commands had led to a larger one.
- At a start, the commands after the checkpoint give other results than they gave before. The chosen
  mark stores a checksum of those.

A correct class can show the last two signs: it may drop empty parts of the state, or it may have
been corrected since. A node cannot tell that from a loss. So ``verify_machine`` rejects a class that
would stop a node, and an operator can overrule these two signs in ``backup_directory``.
"""

import zlib
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum, auto
from types import CoroutineType
from typing import Any, NamedTuple


class Finding(Enum):
    """How much a differing snapshot shows. A node stops unless this is ``UNCERTAIN``."""

    UNCERTAIN = auto()
    INITIAL_STATE = auto()
    MISTAKE = auto()


class RestoreProblem(NamedTuple):
    """A sign that a restore has failed. Its text continues a sentence whose subject is ``restore``."""

    text: str
    finding: Finding


@dataclass(slots=True)
class ResultChecksum:
    """A checksum of a machine's results since the last checkpoint.

    Attributes:
        uncertainty: the sign, if any, that the restored state differs from that checkpoint.
    """

    value: int = 0
    uncertainty: str = ""

    def add(self, results: tuple[bytes, ...]) -> None:
        """Include the results of one command of the log."""
        self.value = zlib.crc32(b"\n".join((*results, b"")), self.value)

    @property
    def to_store(self) -> int:
        """The checksum, or 0 for uncertain results, which could lock out a corrected class."""
        return 0 if self.uncertainty else self.value

    def suggests_loss(self, stored: int) -> bool:
        """Return whether an uncertain restore was followed by other results than the stored ones."""
        return bool(self.uncertainty) and stored not in {0, self.value}


def restore_problem(
    machine: Any, data: bytes, returned: object, initial: bytes | None
) -> RestoreProblem | None:
    """Return the sign, if any, that a machine has not restored ``data``.

    Args:
        returned: the value that the machine's ``restore`` has just returned.
        initial: the machine's initial snapshot, unless ``data`` may be that state in an older format.
    """
    if isinstance(returned, CoroutineType):
        returned.close()  # Otherwise Python would warn that it was never awaited.
    snapshot = try_snapshot(machine)
    if snapshot == data:
        return None
    if isinstance(returned, CoroutineType):
        return RestoreProblem("is async, so it has not run", Finding.MISTAKE)
    if snapshot is None:
        return RestoreProblem("returned, but snapshot then failed", Finding.UNCERTAIN)
    # The order of a set or a timestamp changes a snapshot's bytes, but rarely its size.
    has_other_size = len(snapshot) != len(data)
    is_other_machine = type(returned) is type(machine) and returned is not machine
    if is_other_machine and try_snapshot(returned) == data:
        finding = Finding.MISTAKE if has_other_size else Finding.UNCERTAIN
        return RestoreProblem("returned a new machine instead of changing self", finding)
    if snapshot == initial and len(data) > len(snapshot):
        text = f"got {len(data):,} bytes, but snapshot then gave the initial state"
        return RestoreProblem(text, Finding.INITIAL_STATE)
    if has_other_size:
        text = f"got {len(data):,} bytes, but snapshot then gave {len(snapshot):,}"
        return RestoreProblem(text, Finding.UNCERTAIN)
    return None


def try_snapshot(machine: Any) -> bytes | None:
    """Return a snapshot, or ``None`` if that fails. The node does not need it, so it runs on."""
    with suppress(Exception):
        if isinstance(snapshot := machine.snapshot(), bytes):
            return snapshot
    return None
