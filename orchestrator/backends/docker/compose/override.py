"""The user's override file, which plain `docker compose` merges into ``docker-compose.yml``."""

from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Final

from orchestrator.backends import topology
from orchestrator.backends.topology import DEFAULT_NODE_COUNT, DEFAULT_SETTINGS, Layout
from orchestrator.utils.resources import enclosing_clone
from paxos.protocols import ProtocolName

NOT_APPLYING: Final = "not applying"
# In Compose's order of preference.
_NAMES: Final = (
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
)
_VARIABLES: Final = {
    "project": topology.PROJECT_VARIABLE,
    "subnet_prefix": topology.SUBNET_PREFIX_VARIABLE,
    "port_base": topology.PORT_BASE_VARIABLE,
}


def override_in(folder: Path) -> Path | None:
    """Return the override file in a directory, if there is one."""
    return next((folder / name for name in _NAMES if (folder / name).is_file()), None)


def override_notices(root: Path, layout: Layout, without: Collection[str]) -> Iterator[str]:
    """Say of each override file that it applies to a cluster, or why it does not.

    Args:
        without: the limits that the engine does not support.
    """
    first = override_in(root)
    for name in (name for name in _NAMES if (root / name).is_file()):
        if reason := _why_generated(layout, without):
            yield f"{NOT_APPLYING} {name}: it is for docker-compose.yml, which is not used {reason}"
        elif first and name != first.name:
            yield f"{NOT_APPLYING} {name}, because Compose prefers {first.name}"
        else:
            yield f"applying {name}"
    if (clone := enclosing_clone()) and clone != root and (ignored := override_in(clone)):
        yield (
            f"{NOT_APPLYING} {ignored}, because this paxos-lab is installed elsewhere and has its "
            "own Compose file; use the clone's `make up`"
        )


def _why_generated(layout: Layout, without: Collection[str]) -> str:
    """Return when a generated file replaces ``docker-compose.yml``, or "" if it does not now."""
    if layout.unsafe:
        return "for throwaway containers"
    if layout.protocol != ProtocolName.SINGLE:
        return "for Multi-Paxos"
    if layout.node_count != DEFAULT_NODE_COUNT:
        return f"for {layout.node_count} nodes"
    for setting, variable in _VARIABLES.items():
        if getattr(layout.settings, setting) != getattr(DEFAULT_SETTINGS, setting):
            return f"while {variable} is set"
    return f"on an engine that does not support {', '.join(without)}" if without else ""
