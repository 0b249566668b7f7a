"""The ``explore`` command, implemented in :mod:`orchestrator.verification.explore`."""

import sys
from typing import Any, Final

import click

from orchestrator.cli.options import QUORUMS, SCHEDULER, jobs_option, protocol_option
from orchestrator.utils.errors import LabError
from orchestrator.utils.startup import Loading
from orchestrator.verification.limits import STATE_LIMIT
from paxos.protocols import ProtocolName

# Import nothing slow at the top, so that --help responds at once.
# ruff: noqa: PLC0415

_MULTI_STATE_LIMIT: Final = 5_000_000
"""Lower than ``STATE_LIMIT``, because a state of Multi-Paxos takes much more memory."""
_MULTI_OPTIONS: Final = frozenset(
    {"model", "variant", "ballots", "crashes", "limit", "until", "jobs", "scheduler", "as_json"}
)


def _models(protocol: ProtocolName) -> dict[str, str]:
    """Return the bounds of each named model."""
    from orchestrator.verification.explore import MESSAGES
    from paxos.explorer import MODELS
    from paxos.explorer.multi import models

    if protocol == ProtocolName.MULTI:
        return {
            name: model.bounds + (" (default)" if name in models.DEFAULT_MODELS else "")
            for name, model in models.MODELS.items()
        }
    bounds = {name: model.bounds for name, model in MODELS.items()}
    return bounds | {MESSAGES: "the message-set model of Paxos.tla"}


def _complete_model(context: Any, _parameter: Any, incomplete: str) -> list[str]:
    protocol = context.params.get("protocol") if context else ProtocolName.SINGLE
    return [name for name in _models(protocol) if name.startswith(incomplete)]


def _list_models(protocol: ProtocolName, *, as_json: bool) -> None:
    import json

    from orchestrator.console.console import make_console
    from orchestrator.verification.explore_output import hanging

    for name, bounds in _models(protocol).items():
        if as_json:
            click.echo(json.dumps({"model": name, "bounds": bounds}))
        else:
            hanging(make_console(), f"{name:<12}", bounds)


def _explore_multi(arguments: dict[str, Any]) -> int:
    for name, value in arguments.items():
        if name not in _MULTI_OPTIONS and value is not None and value is not False:
            flag = "reduce" if name == "reduced" else name.replace("_", "-")
            raise LabError(
                f"--{flag} applies only to single-decree Paxos; with --protocol multi, name a "
                "model (see --list), and change its bounds with --ballots or --crashes"
            )
    with Loading():
        from orchestrator.verification.multi.explore import MultiExploreOptions, run_multi_explore

    defaults = {"limit": _MULTI_STATE_LIMIT, "until": "broken", "jobs": 1}
    options = {name: arguments[name] for name in _MULTI_OPTIONS - {"model"}}
    options |= {name: arguments[name] or default for name, default in defaults.items()}
    return run_multi_explore(arguments["model"], MultiExploreOptions(**options))


@click.command("explore")
@click.argument("model", nargs=-1, shell_complete=_complete_model)
@protocol_option("Check single-decree Paxos (the default) or Multi-Paxos.")
@click.option("--list", "lists", is_flag=True, help="List the named models and their bounds.")
@click.option("--nodes", type=int, help="Number of nodes; each is an acceptor and a learner.")
@click.option("--proposing", type=int, help="Number of nodes that also propose.")
@click.option("--values", type=int, help="Number of values that clients may propose.")
@click.option("--ballots", type=int, help="Maximum total number of ballots.")
@click.option("--crashes", type=int, help="Maximum total number of kills and power losses.")
@click.option("--disk-faults", type=int, help="Maximum total number of disk faults.")
@click.option("--recovered", type=int, help="Maximum number of nodes that return as non-voting.")
@QUORUMS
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
    help=f"Stop after this many states. Default: {STATE_LIMIT:,}, or "
    f"{_MULTI_STATE_LIMIT:,} for Multi-Paxos.",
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

    Without arguments, it searches the models disk, textbook and restart, up to the first that
    fails. --list shows every MODEL. The options override its bounds, or those of crash if no model
    is named. With --variant alone, the model is the smallest one that shows the variant's bug. With
    --quorums and no MODEL, it is one in which two values can conflict.
    --jobs or --scheduler searches several models in parallel, one process per model.

    With --protocol multi and no MODEL, it searches several small models, up to the first that
    fails. Only --ballots and --crashes override their bounds.

    See docs/how-to/model-check-and-fuzz.md.
    """
    protocol = asked.pop("protocol", ProtocolName.SINGLE)
    if asked.pop("lists", False):
        _list_models(protocol, as_json=asked["as_json"])
        sys.exit(0)
    if protocol == ProtocolName.MULTI:
        sys.exit(_explore_multi(asked))
    with Loading():
        from orchestrator.verification.explore import run_explore_command

    sys.exit(run_explore_command(**asked))
