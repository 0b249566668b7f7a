"""Simulation of seeds, stories, recipes and scenarios, and digests of the resulting logs.

A :data:`Pin` holds the number of events in a log and their digest. The digest covers only
the fields that the release wrote, so a later release may add fields at any depth. Each
block of events also has a short digest, which locates the first difference.
"""

import hashlib
import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import zip_longest
from pathlib import Path
from typing import Any, Final

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import SEED, _count, _names, _varied
from orchestrator.results.writer import collect
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.implementations import implementation_of
from orchestrator.verification.simulation import play_sim
from paxos.events import Event
from paxos.sandbox import run_to_bytes
from paxos.sandbox.replay import replay
from paxos.scenario import parse
from paxos.simulator.fuzz import _Run
from paxos.simulator.implementation import CORRECT
from paxos.simulator.plan import make_plan
from paxos.simulator.player import play
from paxos.simulator.world import World

Pin = dict[str, Any]
Fields = dict[str, Any]
"""A tree of field names: each name maps to the fields nested under it."""

PART: Final = 50
"""The number of events in a block that has its own digest."""
_PART_DIGITS: Final = 4

WORDS: Final = frozenset({"title", "predict", "say", "expectation"})
"""Fields that hold a scenario's display text. Digests omit them, so they can be reworded.

Digests do cover ``reason`` and ``evidence``, because stored scenarios match their text.
"""

_encode = json.JSONEncoder(ensure_ascii=False, separators=(",", ":"), sort_keys=True).encode


def recorded(folder: Path, name: str) -> dict[str, Any]:
    """Read a JSON file that a release wrote."""
    found: dict[str, Any] = json.loads((folder / f"{name}.json").read_text(encoding="utf-8"))
    return found


# --- digests -------------------------------------------------------------------------------


def note_fields(fields: Fields, events: Iterable[Event]) -> None:
    """Add the field names of these events to ``fields``, grouped by event type."""
    for event in events:
        state_fields = {name: value for name, value in event.items() if name not in WORDS}
        _note(fields.setdefault(event["event"], {}), state_fields)


def _note(fields: Fields, value: object) -> None:
    if isinstance(value, Mapping):
        for name, inner in value.items():
            _note(fields.setdefault(name, {}), inner)
    elif isinstance(value, Sequence) and not isinstance(value, str):
        for inner in value:
            _note(fields, inner)


def _only(fields: Fields, value: Any) -> Any:
    """Return a value without the fields that the release did not write."""
    if isinstance(value, Mapping):
        return {name: _only(fields[name], inner) for name, inner in value.items() if name in fields}
    if isinstance(value, list | tuple):
        return [_only(fields, inner) for inner in value]
    return value


def as_released(then: Any, now: Any) -> Any:
    """Return ``now`` without the fields that ``then`` lacks."""
    fields: Fields = {}
    _note(fields, then)
    return _only(fields, now)


def pin(events: Sequence[Event], fields: Fields) -> Pin:
    """Return the number of events and their digests, computed over the given fields."""
    rows = [_encode(_only(fields.get(event["event"], {}), event)) for event in events]
    parts = ["\n".join(rows[first : first + PART]) for first in range(0, len(rows), PART)]
    return {
        "lines": len(rows),
        "sha256": _sha256("\n".join(rows).encode()),
        "parts": "".join(_sha256(part.encode())[:_PART_DIGITS] for part in parts),
    }


def _sha256(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def departures(then: Mapping[str, Pin], now: Mapping[str, Pin]) -> list[str]:
    """Describe each run that differs from the release, and where it first differs."""
    return [
        f"{name}: {'; '.join(found)}"
        for name, released in then.items()
        if (found := list(_departed(released, now.get(name))))
    ]


def _departed(then: Pin, now: Pin | None) -> Iterator[str]:
    if now is None:
        yield "missing"
        return
    if then["sha256"] != now["sha256"]:
        parts = zip_longest(_parts(then), _parts(now))
        first = next((place for place, (old, new) in enumerate(parts) if old != new), 0)
        yield (
            f"first difference in events {first * PART + 1} to {(first + 1) * PART}, "
            f"with {now['lines']} events now and {then['lines']} in the release"
        )
    for name, released in then.items():
        if name in {"lines", "sha256", "parts"}:
            continue
        found = as_released(released, now[name])
        if found != released:
            yield f"{name}: {found}; the release had {released}"


def _parts(made: Pin) -> list[str]:
    digits = made["parts"]
    return [digits[place : place + _PART_DIGITS] for place in range(0, len(digits), _PART_DIGITS)]


# --- seeds, stories, recipes, scenarios ------------------------------------------------------


def play_seed(seed: int) -> tuple[list[Event], dict[str, str]]:
    """Run a fuzzer seed, and return its events and a digest of each node's final disk."""
    run = _Run(make_plan(seed), CORRECT)
    try:
        run.perform()
    except Exception as error:
        error.add_note(f"seed {seed}")
        raise
    run.world.read_disks()
    return run.world.lines, _disks(run.world)


def _disks(world: World) -> dict[str, str]:
    found = {}
    for node in world.nodes.values():
        files = node.disk.files
        data = b"".join(name.encode() + files.read(name) for name in files.names())
        found[f"the disk of {node.name}"] = _sha256(data)[:16]
    return found


def story_events() -> Iterator[tuple[str, list[Event]]]:
    """Yield the name and the events of every story.

    This skips the checker and parses each file once, which saves most of the time.
    """
    for story in _names().values():
        scenario = parse(story.path.stem, scenario_data()[story.scenario])
        if story.variant is not None:
            scenario = _varied(scenario, story.variant)
        played = play(scenario, _count(scenario), SEED, implementation_of(scenario.variant))
        yield story.name, played.events


def play_recipe(recipe: Mapping[str, Any]) -> tuple[list[Event], dict[str, Any]]:
    """Run a recipe, and return its events, the position of each command, and the verdict."""
    answer, data = run_to_bytes(recipe, scenario_data())
    places = {name: answer[name] for name in ("given", "stood")}
    return events_of(data), {**places, "verdict": answer["verdict"]["verdict"]}


def play_scenario(path: Path, seed: int, home: Path) -> tuple[list[Event], dict[str, Any]]:
    """Simulate a scenario file, and return its events, verdict and expectation results."""
    scenario = read_scenario(path)
    place, played = play_sim(scenario, scenario.node_counts[0], seed, path.stem, replay=replay)
    result = collect(LabPaths(home), place, played)
    data = result.verdict.as_json()
    met = [one["met"] for one in data["expectations"]]
    events = events_of((result.folder / "events.jsonl").read_bytes())
    return events, {"seed": seed, "verdict": verdict_facts(data), "met": met}


def events_of(data: bytes) -> list[Event]:
    """Parse the events of a log."""
    return [json.loads(row) for row in data.splitlines()]


def verdict_facts(verdict: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce a verdict to facts: each rule's result, the violations, and conformance."""
    return {
        **{name: rule["verdict"] for name, rule in verdict["rules"].items()},
        "broken": [[found["rule"], found["at"]] for found in verdict["violations"]],
        "conformance": verdict["conformance"]["verdict"],
    }
