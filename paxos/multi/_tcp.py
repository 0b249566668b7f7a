"""The TCP connections of a :class:`Node`. Like any network, they may lose messages.

Each node sends on a connection of its own to each peer. Both ends start with a greeting that names
the cluster and both nodes. It keeps out other programs and clusters, but is no secret: peers are
not authenticated. The sender continues with messages, each after its length in four bytes.

A node dials each member, and any other node while that one is connected to it. A node that has
missed a change of members may not know the dialer. So unless both are founders, the dialer first
*announces* its own address.

TCP cannot tell that a proxy has stopped forwarding. So the receiver returns a *receipt* while data
arrives. After each second without one, the sender sends a *keepalive*, an empty message, and after
ten it replaces the connection. Part of a message gets a receipt too, so a snapshot may take any time.
"""

import asyncio
import errno
import hashlib
import logging
import os
import socket
from collections.abc import Callable, Mapping, Sequence
from typing import Final, cast

from paxos._multi.effects import LinkChanged
from paxos.multi._addresses import Address, Listener, connect, parse_address
from paxos.multi._arguments import NODE_NUMBERS
from paxos.multi._routes import Routes

_log: Final = logging.getLogger("paxos.multi")

_LENGTH_BYTES: Final = 4
_GREETING_BYTES: Final = 32
_UNGREETED_LIMIT_COUNT: Final = 32
_WARNING_LIMIT_COUNT: Final = 100
_RECONNECT_S: Final = 0.1
_KEEPALIVE_S: Final = 1.0
_SILENT_LIMIT_COUNT: Final = 10
_RECEIPT: Final = b"."
_ANNOUNCEMENT: Final = b"@"
"""The start of an announcement. A message starts with a hexadecimal digit."""
_MAX_ANNOUNCEMENT_BYTES: Final = 300
_FRAMING: Final = "paxos.multi/2"
_FRAMING_OF_0_7: Final = "paxos.multi"


