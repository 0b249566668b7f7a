"""The disk writes of a membership change, and the free space that a new disk must prove."""

import errno
from collections import Counter

import pytest

from paxos.multi.files import LockedFiles
from paxos.storage import Storage, StorageFailed
from paxos.storage.segment_names import TEMPORARY
from tests.support.multi.real_nodes.loopback_cluster import PATIENT

VOLUME_BYTES = 800_000


@pytest.fixture
def small_volumes(monkeypatch):
    """The paths of the directories that cannot hold more than ``VOLUME_BYTES``."""

    def write(files, name, offset, data):
        if files._folder in paths:
            others = [file for file in files._folder.iterdir() if file.name != name]
            room_bytes = VOLUME_BYTES - sum(file.stat().st_size for file in others)
            if offset + len(data) > room_bytes:
                real_write(files, name, offset, data[: room_bytes - offset])
                raise OSError(errno.ENOSPC, "No space left on device")
        real_write(files, name, offset, data)

    real_write, paths = LockedFiles.write, set()
    monkeypatch.setattr(LockedFiles, "write", write)
    return paths


async def fill(cluster):
    """Grow the state beyond a small volume."""
    for number in range(45):
        text = f"{number:020000}"
        node = cluster[1]
        call = node.submit(text.encode()) if cluster.has_machine else node.put(f"k{number}", text)
        assert (await call).status == "ok"


async def fail_for_lack_of_room(cluster, number, **options):
    await cluster.start(number, **options)
    await cluster.until(cluster[number]._has_stopped.is_set)
    with pytest.raises(StorageFailed, match="has not asked for its vote"):
        await cluster[number].get("k", **PATIENT)
    await cluster.stop(number)
    assert not (cluster.path(number) / TEMPORARY).exists()


def test_joiner_without_room_gets_no_vote_until_it_has_room(stage, small_volumes):
    async def scenario(cluster):
        await cluster.found(1)
        await fill(cluster)
        await cluster.invite(2)
        small_volumes.add(cluster.path(2))
        await fail_for_lack_of_room(cluster, 2)
        await cluster.check(1, voters=[1])
        small_volumes.clear()
        await cluster.start(2)
        await cluster.until_votes(2)
        await cluster.check(1, 2, voters=[1, 2])

    stage(scenario)


def test_rejoined_disk_without_room_leaves_the_vote_with_the_old_disk(stage, small_volumes):
    async def scenario(cluster):
        await cluster.found()
        await fill(cluster)
        await cluster.wipe(3)
        small_volumes.add(cluster.path(3))
        await fail_for_lack_of_room(cluster, 3, rejoin=True)
        await cluster.write(1)
        assert cluster[1]._replica.learner.store.configuration.epoch == 0

    stage(scenario)


def test_small_state_fits_on_a_small_volume(stage, small_volumes):
    async def scenario(cluster):
        await cluster.found()
        small_volumes.add(cluster.path(4))
        await cluster.join(4)
        await cluster.check(4, voters=[1, 2, 3, 4])

    stage(scenario)


def test_each_invitation_costs_one_checkpoint(stage, monkeypatch):
    def checkpoint(storage, record):
        counts[storage._format.node_id] += 1
        return real_checkpoint(storage, record)

    async def scenario(cluster):
        await cluster.found()
        for number in (4, 5):
            counts.clear()
            await cluster.invite(number)
            await cluster.write(1, 2, 3)
            assert counts == {1: 1, 2: 1, 3: 1}

    real_checkpoint, counts = Storage.checkpoint, Counter()
    monkeypatch.setattr(Storage, "checkpoint", checkpoint)
    stage(scenario)
