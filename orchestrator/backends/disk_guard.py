"""Refusal to start a node on an outdated disk; see :mod:`node.state.start_records`."""

import contextlib
from collections.abc import Mapping, Sequence

from node.state.inspection import Health
from node.state.start_records import record_files
from orchestrator.backends.base import Cluster, Condition
from orchestrator.backends.membership import Membership
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once


class OutdatedDiskError(LabError):
    """A node was not started, because its disk is outdated."""


class DiskGuard:
    """Records the starts of an open cluster's nodes, and checks their disks before later starts.

    The disks that exist when a cluster is opened are checked by its ``refresh_membership``.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._incarnations: dict[str, int] = {}

    def record_starts(self, incarnations: Mapping[str, int]) -> None:
        """Note the incarnations of nodes that serve, and update the records on the running nodes."""
        cluster = self._cluster
        self._incarnations |= incarnations
        running = {
            node: incarnation
            for node, incarnation in dict(self._incarnations).items()
            if cluster.condition(node) is not Condition.EXITED
        }

        def write(peer: str) -> None:
            # The node itself reports a disk that is full or missing.
            with contextlib.suppress(LabError):
                cluster.write_files(peer, record_files(peer, running))

        at_once(write, list(running))

    def last_incarnation(self, node: str) -> int:
        """Return the incarnation of a node's last recorded start, or 0."""
        return self._incarnations.get(node, 0)

    def is_outdated(self, node: str) -> bool:
        """Return whether a node that is down has got an outdated disk since its last start."""
        return self._membership_if_outdated(node) is not None

    def need_current(self, nodes: Sequence[str]) -> None:
        """Check the disks of nodes that are about to start.

        Raises:
            OutdatedDiskError: a disk is outdated.
        """
        for node, membership in zip(
            nodes, at_once(self._membership_if_outdated, nodes), strict=True
        ):
            if membership is not None:
                explanation = membership.why_not_voting(node, starter="`paxos-lab start`")
                raise OutdatedDiskError(explanation.rstrip("."))

    def _membership_if_outdated(self, node: str) -> Membership | None:
        try:
            stored = self._cluster.read_disk(node)["incarnation"]
        except LabError:
            # The node itself reports a disk that is lost or damaged.
            return None
        # A survey of all disks is slow, so only a disk that has missed a start gets one.
        if stored >= self.last_incarnation(node):
            return None
        membership = self._cluster.survey_disks()
        absence = membership.out.get(node)
        return membership if absence and absence.cause == Health.OUTDATED else None
