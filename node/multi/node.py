"""Assembly of a Multi-Paxos node.

A client's command passes through ``etcd_api`` to the ``driver``, which steps the replica. The
``executor`` writes the disk and the event log, answers clients, and passes messages to ``network``
and ``streams``. A peer's message arrives through ``streams``, ``network`` and ``codec``.
"""

import asyncio
from collections.abc import Iterable
from dataclasses import asdict, fields
from typing import Final

import grpc
from grpc_health.v1 import health
from grpc_health.v1.health_pb2_grpc import add_HealthServicer_to_server
from grpc_reflection.v1alpha import reflection

from node.base_node import BaseNode
from node.config import Config
from node.multi.driver import Driver
from node.multi.etcd_api.kv_calls import Submitter
from node.multi.etcd_api.kv_service import DEFAULT_TIMEOUT_S, KvService
from node.multi.etcd_api.lease_service import LeaseService
from node.multi.etcd_api.pulse import Pulse
from node.multi.etcd_api.watch_service import WatchService
from node.multi.history_file import restore_history, save_history
from node.multi.manual import ManualTransport
from node.multi.network import Network
from node.multi.services import MultiControl, paxos_behaviours
from node.rpc.base_control import CONTROL
from node.rpc.handlers import PAXOS, handlers
from node.state.files import RealFiles
from node.state.io_thread import DiskThread
from paxos.multi_protocol.context import Context, Settings
from paxos.multi_protocol.election_mixins import without_pre_vote
from paxos.multi_protocol.recorder import recovered_event
from paxos.multi_protocol.records import recover
from paxos.multi_protocol.replica import Replica
from paxos.protocol import node_name
from paxos.protocols import ProtocolName
from paxos.storage import Recovered, Storage

_GOAWAY_S: Final = 0.1
"""The time that gRPC gets to send HTTP/2's GOAWAY. It does not report when it has done so."""


class MultiNode(BaseNode):
    """A running Multi-Paxos node and its components.

    Args:
        replica_class: the correct replica or a broken variant.
        files: the state directory under ``storage``, for injecting disk faults.
    """

    def __init__(
        self,
        config: Config,
        replica_class: type[Replica],
        files: RealFiles,
        storage: Storage,
        recovered: Recovered,
    ) -> None:
        super().__init__(config, files, recovered)
        stored = recover(recovered.checkpoint, recovered.instances, recovered.chosen)
        self._recovered_event = recovered_event(stored)
        # The replica owns the values now. Drop the other references so that they can be freed.
        recovered.instances.clear()
        settings = Settings(**{f.name: getattr(config, f.name) for f in fields(Settings)})
        limits = config.limits
        context = Context(config.node, config.members, settings, recovered.disk, limits)
        # The scenario of a broken variant needs rival leaders, which a pre-vote would prevent.
        if replica_class is not Replica or config.unsafe_manual or config.unsafe_no_pre_vote:
            replica_class = without_pre_vote(replica_class)

        self._disk = DiskThread(storage, lambda: self._driver.is_calm)
        self._network = Network(
            config, recovered.identity, self._gate, self._log, self._refusals, self._tasks
        )
        self._peers = self._network.peers
        self._links = self._network.links
        self._links.on_foreign = self._on_foreign
        self._manual = (
            ManualTransport(config.node, config.members, limits) if config.unsafe_manual else None
        )
        self._driver: Driver = Driver(
            config,
            replica_class(context, stored),
            self._log,
            self._disk,
            self._failpoints,
            self._rng,
            self._manual or self._network,
        )
        restore_history(files.directory, self._driver.replica.learner.store, stored.store)
        self._network.serve(self._driver)
        if self._manual is not None:
            self._manual.serve(self._driver)

        member_addresses = (*config.peers, (config.node, config.listen[0]))
        pulse = Pulse(self._driver)
        self._pulse = pulse
        submitter = Submitter(pulse, DEFAULT_TIMEOUT_S)
        addresses = {node: str(address) for node, address in member_addresses}
        etcd = KvService(submitter, addresses, pulse.unless_cut_off)
        self._etcd = etcd
        leases = LeaseService(submitter, etcd.budget, pulse, self._tasks)
        self._watches = WatchService(self._driver, submitter, pulse, self._log, self._tasks)
        etcd.handlers |= leases.handlers | self._watches.handlers

    async def stop(self, reason: str, servers: Iterable[grpc.aio.Server]) -> None:
        """Refuse new commands, let the open calls finish, and then stop."""
        self._pulse.stop()
        # With manual delivery no message arrives by itself, so waiting would not help.
        if self._manual is None:
            await self._driver.drain(self._config.stop_drain_ms / 1000)
            await self._etcd.wait_for_lull(self._config.stop_grace_ms / 1000)
        await super().stop(reason, servers)

    async def _stop_serving(self, servers: Iterable[grpc.aio.Server], grace_s: float) -> None:
        await self._watches.send_positions(grace_s)
        # A client opens an ended stream again at once. If that call arrives as the server stops,
        # gRPC ends it with CANCELLED, and etcd's Go client gives up. So the streams end only after
        # the server's GOAWAY, which makes the client choose another connection.
        asyncio.get_running_loop().call_later(min(_GOAWAY_S, grace_s / 2), self._pulse.end_streams)
        await super()._stop_serving(servers, grace_s)
        history = self._driver.replica.learner.store.history
        save_history(self._files.directory, history, self._driver.durable_store)

    def _recover(self) -> None:
        config = self._config
        log = self._log
        replica = self._driver.replica
        log.write(
            {
                "event": "node_started",
                "cluster": config.cluster,
                "members": [node_name(member) for member in config.members],
                "settings": asdict(replica.context.settings),
                "variant": config.unsafe_variant or None,
                "protocol": ProtocolName.MULTI.value,
                "disk": replica.context.disk,
                **replica.context.limits.event_fields(),
            }
        )
        if self._recovered.torn is not None:
            log.write(self._recovered.torn.line())
        log.write(self._recovered_event)
        log.write({"event": "node_ready", "instance_count": len(replica.acceptor.accepted)})
        self._driver.apply_marked_slots()

    async def _drive(self) -> None:
        # With manual delivery, a pulse would add messages that nobody has asked for.
        if self._manual is None:
            self._tasks.spawn(self._pulse.run())
        await self._driver.run()

    def _stop_driver(self) -> None:
        self._driver.stop()

    def _close_streams(self) -> None:
        self._network.incoming.close()

    def _add_services(self, server: grpc.aio.Server, *, with_control: bool) -> None:
        paxos = paxos_behaviours(self._config, self._log, self._recovered.identity)
        served = [handlers(PAXOS, paxos, self._refusals, self._tasks)]
        names = [health.SERVICE_NAME, reflection.SERVICE_NAME]
        if with_control:
            control = MultiControl(
                self._config,
                self._log,
                self._driver,
                self._gate,
                self._network,
                self._failpoints,
                self._files,
                self._manual,
                self._ask_to_stop,
            )
            served.append(handlers(CONTROL, control.behaviours(), self._refusals, self._tasks))
            names.append(CONTROL.full_name)
        else:
            served.append(self._network.incoming.handler())
        server.add_generic_rpc_handlers([self._etcd, *served])
        add_HealthServicer_to_server(self._health, server)
        reflection.enable_server_reflection(names, server)
