"""etcd's KV service, and three methods of its Maintenance and Cluster services."""

import asyncio
from collections.abc import Callable, Mapping
from typing import Any, Final

import grpc
from google.protobuf.message import Message

from node.multi.etcd_api import kv_codec, kv_names, kv_responses
from node.multi.etcd_api.kv_calls import (
    Context,
    Submitter,
    Unsupported,
    abort,
    check_known_fields,
    unary_handler,
)
from node.multi.etcd_api.reply_budget import Guard, ReplyBudget
from node.rpc.handlers import ETCD_PACKAGES
from node.wire import kv_pb2 as wire
from paxos.multi_protocol.commands import Command, Result
from paxos.multi_protocol.replica import Replica
from paxos.protocol import NodeId, node_name

DEFAULT_TIMEOUT_S: Final = 30.0
"""The timeout of calls without a deadline, which would otherwise pile up if there is no quorum."""
VERSION: Final = "3.4.0-paxos-lab"
"""The version that ``Status`` reports. Clients parse it as the version of etcd's API."""

_LULL_S: Final = 0.05
_LIST_ALARMS: Final = 0
_CLEAR_ALARM: Final = 2


class KvService(grpc.GenericRpcHandler):
    """The handlers of all of etcd's methods, including those that are refused.

    Args:
        addresses: the host and port of each member, as far as this node knows them.
        guard: see :class:`ReplyBudget`.

    Attributes:
        handlers: the handler of each method. The node adds those for leases and watches.
    """

    def __init__(self, submitter: Submitter, addresses: Mapping[NodeId, str], guard: Guard) -> None:
        self._addresses = addresses
        self._call_count = 0
        self._submitter = submitter
        driver = submitter.driver
        self._driver = driver
        self._header = submitter.header
        self.budget = ReplyBudget(
            lambda: driver.replica.learner.store, submitter.default_timeout_s, guard
        )
        self.handlers = {
            kv_names.RANGE: self._through_log(wire.RangeRequest, kv_codec.range_command),
            kv_names.PUT: self._through_log(wire.PutRequest, kv_codec.put_command),
            kv_names.DELETE_RANGE: self._through_log(
                wire.DeleteRangeRequest, kv_codec.delete_command
            ),
            kv_names.TXN: self._through_log(wire.TxnRequest, kv_codec.txn_command),
            kv_names.STATUS: unary_handler(wire.StatusRequest, self._status),
            kv_names.ALARM: unary_handler(wire.AlarmRequest, self._alarm),
            kv_names.MEMBER_LIST: unary_handler(wire.MemberListRequest, self._member_list),
        }

    def service(self, handler_call_details: grpc.HandlerCallDetails) -> Any:
        """Return the handler of a method, or ``None`` if the method is not etcd's."""
        method = handler_call_details.method
        handler = self.handlers.get(method)
        self._call_count += handler is not None
        if handler is None and method.startswith(ETCD_PACKAGES):
            return _unimplemented(method)
        return handler

    async def wait_for_lull(self, timeout_s: float) -> None:
        """Wait until clients' calls pause, because a server that stops cancels the arriving ones."""
        for _ in range(int(timeout_s / _LULL_S)):
            before = self._call_count
            await asyncio.sleep(_LULL_S)
            if self._call_count == before:
                return

    def _through_log[Request: kv_codec.Request](
        self, request_class: type[Request], to_command: Callable[[Request], Command]
    ) -> Any:
        async def respond(request: Request, context: Context) -> Message:
            command = to_command(request)

            async def run() -> tuple[Result, Message]:
                result = self._submitter.check(await self._submitter.submit(command, context))
                header = self._header(result.revision)
                return result, kv_responses.response(request, command, result, header)

            return await self.budget.run(request, command, context, run)

        return unary_handler(request_class, respond)

    async def _status(self, request: wire.StatusRequest, _context: Context) -> Message:
        check_known_fields(request)
        replica = self._driver.replica
        store = replica.learner.store
        highest = replica.elector.highest
        # etcdctl divides by the size.
        size_bytes = max(store.byte_count, 1)
        return wire.StatusResponse(
            header=self._header(store.revision),
            version=VERSION,
            db_size=size_bytes,
            db_size_in_use=size_bytes,
            leader=_known_leader(replica),
            raft_term=highest.round,
            raft_index=replica.learner.applied,
            raft_applied_index=replica.learner.applied,
            is_learner=replica.context.node_id in replica.learner.membership.spares,
        )

    async def _alarm(self, request: wire.AlarmRequest, _context: Context) -> Message:
        check_known_fields(request)
        if request.action not in (_LIST_ALARMS, _CLEAR_ALARM):
            raise Unsupported(
                f"AlarmRequest.action {request.action} is not supported; the store has no alarms"
            )
        return wire.AlarmResponse(header=self._header(self._driver.replica.learner.store.revision))

    async def _member_list(self, request: wire.MemberListRequest, _context: Context) -> Message:
        check_known_fields(request)
        spares = self._driver.replica.learner.membership.spares
        response = wire.MemberListResponse(header=self._header(0))
        for member in self._driver.replica.context.members:
            # A node serves peers and clients on the same port.
            urls = [f"http://{self._addresses[member]}"] if member in self._addresses else []
            response.members.add(
                id=member,
                name=node_name(member),
                peer_urls=urls,
                client_urls=urls,
                is_learner=member in spares,
            )
        return response


def _known_leader(replica: Replica) -> int:
    """Return the node that this node believes to lead, or 0. As in etcd, a candidate knows none."""
    context = replica.context
    links_down = replica.elector.links_down
    if replica.leader.leads:
        connected = set(context.members) - links_down
        return context.node_id if replica.learner.membership.is_quorum(connected) else 0
    peer = replica.elector.leading_peer
    return 0 if peer is None or peer in links_down else peer


def _unimplemented(method: str) -> Any:
    text = (
        f"{method.partition('.')[2]:.80} is not supported; this teaching store has only "
        "KV/Range, KV/Put, KV/DeleteRange, KV/Txn, the services Lease and Watch, "
        "Maintenance/Status, Maintenance/Alarm and Cluster/MemberList"
    )

    async def handle(_requests: object, context: Context) -> None:
        await abort(context, Unsupported(text))

    # On the wire every call is a stream, so this handler also serves unary methods.
    return grpc.stream_stream_rpc_method_handler(handle)
