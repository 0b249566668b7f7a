"""``check`` and ``explore`` begin with their result, and name the pages that explain the rest."""

import io
import re
from pathlib import Path

import pytest
from rich.console import Console

from orchestrator.console.rule_words import RULE_WORDS
from orchestrator.verification.explore_output import show_result
from paxos.events.multi.rules import LOG_RULES
from paxos.events.rules import RULEBOOK
from paxos.explorer import messages
from paxos.variants.clauses import RULES
from tests.support.paths import ROOT
from tests.support.transcripts import shell

__all__ = ["shell"]


def assert_names_pages(text, *pages):
    assert re.findall(r"docs/\S+\.md", text) == list(pages)
    assert all((ROOT / page).is_file() for page in pages)


def test_every_rule_has_words_that_cite_only_printed_rules():
    assert RULE_WORDS.keys() == RULEBOOK.keys() | LOG_RULES.keys()
    assert {step for words in RULE_WORDS.values() for step in words.steps} == set(RULES)


@pytest.mark.parametrize(
    ("scenario", "code", "start", "page"),
    [
        ("late-proposer", 0, "Safety held", "paxos"),
        ("ignore-accepted", 1, "Safety was violated: a proposer sent an Accept", "paxos"),
        ("multi-log", 0, "Safety held", "multi-paxos"),
        ("no-sessions", 1, "Safety was violated.\nWrite applied twice", "multi-paxos"),
    ],
)
def test_check_begins_with_the_result(shell, scenario, code, start, page):
    shell.run(f"scenario {scenario} --world sim --seed 7", code)
    text = shell.run("check", code)
    assert text.startswith(start)
    assert_names_pages(text, f"docs/explanation/{page}.md", "docs/explanation/checker.md")
    assert not re.search(r"Conformance|\bcore\b", text)
    (why,) = re.findall(r"`(--why \S+)`", text)
    shell.run(f"check {why}", code)

    text = shell.run(f"check {Path('logs/latest/n2.jsonl')}", 3)
    assert text.startswith("Safety is unknown")
    assert "no value is chosen" not in text


def test_check_of_a_safe_run_that_fails_does_not_begin_with_safety_held(shell):
    Path("s.yaml").write_text("title: t\nnodes: 3\nsteps:\n  - kill: n1\n  - refuses: n1\n")
    shell.run("scenario s.yaml --world sim --seed 1", 1)
    assert shell.run("check", 1).startswith("Not met: ")


@pytest.mark.parametrize(
    ("arguments", "code", "start"),
    [
        ("messages --acceptors 2", 0, "Safety held"),
        ("--nodes 1 --proposing 1 --engine plain", 0, "Safety held"),
        ("disk --limit 10 --engine plain", 3, "Safety is unknown"),
        ("--variant small-quorum --engine plain", 1, "Safety was violated: a node learned"),
        ("--protocol multi election --limit 10", 3, "Safety is unknown"),
        ("--protocol multi --variant leader-reads-alone", 1, "Safety was violated: a read"),
    ],
)
def test_explore_begins_with_the_result(shell, arguments, code, start):
    text = shell.run(f"explore {arguments}", code)
    assert re.sub(r"(?s)^Checking .*?\.\n+", "", text).startswith(start)
    assert "docs/how-to/model-check-and-fuzz.md" in text


def test_stopped_search_of_the_message_set_model_is_unknown(shell, monkeypatch):
    search = messages.explore_messages
    monkeypatch.setattr(
        messages, "explore_messages", lambda *bounds, **_: search(*bounds, watch=lambda _: False)
    )
    assert shell.run("explore messages", 3).startswith("Safety is unknown")


def test_search_that_never_reaches_a_situation_has_failed():
    output = io.StringIO()
    verdicts = {"agreement": "holds", "chosen": "never"}
    show_result(Console(file=output), verdicts, {"chosen": "a value can be chosen"})
    assert output.getvalue().startswith("Failed: no run within the bounds shows that a value can")