class Network:
    """One node's listener and connections.

    Args:
        receive: called with each message. It raises ``ValueError`` for one that it rejects.
        on_link_changed: called when a peer has accepted a new connection from this node, when that
            connection is lost, and when the first attempt has failed.
        on_dialer_failed: called with a task that keeps connecting to a peer, if it was cancelled or
            has raised an exception.

    Attributes:
        limit_bytes: the size of the largest message, and of the queue for each peer.
    """

    def __init__(
        self,
        routes: Routes,
        cluster: str,
        receive: Callable[[bytes], None],
        on_link_changed: Callable[[LinkChanged], None],
        on_dialer_failed: Callable[[asyncio.Task[None]], None],
    ) -> None:
        node = routes.node
        self._node = node
        self._routes = routes
        self._cluster = cluster
        self._on_link_changed = on_link_changed
        self._on_dialer_failed = on_dialer_failed
        self.limit_bytes = 0
        self._receive = receive
        self._peers = {self._greeting(peer, node): peer for peer in NODE_NUMBERS if peer != node}
        self._server: asyncio.Server | None = None
        self._dialers: dict[int, asyncio.Task[None]] = {}
        self._outgoing: dict[int, asyncio.WriteTransport] = {}
        # Each connection's peer, or None until it has sent its greeting.
        self._incoming: dict[asyncio.Transport, int | None] = {}
        self._warnings: set[str] = set()

    async def bind(self, listen: Address | None = None) -> None:
        """Take the given address or else this node's, or raise ``OSError``."""
        own = self._routes.given[self._node]
        address = listen or own
        try:
            self._server = await asyncio.get_running_loop().create_server(
                lambda: _Incoming(self), *address, start_serving=False
            )
        except OSError as error:
            advice = (
                "Stop the process that has the port. That may be a worker that was forked while a "
                'Node ran: start workers with the "spawn" method'
                if error.errno == errno.EADDRINUSE
                else "Pass listen= with an address of this machine that the node may use"
            )
            text = f"n{self._node} cannot listen on {address}: {_reason(error)}. {advice}"
            raise type(error)(error.errno or errno.EADDRNOTAVAIL, text) from None
        bound = [Address(*sock.getsockname()[:2]) for sock in self._server.sockets]
        self._listener = Listener(own, listen, bound)

    async def start(self, limit_bytes: int) -> None:
        """Accept connections, and keep connecting to the peers."""
        assert self._server is not None, "bind comes first"
        self.limit_bytes = limit_bytes
        await self._server.start_serving()
        self._start_dialers()

    def set_members(self, members: Mapping[int, Address]) -> None:
        """Keep connecting to these nodes from now on."""
        self._routes.members = members
        self._start_dialers()

    def close(self) -> None:
        """Release the port, and end all connections."""
        if self._server is not None:
            self._server.close()
        for dialer in self._dialers.values():
            dialer.cancel()
        for transport in [*self._incoming]:
            transport.abort()
        self._peers.clear()

    def missing_peers(self) -> list[str]:
        """Return the name and address of each member to which there is no connection."""
        missing = self._routes.members.keys() - {self._node, *self._outgoing}
        return [self._describe(peer) for peer in sorted(missing)]

    def send(self, peer: int, messages: Sequence[bytes]) -> None:
        """Send messages, or drop them if the peer is not connected or its queue is full."""
        transport = self._outgoing.get(peer)
        if transport is None or transport.is_closing():
            return
        if transport.get_write_buffer_size() < self.limit_bytes:
            transport.write(b"".join([len(msg).to_bytes(_LENGTH_BYTES) + msg for msg in messages]))

    def _greeting(self, sender: int, to: int, framing: str = _FRAMING) -> bytes:
        text = f"{framing} {self._cluster!a} {self._routes.founder_count} {sender} {to}"
        return hashlib.sha256(text.encode()).digest()

    # --- outgoing connections ---------------------------------------------------------

    def _describe(self, peer: int) -> str:
        return f"n{peer} at {self._routes.address_of(peer)}"

    def _wanted_peers(self) -> set[int]:
        """Return the members, and the other nodes that are connected here and have an address."""
        nodes = {*self._routes.members, *filter(None, self._incoming.values())} - {self._node}
        return {node for node in nodes if self._routes.address_of(node)}

    def _start_dialers(self) -> None:
        if not self._peers:
            return  # The network is closed.
        for peer in sorted(self._wanted_peers() - self._dialers.keys()):
            self._dialers[peer] = asyncio.create_task(self._dial(peer))
            self._dialers[peer].add_done_callback(self._on_dialer_done)

    def _on_dialer_done(self, dialer: asyncio.Task[None]) -> None:
        if dialer.cancelled() or dialer.exception():
            self._on_dialer_failed(dialer)

    async def _dial(self, peer: int) -> None:
        """Keep connecting to a peer while it is wanted, and report each outage once."""
        is_first = True
        while peer in self._wanted_peers():
            try:
                await self._use_new_connection(peer)
            except (OSError, EOFError) as error:
                if peer in self._outgoing or is_first:
                    self._log_outage(peer, error)
                    self._on_link_changed(LinkChanged(peer, is_up=False))
            finally:
                self._outgoing.pop(peer, None)
            is_first = False
            await asyncio.sleep(_RECONNECT_S)
        if is_first:
            self._on_link_changed(LinkChanged(peer, is_up=False))
        del self._dialers[peer]

    def _log_outage(self, peer: int, error: OSError | EOFError) -> None:
        facts = self._node, self._describe(peer), _reason(error)
        if peer not in self._outgoing:
            bound = ", ".join(map(str, self._listener.bound))
            _log.info("n%d: waiting for %s: %s (this node listens on %s)", *facts, bound)
        else:
            level = logging.WARNING if peer in self._routes.members else logging.INFO
            _log.log(level, "n%d: lost %s: %s", *facts)

    async def _use_new_connection(self, peer: int) -> None:
        """Connect to a peer, and send on that connection until it fails."""
        address = self._routes.address_of(peer)
        assert address is not None, "only a peer with an address is dialed"
        reader, writer = await connect(address, self._check_listener)
        try:
            _write(writer.transport, self._greeting(self._node, peer))
            async with asyncio.timeout(_SILENT_LIMIT_COUNT * _KEEPALIVE_S):
                greeting = await reader.readexactly(_GREETING_BYTES)
            if greeting != self._greeting(peer, self._node):
                raise ConnectionError("another program answered")
            self._outgoing[peer] = writer.transport
            if self._routes.must_announce_to(peer):
                self.send(peer, [_ANNOUNCEMENT + str(self._routes.given[self._node]).encode()])
            _log.info("n%d: connected to n%d at %s", self._node, peer, address)
            self._on_link_changed(LinkChanged(peer, is_up=True))
            await self._read_receipts(peer, reader)
        finally:
            writer.transport.abort()

    def _check_listener(self, peer_ips: Sequence[str]) -> None:
        if warning := self._listener.why_unreachable(peer_ips):
            self._warn(warning)

    async def _read_receipts(self, peer: int, reader: asyncio.StreamReader) -> None:
        """Send keepalives, and raise an error when the connection ends or stays silent."""
        # Count keepalives instead of seconds, because this node's own loop may have been busy.
        silent_count = 0
        while silent_count < _SILENT_LIMIT_COUNT:
            try:
                async with asyncio.timeout(_KEEPALIVE_S):
                    await reader.readexactly(len(_RECEIPT))
                silent_count = 0
            except TimeoutError:
                silent_count += 1
                self.send(peer, [b""])
        raise TimeoutError(f"no answer for {_SILENT_LIMIT_COUNT * _KEEPALIVE_S:g} s")

    # --- incoming connections ---------------------------------------------------------

    def on_connected(self, transport: asyncio.Transport) -> None:
        """Accept a connection, and close the oldest if too many have sent no greeting."""
        self._incoming[transport] = None
        ungreeted = [conn for conn, peer in self._incoming.items() if peer is None]
        for connection in ungreeted[:-_UNGREETED_LIMIT_COUNT] if self._peers else ungreeted:
            self.drop(connection)

    def drop(self, transport: asyncio.Transport) -> None:
        """Close an incoming connection."""
        self._incoming.pop(transport, None)
        transport.abort()

    def on_data(self, transport: asyncio.Transport, data: bytearray) -> None:
        """Handle and remove the complete messages at the start of a connection's data."""
        if self._incoming.get(transport) is None and not self._is_greeted(transport, data):
            return
        while len(data) >= _LENGTH_BYTES and not transport.is_closing():
            size_bytes = int.from_bytes(data[:_LENGTH_BYTES])
            if size_bytes > self.limit_bytes:
                self._warn("a message is too large: give all nodes the same snapshot_limit_bytes")
                self.drop(transport)
            if len(data) < (end := _LENGTH_BYTES + size_bytes):
                return
            message = bytes(data[_LENGTH_BYTES:end])
            del data[:end]
            try:
                if message.startswith(_ANNOUNCEMENT):
                    self._on_announcement(transport, message)
                elif message:  # A keepalive is empty.
                    self._receive(message)
            except ValueError as error:
                self._warn(str(error))

    def _on_announcement(self, transport: asyncio.Transport, message: bytes) -> None:
        if peer := self._incoming.get(transport):
            text = message[len(_ANNOUNCEMENT) : _MAX_ANNOUNCEMENT_BYTES].decode()
            self._routes.on_announced(peer, parse_address(text, f"the announcement of n{peer}"))
            self._start_dialers()

    def _is_greeted(self, transport: asyncio.Transport, data: bytearray) -> bool:
        if len(data) < _GREETING_BYTES:
            return False
        greeting = bytes(data[:_GREETING_BYTES])
        if (peer := self._peers.get(greeting)) is None:
            self._warn(self._refusal(greeting, (transport.get_extra_info("peername") or "?")[0]))
            self.drop(transport)
            return False
        del data[:_GREETING_BYTES]
        for older in [conn for conn, sender in self._incoming.items() if sender == peer]:
            self.drop(older)
        self._incoming[transport] = peer
        _write(transport, self._greeting(self._node, peer))
        self._start_dialers()
        return True

    def _refusal(self, greeting: bytes, host: str) -> str:
        for peer in self._peers.values():
            if greeting == self._greeting(peer, self._node, _FRAMING_OF_0_7):
                return f"refused n{peer}, which runs Paxos Lab 0.7: run one release on all nodes"
        return (
            f"refused a connection from {host}. If that is a node, give all nodes the same "
            "cluster, and addresses in the same order, or a ticket of this cluster"
        )

    def send_receipt(self, transport: asyncio.Transport) -> None:
        """Confirm to a peer that data has arrived, unless an earlier receipt is still queued."""
        if self._incoming.get(transport) is not None and not transport.get_write_buffer_size():
            _write(transport, _RECEIPT)

    def _warn(self, text: str) -> None:
        """Log a warning once, because its cause repeats with every message."""
        if text not in self._warnings and len(self._warnings) < _WARNING_LIMIT_COUNT:
            self._warnings.add(text)
            _log.warning("n%d: %s", self._node, text)


class _Incoming(asyncio.Protocol):
    """An incoming connection. A protocol has less latency than a stream, which needs a task."""

    def __init__(self, network: Network) -> None:
        self._network = network
        self._data = bytearray()
        self._clock = asyncio.get_running_loop().time
        self._next_receipt_s = 0.0

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._network.on_connected(self._transport)

    def data_received(self, data: bytes) -> None:
        if (now_s := self._clock()) >= self._next_receipt_s:
            self._next_receipt_s = now_s + _KEEPALIVE_S / 2
            self._network.send_receipt(self._transport)
        self._data += data
        self._network.on_data(self._transport, self._data)

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002
        self._network.drop(self._transport)


def _write(transport: asyncio.WriteTransport, data: bytes) -> None:
    # Under uvloop, writing to a closed connection raises RuntimeError.
    if not transport.is_closing():
        transport.write(data)


def _reason(error: OSError | EOFError) -> str:
    if isinstance(error, EOFError):
        return "the connection was closed"
    # The text of an error from asyncio often repeats the address, and leaves out the cause.
    if error.errno and not isinstance(error, socket.gaierror):
        return os.strerror(error.errno)
    return error.strerror or str(error) or "no answer"
