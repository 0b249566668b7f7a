"""Consecutive commands stay in one branch, and the model checker reports only what it searched."""

import re

import pytest
from playwright.sync_api import Page, expect

from tests.support.thorough import THOROUGH
from tests.support.web.page import line_begun, settled
from tests.support.web.sandbox import (
    answer,
    at_rest,
    branches,
    do,
    link_of,
    open_proposal_form,
    open_recipe,
    place,
    propose,
    recipe,
    unpacked,
)
from tests.support.web.sandbox import select as select_node


def part(page: Page) -> None:
    """Drag a line over the ring."""
    x, y = line_begun(page)
    page.mouse.move(x, y, steps=8)
    page.mouse.up()
    expect(answer(page)).to_have_class("done")
    at_rest(page)
    expect(page.locator(".sentence")).to_contain_text("partition")


@pytest.fixture(autouse=True)
def usual_level(sandbox: Page) -> None:
    """Reset the level of detail, which decides whether a command is followed by more stops."""
    if sandbox.locator("#filter-level").count() > 0:
        sandbox.locator("#filter-level").select_option("detail")


class TestAfterACommand:
    def test_a_proposal_right_after_a_partition_does_not_fork(self, sandbox: Page) -> None:
        """No event after the partition is worth a stop, so the cursor counts as the end."""
        page = open_recipe(sandbox, recipe(seed=171, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("End")
        part(page)
        # It stays at the command, and that is no look back.
        expect(page.locator("#panel")).not_to_contain_text("You are at the earlier event")
        select_node(page, "n4")
        open_proposal_form(page)
        do(page, "Apply")
        expect(answer(page)).to_contain_text("n4")
        expect(answer(page)).to_have_class("started")
        expect(branches(page)).to_have_count(0)
        commands = unpacked(link_of(page))["commands"]
        assert [next(iter(c["do"])) for c in commands] == ["propose", "partition", "propose"]

    def test_commands_right_after_a_start_do_not_fork(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=172, nodes=5))
        select_node(page, "n1")
        for name in ("Kill", "Start"):
            do(page, name)
            expect(page.locator(".commands > .sent li .text")).to_contain_text(name.lower())
            expect(answer(page)).to_have_class("done")
        expect(page.locator("#panel")).not_to_contain_text("You are at the earlier event")
        part(page)
        expect(branches(page)).to_have_count(0)

    def test_a_command_after_stepping_back_forks(self, sandbox: Page) -> None:
        """The run forks even at the event where the previous command left the cursor."""
        page = open_recipe(sandbox, recipe(seed=173, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("End")
        part(page)
        page.locator("h1").click()
        position = place(page)
        page.keyboard.press("End")
        settled(page)
        assert place(page) > position
        page.keyboard.press("ArrowLeft")
        settled(page)
        assert place(page) == position
        expect(page.locator("#panel")).to_contain_text("a command here starts a branch")
        page.keyboard.press("3")
        page.keyboard.press("k")
        expect(branches(page)).to_have_count(2)


LOWER_NEXT_LIMIT = """() => {
    const post = Worker.prototype.postMessage;
    Worker.prototype.postMessage = function (message, ...rest) {
        if (!message.request?.includes('"whatif"')) return post.call(this, message, ...rest);
        Worker.prototype.postMessage = post;
        const request = JSON.stringify({ ...JSON.parse(message.request), limit: 8000 });
        post.call(this, { ...message, request });
    };
}"""
"""Gives the next search a state limit that is enough for one further ballot, but not for three."""


class TestExplore:
    @pytest.mark.parametrize(("ballots", "is_whole"), [("1", True), ("3", False)])
    def test_the_headline_names_what_was_searched(
        self, sandbox: Page, ballots: str, *, is_whole: bool
    ) -> None:
        page = open_recipe(sandbox, recipe(seed=174 + is_whole, nodes=5, commands=[propose("fig")]))
        page.set_viewport_size({"width": 1360, "height": 900})
        page.keyboard.press("Home")
        for _ in range(12):
            page.keyboard.press("ArrowRight")
        page.get_by_label("Further ballots").select_option(ballots)
        if not THOROUGH:
            page.evaluate(LOWER_NEXT_LIMIT)
        page.get_by_role("button", name="Explore from event").click()
        answer = page.locator(".explore .answer")
        head = answer.locator("strong")
        if is_whole:
            expect(head).to_have_text(
                "✓ No violation is possible within these bounds.", timeout=120_000
            )
        else:
            expect(head).to_have_text(
                re.compile(
                    r"^✓ No violation is possible with (\d) further ballots?; the search with \d is incomplete\.$"
                ),
                timeout=180_000,
            )
            expect(answer).to_contain_text("reached the state limit")
        settled(page)
        panel, sentence = page.locator("#panel").bounding_box(), head.bounding_box()
        assert panel is not None
        assert sentence is not None
        assert sentence["y"] + sentence["height"] <= panel["y"] + panel["height"]
        page.set_viewport_size({"width": 1360, "height": 1000})
