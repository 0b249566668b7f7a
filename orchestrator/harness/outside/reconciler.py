"""The reconciler, which keeps a run's record of faults in step with the Docker engine."""

import contextlib
import time
from collections.abc import Collection
from typing import Final

from orchestrator.backends.base import Condition
from orchestrator.backends.docker.engine import condition_of
from orchestrator.backends.rpc import NodeSilent
from orchestrator.harness.outside.networks import NetworkChanges, control_fault
from orchestrator.harness.outside.processes import ProcessChanges
from orchestrator.harness.outside.record import Record
from orchestrator.harness.preflight import commanded
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.scenario import model as do
from paxos.scenario.multi.actions import NewDisk, Replace, RestoreDisk

_START_TIMEOUT_S: Final = 20.0
"""How long commands wait for a node that is starting, so that it has the active faults first."""
_INFO_TIMEOUT_S: Final = 0.25


class Reconciler:
    """Records changes that were made outside the lab, and repairs them for the lab's commands."""

    def __init__(self, record: Record) -> None:
        self.record = record
        self.processes = ProcessChanges(record)
        self.networks = NetworkChanges(record)
        self._tracker = record.cluster.tracker
        # The nodes that may lack filter rules or settings, and until when to wait for each.
        self._outdated: dict[str, float] = {}

    def reconcile(self) -> None:
        """Record all differences, and send the active faults to the nodes that are back.

        Raises:
            LabError: the engine does not answer.
        """
        # Keep comparing while nodes start, so that other changes are logged without delay.
        while returned := self.compare().intersection(self._outdated):
            at_once(self._update, returned)
            if all(self._outdated.get(node, 0) < time.monotonic() for node in returned):
                return

    def prepare(self, action: do.Action) -> None:
        """Make the repairs that a command needs, or that are part of it.

        Raises:
            LabError: a repair failed, or the command needs a node that the lab cannot reach.
        """
        off_control = self.networks.off_control
        match action:
            case do.Heal(names):
                to_reconnect = [
                    node for node in off_control if not names or control_fault(node) in names
                ]
                self.networks.reconnect(to_reconnect)
                self.reconcile()
            case do.Command("start", nodes):
                self._prepare_start(nodes)
            case Replace(node=node) | NewDisk(node) | RestoreDisk(node) | do.Refuses(node):
                self._prepare_start([node])
            case do.Command("kill" | "stop" | "pause" | "resume"):
                pass
            case _:
                for node in off_control.intersection(commanded(action)):
                    raise LabError(f"{node} is off the control network: run `paxos-lab heal`")

    def note_command(self, action: do.Action) -> None:
        """Take note of a command that the lab has carried out."""
        if isinstance(action, do.Command):
            self.record.outside.difference_update(action.nodes)
            with contextlib.suppress(LabError):
                self.reconcile()

    def prepare_end(self) -> None:
        """Repair the addresses, so that the other faults can be undone. Recreate no container."""
        existing = set(self.record.cluster.membership.present) - self.processes.removed
        self._prepare_start(existing)
        self.reconcile()

    def close_logs(self) -> None:
        """Record the last changes. Without the engine, the nodes' last events cannot be read."""
        try:
            self.compare()
        except LabError:
            for node in self.record.cluster.membership.present:
                self.processes.note_loss(node, "the Docker engine stopped responding")

    def compare(self) -> set[str]:
        """Record all differences, and return the nodes that the lab can reach."""
        containers = self._tracker.inspect()
        present = self.record.cluster.membership.present
        before = dict(self._tracker.processes)
        for node in present:
            if container := self.processes.compare(node, containers.get(node)):
                containers[node] = container
        containers = {node: containers[node] for node in present if node in containers}
        self.networks.compare(containers)
        reachable = {
            node
            for node, details in containers.items()
            if condition_of(details["State"]) is Condition.RUNNING
        } - self.networks.off_control
        for node in present:
            if node not in reachable or before[node] != self._tracker.processes[node]:
                self._outdated[node] = time.monotonic() + _START_TIMEOUT_S
        return reachable

    def _update(self, node: str) -> None:
        """Send the active faults and settings to a node, if it answers."""
        record = self.record
        restarted = self.processes.restarted
        with contextlib.suppress(NodeSilent):
            info = record.clients.info(node, _INFO_TIMEOUT_S)
            record.clients.connect(node)
            missed = record.backend.catch_up(node, info, is_restarted=node in restarted)
            if missed:
                record.backend.write("faults_restored", of=node, faults=", ".join(missed))
            restarted.discard(node)
            del self._outdated[node]

    def _prepare_start(self, nodes: Collection[str]) -> None:
        wiring = self._tracker.wiring
        for node in sorted(self.processes.removed.intersection(nodes)):
            self.processes.recreate(node)
        self.networks.reconnect(nodes)
        wiring.reserve(nodes)
        # A new container or a corrected address must not end a cut: only `heal` does that.
        for pair in self.networks.cut_links.difference(wiring.broken_links(wiring.containers())):
            for end in [end for end in wiring.links[pair] if end.node in nodes][-1:]:
                wiring.disconnect(end)
