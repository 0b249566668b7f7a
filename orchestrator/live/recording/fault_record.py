"""The faults of a live run that are still active, as log events and as scenario steps.

A new part of the run starts by repeating these faults, so that the part can be understood and
replayed without the earlier parts.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Final

from orchestrator.live.commands import InForce
from paxos.events import HEADER, Event
from paxos.scenario import model as do

KEEPS_DOWN: Final = frozenset({"corrupt", "lose"})
"""The disk faults after which a node refuses to start."""
_ARMED_DISK_FAULTS: Final = frozenset({"fail_sync", "tear"})
"""The disk faults that take effect later, at the node's next sync or power loss."""
_NETWORK_KEYS: Final = ("fault", "targets", "detail")
_PROCESS_ENDING_FAULTS: Final = frozenset({"kill", "power_loss", "stop"})

StepData = Mapping[str, Any]


class FaultRecord:
    """A record of the active faults, updated from the orchestrator's events and its commands.

    Attributes:
        recent: the fault events since the caller last cleared this list.
        disk_faults: the kind of each node's applied or armed disk fault.
        older_disks: the ``older_disk`` event of each node that has had one. It stays until the run
            ends, because the other nodes may have acted on that node's votes.
    """

    def __init__(self) -> None:
        self.recent: list[Event] = []
        self.disk_faults: dict[str, str] = {}
        self.older_disks: dict[str, Event] = {}
        self._network_events: list[Event] = []
        # The events are keyed by node, and then by "exit", "process" or "disk".
        self._node_events: dict[str, dict[str, Event]] = {}
        self._failpoints: dict[str, dict[do.Failpoint, StepData]] = {}

    def take_event(self, event: Event) -> None:
        """Note an event of the orchestrator."""
        if event["event"] in {"fault_applied", "fault_undone"}:
            self.recent.append(event)
        match event:
            case {"event": "node_exited", "of": node}:
                self._note_exit(node, event)
            case {"event": "fault_applied", "fault": "disk_fault", "targets": [node]}:
                self.disk_faults[node] = event["detail"]["fault"]
                self._node_events.setdefault(node, {})["disk"] = event
            case {"event": "older_disk", "of": node}:
                # Replace the dict, because server threads read it.
                self.older_disks = self.older_disks | {node: event}
            case {"event": "disk_changed", "of": node}:
                self.recent.append(event)
                self._node_events.get(node, {}).pop("disk", None)
                self.disk_faults.pop(node, None)
                if not event["disk"]:
                    # The restored disk is unreadable.
                    self.disk_faults[node] = "corrupt"
            # Only the events of network and disk faults have a detail.
            case {"event": "fault_applied", "targets": [node]} if not event["detail"]:
                self._node_events.setdefault(node, {})["process"] = event
            case {"event": "fault_undone", "targets": [node]} if not event["detail"]:
                node_events = self._node_events.get(node, {})
                self._node_events[node] = (
                    {"disk": node_events["disk"]} if "disk" in node_events else {}
                )
            case {"event": "fault_applied" | "fault_undone"}:
                self._note_network(event)
            case _:
                pass

    def take_failpoint(self, failpoint: do.Failpoint, step: StepData) -> None:
        """Note a failpoint that a command has armed. It has no event until it fires."""
        self._failpoints.setdefault(failpoint.node, {})[failpoint] = step

    def events(self) -> list[Event]:
        """Return the events of the active faults, without their headers."""
        all_node_events = [
            event for node_events in self._node_events.values() for event in node_events.values()
        ]
        all_node_events += self.older_disks.values()
        return [
            {name: event[name] for name in event if name == "event" or name not in HEADER}
            for event in sorted(
                self._network_events + all_node_events, key=lambda event: event["seq"]
            )
        ]

    def steps(
        self, settings: Mapping[str, Any], network_faults: Iterable[InForce]
    ) -> Iterator[StepData]:
        """Yield the steps that inject the active faults into a healthy cluster."""
        if settings:
            yield {"configure": dict(settings)}
        for fault in network_faults:
            yield from fault.steps
        for armed in self._failpoints.values():
            yield from armed.values()
        for node, node_events in self._node_events.items():
            disk = self.disk_faults.get(node)
            if disk in _ARMED_DISK_FAULTS:
                yield {"disk_fault": {"node": node, "fault": disk}}
            if "exit" in node_events:
                verb = node_events.get("process", {}).get("fault")
                yield {verb if verb in _PROCESS_ENDING_FAULTS else "kill": [node]}
            elif "process" in node_events:
                yield {"pause": [node]}
            if disk in KEEPS_DOWN:
                yield {"disk_fault": {"node": node, "fault": disk}}

    def _note_exit(self, node: str, event: Event) -> None:
        node_events = self._node_events.setdefault(node, {})
        if "exit" not in node_events:
            # The exit ends a pause, and every fault that was armed in the process.
            node_events.pop("process", None)
            self._failpoints.pop(node, None)
            if self.disk_faults.get(node) in _ARMED_DISK_FAULTS:
                del self.disk_faults[node], node_events["disk"]
        node_events["exit"] = event

    def _note_network(self, event: Event) -> None:
        self._network_events = [
            old
            for old in self._network_events
            if any(old[key] != event[key] for key in _NETWORK_KEYS)
        ]
        if event["event"] == "fault_applied":
            self._network_events.append(event)
