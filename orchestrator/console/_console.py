"""The console that commands print to."""

import contextlib
from collections.abc import Iterator
from typing import IO

from rich.console import Console, ConsoleOptions, RenderableType
from rich.segment import Segment
from rich.text import Text

from orchestrator.utils._terminal import CleanStream, replaced
from orchestrator.utils.wrapping import MOST_WIDTH, NO_READER, WIDTH


class _Console(Console):
    """A console that replaces control characters in the text, and handles a closed pipe."""

    @property
    def file(self) -> IO[str]:
        # Bypass the control-character filter on standard output, which would escape colour codes.
        stream = super().file
        return stream.unfiltered if isinstance(stream, CleanStream) else stream

    @file.setter
    def file(self, new_file: IO[str]) -> None:
        self._file = new_file

    def render(
        self, renderable: RenderableType, options: ConsoleOptions | None = None
    ) -> Iterator[Segment]:
        if isinstance(renderable, Text):
            # Replace control characters before wrapping, because their replacements are wider.
            renderable = renderable.copy()
            renderable.plain = replaced(renderable.plain)
        for part in super().render(renderable, options):
            yield part if part.control else Segment(replaced(part.text), part.style)

    def on_broken_pipe(self) -> None:
        # Rich would exit with code 1, which Paxos Lab uses to report a violation.
        with contextlib.suppress(SystemExit):
            super().on_broken_pipe()
        raise SystemExit(NO_READER)


def make_console(*, stderr: bool = False, quiet: bool = False) -> Console:
    """Return a console as wide as the terminal, up to a limit, with colour only where wanted."""
    console = _Console(stderr=stderr, highlight=False, soft_wrap=False, quiet=quiet)
    console.width = min(MOST_WIDTH, console.width) if console.is_terminal else WIDTH
    return console
