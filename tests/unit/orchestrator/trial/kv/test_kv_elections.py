"""The parts of `try --kv` against a Raft node, in virtual time."""

import random
from collections import Counter

import pytest

from orchestrator.trial.kv import election_episodes, network, parts
from orchestrator.trial.kv.network import Network, Packet
from orchestrator.trial.report import Outcome
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.trial.raft import MISTAKES, STYLES, Raft, options_of
from tests.support.trial.virtual_store import PROTOCOLS, try_virtually

ELECTIONS = ["kv.elections"]
SEEDS = range(1, 6 if THOROUGH else 2)


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def first_failure(words, **options):
    runs = (try_virtually(words, seed, names=ELECTIONS, **options) for seed in (1, 2, 3))
    results = (run.report.results["kv.elections"] for run in runs)
    return next(result for result in results if result.outcome is Outcome.BROKEN)


@pytest.mark.parametrize("mistake", MISTAKES)
def test_each_mistake_is_found_with_a_short_account(mistake):
    assert 2 <= len(first_failure(["--mistake", mistake]).story) <= 12


def test_late_write_of_an_old_leader_is_found_by_the_partitions():
    run = try_virtually(["--mistake", "obeys-old-leader"], 1, names=["kv.partitions"])
    assert run.report.outcome is Outcome.BROKEN


@pytest.mark.parametrize("mistake", ["votes-twice", "commits-old-term"])
@pytest.mark.parametrize("style", ["resends", "batches", "slow"])
def test_classic_mistakes_are_found_in_other_styles_of_node(style, mistake):
    assert first_failure([*STYLES[style].split(), "--mistake", mistake])


@pytest.mark.parametrize("seed", range(1, 9) if THOROUGH else [3, 4, 6])
def test_double_vote_is_found_in_a_node_that_restarts_slowly(seed, monkeypatch):
    monkeypatch.setattr("tests.support.trial.virtual_store.START_S", 0.6)
    monkeypatch.setattr("tests.support.trial.virtual_store.STEP_S", 0.04)
    words = ["--mistake", "votes-twice", "--no-op", "--forwards", "--full-heartbeats"]
    assert try_virtually(words, seed, names=ELECTIONS).report.outcome is Outcome.BROKEN


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_every_store_gets_the_episodes_for_both_protocols(protocol, monkeypatch):
    played, play = [], election_episodes.play
    monkeypatch.setattr(
        election_episodes, "play", lambda lab, episode: (played.append(episode), play(lab, episode))
    )
    try_virtually(["--resends", "--timeout-ms", "900"], 1, protocol=protocol, names=ELECTIONS)
    plan = parts.PLANS["kv.elections"]
    assert {*plan.episodes, *plan.extras[:3]} <= set(played)


def test_the_report_says_when_long_timeouts_allowed_few_elections():
    runs = (
        try_virtually(["--timeout-ms", ms], 1, names=ELECTIONS, time_s=40) for ms in ("2000", "300")
    )
    details = [run.report.results["kv.elections"].detail for run in runs]
    assert ["election timeout" in detail for detail in details] == [True, False]


@pytest.mark.parametrize("timeout_ms", ["50", "4000"])
def test_waits_adapt_to_the_programs_timeout(timeout_ms):
    assert first_failure(["--mistake", "votes-twice", "--timeout-ms", timeout_ms])


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    ("words", "node_count"),
    [
        ("--timeout-ms 1000", 5),
        (STYLES["batches"], 3),
        *if_thorough(
            *((words, 3) for name, words in STYLES.items() if name != "batches"),
            ("--timeout-ms 2000", 3),
        ),
    ],
)
def test_correct_node_passes_every_part(words, node_count, seed):
    run = try_virtually(words.split(), seed, node_count=node_count)
    assert {result.outcome for result in run.report.results.values()} == {Outcome.KEPT}
    # With timeouts of 2 s, the optional episodes may go on until the deadline cuts one short.
    stopping_s = 0.1 if words == "--timeout-ms 2000" else 0
    assert run.seconds < parts.DEFAULT_LIMIT_S + stopping_s


@pytest.mark.parametrize("time_s", range(24, 60, 5 if THOROUGH else 15))
def test_lack_of_time_for_the_elections_never_prevents_a_pass(time_s):
    words, earlier = ["--timeout-ms", "600"], list(parts.PLANS)[:-1]
    with_elections = try_virtually(words, 1, time_s=time_s).report
    if all(with_elections.results[name].outcome is Outcome.KEPT for name in earlier):
        assert with_elections.outcome is Outcome.KEPT
    else:
        assert try_virtually(words, 1, names=earlier, time_s=time_s).report.outcome != Outcome.KEPT


def test_store_that_elects_no_second_leader_is_not_checked_but_may_pass():
    class OneTerm(Raft):
        def tick(self, now):
            if self.role != "leader" and self.term:
                self.restart_timer(now)
            super().tick(now)

    def create(*given):
        return OneTerm(*given, options_of([]))

    report = try_virtually([], 1, names=["kv.quiet", *ELECTIONS], create=create).report
    assert report.results["kv.elections"].outcome is Outcome.NOT_CHECKED
    assert report.results["kv.elections"].story
    assert report.outcome is Outcome.KEPT


@pytest.mark.parametrize("restarts", [True, False])
def test_node_without_a_stored_log_fails_only_with_restarts(restarts):
    words = ["--mistake", "forgets-log"]
    time_s = None if THOROUGH or restarts else 25
    run = try_virtually(words, 1, names=ELECTIONS, restarts=restarts, time_s=time_s)
    result = run.report.results["kv.elections"]
    assert result.outcome is (Outcome.BROKEN if restarts else Outcome.KEPT)
    # It does save its term and its vote.
    assert not result.hint


def test_no_message_is_delivered_twice():
    [cluster] = try_virtually([], 1, names=ELECTIONS, time_s=15).clusters
    rows = [row.split(maxsplit=3) for row in cluster.journal.read().splitlines()]
    # Each message has a number of its own.
    counts = Counter(line for _, _, event, line in rows if event == b"delivered")
    assert set(counts.values()) == {1}


def test_held_messages_are_limited_in_bytes(monkeypatch):
    monkeypatch.setattr(network, "HELD_LIMIT_BYTES", 25)
    links, packet = (
        Network(["n0", "n1"], random.Random(1), lambda *_: None),
        Packet("n0", "n1", b"x" * 10),
    )
    links.hold({packet.link})
    for _ in range(2):
        for _ in range(3):
            links.send(packet, 0)
        assert list(links.due(0)) == [(packet, False)]
        assert links.take(links.holding) == [packet, packet]


def test_leftover_data_is_an_error_even_if_the_first_election_is_slow():
    def create(*given):
        node = Raft(*given, options_of(["--timeout-ms", "2000"]))
        node.store = {1: 1, 2: 2}
        return node

    for seed in range(1, 6):
        [result] = try_virtually(
            [], seed, names=["kv.quiet"], create=create
        ).report.results.values()
        assert result.outcome is Outcome.UNUSABLE
