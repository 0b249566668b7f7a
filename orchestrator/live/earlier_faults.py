"""Faults that are already active when a live run starts.

A run can start only while every node answers: it marks its start in each node's log, and asks which
instances are in use. So these faults are suspended for that moment. Cut links stay cut.
"""

import contextlib

from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.partitions import broken
from orchestrator.harness.outside.processes import STOP_CODES
from orchestrator.harness.outside.reconciler import Reconciler
from orchestrator.utils.errors import LabError
from paxos.events.faults import DONE_OUTSIDE
from paxos.runner.backend import KILLED


class EarlierFaults:
    """The containers' state before the run. Creating it recreates the removed containers."""

    def __init__(self, cluster: DockerCluster) -> None:
        self.cluster = cluster
        self._before = cluster.tracker.inspect()
        for node in cluster.members:
            if node not in self._before:
                # If this fails, the node takes no part in the run, and `status` says why.
                with contextlib.suppress(LabError):
                    cluster.tracker.recreate(node)

    def restore(self, reconciler: Reconciler) -> None:
        """Inject the faults again, and record them."""
        cluster = self.cluster
        wiring = self.cluster.tracker.wiring
        present = cluster.membership.present
        cluster.tracker.identity = reconciler.record.clients.greet(present[0]).identity
        removed = [node for node in present if node not in self._before]
        # Compose was still setting up a container that had never run.
        settled = {
            node: inspected
            for node, inspected in self._before.items()
            if node in present and inspected["State"]["Status"] != "created"
        }
        for attachment in broken(wiring.control.values(), settled):
            wiring.disconnect(attachment)
        for node in removed:
            cluster.stop(node)
        for node, container in settled.items():
            state = container["State"]
            if state["Paused"]:
                cluster.pause(node)
            elif not state["Running"] and state["ExitCode"] in STOP_CODES:
                (cluster.kill if state["ExitCode"] == KILLED else cluster.stop)(node)
        reconciler.record.origin = f"{DONE_OUTSIDE} or by an earlier run"
        reconciler.reconcile()
        for node in removed:
            cluster.tracker.remove(node)
        reconciler.reconcile()
        reconciler.record.origin = DONE_OUTSIDE
