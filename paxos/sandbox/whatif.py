"""The sandbox's what-if request: can safety still be violated after a given event of a run?

:mod:`paxos.whatif` answers that with the model checker. If it finds a counterexample, this module
adds a *branch*: a recipe that repeats the run up to the event and then takes the counterexample's
steps, so that the user can watch the violation.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker import merge
from paxos.events import Event, event_id_of
from paxos.sandbox.counterexample import (
    Branch,
    Counterexample,
    NoBranch,
    RecipePrefix,
    branch_after_prefix,
    branch_from_start,
)
from paxos.sandbox.logs import read_events, table_of
from paxos.sandbox.own_implementation import implementation_named
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import SandboxError, Stories, quoted, read_recipe, rewound
from paxos.sandbox.running import commanded, played
from paxos.sandbox.stories import bundled_stories
from paxos.variant_lookup import protocol_under_test
from paxos.variants import UnknownVariant
from paxos.whatif import DEFAULT_BALLOTS, MAX_BOUNDS, WhatIfError, variant_of
from paxos.whatif import whatif as explore_from
from paxos.whatif.bounds import ALREADY, WRONG

_MAX_STATE_COUNT: Final = 500_000

STEP_FINISHES: Final = "the step in progress finishes"
NO_LONGER_REACHABLE: Final = (
    "the step in progress at this event finishes before manual delivery can start, and then the "
    "violation is no longer reachable. Explore from a slightly earlier or later event"
)
VIOLATED_BEFORE_MANUAL: Final = (
    "the step in progress at this event violates a rule before manual delivery can start. "
    "Look at the events that follow it"
)


@dataclass(frozen=True, slots=True)
class _OpenedLog:
    """A run of which only the log is known.

    Attributes:
        description: the content of its ``run.json``, if the user has opened that too.
    """

    events: Sequence[Event]
    description: Mapping[str, Any] | None


@dataclass(frozen=True, slots=True)
class _SimulatedRun:
    """A run that the sandbox has simulated from a recipe, which is kept as plain data."""

    recipe: Mapping[str, Any]
    play: Play

    @classmethod
    def of(cls, recipe: Mapping[str, Any], stories: Stories) -> _SimulatedRun:
        """Validate and run a recipe."""
        return cls(recipe, played(read_recipe(recipe, stories)))

    @property
    def events(self) -> Sequence[Event]:
        """The run's log."""
        return self.play.events

    @property
    def description(self) -> Mapping[str, Any]:
        """The content of the run's ``run.json``."""
        return table_of(self.play)

    def prefix_until(self, event_id: str) -> RecipePrefix:
        """Return the recipe that repeats this run up to an event, and then delivers manually."""
        merged = merge(self.events)
        position = [event_id_of(event) for event in merged].index(event_id)
        # The last events only close the log, so a run that continues does not have them.
        event_count = min(position + 1, len(merged) - self.play.closing)
        command_positions = commanded(self.play, merged)
        is_manual = self.play.recipe.manual
        recipe = rewound(self.recipe, command_positions, event_count, is_manual=is_manual)
        return RecipePrefix(recipe, event_count)


@dataclass(frozen=True, slots=True)
class _Search:
    """The options of :func:`paxos.whatif.whatif`, which chooses those that are not given."""

    ballots: int
    crashes: int | None
    disk_faults: int | None
    limit: int | None
    instance: str | int | None

    def explore(self, run: _OpenedLog | _SimulatedRun, at: str | int) -> dict[str, Any]:
        """Run the model checker from an event, and return its JSON result."""
        description = run.description
        try:
            implementation = implementation_named(variant_of(run.events, description))
            return explore_from(
                run.events,
                at,
                run=description,
                under_test=protocol_under_test(implementation),
                ballots=self.ballots,
                crashes=self.crashes,
                disk_faults=self.disk_faults,
                limit=self.limit,
                instance=self.instance,
            )
        except (UnknownVariant, WhatIfError) as error:
            raise SandboxError(str(error)) from error


@dataclass(frozen=True, slots=True)
class _LaterBranch:
    """A branch for another counterexample, which starts when the step in progress has finished."""

    branch: Branch
    counterexample: Counterexample


def whatif(request: Mapping[str, Any], stories: Stories | None = None) -> dict[str, Any]:
    """Run the model checker from an event of a run.

    Args:
        request: either ``recipe``, or ``jsonl`` with an optional ``run`` (the content of its
            ``run.json``). ``at`` is an event ID or number. ``instance``, ``ballots``,
            ``crashes``, ``disk_faults`` and ``limit`` are optional.

    Returns:
        The result of ``paxos.whatif.whatif``. If a violation is reachable, ``branch.recipe`` is a
        verified recipe that reproduces the violation, and ``branch.after`` is the number of initial
        events that the new run shares with the original. If there is no such recipe, ``branch`` is
        null and ``no_branch`` says why.

    Raises:
        SandboxError: the request is invalid, or the run cannot be explored.
    """
    stories = bundled_stories() if stories is None else stories
    run = _read_run(request, stories)
    search = _read_search(request)
    result = search.explore(run, _read_starting_event(request))
    if result["verdict"] != WRONG:
        return result
    return result | _as_json(_find_branch(Counterexample.of(result), run, search, stories))


