"""The format of a simulated run's ``commands`` and ``limits``.

Two formats have these fields: a scenario, under ``sandbox``, and a *recipe*, which is the input of
the web UI's sandbox. This module only reads them; :mod:`paxos.sandbox` runs them. The data may come
from an untrusted link, so every size is bounded.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Final

from paxos.protocols import ProtocolName
from paxos.runner.script import number_instances
from paxos.scenario import Names, Scenario, ScenarioError, Step, read_step, verbs
from paxos.scenario.background import BackgroundAction, in_background
from paxos.scenario.multi.actions import Workload
from paxos.scenario.multi.leader import targets_leader
from paxos.scenario.multi.protocols import AUTOMATIC, verbs_of
from paxos.scenario.reading import DataNode, Fields, Path
from paxos.scenario.verb import Place, Role

MAX_COMMANDS: Final = 500
MAX_EVENTS: Final = 200_000
MAX_MS: Final = 3_600_000
MAX_TEXT_CHARS: Final = 200
"""The maximum number of characters in a value or any other string of a recipe."""
MAX_ELEMENTS: Final = 60_000
"""The maximum total number of strings, numbers, lists and mappings in a recipe."""
_MAX_DEPTH: Final = 12
_MAX_OPERATIONS: Final = 1_000
"""The maximum size of a workload. If all nodes are down, its requests all fail in one step."""

DEFAULT_LINES: Final = 20_000
DEFAULT_MS: Final = 120_000

MESSAGE_VERBS: Final = tuple(verb.name for verb in verbs.IN_FLIGHT)
"""Sandbox-only commands for one message in flight. They identify the message by its send event."""
BY_HAND: Final = "by_hand"
"""The command that switches to manual delivery of every message and timer.

