"""A running cluster of the store under test, with the loop that routes its messages.

Everything happens on one thread: messages move only while :meth:`StoreCluster.run` is being called.
"""

import contextlib
import itertools
import random
import select
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from orchestrator.trial.kv.clients import StoreClients
from orchestrator.trial.kv.journal import CLIENT, RecentMessages
from orchestrator.trial.kv.link_text import Link, described
from orchestrator.trial.kv.network import Network, Packet
from orchestrator.trial.kv.node import Node
from orchestrator.trial.kv.protocol import Message, ProtocolError, encode, quoted
from orchestrator.trial.targets.base import TrialError
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.signals import undisturbed
from paxos.checker.registers.history import Fault, Function, Operation, Status, Value

NOISE_LIMIT_COUNT: Final = 10_000
"""By how many the lines that nobody waits for may outnumber a node's other lines."""
_SERVICES: Final = ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
_REQUESTS_PER_S: Final = 40
_CLIENTS_PER_NODE_COUNT: Final = 2
_FUNCTIONS: Final[tuple[Function, ...]] = ("read", "read", "write", "cas")
_TURN_LIMIT_S: Final = 0.01
_WATCH_EVERY_S: Final = 0.5


@dataclass
class RequestMix:
    """The random requests that the clients send all the time.

    Each node has clients of its own, which wait for an answer or a timeout. A slow store therefore
    gets few requests, and a node that is cut off takes none away from the others.

    Attributes:
        keys: the keys in use.
        read_only: the nodes that get only reads.
        diverted_to: if set, the key that gets all writes, so that none hides a lost value.
    """

    keys: list[int] = field(default_factory=list)
    read_only: Sequence[str] = ()
    diverted_to: int | None = None


@dataclass(frozen=True)
class Traffic:
    """How many messages the nodes have sent to each other, and how many requests they served.

    Heartbeats count, but the messages that a node sends to itself do not.
    """

    message_count: int = 0
    served_count: int = 0

    def messages_per_request(self, since: Traffic) -> float:
        """Return the ratio for the period since an earlier count, to one decimal place."""
        served_count = max(1, self.served_count - since.served_count)
        return round((self.message_count - since.message_count) / served_count, 1)


