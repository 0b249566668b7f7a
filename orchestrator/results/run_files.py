"""Recognition of the directories in ``logs/``, and the files in them, that a run wrote itself."""

import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Final

from orchestrator.results.store_trials import SCENARIO, is_store_trial
from orchestrator.utils.json_io import object_in

_FIXED_NAMES: Final = frozenset(
    {
        ".closing.json",
        ".killed",
        ".run.json",
        "columns.bin",
        "events.jsonl",
        "figures.json",
        "history.jsonl",
        "latency.json",
        "latency.svg",
        "orchestrator.jsonl",
        "parts.json",
        "run.json",
        "scenario.yaml",
        "start.json",
        "steps.txt",
        "summary.json",
        "summary.txt",
        "trial.json",
        "truncated",
        "verdict.json",
        "why.json",
    }
)
"""Every fixed name that any release writes to a run directory."""
_NODE_LOG: Final = re.compile(r"[ng]\d+\.jsonl")
_STORE_TRIAL: Final = re.compile(rf"\d{{8}}-\d{{6}}-{SCENARIO}-[a-z0-9_]{{8}}")
_STORE_TRIAL_PART: Final = re.compile(r"kv\.[a-z]+")


def is_copy(folder: Path) -> bool:
    """Return whether a run directory lacks its run's name: the user has copied or renamed it."""
    if is_store_trial(folder):
        return not _STORE_TRIAL.fullmatch(folder.name)
    name = object_in(folder / "run.json").get("run")
    return isinstance(name, str) and name != folder.name


def is_run_file(name: str, run_description: Mapping[str, Any]) -> bool:
    """Return whether a run with this ``run.json`` writes a file of this name."""
    replay = f"{run_description.get('scenario')}.yaml"
    return name in _FIXED_NAMES or name == replay or bool(_NODE_LOG.fullmatch(name))


def added_entries(folder: Path) -> list[str]:
    """List the entries of a run directory that the run did not write."""
    run_description = object_in(folder / "run.json")

    def is_own(path: Path) -> bool:
        if path.is_symlink():
            return False
        if path.is_dir():
            return bool(_STORE_TRIAL_PART.fullmatch(path.name))
        return is_run_file(path.name, run_description)

    return sorted(path.name for path in folder.iterdir() if not is_own(path))
