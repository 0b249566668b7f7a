"""The TCP forwarder accepts connections from one address only."""

import contextlib
import socket
import sys

import pytest

from orchestrator.trial.targets.forwarder import Forwarder
from tests.support.trial.forwarding import LIMIT_S, relay

__all__ = ["relay"]


@pytest.mark.skipif(sys.platform != "linux", reason="the forwarder is used only on Linux")
@pytest.mark.parametrize(("caller", "heard"), [("127.0.0.1", b"hello"), ("127.0.0.2", b"")])
def test_forwarder_accepts_only_its_caller(relay, caller, heard):
    with contextlib.closing(Forwarder("127.0.0.1", caller, relay)) as forwarder:
        host, port = forwarder.address.split(":")
        with socket.create_connection((host, port), LIMIT_S) as way:
            assert way.recv(5) == heard