class StoreCluster(contextlib.ExitStack):
    """The nodes, their network and their clients. Leaving the context kills the nodes.

    Attributes:
        traced: whether nodes start under ``strace``, so that they can lose power.
    """

    def __init__(self, node_count: int, seed: int, *, traced: bool = False) -> None:
        super().__init__()
        self.names = [f"n{index}" for index in range(node_count)]
        self.nodes: dict[str, Node] = {}
        self.traced = traced
        self._rng = random.Random(seed)  # noqa: S311
        self._numbers = itertools.count(1)
        self.network = Network(self.names, self._rng, self.note)
        self.clients = StoreClients()
        self.workload = RequestMix()
        self.journal = RecentMessages()
        self.faults: list[Fault] = []
        self._last_requests: dict[tuple[str, int], Operation] = {}
        self._last_delivery: tuple[object, set[Link]] = None, set()
        self._noise_counts = dict.fromkeys(self.names, 0)
        self._began_ns = time.monotonic_ns()
        self._next_request = 0.0
        self._next_watch = 0.0

    @property
    def starting(self) -> list[Node]:
        """The nodes that run, but have not answered ``init``."""
        return [node for node in self.nodes.values() if node.is_running and not node.is_ready]

    @property
    def traffic(self) -> Traffic:
        """The traffic so far, without the messages that a node sent to itself."""
        return Traffic(
            sum(count for (sender, dest), count in self.network.counts.items() if sender != dest),
            sum(op.status is not Status.FAILED for op in self.clients.answered),
        )

    def now_ns(self) -> int:
        """Return the nanoseconds since the cluster was created."""
        return time.monotonic_ns() - self._began_ns

    def now(self) -> float:
        """Return the seconds since the cluster was created."""
        return self.now_ns() / 1e9

    def note(self, text: str, is_repair: bool = False) -> None:
        """Record a fault, or the repair of all faults."""
        self.faults.append(Fault(self.now_ns(), text, is_repair))

    def create(self, program: LocalProgram) -> None:
        """Create the nodes with empty disks, without starting them."""
        for name in self.names:
            with undisturbed():
                node = Node(program, name, self._numbers)
                self.nodes[name] = self.enter_context(contextlib.closing(node))

    def start(self, name: str) -> None:
        """Start or restart a node, without waiting for it."""
        number = next(self._numbers)
        body = {"type": "init", "msg_id": number, "node_id": name, "node_ids": self.names}
        init = encode({"src": "c0", "dest": name, "body": body}, number)
        self.journal.add(self.now_ns(), CLIENT, "request", init, name)
        self.nodes[name].start(init, traced=self.traced)

    def request(self, name: str, function: Function, key: Value) -> None:
        """Send a client's request to a node, unless the node is down or still starting."""
        if self.nodes[name].is_ready:
            now_ns = self.now_ns()
            message = self.clients.request(name, function, key, now_ns)
            line = encode(message, next(self._numbers))
            self.journal.add(now_ns, CLIENT, "request", line, name)
            self.nodes[name].send(line)

    def deliver_held(self, packets: Sequence[Packet], adjective: str = "held") -> None:
        """Deliver messages that were taken from the network, and record on which links.

        Deliveries share one record until a client sends a request or a fault is recorded.
        """
        if not packets:
            return
        moment, links = self._last_delivery
        if moment != (adjective, len(self.faults), len(self.clients.operations)):
            links = set()
            self.note("")
        links |= {packet.link for packet in packets}
        self._last_delivery = (adjective, len(self.faults), len(self.clients.operations)), links
        text = f"{adjective} messages are delivered {described(links)}"
        self.faults[-1] = replace(self.faults[-1], text=text)
        for packet in packets:
            self._end(packet, arrives=True, was_held=True)

    def lose_held(self, packets: Sequence[Packet]) -> None:
        """Lose messages that were taken from the network."""
        for packet in packets:
            self._end(packet, arrives=False, was_held=True)

    def _end(self, packet: Packet, *, arrives: bool, was_held: bool) -> None:
        dest = self.nodes[packet.dest]
        is_delivered = arrives and dest.is_running
        self.journal.end(self.now_ns(), packet, arrives=is_delivered, was_held=was_held)
        if arrives:
            dest.send(packet.line)

    def run(self, limit_s: float, until: Callable[[], bool] = lambda: False) -> bool:
        """Route messages until a condition holds or the time is over, and return which it was.

        Raises:
            TrialError: a node exited or broke the protocol.
        """
        end = self.now() + limit_s
        while not until():
            if self.now() >= end:
                return False
            self._turn()
        return True

    def _turn(self) -> None:
        running = {node.stdout: node for node in self.nodes.values() if node.is_running}
        if self.workload.keys and self.now() >= self._next_request:
            self._next_request = self.now() + self._rng.uniform(0, 2 / _REQUESTS_PER_S)
            self._random_request()
        for packet, arrives in self.network.due(self.now()):
            self._end(packet, arrives=arrives, was_held=False)
        for node in running.values():
            node.flush()
        wait_s = max(0, min(_TURN_LIMIT_S, self.network.next_arrival() - self.now()))
        for descriptor in select.select(list(running), [], [], wait_s)[0]:
            self._receive(running[descriptor])
        if self.now() >= self._next_watch:
            self.watch()

    def watch(self) -> None:
        """Raise ``TrialError`` if a node has exited by itself."""
        for node in self.nodes.values():
            if not node.is_running:
                continue
            node.unread_s()
            if why := node.process.ended():
                self._receive(node)
                when = "" if node.is_ready else " before it answered init"
                last = f" Last fault or repair: {self.faults[-1].text}." if self.faults else ""
                last = last or ("" if node.is_ready else " Each node starts in an empty directory.")
                raise TrialError(f"{node.name} {why}{when}.{last}", node.process.output())
        self._next_watch = self.now() + _WATCH_EVERY_S

    def _random_request(self) -> None:
        load = self.workload
        name = self._rng.choice(self.names)
        clients = [(name, number) for number in range(_CLIENTS_PER_NODE_COUNT)]
        client = next((client_id for client_id in clients if not self._is_waiting(client_id)), None)
        if client and self.nodes[name].is_ready:
            function = "read" if name in load.read_only else self._rng.choice(_FUNCTIONS)
            diverted_to = None if function == "read" else load.diverted_to
            key = diverted_to or self._rng.choice(load.keys)
            # A cas without a value to expect must fail, and the episodes wait for writes.
            if function == "cas" and not self.clients.has_seen_value(key):
                function = "write"
            self.request(name, function, key)
            self._last_requests[client] = self.clients.operations[-1]

    def _is_waiting(self, client: tuple[str, int]) -> bool:
        request = self._last_requests.get(client)
        if request is None or request.end is not None:
            return False
        # The longer a node has been silent under the same fault, the longer its clients wait.
        fault_ns = self.faults[-1].at if self.faults else 0
        silent_ns = request.start - max(self.clients.last_reply_ns[request.node], fault_ns)
        return self.now_ns() - request.start < max(self.clients.timeout_s * 1e9, silent_ns / 5)

    def _receive(self, node: Node) -> None:
        text = ""
        try:
            for message in node.receive():
                text = message.text
                self._noise_counts[node.name] += -1 if self._route(node, message) else 1
                text = ""
        except ProtocolError as error:
            printed = text and f" It printed: {quoted(text)}"
            raise TrialError(f"{node.name} {error}{printed}", node.process.output()) from None
        if self._noise_counts[node.name] + node.reader.blank_count > NOISE_LIMIT_COUNT:
            raise TrialError(
                f"{node.name} floods its output: it printed over {NOISE_LIMIT_COUNT:,} blank lines "
                "or messages that are neither for a node nor a reply to an open request.",
                node.process.output(),
            )

    def _route(self, sender: Node, message: Message) -> bool:
        """Pass a message on, and return whether it has a recipient."""
        now_ns = self.now_ns()
        if isinstance(message.dest, str) and message.dest in self.nodes:
            packet = Packet(sender.name, message.dest, message.line)
            self.journal.send(now_ns, packet)
            self.network.send(packet, now_ns / 1e9)
            return True
        self.journal.add(now_ns, sender.name, "reply", message.line)
        if message.dest in _SERVICES:
            raise ProtocolError(
                f"sent a message to Maelstrom's built-in {message.dest} service. Paxos Lab has no "
                "such services: it tests programs that replicate the data themselves."
            )
        if message.dest == "c0":
            if not sender.is_ready and message.body.get("type") != "init_ok":
                raise ProtocolError("answered init with something other than init_ok.")
            was_ready, sender.is_ready = sender.is_ready, True
            return not was_ready
        return self.clients.on_reply(message.dest, message.body, now_ns)
