"""The files through which the web UI watches a scenario that runs on real nodes.

Each run has a directory in ``state/scenarios/`` with its description and its events so far. Readers
take no lock, and the run never learns of them. The directory outlasts the run, because a short
scenario can be over before a reader has looked.
"""

import contextlib
import json
import os
import re
import threading
import time
from collections import deque
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, Final

from orchestrator.results.writer import Result
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.json_io import compact
from orchestrator.utils.own_files import delete_files
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.system import is_running
from paxos.events import Event, encode
from paxos.scenario import Scenario

EVENTS_FILE: Final = "events.jsonl"
KEPT_COUNT: Final = 8
EVENT_LIMIT_COUNT: Final = 50_000
"""Later events are only in the saved run."""
SILENT_AFTER_S: Final = 8.0
"""A run touches its events file all the time. If it stops, it was killed or suspended."""

_DESCRIPTION_FILE: Final = "scenario.json"
_SILENT_AFTER_EXIT_S: Final = 2.0
_WRITE_EVERY_S: Final = 0.1
_ID: Final = re.compile(r"[0-9]{1,20}-[0-9]{1,9}")
"""The start time in nanoseconds, and the process ID."""
_TIME_DIGIT_COUNT: Final = 19
_FILES: Final = (EVENTS_FILE, _DESCRIPTION_FILE, f".{_DESCRIPTION_FILE}")


def announcements_folder(paths: LabPaths) -> Path:
    """Return the directory that holds the announcements."""
    return paths.state / "scenarios"


class Announcement:
    """The writer of one run's directory. A write error ends the announcement, never the run."""

    def __init__(self, folder: Path, description: dict[str, Any]) -> None:
        self._folder = folder
        self._description = description
        self._outcome: dict[str, Any] | None = None
        self._pending: deque[Event] = deque()
        self._event_count = 0

    def add_events(self, events: list[Event]) -> None:
        """Queue events for the writing thread, so that the run does not wait for the disk."""
        self._pending.extend(events[: max(EVENT_LIMIT_COUNT - self._event_count, 0)])
        self._event_count += len(events)

    def set_result(self, result: Result, *, is_interrupted: bool) -> None:
        """Note the result of the saved run."""
        self._outcome = {
            "verdict": result.verdict.verdict,
            "exit_code": result.exit_code,
            "unmet_count": len(result.unmet),
            "failure": result.failure,
            "is_interrupted": is_interrupted,
        }

    def write_until(self, ended: threading.Event) -> None:
        """Write the description, then the events as they arrive, and finally the result."""
        with contextlib.suppress(OSError):
            self._folder.mkdir(parents=True)
            with (self._folder / EVENTS_FILE).open("wb") as file:
                self._describe(state="running")
                _remove_old(self._folder.parent)
                is_last = False
                while not is_last:
                    is_last = ended.wait(_WRITE_EVERY_S)
                    while self._pending:
                        file.write(encode(self._pending.popleft()))
                    file.flush()
                    os.utime(file.fileno())
                    if self._event_count > EVENT_LIMIT_COUNT:
                        self._describe(is_truncated=True)
            self._describe(state="ended", result=self._outcome)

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
    world: str,
    members: Sequence[str],
    classes: ClassesFile | None = None,
) -> Iterator[Announcement]:
    """Announce a run as running during the block, and as ended afterwards."""
    description = {
        "run": run,
        "scenario": scenario.name,
        "title": scenario.title,
        "world": world,
        "members": list(members),
        **classes_field(classes),
    }
    folder = announcements_folder(paths) / f"{time.time_ns()}-{os.getpid()}"
    announcement = Announcement(folder, description)
    ended = threading.Event()
    writer = threading.Thread(
        target=announcement.write_until, args=(ended,), name="announcement", daemon=True
    )
    writer.start()
    try:
        yield announcement
    finally:
        ended.set()
        writer.join(SILENT_AFTER_S)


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
        idle_s = time.time() - (folder / name / EVENTS_FILE).stat().st_mtime
    except OSError, ValueError, TypeError, KeyError:
        return None
    has_exited = not is_running(int(name.partition("-")[2]))
    if state == "running" and idle_s > (_SILENT_AFTER_EXIT_S if has_exited else SILENT_AFTER_S):
        state = "silent"
    return {**description, "id": name, "state": state, "has_exited": has_exited}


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
