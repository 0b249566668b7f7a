"""Write down what users can store with this checkout, as the data that later ones must open.

To be run in the root of a clean checkout of the release, with Node on the path:

    .venv/bin/python -m tests.released.write_data

Commit the new folder then, which has the release's number for a name; one that is
there is left alone. Where the release's checkout has no such script, copy those
of this folder into it first. What real processes wrote differs each time, as do
the names of runs; all else is the same bytes.
"""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Mapping
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final

from node.directories import read_directory
from orchestrator.explore import write_scenario
from orchestrator.judging import judge_path
from orchestrator.places import HOME_VARIABLE
from orchestrator.stories import SEED
from paxos.events import Line, encode, line_id
from paxos.scenario.steps import VERBS
from paxos.simulator.fuzz import rare_collections
from tests.released import stored
from tests.released.played import (
    Fields,
    judged,
    note_fields,
    pin,
    play_recipe,
    play_scenario,
    play_seed,
    story_lines,
)
from tests.support.web.nodejs import ask_node

Played = dict[str, tuple[list[Line], Mapping[str, Any]]]
"""Lines by name, and what else is told of them."""

HERE: Final = Path(__file__).parent
SEEDS: Final = range(1, 61)
VARIANT: Final = "promise-omits-accepted"
"""What explorer and fuzz find a counterexample of."""

DISKS: Final = {"disks": ("n1", "n2"), "torn": ("n3",), "long-values": ("n1",)}
"""Whose state directories are kept of which scenarios, played by real processes."""

EXPORTED: Final = ("by hand from there", "counterexample")
"""Recipes whose log is kept as the page exports it: without the run's table."""


def main() -> None:
    """Write all of it, or say why not."""
    folder = HERE / version("paxos-lab")
    if folder.exists():
        sys.exit(f"{folder} is there: what was released stays as it is")
    with tempfile.TemporaryDirectory() as home:
        made = Path(home) / folder.name
        made.mkdir()
        _write_scenarios(made, Path(home))
        _write_runs(made, Path(home))
        _write_played(made, Path(home))
        found = [path for path in made.rglob("*") if path.is_file() and _speaks_of(path, home)]
        assert not found, f"these speak of this machine: {found}"
        shutil.copytree(made, folder)


def _speaks_of(path: Path, home: str) -> bool:
    data = path.read_bytes()
    return any(str(place).encode() in data for place in (home, Path.cwd(), Path.home()))


def _lab(home: Path, *words: str) -> None:
    """Run a command of the lab, as a user does; its run is ``logs/latest`` then."""
    command = [sys.executable, "-m", "orchestrator", *words]
    done = subprocess.run(
        command, env={**os.environ, HOME_VARIABLE: str(home)}, capture_output=True, check=False
    )
    # A rule that is broken, or in doubt, is what some are for.
    assert done.returncode in {0, 1, 3}, done.stderr.decode()


def _write_scenarios(made: Path, home: Path) -> None:
    """Those that use all of the format, and what explorer and fuzz save."""
    used = {verb for data in stored.SCENARIOS.values() for step in data["steps"] for verb in step}
    assert used >= VERBS.keys(), f"no scenario uses {VERBS.keys() - used}"
    folder = made / "scenarios"
    folder.mkdir()
    for name, data in stored.SCENARIOS.items():
        write_scenario(folder / f"{name}.yaml", data)
    for words in (["explore"], ["fuzz", "--seeds", "1..60", "--nodes", "3", "--jobs", "1"]):
        _lab(home, *words, "--variant", VARIANT)
        (saved,) = (home / "logs" / "latest").glob("*.yaml")
        shutil.copy(saved, folder)


def _write_runs(made: Path, home: Path) -> None:
    """Folders of runs, state directories of their nodes, and what this checkout reads there."""
    disks: dict[str, Any] = {}
    by_explorer = f"{VARIANT}-shortest"
    for name, world in (
        ("disks", "local"),
        ("torn", "local"),
        ("long-values", "local"),
        (by_explorer, "local"),
        (by_explorer, "sim"),
        ("by-hand", "sim"),
    ):
        file = made / "scenarios" / f"{name}.yaml"
        seed = ["--seed", str(SEED)] if world == "sim" else []
        # Each on new disks.
        own = home / f"{name}-{world}"
        _lab(own, "scenario", str(file), "--world", world, "--nodes", "3", *seed)
        if name != "long-values":
            shutil.copytree(own / "logs" / "latest", made / "runs" / own.name)
        for node in DISKS.get(name, ()):
            (disk,) = (own / "state" / "local").glob(f"*/{node}")
            shutil.copytree(disk, made / "disks" / name / node)
            disks[f"{name}/{node}"] = read_directory(disk)
    _write_rows(made / "disks.json", disks)


def _write_played(made: Path, home: Path) -> None:
    """Links, an exported log, and digests of all that is played in virtual time."""
    with rare_collections():
        seeds: Played = {f"seed {seed}": play_seed(seed) for seed in SEEDS}
        stories: Played = {f"story {name}": (lines, {}) for name, lines in story_lines()}
        recipes = stored.recipes()
        runs: Played = {name: play_recipe(recipe) for name, recipe in recipes.items()}
        scenarios: Played = {
            path.name: play_scenario(path, _seed_of(path), home / "played")
            for path in sorted((made / "scenarios").iterdir())
        }
    fields: Fields = {}
    played: dict[str, Played] = {
        "seeds": seeds,
        "stories": stories,
        "recipes": runs,
        "scenarios": scenarios,
    }
    for found in played.values():
        for lines, _ in found.values():
            note_fields(fields, lines)
    _write_rows(made / "fields.json", fields)
    for kind, found in played.items():
        pins = {name: {**pin(lines, fields), **told} for name, (lines, told) in found.items()}
        _write_rows(made / f"{kind}.json", pins)

    _write_links(made, recipes, {**runs, "tour": stories["story tour"]})
    exported = {}
    (made / "exported").mkdir()
    for name in EXPORTED:
        path = made / "exported" / f"{name.replace(' ', '-')}.jsonl"
        path.write_bytes(b"".join(map(encode, runs[name][0])))
        exported[path.name] = judged(judge_path(path).as_json())
    _write_rows(made / "exported.json", exported)


def _seed_of(scenario: Path) -> int:
    """The seed that a scenario says it is to be played with, or the stories'."""
    found = re.search(r"--seed (\d+)", scenario.read_text(encoding="utf-8"))
    return SEED if found is None else int(found[1])


def _write_links(made: Path, recipes: dict[str, Any], runs: Played) -> None:
    """A link to the middle of each recipe's run, and of a story."""
    moments = {}
    for name, (lines, _) in runs.items():
        story = {"source": {"kind": "story", "name": name}}
        shown = {"recipe": recipes[name]} if name in recipes else story
        moments[name] = {**shown, "at": line_id(lines[len(lines) // 2]), "instance": 1}
    written = ask_node("../../released/page.mjs", {"moments": list(moments.values())})["written"]
    links = {
        name: {"link": link, **moment}
        for (name, moment), link in zip(moments.items(), written, strict=True)
    }
    _write_rows(made / "links.json", links)


def _write_rows(path: Path, data: Mapping[str, Any]) -> None:
    """Write an object as JSON, a row for each name, so that a difference reads like a list."""
    rows = [f"{json.dumps(name)}: {json.dumps(entry)}" for name, entry in data.items()]
    path.write_text("{\n" + ",\n".join(rows) + "\n}\n", encoding="utf-8")


if __name__ == "__main__":
    main()
