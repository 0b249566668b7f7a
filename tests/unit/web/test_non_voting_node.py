"""The web UI opens a log in which a non-voting node forwards client requests."""

from tests.support.core.recovery import world
from tests.support.web import indexer
from tests.support.web.reducer import assert_terminal_agrees, folded, page

__all__ = ["world"]


def test_terminal_reducer_and_index_give_the_same_state(world):
    assert not any(page("problem", world.lines))
    assert_terminal_agrees(world.lines, folded(world.lines))
    assert indexer.page("differences", lines=world.lines, step=len(world.lines)) == []
