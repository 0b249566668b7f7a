"""Recipes: the complete input of a sandbox run, as plain data that fits in a link.

A recipe may come from an untrusted link, so every size is bounded and the whole recipe is
validated before anything runs. A story is a bundled scenario with which a recipe may start.
:mod:`paxos.runner.recipe_commands` reads the fields ``commands`` and ``limits``.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from paxos.protocols import PROTOCOL_NAMES, ProtocolName, protocol_info
from paxos.quorums import NOT_WITH_VARIANT
from paxos.runner.recipe_commands import (
    BY_HAND,
    DEFAULT_LINES,
    DEFAULT_MS,
    RecipeCommand,
    check_size,
    read_commands,
    read_limits,
    read_sandbox_field,
)
from paxos.runner.script import AtEvent, TimedCommand, rows_of
from paxos.sandbox.own_implementation import implementation_named
from paxos.scenario import Names, Scenario, ScenarioError, parse
from paxos.scenario.file import QUORUMS
from paxos.scenario.multi import fields as multi_fields
from paxos.scenario.reading import DataNode, Fields, dotted
from paxos.scenario.steps import read_settings
from paxos.simulator.implementation import CORRECT, Implementation, with_sizes
from paxos.variants import UnknownVariant

VERSION: Final = 1
MAX_NODES: Final = 9
MAX_SEED: Final = 2**53 - 1
"""The largest integer that JavaScript and Python both hold exactly."""
_MAX_QUOTED_CHARS: Final = 60

INSTANCE: Final = "fruit"
"""The default instance name, as in a scenario."""

Stories = Mapping[str, Any]
"""The scenarios that a recipe may start with, as plain data, by name (``broken/number-reused``)."""

RunReport = Mapping[str, Any]
"""The result that :func:`paxos.sandbox.running.run` returns."""


class SandboxError(Exception):
    """The request cannot be carried out. The message is meant for the user."""


def quoted(value: object) -> str:
    """Return a value's ``repr`` for an error message, shortened if it is long."""
    text = repr(value)
    return text if len(text) <= _MAX_QUOTED_CHARS else f"{text[:_MAX_QUOTED_CHARS]}…"


@dataclass(frozen=True, slots=True)
class Recipe:
    """A validated recipe.

    Attributes:
        manual: whether the run uses manual delivery from the start.
        instances: the instance names. They are numbered from 1 in this order.
        settings: the nodes' settings, as name and value.
        story: the name of the scenario that runs first, or ``None``.
        most_lines: the maximum number of events in the log.
        most_ms: the maximum virtual time after the last command.
        protocol: ``single`` or ``multi``. A Multi-Paxos recipe has no instances.
        release: the release that wrote the recipe, such as ``0.10.0``, if the recipe names it.
        title: the title of a run that has no scenario, if the recipe gives one.
        name: the name of the exported scenario that the recipe comes from, if any.
        written: the recipe's ``commands`` and ``limits``, as plain data.
    """

    seed: int
    node_count: int
    manual: bool
    instances: tuple[str, ...]
    settings: tuple[tuple[str, Any], ...] = ()
    commands: tuple[RecipeCommand, ...] = ()
    story: str | None = None
    scenario: Scenario | None = None
    implementation: Implementation = CORRECT
    most_lines: int = DEFAULT_LINES
    most_ms: int = DEFAULT_MS
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)
    release: str | None = field(default=None, kw_only=True)
    title: str | None = field(default=None, kw_only=True)
    name: str | None = field(default=None, kw_only=True)
    written: Mapping[str, Any] = field(default_factory=dict, kw_only=True, compare=False)

    @property
    def members(self) -> tuple[str, ...]:
        """The node names."""
        return tuple(f"n{number}" for number in range(1, self.node_count + 1))

    @property
    def rows(self) -> dict[str, list[str]]:
        """The instance names of each ``measure`` step, keyed by its row in the results table."""
        return rows_of(self.scenario)

    def script(self) -> list[TimedCommand[RecipeCommand]]:
        """Return the commands, each with the event count that triggers it."""
        return [
            TimedCommand(command, AtEvent(command.after, self.most_ms)) for command in self.commands
        ]


