"""A cluster of real processes changes its members under writes, and without a restart."""

import signal

import pytest

from tests.support.multi.real_nodes.node_processes import run_processes
from tests.support.thorough import if_thorough


@pytest.mark.parametrize("has_machine", [False, *if_thorough(True)])
def test_cluster_grows_to_five_and_shrinks_to_three_and_keeps_each_write(tmp_path, has_machine):
    async def scenario(cluster):
        await cluster.start(1, 2, 3, create=True)
        async with cluster.writing(1, 2, 3):
            await cluster.join(4, at=2)
            await cluster.join(5, at=2)
        assert await cluster.call(5, "voters") == [1, 2, 3, 4, 5]
        async with cluster.writing(3, 4, 5):
            for number, at in ((1, 1), (2, 4)):
                await cluster.must(at, "remove", number)
                await cluster.kill(number)

        # After a power cut, a supervisor starts each node as before, also the removed ones.
        await cluster.kill(3, 4, 5)
        await cluster.start(1, 2, 4, 5)
        await cluster.write(4, 5)
        for number in (1, 2):
            assert await cluster.try_write(number) == "failed"
            assert not await cluster.call(number, "votes")
        await cluster.kill(1, 2)
        await cluster.start(3)
        await cluster.check(3, 4, 5)
        assert await cluster.call(3, "voters") == [3, 4, 5]

    run_processes(scenario, tmp_path, has_machine=has_machine, checkpoint_slot_count=40)


@pytest.mark.parametrize("has_machine", [True, *if_thorough(False)])
def test_frozen_leader_is_removed_and_learns_that_when_it_continues(tmp_path, has_machine):
    async def scenario(cluster):
        await cluster.start(1, 2, 3, create=True)
        await cluster.join(4, at=1)
        leader = await cluster.call(4, "leader")
        others = sorted({1, 2, 3, 4} - {leader})
        cluster.processes[leader].send_signal(signal.SIGSTOP)
        await cluster.must(others[0], "remove", leader)
        await cluster.write(*others)
        cluster.processes[leader].send_signal(signal.SIGCONT)
        # The first write may start before the node knows, and then ends as unknown.
        assert await cluster.try_write(leader) != "ok"
        assert await cluster.try_write(leader) == "failed"
        assert await cluster.call(leader, "voters") == others
        await cluster.check(*others)

    run_processes(scenario, tmp_path, has_machine=has_machine)
