"""Assembly, start-up and shutdown of a node.

A request passes through ``paxos_service`` or ``peers_service``, ``codec`` and
``driver`` to the protocol core. ``effects`` then writes the disk and the log, and
replies. The core's own requests leave through ``message_filter``, ``peer_client`` and
``stream``, and their replies return through ``codec`` and ``message_filter``.
"""

import asyncio
import os
from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import Final, NoReturn

import grpc
from grpc_health.v1 import health, health_pb2
from grpc_health.v1.health_pb2_grpc import add_HealthServicer_to_server
from grpc_reflection.v1alpha import reflection

from node.codec import Codec
from node.config import Address, BadConfiguration, Config
from node.log import STANDARD_OUTPUT, Log, Output
from node.rpc.catchup import Catchup
from node.rpc.control_service import CONTROL, ControlService
from node.rpc.manual_transport import Hand
from node.rpc.message_filter import Gate
from node.rpc.paxos_service import PAXOS, PaxosService, handlers
from node.rpc.peer_client import Carrier, Links, Peer
from node.rpc.peers_service import PeersService
from node.rpc.rejections import Refusals
from node.runtime._signals import STOP_SIGNALS, allow_stop_signals
from node.runtime.driver import Driver
from node.runtime.failpoints import Failpoints
from node.runtime.memory_limit import Room
from node.runtime.shutdown import EXIT_STOPPED, Tasks
from node.state.files import RealFiles
from node.state.formatting import names_of
from node.state.io_thread import DiskThread
from node.unsafe import CORRECT, NodeParts
from paxos.chance import Chance
from paxos.events import Line
from paxos.protocol import ROLES, Roles, majority, node_name
from paxos.recorder import recovered_line
from paxos.storage import (
    KEEPING,
    ForeignDirectory,
    Keeping,
    NotFormatted,
    Recovered,
    Storage,
    StorageFailed,
    open_storage,
)

_PICK_UP_LIMIT_S: Final = 600
"""How long a call may wait inside gRPC for the event loop."""


def server_options(config: Config) -> list[tuple[str, int]]:
    """Return the gRPC options of the node's servers."""
    return [
        # Allow the keepalive pings with which peers detect a dead link.
        ("grpc.http2.min_ping_interval_without_data_ms", 500),
        ("grpc.http2.max_ping_strikes", 0),
        ("grpc.keepalive_permit_without_calls", 1),
        ("grpc.max_receive_message_length", config.message_limit_bytes),
        # By default, gRPC cancels calls that a busy node has not yet picked up: some once
        # 1,000 are waiting, and all after 30 s. Apply the node's own limits instead.
        ("grpc.server.max_pending_requests", config.call_limit_count),
        ("grpc.server.max_pending_requests_hard_limit", 2 * config.call_limit_count),
        ("grpc.server_max_unrequested_time_in_server", _PICK_UP_LIMIT_S),
        # Make a port in use an error. Otherwise two nodes would share its calls.
        ("grpc.so_reuseport", 0),
    ]


async def serve(config: Config, played: NodeParts = CORRECT) -> int:
    """Run a node until it is asked to stop.

    Args:
        played: the roles and storage to run, possibly those of a broken variant.

    Returns:
        The exit code.

    Raises:
        BadConfiguration: an address cannot be bound, or the health file's directory
            does not exist. The disk was not touched.
        StorageError: the state directory cannot be used.
    """
    if config.health_file and not Path(config.health_file).parent.is_dir():
        raise BadConfiguration(
            f"PAXOS_HEALTH_FILE must be in a directory that exists (got {config.health_file!r})"
        )
    # Bind first: opening the disk starts a new incarnation, which a busy port would waste.
    public = _server(config, config.listen, "PAXOS_LISTEN", stream_count=len(config.peers))
    control = _server(config, (config.control_listen,), "PAXOS_CONTROL_LISTEN")
    files = RealFiles(Path(config.state_dir))
    storage, recovered = _open(files, config, played.keeping)
    node = Node(config, played.roles, files, storage, recovered)
    try:
        await node.start(public, control)
        reason = await node.stop_reason
        await node.stop(reason, (public, control))
    except Exception as error:  # Top-level handler: log why the node stopped.
        node.end_for(error)
    files.close()
    if node.refusal is not None:
        raise node.refusal
    return EXIT_STOPPED


