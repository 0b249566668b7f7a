"""The recording of a run on real nodes: which part of each node's log belongs to the run.

A node can outlive a run, so the run's part of its log is given as pieces: a range of sequence
numbers (``seq``) for each incarnation, that is, for each start of the node. The follower reads the
nodes' logs and passes their events to the ``Watch``. To drain a node is to wait until all of its
log has been read.
"""

import contextlib
import secrets
from collections.abc import Callable, Collection, Sequence
from functools import partial
from typing import Final

from node.wire.control_pb2 import InfoReply
from orchestrator.backends.base import Cluster, Condition, is_reachable
from orchestrator.backends.node_api import node_api
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.timeouts import WAIT_LIMIT_S
from orchestrator.harness.instances import first_free
from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.harness.multi.initial_state import initial_state
from orchestrator.harness.real_backend import RealBackend, write_disk_read
from orchestrator.results.journal import NODE as LAB
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.events import Event, closing_fields
from paxos.protocols import MULTI, protocol_info
from paxos.runner.run import Player, RunRecord, Starts
from paxos.runner.script import number_instances, rows_of
from paxos.scenario import Scenario

_DRAIN_TIMEOUT_S: Final = WAIT_LIMIT_S
_EXIT_TIMEOUT_S: Final = 1.0
_NOT_STARTED: Final = -1
"""The exit code that is logged for a node that was never started in a run."""

type Drain = Callable[[str, float], bool]
"""Drains a node within a time limit in seconds, and returns whether all of its log was read."""
type FinalInfo = Callable[[str], InfoReply | None]
"""Returns the position of a node's last event, or ``None`` if the node cannot report it."""


class RealRun(RunRecord):
    """A run whose events arrive from other processes.

    Attributes:
        timed_out: the run failed only because something did not happen in time.
        is_disturbed: a container changed, and no step caused the change.
    """

    def __init__(
        self, scenario: Scenario, run: str, instances: dict[str, int], backend: RealBackend
    ) -> None:
        super().__init__(scenario, run, instances, Player(backend, rows_of(scenario)))
        self.watch = backend.watch
        self.journal = backend.journal
        self.timed_out = False
        self.is_disturbed = False
        backend.tracks_positions = scenario.expects_state


