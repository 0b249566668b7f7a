"""Format version 3: what a Multi-Paxos disk holds, and which disks are refused."""

import json
import zlib
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint
from paxos.protocol import Proposal, RoundRecord
from paxos.rng import Rng
from paxos.simulator.disk import SimulatedDisk
from paxos.storage import (
    STORAGE_OPS,
    Damaged,
    ForeignDirectory,
    Unsupported,
    format_directory,
    open_storage,
    read_storage,
    records,
)
from paxos.storage.damage import corrupt, starts_of
from paxos.storage.fields import BadRecord
from paxos.storage.format import derived_identity
from paxos.storage.segment_names import segment_name
from paxos.storage.segments import SEGMENT_BYTES
from paxos.storage.virtual import VirtualFiles
from tests.support.core.disks import FIRST, SECOND, THIRD, contents
from tests.support.core.multi_disks import (
    COMPACTED,
    FIRST_CHECKPOINT,
    HIGH,
    LOW,
    MEMBERS,
    SYNCED,
    accepted,
    fill,
    formatted,
    start,
    state,
)

# Users have disks with these bytes. Never change them; add a new version instead.
GOLDEN_FORMATTED = """\
{"number":1,"crc":"d78715b9","record":{"kind":"format","version":3,"cluster":"lab","node":"n1","members":["n1","n2","n3"],"protocol":"multi","disk":"original","epoch":0,"identity":"13305d1dd053fea6","votes":true,"starts":0},"synced":0}
"""
GOLDEN_COMPACTED = """\
{"number":3,"crc":"160f9d36","record":{"kind":"checkpoint","slot":1,"promised":"1.n1","round":1,"format":{"version":3,"cluster":"lab","node":"n1","members":["n1","n2","n3"],"protocol":"multi","disk":"original","epoch":0,"identity":"13305d1dd053fea6","votes":true,"starts":0},"segment":"segment-000002.jsonl","accepted":[{"slot":2,"ballot":"1.n1","value":"pear"}],"incarnation":1,"store":{"fruit":"äpple"}},"synced":2}
{"number":4,"crc":"b6c9bd3a","record":{"kind":"acceptor","instance":3,"promised":"2.n3","accepted":{"ballot":"2.n3","value":"plum"}},"synced":3}
"""


def padded(lines):
    """Return a segment with these lines."""
    return lines.encode().ljust(SEGMENT_BYTES - 1, b"\t") + b"\n"


def compacted(checkpoint=FIRST_CHECKPOINT):
    """Return a disk whose only record is this checkpoint."""
    files = formatted()
    start(files)[0].checkpoint(checkpoint)
    return files


def refusal(disk, error=Damaged):
    """Return the error with which a start rejects the disk, leaving it unchanged."""
    files = VirtualFiles(disk)
    with pytest.raises(error):
        read_storage(files)
    with pytest.raises(error) as raised:
        start(files)
    assert files.verb_count == 0
    return str(raised.value)


def test_version_3_is_written_byte_for_byte():
    """Any change of these bytes needs a new version."""
    files = formatted()
    assert contents(files) == {FIRST: padded(GOLDEN_FORMATTED)}
    storage, _ = start(files)
    assert storage.checkpoint(FIRST_CHECKPOINT) == 3
    assert storage.append([accepted(3, Proposal(HIGH, "plum"))]) == [4]
    assert contents(files) == {SECOND: padded(GOLDEN_COMPACTED)}


def test_version_3_stays_readable():
    """The input is the stored bytes, not the output of the current encoder."""
    _, new = start(VirtualFiles({FIRST: padded(GOLDEN_FORMATTED)}))
    _, old = start(VirtualFiles({SECOND: padded(GOLDEN_COMPACTED)}))
    assert (new.checkpoint, new.incarnation, state(new)) == (None, 1, Checkpoint())
    assert (old.checkpoint, old.incarnation, [*old.instances]) == (FIRST_CHECKPOINT, 2, [3])
    for r in (new, old):
        assert (r.protocol, r.disk, r.epoch, r.votes) == ("multi", ORIGINAL_DISK, 0, True)
        assert r.identity == derived_identity("lab", MEMBERS)


