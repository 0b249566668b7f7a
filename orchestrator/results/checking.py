"""Scheduling of checks, during a live run and at the end of a run.

A long run needs two jobs: checking the safety rules, and replaying the log through the protocol
core. The jobs are independent, so they run in parallel processes.
``paxos.check`` does the checking, and ``worker`` is the subprocess.
"""

import contextlib
import json
import subprocess
import sys
import threading
import time
import traceback
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import Any, Final

from orchestrator.results import worker
from orchestrator.results.feed import Feed
from orchestrator.results.streaming.live_verdict import Coverage, LiveVerdict
from orchestrator.utils import interpreter
from paxos.check import check_and_explain_path, conformance_of, not_applicable
from paxos.checker import Verdict
from paxos.protocols import ProtocolName

_MIN_PAUSE_S: Final = 0.4


def check_and_explain(folder: Path, *, is_long: bool) -> tuple[Verdict, dict[str, Any]]:
    """Check and explain a run directory, reading its events once for both.

    Args:
        is_long: run the conformance replay in a separate process.

    Returns:
        The same results as :func:`check_and_replay_path` and ``explain_path``.

    Raises:
        LogFormatError: the directory holds no valid log. The message names the file and line.
    """
    with replaying(folder) if is_long else contextlib.nullcontext() as replay:
        verdict, explanations = check_and_explain_path(folder)
        if verdict.protocol == ProtocolName.MULTI:
            return verdict.with_conformance(not_applicable()), explanations
        conformance = None if replay is None else replay.result()
    return verdict.with_conformance(conformance or conformance_of(folder)), explanations


class Replay:
    """A conformance replay that runs in a worker process.

    Args:
        folder: the run directory. Its logs and ``run.json`` must already be written.
    """

    def __init__(self, folder: Path) -> None:
        self._process = _start_worker(worker.CONFORMANCE, folder, stderr=subprocess.DEVNULL)

    def result(self) -> Mapping[str, Any] | None:
        """Wait for the result. On failure, return ``None``; the caller must then do the job."""
        reply, _ = self._process.communicate()
        return dict(json.loads(reply)) if self._process.returncode == 0 else None

    def stop(self) -> None:
        """Kill the job, unless it has finished."""
        self._process.kill()
        with self._process:
            pass


@contextlib.contextmanager
def replaying(folder: Path) -> Iterator[Replay]:
    """Start a replay, and stop it when the context exits, finished or not."""
    replay = Replay(folder)
    try:
        yield replay
    finally:
        replay.stop()


class LiveChecker:
    """A background checker for the viewers of a live run, with a limit on its CPU use.

    It checks the log in pieces, so its verdict cannot replace the check of the saved run. While the
    run has no viewer, it therefore checks nothing. It catches up when a viewer connects.

    After each check it pauses for as long as the check took. It therefore uses at most half a
    processor however long the run is, and its verdict is at most two checks old. Each verdict
    states how many events it covers.

    Args:
        path: the file of the run's events. It is first read at the first check.
        feed: the writer of that file.
        table: returns the content of ``run.json``, whose ``pieces`` say where each node's log
            begins.
        publish: receives each new verdict.
        has_viewers: returns whether any client would receive the results.
    """

    def __init__(
        self,
        path: Path,
        feed: Feed,
        table: Callable[[], dict[str, Any]],
        publish: Callable[[LiveVerdict], None],
        has_viewers: Callable[[], bool],
    ) -> None:
        self._feed = feed
        self._table = table
        self._publish = publish
        self._has_viewers = has_viewers
        self._new = threading.Event()
        self._closed = threading.Event()
        self._process = _start_worker(worker.FOLLOW, path)
        self._thread = threading.Thread(target=self._run, name="live-checker", daemon=True)
        self._thread.start()

    def notice(self) -> None:
        """Signal that there are new events."""
        self._new.set()

    def close(self) -> None:
        """Stop checking, and abort a check that is in progress."""
        self._closed.set()
        self._new.set()
        self._process.kill()
        self._process.wait()
        # The thread uses the pipes until it reads end-of-file, so wait before closing them.
        self._thread.join()
        for pipe in (self._process.stdin, self._process.stdout):
            assert pipe is not None, "the worker's stdin and stdout must be pipes"
            with contextlib.suppress(OSError):
                pipe.close()

    def _run(self) -> None:
        pause_s = _MIN_PAUSE_S
        while not self._closed.wait(pause_s):
            self._new.wait()
            self._new.clear()
            began = time.monotonic()
            try:
                has_more = self._check()
            except (OSError, ValueError) as error:
                if not self._closed.is_set():
                    print(
                        f"Live checking stopped; the run is checked when it ends: {error}",
                        file=sys.stderr,
                    )
                return
            except Exception:  # Top of a thread: the run continues without live checks.
                traceback.print_exc(file=sys.stderr)
                return
            pause_s = max(_MIN_PAUSE_S, time.monotonic() - began)
            if has_more:
                self._new.set()

    def _check(self) -> bool:
        """Check the consistent part of the log; return whether unchecked events remain."""
        requests = self._process.stdin
        answers = self._process.stdout
        assert requests is not None, "the worker's stdin must be a pipe"
        assert answers is not None, "the worker's stdout must be a pipe"
        request = {
            "size": self._feed.size,
            # The feed may grow meanwhile. In this order, the count includes all that is read.
            "count": self._feed.count,
            "now_ns": time.monotonic_ns(),
            "table": self._table(),
            "has_viewers": self._has_viewers(),
        }
        requests.write(json.dumps(request).encode() + b"\n")
        requests.flush()
        head = answers.readline()
        if not head:
            raise ValueError(f"the checker process exited with code {self._process.wait()}")
        reply = json.loads(head)
        documents = {name: answers.read(reply[name]) for name in ("verdict", "why") if reply[name]}
        if any(len(content) < reply[name] for name, content in documents.items()):
            raise ValueError("the checker process exited in the middle of a reply")
        if documents and not self._closed.is_set():
            coverage = Coverage(**reply["coverage"])
            self._publish(
                LiveVerdict(reply["result"], coverage, documents["verdict"], documents["why"])
            )
        return bool(reply["has_more"])


def _start_worker(job: str, path: Path, stderr: int | None = None) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        interpreter.command(worker.__name__, job, str(path)),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=stderr,
        env=interpreter.surroundings(),
        # Ctrl-C goes to the orchestrator, which then stops the worker.
        start_new_session=True,
    )
