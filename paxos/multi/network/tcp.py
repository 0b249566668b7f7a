"""The TCP connections of a :class:`Node`. Like any network, they may lose messages.

Each node sends on a connection of its own to each peer. After the handshake of ``handshake.py``,
the dialer sends messages, each after its length in four bytes.

A node dials each member, and any other node while that one is connected to it. A node that has
missed a change of members may not know the dialer, so the handshake *announces* its address.

TCP cannot tell that a proxy has stopped forwarding. So the receiver returns a *receipt* while data
arrives. After each second without one, the sender sends a *keepalive*, an empty group, and after
ten it replaces the connection. Part of a message gets a receipt too, so a snapshot may take any time.
"""

import asyncio
import errno
import ipaddress
import logging
from collections.abc import Callable, Sequence
from typing import Final

from paxos.multi.network.addresses import Address, Listener, connect, resolve
from paxos.multi.network.connection import LENGTH_BYTES, Connection, reason_of
from paxos.multi.network.handshake import Handshake, RefusedError
from paxos.multi.network.key import HOW_TO_CREATE
from paxos.multi.network.routes import Routes
from paxos.multi_protocol.effects import LinkChanged

_log: Final = logging.getLogger("paxos.multi")

_MAX_HANDSHAKE_COUNT: Final = 32
_MAX_WARNING_COUNT: Final = 100
_RECONNECT_S: Final = 0.1
_REFUSED_PAUSE_S: Final = 1.0
"""The wait after a refusal. It is longer, because each TLS handshake keeps both nodes busy."""
_KEEPALIVE_S: Final = 1.0
_MAX_UNANSWERED_KEEPALIVES: Final = 10
_RECEIPT: Final = b"."


