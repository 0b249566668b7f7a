"""The tutorials' commands run as written, and print what the tutorials show."""

import os
import re
import select
import signal
import subprocess
import sys

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.paths import ROOT
from tests.support.terminal import ended, terminal_in
from tests.support.watchdog import marked

FAILING = ("propose n5 kiwi", "scenario promise-forgotten")
"""The commands that the first tutorial presents as failures. They exit with 1."""


def tutorial(name):
    return (ROOT / "docs/tutorial" / name).read_text(encoding="utf-8")


STORE_PART, LOCK_PART = tutorial("replicated-store.md").split("## Locks, elections and watches\n")


def commands_of(page):
    """Return each command of a tutorial's text with the output that follows it."""
    session = "".join(re.findall(r"```console\n(.*?)```", page, re.DOTALL))
    commands = re.findall(r"^\$ (paxos-lab|etcdctl) (.*)\n((?:[^$].*\n)*)", session, re.MULTILINE)
    assert len(commands) == session.count("$ ") > 10
    return commands


def is_shown(printed, shown):
    """Compare outputs. ``...`` matches any text, and differences in white space do not count."""
    parts = [re.escape(" ".join(part.split())) for part in shown.split("...")]
    return re.fullmatch(".*".join(parts), printed)


def test_tutorial_commands_print_the_output_that_is_shown(tmp_path):
    with terminal_in(tmp_path) as terminal:
        for _, words, shown in commands_of(tutorial("first-run.md")):
            printed = terminal.done(words, int(words.startswith(FAILING)))
            assert is_shown(printed, shown), f"{words}\n{printed}"


@needs_etcdctl
def test_multi_paxos_tutorial_prints_the_output_that_is_shown(tmp_path):
    """The test's own ports replace 7001 to 7003."""
    with terminal_in(tmp_path) as terminal:
        for program, words, shown in commands_of(STORE_PART):
            code = int("Error:" in shown or "violated" in shown)
            if program == "etcdctl":
                _, endpoint, *rest = words.split()
                port = terminal.port_base + int(endpoint.removeprefix("127.0.0.1:700"))
                printed = " ".join(etcdctl(port, *rest, code=code))
            else:
                printed = ended(terminal.begin(words, stderr=subprocess.STDOUT), code)
            assert is_shown(printed, shown), f"{words}\n{printed}"


@needs_etcdctl
def test_lock_tutorial_prints_the_output_that_is_shown(tmp_path):
    """All commands run in one shell. Output may also come from a job in the background."""
    session = "".join(re.findall(r"```console\n(.*?)```", LOCK_PART, re.DOTALL))
    commands = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", session, re.MULTILINE)
    assert len(commands) > 10
    with terminal_in(tmp_path) as terminal:
        # The first part leaves these disks with a checkpoint, so early revisions are gone.
        for words in (commands[0][0], "put fruit apple", "kill n3", "replace n3", "down"):
            terminal.done(words.removeprefix("paxos-lab "))
        environment = {
            "PATH": os.environ["PATH"],
            "PAXOS_LAB_HOME": str(terminal.home),
            "PAXOS_LAB_PORT_BASE": str(terminal.port_base),
            "PAXOS_LAB_PROGRESS_S": os.environ["PAXOS_LAB_PROGRESS_S"],
            "DOCKER_HOST": "unix:///nowhere/docker.sock",
            "ETCDCTL_COMMAND_TIMEOUT": "60s",
            "ETCDCTL_DIAL_TIMEOUT": "60s",
        }
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
        with subprocess.Popen(
            ["bash"], env=marked(environment), cwd=ROOT, start_new_session=True, **pipes
        ) as shell:
            try:
                type_into(shell, f'paxos-lab() {{ "{sys.executable}" -m orchestrator "$@"; }}', "")
                for words, shown in commands:
                    own = re.sub(r":700(\d)", lambda n: f":{terminal.port_base + int(n[1])}", words)
                    type_into(shell, own, shown)
            finally:
                os.killpg(shell.pid, signal.SIGKILL)


def type_into(shell, words, shown):
    """Run a command, and read until it has succeeded and the expected output has appeared."""
    shell.stdin.write(f'{words}\necho "<exit $?>"\n'.encode())
    printed = ""
    while "<exit 0>" not in printed or not is_shown(
        " ".join(printed.replace("<exit 0>", "").split()), shown
    ):
        assert not re.search(r"<exit [1-9]", printed), f"{words}\n{printed}"
        assert select.select([shell.stdout], [], [], 120)[0], f"{words}\n{printed}"
        data = shell.stdout.read(4096)
        assert data, "the shell has ended"
        printed += data.decode()
