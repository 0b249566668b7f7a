"""The fault events of a live run, which ``logs`` prints between the nodes' events."""

import contextlib
import re
from pathlib import Path
from typing import Final

from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.live_client import run_owners
from orchestrator.utils.paths import Places
from paxos.events import Line, LogFormatError, decode

_WANTED: Final = re.compile(rb'"event": ?"(fault_applied|fault_undone|faults_restored|log_lost)"')


class FaultLog:
    """An incremental reader of the log of a cluster's live run, which may start later."""

    def __init__(self, places: Places, found: FoundCluster) -> None:
        self._places = places
        self._found = found
        self._folder: Path | None = None
        self._offset = 0

    def read(self) -> list[Line]:
        """Return the fault events that the run's current part has gained since the last call."""
        logs, found = self._places.logs, self._found
        events = []
        for owner in run_owners(self._places, found.world, found.node_count, tidies=False)[:1]:
            parts = [logs / owner.run, *logs.glob(f"{owner.run}-part-*[0-9]")]
            folder = max(parts, key=lambda path: (len(path.name), path.name))
            if folder != self._folder:
                self._folder, self._offset = folder, 0
            # The file is replaced when its part ends.
            with (
                contextlib.suppress(OSError, LogFormatError),
                (folder / "events.jsonl").open("rb") as file,
            ):
                file.seek(self._offset)
                while (row := file.readline()).endswith(b"\n"):
                    self._offset += len(row)
                    if _WANTED.search(row):
                        events.append(decode(row))
        return events
