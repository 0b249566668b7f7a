"""Node processes at the end of an epoch."""

from concurrent.futures import ThreadPoolExecutor

import grpc
import pytest

from node.multi.services import LAST_CHANGE_SLOT
from node.state.files import RealFiles
from node.wire.control_pb2 import SetVotersRequest
from node.wire.kv_streams_pb2 import LeaseId
from paxos.multi_protocol.commands import Command, encode_batch
from paxos.multi_protocol.limits import EPOCH_SLOT_COUNT, LIMITS
from paxos.multi_protocol.records import Checkpoint, ChosenMark, MarkedRecord
from paxos.multi_protocol.store import Store
from paxos.protocol import AcceptorRecord, Ballot, Proposal
from paxos.storage import open_storage
from tests.support.multi.nodes import assert_safe, get, multi_cluster, put, restart, state
from tests.support.multi.streams import Client
from tests.support.node_cluster import PATIENCE_S

LAST_SLOT = EPOCH_SLOT_COUNT - 1
BALLOT = Ballot(1, 1)
PUT = Command("client", 1, "put", "fruit", "apple")
VOTE = Proposal(BALLOT, encode_batch([PUT]))


def checkpoint(slot, *commands):
    store = Store()
    store.configuration.epoch = LIMITS.epoch_of(slot)
    for command in commands:
        store.run(command)
    return Checkpoint(slot, store.dump(), BALLOT.round, BALLOT)


def write_disk(node, stored, *records):
    files = RealFiles(node.state_dir)
    storage, _ = open_storage(files, "test", node.id, (1, 2, 3), marks=True, protocol="multi")
    storage.checkpoint(stored)
    if records:
        storage.append(records)
        storage.sync()
    files.close()


def test_writes_leases_and_watches_go_on_across_roll_overs(tmp_path):
    with multi_cluster(tmp_path, PAXOS_UNSAFE_LIMITS="epoch_slot_count=4") as made:
        made.start()
        with Client(made["n1"].address) as n1, Client(made["n2"].address) as n2:
            lease = n1.grant(ttl=600)
            watch = n2.watch(b"key")

            def write(client):
                return [client.put(b"key", lease=lease) for _ in range(12)]

            def write_at_both_nodes():
                with ThreadPoolExecutor() as pool:
                    return [revision for part in pool.map(write, (n1, n2)) for revision in part]

            revisions = write_at_both_nodes()
            made["n3"].kill()
            revisions += write_at_both_nodes()
            assert sorted(revisions) == list(range(2, 50))
            assert [revision for revision, _, _ in watch.events(48)] == sorted(revisions)
            assert n2.renewals().ask(LeaseId(id=lease)).ttl == 600

            restart(made, "n3")
            assert get(made["n3"], "key") == "v"
            assert made["n3"].events("snapshot_installed")
            assert state(made["n3"]).epoch >= 8
            n1.start(LeaseId(id=lease)).result()
            assert watch.events(1) == [(50, b"key", None)]
        assert_safe(made)


AT_LAST_SLOT = (checkpoint(LAST_SLOT, PUT),)
WITH_VOTE = checkpoint(LAST_SLOT - 1), AcceptorRecord(LAST_SLOT, BALLOT, VOTE)
WITH_MARK = *WITH_VOTE, MarkedRecord(LAST_SLOT, BALLOT, VOTE, ChosenMark(LAST_SLOT))


@pytest.mark.parametrize(
    "disks",
    [[AT_LAST_SLOT] * 3, [WITH_VOTE] * 3, [WITH_MARK, AT_LAST_SLOT, WITH_VOTE]],
    ids=["checkpoint-at-the-slot", "checkpoint-before-the-slot", "mixed"],
)
def test_disks_that_release_2_left_at_the_last_slot_serve_again(tmp_path, disks):
    with multi_cluster(tmp_path) as made:
        for node, disk in zip(made.nodes.values(), disks, strict=True):
            write_disk(node, *disk)
        for revision in 3, 4:
            restart(made, *made.nodes)
            assert put(made["n1"], "nut", "pecan") == revision
            for node in made.nodes.values():
                assert (get(node, "fruit"), state(node).epoch) == ("apple", 1)
            for node in made.nodes.values():
                node.kill()


def test_cluster_in_its_last_epochs_refuses_a_change_and_serves_on(tmp_path):
    with multi_cluster(tmp_path) as made:
        for node in made.nodes.values():
            write_disk(node, checkpoint(LAST_CHANGE_SLOT - 5))
        made.start()
        n1 = made["n1"]

        def set_voters(*voters):
            request = SetVotersRequest(voters=voters, epoch=state(n1).epoch)
            return n1.control.SetVoters(request, timeout=PATIENCE_S).admitted

        assert set_voters(1, 2)
        put(n1, "fruit", "apple")
        with pytest.raises(grpc.RpcError) as refused:
            set_voters(1, 2, 3)
        assert refused.value.code() is grpc.StatusCode.FAILED_PRECONDITION
        assert get(made["n3"], "fruit") == "apple"
