"""The node's log: lines of JSON on standard output, numbered without a gap.

Lines are written ahead of what they announce: a SIGKILL loses none that another
node could know of. There are two ways, and both give the bytes of every other
world (docs/reference/log-format.md):

- :meth:`Log.write` tells of the node's life (starts, links, faults, refusals),
  at once. structlog carries the line; its last processor is the schema's encoder.
- :meth:`Log.gather` takes the lines of steps, dozens for each decision. orjson
  encodes them, and :meth:`Log.flush` writes them all in one go.
"""

import os
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, Final

import orjson
import structlog

from paxos.events import CATALOGUE, SCHEMA_VERSION, Line, encode
from paxos.protocol.ballot import NodeId, node_name

STANDARD_OUTPUT: Final = 1

_FREE_KINDS: Final = frozenset({"object", "fault", "rules"})
"""Fields of these kinds may hold a float, which orjson spells in its own way."""
_OPTIONS: Final = orjson.OPT_APPEND_NEWLINE | orjson.OPT_PASSTHROUGH_DATACLASS


class LogBroken(Exception):
    """A line could not be written: nothing may happen any more, for it would go untold."""


@dataclass(frozen=True, slots=True)
class LineName:
    """How a line is quoted as a cause: ``n1/2/417``."""

    node: str
    incarnation: int
    seq: int

    def __str__(self) -> str:
        return f"{self.node}/{self.incarnation}/{self.seq}"


class Output:
    """Where the encoded lines go: a file descriptor, with nothing held back in memory."""

    def __init__(self, descriptor: int) -> None:
        self._descriptor = descriptor

    def write(self, data: bytes) -> None:
        """Write whole lines.

        Raises:
            LogBroken: the reader of the log is gone, or its disk is full.
        """
        rest = memoryview(data)
        try:
            # One write takes them all unless a pipe is nearly full.
            while rest:
                rest = rest[os.write(self._descriptor, rest) :]
        except OSError as error:
            raise LogBroken(f"cannot write the log: {error.strerror}") from error


class _Lines(structlog.BoundLoggerBase):
    def line(self, fields: Mapping[str, Any]) -> None:
        rest = dict(fields)
        self._proxy_to_logger("write", rest.pop("event"), **rest)


class Log:
    """The lines of one incarnation.

    Args:
        output: takes the bytes of each line.
        now_ns: wall time; for people, no rule uses it.
    """

    def __init__(
        self,
        node_id: NodeId,
        incarnation: int,
        output: Output,
        now_ns: Callable[[], int] = time.time_ns,
    ) -> None:
        self.node = node_name(node_id)
        self.incarnation = incarnation
        self.seq = 0
        self._now_ns = now_ns
        self._ended = False
        self._lines = _Lines(output, [self._head, _encoded], {})
        self._output = output
        self._gathered: list[bytes] = []

    def write(self, line: Line) -> LineName:
        """Write a line that lacks its header, behind those gathered; return its name.

        Raises:
            LogBroken: it could not be written. The process must end.
        """
        # Whatever happens behind node_stopped or failpoint_hit does not happen.
        assert not self._ended, f"a line behind the last one: {line}"
        self.flush()
        self._lines.line(line)
        return self.last

    @property
    def last(self) -> LineName:
        """The name of the last line, written or gathered."""
        return LineName(self.node, self.incarnation, self.seq)

    def gather(self, line: Line) -> None:
        """Number a line and keep it for the next write.

        You must call :meth:`flush` before the disk, a peer or a client can
        learn of what the line tells, or of its name.
        """
        assert not self._ended, f"a line behind the last one: {line}"
        form = _form(line["event"], *line)
        whole = self._head(None, "", form | line)
        try:
            data = orjson.dumps(whole, option=_OPTIONS) if form else encode(whole)
        except orjson.JSONEncodeError:
            # The reference writes it (an integer beyond 64 bits), or says what is wrong.
            data = encode(whole)
        self._gathered.append(data)

    def flush(self) -> None:
        """Write the lines that are gathered, if any.

        Raises:
            LogBroken: they could not be written. The process must end.
        """
        if self._gathered:
            data = b"".join(self._gathered)
            self._gathered.clear()
            self._output.write(data)

    def write_last(self, line: Line) -> None:
        """Write the line that ends the incarnation; a second one is dropped."""
        if not self._ended:
            self.write(line)
            self._ended = True

    def _head(self, _logger: Any, _method: str, fields: Any) -> Any:
        self.seq += 1
        fields["v"] = SCHEMA_VERSION
        fields["node"] = self.node
        fields["incarnation"] = self.incarnation
        fields["seq"] = self.seq
        fields["at_ns"] = self._now_ns()
        return fields


@lru_cache(maxsize=1024)
def _form(event: str, *names: str) -> Line:
    """A blank line with a header and these fields, in their order; empty if not for orjson."""
    blank = dict.fromkeys((*CATALOGUE["header"], *names)) | {"event": event}
    form: Line = orjson.loads(encode(blank))
    kinds = {kind.removesuffix("?") for kind in CATALOGUE["events"][event]["fields"].values()}
    return {} if kinds & _FREE_KINDS else form


def _encoded(_logger: Any, _method: str, fields: Any) -> bytes:
    return encode(dict(fields))
