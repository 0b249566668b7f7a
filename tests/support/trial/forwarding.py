"""A TCP server for tests of the forwarder, and the timeout that these tests use."""

import socketserver
import threading

import pytest

LIMIT_S = 120


@pytest.fixture
def relay():
    """The address of a server that says hello."""

    class Hello(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.sendall(b"hello")

    with socketserver.TCPServer(("127.0.0.1", 0), Hello) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"127.0.0.1:{server.server_address[1]}"
        server.shutdown()