def _find_branch(
    counterexample: Counterexample,
    run: _OpenedLog | _SimulatedRun,
    search: _Search,
    stories: Stories,
) -> Branch | _LaterBranch | NoBranch:
    """Convert a counterexample to a verified recipe, or explain why that is not possible."""
    if isinstance(run, _OpenedLog):
        return branch_from_start(counterexample, stories)
    prefix = run.prefix_until(counterexample.starting_event)
    branch = branch_after_prefix(counterexample, prefix, stories)
    if isinstance(branch, Branch) or counterexample.why_no_steps is not None:
        return branch
    # The steps did not reproduce the violation. The starting event may be in the middle of a
    # node's step, and manual delivery can start only after that step.
    return _search_again_after(prefix, search, stories)


def _search_again_after(
    prefix: RecipePrefix, search: _Search, stories: Stories
) -> _LaterBranch | NoBranch:
    """Search from the state in which manual delivery really starts."""
    result = search.explore(_SimulatedRun.of(prefix.recipe, stories), "end")
    if result["verdict"] == ALREADY:
        return NoBranch(VIOLATED_BEFORE_MANUAL)
    if result["verdict"] != WRONG:
        return NoBranch(NO_LONGER_REACHABLE)
    counterexample = Counterexample.of(result)
    branch = branch_after_prefix(counterexample, prefix, stories)
    return _LaterBranch(branch, counterexample) if isinstance(branch, Branch) else branch


def _as_json(outcome: Branch | _LaterBranch | NoBranch) -> dict[str, Any]:
    """Return the fields to add to the model checker's result, or to replace in it."""
    match outcome:
        case NoBranch(reason):
            return {"branch": None, "no_branch": reason}
        case Branch(recipe, shared_event_count):
            return {"branch": {"recipe": recipe, "after": shared_event_count}, "no_branch": None}
        case _LaterBranch(branch, counterexample):
            # The result must describe the counterexample that the branch runs.
            return _as_json(branch) | {
                "way": [STEP_FINISHES, *counterexample.sentences],
                "steps": counterexample.steps,
            }


def _read_run(request: Mapping[str, Any], stories: Stories) -> _OpenedLog | _SimulatedRun:
    """Run the request's recipe, or else parse its log."""
    if request.get("recipe") is not None:
        return _SimulatedRun.of(request["recipe"], stories)
    jsonl = request.get("jsonl")
    if not isinstance(jsonl, str):
        raise SandboxError("give either a recipe or a log")
    description = request.get("run")
    if not isinstance(description, Mapping | None):
        raise SandboxError(f"run must be the content of a run.json, not {quoted(description)}")
    return _OpenedLog(read_events(jsonl), description)


def _read_search(request: Mapping[str, Any]) -> _Search:
    ballots = _read_integer(request, "ballots", 0, MAX_BOUNDS["ballots"])
    return _Search(
        ballots=DEFAULT_BALLOTS if ballots is None else ballots,
        crashes=_read_integer(request, "crashes", 0, MAX_BOUNDS["crashes"]),
        disk_faults=_read_integer(request, "disk_faults", 0, MAX_BOUNDS["disk_faults"]),
        limit=_read_integer(request, "limit", 1, _MAX_STATE_COUNT),
        instance=_read_instance(request),
    )


def _read_integer(request: Mapping[str, Any], name: str, minimum: int, maximum: int) -> int | None:
    """Return an optional integer of the request."""
    number = request.get(name)
    if number is None:
        return None
    if isinstance(number, bool) or not isinstance(number, int) or not minimum <= number <= maximum:
        raise SandboxError(f"{name} must be from {minimum} to {maximum:,}, not {quoted(number)}")
    return number


def _read_instance(request: Mapping[str, Any]) -> str | int | None:
    instance = request.get("instance")
    if isinstance(instance, bool) or not isinstance(instance, str | int | None):
        raise SandboxError(f"instance must be a name or a number, not {quoted(instance)}")
    return instance


def _read_starting_event(request: Mapping[str, Any]) -> str | int:
    event = request.get("at", "end")
    if isinstance(event, bool) or not isinstance(event, str | int):
        raise SandboxError(f"at must be an event ID or number, not {quoted(event)}")
    return event
