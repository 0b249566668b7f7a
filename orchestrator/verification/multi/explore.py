"""``explore --protocol multi``: searches the models, and replays the shortest counterexample."""

import contextlib
import json
import shlex
import time
from collections.abc import Generator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any, Final

import click
from rich.console import Console
from rich.text import Text

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph, whole
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.writer import new_run_name
from orchestrator.scenarios.writing import write_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible
from orchestrator.verification.explore_output import (
    GUIDE,
    STYLES,
    cost_since,
    early_end_text,
    exit_code,
    explain_untested,
    hanging,
    search_in_workers,
    show_properties,
    show_result,
    shown_verdicts,
    with_progress,
)
from orchestrator.verification.implementations import implementation_of
from orchestrator.verification.parallel.base import go_on
from orchestrator.verification.simulation import play_sim
from paxos.checker import check_lines
from paxos.events.subject import subject_of, subject_sentence
from paxos.explorer import Ended, ModelError, Watch
from paxos.explorer.coverage import Untested
from paxos.explorer.multi.models import DEFAULT_MODELS, EXPOSED_BY, MODELS, Model
from paxos.explorer.multi.rules import ALWAYS, SOMETIMES
from paxos.explorer.multi.scenario import Script
from paxos.explorer.multi.search import Explored, Search
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.replica import Replica
from paxos.protocols import ProtocolName
from paxos.scenario import parse
from paxos.simulator.player import play
from paxos.variants.multi import VARIANTS
from paxos.variants.multi.locks import LOCK_VARIANTS
from paxos.worlds import WorldName

_UNTIL: Final = {"nothing": (), "broken": tuple(ALWAYS), "agreement": ("agreement",)}
_SEED: Final = 1

_Searched = tuple[Explored, dict[str, float]]
"""The result of a search, and its CPU time and memory."""

_VIOLATIONS: Final = {
    "agreement": "Safety was violated: a slot had two values, or two stores differed after it.",
    "writes": "Safety was violated: a write ran twice, was lost, or got a wrong reply.",
    "reads": "Safety was violated: a read did not return what the writes before it demand.",
    "invariants": "Failed: the protocol code broke one of its invariants, or raised an exception.",
}


@dataclass(frozen=True, slots=True)
class MultiExploreOptions:
    """The command line's options. ``ballots`` and ``crashes`` override each model's bounds."""

    variant: str | None
    ballots: int | None
    crashes: int | None
    limit: int
    until: str
    jobs: int
    scheduler: str | None
    as_json: bool

    @property
    def replica_class(self) -> type[Replica]:
        """The implementation under test."""
        return VARIANTS[self.variant].replica if self.variant else Replica


def run_multi_explore(names: Sequence[str], options: MultiExploreOptions) -> int:
    """Check the named models, or else the default ones up to the first that fails.

    Returns:
        The worst exit code, as for single-decree Paxos.

    Raises:
        LabError: there is no such model or variant, or a bound is out of range.
    """
    implementation_of(options.variant, protocol=ProtocolName.MULTI)
    if options.variant and VARIANTS[options.variant] in LOCK_VARIANTS:
        raise LabError(
            f"no model has leases or watches, so none can expose {options.variant}; "
            + _other_tools_hint(options.variant)
        )
    is_default = not names and options.variant is None
    models = [_model(name, options) for name in names or _default_names(options.variant)]
    console = make_console(quiet=options.as_json)
    codes = []
    subject = subject_of(options.variant) if options.variant else "Multi-Paxos"
    count = f"{len(models)} models" if models[1:] else f"the model {models[0].name}"
    paragraph(console, f"Checking every interleaving of {subject} in {count}.", "bold")
    reached: set[str] = set()
    passed_rows = []
    with contextlib.closing(_searches(models, options)) as searches:
        for explored, cost in searches:
            codes.append(exit_code(explored.verdicts))
            reached.update(explored.reached)
            if is_default and not codes[-1]:
                passed_rows.append(_passed_row(explored))
            else:
                _show(console, explored)
            replay = _report_counterexample(console, explored, options)
            if options.as_json:
                click.echo(json.dumps(_as_json(explored, options) | cost | replay))
            if explored.ended is Ended.STOPPED or (is_default and codes[-1] == 1):
                break
    has_passed = is_default and not any(codes)
    if has_passed:
        text = f"Safety held in every run within the bounds: {'; '.join(ALWAYS.values())}."
        paragraph(console, text, "bold green")
    if passed_rows:
        console.print("", *passed_rows, "", sep="\n")
    if unsearched := [model.name for model in models[len(codes) :]]:
        paragraph(console, f"Not searched: {', '.join(unsearched)}.")
    if has_passed:
        paragraph(
            console,
            f"Reached: {'; '.join(SOMETIMES[name] for name in SOMETIMES if name in reached)}.",
        )
        paragraph(console, "`paxos-lab explore --protocol multi --list` shows the bounds.")
    paragraph(console, subject_sentence(subject_of(options.variant)))
    paragraph(console, f"For the rest of this report, see {GUIDE}.")
    return 1 if 1 in codes else max(codes)


