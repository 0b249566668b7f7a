"""Checks that the terminal and the web UI show a run of real nodes as it happened."""

import shutil

from paxos.events import decode
from tests.support.terminal_properties import terminal_violations
from tests.support.web.view_properties import web_violations


def assert_views_are_true(folder):
    """Apply the properties of the views to a run directory. Those of the web UI need Node.js."""
    log = folder / "events.jsonl"
    violations = terminal_violations(map(decode, log.read_bytes().splitlines()))
    if shutil.which("node"):
        violations += web_violations(log)
    assert not violations, "\n".join([str(log), *violations[:20]])
