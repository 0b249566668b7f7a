"""Disk format 7: release 0.7.0 refuses it, and the lab's tools read it."""

import shutil
from contextlib import ExitStack

import pytest

from orchestrator.admin.records.disks import DiskCopy, Disks, files_in
from orchestrator.admin.records.listing import list_records
from paxos import multi
from paxos.multi_protocol.marker import ChosenMarkTracker
from tests.support.multi.drivers import Drivers
from tests.support.multi.real_nodes.lost_disks import Cluster
from tests.support.multi.real_nodes.released_library import unpack_release


@pytest.fixture(scope="module")
def released(tmp_path_factory):
    return unpack_release("26d9d403", tmp_path_factory.mktemp("released"))


@pytest.fixture(autouse=True)
def without_marks(monkeypatch):
    """Release 0.7.0 refuses a chosen mark too, which would hide a missing tag of version 7."""
    monkeypatch.setattr(ChosenMarkTracker, "with_mark", lambda _, effect: effect)


def has_voted_for_admission(cluster, node):
    return b'\\"admit\\"' in b"".join(files_in(cluster.paths[node]).values())


@pytest.mark.parametrize("has_machine", [True, False], ids=["machine", "store"])
def test_released_code_refuses_the_records_of_a_rejoin(released, tmp_path, has_machine):
    def copy(name, node):
        return shutil.copytree(cluster.paths[node], tmp_path / f"{name}-n{node}")

    released(*(tmp_path / f"n{node}" for node in (1, 2, 3)))
    cluster = Cluster(tmp_path, has_machine=has_machine, create=False)
    assert cluster.write(1).status == "ok"
    opened = [copy("upgraded", 2)]
    cluster.wipe(3)
    refused = [copy("replacement", 3)]
    cluster.run_until(lambda: has_voted_for_admission(cluster, 2))
    refused += [copy("vote", 2), tmp_path / "checkpoint-with-vote.record"]
    cluster.start(2)
    refused[-1].write_bytes(*cluster.disks[2].records)
    cluster.check()
    refused.append(copy("admitted", 3))
    # The `admit` may be repeated after its checkpoint, so write until the next one.
    assert {cluster.write(1).status for _ in range(7)} == {"ok"}
    assert not has_voted_for_admission(cluster, 2)
    # Release 0.7.0 respects the voting disks in a store's checkpoint, but not in a machine's.
    (refused if has_machine else opened).append(copy("checkpoint", 2))
    cluster.kill(*cluster.nodes)
    before = [files_in(path) for path in refused if path.is_dir()]
    assert released(*opened, *refused) == ["opened"] * len(opened) + ["refused"] * len(refused)
    assert [files_in(path) for path in refused if path.is_dir()] == before


def test_released_code_refuses_a_new_directory_and_the_first_message(released, tmp_path):
    with multi.Disk(tmp_path / "n1", 1, 3, cluster="paxos", create=True) as disk:
        replica = multi.Replica(1, 3, disk.records, cluster="paxos")
    message = tmp_path / "first.message"
    message.write_bytes(dict(replica.synced(replica.to_sync()).messages)[2])
    assert released(tmp_path / "n1", message) == ["refused"] * 2


def submit_together(root, *commands, **settings):
    """Start the nodes in a folder, let them apply the commands, and return n1's directory."""
    with ExitStack() as stack:
        disks = {
            node: stack.enter_context(
                multi.Disk(root / f"n{node}", node, 3, cluster="paxos", create=True)
            )
            for node in (1, 2, 3)
        }
        cluster = Drivers(disks, **settings)
        assert cluster.results(cluster.submit(1, *commands)) == [*commands]
    return root / "n1"


def test_released_code_refuses_packs_and_their_results(released, tmp_path):
    def upgraded(name, *commands, **settings):
        root = shutil.copytree(tmp_path / "old", tmp_path / name)
        return submit_together(root, *commands, **settings)

    released(*(tmp_path / "old" / f"n{node}" for node in (1, 2, 3)))
    opened = [upgraded("single", b"a"), upgraded("result", b"a", checkpoint_slot_count=1)]
    vote = upgraded("pack", b"a", b"b")
    results = upgraded("results", b"a", b"b", checkpoint_slot_count=1)
    assert b"YQ==,Yg==" not in b"".join(files_in(results).values())
    with multi.Disk(vote.with_name("n2"), 2, 3, cluster="paxos") as disk:
        (checkpoint := tmp_path / "checkpoint-with-vote.record").write_bytes(*disk.records)
    assert released(*opened, vote, results, checkpoint) == ["opened"] * 2 + ["refused"] * 3


def test_listing_describes_a_pack(tmp_path):
    files = files_in(submit_together(tmp_path, b"a", b"b"))
    disks = Disks(("n1", "n2", "n3"), "multi", lambda node: DiskCopy(node, "paxos", files))
    last = list_records(disks, "n1", 0)["records"][-1]
    assert last["status"] == "ok"
    assert "put 'pack' 'YQ==,Yg=='" in last["text"]


def test_listing_describes_the_records_of_a_rejoin(tmp_path):
    def copy(node):
        return DiskCopy(node, "paxos", files_in(cluster.paths[int(node[1])]))

    def listed(node):
        listing = list_records(Disks(("n1", "n2", "n3"), "multi", copy), node, 0)
        assert {record["status"] for record in listing["records"]} == {"ok"}
        return [record["text"] for record in listing["records"]]

    cluster = Cluster(tmp_path, has_machine=False)
    cluster.wipe(3)
    assert "replacement" in listed("n3")[0]
    cluster.run_until(lambda: has_voted_for_admission(cluster, 2))
    assert "admit" in listed("n2")[-1]
    assert cluster.write(3).status == "ok"
    assert "checkpoint" in listed("n3")[0]
    cluster.kill(*cluster.nodes)
