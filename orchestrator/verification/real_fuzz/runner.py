"""One run on a started cluster: faults under load, healing, and the wait for every decision.

At the end of a Multi-Paxos run, all of these must hold:

- Under lasting faults, each node that is guaranteed progress answers a write.
- After healing, every node answers a write and applies the last slot.
- An abandoned lease ends under further requests, but not early, and every open watch catches up.
- No peer message was rejected.
"""

import contextlib
import itertools
import secrets
import tempfile
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from orchestrator.backends.base import Cluster, Condition, Follower
from orchestrator.backends.node_api import node_api
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.harness.log_watcher import ClassErrors, Watch
from orchestrator.harness.real_backend import RealBackend, write_disk_read
from orchestrator.results.journal import Journal
from orchestrator.results.latency.chart import write_latency
from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import interruptible_once, undisturbed
from orchestrator.utils.threads import at_once
from orchestrator.verification.real_fuzz.clients import ClientPool
from orchestrator.verification.real_fuzz.draw import ROUND_MS, Round, draw_round, fills_store
from orchestrator.verification.real_fuzz.fill import fill_store
from orchestrator.verification.real_fuzz.injector import Injector
from orchestrator.verification.real_fuzz.kv_workload import KvRequests
from orchestrator.verification.real_fuzz.lasting import LastingFaults, draw_lasting
from orchestrator.verification.real_fuzz.lock_progress import GOAL, LockProgress, NoProgress
from orchestrator.verification.real_fuzz.options import Options
from orchestrator.verification.real_fuzz.plan import plan_faults, steps_of
from orchestrator.verification.real_fuzz.rare_events import rare_events_in
from orchestrator.verification.real_fuzz.streamed_log import StreamedLog
from orchestrator.verification.real_fuzz.workload import Proposals, Workload
from paxos.events import Event
from paxos.multi_protocol.limits import MAX_MESSAGE_BYTES
from paxos.runner.errors import is_timeout
from paxos.runner.run import Player

_FAULTS_EXPECTATION: Final = "every fault was injected and healed, and no node exited by itself"
_PROGRESS_EXPECTATION: Final = "under lasting faults, every node that reaches a majority answered"
_PROGRESS_SETTINGS: Final = {"election_timeout_ms": 500}
"""Progress needs an election to fit in four timeouts, so a drawn one may be too short."""
_HEALED_CALLS_PER_S: Final = 100
"""How many random requests follow the healing, for each second of faults."""
_MAX_HEALED_CALL_COUNT: Final = 3_000
_POLL_S: Final = 0.2
_DRAIN_TIMEOUT_S: Final = 120.0


@dataclass(slots=True)
class WorkloadOutcome:
    """The outcome of a run, apart from the checker's verdict.

    Attributes:
        seconds: for how long faults were injected.
        events: how often the nodes logged each type of event.
        replacements: the counts of ``ReplaceFault``.
        is_filled, rounds, lasting: what the seed drew for Multi-Paxos, as far as the run got.
        answer_s: how long each node took to answer under the lasting faults.
        healing_s: how long it took to heal the last faults, until every link was ready.
        first_decision_s: the time from the end of healing until a new value was chosen.
        expectations: the run's requirements, as in ``verdict.json``.
        timed_out: the run ended early because a node or Docker did not confirm a step in time.
    """

    seconds: float = 0.0
    requests: Counter[str] = field(default_factory=Counter)
    faults: Counter[str] = field(default_factory=Counter)
    instance_count: int = 0
    events: Counter[str] = field(default_factory=Counter)
    replacements: Counter[str] = field(default_factory=Counter)
    rare_events: Counter[str] = field(default_factory=Counter)
    is_filled: bool = False
    rounds: list[Round] = field(default_factory=list)
    lasting: LastingFaults | None = None
    answer_s: dict[str, float] = field(default_factory=dict)
    healing_s: float | None = None
    first_decision_s: float | None = None
    expectations: list[dict[str, Any]] = field(default_factory=list)
    is_interrupted: bool = False
    timed_out: bool = False

    @property
    def has_failed(self) -> bool:
        """Whether a requirement was not met. A timeout does not count: the machine may be slow."""
        unmet = {check["expectation"] for check in self.expectations if not check["met"]}
        return bool(unmet - {_FAULTS_EXPECTATION} if self.timed_out else unmet)


