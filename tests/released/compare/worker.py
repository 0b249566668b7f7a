"""A process that records or replays cases with the code that is first on ``PYTHONPATH``.

    worker.py record FOLDER SEED NUMBER...
    worker.py replay FOLDER NAME...

``record`` writes each case's recipe to ``NAME.json``, and its export, if any, to ``NAME.yaml``.
Both print the outcomes as JSON, by case name.

This file, ``cases.py`` and ``outcomes.py`` run with the code of earlier releases too, so each of
their imports must also work there.
"""

import json
import os
import sys
import tomllib
from pathlib import Path

from ruamel.yaml import YAML

import paxos
from tests.released.compare.cases import random_case
from tests.released.compare.outcomes import Outcome, export_outcome, link_outcome

try:
    from orchestrator.course.assets.core_archive import scenario_data
except ModuleNotFoundError:
    # Its place in release 3.0.0 and earlier.
    from orchestrator.web.assets.core_archive import scenario_data

CODE = Path(paxos.__file__).parents[1]


def record(folder: Path, seed: int, number: int) -> str:
    """Generate a case, write its files, and return its name."""
    project = tomllib.loads((CODE / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    name, user = random_case(project["version"], seed, number, scenario_data())
    (folder / f"{name}.json").write_text(json.dumps(user.recipe) + "\n", encoding="utf-8")
    if user.result["scenario"] is not None:
        YAML().dump(user.result["scenario"], folder / f"{name}.yaml")
    return name


def outcomes(folder: Path, name: str) -> dict[str, Outcome]:
    """Run a case's link, and its export if it has one."""
    recipe = json.loads((folder / f"{name}.json").read_bytes())
    found = {"link": link_outcome(recipe, scenario_data())}
    if (export := folder / f"{name}.yaml").exists():
        found["export"] = export_outcome(export, recipe["seed"])
    return found


def main(action: str, folder_name: str, *words: str) -> None:
    wanted = os.environ["PYTHONPATH"].split(os.pathsep)[0]
    assert CODE.samefile(wanted), f"paxos was imported from {CODE}, not from {wanted}"
    folder, names = Path(folder_name), list(words)
    if action == "record":
        seed, *numbers = map(int, words)
        names = [record(folder, seed, number) for number in numbers]
    json.dump({name: outcomes(folder, name) for name in names}, sys.stdout)


if __name__ == "__main__":
    main(*sys.argv[1:])
