"""Bugs in recovery, and a copy of the source that has one in every process of the lab."""

import shutil
from pathlib import Path

from tests.support.paths import ROOT

BUGS = {
    # Each value is a file of paxos/multi_protocol, a piece of its source, and the replacement.
    "checkpoint loses a key": (
        "store.py",
        "data = json.loads(text)",
        "data = json.loads(text); data['entries'].pop('fruit', None)",
    ),
    "checkpoint loses the sessions": ("store.py", 'data["sessions"].items()', "()"),
    "checkpoint loses the leases": ("store.py", 'data.get("leases", {}).items()', "()"),
    "replay skips the commands": (
        "replica.py",
        "self.learner.apply(value, ())",
        "self.learner.applied = slot; self.context.emit(effects.Applied(slot, value))",
    ),
    "unmarked votes are dropped": (
        "records.py",
        "if slot > start.slot",
        "if start.slot < slot <= chosen.slot",
    ),
    "checkpoint is ignored": ("records.py", "checkpoint or Checkpoint()", "Checkpoint()"),
}


def plant(bug: str, folder: Path) -> None:
    """Copy the source to a folder, with a bug. ``python -m`` in that folder runs the copy."""
    for package in ("paxos", "node", "orchestrator"):
        shutil.copytree(ROOT / package, folder / package)
    for other in ROOT.iterdir():
        if not (folder / other.name).exists():
            (folder / other.name).symlink_to(other)
    name, correct, broken = BUGS[bug]
    path = folder / "paxos/multi_protocol" / name
    source = path.read_text()
    assert source.count(correct) == 1, f"{name} has changed: update the bug {bug!r}"
    path.write_text(source.replace(correct, broken))
