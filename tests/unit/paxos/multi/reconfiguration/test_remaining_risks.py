"""The risks of changing the members that the product does not remove, as the guide states them."""


def test_wiped_removed_founders_with_create_form_a_second_cluster_that_is_empty(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.join(4, 5)
        await cluster.remove(1, 2, at=4)
        await cluster.stop(3)
        await cluster.wipe(1, 2)
        await cluster.start(1, 2, create=True)
        assert await cluster.read(1) == []
        assert cluster[1].voters == [1, 2, 3]
        await cluster.check(4, 5, voters=[3, 4, 5])

    stage(scenario)


def test_cluster_of_two_voters_stops_for_good_if_one_disk_is_lost(stage):
    async def scenario(cluster):
        await cluster.found(1)
        await cluster.join(2)
        await cluster.check(1, 2, voters=[1, 2])
        await cluster.wipe(2)
        await cluster.start(2, rejoin=True)
        assert (await cluster.try_write(1)).status == "unknown"
        assert (await cluster[1].remove(2, timeout_ms=2000)).status == "failed"
        assert not cluster[2].votes

    stage(scenario)


def test_cluster_that_grew_from_one_node_to_three_survives_a_lost_disk(stage):
    async def scenario(cluster):
        await cluster.found(1)
        await cluster.join(2, 3)
        await cluster.wipe(1)
        await cluster.check(2, 3, voters=[1, 2, 3])
        await cluster.start(1, rejoin=True)
        await cluster.until_votes(1)
        await cluster.check(1, voters=[1, 2, 3])

    stage(scenario)


def test_removed_node_reports_a_vote_until_a_request_reaches_an_informed_peer(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.stop(3)
        await cluster.remove(3, at=1)
        await cluster.stop(1, 2)
        await cluster.start(3)
        assert (await cluster.try_write(3)).status == "unknown"
        assert (cluster[3].votes, cluster[3].voters) == (True, [1, 2, 3])
        await cluster.start(1)
        assert (await cluster.try_write(3)).status != "ok"
        assert (cluster[3].votes, cluster[3].voters) == (False, [1, 2])

    stage(scenario)
