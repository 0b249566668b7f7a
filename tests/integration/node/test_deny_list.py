"""A real node's Control service rejects calls from the addresses of peers."""

import asyncio
from ipaddress import ip_network
from unittest import mock

import grpc
import pytest

from node.rpc.base_control import CONTROL
from node.rpc.deny_list import closed_to
from node.rpc.rejections import Refused
from node.runtime.exit_codes import EXIT_CONFIGURATION
from node.wire import control_pb2
from tests.support.node_cluster import PATIENCE_S, cluster, prepare


def test_every_control_method_rejects_a_denied_address(tmp_path):
    with cluster(tmp_path) as made:
        n1 = made["n1"].start(ready=False, PAXOS_CONTROL_REFUSES="127.0.0.0/8")
        for method in CONTROL.methods:
            request = getattr(control_pb2, method.input_type.name)()
            with pytest.raises(grpc.RpcError) as refused:
                getattr(n1.control, method.name)(request, wait_for_ready=True, timeout=PATIENCE_S)
            assert refused.value.code() is grpc.StatusCode.PERMISSION_DENIED
        assert prepare(n1, 1, 1).HasField("promise")
        n2 = made["n2"].start(PAXOS_CONTROL_REFUSES="127.0.0.2, 127.0.1.0/24")
        assert n2.control.Info(control_pb2.InfoRequest()).node_id == 2
        n3 = made["n3"].start(ready=False, PAXOS_CONTROL_REFUSES="n1")
        assert n3.ended() == EXIT_CONFIGURATION
        assert "must be addresses or networks" in n3.errors


def test_call_without_an_address_is_rejected_but_not_called_a_peer():
    """An ended call has an empty address in gRPC."""
    handler = mock.AsyncMock()
    guarded = closed_to([ip_network("10.0.0.0/8")], handler)
    with pytest.raises(Refused, match="address is unknown"):
        asyncio.run(guarded(None, mock.Mock(peer=lambda: "")))
    handler.assert_not_called()
