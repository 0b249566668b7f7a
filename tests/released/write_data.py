"""Record the data that users can store with this checkout, which later releases must open.

Run it in the root of a clean checkout of the release. It needs Node.js, etcdctl and openssl:

    .venv/bin/python -m tests.released.write_data [VERSION] --containers FOLDER

FOLDER holds the runs that ``write_container_runs.py`` recorded with the same checkout.
VERSION names the new folder and defaults to the installed package's version. An existing
folder is never overwritten. If the release's checkout has older scripts, copy those of this
folder into it first. The output of real processes, the names of runs and the timestamps in
archives differ each time; everything else is reproducible byte for byte.

The files are stored as the release wrote them, with two exceptions: the schema comment of
a scenario file gets a neutral path, and the record of a live run loses its port and token.
The Multi-Paxos data is in the subfolder ``multi``. Its disks, and all runs, are ZIP archives.
"""

import argparse
import json
import shutil
import sys
import tempfile
from collections.abc import Mapping
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final

from node.state.formatting import read_directory
from orchestrator.course.assets.stories import SEED
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import PROJECT
from orchestrator.verification.explore import write_scenario
from paxos.check import check_and_replay_path
from paxos.events import Event, encode, event_id_of
from paxos.grading.exercises.file import assembled
from paxos.scenario.steps import VERBS
from paxos.simulator.seed_loop import rare_collections
from tests.released import stored
from tests.released.grades import write_grades
from tests.released.lab_home import lab, live_cluster
from tests.released.played import (
    Fields,
    note_fields,
    pin,
    play_recipe,
    play_scenario,
    play_seed,
    story_events,
    verdict_facts,
)
from tests.released.questions import write_questions
from tests.released.recording import (
    copy_container_runs,
    copy_latest_run,
    recording,
    run_to_verdict,
    write_disk_contents,
    write_export,
    write_links,
    write_parts,
    write_rows,
    write_run_list,
)
from tests.released.write_multi_data import write_multi_data
from tests.support.core.exercise_answers import OTHER_STYLE
from tests.support.node_cluster import accept, cluster

Played = dict[str, tuple[list[Event], Mapping[str, Any]]]
"""The events of each run, and further facts to record about it, by the run's name."""

HERE: Final = Path(__file__).parent
SEEDS: Final = range(1, 61)
VARIANT: Final = "promise-omits-accepted"
"""The broken variant for which the model checker and the fuzzer save a counterexample."""

DISKS: Final = {"disks": ("n1", "n2"), "torn": ("n3",), "long-values": ("n1",)}
"""The nodes whose state directories are recorded after each scenario on real processes."""

EXPORTED: Final = ("by hand from there", "counterexample", "quorums", "disjoint quorums")
"""Recipes whose log is recorded as the web UI exports it, without ``run.json``."""


def main() -> None:
    """Write the folder of a release, unless it exists."""
    parser = argparse.ArgumentParser(description="Record the data that this release stores.")
    parser.add_argument(
        "version",
        nargs="?",
        default=version("paxos-lab"),
        help="name of the new folder (default: %(default)s, the installed version)",
    )
    parser.add_argument(
        "--containers", type=Path, required=True, help="the folder of write_container_runs.py"
    )
    arguments = parser.parse_args()
    folder = HERE / arguments.version
    if folder.exists():
        sys.exit(f"{folder} exists, and released data is never rewritten; pass a new version")
    with tempfile.TemporaryDirectory() as temporary:
        home = Path(temporary)
        made = home / folder.name
        made.mkdir()
        _write_scenarios(made, home)
        write_questions(made, home / "questions")
        copy_container_runs(arguments.containers, made)
        _write_runs(made, home)
        _write_stepped_run(made, home / "stepped")
        _write_runs_with_classes(made, home / "classes")
        _write_live_runs(made, home)
        write_parts(made, home / "parts", stored.LIVE_PARTS)
        _write_recovered_cluster(made, home / "recovered")
        _write_run_on_older_disk(made, home / "older-disk")
        _write_upgraded_disk(made, home / "upgraded")
        _write_trials(made, home)
        write_grades(made / "grades", home / "grades")
        write_disk_contents(made)
        write_multi_data(made / "multi", home / "multi", arguments.containers / "multi")
        _replace_schema_paths(made)
        write_run_list(made, home / "listed")
        write_run_list(made / "multi", home / "multi" / "listed")
        _write_played(made, home)
        found = [path for path in made.rglob("*") if path.is_file() and _has_local_path(path, home)]
        assert not found, f"these files contain a path of this machine: {found}"
        for pattern in ("runs/*", "multi/runs/*", "multi/disks/*", "multi/trials/*"):
            for large in sorted(made.glob(pattern)):
                _archive(large)
        shutil.copytree(made, folder)


