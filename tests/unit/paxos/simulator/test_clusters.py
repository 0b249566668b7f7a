"""Simulated clusters: golden transcripts, determinism and safety."""

import hashlib
import os
import shutil
import subprocess
import sys
from collections.abc import Callable

import pytest

from paxos.checker import check_lines
from paxos.events import Event, problems
from paxos.protocol import NumberScheme, Settings
from paxos.simulator import Conditions, World
from tests.support.paths import ROOT
from tests.support.transcripts import assert_transcript


def basic(seed: int) -> World:
    """One proposer, nothing goes wrong."""
    world = World(seed)
    world.propose(0, 1, "apple")
    world.run()
    return world


def competing(seed: int) -> World:
    """Two proposers at the same moment."""
    world = World(seed)
    world.propose(0, 1, "apple")
    world.propose(0, 5, "pear")
    world.run()
    return world


def late_proposer(seed: int) -> World:
    """A majority has accepted apple, no node has learned it, and a late client proposes pear."""
    world = World(seed)
    world.propose(0, 1, "apple")
    on_disk: set[str] = set()

    def chosen(event: Event) -> bool:
        if event["event"] == "state_persisted" and event.get("accepted"):
            on_disk.add(event["node"])
        return len(on_disk) >= 3

    world.run_until(chosen)
    world.kill(0, 1)
    world.propose(0, 5, "pear")
    world.start(2_000, 1)
    world.run()
    return world


def crash_after_promise(seed: int) -> World:
    """An acceptor is killed right after its promise, and keeps it."""
    world = World(seed)
    world.propose(0, 1, "apple")
    world.kill(5, 3)
    world.start(300, 3)
    world.run()
    return world


def crash_majority(seed: int) -> World:
    """No progress without a majority; then three come back."""
    world = World(seed)
    world.kill(1, 3, 4, 5)
    world.propose(2, 1, "apple", timeout_ms=20_000)
    world.start(5_000, 3, 4, 5)
    world.run()
    return world


def partition(seed: int) -> World:
    """Both sides of a three-two partition propose, and the partition then heals."""
    world = World(seed)
    world.partition(1, [1, 2, 3], [4, 5])
    world.propose(2, 1, "apple")
    world.propose(2, 5, "pear", timeout_ms=2_000)
    world.heal(4_000)
    world.run()
    return world


STORIES: dict[str, Callable[[int], World]] = {
    story.__name__: story
    for story in (
        basic,
        competing,
        late_proposer,
        crash_after_promise,
        crash_majority,
        partition,
    )
}


@pytest.mark.parametrize("name", STORIES)
def test_run_matches_its_golden_transcript(name: str) -> None:
    """Any change to the protocol's behaviour shows up here as text."""
    transcript = STORIES[name](7).transcript(("story", "detail"))
    assert_transcript(f"simulator/{name}", transcript)


@pytest.mark.parametrize("name", STORIES)
def test_every_run_is_safe_and_all_nodes_learn(name: str) -> None:
    for seed in range(20):
        world = STORIES[name](seed)
        verdict = check_lines(world.lines)
        assert verdict.verdict == "ok", (seed, verdict)
        learned = {world.chosen_by(node) for node in world.members}
        assert len(learned) == 1, seed
        assert learned <= {"apple", "pear"}, seed


def test_every_event_matches_the_schema() -> None:
    """The simulator writes the same log format as real nodes."""
    for story in STORIES.values():
        for event in story(1).lines:
            assert problems(event) == []


PARTITION_3 = "5acf85f5537f644a"
"""The beginning of the SHA-256 of the log of the partition with seed 3.

Pinned: whatever changes it changes what every seed ever told of means. Say why.
"""


