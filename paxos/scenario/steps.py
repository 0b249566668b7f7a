"""The steps of a scenario as they stand in a file: one verb each."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from paxos.scenario import contents, shapes, verbs
from paxos.scenario import model as do
from paxos.scenario.model import Step
from paxos.scenario.reading import Names, Node, ScenarioError
from paxos.scenario.shapes import Field
from paxos.scenario.verb import Place

VERBS: Final = verbs.allowed(Place.FILE)
SCHEMES: Final = contents.SCHEMES
_SAY: Final = Field("say", shapes.TEXT, "A heading for those who watch.", "")
BESIDE: Final = (_SAY, Field("limit_s", shapes.whole(1, 600), "It fails if it takes longer.", 15))
"""What may stand beside any verb."""
_NEW: Final = Field("new", shapes.TRUTH, "Wait among the lines since the last command.", False)
_TIMES: Final = Field("times", shapes.whole(1, 1_000), "How often.")
_KEYS: Final = (*(one.name for one in (*BESIDE, _NEW)), *VERBS)


@dataclass(slots=True)
class _Seen:
    """What the steps so far have begun, so that later ones may speak of it."""

    operations: set[str] = field(default_factory=set)
    faults: set[str] = field(default_factory=set)


def read_steps(node: Node, names: Names) -> tuple[Step, ...]:
    """Read a list of steps; one that repeats others becomes that many of them.

    Raises:
        ScenarioError: a step has no verb or two, uses it wrongly, or speaks of
            what no step before it began.
    """
    steps = tuple(_read_list(node, names, _Seen()))
    if not steps:
        raise node.error("a scenario has at least one step")
    return steps


STEPS: Final = shapes.Shape("steps", {"type": "array", "items": shapes.defined("step")}, read_steps)


def read_step(data: object, names: Names) -> Step:
    """Read one step by itself: a command given by hand.

    Whether a fault or an operation that it names exists is not looked at: who
    carries it out knows what is in force.

    Args:
        data: the step as plain data, ``{"kill": "n1"}``.

    Raises:
        ScenarioError: it has no verb or two, or uses it wrongly.
    """
    try:
        return _read_step(Node(data), names)
    except ScenarioError as error:
        raise ScenarioError(error.path or ("the step",), error.reason) from error


def _read_list(node: Node, names: Names, seen: _Seen) -> Iterator[Step]:
    for entry in node.items():
        if isinstance(entry.data, Mapping) and "repeat" in entry.data:
            yield from _read_repeat(entry, names, seen)
            continue
        step = _read_step(entry, names)
        _check_references(entry, step.action, seen)
        yield step


def _read_repeat(node: Node, names: Names, seen: _Seen) -> Iterator[Step]:
    fields = node.fields("say", "repeat")
    repeat = fields["repeat"].fields("times", "steps")
    say = fields.text("say")
    for _ in range(_TIMES.read(repeat, names, {})):
        for step in _read_list(repeat["steps"], names, seen):
            yield replace(step, say=step.say or say)
            say = ""


def _read_step(node: Node, names: Names) -> Step:
    fields = node.fields(*_KEYS)
    given = [verb for verb in VERBS if verb in fields]
    if len(given) != 1:
        found = f"not {' and '.join(given)}" if given else "and here is none"
        raise node.error(f"a step has one verb of {', '.join(VERBS)}, {found}")
    verb, content = VERBS[given[0]], fields[given[0]]
    if verb.manual and not names.manual:
        raise content.error(f"only a scenario with `manual: true` can {verb.name} by hand")
    if verb.manual is False and names.manual:
        raise content.error(
            f"with `manual: true` no message moves by itself, and {verb.name} has nothing to act on"
        )
    action = verb.read(content, names)
    if "new" in fields:
        if not isinstance(action, do.Wait):
            raise fields["new"].error("only a `wait` can ask for new lines")
        action = replace(action, new=fields["new"].truth())
    beside = shapes.read_fields(BESIDE, fields, names)
    return Step(action, beside["say"], float(beside["limit_s"]))


def _check_references(entry: Node, action: do.Action, seen: _Seen) -> None:
    match action:
        case do.Propose(name=name):
            if name in seen.operations:
                raise entry.error(f"there is an operation {name!r} already: name each once")
            seen.operations.add(name)
        case do.Await(names=names):
            for name in names:
                if name not in seen.operations:
                    raise entry.error(f"no step before this one begins an operation {name!r}")
        case do.Release(name=name):
            if name not in seen.faults:
                raise entry.error(f"no step before this one makes a rule {name!r}")
        case do.Heal(names=names):
            for name in names:
                if name not in seen.faults:
                    raise entry.error(f"no step before this one makes a fault {name!r}")
        case do.GateRule(name=name) | do.Cut(name=name):
            seen.faults.add(name)
        case _:
            pass


def read_settings(node: Node) -> tuple[tuple[str, Any], ...]:
    """Settings of instances, by name.

    Raises:
        ScenarioError: there is no such setting, or its value is impossible.
    """
    return tuple(contents.SETTINGS.read(node, Names((), ())))


def write_step(step: Step, names: Names) -> dict[str, Any]:
    """A step as plain data, from which :func:`read_step` makes the same again."""
    verb = verbs.verb_of(step.action)
    data: dict[str, Any] = {"say": step.say} if step.say else {}
    data[verb.name] = verb.write(step.action, names)
    if isinstance(step.action, do.Wait) and step.action.new:
        data["new"] = True
    if step.limit_s != Step(step.action).limit_s:
        data["limit_s"] = int(step.limit_s)
    return data


def step_schema() -> shapes.Schema:
    """The JSON Schema of one entry of a list of steps."""
    repeat = shapes.record(_TIMES, Field("steps", STEPS, "What is repeated."))
    ways = [Field(verb.name, verb.shape, verb.help, None) for verb in VERBS.values()]
    ways.append(Field("repeat", repeat, "The same steps, so many times.", None))
    return shapes.record(
        *BESIDE,
        _NEW,
        *ways,
        oneOf=[{"required": [one.name]} for one in ways],
        dependencies={"new": ["wait"], "repeat": {"propertyNames": {"enum": ["say", "repeat"]}}},
    ).schema
