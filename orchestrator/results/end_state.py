"""The state of a cluster when a scenario's last step ended, as the checker derives it from the log.

The log continues after that step, because the run then undoes its faults. A healed partition may
let a value be chosen, so those later events are left out.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from paxos.checker.history import Durable, History
from paxos.checker.input.reader import collect
from paxos.checker.multi.check import check
from paxos.checker.multi.start import Start
from paxos.events import Event
from paxos.protocols import ProtocolName
from paxos.runner.backend import Position
from paxos.runner.run import RunRecord
from paxos.scenario.end_state import Disk, EndState, Proposal

_DISK_AFTER_FAULT: Final = {"lose": Disk(), "recover": Disk(), "corrupt": None}


def end_state(record: RunRecord, merged: Sequence[Event]) -> EndState:
    """Return the state after the last step, given the run's merged events."""
    if not record.scenario.expects_state:
        return EndState()
    nodes = History(collect(merged)).nodes
    present = (node for node in record.backend.members if node not in record.backend.absent)
    incomplete = tuple(node for node in present if not nodes[node].is_complete)
    events = _up_to(record.after_steps, merged)
    log = collect(events)
    if record.scenario.protocol == ProtocolName.MULTI:
        checked = check(log, start=Start(record.initial_stores, **record.kept_disks))
        epochs = checked.summary.voters
        return EndState(voters=epochs[-1][1] if epochs else checked.members, incomplete=incomplete)
    history = History(log)
    faulty_disks = _faulty_disks(events)
    chosen = {}
    disks = {}
    for name in record.scenario.instances:
        instance = history.instances[record.instances[name]]
        chosen[name] = [Proposal(choice.ballot, choice.value) for choice in instance.chosen]
        last = {node: _last_disk(instance.acceptors.get(node, ())) for node in history.members}
        disks[name] = {**last, **faulty_disks}
    return EndState(chosen, disks, incomplete=incomplete)


def _up_to(ends: Mapping[str, Position], merged: Sequence[Event]) -> list[Event]:
    """Return the orchestrator's events, and each node's events up to its end."""
    ends = dict(ends)
    for event in merged:
        end = ends.get(event["node"])
        if event["event"] == "node_ready" and end and event["incarnation"] == end.incarnation + 1:
            # The node was down. Its restart shows whether its last write had reached the disk.
            ends[event["node"]] = Position.of(event)
    return [e for e in merged if e["node"] not in ends or Position.of(e) <= ends[e["node"]]]


def _last_disk(steps: Iterable[Event | Durable]) -> Disk:
    disk = Disk()
    for step in steps:
        if isinstance(step, Durable):
            accepted = step.accepted
            proposal = None if accepted is None else Proposal(accepted["ballot"], accepted["value"])
            disk = Disk(step.promised, proposal)
    return disk


def _faulty_disks(events: Iterable[Event]) -> dict[str, Disk | None]:
    """Return the disks that were lost or damaged, and on which no node has started since."""
    disks: dict[str, Disk | None] = {}
    for event in events:
        if event["event"] == "fault_applied":
            if (fault := event["detail"].get("fault")) in _DISK_AFTER_FAULT:
                disks |= dict.fromkeys(event["targets"], _DISK_AFTER_FAULT[fault])
        elif event["event"] == "node_ready":
            disks.pop(event["node"], None)
    return disks