If the recipe's scenario already uses manual delivery, the command only ends the scenario.
"""


@dataclass(frozen=True, slots=True)
class OnMessage:
    """A command for one message in flight.

    Attributes:
        verb: one of :data:`MESSAGE_VERBS`.
        message: the ID of the event that sent it, such as ``n1/1/20``.
        delay_ms: the extra delay, for ``delay_message``.
    """

    verb: str
    message: str
    delay_ms: int = 0


@dataclass(frozen=True, slots=True)
class RecipeCommand:
    """A command to run once the log has ``after`` events.

    Attributes:
        steps: pairs of a parsed step and the same step as plain data. There is one pair, or two
            for a restart.
        on_message: a command for one message, instead of steps.
        takes_over: switch to manual delivery, instead of steps.
        hands_back: switch to automatic delivery, instead of steps.
        say: a caption that is logged before the command, or empty.
    """

    after: int
    steps: tuple[tuple[Step, Mapping[str, Any]], ...] = ()
    on_message: OnMessage | None = None
    takes_over: bool = False
    hands_back: bool = field(default=False, kw_only=True)
    say: str = field(default="", kw_only=True)


@dataclass(frozen=True, slots=True)
class SandboxField:
    """The content of a scenario's field ``sandbox``.

    Attributes:
        most_lines: the maximum number of events in the log.
        most_ms: the maximum virtual time after the last command.
    """

    commands: tuple[RecipeCommand, ...]
    most_lines: int
    most_ms: int


def read_sandbox_field(scenario: Scenario, node_count: int) -> SandboxField:
    """Read the field ``sandbox``, which the scenario parser keeps as plain data.

    Raises:
        ScenarioError: the field is invalid on a cluster of this size.
    """
    node = DataNode(scenario.sandbox, ("sandbox",))
    check_size(node)
    fields = node.fields("commands", "limits")
    members = tuple(f"n{number}" for number in range(1, node_count + 1))
    instances = tuple(number_instances(scenario, 1))
    names = Names(members, instances, manual=scenario.manual, protocol=scenario.protocol)
    most_lines, most_ms = read_limits(fields)
    commands = read_commands(fields, names, scenario if scenario.steps else None)
    return SandboxField(commands, most_lines, most_ms)


def check_size(node: DataNode) -> None:
    """Reject data that is too large or too deeply nested, before it is parsed.

    Raises:
        ScenarioError: the data exceeds a limit.
    """
    count = 0
    level: list[object] = [node.data]
    for _ in range(_MAX_DEPTH):
        next_level: list[object] = []
        for part in level:
            if isinstance(part, str) and len(part) > MAX_TEXT_CHARS:
                raise node.error(
                    f"the recipe has a string of {len(part)} characters; the limit is {MAX_TEXT_CHARS}"
                )
            if isinstance(part, Mapping):
                next_level += [*part.keys(), *part.values()]
            elif isinstance(part, list):
                next_level += part
        count += len(next_level)
        if count > MAX_ELEMENTS:
            raise node.error(f"the recipe is too large: it has more than {MAX_ELEMENTS:,} elements")
        level = next_level
        if not level:
            return
    raise node.error(f"the recipe is nested more than {_MAX_DEPTH} levels deep")


def read_limits(fields: Fields) -> tuple[int, int]:
    """Read ``limits``: the most events, and the most milliseconds after the last command."""
    if fields.data.get("limits") is None:
        return DEFAULT_LINES, DEFAULT_MS
    limits = fields["limits"].fields("lines", "ms")
    return (
        limits.integer("lines", DEFAULT_LINES, 1, MAX_EVENTS),
        limits.integer("ms", DEFAULT_MS, 1, MAX_MS),
    )


def read_commands(
    fields: Fields, names: Names, scenario: Scenario | None
) -> tuple[RecipeCommand, ...]:
    """Read ``commands``. ``scenario`` has the steps that run before them, if there are any."""
    if "commands" not in fields:
        return ()
    entries = list(fields["commands"].items())
    if len(entries) > MAX_COMMANDS:
        raise fields["commands"].error(
            f"a recipe may have at most {MAX_COMMANDS} commands, not {len(entries)}"
        )
    commands: list[RecipeCommand] = []
    steps = () if scenario is None else scenario.steps
    actions = (step.action for step in steps)
    operations = {action.name for action in actions if isinstance(action, BackgroundAction)}
    for entry in entries:
        ends_story = scenario is not None and not commands
        parts = entry.fields("after", "do", "say")
        command = _command(parts, names, ends_story=ends_story)
        if command.takes_over or command.hands_back:
            names = replace(names, manual=command.takes_over)
        if commands and command.after < commands[-1].after:
            raise entry.error(
                f"its `after` is {command.after}, but the previous command's is "
                f"{commands[-1].after}: list the commands in order"
            )
        named_steps = tuple(
            _with_unique_name(step, data, operations) for step, data in command.steps
        )
        say = "" if parts.data.get("say") is None else parts["say"].text()
        commands.append(replace(command, steps=named_steps, say=say))
    return tuple(commands)


def _with_unique_name(
    step: Step, data: Mapping[str, Any], operations: set[str]
) -> tuple[Step, Mapping[str, Any]]:
    """Give a client request a unique name, so that the web UI need not choose one."""
    action = step.action
    if not isinstance(action, BackgroundAction):
        return step, data
    name = action.name
    count = 1
    while name and name in operations:
        count += 1
        name = f"{action.name}-{count}"
    operations.add(name)
    # The web UI does not wait for the reply, which appears as a later event.
    written = in_background(action, data, **({"name": name} if name else {}))
    return replace(step, action=replace(action, name=name, background=True)), written


def _command(fields: Fields, names: Names, *, ends_story: bool) -> RecipeCommand:
    after = fields["after"].integer(0, MAX_EVENTS)
    node = fields["do"]
    data = node.data
    if not isinstance(data, Mapping):
        raise node.error("a command must be one scenario step")
    if not data and "say" in fields:
        return RecipeCommand(after)
    if len(data) == 1:
        verb = next(iter(data))
        if verb == BY_HAND:
            return _takes_over(node, after, names, ends_story=ends_story)
        if verb == AUTOMATIC.name:
            return _hands_back(node, after, names)
        if verb in MESSAGE_VERBS:
            return RecipeCommand(after, on_message=_on_message(node, verb, names))
        if verb in verbs.VERBS and verbs.VERBS[verb].stands_for:
            expansion = [{step_data: data[verb]} for step_data in verbs.VERBS[verb].stands_for]
            return RecipeCommand(
                after,
                tuple((_step(step_data, node.path, names), step_data) for step_data in expansion),
            )
    protocol_verbs = verbs_of(names.protocol)
    for verb in data:
        if verb in protocol_verbs and protocol_verbs[verb].role is Role.WAITS:
            raise node.error(f"a recipe cannot use {verb}, because that step waits")
        if verb in protocol_verbs and Place.RECIPE not in protocol_verbs[verb].places:
            raise node.error(f"a recipe cannot use {verb}")
    step = _step(data, node.path, names)
    if isinstance(step.action, Workload) and step.action.operation_count > _MAX_OPERATIONS:
        raise node.error(
            f"a workload in a recipe may have at most {_MAX_OPERATIONS:,} operations, "
            f"not {step.action.operation_count:,}"
        )
    return RecipeCommand(after, ((step, data),))


def _step(data: Mapping[str, Any], path: Path, names: Names) -> Step:
    try:
        step = read_step(data, names)
    except ScenarioError as error:
        within = () if error.path == ("the step",) else error.path
        raise ScenarioError((*path, *within), error.reason) from error
    if targets_leader(step.action):
        raise ScenarioError(path, "a recipe cannot use leader, which may wait; name the node")
    return step


def _takes_over(node: DataNode, after: int, names: Names, *, ends_story: bool) -> RecipeCommand:
    if node.fields(BY_HAND)[BY_HAND].data is not True:
        raise node.error(f"write it as `{BY_HAND}: true`")
    if names.manual and not ends_story:
        raise node.error("the run already uses manual delivery")
    return RecipeCommand(after, takes_over=True)


def _hands_back(node: DataNode, after: int, names: Names) -> RecipeCommand:
    if names.protocol != ProtocolName.MULTI:
        raise node.error("only a Multi-Paxos run can return to automatic delivery")
    if node.fields(AUTOMATIC.name)[AUTOMATIC.name].data is not True:
        raise node.error(f"write it as `{AUTOMATIC.name}: true`")
    if not names.manual:
        raise node.error("the run already uses automatic delivery")
    return RecipeCommand(after, hands_back=True)


def _on_message(node: DataNode, verb: str, names: Names) -> OnMessage:
    if names.manual and (names.protocol, verb) != (ProtocolName.MULTI, "drop_message"):
        raise node.error(f"{verb} is not available with manual delivery; use deliver")
    return OnMessage(verb, **verbs.VERBS[verb].read(node.fields(verb)[verb], names))
