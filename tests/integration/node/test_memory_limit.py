"""A running node rejects requests that would exceed its memory limit."""

import grpc
import pytest

from tests.support.node_cluster import accept, cluster, prepare

LIMIT = {"PAXOS_STATE_LIMIT_BYTES": str(2**20)}
LARGE = "x" * 65_536


def first_refused(ask, instances):
    """Return the first instance that the memory limit rejects."""
    for instance in instances:
        try:
            ask(instance)
        except grpc.RpcError as error:
            refusal = error
            break
    else:
        pytest.fail("nothing was refused")
    assert refusal.code() is grpc.StatusCode.RESOURCE_EXHAUSTED
    assert "PAXOS_STATE_LIMIT_BYTES" in refusal.details()
    return instance


def test_new_instances_are_rejected_and_open_ones_finish(tmp_path):
    with cluster(tmp_path, **LIMIT) as made:
        made.start()
        n1 = made["n1"]
        prepare(n1, 100, 0)
        assert first_refused(lambda number: n1.propose(number, LARGE), range(1, 99)) == 16
        assert n1.status(16) is None
        assert n1.propose(100, LARGE).yours
        n1.terminate()
        n1.start()
        assert n1.propose(1, "pear").value.decode() == LARGE
        assert first_refused(lambda number: prepare(n1, number, 1), [16]) == 16


@pytest.mark.parametrize(
    ("value", "refused"), [(LARGE, 15), ("🍐" + LARGE[4:], 4)], ids=["narrow", "wide"]
)
def test_open_instances_are_limited_too(tmp_path, value, refused):
    with cluster(tmp_path, **LIMIT) as made:
        n1 = made["n1"].start()
        for number in range(1, 31):
            prepare(n1, number, 1)
        assert first_refused(lambda number: accept(n1, number, 1, value), range(1, 31)) == refused
        assert not n1.status(refused).HasField("accepted")
        assert accept(n1, 1, 1000, value).HasField("accepted")