def _archive(folder: Path) -> None:
    """Replace a folder with a ZIP archive, to keep the checkout small."""
    shutil.make_archive(str(folder), "zip", folder)
    shutil.rmtree(folder)


def _has_local_path(path: Path, home: Path) -> bool:
    data = path.read_bytes()
    places = (home, Path.cwd(), Path.home(), sys.prefix, f"{tempfile.gettempdir()}/")
    return any(str(place).encode() in data for place in places)


def _replace_schema_paths(made: Path) -> None:
    """Replace this checkout's path in the comment that points editors to the schema."""
    for path in made.rglob("*.yaml"):
        local = f"$schema={PROJECT.as_uri()}/".encode()
        path.write_bytes(path.read_bytes().replace(local, b"$schema=file:///paxos-lab/"))


def _write_scenarios(made: Path, home: Path) -> None:
    """Record scenarios that use every verb, and those from the sandbox, ``explore`` and ``fuzz``."""
    used = {verb for data in stored.SCENARIOS.values() for step in data["steps"] for verb in step}
    assert used >= VERBS.keys(), f"no scenario uses {VERBS.keys() - used}"
    folder = made / "scenarios"
    folder.mkdir()
    for name, data in stored.SCENARIOS.items():
        write_scenario(folder / f"{name}.yaml", data)
    recipes = stored.recipes()
    exports = [write_export(made, name, recipes[name]) for name in stored.EXPORTED_AS_SCENARIOS]
    assert {"sandbox" in export for export in exports} == {False, True}
    for words in (["explore"], ["fuzz", "--seeds", "1..60", "--nodes", "3", "--jobs", "1"]):
        run_to_verdict(home, *words, "--variant", VARIANT)
        (saved,) = (home / "logs" / "latest").glob("*.yaml")
        shutil.copy(saved, folder)
    lab(home, "explore", "--nodes", "3", "--quorums", "2,1", exit_codes=(1,))
    (saved,) = (home / "logs" / "latest").glob("*.yaml")
    shutil.copy(saved, folder / "disjoint-quorums-shortest.yaml")


def _write_runs(made: Path, home: Path) -> None:
    """Record the run folders of scenarios, and the state directories of their nodes."""
    by_explorer = f"{VARIANT}-shortest"
    for name, world in (
        ("disks", "local"),
        ("torn", "local"),
        ("long-values", "local"),
        (by_explorer, "local"),
        (by_explorer, "sim"),
        ("by-hand", "sim"),
        ("quorums", "local"),
        ("disjoint-quorums-shortest", "sim"),
    ):
        file = made / "scenarios" / f"{name}.yaml"
        seed = ["--seed", str(SEED)] if world == "sim" else []
        # A separate home gives each run new disks.
        own = home / f"{name}-{world}"
        run_to_verdict(own, "scenario", str(file), "--world", world, "--nodes", "3", *seed)
        if name != "long-values":
            copy_latest_run(own, made, own.name)
        for node in DISKS.get(name, ()):
            (disk,) = (own / "state" / "local").glob(f"*/{node}")
            shutil.copytree(disk, made / "disks" / name / node)


def _write_stepped_run(made: Path, home: Path) -> None:
    """Record a run that has waited at each of its stops."""
    lab(home, "scenario", str(made / "scenarios" / "stops.yaml"), "--world", "local", "--step")
    copy_latest_run(home, made, "stops-local")


def _write_runs_with_classes(made: Path, home: Path) -> None:
    """Record a scenario on a student's correct answers, and one on a faulty acceptor."""
    home.mkdir()
    for name, source, world, exit_code in (
        ("classes-passed", assembled(OTHER_STYLE)[0], "local", 0),
        ("classes-failed", stored.WRONG_ACCEPTOR, "sim", 1),
    ):
        (home / "my_paxos.py").write_text(source, encoding="utf-8")
        words = ("scenario", "late-proposer", "--world", world, "--classes", "my_paxos.py")
        lab(home, *words, exit_codes=(exit_code,), cwd=home)
        copy_latest_run(home, made, name)


def _write_live_runs(made: Path, home: Path) -> None:
    """Record live runs: without a proposal (verdict unknown), with faults, and manual."""
    with live_cluster(home / "live-idle"):
        lab(home / "live-idle", "restart", "n2")
    copy_latest_run(home / "live-idle", made, "live-idle")
    with recording(made, home / "live-faults", "live-faults") as own:
        for command in stored.LIVE_FAULTS:
            lab(own, *command.split())
    with recording(made, home / "live-manual", "live-manual", "--manual") as own:
        for command in stored.LIVE_MANUAL:
            lab(own, *command.split())


