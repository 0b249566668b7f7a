"""A TCP server for tests of the forwarder, and the timeout that these tests use."""

import socketserver
import threading

import pytest

LIMIT_S = 120


@pytest.fixture
def relay():
    """Start a server that sends ``hello``, and yield its address."""

    class Hello(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.sendall(b"hello")

    with socketserver.TCPServer(("127.0.0.1", 0), Hello) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"127.0.0.1:{server.server_address[1]}"
        server.shutdown()
