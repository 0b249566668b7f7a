"""Detection, at start-up, of a later segment that comes from another node's directory."""

import pytest

from paxos.protocol import Proposal, RoundRecord
from paxos.storage import Damaged, ForeignDirectory, format_directory, open_storage
from paxos.storage.virtual import VirtualFiles
from tests.support.core.disks import SECOND, contents
from tests.support.core.multi_disks import FIRST_CHECKPOINT, LOW, MEMBERS, accepted, start


def disk_of(node, *, rounds=(), checkpoint=None):
    """Return a disk with two segments, or one that begins with a checkpoint."""
    files = VirtualFiles()
    format_directory(files, "lab", node, MEMBERS, protocol="multi")
    storage, _ = open_storage(files, "lab", node, MEMBERS, protocol="multi")
    storage.append([RoundRecord(1, number) for number in rounds])
    for slot in (2, 3):
        storage.append([accepted(slot, Proposal(LOW, str(node) * 12_000))])
    storage.sync()
    if checkpoint:
        storage.checkpoint(checkpoint)
    return files


def with_last_segment_of(other):
    """Return n1's disk with the other disk's last segment copied into it."""
    files, name = disk_of(1), max(other.names())
    assert name >= SECOND
    files.write(name, 0, other.read(name))
    return files


@pytest.mark.parametrize(
    ("difference", "error"),
    [({"checkpoint": FIRST_CHECKPOINT}, ForeignDirectory), ({"rounds": [1]}, Damaged)],
)
def test_segment_with_a_checkpoint_or_other_record_numbers_is_refused(difference, error):
    files = with_last_segment_of(disk_of(2, **difference))
    before = contents(files)
    with pytest.raises(error):
        start(files)
    assert contents(files) == before


def test_segment_whose_record_numbers_fit_is_not_detected():
    """Its records do not name their node. The manual lists this fault as undetectable."""
    _, recovered = start(with_last_segment_of(disk_of(2)))
    assert recovered.instances[3].accepted.value[0] == "2"
