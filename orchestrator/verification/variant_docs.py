"""Descriptions and diffs of the broken variants, and the generator of their reference page."""

import difflib
import inspect
import re
import sys
import textwrap
from collections.abc import Callable, Iterator
from dataclasses import dataclass, fields
from typing import Final

from paxos.protocol import ROLES, Roles, Settings
from paxos.variants import GROUPS, LIVENESS, TOLD, VARIANTS, InMessages, Size, Variant

_CONTEXT: Final = 100
"""Lines of context in a diff, enough to show a complete handler."""
_DOCSTRING: Final = re.compile(r'^ +""".*?"""\n', re.DOTALL | re.MULTILINE)
_COMMAND: Final = "paxos-lab variants --docs > docs/reference/variants.md"

Handler = Callable[..., object] | property

_NONE: Final = "-"

_OPENING: Final = """\
{count} protocols that are wrong, each by one small change, with the real bug behind it.
They show what each rule prevents, and that checker, explorer and simulator find it.
`make variants` tries all of them and fails if one survives.
`paxos-lab variant NAME` tells the story of one, and plays its shortest schedule.
Each is a file below `paxos/variants/`, listed in the `__init__.py` beside it.

*Breaks first* is the rule that the checker reports first from a log.
*Whole nodes* is the smallest model of the explorer that shows it (nodes / that propose / values / ballots, and where there are any / crashes / faults of a disk), and the steps to it: an input with all of its effects is one step, and so is a crash.
*Two values* is one in which it finds two values chosen, or learned, and the steps to that; a dash where that is not within its reach.
*Messages* is its other model, that of `Paxos.tla`: acceptors / values / ballots, the rule that breaks first there and the steps to it, and the steps to two values chosen, or learned.
It has no disk, so what forgets at a restart breaks R6 over a log, and the rule named there later.
*Safe at* is how many ballots still keep agreement there.
*Seeds* is within how many seeds of `paxos-lab fuzz` it is found.
What is marked *{told}* was not looked up where it happened.
"""


def diff(variant: Variant) -> list[str]:
    """Return the change as the lines of a unified diff, without docstrings and comments."""
    rows: list[str] = []
    for change in changes(variant):
        rows += _diff(*change.rows)
    return rows


def bounds(size: Size) -> str:
    """Describe a model size in words."""
    parts = [
        f"{size.nodes} nodes",
        f"{size.proposing} proposing",
        _count(size.values, "value"),
        _count(size.ballots, "ballot"),
    ]
    if size.crashes:
        parts.append(_count(size.crashes, "crash", "es"))
    if size.disk_faults:
        parts.append(f"{_count(size.disk_faults, 'fault')} of a disk")
    return ", ".join(parts)


def smallest(variant: Variant) -> list[str]:
    """Return sentences about the smallest models that expose a variant, and those that do not."""
    told = []
    if variant.exposed_by is None:
        told.append(
            "No finite schedule shows it: something good stays away for ever."
            if variant.breaks == LIVENESS
            else "Whole nodes: not within reach of the explorer, the shortest schedule is too long."
        )
    elif variant.breaks == LIVENESS:
        told.append(f"Whole nodes: {bounds(variant.exposed_by)}: no schedule chooses a value.")
    else:
        told.append(f"Whole nodes: {bounds(variant.exposed_by)}; {_count(variant.steps, 'step')}.")
    if variant.two_values_at is not None:
        told.append(
            f"Two values: {bounds(variant.two_values_at)}; "
            f"{_count(variant.two_values_steps, 'step')}."
        )
    found = variant.in_messages
    if found is not None:
        told.append(
            f"Messages alone: {_bounds_of_messages(found)}; "
            f"{found.rule} after {_count(found.steps, 'step')}"
            + (
                "."
                if found.two_values_steps is None
                else f", two values after {found.two_values_steps}."
            )
        )
        if found.safe_ballots > 1:
            told.append(
                f"With {found.safe_ballots} ballots, whatever the schedule, at most one value is "
                "chosen: a bound is a bound."
            )
    return told


def _bounds_of_messages(found: InMessages) -> str:
    ballots = _count(found.ballots, "ballot")
    return f"{found.acceptors} acceptors, {found.values} values, {ballots}"


def markdown() -> str:
    """Return the text of docs/reference/variants.md."""
    rows = [
        "# Broken variants",
        "",
        f"<!-- Made by `{_COMMAND}`; a test keeps it true. -->",
        "",
        _OPENING.format(count=len(VARIANTS), told=TOLD[1:-1]),
        "| Variant | Breaks first | Whole nodes | Two values | Messages | Safe at | Seeds | Seen in |",
        "|---|---|---|---|---|---|---|---|",
        *(_row(variant) for variant in VARIANTS.values()),
    ]
    for title, group in GROUPS.items():
        rows += ["", f"## Broken {title}"]
        for variant in group:
            rows += ["", *_section(variant)]
    return "\n".join(rows) + "\n"


