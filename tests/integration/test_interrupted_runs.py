"""A test run leaves no process behind, and does not use the ports of another process."""

import contextlib
import json
import os
import signal
import socket
import subprocess
import sys

import pytest

from tests.support.paths import ROOT
from tests.support.terminal import UP, terminal, terminal_in
from tests.support.thorough import if_thorough

__all__ = ["terminal"]

START_LIMIT_S = 120
EXIT_LIMIT_S = 20


@contextlib.contextmanager
def waiting_test_run(home, *options):
    """Run pytest until its test has started a cluster and a web UI, and yield its report."""
    command = [sys.executable, "-m", "pytest", "tests/support/interrupted_run.py", *options]
    command += ["-p", "no:cacheprovider", f"--basetemp={home / 'pytest'}"]
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(START_LIMIT_S)
        environment = os.environ | {
            "INTERRUPTED_RUN_HOME": str(home),
            "INTERRUPTED_RUN_PORT": str(listener.getsockname()[1]),
            "PYTEST_ADDOPTS": "",
        }
        with (
            subprocess.Popen(command, cwd=ROOT, env=environment, start_new_session=True) as run,
            listener.accept()[0] as connection,
            connection.makefile() as lines,
        ):
            yield run, json.loads(lines.readline())


def is_closed_by_server(connection):
    """Wait until the server closes a connection, or until the connection's timeout."""
    try:
        while connection.recv(4096):
            pass
    except TimeoutError:
        return False
    except ConnectionResetError:
        pass
    return True


@pytest.mark.parametrize(
    "victim", ["process group", "controller", *if_thorough("pytest", "worker")]
)
def test_killed_run_takes_only_its_own_servers_with_it(victim, terminal, tmp_path_factory):
    terminal.done(UP)
    options = ["-n1", "--max-worker-restart=0"] if victim in {"worker", "controller"} else []
    home = tmp_path_factory.mktemp("killed")
    with waiting_test_run(home, *options) as (run, report), contextlib.ExitStack() as stack:
        connections = [
            stack.enter_context(socket.create_connection(("127.0.0.1", port), EXIT_LIMIT_S))
            for port in report["ports"]
        ]
        if victim == "process group":
            os.killpg(run.pid, signal.SIGKILL)
        else:
            os.kill(report["pid"] if victim == "worker" else run.pid, signal.SIGKILL)
        for connection in connections:
            assert is_closed_by_server(connection), connection
    terminal.done("propose n1 apple")
    assert terminal.down()["verdict"] == "ok"


@pytest.mark.parametrize(
    ("offset", "kind"),
    [(1, socket.SOCK_STREAM), (103, socket.SOCK_STREAM), (2, socket.SOCK_DGRAM)],
    ids=["client port", "control port", "port reserved for a node that is down"],
)
def test_terminal_skips_a_range_with_a_port_in_use(tmp_path, offset, kind):
    with socket.socket(type=kind) as occupant:
        occupant.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, kind == socket.SOCK_STREAM)
        with terminal_in(tmp_path) as first:
            occupant.bind(("127.0.0.1", first.port_base + offset))
            if kind == socket.SOCK_STREAM:
                occupant.listen()
        with terminal_in(tmp_path) as second:
            assert second.port_base != first.port_base


def test_two_terminals_get_different_ranges(tmp_path):
    with terminal_in(tmp_path) as first, terminal_in(tmp_path) as second:
        assert abs(first.port_base - second.port_base) >= 200
