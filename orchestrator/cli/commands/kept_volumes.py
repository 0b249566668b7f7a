"""The last line of ``down``, which says how to start a cluster on its kept volumes."""

from collections.abc import Collection, Sequence

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, NODE_COUNTS, ComposeSettings, Layout
from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.counts import counted
from paxos.protocols import PROTOCOL_NAMES
from paxos.worlds import WorldName


def describe_kept_volumes(
    volumes: Collection[str], removed_containers: Collection[str], ended: Sequence[LiveClient]
) -> str:
    """Return a sentence with the command that reuses the volumes.

    Each size and each protocol has its own volumes. The command is for the cluster that was
    stopped, as far as the ended live runs and the removed containers identify it.
    """

    def volume_count(layout: Layout) -> int:
        return sum(layout.volume_name(node) in volumes for node in range(1, layout.node_count + 1))

    def relevance(layout: Layout) -> tuple[bool, ...]:
        return (
            (layout.node_count, layout.protocol) in {(r.node_count, r.protocol) for r in ended},
            any(name.startswith(f"{layout.project}_") for name in removed_containers),
            layout.node_count == DEFAULT_NODE_COUNT,
        )

    settings = ComposeSettings.from_environment()
    layouts = (
        Layout(count, settings, protocol=name) for count in NODE_COUNTS for name in PROTOCOL_NAMES
    )
    projects = tuple(f"{name.partition('_')[0]}_" for name in volumes)
    # For example, `down` has stopped a throwaway cluster, and has removed that one's volumes.
    is_other = removed_containers and not any(
        container.startswith(projects) for container in removed_containers
    )
    whose = " of other clusters" if is_other else ""
    kept = f"{counted(len(volumes), 'volume')}{whose} {'is' if len(volumes) == 1 else 'are'} kept"
    layout = max(filter(volume_count, layouts), key=relevance, default=None)
    if layout is None:
        return f"{kept}."
    command = ClusterHints(WorldName.DOCKER, layout.node_count, layout.protocol).up
    reused = "it" if len(volumes) == 1 else "them"
    if volume_count(layout) < len(volumes):
        reused = f"{volume_count(layout)} of them"
    return f"{kept}: `{command}` reuses {reused}."
