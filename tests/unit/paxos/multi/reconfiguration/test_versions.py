"""The versions of messages and disks, which keep release 1.0.0 out of a changed cluster.

tests/integration/library/test_release_1_0.py has the same rules against that release itself.
"""

from paxos._multi.messages import Accept, Accepted, Forward, PreVote, Promise, Route
from tests.support.multi.real_nodes.loopback_cluster import BRIEF


def has_disk_version_9(path):
    return any(b'"version":9,' in data[:200] for data in lines_in(path))


def lines_in(path):
    return [line for file in path.glob("*.jsonl") for line in file.read_bytes().splitlines()]


def test_cluster_without_a_change_keeps_message_version_4_and_its_disk_version(stage):
    async def scenario(cluster):
        cluster.settings = {"checkpoint_slot_count": 3}
        await cluster.found()
        await cluster.wipe(1)
        await cluster.write(2, 3, 2, 3)
        await cluster.start(1, rejoin=True)
        await cluster.until_votes(1)
        await cluster.check(1, 2, 3, voters=[1, 2, 3])

    cluster = stage(scenario)
    assert {sent.version for sent in cluster.sent} == {4}
    assert not any(has_disk_version_9(cluster.path(number)) for number in (1, 2, 3))


def test_refused_change_uses_version_5_only_for_its_roll_call(stage):
    async def scenario(cluster):
        await cluster.found()
        await cluster.stop(3)
        assert (await cluster[1].remove(2)).status == "failed"
        await cluster.check(1, 2, voters=[1, 2, 3])

    cluster = stage(scenario)
    assert {type(sent.message) for sent in cluster.sent if sent.version == 5} == {PreVote, Route}
    assert not any(has_disk_version_9(cluster.path(number)) for number in (1, 2))


def test_roll_call_counts_no_answer_in_version_4(stage):
    async def scenario(cluster):
        await cluster.found()
        encoder = cluster[3]._replica._encoder
        encode = encoder.encode
        encoder.encode = lambda to, message, **_: encode(to, message)
        assert (await cluster[1].remove(2)).status == "failed"
        assert any((s.source, s.version, type(s.message)) == (3, 4, Route) for s in cluster.sent)

    stage(scenario)


def test_every_message_with_a_change_or_after_one_has_version_5(stage):
    async def scenario(cluster):
        await cluster.found()
        cluster.is_lost = lambda sent: (
            type(sent.message) is Accepted
            and any(
                type(earlier.message) is Accept and earlier.version == 5 for earlier in cluster.sent
            )
        )
        assert (await cluster[2].add(4, cluster.addresses[4], **BRIEF)).status == "unknown"
        await cluster.stop(1, 2, 3)
        cluster.isolate()
        await cluster.start(1, 2, 3)
        await cluster.write(3, 2, 1)
        with_change = [sent for sent in cluster.sent if "invite" in repr(sent.message)]
        assert {type(sent.message) for sent in with_change} >= {Forward, Accept, Promise}
        assert {sent.version for sent in with_change} == {5}

        await cluster.stop(1, 2, 3)
        cluster.sent.clear()
        await cluster.start(1, 2, 3)
        await cluster.check(1, 2, 3, voters=[1, 2, 3])
        assert {sent.version for sent in cluster.sent} == {5}

    cluster = stage(scenario)
    assert all(has_disk_version_9(cluster.path(number)) for number in (1, 2, 3))
