"""A cluster of the student's nodes in one process, which takes one step at a time."""

import copy
import random
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from orchestrator.trial.kv.clients import StoreClients
from orchestrator.trial.store.loading import Modules, StoreCode
from orchestrator.trial.store.plumbing import Machine, SimulatedIO
from orchestrator.trial.store.steps import (
    Cause,
    ClientCall,
    Envelope,
    FailingSave,
    Happening,
    Reboot,
    Requested,
    Restarted,
    RunStep,
    TimerFires,
)
from orchestrator.trial.store.surroundings import Surroundings


@dataclass(frozen=True)
class RunSetup:
    """The code and the size of a cluster, and the seed of the random numbers that its nodes draw."""

    code: StoreCode
    surroundings: Surroundings
    node_count: int
    seed: int


class NodeRaised(Exception):
    """The student's code has raised ``error``, which ends the run."""

    def __init__(self, error: BaseException) -> None:
        self.error = error


@dataclass
class _RunningNode:
    io: SimulatedIO
    modules: Modules = field(default_factory=dict)


class SimulatedCluster:
    """The nodes, their clients, and the messages that have not arrived. No node has started yet.

    Attributes:
        steps: the steps so far. The clients' times are positions in this list, counted from 1.
        happenings: the effects of each step, if the run ``is_described``.
        pending: the fields of each undelivered message, oldest first.
        sent_counts: how many messages of each kind were sent between nodes.
    """

    def __init__(self, setup: RunSetup, *, is_described: bool = False) -> None:
        random.seed(setup.seed)
        self.setup = setup
        self.names = [f"n{number}" for number in range(setup.node_count)]
        self.now_s = 0.0
        self.clients = StoreClients(started_empty=True)
        self.steps: list[RunStep] = []
        self.happenings: list[list[Happening]] = []
        self.pending: dict[Envelope, bytes] = {}
        self.sent_counts: Counter[str] = Counter()
        self._is_described = is_described
        self._machines = {name: Machine() for name in self.names}
        self._processes: dict[str, _RunningNode] = {}

    def start(self) -> None:
        """Start all nodes, on empty disks."""
        for name in self.names:
            self.do(name, Reboot())

    def io(self, node: str) -> SimulatedIO:
        """Return a node's plumbing."""
        return self._processes[node].io

    def next_timer(self, node: str) -> TimerFires | None:
        """Return the timer of a node that is due first."""
        timers = self.io(node).timers
        return TimerFires(_name_of(min(timers, key=timers.__getitem__))) if timers else None

    def do(
        self, node: str, cause: Cause, failing_save: FailingSave | None = None
    ) -> list[Envelope]:
        """Take a new step, and return the messages that it has sent."""
        number = self.steps[-1].number + 1 if self.steps else 0
        return self._take(RunStep(number, self.now_s, node, cause, failing_save))

    def repeat(self, step: RunStep) -> None:
        """Take a step of an earlier run, unless its message or timer does not exist in this one."""
        match step.cause:
            case Envelope(sender, dest, kind) if step.cause not in self.pending:
                # Its cause was removed, but a similar message may have the same effect.
                similar = (x for x in reversed(self.pending) if x[:3] == (sender, dest, kind))
                if envelope := next(similar, None):
                    self._take(step._replace(cause=envelope))
            case TimerFires(method) if method not in map(_name_of, self.io(step.node).timers):
                pass
            case _:
                self._take(step)

    def _take(self, step: RunStep) -> list[Envelope]:
        machine = self._machines[step.node]
        self.now_s = machine.now_s = step.at_s
        self.steps.append(step)
        if self._is_described:
            machine.happenings = []
            self.happenings.append(machine.happenings)
        machine.failing_save = step.failing_save
        self._call(step.node, step.cause)
        if not machine.has_power:
            self._call(step.node, Reboot())
        sent: list[Envelope] = []
        positions: dict[tuple[str, str], int] = {}
        for dest, kind, fields in machine.outbox:
            position = positions[dest, kind] = positions.get((dest, kind), -1) + 1
            sent.append(Envelope(step.node, dest, kind, step.number, position))
            self.pending[sent[-1]] = fields
            self.sent_counts[kind] += 1
        machine.outbox.clear()
        return sent

    def _call(self, node: str, cause: Cause) -> None:
        """Run the student's code for one cause."""
        machine, surroundings = self._machines[node], self.setup.surroundings
        if isinstance(cause, Reboot):
            self._replace_process(node, cause.kept_count)
        io = self.io(node)
        fields = self.pending.pop(cause) if isinstance(cause, Envelope) else b""
        self.setup.code.switch_to(self._processes[node].modules)
        surroundings.call_count += 1
        surroundings.running = io
        try:
            match cause:
                case Envelope():
                    io.handle(cause.sender, cause.kind, fields)
                case TimerFires():
                    named = (method for method in io.timers if _name_of(method) == cause.method)
                    method = min(named, key=io.timers.__getitem__)
                    io.advance_clock(max(io.timers.pop(method) - self.now_s, 0))
                    method()
                case ClientCall():
                    request = self._request(node, cause)
                    io.node.on_request(request)
                case Reboot():
                    io.node = self.setup.code.load()(io)
            io.handle_own_messages()
        except KeyboardInterrupt:
            raise
        except BaseException as error:
            if machine.has_power:
                raise NodeRaised(error) from None
        finally:
            surroundings.running = None

    def _replace_process(self, node: str, kept_count: int) -> None:
        machine = self._machines[node]
        machine.synced_count = min(machine.synced_count + kept_count, len(machine.records))
        if machine.happenings is not None and node in self._processes:
            machine.happenings.append(Restarted(len(machine.records) - machine.synced_count))
        del machine.records[machine.synced_count :]
        machine.has_power = True
        machine.failing_save = None
        self._processes[node] = _RunningNode(SimulatedIO(node, self.names, machine, self._answer))

    def _request(self, node: str, call: ClientCall) -> dict[str, Any]:
        request = self.clients.request(node, call.function, call.key, len(self.steps))
        if (happenings := self._machines[node].happenings) is not None:
            happenings.append(Requested(copy.deepcopy(request)))
        return request

    def _answer(self, client: object, body: dict[str, Any]) -> None:
        self.clients.on_reply(client, body, len(self.steps))


def _name_of(method: Callable[[], object]) -> str:
    """Return the name of a timer's method, also inside ``functools.partial``."""
    return getattr(getattr(method, "func", method), "__name__", "timer")
