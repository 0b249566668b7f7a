"""The ``explore`` command: runs the model checker and replays the shortest counterexample."""

import contextlib
import json
import shlex
import time
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, replace
from functools import partial
from typing import Any, Final

import click
from rich.console import Console
from rich.table import Table
from rich.text import Text

from orchestrator.console.narrator import make_console
from orchestrator.console.report import paragraph
from orchestrator.harness.session import Session
from orchestrator.harness.variants import parts_of
from orchestrator.scenarios.files import write_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import interruptible
from orchestrator.verification import parallel
from orchestrator.verification._explore_output import (
    STYLES,
    cost_since,
    early_end_text,
    exit_code,
    with_progress,
)
from orchestrator.verification.limits import STATE_LIMIT as LIMIT
from orchestrator.verification.parallel.base import go_on
from paxos import explorer
from paxos.events.rules import rule_label
from paxos.explorer import messages
from paxos.explorer.schedule import NotPlayable, scenario, told_move
from paxos.parts import accused_of as accused_by
from paxos.scenario import ScenarioError, parse
from paxos.variants import load

_BOUND_NAMES: Final = {
    "ballots": "ballots",
    "crashes": "crashes",
    "disk_faults": "disk faults",
}
MESSAGES: Final = "messages"
"""The name of the message-set model of ``Paxos.tla``, which has its own search."""


def accused_of(variant: str | None) -> explorer.Accused:
    """Return a variant as the protocol under test. Kept for compatibility; see ``paxos.parts``."""
    return accused_by(parts_of(variant))


@dataclass(frozen=True, slots=True)
class Search:
    """The options of one search, from the command line."""

    model: explorer.Model
    accused: explorer.Accused
    engine: str
    limit: int
    until: tuple[str, ...]
    as_json: bool


def run_explore(wish: Search) -> int:
    """Check a model, print the result, and replay the shortest counterexample.

    Returns:
        0 if all properties hold; 1 if a safety property is violated or a reachability property is
        never reached; 3 if the search ended early.
    """
    _print_subject(wish)
    with with_progress(quiet=wish.as_json) as progress:
        found = _search(wish, progress)
    return _report(wish, found, cost_since())


def _search(search: Search, watch: explorer.Watch) -> explorer.Explored:
    try:
        return explorer.explore(
            search.model,
            search.accused,
            engine=search.engine,
            until=search.until,
            limit=search.limit,
            watch=watch,
        )
    except (explorer.ModelError, explorer.NotReducible) as error:
        raise LabError(str(error)) from error


def _print_subject(search: Search) -> None:
    console = make_console(quiet=search.as_json)
    subject = f"the broken variant {search.accused.name}" if search.accused.name else "the protocol"
    paragraph(
        console, f"Checking every interleaving of {subject} with {search.model.bounds}.", "bold"
    )


def _report(search: Search, found: explorer.Explored, cost: dict[str, float]) -> int:
    console = make_console(quiet=search.as_json)
    _show(console, found)
    replay = _play_counterexample(console, found, search)
    if search.as_json:
        click.echo(json.dumps(_as_json(found, search) | cost | replay))
    return exit_code(found.verdicts)


def run_messages(acceptors: int, values: int, ballots: int, *, as_json: bool) -> int:
    """Check the message-set model, and return the exit code."""
    with with_progress(quiet=as_json) as progress:
        found = messages.explore_messages(acceptors, values, ballots, watch=progress)
    return _report_messages(found, as_json=as_json)


def _report_messages(found: messages.Explored, *, as_json: bool) -> int:
    console = make_console(quiet=as_json)
    if as_json:
        names = "acceptors", "values", "ballots", "distinct", "generated", "depth", "complete"
        report = {name: getattr(found, name) for name in names}
        click.echo(json.dumps({"model": MESSAGES, **report, "verdicts": found.verdicts}))
    paragraph(
        console,
        f"{found.distinct:,} distinct states, {found.generated:,} generated, "
        f"depth {found.depth}" + ("." if found.complete else "; the search was stopped."),
        "bold",
    )
    for name, verdict in found.verdicts.items():
        console.print(f"  {rule_label(name):<26} {verdict}")
    verdicts = set(found.verdicts.values())
    if verdicts & {"violated", "never"}:
        return 1
    return 0 if found.complete else 3


# The result.


