"""Parsing and writing of scenario steps.

A step is a mapping with one verb and its arguments, such as ``kill: n1``, and optional fields such
as ``say``. The verb and its arguments are parsed into the step's action.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

from paxos.protocols import PROTOCOL_NAMES, ProtocolName, protocol_info
from paxos.scenario import contents, reading, shapes, verbs
from paxos.scenario import model as do
from paxos.scenario.model import Step
from paxos.scenario.multi.fields import with_multi_steps
from paxos.scenario.multi.protocols import verbs_of, wrong_protocol
from paxos.scenario.reading import DataNode, Errors, Fields, Names, ScenarioError
from paxos.scenario.references import FileNames
from paxos.scenario.shapes import Field
from paxos.scenario.size import MAX_REPETITIONS, check_length
from paxos.scenario.verb import Place

LOOK_FIELD: Final = Field(
    "look",
    shapes.TEXT,
    "One sentence on what to look at. With `--step`, the run waits for Enter after this step.",
    "",
)
"""The field that pauses a run with ``--step``. Commands of a live run do not have it."""

VERBS: Final = verbs.allowed(Place.FILE)
_SAY_FIELD: Final = Field("say", shapes.TEXT, "A heading to print before the step.", "")
COMMON_FIELDS: Final = (
    _SAY_FIELD,
    Field("limit_s", shapes.integer(1, 600), "The step's time limit in seconds.", 15),
)
"""The fields that any step may have besides its action."""
NEW_FIELD: Final = Field(
    "new", shapes.BOOLEAN, "For a wait: match only events since the last command began.", False
)
NAME_FIELD: Final = Field(
    "name",
    shapes.TEXT,
    "For a partition, isolate or cut: its name for heal (default: the name of the action). Cuts "
    "with different names can be active at once.",
    None,
)
_TIMES_FIELD: Final = Field(
    "times", shapes.integer(1, MAX_REPETITIONS), "The number of repetitions."
)
_FILE_VERBS: Final = {protocol: verbs_of(protocol, Place.FILE) for protocol in PROTOCOL_NAMES}
_KEYS: Final = {
    protocol: (
        *(field.name for field in (*COMMON_FIELDS, NEW_FIELD, NAME_FIELD, LOOK_FIELD)),
        *allowed_verbs,
    )
    for protocol, allowed_verbs in _FILE_VERBS.items()
}


def read_steps(node: DataNode, names: Names) -> tuple[Step, ...]:
    """Parse a list of steps, expanding each ``repeat``.

    Raises:
        ScenarioError: a step has no action or several, has invalid arguments, or uses a name
            that no earlier step defined; or there are too many steps.
    """
    check_length(node)
    steps = _read_list(node, FileNames.of(names))
    if not steps:
        raise node.error("a scenario needs at least one step")
    return steps


STEPS: Final = shapes.Shape("steps", {"type": "array", "items": shapes.defined("step")}, read_steps)
# The steps are parsed again for each repetition, so that a repeated name is detected.
_REPEAT_SHAPE: Final = shapes.record(
    _TIMES_FIELD, Field("steps", replace(STEPS, read=lambda node, _: node), "The steps to repeat.")
)
REPEAT: Final = Field("repeat", _REPEAT_SHAPE, "Repeat a list of steps.", None)
_MULTI_REPEAT: Final = replace(
    REPEAT,
    shape=shapes.record(
        _TIMES_FIELD, replace(_REPEAT_SHAPE.fields[1], shape=with_multi_steps(STEPS))
    ),
)


def read_step(data: object, names: Names) -> Step:
    """Parse a single step, such as a command from the CLI or the web UI.

    Names of faults and proposals are not validated, because only the caller knows which exist.

    Args:
        data: the step as plain data, for example ``{"kill": "n1"}``.

    Raises:
        ScenarioError: the step has no action or several, or has invalid arguments.
    """
    try:
        return _read_step(DataNode(data), names)
    except ScenarioError as error:
        raise ScenarioError(error.path or ("the step",), error.reason) from error


def _read_list(node: DataNode, names: FileNames) -> tuple[Step, ...]:
    return tuple(
        step for steps in node.each(lambda entry: _read_entry(entry, names)) for step in steps
    )


def _read_entry(node: DataNode, names: FileNames) -> list[Step]:
    keys = node.data if isinstance(node.data, Mapping) else ()
    valid_keys = _KEYS[names.protocol]
    corrected_keys = {
        key if key in valid_keys else reading.closest(key, (*valid_keys, "repeat")) for key in keys
    }
    try:
        if "repeat" in corrected_keys:
            return _read_repeat(node, names)
        step = _read_step(node, names)
    except ScenarioError:
        # Include the corrected keys, because a cut takes its name from the step's key (`isolate`).
        names.uncertain.update(node.words(), filter(None, corrected_keys))
        raise
    names.register(node, step.action)
    return [step]


def _read_repeat(node: DataNode, names: FileNames) -> list[Step]:
    errors = Errors()
    fields = node.corrected_fields(("say", "repeat"), errors)
    repeat: shapes.Values = {"times": 1, "steps": fields["repeat"].at("steps")}
    steps: list[Step] = []
    with errors.collecting():
        say = fields.text("say")
    with errors.collecting():
        repeat = _REPEAT_SHAPE.read(fields["repeat"], names)
    if not errors or repeat["steps"].data is not None:
        with errors.collecting():
            for _ in range(repeat["times"]):
                steps += _read_list(repeat["steps"], names)
    errors.raise_any()
    return [replace(first, say=first.say or say) for first in steps[:1]] + steps[1:]


def _read_step(node: DataNode, names: Names) -> Step:
    _reject_common_mistakes(node, names.protocol)
    errors = Errors()
    fields = node.corrected_fields(_KEYS[names.protocol], errors)
    has_action = any(verb in fields for verb in _FILE_VERBS[names.protocol])
    if len(fields.data) < len(node.data) and not has_action:
        errors.raise_any()  # The unknown key was probably meant as the action.
    with errors.collecting():
        action = _read_action(fields, names, errors)
    with errors.collecting():
        common = shapes.read_fields((*COMMON_FIELDS, LOOK_FIELD), fields, names)
    errors.raise_any()
    return Step(action, common["say"], float(common["limit_s"]), common["look"])


def _reject_common_mistakes(node: DataNode, protocol: ProtocolName) -> None:
    """Give specific advice for common mistakes, where a list of all actions would not help."""
    if not isinstance(node.data, Mapping):
        raise node.error("a step must be a mapping, such as `kill: n1` or `heal: all`")
    for key, content in node.data.items():
        if reason := wrong_protocol(key, protocol):
            raise node.at(key).error(reason)
        if key == "sleep" or (key == "wait" and str(content)[:1].isdigit()):
            wait = protocol_info(protocol).wait_step
            raise node.at(key).error(
                f"a step cannot sleep; wait for an event with `{wait}: {{by: all}}`, "
                "`await: NAME` or `wait: {event: ...}`"
            )
        if (verb := _FILE_VERBS[protocol].get(key) or verbs.VERBS.get(key)) is None:
            continue
        if verb.stands_for:
            both = " and ".join(verb.stands_for)
            raise node.at(key).error(f"in a file, write {key} as two steps: {both}")
        if content is None and any(field.name in node.data for field in verb.shape.fields):
            raise node.at(key).error(f"the fields of {key} must be indented further")
        _reject_step_fields_inside(node.at(key), key)


def _reject_step_fields_inside(content: DataNode, verb: str) -> None:
    """Reject a field of the step that was written among the arguments of its action."""
    # `say` is left out, because it is also a field of an event.
    names = ("new", "limit_s", "look") if verb == "wait" else ("limit_s", "look")
    for entry in content.items() if isinstance(content.data, list) else [content]:
        for name in names:
            if isinstance(entry.data, Mapping) and name in entry.data:
                raise entry.at(name).error(
                    f"`{name}` belongs beside `{verb}`, not inside it; "
                    f"put it on a line of its own, indented as far as `{verb}`"
                )


def _read_action(fields: Fields, names: Names, errors: Errors) -> do.Action:
    allowed_verbs = _FILE_VERBS[names.protocol]
    verb_names = [verb for verb in allowed_verbs if verb in fields]
    if list(fields.data) == ["say"]:
        raise fields.error("`say` is a heading: put an action on the next line, without `- `")
    if list(fields.data) == ["look"]:
        raise fields.error("`look` belongs to a step: put it below an action, without `- `")
    if not verb_names:
        raise fields.error(f"this step has no action; add one of {', '.join(allowed_verbs)}")
    if len(verb_names) > 1:
        raise fields.error(f"a step takes one action, not {' and '.join(verb_names)}")
    verb = allowed_verbs[verb_names[0]]
    content = fields[verb_names[0]]
    if verb.manual and not names.manual:
        reason = f"only a scenario with `manual: true` can use {verb.name}"
        errors.add(reading.NotManualError(content.path, reason))
    if verb.manual is False and names.manual:
        raise content.error(
            f"{verb.name} cannot be used with `manual: true`, because messages only move "
            "when a deliver step names them"
        )
    action: do.Action = verb.read(content, names)
    if "new" in fields:
        if not isinstance(action, do.Wait):
            raise fields["new"].error("only a `wait` step can have `new`")
        action = replace(action, new=fields["new"].boolean())
    if "name" in fields:
        if not isinstance(action, do.Cut):
            raise fields["name"].error(
                "only a partition, isolate or cut step can have `name` beside its action; "
                f"if it is a field of {verb.name}, indent it further"
            )
        action = replace(action, name=fields["name"].text())
    return action


def read_settings(node: DataNode) -> tuple[tuple[str, Any], ...]:
    """Parse protocol settings into (name, value) pairs.

    Raises:
        ScenarioError: a setting is unknown or its value is invalid.
    """
    return tuple(contents.SETTINGS.read(node, Names((), ())))


def write_step(step: Step, names: Names) -> dict[str, Any]:
    """Convert a step to plain data. This is the inverse of :func:`read_step`."""
    verb = _FILE_VERBS[names.protocol][verbs.verb_of(step.action).name]
    data: dict[str, Any] = {"say": step.say} if step.say else {}
    data[verb.name] = verb.write(step.action, names)
    if isinstance(step.action, do.Wait) and step.action.new:
        data["new"] = True
    if isinstance(step.action, do.Cut) and step.action.name != step.action.fault:
        data["name"] = step.action.name
    if step.limit_s != Step(step.action).limit_s:
        data["limit_s"] = int(step.limit_s)
    if step.look:
        data["look"] = step.look
    return data


def step_schema(*, protocol: ProtocolName = ProtocolName.SINGLE) -> shapes.Schema:
    """Return the JSON Schema of one entry in a list of steps."""
    alternatives = [
        Field(verb.name, verb.shape, verb.help, None) for verb in _FILE_VERBS[protocol].values()
    ]
    cuts = [verb.name for verb in _FILE_VERBS[protocol].values() if verb.action is do.Cut]
    alternatives.append(REPEAT if protocol == ProtocolName.SINGLE else _MULTI_REPEAT)
    return shapes.record(
        *COMMON_FIELDS,
        NEW_FIELD,
        NAME_FIELD,
        LOOK_FIELD,
        *alternatives,
        oneOf=[{"required": [field.name]} for field in alternatives],
        dependencies={
            "new": ["wait"],
            "name": {"anyOf": [{"required": [cut]} for cut in cuts]},
            "repeat": {"propertyNames": {"enum": ["say", "repeat"]}},
        },
    ).schema