def _row(variant: Variant) -> str:
    nodes = messages = safe = _NONE
    if variant.exposed_by is not None:
        steps = "never chosen" if variant.breaks == LIVENESS else variant.steps
        nodes = f"{_figures(variant.exposed_by)}: {steps}"
    two = _NONE
    if variant.two_values_at is not None:
        two = f"{_figures(variant.two_values_at)}: {variant.two_values_steps}"
    found = variant.in_messages
    if found is not None:
        size = f"{found.acceptors}/{found.values}/{found.ballots}"
        messages = f"{size}: {found.rule} {found.steps}, {found.two_values_steps or _NONE}"
        safe = str(found.safe_ballots or _NONE)
    return (
        f"| [{variant.name}](#{variant.name}) | {variant.breaks} | {nodes} | {two} | {messages} "
        f"| {safe} | {variant.seeds} | {variant.seen_in} |"
    )


def _section(variant: Variant) -> list[str]:
    return [
        f"### {variant.name}",
        "",
        variant.change,
        f"It takes away: *{variant.insight}*.",
        "",
        f"Seen in {variant.seen_in}. {variant.story}",
        "",
        *smallest(variant),
        "",
        "```diff",
        *diff(variant),
        "```",
    ]


def _figures(size: Size) -> str:
    figures = [size.nodes, size.proposing, size.values, size.ballots]
    if size.crashes or size.disk_faults:
        figures += [size.crashes, size.disk_faults]
    return "/".join(map(str, figures))


def _count(number: int | None, word: str, ending: str = "s") -> str:
    return f"{number} {word}" if number == 1 else f"{number} {word}{ending}"


# --- the diff -----------------------------------------------------------------------------


@dataclass(frozen=True, slots=True)
class Change:
    """One change that a variant makes, with its counterpart in the correct protocol.

    Attributes:
        name: the name of the handler or setting.
        owner: the class that defines the broken handler; ``None`` for a function or a setting.
        broken: the broken handler; ``None`` for a setting.
        correct: the handler that it replaces; ``None`` if there is none, or only a default.
        rows: the source lines before and after the change, without docstrings and comments.
    """

    name: str
    owner: type | None
    broken: Handler | None
    correct: Handler | None
    rows: tuple[list[str], list[str]]


def changes(variant: Variant) -> Iterator[Change]:
    """Yield a variant's changes in display order."""
    of_roles = list(_changes_of_roles(variant))
    yield from of_roles
    if variant.shown is not None and all(one.broken is not variant.shown[1] for one in of_roles):
        before, now = variant.shown
        rows = ([] if before is None else bare_source(before)), bare_source(now)
        yield Change(now.__name__, _owner(now), now, before, rows)
    for name, value in variant.settings.items():
        rows = [f"{name} = {getattr(Settings(), name)}"], [f"{name} = {value}"]
        yield Change(name, None, None, None, rows)


def _changes_of_roles(variant: Variant) -> Iterator[Change]:
    for part in fields(Roles):
        broken, correct = getattr(variant.roles, part.name), getattr(ROLES, part.name)
        if broken is correct:
            continue
        if isinstance(broken, type):
            for name, member in vars(broken).items():
                if callable(member) or isinstance(member, property):
                    was = inspect.getattr_static(correct, name)
                    yield Change(name, broken, member, was, (bare_source(was), bare_source(member)))
        else:
            rows = _source_of_default(part.name), bare_source(broken)
            yield Change(part.name, None, broken, None, rows)


def _owner(function: Callable[..., object]) -> type | None:
    """Return the class that defines a function, if any."""
    name, _, inner = function.__qualname__.rpartition(".")
    found = vars(sys.modules[function.__module__]).get(name) if inner and name else None
    return found if isinstance(found, type) else None


def bare_source(thing: Handler) -> list[str]:
    """Return the source of a function without its docstring and comments."""
    function = thing.fget if isinstance(thing, property) else thing
    assert function is not None, "a property can be read"
    source = textwrap.dedent(inspect.getsource(function))
    rows = _DOCSTRING.sub("", source, count=1).splitlines()
    rows = [row for row in rows if not row.lstrip().startswith("#")]
    # A role's own module must quote its class name in annotations; remove those quotes.
    return [re.sub(r'tuple\["(\w+)"', r"tuple[\1", row) for row in rows]


def _source_of_default(name: str) -> list[str]:
    """Return the line of ``Roles`` that defines a field's default."""
    rows = inspect.getsource(Roles).splitlines()
    return [row.strip() for row in rows if row.strip().startswith(f"{name}:")][-1:]


def _diff(correct: list[str], broken: list[str]) -> list[str]:
    if any("super()." in row for row in broken):
        # The broken handler wraps the correct one, so the diff removes nothing.
        correct = []
    rows = list(difflib.unified_diff(correct, broken, lineterm="", n=_CONTEXT))[2:]
    return [row for row in rows if not row.startswith("@@")]
