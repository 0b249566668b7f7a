"""The start of nodes in a live run, which continues after a node has refused its disk."""

import contextlib
from collections.abc import Sequence
from typing import Final

from orchestrator.backends.base import Cluster, Condition
from orchestrator.harness.log_watcher import Watch
from orchestrator.live.older_disks import OlderDisk, find_older_disk, skip_incarnations
from orchestrator.results.journal import Journal
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events.older_disk import OLDER_DISK
from paxos.runner.backend import REFUSED

_EXIT_TIMEOUT_S: Final = 1.0


class LiveStartPolicy:
    """Logs every refused start, and every start on an older disk. Implements ``StartPolicy``.

    Attributes:
        allows_older_disks: whether the current command may start a node on an outdated disk.
    """

    def __init__(self, cluster: Cluster, watch: Watch, journal: Journal) -> None:
        self.allows_older_disks = False
        self._cluster = cluster
        self._watch = watch
        self._journal = journal

    def prepare(self, nodes: Sequence[str]) -> list[str]:
        """Check the disks of the nodes that are down, and return those nodes."""
        # After a refusal, the run repeats the command for the nodes that did start, to record them.
        down = [node for node in nodes if self._cluster.condition(node) is Condition.EXITED]
        if not self.allows_older_disks:
            self._cluster.disk_guard.need_current(down)
        at_once(self._avoid_used_incarnations, down)
        return down

    def _avoid_used_incarnations(self, node: str) -> None:
        logged = [event["incarnation"] for event in self._watch.of_node(node)[-1:]]
        last = max([self._cluster.disk_guard.last_incarnation(node), *logged])
        if older := find_older_disk(self._cluster, node, last):
            skip_incarnations(self._cluster, older)
            self.log_older_disk(older)

    def log_older_disk(self, older: OlderDisk) -> None:
        """Log that a node starts on an older copy of its disk."""
        self._journal.write(OLDER_DISK, **older._asdict())

    def log_refusals(self, nodes: Sequence[str]) -> None:
        """Log the exit of each node that refused its disk, after a start has failed."""
        for node in nodes:
            # The caller reports the first error, which another one must not hide.
            with contextlib.suppress(LabError):
                self._log_refusal(node)

    def _log_refusal(self, node: str) -> None:
        if self._cluster.condition(node) is Condition.EXITED:
            exit_ = self._cluster.wait_exit(node, _EXIT_TIMEOUT_S)
            if exit_ is not None and exit_.code == REFUSED:
                details = self.exit_details(node, exit_.code)
                self._journal.write(
                    "node_exited", of=node, exit_code=exit_.code, reason=exit_.reason, **details
                )

    def exit_details(self, node: str, exit_code: int) -> dict[str, str]:
        """Return the error message of a node that refused its disk, as the field ``error``."""
        if exit_code == REFUSED and (text := self._cluster.complaint(node)):
            return {"error": " ".join(text.rpartition("error: ")[2].split()).rstrip(".")}
        return {}
