"""Longer timeouts for an instance whose replies arrive too late.

The core ignores a Promise that arrives after the phase timeout. On a machine so slow that
every round trip takes longer, a proposer would send Prepares forever. The core already
tolerates timers that fire late, so the driver can lengthen a timeout without changing the core.

Delays that the message filter injects do not count. The events ``timer_set`` and ``wish_passed``
have the duration that the core asked for, so the real one can be longer.
"""

from node.runtime.backoff import doubled_ms
from paxos.protocol import Pass, Timer


class Timeouts:
    """The lengthened timeouts of the instances that this node has not learned yet."""

    def __init__(self) -> None:
        self._phase_ms: dict[int, int] = {}
        self._replied_late: set[int] = set()
        self._turn_ms: dict[int, int] = {}
        self._forwarded: set[int] = set()

    def phase_ms(self, instance: int, configured_ms: int) -> int:
        """Return the current phase timeout of an instance."""
        return max(configured_ms, self._phase_ms.get(instance, 0))

    def on_late_reply(self, instance: int) -> None:
        """Note a late reply. The next phase's timeout doubles once, however many were late."""
        self._replied_late.add(instance)

    def next_turn_ms(self, forwarded: Pass) -> int:
        """Return the timeout of a proposal forwarded to a voting node. Each retry doubles it."""
        last_ms = self._turn_ms.get(forwarded.instance, 0)
        turn_ms = max(forwarded.timeout_ms, doubled_ms(last_ms))
        self._turn_ms[forwarded.instance] = turn_ms
        self._forwarded.add(forwarded.instance)
        return turn_ms

    def duration_ms(self, instance: int, timer: Timer, after_ms: int) -> int:
        """Return the real duration of a timer that the core sets now."""
        if timer is Timer.PATIENCE:
            if instance in self._replied_late:
                self._replied_late.remove(instance)
                self._phase_ms[instance] = doubled_ms(self.phase_ms(instance, after_ms))
            return self.phase_ms(instance, after_ms)
        # A zero delay means a new client request, which does not inherit the doubled timeout.
        if timer is Timer.PASS and not after_ms:
            self._turn_ms.pop(instance, None)
        elif timer is Timer.PASS and instance in self._forwarded:
            self._forwarded.remove(instance)
            return self._turn_ms[instance]
        return after_ms

    def forget(self, instance: int) -> None:
        """Drop the timeouts of an instance, because its value is learned."""
        self._phase_ms.pop(instance, None)
        self._replied_late.discard(instance)
        self._turn_ms.pop(instance, None)
        self._forwarded.discard(instance)
