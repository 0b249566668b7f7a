"""The size of a state machine's snapshot, and the warning before it reaches its limit.

Checkpoints alone measure the size too rarely, because a state can double between two of them. So a
further snapshot is due once the commands since the last one could have used half of the room that
was left. A machine is taken to grow by the size of its commands, or faster if it has just done so.
"""

import logging
from typing import Final

from paxos.multi.arguments import MAX_SNAPSHOT_LIMIT_BYTES

_log: Final = logging.getLogger("paxos.multi")

_WARNING_SHARE: Final = 3 / 4
_FIRST_GROWTH_PER_COMMAND_BYTE: Final[float] = 32
"""This is high, so that the real growth is measured early."""
_NEAR_LIMIT: Final = (
    "n%d: the machine's snapshot has %s bytes, and the nodes stop once it exceeds %s. To prevent "
    "that, %s"
)


def how_to_make_room(size_bytes: int) -> str:
    """Return the advice for a snapshot that is near its limit or above it."""
    if size_bytes >= MAX_SNAPSHOT_LIMIT_BYTES * _WARNING_SHARE:
        return (
            "let snapshot return fewer bytes, for example by compression, and restart each node. "
            f"snapshot_limit_bytes can be at most {MAX_SNAPSHOT_LIMIT_BYTES}"
        )
    limit_bytes = min(2 * size_bytes, MAX_SNAPSHOT_LIMIT_BYTES)
    return (
        f"restart each node with the same higher limit, such as snapshot_limit_bytes={limit_bytes}"
    )


class SnapshotSize:
    """What one node knows about the size of its machine's snapshot.

    Attributes:
        last_bytes: the size of the last snapshot that the machine returned or restored.
    """

    def __init__(self, node: int, limit_bytes: int) -> None:
        self._node = node
        self.limit_bytes = limit_bytes
        self.last_bytes = 0
        self._command_bytes = 0
        self._growth_per_command_byte = _FIRST_GROWTH_PER_COMMAND_BYTE

    def on_commands(self, commands: list[bytes]) -> None:
        """Count commands that the machine has applied."""
        # An empty command can make the state grow too.
        self._command_bytes += sum(map(len, commands)) + len(commands)

    @property
    def is_measurement_due(self) -> bool:
        """Whether the state could otherwise pass its limit without a warning."""
        growth_bytes = self._command_bytes * self._growth_per_command_byte
        return 2 * growth_bytes >= self.limit_bytes - self.last_bytes and not self._is_near_limit

    def on_snapshot(self, size_bytes: int) -> None:
        """Record the size of a snapshot, and warn if it has newly come near the limit."""
        if self._command_bytes:
            growth_bytes = size_bytes - self.last_bytes
            self._growth_per_command_byte = max(1, growth_bytes / self._command_bytes)
        was_near_limit = self._is_near_limit
        self.last_bytes = size_bytes
        self._command_bytes = 0
        if self._is_near_limit and not was_near_limit:
            sizes = f"{size_bytes:,}", f"{self.limit_bytes:,}"
            _log.warning(_NEAR_LIMIT, self._node, *sizes, how_to_make_room(size_bytes))

    def on_restore(self, size_bytes: int) -> None:
        """Record the size of a restored snapshot, which says nothing about the growth."""
        self._command_bytes = 0
        self.on_snapshot(size_bytes)

    @property
    def _is_near_limit(self) -> bool:
        return self.last_bytes >= self.limit_bytes * _WARNING_SHARE
