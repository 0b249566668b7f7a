"""The text that one call of the user's code prints."""

import io
import sys
from typing import Final, Self

_LIMIT_CHARS: Final = 2_000


class CallOutput(io.TextIOBase):
    """A context manager that records the start of standard output and standard error.

    Attributes:
        text: the output of the latest ``with`` block.
        is_muted: whether to record the output without passing it on.
    """

    text = ""
    is_muted = False

    def __enter__(self) -> Self:
        self.text = ""
        self._streams = sys.stdout, sys.stderr
        sys.stdout = self
        sys.stderr = self
        return self

    def __exit__(self, *_: object) -> None:
        sys.stdout, sys.stderr = self._streams

    def write(self, text: str) -> int:
        """Record the text, up to the limit."""
        kept = text[: _LIMIT_CHARS - len(self.text)]
        self.text += kept
        if kept and not self.is_muted:
            self._streams[0].write(kept)
            # The process is ended without a flush if the call blocks.
            self._streams[0].flush()
        return len(text)
