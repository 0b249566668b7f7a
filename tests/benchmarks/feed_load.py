"""A live run of simulated events at a fixed rate, for measuring the web UI and its server.

``python -m tests.benchmarks.feed_load --rate 5000`` prints the address of a web UI whose live
run grows at that rate. With ``--measure`` it reads the feed itself and prints the cost.
"""

import argparse
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any, Final

from orchestrator.live.bells import Bells
from orchestrator.live.controller import ActiveRun, Live, LiveController
from orchestrator.live.refusal import Refusal
from orchestrator.results.feed import Feed
from orchestrator.results.streaming.live_verdict import Coverage, LiveVerdict
from orchestrator.web.live.daemon_routes import DaemonRoutes
from tests.support.core.big_log import write_log
from tests.support.web.server import Listener, Page, serving

MEMBERS: Final = ("n1", "n2", "n3", "n4", "n5")
_TICK_S: Final = 0.005


class Simulated:
    """A live run that replays events from a file at a fixed rate. Implements ``ActiveRun``.

    Args:
        folder: the directory for its feed.
        lines: the events, in order.
        rate: events per second. With 0, only :meth:`bring` adds events.
        bells: notified when there are new events.
    """

    def __init__(self, folder: Path, lines: list[bytes], rate: float, bells: Bells) -> None:
        self.live = Live("20260101-000000-live", Feed(folder / "feed.jsonl", bells.ring))
        self.commands: list[Mapping[str, Any]] = []
        self._bells = bells
        self._lines = lines
        self._rate = rate
        self._brought = 0
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        if rate:
            self._thread.start()

    def bring(self, count: int) -> int:
        """Append the next ``count`` events, and return the total so far."""
        until = min(self._brought + count, len(self._lines))
        self.live.feed.append(self._lines[self._brought : until])
        self._brought = until
        return until

    def publish(self, verdict: Mapping[str, Any], count: int, whys: Sequence[Any] = ()) -> None:
        """Publish a verdict on the first ``count`` events, as the live checker does."""
        coverage = Coverage(count, count, count)
        documents = ({**verdict, **asdict(coverage)}, {"v": 1, "whys": whys})
        encoded = (json.dumps(document).encode() for document in documents)
        self.live.verdict = LiveVerdict(verdict["verdict"], coverage, *encoded)
        self._bells.ring()

    def state(self) -> dict[str, Any]:
        """Return the state of a healthy cluster."""
        return {
            "v": 1,
            "available": True,
            "why": "A simulated live run goes on.",
            "world": "local",
            "members": list(MEMBERS),
            "instances": {"live-1": 1},
            "instance": "live-1",
            "down": [],
            "paused": [],
            "faults": [],
            "commands": ["propose", "kill", "start"],
        }

    def command(self, data: Mapping[str, Any]) -> str:
        """Record a command without executing it."""
        if "refuse" in data:
            raise Refusal(409, "Not now.")
        self.commands.append(data)
        return f"Noted: {json.dumps(data)}."

    def look(self) -> bool:
        """Report that nothing has changed."""
        return False

    def end(self) -> dict[str, Any]:
        """End the run without writing a run directory."""
        self._stopped.set()
        if self._thread.is_alive():
            self._thread.join()
        return {"run": None, "verdict": "unknown", "sentence": "The simulated run has ended."}

    def _run(self) -> None:
        began = time.monotonic()
        while not self._stopped.wait(_TICK_S) and self._brought < len(self._lines):
            due = int((time.monotonic() - began) * self._rate)
            self.bring(due - self._brought)


class SimulatedRunSource:
    """A source of simulated live runs."""

    def __init__(self, folder: Path, lines: list[bytes], rate: float) -> None:
        self._folder = folder
        self._lines = lines
        self._rate = rate
        self.runs: list[Simulated] = []

    def begin(self, bells: Bells, _choice: object) -> ActiveRun:
        """Start a simulated live run."""
        folder = Path(tempfile.mkdtemp(dir=self._folder))
        self.runs.append(Simulated(folder, self._lines, self._rate, bells))
        return self.runs[-1]


@contextlib.contextmanager
def serving_controller(logs: Path, controller: LiveController) -> Iterator[Page]:
    """Run a daemon's server, whose controller works in its own thread."""
    thread = threading.Thread(target=controller.work, daemon=True)
    thread.start()
    try:
        with serving(logs, DaemonRoutes(controller, {}).answer) as url:
            yield Page(url)
    finally:
        controller.stop()
        thread.join(timeout=60)
        controller.close()


