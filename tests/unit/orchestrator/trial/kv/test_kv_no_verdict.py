"""The report of `try --kv` on a part without a verdict, in virtual time."""

import contextlib
import re

import pytest

from orchestrator.trial.report import Outcome
from tests.support.trial.raft import Raft, options_of
from tests.support.trial.virtual_store import VirtualNode, try_virtually


@pytest.fixture(autouse=True)
def _home(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))


class FixedLeader(Raft):
    """Only n0 starts elections, so no node takes over from it."""

    def tick(self, now):
        if self.name != "n0":
            self.restart_timer(now)
        super().tick(now)


@pytest.mark.parametrize("words", [["--forwards"], []], ids=["open requests", "error replies"])
def test_missing_failover_is_described_without_the_repair(words):
    def create(*given):
        return FixedLeader(*given, options_of(words))

    run = try_virtually([], 1, names=["kv.elections"], restarts=False, create=create, saves=True)
    [result], [cluster] = run.report.results.values(), run.clusters
    assert result.outcome is Outcome.NOT_CHECKED
    assert re.findall(r"n[12] served (\d+) of [1-9]", " ".join(result.story)) == ["0", "0"]
    assert "missing key" not in " ".join(result.story)
    page = result.page.read_text(encoding="utf-8")
    repair_ns = max(fault.at for fault in cluster.faults if "healed" in fault.text)
    assert max(map(int, re.findall(r'data-sent="(\d+)"', page))) < repair_ns
    # The store must still show that it serves again on a healed network.
    assert any(op.start > repair_ns for op in cluster.clients.answered)


def test_progress_names_each_wait_before_the_first_episode(monkeypatch):
    texts = []

    def showing_progress(text, **_):
        texts.append(text)
        return contextlib.nullcontext(texts.append)

    monkeypatch.setattr("orchestrator.trial.kv.parts.showing_progress", showing_progress)
    try_virtually([], 1, names=["kv.elections"], create=lambda *x: FixedLeader(*x, options_of([])))
    assert texts == [
        "kv.elections: starting the nodes",
        "kv.elections: waiting for the first answers",
        "kv.elections: waiting for an election",
    ]


def test_later_failure_does_not_hide_why_a_part_had_no_verdict(monkeypatch):
    # The nodes of the first part elect no second leader, and those of the second have a mistake.
    kinds = iter([FixedLeader] * 3)

    def create(*given):
        return next(kinds, Raft)(*given, options_of(["--mistake", "forgets-log"]))

    monkeypatch.setattr(VirtualNode, "stderr", b"KeyError: 'term'\n")
    report = try_virtually([], 1, names=["kv.pauses", "kv.elections"], create=create).report
    silent, failed = report.results.values()
    assert (silent.outcome, failed.outcome) == (Outcome.NOT_CHECKED, Outcome.BROKEN)
    text = report.ending(80)
    assert "KeyError" in text
    for name, result in report.results.items():
        assert "\n".join([f"{name}:", *result.explanation_rows(80)]) in text