def test_the_reference_shows_the_real_bytes(root):
    """The examples in the docs have valid checksums."""
    page = (root / "docs/reference/stored-formats.md").read_text(encoding="utf-8")
    assert GOLDEN_FORMATTED in page
    assert GOLDEN_COMPACTED in page


@pytest.mark.parametrize(
    ("disk", "node", "message"),
    [
        ("multi", "single", "for Multi-Paxos, but the node is configured for single-decree Paxos"),
        ("single", "multi", "for single-decree Paxos, but the node is configured for Multi-Paxos"),
    ],
)
def test_a_disk_of_the_other_protocol_is_refused_unchanged(disk, node, message):
    """A promise covers one instance in one protocol, and all slots in the other."""
    files = VirtualFiles()
    format_directory(files, "lab", 1, MEMBERS, protocol=disk)
    before = contents(files)
    with pytest.raises(ForeignDirectory, match=message):
        open_storage(files, "lab", 1, MEMBERS, protocol=node)
    assert contents(files) == before


def test_a_compacted_disk_still_names_its_protocol_and_node():
    """Record 1 is gone, so the checkpoint must repeat its fields."""
    with pytest.raises(ForeignDirectory, match="formatted for Multi-Paxos"):
        open_storage(compacted(), "lab", 1, MEMBERS)
    with pytest.raises(ForeignDirectory, match="state of node 'n1'"):
        open_storage(compacted(), "lab", 2, MEMBERS, protocol="multi")


@pytest.mark.parametrize("call", [format_directory, open_storage])
def test_an_unknown_protocol_is_rejected(call):
    """A typo must not select single-decree Paxos."""
    with pytest.raises(ValueError, match="unknown protocol 'raft'"):
        call(VirtualFiles(), "lab", 1, MEMBERS, protocol="raft")


def test_only_multi_paxos_needs_a_remove_method(monkeypatch):
    """A class written for the released ``Files`` interface keeps working."""
    monkeypatch.delattr(VirtualFiles, "remove")

    class OwnFiles(VirtualFiles):
        pass

    files = OwnFiles()
    format_directory(files, "lab", 1, MEMBERS)
    storage, _ = open_storage(files, "lab", 1, MEMBERS)
    with pytest.raises(ValueError, match="only a Multi-Paxos disk can hold a checkpoint"):
        storage.checkpoint(Checkpoint())
    with pytest.raises(TypeError, match=r"OwnFiles cannot .* add a remove\(name\) method"):
        start(OwnFiles(contents(formatted())))


TEXTS = st.text(max_size=8) | st.sampled_from(
    ["store", "synced", "starts", ',"store":', ',"synced":1}\n', '"kind":"checkpoint"', "\u2028"]
)


@given(st.dictionaries(TEXTS, TEXTS | st.integers() | st.floats(-9, 9), max_size=4), TEXTS)
def test_any_store_is_embedded_as_json_and_read_back_unchanged(store, value):
    """Keys and values may imitate any part of a record."""
    text = json.dumps(store, ensure_ascii=False, separators=(",", ":"))
    checkpoint = Checkpoint(1, text, 0, LOW, ((2, Proposal(LOW, value)),))
    files = compacted(checkpoint)
    assert json.loads(files.read(SECOND))["record"]["store"] == store
    assert starts_of(files) == 1
    assert start(files)[1].checkpoint == checkpoint


def test_the_empty_checkpoint_is_read_back():
    """An empty store is written as ``null``."""
    assert start(compacted(Checkpoint()))[1].checkpoint == Checkpoint()


