"""Descriptions and diffs of the broken variants, and the generator of their reference page.

A broken variant is a version of the protocol with one deliberate bug. The model checker has two
kinds of model: the node model runs our nodes, with disks and crashes, and the message-set model is
that of Lamport's ``Paxos.tla``.
"""

import inspect
import re
import sys
import textwrap
from collections.abc import Callable, Iterator
from dataclasses import dataclass, fields
from typing import Final

from orchestrator.verification.source_diff import source_diff
from paxos.events.rules import rule_label
from paxos.protocol import ROLES, Roles, Settings
from paxos.variants import GROUPS, LIVENESS, VARIANTS, MessageSetResults, ModelBounds, Variant
from paxos.variants.clauses import rule_links

_DOCSTRING: Final = re.compile(r'^ +""".*?"""\n', re.DOTALL | re.MULTILINE)
_COMMAND: Final = "paxos-lab variants --docs > docs/reference/variants.md"

Handler = Callable[..., object] | property

_OPENING: Final = """\
Paxos Lab includes {count} broken variants of single-decree Paxos, each with one small bug: {unsafe} violate safety, and the others only liveness. Those of [Multi-Paxos](#broken-multi-paxos) follow.
They show what each rule prevents, and that the log checker, the model checker and the fuzzer find real bugs.

In a clone, first run `make setup` and `. .venv/bin/activate`. `variant` explains one variant, with its diff and its shortest counterexample. `variants` tests them all with those three tools, and fails if one is not caught, or if correct Paxos is flagged:

```sh
paxos-lab variant ignore-accepted
paxos-lab variants
```

Each variant is a file under `paxos/variants/`. Its row names the rule of Paxos that it contradicts, and the first rule that [the checker](../explanation/checker.md#the-rules) reports, or liveness.

`paxos-lab variant NAME` also quotes the clause, and says where the bug occurred or is taught. It prints the smallest [models](../how-to/model-check-and-fuzz.md#the-model-checker) that expose the bug and the lengths of their counterexamples. In the node model, an input with all its effects is one step, and so is a crash. The message-set model has no disk, so a variant that forgets state at a restart violates another rule there than in a log. `paxos-lab fuzz` finds each bug within seeds 1 to {seeds}."""


def diff(variant: Variant) -> list[str]:
    """Return the change as the lines of a unified diff, without docstrings and comments."""
    lines: list[str] = []
    for change in changes(variant):
        lines += source_diff(*change.rows)
    return lines


def bounds(size: ModelBounds) -> str:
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
        parts.append(_count(size.disk_faults, "disk fault"))
    return ", ".join(parts)


def smallest(variant: Variant) -> list[str]:
    """Return sentences about the smallest models that expose a variant, and those that do not."""
    sentences = []
    if variant.counterexample_bounds is None:
        sentences.append(
            "It is a liveness bug, so no finite counterexample exists."
            if variant.violates == LIVENESS
            else "Node model: the shortest counterexample is too long for the model checker."
        )
    elif variant.violates == LIVENESS:
        sentences.append(
            f"Node model with {bounds(variant.counterexample_bounds)}: no value is ever chosen."
        )
    else:
        sentences.append(
            f"Node model with {bounds(variant.counterexample_bounds)}: "
            f"{rule_label(variant.violates)} is violated after {_count(variant.counterexample_steps, 'step')}."
        )
    if variant.disagreement_bounds is not None:
        sentences.append(
            f"Node model with {bounds(variant.disagreement_bounds)}: two values are chosen or learned "
            f"after {_count(variant.disagreement_steps, 'step')}."
        )
    exposure = variant.message_set_results
    if exposure is not None:
        sentences.append(
            f"Message-set model with {_bounds_of_messages(exposure)}: "
            f"{rule_label(exposure.violates)} is violated after {_count(exposure.counterexample_steps, 'step')}"
            + (
                "."
                if exposure.disagreement_steps is None
                else f", and two values are chosen or learned after {exposure.disagreement_steps}."
            )
        )
        if exposure.safe_ballots > 1:
            sentences.append(
                f"Choosing two values takes more than {exposure.safe_ballots} ballots, so a check of "
                f"agreement alone would miss this bug within {exposure.safe_ballots} ballots."
            )
    return sentences


