"""One run of the search for stalls. See docs/internals/verification.md."""

from dataclasses import dataclass

from paxos.multi_protocol import effects
from paxos.multi_protocol.invariants import broken_invariants
from paxos.multi_protocol.replica import Replica
from paxos.simulator.implementation import CORRECT
from paxos.simulator.multi.world import as_multi
from paxos.simulator.old_elections import implementation_of_release
from tests.support.multi.stall_search.timed_cluster import TimedCluster

GIVE_UP_MS = 30_000
ANSWER_COUNT = 4
"""A run ends when each covered client has this many answers, or one has waited ``GIVE_UP_MS``."""
FIRST_ELECTION_MS = 10_000
RETRY_PAUSE_MS = 20
NEVER_MS = 10**9
PASSED_LIMIT_MS = 3000
"""Later commands of its node must pass a command for less than this time; see ``load_run``."""


@dataclass(frozen=True)
class Outcome:
    """The longest wait of a covered client, and the ballots after the first election.

    Only a run under load measures ``passed_ms`` and ``sent_bytes``.
    """

    is_within_guarantee: bool
    wait_ms: int
    limit_ms: int
    ballot_count: int
    passed_ms: int = 0
    sent_bytes: int = 0
    has_time_bound: bool = True

    @property
    def is_late(self):
        return self.wait_ms > self.limit_ms or self.is_passed

    @property
    def is_passed(self):
        return self.passed_ms >= PASSED_LIMIT_MS

    @property
    def has_no_answer(self):
        return self.wait_ms >= GIVE_UP_MS

    @property
    def violates_guarantee(self):
        is_too_late = self.is_late and (self.has_time_bound or self.has_no_answer or self.is_passed)
        return self.is_within_guarantee and is_too_late


class Client:
    """It writes, pauses, and writes again. A wait lasts until an answer, across all retries.

    Args:
        revisions: the revisions that all clients of the run have been answered with.
    """

    def __init__(self, cluster, revisions, node, pause_ms, deadline_ms):
        self.cluster, self.revisions, self.node = cluster, revisions, node
        self.pause_ms, self.deadline_ms = pause_ms, deadline_ms
        self.waiting_since_ms, self.waits_ms = None, []
        cluster.after(cluster.random.uniform(0, pause_ms), self._write)

    def longest_wait_ms(self):
        return max([self._open_wait_ms(), *self.waits_ms])

    def _open_wait_ms(self):
        return 0 if self.waiting_since_ms is None else self.cluster.now_ms - self.waiting_since_ms

    def _write(self):
        cluster, calls = self.cluster, self.cluster.calls[self.node]
        earlier_revision = max(self.revisions, default=0)

        def on_result(result):
            record_revision(self.revisions, result.revision, earlier_revision)
            self._on_answer()

        def on_deadline():
            if calls.cancel(name, on_result):
                cluster.note(f"n{self.node}'s client abandons its write")
                cluster.step(self.node, effects.Abandoned(name))
                cluster.after(RETRY_PAUSE_MS, self._write)

        if self.waiting_since_ms is None:
            self.waiting_since_ms = cluster.now_ms
        name = cluster.request(self.node, "put", "k", "v", on_result)
        cluster.after(self.deadline_ms, on_deadline)

    def _on_answer(self):
        cluster = self.cluster
        cluster.note(f"n{self.node}'s client is answered after {self._open_wait_ms():.0f} ms")
        self.waits_ms.append(self._open_wait_ms())
        self.waiting_since_ms = None
        cluster.after(self.pause_ms * cluster.random.uniform(0.5, 1.5), self._write)


def record_revision(revisions, revision, earlier_revision):
    """Add a write's revision. It must be new, and above those that were answered before the write."""
    assert revision > earlier_revision, "a write precedes an earlier answer"
    assert revision not in revisions, "two writes have the same revision"
    revisions.add(revision)


def replica_of(release):
    """Return the replica with a release's election; ``None`` means today's."""
    if not release:
        return Replica
    return implementation_of_release(as_multi(CORRECT), release).elections.with_pre_vote


def run_plan(plan, replica_class=Replica, trace=None):
    """Return the outcome, or ``None`` if no client is covered. Assert safety on the way."""
    covered_nodes = plan.covered_clients()
    if not covered_nodes:
        return None
    cluster = TimedCluster(plan, replica_class)
    revisions = elect_leader(cluster)
    cluster.trace, cluster.ballot_count = trace, 0
    begin_faults(cluster, plan)
    clients = {
        node: Client(cluster, revisions, node, pause_ms, plan.deadline_ms)
        for node, pause_ms in plan.pauses_ms.items()
    }
    wait_ms = _longest_wait_ms(cluster, [clients[node] for node in covered_nodes])
    assert_invariants(cluster)
    return Outcome(
        plan.is_within_guarantee,
        round(wait_ms),
        plan.limit_ms,
        cluster.ballot_count,
        has_time_bound=plan.has_time_bound,
    )


def elect_leader(cluster):
    """Elect the plan's leader with one write, and return the set of answered revisions."""
    revisions = set()
    first = Client(cluster, revisions, cluster.plan.leader, pause_ms=1, deadline_ms=60_000)
    first.pause_ms = NEVER_MS
    cluster.run(FIRST_ELECTION_MS)
    assert revisions, "the first write got no answer, although there was no fault"
    return revisions


def assert_invariants(cluster):
    if cluster.replica_class is Replica:
        for replica in cluster.replicas.values():
            assert broken_invariants(replica) == []


def begin_faults(cluster, plan):
    if plan.restart:
        node, downtime_ms = plan.restart
        cluster.kill(node)
        cluster.run(downtime_ms)
        cluster.start(node)
    cluster.silent, cluster.closed, cluster.lost = {*plan.silent}, {*plan.closed}, {*plan.lost}
    if plan.flapping:
        cluster.after(plan.flapping.first_break_ms, _flap, cluster, plan.flapping)
    cluster.report_links()
    for node in plan.late_starters:
        cluster.start(node)


def _flap(cluster, flapping):
    cut = cluster.closed if flapping.closes else cluster.silent
    cut ^= flapping.ways
    cluster.report_links()
    duration_ms = flapping.down_ms if flapping.ways <= cut else flapping.up_ms
    # The variation keeps the link out of step with the nodes' timers.
    cluster.after(duration_ms * cluster.random.uniform(0.9, 1.1), _flap, cluster, flapping)


def _longest_wait_ms(cluster, clients):
    while True:
        wait_ms = max(client.longest_wait_ms() for client in clients)
        if wait_ms >= GIVE_UP_MS or all(len(client.waits_ms) >= ANSWER_COUNT for client in clients):
            return wait_ms
        cluster.run(100)
