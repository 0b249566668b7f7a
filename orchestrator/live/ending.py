"""The end of a live run: undoing its faults, stopping its nodes, and saving and checking its log.

A node may answer clients for as long as it runs. So the log has every answer only if the nodes
stop before it is closed.
"""

import contextlib
import sys
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Final

from node.wire.control_pb2 import InfoReply
from orchestrator.admin.clients.replies import EndReply, PartOutcome
from orchestrator.backends.base import Cluster, Condition, Follower
from orchestrator.backends.disk_guard import OutdatedDiskError
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import NodeSilent
from orchestrator.backends.timeouts import WAIT_LIMIT_S
from orchestrator.harness.log_watcher import write_log_lost
from orchestrator.harness.recording import Recording
from orchestrator.live.commands import Situation
from orchestrator.live.recording.closer import NO_SPACE
from orchestrator.live.recording.fault_record import KEEPS_DOWN
from orchestrator.live.recording.outcomes import outcome_of, summary, unwritten
from orchestrator.live.recording.recorder import Recorder
from orchestrator.live.scenario_export import write_scenario
from orchestrator.results.writer import collect
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.threads import at_once
from paxos.events.subject import subject_of
from paxos.runner.faults import Faults

if TYPE_CHECKING:
    from orchestrator.harness.outside.reconciler import Reconciler

_STILL_SERVING: Final = (
    "Nodes were still running when the log was closed, so the verdict does not cover their "
    "later answers."
)

_NOT_UNDONE: Final = "not everything could be undone: "
"""The start of an error from :func:`_undo_faults`, as in the errors of ``UndoLog``."""
_DISK_FAULT_TEXTS: Final = {
    "corrupt": "its disk was damaged",
    "lose": "its disk was emptied",
    "fail_sync": "its next sync still fails",
    "tear": "its next power loss still tears a record",
}
Conditions = Callable[[], Mapping[str, Condition]]


class Ending:
    """The steps that end a live run. Call them in the order in which they are defined."""

    def __init__(
        self,
        cluster: Cluster,
        recording: Recording,
        recorder: Recorder,
        situation: Situation,
        follower: Follower,
        reconciler: Reconciler | None,
    ) -> None:
        self._cluster = cluster
        self._recording = recording
        self._recorder = recorder
        self._record = recorder.record
        self._watch = recorder.watch
        self._situation = situation
        self._follower = follower
        self._reconciler = reconciler

    def undo(self, conditions: Conditions, *, is_cluster_stopped: bool) -> None:
        """Undo the faults, and log ``run_finished``. A cluster that the user stopped stays down."""
        record = self._record
        faults = self._record.player.executor.faults
        down = faults.down
        disk_faults = self._recorder.faults.disk_faults
        if not is_cluster_stopped:
            record.failure = _undo_faults(faults, conditions, disk_faults)
            record.left = _remaining_faults(conditions, disk_faults)
        if self._reconciler is not None:
            # This is its last comparison, so it does not take stop_nodes() for an outside fault.
            self._reconciler.close_logs()
        if is_cluster_stopped and self._cluster.link_networks is not None:
            # Every other fault has ended with the nodes' processes.
            with contextlib.suppress(LabError):
                self._cluster.link_networks.replug()
        # A scenario does not restart nodes on a cluster that ends with its run. So the exported
        # scenario needs a step that starts the nodes that were just restarted.
        if started := [node for node in down if node not in faults.down]:
            self._recorder.notes.steps.append({"start": started})
        record.player.finish(record.failure)

    def stop_nodes(self) -> None:
        """Shut down the running nodes, and read their logs to the end."""
        at_once(self._stop, self._cluster.membership.present)

    def save(self, paths: LabPaths, report: Callable[[str], None]) -> EndReply:
        """Close and check the log, and return the result. ``report`` gets progress messages."""
        if self._recorder.is_short:
            return self._result([self._collect(paths, report)])
        return self._result(self._recorder.end(report))

    def _stop(self, node: str) -> None:
        # If a node does not stop, the run is saved nevertheless, and its result says so.
        with contextlib.suppress(LabError):
            if self._cluster.condition(node) is Condition.RUNNING:
                with contextlib.suppress(NodeSilent):
                    if (info := self._final_info(node)) is not None:
                        self._watch.end_at_shutdown(node, info.incarnation)
                self._cluster.stop(node)
                if not self._follower.drain(node, WAIT_LIMIT_S):
                    reason = "its log could not be read to the end"
                    write_log_lost(self._record.journal, self._watch, node, reason)

    def _final_info(self, node: str) -> InfoReply | None:
        if node not in self._watch.shut_down:
            return self._recording.final_info(node)
        incarnation, seq = self._watch.shut_down[node]
        return InfoReply(incarnation=incarnation, seq=seq)

    def _may_serve(self) -> bool:
        try:
            return bool(running(self._cluster))
        except LabError:
            # The reconciler has reported that the engine does not answer.
            return False

    def _collect(self, paths: LabPaths, report: Callable[[str], None]) -> PartOutcome:
        """Write the directory of a short run, in the same way as a scenario's."""
        record = self._record
        part = self._recorder.part
        notes = self._recorder.notes
        variant = record.scenario.variant
        record.command_count = notes.command_count
        record.scenario = replace(notes.played(self._situation.instances), variant=variant)
        self._watch.keep_all(part.events)
        try:
            self._recording.end(self._follower.drain, final_info=self._final_info)
        except (LabError, NodeSilent) as error:
            # The log is closed nevertheless, so the run still gets a verdict.
            record.failure = record.failure or str(error)
        self._follower.close()
        # The final check covers the whole run, and should have all the CPU.
        part.checker.close()
        result = None
        try:
            with part.replaced():
                classes = self._recorder.classes
                result = collect(
                    paths, self._cluster, record, report, classes=classes, extras=part.extras
                )
                if notes.steps:
                    data = self._recorder.scenario(record.run, self._situation.instances)
                    write_scenario(part.folder, data, variant, result.verdict)
        except OSError as error:
            if error.errno not in NO_SPACE:
                raise
            part.fail(error)
        if result is None:
            return unwritten(record.run, part.live.feed.failure)
        outcome = outcome_of(record.run, result.verdict, result.exit_code)
        if part.live.feed.failure:
            outcome["note"] = "the disk is full, so its scenario.yaml may be incomplete"
        return outcome

    def _result(self, outcomes: Sequence[PartOutcome]) -> EndReply:
        subject = subject_of(self._record.scenario.variant, self._recorder.classes)
        result = summary(self._recorder.part.folder, outcomes, subject)
        failure = self._record.failure
        remaining_faults = self._record.left
        if self._may_serve():
            result["sentence"] += f" {_STILL_SERVING}"
        for loss in self._reconciler.processes.losses.values() if self._reconciler else ():
            # The summary already quotes the checker's first reason for an unknown verdict.
            if loss.rstrip(".").lower() not in result["sentence"].lower():
                result["sentence"] += f" {loss}"
        if failure is not None:
            details = failure.removeprefix(_NOT_UNDONE)
            result["sentence"] += f" Some faults could not be undone: {details}."
        elif remaining_faults:
            result["sentence"] += f" {'; '.join(remaining_faults)}."
        # Temporary disks are removed with their cluster, so their faults do not count.
        result["is_undone"] = failure is None and not (
            remaining_faults and self._cluster.outlives_run
        )
        return result