def _bounds_of_messages(search: MessageSetResults) -> str:
    ballots = _count(search.ballots, "ballot")
    return f"{search.acceptors} acceptors, {search.values} values, {ballots}"


def markdown() -> str:
    """Return the text of docs/reference/variants.md."""
    unsafe_count = sum(variant.violates != LIVENESS for variant in VARIANTS.values())
    seeds = max(variant.max_fuzzer_seed for variant in VARIANTS.values())
    lines = [
        "# Broken variants",
        "",
        f"<!-- Generated by `{_COMMAND}`; a test checks that it is current. -->",
        "",
        _OPENING.format(count=len(VARIANTS), unsafe=unsafe_count, seeds=seeds),
    ]
    for title, group in GROUPS.items():
        lines += ["", f"## Broken {title}", ""]
        lines += ["| Variant | Bug | Contradicts | Violates |", "|---|---|---|---|"]
        lines += map(_table_row, group)
    return "\n".join(lines) + "\n"


def _table_row(variant: Variant) -> str:
    rules = rule_links(variant.name, "../explanation/paxos.md")
    return f"| `{variant.name}` | {variant.change} | {rules} | {rule_label(variant.violates)} |"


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
    role_changes = list(_changes_of_roles(variant))
    yield from role_changes
    if variant.correct_and_broken_code is not None and all(
        c.broken is not variant.correct_and_broken_code[1] for c in role_changes
    ):
        before, after = variant.correct_and_broken_code
        before_and_after = (
            ([] if before is None else source_without_comments(before)),
            source_without_comments(after),
        )
        yield Change(after.__name__, _owner(after), after, before, before_and_after)
    for name, value in variant.settings.items():
        before_and_after = [f"{name} = {getattr(Settings(), name)}"], [f"{name} = {value}"]
        yield Change(name, None, None, None, before_and_after)


def _changes_of_roles(variant: Variant) -> Iterator[Change]:
    for role_field in fields(Roles):
        broken = getattr(variant.roles, role_field.name)
        correct = getattr(ROLES, role_field.name)
        if broken is correct:
            continue
        if isinstance(broken, type):
            for name, member in vars(broken).items():
                if callable(member) or isinstance(member, property):
                    original = inspect.getattr_static(correct, name)
                    yield Change(
                        name,
                        broken,
                        member,
                        original,
                        (source_without_comments(original), source_without_comments(member)),
                    )
        else:
            # The correct protocol uses a lambda for this hook. The diff shows the equivalent named
            # function from `variant.repairs` instead.
            repair = variant.repairs.get(broken)
            before = [] if repair is None else _source_as(role_field.name, repair)
            before_and_after = before, _source_as(role_field.name, broken)
            yield Change(role_field.name, None, broken, None, before_and_after)


def _owner(function: Callable[..., object]) -> type | None:
    """Return the class that defines a function, if any."""
    name, _, inner = function.__qualname__.rpartition(".")
    owner = vars(sys.modules[function.__module__]).get(name) if inner and name else None
    return owner if isinstance(owner, type) else None


def shown_source(handler: Handler) -> str:
    """Return the dedented source of a function. ``@override`` is no part of a bug, so it is left out."""
    function = handler.fget if isinstance(handler, property) else handler
    assert function is not None, "cannot show the source of a property that has no getter"
    return textwrap.dedent(inspect.getsource(function)).replace("@override\n", "", 1)


def source_without_comments(handler: Handler) -> list[str]:
    """Return the source of a function without its docstring and comments."""
    lines = _DOCSTRING.sub("", shown_source(handler), count=1).splitlines()
    return [line for line in lines if not line.lstrip().startswith("#")]


def _source_as(name: str, function: Callable[..., object]) -> list[str]:
    """Return the source of a function, renamed to the hook that it implements."""
    signature, *body = source_without_comments(function)
    return [signature.replace(function.__name__, name, 1), *body]
