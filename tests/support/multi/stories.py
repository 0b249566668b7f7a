"""The web UI's stories by protocol, and the lessons on Multi-Paxos."""

import json
from functools import cache

from orchestrator.course.assets.stories import list_stories, story_files
from tests.support.web.nodejs import ask_node

MULTI_LESSONS = ("log", "gaps", "reads", "lock", "voters")
LESSON_STORIES = (
    "multi-log",
    "multi-leader-crash",
    "multi-old-leader",
    "multi-lock",
    "multi-spares",
    "broken-multi--edited-lists",
    "broken-multi--promise-one-slot",
    "broken-multi--leader-reads-alone",
)


def single_decree_stories():
    """Return the entries of ``stories.json`` that are not Multi-Paxos runs."""
    return [story for story in list_stories() if story["protocol"] == "single"]


def events_of(story):
    """Return the events of a story."""
    return [json.loads(row) for row in story_files(story)["events.jsonl"].splitlines()]


@cache
def multi_lessons():
    """Return the texts, the challenge and the screens of each Multi-Paxos lesson, by its ID."""
    return ask_node("multi/lessons.mjs", {story: events_of(story) for story in LESSON_STORIES})
