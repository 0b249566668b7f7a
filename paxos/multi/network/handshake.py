"""The start of a connection between two nodes. No message passes until both ends have accepted it.

1. Each end sends a *greeting*: a hash of the cluster's name, both nodes, and whether it has a key.
   It is no secret. It keeps out other programs and clusters, and lets both ends name a mistake.
2. With a key, the rest is mutual TLS.
3. Each end sends an *introduction*, a JSON object, and checks the other's.
4. Each end sends its reason to refuse the connection, or an empty text. The listener does so last.

The greeting comes before TLS, because a failed TLS handshake does not tell the listener which node
has dialed, or whether it has a key. Both ends repeat it inside TLS. The cost is three round trips
for each connection, besides those of TCP and TLS.
"""

import hashlib
import json
import ssl
from collections.abc import Callable
from typing import Any, Final

from paxos.multi.arguments import NODE_NUMBERS
from paxos.multi.copy_detection.presence import Presence
from paxos.multi.network.addresses import Address, parse_address
from paxos.multi.network.connection import LENGTH_BYTES, Connection, reason_of
from paxos.multi.network.key import Key
from paxos.multi.network.routes import Routes

_FRAMING: Final = "paxos.multi/3"
_GREETING_BYTES: Final = 32
_MAX_JSON_BYTES: Final = 1 << 20
_MAX_REASON_LENGTH: Final = 1000
_MALFORMED: Final = "its introduction is malformed. Run the same release on all nodes"
_SAME_CLUSTER: Final = (
    "give all nodes the same release of Paxos Lab, the same cluster, and addresses in the same "
    "order, or a ticket of this cluster"
)


class RefusedError(ConnectionError):
    """One end has refused a connection. The text says why, and is the same for each attempt."""


