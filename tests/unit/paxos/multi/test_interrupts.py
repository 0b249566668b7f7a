"""A ``Replica`` or ``Node`` that an exception interrupts inside a step."""

import asyncio
import inspect
import sys
from contextlib import contextmanager
from itertools import count

import pytest

from paxos import multi
from paxos.multi.network.tcp import Network
from paxos.multi_protocol.context import Context
from tests.support.multi.library_nodes import Jobs, reserved_addresses


@contextmanager
def interrupt_at_call(number):
    """Raise ``KeyboardInterrupt`` at a call of one of the library's functions, counted from 0."""

    def on_event(frame, event, _):
        is_ours = frame.f_globals["__name__"].startswith("paxos.")
        # Python ignores an exception while it discards a generator.
        is_function = not frame.f_code.co_flags & inspect.CO_GENERATOR
        if event == "call" and is_ours and is_function and next(calls) == number:
            raise KeyboardInterrupt

    calls = count()
    sys.setprofile(on_event)
    try:
        yield
    finally:
        sys.setprofile(None)


def test_replica_that_is_interrupted_at_any_call_stops_or_is_unharmed():
    def start():
        return multi.Replica(
            1, 1, records, cluster="paxos", machine=Jobs(), checkpoint_slot_count=2
        )

    def submit(replica, command):
        request = replica.submit(0, command)
        records.extend((write := replica.to_sync()).records)
        return next(reply for reply in replica.synced(write).replies if reply.request == request)

    stopped_count = 0
    for number in count():
        records = []
        replica = start()
        submit(replica, b"first")
        try:
            with interrupt_at_call(number):
                replica.submit(0, b"interrupted")
                replica.tick(0)
            break
        except KeyboardInterrupt:
            pass
        try:
            jobs = submit(replica, b"list").result
        except RuntimeError:
            stopped_count += 1
            with pytest.raises(RuntimeError, match="interrupted"):
                replica.to_sync()
            jobs = b'["first"]'
        assert jobs in (b'["first"]', b'["first", "interrupted"]')
        assert submit(start(), b"list").result == jobs
    assert 0.8 * number < stopped_count < number


@pytest.mark.parametrize(
    ("owner", "method", "exception"),
    [
        (Context, "emit", KeyboardInterrupt),
        (Context, "emit", SystemExit),
        (Context, "emit", ValueError),  # A rejected message also raises this one.
        (Network, "send", KeyboardInterrupt),
        (Network, "_use_new_connection", KeyboardInterrupt),
    ],
)
def test_interrupted_node_stops_and_restarts_from_its_disk(
    tmp_path, monkeypatch, owner, method, exception
):
    def start(number, **options):
        path = tmp_path / f"n{number}"
        node = multi.Node(number, addresses, path, cluster="test", machine=Jobs(), **options)
        return runner.run(node.__aenter__())

    def stop(node):
        runner.run(node.__aexit__(None, None, None))

    def interrupt_n2(instance, *given):
        if instance is n2._network or instance is n2._replica._core.context:
            monkeypatch.undo()
            raise exception
        return real(instance, *given)

    def wait_until_n2_stops():
        waiting = runner.get_loop().create_task(asyncio.wait_for(n2.serve_forever(), 60))
        while not waiting.done():
            try:
                runner.get_loop().run_until_complete(asyncio.wait([waiting]))
            except KeyboardInterrupt, SystemExit:
                continue  # The program catches the exception, and runs its loop again.
        return waiting.exception()

    real = getattr(owner, method)
    with reserved_addresses(3) as addresses, asyncio.Runner() as runner:
        n1, n2 = start(1, create=True), start(2, create=True)
        assert runner.run(n1.submit(b"first", timeout_ms=60_000)).status == "ok"
        monkeypatch.setattr(owner, method, interrupt_n2)
        second = runner.get_loop().create_task(n1.submit(b"second", timeout_ms=60_000))
        assert "interrupted" in str(wait_until_n2_stops())
        assert not n2.votes
        stop(n2)
        n2 = start(2)
        assert runner.get_loop().run_until_complete(second).status == "ok"
        assert runner.run(n2.submit(b"list", timeout_ms=60_000)).result == b'["first", "second"]'
        stop(n1)
        stop(n2)
