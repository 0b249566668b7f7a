"""Stories: reproducible simulator runs of the shipped scenarios, for playback in the web UI.

There is a story for every scenario of both protocols, for every recorded counterexample, and for
some scenarios combined with a broken variant. The server generates them on demand and caches
them, and a static site contains them as files. Generating all of them takes a few seconds.
"""

import inspect
import re
import tempfile
import threading
from collections.abc import Iterator
from dataclasses import asdict, dataclass, fields, is_dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any, Final

from orchestrator.results.writer import collect
from orchestrator.scenarios.catalog import (
    BROKEN,
    DISJOINT_QUORUMS,
    FOLDER,
    broken_names,
    scenario_names,
)
from orchestrator.scenarios.multi_catalog import BROKEN_MULTI, broken_multi_names, multi_paths
from orchestrator.scenarios.reading import read_with_data
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.resources import CODE
from orchestrator.verification.simulation import play_sim
from orchestrator.verification.variant_docs import (
    Change,
    Handler,
    changes,
    diff,
    shown_source,
    smallest,
    source_without_comments,
)
from paxos import protocol
from paxos.events.quorums import sizes_field
from paxos.events.rules import rule_label
from paxos.protocol import ROLES, Roles
from paxos.scenario import Scenario
from paxos.variants import GROUPS, LIVENESS, VARIANTS, Principle, Variant
from paxos.variants.multi import VARIANTS as _MULTI_VARIANTS
from paxos.variants.multi.variant import MultiVariant as _MultiVariant

SEED: Final = 7
"""The seed of every story. A test checks that each story shows its lesson with this seed."""

FILES: Final = ("events.jsonl", "run.json", "verdict.json", "why.json", "scenario.json")
"""The files of a story."""

# The cluster size to use for a scenario that allows several.
_PREFERRED_NODE_COUNT: Final = 5

_WITH_VARIANT: Final = (
    ("tour", "ignore-accepted"),
    ("intro", "ignore-accepted"),
    ("basic", "strict-accept"),
    ("bridge", "accepts-once"),
    ("crash-majority", "never-retries"),
    ("disk-faults", "promises-copied"),
)
"""Scenarios of the correct protocol that also have a story with a broken variant."""

_SHOWN_BY_SETTINGS: Final = {"no-backoff": ("duel",), "ranges-starve": ("ranges",)}
"""Variants that only change settings, and the scenarios that use the same settings."""

_LESSONS: Final = {
    Principle.PHASES: "two-phases",
    Principle.ONE_VALUE: "one-value",
    Principle.BINDING: "binding",
    Principle.QUORUMS: "majorities",
    Principle.MINORITY: "minority",
    Principle.PERSISTENCE: "persistence",
    Principle.NUMBERS: "numbers",
    Principle.SCHEMES: "schemes",
    Principle.RETRIES: "retries",
}
"""The lesson in ``web/lessons/single_lessons.js`` that teaches each principle."""

_MULTI_LESSONS: Final = {
    "promise-one-slot": "log",
    "commit-any-ballot": "gaps",
    "applied-slot-reused": "gaps",
    "leader-reads-alone": "reads",
    "expire-without-log": "lock",
    "edited-lists": "voters",
    "counts-once-accepted": "voters",
    "removed-node-votes": "voters",
    "snapshot-without-voters": "voters",
}
"""The lesson in ``web/lessons/multi_lessons.js`` for each Multi-Paxos variant that has one."""


class UnknownStory(KeyError):
    """There is no story with the given name. The message is meant for the user."""

    def __str__(self) -> str:
        return str(self.args[0])


@dataclass(frozen=True, slots=True)
class _Story:
    """The source of a story.

    Attributes:
        name: the name used in URLs, such as ``broken--number-reused-shortest``.
        kind: ``scenario``, ``counterexample`` or ``exhibit``.
        variant: the variant to run, for a scenario file that names none.
    """

    name: str
    kind: str
    path: Path
    variant: Variant | None = None

    @property
    def scenario(self) -> str:
        """The scenario's name, as in ``scenarios.json``."""
        return self.path.relative_to(FOLDER).with_suffix("").as_posix()


_SIMULATION_LOCK: Final = threading.Lock()
_READ_LOCK: Final = threading.Lock()
_PARSE_LOCK: Final = threading.Lock()


def stories_json() -> dict[str, Any]:
    """Return the content of ``stories.json``. It runs no story, so it returns quickly."""
    return {"v": 1, "stories": list_stories()}


def list_stories() -> list[dict[str, Any]]:
    """List all stories in teaching order; see ``docs/tutorial/experiments.md``."""
    return [_entry(story) for story in _all_stories().values()]


def story_files(name: str) -> dict[str, bytes]:
    """Return the files of one story, running it if necessary.

    Raises:
        UnknownStory: there is no story with this name.
    """
    if name not in _all_stories():
        raise UnknownStory(f"there is no story {name!r}")
    # Concurrent callers wait for the first one, so that no story runs twice.
    with _SIMULATION_LOCK:
        return dict(_simulated_files(name))


