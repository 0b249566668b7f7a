"""The commands whose modules are imported only when they run, to keep ``--help`` fast."""

from collections.abc import Callable
from functools import partial
from typing import Any, Final

import click

from orchestrator.cli.help_context import HelpContext
from orchestrator.utils.startup import Loading

# ruff: noqa: PLC0415

_SUMMARIES: Final = {
    "up": "Start a live cluster, on containers or local processes.",
    "down": "Stop the cluster and check its logs. Disks are kept.",
    "clean": "Delete containers, networks, volumes, images and local disks.",
    "recover": "Bring back a node that lost its disk, as a non-voting node.",
    "status": "Show nodes, links and active faults.",
    "state": "Show each acceptor's state, on disk and in memory.",
    "logs": "Follow the merged log of all nodes, as readable sentences.",
    "base-image": "Build a base image with this Python, without a registry.",
    "compose": "Regenerate the Docker Compose file.",
    "runs": "List recorded runs, newest first, or delete old ones.",
    "diagram": "Print a run as a Mermaid sequence diagram, in Markdown.",
    "try": "Test your own Paxos node or key-value store.",
    "new": "Create a scenario file from a template.",
    "pyodide": "Download Pyodide for the web sandbox (needs npm).",
    "site": "Export the web UI as a static site.",
    "explore": "Model-check Paxos: try every interleaving within given bounds.",
    "fuzz": "Fuzz Paxos with random clients and faults, simulated or on real nodes.",
    "variant": "Explain one broken variant and run its shortest counterexample.",
    "variants": "Check that the bug in each broken variant of Paxos is caught.",
    "whatif": "Model-check the possible continuations of a recorded run.",
    "reach": "Decide whether Paxos can reach given acceptor states.",
    "bench": "Benchmark latency, throughput and fault injection.",
    "bench-explorer": "Benchmark the model checker against TLC.",
}


def _import_command(name: str) -> click.Command:  # noqa: PLR0912 - one case for each command
    match name:
        case "up":
            from orchestrator.cli.commands.up import up as command
        case "down":
            from orchestrator.cli.commands.cluster import down as command
        case "clean":
            from orchestrator.cli.commands.cluster import clean as command
        case "recover":
            from orchestrator.cli.commands.cluster import recover as command
        case "status":
            from orchestrator.cli.commands.cluster import status as command
        case "state":
            from orchestrator.cli.commands.cluster import state as command
        case "logs":
            from orchestrator.cli.commands.cluster import logs as command
        case "base-image":
            from orchestrator.cli.commands.cluster import base_image as command
        case "compose":
            from orchestrator.cli.commands.cluster import compose as command
        case "runs":
            from orchestrator.cli.commands.runs import runs_command as command
        case "diagram":
            from orchestrator.cli.commands.diagram import diagram_command as command
        case "try":
            from orchestrator.cli.commands.trial import try_command as command
        case "new":
            from orchestrator.cli.commands.new import new_command as command
        case "pyodide":
            from orchestrator.course.assets.pyodide import pyodide_command as command
        case "site":
            from orchestrator.cli.commands.site import site_command as command
        case "explore":
            from orchestrator.cli.commands.explore import explore_command as command
        case "fuzz":
            from orchestrator.cli.commands.fuzz import fuzz_command as command
        case "variant":
            from orchestrator.cli.commands.variants import variant_command as command
        case "variants":
            from orchestrator.cli.commands.variants import variants_command as command
        case "whatif":
            from orchestrator.cli.commands.whatif import whatif_command as command
        case "reach":
            from orchestrator.cli.commands.reach import reach_command as command
        case "bench":
            from orchestrator.cli.commands.bench import bench as command
        case "bench-explorer":
            from orchestrator.cli.commands.bench_explorer import bench_explorer as command
        case _:
            raise AssertionError(f"the command {name} has a summary, but no import")
    return command


def lazy_commands() -> list[LazyCommand]:
    """Return a placeholder for each of the commands above."""
    return [LazyCommand(name, summary, _import_command) for name, summary in _SUMMARIES.items()]


class LazyCommand(click.Command):
    """A placeholder for a command that is defined in another module.

    Args:
        summary: the text for the list of commands.
        load: imports the real command, given its name.
    """

    def __init__(self, name: str, summary: str, load: Callable[[str], click.Command]) -> None:
        super().__init__(name, help=summary)
        self._load = partial(load, name)

    def make_context(
        self,
        info_name: str | None,
        args: list[str],
        parent: click.Context | None = None,
        **extra: Any,
    ) -> click.Context:
        """Import the real command and return its context, with the arguments parsed."""
        with Loading():
            command = self._load()
        command.context_class = HelpContext
        return command.make_context(info_name, args, parent, **extra)