class Handshake:
    """One node's side of the handshakes with all its peers."""

    def __init__(self, routes: Routes, cluster: str, key: Key | None = None) -> None:
        self._routes = routes
        self._node = routes.node
        self._cluster = cluster
        self._key = key
        self.has_key = key is not None
        self.presence = Presence()
        self._parts: dict[str, tuple[Callable[[int], object], Callable[[int, Any], str]]] = {}
        self._senders = {
            self._greeting(peer, self._node, has_key=has_key): (peer, has_key)
            for peer in NODE_NUMBERS
            for has_key in (False, True)
            if peer != self._node
        }

    def add(
        self, name: str, introduce: Callable[[int], object], check: Callable[[int, Any], str]
    ) -> None:
        """Add a part to the introductions.

        Args:
            introduce: returns the JSON value for a peer.
            check: called with a peer and its value. It returns a reason to refuse, or an empty text.
        """
        self._parts[name] = introduce, check

    def introduction(self, peer: int) -> dict[str, object]:
        """Return this node's introduction to a peer."""
        parts = {name: introduce(peer) for name, (introduce, _) in self._parts.items()}
        # The greeting is repeated, because it was sent before TLS protected the connection.
        greeting = self._greeting(self._node, peer, has_key=self.has_key).hex()
        return {"greeting": greeting, "address": str(self._routes.given[self._node]), **parts}

    def check(self, peer: int, introduction: Any) -> str:
        """Return the reason to refuse a peer with this introduction, or an empty text."""
        try:
            greeting = self._greeting(peer, self._node, has_key=self.has_key).hex()
            if introduction["greeting"] != greeting:
                return _MALFORMED
            parse_address(introduction["address"], "address")
            reasons = (
                check(peer, introduction.get(name)) for name, (_, check) in self._parts.items()
            )
            return next(filter(None, reasons), "")
        except ValueError, TypeError, LookupError:
            return _MALFORMED

    async def dial(self, connection: Connection, peer: int, address: Address) -> None:
        """Do the dialer's part, or raise ``OSError`` or ``EOFError``."""
        connection.write(self._greeting(self._node, peer, has_key=self.has_key))
        greeting = await connection.reader.readexactly(_GREETING_BYTES)
        sender, has_key = self._senders.get(greeting, (None, False))
        if sender != peer:
            raise RefusedError(
                f"the program at {address} does not answer as n{peer} of this cluster. Check that "
                f"address, and {_SAME_CLUSTER}"
            )
        await self._secure(connection, peer, has_key=has_key, is_dialer=True)
        introduction = await self._exchange_introductions(connection, peer)
        refusal = self._decide(connection, peer, introduction)
        self.presence.on_dialed(peer)
        _send_json(connection, refusal)
        _raise_refusal(peer, refusal, await _read_refusal(connection, peer, refusal))

    async def accept(self, connection: Connection) -> tuple[int, Address]:
        """Do the listener's part, and return the peer with the address that it has announced."""
        greeting = await connection.reader.readexactly(_GREETING_BYTES)
        if greeting not in self._senders:
            host = (connection.transport.get_extra_info("peername") or "?")[0]
            connection.write(bytes(_GREETING_BYTES))  # A dialer can tell this from an outage.
            raise RefusedError(
                f"refused a connection from {host}. If that is a node, {_SAME_CLUSTER}"
            )
        peer, has_key = self._senders[greeting]
        connection.write(self._greeting(self._node, peer, has_key=self.has_key))
        await self._secure(connection, peer, has_key=has_key, is_dialer=False)
        introduction = await self._exchange_introductions(connection, peer)
        # Two nodes never wait for each other here, because a dialer needs only the introduction.
        await self.presence.wait_for_dialer(peer)
        refusal = self._decide(connection, peer, introduction)
        peer_refusal = await _read_refusal(connection, peer, refusal)
        _send_json(connection, refusal)
        _raise_refusal(peer, refusal, peer_refusal)
        return peer, parse_address(introduction["address"], "address")

    def _decide(self, connection: Connection, peer: int, introduction: Any) -> str:
        refusal = self.check(peer, introduction)
        if not refusal:
            self.presence.on_accepted(connection, peer, introduction)
        return refusal

    def _greeting(self, sender: int, to: int, *, has_key: bool) -> bytes:
        text = f"{_FRAMING} {self._cluster!a} {self._routes.founder_count} {sender} {to} {has_key}"
        return hashlib.sha256(text.encode()).digest()

    async def _secure(
        self, connection: Connection, peer: int, *, has_key: bool, is_dialer: bool
    ) -> None:
        advice = "Give all nodes a copy of the same key_file"
        if has_key != self.has_key:
            owner, other = (peer, self._node) if has_key else (self._node, peer)
            raise RefusedError(
                f"refused n{peer}: n{owner} has a key, but n{other} has none. {advice}"
            )
        if self._key:
            try:
                await connection.start_tls(self._key.client if is_dialer else self._key.server)
            except ssl.SSLError as error:
                direction = "to" if is_dialer else "from"
                raise RefusedError(
                    f"TLS failed on the connection {direction} n{peer}: {reason_of(error)}. {advice}"
                ) from None
            except OSError as error:
                if is_dialer:
                    raise  # The peer has died or stalled, which is an outage.
                # The dialer may have died, or have rejected this node: asyncio sends no TLS alert.
                raise RefusedError(
                    f"n{peer} did not finish the TLS handshake: {reason_of(error)}. If n{peer} still "
                    "runs and does not connect, its log says why"
                ) from None

    async def _exchange_introductions(self, connection: Connection, peer: int) -> Any:
        _send_json(connection, self.introduction(peer))
        return await _read_json(connection, peer)


def _send_json(connection: Connection, value: object) -> None:
    data = json.dumps(value).encode()
    connection.write(len(data).to_bytes(LENGTH_BYTES) + data)


async def _read_json(connection: Connection, peer: int) -> Any:
    size_bytes = int.from_bytes(await connection.reader.readexactly(LENGTH_BYTES))
    if size_bytes > _MAX_JSON_BYTES:
        raise RefusedError(f"refused n{peer}: {_MALFORMED}")
    try:
        return json.loads(await connection.reader.readexactly(size_bytes))
    except ValueError, RecursionError:
        raise RefusedError(f"refused n{peer}: {_MALFORMED}") from None


async def _read_refusal(connection: Connection, peer: int, own_refusal: str) -> Any:
    try:
        return await _read_json(connection, peer)
    except OSError, EOFError:
        if own_refusal:
            return ""  # The peer may have stopped for the same reason, which must still be logged.
        raise


def _raise_refusal(peer: int, own_refusal: str, peer_refusal: object) -> None:
    if own_refusal:
        raise RefusedError(f"refused n{peer}: {own_refusal}")
    if peer_refusal:
        reason = "".join(filter(str.isprintable, str(peer_refusal)[:_MAX_REASON_LENGTH]))
        raise RefusedError(f"n{peer} refused this node: {reason}")