def _undo_faults(
    faults: Faults, conditions: Conditions, disk_faults: Mapping[str, str]
) -> str | None:
    """Undo every fault; return an error message if some could not be undone.

    Args:
        disk_faults: the kind of each node's disk fault.
    """
    try:
        faults.undo_all()
        # undo_all() does not restart nodes on a cluster that ends with its run or allows disk faults.
        _start_down_nodes(faults, conditions, disk_faults)
    except (LabError, NodeSilent) as error:
        return str(error)
    except Exception as error:  # Whatever failed, the log so far is still saved as a run.
        traceback.print_exc(file=sys.stderr)
        return f"{_NOT_UNDONE}{error!r}"
    return None


def _start_down_nodes(
    faults: Faults, conditions: Conditions, disk_faults: Mapping[str, str]
) -> None:
    """Start the nodes that are down, except those whose disk was corrupted or lost.

    A node with such a disk would refuse to start, because an acceptor that forgets its promises
    could let two values be chosen.

    Raises:
        LabError: some nodes could not be started. All the other nodes were started.
    """
    failures = []
    for node, condition in conditions().items():
        if condition is not Condition.EXITED or disk_faults.get(node) in KEEPS_DOWN:
            continue
        try:
            # A node on an outdated disk stays down too, and `status` says why.
            with contextlib.suppress(OutdatedDiskError):
                faults.start([node])
        except (LabError, NodeSilent) as error:
            failures.append(f"{node} could not be started ({error})")
    if failures:
        raise LabError(_NOT_UNDONE + "; ".join(failures))


def _remaining_faults(conditions: Conditions, disk_faults: Mapping[str, str]) -> tuple[str, ...]:
    """Describe each fault that is still active after undoing."""
    remaining_faults = []
    try:
        by_node = conditions()
    except LabError as error:
        return (f"the state of the nodes is unknown: {error}",)
    for node, condition in by_node.items():
        disk_text = _DISK_FAULT_TEXTS.get(disk_faults.get(node, ""))
        if condition is Condition.EXITED:
            remaining_faults.append(f"{node} stays down" + (f": {disk_text}" if disk_text else ""))
        elif condition is Condition.PAUSED:
            remaining_faults.append(f"{node} stays paused")
        elif disk_text:
            remaining_faults.append(f"{node} is running, but {disk_text}")
    return tuple(remaining_faults)