def _show(console: Console, found: explorer.Explored) -> None:
    progress = found.progress
    table = Table(box=None, show_header=False, pad_edge=False)
    for name, verdict in found.verdicts.items():
        trace = found.traces.get(name)
        steps = "" if trace is None else f"after {len(trace)} steps"
        table.add_row(f"  {name}", explorer.TITLES[name], Text(verdict, STYLES[verdict]), steps)
    console.print(table)
    rate = progress.distinct / progress.seconds if progress.seconds else 0
    paragraph(
        console,
        f"{progress.distinct:,} distinct states, {progress.generated:,} generated, depth "
        f"{progress.depth}, in {progress.seconds:.1f} s ({rate:,.0f} states/s). The protocol "
        f"core was called {found.call_count:,} times.",
    )
    paragraph(console, _how_it_ended(found))


def _how_it_ended(found: explorer.Explored) -> str:
    if found.ended is not explorer.Ended.COMPLETE:
        return early_end_text(found.ended, found.why, found.progress)
    names = [_BOUND_NAMES[name] for name in found.met_bounds]
    met = " and ".join([", ".join(names[:-1]), names[-1]] if names[1:] else names)
    beyond = f" The bound on {met} was reached; nothing beyond it was checked."
    return f"Visited every state within the bounds.{beyond if met else ''}"


def _as_json(found: explorer.Explored, search: Search) -> dict[str, Any]:
    model, progress = found.model, found.progress
    return {
        "model": model.name,
        "nodes": model.nodes,
        "proposing": model.proposing,
        "values": model.values,
        "ballots": model.ballots,
        "crashes": model.crashes,
        "disk_faults": model.disk_faults,
        "recovered": model.recovered,
        "whole_steps": model.whole_steps,
        "reduced": model.reduced,
        "variant": search.accused.name or None,
        "ended": str(found.ended),
        "met_bounds": list(found.met_bounds),
        "distinct": progress.distinct,
        "generated": progress.generated,
        "depth": progress.depth,
        "seconds": round(progress.seconds, 3),
        "core_calls": found.call_count,
        "verdicts": found.verdicts,
        "steps": {name: len(trace) for name, trace in found.traces.items()},
    }


# The counterexample.


def _play_counterexample(
    console: Console, found: explorer.Explored, search: Search
) -> dict[str, Any]:
    """Replay the shortest counterexample in the simulator.

    The counterexample is for the first violated property. With ``--until agreement``, it is for
    the violation of agreement, if one was found.
    """
    first = found.first_broken
    if first is None:
        return {}
    name = search.until[0] if len(search.until) == 1 and search.until[0] in found.traces else first
    title = f"Shortest counterexample to {rule_label(name)}"
    if search.accused.name:
        title += f" with {search.accused.name}"
    report: dict[str, Any] = {"first_broken": first, "played": name}
    try:
        data = scenario(found.traces[name], found.model, search.accused, title=title, breaks=first)
        ending = "shortest" if name == first else name
        story = parse(f"{search.accused.name or 'counterexample'}-{ending}", data)
    except (NotPlayable, ScenarioError) as error:
        paragraph(console, f"The counterexample cannot be replayed ({error}). Its steps are:")
        moves = [told_move(move) for move in found.traces[name]]
        for number, move in enumerate(moves, start=1):
            paragraph(console, f"{number:3} {move}")
        return report | {"not_played": str(error), "moves": moves}
    session = Session(Places.from_environment(), 2, silent=search.as_json, in_full=True, seed=1)
    with interruptible(), contextlib.closing(session):
        session.play(story, "sim", found.model.nodes)
    result = session.results[-1]
    path = result.folder / f"{story.name}.yaml"
    write_scenario(path, data)
    if name not in {violation.rule for violation in result.verdict.violations}:
        paragraph(
            console,
            f"The log checker found no violation of {rule_label(name)} in the replay. It "
            "disagrees with the model checker, which is a bug in Paxos Lab.",
            "bold red",
        )
    console.print(f"Counterexample: {shlex.quote(Places.shown(path))}", soft_wrap=True)
    console.print(f"Log: {shlex.quote(Places.shown(result.folder))}", soft_wrap=True)
    return report | {
        "scenario": str(path),
        "folder": str(result.folder),
        "verdict": result.verdict.verdict,
        "first_broken_in_log": result.first_broken,
    }


# The command.


_UNTIL: Final = {"nothing": (), "broken": explorer.ALWAYS, "agreement": ("agreement",)}


@dataclass(frozen=True, slots=True)
class _Job:
    """The work for one model.

    Attributes:
        run: searches in this process with progress, prints the result, and returns the exit code.
        task: searches without printing, and can be sent to a worker process.
        report: prints the task's result and returns the exit code.
    """

    run: Callable[[], int]
    task: Callable[[], Any]
    report: Callable[[Any], int]


