"""Deny list of RPC source addresses.

The node checks ``PAXOS_CONTROL_REFUSES`` itself, because not every container engine filters the
traffic within a network. The cost is that a connection is accepted before its call is rejected, and
that all traffic through the host's published port counts as the orchestrator's.
"""

from collections.abc import Sequence
from ipaddress import IPv4Network, IPv6Address, IPv6Network, ip_address
from typing import Any
from urllib.parse import unquote

import grpc
from google.protobuf.message import Message as Protobuf

from node.rpc.handlers import Behaviour, Context
from node.rpc.rejections import Refused


def closed_to(networks: Sequence[IPv4Network | IPv6Network], behaviour: Behaviour) -> Behaviour:
    """Wrap a handler so that it rejects calls from these networks."""

    async def guarded(request: Any, context: Context) -> Protobuf:
        caller = context.peer()
        if not caller:
            raise Refused(
                grpc.StatusCode.PERMISSION_DENIED,
                "no address",
                "the caller's address is unknown, probably because the call has already ended",
            )
        if is_within(caller, networks):
            raise Refused(
                grpc.StatusCode.PERMISSION_DENIED,
                "not the lab",
                f"control answers the lab, and {unquote(caller)} is a peer's address",
            )
        return await behaviour(request, context)

    return guarded if networks else behaviour


def is_within(caller: str, networks: Sequence[IPv4Network | IPv6Network]) -> bool:
    """Return whether a gRPC caller (``ipv4:10.213.59.2:41000``) is in one of the networks.

    An address that cannot be parsed counts as inside, so the call is rejected.
    """
    host = unquote(caller).partition(":")[2].rpartition(":")[0].strip("[]")
    try:
        address = ip_address(host)
    except ValueError:
        return True
    if isinstance(address, IPv6Address):
        address = address.ipv4_mapped or address
    return any(address in network for network in networks)
