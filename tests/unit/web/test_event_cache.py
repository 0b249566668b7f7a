"""Old lines come back, whatever becomes of the worker that packs them or of the connection.

Of a live run only the newest lines stay as they are; older ones lie packed in
the page (``web/log/compressed_store.js``). Of a long recorded run the server has them.
"""

from typing import Any

import pytest

from tests.support.web.nodejs import ask_node

TEXTS = [f"{'so ' * 4_000}{number} ä\n" for number in range(6)]


def page(ask: str, **request: Any) -> Any:
    """What the page's modules answer, run in Node."""
    return ask_node("old_lines.mjs", {"ask": ask, **request}, alone=True)


class TestShelf:
    @pytest.mark.parametrize(
        ("worker", "given"), [("works", 12), ("dies", 6), ("refuses", 12), ("none", 0)]
    )
    def test_no_text_is_lost_whatever_becomes_of_the_worker(self, worker: str, given: int) -> None:
        """What it has packed, what it was about to, and what comes after it has died."""
        found = page("shelf", texts=TEXTS, worker=worker, done=2)
        assert found["atOnce"] == found["packed"] == TEXTS
        assert found["later"] == [f"{text} later" for text in TEXTS]
        assert found["given"] == given
        assert (found["waiting"] > 0) or worker != "refuses", "what cannot be packed stays as it is"

    @pytest.mark.parametrize(("source", "chunks"), [("memory", 60), ("served", 120)])
    def test_all_that_is_waited_for_is_here_however_much(self, source: str, chunks: int) -> None:
        """More than otherwise stays, and afterwards no more than that."""
        found = page("want", source=source, chunks=chunks, worker="works")
        assert found["missing"] == []
        assert found["held"] in {0, None}
        assert found["here"] in {24, None}

    def test_a_line_may_go_to_the_shelf_while_it_is_waited_for(self) -> None:
        """Lines go on coming meanwhile."""
        assert page("moved", worker="works") == [5, True, True]

    def test_a_text_that_cannot_be_had_is_said_to_all_who_wait(self) -> None:
        """It is not asked for at each drawing, and the others are at hand."""
        found = page("broken", worker="works")
        assert found["waited"] == ["It is torn."] * 3
        sentence = "Some events are shown without their details until they can be read. It is torn."
        assert sentence in found["told"]
        assert found["rested"] is True
        assert found["other"] == 3 * 1_024

    def test_what_could_not_be_had_is_asked_for_again(self) -> None:
        """A server that was away for a moment."""
        assert page("again", worker="works") == ["Nobody answers.", 1]
