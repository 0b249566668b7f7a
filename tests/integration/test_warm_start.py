"""A command that ``tests/support/warm/`` forks behaves like one that is really started."""

import json
import os
import signal
import subprocess
import sys
import textwrap

import pytest

from tests.support.thorough import THOROUGH
from tests.support.warm import popen

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="warm starts need Linux")

# Python handles a signal that arrives just before a sleep only after it, so these are short.
WAITS = "print('ready', flush=True)\nwhile True: time.sleep(0.01)"
REPORTS_START = "print('warm' if 'orchestrator' in sys.modules else 'cold')"


@pytest.fixture
def start(tmp_path, monkeypatch):
    """A function that runs source code as a module, in a directory whose name has a space."""
    monkeypatch.setattr(popen, "FORKED_MODULES", {"probe"})
    directory = tmp_path / "a b"
    directory.mkdir()

    def start_probe(source, *arguments, **options):
        imports = "import atexit, json, os, signal, sys, time\n"
        (directory / "probe.py").write_text(imports + textwrap.dedent(source))
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        command = [sys.executable, "-m", "probe", *arguments]
        return subprocess.Popen(command, cwd=directory, encoding="utf-8", **pipes, **options)

    return start_probe


@pytest.fixture(params=["warm", "cold"])
def either_start(request, start, monkeypatch):
    """Like ``start``, once with a fork and once with a real start, which is the reference."""
    monkeypatch.setattr(popen, "is_enabled", request.param == "warm")
    assert start(REPORTS_START).communicate()[0] == f"{request.param}\n"
    return start


def test_only_the_short_list_is_forked(start):
    assert start(REPORTS_START).communicate()[0] == ("cold\n" if THOROUGH else "warm\n")


@pytest.mark.cold
def test_cold_test_gets_a_real_start(start):
    process = start(f"{REPORTS_START}; print(os.getpid())")
    assert process.communicate()[0].split() == ["cold", str(process.pid)]


@pytest.mark.parametrize("variable", ["PYTHONHASHSEED", "PYTHONPATH", "LC_ALL"])
def test_setting_that_is_read_at_start_up_causes_a_real_start(start, monkeypatch, variable):
    monkeypatch.setenv(variable, "12345")
    assert start(REPORTS_START).communicate()[0] == "cold\n"


@pytest.mark.parametrize(
    ("source", "exit_code", "last_error"),
    [
        ("pass", 0, []),
        ("sys.exit(3)", 3, []),
        ("sys.exit('no quorum')", 1, ["no quorum"]),
        ("raise ValueError('bug')", 1, ["ValueError: bug"]),
        ("os.kill(os.getpid(), signal.SIGKILL)", -signal.SIGKILL, []),
    ],
)
def test_exit_code_reaches_the_caller(either_start, source, exit_code, last_error):
    process = either_start(source)
    _, errors = process.communicate()
    assert (process.returncode, errors.splitlines()[-1:]) == (exit_code, last_error)


def test_command_uses_the_callers_streams_until_it_has_exited(either_start):
    source = "atexit.register(print, 'last', end=''); print(input()); print('b', file=sys.stderr)"
    assert either_start(source).communicate("n1 → n2\n") == ("n1 → n2\nlast", "b\n")


def test_command_inherits_arguments_environment_directory_and_umask(either_start, tmp_path):
    environment = os.environ | {"ADDED": "x y"}
    del environment["TERM"]
    source = """
        variables = [os.environ.get(name) for name in ("ADDED", "TERM")]
        print(json.dumps([sys.argv[1:], variables, os.getcwd(), os.umask(0)]))
    """
    output, _ = either_start(source, "-m", "c d", env=environment, umask=0o027).communicate()
    assert json.loads(output) == [["-m", "c d"], ["x y", None], str(tmp_path / "a b"), 0o027]


def test_passed_pipe_keeps_its_number_and_ends_when_the_command_closes_it(either_start):
    reader, writer = os.pipe()
    source = f"os.write({writer}, b'ready'); os.close({writer}); input()"
    process = either_start(source, pass_fds=[writer])
    os.close(writer)
    with os.fdopen(reader) as pipe:
        assert pipe.read() == "ready"
    assert process.communicate("\n") == ("", "")


@pytest.mark.parametrize("number", [signal.SIGHUP, signal.SIGINT, signal.SIGKILL, signal.SIGTERM])
def test_signal_ends_the_command(either_start, number):
    process = either_start(f"signal.signal(signal.SIGHUP, signal.SIG_DFL); {WAITS}")
    assert process.stdout.readline() == "ready\n"
    process.send_signal(number)
    # The pipes end only when the command itself has exited.
    process.communicate(timeout=20)
    assert process.returncode == -number


def test_command_can_handle_a_signal(either_start):
    process = either_start(f"signal.signal(signal.SIGTERM, lambda *_: sys.exit(7)); {WAITS}")
    assert process.stdout.readline() == "ready\n"
    process.terminate()
    process.communicate(timeout=20)
    assert process.returncode == 7
