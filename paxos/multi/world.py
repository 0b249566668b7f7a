"""The public view of the simulator's Multi-Paxos cluster."""

from collections.abc import Iterable
from functools import partial
from typing import Final

from paxos.checker import Verdict
from paxos.multi.arguments import check_node, check_seed, check_time, members_of, replica_class_of
from paxos.multi.requests import TIMEOUT_MS, Reply, command_of, reply_to
from paxos.multi_protocol.commands import Command, Result
from paxos.protocol import node_name
from paxos.simulator.conditions import CALM, Conditions
from paxos.simulator.multi.backend import reply_of
from paxos.simulator.multi.node import NoResult
from paxos.simulator.multi.world import MultiImplementation, MultiWorld

_MS: Final = 1_000_000


class World:
    """A simulated cluster. Commands are scheduled for a time, and :meth:`run` advances the clock.

    A command for a time that has passed runs as soon as the simulation continues. An invalid
    argument raises ``ValueError``, and nothing is scheduled.

    Args:
        seed: within one release, the same seed and commands give the same log.
        conditions: the latency and loss of the network, and the duration of a sync.
        variant: one of ``VARIANTS``, to run a deliberately broken protocol.
    """

    def __init__(
        self,
        seed: int,
        node_count: int = 5,
        *,
        conditions: Conditions = CALM,
        variant: str | None = None,
    ) -> None:
        check_seed(seed)
        if not isinstance(conditions, Conditions):
            raise ValueError(f"conditions must be a paxos.Conditions, not {conditions!r:.40}")  # noqa: TRY004
        self._members = members_of(node_count)
        implementation = MultiImplementation(name=variant, replica=replica_class_of(variant))
        self._world = MultiWorld(seed, node_count, implementation, conditions=conditions)
        self._replies: dict[int, Reply | None] = {}

    # --- requests ---------------------------------------------------------------------

    def put(
        self, at_ms: int, node: int, key: str, value: str, *, timeout_ms: int = TIMEOUT_MS
    ) -> int:
        """Send a write to a node. Return the request's number, for :meth:`reply`."""
        return self._request(at_ms, node, command_of("put", key, value), timeout_ms)

    def get(self, at_ms: int, node: int, key: str, *, timeout_ms: int = TIMEOUT_MS) -> int:
        """Send a linearizable read to a node, and return the request's number."""
        return self._request(at_ms, node, command_of("get", key), timeout_ms)

    def delete(self, at_ms: int, node: int, key: str, *, timeout_ms: int = TIMEOUT_MS) -> int:
        """Send the deletion of a key to a node, and return the request's number."""
        return self._request(at_ms, node, command_of("delete", key), timeout_ms)

    def cas(
        self,
        at_ms: int,
        node: int,
        key: str,
        expected: str | None,
        value: str,
        *,
        timeout_ms: int = TIMEOUT_MS,
    ) -> int:
        """Send a compare-and-swap, and return its number. ``None`` expects a missing key."""
        return self._request(at_ms, node, command_of("cas", key, value, expected), timeout_ms)

    def reply(self, request: int) -> Reply:
        """Return a request's outcome so far. Its status is ``unknown`` while it has no reply."""
        if request not in self._replies:
            raise ValueError(
                f"there is no request {request!r:.40}: give a number that a request returned"
            )
        return self._replies[request] or Reply(
            request, "unknown", reason="the request has not ended; call run() with a later time"
        )

    # --- faults -----------------------------------------------------------------------

    def kill(self, at_ms: int, *nodes: int) -> None:
        """Kill nodes. Memory is lost, and written data survives even if it was not synced."""
        self._check(at_ms, *nodes)
        self._world.kill(at_ms, *nodes)

    def power_loss(self, at_ms: int, *nodes: int) -> None:
        """Kill nodes and discard their unsynced writes."""
        self._check(at_ms, *nodes)
        self._world.power_loss(at_ms, *nodes)

    def start(self, at_ms: int, *nodes: int) -> None:
        """Start nodes from their disks."""
        self._check(at_ms, *nodes)
        self._world.start(at_ms, *nodes)

    def pause(self, at_ms: int, node: int) -> None:
        """Freeze a node. Its memory is kept, and messages and timers wait for it."""
        self._check(at_ms, node)
        self._world.pause(at_ms, node)

    def resume(self, at_ms: int, node: int) -> None:
        """Resume a paused node."""
        self._check(at_ms, node)
        self._world.resume(at_ms, node)

    def partition(self, at_ms: int, *sides: Iterable[int]) -> None:
        """Cut the links between nodes that are on different sides."""
        lists = [list(side) for side in sides if hasattr(side, "__iter__")]
        if len(lists) < max(2, len(sides)) or not all(lists):
            raise ValueError("give at least two lists of nodes, as in partition(0, [1, 2], [3])")
        nodes = [node for side in lists for node in side]
        self._check(at_ms, *nodes)
        if len(set(nodes)) < len(nodes):
            raise ValueError(f"the sides {lists} repeat a node: name each node at most once")
        self._world.partition(at_ms, *lists)

    def heal(self, at_ms: int) -> None:
        """Remove every partition."""
        check_time("at_ms", at_ms)
        self._world.heal(at_ms)

    # --- running and checking ---------------------------------------------------------

    def run(self, until_ms: int = 60_000) -> None:
        """Advance the clock until nothing is scheduled or ``until_ms`` is reached."""
        check_time("until_ms", until_ms)
        self._world.run(until_ms)

    def verdict(self) -> Verdict:
        """Check the run so far, including linearizability, without changing it."""
        return self._world.verdict()

    def log(self) -> bytes:
        """Return the events so far as JSON Lines."""
        return self._world.log()

    def _check(self, at_ms: int, *nodes: int) -> None:
        check_time("at_ms", at_ms)
        if not nodes:
            raise ValueError(f"no node was given: {at_ms} is the time, and the nodes follow it")
        for node in nodes:
            check_node(node, self._members)

    def _request(self, at_ms: int, node: int, command: Command, timeout_ms: float) -> int:
        self._check(at_ms, node)
        check_time("timeout_ms", timeout_ms)
        request = len(self._replies) + 1
        self._replies[request] = None
        at_ns = max(round(at_ms * _MS), self._world.now_ns)
        self._world.push(at_ns, self._invoke, (request, node, command, round(timeout_ms)))
        return request

    def _invoke(self, request: int, node: int, command: Command, timeout_ms: int) -> None:
        fields = command.fields()
        del fields["session"], fields["number"]
        call = {"operation": request, "client": f"c{request}", "to": node_name(node)}
        cause = self._world.log_event({"event": "command_invoked", **call, **fields})
        answer = partial(self._complete, request, command)
        self._world.call(node, command, answer, timeout_ms=timeout_ms, cause=cause)

    def _complete(self, request: int, command: Command, result: Result | NoResult) -> None:
        fields = {name: v for name, v in reply_of(result).as_json().items() if v is not None}
        self._world.log_event({"event": "command_completed", "operation": request, **fields})
        if isinstance(result, Result):
            self._replies[request] = reply_to(request, command, result)
        elif result.outcome == "failed":
            self._replies[request] = Reply(request, "failed", reason=result.reason)
        else:
            self._replies[request] = Reply(request, "unknown", reason=result.reason)
