"""The ``logs`` command's output: the merged events of all nodes, as sentences or as raw JSON."""

import contextlib
import threading
import time
from collections.abc import Iterator
from typing import Final

from rich.console import Console
from rich.text import Text

from orchestrator.admin.discovery import FoundCluster
from orchestrator.admin.fault_log import FaultLog
from orchestrator.admin.inspector import local_nodes, open_inspector
from orchestrator.backends.base import Follower, Sink
from orchestrator.backends.log_files import FileFollower, read_events
from orchestrator.console.event_stream import CauseWait, sentences
from orchestrator.console.fault_phases import TRANSITIONS, FaultPhases
from orchestrator.console.multi.upkeep import UpkeepFilter
from orchestrator.console.narrator import LEVELS
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.permissions import read_problem
from orchestrator.utils.threads import at_once
from paxos.checker import merge
from paxos.events import Event, encode, level_of
from paxos.events.multi.slots import slot_name
from paxos.worlds import WorldName

# The Docker backend is slow to import, and local clusters do not need it.
# ruff: noqa: PLC0415

_POLL_INTERVAL_S: Final = 0.1
_DRAIN_TIMEOUT_S: Final = 10.0
_EVENTS_PER_SENTENCE: Final = 10
_EXTRA_EVENT_COUNT: Final = 100


class Printer:
    """A printer for the events of several nodes, in causal order, each with its node's time.

    Args:
        detail: 0 prints the main events, 1 adds details, and 2 prints everything.
        raw: print the events as JSON lines instead.
    """

    def __init__(self, console: Console, detail: int, *, raw: bool) -> None:
        self._console = console
        self._detail = detail
        self.raw = raw
        self._lock = threading.Lock()
        self._waiting: list[Event] = []
        self._causes = CauseWait()
        self._phases = FaultPhases()
        self.is_following = False
        self._upkeep = UpkeepFilter()
        self._has_hidden_upkeep = False

    def put(self, events: list[Event]) -> None:
        """Queue events for printing. Thread-safe."""
        with self._lock:
            self._waiting.extend(events)

    def print_all(self, last_count: int | None = None) -> None:
        """Print the events queued since the last call, or only the last ``last_count`` entries."""
        with self._lock:
            events, self._waiting = self._waiting, []
        events = merge(events)
        count = self._causes.ready_count(events, time.monotonic())
        if self.is_following:
            self.put(events[count:])
            del events[count:]
        if self.raw:
            for event in _last(events, last_count):
                print(encode(event).decode("utf-8"), end="", flush=True)
            return
        shown = [
            event
            for event in self._phases.arrange(events)
            if event["event"] in TRANSITIONS or LEVELS[level_of(event)] <= self._detail
        ]
        if not self._detail:
            shown = self._without_upkeep(shown)
        for bundle in _last(list(sentences(shown)), last_count):
            self._print(bundle.events[0], bundle.text)

    def _without_upkeep(self, events: list[Event]) -> list[Event]:
        kept = [event for event in events if not self._upkeep.matches(event)]
        if len(kept) < len(events) and not self._has_hidden_upkeep:
            self._has_hidden_upkeep = True
            self._console.print(Text("[not shown: lease renewals and pulses; use -v]", "dim"))
        return kept

    def _print(self, event: Event, sentence: str) -> None:
        clock_time = time.strftime("%H:%M:%S", time.localtime(event["at_ns"] // 1_000_000_000))
        milliseconds = event["at_ns"] // 1_000_000 % 1000
        instance = slot_name(event["slot"]) if "slot" in event else event.get("instance")
        instance_label = f"[{instance}]" if instance is not None else ""
        self._console.print(
            Text(f"{clock_time}.{milliseconds:03} {instance_label:>6} ", "dim") + Text(sentence),
            soft_wrap=True,
        )


def follow(
    paths: LabPaths, cluster: FoundCluster, printer: Printer, last_count: int, *, on: bool
) -> None:
    """Print the most recent events. If ``on`` is set, keep printing new ones until Ctrl-C.

    Args:
        last_count: how many existing entries to print first.

    Raises:
        LabError: the cluster has no logs.
    """
    open_follower = _follow_containers if cluster.world == WorldName.DOCKER else _follow_files
    # Not every event produces a sentence, so read more events than will be printed.
    read_count = last_count * _EVENTS_PER_SENTENCE + _EXTRA_EVENT_COUNT
    faults = FaultLog(paths, cluster)
    # The JSON output has only the nodes' own events.
    read_faults = list if printer.raw else faults.read
    with (
        contextlib.suppress(KeyboardInterrupt),
        contextlib.closing(faults),
        open_follower(paths, cluster, printer.put, read_count),
    ):
        printer.put(read_faults())
        printer.print_all(last_count)
        printer.is_following = on
        while on:
            time.sleep(_POLL_INTERVAL_S)
            printer.put(read_faults())
            printer.print_all()
    if printer.is_following:
        # Print the events that were still waiting for their cause.
        printer.is_following = False
        printer.print_all()


@contextlib.contextmanager
def _follow_containers(
    _paths: LabPaths, found_cluster: FoundCluster, sink: Sink, last_count: int
) -> Iterator[Follower]:
    from orchestrator.backends.docker.engine import connect
    from orchestrator.backends.docker.logs import ContainerFollower

    with open_inspector(found_cluster.spec) as cluster:
        containers = {
            node: entry["Name"].removeprefix("/") for node, entry in cluster.containers.items()
        }
    if not containers:
        raise LabError("no node has a container; start the cluster with `make up`")
    with (
        connect() as api,
        contextlib.closing(ContainerFollower(api, containers, sink, last_count)) as follower,
    ):
        # Collect all existing events before sorting them, even if a stream starts late.
        at_once(lambda node: follower.drain(node, _DRAIN_TIMEOUT_S), containers)
        yield follower


@contextlib.contextmanager
def _follow_files(
    lab_paths: LabPaths, cluster: FoundCluster, sink: Sink, last_count: int
) -> Iterator[Follower]:
    folder = local_nodes(lab_paths, cluster).disks[0]
    paths = {path.stem: path for path in sorted(folder.glob("n*.log"))}
    if not paths:
        raise LabError(
            read_problem(lab_paths, folder)
            or f"there are no node logs in {LabPaths.shown(folder)}; start a run first"
        )
    offsets = {}
    for node, path in paths.items():
        written = path.read_bytes()
        # The last line may be incomplete.
        complete_lines = written[: written.rfind(b"\n") + 1]
        offsets[node] = len(complete_lines)
        sink(_since_first_start(read_events(node, complete_lines))[-last_count:])
    with contextlib.closing(FileFollower(paths, sink, offsets)) as follower:
        yield follower


def _since_first_start(events: list[Event]) -> list[Event]:
    """Leave out the events of earlier clusters. A node's log remains when its disk is erased."""
    first_starts = [
        index
        for index, event in enumerate(events)
        if event["incarnation"] == 1 and event["seq"] == 1
    ]
    return events[max(first_starts, default=0) :]


def _last[Entry](entries: list[Entry], count: int | None) -> list[Entry]:
    return entries if count is None else entries[max(0, len(entries) - count) :]
