"""An operator's mistakes with directories. Each begins and ends with a healthy cluster."""

import asyncio

from paxos.multi_protocol.records import ORIGINAL_DISK
from paxos.storage import read_storage
from tests.support.multi.node_simulation.copies.host import CopyHost
from tests.support.multi.node_simulation.reconfiguration.host import MemoryFiles, address_of

_LEFTOVER = 9
"""The number of a node that only another history has added."""
_STORE_INTERVAL_S = 5.2
_STOP_LIMIT_S = 3


async def roll_back(cluster):
    """Start a node on an older copy of its directory."""
    host, copy = await _outdated_copy(cluster)
    await _start_instead(cluster, host, copy, "older copy")


async def start_twin(cluster):
    """Start a copy of a running node on another machine, to which its address does not lead."""
    host, copy = await _outdated_copy(cluster)
    copy.options = {"listen": address_of(100 + host.number)}
    write = cluster.spawn(cluster.write(host, 2000))
    await _start_until_stopped(cluster, copy, "twin")
    await write
    cluster.sockets.partition(host.number, closes_connections=True)
    await _restart_refused(cluster, [copy], "twin")
    await cluster.calm()


async def start_idle_twin(cluster):
    """Start a copy that lacks no record beside its running node, and restart a witness."""
    host, witness = cluster.rng.sample(list(cluster.hosts.values()), 2)
    await cluster.let_all_witness()
    copy = host.copy()
    copy.options = {"listen": address_of(100 + host.number)}
    copy.is_correct, copy.must_be_refused = False, True
    await copy.start()
    await asyncio.sleep(cluster.rng.uniform(0.1, 4))
    await witness.stop()
    await witness.start()
    await asyncio.sleep(1.5)
    cluster.checker.seen["idle twin kept out"] += bool(copy.node)
    copy.cut_power()
    await cluster.calm()


async def create_again(cluster):
    """Start a founder with ``create=True`` on an empty directory."""
    founders = [host for host in cluster.hosts.values() if host.disk == ORIGINAL_DISK]
    if len(cluster.checker.founders) < 2 or len(founders) < 2:
        return  # It would know no witness.
    host = cluster.rng.choice(founders)
    await cluster.let_all_witness()
    empty = CopyHost(cluster, host.number)
    await _start_instead(cluster, host, empty, "founder created again", witnesses=founders)


async def boot_node_of_a_drill(cluster):
    """Run a copy of the whole cluster, and later start one of its nodes beside the real ones."""
    async with cluster.other_history(is_copy=True):
        leftover = cluster.rng.choice(list(cluster.hosts.values()))
    leftover.options = {"listen": address_of(100 + leftover.number)}
    await cluster.let_all_witness()
    if cluster.rng.random() < 0.5:
        await cluster.hosts[leftover.number].stop()  # Then only the peers' memories can tell.
    await _run_leftover(cluster, leftover, "node of a drill")


async def meet_node_of_a_drill_first(cluster):
    """Let a drill's node stop a real one. The real peer must end that refusal, for good."""
    await cluster.let_all_witness()
    async with cluster.other_history(is_copy=True, restarts_afterwards=False):
        leftover = cluster.rng.choice(list(cluster.hosts.values()))
    peer = cluster.hosts[leftover.number]
    host = cluster.rng.choice([other for other in cluster.hosts.values() if other is not peer])
    await leftover.start()
    await _start_until_stopped(cluster, host, "original")
    leftover.cut_power()
    await _restart_refused(cluster, [host], "original")
    host.is_correct, host.must_be_silent = True, False
    await peer.start()
    await host.start()
    await cluster.calm()
    await peer.stop()
    host.cut_power()
    await host.start()
    await asyncio.sleep(_STOP_LIMIT_S)
    cluster.checker.seen["refusal ended by the real peer"] += host.node.votes
    await cluster.calm()


async def boot_node_of_an_earlier_cluster(cluster):
    """Start an added node of an earlier cluster that had the same name and addresses."""
    async with cluster.other_history(is_copy=False):
        await cluster.join(_LEFTOVER)
        leftover = cluster.hosts[_LEFTOVER]
    # It has never met the disks that were admitted later, so neither end could tell.
    strangers = [host.number for host in cluster.hosts.values() if host.disk != ORIGINAL_DISK]
    cluster.sockets.partition(*strangers)
    await _run_leftover(cluster, leftover, "node of an earlier cluster")


async def restore_all(cluster):
    """Put back copies of all directories, and boot a node that was added after they were taken."""
    async with cluster.other_history(is_copy=True):
        await cluster.join(_LEFTOVER)
        leftover = cluster.hosts[_LEFTOVER]
    hosts = list(cluster.hosts.values())
    for host in hosts:
        host.is_correct = False
    await leftover.start()
    await cluster.wait_until(lambda: all(h.was_stopped for h in hosts), "an outdated node stops")
    cluster.checker.seen["restored nodes stopped"] += 1
    leftover.cut_power()
    await asyncio.sleep(0.1)
    await _restart_refused(cluster, hosts, "restored nodes")
    for host in hosts:
        _replace_file(host, "refusals", None)  # The recovery guide has this step.
        host.is_correct, host.must_be_silent = True, False
    await cluster.calm()