@cache
def _all_stories() -> dict[str, _Story]:
    multi = [_Story(name, "scenario", path) for name, path in multi_paths().items()]
    multi += [_broken_multi_story(name) for name in broken_multi_names()]
    return _names() | {story.name: story for story in multi}


def _broken_multi_story(variant: str) -> _Story:
    return _Story(f"broken-multi--{variant}", "counterexample", BROKEN_MULTI / f"{variant}.yaml")


@cache
def _names() -> dict[str, _Story]:
    """Return the stories of single-decree Paxos, by name."""
    names = (*scenario_names(), DISJOINT_QUORUMS)
    stories = [_Story(name, "scenario", FOLDER / f"{name}.yaml") for name in names]
    stories += [
        _Story(f"broken--{name}", "counterexample", BROKEN / f"{name}.yaml")
        for name in broken_names()
    ]
    # These violate no rule, so they are apart from the scenarios that `paxos-lab broken` runs.
    stories += [
        _Story(f"broken--{path.stem}", "counterexample", path)
        for path in sorted((BROKEN / LIVENESS).glob("*.yaml"))
    ]
    stories += [
        _Story(f"{name}--{variant}", "exhibit", FOLDER / f"{name}.yaml", VARIANTS[variant])
        for name, variant in _WITH_VARIANT
    ]
    return {story.name: story for story in stories}


@cache
def _simulated_files(name: str) -> dict[str, bytes]:
    story = _all_stories()[name]
    scenario = _scenario(story)
    data = _read(story.path)[1]
    if story.variant is not None:
        data = data | {
            "title": scenario.title,
            "variant": scenario.variant,
            "breaks": scenario.breaks,
            "notice": scenario.notice,
        }
    place, record = play_sim(scenario, _count(scenario), SEED, name)
    with tempfile.TemporaryDirectory() as folder:
        result = collect(LabPaths(Path(folder)), place, record)
        files = {
            file: (result.folder / file).read_bytes() for file in FILES if file != "scenario.json"
        }
    files["scenario.json"] = indented(data).encode() + b"\n"
    return files


def _scenario(story: _Story) -> Scenario:
    scenario, _ = _read(story.path)
    return scenario if story.variant is None else _varied(scenario, story.variant)


def _read(path: Path) -> tuple[Scenario, dict[str, Any]]:
    # Parsing the YAML takes longer than running most stories, so each file is parsed once,
    # even if several server threads ask for it at the same time.
    with _READ_LOCK:
        return _read_once(path)


_read_once = cache(read_with_data)


def _count(scenario: Scenario) -> int:
    return (
        _PREFERRED_NODE_COUNT
        if _PREFERRED_NODE_COUNT in scenario.node_counts
        else scenario.node_counts[0]
    )


def _varied(scenario: Scenario, variant: Variant) -> Scenario:
    return replace(
        scenario,
        title=f"{scenario.title} (broken by {variant.name})",
        notice=f"{variant.change} {variant.story}",
        variant=variant.name,
        breaks=variant.violates,
    )


def _entry(story: _Story) -> dict[str, Any]:
    scenario = _scenario(story)
    safe = scenario.breaks in {None, LIVENESS}
    return {
        "name": story.name,
        "title": scenario.title,
        "kind": story.kind,
        "protocol": scenario.protocol,
        "variant": scenario.variant,
        "breaks": scenario.breaks,
        "scenario": story.scenario,
        "seed": SEED,
        "nodes": _count(scenario),
        **sizes_field(scenario.quorums),
        "manual": scenario.manual,
        "predict": scenario.predict,
        "notice": scenario.notice,
        # The verdict that the scenario expects. A test compares it with the actual verdict.
        "verdict": "ok" if safe else "violated",
        "files": list(FILES),
    }


# --- scenarios -----------------------------------------------------------------------------


def scenarios_json() -> dict[str, Any]:
    """Return every scenario as the plain data that ``paxos.scenario.parse`` takes.

    Scenarios that break the protocol on purpose are named ``broken/…``. Those of Multi-Paxos
    are named ``multi/…`` and ``broken-multi/…``.
    """
    plain = [story for story in _all_stories().values() if story.variant is None]
    return {"v": 1, "scenarios": {story.scenario: _read(story.path)[1] for story in plain}}


# --- variants ------------------------------------------------------------------------------


def variants_json() -> dict[str, Any]:
    """Return the content of ``variants.json``: every variant, with its changed source code."""
    # Older Python versions fail if two threads parse source code at the same time.
    with _PARSE_LOCK:
        return {"v": 1, "variants": [*_variants()], "multi_variants": [*_multi_entries()]}


@cache
def _multi_entries() -> tuple[dict[str, Any], ...]:
    return tuple(map(_multi_entry, _MULTI_VARIANTS.values()))


