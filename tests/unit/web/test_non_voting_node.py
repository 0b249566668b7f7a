"""The web UI opens a log in which a non-voting node forwards client requests."""

import json
from functools import reduce

from orchestrator.results.index.file import encode_columns
from paxos.events.fold import empty, fold
from tests.support.core.recovery import world
from tests.support.web.indexer import theirs
from tests.support.web.reducer import page

__all__ = ["world"]


def test_python_and_the_web_ui_give_the_same_state_and_index(world, tmp_path):
    state = reduce(fold, world.lines, empty())
    assert not any(page("problem", world.lines))
    assert page("fold", world.lines)[-1] == json.loads(json.dumps(state))
    assert theirs(world.log(), tmp_path) == encode_columns(world.log(), [], "events.jsonl")
