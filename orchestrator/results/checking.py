"""When the lab has a run judged, and in which process: while it goes on, and at its end.

Rules, replay and index of a long run do not need each other, so each takes a
processor where there are several. ``paxos.judging`` judges; ``worker`` is the process.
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
from orchestrator.utils import interpreter
from paxos.checker import Verdict
from paxos.checker.reader import load
from paxos.checker.why import ALSO
from paxos.judging import by_the_rules, conformance_of

_LEAST_PAUSE_S: Final = 0.4


def judge_and_explain(folder: Path, *, is_long: bool) -> tuple[Verdict, dict[str, Any]]:
    """Judge a run's folder, and say why: its lines are read once for both.

    Args:
        is_long: the replay is worth a process of its own.

    Returns:
        What :func:`judge_path` and ``explain_path`` return for it.

    Raises:
        LogFormatError: it is no log; the text says which file and line.
    """
    with begun(worker.CONFORMANCE, folder) if is_long else contextlib.nullcontext() as replay:
        verdict, whys = by_the_rules(load(folder, also=ALSO))
        found = None if replay is None else replay.result()
    return verdict.with_conformance(found or conformance_of(folder)), whys


class Work:
    """One piece of work that goes on.

    Args:
        what: ``worker.CONFORMANCE`` or ``worker.COLUMNS``.
        folder: the run's; its lines and its table are written.
    """

    def __init__(self, what: str, folder: Path) -> None:
        self._process = _begin(what, folder, stderr=subprocess.DEVNULL)

    def result(self) -> Mapping[str, Any] | None:
        """Wait for what it found; ``None`` if it failed: then somebody else must do it."""
        told, _ = self._process.communicate()
        return dict(json.loads(told)) if self._process.returncode == 0 else None

    def stop(self) -> None:
        """Break it off, unless it is done."""
        self._process.kill()
        with self._process:
            pass


@contextlib.contextmanager
def begun(what: str, folder: Path) -> Iterator[Work]:
    """Let a piece of work go on; when the context is left it is over, done or not."""
    work = Work(what, folder)
    try:
        yield work
    finally:
        work.stop()


class Judge:
    """Judges a run that goes on, and not more often than it can afford.

    After each judgement it rests as long as that took. So of one processor at most
    half is spent, however long the run is, and what is said is at most two
    judgements old; it says itself of how many lines it speaks.

    Args:
        feed: the file of the run's lines; read once it is asked for a judgement.
        size: gives how many bytes of it hold whole lines.
        table: gives the runner's table, with where the run begins as its pieces.
        publish: takes ``verdict`` and ``why`` with their content, as JSON.
    """

    def __init__(
        self,
        feed: Path,
        size: Callable[[], int],
        table: Callable[[], dict[str, Any]],
        publish: Callable[[dict[str, bytes]], None],
    ) -> None:
        self._size = size
        self._table = table
        self._publish = publish
        self._new = threading.Event()
        self._closed = threading.Event()
        self._process = _begin(worker.FOLLOW, feed)
        self._thread = threading.Thread(target=self._run, name="judge", daemon=True)
        self._thread.start()

    def notice(self) -> None:
        """There are more lines."""
        self._new.set()

    def close(self) -> None:
        """Judge no more; what is begun is broken off."""
        self._closed.set()
        self._new.set()
        self._process.kill()
        self._process.wait()
        # Its pipes belong to the thread until it has seen their end.
        self._thread.join()
        for pipe in (self._process.stdin, self._process.stdout):
            assert pipe is not None, "both are pipes"
            with contextlib.suppress(OSError):
                pipe.close()

    def _run(self) -> None:
        pause_s = _LEAST_PAUSE_S
        while not self._closed.wait(pause_s):
            self._new.wait()
            self._new.clear()
            began = time.monotonic()
            try:
                has_more = self._judge()
            except (OSError, ValueError) as error:
                if not self._closed.is_set():
                    print(
                        f"Live checking stopped; the run is checked when it ends: {error}",
                        file=sys.stderr,
                    )
                return
            except Exception:  # The root of a thread: the run goes on without.
                traceback.print_exc(file=sys.stderr)
                return
            pause_s = max(_LEAST_PAUSE_S, time.monotonic() - began)
            if has_more:
                self._new.set()

    def _judge(self) -> bool:
        """Have judged what fits together; whether there is more, which does not yet."""
        requests, answers = self._process.stdin, self._process.stdout
        assert requests is not None, "the worker's stdin is a pipe"
        assert answers is not None, "the worker's stdout is a pipe"
        asked = {"size": self._size(), "now_ns": time.monotonic_ns(), "table": self._table()}
        requests.write(json.dumps(asked).encode() + b"\n")
        requests.flush()
        head = answers.readline()
        if not head:
            raise ValueError(f"the checker process exited with code {self._process.wait()}")
        told = json.loads(head)
        found = {name: answers.read(told[name]) for name in ("verdict", "why") if told[name]}
        if any(len(content) < told[name] for name, content in found.items()):
            raise ValueError("the checker process exited in the middle of a reply")
        if found and not self._closed.is_set():
            self._publish(found)
        return bool(told["has_more"])


def _begin(what: str, path: Path, stderr: int | None = None) -> "subprocess.Popen[bytes]":
    return subprocess.Popen(
        interpreter.command(worker.__name__, what, str(path)),
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=stderr,
        env=interpreter.surroundings(),
        # Ctrl-C is for the lab, which ends it.
        start_new_session=True,
    )
