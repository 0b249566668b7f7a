"""The simulated surroundings of a student's code: its clock, its randomness and its output.

What cannot be simulated, such as a file or a thread, is refused.
"""

import contextlib
import datetime as dt
import io
import os
import random
import signal
import sys
import time
from collections.abc import Buffer, Callable, Iterator
from types import FrameType
from typing import Any, Final, Self, override
from unittest import mock

from orchestrator.trial.store.plumbing import SimulatedIO

CALL_LIMIT_S: Final = 2
"""The CPU time after which a method counts as endless. A normal one takes microseconds."""

_EPOCH_S: Final = 1_700_000_000
_CLOCKS: Final = ("time", "monotonic", "perf_counter")
_REFUSED: Final = {
    "_thread.start_joinable_thread": "starts a thread",
    "_thread.start_new_thread": "starts a thread",
    "os.mkdir": "creates a folder",
    "socket.__new__": "opens a socket",
    "sqlite3.connect": "opens a database",
    "subprocess.Popen": "starts a program",
}
"""The audit events that the simulation refuses."""


class NotSimulated(BaseException):
    """The code does something that needs real processes. The text follows "the store"."""


class EndlessCall(BaseException):
    """A method has used ``CALL_LIMIT_S`` without returning."""


class Surroundings:
    """The replacements for everything that would make two runs differ.

    Attributes:
        running: the plumbing of the node whose code runs now.
        call_count: how many calls of the student's code have begun.
        reads_clock: whether the student's own code has asked for the time.
    """

    def __init__(self, own_folder: str) -> None:
        self.running: SimulatedIO | None = None
        self.call_count = 0
        self.reads_clock = False
        self._own_folder = own_folder
        self._counts_at_ticks = [-1] * CALL_LIMIT_S

    @contextlib.contextmanager
    def simulated(self) -> Iterator[None]:
        """Replace the clocks and the sources of randomness."""
        seed, now_s = random.Random.seed, self._now_s

        class SimulatedDatetime(dt.datetime):
            @classmethod
            @override
            def now(cls, tz: dt.tzinfo | None = None) -> Self:
                return cls.fromtimestamp(now_s(), tz)

        def seed_from_run(rng: random.Random, a: Any = None, version: int = 2) -> None:
            seed(rng, random.getrandbits(64) if a is None else a, version)

        clocks: dict[str, Any] = dict.fromkeys(_CLOCKS, now_s)
        clocks |= {f"{name}_ns": lambda: round(now_s() * 1e9) for name in _CLOCKS}
        with (
            mock.patch.multiple(time, sleep=self._sleep, **clocks),
            mock.patch.object(dt, "datetime", SimulatedDatetime),
            mock.patch.object(random.Random, "seed", seed_from_run),
            mock.patch.object(random, "_urandom", random.randbytes),
            mock.patch.object(os, "urandom", random.randbytes),
        ):
            yield

    @contextlib.contextmanager
    def guarded(self) -> Iterator[None]:
        """Capture the output, end an endless method, and refuse what cannot be simulated."""
        stream = io.TextIOWrapper(_Printer(self._print), "utf-8", "replace", write_through=True)
        # An audit hook cannot be removed. This one does nothing unless a node runs.
        sys.addaudithook(self._audit)
        handler = signal.signal(signal.SIGVTALRM, self._tick)
        signal.setitimer(signal.ITIMER_VIRTUAL, 1, 1)
        try:
            with mock.patch.multiple(sys, stdout=stream, stderr=stream, breakpointhook=_ignore):
                yield
        finally:
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            signal.signal(signal.SIGVTALRM, handler)

    def _now_s(self) -> float:
        self.reads_clock |= sys._getframe(1).f_code.co_filename.startswith(self._own_folder)
        return _EPOCH_S + (self.running.clock_s if self.running else 0)

    def _sleep(self, seconds: float) -> None:
        if self.running:
            self.running.advance_clock(seconds)

    def _print(self, data: bytes) -> None:
        if self.running:
            self.running.record_print(data)

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if self.running and event == "open" and arguments[2] & (os.O_WRONLY | os.O_RDWR):
            raise NotSimulated("writes a file of its own")
        if self.running and event in _REFUSED:
            raise NotSimulated(_REFUSED[event])

    def _tick(self, _signal: int, _frame: FrameType | None) -> None:
        self._counts_at_ticks.append(self.call_count)
        if self._counts_at_ticks.pop(0) == self.call_count and self.running:
            raise EndlessCall


class _Printer(io.BytesIO):
    def __init__(self, show: Callable[[bytes], None]) -> None:
        self._show = show

    @override
    def write(self, data: Buffer, /) -> int:
        self._show(bytes(data))
        return len(bytes(data))


def _ignore(*_: object, **__: object) -> None:
    """Skip a ``breakpoint()`` during the search. It takes effect under ``--pdb``."""