async def spoil_file_of_starts(cluster):
    """Delete, damage or put back only that file. The directory stays correct."""
    rng = cluster.rng
    host = rng.choice(list(cluster.hosts.values()))
    older = host.files.read("starts")
    await host.stop()
    await cluster.storm()
    await cluster.let_all_witness()
    await host.stop()
    kind = rng.choice(["missing", "damaged", "older"])
    damaged = host.files.read("starts").replace(b"[[", b"[[1")
    _replace_file(host, "starts", {"missing": None, "damaged": damaged, "older": older}[kind])
    cluster.checker.seen[f"{kind} file of starts"] += 1
    await cluster.calm()


MISTAKES = (
    roll_back,
    start_twin,
    start_idle_twin,
    create_again,
    boot_node_of_a_drill,
    meet_node_of_a_drill_first,
    boot_node_of_an_earlier_cluster,
    restore_all,
    spoil_file_of_starts,
)


async def _outdated_copy(cluster):
    """Copy a directory, and go on until all peers have heard of records that the copy lacks."""
    host = cluster.rng.choice(list(cluster.hosts.values()))
    is_cold = cluster.rng.random() < 0.5
    if is_cold:
        await host.stop()
    cluster.checker.seen["copy of a stopped node" if is_cold else "copy of a running node"] += 1
    copy = host.copy()
    # Without a restart or a lost connection, only their timer makes the peers store what they hear.
    if is_cold or cluster.rng.random() < 0.5:
        await cluster.storm()
    # A start of the copy that a power cut interrupts takes one record number.
    while host.node._disk.start_file.durable_record < read_storage(copy.files).record_count + 2:
        await cluster.calm()
    await cluster.let_all_witness()
    return host, copy


async def _start_instead(cluster, host, wrong, name, witnesses=None):
    """Run a wrong directory where only one reachable peer can tell, and then repair the node."""
    rng, hosts = cluster.rng, list(cluster.hosts.values())
    witness = rng.choice([other for other in witnesses or hosts if other is not host])
    others = [other for other in hosts if other not in {host, witness}]
    await _restart_witness(cluster, witness)
    # The nodes that the wrong directory reaches lack a write, which its vote could now overwrite.
    absent = rng.sample(others, len(hosts) // 2 if len(hosts) % 2 else 1)
    if rng.random() < 0.3:
        absent = []
    behind = [other for other in hosts if other not in {host, *absent}]
    if absent:
        cluster.sockets.partition(*(other.number for other in behind), closes_connections=True)
        cluster.checker.seen["write that needs the vote"] += await cluster.write(host, 3000)
    host.cut_power()
    for other in behind:
        if other is not witness:
            await other.stop()
            _replace_file(other, "starts", None)
            await other.start()
            cluster.checker.seen["peer without memories"] += 1
    cluster.sockets.partition(*(other.number for other in absent), closes_connections=True)
    write = cluster.spawn(cluster.write(rng.choice(behind), 1000))
    await _start_until_stopped(cluster, wrong, name)
    await write
    await witness.stop()
    if rng.random() < 0.3:
        _replace_file(witness, "starts", None)
        await witness.start()
        cluster.checker.seen["witness has forgotten its refusal"] += 1
    await _restart_refused(cluster, [wrong], name)
    if rng.random() < 0.4:
        host.lose_disk()
        cluster.checker.seen["rejoin afterwards"] += 1
    else:
        cluster.checker.seen["real directory afterwards"] += 1
    await cluster.calm()


async def _restart_witness(cluster, witness):
    fate = cluster.rng.choice(["keeps running", "restarts", "loses power"])
    cluster.checker.seen[f"witness {fate}"] += 1
    if fate == "restarts":
        await witness.stop()
    elif fate == "loses power":
        await asyncio.sleep(_STORE_INTERVAL_S)
        witness.cut_power()
    await witness.start()


async def _start_until_stopped(cluster, wrong, name):
    """Start a wrong directory once or twice, as a supervisor would, and send it a write."""
    wrong.is_correct, wrong.must_be_silent = False, True
    for _ in range(cluster.rng.choice([1, 2])):
        if cluster.rng.random() < 0.3:
            await wrong.start_with_power_cut()
        await wrong.start()
        cluster.spawn(cluster.write(wrong, 3000))
        await cluster.wait_until(lambda: not wrong.node, "an outdated node stops", _STOP_LIMIT_S)
        wrong.cut_power()
    cluster.checker.seen[f"{name} stopped"] += 1


async def _restart_refused(cluster, hosts, name):
    """Restart stopped nodes as a supervisor would, now that no reachable peer can refuse them."""
    for _ in range(cluster.rng.choice([1, 2])):
        for host in hosts:
            host.must_be_silent = True
            if cluster.rng.random() < 0.3:
                await host.start_with_power_cut()
            await host.start()
            cluster.checker.require(not host.node.votes, "a refusal survives a restart", name)
            cluster.spawn(cluster.write(host, 3000))
        await cluster.wait_until(
            lambda: not any(host.node for host in hosts), "an outdated node stops", _STOP_LIMIT_S
        )
    cluster.checker.seen[f"{name} stopped again without a witness"] += 1


async def _run_leftover(cluster, leftover, name):
    seen = cluster.checker.seen
    refused_count = seen["refused"]
    await leftover.start()
    await asyncio.sleep(0.3)
    seen[f"{name} refused"] += seen["refused"] > refused_count
    leftover.cut_power()
    await cluster.calm()


def _replace_file(host, file_name, content):
    files = host.contents() | {file_name: content}
    host.files = MemoryFiles({name: data for name, data in files.items() if data is not None})
