"""The parts of `try --kv` against a Multi-Paxos node, in virtual time."""

import pytest

from orchestrator.trial.kv import parts, waits
from orchestrator.trial.report import Outcome
from tests.support.thorough import THOROUGH
from tests.support.trial.multi_paxos import STYLES as ALL_STYLES
from tests.support.trial.multi_paxos import MultiPaxos, options_of
from tests.support.trial.virtual_store import try_virtually

STYLES = ["", "--heartbeats", "--heartbeats --refuses"] if THOROUGH else [""]
FOUND_BY = {
    "accept-ignores-promise": "kv.partitions",
    "promises-one-slot": "kv.partitions",
    "forgets-promise": "kv.kills",
    "promise-not-synced": "kv.power",
    "reuses-ballot": "kv.power",
    "accept-does-not-promise": "kv.power",
    "counts-old-accepted": "kv.power",
    "counts-old-promises": "kv.elections",
    "takes-first-report": "kv.elections",
    "takes-last-report": "kv.elections",
    "fills-reported-slot": "kv.elections",
    "prepare-ignores-promise": "kv.elections",
    "repeats-writes": "kv.elections",
}


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


def run(words, *names, seed=1, **options):
    return try_virtually(words.split(), seed, protocol="multi-paxos", names=names, **options)


def hanging_at(hang_s):
    """Return a function that creates nodes which ignore all messages from this time on."""

    class Hanging(MultiPaxos):
        def receive(self, now, message):
            if now < hang_s:
                super().receive(now, message)

    return lambda *given: Hanging(*given, options_of([]))


@pytest.mark.parametrize("style", STYLES)
@pytest.mark.parametrize(("mistake", "name"), FOUND_BY.items())
def test_mistake_is_found_by_its_part(mistake, name, style):
    if "--refuses" in style and mistake == "repeats-writes":
        pytest.skip("a node that forwards nothing repeats nothing")
    reports = (run(f"{style} --mistake {mistake}", name, seed=seed).report for seed in (1, 2))
    assert any(report.outcome is Outcome.BROKEN for report in reports)


def test_unsynced_promise_survives_a_kill():
    assert run("--mistake promise-not-synced", "kv.kills").report.outcome is Outcome.KEPT


@pytest.mark.parametrize("node_count", [3, 5] if THOROUGH else [3])
@pytest.mark.parametrize("style", list(ALL_STYLES.values())[:: 1 if THOROUGH else 4])
def test_correct_node_passes_every_part(style, node_count):
    results = run(style, node_count=node_count).report.results
    assert [result.outcome for result in results.values()] == [Outcome.KEPT] * len(parts.PLANS)


@pytest.mark.parametrize("hang_s", [3, 8])
def test_store_that_hangs_during_the_elections_is_not_checked(hang_s):
    report = run("", "kv.quiet", "kv.elections", create=hanging_at(hang_s)).report
    assert [r.outcome for r in report.results.values()] == [Outcome.KEPT, Outcome.NOT_CHECKED]
    assert report.exit_code == 3
    assert "healed network" in report.results["kv.elections"].detail


def test_wait_that_the_deadline_cuts_short_does_not_prevent_a_pass():
    time_s = int(waits.ANSWER_LIMIT_S)
    report = run("", "kv.quiet", "kv.elections", create=hanging_at(5), time_s=time_s).report
    assert report.exit_code == 0


@pytest.mark.parametrize("earlier", [[], ["kv.kills"]])
def test_node_with_a_disk_gets_no_advice_to_skip_restarts(earlier):
    words = ["--mistake", "forgets-vote"]
    report = try_virtually(words, 1, names=[*earlier, "kv.elections"]).report
    result = report.results["kv.elections"]
    assert (result.outcome, result.hint) == (Outcome.BROKEN, "")
