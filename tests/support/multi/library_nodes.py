"""Addresses and a state machine for tests of ``paxos.multi.Node``."""

import json
import socket
import sys
from contextlib import ExitStack, contextmanager

import pytest


@contextmanager
def reserved_addresses(count):
    """Yield loopback addresses that Linux gives to no other test, even while a node is down."""
    if sys.platform != "linux":
        pytest.skip("only Linux lets a node listen on a port that another socket has reserved")
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.socket()) for _ in range(count)]
        for one in sockets:
            one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            one.bind(("127.0.0.1", 0))
        yield [f"127.0.0.1:{one.getsockname()[1]}" for one in sockets]


class Jobs:
    """A queue. Any command other than these three is a job to add."""

    def __init__(self):
        self.jobs = []

    def apply(self, command):
        match command:
            case b"take":
                return self.jobs.pop(0).encode()
            case b"count":
                return b"%d" % len(self.jobs)
            case b"list":
                return self.snapshot()
        self.jobs.append(command.decode())
        return b"added"

    def snapshot(self):
        return json.dumps(self.jobs).encode()

    def restore(self, data):
        self.jobs = json.loads(data)
