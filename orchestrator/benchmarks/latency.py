"""The latency of a decision, compared with its lower bound in the same run.

One decision needs three sequential syncs (the proposer's round, then an acceptor's promise and
its acceptance) and two round trips between nodes. Their sum is the lower bound, called ``limit``
in the JSON output. The latency and the lower bound are measured on the same machine in the same
minute, so their ratio is meaningful even when the absolute times are not. Latency is measured at
the client, so it includes the call from the client to the node.
"""

import math
import os
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from statistics import median
from typing import Final

from orchestrator.backends.base import Cluster
from orchestrator.backends.readiness import await_links, await_serving
from orchestrator.backends.rpc import Clients
from orchestrator.benchmarks.proposals import proposals
from orchestrator.harness.instances import first_free
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.real_backend import RealBackend
from orchestrator.results.journal import Journal
from orchestrator.utils.errors import LabError
from paxos.events import Event
from paxos.protocol import majority
from paxos.runner.faults import Faults
from paxos.scenario.model import Cut
from paxos.storage.fsync import sync_content
from paxos.worlds import WorldName

VALUE: Final = "bench"
RECORD_BYTES: Final = 100
"""The number of bytes written before each measured sync: about the size of a promise record."""
_READY_TIMEOUT_S: Final = 30.0
_PROBE_TIMEOUT_MS: Final = 2_000


@dataclass(frozen=True, slots=True)
class DecisionTimes:
    """The latency figures of one cluster, in microseconds.

    Attributes:
        world: ``local`` or ``docker``.
        decision_count: the number of values that were proposed sequentially.
        sync_p50_us: a node's sync after an append to a preallocated file, on the file system
            of ``state/``.
        round_trip_p50_us: a unary call from n1 to a peer.
        limit_us: the lower bound of three syncs and two round trips.
        p50_us, p99_us: the latency of a decision at the client.
        p50_ratio, p99_ratio: the same latencies as multiples of the lower bound.
    """

    world: WorldName
    node_count: int
    decision_count: int
    sync_p50_us: int
    round_trip_p50_us: int
    limit_us: int
    p50_us: int
    p99_us: int
    p50_ratio: float
    p99_ratio: float

    def as_json(self) -> dict[str, object]:
        """Return all figures as JSON data."""
        return asdict(self)


def decision_times(
    cluster: Cluster,
    clients: Clients,
    folder: Path,
    decision_count: int,
    progress: Callable[[int], None],
) -> DecisionTimes:
    """Measure the latency of an otherwise idle cluster.

    The lower bound and the decisions are measured alternately in ten batches, so that noise on
    the machine affects both. ``progress`` is called between batches and is not timed. Each
    decision starts when the previous one is answered.

    Raises:
        LabError: the cluster is not healthy, or a proposal did not succeed.
    """
    await_healthy(cluster, clients)
    proposer = cluster.members[0]
    load = proposals(cluster, first_free(clients, cluster.members, decision_count), VALUE)
    batch_count = min(10, decision_count)
    syncs: list[int] = []
    round_trips: list[int] = []
    decisions: list[int] = []
    for batch in range(batch_count):
        syncs += _syncs(folder, 20)
        round_trips += _round_trips(clients, proposer, cluster.members[1:], 20)
        count = decision_count * (batch + 1) // batch_count - len(decisions)
        decisions += (round(taken_s * 1e9) for taken_s in load.sequential(count))
        progress(count)
    limit_ns = 3 * median(syncs) + 2 * median(round_trips)
    p50_ns, p99_ns = median(decisions), p99(decisions)
    return DecisionTimes(
        cluster.world,
        len(cluster.members),
        decision_count,
        _us(median(syncs)),
        _us(median(round_trips)),
        _us(limit_ns),
        _us(p50_ns),
        _us(p99_ns),
        round(p50_ns / limit_ns, 2),
        round(p99_ns / limit_ns, 2),
    )


def await_healthy(cluster: Cluster, clients: Clients) -> None:
    """Wait until every node serves and every link is ready, or raise ``LabError``."""
    membership = cluster.refresh_membership()
    if not membership.is_complete:
        problems = " ".join([*membership.sentences(), membership.repair_advice()])
        raise LabError(f"the benchmark needs every node to be healthy. {problems}")
    await_serving(cluster, clients, cluster.members, _READY_TIMEOUT_S)
    await_links(cluster, clients, (), _READY_TIMEOUT_S)


def decide(clients: Clients, node: str, instance: int) -> None:
    """Get a value chosen, or raise ``LabError``: a failure must not count as a decision."""
    answer = clients.propose(node, instance, VALUE, 30_000, None)
    if answer.outcome != "ok":
        raise LabError(
            f"a proposal at {node} ended with outcome {answer.outcome} ({answer.reason}); "
            "use fewer decisions or a less busy machine"
        )


def p99(times: Sequence[float]) -> float:
    """Return the 99th percentile, by the nearest-rank method."""
    return sorted(times)[math.ceil(len(times) * 99 / 100) - 1]


def _us(ns: float) -> int:
    return round(ns / 1_000)


def _syncs(folder: Path, count: int) -> list[int]:
    with tempfile.NamedTemporaryFile(dir=folder) as file:
        fd = file.fileno()
        os.pwrite(fd, b" " * RECORD_BYTES * count, 0)
        sync_content(fd)
        durations_ns = []
        for number in range(count):
            began = time.perf_counter_ns()
            os.pwrite(fd, b"x" * RECORD_BYTES, number * RECORD_BYTES)
            sync_content(fd)
            durations_ns.append(time.perf_counter_ns() - began)
        return durations_ns


def _round_trips(clients: Clients, proposer: str, peers: Sequence[str], count: int) -> list[int]:
    durations_ns = []
    for number in range(count):
        peer = peers[number % len(peers)]
        reply = clients.probe(proposer, peer, _PROBE_TIMEOUT_MS)
        if not reply.answered:
            raise LabError(f"{proposer} has no link to {peer} ({reply.status}): see `make status`")
        durations_ns.append(reply.elapsed_us * 1_000)
    return durations_ns


def fault_times(
    cluster: Cluster, clients: Clients, rounds: int, progress: Callable[[int], None]
) -> list[dict[str, object]]:
    """Measure the median milliseconds to apply and undo each fault, including its verification.

    The undo time lasts until every link is ready again.
    """
    events: list[Event] = []
    nodes = cluster.members
    last = nodes[-1]
    quorum = majority(len(nodes))
    one_link = Cut("cut", "cut", ((*nodes[:-1],), (*nodes[1:],)))
    partition = Cut("partition", "partition", (tuple(nodes[:quorum]), tuple(nodes[quorum:])))
    isolation = Cut("isolate", "isolate", (tuple(nodes[:-1]), (last,)))
    with Faults(RealBackend(cluster, clients, Watch({}), Journal(events.extend))) as faults:
        for _ in range(rounds):
            faults.pause([last])
            faults.resume([last])
            faults.kill([last])
            faults.start([last])
            for cut in (one_link, isolation, partition):
                faults.cut(cut)
                faults.heal([cut.name])
            progress(1)
    return [
        {
            "fault": fault,
            "rounds": rounds,
            "apply_p50_ms": _median_ms(events, "fault_applied", fault),
            "undo_p50_ms": _median_ms(events, "fault_undone", fault),
        }
        for fault in ("pause", "kill", "cut", "isolate", "partition")
    ]


def _median_ms(events: Sequence[Event], event_type: str, fault: str) -> int:
    times: list[int] = [
        event["elapsed_ms"]
        for event in events
        if event["event"] == event_type and event["fault"] == fault
    ]
    return round(median(times))
