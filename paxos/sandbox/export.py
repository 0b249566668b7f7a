"""Export of a recipe's run as a scenario for ``paxos-lab scenario``.

Before each command, the scenario waits for the event that preceded the command in the recipe's
run. On the simulator and with the recipe's seed, the scenario therefore produces the same log.
Another election would change those events, so an export names its recipe's release.

Steps cannot express every run: for example, none drops a single message in flight. The export of
such a run has the recipe's commands in its ``sandbox`` field; see :mod:`paxos.sandbox.replay`.
"""

from collections.abc import Iterator, Mapping
from typing import Any, Final

from paxos.events.quorums import sizes_field
from paxos.protocols import ProtocolName
from paxos.sandbox.play import Play
from paxos.sandbox.recipe import Recipe, Stories
from paxos.scenario import VERSION
from paxos.scenario import model as do
from paxos.scenario.background import BackgroundAction, in_background
from paxos.scenario.file import NODE_COUNTS
from paxos.scenario.multi.actions import Applied
from paxos.worlds import WorldName

_WAITING_ACTIONS: Final = (do.Wait, do.Await, do.Learned, do.Exits, Applied)
"""Steps that only wait. If interrupted, such a step is exported as a wait for the last event."""


def as_scenario(
    play: Play, stories: Stories, violated: str | None = None
) -> tuple[dict[str, Any] | None, str]:
    """Convert a finished run's recipe to a scenario.

    Args:
        violated: the first rule that the run violated, if any.

    Returns:
        A pair. The first item is the scenario as plain data, or ``None`` if scenarios do not allow
        the cluster's size. The second says why there is no scenario, or why the scenario has
        ``sandbox`` commands. It is empty if the scenario has only steps.
    """
    recipe = play.recipe
    if recipe.node_count not in NODE_COUNTS:
        sizes = ", ".join(map(str, NODE_COUNTS))
        return None, f"A scenario's node count must be one of {sizes}, not {recipe.node_count}."
    story = {} if recipe.story is None else stories[recipe.story]
    if story and not recipe.commands:
        data = {**story, **_run_fields(recipe)}
        if recipe.implementation.name != story.get("variant"):
            data.pop("breaks", None)
            data |= _variant_fields(recipe, violated)
        return data, ""
    data = _head(play, story) | _variant_fields(recipe, violated)
    reason = play.transcript.inexact
    steps = _steps(play, story)
    if steps is None:
        reason = (
            reason or "A scenario's steps cannot stop in the middle of a step, as this run does."
        )
    if reason:
        if story:
            data["steps"] = story["steps"]
        data["sandbox"] = dict(recipe.written)
    else:
        data["steps"] = steps
    data["expectations"] = []
    data["must_happen"] = [{"fact": "the nodes started", "lines": {"event": "gate_changed"}}]
    classes = "Run it with --classes FILE. " if recipe.implementation.is_user_code else ""
    data["notice"] = (
        f"{classes}With the seed of this file, each command follows the same event as in the "
        "sandbox."
    )
    return data, reason


def _head(play: Play, story: Mapping[str, Any]) -> dict[str, Any]:
    """Return the fields that describe the run and its cluster."""
    recipe = play.recipe
    is_multi = recipe.protocol == ProtocolName.MULTI
    data: dict[str, Any] = {
        "version": VERSION,
        "title": f"{play.title}, continued in the sandbox" if story else play.title,
        # Only a recipe that starts with a scenario has a `predict` question.
        **({"predict": story["predict"]} if "predict" in story else {}),
        **_run_fields(recipe),
        **sizes_field(recipe.implementation.roles.quorums),
        **(
            {"protocol": ProtocolName.MULTI.value}
            if is_multi
            else {"instances": list(recipe.instances)}
        ),
    }
    if story.get("pre_vote") is False:
        data["pre_vote"] = False
    if recipe.manual:
        data["manual"] = True
    if settings := story.get("settings") or recipe.settings:
        data["settings"] = dict(settings)
    return data


def _run_fields(recipe: Recipe) -> dict[str, Any]:
    """Return the fields that select the recipe's run among all runs of a scenario."""
    release = {} if recipe.release is None else {"release": recipe.release}
    return {
        **release,
        "world": WorldName.SIM.value,
        "seed": recipe.seed,
        "nodes": recipe.node_count,
    }


def _variant_fields(recipe: Recipe, violated: str | None) -> dict[str, str]:
    """Name the variant. A run with ``breaks`` fails if it is safe, so name only a real violation."""
    if recipe.implementation.name is None:
        return {}
    if violated is None or recipe.implementation.is_user_code:
        return {"variant": recipe.implementation.name}
    return {"variant": recipe.implementation.name, "breaks": violated}


def _steps(play: Play, story: Mapping[str, Any]) -> list[dict[str, Any]] | None:
    """Return the steps that repeat the run, or ``None`` if it interrupts a step that cannot stop."""
    transcript = play.transcript
    interrupted = _cut_step(play, story)
    if interrupted is None:
        return None
    completed = list(_expanded_steps(story.get("steps", [])))[: transcript.step_count]
    later_steps = list(transcript.done)
    if transcript.pending_say and later_steps:
        # The step's `say` was logged, but the scenario was interrupted before its action.
        later_steps[0] = {"say": transcript.pending_say, **later_steps[0]}
    return [dict(step) for step in (*completed, *interrupted, *later_steps)]


def _expanded_steps(steps: list[Mapping[str, Any]]) -> Iterator[Mapping[str, Any]]:
    """Yield a scenario's steps in execution order, with every ``repeat`` expanded."""
    for step in steps:
        if "repeat" not in step:
            yield step
            continue
        say = {"say": step["say"]} if "say" in step else {}
        for _ in range(step["repeat"]["times"]):
            for inner in _expanded_steps(step["repeat"]["steps"]):
                yield inner if "say" in inner else {**say, **inner}
                say = {}


def _cut_step(play: Play, story: Mapping[str, Any]) -> list[Mapping[str, Any]] | None:
    """Return the completed part of the interrupted step, or ``None`` if no step expresses it."""
    number = play.transcript.cut_step
    if number is None:
        return []
    scenario = play.recipe.scenario
    assert scenario is not None, "a step was interrupted, but the recipe has no scenario"
    action = scenario.steps[number].action
    data = list(_expanded_steps(story["steps"]))[number]
    wait = play.transcript.cut_wait
    say = {"say": data["say"]} if "say" in data else {}
    if isinstance(action, do.Command):
        return [{**say, action.verb: list(play.transcript.cut_nodes)}]
    if isinstance(action, BackgroundAction):
        request = {**data, **in_background(action, data)}
        return [request] if wait is None else [request, wait]
    if isinstance(action, _WAITING_ACTIONS):
        # The step waited only until the event at which it was interrupted.
        return [{**say, **(wait or play.transcript.done[0])}]
    return None
