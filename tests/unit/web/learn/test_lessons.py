"""The lessons' moments, texts and recipes, without a browser."""

import json
import re
import shutil
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import variants_json
from paxos.sandbox import run
from tests.support.web.challenges import LINKED_RECIPES
from tests.support.web.lessons import EXHIBITS, lesson_texts, places_of, write_stories


@pytest.fixture(scope="module")
def stories(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The stories that the lessons use."""
    return write_stories(tmp_path_factory.mktemp("stories"))


@pytest.fixture(scope="module")
def room(stories: Path) -> dict[str, Any]:
    """The lessons' texts, and the positions of their moments."""
    return lesson_texts(stories)


def missing(room: dict[str, Any]) -> list[str]:
    """The places one of whose moments is not in its story."""
    return [
        place["key"]
        for place in room["places"]
        for scene in (place["scene"], place["then"])
        if scene is not None and min(scene["at"], *scene["window"], 0) < 0
    ]


def test_every_moment_of_the_tour_and_the_lessons_is_found(room: dict[str, Any]) -> None:
    """Moments are found by their events, not by position, so a story can be recorded again."""
    assert missing(room) == []
    assert all(place["scene"]["lane"] for place in room["places"])


def test_missing_moment_is_detected(stories: Path, tmp_path: Path) -> None:
    """The test above can fail: here the Accepts of ballot 3.n5 have another ballot."""
    shutil.copytree(stories, tmp_path / "stories")
    log = tmp_path / "stories" / "intro" / "events.jsonl"
    events = [json.loads(row) for row in log.read_text("utf-8").splitlines()]
    for event in events:
        if event["event"] == "accept_sent" and event["ballot"] == "3.n5":
            event["ballot"] = "4.n5"
    log.write_text("".join(f"{json.dumps(event)}\n" for event in events), "utf-8")
    assert missing(lesson_texts(tmp_path / "stories")) == ["intro/duelling/2"]


def test_there_is_a_lesson_for_each_insight(room: dict[str, Any]) -> None:
    assert tuple(exhibit["id"] for exhibit in room["exhibits"]) == EXHIBITS
    for lesson in room["exhibits"]:
        assert lesson["questions"] == (2 if lesson["id"] == "binding" else 1), lesson["id"]
        assert lesson["insight"], lesson["id"]
        assert lesson.get("source") or lesson["section"].startswith("§"), lesson["id"]
        assert lesson["challenge"], lesson["id"]
    ends = [place for place in room["places"] if place["open"] is not None]
    assert len(ends) == len(EXHIBITS) + 1


def test_every_step_has_its_texts(room: dict[str, Any]) -> None:
    for step in room["intro"] + room["exhibits"]:
        assert step["title"], step["id"]
        assert step["captions"] == step["beats"], step["id"]
    for place in room["places"]:
        if place["question"] is not None:
            words = place["asked"]
            count = place["question"]["answers"]
            assert len(words["answers"]) == len(words["why"]) == count, place["key"]
            assert 0 <= place["question"]["right"] < count, place["key"]
            # What is to be predicted lies ahead.
            assert place["then"]["at"] > place["scene"]["at"], place["key"]


def test_a_caption_gives_the_number_of_nodes_when_it_changes(
    room: dict[str, Any], stories: Path
) -> None:
    def node_count(place: dict[str, Any]) -> int:
        run_json = (stories / place["scene"]["story"] / "run.json").read_text("utf-8")
        return len(json.loads(run_json)["members"])

    names = {3: "three", 4: "four", 5: "five"}
    for lesson in room["exhibits"]:
        counts = [node_count(place) for place in places_of(room, f"exhibit/{lesson['id']}")]
        for (before, count), caption in zip(pairwise(counts), lesson["texts"][1:], strict=True):
            if count != before:
                assert re.search(rf"{names[count]} (nodes|acceptors)", caption), caption


def test_every_recipe_runs_without_a_refusal(room: dict[str, Any]) -> None:
    for place in room["places"]:
        if place["open"] is not None:
            result = run(place["open"]["recipe"], scenario_data())
            assert result["refused"] == [], place["key"]
            assert result["line_count"] > 5, place["key"]
            # A link to it says the same, its limits too.
            assert place["linked"] == place["open"]["recipe"], place["key"]


@pytest.mark.parametrize("tour", ["intro", "tour"])
def test_the_tours_run_breaks_when_one_line_is_changed(tour: str) -> None:
    """The sandbox shows what the last step shows: R4 and agreement are violated."""
    recipe = LINKED_RECIPES[tour]
    broken = {v["rule"] for v in run(recipe, scenario_data())["verdict"]["violations"]}
    assert broken == {"R4", "R7", "agreement"}
    whole = run({**recipe, "variant": None}, scenario_data())["verdict"]
    assert whole["verdict"] == "ok"


def test_both_proposers_back_off_in_the_lesson_on_retries(
    room: dict[str, Any], stories: Path
) -> None:
    """The caption says that the back-off of n1 is over and that of n5 is not."""
    log = (stories / "duel" / "events.jsonl").read_text("utf-8").splitlines()
    events = [json.loads(row) for row in log]
    scene = places_of(room, "exhibit/retries")[1]["scene"]
    since = max(index for index, event in enumerate(events) if event["event"] == "settings_changed")
    narrated = events[since : scene["at"]]
    waits = [event for event in narrated if event.get("timer") == "retry"]
    assert [(event["event"], event["node"]) for event in waits] == [
        ("timer_set", "n1"),
        ("timeout_fired", "n1"),
        ("timer_set", "n5"),
    ]
    assert events[scene["window"][0]] == waits[1]
    assert waits[0]["after_ms"] // 1000 == 2
    assert {event["value"] for event in events if event["event"] == "value_learned"} == {"apple"}


# What becomes of it where nothing is broken, or where waiting is the harm.
HARMLESS = {"schemes", "retries", "degradation", "flexible"}


def test_lesson_with_a_broken_run_ends_with_two_accepted_values(
    room: dict[str, Any], stories: Path
) -> None:
    for exhibit in set(EXHIBITS) - HARMLESS:
        places = places_of(room, f"exhibit/{exhibit}")
        *_, end = (place for place in places if place["scene"]["story"].startswith("broken--"))
        log = (stories / end["scene"]["story"] / "events.jsonl").read_text("utf-8").splitlines()
        events = [json.loads(row) for row in log[: end["scene"]["at"] + 1]]
        by: dict[str, set[str]] = {}
        for event in events:
            # Chosen with the write; but some say it before they write, or do not write it.
            said = {"accepted_sent": event, "state_persisted": event.get("accepted")}
            if (pair := said.get(event["event"])) is not None:
                by.setdefault(pair["value"], set()).add(event["node"])
        assert sum(len(nodes) > 1 for nodes in by.values()) == 2, (exhibit, by)


def captions(room: dict[str, Any]) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield every caption of the lessons with the scene that it describes."""
    for lesson in room["exhibits"]:
        places = places_of(room, f"exhibit/{lesson['id']}")
        for text, place in zip(lesson["texts"], places, strict=True):
            yield text, place["scene"]
            if place["then"] is not None:
                yield place["asked"]["then"], place["then"]


def events_until(stories: Path, scene: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the events of a scene's story, up to and including its moment."""
    log = (stories / scene["story"] / "events.jsonl").read_text("utf-8").splitlines()
    return [json.loads(row) for row in log[: scene["at"] + 1]]


def test_lesson_captions_are_a_headline_and_at_most_two_sentences(room: dict[str, Any]) -> None:
    """The algorithm panel needs the rest of the column."""
    for text, _ in captions(room):
        headline, *rest = re.split(r"(?<=[.?]) ", text)
        assert len(headline) <= 70, text
        assert len(rest) <= 2, text


def test_lesson_captions_name_only_messages_and_ballots_that_exist(
    room: dict[str, Any], stories: Path
) -> None:
    """Each has been sent by the moment that the caption describes."""
    checked = 0
    for text, scene in captions(room):
        events = events_until(stories, scene)
        sent = {(event["event"], event.get("ballot"), event.get("value", "")) for event in events}
        for kind, ballot, value in re.findall(r"(\w+)\((\d+\.n\d)(?:, (\w+))?\)", text):
            assert (f"{kind.lower()}_sent", ballot, value) in sent, text
            checked += 1
        assert set(re.findall(r"\d+\.n\d", text)) <= {ballot for _, ballot, _ in sent}, text
    assert checked >= 10


def test_lesson_shows_a_majority_whose_value_is_not_chosen(
    room: dict[str, Any], stories: Path
) -> None:
    def disks(place: dict[str, Any]) -> dict[str, str]:
        return {
            event["node"]: "{ballot} {value}".format(**event["accepted"])
            for event in events_until(stories, place["scene"])
            if event["event"] == "state_persisted" and event.get("accepted")
        }

    asked, end = map(disks, places_of(room, "exhibit/binding")[4:])
    assert asked == {"n1": "1.n1 apple", "n2": "1.n1 apple", "n3": "1.n3 pear", "n4": "1.n4 apple"}
    assert list(end.values()).count("1.n5 pear") == 3


def test_lessons_use_the_terms_of_the_paper(room: dict[str, Any]) -> None:
    """No informal substitute for propose, partition, ballot or reject appears."""
    texts = json.dumps([{**lesson, "section": "", "id": ""} for lesson in room["exhibits"]])
    assert re.findall(r"\b(?:push\w*|wall|wants|patience|numbers?|refus\w+)\b", texts) == []


def test_outlined_quorums_are_the_ones_that_promised(room: dict[str, Any], stories: Path) -> None:
    """The two majorities of the first run share n3, and the halves of the last share no node."""
    first, *_, last = places_of(room, "exhibit/majorities")
    for place, scene, shared in ((first, first["then"], {"n3"}), (last, last["scene"], set())):
        promised: dict[str, set[str]] = {}
        for event in events_until(stories, scene):
            if event["event"] == "promise_received":
                promised.setdefault(event["ballot"], set()).add(event["source"])
        quorum, other = map(set, place["majorities"])
        assert [quorum, other] == list(promised.values())
        assert quorum & other == shared


def test_every_known_bug_links_to_a_lesson() -> None:
    """The server names the lessons, which are defined in JavaScript."""
    assert {variant["lesson"] for variant in variants_json()["variants"]} <= set(EXHIBITS)
