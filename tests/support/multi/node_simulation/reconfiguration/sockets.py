"""Connections in memory, below the library's own code for dialing, greeting and announcing."""

import asyncio
from collections import deque
from contextvars import ContextVar, copy_context
from types import SimpleNamespace

from paxos.multi.copy_detection.witness import POSITION_PREFIX
from paxos.multi.network import tcp

HOST = ContextVar("host")
"""The host on which the current task or callback runs."""


class Sockets:
    """All listeners and connections. A node's port is its number.

    Attributes:
        fault_rate: the probability that a message is lost, and also that a copy arrives late.
    """

    def __init__(self, rng):
        self.rng, self.loop = rng, asyncio.get_running_loop()
        self.listeners, self.ends = {}, {}
        self.fault_rate, self._isolated = 0, ()

    def partition(self, *isolated, closes_connections=False):
        """Separate these nodes from the others. Without nodes, heal the partition."""
        self._isolated = isolated
        for end in list(self.ends):
            if closes_connections and not self.is_linked(*end.link):
                end.abort()
            end.transmit()

    def is_linked(self, source, to):
        return (source in self._isolated) == (to in self._isolated)

    async def create_server(self, new_protocol, hosts, port, **_):
        async def start_serving():
            self.listeners[port] = new_protocol, copy_context()

        return SimpleNamespace(
            sockets=[SimpleNamespace(getsockname=lambda: (hosts[0], port))],
            start_serving=start_serving,
            is_serving=lambda: port in self.listeners,
            close=lambda: None,
        )

    def stop_accepting(self, listening):
        _, port = listening.getsockname()
        self.listeners.pop(port, None)

    async def connect(self, address, _on_resolved):
        source, to = HOST.get().number, address.port
        if not (to in self.listeners and self.is_linked(source, to)):
            await asyncio.sleep(self.rng.choice([0.001, 0.3, 2]))
        if not (to in self.listeners and self.is_linked(source, to)):
            raise TimeoutError
        new_protocol, context = self.listeners[to]
        reader, protocol = asyncio.StreamReader(), new_protocol()
        dialer = End(self, (source, to), copy_context(), reader.feed_data, reader.feed_eof)
        listener = End(
            self,
            (to, source),
            context,
            protocol.data_received,
            lambda: protocol.connection_lost(None),
        )
        dialer.other, listener.other = listener, dialer
        context.copy().run(protocol.connection_made, listener)
        return reader, SimpleNamespace(transport=dialer)


class End:
    """The transport at one end of a connection. Its data waits while a partition lasts."""

    def __init__(self, sockets, link, context, on_data, on_closed):
        self._sockets, self.link, self.context = sockets, link, context
        self._on_data, self._on_closed = on_data, on_closed
        self._unsent, self._arrival_s, self._is_closed = deque(), 0, False
        sockets.ends[self] = None

    def write(self, data):
        self._unsent.append(data)
        self.transmit()

    def abort(self):
        if not self._is_closed:
            self._is_closed = True
            self._sockets.loop.call_soon(self._on_closed, context=self.context)
            self.write(None)

    close = abort

    def is_closing(self):
        return self._is_closed

    def get_write_buffer_size(self):
        return 0

    def transmit(self):
        sockets = self._sockets
        while self._unsent and sockets.is_linked(*self.link):
            data = self._unsent.popleft()
            earliest_s = sockets.loop.time() + sockets.rng.uniform(0.0001, 0.003)
            self._arrival_s = max(earliest_s, self._arrival_s + 1e-6)
            other = self.other
            sockets.loop.call_at(self._arrival_s, other.on_arrival, data, context=other.context)
            if data is None:
                del sockets.ends[self]

    def on_arrival(self, data):
        """Handle data, or ``None`` for the end of the connection."""
        if data is None:
            self.abort()
        elif not self._is_closed:
            self._on_data(data)


def lossy_network(routes, handshake, receive, *callbacks):
    """Return the library's ``Network``, with a receiver that loses and repeats messages."""
    host = HOST.get()
    sockets, rng = host.cluster.sockets, host.rng

    def deliver(message):
        if host.node and host.node._network is network:
            try:
                receive(message)
            except ValueError as error:
                host.checker.require(False, "no message is rejected", error)

    def on_message(message):
        if message.startswith(POSITION_PREFIX):
            receive(message)  # TCP cannot lose it, and still deliver the messages after it.
            return
        if rng.random() < sockets.fault_rate:
            sockets.loop.call_later(rng.uniform(0, 3), deliver, message)
        if rng.random() < sockets.fault_rate:
            host.checker.seen["lost message"] += 1
        else:
            deliver(message)

    network = tcp.Network(routes, handshake, on_message, *callbacks)
    return network
