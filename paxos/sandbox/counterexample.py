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
from paxos.runner import recipe_commands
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
NO_LONGER_REACHABLE: Final = (
    "the step in progress at this event finishes before manual delivery can start, and then the "
    "violation is no longer reachable. Explore from a slightly earlier or later event"
)
VIOLATED_BEFORE_MANUAL: Final = (
    "the step in progress at this event violates a rule before manual delivery can start. "
    "Look at the events that follow it"
)

_VERBS_WITH_INSTANCE: Final = frozenset({"propose", "deliver", "fire", "failpoint", "next_round"})


@dataclass(frozen=True, slots=True)
class Branch:
    """A counterexample that was run as a recipe.

    Attributes:
        after: the number of initial events that this run shares with the original run.
        breaks: whether every step ran and the predicted violation came after the shared events.
        refused: why a step was not possible, or ``None``.
    """

    recipe: dict[str, Any]
    after: int
    play: Play
    breaks: bool
    refused: str | None


def as_branch(
    result: Mapping[str, Any], prefix_recipe: Mapping[str, Any] | None, after: int, stories: Stories
) -> tuple[Branch | None, str | None]:
    """Convert the counterexample in a what-if result to a recipe.

    Args:
        prefix_recipe: the original run's recipe up to the starting event, with manual delivery from
            there on; ``None`` for a log without a recipe.
        after: the number of events to share with the original run.

    Returns:
        The counterexample and ``None``, or ``None`` and the reason why there is no recipe.
    """
    if result["not_playable"] is not None:
        return None, _UNPLAYABLE.format(result["not_playable"])
    first = 0
    rule = next(name for name in ALWAYS if result["properties"].get(name) == "broken")
    if prefix_recipe is None:
        if result["scenario"] is None:
            return None, _NOT_REPLAYABLE.format(result["no_scenario"])
        draft = _recipe_of_scenario(result["scenario"])
        after = 0
    else:
        draft = _extended_recipe(result, prefix_recipe, stories)
        first = len(prefix_recipe["commands"])
    count = len(draft["commands"])
    if count > recipe_commands.MAX_COMMANDS:
        return None, _TOO_LONG.format(recipe_commands.MAX_COMMANDS, count)
    try:
        branch = _run_counterexample(draft, first, after, rule, result["instance"], stories)
    except SandboxError as error:
        # A log may contain longer strings than a recipe allows.
        return None, _NO_RECIPE.format(error)
    if branch.breaks:
        return branch, None
    reason = f"{rule_label(rule)} was not violated" if branch.refused is None else branch.refused
    has_disk_fault = any("disk_fault" in step for step in result["steps"])
    return None, _NOT_REPRODUCED.format(reason, _DISK_MODEL_HINT if has_disk_fault else "")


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
    result: Mapping[str, Any], prefix_recipe: Mapping[str, Any], stories: Stories
) -> dict[str, Any]:
    """Append the counterexample's steps to a recipe that ends in manual delivery."""
    numbers = Play(read_recipe(prefix_recipe, stories)).instances
    name = next((name for name, number in numbers.items() if number == result["instance"]), None)
    paused = [node["node"] for node in result["nodes"] if node["status"] == "paused"]
    steps = [*({"resume": node} for node in paused), *result["steps"]]
    return {**prefix_recipe, "commands": [*prefix_recipe["commands"], *_commands(steps, name)]}


def _commands(steps: Sequence[Mapping[str, Any]], instance: str | None) -> Iterator[dict[str, Any]]:
    """Convert steps to commands. Each command waits until the previous one has had all effects."""
    for step in steps:
        verb, content = next(iter(step.items()))
        if verb in WAITS:
            continue
        if instance is not None and verb in _VERBS_WITH_INSTANCE:
            content = {**content, "instance": instance}
        yield {"after": recipe_commands.MAX_EVENTS, "do": {verb: content}}


def _run_counterexample(
    draft: dict[str, Any], first: int, after: int, rule: str, instance: int, stories: Stories
) -> Branch:
    """Run a counterexample, and set each command's ``after`` to the event count at which it ran.

    Args:
        first: the index of the counterexample's first command.
        after: the number of initial events that the counterexample shares with the original run.
        instance: the number of the instance in which ``rule`` should be violated.
    """
    play = played(read_recipe(draft, stories))
    commands = [
        {**command, "after": min(command["after"], issued_after)}
        for command, issued_after in zip(draft["commands"], play.given, strict=False)
    ]
    recipe = {**draft, "commands": [*commands, *draft["commands"][len(commands) :]]}
    verdict = check_lines(play.events, table_of(play), trusted=True)
    # If a command of the original run is refused, ignore that: it was refused in that run too.
    refused = next((r.sentence for r in play.refused if r.command >= first), None)
    # Violations in the shared prefix were not caused by the counterexample.
    later_ids = {event_id_of(event) for event in play.events[after:]}
    breaks = refused is None and any(
        (violation.rule, violation.instance) == (rule, instance)
        and event_id_of(violation.at) in later_ids
        for violation in verdict.violations
    )
    return Branch(recipe, after, play, breaks, refused)
