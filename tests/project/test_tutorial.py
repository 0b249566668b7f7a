"""The tutorials' commands run as written, and print what the tutorials show."""

import re
import subprocess

import pytest

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.paths import ROOT
from tests.support.terminal import ended, terminal_in

FAILING = ("propose n5 kiwi", "scenario promise-forgotten")
"""The commands that the first tutorial presents as failures. They exit with 1."""


def commands_of(name):
    """Return each command of a tutorial with the output that follows it."""
    page = (ROOT / "docs/tutorial" / name).read_text(encoding="utf-8")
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
        for _, words, shown in commands_of("first-run.md"):
            printed = terminal.done(words, int(words.startswith(FAILING)))
            assert is_shown(printed, shown), f"{words}\n{printed}"


@pytest.mark.slow
@needs_etcdctl
def test_multi_paxos_tutorial_prints_the_output_that_is_shown(tmp_path):
    """The test's own ports replace 7001 to 7003."""
    with terminal_in(tmp_path) as terminal:
        for program, words, shown in commands_of("replicated-store.md"):
            code = int("Error:" in shown or "violated" in shown)
            if program == "etcdctl":
                _, endpoint, *rest = words.split()
                port = terminal.port_base + int(endpoint.removeprefix("127.0.0.1:700"))
                printed = " ".join(etcdctl(port, *rest, code=code))
            else:
                printed = ended(terminal.begin(words, stderr=subprocess.STDOUT), code)
            assert is_shown(printed, shown), f"{words}\n{printed}"