def read_recipe(data: object, stories: Stories) -> Recipe:
    """Parse and validate a recipe. ``docs/reference/stored-formats.md`` describes the format.

    Raises:
        SandboxError: the recipe is invalid. The message names the first problem, and where in
            the recipe it is.
    """
    node = DataNode(data)
    try:
        check_size(node)
    except ScenarioError as error:
        raise SandboxError(error.reason) from error
    try:
        return _read(node, stories)
    except ScenarioError as error:
        place = dotted(error.path) if error.path else "the recipe"
        raise SandboxError(f"{place}: {error.reason}") from error


def kept(recipe: Mapping[str, Any], report: RunReport, at: int) -> list[dict[str, Any]]:
    """Return the commands that affect the first ``at`` events of a run, as plain data.

    Args:
        recipe: the run's recipe, as plain data.
        report: the run's result. Only its keys ``given`` and ``stood`` are used; see
            :func:`paxos.sandbox.running.commanded`.
        at: the length of the prefix, in events.

    Returns:
        The commands. A command runs early if the log stops growing before it has ``after``
        events. In that case, ``after`` is replaced by the number of events that the log had when
        the command ran. The returned commands reproduce the first ``at`` events, no matter which
        commands are added after them.
    """
    commands = zip(recipe.get("commands", ()), report["given"], report["stood"], strict=False)
    return [
        {**command, "after": min(command["after"], issued_after)}
        for command, issued_after, unchanged_count in commands
        if unchanged_count < at
    ]


def forked(
    recipe: Mapping[str, Any], report: RunReport, at: int, step: Mapping[str, Any]
) -> dict[str, Any]:
    """Return a fork's recipe: the commands :func:`kept` up to an event, and one new step."""
    commands = [*kept(recipe, report, at), {"after": at, "do": dict(step)}]
    return {**recipe, "commands": commands}


def rewound(
    recipe: Mapping[str, Any], report: RunReport, at: int, *, is_manual: bool
) -> dict[str, Any]:
    """Return a recipe that repeats the first ``at`` events and then uses manual delivery.

    Args:
        is_manual: whether the run uses manual delivery from the start.
    """
    commands = kept(recipe, report, at)
    # The run must stop at event `at` and wait for the user. A `by_hand` command makes it do so.
    # If delivery is already manual, that command is needed only when the recipe has a scenario
    # and no commands: a scenario continues until the first command interrupts it.
    scenario_continues = recipe.get("scenario") is not None and not commands
    becomes_manual = is_manual or any(command["do"].get(BY_HAND) is True for command in commands)
    if scenario_continues or not becomes_manual:
        commands.append({"after": at, "do": {BY_HAND: True}})
    return {**recipe, "commands": commands}


def _read(node: DataNode, stories: Stories) -> Recipe:
    fields = node.fields(
        "v",
        "seed",
        "nodes",
        "quorums",
        "protocol",
        "variant",
        "manual",
        "scenario",
        "settings",
        "instances",
        "limits",
        "commands",
        "release",
        "title",
    )
    if (version := fields["v"].data) != VERSION or isinstance(version, bool):
        raise fields["v"].error(f"the sandbox reads recipes of version {VERSION}, not {version!r}")
    node_count = fields["nodes"].integer(1, MAX_NODES)
    variant = _text_or_none(fields, "variant")
    manual = fields.boolean("manual", default=False)
    story = _text_or_none(fields, "scenario")
    scenario = None
    written_protocol = (
        None
        if fields.data.get("protocol") is None
        else ProtocolName(fields["protocol"].text(among=PROTOCOL_NAMES))
    )
    protocol = written_protocol or ProtocolName.SINGLE
    instances: tuple[str, ...] = ()
    if story is None and not protocol_info(protocol).has_instances:
        if fields.data.get("instances"):
            raise fields["instances"].error("Multi-Paxos has slots instead, so leave this out")
    elif story is None:
        instances = fields.texts("instances") or (INSTANCE,)
        if len(set(instances)) != len(instances) or len(instances) > MAX_NODES:
            raise fields["instances"].error(f"list at most {MAX_NODES} names, all different")
    else:
        scenario = _story(fields["scenario"], story, stories)
        if node_count not in scenario.node_counts:
            sizes = " or ".join(map(str, scenario.node_counts))
            raise fields["nodes"].error(f"{story} is written for {sizes} nodes, not {node_count}")
        for name in ("instances", "settings"):
            if fields.data.get(name):
                raise fields[name].error(f"{story} has its own {name}, so leave this out")
        if "manual" in fields and manual is not scenario.manual:
            raise fields["manual"].error(f"must be {str(scenario.manual).lower()}, as in {story}")
        if written_protocol not in (None, scenario.protocol):
            raise fields["protocol"].error(f"must be {scenario.protocol}, as in {story}")
        protocol = scenario.protocol
        variant = variant or scenario.variant
        manual = scenario.manual
        instances = scenario.instances
    most_lines, most_ms = read_limits(fields)
    measured = (name for row_instances in rows_of(scenario).values() for name in row_instances)
    members = tuple(f"n{number}" for number in range(1, node_count + 1))
    names = Names(members, (*instances, *measured), manual=manual, protocol=protocol)
    quorums = _quorums(fields, names, scenario)
    if quorums and variant:
        raise fields["variant"].error(NOT_WITH_VARIANT)
    return Recipe(
        seed=fields["seed"].integer(0, MAX_SEED),
        node_count=node_count,
        manual=manual,
        instances=instances,
        settings=_settings(fields, names),
        commands=read_commands(fields, names, scenario),
        story=story,
        scenario=scenario,
        implementation=with_sizes(_implementation(fields, variant, protocol), quorums),
        most_lines=most_lines,
        most_ms=most_ms,
        protocol=protocol,
        release=_release(fields),
        title=_text_or_none(fields, "title"),
        written={name: node.data[name] for name in ("commands", "limits") if node.data.get(name)},
    )


