"""Real nodes, of which one lost its disk and was recovered."""

import shutil

import grpc
import pytest

from node.state.recovery import replace_disk
from node.wire import control_pb2, paxos_pb2
from paxos.conformance.replay import NodeReplay
from paxos.events import line_id
from tests.support.node_cluster import PATIENCE_S, accept, cluster, prepare

Reply = paxos_pb2.ProposeReply
Rule = control_pb2.GateRule


def recover(made, name):
    """Lose the disk of a node that is down, and give it a new one."""
    shutil.rmtree(made[name].state_dir)
    members = tuple(node.id for node in made.nodes.values())
    replace_disk(made.root, "test", members, made[name].id, above=4)


@pytest.fixture
def made(tmp_path):
    """Three nodes that are down, of which n3 has no vote."""
    with cluster(tmp_path) as made:
        recover(made, "n3")
        yield made


def test_a_recovered_node_learns_what_it_forgot_and_has_a_wish_chosen(tmp_path):
    """And all its lines, before and after, are the core's."""
    with cluster(tmp_path) as made:
        made.start()
        n1, n3 = made["n1"], made["n3"]
        assert n3.propose(1, "apple").yours
        n1.wait_for("value_learned", instance=1)
        n3.kill()
        before = n3.lines
        recover(made, "n3")
        n3.start().wait_for_links()
        assert n3.propose(1, "pear").value == b"apple"
        assert n3.propose(2, "plum").yours
        n1.wait_for("propose_received", cause=line_id(n3.wait_for("wish_passed", instance=2)))
    assert "votes" not in before[0]
    assert (n3.lines[0]["votes"], n3.lines[0]["incarnation"]) == (False, 5)
    assert n3.events("state_persisted") == []
    replay = NodeReplay("n3")
    for line in before + n3.lines:
        replay.take(line)
    assert (replay.finish(), replay.doubts) == ([], [])


def test_guests_are_refused_and_one_voter_of_three_is_no_quorum(made):
    """A quorum is a majority of all members."""
    made.start("n1", "n3")
    for ask in (lambda: prepare(made["n3"], 1, 1), lambda: accept(made["n3"], 1, 1, "fig")):
        with pytest.raises(grpc.RpcError, match=r"(?s)FAILED_PRECONDITION.*never votes again"):
            ask()
    assert made["n1"].propose(1, "apple", 200).outcome == Reply.FAILED


def test_a_wish_whose_call_breaks_off_is_unknown(made):
    """The voter ends between two of its Prepares; nobody can tell how far it came."""
    made.start("n1", "n3")
    made["n1"].arm(control_pb2.ArmFailpointRequest.BETWEEN_SENDS, "prepare")
    assert made["n3"].propose(1, "apple", 300).outcome == Reply.UNKNOWN
    made["n3"].wait_for("call_failed", kind="propose", to="n1")


def test_a_wish_fails_behind_a_cut_and_is_unknown_once_a_gate_holds_it(made):
    """The one that was held is chosen after its client has gone."""
    made.start()
    n3 = made["n3"]
    n3.gate(Rule(name="wall", action=Rule.CUT))
    assert n3.propose(1, "apple", 100).outcome == Reply.FAILED
    n3.gate(Rule(name="wait", action=Rule.HOLD, source=3))
    assert n3.propose(1, "pear", 300).outcome == Reply.UNKNOWN
    n3.release(*(held.number for held in n3.held(1, 1)))
    n3.wait_for("value_learned", value="pear")


def test_no_wish_goes_from_one_node_without_a_vote_to_another(tmp_path):
    """Neither is it sent there, nor would it be taken."""
    with cluster(tmp_path, 5) as made:
        recover(made, "n1")
        recover(made, "n2")
        made.start("n1", "n2")
        assert made["n1"].propose(1, "apple", 100).outcome == Reply.FAILED
        for source, refusal in ((1, "passed on only once"), (77, "must be a peer")):
            wish = paxos_pb2.ProposeRequest(instance=1, passed_by={"source": source})
            with pytest.raises(grpc.RpcError, match=refusal):
                made["n2"].paxos.Propose(wish, timeout=PATIENCE_S)
