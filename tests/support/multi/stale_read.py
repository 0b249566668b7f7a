"""The tutorial's stale read on real nodes, with ``etcdctl`` as the only client."""

import contextlib
import json
from collections.abc import Iterator
from types import SimpleNamespace

from orchestrator.backends.base import Cluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec, DiskUse, VariantCode
from orchestrator.live.bells import Bells
from orchestrator.live.run import LiveRun
from orchestrator.utils.paths import LabPaths
from tests.support.multi.etcdctl import etcdctl

VARIANT = "leader-reads-alone"
UNSAFE = ClusterSpec(
    "local", 3, protocol="multi", code=VariantCode(VARIANT), disks=DiskUse.THROWAWAY
)
PART_SIZE = "PAXOS_LAB_PART_EVENTS"


def headline(key: str) -> str:
    """Return the sentence that names the stale read of a key."""
    return (
        f"Stale read: n1 returned 'apple' for {key}, after the write of 'pear' at n2 had finished."
    )


def port_of(cluster: Cluster, node: str) -> int:
    """Return a node's client port."""
    return int(cluster.endpoints(node).paxos.rpartition(":")[2])


@contextlib.contextmanager
def recording(paths: LabPaths, cluster: Cluster, variant: str = "") -> Iterator[LiveRun]:
    """Start a live run, which closes the cluster when it ends."""
    run = LiveRun(paths, cluster, Clients(cluster), Bells(), hurts_disks=False, variant=variant)
    try:
        yield run
    finally:
        if not run.live.progress:
            run.end()


def live_verdict(run: LiveRun, is_wanted) -> dict:
    """Connect as a viewer, and wait until the current part's live verdict meets a condition."""

    def look(_lines):
        latest = run.live.verdict and json.loads(run.live.verdict.verdict_json)
        return latest if latest and is_wanted(latest) else None

    viewer = SimpleNamespace(ring=lambda: None)
    run._bells.add(viewer)
    verdict = run._watch.wait_for(look, 120)
    run._bells.remove(viewer)
    assert verdict, run.live.verdict
    return verdict


def assert_stale_reads_are_caught(paths: LabPaths, cluster: Cluster, *, keeps_disks: bool) -> None:
    """Read a stale value in the first part and in the second, of a write in the first.

    `up --variant` always formats new disks. So with ``keeps_disks``, the nodes are killed after
    the first writes, and the run starts them on those disks. Its log lacks these writes.
    """
    n1, n2 = port_of(cluster, "n1"), port_of(cluster, "n2")

    def write_apples():
        for key in ("first", "later"):
            etcdctl(n1, "put", key, "apple")

    with contextlib.ExitStack() as stack:
        stack.callback(cluster.close)
        if keeps_disks:
            with contextlib.closing(Clients(cluster)) as clients:
                repair_cluster(cluster, clients)
            write_apples()
            for node in cluster.members:
                cluster.kill(node)
        stack.pop_all()
    with recording(paths, cluster, VARIANT) as run:
        if keeps_disks:
            # A run starts local processes by itself, but leaves killed containers down.
            if down := run.state()["down"]:
                run.command({"start": down})
            etcdctl(n1, "put", "leader", "n1")
        else:
            write_apples()
        run.command({"isolate": "n1"})
        for key in ("first", "later"):
            etcdctl(n2, "put", key, "pear")
        for key in ("first", "later"):
            part = run.live.run
            assert etcdctl(n1, "get", key) == [key, "apple"]
            assert live_verdict(run, lambda live: "headline" in live)["headline"] == headline(key)
            # Only look() and commands start a new part.
            while key == "first" and run.live.run == part:
                etcdctl(n2, "put", "other", "x")
                run.look()
            assert run.state()["part"]["verdict"] == "violated"
        result = run.end()
    verdicts = [(p["linearizable"], p.get("headline")) for p in result["parts"]]
    assert verdicts == [("violated", headline("first")), ("violated", headline("later"))]
    assert (result["headline"], result["exit_code"]) == (headline("first"), 1)
    log = (paths.logs / result["parts"][0]["run"] / "events.jsonl").read_bytes()
    arrivals = [row for row in log.splitlines() if b'"commands_received"' in row]
    assert any(b'"apple"' in row for row in arrivals) != keeps_disks
