"""Execution of the steps that only Multi-Paxos has."""

from typing import Final

from paxos.events import Event, event_id_of, node_key
from paxos.events.multi.epochs import Epochs
from paxos.runner.backend import SECOND, Backend
from paxos.runner.errors import StepFailed, StepTimedOut
from paxos.runner.multi.kv_operations import KvOperations
from paxos.runner.multi.leader import no_leader_hint
from paxos.runner.multi.replace_procedure import Replacement, replacing_of
from paxos.runner.multi.voters_procedure import VotersChange
from paxos.scenario import IndexedEvents
from paxos.scenario.multi.actions import Admit, Applied, ClientAction
from paxos.scenario.verb import RUNNING

_GRACE_S: Final = 5.0
"""The extra time that a call gets, after its timeout, to report that it timed out."""
_ADVANCING: Final = frozenset(
    {"multi_recovered", "slot_applied", "snapshot_installed", "epoch_started"}
)


def run_client(
    backend: Backend, clients: KvOperations, action: ClientAction, limit_s: float
) -> None:
    """Start a request or a workload, and wait for its end unless it runs in the background."""
    operation = clients.send(action)
    if backend.manual:
        backend.manual_control.settle(operation.node, limit_s)
    if action.background:
        return
    # A workload may take any time, as long as its requests keep ending.
    limit_s = max(limit_s, action.timeout_ms / 1000 + _GRACE_S)
    while not operation.outcome:
        call_count = len(operation.calls)
        clients.wait([operation], backend.now_ns() + round(limit_s * SECOND))
        if operation.ended_ns is None and len(operation.calls) == call_count:
            raise StepTimedOut(f"the client had no reply from {operation.node} after {limit_s:g} s")


def await_success(attempt: Replacement | VotersChange) -> None:
    """Wait for an attempt to end, and raise ``StepFailed`` unless it succeeded."""
    attempt.wait()
    operation = attempt.operation
    if operation.outcome != "ok":
        raise (StepTimedOut if operation.outcome == "unknown" else StepFailed)(operation.reason)


def send_admit(backend: Backend, admit: Admit, limit_s: float) -> None:
    """Send the ``admit`` for the disk that a node got last. The reply is ignored."""
    changes = backend.events().of("disk_changed")
    disks = [event["disk"] for event in changes if event["of"] == admit.node]
    if not disks:
        raise StepFailed(f"{admit.node} has no new disk to admit; add a new_disk step first")
    if backend.condition(admit.at) != RUNNING:
        raise StepFailed(f"{admit.at} is not running, so it cannot take the request")
    epoch = logged_epoch(backend)
    replacing_of(backend).admit(admit.at, admit.node, disks[-1], epoch, limit_s, lambda _: None)
    backend.manual_control.settle(admit.at, limit_s)


def logged_epoch(backend: Backend) -> int:
    """Return the highest epoch that the run's events show. The cluster may be in a later one."""
    events = backend.events()
    slots = (event["slot"] for event in events.of(*_ADVANCING))
    return Epochs.from_events(events.of("node_started")).of(max(slots, default=0))


class _Progress:
    """How far each node has applied the replicated log, according to the events so far.

    The orchestrator can receive a real node's reply before the node's events arrive. A wait that
    used only those events could end too early. So this class also reads the orchestrator's own
    events, which show the requests that are still missing.
    """

    def __init__(self) -> None:
        self.last_slot = 0
        self._read_count = 0
        self._applied: dict[str, tuple[int, int]] = {}
        self._replied_revision = 0
        self._logged_revision = 0
        # A read or a command on a lease may change no revision, so it is tracked by the ID of its
        # command_invoked event.
        self._reads: dict[int, str] = {}
        self._causes: dict[tuple[str, int], str | None] = {}
        self._replied_reads: set[str] = set()
        self._logged_reads: set[str | None] = set()

    @property
    def is_current(self) -> bool:
        """Whether the nodes' events include every request that a client has had a reply to."""
        has_writes = self._logged_revision >= self._replied_revision
        return has_writes and self._replied_reads <= self._logged_reads

    def slot_of(self, node: str, incarnation: int) -> int:
        """Return the last slot that a node has applied since it started as ``incarnation``."""
        logged, slot = self._applied.get(node, (0, 0))
        return slot if logged >= incarnation else 0

    def read(self, events: IndexedEvents) -> None:
        """Process the events that have arrived since the last call."""
        for event in events.all[self._read_count :]:
            self._read_count += 1
            self._take(event)

    def _take(self, event: Event) -> None:
        event_type = event["event"]
        if event_type in _ADVANCING:
            self._applied[event["node"]] = event["incarnation"], event["slot"]
            self.last_slot = max(self.last_slot, event["slot"])
        elif event_type == "command_invoked" and (event["op"] == "get" or not event["key"]):
            self._reads[event["operation"]] = event_id_of(event)
        elif event_type == "commands_received":
            self._causes |= {_name(command): command.get("cause") for command in event["commands"]}
        elif event_type == "command_completed":
            if event["outcome"] == "ok" and event["operation"] in self._reads:
                self._replied_reads.add(self._reads[event["operation"]])
            self._replied_revision = max(self._replied_revision, event.get("revision", 0))
        elif event_type == "commands_answered":
            revisions = (result["revision"] for result in event["results"])
            self._logged_revision = max(self._logged_revision, *revisions)
            self._logged_reads.update(
                self._causes.get(_name(result)) for result in event["results"]
            )


def _name(command: Event) -> tuple[str, int]:
    return command["session"], command["number"]


def wait_until_applied(backend: Backend, applied: Applied, limit_s: float) -> None:
    """Wait until nodes have applied the slot that the step names.

    The default is the highest slot that any node had applied when the wait began.
    """
    present = (node for node in backend.members if node not in backend.absent)
    nodes = applied.by or [node for node in present if backend.condition(node) == RUNNING]
    progress = _Progress()
    wanted = applied.slot
    multi = backend.multi

    def slot_of(node: str) -> int:
        # A real node may have restarted although the events of its new process have not arrived.
        return progress.slot_of(node, multi.incarnations.get(node, 0) if multi else 0)

    def is_reached(events: IndexedEvents) -> bool:
        nonlocal wanted
        progress.read(events)
        if wanted is None and progress.is_current:
            wanted = progress.last_slot
        return wanted is not None and all(slot_of(node) >= wanted for node in nodes)

    if not backend.until_events(is_reached, backend.deadline(limit_s)):
        positions = (f"{node} is at {slot_of(node)}" for node in sorted(nodes, key=node_key))
        raise StepTimedOut(
            f"after {limit_s:g} s not every node had applied slot "
            f"{wanted or progress.last_slot}: {', '.join(positions)}{no_leader_hint(backend)}"
        )
