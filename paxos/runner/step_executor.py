"""Execution of a single step. Steps wait for events; time limits use the backend's clock."""

from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext

from paxos.events import node_key
from paxos.runner.backend import MS, SECOND, Backend
from paxos.runner.errors import NotPossible, StepFailed, StepTimedOut
from paxos.runner.faults import Faults
from paxos.runner.multi.kv_operations import KvOperations
from paxos.runner.multi.leader import await_leader, await_logged_election, election_hint
from paxos.runner.multi.replace_procedure import Replacement, restore_disk, start_on_new_disk
from paxos.runner.multi.steps import (
    await_success,
    logged_epoch,
    run_client,
    send_admit,
    wait_until_applied,
)
from paxos.runner.multi.voters_procedure import VotersChange
from paxos.runner.new_waits import OBSERVING, without_elections_of
from paxos.runner.node_states import NodeStep, prepare_step
from paxos.runner.operations import Operation, Operations
from paxos.scenario import IndexedEvents, learners, sentence
from paxos.scenario import model as do
from paxos.scenario.multi.actions import (
    Admit,
    Applied,
    ChangeVoters,
    NewDisk,
    Replace,
    Request,
    RestoreDisk,
    Retry,
    Workload,
)
from paxos.scenario.multi.leader import targets_leader, with_leader
from paxos.scenario.verb import RUNNING
from paxos.scenario.verbs import verb_of
from paxos.worlds import REAL_WORLDS


