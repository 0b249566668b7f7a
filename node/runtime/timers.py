"""The core's timers, tracked from when they are set until their timeout is processed."""

import asyncio
from collections.abc import Callable

from node.runtime._timeouts import Timeouts
from node.runtime.inputs import Arrival
from paxos.protocol import NodeId, TimeoutFired, Timer

TimerKey = tuple[int, Timer, int]
"""Instance, timer and token."""


class Timers:
    """The timers of all instances on one node.

    Args:
        put: queues the input for an expired timer.
        reachable: returns the reachable peers to include in that input.
        run: whether timers expire on their own, or only through :meth:`fire`.
        timeouts: lengthens timers on a slow machine.
    """

    def __init__(
        self,
        put: Callable[[Arrival], None],
        reachable: Callable[[Timer], tuple[NodeId, ...]],
        *,
        run: bool,
        timeouts: Timeouts | None = None,
    ) -> None:
        self._timeouts = timeouts or Timeouts()
        self._put = put
        self._reachable = reachable
        self._run = run
        # A running timer maps to its handle. An expired timer maps to its queued input, so
        # that it can still be cancelled. A manual timer that has not fired maps to None.
        self._timers: dict[TimerKey, asyncio.TimerHandle | Arrival | None] = {}

    @property
    def waiting(self) -> list[TimerKey]:
        """The manual timers waiting for :meth:`fire`, in the order in which they were set."""
        return [key for key, running in self._timers.items() if running is None]

    def set(self, key: TimerKey, after_ms: int) -> None:
        """Set or restart a timer."""
        self.cancel(key)
        self._timers[key] = None
        if self._run:
            after_ms = self._timeouts.duration_ms(key[0], key[1], after_ms)
            loop = asyncio.get_running_loop()
            self._timers[key] = loop.call_later(after_ms / 1000, self._fire, *key)

    def cancel(self, key: TimerKey) -> None:
        """Cancel a timer if it is set."""
        running = self._timers.pop(key, None)
        if isinstance(running, asyncio.TimerHandle):
            running.cancel()

    def cancel_all(self) -> None:
        """Cancel all timers."""
        for key in list(self._timers):
            self.cancel(key)

    def fire(self, key: TimerKey) -> bool:
        """Fire a timer if it is :attr:`waiting`, and return whether it was."""
        if key not in self._timers or self._timers[key] is not None:
            return False
        self._fire(*key)
        return True

    def still_wanted(self, arrival: Arrival) -> bool:
        """Return false for a timeout whose timer was cancelled or restarted after it expired."""
        if not isinstance(arrival.given, TimeoutFired):
            return True
        key = (arrival.given.instance, arrival.given.timer, arrival.given.token)
        if self._timers.get(key) is not arrival:
            return False
        del self._timers[key]
        return True

    def _fire(self, instance: int, timer: Timer, token: int) -> None:
        arrival = Arrival(TimeoutFired(instance, timer, token, self._reachable(timer)))
        self._timers[instance, timer, token] = arrival
        self._put(arrival)
