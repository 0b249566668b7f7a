"""Start-up, health reporting and shutdown, which are the same for both protocols."""

import asyncio
import os
from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NoReturn

import grpc
from grpc_health.v1 import health, health_pb2

from node.config import Config
from node.log import STANDARD_OUTPUT, Log, Output
from node.rpc.base_control import CONTROL
from node.rpc.handlers import PAXOS
from node.rpc.links import Links, Peer
from node.rpc.pending_rules import PollingGate
from node.rpc.rejections import Refusals
from node.runtime.failpoints import Failpoints
from node.runtime.signals import STOP_SIGNALS, allow_stop_signals
from node.runtime.tasks import Tasks
from node.state.files import RealFiles
from node.state.formatting import names_of
from node.state.io_thread import DiskThread
from paxos.protocol import majority
from paxos.rng import Rng
from paxos.storage import (
    ForeignDirectory,
    Recovered,
)


class BaseNode(ABC):
    """A running node without its protocol. A subclass adds the driver and the services."""

    # A subclass creates these, because they depend on its driver or its streams.
    _disk: DiskThread
    _peers: Mapping[int, Peer]
    _links: Links

    def __init__(self, config: Config, files: RealFiles, recovered: Recovered) -> None:
        loop = asyncio.get_running_loop()
        self.stop_reason: asyncio.Future[str] = loop.create_future()
        self.refusal: ForeignDirectory | None = None
        self._config = config
        self._recovered = recovered
        seed = config.seed
        if seed is None:
            seed = int.from_bytes(os.urandom(8), "big")
        self._rng = Rng(seed)

        self._log = Log(config.node, recovered.incarnation, Output(STANDARD_OUTPUT))
        self._tasks = Tasks(self._log)
        loop.set_exception_handler(self._tasks.on_loop_error)
        self._gate = PollingGate(
            self._log.write, self._rng, config.held_limit_count, files.directory
        )
        self._files = files
        self._failpoints = Failpoints(self._log.write, self._log.write_last, files)
        self._refusals = Refusals(self._log, config.refusal_interval_ms)
        self._health = health.aio.HealthServicer()
        self._driving: asyncio.Task[None] | None = None

    @abstractmethod
    def _recover(self) -> None:
        """Log the events from ``node_started`` to ``node_ready``."""

    @abstractmethod
    async def _drive(self) -> None:
        """Run the driver until :meth:`_stop_driver` is called."""

    @abstractmethod
    def _stop_driver(self) -> None:
        """Make the driver stop after its current batch."""

    @abstractmethod
    def _close_streams(self) -> None:
        """End the peers' streams, which would otherwise delay the server's shutdown."""

    @abstractmethod
    def _add_services(self, server: grpc.aio.Server, *, with_control: bool) -> None:
        """Register the services of the public server or of the control server."""

    async def start(self, public: grpc.aio.Server, control: grpc.aio.Server) -> None:
        """Log the recovered state, then start serving."""
        self._recover()
        for name in STOP_SIGNALS:
            asyncio.get_running_loop().add_signal_handler(
                name, self._ask_to_stop, f"received {name.name}"
            )
        allow_stop_signals()
        self._driving = self._tasks.begin(self._drive())
        # No task runs before the first await, so the Control service installs any pending filter
        # rules before the driver sends a message.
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
        self._stop_driver()
        assert self._driving is not None, "stop() was called before start()"
        await self._driving
        for peer in self._peers.values():
            peer.stream.hurry()
        self._close_streams()
        await self._stop_serving(servers, self._config.stop_grace_ms / 1000)
        await self._tasks.cancel_all()
        for peer in self._peers.values():
            await peer.close()
        self._refusals.flush()
        self._disk.close()
        if self._config.health_file:
            Path(self._config.health_file).unlink(missing_ok=True)  # noqa: ASYNC240 - on tmpfs
        self._log.write_last({"event": "node_stopped", "reason": reason})

    async def _stop_serving(self, servers: Iterable[grpc.aio.Server], grace_s: float) -> None:
        """Stop the servers. The driver has already stopped."""
        await asyncio.gather(*(server.stop(grace_s) for server in servers))

    def end_for(self, error: Exception) -> NoReturn:
        """Exit the process immediately because of an unexpected error."""
        self._tasks.end_for(error)

    def _ask_to_stop(self, reason: str) -> None:
        if not self.stop_reason.done():
            self.stop_reason.set_result(reason)

    def _on_foreign(self, peer: Peer) -> None:
        """Stop the node if a majority of the members all report the same other cluster identity.

        In that case this node is the outsider: its disk belongs to another cluster.
        """
        theirs = peer.other_identity
        others = [number for number, other in self._peers.items() if other.other_identity == theirs]
        if len(others) >= majority(len(self._config.members)):
            self.refusal = ForeignDirectory(
                f"{self._files}: this is the state of another cluster of the same name: its "
                f"identity is {self._recovered.identity}, and that of {names_of(others)} is "
                f"{theirs}. Give the node its own directory."
            )
            self._ask_to_stop(str(self.refusal))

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