@contextlib.contextmanager
def serving_feed(
    folder: Path, rate: float, count: int, logs: Path | None = None
) -> Iterator[tuple[Page, Simulated]]:
    """Serve a web UI with a live run that grows by simulated events.

    Args:
        folder: the directory in which the events are cached between calls.
        rate: events per second. With 0, only :meth:`Simulated.bring` adds events.
        count: the total number of events.
        logs: a directory of stored runs to offer as well.
    """
    path = write_log(folder / f"simulated-{count}.jsonl", count)
    lines = path.read_bytes().splitlines(keepends=True)
    source = SimulatedRunSource(folder, lines, rate)
    with serving_controller(logs or folder / "logs", LiveController(source.begin)) as page:
        status, answer = page.post("live/begin", {})
        assert status == 200, answer
        yield page, source.runs[0]


@dataclass(frozen=True, slots=True)
class Figures:
    """The server's cost of feeding one client.

    Attributes:
        seconds: how long the client read.
        lines: the number of events that it received.
        batches: the number of messages that carried them.
        server_percent: the server's use of one core, including producing the events.
        lags_ms: each message's delay relative to the fastest message, sorted.
    """

    seconds: float
    lines: int
    batches: int
    server_percent: float
    lags_ms: list[float]

    def at(self, percent: int) -> float:
        """Return a percentile of the lags."""
        return self.lags_ms[min(len(self.lags_ms) - 1, len(self.lags_ms) * percent // 100)]

    def __str__(self) -> str:
        """Format the figures as one line."""
        return (
            f"{self.lines} events in {self.seconds:.1f} s, {self.batches} messages; "
            f"server {self.server_percent:.1f} % of a core; lag behind the fastest message "
            f"{self.at(50):.1f} ms (p50), {self.at(95):.1f} ms (p95), "
            f"{self.lags_ms[-1]:.1f} ms (max)"
        )


def measure(page: Page, server: int, rate: float, count: int) -> Figures:
    """Read a feed from another process as a single client.

    Args:
        page: the client for the server.
        server: the server's process ID.
        rate: events per second.
        count: the total number of events.
    """
    began, spent_s = time.monotonic(), _spent_s(server)
    arrivals: list[tuple[float, int]] = []
    with Listener(page) as listener:
        for message in listener:
            if message.event == "lines":
                arrivals.append((time.monotonic() - began, listener.cursor))
                if listener.cursor >= count:
                    break
    seconds = time.monotonic() - began
    percent = 100 * (_spent_s(server) - spent_s) / seconds
    behind = [moment - cursor / rate for moment, cursor in arrivals]
    lags_ms = sorted(1000 * (lag_s - min(behind)) for lag_s in behind)
    return Figures(seconds, count, len(arrivals), percent, lags_ms)


def _spent_s(process: int) -> float:
    """Return the CPU time that a process has used."""
    stat = Path(f"/proc/{process}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(stat[11]) + int(stat[12])) / os.sysconf("SC_CLK_TCK")


def main() -> None:
    """Serve until Ctrl-C, or measure."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rate", type=float, default=5_000, help="events per second")
    parser.add_argument("--seconds", type=float, default=30, help="duration of the feed")
    parser.add_argument("--measure", action="store_true", help="read the feed and print the cost")
    parser.add_argument("--folder", type=Path, default=Path(tempfile.gettempdir()) / "paxos-feed")
    given = parser.parse_args()
    given.folder.mkdir(parents=True, exist_ok=True)
    count = int(given.rate * given.seconds)
    if given.measure:
        write_log(given.folder / f"simulated-{count}.jsonl", count)
        words = ["--rate", str(given.rate), "--seconds", str(given.seconds)]
        with subprocess.Popen(
            [
                sys.executable,
                "-m",
                "tests.benchmarks.feed_load",
                *words,
                "--folder",
                str(given.folder),
            ],
            stdout=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                assert process.stdout is not None, "its output is piped"
                url, _, token = process.stdout.readline().strip().partition("#token=")
                page = Page(url, token)
                sys.stdout.write(f"{measure(page, process.pid, given.rate, count)}\n")
            finally:
                process.send_signal(signal.SIGINT)
        return
    with (
        serving_feed(given.folder, given.rate, count) as (page, _),
        contextlib.suppress(KeyboardInterrupt),
    ):
        sys.stdout.write(f"{page.opened}\n")
        sys.stdout.flush()
        threading.Event().wait()


if __name__ == "__main__":
    main()
