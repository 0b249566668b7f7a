"""The timers that the core has set, from then until their input is taken."""

import asyncio
from collections.abc import Callable

from node.runtime.inputs import Arrival
from paxos.protocol import NodeId, TimeoutFired, Timer

TimerKey = tuple[int, Timer, int]
"""Instance, timer and token."""


class Timers:
    """The timers of all instances of one node.

    Args:
        put: queues the input of a timer that has run out.
        reachable: the peers that such an input names.
        run: whether they run out by themselves; else :meth:`fire` does it.
    """

    def __init__(
        self,
        put: Callable[[Arrival], None],
        reachable: Callable[[Timer], tuple[NodeId, ...]],
        *,
        run: bool,
    ) -> None:
        self._put = put
        self._reachable = reachable
        self._run = run
        # A timer is its handle while it runs, and its input once it has fired
        # and waits in the queue: there it can still be cancelled. One that a
        # hand is to let run out has no handle.
        self._timers: dict[TimerKey, asyncio.TimerHandle | Arrival | None] = {}

    @property
    def waiting(self) -> list[TimerKey]:
        """Those that are set and don't run, in the order in which they were set."""
        return [key for key, running in self._timers.items() if running is None]

    def set(self, key: TimerKey, after_ms: int) -> None:
        """Set one, or set it anew."""
        self.cancel(key)
        self._timers[key] = None
        if self._run:
            loop = asyncio.get_running_loop()
            self._timers[key] = loop.call_later(after_ms / 1000, self._fire, *key)

    def cancel(self, key: TimerKey) -> None:
        """Cancel one, if it is set."""
        running = self._timers.pop(key, None)
        if isinstance(running, asyncio.TimerHandle):
            running.cancel()

    def cancel_all(self) -> None:
        """Leave none."""
        for key in list(self._timers):
            self.cancel(key)

    def fire(self, key: TimerKey) -> bool:
        """Let one of :attr:`waiting` run out; whether it is one."""
        if key not in self._timers or self._timers[key] is not None:
            return False
        self._fire(*key)
        return True

    def still_wanted(self, arrival: Arrival) -> bool:
        """Whether a timer that fired was neither cancelled nor set anew meanwhile."""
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
