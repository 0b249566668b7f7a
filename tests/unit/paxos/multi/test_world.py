"""``paxos.multi.World``, through its public interface."""

import pytest

import paxos
from paxos import multi


def test_replies_describe_each_outcome():
    world = multi.World(1, 3)
    expected = {
        world.get(0, 1, "k"): ("ok", None, False),
        world.cas(200, 2, "k", "", "a"): ("mismatch", None, False),
        world.cas(400, 3, "k", None, ""): ("ok", None, False),
        world.cas(600, 1, "k", None, "b"): ("mismatch", None, True),
        world.get(800, 2, "k"): ("ok", "", True),
        world.cas(1_000, 2, "k", "", "c"): ("ok", None, True),
        world.put(2_100, 2, "k", "d"): ("failed", None, False),
        world.put(2_100, 1, "k", "e", timeout_ms=50): ("unknown", None, False),
    }
    world.kill(2_000, 2, 3)
    assert {world.reply(request).status for request in expected} == {"unknown"}
    world.run()
    replies = map(world.reply, expected)
    assert {r.request: (r.status, r.value, r.found) for r in replies} == expected
    assert world.verdict().ok, world.verdict().as_text()


@pytest.mark.parametrize("seed", range(5))
def test_run_with_every_fault_is_safe_and_unchanged_by_a_verdict(seed):
    worlds = [multi.World(seed, conditions=paxos.Conditions(loss_percent=5)) for _ in range(2)]
    for world in worlds:
        for number in range(20):
            world.put(number * 20, number % 5 + 1, "k", str(number))
        world.power_loss(50 + seed, 1)
        world.pause(100, 2)
        world.partition(150, [1, 2], [3, 4, 5])
        world.run(200)
        if world is worlds[0]:
            assert world.verdict().ok, world.verdict().as_text()
        world.start(300, 1)
        world.resume(300, 2)
        world.heal(400)
        reads = [world.get(10_000, node, "k") for node in (1, 2)]
        world.run()
        assert all(world.reply(read).found for read in reads)
    assert worlds[0].log() == worlds[1].log()
    assert paxos.check_lines(worlds[0].log()).ok


@pytest.mark.parametrize(
    ("call", "words"),
    [
        (lambda world: world.put(0, "n1", "k", "v"), "from 1 to 3"),
        (lambda world: world.put(0, 1, "k", 5), "must be text"),
        (lambda world: world.get(-1, 1, "k"), "at_ms"),
        (lambda world: world.kill(2), "2 is the time"),
        (lambda world: world.kill(0, 1, 4), "no node 4"),
        (lambda world: world.partition(0, 1, 2), "two lists"),
        (lambda world: world.partition(0, [1], [1, 2]), "repeat a node"),
        (lambda world: world.reply(1), "no request 1"),
        (lambda _: multi.World(1, 0), "node_count"),
        (lambda _: multi.World(1, variant="one-promise"), "leader-reads-alone"),
    ],
)
def test_invalid_command_is_explained_and_not_scheduled(call, words):
    used, untouched = multi.World(1, 3), multi.World(1, 3)
    with pytest.raises(ValueError, match=words):
        call(used)
    used.run()
    untouched.run()
    assert used.log() == untouched.log()


def test_deleted_key_is_missing():
    world = multi.World(1, 3)
    world.put(100, 1, "k", "v")
    requests = world.delete(1_000, 2, "k"), world.get(2_000, 3, "k")
    world.run()
    replies = [(reply.status, reply.found) for reply in map(world.reply, requests)]
    assert replies == [("ok", True), ("ok", False)]
    assert world.verdict().ok


@pytest.mark.parametrize("wrong", [{"seed": "1"}, {"seed": 1.5}, {"conditions": "calm"}])
def test_world_names_an_argument_of_the_wrong_type(wrong):
    (name,) = wrong
    with pytest.raises(ValueError, match=name):
        multi.World(**{"seed": 1} | wrong)
