"""The stage's captions match its picture in every story. No browser is needed."""

import itertools
import re
from typing import Any, Final

import pytest

from paxos.events import CATALOGUE
from tests.support.multi.stories import single_decree_stories
from tests.support.web.lessons import write_story
from tests.support.web.nodejs import ask_node

LONGEST = 90
"""Of a sentence from the catalogue, in letters; it is read from the last row."""
NUMBERS: Final = CATALOGUE["key_moments"]["numbers"]
SIZED: Final = ("flexible-quorums", "disjoint-quorums")
"""The stories with quorum sizes. Both need two acceptors in phase 2."""


@pytest.fixture(scope="module")
def stories(tmp_path_factory: pytest.TempPathFactory) -> list[dict[str, Any]]:
    folder = tmp_path_factory.mktemp("stories")
    names = [story["name"] for story in single_decree_stories()]
    for name in names:
        write_story(folder, name)
    answer: list[dict[str, Any]] = ask_node("stage.mjs", {"folder": str(folder), "names": names})
    return answer


def all_moments(stories: list[dict[str, Any]], *kinds: str) -> list[tuple[str, dict[str, Any]]]:
    """The key moments of some kinds, each with its story's name; at least one."""
    moments = [
        (story["name"], moment)
        for story in stories
        for moment in story["moments"]
        if not kinds or moment["kind"] in kinds
    ]
    assert moments, kinds
    return moments


def said_number(text: str) -> int:
    """The number with which a sentence begins."""
    return int(NUMBERS.index(text.split(maxsplit=1)[0].lower()))


def test_key_moments_of_every_story_are_in_order(stories: list[dict[str, Any]]) -> None:
    for story in stories:
        start, *moments = story["moments"]
        assert (start["kind"], start["at"]) == ("start", None)
        assert 0 <= start["stopAt"] < moments[0]["at"], story["name"]
        assert story["found"], story["name"]
        for moment, following in itertools.pairwise(moments):
            assert moment["at"] <= moment["stopAt"] < following["at"], (story["name"], moment)


def test_a_live_run_has_the_same_key_moments(stories: list[dict[str, Any]]) -> None:
    """They are found incrementally as the run grows."""
    assert [story["name"] for story in stories if not story["grows"]] == []


def test_sentences_are_complete_and_short(stories: list[dict[str, Any]]) -> None:
    for name, moment in all_moments(stories):
        for text in (moment["text"], moment["label"], moment["why"]):
            assert not re.search(r"undefined|null|\{|\}|…|NaN", text), (name, moment)
        assert moment["text"], (name, moment)
        if not moment["stepText"]:
            assert len(moment["text"]) <= LONGEST, (name, moment["text"])


def test_every_kind_of_turning_point_occurs_in_some_story(stories: list[dict[str, Any]]) -> None:
    """A caption that no story uses would be untested. test_real_runs.py has those of real nodes."""
    seen = {moment["kind"] for _, moment in all_moments(stories)}
    assert set(CATALOGUE["key_moments"]["kinds"]) - seen == {"changing", "delayed"}


def test_chosen_caption_counts_only_one_ballot(stories: list[dict[str, Any]]) -> None:
    """A value is chosen by a bare majority, even if more disks hold it from other ballots."""
    moments = all_moments(stories, "chosen")
    for name, moment in moments:
        node_count = said_number(moment["text"].partition(" of ")[2])
        needed_count = 2 if name in SIZED else node_count // 2 + 1
        assert said_number(moment["text"]) == needed_count, (name, moment)
        if " say " not in moment["text"]:
            assert said_number(moment["text"]) <= moment["disks"], (name, moment)
    assert any(said_number(moment["text"]) < moment["disks"] for _, moment in moments)


def test_captions_of_a_run_with_sizes_use_them(stories: list[dict[str, Any]]) -> None:
    moments = [moment for name, moment in all_moments(stories) if name in SIZED]
    assert [moment for moment in moments if "majorit" in str(moment).lower()] == []
    (stuck,) = (moment for moment in moments if moment["kind"] == "stuck")
    assert "needs four" in stuck["text"]


def test_as_many_have_promised_as_the_sentence_says(stories: list[dict[str, Any]]) -> None:
    """A proposer may not have heard of every promise that is on a disk."""
    for name, moment in all_moments(stories, "quorum"):
        if name.startswith("broken--") or "--" in name:
            continue
        assert said_number(moment["text"].partition(" from ")[2]) <= moment["promises"], (
            name,
            moment,
        )


def test_a_question_is_not_answered_before_it_is_asked(stories: list[dict[str, Any]]) -> None:
    """The value that a proposer must propose is shown with its Accept, not with the Promises."""
    followed = [
        (moment, following)
        for story in stories
        for moment, following in zip(story["moments"], story["moments"][1:], strict=False)
        if moment["kind"] == "quorum" and following["kind"] == "adopt"
    ]
    assert followed
    for quorum, _ in followed:
        assert "reports" in quorum["text"], quorum
        assert "Accept" not in quorum["text"], quorum


def test_messages_fly_long_enough_to_be_seen(stories: list[dict[str, Any]]) -> None:
    for story in stories:
        assert story["forwards"], story["name"]
        assert story["rests"], story["name"]
        assert story["shortest"] is None or story["shortest"] >= story["flight"], story["name"]


def test_the_strip_names_messages_and_ballots(stories: list[dict[str, Any]]) -> None:
    labels = {moment["label"] for name, moment in all_moments(stories) if name == "late-proposer"}
    assert {"Prepare 1.n1", "majority", "Accept [apple]", "[apple] chosen"} <= labels


def test_an_unjustified_accept_is_not_explained_as_correct(stories: list[dict[str, Any]]) -> None:
    """The broken proposer ignores a report, so "No Promise reported…" would be false."""
    moments = [moment for name, moment in all_moments(stories) if name == "tour--ignore-accepted"]
    before = moments[[moment["kind"] for moment in moments].index("violation") - 1]
    assert before["kind"] == "quorum"
    assert "must carry the value of the highest ballot" in before["why"]


def labels_of(stories: list[dict[str, Any]], name: str) -> list[str]:
    """Return the labels of one story's key moments."""
    return [moment["label"] for story, moment in all_moments(stories) if story == name]


def test_proposer_that_skips_phase_1_is_not_said_to_send_prepare(stories) -> None:
    """It sends Accept at once."""
    assert "Prepare 1.n1" in labels_of(stories, "basic")
    labels = labels_of(stories, "broken--skips-phase-1-by-hand")
    assert "request [apple]" in labels
    assert not any(label.startswith("Prepare") for label in labels)


def test_wrongly_learned_value_is_not_called_chosen(stories) -> None:
    """With a quorum of two out of five, apple is learned, but only pear has a majority."""
    assert "two values chosen" in labels_of(stories, "tour--ignore-accepted")
    labels = labels_of(stories, "broken--small-quorum")
    assert "values conflict" in labels
    assert "two values chosen" not in labels
