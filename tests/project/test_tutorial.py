"""The tutorial's commands run as written, and print what the tutorial shows."""

import re

from tests.support.paths import ROOT
from tests.support.terminal import terminal_in

FAILING = ("propose n5 kiwi", "scenario promise-forgotten")
"""The commands that the tutorial presents as failures. They exit with 1."""


def test_tutorial_commands_print_the_output_that_is_shown(tmp_path):
    """``...`` matches any text, and differences in white space do not count."""
    page = (ROOT / "docs/tutorial/first-run.md").read_text(encoding="utf-8")
    session = "".join(re.findall(r"```console\n(.*?)```", page, re.DOTALL))
    commands = re.findall(r"^\$ paxos-lab (.*)\n((?:[^$].*\n)*)", session, re.MULTILINE)
    assert len(commands) == session.count("$ ") > 10
    with terminal_in(tmp_path) as terminal:
        for words, shown in commands:
            printed = terminal.done(words, int(words.startswith(FAILING)))
            parts = [re.escape(" ".join(part.split())) for part in shown.split("...")]
            assert re.fullmatch(".*".join(parts), printed), f"{words}\n{printed}"
