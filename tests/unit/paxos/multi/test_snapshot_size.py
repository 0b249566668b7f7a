"""A node warns before its machine outgrows ``snapshot_limit_bytes``, and its advice works."""

import logging
import re

import pytest

from paxos import multi
from paxos.multi.arguments import MAX_SNAPSHOT_LIMIT_BYTES, check_settings
from paxos.multi.snapshot_size import how_to_make_room
from tests.support.multi.real_nodes.loopback_cluster import PATIENT, run_cluster


class Heap:
    """Each command adds a multiple of its size to the state, and ``clear`` empties it."""

    def __init__(self, factor=1):
        self.factor = factor
        self.size_bytes = 0
        self.snapshot_count = 0

    def apply(self, command):
        self.size_bytes = 0 if command == b"clear" else self.size_bytes + self.factor * len(command)
        return b"%d" % self.size_bytes

    def snapshot(self):
        self.snapshot_count += 1
        return bytes(self.size_bytes)

    def restore(self, data):
        self.size_bytes = len(data)


def warnings_of(caplog):
    messages = (
        record.getMessage() for record in caplog.records if record.levelno == logging.WARNING
    )
    return [message for message in messages if "snapshot_limit_bytes" in message]


def advised_limit(text):
    return int(re.search(r"snapshot_limit_bytes=(\d+)", text)[1])


def replica_of(machine, records=(), **settings):
    return multi.Replica(1, 1, records, cluster="shop", machine=machine, **settings)


@pytest.mark.parametrize("limit_bytes", [1_200_000, 2_000_000, 3_000_000, 5_000_000])
@pytest.mark.parametrize(("command_bytes", "factor"), [(20_000, 1), (5_000, 2), (100, 20)])
def test_warning_comes_between_three_quarters_and_the_limit(
    caplog, limit_bytes, command_bytes, factor
):
    """Checkpoints alone would miss it, because the state doubles between two of them."""
    machine = Heap(factor)
    replica = replica_of(machine, snapshot_limit_bytes=limit_bytes)
    while not warnings_of(caplog):
        replica.submit(0, bytes(command_bytes))
    assert 0.75 * limit_bytes <= machine.size_bytes <= 0.9 * limit_bytes
    assert machine.snapshot_count < 20


def test_warning_is_repeated_only_after_a_start_or_after_the_state_has_shrunk(caplog):
    settings = {"snapshot_limit_bytes": 100, "checkpoint_slot_count": 1}
    replica = replica_of(Heap(), **settings)
    counts = []
    for command in (bytes(74), bytes(1), bytes(1), b"clear", bytes(80)):
        replica.submit(0, command)
        counts.append(len(warnings_of(caplog)))
    assert counts == [0, 1, 1, 1, 2]
    replica_of(Heap(), replica.to_sync().records, **settings)
    assert len(warnings_of(caplog)) == 3


def test_limit_that_the_error_advises_restarts_the_node_with_its_data():
    replica = replica_of(Heap(), snapshot_limit_bytes=100, checkpoint_slot_count=1)
    replica.submit(0, bytes(60))
    records = replica.to_sync().records
    with pytest.raises(multi.MachineError) as raised:
        replica.submit(0, bytes(60))
    machine = Heap()
    limit_bytes = advised_limit(str(raised.value))
    replica = replica_of(
        machine, records, snapshot_limit_bytes=limit_bytes, checkpoint_slot_count=1
    )
    replica.submit(0, bytes(60))
    assert machine.size_bytes == 120


def test_advised_limit_is_never_above_the_highest_one():
    size_bytes = MAX_SNAPSHOT_LIMIT_BYTES * 2 // 3
    check_settings(snapshot_limit_bytes=advised_limit(how_to_make_room(size_bytes)))
    assert "snapshot_limit_bytes=" not in how_to_make_room(MAX_SNAPSHOT_LIMIT_BYTES + 1)


def test_status_has_the_size_and_the_advised_rolling_restart_makes_room(tmp_path, caplog):
    async def grow(cluster, command_bytes, size_bytes):
        assert (await cluster[1].submit(bytes(command_bytes), **PATIENT)).status == "ok"
        await cluster.until(
            lambda: {cluster[n].status().snapshot_bytes for n in (1, 2, 3)} == {size_bytes}
        )

    async def scenario(cluster):
        cluster.founders = [cluster.addresses[number] for number in (1, 2, 3)]
        cluster.settings = {"snapshot_limit_bytes": 1000, "checkpoint_slot_count": 1}
        for number in (1, 2, 3):
            await cluster.start(number, machine=Heap(), create=True)
        await grow(cluster, 800, size_bytes=800)
        cluster.settings["snapshot_limit_bytes"] = advised_limit(warnings_of(caplog)[0])
        for number in (1, 2, 3):
            await cluster.stop(number)
            await cluster.start(number, machine=Heap())
            assert cluster[number].status().snapshot_bytes == 800
        await grow(cluster, 300, size_bytes=1100)
        assert len(warnings_of(caplog)) == 3

    run_cluster(scenario, tmp_path, has_machine=True)