class Recording:
    """Marks where one run begins and ends in each node's log, for a scenario or a live run.

    Follow the nodes' logs before :meth:`begin`, and until :meth:`end` has returned.
    """

    def __init__(self, cluster: Cluster, clients: Clients, record: RealRun) -> None:
        self._cluster = cluster
        self._clients = clients
        self._record = record

    @property
    def _present(self) -> tuple[str, ...]:
        return self._cluster.membership.present

    def begin(self, on_begin: Callable[[Sequence[int]], None] = lambda _instances: None) -> None:
        """Mark the start of each node's part, apply the run's settings, and log ``run_started``.

        Args:
            on_begin: called with the numbers of the scenario's named instances, before their
                first event.
        """
        record = self._record
        # Make each node log an event after the follower has started. That event starts the
        # run's part of the node's log, and identifies the run.
        identity = secrets.token_hex(8)
        seqs = at_once(lambda node: self._clients.set_gate(node, [], identity), self._present)
        protocol = protocol_info(self._cluster.membership.protocol)
        if protocol.has_instances:
            infos = self._number_instances()
        else:
            infos = at_once(self._clients.info, self._present)
        # Read the settings before the run changes them.
        api = node_api(protocol.name)
        info_of = dict(zip(self._present, infos, strict=True))
        settings = at_once(lambda node: api.settings(self._clients, node, info_of[node]), info_of)
        on_begin([record.instances[name] for name in record.scenario.instances])
        # Change the settings after the run's first event, so that a replay sees the change.
        if record.scenario.settings:
            record.backend.control.configure(dict(record.scenario.settings))
        starts = {
            node: (info.incarnation, seq)
            for node, info, seq in zip(self._present, infos, seqs, strict=True)
        }
        if protocol is MULTI and _is_first_run(record.watch, starts):
            starts = {node: (incarnation, 1) for node, (incarnation, _) in starts.items()}
        if protocol is MULTI:
            initial = initial_state(self._cluster, self._clients, self._present)
            record.initial_stores = dict(initial.stores)
            if initial.chosen or initial.memories:
                record.kept_disks = {"chosen": initial.chosen, "memories": initial.memories}
        # A replay needs the settings, and the run may not include the event that lists them.
        record.settings = dict(zip(self._present, settings, strict=True))
        membership = self._cluster.membership
        for node in record.settings.keys() & membership.non_voting:
            record.settings[node]["votes"] = False
        record.watch.begin({node: Start(*start) for node, start in starts.items()})
        record.begin(starts, identity)
        for node, absence in membership.out.items():
            reason = f"it stays out: {absence.reason}"
            record.journal.write("node_exited", of=node, exit_code=_NOT_STARTED, reason=reason)

    def _number_instances(self) -> list[InfoReply]:
        """Choose instance numbers that no node had seen before the run started.

        Returns:
            Each node's reply to the ``Info`` call that confirmed that the numbers are unused.
        """
        record = self._record
        nodes = self._present
        count = len(record.instances)
        while True:
            first = first_free(self._clients, nodes, count)
            record.instances.update(number_instances(record.scenario, first))
            last = first + count - 1
            infos = at_once(partial(self._clients.info, below=last + 1), nodes)
            # Another client may have used one of these instances meanwhile.
            if all(info.highest_instance < first for info in infos):
                return infos

    def restore_settings(self) -> None:
        """Undo the run's settings. Skip nodes that are down, because a restart resets them."""
        numbers = self._record.instances.values()
        first, last = min(numbers, default=1), max(numbers, default=1)
        restore = partial(self._clients.restore_settings, first=first, last=last)
        # If this fails, the next run restores the settings before it starts.
        with contextlib.suppress(LabError, NodeSilent):
            at_once(restore, running(self._cluster))

    def end(
        self, drain: Drain, *, final_info: FinalInfo | None = None, removed: Collection[str] = ()
    ) -> None:
        """Find each node's last event and wait for it, and read the disks of stopped nodes.

        Args:
            final_info: used in place of :meth:`final_info`, if the caller has stopped the nodes.
            removed: the nodes whose containers were removed. The reconciler has already logged
                whether their logs are complete.

        Raises:
            LabError, NodeSilent: this failed for a node. The log is closed nevertheless, and
                that node's part ends with the last event that has arrived.
        """
        record = self._record
        last_seqs: dict[str, int | None] = {}
        errors = []
        for node in self._present:
            if node in removed:
                last_seqs[node] = None
                continue
            try:
                last_seqs[node] = self._last_seq(node, drain, final_info or self.final_info)
            except (LabError, NodeSilent) as error:
                errors.append(error)
                node_events = record.watch.of_node(node)
                last_seqs[node] = (
                    node_events[-1]["seq"] if node_events else record.pieces[node][0]["first"]
                )
        record.end(last_seqs)
        self._extend_to_consistent_cut()
        self._close_log()
        if errors:
            raise errors[0]

    def _last_seq(self, node: str, drain: Drain, final_info: FinalInfo) -> int | None:
        """Wait for a node's last event, and return its ``seq``, or ``None`` if the node is down."""
        record = self._record
        if (info := final_info(node)) is not None:
            record.watch.wait_until_at(node, info.incarnation, info.seq, _DRAIN_TIMEOUT_S)
            return info.seq
        # The disk shows whether the node's last writes completed, but not which events are
        # missing. So the disk is read only if the node's whole log has arrived. If a fault was
        # injected into the disk, the disk was read before the fault and is not read again.
        is_drained = drain(node, _DRAIN_TIMEOUT_S)
        if (
            is_drained
            and self._cluster.condition(node) is Condition.EXITED
            and not _is_disk_logged(record, node)
        ):
            write_disk_read(self._cluster, record.journal, node)
        return None

    def final_info(self, node: str) -> InfoReply | None:
        """Return a node's reply to ``Info``, or ``None`` if it is unreachable or exiting."""
        if not is_reachable(self._cluster, node):
            return None
        try:
            return self._clients.info(node)
        except NodeSilent:
            if self._cluster.wait_exit(node, _EXIT_TIMEOUT_S) is None:
                raise
            return None

    def _extend_to_consistent_cut(self) -> None:
        """Extend each node's part of the log to include every event that another part refers to."""
        record = self._record
        ends: dict[str, tuple[int, int]] = {}
        for node, pieces in record.pieces.items():
            if pieces and (last := pieces[-1]["last"]) is not None:
                ends[node] = int(pieces[-1]["incarnation"] or 0), last

        def events() -> dict[str, list[Event]]:
            return {node: record.watch.of_node(node) for node in self._cluster.members}

        cut = record.watch.await_consistent_cut(ends, events, _DRAIN_TIMEOUT_S)
        for node, (_, last) in cut.items():
            record.pieces[node][-1]["last"] = last

    def _close_log(self) -> None:
        """Log what ``run.json`` says, so that the log can be checked without that file."""
        record = self._record
        starts: dict[str, tuple[int, int]] = {}
        events: list[Event] = []
        for node in self._present:
            pieces = record.pieces[node]
            node_events = record.watch.of_node(node)
            # Record the first and last event, whether or not they have arrived. Events after
            # the last one do not belong to the run.
            first, last = pieces[0]["first"], pieces[-1]["last"]
            assert first is not None, "every piece of a node's log must have a first event"
            starts[node] = (int(pieces[0]["incarnation"] or 0), first)
            if last is not None:
                end = int(pieces[-1]["incarnation"] or 0), last
                node_events = [
                    event for event in node_events if (event["incarnation"], event["seq"]) < end
                ]
                node_events.append({"node": node, "incarnation": end[0], "seq": last})
            events += node_events
        record.journal.write(**closing_fields(events, starts, record.instances))


def _is_disk_logged(record: RealRun, node: str) -> bool:
    """Return whether the log already has the disk contents of a node's last incarnation."""
    node_events = record.watch.of_node(node)
    last = (
        node_events[-1]["incarnation"]
        if node_events
        else int(record.pieces[node][-1]["incarnation"] or 0)
    )
    return any(
        event["event"] == "disk_read" and event["of"] == node and event["incarnation_read"] >= last
        for event in record.watch.of_node(LAB)
    )


def _is_first_run(watch: Watch, starts: Starts) -> bool:
    """Return whether this is the first run since the nodes started, and no event is missing.

    If so, a Multi-Paxos run's log includes every event since the nodes started, because the checker
    needs the state that each node recovered at start-up. A later run cannot include those events,
    because some of them refer to an earlier run's client requests, which are not in its log.
    """
    for node, start in starts.items():
        node_events = watch.events_up_to(node, Start(*start), _DRAIN_TIMEOUT_S)
        if (
            not node_events
            or node_events[0]["seq"] != 1
            or any(
                "identity" in event
                for event in node_events[:-1]
                if event["event"] == "gate_changed"
            )
        ):
            return False
    return True
