"""The output of ``explore`` that both protocols share: progress, result, cost and exit code."""

import contextlib
import time
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from rich.console import Console
from rich.text import Text

from orchestrator.console.layout import paragraph, whole
from orchestrator.console.spinner import showing_progress
from orchestrator.utils.signals import at_interrupt
from orchestrator.utils.system import peak_mib
from orchestrator.utils.wrapping import wrapped
from orchestrator.verification import parallel
from paxos import explorer
from paxos.explorer import messages
from paxos.explorer.coverage import Untested

GUIDE: Final = "docs/how-to/model-check-and-fuzz.md"
_FAILING_VERDICTS: Final = {"broken", "never"}
_UNDECIDED: Final = "Rules without a violation so far are unknown."
STYLES: Final = {
    "holds": "green",
    "seen": "green",
    "broken": "bold red",
    "never": "bold red",
    "unknown": "yellow",
    "not tested": "yellow",
    "partial": "yellow",
}


@dataclass
class _SearchWatcher:
    """A ``watch`` callback that shows progress and can stop the search."""

    show: Callable[[str], None]
    stopped: bool = False

    def __call__(self, counts: explorer.Progress | messages.Progress) -> bool:
        rate = ""
        seconds = getattr(counts, "seconds", 0.0)
        if seconds > 0:
            rate = f", {counts.distinct / seconds:,.0f}/s"
        self.show(
            f"level {counts.depth}: {counts.distinct:,} states{rate}, "
            f"{counts.frontier:,} queued, {peak_mib()} MiB"
        )
        return not self.stopped

    def stop(self) -> None:
        """Stop the search at its next progress report."""
        self.stopped = True


@contextlib.contextmanager
def with_progress(model: str = "", *, quiet: bool) -> Iterator[_SearchWatcher]:
    """Yield a ``watch`` callback that shows progress, and stops the search at Ctrl-C."""
    with showing_progress("starting", quiet=quiet) as show:
        progress = _SearchWatcher(lambda counts: show(f"{model}, {counts}" if model else counts))
        with at_interrupt(progress.stop):
            yield progress


def search_in_workers[Result](
    searches: Sequence[tuple[str, Callable[[], Result]]],
    jobs: int,
    scheduler: str | None,
    *,
    quiet: bool,
) -> Generator[Result]:
    """Yield the results of named searches in order, and show the name of the one awaited."""
    tasks = [task for _, task in searches]
    with contextlib.closing(parallel.results(tasks, jobs, scheduler)) as results:
        for name, _ in searches:
            with showing_progress(f"searching {name}", quiet=quiet):
                result = next(results)
            yield result


def cost_since(cpu_before_s: float = 0.0) -> dict[str, float]:
    """Return the CPU time and peak memory of the process that ran the search."""
    return {"cpu_seconds": round(time.process_time() - cpu_before_s, 3), "peak_mib": peak_mib()}


def exit_code(verdicts: Mapping[str, str]) -> int:
    """Return 1 if a property is violated or never reached, 3 if one is undecided, and else 0."""
    present = set(verdicts.values())
    if present & _FAILING_VERDICTS:
        return 1
    return 3 if "unknown" in present else 0


def shown_verdicts(verdicts: Mapping[str, str], untested: Mapping[str, Untested]) -> dict[str, str]:
    """Return the verdicts to print: ``holds`` only for the properties that the bounds can test."""
    return dict(verdicts) | {
        name: "partial" if gap.part else "not tested"
        for name, gap in untested.items()
        if verdicts.get(name) == "holds"
    }


def show_result(
    console: Console, verdicts: Mapping[str, str], demands: Mapping[str, str], violation: str = ""
) -> None:
    """Print what a search has shown.

    Args:
        verdicts: the result of :func:`shown_verdicts`.
        demands: what each property demands.
        violation: the sentence about a violation, if one was found.
    """
    never = [demands[name] for name, verdict in verdicts.items() if verdict == "never"]
    if violation:
        paragraph(console, violation, "bold red")
    elif never:
        text = f"Failed: no run within the bounds shows that {', or that '.join(never)}."
        paragraph(console, f"{text} No violation of safety was found.", "bold red")
    elif "unknown" in verdicts.values():
        text = "Safety is unknown: no violation was found, but the search did not try every run."
        paragraph(console, text, "bold yellow")
    else:
        text = "Safety held in every run within the bounds."
        if {"not tested", "partial"} & set(verdicts.values()):
            text += " They are too small to test every rule."
        paragraph(console, text, "bold green")


def show_properties(
    console: Console, verdicts: Mapping[str, str], demands: Mapping[str, str]
) -> None:
    """Print a row for each property, with its verdict and what it demands."""
    name_width = max(map(len, verdicts))
    verdict_width = max(map(len, verdicts.values()))
    console.print()
    for name, verdict in verdicts.items():
        head = f"  {name:<{name_width}}  {verdict:<{verdict_width}}  "
        demand = demands[name][0].upper() + demands[name][1:]
        indent = " " * min(len(head), console.width // 2)
        row = Text("\n".join(wrapped(demand, console.width, head, indent)))
        row.stylize(STYLES[verdict], name_width + 2, len(head))
        console.print(row, soft_wrap=True)
    console.print()


def explain_untested(
    console: Console, verdicts: Mapping[str, str], untested: Mapping[str, Untested]
) -> None:
    """Print which bounds would test the properties that held only for lack of a test."""
    names_by_needed_bounds: dict[str, list[str]] = {}
    for name, gap in untested.items():
        if verdicts.get(name) == "holds":
            names_by_needed_bounds.setdefault(gap.needs, []).append(
                f"{name} ({gap.part})" if gap.part else name
            )
    for needs, names in names_by_needed_bounds.items():
        paragraph(console, f"Not tested: {', '.join(names)}. The bounds must allow {needs}.")


def early_end_text(ended: explorer.Ended, why: str, progress: explorer.Progress) -> str:
    """Explain why a search did not visit every state."""
    match ended:
        case explorer.Ended.FOUND:
            return "The search stopped at the depth of the shortest counterexample."
        case explorer.Ended.LIMIT:
            return (
                f"The search reached its state limit with {progress.frontier:,} states "
                f"queued. {_UNDECIDED} Raise --limit to search further. "
                "It is an option of `paxos-lab explore`."
            )
        case explorer.Ended.TOO_LARGE:
            return f"The search ended early: {why}. {_UNDECIDED}"
        case _:
            return f"The search was stopped with {progress.frontier:,} states queued. {_UNDECIDED}"


def hanging(console: Console, label: str, text: str) -> None:
    """Print a label and a wrapped text whose later lines are indented by the label's width."""
    for line in wrapped(text, console.width, label, " " * len(label)):
        whole(console, line)