class StepExecutor:
    """The executor of one run's steps.

    Args:
        rows: maps each ``measure`` step's row name to the names of the step's instances.
        adapts_steps: adapt each step to the states of its nodes, and skip it if it has no effect.
            Otherwise the backend refuses such a step.
        changing_disk: the context in which a Multi-Paxos node gets a new or restored disk.

    Attributes:
        measured: the client requests of each ``measure`` step, by its row name.
    """

    def __init__(
        self,
        backend: Backend,
        rows: Mapping[str, list[str]],
        *,
        adapts_steps: bool = True,
        changing_disk: Callable[[], AbstractContextManager[None]] = nullcontext,
    ) -> None:
        self.backend = backend
        multi = backend.multi
        self.operations = Operations(backend) if multi is None else KvOperations(backend, multi)
        self.faults = Faults(backend)
        self.measured: dict[str, list[Operation]] = {}
        self._rows = rows
        self._adapts_steps = adapts_steps
        self._changing_disk = changing_disk
        self._voter_changes: list[VotersChange] = []
        self._errors: tuple[type[Exception], ...] = (StepFailed, NotPossible, *backend.errors)
        # The number of events when the last command began.
        self._commanded_at = 0
        # The nodes whose processes that command acted on.
        self._commanded_nodes: tuple[str, ...] = ()

    def tick_and_run(self, number: int, step: do.Step) -> None:
        """Advance the clock, if it is simulated, and run one step.

        Raises:
            StepFailed: the step was impossible or exceeded its time limit.
        """
        self.backend.begin_step()
        self.run_action(number, step)

    def run_action(self, number: int, step: do.Step) -> None:
        """Run a step's action, and turn its failure into a ``StepFailed`` with the step's number.

        The caller must have called ``backend.begin_step``, as :meth:`tick_and_run` does.
        """
        action = step.action
        backend = self.backend
        try:
            if targets_leader(action):
                action = with_leader(action, await_leader(backend, step.limit_s), backend.members)
                await_logged_election(backend, step.limit_s)
            if not isinstance(action, OBSERVING):
                self._mark_command(action)
            self._dispatch(action, step.limit_s)
        except self._errors as failed:
            raise StepFailed(f"step {number}: {failed}") from failed

    def _mark_command(self, action: do.Action) -> None:
        self._commanded_at = len(self.backend.events().all)
        self._commanded_nodes = ()
        if isinstance(action, do.Command):
            self._commanded_nodes = action.nodes or self.backend.members

    def _dispatch(self, action: do.Action, limit_s: float) -> None:
        match action:
            case do.Propose():
                self._propose(action, limit_s)
            case Request() | Retry() | Workload():
                if not isinstance(self.operations, KvOperations):
                    raise NotPossible("the nodes run single-decree Paxos, which has no store")
                run_client(self.backend, self.operations, action, limit_s)
            case Replace() | ChangeVoters():
                self._reconfigure(action)
            case Applied():
                wait_until_applied(self.backend, action, limit_s)
            case do.Await(names):
                self._await(names, limit_s)
            case do.Wait():
                self._wait(action, limit_s)
            case do.Learned():
                self._learned(action, limit_s)
            case do.Exits(node, code):
                if self.faults.await_exit(node, limit_s, code) is None:
                    raise StepTimedOut(
                        f"{node} did not exit within {limit_s:g} s; check that its fault is triggered"
                    )
            case do.Measure():
                self._measure(action, limit_s)
            case do.Deliver():
                for part in action.parts():
                    self.backend.manual_control.deliver(part, limit_s)
            case do.Fire():
                self.backend.manual_control.fire(action, limit_s)
            case _:
                self._change(action, limit_s)

    def _change(self, action: do.Action, limit_s: float) -> None:
        # Defer interrupts, so that a fault is never left half applied.
        with self.backend.undisturbed():
            if (change := self._prepare_change(action)) is not None:
                self._change_cluster(change, limit_s)

    def _prepare_change(self, action: do.Action) -> do.Action | None:
        """Adapt an action to the states of its nodes. Return ``None`` if it has no effect."""
        if self._adapts_steps and isinstance(action, NodeStep):
            return prepare_step(self.backend, self.faults, action)
        return action

    def _change_cluster(self, action: do.Action, limit_s: float) -> None:
        """Perform an action that changes nodes or links."""
        faults = self.faults
        match action:
            case do.GateRule():
                faults.rule(action)
            case do.Release():
                faults.release(action)
            case do.Cut():
                faults.cut(action)
            case do.Heal(names):
                faults.heal(names)
            case do.Command(verb, nodes):
                getattr(faults, verb)(nodes or self._all_nodes_for(action))
            case do.Failpoint():
                faults.failpoint(action)
            case do.DiskFault():
                faults.disk_fault(action)
            case NewDisk(node):
                with self._changing_disk():
                    start_on_new_disk(self.backend, faults, node, logged_epoch(self.backend))
            case Admit():
                send_admit(self.backend, action, limit_s)
            case RestoreDisk(node):
                with self._changing_disk():
                    restore_disk(self.backend, node)
            case do.Refuses(node):
                if faults.refuses(node, limit_s) is None:
                    raise StepFailed(
                        f"expected {node} to refuse its disk, but it started; "
                        "corrupt or lose the disk first"
                    )
            case do.NextRound():
                self._set_next_round(action)
            case do.Configure(settings):
                self.backend.control.configure(dict(settings))
            case _:
                raise AssertionError(f"StepExecutor has no case for {action}")

    def _all_nodes_for(self, command: do.Command) -> tuple[str, ...]:
        """Expand ``all`` to the nodes whose state allows the command."""
        needs = verb_of(command).needs
        members = self.backend.members
        # If no node allows it, the backend reports that for the first one.
        return tuple(node for node in members if self.backend.condition(node) in needs) or members

    def _set_next_round(self, action: do.NextRound) -> None:
        if (condition := self.backend.condition(action.node)) != RUNNING:
            raise NotPossible(f"{action.node} is {condition}; set its next round while it runs")
        self.backend.control.set_next_round(action)

    def _reconfigure(self, action: Replace | ChangeVoters) -> None:
        self._voter_changes = [old for old in self._voter_changes if not old.operation.outcome]
        attempt: Replacement | VotersChange
        if isinstance(action, Replace):
            with self._changing_disk():
                attempt = self._begin_replacement(action)
        else:
            attempt = self._begin_change(action)
        if not action.background:
            await_success(attempt)

    def _begin_replacement(self, action: Replace) -> Replacement:
        if self._voter_changes:
            # The change has counted on this node's disk, and the new voters may need its vote.
            raise NotPossible(
                f"cannot replace {action.node} while the voters change; await that change first"
            )
        replacement = Replacement(self.backend, self.faults, action)
        assert isinstance(self.operations, KvOperations), "only Multi-Paxos replaces disks"
        self.operations.track(replacement.operation, replacement.end)
        replacement.begin()
        return replacement

    def _begin_change(self, action: ChangeVoters) -> VotersChange:
        change = VotersChange(self.backend, action)
        assert isinstance(self.operations, KvOperations), "only Multi-Paxos changes its voters"
        self.operations.track(change.operation, change.end)
        self._voter_changes.append(change)
        change.begin()
        return change

    def _wait(self, wait: do.Wait, limit_s: float) -> None:
        start = 0
        patterns = wait.patterns
        if wait.new:
            start = self._commanded_at
            halted = {*self.faults.down, *self.faults.paused}.intersection(self._commanded_nodes)
            patterns = without_elections_of(patterns, halted, self.backend.members)
        if not self.backend.until_events(
            lambda events: events.find(patterns, start) is not None, self.backend.deadline(limit_s)
        ):
            hint = election_hint(self.backend, self.faults, patterns, start)
            raise StepTimedOut(
                f"waited {limit_s:g} s, but the log still lacks {sentence(wait.patterns)}{hint}"
            )

    def _await(self, names: tuple[str, ...], limit_s: float) -> None:
        if pending := self.operations.await_all(names, limit_s):
            pending_names = ", ".join(operation.name for operation in pending)
            raise StepTimedOut(f"after {limit_s:g} s there was still no reply to {pending_names}")

    def _learned(self, learned: do.Learned, limit_s: float) -> None:
        required_nodes = set(learned.by or self.backend.members)
        instances = [learned.instance] if learned.row is None else self._rows[learned.row]

        def lacking(events: IndexedEvents, instance: str) -> set[str]:
            learned_values = learners(events, instance)
            return required_nodes - {
                node for node in learned_values if learned.value in (None, learned_values[node])
            }

        def is_settled(events: IndexedEvents) -> bool:
            # A simulated run waits in any case, because that is free and its log must not change.
            if learned.value is not None and self.backend.name in REAL_WORLDS:
                for node, value in learners(events, instances[0]).items():
                    if node in required_nodes and value != learned.value:
                        raise StepFailed(f"{node} has learned {value}, not {learned.value}")
            return not any(lacking(events, instance) for instance in instances)

        if not self.backend.until_events(is_settled, self.backend.deadline(limit_s)):
            events = self.backend.events()
            learned_values = learners(events, instances[0])
            summary = ", ".join(f"{node} {value}" for node, value in sorted(learned_values.items()))
            progress = "; learned so far"
            if learned.row is not None:
                gaps = _describe_gaps({name: lacking(events, name) for name in instances})
                # The log's text for this failure is built from the state of the first instance.
                progress = (
                    f" in every instance of the row {learned.row!r}: {gaps}; the first instance has"
                )
            raise StepTimedOut(
                f"after {limit_s:g} s not all of {', '.join(sorted(required_nodes, key=node_key))} "
                f"had learned {learned.value or 'a value'}{progress}: {summary or 'nothing'}"
            )

    def _propose(self, propose: do.Propose, limit_s: float) -> None:
        until_ns = self.backend.deadline(limit_s)
        self.operations.begin(propose)
        if self.backend.manual:
            self.backend.manual_control.settle(propose.at, limit_s)
            limit_s = (until_ns - self.backend.now_ns()) / SECOND
        if not propose.background:
            self._await((propose.name,), max(limit_s, propose.timeout_ms / 1000))

    def _measure(self, measure: do.Measure, limit_s: float) -> None:
        """Send the proposals. With ``every_ms``, send at a fixed rate, regardless of replies."""
        until_ns = self.backend.deadline(max(limit_s, measure.timeout_ms / 1000))
        operations: list[Operation] = []
        for name in self._rows[measure.row]:
            request = do.Propose(name, measure.at, name, name, timeout_ms=measure.timeout_ms)
            operations.append(self.operations.begin(request))
            if measure.every_ms:
                self.backend.until(lambda: False, operations[-1].invoked_ns + measure.every_ms * MS)
            else:
                self.operations.wait(operations[-1:], until_ns)
        self.operations.wait(operations, until_ns)
        self.measured[measure.row] = operations


def _describe_gaps(lacking: Mapping[str, set[str]]) -> str:
    """Say how many instances each node has not learned, given those nodes for each instance."""
    gaps = []
    for node in sorted(set().union(*lacking.values()), key=node_key):
        missed = [instance for instance, nodes in lacking.items() if node in nodes]
        gaps.append(f"{node} lacks {len(missed)} of {len(lacking)} (first {missed[0]!r})")
    return ", ".join(gaps)