def _default_names(variant: str | None) -> Sequence[str]:
    if variant is None:
        return DEFAULT_MODELS
    if variant not in EXPOSED_BY:
        raise LabError(
            f"no model is large enough to expose {variant}; {_other_tools_hint(variant)}, or name a model"
        )
    return [EXPOSED_BY[variant]]


def _other_tools_hint(variant: str) -> str:
    return f"run `paxos-lab variant {variant}` or `paxos-lab fuzz --protocol multi --variant {variant}`"


def _model(name: str, options: MultiExploreOptions) -> Model:
    if name not in MODELS:
        raise LabError(f"unknown Multi-Paxos model {name!r}; use one of: {', '.join(MODELS)}")
    model = MODELS[name]
    try:
        model = replace(
            model,
            ballots=model.ballots if options.ballots is None else options.ballots,
            crashes=model.crashes if options.crashes is None else options.crashes,
        )
    except ModelError as error:
        raise LabError(str(error)) from error
    # Smaller bounds may put the model's own reachability properties out of reach.
    is_smaller = model.ballots < MODELS[name].ballots or model.crashes < MODELS[name].crashes
    return replace(model, reaches=()) if is_smaller else model


def _searches(models: Sequence[Model], options: MultiExploreOptions) -> Generator[_Searched]:
    if options.scheduler is not None or (options.jobs > 1 and len(models) > 1):
        tasks = [(model.name, partial(_search, model, options, go_on)) for model in models]
        yield from search_in_workers(tasks, options.jobs, options.scheduler, quiet=options.as_json)
        return
    for model in models:
        with with_progress(model.name, quiet=options.as_json) as progress:
            searched = _search(model, options, progress)
        yield searched


def _search(model: Model, options: MultiExploreOptions, watch: Watch) -> _Searched:
    before_s = time.process_time()
    explored = Search(model, options.replica_class).run(_UNTIL[options.until], options.limit, watch)
    return explored, cost_since(before_s)


# The result.


def _passed_row(explored: Explored) -> Text:
    progress = explored.progress
    counts = f"{progress.distinct:>9,} states {progress.seconds:5.1f} s"
    return Text.assemble(f"  {explored.model.name:<10} {counts}  ", ("holds", STYLES["holds"]))


def _show(console: Console, explored: Explored) -> None:
    console.print()
    has_read = any(request.op == "get" for request in explored.model.requests)
    untested = {} if has_read else {"reads": Untested("a get")}
    shown = shown_verdicts(explored.verdicts, untested)
    violation = next((_VIOLATIONS[name] for name in explored.counterexamples), "")
    show_result(console, shown, ALWAYS | SOMETIMES, violation)
    paragraph(console, f"The bounds of {explored.model.name}: {explored.model.bounds}.")
    show_properties(console, shown, ALWAYS | SOMETIMES)
    explain_untested(console, explored.verdicts, untested)
    if others := [SOMETIMES[name] for name in explored.reached if name not in explored.verdicts]:
        paragraph(console, f"Also reached: {'; '.join(others)}.")
    progress = explored.progress
    paragraph(
        console,
        f"{progress.distinct:,} distinct states, {progress.generated:,} generated, depth "
        f"{progress.depth}, in {progress.seconds:.1f} s. The protocol code was called "
        f"{explored.call_count:,} times.",
    )
    if explored.ended is Ended.COMPLETE:
        paragraph(console, "Visited every state within the bounds; nothing beyond was checked.")
    else:
        paragraph(console, early_end_text(explored.ended, explored.why, progress))


