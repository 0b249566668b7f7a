"""The cluster that ``status``, ``state`` and ``logs`` show: the same one as the web UI."""

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.current import current_cluster
from orchestrator.admin.discovery import FoundCluster, find
from orchestrator.admin.live_client import run_owners
from orchestrator.admin.live_session import print_paragraphs
from orchestrator.admin.spec_wording import describe_cluster, world_sentence
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.wrapping import text_width, wrapped


def find_shown(
    paths: LabPaths, world: str | None, node_count: int | None, *, protocol: str | None = None
) -> FoundCluster:
    """Do the same as :func:`find`, but prefer nodes that the web UI has started itself."""
    for owner in run_owners(paths, world, node_count):
        if not owner.is_of_web_ui or protocol not in {None, owner.protocol}:
            continue
        if owner.spec.is_throwaway:
            if current := current_cluster(paths, world, node_count):
                print_paragraphs(
                    f"Not showing the current cluster ({describe_cluster(current.spec)}), because the web UI "
                    "has started nodes of its own.",
                    aside=True,
                )
            return _of_web_ui(owner)
    return find(paths, world, node_count, protocol=protocol)


def _of_web_ui(owner: LiveClient) -> FoundCluster:
    origin = "The web UI started these nodes, on throwaway disks."
    if variant := owner.spec.variant:
        origin += f" They run the broken variant {variant}."
    lines = [world_sentence(owner.spec), *wrapped(origin, text_width())]
    return FoundCluster(owner.spec, "\n".join(lines), owner)