def test_the_largest_store_values_and_slots_are_read_back():
    """A store of 10 MiB, values of over 512 KiB, and slot 10**12."""
    value, slot = Proposal(HIGH, '"\\\nä' * (128 * 1024)), 10**12
    store = '{"key":"%s"}' % ("x" * 10 * 1024 * 1024)
    files = formatted()
    storage, _ = start(files)
    storage.checkpoint(Checkpoint(slot, store, 2, HIGH, ((slot + 1, value),)))
    storage.append([accepted(slot + 2, value)])
    expected = Checkpoint(slot, store, 2, HIGH, ((slot + 1, value), (slot + 2, value)))
    assert state(start(files)[1]) == expected


@pytest.mark.parametrize(
    "change",
    [
        {"store": "[]"},
        {"store": '{\n"a":1}'},
        {"store": '{\t"a":1}'},
        {"store": '{"a":"\ud800"}'},
        {"slot": -1},
        {"round": True},
        {"accepted": ((0, Proposal(LOW, "x")),)},
        {"accepted": ((2, Proposal(LOW, "\ud800")),)},
    ],
    ids=ascii,
)
def test_an_unreadable_checkpoint_is_not_written(change):
    files = formatted()
    storage, _ = start(files)
    before = contents(files)
    with pytest.raises(BadRecord):
        storage.checkpoint(replace(FIRST_CHECKPOINT, **change))
    assert contents(files) == before
    assert storage.checkpoint(FIRST_CHECKPOINT) == 3


def test_a_long_value_is_not_decoded_again_but_its_record_is_checked(monkeypatch):
    """Decoding a long value would slow down every append."""
    long, sizes, decode = Proposal(LOW, '"' * 100_000), [], records._decode
    monkeypatch.setattr(records, "_decode", lambda body: sizes.append(len(body)) or decode(body))
    records.encode_line(3, accepted(1, long), 2)
    with pytest.raises(BadRecord, match="its instance"):
        records.encode_line(3, accepted(0, long), 2)
    assert max(sizes) < 200


@pytest.mark.parametrize("leftover", [False, True])
def test_every_damaged_byte_of_a_checkpoint_is_refused(leftover):
    """With a leftover segment, a start could fall back to the state before the checkpoint."""
    files = formatted()
    storage, _ = start(files)
    older = contents(files) if leftover else {}
    storage.checkpoint(FIRST_CHECKPOINT)
    data = files.read(SECOND)
    for offset in range(data.index(b"\n") + 1):
        for byte in (bytes([data[offset] ^ 1]), b"\t"):
            damaged = data[:offset] + byte + data[offset + 1 :]
            assert f"{SECOND}, checkpoint: " in refusal({**older, SECOND: damaged})
        # A checkpoint whose start or end has turned into padding is not a torn write.
        refusal({**older, SECOND: data[: offset or 1].ljust(len(data) - 1, b"\t") + b"\n"})
        if offset < data.index(b"\n"):
            refusal({**older, SECOND: b"\t" * (offset + 1) + data[offset + 1 :]})


def test_a_missing_or_blank_segment_is_refused():
    files = formatted()
    fill(files)
    disk = contents(files)
    assert len(disk) == 3
    for name in disk:
        assert "is missing" in refusal({other: disk[other] for other in disk if other != name})
    refusal({SECOND: padded("")})


def test_an_old_checkpoint_under_a_newer_name_is_refused():
    """Otherwise the start would use it, and remove the real state as a leftover."""
    files = compacted()
    old = files.read(SECOND)
    start(files)[0].checkpoint(COMPACTED)
    assert f"it was written to {SECOND}" in refusal({**contents(files), segment_name(9): old})


def test_a_checkpoint_of_a_later_version_is_unsupported():
    """It must not count as damage, because a damaged disk may be replaced."""
    line = GOLDEN_COMPACTED.splitlines()[0].replace('"version":3', '"version":11')
    body = line.partition('"record":')[2][:-1]
    line = f'{{"number":3,"crc":"{zlib.crc32(body.encode()):08x}","record":{body}}}\n'
    assert "it is of version 11" in refusal({SECOND: padded(line)}, Unsupported)


