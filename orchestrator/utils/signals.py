"""Signal handling that lets the orchestrator undo its faults before it exits."""

import contextlib
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextvars import ContextVar
from types import FrameType
from typing import Any, Final

_TERMINATION_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_RESEND_DELAY_S: Final = 0.1

UNDONE: Final = "every fault was undone"
"""The message of a ``KeyboardInterrupt`` that arrived while faults were active."""

Handler = Callable[[int, FrameType | None], Any]

_is_undisturbed: ContextVar[bool] = ContextVar("is_undisturbed", default=False)
"""Whether this thread is inside an :func:`undisturbed` block."""


def _interrupt(_number: int, _frame: FrameType | None) -> None:
    raise KeyboardInterrupt


@contextlib.contextmanager
def _handling(handler: Handler, forget: Callable[[], None] = lambda: None) -> Iterator[None]:
    """Install a handler for SIGINT, SIGTERM and SIGHUP during the block.

    Python ignores exceptions raised in a finalizer. If a ``KeyboardInterrupt`` is lost that way,
    this function calls ``forget``, so that the lost signal is not counted, and sends SIGINT again.
    """
    # Only the main thread may set handlers, and only it receives signals.
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    previous_hook = sys.unraisablehook

    def dropped(unraisable: sys.UnraisableHookArgs) -> None:
        if unraisable.exc_type is not KeyboardInterrupt:
            previous_hook(unraisable)
            return
        forget()
        resend_timer = threading.Timer(
            _RESEND_DELAY_S, signal.pthread_kill, (threading.get_ident(), signal.SIGINT)
        )
        resend_timer.daemon = True
        resend_timer.start()

    sys.unraisablehook = dropped
    before = {number: signal.signal(number, handler) for number in _TERMINATION_SIGNALS}
    try:
        yield
    finally:
        sys.unraisablehook = previous_hook
        for number, earlier in before.items():
            signal.signal(number, earlier)


@contextlib.contextmanager
def interruptible() -> Iterator[None]:
    """Treat SIGTERM and SIGHUP like Ctrl-C during the block."""
    with _handling(_interrupt), _marked(undisturbed=False):
        yield


@contextlib.contextmanager
def interruptible_once() -> Iterator[None]:
    """Let the first signal interrupt the block, and ignore any that follow.

    Use it inside :func:`undisturbed`, so that no later signal can interrupt the clean-up between
    the end of this block and the end of the outer one.
    """
    received: list[int] = []

    def handle(number: int, frame: FrameType | None) -> None:
        received.append(number)
        if len(received) == 1:
            _interrupt(number, frame)

    with _handling(handle, received.clear), _marked(undisturbed=False):
        yield


@contextlib.contextmanager
def undisturbed() -> Iterator[None]:
    """Defer interrupts until the block has finished, then raise ``KeyboardInterrupt``.

    This keeps a second Ctrl-C from leaving half of the faults active. If blocks are nested, the
    outermost one raises.
    """
    if _is_undisturbed.get():
        yield
        return
    received: list[int] = []
    with _handling(lambda number, _frame: received.append(number)), _marked(undisturbed=True):
        yield
    if received:
        raise KeyboardInterrupt


@contextlib.contextmanager
def at_interrupt(stop: Callable[[], None]) -> Iterator[None]:
    """Call ``stop`` on the first signal, and raise ``KeyboardInterrupt`` on the second."""
    received: list[int] = []

    def handle(number: int, frame: FrameType | None) -> None:
        received.append(number)
        if len(received) > 1:
            _interrupt(number, frame)
        stop()

    with _handling(handle), _marked(undisturbed=False):
        yield


class Brake:
    """Two-stage interrupt of a run: the first signal stops its steps, the second aborts it.

    No matter when the first signal arrives, the events so far are still saved.

    Attributes:
        is_on: whether a signal has arrived.
    """

    def __init__(self) -> None:
        self.is_on = False
        self._is_stepping = False

    def handle(self, _number: int, _frame: FrameType | None) -> None:
        """Handle a signal."""
        is_second, self.is_on = self.is_on, True
        if is_second or self._is_stepping:
            raise KeyboardInterrupt

    def release(self) -> None:
        """Forget the signals so far."""
        self.is_on = False

    @contextlib.contextmanager
    def steps(self) -> Iterator[None]:
        """Let the first signal interrupt the block. If a signal has already arrived, raise now."""
        self._is_stepping = True
        try:
            if self.is_on:
                raise KeyboardInterrupt
            yield
        finally:
            self._is_stepping = False


@contextlib.contextmanager
def braked() -> Iterator[Brake]:
    """Install a :class:`Brake` while a scenario is run and saved."""
    brake = Brake()
    with _handling(brake.handle, brake.release), _marked(undisturbed=False):
        yield brake


@contextlib.contextmanager
def _marked(*, undisturbed: bool) -> Iterator[None]:
    token = _is_undisturbed.set(undisturbed)
    try:
        yield
    finally:
        _is_undisturbed.reset(token)
