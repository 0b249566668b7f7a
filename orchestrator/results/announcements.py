"""The announcements through which the web UI and other commands watch a scenario on real nodes.

Each run has a directory in ``state/scenarios/`` with its description and its feed. The run never
waits for a reader, and never learns of one. The directory outlasts the run, because a short
scenario can be over before a reader has looked.
"""

import contextlib
import json
import os
import re
import threading
import time
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final

from orchestrator.backends.spec import ClassesCode, ClusterSpec, DiskUse, code_of
from orchestrator.results.feed import FEED_FILE, Feed
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import compact, object_in
from orchestrator.utils.locks import LAB_LOCK, in_use, own_folder
from orchestrator.utils.own_files import delete_files
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.system import is_running
from paxos.events import Event, encode
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

if TYPE_CHECKING:
    # `status` and `state` read the announcements, and these modules are slow to import.
    from orchestrator.results.writer import Result
    from paxos.scenario import Scenario

FAULT_EVENTS: Final = ("fault_applied", "fault_undone", "faults_restored", "log_lost")
"""The events that ``logs`` takes from a feed, because they are in no node's log."""
KEPT_COUNT: Final = 8
EVENT_LIMIT_COUNT: Final = 50_000
"""The web UI gets no later events. Of those, the feed has only the faults, for ``logs``."""
SILENT_AFTER_S: Final = 8.0
"""A run touches its feed all the time. If it stops, it was killed or suspended."""

_DESCRIPTION_FILE: Final = "scenario.json"
_SILENT_AFTER_EXIT_S: Final = 2.0
_WRITE_EVERY_S: Final = 0.1
_ID: Final = re.compile(r"[0-9]{1,20}-[0-9]{1,9}")
"""The start time in nanoseconds, and the process ID."""
_TIME_DIGIT_COUNT: Final = 19
_FILES: Final = (FEED_FILE, LAB_LOCK, _DESCRIPTION_FILE, f".{_DESCRIPTION_FILE}")


def announcements_folder(paths: LabPaths) -> Path:
    """Return the directory that holds the announcements."""
    return paths.state / "scenarios"


@dataclass(frozen=True, slots=True)
class RunningScenario:
    """A scenario that is using real nodes now.

    Attributes:
        cluster: enough of its cluster's description to find the nodes and their disks.
    """

    name: str
    cluster: ClusterSpec
    feed: Path

    def uses(self, spec: ClusterSpec) -> bool:
        """Return whether the scenario runs on a cluster that a command has found."""
        if self.cluster.disks is DiskUse.TEMPORARY or spec.disks is DiskUse.TEMPORARY:
            return self.cluster == spec
        is_alike = self.cluster.matches(spec.world, spec.node_count, spec.protocol)
        return is_alike and self.cluster.is_throwaway == spec.is_throwaway


class Announcement:
    """The writer of one run's directory. A write error ends the announcement, never the run."""

    def __init__(self, folder: Path, description: dict[str, Any]) -> None:
        self._folder = folder
        self._description = description
        self._outcome: dict[str, Any] | None = None
        self._feed: Feed | None = None
        self._writer: threading.Thread | None = None
        self._ended = threading.Event()
        self._pending: deque[Event] = deque()
        self._flush_lock = threading.Lock()
        self._event_count = 0

    def add_events(self, events: list[Event]) -> None:
        """Queue events for the writing thread, so that the run waits for the disk only at a fault.

        A fault is written at once, because ``logs`` must print it before its effects on the nodes.
        """
        for event in events:
            self._event_count += 1
            if event["event"] in FAULT_EVENTS:
                self._pending.append(event)
                self._flush()
            elif self._event_count <= EVENT_LIMIT_COUNT:
                self._pending.append(event)

    def set_result(self, result: Result, *, is_interrupted: bool) -> None:
        """Note the result of the saved run."""
        self._outcome = {
            "verdict": result.verdict.verdict,
            "exit_code": result.exit_code,
            "unmet_count": len(result.unmet),
            "failure": result.failure,
            "is_interrupted": is_interrupted,
        }

    def start(self, paths: LabPaths) -> None:
        """Create and lock the directory, and start the thread that writes the events."""
        with contextlib.suppress(OSError, LabError), contextlib.ExitStack() as files:
            files.enter_context(own_folder(paths, self._folder, "this announcement"))
            self._feed = files.enter_context(contextlib.closing(Feed(self._folder / FEED_FILE)))
            self._describe(state="running")
            self._writer = threading.Thread(
                target=self._write, args=(files.pop_all(),), name="announcement", daemon=True
            )
            self._writer.start()

    def end(self) -> None:
        """Write the remaining events and the result, but do not wait long for a disk that hangs."""
        self._ended.set()
        if self._writer is not None:
            self._writer.join(SILENT_AFTER_S)

    def _write(self, files: contextlib.ExitStack) -> None:
        with contextlib.suppress(OSError), files:
            _remove_old(self._folder.parent)
            is_last = False
            while not is_last:
                is_last = self._ended.wait(_WRITE_EVERY_S)
                if not self._flush():
                    # Readers must see a silent run, and not one that ended after too few events.
                    return
                os.utime(self._folder / FEED_FILE)
                if self._event_count > EVENT_LIMIT_COUNT:
                    self._describe(is_truncated=True)
            self._describe(state="ended", result=self._outcome)

    def _flush(self) -> bool:
        """Append the queued events to the feed; return whether it can still be written."""
        if self._feed is None:
            return False
        with self._flush_lock:
            self._feed.append([encode(self._pending.popleft()) for _ in range(len(self._pending))])
        return not self._feed.failure

    def _describe(self, **changes: object) -> None:
        changed = self._description | changes
        if changed != self._description:
            self._description = changed
            staged = self._folder / f".{_DESCRIPTION_FILE}"
            staged.write_bytes(compact(changed))
            staged.replace(self._folder / _DESCRIPTION_FILE)


