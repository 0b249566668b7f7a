"""The ``explore`` command, implemented in :mod:`orchestrator.verification.explore`."""

import sys
from typing import Any

import click

from orchestrator.cli.options import SCHEDULER, jobs_option
from orchestrator.utils.startup import Loading
from orchestrator.verification.limits import STATE_LIMIT


def _complete_model(_context: Any, _parameter: Any, incomplete: str) -> list[str]:
    from orchestrator.verification.explore import MESSAGES  # noqa: PLC0415 - fast --help
    from paxos.explorer import MODELS  # noqa: PLC0415

    return [name for name in (*MODELS, MESSAGES) if name.startswith(incomplete)]


@click.command("explore")
@click.argument("model", nargs=-1, shell_complete=_complete_model)
@click.option("--nodes", type=int, help="Number of nodes; each is an acceptor and a learner.")
@click.option("--proposing", type=int, help="Number of nodes that also propose.")
@click.option("--values", type=int, help="Number of values that clients may propose.")
@click.option("--ballots", type=int, help="Maximum total number of ballots.")
@click.option("--crashes", type=int, help="Maximum total number of kills and power losses.")
@click.option("--disk-faults", type=int, help="Maximum total number of disk faults.")
@click.option("--recovered", type=int, help="Maximum number of nodes that return as non-voting.")
@click.option("--acceptors", type=int, help="Number of acceptors in the model `messages`, up to 5.")
@click.option("--variant", help="Check this broken variant instead of correct Paxos.")
@click.option("--whole-steps", is_flag=True, help="Treat all effects of a node's step as atomic.")
@click.option(
    "--reduce",
    "reduced",
    is_flag=True,
    help="Like --whole-steps, and drop messages that can no longer have an effect.",
)
@click.option(
    "--engine",
    type=click.Choice(["plain", "arrays"]),
    help="Search in pure Python, or with numpy. Default: arrays.",
)
@click.option(
    "--limit",
    type=click.IntRange(min=1),
    help=f"Stop after this many states. Default: {STATE_LIMIT:,}.",
)
@click.option(
    "--until",
    type=click.Choice(["nothing", "broken", "agreement"]),
    help="Stop at the first depth with any violation (broken, the default), with two different "
    "values chosen or learned (agreement), or never (nothing).",
)
@jobs_option("1")
@SCHEDULER
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object for each model.")
def explore_command(**asked: Any) -> None:
    """Model-check Paxos: try every interleaving within given bounds.

    MODEL is tiny, crash (the default), pair, disk, again, duel or messages. The options override
    its bounds. With --variant alone, the model is the smallest one that shows the variant's bug.
    --jobs or --scheduler searches several models in parallel, one process per model.

    See docs/how-to/find-bugs.md.
    """
    with Loading():
        from orchestrator.verification.explore import explore_asked  # noqa: PLC0415 - fast --help

    sys.exit(explore_asked(**asked))
