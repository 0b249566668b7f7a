"""Conversion of a model checker counterexample to a recipe, which is verified by running it.

A run with automatic delivery switches to manual delivery at the event that the search started
from, so the log up to that event is unchanged. If the original run has no recipe (for example, the
user opened a log file), the new recipe first repeats that run from its start with manual delivery.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Final

from paxos.checker import check_lines
from paxos.events import event_id_of
from paxos.events.rules import rule_label
from paxos.explorer import ALWAYS
from paxos.runner.recipe_commands import MAX_COMMANDS, MAX_EVENTS
from paxos.sandbox.logs import table_of
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import VERSION, SandboxError, Stories, read_recipe
from paxos.sandbox.running import played
from paxos.scenario.verbs import WAITS

SEED: Final = 7
"""The seed of a recipe built from a log. With manual delivery, it mainly sets sync durations."""

_UNPLAYABLE: Final = (
    "the counterexample has a step that is possible in the model but not on a cluster: {}. "
    "Explore from a later event, or allow other crashes and disk faults"
)
_NOT_REPLAYABLE: Final = (
    "a log without a recipe must be replayed message by message from its start, which is not "
    "possible for this log: {}. Run the story in the sandbox, and explore from there"
)
_TOO_LONG: Final = (
    "a recipe may have at most {} commands, but this counterexample needs {}. "
    "Explore from an earlier event"
)
_NO_RECIPE: Final = "this counterexample exceeds the size limits of a recipe: {}"
_NOT_REPRODUCED: Final = (
    "the counterexample did not reproduce on the simulator: {}. "
    "{}Explore from a slightly earlier or later event"
)
_DISK_MODEL_HINT: Final = (
    "The model checker allows more disk faults than a cluster does: it may corrupt any record, "
    "and copy any promise that was ever sent. "
)

_VERBS_WITH_INSTANCE: Final = frozenset({"propose", "deliver", "fire", "failpoint", "next_round"})


@dataclass(frozen=True, slots=True)
class Counterexample:
    """A violation that the model checker can reach from an event of a run.

    Attributes:
        starting_event: the ID of that event.
        rule: the rule that is violated.
        instance: the number of the instance in which it is violated.
        paused_nodes: the nodes that are paused at the starting event.
        sentences: a description of each of the model's steps.
        steps: the same as scenario steps, in plain data.
        why_no_steps: the reason, if scenario steps cannot express the model's steps.
        scenario: a scenario, in plain data, that repeats the run from its start with manual
            delivery and then takes the steps.
        why_no_scenario: the reason, if the run cannot be repeated like that.
    """

    starting_event: str
    rule: str
    instance: int
    paused_nodes: Sequence[str]
    sentences: Sequence[str]
    steps: Sequence[Mapping[str, Any]]
    why_no_steps: str | None
    scenario: Mapping[str, Any] | None
    why_no_scenario: str | None

    @classmethod
    def of(cls, result: Mapping[str, Any]) -> Counterexample:
        """Read a result of :func:`paxos.whatif.whatif` whose verdict is ``can go wrong``."""
        return cls(
            starting_event=result["at"],
            rule=next(name for name in ALWAYS if result["properties"].get(name) == "broken"),
            instance=result["instance"],
            paused_nodes=[node["node"] for node in result["nodes"] if node["status"] == "paused"],
            sentences=result["way"],
            steps=result["steps"],
            why_no_steps=result["not_playable"],
            scenario=result["scenario"],
            why_no_scenario=result["no_scenario"],
        )


@dataclass(frozen=True, slots=True)
class RecipePrefix:
    """A recipe that repeats the first ``event_count`` events of a run, then delivers manually."""

    recipe: Mapping[str, Any]
    event_count: int


@dataclass(frozen=True, slots=True)
class Branch:
    """A recipe that was run, and that reproduced a counterexample's violation.

    Attributes:
        shared_event_count: the number of initial events that it shares with the original run.
    """

    recipe: Mapping[str, Any]
    shared_event_count: int


@dataclass(frozen=True, slots=True)
class NoBranch:
    """The reason, for the user, why a counterexample has no recipe."""

    reason: str


def branch_from_start(counterexample: Counterexample, stories: Stories) -> Branch | NoBranch:
    """Convert the counterexample of a run that has no recipe. The branch shares no event with it."""
    if counterexample.why_no_steps is not None:
        return NoBranch(_UNPLAYABLE.format(counterexample.why_no_steps))
    if counterexample.scenario is None:
        return NoBranch(_NOT_REPLAYABLE.format(counterexample.why_no_scenario))
    draft = _recipe_of_scenario(counterexample.scenario)
    return _verified(draft, counterexample, stories, shared_command_count=0, shared_event_count=0)


def branch_after_prefix(
    counterexample: Counterexample, prefix: RecipePrefix, stories: Stories
) -> Branch | NoBranch:
    """Convert a counterexample by appending its steps to the original run's recipe."""
    if counterexample.why_no_steps is not None:
        return NoBranch(_UNPLAYABLE.format(counterexample.why_no_steps))
    return _verified(
        _extended_recipe(counterexample, prefix.recipe, stories),
        counterexample,
        stories,
        shared_command_count=len(prefix.recipe["commands"]),
        shared_event_count=prefix.event_count,
    )