class WorkloadRunner:
    """Runs the workload under the planned faults, and writes the logs into ``folder``.

    Args:
        cluster: a healthy cluster with empty disks. Its nodes are stopped at the end.
        progress: receives a line of text whenever there is news.
    """

    def __init__(
        self,
        options: Options,
        cluster: Cluster,
        rpc: Clients,
        folder: Path,
        progress: Callable[[str], None],
    ) -> None:
        self._options = options
        self._cluster = cluster
        self._rpc = rpc
        self._folder = folder
        self._progress = progress
        # To check a Multi-Paxos log completely, the checker must see that the disks were empty.
        self._log = StreamedLog(
            folder, cluster.members, secrets.token_hex(8), from_start=options.is_multi
        )
        self._journal = Journal(self._put)
        # No events are passed to this `Watch`, because it would keep them all in memory.
        self._backend = RealBackend(cluster, rpc, Watch({}), self._journal)
        max_bytes = options.limits.get("message_bytes", MAX_MESSAGE_BYTES)
        self._kv = (
            KvRequests(cluster.members, rpc, self._journal, max_bytes) if options.is_multi else None
        )
        self._workload: Workload = self._kv or Proposals(cluster.members, rpc, self._journal)
        self._count_lock = threading.Lock()
        self._injector = Injector(
            self._backend, self._clock, replaces=options.replaces, reconfigures=options.reconfigures
        )
        self._started_s = time.monotonic()
        self._outcome = WorkloadOutcome()
        self._problems: list[str] = []
        self._class_errors = ClassErrors()

    def run(self, name: str) -> WorkloadOutcome:
        """Do the whole run. Call it inside ``undisturbed``, so that Ctrl-C only ends a phase."""
        outcome = self._outcome
        with (
            contextlib.closing(self._log),
            contextlib.closing(self._cluster.follow(self._put)) as follower,
            tempfile.TemporaryFile("w+", encoding="utf-8", dir=self._folder) as spool,
        ):
            self._begin(name)
            clients = ClientPool(self._workload, self._cluster.members, self._clock, spool)
            self._run_under_load(clients)
            duration_s = self._clock()
            if outcome.first_decision_s is not None:
                with self._phase():
                    self._await_goal()
                    self._check_locks()
            self._end(follower)
            write_latency(self._folder, clients.requests(), self._injector.spans, duration_s)
        outcome.requests = clients.outcomes
        outcome.faults = Counter(span.kind for span in self._injector.spans)
        outcome.faults -= Counter(fault.kind for fault in self._injector.lasting)
        if self._injector.replace_fault is not None:
            outcome.replacements = self._injector.replace_fault.counts
        outcome.instance_count = self._workload.instance_count
        outcome.events = self._log.counts
        self._progress("Merging the logs")
        self._log.write_merged()
        return outcome

    def _put(self, events: list[Event]) -> None:
        self._log.put(events)
        if self._options.classes is not None:
            for event in events:
                self._class_errors.note(event)
        if self._kv is not None:
            with self._count_lock:
                for event in events:
                    self._kv.audit.add_event(event)
                    self._outcome.rare_events.update(rare_events_in(event))

    @property
    def _has_failed_early(self) -> bool:
        """Whether the audit or a user's class has failed. Nodes may never answer, so waits end."""
        is_garbled = self._kv is not None and self._kv.audit.has_failed
        return is_garbled or bool(self._class_errors.describe())

    def _clock(self) -> float:
        return time.monotonic() - self._started_s

    @contextlib.contextmanager
    def _phase(self) -> Iterator[None]:
        """Let Ctrl-C or an error end the block. The run continues, so that its log is checked."""
        try:
            with self._noting_errors(), interruptible_once():
                yield
        except KeyboardInterrupt:
            self._outcome.is_interrupted = True

    @contextlib.contextmanager
    def _noting_errors(self) -> Iterator[None]:
        try:
            yield
        except (LabError, NodeSilent) as error:
            if not self._problems:
                self._outcome.timed_out = is_timeout(error)
            self._problems.append(str(error))

    def _begin(self, name: str) -> None:
        """Mark the start of each node's log, and log ``run_started``."""
        options = self._options
        members = self._cluster.members
        identity = self._log.identity
        seqs = at_once(lambda node: self._rpc.set_gate(node, [], identity), members)
        starts = {}
        settings = {}
        for node, seq, info in zip(members, seqs, at_once(self._rpc.info, members), strict=True):
            starts[node] = info.incarnation, 1 if options.is_multi else seq
            settings[node] = node_api(options.protocol).settings(self._rpc, node, info)
        heading = options.name, f"Random faults on real nodes, seed {options.seed}", ""
        Player(self._backend).begin(
            name, heading, starts, settings, identity=identity, variant=options.logged_variant
        )
        self._started_s = time.monotonic()

    def _fill_store(self) -> None:
        """Fill the store. That does not count towards the time of the faults."""
        self._progress("Filling the store")
        fill_store(self._cluster.members, self._rpc, self._options.stall_limit_s)
        self._outcome.is_filled = True
        self._started_s = time.monotonic()

    def _enter_round(self, at_ms: int, clients: ClientPool) -> None:
        """Switch to the settings and requests of a time of the plan, if a new round has begun."""
        rounds = self._outcome.rounds
        if self._kv is not None and (not rounds or at_ms >= rounds[-1].number * ROUND_MS):
            rounds.append(draw_round(self._options.seed, at_ms))
            self._backend.configure(rounds[-1].settings)
            self._kv.mix = rounds[-1].requests
            clients.interval_s = rounds[-1].interval_ms / 1000

    def _run_under_load(self, clients: ClientPool) -> None:
        """Inject the faults, heal them and wait for a decision, while the clients send requests."""
        outcome = self._outcome
        try:
            with self._phase():
                if self._options.is_multi and fills_store(self._options.seed):
                    self._fill_store()
                self._enter_round(0, clients)
                clients.start(self._options.client_count, self._options.seed)
                self._inject_faults(clients)
            outcome.seconds = self._clock()
            has_ended = self._problems or outcome.is_interrupted or self._has_failed_early
            if self._options.is_multi and not has_ended:
                with self._phase():
                    self._check_progress(clients)
            healing_from_s = self._clock()
            self._progress("Healing all faults")
            with self._noting_errors():
                self._note_crashes()
                self._injector.heal_all()
                if self._options.is_multi:
                    self._backend.configure(_PROGRESS_SETTINGS)
                outcome.healing_s = self._clock() - healing_from_s
            if outcome.healing_s is not None:
                with self._phase():
                    self._await_first_decision()
        finally:
            clients.stop()

    def _inject_faults(self, clients: ClientPool) -> None:
        """Follow the plan in order. A slow machine falls behind, and gets less far in the plan."""
        options = self._options
        members = self._cluster.members

        def drawn_kinds(at_ms: int) -> tuple[str, ...]:
            return draw_round(options.seed, at_ms).faults

        kinds_at = drawn_kinds if options.is_multi else None
        plan = plan_faults(
            options.seed,
            members,
            options.rate,
            replaces=options.replaces,
            reconfigures=options.reconfigures,
            kinds_at=kinds_at,
        )
        for step in steps_of(plan):
            while True:
                self._progress(
                    f"{self._clock():.0f} of {options.seconds:g} s: "
                    f"{self._injector.count:,} faults, {self._workload.extent}, "
                    f"{clients.outcomes['chosen']:,} successful requests"
                )
                remaining_s = min(step.at_ms / 1000, options.seconds) - self._clock()
                if remaining_s <= 0:
                    break
                time.sleep(min(remaining_s, _POLL_S))
            if self._clock() >= options.seconds or self._has_failed_early:
                return
            # Defer Ctrl-C, so that a fault is never left half applied.
            with undisturbed():
                # Check for crashes first: a planned kill would hide that a node had already exited.
                if not step.heals and self._note_crashes():
                    return
                if not step.heals:
                    self._enter_round(step.at_ms, clients)
                self._injector.perform(step)

    def _check_progress(self, clients: ClientPool) -> None:
        """Leave some faults in place, and require an answer from one node at a time.

        The other clients are stopped, because their requests could start an election that the
        called node should have started.
        """
        outcome = self._outcome
        limit_s = self._options.stall_limit_s
        self._progress("Injecting the lasting faults")
        lasting_faults = draw_lasting(self._options.seed, self._cluster.members)
        with undisturbed():
            if self._note_crashes():
                return
            self._backend.configure(_PROGRESS_SETTINGS)
            self._injector.freeze(lasting_faults.faults)
        outcome.lasting = lasting_faults
        clients.stop()
        for node in lasting_faults.must_answer:
            self._progress(f"Waiting for a reply from {node} under the lasting faults")
            called_s = self._clock()
            while self._workload.request_decision(node) != "chosen":
                if self._note_crashes() or self._has_failed_early:
                    return
                if self._clock() - called_s > limit_s:
                    faults = ", ".join(lasting_faults.labels)
                    self._expect(
                        _PROGRESS_EXPECTATION, f"no reply from {node} for {limit_s:g} s ({faults})"
                    )
                    return
                time.sleep(_POLL_S)
            outcome.answer_s[node] = self._clock() - called_s

    def _note_crashes(self) -> bool:
        """Record the nodes that have exited by themselves, and return whether there are any."""
        crashes = self._injector.crashed()
        if crashes:
            self._problems += crashes
            # The crash may have caused an earlier timeout, so report a failure, not a timeout.
            self._outcome.timed_out = False
        return bool(crashes)

    def _await_first_decision(self) -> None:
        self._progress("Waiting for the first decision after healing")
        healed_s = self._clock()
        limit_s = self._options.stall_limit_s
        for node in itertools.cycle(self._cluster.members):
            if self._has_failed_early:
                return
            if self._workload.request_decision(node) == "chosen":
                self._outcome.first_decision_s = self._clock() - healed_s
                return
            if self._clock() - healed_s > limit_s:
                text = f"no value was chosen within {limit_s:g} s after healing"
                self._expect(self._workload.goal, text)
                return
            time.sleep(_POLL_S)

    def _await_goal(self) -> None:
        """Wait for as long as the cluster makes progress, so that a slow machine does not fail."""
        lowest_count = None
        last_progress_s = self._clock()
        limit_s = self._options.stall_limit_s
        while not self._has_failed_early:
            count, remaining_work = self._workload.finish()
            if not count:
                self._expect(self._workload.goal, "")
                return
            if lowest_count is None or count < lowest_count:
                lowest_count = count
                last_progress_s = self._clock()
            elif self._clock() - last_progress_s > limit_s:
                self._expect(
                    self._workload.goal, f"no progress for {limit_s:g} s; {remaining_work}"
                )
                return
            self._progress(f"Waiting for {remaining_work}")
            time.sleep(_POLL_S)

    def _check_locks(self) -> None:
        outcome = self._outcome
        options = self._options
        has_ended = self._problems or outcome.is_interrupted or outcome.has_failed
        if self._kv is None or has_ended or self._has_failed_early:
            return
        self._progress("Checking the etcd API on the healed cluster")
        locks = LockProgress(
            self._kv.api, self._cluster.members, options.seed, options.stall_limit_s
        )
        try:
            locks.perform(min(int(outcome.seconds * _HEALED_CALLS_PER_S), _MAX_HEALED_CALL_COUNT))
        except NoProgress as problem:
            self._expect(GOAL, str(problem))
        else:
            self._expect(GOAL, "")

    def _expect(self, expectation: str, problem: str) -> None:
        """Record the result of a requirement, which is met if there is no ``problem``."""
        evidence = problem or (f"{self._injector.count} faults, {self._workload.extent}")
        self._outcome.expectations.append(
            {"expectation": expectation, "met": not problem, "evidence": evidence}
        )

    def _end(self, follower: Follower) -> None:
        """Stop the nodes, so that their logs are complete, and finish writing the run's files."""
        self._progress("Stopping the nodes")
        if self._kv is not None:
            self._kv.api.close()
        with self._noting_errors():
            self._note_crashes()
        failure = "it was interrupted" if self._outcome.is_interrupted else None
        Player(self._backend).finish("; ".join(self._problems) or failure)
        with self._noting_errors():
            at_once(lambda node: self._stop(node, follower), self._cluster.members)
        if self._kv is not None and (problem := self._kv.audit.problem()):
            self._expect(self._kv.audit.goal, problem)
        if errors := self._class_errors.describe():
            # The exits and timeouts that were noted are effects of these errors.
            self._problems = [errors]
            self._outcome.timed_out = False
        self._expect(_FAULTS_EXPECTATION, "; ".join(self._problems))
        self._journal.write(
            **self._log.write_table(self._workload.instance_count, self._options.classes)
        )
        for expectation in self._outcome.expectations:
            self._journal.write("expectation_checked", **expectation)

    def _stop(self, node: str, follower: Follower) -> None:
        is_running = self._cluster.condition(node) is Condition.RUNNING
        is_clean = is_running and self._cluster.stop(node).code == 0
        if follower.drain(node, _DRAIN_TIMEOUT_S) and not is_clean:
            # Only the disk shows whether the node's last writes completed.
            write_disk_read(self._cluster, self._journal, node)