def _as_json(explored: Explored, options: MultiExploreOptions) -> dict[str, Any]:
    model = explored.model
    progress = explored.progress
    return {
        "protocol": ProtocolName.MULTI.value,
        "model": model.name,
        "bounds": model.bounds,
        "ballots": model.ballots,
        "crashes": model.crashes,
        "variant": options.variant,
        "ended": str(explored.ended),
        "distinct": progress.distinct,
        "generated": progress.generated,
        "depth": progress.depth,
        "seconds": round(progress.seconds, 3),
        "core_calls": explored.call_count,
        "verdicts": explored.verdicts,
        "reached": list(explored.reached),
    }


# The counterexample.


def _report_counterexample(
    console: Console, explored: Explored, options: MultiExploreOptions
) -> dict[str, Any]:
    """Print, replay and save the shortest counterexample, if there is one."""
    if not explored.counterexamples:
        return {}
    first = next(iter(explored.counterexamples))
    name = options.until if options.until in explored.counterexamples else first
    moves, evidence = explored.counterexamples[name]
    script = Script(moves, explored.model, options.replica_class)
    console.print()
    paragraph(console, f"The shortest run that violates {name}:", "bold")
    for number, sentence in enumerate(script.sentences, start=1):
        hanging(console, f"{number:4}  ", sentence)
    paragraph(console, f"Violation: {'; '.join(evidence)}.", "red")
    console.print()
    report = {
        "first_broken": first,
        "played": name,
        "moves": script.sentences,
        "evidence": evidence,
    }
    if explored.model.limits != LIMITS:
        reason = "A scenario cannot shorten the epochs, as this model does."
        paragraph(console, f"The run is not replayed or saved. {reason}", "yellow")
        return report | {"confirmed": False, "not_played": reason}
    data = script.scenario(f"Shortest counterexample to {name}", options.variant)
    report |= _replay(console, f"{options.variant or 'counterexample'}-shortest", data)
    for label, key in ("Counterexample", "scenario"), ("Log", "folder"):
        if key in report:
            whole(console, f"{label}: {shlex.quote(LabPaths.shown(Path(str(report[key]))))}")
    return report


def _replay(console: Console, name: str, data: dict[str, Any]) -> dict[str, Any]:
    """Run a scenario in the simulator, save it, and print whether the log checker confirms it."""
    paths = LabPaths.from_environment()
    variant = data.get("variant")
    scenario = parse(name, data)
    implementation = implementation_of(variant, protocol=ProtocolName.MULTI)
    try:
        run = play(scenario, data["nodes"], _SEED, implementation)
    except Exception as error:
        # The simulator asserts the core's invariants, and a changed core can raise anything.
        path = paths.logs / f"{new_run_name(paths, name)}.yaml"
        path.parent.mkdir(parents=True, exist_ok=True)
        write_scenario(path, data)
        reason = f"{type(error).__name__}: {error}"
        text = f"The replay in the simulator crashes, so there is no log to check. {reason}"
        paragraph(console, text, "yellow")
        return {"scenario": str(path), "confirmed": False, "not_played": reason}
    violations = check_lines(run.events).violations
    if variant and violations:
        data = {**data, "breaks": violations[0].rule}
        data["steps"] = data.pop("steps")
    session = Session(paths, silent=True, seed=_SEED, simulate=play_sim)
    with interruptible(), contextlib.closing(session):
        result = session.run_and_print(plan_run(parse(name, data), WorldName.SIM, data["nodes"]))
    path = result.folder / f"{name}.yaml"
    write_scenario(path, data)
    if violations:
        paragraph(
            console, "The log checker confirms a violation in the simulator's replay:", "bold"
        )
        whole(console, result.verdict.breaches_text(1, width=console.width), "red")
    else:
        reason = (
            f"The replay stopped at {run.failure}."
            if run.failure
            else "A log shows a store only in checkpoints and replies, which may come later."
        )
        text = (
            f"Not confirmed: the log checker finds no violation in the simulator's replay. {reason}"
        )
        paragraph(console, text, "yellow")
    return {
        "scenario": str(path),
        "folder": str(result.folder),
        "confirmed": bool(violations),
        "verdict": result.verdict.verdict,
        "first_broken_in_log": result.first_broken,
    }
