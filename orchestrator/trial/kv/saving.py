"""The files that a part of ``try --kv`` leaves in its run directory."""

import itertools
import os
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from orchestrator.trial.kv import diagram, page
from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.journal import seconds
from orchestrator.trial.kv.observations import Stall
from orchestrator.trial.kv.results import StoreResult
from orchestrator.trial.report import Outcome, PartResult, printable
from paxos.checker.registers import History, Violation, to_edn

DISK_LIMIT_BYTES: Final = 8 << 20
DISK_LIMIT_FILE_COUNT: Final = 200
"""How much is saved of each node's directory."""


def save(
    cluster: StoreCluster,
    folder: Path,
    result: PartResult,
    violation: Violation | None,
    stall: Stall | None = None,
) -> None:
    """Write the files of a part that has ended, and give a failure the times of its steps."""
    history = History(cluster.clients.operations, cluster.faults)
    (folder / "history.edn").write_text(to_edn(history), encoding="utf-8")
    stderr = {name: node.stderr for name, node in cluster.nodes.items()}
    for name, output in stderr.items():
        (folder / f"{name}.stderr").write_bytes(output)
    times_ns = [diagram.step_time_ns(step) for step in violation.steps] if violation else []
    steps = [
        (at_ns, f"step {number}: " + text.replace("\t", ": "))
        for number, (at_ns, text) in enumerate(zip(times_ns, result.story, strict=False), 1)
    ]
    cluster.journal.mark_held(cluster.network.holding)
    (folder / "messages.log").write_bytes(cluster.journal.read(cluster.faults, steps))
    if not isinstance(result, StoreResult):
        return
    result.story_times_s[:] = [float(seconds(time_ns)) for time_ns in times_ns]
    if violation:
        focus = diagram.focus_on(violation)
    elif stall:
        focus = stall.focus
    elif result.outcome is Outcome.KEPT:
        focus = diagram.focus_on_start(cluster.clients.operations, cluster.journal.entries)
    else:
        focus = diagram.focus_on_end(None, cluster.journal.entries)
    rows = diagram.rows_of(cluster.journal.entries, cluster.faults, focus)
    text = page.render(folder.name, result, focus, rows, stderr)
    (folder / result.page_name).write_text(text, encoding="utf-8")
    if not violation:
        return
    disks = folder / "disks"
    omissions = [
        printable(f"{name}/{omission}") + "\n"
        for name, node in cluster.nodes.items()
        for omission in copy_disk(node.process.state_dir, disks / name)
    ]
    if omissions:
        (disks / "omitted.txt").write_text("".join(omissions), encoding="utf-8")


def copy_disk(source: Path, target: Path) -> list[str]:
    """Copy the regular files of a directory up to the limits, and describe what was left out."""
    target.mkdir(parents=True)
    paths = list(itertools.islice(_files(source), DISK_LIMIT_FILE_COUNT + 1))
    omissions = []
    left_bytes = DISK_LIMIT_BYTES
    if paths[DISK_LIMIT_FILE_COUNT:]:
        omissions.append(f": only the first {DISK_LIMIT_FILE_COUNT} files were saved")
    regular = []
    for path in paths[:DISK_LIMIT_FILE_COUNT]:
        # Unlike Path, os.path raises no error for a file that may not be examined.
        if os.path.isfile(path) and not os.path.islink(path):  # noqa: PTH113, PTH114
            regular.append((path.stat().st_size, path.relative_to(source)))
        else:
            omissions.append(f"{path.relative_to(source)}: not a regular file")
    # Small files go first, so that a large log does not crowd out the file with the promise.
    for size_bytes, name in sorted(regular):
        # `paxos-lab check` would take a file of this name for a history of the run.
        copy = target / (f"{name}.saved" if name.name == "history.edn" else name)
        try:
            with (source / name).open("rb") as file:
                data = file.read(left_bytes)
            copy.parent.mkdir(parents=True, exist_ok=True)
            left_bytes -= copy.write_bytes(data)
        except OSError as error:
            omissions.append(f"{name}: {error.strerror}")
            continue
        if len(data) < size_bytes:
            omissions.append(f"{name}: cut to the first {len(data):,} of {size_bytes:,} bytes")
    return omissions


def _files(folder: Path) -> Iterator[Path]:
    for parent, _, names in os.walk(folder):
        yield from (Path(parent, name) for name in sorted(names))
