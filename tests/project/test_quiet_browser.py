"""The tests' browser does not notice changes of the machine's networks."""

import subprocess
import sys

import pytest

ASK = """
import socket
from tests.support.web.quiet_browser import hear_no_networks
socket.socket(socket.AF_NETLINK, socket.SOCK_RAW).close()
hear_no_networks()
socket.create_server(("127.0.0.1", 0)).close()
socket.socket(socket.AF_NETLINK, socket.SOCK_RAW)
"""


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux tells of networks by a socket")
def test_kernel_refuses_only_the_socket_that_reports_network_changes() -> None:
    """Otherwise a container that starts at the same time would make the page's requests fail."""
    done = subprocess.run([sys.executable, "-c", ASK], capture_output=True, text=True, check=False)
    assert done.stderr.endswith("[Errno 97] Address family not supported by protocol\n")