@contextlib.contextmanager
def announcing(
    paths: LabPaths,
    scenario: Scenario,
    run: str,
    spec: ClusterSpec,
    classes: ClassesFile | None = None,
) -> Iterator[Announcement]:
    """Announce a run as running during the block, and as ended afterwards."""
    description = {
        "run": run,
        "scenario": scenario.name,
        "title": scenario.title,
        "world": spec.world,
        "members": [f"n{number}" for number in range(1, spec.node_count + 1)],
        "cluster": _cluster_record(spec),
        **classes_field(classes),
    }
    folder = announcements_folder(paths) / f"{time.time_ns()}-{os.getpid()}"
    announcement = Announcement(folder, description)
    announcement.start(paths)
    try:
        yield announcement
    finally:
        announcement.end()


def list_announcements(folder: Path) -> list[dict[str, Any]]:
    """Return the descriptions of the running and the latest scenarios, oldest first."""
    return [described for name in _ids(folder) if (described := read_announcement(folder, name))]


def read_announcement(folder: Path, name: str) -> dict[str, Any] | None:
    """Return the description with this ID, or ``None`` if it is missing or damaged."""
    if not _ID.fullmatch(name):
        return None
    try:
        description = json.loads((folder / name / _DESCRIPTION_FILE).read_bytes())
        state = description["state"]
        idle_s = time.time() - (folder / name / FEED_FILE).stat().st_mtime
    except OSError, ValueError, TypeError, KeyError:
        return None
    # Only the command line needs this field, and it is no part of the HTTP API.
    description.pop("cluster", None)
    has_exited = not is_running(int(name.partition("-")[2]))
    if state == "running" and idle_s > (_SILENT_AFTER_EXIT_S if has_exited else SILENT_AFTER_S):
        state = "silent"
    return {**description, "id": name, "state": state, "has_exited": has_exited}


def running_scenarios(paths: LabPaths) -> list[RunningScenario]:
    """Return the scenarios that use real nodes now, the latest first.

    The directory's lock decides, because it also tells a suspended scenario from a killed one.
    """
    folder = announcements_folder(paths)
    scenarios = []
    for name in reversed(_ids(folder)):
        description = object_in(folder / name / _DESCRIPTION_FILE)
        # The description may be damaged, or from another release.
        with contextlib.suppress(OSError, TypeError, KeyError, ValueError):
            if description["state"] == "running" and in_use(folder / name):
                cluster = _read_cluster(description["cluster"])
                feed = folder / name / FEED_FILE
                scenarios.append(RunningScenario(description["scenario"], cluster, feed))
    return scenarios


def _cluster_record(spec: ClusterSpec) -> dict[str, Any]:
    """Return the settings that determine the names of a cluster's directory or containers."""
    return {
        "world": spec.world,
        "node_count": spec.node_count,
        "protocol": spec.protocol,
        "variant": spec.variant,
        "disks": spec.disks.name,
        "manual": spec.manual,
        "quorums": spec.quorums,
        "disk_faults": spec.disk_faults,
        "run_name": spec.run_name,
    }


def _read_cluster(record: dict[str, Any]) -> ClusterSpec:
    variant = record["variant"]
    return ClusterSpec(
        WorldName(record["world"]),
        record["node_count"],
        protocol=ProtocolName(record["protocol"]),
        code=ClassesCode() if variant == OWN_CLASSES else code_of(variant, None),
        disks=DiskUse[record["disks"]],
        manual=record["manual"],
        quorums=record["quorums"] and tuple(record["quorums"]),
        disk_faults=record["disk_faults"],
        run_name=record["run_name"],
    )


def _ids(folder: Path) -> list[str]:
    try:
        return sorted(path.name for path in folder.iterdir() if _ID.fullmatch(path.name))
    except OSError:
        return []


def _remove_old(folder: Path) -> None:
    # A shorter number, as in a folder named 2027-01, is no time in nanoseconds.
    names = [name for name in _ids(folder) if name.index("-") >= _TIME_DIGIT_COUNT]
    for name in names[:-KEPT_COUNT]:
        description = read_announcement(folder, name)
        if description is None or description["state"] != "running":
            with contextlib.suppress(OSError):
                if not (folder / name).is_symlink():
                    delete_files(folder / name, _FILES)
                    (folder / name).rmdir()
