"""Failpoints: the process kills itself, or loses power, at an exact point of the protocol, once.

They are armed through the control service only. Given by the environment, a
failpoint would strike again at every start.
"""

import os
import signal
from collections.abc import Callable
from typing import Final, NoReturn

from node.state.files import RealFiles
from paxos.events import Line
from paxos.events.failpoints import Failpoint
from paxos.faults.failpoints import Armed, due

EXIT_KILLED: Final = 137
"""What a shell or a container says of a process that SIGKILL ended."""


class Failpoints:
    """The armed ones.

    Args:
        write: takes a line without its header.
        write_last: takes the line that ends the incarnation.
        files: what a power loss takes from.
    """

    def __init__(
        self,
        write: Callable[[Line], object],
        write_last: Callable[[Line], object],
        files: RealFiles,
    ) -> None:
        self._write = write
        self._write_last = write_last
        self._files = files
        self._armed: list[Armed] = []

    @property
    def armed(self) -> tuple[Armed, ...]:
        """In the order in which they were armed."""
        return tuple(self._armed)

    def arm(self, armed: Armed) -> None:
        """Arm one, for once: the process ends there."""
        self._armed.append(armed)
        self._write(armed.armed_line())

    def disarm(self) -> None:
        """Disarm all."""
        self._armed.clear()

    def due(self, failpoint: Failpoint, instance: int, kind: str) -> Armed | None:
        """The one that must end the process at this point, if there is one."""
        return due(self._armed, failpoint, instance, kind)

    def strike(self, armed: Armed, instance: int) -> NoReturn:
        """Write ``failpoint_hit`` and end as SIGKILL ends a process: nothing is cleaned up."""
        line = armed.hit_line(instance)
        if armed.power:
            self._files.lose_power(lambda _: self._write_last(line))
        else:
            self._write_last(line)
        _end()

    def lose_power(self) -> NoReturn:
        """Write ``power_lost``, undo what was not synced, and end at once."""
        self._files.lose_power(
            lambda loss: self._write_last(
                {"event": "power_lost", "bytes": loss.byte_count, "names": loss.name_count}
            )
        )
        _end()


def _end() -> NoReturn:
    os.kill(os.getpid(), signal.SIGKILL)
    # The kernel spares the first process of a container.
    os._exit(EXIT_KILLED)
