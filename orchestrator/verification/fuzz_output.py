"""The progress displays and the output that the fuzzers of both protocols share."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any, Final

from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn

from orchestrator.console.spinner import showing_progress
from orchestrator.utils.repeat_hints import command_to_repeat
from orchestrator.verification.fuzz_batches import FuzzOrder, FuzzResult
from paxos.protocols import ProtocolName
from paxos.simulator.fuzz import LIVENESS_S

GUIDE: Final = "docs/how-to/model-check-and-fuzz.md"


@contextmanager
def progress_bar(console: Console, order: FuzzOrder) -> Iterator[Callable[[FuzzResult], None]]:
    """Show a progress bar on a terminal."""
    if not console.is_terminal:
        yield lambda _found: None
        return
    total = None if order.seconds is not None else order.count
    columns = (
        TextColumn("seeds"),
        BarColumn(bar_width=20),
        MofNCompleteColumn(),
        TextColumn("{task.fields[rates]}"),
    )
    with Progress(*columns, console=console, transient=True) as bar:
        task = bar.add_task("seeds", total=total, rates="")

        def update(result: FuzzResult) -> None:
            tally = result.tally
            seconds = max(result.seconds, 0.001)
            rates = (
                f"{tally.seed_count / seconds:,.0f}/s, {tally.line_count / seconds:,.0f} events/s"
            )
            bar.update(task, completed=tally.seed_count, rates=rates)

        yield update


@contextmanager
def shrinking(console: Console) -> Iterator[Callable[[int, int], None]]:
    """Show the progress of shrinking."""
    # With --json, the console is on standard error.
    with showing_progress("Shrinking", console=console, spinner_only=console.stderr) as show:
        yield lambda runs, commands: show(
            f"Shrinking: {runs} plans tried, {commands} commands left"
        )


def repeat_command(order: FuzzOrder, seed_count: int) -> str:
    """Return the command that runs the same seeds again."""
    options = {
        "recover": order.recovers,
        "replace": order.replaces,
        "reconfigure": order.reconfigures,
        "short-epochs": order.has_short_epochs,
        "seeds": f"{order.first}..{order.first + max(seed_count, 1) - 1}",
        "protocol": None if order.protocol == ProtocolName.SINGLE else order.protocol,
        "nodes": next(iter(order.node_counts), None),
        "variant": order.variant,
        "classes": order.classes_file and order.classes_file.path,
        "quorums": ",".join(map(str, order.quorums)) if order.quorums else None,
    }
    multi_flags = order.replaces, order.reconfigures, order.has_short_epochs
    needs_flags = order.recovers or any(multi_flags) or order.quorums
    return command_to_repeat(["fuzz"], options, target=None if needs_flags else "fuzz")


def result_json(result: FuzzResult) -> dict[str, Any]:
    """Return the fields of ``--json`` that both protocols have."""
    tally = result.tally
    return {
        "first": result.first,
        "seeds": tally.seed_count,
        "lines": tally.line_count,
        "seconds": round(result.seconds, 3),
        "unknown": tally.unknown_count,
        "seen": {fact: tally.seen[fact] for fact in tally.facts},
        "unseen": list(tally.unseen),
        "slowest_s": round(tally.slowest_s, 3),
        "liveness_s": LIVENESS_S,
        "interrupted": result.interrupted,
    }
