"""The clients' requests, and the conditions that must hold once all faults are healed."""

import itertools
import threading
from collections.abc import Sequence
from typing import Final, Protocol

from orchestrator.backends.rpc import Clients
from orchestrator.results.journal import Journal
from orchestrator.utils.threads import at_once
from paxos.rng import Rng

_TIMEOUT_MS: Final = 2_000
_NEW_PERCENT: Final = 40
_COMPETE_PERCENT: Final = 70
_RETRY_COUNT: Final = 16
"""How many undecided instances get a proposal at the same time, at the end of a run."""


class Workload(Protocol):
    """The requests of a run. Several threads send requests at once.

    A request returns ``chosen``, ``failed``, ``unknown`` or ``unavailable``.

    Attributes:
        goal: the sentence that is true when :meth:`finish` has nothing left to do.
        instance_count: the workload has used the instances from 1 to this number.
    """

    goal: str
    instance_count: int

    @property
    def extent(self) -> str:
        """How much the workload has requested so far, such as ``12 instances``."""

    def request(self, node: str, rng: Rng) -> str:
        """Send one random request to a node."""

    def request_decision(self, node: str) -> str:
        """Send a request that cannot succeed without a new decision."""

    def finish(self) -> tuple[int, str]:
        """Work towards the goal on a healed cluster. Return how much is left, and describe it."""


class Proposals:
    """Proposals of unique values, for new, contested and old instances. Implements ``Workload``."""

    goal = "every instance was decided, and every node learned it"

    def __init__(self, members: Sequence[str], rpc: Clients, journal: Journal) -> None:
        self.instance_count = 0
        self._members = members
        self._rpc = rpc
        self._journal = journal
        self._lock = threading.Lock()
        self._operations = itertools.count(1)
        self._undecided: set[int] = set()
        self._unlearned: dict[str, list[int]] = {}

    @property
    def extent(self) -> str:
        """The number of instances used so far."""
        return f"{self.instance_count:,} instances"

    def request(self, node: str, rng: Rng) -> str:
        """Propose in a new instance, compete for the newest, or return to an earlier one."""
        if not self.instance_count or rng.percent(_NEW_PERCENT):
            return self.request_decision(node)
        if rng.percent(_COMPETE_PERCENT):
            return self._propose(node, self.instance_count)
        with self._lock:
            # Prefer an interrupted instance, whose value only some acceptors may have accepted.
            earlier = sorted(self._undecided) or range(1, self.instance_count + 1)
        return self._propose(node, rng.among(earlier))

    def request_decision(self, node: str) -> str:
        """Propose in a new instance."""
        with self._lock:
            self.instance_count += 1
            instance = self.instance_count
            self._undecided.add(instance)
        return self._propose(node, instance)

    def finish(self) -> tuple[int, str]:
        """Propose in undecided instances. When none is left, ask the nodes what they have learned.

        A node gets no proposal for an instance that it missed, because it must catch up by itself.
        """
        retries = zip(itertools.cycle(self._members), sorted(self._undecided)[:_RETRY_COUNT])
        at_once(lambda retry: self._propose(*retry), retries)
        if self._undecided:
            count = len(self._undecided)
            first = min(self._undecided)
            # The caller treats a falling count as progress. Once all instances are decided, this
            # method returns how many the nodes have not learned. Add the maximum of that number
            # now, so that the result does not rise at that point.
            left = count + self.instance_count * len(self._members)
            return left, f"undecided instances: {count:,} (the first is {first})"
        for node in self._members:
            if self._unlearned.get(node) != []:
                self._unlearned[node] = self._unlearned_at(node)
        behind = {node: missing for node, missing in self._unlearned.items() if missing}
        return sum(map(len, behind.values())), "; ".join(
            f"instances that {node} has not learned: {len(missing):,} (the first is {missing[0]})"
            for node, missing in behind.items()
        )

    def _unlearned_at(self, node: str) -> list[int]:
        learned = {state.instance for state in self._rpc.status(node) if state.HasField("learned")}
        return [number for number in range(1, self.instance_count + 1) if number not in learned]

    def _propose(self, node: str, instance: int) -> str:
        with self._lock:
            operation = next(self._operations)
        value = f"v{operation}"
        request = {"instance": instance, "operation": operation}
        invoked = self._journal.write("propose_invoked", **request, to=node, value=value)
        cause = invoked["incarnation"], invoked["seq"]
        answer = self._rpc.propose(node, instance, value, _TIMEOUT_MS, cause)
        self._journal.write(
            "propose_completed",
            **request,
            outcome=answer.outcome,
            value=answer.value,
            yours=answer.yours,
            reason=answer.reason,
        )
        if answer.outcome == "ok":
            with self._lock:
                self._undecided.discard(instance)
            return "chosen"
        return (
            "unavailable" if answer.details.get("error_code") == "UNAVAILABLE" else answer.outcome
        )
