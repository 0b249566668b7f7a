"""Names that only programs written for release 0.1.0 use. See docs/reference/compatibility.md."""

from typing import Final

from orchestrator.cli.commands import cluster

COMMANDS: Final = (
    cluster.up,
    cluster.down,
    cluster.clean,
    cluster.status,
    cluster.state,
    cluster.logs,
    cluster.base_image,
    cluster.compose,
)