def test_only_a_start_removes_leftovers_even_damaged_ones():
    """Segments before the checkpoint are not verified, and may have gaps."""
    files = compacted()
    start(files)[0].checkpoint(COMPACTED)
    files.write(FIRST, 0, b"anything")
    assert read_storage(files).checkpoint == COMPACTED
    assert files.names() == [FIRST, THIRD]
    start(files)
    files.power_loss()
    assert files.names() == [THIRD]


def test_a_torn_record_after_a_checkpoint_is_cut():
    files = formatted()
    storage, _ = start(files)
    storage.checkpoint(FIRST_CHECKPOINT)
    storage.append([RoundRecord(2, 9)])
    files.power_loss(lambda size: size // 2)
    _, again = start(files)
    assert (again.torn.segment, again.torn.number, state(again)) == (SECOND, 4, FIRST_CHECKPOINT)


def test_the_peak_size_does_not_grow_with_the_number_of_writes():
    """The peak of 1,000 writes is reached within the first fifth."""
    sizes = []

    class Measured(VirtualFiles):
        def sync(self, name):
            sizes.append(sum(map(len, contents(self).values())))
            super().sync(name)

    files = Measured(contents(formatted()))
    storage, _ = start(files)
    for slot in range(1, 1_001):
        storage.append([accepted(slot, Proposal(LOW, "x" * 2_000))])
        if slot % 20 == 0:
            storage.checkpoint(replace(FIRST_CHECKPOINT, slot=slot, accepted=()))
        if slot % 130 == 0:
            storage, _ = start(files)
    assert max(sizes) == max(sizes[: len(sizes) // 5])


def test_an_append_after_a_checkpoint_is_one_write_and_one_sync():
    """The checkpoint's segment has the requested room."""
    files = formatted()
    storage, _ = start(files)
    storage.segment_room_bytes = 100_000
    storage.checkpoint(FIRST_CHECKPOINT)
    before = files.verb_count
    storage.append([accepted(slot, proposal) for slot, proposal in SYNCED.accepted])
    storage.sync()
    assert files.verb_count - before == 2


def test_a_busy_node_needs_one_segment_between_checkpoints():
    """A checkpoint leaves room for as many bytes as were appended since the previous one."""
    files = formatted()
    storage, _ = start(files)
    storage.segment_room_bytes = 20_000
    segment_counts = []
    for _ in range(3):
        for slot in range(1, 11):
            storage.append([accepted(slot, Proposal(LOW, "x" * 20_000))])
        segment_counts.append(len(files.names()))
        storage.checkpoint(FIRST_CHECKPOINT)
    assert segment_counts == [11, 1, 1]


@pytest.mark.parametrize("later", [[], [accepted(3, Proposal(HIGH, "plum"))]])
def test_injected_corruption_hits_the_last_promise(later):
    """That promise is in the checkpoint if no acceptor record follows."""
    files = formatted()
    storage, _ = start(files)
    storage.checkpoint(FIRST_CHECKPOINT)
    storage.append(later)
    assert corrupt(files).startswith(SECOND)
    assert ("record 4" if later else "checkpoint") in refusal(contents(files))
    assert starts_of(files) == 1


def test_a_simulated_replacement_keeps_its_name_and_epoch_across_a_checkpoint():
    """The simulator's disk supports the same life cycle as a real one."""
    disk = SimulatedDisk(STORAGE_OPS, 1, MEMBERS, Rng(1), protocol="multi")
    storage, stored = disk.open(list)
    assert (stored.disk, disk.is_sound(with_promise=True)) == (ORIGINAL_DISK, False)
    storage.checkpoint(FIRST_CHECKPOINT)
    assert disk.is_sound(with_promise=True)
    disk.lose()
    disk.replace(5)
    assert disk.read().disk not in {"", ORIGINAL_DISK}
    disk.replace(5, disk="c0ffee", epoch=2)
    disk.open(list)[0].checkpoint(COMPACTED)
    disk.lose_power()
    _, stored = disk.open(list)
    assert (stored.disk, stored.epoch, stored.votes, stored.incarnation) == ("c0ffee", 2, False, 7)
