"""One end of a TCP connection between two nodes, with or without TLS."""

import asyncio
import os
import socket
import ssl
from collections.abc import Callable
from typing import Final, cast

LENGTH_BYTES: Final = 4
"""The size of the length that precedes each message."""


class Connection(asyncio.Protocol):
    """A transport, and the data that arrives on it.

    Attributes:
        reader: has the data until ``on_data`` is set.
        on_data: called with the data instead. That has less latency than a reader, which needs a task.
        on_lost: called when the connection has ended.
        heard_s: the loop's time when data last arrived.
    """

    transport: asyncio.WriteTransport

    def __init__(self, on_made: Callable[[Connection], None] | None = None) -> None:
        self.reader = asyncio.StreamReader()
        self.on_data: Callable[[bytes], None] | None = None
        self.on_lost: Callable[[], None] | None = None
        self.heard_s = 0.0
        self._on_made = on_made

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)
        if self._on_made:
            self._on_made(self)

    def data_received(self, data: bytes) -> None:
        self.on_heard()
        (self.on_data or self.reader.feed_data)(data)

    def on_heard(self) -> None:
        """Note that the other end is alive."""
        self.heard_s = asyncio.get_running_loop().time()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        (self.on_lost or self.reader.feed_eof)()

    def write(self, data: bytes) -> None:
        """Send data, unless the connection is closed. Under uvloop, that would raise an error."""
        if not self.transport.is_closing():
            self.transport.write(data)

    async def start_tls(self, context: ssl.SSLContext) -> None:
        """Continue with TLS, or raise ``OSError``."""
        # Data that has arrived so far is not authenticated, so it must never be read.
        self.reader = asyncio.StreamReader()
        transport = None
        if not self.transport.is_closing():
            is_server = context.protocol == ssl.PROTOCOL_TLS_SERVER
            loop = asyncio.get_running_loop()
            transport = await loop.start_tls(self.transport, self, context, server_side=is_server)
        if transport is None:
            raise ConnectionError("the connection was closed")
        self.transport = transport


def reason_of(error: OSError | EOFError) -> str:
    """Return why a connection or a listener has failed, in a few words."""
    if isinstance(error, ssl.SSLCertVerificationError):
        return f"certificate verify failed: {error.verify_message}"
    if isinstance(error, ssl.SSLError):
        return str(error.reason or error).lower().replace("_", " ")
    if isinstance(error, EOFError) or (isinstance(error, ConnectionError) and not error.args):
        return "the connection was closed"
    # The text of an error from asyncio often repeats the address, and leaves out the cause.
    if error.errno and not isinstance(error, socket.gaierror):
        return os.strerror(error.errno)
    return error.strerror or str(error) or "no answer"
