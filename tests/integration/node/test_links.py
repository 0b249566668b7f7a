"""Links between real nodes: cluster identity checks and slow networks."""

import select
import shutil
import socket
import time

import grpc
import pytest

from node.__main__ import main
from node.config import read_config
from node.rpc.identity import IDENTITY_KEY
from node.rpc.links import channel_options
from node.runtime.exit_codes import EXIT_STATE_REFUSED
from node.state.formatting import format_all, read_directory
from node.wire import control_pb2, paxos_pb2
from tests.support.node_cluster import PATIENCE_S, cluster, prepare


@pytest.fixture
def mixed(tmp_path):
    """A cluster whose n3 has a disk from an earlier cluster with the same name."""
    with cluster(tmp_path / "now") as made:
        format_all(tmp_path / "earlier", "test", (1, 2, 3))
        shutil.rmtree(made["n3"].state_dir)
        (tmp_path / "earlier" / "n3").rename(made["n3"].state_dir)
        yield made


def test_foreign_node_forms_no_quorum_and_stops(mixed):
    """Two nodes cannot tell which disk is foreign, but a majority can."""
    n1, n3 = mixed["n1"].start(), mixed["n3"].start()
    assert "another cluster" in n1.wait_for("link_down", peer="n3")["reason"]
    assert n1.propose(1, "apple", 300).outcome == paxos_pb2.ProposeReply.FAILED
    n1.wait_for("call_failed", to="n3", status="FAILED_PRECONDITION")
    assert n3.status(1) is None
    mixed["n2"].start()
    assert n3.ended() == EXIT_STATE_REFUSED
    assert "that of n1 and n2 is" in n3.errors
    n1.wait_for("link_up", peer="n2")
    assert n1.propose(2, "pear").yours
    assert n1.events("link_up", peer="n3") == []
    assert n1.control.Info(control_pb2.InfoRequest()).peer_incarnations[2] == 1


def test_node_with_a_configured_identity_rejects_a_foreign_disk(mixed):
    identity = read_directory(mixed["n1"].state_dir)["identity"]
    n3 = mixed["n3"].start(ready=False, PAXOS_IDENTITY=identity)
    assert n3.ended() == EXIT_STATE_REFUSED
    assert "another cluster of the same name" in n3.errors
    assert read_directory(n3.state_dir)["incarnation"] == 0


def test_node_rejects_a_disk_that_differs_from_the_identity_file(mixed, tmp_path):
    file, root = tmp_path / "identity", mixed["n1"].state_dir.parent
    words = ["format-all", "--cluster=test", "--members=n1,n2,n3", f"--root={root}"]
    assert main([*words, f"--identity-file={file}"]) == 0
    n3 = mixed["n3"].start(ready=False, PAXOS_IDENTITY_FILE=str(file))
    assert n3.ended() == EXIT_STATE_REFUSED
    assert "another cluster of the same name" in n3.errors
    assert read_directory(n3.state_dir)["incarnation"] == 0
    mixed["n1"].start(PAXOS_IDENTITY_FILE=str(file))
    identity = file.read_text().strip()
    file.write_text("damaged")
    n2 = mixed["n2"].start(ready=False, PAXOS_IDENTITY_FILE=str(file))
    assert n2.ended() == EXIT_STATE_REFUSED
    assert "Run `node format-all` to write it again" in n2.errors
    n2.start(PAXOS_IDENTITY_FILE=str(file), PAXOS_IDENTITY=identity)


def test_guest_may_omit_the_identity_but_not_send_a_wrong_one(mixed):
    """Programs written before cluster identities keep working."""
    n1 = mixed["n1"].start()
    assert prepare(n1, 1, 1).HasField("promise")
    with pytest.raises(grpc.RpcError, match="the caller's has 'f00'"):
        n1.paxos.Status(paxos_pb2.StatusRequest(), metadata=[(IDENTITY_KEY, "f00")])


def test_connection_attempt_tolerates_a_slow_network(tmp_path):
    with cluster(tmp_path) as made:
        port = int(made["n2"].address.rpartition(":")[2])
        with socket.create_server(("127.0.0.1", port)) as silent:
            began = time.monotonic()
            made["n1"].start(ready=False)
            with silent.accept()[0] as attempt:
                while select.select([attempt], [], [], PATIENCE_S)[0] and attempt.recv(4096):
                    pass
    # A busy machine can only make it longer.
    assert time.monotonic() - began >= 2


def test_idle_link_is_never_closed(tmp_path):
    """The maximum value disables the idle timeout, whose default is half an hour."""
    with cluster(tmp_path) as made:
        options = dict(channel_options(read_config([], made["n1"].environment)))
    assert options["grpc.client_idle_timeout_ms"] == 2**31 - 1