def digest(executable: str, hash_seed: str) -> str:
    """Return the SHA-256 of the partition log with seed 3; empty for an unsupported Python."""
    program = (
        "import hashlib, sys\n"
        "if sys.version_info < (3, 14): sys.exit()\n"
        "from paxos.simulator import World\n"
        "world = World(3)\n"
        "world.partition(1, [1, 2, 3], [4, 5])\n"
        "world.propose(2, 1, 'apple')\n"
        "world.propose(2, 5, 'pear', timeout_ms=2_000)\n"
        "world.heal(4_000)\n"
        "world.run()\n"
        "print(hashlib.sha256(world.log()).hexdigest())"
    )
    process = subprocess.run(
        [executable, "-c", program],
        env={**os.environ, "PYTHONHASHSEED": hash_seed},
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    return process.stdout.strip()


def test_equal_seeds_give_equal_bytes_with_any_hash_seed() -> None:
    """Nothing depends on the order of sets or on ``hash()``."""
    digests = {digest(sys.executable, hash_seed) for hash_seed in ("0", "1", "12345")}
    assert digests == {hashlib.sha256(partition(3).log()).hexdigest()}


def test_equal_seeds_give_equal_bytes_on_every_python() -> None:
    minors = {14, 15} - {sys.version_info.minor}
    others = [shutil.which(f"python3.{minor}") for minor in minors]
    # A Python that is only a name, or too old, says nothing.
    digests = {digest(executable, "7") for executable in others if executable} - {""}
    if not digests:
        pytest.skip("no second version of Python is installed")
    assert digests == {hashlib.sha256(partition(3).log()).hexdigest()}


def test_seed_gives_the_same_log_as_in_earlier_releases() -> None:
    """Stored seeds must keep reproducing their runs."""
    assert hashlib.sha256(partition(3).log()).hexdigest().startswith(PARTITION_3)


def test_late_proposer_must_propose_the_chosen_value() -> None:
    """A chosen value binds every later proposal (§2.2, P2c)."""
    events = late_proposer(7)
    assert "must propose 'apple' instead of 'pear'" in events.transcript()
    assert events.chosen_by(5) == "apple"


def test_a_minority_cannot_decide_and_a_majority_can() -> None:
    """N ≥ 2F + 1: with F failures there is progress, with F + 1 there is none."""
    for dead, decided in (((4, 5), True), ((3, 4, 5), False)):
        world = World(11)
        world.kill(1, *dead)
        world.propose(5, 1, "apple")
        world.run(20_000)
        assert (world.chosen_by(1) == "apple") is decided


def test_power_loss_before_sync_loses_only_unacknowledged_state() -> None:
    """Every reply is sent only after the state that it relies on is synced (§2.5)."""
    chosen = 0
    for seed in range(60):
        world = World(seed, 3, conditions=Conditions(sync_least_us=3_000, sync_most_us=9_000))
        world.propose(0, 1, "apple")
        world.power_loss(4 + seed % 40, 2)
        world.start(80, 2)
        world.propose(90, 2, "pear")
        world.run()
        assert check_lines(world.lines).verdict == "ok", seed
        chosen += world.chosen_by(2) is not None
    assert chosen == 60


def test_loss_and_duplication_only_delay_a_decision() -> None:
    """§2.1: the network may lose or duplicate a message, or delay it without limit."""
    rough = Conditions(loss_percent=20, duplicate_percent=20)
    nacks = 0
    for seed in range(30):
        world = World(seed, conditions=rough)
        for node, value in ((1, "apple"), (3, "pear"), (5, "plum")):
            world.propose(0, node, value, timeout_ms=30_000)
        world.run(120_000)
        assert check_lines(world.lines).verdict == "ok", seed
        assert len({world.chosen_by(node) for node in world.members}) == 1, seed
        nacks += sum(event["event"] == "nack_received" for event in world.lines)
    assert nacks > 0


def test_range_numbering_is_safe_but_starves_lower_nodes() -> None:
    """Once a majority has promised a ballot from the highest range, no other node can win."""
    world = World(5, settings=Settings(scheme=NumberScheme.RANGES))
    world.propose(0, 5, "pear")
    promises: set[str] = set()

    def promised_by_all(event: Event) -> bool:
        if event["event"] == "promise_sent":
            promises.add(event["node"])
        return len(promises) >= 4

    world.run_until(promised_by_all)
    world.kill(0, 5)
    for node in (1, 2, 3, 4):
        world.propose(50, node, "apple")
    world.run()
    answers = [event for event in world.lines if event["event"] == "propose_answered"]
    assert [answer["outcome"] for answer in answers] == ["failed"] * 4
    assert all("4000.n5" in answer["reason"] for answer in answers)
    world.read_disks()
    assert check_lines(world.lines).verdict == "ok"
