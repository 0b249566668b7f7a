"""The listing of one disk's records."""

import shutil
from types import SimpleNamespace

import pytest

from node.state.formatting import read_directory
from orchestrator.admin.records import listing
from orchestrator.admin.records.disks import DiskCopy, Disks, files_in
from orchestrator.admin.records.listing import list_records
from orchestrator.utils.errors import LabError
from paxos import multi
from paxos.protocol import AcceptorRecord, Ballot, Proposal
from paxos.storage.format import FormatRecord
from paxos.storage.records import IncarnationRecord, encode_line
from tests.support.paths import RELEASED

BALLOT = Ballot(1, 1)
ENTRIES = [
    FormatRecord("lab", 1, (1,), identity="0123456789abcdef"),
    IncarnationRecord(1),
    AcceptorRecord(1, BALLOT, None),
    AcceptorRecord(1, BALLOT, Proposal(BALLOT, "a\n\x1b[2J")),
    AcceptorRecord(1, Ballot(2, 1), Proposal(BALLOT, "apple")),
]
LINES = [encode_line(number + 1, entry, number) for number, entry in enumerate(ENTRIES)]
HEALTHY = b"".join(LINES)


@pytest.fixture(autouse=True)
def _no_pause(monkeypatch):
    monkeypatch.setattr(listing, "READ_PAUSE_S", 0)


def disk(*contents, cluster="lab"):
    """Return a disk that has these contents on successive reads, and then keeps the last."""
    reads = iter(contents)

    def copy(_node):
        segment = next(reads, contents[-1]) + b"\t" * 200 + b"\n"
        return DiskCopy("here", cluster, {"segment-000001.jsonl": segment})

    return Disks(("n1",), "single", copy)


def column(found, name):
    """Return one field of each listed record."""
    return [record[name] for record in found["records"]]


def test_each_record_is_one_line_without_control_characters():
    page = list_records(disk(HEALTHY), "n1", 3)
    assert column(page, "text") == [
        "instance 1: promised 1.n1",
        r"instance 1: accepted 1.n1 'a\n\x1b[2J'",
        "instance 1: promised 2.n1; last accepted 1.n1 'apple'",
    ]
    assert page["restart"][1:] == ["instance 1: promised 2.n1, accepted 1.n1 'apple'"]


def test_a_page_leaves_out_earlier_and_later_records():
    page = list_records(disk(HEALTHY), "n1", 2, skip=1, raw_bytes=11)
    assert column(page, "raw") == ['{"number":3…', '{"number":4…']
    assert (page["earlier_count"], page["record_count"]) == (2, 5)


@pytest.mark.parametrize(
    ("content", "statuses", "can_start"),
    [
        (HEALTHY[:-1], "ok ok ok ok ok", True),
        (HEALTHY[:-20], "ok ok ok ok torn", True),
        (HEALTHY.replace(b"null", b"nul\xff"), "ok ok damaged ok ok", False),
        (HEALTHY.replace(LINES[2], b""), "ok ok damaged ok", False),
    ],
    ids=["no newline", "torn", "changed byte", "missing record"],
)
def test_a_bad_record_is_marked_in_its_place(content, statuses, can_start):
    page = list_records(disk(content), "n1", 0)
    assert (column(page, "status"), page["can_start"]) == (statuses.split(), can_start)


def test_every_changed_byte_is_marked():
    for offset in range(len(HEALTHY)):
        changed = HEALTHY[:offset] + bytes([HEALTHY[offset] ^ 1]) + HEALTHY[offset + 1 :]
        assert "damaged" in column(list_records(disk(changed), "n1", 0), "status"), offset


def test_a_write_in_progress_is_not_damage():
    holes = [HEALTHY.replace(line, b"\t" * len(line)) for line in LINES[2:4]]
    assert not list_records(disk(holes[0]), "n1", 0)["can_start"]
    assert (
        column(list_records(disk(*holes, HEALTHY[:-9], HEALTHY), "n1", 0), "status") == ["ok"] * 5
    )
    with pytest.raises(LabError, match="try again"):
        list_records(disk(*holes * 3), "n1", 0)


def test_a_foreign_disk_is_listed_but_refused_and_an_unknown_node_is_an_error():
    page = list_records(disk(HEALTHY, cluster="other"), "n1", 0)
    assert (page["record_count"], page["can_start"]) == (5, False)
    with pytest.raises(LabError, match="no node 'n2'"):
        list_records(disk(HEALTHY), "n2", 0)


@pytest.mark.parametrize(
    "release",
    sorted({path.relative_to(RELEASED).parts[0] for path in RELEASED.glob("0.*/**/disks.json")}),
)
def test_released_disks_are_listed_and_left_unchanged(release, tmp_path):
    stored = RELEASED / release
    if (stored / "disks").is_dir():
        shutil.copytree(stored / "disks", tmp_path / "single")
    for archive in stored.glob("multi/disks/*.zip"):
        shutil.unpack_archive(archive, tmp_path / archive.stem)
    folders = {path.parent for path in tmp_path.glob("**/n?/segment-*")}
    assert folders
    for folder in folders:
        before, state = files_in(folder), read_directory(folder)

        def copy(node, root=folder.parent, cluster=state["cluster"]):
            return DiskCopy("here", cluster, files_in(root / node))

        disks = Disks(tuple(state["members"]), state.get("protocol", "single"), copy)
        page = list_records(disks, folder.name, 0)
        if state["torn"]:
            assert page["records"].pop()["status"] == "torn"
        # A node cannot start from the checkpoint of a state machine that is not the store.
        name = folder.parent.name
        has_machine = "-machine-" in name or name in {"node-rejoined", "node-caught-up"}
        is_store = not (has_machine and state["checkpoint"])
        assert (page["can_start"], set(column(page, "status"))) == (is_store, {"ok"}), folder
        assert column(page, "number")[-1] == state["record_count"]
        assert column(page, "text")[0].startswith("checkpoint") == bool(state.get("checkpoint"))
        assert files_in(folder) == before


def test_the_disk_of_a_state_machine_is_refused_as_a_node_would(tmp_path):
    (tmp_path / "lost+found").mkdir()
    assert files_in(tmp_path) == {}
    machine = SimpleNamespace(apply=bytes, snapshot=bytes, restore=bytes)
    disks = Disks(("n1",), "multi", lambda _node: DiskCopy("here", "lab", files_in(tmp_path)))
    with multi.Disk(tmp_path, 1, 1, cluster="lab", create=True) as own:
        assert list_records(disks, "n1", 0)["can_start"]
        own.sync(multi.Replica(1, 1, own.records, cluster="lab", machine=machine).to_sync())
    assert not list_records(disks, "n1", 0)["can_start"]


@pytest.mark.parametrize(
    ("make", "problem"),
    [
        (lambda path: path.symlink_to("gone"), "it is a link to gone, which does not exist"),
        (lambda path: path.symlink_to(path.name), "Too many levels"),
        (lambda path: path.mkdir(), "it is not a regular file"),
    ],
)
def test_unreadable_segment_is_named(tmp_path, make, problem):
    make(tmp_path / "segment-000001.jsonl")
    with pytest.raises(LabError, match=f"segment-000001.jsonl: {problem}"):
        files_in(tmp_path)
