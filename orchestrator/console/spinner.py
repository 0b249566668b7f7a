"""What takes a while says so, to whoever sits there and waits."""

import contextlib
import sys
from collections.abc import Iterator


@contextlib.contextmanager
def waiting(what: str) -> Iterator[None]:
    """Show on a terminal what is done, and that it goes on; nothing of it stays.

    It goes where errors go, so that a program that reads the output gets nothing of it.
    """
    if not sys.stderr.isatty():
        yield
        return
    from orchestrator.console.narrator import make_console  # noqa: PLC0415 - slow to load, for a pipe

    with make_console(stderr=True).status(what):
        yield
