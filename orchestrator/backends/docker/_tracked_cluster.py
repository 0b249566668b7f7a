"""A cluster whose containers a :class:`Tracker` identifies."""

from collections.abc import Sequence

from orchestrator.backends.docker._tracker import Tracker
from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.networks import DockerCables
from orchestrator.backends.docker.provision import UnsafeDockerCluster
from orchestrator.backends.rpc import at_once


class TrackedCluster(DockerCluster):
    """A cluster that outlasts the removal and recreation of its containers."""

    tracker: Tracker

    def track(self) -> None:
        """Refer to the containers by ID from now on. If that fails, close the cluster."""
        try:
            self.tracker = Tracker(self._api, self._layout, self._removed)
        except BaseException:
            super().close()
            raise
        self._named, self._layout = self._layout, self.tracker.layout
        self.cables = DockerCables(self._api, self._layout, self._removed)

    def start(self, nodes: Sequence[str]) -> None:
        """Start containers that have exited."""
        try:
            super().start(nodes)
        finally:
            at_once(self.tracker.note_start, nodes)

    def close(self) -> None:
        """Stop following the engine, and release the cluster."""
        self.tracker.events.close()
        # Clean-up finds the remaining objects by name and label.
        self._layout = self._named
        super().close()


class TrackedUnsafeCluster(TrackedCluster, UnsafeDockerCluster):
    """A tracked cluster that is created for one run."""
