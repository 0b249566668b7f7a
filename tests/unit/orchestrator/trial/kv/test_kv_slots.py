"""The parts of `try --kv` against the tutorial's store, in virtual time."""

import functools
import re

import pytest

from orchestrator.trial.kv import parts
from orchestrator.trial.report import Outcome
from tests.support.thorough import THOROUGH
from tests.support.trial.store_project import stage_2, stage_2_with_disk, stage_3, stage_4
from tests.support.trial.store_project.mistakes import MISTAKES
from tests.support.trial.store_project.running import VirtualCore
from tests.support.trial.virtual_store import try_virtually

FOUND_BY = {
    "LeaderlessPromiseNotSaved": "kv.kills",
    "LeaderlessVoteNotSaved": "kv.kills",
    "LeaderlessNeverSyncs": "kv.power",
    "LeaderlessRepliesBeforeSaving": "kv.power",
    "LeaderlessIgnoresReports": "kv.partitions",
    "LeaderlessTakesFirstReport": "kv.partitions",
    "LeaderlessTakesLastReport": "kv.partitions",
    "LeaderlessAcceptIgnoresPromise": "kv.partitions",
    "LeaderlessPrepareIgnoresPromise": "kv.partitions",
    "LeaderlessCountsOldPromises": "kv.elections",
    "LeaderlessSharesBallots": "kv.partitions",
    "LeaderlessReadsLocally": "kv.partitions",
    "LeaderPromiseNotSaved": "kv.kills",
    "LeaderVoteNotSaved": "kv.kills",
    "LeaderRepliesBeforeSaving": "kv.power",
    "LeaderAppliesOutOfOrder": "kv.partitions",
    "LeaderIgnoresReports": "kv.partitions",
    "LeaderTakesFirstReport": "kv.elections",
    "LeaderTakesLastReport": "kv.elections",
    "LeaderClosesGaps": "kv.partitions",
    "LeaderAcceptIgnoresPromise": "kv.partitions",
    "LeaderPrepareIgnoresPromise": "kv.elections",
    "LeaderCountsOldPromises": "kv.elections",
    "LeaderCountsVotesTwice": "kv.partitions",
    "LeaderLearnsStaleVotes": "kv.partitions",
    "LeaderReadsAlone": "kv.partitions",
}


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def run(node, *names, seed=1, **options):
    create = functools.partial(VirtualCore, node)
    return try_virtually([], seed, names=names, create=create, **options)


def unread_keys(cluster):
    """Return the keys without a successful read that began after all their writes."""
    operations = cluster.clients.operations
    last_reads = {op.key: op.start for op in operations if op.f == "read" and op.has_seen}
    writes = (op for op in operations if op.f != "read")
    return {op.key for op in writes if last_reads.get(op.key, 0) < op.start}


@pytest.mark.parametrize(("mistake", "name"), FOUND_BY.items())
def test_mistake_is_found_by_its_part(mistake, name):
    if mistake == "LeaderlessCountsOldPromises" and not THOROUGH:
        pytest.skip("takes many elections")
    reports = (run(MISTAKES[mistake], name, seed=seed).report for seed in (1, 2, 3))
    assert any(report.outcome is Outcome.BROKEN for report in reports)


def test_leader_that_leaves_a_gap_stops_serving_and_does_not_pass():
    report = run(MISTAKES["LeaderLeavesGaps"], "kv.quiet", "kv.partitions").report
    assert [x.outcome for x in report.results.values()] == [Outcome.KEPT, Outcome.NOT_CHECKED]
    assert report.exit_code == 3


@pytest.mark.parametrize("solution", [stage_2_with_disk, stage_4])
def test_solution_passes_and_every_written_key_is_read(solution):
    # The tutorial's tests run all parts on the solutions.
    names = list(parts.PLANS) if THOROUGH else ["kv.quiet", "kv.kills"]
    done = run(solution.Node, *names)
    assert {result.outcome for result in done.report.results.values()} == {Outcome.KEPT}
    assert [unread_keys(cluster) for cluster in done.clusters] == [set()] * len(names)


@pytest.mark.parametrize("time_s", [4, 5, 6])
def test_part_whose_episodes_are_cut_short_still_reads_every_key(time_s):
    done = run(stage_4.Node, "kv.elections", time_s=time_s)
    assert done.report.outcome is Outcome.KEPT
    assert not unread_keys(done.clusters[0])
    assert done.seconds < time_s


class IgnoresReadsOfUnknownOutcomes(stage_4.Node):
    """Answers no read of a late key that does not exist, as after a write that was lost."""

    def on_request(self, request):
        body = request["body"]
        is_missing = body["key"] > 9 and body["key"] not in self.learner.store.values
        if body["type"] != "read" or not is_missing:
            super().on_request(request)


@pytest.mark.parametrize(
    ("name", "time_s"), [("kv.partitions", None), ("kv.elections", None), ("kv.elections", 8)]
)
def test_part_does_not_pass_if_the_reads_of_some_keys_get_no_answer(name, time_s):
    done = run(IgnoresReadsOfUnknownOutcomes, name, time_s=time_s)
    assert done.report.results[name].outcome is Outcome.NOT_CHECKED
    assert unread_keys(done.clusters[0])


@pytest.mark.parametrize("solution", [stage_2, stage_3])
def test_store_without_a_disk_fails_with_a_hint(solution):
    class Node(solution.Node):
        def learn(self, slot, command):
            super().learn(slot, self.learner.chosen.get(slot, command))

    [result] = run(Node, "kv.kills").report.results.values()
    assert result.outcome is Outcome.BROKEN
    assert "--no-restarts" in result.hint


def test_part_that_passes_saves_a_diagram_that_opens_at_a_write():
    report = run(stage_4.Node, "kv.quiet", saves=True).report
    [result] = report.results.values()
    page = result.page.read_text(encoding="utf-8")
    assert (result.outcome, result.page.name) == (Outcome.KEPT, "diagram.html")
    assert {"accept", "accepted", "write_ok"} <= set(re.findall(r'class="type">(\w+)', page))
    [opening] = re.findall(r'id="start" href="#(\w+)"', page)
    assert re.search(rf'id="{opening}" data-kind="request".*?"type">(write|cas)<', page)
    assert "diagram.html" in report.ending(80)
    assert report.as_json()["parts"][0]["page"] == str(result.page)
