"""The progress display for slow work: a spinner on a terminal, and lines in a pipe."""

import contextlib
import os
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Final

import click

if TYPE_CHECKING:
    from rich.console import Console

_LINE_INTERVAL_S: Final = 5.0
INTERVAL_VARIABLE: Final = "PAXOS_LAB_PROGRESS_S"
"""Internal. The tests lengthen the interval, so that a slow machine prints the same output."""


@contextlib.contextmanager
def showing_progress(
    text: str, *, console: Console | None = None, spinner_only: bool = False, quiet: bool = False
) -> Iterator[Callable[[str], None]]:
    """Show the progress of slow work, and yield a function that replaces the text.

    A terminal gets a spinner, which is removed afterwards. Otherwise standard error gets the
    latest text every five seconds, so it gets nothing from work that ends sooner.

    Args:
        text: what to show first.
        console: the console that the work prints to, if any. It draws the spinner instead of
            standard error, so that the output appears above the spinner.
        spinner_only: print no lines, because the work prints its own, or a program may parse
            both streams.
        quiet: show no spinner either.
    """
    is_terminal = console.is_terminal if console else sys.stderr.isatty()
    if quiet or (spinner_only and not is_terminal):
        yield lambda _: None
    elif is_terminal:
        from orchestrator.console.console import make_console  # noqa: PLC0415 - slow to import

        with (console or make_console(stderr=True)).status(text) as status:
            yield status.update
    else:
        with _printing_lines(text) as update:
            yield update


@contextlib.contextmanager
def _printing_lines(text: str) -> Iterator[Callable[[str], None]]:
    began = time.monotonic()
    interval_s = float(os.environ.get(INTERVAL_VARIABLE) or _LINE_INTERVAL_S)
    is_over = threading.Event()

    def update(new_text: str) -> None:
        nonlocal text
        text = new_text

    def print_lines() -> None:
        # The work continues if the reader has closed the pipe.
        with contextlib.suppress(OSError):
            while not is_over.wait(interval_s):
                click.echo(f"[{time.monotonic() - began:.0f} s] {text}", err=True)

    printer = threading.Thread(target=print_lines, daemon=True)
    printer.start()
    try:
        yield update
    finally:
        is_over.set()
        printer.join()
