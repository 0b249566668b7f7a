"""One live run, from repairing the cluster at the start to writing the run directory.

It uses the same classes as a scenario (:class:`~orchestrator.harness.recording.Recording` and
:class:`~paxos.runner.run.Player`), so faults are confirmed and undone in the same way, and the run
directory has the same format. Only the controller thread uses it, except for steps that wait.

An order is a parsed and validated command. A node's condition is running, paused or exited. The
reconciler records what Docker's own commands do to the containers.
"""

import contextlib
import sys
import time
import traceback
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, replace
from typing import TYPE_CHECKING, Any, Final, cast

from orchestrator.admin.clients.replies import (
    CodeFields,
    EndReply,
    HeldFields,
    LookReply,
    RequestAnswer,
    RunState,
)
from orchestrator.backends.base import Cluster, Condition, Follower
from orchestrator.backends.disk_guard import OutdatedDiskError
from orchestrator.backends.membership import NO_CONTAINER
from orchestrator.backends.readiness import repair_cluster, running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.harness.instances import first_free
from orchestrator.harness.log_watcher import write_log_lost
from orchestrator.harness.multi.replacement_actions import RealReplacing
from orchestrator.harness.real_backend import RealBackend, write_disk_read
from orchestrator.harness.recording import RealRun, Recording
from orchestrator.live.bells import Bells
from orchestrator.live.commands import (
    InForce,
    Order,
    Situation,
    asks_for_new_instance,
    describe_action,
    observed_order,
    read_orders,
    read_wait,
)
from orchestrator.live.earlier_log import before_next_part, earlier_log
from orchestrator.live.earlier_state import InitialDisks, latest_instance
from orchestrator.live.ending import Ending
from orchestrator.live.instance_numbers import (
    chosen_on_disks,
    learned_values,
    no_such_instance,
    number_in,
    with_instance,
)
from orchestrator.live.kv_commands import (
    answer_of,
    answer_of_change,
    answer_of_replacement,
    await_applied,
)
from orchestrator.live.leader import with_leader_named
from orchestrator.live.node_starts import LiveStartPolicy
from orchestrator.live.older_disks import OlderDisk, older_disks_at_start
from orchestrator.live.recording.closer import NO_SPACE
from orchestrator.live.recording.fault_record import KEEPS_DOWN
from orchestrator.live.recording.progress import Seen
from orchestrator.live.recording.recorder import Recorder
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.live.wait_conditions import cut_off
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.journal import Journal
from orchestrator.results.metrics import Figures, figures
from orchestrator.results.streaming.moving_cut import At
from orchestrator.results.writer import new_run_name
from orchestrator.utils.classes_file import ClassesFile, classes_field
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import refusal
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.signals import undisturbed
from orchestrator.utils.threads import at_once
from paxos.events import narrate
from paxos.events.earlier import EARLIER_PREFIX, EARLIER_STATE
from paxos.events.faults import DONE_OUTSIDE
from paxos.events.older_disk import UNSAFE_OLDER_DISK, older_disk_sentence
from paxos.protocols import protocol_info
from paxos.runner.backend import KILLED
from paxos.runner.errors import StepFailed
from paxos.runner.multi.kv_operations import KvOperation
from paxos.runner.multi.replace_procedure import NoQuorum
from paxos.runner.multi.voters_procedure import ChangeRefused
from paxos.runner.script import TimedCommand
from paxos.scenario import model as do
from paxos.scenario.multi.actions import (
    Applied,
    ChangeVoters,
    NewDisk,
    Replace,
    Request,
    Retry,
    Workload,
)
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from orchestrator.harness.outside.reconciler import Reconciler
    from orchestrator.live.earlier_faults import EarlierFaults

FIRST: Final = "live-1"
_DRAIN_TIMEOUT_S: Final = 5.0
_SHOWN_CHANGE_COUNT: Final = 8
_NOTICE_TIMEOUT_S: Final = 1.0
_REPEATED_IDS_REASON: Final = (
    "it was started outside the lab on an older copy of its disk, so its event IDs repeat; "
    "after a restart through the lab, its events are recorded again"
)


