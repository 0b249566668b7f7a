"""How long a node with an overdue pulse waits before it concludes that it has no majority."""

import asyncio
from types import SimpleNamespace

import pytest

from node.multi.etcd_api.silence import BACKLOG_BYTES, Silence
from paxos.multi_protocol.configuration import Configuration
from tests.support.multi.cluster import Cluster
from tests.support.virtual_loop import VirtualLoop

LIMIT_S = 30


def nothing(driver):
    pass


def majority_answers(driver):
    driver.answering_voters.add(2)


def log_grows(driver):
    driver.replica.learner.applied += 1
    driver.received_bytes += 30


def data_arrives(driver):
    driver.received_bytes += BACKLOG_BYTES


def backlog_arrives(driver):
    log_grows(driver)
    data_arrives(driver)


def catches_up(driver):
    driver.replica.admission = SimpleNamespace(is_catching_up=True)


def disk_stalls(driver):
    driver.is_disk_stalled = lambda: True


def elections_repeat(driver):
    driver.replica.elector.attempt_count = 4


def seconds_until_too_long(change, *, peers=(2, 3), timeout_ms=500):
    """Call `change` every 0.05 s at one of three nodes. Return `None` if the node keeps waiting."""
    driver = SimpleNamespace(
        replica=Cluster(election_timeout_ms=timeout_ms)[1],
        answering_voters=set(),
        received_bytes=0,
        reachable=lambda: peers,
        is_disk_stalled=lambda: False,
    )

    async def measure():
        loop = asyncio.get_running_loop()
        silence = Silence(driver)
        while loop.time() < LIMIT_S:
            change(driver)
            await asyncio.sleep(0.05)
            if silence.is_too_long:
                return round(loop.time())
        return None

    with asyncio.Runner(loop_factory=VirtualLoop) as runner:
        return runner.run(measure())


@pytest.mark.parametrize("sign", [majority_answers, backlog_arrives, catches_up, disk_stalls])
def test_sign_of_a_majority_counts_only_while_the_links_to_a_majority_are_up(sign):
    assert seconds_until_too_long(sign, peers=(2,)) is None
    assert seconds_until_too_long(sign, peers=()) == 3


@pytest.mark.parametrize("change", [nothing, log_grows, data_arrives])
def test_connected_node_gives_up_without_a_sign(change):
    assert seconds_until_too_long(change) == 4


def test_longer_election_timeout_lengthens_the_wait():
    assert seconds_until_too_long(nothing, timeout_ms=3000) == 18
    assert seconds_until_too_long(nothing, timeout_ms=3000, peers=()) == 18
    assert seconds_until_too_long(elections_repeat) == 8


def test_link_to_a_spare_and_its_answers_do_not_count():
    def spare_answers(driver):
        driver.replica.learner.membership = Configuration(voters=["n1", "n3"]).membership((1, 2, 3))
        majority_answers(driver)

    assert seconds_until_too_long(spare_answers, peers=(2,)) == 3
    assert seconds_until_too_long(spare_answers) == 4
