"""The caption of a crash says when the node's last write may have reached its disk."""

import pytest

from tests.support.core.sandbox_recipes import PEAR, played
from tests.support.web.nodejs import ask_node


@pytest.mark.parametrize("point", ["before_write", "before_sync", "after_reply"])
def test_only_a_crash_before_the_sync_leaves_a_write_in_doubt(point):
    result = played((9_999, {"failpoint": {"node": "n3", "point": point}}), (9_999, PEAR), nodes=3)
    request = {"text": result["lines"], "verdict": result["verdict"], "run": result["run"]}
    (crash,) = (each for each in ask_node("captions.mjs", request) if each["kind"] == "kill")
    assert ("may have reached" in crash["text"]) == (point == "before_sync")
