"""A Multi-Paxos node's Control service, and its Paxos service for handshakes and probes only."""

import asyncio
import heapq
from collections.abc import Callable
from dataclasses import asdict, replace
from typing import Any, Final

import grpc

from node.config import BOUNDS, Config
from node.log import Log
from node.multi.driver import Driver
from node.multi.etcd_api.kv_service import DEFAULT_TIMEOUT_S
from node.multi.inputs import OTHER_INPUTS, OutcomeUnknown
from node.multi.manual import ManualTransport
from node.multi.network import Network
from node.rpc.base_control import BaseControl
from node.rpc.handlers import PAXOS, Behaviour, Context
from node.rpc.identity import check_identity
from node.rpc.message_filter import Gate
from node.rpc.rejections import Refused
from node.runtime.failpoints import Failpoints
from node.state.files import RealFiles
from node.state.multi.voting_disks import voting_disk_in
from node.wire import control_pb2 as wire
from node.wire import paxos_pb2
from node.wire.errors import WireError
from node.wire.limits import NUMBER_LIMIT
from paxos.faults.gate import PROBE
from paxos.multi_protocol.calls import CallRefused
from paxos.multi_protocol.commands import Command, Status
from paxos.multi_protocol.data import InvalidCommand, bytes_of
from paxos.multi_protocol.kv.keys import entry_bytes
from paxos.multi_protocol.messages import KINDS
from paxos.multi_protocol.store import Store
from paxos.protocol import Ballot, node_name

ENTRIES_LIMIT_BYTES: Final = 1024 * 1024
"""The total size of the keys and values in one reply of ``ReplicaState``."""
LAST_CHANGE_SLOT: Final = 4 * 10**15
"""The slot after which the node refuses changes of voters and disks.

Each change skips the rest of an epoch, and the cluster would stop for good at the codec's
``MAX_NUMBER``. The slots in between are kept for clients' commands.
"""


