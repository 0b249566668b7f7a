"""The lab's own lines: steps, commands, faults and what clients were told."""

import threading
import time
from typing import Any, Final

from orchestrator.backends.base import Sink
from paxos.events import SCHEMA_VERSION, Line, logged_value

NODE: Final = "orchestrator"
INCARNATION: Final = 1


class Journal:
    """Numbers the lab's lines and hands each to those who watch. Safe to use from any thread.

    Who also takes the nodes' lines fills in ``behind``: see
    :class:`~orchestrator.harness.log_watcher.Watch`.
    """

    def __init__(self, sink: Sink) -> None:
        self._sink = sink
        self._lock = threading.Lock()
        self._seq = 0
        self._began_ns = time.time_ns() - time.monotonic_ns()

    def now_ns(self) -> int:
        """Wall time as it was when the run began, and what has passed since.

        So it never goes back, whatever becomes of the clock.
        """
        return self._began_ns + time.monotonic_ns()

    def write(self, event: str, **fields: Any) -> Line:
        """Write one line; fields that are values of clients are written as the log has them."""
        with self._lock:
            self._seq += 1
            line: Line = {
                "v": SCHEMA_VERSION,
                "node": NODE,
                "incarnation": INCARNATION,
                "seq": self._seq,
                "at_ns": self.now_ns(),
                "event": event,
                **fields,
                "behind": [],
            }
            if isinstance(line.get("value"), str):
                line["value"] = logged_value(line["value"])
            # Handed on under the lock, so that lines arrive in their order.
            self._sink([line])
        return line
