"""``paxos-lab explore`` as it is typed; the work is done in :mod:`orchestrator.verification.explore`."""

import sys
from typing import Any

import click

from orchestrator.cli.options import SCHEDULER, jobs_option
from orchestrator.utils.startup import Loading
from orchestrator.verification.limits import STATE_LIMIT


def _complete_model(_context: Any, _parameter: Any, incomplete: str) -> list[str]:
    from orchestrator.verification.explore import MESSAGES  # noqa: PLC0415 - other words need neither
    from paxos.explorer import MODELS  # noqa: PLC0415

    return [name for name in (*MODELS, MESSAGES) if name.startswith(incomplete)]


@click.command("explore")
@click.argument("model", nargs=-1, shell_complete=_complete_model)
@click.option("--nodes", type=int, help="How many nodes; each is acceptor and learner.")
@click.option("--proposing", type=int, help="How many of them begin ballots.")
@click.option("--values", type=int, help="How many values clients may wish for.")
@click.option("--ballots", type=int, help="How many ballots may be begun in all.")
@click.option("--crashes", type=int, help="How many kills and power losses in all.")
@click.option("--disk-faults", type=int, help="How many faults of a disk in all.")
@click.option("--recovered", type=int, help="How many nodes may come back without a vote.")
@click.option("--acceptors", type=int, help="Of the model `messages`: up to 5.")
@click.option("--variant", help="A broken protocol instead of the correct one.")
@click.option("--whole-steps", is_flag=True, help="All effects of a step are one move.")
@click.option("--reduce", "reduced", is_flag=True, help="Drop messages that can do nothing.")
@click.option("--engine", type=click.Choice(["plain", "arrays"]), help="Default: arrays.")
@click.option(
    "--limit", type=click.IntRange(min=1), help=f"States; then it stops. Default: {STATE_LIMIT:,}."
)
@click.option(
    "--until",
    type=click.Choice(["nothing", "broken", "agreement"]),
    help="Stop at the first level that shows it. Default: broken.",
)
@jobs_option("one without it")
@SCHEDULER
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object for each model.")
def explore_command(**asked: Any) -> None:
    """Visit every schedule of a bounded model; see docs/how-to/find-bugs.md.

    MODEL is tiny, crash (the default), pair, disk, again, duel, or messages.
    Bounds that are given change it. With a variant and nothing else it is the
    smallest one that shows its bug. Several models are searched at once with
    --jobs or --scheduler, each by one process.
    """
    with Loading():
        from orchestrator.verification.explore import explore_asked  # noqa: PLC0415 - fast --help

    sys.exit(explore_asked(**asked))
