"""Disk format 8: records with a chosen mark are read back, and release 0.8.0 refuses them."""

import shutil
from contextlib import ExitStack

import pytest

from orchestrator.admin.records.disks import DiskCopy, Disks, files_in
from orchestrator.admin.records.listing import list_records
from paxos import multi
from paxos.multi_protocol.records import ChosenMark, MarkedRecord
from paxos.protocol import Ballot, Proposal
from paxos.storage.fields import BadRecord
from paxos.storage.records import decode_line, encode_line
from tests.support.multi.drivers import Drivers, Echo
from tests.support.multi.real_nodes.released_library import unpack_release

BALLOT = Ballot(3, 1)


@pytest.mark.parametrize("vote", [None, Proposal(BALLOT, "[]"), Proposal(BALLOT, '"' * 5000)])
@pytest.mark.parametrize("learned", [(), ((2, '["é"]'), (4, "x" * 5000))], ids=["votes", "values"])
def test_marked_record_is_read_back(vote, learned):
    record = MarkedRecord(6, BALLOT, vote, ChosenMark(5, learned))
    assert decode_line(encode_line(9, record, 8)[:-1], 9) == record


def test_record_with_an_empty_mark_is_not_written():
    with pytest.raises(BadRecord, match="chosen"):
        encode_line(9, MarkedRecord(6, BALLOT, None, ChosenMark()))


def submit_in_turn(root, *commands):
    """Start the nodes in a folder, and submit the commands. n3 misses the first Accept."""
    is_new = not (root / "n1").exists()
    with ExitStack() as stack:
        disks = {
            node: stack.enter_context(
                multi.Disk(root / f"n{node}", node, 3, cluster="paxos", create=is_new)
            )
            for node in (1, 2, 3)
        }
        cluster = Drivers(disks)
        for place, command in enumerate(commands):
            cluster.deaf = set() if place else {3}
            assert cluster.results(cluster.submit(1, command)) == [command]
            cluster.settle(200)


@pytest.mark.parametrize("node", [1, 3])
def test_replica_applies_the_marked_slots_of_a_directory_at_its_start(tmp_path, node):
    submit_in_turn(tmp_path, b"a", b"b", b"c")
    machine = Echo()
    with multi.Disk(tmp_path / f"n{node}", node, 3, cluster="paxos") as disk:
        multi.Replica(node, 3, disk.records, cluster="paxos", machine=machine)
    assert machine.applied == [b"elect", b"a", b"b"]


def test_listing_describes_the_mark(tmp_path):
    submit_in_turn(tmp_path, b"a", b"b")
    files = files_in(tmp_path / "n1")
    disks = Disks(("n1", "n2", "n3"), "multi", lambda node: DiskCopy(node, "paxos", files))
    last = list_records(disks, "n1", 0)["records"][-1]
    assert last["status"] == "ok"
    assert last["text"].endswith("chosen up to slot 2")


def test_released_code_refuses_a_mark_and_leaves_the_directory_unchanged(tmp_path):
    (folder := tmp_path / "released").mkdir()
    released = unpack_release("42a88f96", folder)
    assert released(*(tmp_path / "old" / f"n{node}" for node in (1, 2, 3))) == ["opened"] * 3
    submit_in_turn(tmp_path / "old")
    root = shutil.copytree(tmp_path / "old", tmp_path / "marked")
    submit_in_turn(root, b"a", b"b")
    with multi.Disk(root / "n2", 2, 3, cluster="paxos") as disk:
        (checkpoint := tmp_path / "checkpoint-with-mark.record").write_bytes(*disk.records)
    before = files_in(root / "n1")
    verdicts = released(tmp_path / "old" / "n1", root / "n1", checkpoint)
    assert verdicts == ["opened", "refused", "refused"]
    assert files_in(root / "n1") == before