class Node:
    """A running node and its components.

    Args:
        files: the state directory under ``storage``, for injecting disk faults.
    """

    def __init__(
        self,
        config: Config,
        roles: Roles,
        files: RealFiles,
        storage: Storage,
        recovered: Recovered,
    ) -> None:
        loop = asyncio.get_running_loop()
        self.stop_reason: asyncio.Future[str] = loop.create_future()
        self.refusal: ForeignDirectory | None = None
        self._config = config
        self._recovered = recovered
        self._roles = roles
        seed = config.seed
        if seed is None:
            seed = int.from_bytes(os.urandom(8), "big")
        chance = Chance(seed)

        self._log = Log(config.node, recovered.incarnation, Output(STANDARD_OUTPUT))
        self._tasks = Tasks(self._log)
        loop.set_exception_handler(self._tasks.on_loop_error)
        self._disk = DiskThread(storage, lambda: self._driver.is_calm)
        self._gate = Gate(self._log.write, chance, config.held_limit_count)
        self._files = files
        self._failpoints = Failpoints(self._log.write, self._log.write_last, files)
        self._refusals = Refusals(self._log, config.refusal_interval_ms)
        self._codec = Codec(config.node, config.members)
        self._peers = {
            peer: Peer(peer, address, config, recovered.identity) for peer, address in config.peers
        }
        self._links = Links(config.node, self._peers, self._gate, self._log.write)
        self._carrier = Carrier(
            config.node,
            self._peers,
            self._codec,
            self._gate,
            self._links,
            self._log,
            self._tasks,
        )
        self._hand = Hand(config.node, config.members) if config.unsafe_manual else None
        self._driver: Driver = Driver(
            config.node,
            config.members,
            config.core(),
            self._log,
            self._disk,
            self._failpoints,
            chance,
            self._hand or self._carrier,
            config.batch_limit_count,
            config.queue_limit_count,
            roles.of_node(votes=recovered.votes),
            timers_run=self._hand is None,
            room=Room(config.state_limit_bytes),
            voters=None if self._hand else self._carrier,
            is_stalled=lambda peer: self._peers[peer].stream.is_stalled,
        )
        self._carrier.serve(self._driver)
        if self._hand is not None:
            self._hand.serve(self._driver)
        self._catchup = Catchup(
            self._driver,
            self._carrier,
            self._log,
            self._tasks,
            config.learn_interval_ms,
        )
        # With manual delivery every peer is always reachable, so link changes are ignored.
        if self._hand is None:
            self._links.on_up = self._on_link_up
        self._links.on_foreign = self._on_foreign
        self._paxos = PaxosService(
            config,
            self._codec,
            self._driver,
            self._log,
            identity=recovered.identity,
            votes=recovered.votes,
            is_stalled=self._disk.is_stalled,
        )
        self._streams = PeersService(
            config,
            self._paxos,
            self._driver,
            self._refusals,
            self._tasks,
            needs_receipts=lambda: roles is not ROLES or bool(self._failpoints.armed),
        )
        self._health = health.aio.HealthServicer()
        self._driving: asyncio.Task[None] | None = None

    async def start(self, public: grpc.aio.Server, control: grpc.aio.Server) -> None:
        """Log the recovered state, then start serving."""
        config, log = self._config, self._log
        started: Line = {
            "event": "node_started",
            "cluster": config.cluster,
            "members": [node_name(member) for member in config.members],
            "settings": config.shown(),
            "variant": config.unsafe_variant or None,
        }
        if not self._recovered.votes:
            started["votes"] = False
        log.write(started)
        if self._recovered.torn is not None:
            log.write(self._recovered.torn.line())
        # A broken variant may alter the stored state on recovery. Log and use the altered state.
        instances = {
            number: self._roles.recover(stored)
            for number, stored in self._recovered.instances.items()
        }
        for number, stored in instances.items():
            log.write(recovered_line(number, stored))
        log.write({"event": "node_ready", "instance_count": len(instances)})
        self._driver.recover(instances)
        # The driver owns these now. Drop the references so that their values can be freed.
        self._recovered.instances.clear()

        for name in STOP_SIGNALS:
            asyncio.get_running_loop().add_signal_handler(
                name, self._ask_to_stop, f"received {name.name}"
            )
        allow_stop_signals()
        self._driving = self._tasks.begin(self._driver.run())
        self._add_services(public, with_control=False)
        self._add_services(control, with_control=True)
        await public.start()
        await control.start()
        for service in ("", PAXOS.full_name, CONTROL.full_name):
            await self._health.set(service, health_pb2.HealthCheckResponse.SERVING)
        for peer in self._peers.values():
            self._tasks.spawn(self._links.watch(peer))
            self._tasks.spawn(peer.stream.keep(self._tasks))
        self._tasks.spawn(self._report_health())

    async def stop(self, reason: str, servers: Iterable[grpc.aio.Server]) -> None:
        """Finish the current batch, answer waiting callers and log ``node_stopped``."""
        await self._health.enter_graceful_shutdown()
        self._driver.stop()
        assert self._driving is not None, "what stops has started"
        await self._driving
        for peer in self._peers.values():
            peer.stream.hurry()
        self._streams.close()
        grace_s = self._config.stop_grace_ms / 1000
        await asyncio.gather(*(server.stop(grace_s) for server in servers))
        await self._tasks.cancel_all()
        for peer in self._peers.values():
            await peer.close()
        self._refusals.flush()
        self._disk.close()
        if self._config.health_file:
            Path(self._config.health_file).unlink(missing_ok=True)  # noqa: ASYNC240 - on tmpfs
        self._log.write_last({"event": "node_stopped", "reason": reason})

    def end_for(self, error: Exception) -> NoReturn:
        """Exit the process immediately because of an unexpected error."""
        self._tasks.end_for(error)

    def _ask_to_stop(self, reason: str) -> None:
        if not self.stop_reason.done():
            self.stop_reason.set_result(reason)

    def _on_link_up(self, peer: int) -> None:
        self._driver.link_up(peer)
        self._catchup.on_link_up(peer)

    def _on_foreign(self, peer: Peer) -> None:
        """Stop if a majority of the members share a cluster identity that is not this node's.

        This node's disk then belongs to another cluster.
        """
        theirs = peer.other_identity
        others = [number for number, one in self._peers.items() if one.other_identity == theirs]
        if len(others) >= majority(len(self._config.members)):
            self.refusal = ForeignDirectory(
                f"{self._files}: this is the state of another cluster of the same name: its "
                f"identity is {self._recovered.identity}, and that of {names_of(others)} is "
                f"{theirs}. Give the node its own directory."
            )
            self._ask_to_stop(str(self.refusal))

    def _add_services(self, server: grpc.aio.Server, *, with_control: bool) -> None:
        served = [handlers(PAXOS, self._paxos.behaviours(), self._refusals, self._tasks)]
        names = [PAXOS.full_name, health.SERVICE_NAME, reflection.SERVICE_NAME]
        if with_control:
            control = ControlService(
                self._config,
                self._log,
                self._driver,
                self._gate,
                self._links,
                self._peers,
                self._failpoints,
                self._files,
                self._hand,
                self._ask_to_stop,
            )
            served.append(handlers(CONTROL, control.behaviours(), self._refusals, self._tasks))
            names.append(CONTROL.full_name)
        else:
            served.append(self._streams.handler())
        server.add_generic_rpc_handlers(served)
        add_HealthServicer_to_server(self._health, server)
        reflection.enable_server_reflection(names, server)

    async def _report_health(self) -> None:
        """Keep the health service and the health file up to date. A stalled disk is unhealthy."""
        statuses = health_pb2.HealthCheckResponse
        was_stalled = False
        # Deliberately on the event loop, so that the file goes stale if the loop hangs.
        while True:
            is_stalled = self._disk.is_stalled()
            if is_stalled != was_stalled:
                was_stalled = is_stalled
                status = statuses.NOT_SERVING if is_stalled else statuses.SERVING
                for service in ("", PAXOS.full_name):
                    await self._health.set(service, status)
            if self._config.health_file and not is_stalled:
                Path(self._config.health_file).touch()  # noqa: ASYNC240 - on tmpfs
            await asyncio.sleep(self._config.health_interval_ms / 1000)


