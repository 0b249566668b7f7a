"""Steps that the recorders of both protocols share. ``made`` is the folder being recorded."""

import json
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from node.state.formatting import read_directory
from orchestrator.course.assets.core_archive import scenario_data
from paxos import sandbox
from tests.released.lab_home import install_runs, lab, live_cluster
from tests.support.web.nodejs import ask_node

PART_EVENT_COUNT: Final = 150
"""The size of a part, in the live runs that are recorded in several parts."""


def run_to_verdict(home: Path, *words: str) -> None:
    """Run a command that may report a violation (exit code 1) or an unknown verdict (3)."""
    lab(home, *words, exit_codes=(0, 1, 3))


def copy_latest_run(home: Path, made: Path, name: str) -> None:
    """Record the latest run of a home under a name."""
    shutil.copytree(home / "logs" / "latest", made / "runs" / name)


def copy_container_runs(containers: Path, made: Path) -> None:
    """Record the runs of ``write_container_runs.py``, and the scenarios that live runs export."""
    shutil.copytree(containers / "runs", made / "runs", dirs_exist_ok=True)
    for run in containers.glob("runs/live-*"):
        shutil.copy(run / "scenario.yaml", made / "scenarios" / f"{run.name}.yaml")


@contextmanager
def recording(made: Path, home: Path, name: str, *flags: str) -> Iterator[Path]:
    """Start a live run in ``home``; afterwards record its folder and its exported scenario."""
    with live_cluster(home, *flags):
        yield home
    copy_latest_run(home, made, name)
    shutil.copy(made / "runs" / name / "scenario.yaml", made / "scenarios" / f"{name}.yaml")


def write_parts(made: Path, home: Path, commands: Iterable[str], *flags: str) -> None:
    """Record each part of a long live run, and the scenario that its second part exports."""
    with live_cluster(home, *flags, PAXOS_LAB_PART_EVENTS=str(PART_EVENT_COUNT)):
        for command in commands:
            lab(home, *command.split())
    for table in (home / "logs").glob("[0-9]*/run.json"):
        number = json.loads(table.read_bytes())["part"]["number"]
        shutil.copytree(table.parent, made / "runs" / f"live-part-{number}")
    shutil.copy(made / "runs/live-part-2/scenario.yaml", made / "scenarios/live-part-2.yaml")


def write_export(made: Path, name: str, recipe: Mapping[str, Any]) -> dict[str, Any]:
    """Record the scenario file that the web UI exports for a recipe, and return its data."""
    scenario: dict[str, Any] = sandbox.run(recipe, scenario_data())["scenario"]
    (text,) = ask_node("../../released/page.mjs", {"scenarios": [scenario]})["files"]
    (made / "scenarios" / export_name(name)).write_text(text, encoding="utf-8")
    return scenario


def export_name(recipe_name: str) -> str:
    """Return the file name of a recipe's exported scenario."""
    return f"sandbox-{recipe_name.replace(' ', '-')}.yaml"


def write_disk_contents(made: Path) -> None:
    """Record what this release reads from each recorded state directory."""
    disks = made / "disks"
    folders = sorted(disks.glob("*/n*/"))
    contents = {path.relative_to(disks).as_posix(): read_directory(path) for path in folders}
    write_rows(made / "disks.json", contents)


def write_run_list(made: Path, home: Path) -> None:
    """Record what ``paxos-lab runs --json`` reports about each recorded run."""
    names = install_runs(made, home / "logs")
    listed = {run["run"]: run for run in json.loads(lab(home, "runs", "--json"))}
    write_rows(made / "runs.json", {name: listed[run] for name, run in names.items()})


def write_links(made: Path, moments: Mapping[str, Mapping[str, Any]]) -> None:
    """Record each moment with the link that the web UI writes for it."""
    written = ask_node("../../released/page.mjs", {"moments": list(moments.values())})["written"]
    links = {
        name: {"link": link, **moment}
        for (name, moment), link in zip(moments.items(), written, strict=True)
    }
    write_rows(made / "links.json", links)


def write_rows(path: Path, data: Mapping[str, Any]) -> None:
    """Write an object as JSON, one line per key, so that diffs are easy to read."""
    rows = [f"{json.dumps(name)}: {json.dumps(entry)}" for name, entry in data.items()]
    path.write_text("{\n" + ",\n".join(rows) + "\n}\n", encoding="utf-8")