class MultiControl(BaseControl):
    """Handlers of the Control service."""

    _message_kinds = frozenset({*KINDS.values(), PROBE})
    _input_kinds = frozenset({*KINDS.values(), *OTHER_INPUTS.values()})

    def __init__(
        self,
        config: Config,
        log: Log,
        driver: Driver,
        gate: Gate,
        network: Network,
        failpoints: Failpoints,
        files: RealFiles,
        manual: ManualTransport | None,
        stop: Callable[[str], None],
    ) -> None:
        links = network.links
        peers = network.peers
        super().__init__(config, log, gate, links, peers, failpoints, files, manual, stop)
        self._driver = driver
        self._replica = driver.replica
        self._first_settings = driver.replica.context.settings

    async def info(self, _request: wire.InfoRequest, _context: Context) -> wire.InfoReply:
        """Report the node's identity, links and active faults."""
        replica = self._replica
        return self._info(max(replica.learner.applied, *replica.acceptor.accepted, 0))

    async def configure(
        self, _request: wire.ConfigureRequest, _context: Context
    ) -> wire.ConfigureReply:
        """Reject the call, which only a single-decree node answers."""
        raise _another_protocol(self._log.node, "call ConfigureReplica instead of Configure")

    async def set_next_round(
        self, _request: wire.SetNextRoundRequest, _context: Context
    ) -> wire.SetNextRoundReply:
        """Reject the call, which only a single-decree node answers."""
        raise _another_protocol(self._log.node, "SetNextRound needs single-decree Paxos")

    async def replica_state(
        self, request: wire.ReplicaStateRequest, _context: Context
    ) -> wire.ReplicaStateReply:
        """Report the replica's state from memory, which may be one batch ahead of the disk."""
        replica = self._replica
        leader = replica.leader
        learner = replica.learner
        store = replica.learner.store
        names = map(node_name, self._config.members)
        role = "follower" if leader.ballot is None else "leader" if leader.leads else "candidate"
        return wire.ReplicaStateReply(
            role=role,
            highest=_ballot(replica.elector.highest),
            promised=_ballot(replica.acceptor.promised),
            applied_slot=learner.applied,
            checkpoint_slot=learner.snapshot.slot,
            accepted_slots=[
                slot for slot, _ in replica.acceptor.accepted_from(learner.applied + 1)
            ],
            epoch=learner.epoch,
            disk=replica.context.disk,
            votes=replica.learner.has_voting_disk,
            voters=sorted(learner.membership.voters),
            voting_disks={name: store.configuration.voting_disk(name) for name in names},
            revision=store.revision,
            key_count=len(store.entries),
            store_bytes=store.byte_count,
            session_count=len(store.sessions),
            lease_count=len(store.leases),
            entries=_first_entries(store, request.key_limit),
            settings=asdict(replica.context.settings),
            durable_voting_disk=voting_disk_in(self._driver.durable_store, self._log.node),
            store=store.dump() if request.with_store else "",
        )

    async def admit(self, request: wire.AdmitRequest, _context: Context) -> wire.AdmitReply:
        """Give a member's vote to a new disk, and reply when this node has applied the command."""
        if request.node_id not in self._config.members:
            raise WireError("bad node", f"n{request.node_id} is not a member of this cluster")
        node = node_name(request.node_id)
        command = Command("", 0, "admit", node, request.disk, expected=request.epoch)
        return await self._end_epoch(command)

    async def set_voters(
        self, request: wire.SetVotersRequest, _context: Context
    ) -> wire.AdmitReply:
        """Name the next epoch's voters, and reply when this node has applied the command."""
        if unknown := set(request.voters).difference(self._config.members):
            raise WireError("bad node", f"n{min(unknown)} is not a member of this cluster")
        voters = " ".join(map(node_name, sorted(set(request.voters))))
        return await self._end_epoch(Command("", 0, "voters", "", voters, expected=request.epoch))

    async def _end_epoch(self, command: Command) -> wire.AdmitReply:
        if self._replica.learner.applied > LAST_CHANGE_SLOT:
            raise Refused(
                grpc.StatusCode.FAILED_PRECONDITION,
                "not taken",
                f"the cluster is in epoch {self._replica.learner.epoch:,}, and keeps its remaining "
                "slots for clients; to change voters or disks, copy the keys to a new cluster",
            )
        try:
            async with asyncio.timeout(DEFAULT_TIMEOUT_S):
                result = await self._driver.submit(command, None)
        except InvalidCommand as error:
            raise WireError("bad admit", str(error)) from error
        except CallRefused as error:
            raise Refused(grpc.StatusCode.UNAVAILABLE, "not taken", str(error)) from error
        except (OutcomeUnknown, TimeoutError) as error:
            reason = str(error) or f"no result within {DEFAULT_TIMEOUT_S:g} s"
            text = f"the outcome is unknown: {reason}"
            raise Refused(grpc.StatusCode.UNKNOWN, "no result", text, skip_log=True) from error
        return wire.AdmitReply(admitted=result.status is Status.OK, revision=result.revision)

    async def configure_replica(
        self, request: wire.ConfigureReplicaRequest, _context: Context
    ) -> wire.ConfigureReplicaReply:
        """Change or restore the replica's settings. An invalid request changes nothing."""
        context = self._replica.context
        first_settings = asdict(self._first_settings)
        changes = dict(sorted(request.settings.items()))
        for name, value in changes.items():
            if name not in first_settings:
                raise WireError(
                    "bad settings",
                    f"unknown setting {name!r:.40}; choose from {', '.join(first_settings)}",
                )
            minimum, maximum = BOUNDS[name]
            if not minimum <= value <= maximum:
                raise WireError(
                    "bad settings", f"{name} is {value}: it must be {minimum} to {maximum}"
                )
        if request.restore and context.settings != self._first_settings:
            changes = first_settings | changes
        if request.restore:
            # An explicit checkpoint_slot_count can equal the default, but has another meaning.
            context.settings = self._first_settings
        if changes:
            context.settings = replace(context.settings, **changes)
            slots = {"first_instance": 1, "last_instance": NUMBER_LIMIT}
            self._log.write({"event": "settings_changed", **slots, "settings": changes})
        return wire.ConfigureReplicaReply()


def paxos_behaviours(config: Config, log: Log, identity: str) -> dict[str, Behaviour]:
    """Return handlers that reject the single-decree calls, except for handshakes and probes."""

    async def reject(_request: Any, _context: Context) -> paxos_pb2.StatusReply:
        raise _another_protocol(log.node, "use the key-value API instead of the Paxos service")

    async def status(request: paxos_pb2.StatusRequest, context: Context) -> paxos_pb2.StatusReply:
        check_identity(context, log.node, identity)
        if request.instance != NUMBER_LIMIT or request.source:
            return await reject(request, context)
        return paxos_pb2.StatusReply(
            node_id=config.node, incarnation=log.incarnation, identity=identity
        )

    return {name: status if name == "Status" else reject for name in PAXOS.methods_by_name}


def _another_protocol(node: str, advice: str) -> Refused:
    sentence = f"{node} runs Multi-Paxos; {advice}"
    return Refused(grpc.StatusCode.FAILED_PRECONDITION, "another protocol", sentence)


def _ballot(ballot: Ballot) -> paxos_pb2.Ballot:
    return paxos_pb2.Ballot(round=ballot.round, node_id=ballot.node_id)


def _first_entries(store: Store, count: int) -> list[wire.StoreEntry]:
    entries = []
    size_bytes = 0
    for key in heapq.nsmallest(count, store.entries, key=bytes_of):
        entry = store.entries[key]
        size_bytes += entry_bytes(key, entry.value)
        if size_bytes > ENTRIES_LIMIT_BYTES:
            break
        fields: dict[str, Any] = {
            f"binary_{name}" if isinstance(content, bytes) else name: content
            for name, content in {"key": key, **entry.fields()}.items()
        }
        entries.append(wire.StoreEntry(**fields))
    return entries
