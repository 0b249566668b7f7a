"""The TCP connections of a :class:`Node`. Like any network, they may lose messages.

Each node sends on a connection of its own to each peer. It starts with a greeting that names the
cluster and both nodes, and continues with messages, each after its length in four bytes. The
greeting keeps out other programs and clusters, but is no secret: peers are not authenticated.
"""

import asyncio
import hashlib
import ipaddress
import logging
import socket
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Final

_log: Final = logging.getLogger("paxos.multi")

_LENGTH_BYTES: Final = 4
_GREETING_BYTES: Final = 32
_UNGREETED_LIMIT_COUNT: Final = 32
_WARNING_LIMIT_COUNT: Final = 100
_CONNECT_LIMIT_S: Final = 2.0
_RECONNECT_S: Final = 0.1
_UNACKNOWLEDGED_LIMIT_MS: Final = 10_000

Address = tuple[str, int]


def parse_addresses(texts: Sequence[str]) -> list[Address]:
    """Parse one ``host:port`` for each node, or raise ``ValueError``."""
    if isinstance(texts, str):
        raise ValueError('addresses must be a list with one "host:port" for each node')  # noqa: TRY004
    addresses = []
    for text in texts:
        host, _, port = str(text).strip().rpartition(":")
        host = host.removeprefix("[").removesuffix("]")
        if not (host and "/" not in host and port.isdecimal() and 0 < int(port) < 1 << 16):
            raise ValueError(f'{text!r:.80} is not an address such as "127.0.0.1:9001"')
        is_wildcard = False
        with suppress(ValueError):
            is_wildcard = ipaddress.ip_address(host).is_unspecified
        if is_wildcard or (host, int(port)) in addresses:
            raise ValueError(f"{text} does not name one node: give each node its own address")
        addresses.append((host, int(port)))
    return addresses