def recipe_of_export(
    scenario: Scenario, node_count: int, seed: int, implementation: Implementation = CORRECT
) -> Recipe:
    """Return the recipe of a scenario that has ``sandbox``. Its steps, if any, run first.

    Raises:
        ScenarioError: ``sandbox`` is invalid.
    """
    sandbox = read_sandbox_field(scenario, node_count)
    return Recipe(
        seed=seed,
        node_count=node_count,
        manual=scenario.manual,
        instances=scenario.instances,
        settings=scenario.settings,
        commands=sandbox.commands,
        scenario=scenario if scenario.steps else None,
        implementation=with_sizes(implementation, scenario.quorums),
        most_lines=sandbox.most_lines,
        most_ms=sandbox.most_ms,
        protocol=scenario.protocol,
        release=scenario.release,
        title=scenario.title,
        name=scenario.name,
    )


def _release(fields: Fields) -> str | None:
    release = _text_or_none(fields, "release")
    if release is not None and not re.fullmatch(r"[0-9]+\.[0-9]+\.[0-9]+", release):
        raise fields["release"].error(f"must be a version such as 0.10.0, not {quoted(release)}")
    return release


def _settings(fields: Fields, names: Names) -> tuple[tuple[str, Any], ...]:
    if not fields.data.get("settings"):
        return ()
    if names.protocol == ProtocolName.MULTI:
        return tuple(multi_fields.SETTINGS.read(fields["settings"], names))
    return read_settings(fields["settings"])


def _quorums(fields: Fields, names: Names, scenario: Scenario | None) -> tuple[int, int] | None:
    if fields.data.get("quorums") is None:
        return None if scenario is None else scenario.quorums
    sizes: tuple[int, int] = QUORUMS.shape.read(fields["quorums"], names)
    if scenario is not None and sizes != scenario.quorums:
        raise fields["quorums"].error(f"{scenario.name} has its own quorums, so leave this out")
    return sizes


def _text_or_none(fields: Fields, name: str) -> str | None:
    return None if fields.data.get(name) is None else fields[name].text()


def _story(node: DataNode, name: str, stories: Stories) -> Scenario:
    data = stories.get(name)
    if data is None:
        raise node.error(f"there is no scenario {name!r}")
    try:
        return parse(name.rsplit("/", 1)[-1], data)
    except ScenarioError as error:
        raise node.error(f"{name} cannot be read: {error}") from error


def _implementation(fields: Fields, variant: str | None, protocol: ProtocolName) -> Implementation:
    try:
        return implementation_named(variant, protocol)
    except UnknownVariant as error:
        raise fields["variant"].error(str(error)) from error
