"""The fault events of a live run or a scenario, which ``logs`` prints between the nodes' events."""

import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Final

from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.live_client import run_owners
from orchestrator.results.announcements import FAULT_EVENTS, running_scenarios
from orchestrator.results.feed import FEED_FILE, FeedReader, follow_file
from orchestrator.utils.paths import LabPaths
from paxos.events import Event, LogFormatError, decode

_FAULT_EVENT: Final = re.compile(f'"event": ?"({"|".join(FAULT_EVENTS)})"'.encode())


class FaultLog:
    """An incremental reader of the faults of a cluster's runs, which may start later.

    A feed stays open until it is deleted, so that its last events can still be read. It is never
    opened again, because the finished log of a live run takes its name.
    """

    def __init__(self, paths: LabPaths, cluster: FoundCluster) -> None:
        self._paths = paths
        self._cluster = cluster
        self._open: dict[Path, tuple[IO[bytes], FeedReader]] = {}
        self._seen: set[Path] = set()

    def read(self) -> list[Event]:
        """Return the fault events that are new since the last call."""
        for path in {*self._live_run_feeds(), *self._scenario_feeds()} - self._seen:
            with contextlib.suppress(OSError):
                file: IO[bytes] = path.open("rb")
                self._open[path] = file, follow_file(file)
                self._seen.add(path)
        events: list[Event] = []
        for path, (file, reader) in list(self._open.items()):
            is_deleted = os.fstat(file.fileno()).st_nlink == 0
            events += _fault_events(reader)
            if is_deleted:
                file.close()
                del self._open[path]
        return events

    def close(self) -> None:
        """Close the feeds."""
        for file, _ in self._open.values():
            file.close()

    def _live_run_feeds(self) -> Iterator[Path]:
        """Yield the feed of the newest part of this cluster's live run, if there is one.

        Three clusters can have the same world and size: the ordinary one, a daemon's with
        throwaway disks, and the one that the web UI has started.
        """
        cluster = self._cluster
        if cluster.scenario:
            return
        for owner in run_owners(self._paths, cluster.world, cluster.node_count, tidies=False):
            is_throwaway = owner.spec.is_throwaway
            is_of_web_ui = owner.is_of_web_ui
            if is_throwaway == cluster.spec.is_throwaway and is_of_web_ui == _is_of_web_ui(cluster):
                yield _newest_part(self._paths.logs, owner.run) / FEED_FILE

    def _scenario_feeds(self) -> list[Path]:
        """Return the feed of the scenario that uses this cluster, if there is one."""
        cluster = self._cluster
        # No scenario runs on the web UI's own nodes.
        if _is_of_web_ui(cluster):
            return []
        scenarios = running_scenarios(self._paths)
        return [scenario.feed for scenario in scenarios if scenario.uses(cluster.spec)]


def _newest_part(logs: Path, run: str) -> Path:
    parts = [logs / run, *logs.glob(f"{run}-part-*[0-9]")]
    # Compare the lengths first, so that a part with more digits counts as newer.
    return max(parts, key=lambda path: (len(path.name), path.name))


def _is_of_web_ui(cluster: FoundCluster) -> bool:
    """Return whether the web UI has started the cluster's nodes itself."""
    return cluster.daemon is not None and cluster.daemon.is_of_web_ui


def _fault_events(reader: FeedReader) -> Iterator[Event]:
    """Yield the fault events among the lines that are new in a feed."""
    with contextlib.suppress(OSError):
        while lines := reader.read():
            for line in filter(_FAULT_EVENT.search, lines.splitlines()):
                with contextlib.suppress(LogFormatError):
                    yield decode(line)