class Network:
    """One node's listener and connections.

    Args:
        receive: called with each message. It raises ``ValueError`` for one that it rejects.
    """

    def __init__(
        self,
        node: int,
        addresses: Sequence[Address],
        cluster: str,
        receive: Callable[[bytes], None],
    ) -> None:
        self._node, self._cluster = node, cluster
        self._addresses = dict(enumerate(addresses, start=1))
        self._limit_bytes, self._receive = 0, receive
        self._peers = {self._greeting(one, node): one for one in self._addresses if one != node}
        self._server: asyncio.Server | None = None
        self._dialers: list[asyncio.Task[None]] = []
        self._outgoing: dict[int, asyncio.WriteTransport] = {}
        # Each connection's peer, or None until it has sent its greeting.
        self._incoming: dict[asyncio.BaseTransport, int | None] = {}
        self._warnings: set[str] = set()

    async def bind(self) -> None:
        """Take this node's address, or raise ``OSError``."""
        self._server = await asyncio.get_running_loop().create_server(
            lambda: _Incoming(self), *self._addresses[self._node], start_serving=False
        )

    async def start(self, limit_bytes: int) -> None:
        """Accept connections, and keep connecting to the peers.

        Args:
            limit_bytes: the size of the largest message, and of the queue for each peer.
        """
        assert self._server is not None, "bind comes first"
        self._limit_bytes, loop = limit_bytes, asyncio.get_running_loop()
        await self._server.start_serving()
        self._dialers = [loop.create_task(self._dial(peer)) for peer in self._peers.values()]

    def close(self) -> None:
        """Release the port, and end all connections."""
        if self._server is not None:
            self._server.close()
        for dialer in self._dialers:
            dialer.cancel()
        for transport in [*self._incoming]:
            transport.close()
        self._peers.clear()

    def missing_peers(self) -> list[str]:
        """Return the name and address of each peer to which there is no connection."""
        return [
            f"n{peer} at {host}:{port}"
            for peer, (host, port) in self._addresses.items()
            if peer != self._node and peer not in self._outgoing
        ]

    def send(self, peer: int, messages: Sequence[bytes]) -> None:
        """Send messages, or drop them if the peer is not connected or its queue is full."""
        transport = self._outgoing.get(peer)
        if transport is None or transport.is_closing():
            return
        if transport.get_write_buffer_size() < self._limit_bytes:
            transport.write(b"".join([len(one).to_bytes(_LENGTH_BYTES) + one for one in messages]))

    def _greeting(self, sender: int, to: int) -> bytes:
        text = f"paxos.multi {self._cluster!a} {len(self._addresses)} {sender} {to}"
        return hashlib.sha256(text.encode()).digest()

    async def _dial(self, peer: int) -> None:
        while True:
            with suppress(OSError):
                async with asyncio.timeout(_CONNECT_LIMIT_S):
                    reader, writer = await asyncio.open_connection(*self._addresses[peer])
                try:
                    await self._use(peer, reader, writer)
                finally:
                    self._outgoing.pop(peer, None)
                    writer.transport.abort()
            await asyncio.sleep(_RECONNECT_S)

    async def _use(
        self, peer: int, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        """Send on a new connection until it ends."""
        if option := getattr(socket, "TCP_USER_TIMEOUT", None):
            # Without this, Linux would keep a connection to a vanished host for 15 minutes.
            raw = writer.get_extra_info("socket")
            raw.setsockopt(socket.IPPROTO_TCP, option, _UNACKNOWLEDGED_LIMIT_MS)
        writer.write(self._greeting(self._node, peer))
        self._outgoing[peer] = writer.transport
        # A peer never replies. Data means another program, or a socket connected to itself.
        await reader.read(1)

    def on_connected(self, transport: asyncio.BaseTransport) -> None:
        """Accept a connection, and close the oldest if too many have sent no greeting."""
        self._incoming[transport] = None
        ungreeted = [one for one, peer in self._incoming.items() if peer is None]
        for one in ungreeted[:-_UNGREETED_LIMIT_COUNT] if self._peers else ungreeted:
            self.drop(one)

    def drop(self, transport: asyncio.BaseTransport) -> None:
        """Close an incoming connection."""
        self._incoming.pop(transport, None)
        transport.close()

    def on_data(self, transport: asyncio.BaseTransport, data: bytearray) -> None:
        """Handle and remove the complete messages at the start of a connection's data."""
        if self._incoming.get(transport) is None and not self._is_greeted(transport, data):
            return
        while len(data) >= _LENGTH_BYTES and not transport.is_closing():
            size_bytes = int.from_bytes(data[:_LENGTH_BYTES])
            if size_bytes > self._limit_bytes:
                self._warn("a message is too large: give all nodes the same snapshot_limit_bytes")
                self.drop(transport)
            if len(data) < (end := _LENGTH_BYTES + size_bytes):
                return
            message = bytes(data[_LENGTH_BYTES:end])
            del data[:end]
            try:
                self._receive(message)
            except ValueError as error:
                self._warn(str(error))

    def _is_greeted(self, transport: asyncio.BaseTransport, data: bytearray) -> bool:
        if len(data) < _GREETING_BYTES:
            return False
        if (peer := self._peers.get(bytes(data[:_GREETING_BYTES]))) is None:
            self._warn(
                f"refused a connection from {transport.get_extra_info('peername', '?')[0]}. If "
                "that is a node, give all nodes the same cluster, and addresses in the same order"
            )
            self.drop(transport)
            return False
        del data[:_GREETING_BYTES]
        for older in [one for one, sender in self._incoming.items() if sender == peer]:
            self.drop(older)
        self._incoming[transport] = peer
        return True

    def _warn(self, text: str) -> None:
        """Log a warning once, because its cause repeats with every message."""
        if text not in self._warnings and len(self._warnings) < _WARNING_LIMIT_COUNT:
            self._warnings.add(text)
            _log.warning("n%d: %s", self._node, text)


class _Incoming(asyncio.Protocol):
    """An incoming connection. A protocol has less latency than a stream, which needs a task."""

    def __init__(self, network: Network) -> None:
        self._network, self._data = network, bytearray()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = transport
        self._network.on_connected(transport)

    def data_received(self, data: bytes) -> None:
        self._data += data
        self._network.on_data(self._transport, self._data)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        self._network.drop(self._transport)