def _server(
    config: Config, addresses: tuple[Address, ...], setting: str, stream_count: int = 0
) -> grpc.aio.Server:
    server = grpc.aio.server(
        options=server_options(config),
        maximum_concurrent_rpcs=config.call_limit_count + stream_count,
    )
    for address in addresses:
        try:
            server.add_insecure_port(str(address))
        except RuntimeError as error:
            raise BadConfiguration(
                f"{setting}: cannot listen on {address}; the port is in use, or the address "
                "does not belong to this machine"
            ) from error
    return server


def _open(files: RealFiles, config: Config, keeping: Keeping) -> tuple[Storage, Recovered]:
    try:
        files.lock()
    except FileNotFoundError as error:
        raise NotFormatted(
            f"{files}: there is no such directory. A new cluster is formatted once, all nodes "
            "together (node format); if this node had a state, it is lost: leave it down"
        ) from error
    except OSError as error:
        raise StorageFailed(f"{files} can't be used: {error.strerror}") from error
    whose = config.cluster, config.node, config.members
    if keeping is KEEPING:
        return open_storage(files, *whose, identity=config.identity, marks=True)
    storage, recovered = keeping.open(files, *whose)
    # A broken storage variant creates its own disks. Report no identity, so that peers
    # accept the node and the consequences of the bug can be observed.
    return storage, replace(recovered, identity="")
