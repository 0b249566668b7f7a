"""The exchange of disks in a cluster of containers."""

import docker

from orchestrator.backends.docker.disk_commands import MissingImage, image_for, run_disk_command
from orchestrator.backends.docker.engine import doing
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.incarnations import highest_in, highest_in_files, logs_of_runs
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from paxos.events import node_key
from paxos.worlds import WorldName


class VolumeSwapper:
    """Exchanges disks inside the nodes' volumes. Implements ``DiskSwapper``."""

    def __init__(self, api: docker.APIClient, layout: Layout, paths: LabPaths) -> None:
        self._api = api
        self._layout = layout
        self._paths = paths

    def new_disk(self, node: str, disk: str, epoch: int, above: int) -> str:
        aside = self._swap("new-disk", node, "--disk", disk, "--epoch", epoch, "--above", above)
        return aside and f"{aside}/ of the volume {self._layout.volume_name(node_key(node))}"

    def restore_disk(self, node: str, above: int) -> None:
        self._swap("restore-disk", node, "--above", above)

    def logged_incarnation(self, node: str) -> int:
        runs = logs_of_runs(self._paths.logs, WorldName.DOCKER, self._layout.node_count)
        container = self._layout.container_name(node_key(node))
        with doing(f"reading the log of {node}"):
            log = self._api.logs(container, stderr=False, stream=True, follow=False)
            own = with_timeout(log, self._api.timeout)
            return max(highest_in(node, own), highest_in_files(node, runs))

    def _swap(self, command: str, node: str, *flags: object) -> str:
        """Run ``new-disk`` or ``restore-disk``, and return the directory with the disk set aside.

        Raises:
            LabError: the command was refused, or the image is missing.
        """
        image = image_for(self._api, self._layout, node)
        argv = [command, "--node", node, *map(str, flags)]
        try:
            return str(run_disk_command(self._api, self._layout, image, argv)["aside"])
        except MissingImage as error:
            raise LabError(
                f"the nodes' image cannot exchange a disk ({error}); `make up PROTOCOL=multi` "
                "builds a current image"
            ) from error
