"""The fault events of a live run or a scenario, which ``logs`` prints between the nodes' events."""

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Final

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.live_client import run_owners
from orchestrator.results.scenario_faults import SHARED_EVENTS, open_shared_faults
from orchestrator.utils.paths import LabPaths
from paxos.events import Event, LogFormatError, decode
from paxos.protocols import SINGLE

_FAULT_EVENT: Final = re.compile(f'"event": ?"({"|".join(SHARED_EVENTS)})"'.encode())


class FaultLog:
    """An incremental reader of the faults of a cluster's run, which may start later."""

    def __init__(self, paths: LabPaths, cluster: FoundCluster) -> None:
        self._live_run = _LiveRunFaults(paths, cluster)
        self._scenario = _ScenarioFaults(paths, cluster)

    def read(self) -> list[Event]:
        """Return the fault events that are new since the last call."""
        return self._live_run.read() + self._scenario.read()

    def close(self) -> None:
        """Close the file that stays open between reads."""
        self._scenario.close()


class _LiveRunFaults:
    """A reader of the fault events in the newest part of a live run's log.

    It opens the file for each read, because the file is replaced when its part ends.
    """

    def __init__(self, paths: LabPaths, cluster: FoundCluster) -> None:
        self._paths = paths
        self._cluster = cluster
        self._folder: Path | None = None
        self._offset = 0

    def read(self) -> list[Event]:
        owner = self._find_owner()
        if owner is None:
            return []
        folder = self._newest_part(owner.run)
        if folder != self._folder:
            self._folder = folder
            self._offset = 0
        events: list[Event] = []
        with contextlib.suppress(OSError), (folder / "events.jsonl").open("rb") as file:
            file.seek(self._offset)
            events += _fault_events(file)
            self._offset = file.tell()
        return events

    def _find_owner(self) -> LiveClient | None:
        """Return the process that controls this cluster's live run, if there is one.

        Three clusters can have the same world and size: the ordinary one, a daemon's with
        throwaway disks, and the one that the web UI has started.
        """
        cluster = self._cluster
        for owner in run_owners(self._paths, cluster.world, cluster.node_count, tidies=False):
            is_throwaway = owner.spec.is_throwaway
            is_of_web_ui = is_throwaway and not owner.is_daemon
            if is_throwaway == cluster.spec.is_throwaway and is_of_web_ui == _is_of_web_ui(cluster):
                return owner
        return None

    def _newest_part(self, run: str) -> Path:
        logs = self._paths.logs
        parts = [logs / run, *logs.glob(f"{run}-part-*[0-9]")]
        # Compare the lengths first, so that a part with more digits counts as newer.
        return max(parts, key=lambda path: (len(path.name), path.name))


class _ScenarioFaults:
    """A reader of the file in which a running single-decree scenario publishes its faults.

    The scenario deletes the file when it ends. The file stays open between reads, so that its last
    events can still be read.
    """

    def __init__(self, paths: LabPaths, cluster: FoundCluster) -> None:
        self._paths = paths
        self._cluster = cluster
        self._file: IO[bytes] | None = None

    def read(self) -> list[Event]:
        if self._file is None:
            self._file = self._open()
        if self._file is None:
            return []
        is_deleted = os.fstat(self._file.fileno()).st_nlink == 0
        events = list(_fault_events(self._file))
        if is_deleted:
            self.close()
        return events

    def close(self) -> None:
        if self._file is not None:
            self._file.close()
            self._file = None

    def _open(self) -> IO[bytes] | None:
        cluster = self._cluster
        # No scenario runs on the web UI's own nodes.
        if cluster.protocol != SINGLE.name or _is_of_web_ui(cluster):
            return None
        return open_shared_faults(
            self._paths, cluster.world, cluster.node_count, is_unsafe=cluster.spec.is_throwaway
        )


def _is_of_web_ui(cluster: FoundCluster) -> bool:
    """Return whether the web UI has started the cluster's nodes itself."""
    return cluster.daemon is not None and not cluster.daemon.is_daemon


def _fault_events(file: IO[bytes]) -> Iterator[Event]:
    """Yield the fault events in the rest of a file, and stop before an incomplete last line."""
    while (line := file.readline()).endswith(b"\n"):
        if _FAULT_EVENT.search(line):
            with contextlib.suppress(LogFormatError):
                yield decode(line)
    file.seek(-len(line), os.SEEK_CUR)
