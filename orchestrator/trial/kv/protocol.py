"""The framing of Maelstrom's protocol: one JSON message per line on stdin and stdout."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Final

from orchestrator.trial.report import printable

LINE_LIMIT_BYTES: Final = 4 << 20
_QUOTE_LIMIT_COUNT: Final = 200
_SPACE: Final = re.compile(r"\s*")
_DECODER: Final = json.JSONDecoder()


class ProtocolError(Exception):
    """Output that the protocol does not allow. The text follows the node's name in a sentence."""


@dataclass(frozen=True, slots=True)
class Message:
    """A message with the ``text`` that a node printed, and the ``line`` to deliver."""

    dest: object
    body: dict[str, Any]
    text: str
    line: bytes


def encode(message: dict[str, Any], number: int) -> bytes:
    """Return a message as Maelstrom writes it: without spaces, and with an ``id``."""
    return json.dumps({**message, "id": number}, separators=(",", ":")).encode() + b"\n"


def quoted(text: str) -> str:
    """Return the start of a program's text, made safe for a terminal."""
    return printable(text[:_QUOTE_LIMIT_COUNT]) + ("..." if len(text) > _QUOTE_LIMIT_COUNT else "")


class Reader:
    """A parser for one node's stdout.

    Attributes:
        blank_count: the number of lines without a message.
    """

    def __init__(self, numbers: Iterator[int]) -> None:
        self.blank_count = 0
        self.unfinished = bytearray()
        self._numbers = numbers

    def feed(self, data: bytes) -> Iterator[Message]:
        """Yield the messages in the lines that ``data`` completes.

        Raises:
            ProtocolError: a line is too long, or is not a message.
        """
        *ends, rest = data.split(b"\n")
        for end in ends:
            text = (self.unfinished + end).decode(errors="replace").strip()
            self.unfinished.clear()
            self.blank_count += not text
            yield from self._parse(text)
        self.unfinished += rest
        if len(self.unfinished) > LINE_LIMIT_BYTES:
            raise ProtocolError(
                f"printed more than {LINE_LIMIT_BYTES >> 20} MiB without a line break. "
                "Print one JSON message per line."
            )

    def _parse(self, text: str) -> Iterator[Message]:
        # Threads that print at the same time can put two messages on one line.
        start = 0
        while start < len(text):
            try:
                message, end = _DECODER.raw_decode(text, start)
                line = encode(message, next(self._numbers)) if _is_message(message) else None
            except ValueError, RecursionError:
                raise ProtocolError(
                    f"printed a line that is not JSON: `{quoted(text[start:])}`. "
                    "Print only messages to stdout, and logs to stderr."
                ) from None
            if line is None:
                raise ProtocolError(
                    f"printed JSON that is not a message: `{quoted(text[start:])}`. "
                    'A message is an object with "src", "dest" and an object as its "body".'
                )
            yield Message(message["dest"], message["body"], text[start:end], line)
            space = _SPACE.match(text, end)
            start = space.end() if space else end


def _is_message(decoded: object) -> bool:
    return isinstance(decoded, dict) and "dest" in decoded and isinstance(decoded.get("body"), dict)
