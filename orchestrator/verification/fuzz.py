"""The ``fuzz`` command: shows progress, then shrinks, saves and reports the first failure.

A seed determines a plan: the commands, such as client requests and faults, of one simulated run.
Shrinking simplifies a failing plan for as long as it still fails.

The parts that differ by protocol are in ``single_fuzz`` and ``multi.fuzz``.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final, Protocol

import click
from rich.console import Console

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph, whole
from orchestrator.console.rule_words import pages_sentence, violation_sentence
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.option_hints import option
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.seeds import MOST_SEED, new_seed
from orchestrator.verification.fuzz_batches import FuzzOrder, FuzzResult, fuzz
from orchestrator.verification.fuzz_output import GUIDE, progress_bar, repeat_command, result_json
from paxos.checker.multi.summary import counted
from paxos.events.subject import subject_of, subject_sentence
from paxos.simulator.seed_loop import Tally

DEFAULT_COUNT: Final = 1_000
EXIT_INTERRUPTED: Final = 130


@dataclass(frozen=True, slots=True, kw_only=True)
class SavedFailure:
    """A failing seed, after it was shrunk and saved.

    Attributes:
        found: the value of ``found`` in ``--json``, with the steps and the run directory.
        repeat: the command that reproduces the failure.
        steps_title: the words that introduce the steps.
        setup: the settings that differ from the defaults, if the steps do not show them.
        difference: what is wrong in a store, if that is the violation.
    """

    found: dict[str, Any]
    evidence: str
    repeat: str
    steps_title: str = "The remaining steps"
    setup: str = ""
    difference: str = ""
    warning: str = ""


class Fuzzer[Outcome](Protocol):
    """The parts of the command that differ by protocol."""

    def print_heading(self, console: Console, seeds: str) -> None:
        """Print what is about to be fuzzed, with the range of seeds."""

    def run_seed(self, seed: int) -> Outcome:
        """Run one seed in this process."""

    def describe(self, failure: Outcome) -> str:
        """Complete the sentence "Seed N ..." for a failing seed."""

    def violated_rules(self, failure: Outcome) -> Sequence[str]:
        """Return the safety rules that a failing seed violates, in the order of the violations."""

    def shrink_and_save(self, console: Console, failure: Outcome) -> SavedFailure:
        """Shrink a failing plan, and save its run."""

    def json_fields(self, tally: Tally, /) -> dict[str, Any]:
        """Return the protocol's own fields of ``--json``."""

    def print_tally(self, console: Console, tally: Tally) -> None:
        """Print what the seeds reached, and what they left unchecked."""

    def why_inconclusive(self, tally: Tally) -> str | None:
        """Return why a run without a failure does not pass, or ``None`` if it does."""

    def what_held(self) -> str:
        """Return what a run that passes has shown about progress."""


def run_fuzz[Outcome](order: FuzzOrder, fuzzer: Fuzzer[Outcome], *, as_json: bool) -> int:
    """Run the seeds, shrink the first failure, print the result, and return the exit code."""
    # With --json, progress goes to stderr and the report is suppressed.
    console = make_console(stderr=as_json)
    output = make_console(quiet=as_json)
    last = "" if order.seconds is not None else f" to {order.first + order.count - 1}"
    fuzzer.print_heading(output, f"{order.first}{last}")
    with progress_bar(console, order) as progress:
        result = fuzz(order, progress)
    failure = None
    if result.seed is not None:
        outcome = fuzzer.run_seed(result.seed)
        if rules := fuzzer.violated_rules(outcome):
            paragraph(output, violation_sentence(rules), "bold red")
        paragraph(output, f"Seed {result.seed} {fuzzer.describe(outcome)}.", "bold red")
        failure = fuzzer.shrink_and_save(console, outcome)
    if as_json:
        report = result_json(result) | fuzzer.json_fields(result.tally)
        click.echo(indented(report | {"found": failure and failure.found}))
    elif failure is None:
        _print_no_failure(console, order, fuzzer, result)
    else:
        _print_failure(console, order, failure, result)
    if failure is not None:
        return 1
    if result.interrupted:
        return EXIT_INTERRUPTED
    return 3 if fuzzer.why_inconclusive(result.tally) else 0


def _print_speed(console: Console, result: FuzzResult) -> None:
    tally = result.tally
    seconds = max(result.seconds, 0.001)
    paragraph(
        console,
        f"{tally.seed_count:,} seeds, {tally.line_count:,} events checked in {seconds:.1f} s: "
        f"{tally.seed_count / seconds:,.0f} seeds/s, {tally.line_count / seconds:,.0f} events/s.",
    )


def _print_no_failure[Outcome](
    console: Console, order: FuzzOrder, fuzzer: Fuzzer[Outcome], result: FuzzResult
) -> None:
    tally = result.tally
    if result.interrupted:
        paragraph(console, "Interrupted: the results so far are shown.", "yellow")
    if reason := fuzzer.why_inconclusive(tally):
        paragraph(console, f"Inconclusive: {reason}", "yellow")
    else:
        runs = counted(tally.seed_count, "random run")
        text = f"Safety held in {runs}, one for each seed. {fuzzer.what_held()}"
        paragraph(console, text, "bold green")
    paragraph(console, subject_sentence(subject_of(order.variant, order.classes_file)))
    console.print()
    _print_speed(console, result)
    fuzzer.print_tally(console, tally)
    console.print()
    paragraph(console, f"For the rest of this report, see {GUIDE}.")
    whole(console, f"Again: {repeat_command(order, tally.seed_count)}")


def _print_failure(
    console: Console, order: FuzzOrder, failure: SavedFailure, result: FuzzResult
) -> None:
    found = failure.found
    paragraph(console, subject_sentence(subject_of(order.variant, order.classes_file)))
    console.print()
    paragraph(
        console,
        f"The run was shortened from {found['commands_before']} requests and faults to "
        f"{found['commands']}, in {found['plans_tried']} tries. {failure.steps_title}:",
        "bold",
    )
    if failure.setup:
        paragraph(console, failure.setup, "dim")
    for step in found["steps"]:
        console.print(f"  {step}", soft_wrap=True)
    console.print()
    console.print(failure.evidence, soft_wrap=True, style="red")
    if failure.difference:
        console.print(failure.difference, style="red")
    console.print()
    if failure.warning:
        paragraph(console, failure.warning)
    _print_speed(console, result)
    paragraph(console, pages_sentence(order.protocol, GUIDE))
    paragraph(console, f"Log: {LabPaths.shown(Path(found['folder']))}")
    whole(console, f"Again: {failure.repeat}")


def seed_range(seeds: str | None, *, bounded: bool) -> tuple[int, int]:
    """Parse ``--seeds``, and return the first seed and the number of seeds.

    Raises:
        LabError: the text is not a valid range.
    """
    if seeds is None:
        return new_seed(), MOST_SEED if bounded else DEFAULT_COUNT
    first, dots, last = seeds.partition("..")
    try:
        if not dots:
            count = int(first)
            start = new_seed()
        else:
            start = int(first)
            count = int(last) - start + 1
    except ValueError as error:
        raise LabError(
            f"{option('seeds')} must be a range such as 1..300 or a number of seeds, not {seeds!r}"
        ) from error
    if count < 1 or start < 0:
        raise LabError(
            f"{option('seeds', seeds)} is empty or negative; give a range such as 1..300"
        )
    return start, count
