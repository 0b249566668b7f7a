"""The gRPC handlers of unary methods: they parse a request, and turn an error into a rejection."""

import re
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, Final

import grpc
from google.protobuf.descriptor import ServiceDescriptor
from google.protobuf.message import DecodeError
from google.protobuf.message import Message as Protobuf
from google.protobuf.message_factory import GetMessageClass

from node.rpc.logged_reason import REASON_KEY, REASON_LIMIT_CHARS
from node.rpc.rejections import Refusals, Refused
from node.runtime.tasks import Tasks
from node.wire import paxos_pb2, peers_pb2
from node.wire.errors import WireError
from paxos.events.wording import display_text

Context = grpc.aio.ServicerContext[Any, Any]
Behaviour = Callable[[Any, Context], Awaitable[Protobuf]]

PAXOS: Final = paxos_pb2.DESCRIPTOR.services_by_name["Paxos"]
PEERS: Final = peers_pb2.DESCRIPTOR.services_by_name["Peers"]
ETCD_PACKAGES: Final = ("/etcdserverpb.", "/v3lockpb.", "/v3electionpb.")
"""The prefixes of all of etcd's methods."""


def behaviours_of(servicer: object, service: ServiceDescriptor) -> dict[str, Behaviour]:
    """Map each method of a service to the servicer's handler: ``SetGate`` to ``set_gate``."""
    return {
        method: getattr(servicer, re.sub(r"\B([A-Z])", r"_\1", method).lower())
        for method in service.methods_by_name
    }


def handlers(
    service: ServiceDescriptor,
    behaviours: Mapping[str, Behaviour],
    refusals: Refusals,
    tasks: Tasks,
) -> grpc.GenericRpcHandler:
    """Build the gRPC handler for all methods of a service.

    Requests are parsed here, because gRPC would answer unparsable bytes with a traceback.

    Args:
        service: the service's protobuf descriptor.
        behaviours: the handler of each method. It may raise ``Refused`` or ``WireError``.
        tasks: ends the process if a handler raises anything else.
    """
    assert set(behaviours) == set(service.methods_by_name), "each method needs exactly one handler"
    return grpc.method_handlers_generic_handler(
        service.full_name,
        {
            name: grpc.unary_unary_rpc_method_handler(
                _handler(
                    name,
                    GetMessageClass(service.methods_by_name[name].input_type),
                    behaviour,
                    refusals,
                    tasks,
                ),
                response_serializer=_bytes_of,
            )
            for name, behaviour in behaviours.items()
        },
    )


def refusal_of(error: Refused | WireError) -> Refused:
    """Convert a handler's error to a rejection with a gRPC status."""
    if isinstance(error, WireError):
        return Refused(grpc.StatusCode.INVALID_ARGUMENT, error.rule, str(error))
    return error


def _bytes_of(message: Protobuf) -> bytes:
    return message.SerializeToString()


def _handler(
    method: str,
    request_class: type[Protobuf],
    behaviour: Behaviour,
    refusals: Refusals,
    tasks: Tasks,
) -> Callable[[bytes, Context], Awaitable[Protobuf]]:
    async def handle(data: bytes, context: Context) -> Protobuf:
        try:
            return await behaviour(parsed(request_class, data), context)
        except (Refused, WireError) as error:
            refused = refusal_of(error)
        except Exception as error:  # gRPC would only log the error and keep serving.
            tasks.end_for(error)
        refusals.note(method, refused)
        logged = ((REASON_KEY, str(refused)[:REASON_LIMIT_CHARS].encode()),)
        await context.abort(refused.status, display_text("reason", str(refused)), logged)
        raise AssertionError("context.abort() should have raised")

    return handle


def parsed[Parsed: Protobuf](request_class: type[Parsed], data: bytes) -> Parsed:
    """Parse the bytes of a request, or raise ``WireError``."""
    try:
        return request_class.FromString(data)
    except DecodeError as error:
        raise WireError(
            "no message",
            f"the request is no {request_class.DESCRIPTOR.full_name}: its bytes can't be parsed",
        ) from error
