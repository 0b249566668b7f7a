"""The algorithm panel without a browser: the current rule, the Python source, the variants."""

import re
import textwrap
from typing import Any

import pytest

from orchestrator.course.assets.algorithm import algorithm_json
from paxos.variants import VARIANTS
from tests.support.multi.stories import single_decree_stories
from tests.support.paths import ROOT
from tests.support.web.lessons import write_story
from tests.support.web.nodejs import ask_node


@pytest.fixture(scope="module")
def stories(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """Return the panel's content at every event of every story."""
    folder = tmp_path_factory.mktemp("stories")
    names = [story["name"] for story in single_decree_stories()]
    for name in names:
        write_story(folder, name)
    shown: dict[str, Any] = ask_node("algorithm.mjs", {"folder": str(folder), "names": names})
    return shown


@pytest.mark.parametrize("name", VARIANTS)
def test_every_variant_marks_the_rules_that_it_changes(name: str) -> None:
    (variant,) = [v for v in algorithm_json()["variants"] if v["name"] == name]
    assert variant["rules"] == list(variant["clauses"]) != []
    assert set(variant["rules"]) <= algorithm_json()["rules"].keys()
    assert variant["change"] == VARIANTS[name].change
    assert any(kind != "same" for kind, _ in variant["diff"])


def test_every_story_is_recognised_as_its_variant(stories: dict[str, Any]) -> None:
    """The log names the variant, so a dropped file is marked too."""
    expected = {story["name"]: story["variant"] for story in single_decree_stories()}
    assert {name: story["variant"] for name, story in stories.items()} == expected


def test_each_handler_is_the_text_at_its_place_in_the_protocol() -> None:
    """The source is read from the code, so it cannot become outdated."""
    rules = algorithm_json()["rules"]
    assert {rule: handlers[0]["name"] for rule, handlers in rules.items()} == {
        "1a": "Proposer.begin",
        "1b": "Acceptor.on_prepare",
        "2a": "Proposer.on_promise",
        "2b": "Acceptor.on_accept",
        "learn": "Learner.on_accepted",
        "restart": "Instance.recovered",
    }
    for handler in (h for handlers in rules.values() for h in handlers):
        assert handler["where"].startswith("paxos/protocol/")
        lines = (ROOT / handler["where"]).read_text("utf-8").splitlines(keepends=True)
        quoted = lines[handler["line"] - 1 :][: handler["source"].count("\n")]
        assert textwrap.dedent("".join(quoted)) == handler["source"]


def test_the_rule_matches_the_caption(stories: dict[str, Any]) -> None:
    """At a stop, the sender has already handled its own copy, which belongs to the next rule."""
    rules: dict[str, set[str | None]] = {}
    for story in stories.values():
        for moment in story["moments"] if story["variant"] is None else ():
            rules.setdefault(moment["kind"], set()).add(moment["rule"])
    assert rules["propose"] == rules["stuck"] == {"1a"}
    assert rules["quorum"] == rules["adopt"] == {"2a"}
    assert rules["chosen"] - {None} == {"2b"}
    assert rules["learned"] == {"learn"}
    assert rules["kill"] == rules["partition"] == {None}


def test_a_late_proposer_shows_its_reports(stories: dict[str, Any]) -> None:
    """The value is not shown before the proposer picks it, because the tour asks for it."""
    moments = stories["late-proposer"]["moments"]
    place = [moment["kind"] for moment in moments].index("adopt")
    reports = ", ".join(["(1.n1, [apple])"] * 3)
    assert moments[place - 1]["text"] == f"b = 1.n5; reports: {reports}"
    assert moments[place]["text"] == f"{moments[place - 1]['text']}; v = [apple]"
    assert moments[place]["node"] == "n5"


def test_each_message_highlights_the_rule_that_sends_it(stories: dict[str, Any]) -> None:
    """A Nack belongs to the rule of the request that it rejects."""
    rules = {
        "prepare_sent": "1a",
        "promise_sent": "1b",
        "accept_sent": "2a",
        "accepted_sent": "2b",
        "learn_sent": "learn",
        "nack_sent prepare": "1b",
        "nack_sent accept": "2b",
    }
    seen = set()
    for name, story in stories.items():
        for shown in story["events"]:
            event = shown["line"]
            key = f"{event['event']} {event.get('request', '')}".strip().lower()
            if key in rules and not shown["stop"]:
                seen.add(key)
                assert (shown["rule"], shown["node"]) == (rules[key], event["node"]), (name, event)
                assert f"b = {event['ballot']}" in shown["text"], (name, event)
    assert seen == set(rules)


def test_storing_a_proposal_below_the_promise_belongs_to_2b(stories: dict[str, Any]) -> None:
    """The write that makes apple the second chosen value follows an Accept, not a Prepare."""
    moments = stories["broken--accept-below-promise"]["moments"]
    shown = {(moment["rule"], moment["text"]) for moment in moments}
    assert ("2b", "(1.n1, [apple]) is written to disk") in shown
    writes = {
        (step["rule"], step["text"])
        for step in stories["late-proposer"]["events"]
        if step["line"]["event"] == "state_persisted"
        and step["line"].get("promised") == "1.n5"
        and step["line"]["accepted"]["ballot"] == "1.n1"
        and not step["stop"]
    }
    assert writes == {("1b", "b = 1.n5 is written to disk")}


def test_there_is_one_report_per_counted_promise(stories: dict[str, Any]) -> None:
    """Duplicates and Promises for an older ballot are not listed."""
    counted = [
        shown
        for story in stories.values()
        for shown in story["events"]
        if shown["line"]["event"] == "promise_received"
        and "ignored" not in shown["line"]
        and story["variant"] is None
        and not shown["stop"]
    ]
    assert counted
    for shown in counted:
        assert len(re.findall(r"none|\(\d", shown["text"])) == len(shown["line"]["have"]), shown


def test_no_placeholder_is_left_unfilled(stories: dict[str, Any]) -> None:
    for name, story in stories.items():
        for shown in story["events"]:
            if shown["rule"] is not None:
                assert shown["text"], (name, shown)
                assert not re.search(r"undefined|null|[{}…]", shown["text"]), (name, shown)