def _write_recovered_cluster(made: Path, home: Path) -> None:
    """Record the state of a cluster whose n3 was recovered from a damaged disk."""
    state = home / "state" / "local" / "3"
    with live_cluster(home):
        lab(home, "propose", "n1", "apple")
        lab(home, "learned")
    segment = state / "n3" / "segment-000001.jsonl"
    segment.write_bytes(segment.read_bytes().replace(b"apple", b"ample", 1))
    lab(home, "recover", "n3", "--world", "local", "--nodes", "3")
    with recording(made, home, "live-recovered"):
        lab(home, "propose", "n3", "pear")
        lab(home, "learned")
        lab(home, "propose", "n1", "fig", "--instance", "1")
        # This file stays behind if the machine restarts during a live run.
        (record,) = (home / "state" / "live").glob("*.json")
        write_rows(made / "live.json", json.loads(record.read_bytes()) | {"port": 0, "token": ""})
    shutil.copytree(state, made / "disks" / "recovered")


def _write_run_on_older_disk(made: Path, home: Path) -> None:
    """Record a live run in which n2 starts on an older copy of its disk."""
    disk = home / "state" / "local" / "3" / "n2"
    with live_cluster(home):
        lab(home, "propose", "n1", "apple")
        lab(home, "learned")
        lab(home, "stop", "n2")
        shutil.copytree(disk, home / "copy")
        lab(home, "start", "n2")
        lab(home, "stop", "n2")
        shutil.rmtree(disk)
        shutil.move(home / "copy", disk)
        lab(home, "start", "n2", "--unsafe-older-disk")
    copy_latest_run(home, made, "live-older-disk")


def _write_upgraded_disk(made: Path, home: Path) -> None:
    """Record a disk that release 0.1.0 created and that this release has appended to."""
    home.mkdir()
    with cluster(home) as nodes:
        node = nodes["n2"]
        shutil.rmtree(node.state_dir)
        shutil.copytree(HERE / "0.1.0" / "disks" / "disks" / "n2", node.state_dir)
        node.start(PAXOS_CLUSTER=read_directory(node.state_dir)["cluster"])
        assert accept(node, 9, 1, "fig").HasField("accepted")
        node.terminate()
    shutil.copytree(node.state_dir, made / "disks" / "upgraded" / "n2")


def _write_trials(made: Path, home: Path) -> None:
    """Record the runs of ``paxos-lab try``: a program and a class, each passing and failing."""
    work = home / "trials"
    examples = PROJECT / "examples"
    lab(work, "try", "--skeleton", "python", str(work / "skeleton"))
    (work / "wrong.py").write_text(stored.WRONG_ACCEPTOR, encoding="utf-8")
    # A passing acceptor stores no run, so the passing program is a complete node.
    for name, folder, exit_code, words in (
        (
            "program-passed",
            examples,
            0,
            ["--only", "cluster.traps", "--", sys.executable, "node.py"],
        ),
        ("program-failed", work / "skeleton", 1, ["--", sys.executable, "acceptor.py"]),
        ("class-passed", examples, 0, ["--only", "class.processes", "acceptor_class.py"]),
        ("class-failed", work, 1, ["wrong.py"]),
    ):
        lab(work / name, "try", "--time", "300", *words, exit_codes=(exit_code,), cwd=folder)
        copy_latest_run(work / name, made, f"try-{name}")


def _write_played(made: Path, home: Path) -> None:
    """Record links, exported logs, and the digests of all simulated runs."""
    with rare_collections():
        seeds: Played = {f"seed {seed}": play_seed(seed) for seed in SEEDS}
        stories: Played = {f"story {name}": (events, {}) for name, events in story_events()}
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
        for events, _ in found.values():
            note_fields(fields, events)
    write_rows(made / "fields.json", fields)
    for kind, found in played.items():
        pins = {name: {**pin(events, fields), **facts} for name, (events, facts) in found.items()}
        write_rows(made / f"{kind}.json", pins)

    _write_links(made, recipes, {**runs, "tour": stories["story tour"]})
    exported = {}
    (made / "exported").mkdir()
    for name in EXPORTED:
        path = made / "exported" / f"{name.replace(' ', '-')}.jsonl"
        path.write_bytes(b"".join(map(encode, runs[name][0])))
        exported[path.name] = verdict_facts(check_and_replay_path(path).as_json())
    write_rows(made / "exported.json", exported)


def _seed_of(scenario: Path) -> int:
    """Return the seed that a scenario file names, or else the seed of the stories."""
    seed = read_scenario(scenario).seed
    return SEED if seed is None else seed


def _write_links(made: Path, recipes: dict[str, Any], runs: Played) -> None:
    """Record a link to the middle of each recipe's run, and of a story."""
    moments = {}
    for name, (events, _) in runs.items():
        story = {"source": {"kind": "story", "name": name}}
        shown = {"recipe": recipes[name]} if name in recipes else story
        moments[name] = {**shown, "at": event_id_of(events[len(events) // 2]), "instance": 1}
    write_links(made, moments)


if __name__ == "__main__":
    main()