class Network:
    """One node's listener and connections.

    Args:
        receive: called with each message. It raises ``ValueError`` for one that it rejects, and
            ``ConnectionError`` to end the connection.
        on_link_changed: called when a peer has accepted a new connection from this node, when that
            connection is lost, and when the first attempt has failed.
        on_task_failed: called with a task of the network that has raised an exception, or with a
            dialer that was cancelled.

    Attributes:
        limit_bytes: the size of the largest message, and of the queue for each peer.
        preamble: returns the message that precedes each group of messages. It may be empty.
    """

    def __init__(
        self,
        routes: Routes,
        handshake: Handshake,
        receive: Callable[[bytes], None],
        on_link_changed: Callable[[LinkChanged], None],
        on_task_failed: Callable[[asyncio.Task[None]], None],
    ) -> None:
        node = routes.node
        self._node = node
        self._routes = routes
        self._handshake = handshake
        self._on_link_changed = on_link_changed
        self._on_task_failed = on_task_failed
        self.limit_bytes = 0
        self.preamble: Callable[[], bytes] = bytes
        self._receive = receive
        self._is_closed = False
        self._server: asyncio.Server | None = None
        self._dialers: dict[int, asyncio.Task[None]] = {}
        self._outgoing: dict[int, asyncio.WriteTransport] = {}
        self._incoming: dict[int, Connection] = {}
        # The incoming connections whose handshake has not ended, oldest first.
        self._handshakes: dict[Connection, asyncio.Task[None]] = {}
        self._warnings: set[str] = set()

    async def bind(self, listen: Address | None = None) -> None:
        """Take the given address or else this node's, or raise ``OSError`` or ``ValueError``."""
        own_address = self._routes.given[self._node]
        address = listen or own_address
        try:
            ips = await resolve(address)
            self._server = await asyncio.get_running_loop().create_server(
                lambda: Connection(self._on_connected), ips, address.port, start_serving=False
            )
        except OSError as error:
            advice = (
                "Stop the process that has the port. That may be a worker that was forked while a "
                'Node ran: start workers with the "spawn" method'
                if error.errno == errno.EADDRINUSE
                else "Check the node's number and that address. If peers reach the node there through "
                "a proxy or a port mapping, pass listen= with an address that this process may use"
            )
            text = f"n{self._node} cannot listen on {address}: {reason_of(error)}. {advice}"
            raise type(error)(error.errno or errno.EADDRNOTAVAIL, text) from None
        bound = [Address(*sock.getsockname()[:2]) for sock in self._server.sockets]
        is_private = all(ipaddress.ip_address(host).is_loopback for host, _ in bound)
        if not (is_private or self._handshake.has_key):
            raise ValueError(
                f"n{self._node} needs a key to listen on {address}, because any program that reaches "
                "that port could otherwise read and change the data. Pass key_file= with a copy of "
                f"the same file to each node. {HOW_TO_CREATE}"
            )
        self._listener = Listener(own_address, listen, bound)

    async def start(self, limit_bytes: int) -> None:
        """Accept connections, and keep connecting to the peers."""
        assert self._server is not None, "bind comes first"
        self.limit_bytes = limit_bytes
        await self._server.start_serving()
        self.start_dialers()

    def close(self) -> None:
        """End all connections, and release the port, at the latest in the loop's next turn."""
        self._is_closed = True
        if self._server is not None:
            _close_server(self._server)
        for task in [*self._dialers.values(), *self._handshakes.values()]:
            task.cancel()
        for connection in [*self._handshakes, *self._incoming.values()]:
            connection.transport.abort()

    def connected_peers(self) -> set[int]:
        """Return the peers with which this node has a connection in both directions."""
        return self._outgoing.keys() & self._incoming.keys()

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
            group = self.preamble(), *messages
            transport.write(b"".join([len(msg).to_bytes(LENGTH_BYTES) + msg for msg in group]))

    # --- outgoing connections ---------------------------------------------------------

    def _describe(self, peer: int) -> str:
        address = self._routes.address_of(peer)
        return f"n{peer} at {address}" if address else f"n{peer}, whose address is not in peers"

    def start_dialers(self) -> None:
        """Start to dial the peers that the routes have gained."""
        if self._is_closed:
            return
        for peer in sorted(self._routes.to_dial() - self._dialers.keys()):
            self._handshake.presence.on_dialer_started(peer)
            self._dialers[peer] = asyncio.create_task(self._dial(peer))
            self._dialers[peer].add_done_callback(self._on_dialer_done)

    def _on_dialer_done(self, dialer: asyncio.Task[None]) -> None:
        if dialer.cancelled() or dialer.exception():
            self._on_task_failed(dialer)

    async def _dial(self, peer: int) -> None:
        """Keep connecting to a peer while it is wanted, and report each outage once."""
        is_first = True
        while peer in self._routes.to_dial():
            pause_s = _RECONNECT_S
            try:
                await self._use_new_connection(peer)
            except (OSError, EOFError) as error:
                self._handshake.presence.on_dialed(peer)
                if isinstance(error, RefusedError):
                    self._warn(str(error))
                    pause_s = _REFUSED_PAUSE_S
                if peer in self._outgoing or is_first:
                    self._log_outage(peer, error)
                    self._on_link_changed(LinkChanged(peer, is_up=False))
            finally:
                self._outgoing.pop(peer, None)
            is_first = False
            await asyncio.sleep(pause_s)
        if is_first:
            self._on_link_changed(LinkChanged(peer, is_up=False))
        del self._dialers[peer]

    def _log_outage(self, peer: int, error: OSError | EOFError) -> None:
        log_arguments = self._node, self._describe(peer), reason_of(error)
        if peer not in self._outgoing:
            bound = ", ".join(map(str, self._listener.bound))
            _log.info("n%d: waiting for %s: %s (this node listens on %s)", *log_arguments, bound)
        else:
            level = logging.WARNING if peer in self._routes.members else logging.INFO
            _log.log(level, "n%d: lost %s: %s", *log_arguments)

    async def _use_new_connection(self, peer: int) -> None:
        """Connect to a peer, and send on that connection until it fails."""
        address = self._routes.address_of(peer)
        assert address is not None, "only a peer with an address is dialed"
        reader, writer = await connect(address, self._check_listener)
        connection = Connection()
        connection.reader, connection.transport = reader, writer.transport
        try:
            async with asyncio.timeout(_MAX_UNANSWERED_KEEPALIVES * _KEEPALIVE_S):
                await self._handshake.dial(connection, peer, address)
            self._outgoing[peer] = connection.transport
            _log.info("n%d: connected to n%d at %s", self._node, peer, address)
            self._on_link_changed(LinkChanged(peer, is_up=True))
            await self._read_receipts(peer, address, connection)
        finally:
            connection.transport.abort()

    def _check_listener(self, peer_ips: Sequence[str]) -> None:
        if warning := self._listener.why_unreachable(peer_ips):
            self._warn(warning)

    async def _read_receipts(self, peer: int, address: Address, connection: Connection) -> None:
        """Send keepalives, and raise an error when the connection ends, is silent or outdated."""
        # Count keepalives instead of seconds, because this node's own loop may have been busy.
        silent_count = 0
        while silent_count < _MAX_UNANSWERED_KEEPALIVES:
            if self._routes.address_of(peer) != address or peer not in self._routes.to_dial():
                raise ConnectionError(f"{address} is no longer the address of a peer")
            try:
                async with asyncio.timeout(_KEEPALIVE_S):
                    await connection.reader.readexactly(len(_RECEIPT))
                connection.on_heard()
                silent_count = 0
            except TimeoutError:
                silent_count += 1
                self.send(peer, [])
        raise TimeoutError(f"no answer for {_MAX_UNANSWERED_KEEPALIVES * _KEEPALIVE_S:g} s")

    # --- incoming connections ---------------------------------------------------------

    def _on_connected(self, connection: Connection) -> None:
        """Start a handshake, and end the oldest if there are too many."""
        if self._is_closed:
            connection.transport.abort()
            return
        if len(self._handshakes) >= _MAX_HANDSHAKE_COUNT:
            oldest = next(iter(self._handshakes))
            self._handshakes.pop(oldest).cancel()
            oldest.transport.abort()
        self._handshakes[connection] = task = asyncio.create_task(self._accept(connection))
        task.add_done_callback(self._on_handshake_done)

    def _on_handshake_done(self, task: asyncio.Task[None]) -> None:
        if not task.cancelled() and task.exception():
            self._on_task_failed(task)

    async def _accept(self, connection: Connection) -> None:
        """Do a connection's handshake, and then let it replace the peer's older connection."""
        try:
            async with asyncio.timeout(_MAX_UNANSWERED_KEEPALIVES * _KEEPALIVE_S):
                peer, address = await self._handshake.accept(connection)
        except RefusedError as error:
            self._warn(str(error))
            connection.transport.close()  # Unlike `abort`, this still sends the reason.
            return
        except OSError, EOFError:
            connection.transport.abort()
            return
        finally:
            self._handshakes.pop(connection, None)
        if self._is_closed or connection.transport.is_closing():
            connection.transport.abort()
            return
        if older := self._incoming.get(peer):
            older.transport.abort()
        self._incoming[peer] = connection
        connection.on_data = _Receiver(self, connection).on_data
        connection.on_lost = lambda: self._on_lost(peer, connection)
        self._routes.announced[peer] = address
        self.start_dialers()

    def _on_lost(self, peer: int, connection: Connection) -> None:
        if self._incoming.get(peer) is connection:
            del self._incoming[peer], self._routes.announced[peer]

    def on_data(self, transport: asyncio.WriteTransport, data: bytearray) -> None:
        """Handle and remove the complete messages at the start of a connection's data."""
        while len(data) >= LENGTH_BYTES and not transport.is_closing():
            size_bytes = int.from_bytes(data[:LENGTH_BYTES])
            if size_bytes > self.limit_bytes:
                self._warn(
                    f"a message is too large for this node's limit of {self.limit_bytes:,} bytes: "
                    "give all nodes the largest snapshot_limit_bytes that any of them has"
                )
                transport.abort()
                return
            if len(data) < (end := LENGTH_BYTES + size_bytes):
                return
            message = bytes(data[LENGTH_BYTES:end])
            del data[:end]
            try:
                if message:
                    self._receive(message)
            except ValueError as error:
                self._warn(str(error))
            except ConnectionError:
                transport.abort()

    def _warn(self, text: str) -> None:
        """Log a warning once, because its cause repeats with every message."""
        if text not in self._warnings and len(self._warnings) < _MAX_WARNING_COUNT:
            self._warnings.add(text)
            _log.warning("n%d: %s", self._node, text)


def _close_server(server: asyncio.Server) -> None:
    """Stop accepting now, and close a server once its accepted connections are set up.

    asyncio sets up a connection one turn after accepting it, and leaks the socket if the server
    has closed by then.
    """
    if not server.is_serving():
        server.close()
        return
    loop = asyncio.get_running_loop()
    for listening in server.sockets:
        loop.remove_reader(listening)
    loop.call_soon(server.close)


class _Receiver:
    """The unread data of an incoming connection, and the time of its next receipt."""

    def __init__(self, network: Network, connection: Connection) -> None:
        self._network = network
        self._connection = connection
        self._data = bytearray()
        self._clock = asyncio.get_running_loop().time
        self._next_receipt_s = 0.0

    def on_data(self, data: bytes) -> None:
        """Confirm that data has arrived, unless an earlier receipt is recent or still queued."""
        transport = self._connection.transport
        if (now_s := self._clock()) >= self._next_receipt_s and not transport.is_closing():
            self._next_receipt_s = now_s + _KEEPALIVE_S / 2
            if not transport.get_write_buffer_size():
                transport.write(_RECEIPT)
        self._data += data
        self._network.on_data(transport, self._data)
