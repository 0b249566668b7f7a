"""The exchange of disks in a cluster of local processes."""

from pathlib import Path

from node.state.multi.disk_swap import new_disk, restore_disk
from orchestrator.backends.incarnations import highest_in_files, logs_of_runs
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key
from paxos.storage import StorageError
from paxos.worlds import WorldName


class DirectorySwapper:
    """Exchanges disks inside the nodes' state directories. Implements ``DiskSwapper``.

    The arguments after ``paths`` are those of ``LocalCluster.disks``.
    """

    def __init__(
        self, paths: LabPaths, folder: Path, cluster: str, members: tuple[int, ...]
    ) -> None:
        self._paths = paths
        self._folder = folder
        self._cluster = cluster
        self._members = members

    def new_disk(self, node: str, disk: str, epoch: int, above: int) -> str:
        disks = self._folder, self._cluster, self._members
        try:
            aside = new_disk(*disks, node_key(node), disk=disk, epoch=epoch, above=above)
        except StorageError as error:
            raise LabError(str(error)) from error
        return aside and LabPaths.shown(self._folder / node / aside)

    def restore_disk(self, node: str, above: int) -> None:
        try:
            restore_disk(self._folder / node, above=above)
        except StorageError as error:
            raise LabError(str(error)) from error

    def logged_incarnation(self, node: str) -> int:
        runs = logs_of_runs(self._paths.logs, WorldName.LOCAL, len(self._members))
        return highest_in_files(node, [*self._folder.glob("n*.log*"), *runs])