def explore_asked(
    model: str | Sequence[str] | None,
    *others: Any,
    jobs: int | None = None,
    scheduler: str | None = None,
    **options: Any,
) -> int:
    """Check the models given on the command line, and return the worst exit code.

    Raises:
        LabError: the options conflict, or name an unknown model or variant.
    """
    names: Sequence[str | None] = [model] if isinstance(model, str) else model or [None]
    asked = [_job(name, *others, **options) for name in names]
    if len(asked) == 1 and scheduler is None:
        return asked[0].run()
    codes = []
    tasks = [one.task for one in asked]
    with contextlib.closing(parallel.results(tasks, jobs or 1, scheduler)) as results:
        for name, one, found in zip(names, asked, results, strict=True):
            if len(names) > 1:
                make_console(quiet=options["as_json"]).rule(str(name), align="left")
            codes.append(one.report(found))
    return 1 if 1 in codes else max(codes)


def _search_anywhere(
    search_for: Callable[..., Search], variant: str | None
) -> tuple[explorer.Explored, dict[str, float]]:
    """Run a search in any process. The variant is passed by name: roles cannot be pickled."""
    before_s = time.process_time()
    found = _search(search_for(accused=accused_by(parts_of(variant))), go_on)
    return found, cost_since(before_s)


def _report_searched(search: Search, searched: tuple[explorer.Explored, dict[str, float]]) -> int:
    _print_subject(search)
    return _report(search, *searched)


def _job(
    model: str | None,
    acceptors: int | None,
    variant: str | None,
    engine: str | None,
    limit: int | None,
    until: str | None,
    *,
    whole_steps: bool,
    reduced: bool,
    as_json: bool,
    **bounds: int | None,
) -> _Job:
    given = {name: value for name, value in bounds.items() if value is not None}
    if model == MESSAGES:
        others: dict[str, object] = {
            "variant": variant,
            "engine": engine,
            "limit": limit,
            "until": until,
            "whole_steps": whole_steps or None,
            "reduce": reduced or None,
        }
        _reject_node_options({**given, **others})
        return _messages_job(acceptors, given, as_json=as_json)
    if acceptors is not None:
        raise LabError("--acceptors applies only to the model `messages`; use --nodes instead")
    accused = accused_by(parts_of(variant))
    try:
        chosen = _select_model(model, variant if not given else None)
        # A named model loses its name when an option changes it.
        name = "" if given or reduced or whole_steps else chosen.name
        chosen = replace(chosen, name=name, **given)  # type: ignore[arg-type]
        chosen = replace(
            chosen,
            whole_steps=whole_steps or reduced or chosen.whole_steps,
            reduced=reduced or chosen.reduced,
        )
    except explorer.ModelError as error:
        raise LabError(str(error)) from error
    search_for = partial(
        Search,
        model=chosen,
        engine=engine or "",
        limit=LIMIT if limit is None else limit,
        until=_UNTIL[until or "broken"],
        as_json=as_json,
    )
    search, task = search_for(accused=accused), partial(_search_anywhere, search_for, variant)
    return _Job(partial(run_explore, search), task, partial(_report_searched, search))


def _select_model(model: str | None, variant: str | None) -> explorer.Model:
    """Return the named model, else the smallest one that exposes the variant, else the default."""
    if model is not None:
        if model not in explorer.MODELS:
            raise LabError(
                f"unknown model {model!r}; use one of: {', '.join((*explorer.MODELS, MESSAGES))}"
            )
        return explorer.MODELS[model]
    if variant is None:
        return explorer.MODELS["crash"]
    size = load(variant).exposed_by
    if size is None:
        raise LabError(
            f"exposing {variant} needs a node model that is too large to check; run `paxos-lab "
            f"variant {variant}` or `paxos-lab fuzz --variant {variant}`, or give your own bounds"
        )
    return explorer.Model(**asdict(size), whole_steps=True)


def _reject_node_options(given: dict[str, object]) -> None:
    wrong = [
        f"--{name.replace('_', '-')}"
        for name, value in given.items()
        if value is not None and name not in {"values", "ballots"}
    ]
    if wrong:
        raise LabError(
            "the model `messages` takes --acceptors, --values and --ballots, "
            f"not {', '.join(wrong)}"
        )


def _messages_job(acceptors: int | None, given: dict[str, int], *, as_json: bool) -> _Job:
    chosen = {"acceptors": 3 if acceptors is None else acceptors, "values": 2, "ballots": 2} | given
    most = {"acceptors": messages.MOST_ACCEPTORS, "values": len(explorer.VALUES), "ballots": 7}
    for name, value in chosen.items():
        if not 1 <= value <= most[name]:
            raise LabError(f"{name} must be from 1 to {most[name]}, not {value}")
    size = chosen["acceptors"], chosen["values"], chosen["ballots"]
    return _Job(
        partial(run_messages, *size, as_json=as_json),
        partial(messages.explore_messages, *size, watch=go_on),
        partial(_report_messages, as_json=as_json),
    )
