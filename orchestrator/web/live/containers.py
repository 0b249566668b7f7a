"""The containers of a live run, pinned by ID when the run starts.

A live run can last for hours. Meanwhile its containers may be removed, and unrelated ones may
take their names. So the names are resolved once, among the containers with the Paxos Lab label,
and from then on only the IDs are used, which Docker never reuses. An operation on a removed
container fails, and never affects another container.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

import docker

from orchestrator.backends.base import Unsafe
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.engine import containers_of
from orchestrator.backends.docker.networks import DockerCables
from orchestrator.backends.docker.provision import UnsafeDockerCluster
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places


@dataclass(frozen=True)
class _Pinned(Layout):
    """A layout that refers to its containers by ID."""

    ids: Mapping[int, str] = field(default_factory=dict)

    def container_name(self, node_id: int) -> str:
        """Return the ID of a node's container, which Docker accepts in place of a name."""
        return self.ids[node_id]


class OwnContainers(DockerCluster):
    """The labelled containers that were up when the run started.

    Raises:
        LabError: there is no such cluster, or another run uses it.
    """

    def __init__(self, places: Places, node_count: int) -> None:
        super().__init__(places, node_count)
        try:
            self._layout = _pinned(self._api, self._layout, self._removed)
        except LabError:
            self.close()
            raise
        self.cables = DockerCables(self._api, self._layout, self._removed)


class MadeContainers(UnsafeDockerCluster):
    """Containers that allow disk faults, created for one live run and removed with their disks.

    Raises:
        LabError: Docker or the image is missing, or a node does not start. Anything that was
            already created is removed.
    """

    def __init__(self, places: Places, node_count: int, unsafe: Unsafe) -> None:
        super().__init__(places, node_count, unsafe, lambda _sentence: None)
        self._made = self._layout
        try:
            self._layout = _pinned(self._api, self._layout)
        except BaseException:
            self.close()
            raise
        self.cables = DockerCables(self._api, self._layout)

    def close(self) -> None:
        """Remove containers, networks and volumes."""
        # Clean-up finds the remaining objects by name and label.
        self._layout = self._made
        super().close()


def _pinned(api: docker.APIClient, layout: Layout, removed: Collection[str] = ()) -> Layout:
    """Return a layout that refers to its containers by their current IDs.

    Raises:
        LabError: a container is missing and is not listed in ``removed``.
    """
    try:
        found = containers_of(api, layout)
        ids = {
            number: found[layout.container_name(number)]["Id"]
            for number in layout.node_ids
            if f"n{number}" not in removed
        }
    except (LabError, KeyError) as error:
        raise LabError(f"a container of {layout.project} has just been removed: {error}") from error
    return _Pinned(layout.node_count, layout.settings, layout.unsafe, ids, protocol=layout.protocol)
