"""Whether a node syncs on the event loop or on the disk thread."""

import asyncio
import threading
from types import SimpleNamespace

import pytest

from node.state.io_thread import QUICK_COUNT, QUICK_S, DiskThread
from paxos.protocol import RoundRecord
from paxos.storage import KEEPING, StorageFailed, read_storage
from paxos.storage.virtual import Verb, VirtualFiles


class Watched(VirtualFiles):
    """A disk with a clock that only its syncs advance."""

    now_s = sync_s = 0.0
    is_calm = True

    def sync(self, name):
        """Record the calling thread."""
        self.on_loop = threading.current_thread() is threading.main_thread()
        self.now_s += self.sync_s
        super().sync(name)

    def persist(self, count=1, round_=1):
        """Persist records, and return for each whether it was synced on the event loop."""
        record = RoundRecord(1, round_)
        return [
            asyncio.run(self.disk.append_durably([record])) and self.on_loop for _ in range(count)
        ]


@pytest.fixture
def quick(monkeypatch):
    """A disk that has just qualified as fast on the disk thread."""
    files = Watched()
    monkeypatch.setattr("node.state.io_thread.time", SimpleNamespace(monotonic=lambda: files.now_s))
    KEEPING.format(files, "c", 1, (1,))
    files.disk = DiskThread(KEEPING.open(files, "c", 1, (1,))[0], lambda: files.is_calm)
    assert not any(files.persist(QUICK_COUNT))
    yield files
    files.disk.close()


def test_idle_node_syncs_a_fast_disk_on_the_loop(quick):
    """The records are just as durable."""
    assert quick.persist(round_=7) == [True]
    quick.power_loss()
    assert read_storage(quick).instances[1].round == 7


def test_busy_node_syncs_on_the_thread(quick):
    """The event loop must stay free to collect the next batch."""
    quick.is_calm = False
    assert quick.persist() == [False]


def test_slow_sync_blocks_the_loop_only_once(quick):
    """The disk must then qualify as fast again, and only syncs count."""
    quick.sync_s = 2 * QUICK_S
    assert quick.persist(3) == [True, False, False]
    quick.sync_s = 0
    asyncio.run(quick.disk.append([RoundRecord(1, 1)]))
    assert quick.persist(QUICK_COUNT + 1) == [False] * QUICK_COUNT + [True]


def test_failed_sync_on_the_loop_is_not_retried(quick):
    """It is retried neither on the loop nor on the thread."""
    quick.fail(Verb.SYNC)
    for quick.is_calm in (True, False):
        with pytest.raises(StorageFailed):
            quick.persist()
        assert quick.on_loop
