"""etcd's Lease service. ``paxos/multi_protocol/kv/leases.py`` and ``lease_clock.py`` say what a lease is.

A renewal goes through the log like a write, so a node without a majority cannot confirm one.
"""

import asyncio
from collections.abc import AsyncIterator
from typing import Any, Final

import grpc
from google.protobuf.message import Message

from node.multi.etcd_api import kv_names
from node.multi.etcd_api.kv_calls import (
    CallError,
    Context,
    Submitter,
    cause_of,
    check_known_fields,
    unary_handler,
)
from node.multi.etcd_api.kv_streams import Streams
from node.multi.etcd_api.pulse import Pulse
from node.multi.etcd_api.reply_budget import ReplyBudget
from node.multi.inputs import OutcomeUnknown
from node.runtime.tasks import Tasks
from node.wire import kv_streams_pb2 as wire
from paxos.multi_protocol.commands import MAX_TTL_S, MIN_TTL_S, Command, Result, Status
from paxos.multi_protocol.data import InvalidCommand, bytes_of

RENEWAL_TIMEOUT_S: Final = 2.0
"""Short, so that the client can still renew its lease at another node."""
MAX_RENEWAL_COUNT: Final = 64
"""The number of one stream's renewals in progress. They share slots; later ones wait in gRPC."""

_KEY_FRAMING_BYTES: Final = 3


class LeaseService:
    """The handlers of the Lease service."""

    def __init__(
        self, submitter: Submitter, budget: ReplyBudget, pulse: Pulse, tasks: Tasks
    ) -> None:
        self._submitter = submitter
        self._budget = budget
        self._replica = submitter.driver.replica
        self.handlers: dict[str, Any] = {
            kv_names.LEASE_GRANT: unary_handler(wire.LeaseGrantRequest, self._grant),
            kv_names.LEASE_REVOKE: unary_handler(wire.LeaseId, self._revoke),
            kv_names.LEASE_KEEP_ALIVE: Streams(pulse, tasks, wire.LeaseId, self._renew).handler,
            kv_names.LEASE_TIME_TO_LIVE: unary_handler(
                wire.LeaseTimeToLiveRequest, self._time_to_live
            ),
            kv_names.LEASE_LEASES: unary_handler(wire.LeaseLeasesRequest, self._leases),
        }

    async def _grant(self, request: wire.LeaseGrantRequest, context: Context) -> Message:
        check_known_fields(request)
        if request.ttl > MAX_TTL_S:
            reason = f"the limit is {MAX_TTL_S:,} seconds"
            raise CallError(
                grpc.StatusCode.OUT_OF_RANGE, "etcdserver: too large lease TTL", reason=reason
            )
        # As in etcd, a shorter TTL is raised to the minimum.
        ttl_s = max(request.ttl, MIN_TTL_S)
        lease = f"{request.id:x}" if request.id else None
        command = Command("", 0, "grant", "", lease=lease, ttl_s=ttl_s)
        result = self._submitter.check(await self._submitter.submit(command, context))
        if not result.lease:
            raise InvalidCommand("the session has already used this number for another write")
        header = self._submitter.header(result.revision)
        return wire.LeaseResponse(header=header, id=int(result.lease, 16), ttl=ttl_s)

    async def _revoke(self, request: wire.LeaseId, context: Context) -> Message:
        check_known_fields(request)
        result = self._missing(request.id) or await self._submitter.submit(
            _command("revoke", request.id), context
        )
        header = self._submitter.header(self._submitter.check(result).revision)
        return wire.LeaseResponse(header=header)

    async def _time_to_live(
        self, request: wire.LeaseTimeToLiveRequest, context: Context
    ) -> Message:
        check_known_fields(request)
        command = _command("leases", request.id)

        async def respond() -> tuple[Result, Message]:
            result = self._missing(request.id) or await self._submitter.submit(command, context)
            header = self._submitter.header(result.revision)
            response = wire.LeaseTimeToLiveResponse(header=header, id=request.id, ttl=-1)
            for lease in result.leases:
                response.ttl = self._replica.lease_clock.remaining_s(lease.ttl_s, lease.stamp)
                response.granted_ttl = lease.ttl_s
                response.keys.extend(map(bytes_of, lease.keys if request.keys else ()))
            return result, response

        # A lease may hold all keys of the store, so reading it counts as a range.
        leased = self._replica.learner.store.leased
        keys = leased.get(str(command.lease), ()) if request.keys else ()
        size_bytes = sum(len(bytes_of(key)) + _KEY_FRAMING_BYTES for key in keys)
        return await self._budget.run_estimated(size_bytes, 1, command, context, respond)

    async def _leases(self, request: wire.LeaseLeasesRequest, context: Context) -> Message:
        check_known_fields(request)
        command = Command("", 0, "leases", "")

        async def respond() -> tuple[Result, Message]:
            result = await self._submitter.submit(command, context)
            leases = [wire.LeaseId(id=int(state.lease, 16)) for state in result.leases]
            header = self._submitter.header(result.revision)
            return result, wire.LeaseLeasesResponse(header=header, leases=leases)

        return await self._budget.run_estimated(0, 1, command, context, respond)

    async def _renew(self, requests: AsyncIterator[wire.LeaseId], context: Context) -> None:
        """Renew the lease that each request names, and reply in the order of the requests."""
        free_places = asyncio.Semaphore(MAX_RENEWAL_COUNT)
        first_cause = cause_of(context)

        async def renew(lease_id: int, previous: asyncio.Task[None] | None) -> None:
            # A `command_invoked` event describes one command, so only the first can have it.
            cause = first_cause if previous is None else None
            result = self._missing(lease_id) or await self._submit_renewal(lease_id, cause)
            if previous is not None:
                await previous
            header = self._submitter.header(result.revision)
            response = wire.LeaseResponse(header=header, id=lease_id, ttl=result.ttl_s)
            await context.write(response.SerializeToString())
            free_places.release()

        async with asyncio.TaskGroup() as group:
            latest = None
            async for request in requests:
                await free_places.acquire()
                latest = group.create_task(renew(request.id, latest))

    async def _submit_renewal(self, lease_id: int, cause: str | None) -> Result:
        try:
            async with asyncio.timeout(RENEWAL_TIMEOUT_S):
                return await self._submitter.driver.submit(_command("renew", lease_id), cause)
        except TimeoutError:
            raise OutcomeUnknown(
                f"a renewal had no result within {RENEWAL_TIMEOUT_S:g} s; try another node"
            ) from None

    def _missing(self, lease_id: int) -> Result | None:
        """Return the result for an ID that no lease can have, which needs no slot."""
        revision = self._replica.learner.store.revision
        return Result(Status.NO_LEASE, revision) if lease_id <= 0 else None


def _command(op: str, lease_id: int) -> Command:
    return Command("", 0, op, "", lease=f"{lease_id:x}")
