"""The web UI's stories, separated by protocol."""

from orchestrator.web.assets.stories import list_stories


def single_decree_stories():
    """Return the entries of ``stories.json`` that are not Multi-Paxos runs."""
    return [story for story in list_stories() if story["protocol"] == "single"]
