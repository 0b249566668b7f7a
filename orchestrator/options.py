"""Options that several commands take, each with the same words."""

from collections.abc import Callable
from typing import Final

import click

Command = Callable[..., None]

STATE_LIMIT: Final = 50_000_000
"""Where a search stops without ``--limit``."""

NODES: Final = click.option(
    "--nodes", type=click.Choice(["3", "5", "7", "9"]), help="How many nodes the cluster has."
)
REAL_WORLD: Final = click.option(
    "--world",
    type=click.Choice(["docker", "local"]),
    envvar="WORLD",
    help="Containers or local processes; without it, the cluster that there is.",
)
FORCE: Final = click.option("--force", is_flag=True, help="Don't ask.")
JSON: Final = click.option("--json", "as_json", is_flag=True, help="Print JSON for a program.")


def last_option(count: int, told: str) -> Callable[[Command], Command]:
    """``--last``: how many of the newest are shown.

    Args:
        count: how many without it.
        told: its help.
    """
    return click.option(
        "--last", type=click.IntRange(min=0), default=count, show_default=True, help=told
    )