def _recipe_of_scenario(scenario: Mapping[str, Any]) -> dict[str, Any]:
    """Convert a scenario with manual delivery to a recipe."""
    return {
        "v": VERSION,
        "seed": SEED,
        "nodes": scenario["nodes"],
        "variant": scenario.get("variant"),
        "manual": True,
        "scenario": None,
        "settings": dict(scenario["settings"]),
        "instances": list(scenario["instances"]),
        "commands": list(_commands(scenario["steps"], None)),
    }


def _extended_recipe(
    counterexample: Counterexample, prefix_recipe: Mapping[str, Any], stories: Stories
) -> dict[str, Any]:
    """Append the counterexample's steps to a recipe that ends in manual delivery."""
    numbers = Play(read_recipe(prefix_recipe, stories)).instances
    instance = counterexample.instance
    name = next((name for name, number in numbers.items() if number == instance), None)
    steps = [*({"resume": node} for node in counterexample.paused_nodes), *counterexample.steps]
    return {**prefix_recipe, "commands": [*prefix_recipe["commands"], *_commands(steps, name)]}


def _commands(steps: Sequence[Mapping[str, Any]], instance: str | None) -> Iterator[dict[str, Any]]:
    """Convert steps to commands. Each command waits until the previous one has had all effects."""
    for step in steps:
        verb, content = next(iter(step.items()))
        if verb in WAITS:
            continue
        if instance is not None and verb in _VERBS_WITH_INSTANCE:
            content = {**content, "instance": instance}
        yield {"after": MAX_EVENTS, "do": {verb: content}}


def _verified(
    draft: Mapping[str, Any],
    counterexample: Counterexample,
    stories: Stories,
    *,
    shared_command_count: int,
    shared_event_count: int,
) -> Branch | NoBranch:
    """Run a recipe, and return it as a branch if it reproduces the violation.

    The first ``shared_command_count`` commands and ``shared_event_count`` events are those of the
    original run.
    """
    if (count := len(draft["commands"])) > MAX_COMMANDS:
        return NoBranch(_TOO_LONG.format(MAX_COMMANDS, count))
    try:
        play = played(read_recipe(draft, stories))
    except SandboxError as error:
        # A log may contain longer strings than a recipe allows.
        return NoBranch(_NO_RECIPE.format(error))
    # If a command of the original run is skipped, ignore that: it was skipped in that run too.
    skipped = [entry for entry in play.refused if entry.command >= shared_command_count]
    if not skipped and _has_violation(play, counterexample, shared_event_count):
        return Branch(_with_actual_positions(draft, play), shared_event_count)
    rule = rule_label(counterexample.rule)
    reason = skipped[0].sentence if skipped else f"{rule} was not violated"
    has_disk_fault = any("disk_fault" in step for step in counterexample.steps)
    return NoBranch(_NOT_REPRODUCED.format(reason, _DISK_MODEL_HINT if has_disk_fault else ""))


def _has_violation(play: Play, counterexample: Counterexample, shared_event_count: int) -> bool:
    """Return whether a run has the counterexample's violation."""
    verdict = check_lines(play.events, table_of(play), trusted=True)
    # Violations in the shared events were not caused by the counterexample.
    later_ids = {event_id_of(event) for event in play.events[shared_event_count:]}
    return any(
        (violation.rule, violation.instance) == (counterexample.rule, counterexample.instance)
        and event_id_of(violation.at) in later_ids
        for violation in verdict.violations
    )


def _with_actual_positions(draft: Mapping[str, Any], play: Play) -> dict[str, Any]:
    """Set each command's ``after`` to the event count at which it ran."""
    commands = [
        {**command, "after": min(command["after"], issued_after)}
        for command, issued_after in zip(draft["commands"], play.given, strict=False)
    ]
    return {**draft, "commands": [*commands, *draft["commands"][len(commands) :]]}
