"""The ``variants`` and ``variant NAME`` commands, which test and describe broken variants."""

import json
from collections.abc import Sequence
from contextlib import closing
from dataclasses import asdict
from functools import partial
from typing import Any, Final

import click
from rich.console import Console
from rich.text import Text

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph
from orchestrator.utils.errors import LabError
from orchestrator.verification import parallel, variant_checks
from orchestrator.verification.explore import Search, run_explore
from orchestrator.verification.source_diff import print_diff
from orchestrator.verification.variant_docs import diff, smallest
from paxos.events import event_id_of, narrate
from paxos.events.rules import RULEBOOK, rule_label
from paxos.explorer import ALWAYS
from paxos.scenario.reading import closest
from paxos.variant_lookup import implementation_of, protocol_under_test
from paxos.variants import VARIANTS, UnknownVariant, Variant, load
from paxos.variants.clauses import contradiction
from paxos.variants.multi import VARIANTS as _MULTI_VARIANTS

_EMPTY_CELL: Final = "-"


def run_variants(
    names: Sequence[str], *, as_json: bool, jobs: int = 1, scheduler: str | None = None
) -> int:
    """Check that variants are detected, and print a row for each.

    Without names, this checks all variants and the correct protocol.

    Returns:
        0 if every variant was caught and the correct protocol was not flagged; otherwise 1.
    """
    variant_names = [_load_variant(name).name for name in names] if names else (*VARIANTS, None)
    tasks = [partial(variant_checks.check_by_name, name) for name in variant_names]
    console = make_console(quiet=as_json)
    header = f"{'variant':<23} {'violates':<9} {'model checker':<15} {'log':<5} fuzzer"
    console.print(Text(header, "bold"))
    variant_results = []
    with closing(parallel.results(tasks, jobs, scheduler)) as results:
        for result in results:
            variant_results.append(result)
            _print_row(console, result)
    caught_count = sum(checked.caught for checked in variant_results if checked.name)
    paragraph(
        console,
        f"{caught_count} of {len(names) or len(VARIANTS)} caught. Each column gives the first violation "
        "found: by the model checker (with the counterexample's length), in that counterexample's "
        "log, and by the fuzzer (with the seed).",
    )
    if rules := [
        rule_label(rule)
        for rule in RULEBOOK
        if any(rule == checked.breaks for checked in variant_results)
    ]:
        paragraph(console, f"Rules: {', '.join(rules)}.")
    if as_json:
        click.echo(json.dumps([_as_json(checked) for checked in variant_results], indent=1))
    return 0 if all(checked.as_it_should_be for checked in variant_results) else 1


def run_variant(name: str) -> int:
    """Describe one variant, and replay its shortest counterexample.

    Returns:
        0 if it was caught; otherwise 1.
    """
    variant = _load_variant(name)
    console = make_console()
    title = f"{variant.name} violates {rule_label(variant.violates)}"
    console.rule(Text(title, "bold"), align="left")
    paragraph(console, variant.change, "bold")
    paragraph(console, f"{contradiction(variant.name)} See docs/explanation/paxos.md.")
    paragraph(console, f"Related principle: {variant.principle}.")
    paragraph(console, f"Seen in {variant.seen_in}. {variant.story}")
    for sentence in smallest(variant):
        paragraph(console, sentence)
    print_diff(console, diff(variant))
    if variant.counterexample_bounds is not None:
        model = variant_checks.model_of(variant.counterexample_bounds)
        under_test = protocol_under_test(implementation_of(name))
        search = Search(model, under_test, "", variant_checks.LIMIT, ALWAYS, as_json=False)
        return 0 if run_explore(search) == 1 else 1
    if variant.message_set_results is not None:
        _print_message_trace(console, variant)
    return _print_failing_seed(console, variant)


def _print_message_trace(console: Console, variant: Variant) -> None:
    trace = variant_checks.in_messages(variant)
    if trace is None:
        paragraph(console, "The message-set model did not expose it.", "bold red")
        return
    title = f"Shortest counterexample to {rule_label(trace.what)} in the message-set model:"
    paragraph(console, title, "bold")
    for number, sentence in enumerate(trace.steps, 1):
        paragraph(console, f"{number:>3}  {sentence}.", indent="     ")
    console.print()


def _print_failing_seed(console: Console, variant: Variant) -> int:
    outcome = variant_checks.fuzz(variant, variant.max_fuzzer_seed)
    if outcome is None:
        paragraph(
            console, f"The fuzzer did not find it in {variant.max_fuzzer_seed} seeds.", "bold red"
        )
        return 1
    prefix = f"Seed {outcome.plan.seed} of the fuzzer violates "
    if outcome.verdict.violations:
        first = outcome.verdict.violations[0]
        paragraph(console, f"{prefix}{rule_label(first.rule)}: {first.sentence}.", "bold")
        for event in first.lines:
            paragraph(console, f"{event_id_of(event):<10} {narrate(event)}", indent="  ")
    else:
        paragraph(
            console,
            f"{prefix}liveness: safety holds, but no value is learned even after all faults are "
            "healed and clients propose again.",
            "bold",
        )
    return 0 if outcome.rule == variant.violates else 1


def _load_variant(name: str) -> Variant:
    closest_name = closest(name, [*VARIANTS, *_MULTI_VARIANTS])
    if closest_name in _MULTI_VARIANTS and closest_name != name:
        raise LabError(
            f"there is no variant {name!r}; did you mean {closest_name}, of Multi-Paxos?"
        )
    try:
        # This also explains the name of a Multi-Paxos variant.
        implementation_of(name)
        return load(name)
    except UnknownVariant as unknown:
        raise LabError(str(unknown)) from unknown


def _print_row(console: Console, result: variant_checks.VariantResults) -> None:
    explored = _EMPTY_CELL
    if result.explored == variant_checks.NEVER:
        explored = "never chosen"
    elif result.explored is not None:
        explored = f"{result.explored}, {result.steps} step{'s' if result.steps != 1 else ''}"
    elif result.is_explored:
        explored = "holds"
    fuzzed = f"{result.fuzzed}, {result.seed}" if result.fuzzed else "nothing"
    if result.name:
        verdict = "caught" if result.caught else "survived"
    else:
        fuzzed = fuzzed if result.fuzzed else f"{variant_checks.CORRECT_SEEDS} seeds"
        verdict = "holds" if result.as_it_should_be else "flagged"
    style = "green" if result.as_it_should_be else "bold red"
    name = result.name or "the correct protocol"
    console.print(
        Text(
            f"{name:<23} {result.breaks or _EMPTY_CELL:<9} {explored:<15} {result.logged or _EMPTY_CELL:<5} "
            f"{fuzzed:<14} "
        ).append(verdict, style)
    )


def _as_json(result: variant_checks.VariantResults) -> dict[str, Any]:
    return asdict(result) | {
        "variant": result.name or None,
        "caught": result.caught,
        "as_it_should_be": result.as_it_should_be,
    }