def _multi_entry(variant: _MultiVariant) -> dict[str, Any]:
    # This module imports the fuzzer, which the first story of a page load should not wait for.
    from orchestrator.verification.multi import variants as multi_variants  # noqa: PLC0415

    story = _broken_multi_story(variant.name)
    scenario = _scenario(story)
    assert scenario.breaks is not None, "a variant's scenario must name the rule that it violates"
    return {
        "name": variant.name,
        "protocol": scenario.protocol,
        "change": f"{variant.title}.",
        "consequence": variant.consequence,
        "breaks": scenario.breaks,
        "rule_label": rule_label(scenario.breaks),
        "lesson": _MULTI_LESSONS.get(variant.name),
        "story": f"{scenario.predict} {scenario.notice}",
        "diff": [_diff_line(line) for line in multi_variants.diff(variant.name)],
        "stories": [story.name],
    }


@cache
def _variants() -> tuple[dict[str, Any], ...]:
    return tuple(_variant(variant, part) for part, group in GROUPS.items() for variant in group)


def _variant(variant: Variant, part: str) -> dict[str, Any]:
    edits = list(changes(variant))
    handlers = [_handler(change) for change in edits if change.broken is not None]
    broken, correct = _for_the_editor(variant, edits)
    return {
        "name": variant.name,
        "change": variant.change,
        "breaks": variant.violates,
        "rule_label": rule_label(variant.violates),
        "insight": str(variant.principle),
        "lesson": _LESSONS[variant.principle],
        "seen_in": variant.seen_in,
        "story": variant.story,
        "diff": [_diff_line(line) for line in diff(variant)],
        "smallest": smallest(variant),
        "part": part,
        "where": handlers[0]["where"] if handlers else None,
        "class": handlers[0]["class"] if handlers else None,
        "handler": broken,
        "handlers": handlers,
        "repair": correct,
        "reference": _reference(edits, broken + correct),
        "settings": dict(variant.settings),
        "steps": variant.counterexample_steps,
        "bounds": None
        if variant.counterexample_bounds is None
        else asdict(variant.counterexample_bounds),
        "safe_ballots": None
        if variant.message_set_results is None
        else variant.message_set_results.safe_ballots,
        "stories": [*_stories_of(variant)],
    }


def _reference(hook_changes: list[Change], source: str) -> list[list[str]]:
    """List the fields of an edited handler's class, and of the protocol's classes that it names."""
    owner = hook_changes[0].owner
    if is_dataclass(owner):
        source += str([field.type for field in fields(owner)])
    words = {*re.findall(r"\w+", source), "Ballot", "Proposal"}
    mentioned = {name: getattr(protocol, name) for name in protocol.__all__ if name in words}
    classes = {"self": owner, **mentioned} if hook_changes[0].broken else {}
    return [
        [name, ", ".join(field.name for field in fields(class_))]
        for name, class_ in classes.items()
        if is_dataclass(class_)
    ]


_DIFF_KINDS: Final = {"+": "add", "-": "del", " ": "same"}


def _diff_line(line: str) -> list[str]:
    return [_DIFF_KINDS[line[0]], line[1:]]


def _handler(change: Change) -> dict[str, Any]:
    assert change.broken is not None, "the change must replace a function, not a setting"
    owner = change.owner
    return {
        "name": _function(change.broken).__name__,
        "class": None if owner is None else owner.__name__,
        "where": _where(change.broken),
        "source": shown_source(change.broken),
        "correct": _correct(change),
    }


def _correct(change: Change) -> dict[str, Any] | None:
    """Describe the correct protocol's counterpart of a change, or return ``None``."""
    if change.correct is None:
        if change.name not in Roles.__dataclass_fields__:
            return None
        # A field of ``Roles`` whose default does nothing.
        where = _where(Roles)
        owner = Roles
        source = shown_source(getattr(ROLES, change.name))
        return {"name": change.name, "class": owner.__name__, "where": where, "source": source}
    owners = change.owner.__mro__[1:] if change.owner is not None else ()
    first = next((base for base in owners if change.name in vars(base)), None)
    return {
        "name": _function(change.correct).__name__,
        "class": None if first is None else first.__name__,
        "where": _where(change.correct),
        "source": shown_source(change.correct),
    }


def _for_the_editor(variant: Variant, hook_changes: list[Change]) -> tuple[str, str]:
    """Return the broken source code, and repaired source code with the same function names."""
    if variant.correct_and_broken_code is None:
        correct_lines, broken_lines = hook_changes[0].rows
        return "\n".join(broken_lines), "\n".join(correct_lines) + "\n"
    correct, broken = variant.correct_and_broken_code
    if correct is not None:
        return shown_source(broken), shown_source(correct)
    repairs = (
        "\n".join(source_without_comments(repair)).replace(repair.__name__, function.__name__, 1)
        + "\n"
        for function, repair in variant.repairs.items()
    )
    return "\n\n".join(map(shown_source, variant.repairs)), "\n\n".join(repairs)


def _function(handler: Handler) -> Any:
    return handler.fget if isinstance(handler, property) else handler


def _where(handler: Handler | type) -> str:
    return Path(inspect.getfile(_function(handler))).relative_to(CODE).as_posix()


def _stories_of(variant: Variant) -> Iterator[str]:
    for story in _names().values():
        names = {
            _read(story.path)[0].variant,
            None if story.variant is None else story.variant.name,
        }
        if variant.name in names:
            yield story.name
    yield from _SHOWN_BY_SETTINGS.get(variant.name, ())
