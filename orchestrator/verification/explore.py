"""The ``explore`` command: runs the model checker and replays the shortest counterexample.

A model sets the bounds of a search, such as the numbers of nodes, ballots and crashes. The core is
the protocol code that the search calls. A message is dead if its delivery, now or later, changes
nothing that matters. A reduced search drops such messages, and so visits fewer states.
"""

import contextlib
import json
import shlex
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import Any, Final

import click
from rich.console import Console

from orchestrator.console.console import make_console
from orchestrator.console.layout import paragraph
from orchestrator.console.rule_words import (
    demand_text,
    pages_sentence,
    violation_sentence,
)
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.writing import write_scenario
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import interruptible
from orchestrator.verification.explore_output import (
    GUIDE,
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
from orchestrator.verification.limits import STATE_LIMIT as LIMIT
from orchestrator.verification.parallel.base import go_on
from orchestrator.verification.simulation import play_sim
from paxos import explorer
from paxos.events.rules import rule_label
from paxos.events.subject import BUILT_IN, SPECIFICATION, subject_of, subject_sentence
from paxos.explorer import messages
from paxos.explorer.counterexample import NotPlayable, describe_move, scenario
from paxos.explorer.coverage import untested
from paxos.protocols import ProtocolName
from paxos.quorums import overlap_warning
from paxos.scenario import ScenarioError, parse
from paxos.variant_lookup import protocol_under_test
from paxos.variants import load
from paxos.worlds import WorldName

_BOUND_NAMES: Final = {
    "ballots": "ballots",
    "crashes": "crashes",
    "disk_faults": "disk faults",
}
MESSAGES: Final = "messages"
"""The name of the message-set model of ``Paxos.tla``, which has its own search."""
_DEFAULT_MODELS: Final = ("disk", "textbook", "restart")
"""``restart`` is last, because a counterexample with two nodes cannot be replayed."""
_DEMANDS: Final = explorer.TITLES | {name: demand_text(name) for name in explorer.ALWAYS}
_NODE_MODEL_WORDS: Final = {"violated": "broken", "not found": "unknown", "reached": "seen"}
"""The verdicts of the message-set model, in the words of all other models."""
_PAGES: Final = pages_sentence(ProtocolName.SINGLE, GUIDE)
_MAX_UNREDUCED_STATES: Final = 5_000_000
"""The most states to search without the reduction. The whole of such a model would be too large."""


@dataclass(frozen=True, slots=True)
class Search:
    """The options of one search, from the command line.

    Attributes:
        falls_back: whether to search without dropping dead messages if that reduction does not
            apply. Otherwise that is an error.
    """

    model: explorer.Model
    under_test: explorer.ProtocolUnderTest
    engine: str
    limit: int
    until: tuple[str, ...]
    as_json: bool
    falls_back: bool = field(default=False, kw_only=True)


def run_explore(search: Search) -> int:
    """Check a model, print the result, and replay the shortest counterexample.

    Returns:
        0 if all properties hold; 1 if a safety property is violated or a reachability property is
        never reached; 3 if the search ended early.
    """
    _print_subject(search)
    with with_progress(quiet=search.as_json) as progress:
        explored = _search(search, progress)
    return _report(search, explored, cost_since())


def _search(search: Search, watch: explorer.Watch) -> explorer.Explored:
    try:
        return explorer.explore(
            search.model,
            search.under_test,
            engine=search.engine,
            until=search.until,
            limit=search.limit,
            watch=watch,
        )
    except (explorer.ModelError, explorer.NotReducible) as error:
        if not (search.falls_back and isinstance(error, explorer.NotReducible)):
            raise LabError(str(error)) from error
    model = replace(search.model, reduced=False, name="")
    explored = _search(
        replace(search, model=model, limit=min(search.limit, _MAX_UNREDUCED_STATES)), watch
    )
    if explored.ended is not explorer.Ended.LIMIT:
        return explored
    reason = (
        "a message that the reduction drops has an effect in this core, and the model is too large "
        "without the reduction, so it is not checked"
    )
    return replace(explored, ended=explorer.Ended.TOO_LARGE, why=reason)


def _run_default() -> int:
    """Check the default models up to the first violation, and return the worst exit code."""
    console = make_console()
    under_test = protocol_under_test(implementation_of(None))
    count = len(_DEFAULT_MODELS)
    paragraph(console, f"Checking every interleaving of {BUILT_IN} in {count} models.", "bold")
    passed = {}
    undecided = []
    for name in _DEFAULT_MODELS:
        model = explorer.MODELS[name]
        search = Search(
            model, under_test, "", LIMIT, explorer.ALWAYS, as_json=False, falls_back=True
        )
        with with_progress(name, quiet=False) as progress:
            explored = _search(search, progress)
        if not exit_code(explored.verdicts):
            passed[name] = f"{explored.distinct:,} states in {explored.progress.seconds:.1f} s"
            continue
        paragraph(console, f"In the model {name}, with {model.bounds}:")
        code = _report(search, explored, {})
        if code == 1 or explored.ended is explorer.Ended.STOPPED:
            _show_passed(console, passed)
            return code
        undecided.append(name)
    if undecided:
        _show_passed(console, passed)
        paragraph(console, f"Not checked: {', '.join(undecided)}.", "bold yellow")
        return 3
    paragraph(
        console,
        "Safety held in every run within the bounds: at most one value is chosen, only a proposed "
        "value is chosen, and no node learns any other.",
        "bold green",
    )
    paragraph(console, subject_sentence(BUILT_IN))
    _show_passed(console, passed)
    console.print()
    paragraph(console, "Reached: a value is chosen, every node learns it, two proposers compete.")
    paragraph(
        console,
        "Not tested: a proposer's choice between two different reported proposals, which takes "
        "three ballots. To test it, run `paxos-lab fuzz`.",
    )
    paragraph(console, f"For the rest of this report, see {GUIDE}.")
    return 0


def _show_passed(console: Console, counts_by_model: Mapping[str, str]) -> None:
    if counts_by_model:
        console.print()
    for name, counts in counts_by_model.items():
        hanging(console, f"  {name:<10}", explorer.MODELS[name].bounds)
        hanging(console, " " * 12, f"{counts}: no violation")


def _print_subject(search: Search) -> None:
    console = make_console(quiet=search.as_json)
    subject = subject_of(search.under_test.name)
    paragraph(
        console, f"Checking every interleaving of {subject} with {search.model.bounds}.", "bold"
    )
    if warning := overlap_warning(search.model.quorums, search.model.nodes):
        paragraph(make_console(stderr=search.as_json), warning, "yellow")


def _report(search: Search, explored: explorer.Explored, cost: dict[str, float]) -> int:
    console = make_console(quiet=search.as_json)
    _show(console, explored, subject_of(search.under_test.name))
    replay = _play_counterexample(console, explored, search)
    if search.as_json:
        click.echo(json.dumps(_as_json(explored, search) | cost | replay))
    return exit_code(explored.verdicts)


def run_messages(acceptors: int, values: int, ballots: int, *, as_json: bool) -> int:
    """Check the message-set model, and return the exit code."""
    with with_progress(quiet=as_json) as progress:
        explored = messages.explore_messages(acceptors, values, ballots, watch=progress)
    return _report_messages(explored, as_json=as_json)


def _report_messages(explored: messages.Explored, *, as_json: bool) -> int:
    console = make_console(quiet=as_json)
    if as_json:
        names = "acceptors", "values", "ballots", "distinct", "generated", "depth", "complete"
        report = {name: getattr(explored, name) for name in names}
        click.echo(json.dumps({"model": MESSAGES, **report, "verdicts": explored.verdicts}))
    # In this model, every ballot has its own proposer, and no rule is about crashes.
    untested_rules = untested(explorer.Model(2, 2, explored.values, explored.ballots))
    if explored.values > 1:
        # A single ballot may send an Accept for either value.
        untested_rules.pop("R3", None)
    shown = {
        "chosen" if name == messages.CHOSEN else name: _NODE_MODEL_WORDS.get(verdict, verdict)
        for name, verdict in shown_verdicts(explored.verdicts, untested_rules).items()
    }
    violated = [name for name, verdict in shown.items() if verdict == "broken"]
    show_result(console, shown, _DEMANDS, violation_sentence(violated) if violated else "")
    paragraph(console, subject_sentence(SPECIFICATION))
    show_properties(console, shown, _DEMANDS)
    explain_untested(console, explored.verdicts, untested_rules)
    paragraph(
        console,
        f"{explored.distinct:,} distinct states, {explored.generated:,} generated, "
        f"depth {explored.depth}" + ("." if explored.complete else "; the search was stopped."),
    )
    paragraph(console, _PAGES)
    verdicts = set(explored.verdicts.values())
    if verdicts & {"violated", "never"}:
        return 1
    return 0 if explored.complete else 3


# The result.


def _show(console: Console, explored: explorer.Explored, subject: str) -> None:
    progress = explored.progress
    shown = shown_verdicts(explored.verdicts, untested(explored.model))
    demands = dict(_DEMANDS)
    violated = [name for name, verdict in shown.items() if verdict == "broken"]
    violated.sort(key=lambda name: len(explored.traces[name]))
    show_result(console, shown, demands, violation_sentence(violated) if violated else "")
    paragraph(console, subject_sentence(subject))
    for name, trace in explored.traces.items():
        demands[name] += f"{': broken' if name in violated else ','} after {len(trace)} steps"
    show_properties(console, shown, demands)
    explain_untested(console, explored.verdicts, untested(explored.model))
    rate = progress.distinct / progress.seconds if progress.seconds else 0
    paragraph(
        console,
        f"{progress.distinct:,} distinct states, {progress.generated:,} generated, depth "
        f"{progress.depth}, in {progress.seconds:.1f} s ({rate:,.0f} states/s). The protocol "
        f"code was called {explored.call_count:,} times.",
    )
    paragraph(console, _how_it_ended(explored))
    paragraph(console, _PAGES)


def _how_it_ended(explored: explorer.Explored) -> str:
    if explored.ended is not explorer.Ended.COMPLETE:
        return early_end_text(explored.ended, explored.why, explored.progress)
    names = [_BOUND_NAMES[name] for name in explored.met_bounds]
    reached_bounds = " and ".join([", ".join(names[:-1]), names[-1]] if names[1:] else names)
    bounds_note = f" The bound on {reached_bounds} was reached; nothing beyond it was checked."
    return f"Visited every state within the bounds.{bounds_note if reached_bounds else ''}"


def _as_json(explored: explorer.Explored, search: Search) -> dict[str, Any]:
    model = explored.model
    progress = explored.progress
    return {
        "model": model.name,
        "nodes": model.nodes,
        "proposing": model.proposing,
        "values": model.values,
        "ballots": model.ballots,
        "crashes": model.crashes,
        "disk_faults": model.disk_faults,
        "recovered": model.recovered,
        "quorums": model.quorums,
        "whole_steps": model.whole_steps,
        "reduced": model.reduced,
        "variant": search.under_test.name or None,
        "ended": str(explored.ended),
        "met_bounds": list(explored.met_bounds),
        "distinct": progress.distinct,
        "generated": progress.generated,
        "depth": progress.depth,
        "seconds": round(progress.seconds, 3),
        "core_calls": explored.call_count,
        "verdicts": explored.verdicts,
        "untested": {name: gap._asdict() for name, gap in untested(model).items()},
        "steps": {name: len(trace) for name, trace in explored.traces.items()},
    }


# The counterexample.


def _play_counterexample(
    console: Console, explored: explorer.Explored, search: Search
) -> dict[str, Any]:
    """Replay the shortest counterexample in the simulator.

    The counterexample is for the first violated property. With ``--until agreement``, it is for
    the violation of agreement, if one was found.
    """
    first_violated = explored.first_broken
    if first_violated is None:
        return {}
    name = (
        search.until[0]
        if len(search.until) == 1 and search.until[0] in explored.traces
        else first_violated
    )
    title = f"Shortest counterexample to {rule_label(name)}"
    if search.under_test.name:
        title += f" with {search.under_test.name}"
    report: dict[str, Any] = {"first_broken": first_violated, "played": name}
    # A scenario can expect a violation only of a variant or of quorums that need not overlap. Any
    # other violation comes from an edited core, and the scenario must pass once that is fixed.
    is_expected = search.under_test.name or (
        first_violated == "agreement"
        and overlap_warning(explored.model.quorums, explored.model.nodes)
    )
    expected_rule = first_violated if is_expected else None
    try:
        data = scenario(
            explored.traces[name],
            explored.model,
            search.under_test,
            title=title,
            breaks=expected_rule,
        )
        name_suffix = "shortest" if name == first_violated else name
        replay_scenario = parse(f"{search.under_test.name or 'counterexample'}-{name_suffix}", data)
    except (NotPlayable, ScenarioError) as error:
        paragraph(console, f"The counterexample cannot be replayed ({error}). Its steps are:")
        moves = [describe_move(move) for move in explored.traces[name]]
        for number, move in enumerate(moves, start=1):
            paragraph(console, f"{number:3} {move}")
        return report | {"not_played": str(error), "moves": moves}
    session = Session(
        LabPaths.from_environment(),
        2,
        silent=search.as_json,
        in_full=True,
        seed=1,
        simulate=play_sim,
    )
    with interruptible(), contextlib.closing(session):
        session.run_and_print(plan_run(replay_scenario, WorldName.SIM, explored.model.nodes))
    result = session.results[-1]
    path = result.folder / f"{replay_scenario.name}.yaml"
    write_scenario(path, data)
    if name not in {violation.rule for violation in result.verdict.violations}:
        paragraph(
            console,
            f"The log checker found no violation of {rule_label(name)} in the replay. It "
            "disagrees with the model checker, which is a bug in Paxos Lab.",
            "bold red",
        )
    console.print(f"Counterexample: {shlex.quote(LabPaths.shown(path))}", soft_wrap=True)
    console.print(f"Log: {shlex.quote(LabPaths.shown(result.folder))}", soft_wrap=True)
    return report | {
        "scenario": str(path),
        "folder": str(result.folder),
        "verdict": result.verdict.verdict,
        "first_broken_in_log": result.first_broken,
    }


# The command.


_UNTIL: Final = {"nothing": (), "broken": explorer.ALWAYS, "agreement": ("agreement",)}


@dataclass(frozen=True, slots=True)
class _ModelCheck:
    """The work for one model.

    Attributes:
        run: searches in this process with progress, prints the result, and returns the exit code.
        task: searches without printing, and can be sent to a worker process.
        report: prints the task's result and returns the exit code.
    """

    run: Callable[[], int]
    task: Callable[[], Any]
    report: Callable[[Any], int]


def run_explore_command(
    model: str | Sequence[str] | None,
    *positional_options: Any,
    jobs: int | None = None,
    scheduler: str | None = None,
    **options: Any,
) -> int:
    """Check the models given on the command line, and return the worst exit code.

    Raises:
        LabError: the options conflict, or name an unknown model or variant.
    """
    option_values = (*positional_options, jobs, scheduler, *options.values())
    if not model and all(value is None or value is False for value in option_values):
        return _run_default()
    names: Sequence[str | None] = [model] if isinstance(model, str) else model or [None]
    checks = [_model_check(name, *positional_options, **options) for name in names]
    if len(checks) == 1 and scheduler is None:
        return checks[0].run()
    codes = []
    quiet = options["as_json"]
    searches = [
        (name or "the model", check.task) for name, check in zip(names, checks, strict=True)
    ]
    results = search_in_workers(searches, jobs or 1, scheduler, quiet=quiet)
    with contextlib.closing(results):
        for name, check, result in zip(names, checks, results, strict=True):
            if len(names) > 1:
                make_console(quiet=quiet).rule(str(name), align="left")
            codes.append(check.report(result))
    return 1 if 1 in codes else max(codes)


def _search_task(
    make_search: Callable[..., Search], variant: str | None
) -> tuple[explorer.Explored, dict[str, float]]:
    """Run a search in any process. The variant is passed by name: roles cannot be pickled."""
    before_s = time.process_time()
    explored = _search(
        make_search(under_test=protocol_under_test(implementation_of(variant))), go_on
    )
    return explored, cost_since(before_s)


def _report_task_result(
    search: Search, searched: tuple[explorer.Explored, dict[str, float]]
) -> int:
    _print_subject(search)
    return _report(search, *searched)


def _model_check(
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
    quorums: tuple[int, int] | None = None,
    **bounds: int | None,
) -> _ModelCheck:
    overrides = {name: value for name, value in bounds.items() if value is not None}
    if model == MESSAGES:
        node_options: dict[str, object] = {
            "variant": variant,
            "engine": engine,
            "limit": limit,
            "until": until,
            "whole_steps": whole_steps or None,
            "reduce": reduced or None,
            "quorums": quorums,
        }
        _reject_node_options({**overrides, **node_options})
        return _messages_check(acceptors, overrides, as_json=as_json)
    if acceptors is not None:
        raise LabError("--acceptors applies only to the model `messages`; use --nodes instead")
    if quorums and variant:
        raise LabError("a broken variant runs only with majorities; remove --quorums or --variant")
    under_test = protocol_under_test(implementation_of(variant))
    if quorums and model is None:
        model = "textbook"
        if 1 in {overrides.get("nodes"), overrides.get("proposing")}:
            # A single proposer gets a second value only after a crash.
            overrides = {"proposing": 1, "crashes": 1} | overrides
    try:
        selected_model = _select_model(model, variant if not overrides else None)
        # A named model loses its name when an option changes it.
        name = "" if overrides or reduced or whole_steps or quorums else selected_model.name
        selected_model = replace(selected_model, name=name, quorums=quorums, **overrides)  # type: ignore[arg-type]
        selected_model = replace(
            selected_model,
            whole_steps=whole_steps or reduced or selected_model.whole_steps,
            reduced=reduced or selected_model.reduced,
        )
    except explorer.ModelError as error:
        raise LabError(str(error)) from error
    make_search = partial(
        Search,
        model=selected_model,
        engine=engine or "",
        limit=LIMIT if limit is None else limit,
        until=_UNTIL[until or "broken"],
        as_json=as_json,
        falls_back=quorums is not None,
    )
    search = make_search(under_test=under_test)
    task = partial(_search_task, make_search, variant)
    return _ModelCheck(partial(run_explore, search), task, partial(_report_task_result, search))


def _select_model(model: str | None, variant: str | None) -> explorer.Model:
    """Return the named model, else the smallest one that exposes the variant, else ``crash``."""
    if model is not None:
        if model not in explorer.MODELS:
            raise LabError(
                f"unknown model {model!r}; use one of: {', '.join((*explorer.MODELS, MESSAGES))}"
            )
        return explorer.MODELS[model]
    if variant is None:
        return explorer.MODELS["crash"]
    size = load(variant).counterexample_bounds
    if size is None:
        raise LabError(
            f"exposing {variant} needs a node model that is too large to check; run `paxos-lab "
            f"variant {variant}` or `paxos-lab fuzz --variant {variant}`, or give your own bounds"
        )
    return explorer.Model(**asdict(size), whole_steps=True)


def _reject_node_options(options: dict[str, object]) -> None:
    rejected_flags = [
        f"--{name.replace('_', '-')}"
        for name, value in options.items()
        if value is not None and name not in {"values", "ballots"}
    ]
    if rejected_flags:
        raise LabError(
            "the model `messages` takes --acceptors, --values and --ballots, "
            f"not {', '.join(rejected_flags)}"
        )


def _messages_check(
    acceptors: int | None, overrides: dict[str, int], *, as_json: bool
) -> _ModelCheck:
    bounds = {
        "acceptors": 3 if acceptors is None else acceptors,
        "values": 2,
        "ballots": 2,
    } | overrides
    maximums = {"acceptors": messages.MAX_ACCEPTORS, "values": len(explorer.VALUES), "ballots": 7}
    for name, value in bounds.items():
        if not 1 <= value <= maximums[name]:
            raise LabError(f"{name} must be from 1 to {maximums[name]}, not {value}")
    size = bounds["acceptors"], bounds["values"], bounds["ballots"]
    return _ModelCheck(
        partial(run_messages, *size, as_json=as_json),
        partial(messages.explore_messages, *size, watch=go_on),
        partial(_report_messages, as_json=as_json),
    )
