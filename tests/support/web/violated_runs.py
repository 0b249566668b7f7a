"""Live runs that violate safety, and the routes by which a user reads a stored run's verdict."""

import json
import os
import signal
import time
import urllib.request
from pathlib import Path

from click.testing import CliRunner, Result

from orchestrator.admin.live_client import run_owners
from orchestrator.cli.main import app
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from tests.support.terminal import Terminal
from tests.support.web.server import serving

IGNORES_REPORTS = """\
from paxos.protocol.proposer import Proposer


class IgnoresReports(Proposer):
    def highest_report(self):
        return None if self.pending else super().highest_report()
"""
_LIMIT_S = 120


def violate(terminal: Terminal, protocol: str, world: str = "local") -> None:
    """Start a broken cluster, and make it violate safety."""
    up = f"up --world {world} --nodes 3"
    if protocol == "multi":
        terminal.done(f"{up} --protocol multi --variant leader-reads-alone")
        commands = ["put f apple --at n1", "partition n1 n2,n3", "put f pear --at n2"]
        commands += ["get f --at n1", "heal"]
    else:
        (terminal.home / "mine.py").write_text(IGNORES_REPORTS)
        terminal.done(f"{up} --classes {terminal.home}/mine.py")
        # Otherwise n3 would learn of apple through a ballot of its own, after a few seconds.
        commands = ["configure --no-own-ballots", "hold news --kinds learn", "propose n1 apple"]
        commands += ["propose n3 pear", "release news"]
    for command in commands:
        terminal.done(command)


def continue_in_new_part(terminal: Terminal, protocol: str) -> None:
    """Send harmless requests until the run has a new part, and the earlier parts are saved."""
    (daemon,) = run_owners(LabPaths(terminal.home))
    earlier = daemon.state()["run"]
    step = {"propose": {"at": "n1", "value": "v", "instance": "new"}}
    if protocol == "multi":
        step = {"put": {"at": "n2", "key": "k", "value": "v"}}
    deadline_s = time.monotonic() + _LIMIT_S
    while daemon.state()["run"] == earlier:
        assert daemon.ask("/terminal/order", step)["ok"]
        terminal.done("status")
        assert time.monotonic() < deadline_s, "no new part was started"
    while not (terminal.home / "logs" / earlier / "parts.json").exists():
        terminal.done("status")
        assert time.monotonic() < deadline_s, "the part was not saved"
    assert daemon.ask("/terminal/order", step)["ok"]


def kill_daemon(terminal: Terminal) -> None:
    """Kill the daemon, and let a command other than `down` notice that first."""
    (daemon,) = run_owners(LabPaths(terminal.home))
    os.kill(daemon.process, signal.SIGKILL)
    while list((terminal.home / "state/live").glob(f"{daemon.run}*")):
        terminal.begin("status").communicate()


def read(home: Path, *words: object) -> Result:
    """Run a command that only reads stored runs, in this process."""
    runner = CliRunner(env={HOME_VARIABLE: str(home)})
    return runner.invoke(app, list(map(str, words)), catch_exceptions=False)


def assert_every_route_says_violated(home: Path) -> None:
    """Read the only run in a lab directory by every route, and by the path of each part."""
    logs = home / "logs"
    folders = sorted(logs.glob("[0-9]*"))
    for path in ((), (logs / "latest",)):
        checked = read(home, "check", "--json", *path)
        verdict = json.loads(checked.stdout)
        assert (checked.exit_code, verdict["verdict"]) == (1, "violated")
        assert verdict["violations"]
    assert "Violated: " in read(home, "diagram").stdout
    listed = json.loads(read(home, "runs", "--json").stdout)
    assert [run["verdict"] for run in listed] == ["VIOLATED"] * len(folders)
    with serving(logs) as url:
        offered = _get(f"{url}runs.json")["runs"]
        assert [run["verdict"] for run in offered] == ["violated"] * len(folders)
        for folder in folders:
            served = _get(f"{url}runs/{folder.name}/verdict.json")
            assert served.get("whole_run", served)["verdict"] == "violated"
    for folder in folders if len(folders) > 1 else ():
        for path in (folder, folder / "events.jsonl"):
            checked = read(home, "check", path)
            assert checked.exit_code == 1
            assert "Safety held" not in checked.stdout
            assert checked.stdout.endswith("Whole run: safety was violated.\n")
        assert read(home, "diagram", folder).stdout.endswith("Whole run: safety was violated.\n")


def _get(url: str) -> dict:
    with urllib.request.urlopen(url, timeout=_LIMIT_S) as response:  # noqa: S310
        return json.load(response)
