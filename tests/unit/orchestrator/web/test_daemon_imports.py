"""What a daemon loads."""

import subprocess
import sys

from tests.support.paths import ROOT

DAEMON = "orchestrator.web.daemon, orchestrator.web.live.child_daemon, orchestrator.live.run"
UNUSED = ("orchestrator.course", "paxos.grading", "paxos.sandbox", "paxos.variant")


def test_daemon_loads_neither_the_course_nor_the_variants():
    command = [sys.executable, "-c", f"import sys, {DAEMON}; print(*sys.modules)"]
    loaded = subprocess.check_output(command, cwd=ROOT, text=True).split()
    assert "orchestrator.web.app" in loaded
    assert [name for name in loaded if name.startswith(UNUSED)] == []
