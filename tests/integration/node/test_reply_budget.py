"""The limit on replies in progress, against a full store in memory."""

import contextlib

import grpc
import pytest

from node._multi import kv_names
from node._multi.reply_budget import MAX_REPLY_BYTES, MAX_RUNNING_RANGE_COUNT, SMALL_REPLY_BYTES
from node.wire import _kv_pb2 as wire
from paxos._multi.commands import Command
from paxos._multi.data import MAX_KEY_BYTES, MAX_VALUE_BYTES
from paxos._multi.limits import MAX_STORE_BYTES
from tests.support.multi.full_store import EVERYTHING, FULL_KEY_COUNT, OPTIONS, VALUE, ranger
from tests.support.multi.kv_server import MemoryDriver, serving

LIMIT_S = 60
FITTING_COUNT = MAX_REPLY_BYTES // MAX_STORE_BYTES
# Without this option, gRPC reads ahead by as much as the connection can carry.
SLOW = [*OPTIONS, ("grpc.http2.bdp_probe", 0)]


def fill(driver):
    """Fill the driver's store."""
    for number in range(1, FULL_KEY_COUNT + 1):
        driver.store.run(Command("filler", number, "put", f"k{number:03}", VALUE))


@contextlib.contextmanager
def impatient_server(driver):
    """Yield a channel with a small receive window to a server that lets calls wait only briefly."""
    with serving(driver, channel_options=SLOW, default_timeout_s=0.1) as channel:
        yield channel


def start_without_reading(channel):
    """List the store as a client that does not read the reply. Return once it is sent or refused."""
    method = channel.unary_stream(
        kv_names.RANGE, response_deserializer=wire.RangeResponse.FromString
    )
    call = method(EVERYTHING.SerializeToString(), timeout=LIMIT_S)
    call.initial_metadata()
    return call


def assert_refused(attempt):
    """Assert that a call fails with the status after which etcd's clients repeat a read."""
    with pytest.raises(grpc.RpcError) as caught:
        attempt()
    assert caught.value.code() is grpc.StatusCode.UNAVAILABLE
    assert dict(caught.value.trailing_metadata())[kv_names.OUTCOME_KEY] == "failed"


@pytest.mark.parametrize("free", [next, lambda call: call.cancel()], ids=["read", "cancelled"])
def test_unread_replies_delay_large_ranges_but_not_small_requests(free):
    fill(driver := MemoryDriver())
    with impatient_server(driver) as channel:
        read = ranger(channel)
        unread = [start_without_reading(channel) for _ in range(FITTING_COUNT)]
        waiting = read.future(EVERYTHING, timeout=LIMIT_S)
        assert_refused(lambda: read(EVERYTHING))
        assert len(driver.submitted) == FITTING_COUNT
        for small in ({"limit": 1}, {"keys_only": True}, {"count_only": True}):
            request = wire.RangeRequest(key=b"k", range_end=b"l", **small)
            assert read(request, timeout=LIMIT_S).count == FULL_KEY_COUNT
        assert read(wire.RangeRequest(key=b"k001"), timeout=LIMIT_S).count == 1
        assert not waiting.done()
        free(unread[0])
        assert len(waiting.result().kvs) == FULL_KEY_COUNT


def test_only_a_few_ranges_wait_in_the_driver_and_cancelled_ones_make_room():
    driver = MemoryDriver()
    driver.has_quorum = False
    with impatient_server(driver) as channel:
        read, calls = ranger(channel), []
        for _ in range(MAX_RUNNING_RANGE_COUNT):
            driver.waits.clear()
            calls.append(read.future(EVERYTHING, timeout=LIMIT_S))
            assert driver.waits.wait(LIMIT_S)
        assert_refused(lambda: read(EVERYTHING))
        driver.has_quorum = True
        calls[0].cancel()
        assert read(EVERYTHING, timeout=LIMIT_S).count == 0


def test_reply_that_outgrows_its_estimate_counts_and_is_refused_without_space():
    """A node that is behind estimates from a store that is smaller than the one it will read."""
    fill(driver := MemoryDriver())
    driver.replica = MemoryDriver().replica
    with impatient_server(driver) as channel:
        unread = [start_without_reading(channel) for _ in range(FITTING_COUNT + 1)]
        assert_refused(lambda: ranger(channel)(EVERYTHING, timeout=LIMIT_S))
        assert len(next(unread[-1]).kvs) == FULL_KEY_COUNT


def test_largest_entry_makes_a_small_reply():
    assert MAX_KEY_BYTES + MAX_VALUE_BYTES + 1024 < SMALL_REPLY_BYTES
