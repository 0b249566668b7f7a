"""The user's override file, which plain `docker compose` merges into ``docker-compose.yml``."""

from collections.abc import Collection
from pathlib import Path
from typing import Final

from orchestrator.backends.docker.compose_file import path_of
from orchestrator.backends.topology import Layout

# In Compose's order of preference.
_NAMES: Final = (
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
)


def override_in(folder: Path) -> Path | None:
    """Return the override file in a directory, if there is one."""
    return next((folder / name for name in _NAMES if (folder / name).is_file()), None)


def override_notice(root: Path, layout: Layout, without: Collection[str]) -> str:
    """Say whether the override file applies to a cluster; return "" if there is no such file.

    Args:
        without: the limits that the engine does not support.
    """
    if (found := override_in(root)) is None:
        return ""
    if path_of(root, layout).parent == root and not without:
        return f"applying {found.name}"
    return f"not applying {found.name}, because this cluster does not use docker-compose.yml"