class LiveRun:
    """One live run. Implements ``ActiveRun``.

    Args:
        cluster: the cluster to use. It is closed at the end, and so is ``clients``.
        bells: notified when there is something new to stream.
        variant: the broken variant that the nodes run, if any.
        classes: the user's classes that the nodes run, if any.

    Raises:
        LabError: the cluster is not usable. It is closed.
    """

    def __init__(
        self,
        paths: LabPaths,
        cluster: Cluster,
        clients: Clients,
        bells: Bells,
        *,
        hurts_disks: bool,
        manual: bool = False,
        variant: str = "",
        classes: ClassesFile | None = None,
    ) -> None:
        self._cluster = cluster
        self._clients = clients
        self._paths = paths
        self._bells = bells
        self._variant = variant or None
        self._classes = classes
        self._armed_to_crash: set[str] = set()
        self._changes: dict[str, ChangeVoters] = {}
        self._last_conditions: dict[str, Condition] = {}
        self._last_description: RunState | None = None
        self._is_cluster_stopped = False
        self._has_used_first_instance = False
        self._stops_nodes = not cluster.outlives_run
        self._reconciler: Reconciler | None = None
        with contextlib.ExitStack() as opened:
            opened.callback(cluster.close)
            opened.callback(clients.close)
            try:
                earlier = _earlier_faults(cluster)
                repair_cluster(cluster, clients, keeps_cuts=earlier is not None)
                # The real instance number is assigned when the run starts.
                protocol = protocol_info(cluster.membership.protocol)
                instances = {FIRST: 1} if protocol.has_instances else {}
                self._situation = Situation(
                    cluster.members,
                    instances,
                    hurts_disks,
                    membership=cluster.membership,
                    manual=manual,
                )
                with contextlib.ExitStack() as on_failure:
                    self._set_up(new_run_name(paths, "live"), opened, on_failure)
                    if earlier is not None:
                        self._follow_engine(earlier)
                    on_failure.pop_all()
            except NodeSilent as silent:
                raise LabError(str(silent)) from silent
            except OSError as error:
                if error.errno not in NO_SPACE:
                    raise
                raise LabError(refusal(paths.home, paths.logs, error)) from error
            self._open = opened.pop_all()

    def _set_up(
        self, run: str, opened: contextlib.ExitStack, on_failure: contextlib.ExitStack
    ) -> None:
        """Start the run.

        Args:
            opened: closes the resources opened here when the run ends.
            on_failure: removes the files created here if the run fails to start.
        """
        recorder = Recorder(self._paths.logs / run, self._situation, self._bells, self._find_ends)
        on_failure.callback(recorder.part.discard)
        opened.callback(recorder.stop_checking)
        self.recorder = recorder
        self._watch = recorder.watch
        self.live = recorder.part.live
        journal = Journal(self._watch.put)
        self._start_policy = LiveStartPolicy(self._cluster, self._watch, journal)
        self._backend = RealBackend(
            self._cluster,
            self._clients,
            self._watch,
            journal,
            manual=self._situation.manual,
            start_policy=self._start_policy,
            # The undo log would restart every node. `Ending.undo` skips those that lost their disks.
            restarts_nodes=not self._situation.hurts_disks,
        )
        self.class_errors = self._watch.class_errors
        if self._replacing is not None:
            self._replacing.on_join = self._add_node
        instances = self._situation.instances
        scenario = replace(recorder.notes.played(instances), variant=self._variant)
        self._record = RealRun(scenario, run, instances, self._backend)
        recorder.record = self._record
        recorder.classes = self._classes
        self._player = self._record.player
        self._faults = self._player.executor.faults
        self._recording = Recording(self._cluster, self._clients, self._record)
        opened.callback(self._recording.restore_settings)
        self._follower: Follower = self._cluster.follow(self._watch.put)
        opened.callback(self._follower.close)
        self._began = time.monotonic()
        # The end of a container's log must arrive before the run begins, because it may have
        # higher incarnations than the node's current one.
        at_once(lambda node: self._follower.drain(node, 0), self._present)
        self._recording.begin()
        infos = at_once(self._clients.info, self._present)
        highest = max(info.highest_instance for info in infos)
        recorder.begin(highest)
        self._log_older_disks()
        used = self._present if instances and highest else ()
        self._initial_disks = InitialDisks(self._cluster, self._clients, used)
        self._highest_before = highest
        self._before = (
            latest_instance(self._clients, self._present, highest)
            if instances
            else earlier_log(self._cluster, self._clients, self._present, self._record)
        )
        recorder.record_earlier_state(self._before)
        if failure := recorder.log_failure:
            raise LabError(f"{failure}; make room in {LabPaths.shown(self._paths.logs)}")

    def _log_older_disks(self) -> None:
        """Log the nodes that started on an older copy of their disk before the run."""
        for node in self._present:
            # Once an event of this process has arrived, its start is in the node's log file.
            self._watch.wait_until_at(node, 1, 1, _DRAIN_TIMEOUT_S)
        for older in older_disks_at_start(self._cluster, self._watch.before_run):
            self._start_policy.log_older_disk(older)
        self._watch.before_run.clear()

    def _follow_engine(self, earlier: EarlierFaults) -> None:
        """Start recording what Docker's own commands do to the containers."""
        from orchestrator.backends.docker.logs import ContainerFollower  # noqa: PLC0415
        from orchestrator.harness.outside import reconciler  # noqa: PLC0415
        from orchestrator.harness.outside.record import Record  # noqa: PLC0415

        assert isinstance(self._follower, ContainerFollower), "containers have their own follower"
        run = self._clients, self._follower, self._backend, self._faults, self._log_exit
        record = Record(earlier.cluster, *run, on_change=self._add_observed)
        self._reconciler = reconciler.Reconciler(record)
        earlier.restore(self._reconciler)

    def notify_changes(self, callback: Callable[[], None]) -> None:
        """Have ``callback`` called, on another thread, when the nodes may have changed."""
        if self._replacing is not None:
            self._replacing.on_membership_change = callback
        if self._reconciler is not None:
            self._reconciler.record.cluster.tracker.events.on_change = callback

    @property
    def has_lost_cluster(self) -> bool:
        """Whether containers with other disks have replaced all of this run's containers."""
        return self._reconciler is not None and self._reconciler.record.cluster.tracker.is_replaced

    @property
    def _present(self) -> tuple[str, ...]:
        return self._cluster.membership.present

    @property
    def _removed(self) -> set[str]:
        return self._reconciler.processes.removed if self._reconciler else set()

    @property
    def _replacing(self) -> RealReplacing | None:
        multi = self._backend.multi
        return multi.replacing if multi and isinstance(multi.replacing, RealReplacing) else None

    def _add_node(self, node: str, incarnation: int) -> None:
        """Let a node take part that had no usable disk when the run started."""
        self._backend.absent = tuple(member for member in self._backend.absent if member != node)
        self.recorder.add_node(node, incarnation)

    # --- called by the controller ---------------------------------------------

    def state(self) -> RunState:
        """Return the fields of ``live.json`` that describe this run."""
        with contextlib.suppress(LabError):
            self._conditions()
        self._last_description = self._describe()
        return {**self._last_description, **self._held_fields()}

    def _describe(self) -> RunState:
        """Return the fields of ``live.json`` that need no call to a node or to Docker."""
        conditions = self._last_conditions
        world = self._cluster.world
        node_kind = "containers" if world == WorldName.DOCKER else "local processes"
        membership = self._cluster.membership
        protocol = protocol_info(membership.protocol)
        summary = (
            f"A live {protocol.title_prefix}run is active on {len(membership.present)} {node_kind}."
        )
        if self._classes:
            summary += f" They run {self._classes.name}."
        code_fields = cast("CodeFields", {**protocol.json_fields, **classes_field(self._classes)})
        state: RunState = {
            "v": 1,
            "available": True,
            "why": self.recorder.log_failure or typed(" ".join([summary, *membership.sentences()])),
            "world": world,
            "members": list(self._cluster.members),
            "instances": dict(self._situation.instances),
            "instance": self._situation.current or None,
            # mypy wants an unpacked dict to have every optional key.
            **code_fields,  # type: ignore[typeddict-item]
            "down": [
                n
                for n in membership.members
                if n in membership.out or conditions.get(n) is Condition.EXITED
            ],
            "paused": [n for n, condition in conditions.items() if condition is Condition.PAUSED],
            "unavailable": list(membership.out),
            "can_choose": membership.can_choose,
            "stops_nodes": self._stops_nodes,
            "faults": [
                fault.as_json(self._situation.instances)
                for fault in self._situation.in_force.values()
            ],
            "commands": list(self._situation.verbs),
            "command_count": self.recorder.notes.command_count,
        }
        if part := self.recorder.current_part():
            state["part"] = part
        if self._before:
            state["before"] = self._before
        if self._changes:
            state["changes"] = self._change_results()
        return state

    def _change_results(self) -> dict[str, RequestAnswer | None]:
        """Return the result of each recent ``add`` or ``remove``, or ``None`` while it runs."""
        recent = list(self._changes)[-_SHOWN_CHANGE_COUNT:]
        return {
            operation.name: self.answer_to(operation.name) if operation.outcome else None
            for operation in self._record.operations.all
            if operation.name in recent
        }

    @property
    def older_disk_warning(self) -> str:
        """A warning that names the nodes that started on an older copy of their disk, or ""."""
        nodes = self.recorder.faults.older_disks
        return older_disk_sentence(nodes) if nodes else ""

    def _held_fields(self) -> HeldFields:
        network = self._backend.manual_control if self._backend.manual else None
        if network is None:
            return {}
        up = [
            node
            for node, condition in self._last_conditions.items()
            if condition is Condition.RUNNING
        ]
        return cast("HeldFields", network.held_fields(up))

    def command(self, data: Mapping[str, Any]) -> str:
        """Carry out one step, and return a sentence that describes what was done."""
        try:
            # Poll first, so that a node that has just exited counts as down.
            self.look()
        except LabError as error:
            raise Refusal(503, sentence(f"Nothing was done: {error}")) from error
        self._situation.membership = self._cluster.membership
        if self._situation.instances and (number := number_in(data)):
            data = with_instance(
                data, self._name_of(number) or self._add_used_instance(number, data)
            )
        elif asks_for_new_instance(data) and self._is_first_instance_unused():
            data = with_instance(data, FIRST)
        data = with_leader_named(data, self._backend)
        allows_older_disks = data.get(UNSAFE_OLDER_DISK) is True and "start" in data
        if allows_older_disks:
            data = {key: value for key, value in data.items() if key != UNSAFE_OLDER_DISK}
        orders = read_orders(data, self._situation, self._last_conditions)
        self._start_policy.allows_older_disks = allows_older_disks
        try:
            sentences = [self._carry_out(order, self._seen()) for order in orders]
        finally:
            self._start_policy.allows_older_disks = False
        self.recorder.notes.name(data)
        if any(isinstance(order.step.action, do.Deliver) for order in orders):
            # Each reply lists the pending messages, and only the last list is still true.
            return sentences[-1]
        return " ".join(sentences)

    def look(self) -> bool:
        """Log outside changes, and start a new part if needed; return whether anything changed."""
        noticed = self._notice_changes()
        if self.recorder.is_full:
            try:
                with undisturbed():
                    self.recorder.start_next_part(self._seen(), self._backend.settings)
            finally:
                if self.live is not self.recorder.part.live:
                    self._before = before_next_part(self._before, self.recorder.watch.latest_slot)
                    self.recorder.record_earlier_state(self._before)
                self.live = self.recorder.part.live
        if self._replacing is not None:
            self._replacing.notice_admissions()
        # Background work, such as a replacement, changes the state after its command has returned.
        return noticed or self._describe() != self._last_description

    def _notice_changes(self) -> bool:
        """Log the changes that no command of this run caused; return whether there were any."""
        if self._reconciler is None:
            down = [n for n, state in self._conditions().items() if state is Condition.EXITED]
            return sum(self._log_exit(node) for node in down if node not in self._faults.down) > 0
        before = self._watch.of_node(LAB)[-1]["seq"]
        self.recorder.faults.recent.clear()
        self._reconciler.reconcile()
        while self._watch.repeated_starts:
            older = OlderDisk.between(*self._watch.repeated_starts.pop(0))
            self._start_policy.log_older_disk(older)
            write_log_lost(self._backend.journal, self._watch, older.of, _REPEATED_IDS_REASON)
        self._conditions()
        return bool(before != self._watch.of_node(LAB)[-1]["seq"])

    def _log_exit(self, node: str) -> bool:
        """Log the exit of a node that no command has stopped; return whether it is still down."""
        was_armed = node in self._armed_to_crash
        self._armed_to_crash.discard(node)
        notice = self._faults.await_exit if was_armed else self._faults.notice
        exit_ = notice(node, _NOTICE_TIMEOUT_S)
        if exit_ is not None:
            verb = "kill" if exit_.code == KILLED else "stop"
            step = {"exits": {"node": node, "code": exit_.code}}
            self.recorder.notes.add([step if was_armed else {verb: [node]}], self._seen())
            self._read_disks([node])
        return exit_ is not None

    def stop_nodes_at_end(self) -> None:
        """Make :meth:`end` stop the nodes, even containers that would outlive the run."""
        self._stops_nodes = True

    def end(self) -> EndReply:
        """Undo every fault, and write the run directory."""
        with undisturbed(), self._open:
            self._report_progress("Undoing all faults and collecting each node's last events.")
            with contextlib.suppress(LabError, NodeSilent):
                # Poll first, so that a node that has just exited is restarted too.
                self._notice_changes()
                if self._reconciler is not None:
                    self._reconciler.prepare_end()
            try:
                self.recorder.notes.end(self._seen())
            except Exception:  # A bug in the export must not keep the faults from being undone.
                traceback.print_exc(file=sys.stderr)
            parts = self.recorder, self._situation, self._follower, self._reconciler
            ending = Ending(self._cluster, self._recording, *parts)
            ending.undo(self._remaining, is_cluster_stopped=self._is_cluster_stopped)
            self._record.elapsed_s = time.monotonic() - self._began
            if self._stops_nodes:
                ending.stop_nodes()
            return ending.save(self._paths, self._report_progress)

    # --- called for the CLI ---------------------------------------------------

    def inside(self) -> LookReply:
        """Return each node's condition and exit code, and a description of each active fault."""
        conditions = self._conditions()
        if self._changes and self._replacing is not None:
            # This updates the membership. A change may take effect after its command has returned.
            self._replacing.own_states()
        down = [node for node, condition in conditions.items() if condition is Condition.EXITED]
        exited = [node for node in down if node not in self._removed]
        exits = {node: self._cluster.wait_exit(node, _NOTICE_TIMEOUT_S) for node in exited}
        faults = self._situation.in_force.values()
        states = dict.fromkeys(down, "is down") | dict.fromkeys(self._removed, "has no container")
        states |= {n: "is paused" for n, state in conditions.items() if state is Condition.PAUSED}
        outside = self._reconciler.record.outside | self._removed if self._reconciler else set()
        unavailable = self._cluster.membership.out
        changed = [
            f"{name} is set to {value}"
            for name, value in self._backend.settings.items()
            if any(initial.get(name) != value for initial in self._record.settings.values())
        ]
        local_nodes = self._cluster.members if self._cluster.world == WorldName.LOCAL else ()
        reply: LookReply = {
            "sentence": "",
            "run": self.live.run,
            "conditions": conditions,
            "exit_codes": {node: exit_.code for node, exit_ in exits.items() if exit_},
            "endpoints": {node: asdict(self._cluster.endpoints(node)) for node in local_nodes},
            "no_container": sorted(
                self._removed | {n for n in unavailable if unavailable[n].cause == NO_CONTAINER}
            ),
            "standing": [
                *(f"{n} {states[n]}{f' ({DONE_OUTSIDE})' if n in outside else ''}" for n in states),
                *(
                    f"{node} is set to crash"
                    for node in sorted(self._armed_to_crash.difference(down))
                ),
                *(fault.describe(self._situation.instances) for fault in faults),
                *changed,
            ],
        }
        if failure := self.recorder.log_failure:
            reply["log_failure"] = failure
        return reply

    @property
    def last_request_name(self) -> str:
        """The name of the latest client request, or empty if there is none."""
        requests = self._record.operations.all
        return requests[-1].name if requests else ""

    @property
    def last_filter_name(self) -> str:
        """The name of the latest message filter that is active, or empty if there is none."""
        rules = self._situation.rules
        return rules[-1].name if rules else ""

    def answer_to(self, name: str) -> RequestAnswer:
        """Return the reply to a client request that has completed."""
        request = self._record.operations.named(name)
        assert request.outcome, f"the request {name!r} must have completed"
        membership = self._cluster.membership
        if isinstance(request, KvOperation) and name in self._changes:
            return answer_of_change(request, self._changes[name], membership)
        if isinstance(request, KvOperation) and request.reply is None:
            assert self._replacing is not None, "only a replacement ends without a reply"
            kept = self._replacing.kept.get(request.node)
            return answer_of_replacement(request, kept, is_spare=request.node in membership.spares)
        if isinstance(request, KvOperation):
            return answer_of(request)
        if self._classes and request.outcome == "unknown":
            self.class_errors.wait(_NOTICE_TIMEOUT_S)
        return {
            "name": name,
            "wanted": request.value,
            "instance": request.instance,
            "outcome": request.outcome,
            "value": request.reply_value,
            "yours": request.yours,
            "reason": request.reason,
        }

    def details_of(self, name: str) -> Mapping[str, Any]:
        """Return the facts behind the ``reason`` of a proposal that has completed."""
        request = self._record.operations.named(name)
        assert not isinstance(request, KvOperation), f"the request {name!r} must be a proposal"
        return request.details

    @property
    def manual(self) -> bool:
        """Whether the run uses manual delivery."""
        return self._backend.manual

    def number_of(self, instance: str) -> int:
        """Return the number of an instance that this run has named."""
        return self._situation.instances[instance]

    def read_wait(self, data: Mapping[str, Any]) -> do.Step:
        """Parse a step that waits, and validate it against this run."""
        if self._situation.instances and (number := number_in(data)):
            if not (name := self._name_of(number)):
                raise Refusal(409, f"This run has not used instance {number}: propose in it first.")
            data = with_instance(data, name)
        return read_wait(data, self._situation)

    def figures_of(self, request_names: Sequence[str]) -> Figures:
        """Compute the measurements of the named client requests."""
        operations = [self._record.operations.named(name) for name in request_names]
        return figures(operations, self._watch.events_of({op.instance for op in operations}))

    def see_refusal(self, step: do.Step, node: str) -> str:
        """Start a node that must refuse its damaged disk, and return its error message."""
        if self.recorder.faults.disk_faults.get(node) not in KEEPS_DOWN:
            raise Refusal(409, f"{node}'s disk is not damaged: corrupt or lose its disk first.")
        self._carry_out(Order(step, ({"refuses": node},)), self._seen())
        return sentence(f"{node} refuses its disk: {self._cluster.complaint(node)}")

    def wait(self, data: Mapping[str, Any]) -> do.Action:
        """Carry out a step that waits, and return its action. Thread-safe.

        Raises:
            Refusal: the step is invalid.
            TimeoutError: the condition was not met. The message describes the actual state.
        """
        step = self.read_wait(data)
        if isinstance(step.action, do.Exits):
            # Do not use ``executor.tick_and_run``, which would log the exit. Only ``look``, on the
            # controller thread, may log an exit.
            node = step.action.node
            code = step.action.code
            is_present = node in self._present
            exit_ = self._cluster.wait_exit(node, step.limit_s) if is_present else None
            if exit_ is None or exit_.code != code:
                actual = f"it exited with {exit_.code}" if exit_ else "it has not exited"
                raise TimeoutError(f"expected {node} to exit with code {code}, but {actual}")
            return step.action
        if isinstance(step.action, do.Learned):
            self._watch.await_learned(step.action, self._cluster.members, step.limit_s)
            return step.action
        if isinstance(step.action, Applied):
            await_applied(self._clients, running(self._cluster), step.action, step.limit_s)
            return step.action
        try:
            self._player.executor.tick_and_run(1, step)
        except StepFailed as failed:
            raise TimeoutError(str(failed.__cause__ or failed)) from failed
        return step.action

    # --- commands -------------------------------------------------------------

    def _carry_out(self, order: Order, seen: Seen) -> str:
        if order.new_instance:
            self._make_instance(order.new_instance)
        logged = self.recorder.faults.recent
        logged.clear()
        action = order.step.action
        if self._reconciler is not None:
            try:
                self._reconciler.prepare(action)
            except LabError as error:
                raise Refusal(409, typed(sentence(f"The command failed: {error}"))) from error
        try:
            self._player.run_when_due([TimedCommand(order.step)], self._player.announce_and_run)
        except StepFailed as failed:
            self._undo_unconfirmed(action)
            self._record_partial_start(order, seen)
            if isinstance(failed.__cause__, OutdatedDiskError):
                raise Refusal(409, typed(sentence(str(failed.__cause__)))) from failed
            if isinstance(failed.__cause__, NoQuorum | ChangeRefused):
                reason = str(failed.__cause__)
                raise Refusal(409, sentence(reason[0].upper() + reason[1:])) from failed
            text = sentence(f"The command failed: {failed.__cause__ or failed}")
            if isinstance(action, Replace):
                text += " The replacement is unfinished, and it is safe to run it again."
            raise Refusal(500, text) from failed
        except Exception:
            # This is a bug in Paxos Lab. The fault may be partly active without being recorded.
            self._undo_unconfirmed(action)
            raise
        self._remember(order)
        if (
            isinstance(action, do.Propose | do.Failpoint | do.NextRound)
            and action.instance == FIRST
        ):
            self._has_used_first_instance = True
        displayed_action = action
        if isinstance(action, do.Propose):
            # Every other command shows an instance's number, not its name in the scenario.
            displayed_action = replace(
                action, instance=str(self._situation.instances[action.instance])
            )
        reply = " ".join(narrate(event) for event in logged) or describe_action(displayed_action)
        if isinstance(action, do.GateRule) and action.instance is not None:
            # The log's text for a filter is frozen, and lacks the instance.
            reply += f" This applies only to instance {self.number_of(action.instance)}."
        if self._backend.manual and isinstance(
            action, (do.Propose, do.Deliver, do.Fire, Request, Retry)
        ):
            waiting = self._backend.manual_control.messages(getattr(action, "instance", ""))
            reply += f" To be delivered: {'; '.join(waiting) or 'nothing'}."
        self.recorder.notes.add(order.file, seen)
        if self._reconciler is not None:
            self._reconciler.note_command(action)
        return reply

    def _record_partial_start(self, failed: Order, seen: Seen) -> None:
        """Record the nodes that a failed command started, although another node did not start."""
        action = failed.step.action
        if isinstance(action, do.Command) and action.verb == "start":
            # The caller reports the first error, which another one must not hide.
            with contextlib.suppress(LabError, Refusal):
                up = [n for n in action.nodes if self._cluster.condition(n) is Condition.RUNNING]
                if 0 < len(up) < len(action.nodes):
                    step = replace(failed.step, action=do.Command("start", tuple(up)))
                    self._carry_out(Order(step, ({"start": up},)), seen)

    def _add_observed(self, action: do.Command | do.Cut | do.Heal) -> None:
        """Record a change from outside the lab like a command."""
        order = observed_order(action, self._situation)
        if order.file:
            notes = self.recorder.notes
            notes.name(order.file[0])
            if order.file[0].keys() & {"start", "resume", "heal"}:
                # The progress so far may be due to this repair, so a replay cannot wait for it yet.
                notes.steps += map(dict, order.file)
            else:
                notes.add(order.file, self._seen())
        self._remember(order, is_outside=True)

    def _remember(self, order: Order, *, is_outside: bool = False) -> None:
        """Update the state that the next command is checked against."""
        in_force = self._situation.in_force
        match order.step.action:
            case (
                do.Propose(name=name) | Request(name=name) | Retry(name=name) | Workload(name=name)
            ):
                self._situation.operations.add(name)
            case Replace(node=node, name=name):
                self._situation.operations.add(name)
                self._armed_to_crash.discard(node)
            case ChangeVoters(name=name) as change:
                self._situation.operations.add(name)
                self._changes[name] = change
            case NewDisk(node=node):
                self._armed_to_crash.discard(node)
            case do.Cut() | do.GateRule() as fault:
                in_force[fault.name] = InForce(fault, order.file, is_outside=is_outside)
            case do.Heal(names=names):
                for name in names or tuple(in_force):
                    in_force.pop(name, None)
            case do.Release(name=name, first=None):
                del in_force[name]
            case do.Command(verb=verb, nodes=nodes) if verb in {"kill", "power_loss", "stop"}:
                self._armed_to_crash.difference_update(nodes)
                self._read_disks(nodes)
            case do.Failpoint(node=node) as failpoint:
                self._armed_to_crash.add(node)
                self.recorder.faults.take_failpoint(failpoint, order.file[0])
            case do.DiskFault(node=node, fault="fail_sync"):
                self._armed_to_crash.add(node)
            case _:
                pass

    def _undo_unconfirmed(self, action: do.Action) -> None:
        """Undo a network fault that could not be confirmed, or forget a refused attempt."""
        if isinstance(action, Replace | ChangeVoters):
            operations = self._record.operations
            operations.all = [op for op in operations.all if op.name != action.name]
        if isinstance(action, do.Cut | do.GateRule):
            with contextlib.suppress(LabError, NodeSilent):
                self._faults.heal([action.name])

    def _is_first_instance_unused(self) -> bool:
        """Return whether the instance with which the run began is current, and still new."""
        if self._situation.current != FIRST or self._has_used_first_instance:
            return False
        # An external client may have proposed in it.
        with contextlib.suppress(NodeSilent):
            up = running(self._cluster)
            return first_free(self._clients, up, 1) <= self.number_of(FIRST)
        return False

    def _make_instance(self, name: str) -> None:
        up = running(self._cluster)
        first = 0
        with contextlib.suppress(NodeSilent):
            first = first_free(self._clients, up, 1)
        # It is possible that no node has seen this run's latest instance yet, so skip it too.
        highest_named = max(self._situation.instances.values())
        self.recorder.add_instance(name, max(first, highest_named + 1))
        at_once(self._backend.give_settings, up)

    def _name_of(self, number: int) -> str:
        """Return this run's name for an instance, or "" if it has none."""
        instances = dict(self._situation.instances)
        return next((name for name in instances if instances[name] == number), "")

    def _add_used_instance(self, number: int, command: Mapping[str, Any]) -> str:
        """Add an instance of an earlier run or an external client to this run; return its name."""
        situation = self._situation
        recorder = self.recorder
        up = [
            node
            for node, condition in self._last_conditions.items()
            if condition is Condition.RUNNING
        ]
        states = self._initial_disks.states_of(number)
        is_newer = number > self._highest_before
        if not states and not (is_newer and learned_values(self._clients, up, number)):
            raise no_such_instance(number)
        name = f"{EARLIER_PREFIX if states else 'external:'}{number}"
        # Validate the command first, so that a refused command changes nothing.
        extended = replace(situation, instances=situation.instances | {name: number})
        read_orders(with_instance(command, name), extended, self._last_conditions)
        for state in states:
            self._record.journal.write(EARLIER_STATE, **state)
        recorder.add_used_instance(name, number)
        values = learned_values(self._clients, up, number)
        learned = {node: value for node, value in values.items() if value is not None}
        self._watch.add_learned(number, learned)
        on_disks = chosen_on_disks(states, len(situation.members))
        recorder.earlier_values[name] = next(iter(learned.values()), on_disks)
        at_once(self._backend.give_settings, up)
        return name

    def _read_disks(self, nodes: Sequence[str]) -> None:
        """Log the disk contents of nodes that are down, to show how their last write ended."""
        for node in nodes:
            with contextlib.suppress(LabError):
                if self._follower.drain(node, _DRAIN_TIMEOUT_S):
                    write_disk_read(self._cluster, self._record.journal, node)

    def _conditions(self) -> dict[str, Condition]:
        members = self._present
        conditions = at_once(self._cluster.condition, members)
        self._last_conditions = dict(zip(members, conditions, strict=True))
        return self._last_conditions

    def _remaining(self) -> dict[str, Condition]:
        """Return the conditions of the nodes whose containers were not removed."""
        return {n: state for n, state in self._conditions().items() if n not in self._removed}

    def _seen(self) -> Seen:
        """Take a snapshot of the progress that an exported scenario could wait for."""
        faults = [fault.action for fault in self._situation.in_force.values()]
        cuts = [fault for fault in faults if isinstance(fault, do.Cut)]
        cut_off_nodes = cut_off(self._cluster.members, self._last_conditions, cuts)
        return self.recorder.seen(cut_off_nodes, has_rules=len(cuts) < len(faults))

    # --- the end of a part, and of the run ----------------------------------------

    def _find_ends(self) -> dict[str, At]:
        """Return, for each node, a log position that covers all of the node's events so far."""
        ends = {}
        for node in self._present:
            with contextlib.suppress(LabError, NodeSilent):
                if (info := self._recording.final_info(node)) is not None:
                    ends[node] = info.incarnation, info.seq
            if node not in ends:
                self._follower.drain(node, _DRAIN_TIMEOUT_S)
        return self._watch.positions() | ends

    def _report_progress(self, sentence: str) -> None:
        self.live.progress = sentence
        self._bells.ring()


def _earlier_faults(cluster: Cluster) -> EarlierFaults | None:
    """Note the faults of a cluster of containers. Only containers need the slow Docker SDK."""
    if cluster.world != WorldName.DOCKER:
        return None
    from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415
    from orchestrator.live.earlier_faults import EarlierFaults  # noqa: PLC0415

    if isinstance(cluster, DockerCluster) and cluster.is_tracked:
        return EarlierFaults(cluster)
    return None
