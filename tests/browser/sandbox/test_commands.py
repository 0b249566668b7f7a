"""Sandbox commands in the details view: which event they apply to, and where the cursor goes."""

import re

from playwright.sync_api import Page, expect

from paxos.sandbox import run as run_in_python
from tests.support.web.page import choose, settled
from tests.support.web.sandbox import (
    answer,
    branches,
    do,
    done,
    open_proposal_form,
    open_recipe,
    place,
    propose,
    recipe,
    select,
    slow_engine,
    started,
)


class TestStopped:
    def test_a_violation_stops_playback_and_keeps_the_commands_tab(self, sandbox: Page) -> None:
        page = open_recipe(
            sandbox,
            recipe(
                seed=44,
                nodes=5,
                variant="skips-phase-1",
                settings={"own_ballots": False},
                commands=[],
            ),
        )
        select(page, "n1")
        open_proposal_form(page)
        page.get_by_label("Value", exact=True).fill("apple")
        do(page, "Apply")
        stopped = page.locator("#panel .wrong")
        expect(stopped).to_contain_text(re.compile(r"Here R4 \(\w.*\) is violated"))
        expect(page.get_by_role("tab", name="Commands")).to_have_attribute("aria-selected", "true")
        expect(page.locator("#panel")).to_contain_text("a command here starts a branch")
        page.get_by_role("button", name="Go to the end").click()
        expect(page.locator("#panel")).not_to_contain_text("a command here starts a branch")
        expect(stopped).to_have_count(0)
        page.keyboard.press("Home")
        page.locator("h1").click()
        page.keyboard.press(" ")
        expect(stopped).to_be_visible()
        stopped.get_by_role("button").click()
        expect(page.get_by_role("tab", name="Verdict")).to_have_attribute("aria-selected", "true")
        expect(page.locator(".violations")).to_contain_text("R4")


def test_one_way_cut_cannot_be_applied_without_a_direction(sandbox: Page) -> None:
    page = open_recipe(sandbox, recipe(seed=91, nodes=3))
    select(page, "n1")
    do(page, "Messages…")
    page.locator("#command-rule").select_option("cut_one_way")
    apply = page.locator("form:has(#command-rule) button.primary")
    expect(apply).to_be_disabled()
    page.locator("#command-from").select_option("n1")
    expect(apply).to_be_enabled()
    page.locator("#command-to").select_option("n1")
    expect(apply).to_be_disabled()


class TestCursorPosition:
    def test_a_command_during_playback_is_appended(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=91, nodes=3))
        page.get_by_label("Speed").select_option("0.25")
        select(page, "n1")
        open_proposal_form(page)
        do(page, "Apply")
        expect(page.locator(".hit")).to_contain_text("The run is playing to its end")
        expect(page.locator(".controls .primary", has_text="Pause")).to_be_visible()
        select(page, "n2")
        do(page, "Kill")
        done(page, "kill n2")
        # It was given at the end: n2 is still up where the run is seen to play.
        expect(page.locator(".ring .node.down")).to_have_count(0)
        expect(page.locator(".commands").get_by_role("button", name="Start")).to_be_visible()
        page.keyboard.press("k")
        done(page, "start n2")
        page.get_by_label("Speed").select_option("4")
        expect(page.locator(".hit")).to_have_count(0)
        page.get_by_label("Speed").select_option("1")
        page.locator("h1").click()
        page.keyboard.press("p")
        expect(page.get_by_label("Value")).to_be_focused()
        page.keyboard.press("Enter")
        started(page, "ask n2")
        expect(branches(page)).to_have_count(0)

    def test_a_command_after_pausing_forks(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=92, nodes=3))
        page.get_by_label("Speed").select_option("0.25")
        select(page, "n1")
        open_proposal_form(page)
        do(page, "Apply")
        expect(page.locator(".hit")).to_contain_text("The run is playing to its end")
        page.locator("h1").click()
        page.keyboard.press("Space")
        expect(page.locator(".hit")).to_contain_text("a command here starts a branch")
        # To play from here is to look at what there is, and no going on.
        page.keyboard.press("Space")
        expect(page.locator(".hit")).to_contain_text("a command here starts a branch")
        page.get_by_label("Speed").select_option("1")
        page.locator("h1").click()
        page.keyboard.press("k")
        done(page, "kill n1")
        expect(branches(page)).to_have_count(2)

    def test_commands_at_one_past_event_share_a_branch(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=93, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        for _ in range(2):
            page.keyboard.press("Shift+ArrowRight")
        select(page, "n2")
        do(page, "Kill")
        expect(page.locator(".hit")).to_contain_text("joins the same branch")
        expect(branches(page)).to_have_count(2)
        page.keyboard.press("3")
        page.keyboard.press("k")
        done(page, "kill n3")
        # The outcome describes the end of the run, which is after the cursor.
        expect(answer(page)).to_contain_text(
            re.compile(r"continued to event \d+\. Nothing is left")
        )
        expect(page.locator(".ring .node.down")).to_have_count(2)
        expect(branches(page)).to_have_count(2)
        expect(branches(page).nth(1).locator(".fork")).to_have_count(1)
        here = place(page)
        page.keyboard.press("ArrowRight")
        expect(page.locator(".hit")).to_contain_text("a command here starts a branch")
        page.keyboard.press("ArrowLeft")
        assert place(page) <= here
        page.keyboard.press("k")
        expect(answer(page)).to_contain_text("start n3")
        expect(branches(page)).to_have_count(3)

    def test_two_queued_commands_in_the_past_share_a_branch(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=94, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        with slow_engine(page) as let_go:
            for key in ("2", "k", "3", "k"):
                page.keyboard.press(key)
            let_go()
            expect(page.locator(".ring .node.down")).to_have_count(2)
        expect(branches(page)).to_have_count(2)

    def test_a_command_forks_the_events_that_were_on_the_screen(self, sandbox: Page) -> None:
        """An earlier command has recomputed the branch meanwhile, unseen by the user."""
        page = open_recipe(sandbox, recipe(seed=96, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        for key in ("2", "k"):
            page.keyboard.press(key)
        done(page, "kill n2")
        expect(branches(page)).to_have_count(2)
        with slow_engine(page) as let_go:
            for key in ("3", "k", "Shift+ArrowRight", "4", "k"):
                page.keyboard.press(key)
            let_go()
            expect(branches(page)).to_have_count(3)
        done(page, "kill n4")
        # n3 was killed in the branch that this one does not come from.
        expect(page.locator(".ring .node.down")).to_have_count(2)

    def test_reduced_motion_jumps_to_the_end(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=95, nodes=3))
        page.emulate_media(reduced_motion="reduce")
        select(page, "n1")
        open_proposal_form(page)
        do(page, "Apply")
        started(page, "ask n1")
        settled(page)
        expect(page.locator(".hit")).to_have_count(0)
        expect(page.locator(".choice")).to_contain_text("accepted by")
        page.emulate_media(reduced_motion="no-preference")

    def test_a_run_with_a_crashed_node_opens_before_its_closing_events(self, sandbox: Page) -> None:
        """The closing events only read the node's disk."""
        kill = {"after": 9_999, "do": {"kill": "n2"}}
        made = recipe(seed=97, nodes=3, commands=[propose("apple"), kill])
        expected = run_in_python(made)
        page = open_recipe(sandbox, made)
        assert place(page) == expected["line_count"] - expected["closing"]
        assert expected["closing"] > 0

    def test_end_stops_before_the_closing_events_unless_pressed_again(self, sandbox: Page) -> None:
        kill = {"after": 9_999, "do": {"kill": "n2"}}
        made = recipe(seed=72, nodes=3, commands=[propose("apple"), kill])
        expected = run_in_python(made)
        rest = expected["line_count"] - expected["closing"]
        assert expected["closing"] == 2
        page = open_recipe(sandbox, made)
        page.keyboard.press("Home")
        expect(page.locator(".hit")).to_contain_text("You are at the earlier event")
        page.locator(".hit").get_by_role("button", name="Go to the end").click()
        expect(page.locator(".hit")).to_have_count(0)
        assert place(page) == rest
        page.keyboard.press("Home")
        page.keyboard.press("End")
        assert place(page) == rest
        page.keyboard.press("End")
        assert place(page) == expected["line_count"]


class TestBeforeTheEngineAnswers:
    def test_stepping_back_during_a_command_keeps_the_cursor(self, sandbox: Page) -> None:
        page = open_recipe(
            sandbox, recipe(seed=57, nodes=3, manual=True, commands=[propose("apple")])
        )
        page.keyboard.press("End")
        before = place(page)
        with slow_engine(page) as let_go:
            page.locator(".held li").first.get_by_role("button", name="Deliver").click()
            for _ in range(3):
                page.keyboard.press("ArrowLeft")
            looked_at = place(page)
            let_go()
            done(page)
        assert place(page) == looked_at < before
        expect(page.get_by_role("button", name="Start a branch from here")).to_be_visible()
        page.keyboard.press("End")
        assert place(page) > before

    def test_two_queued_commands_are_both_applied(self, sandbox: Page) -> None:
        page = open_recipe(
            sandbox, recipe(seed=58, nodes=3, manual=True, commands=[propose("apple")])
        )
        page.keyboard.press("End")
        waiting = page.locator(".held li")
        with slow_engine(page) as let_go:
            for node in ("n2", "n3"):
                message = waiting.filter(has_text=f"Prepare n1 → {node}")
                message.get_by_role("button", name="Deliver").click()
            let_go()
            expect(waiting.filter(has_text="Promise n2 → n1")).to_have_count(1)
            expect(waiting.filter(has_text="Promise n3 → n1")).to_have_count(1)

    def test_leaving_the_sandbox_during_a_command_is_respected(self, sandbox: Page) -> None:
        # No address leads to the replay's greeting, so it has a story to come back to.
        sandbox.evaluate("location.hash = '#story=basic'")
        expect(sandbox.locator(".run-title")).to_contain_text("chosen in two phases")
        page = open_recipe(sandbox, recipe(seed=59, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        select(page, "n2")
        with slow_engine(page) as let_go:
            do(page, "Kill")
            choose(page, "Back to the recorded run")
            expect(page.locator(".run-bar")).not_to_contain_text("Seed")
            let_go()
            expect(page).to_have_url(re.compile("#story="))
            expect(page.locator(".sentence")).to_be_visible()
        choose(page, "Sandbox")
        expect(branches(page)).to_have_count(2)
        expect(page.locator("main.mode-sandbox")).to_be_visible()
        expect(page.locator(".ring .node.down")).to_have_count(1)

    def test_a_double_click_gives_one_command(self, sandbox: Page) -> None:
        """The form closes, and the second click must not hit the button that moves there."""
        page = open_recipe(sandbox, recipe(seed=56, nodes=5))
        page.keyboard.press("End")
        select(page, "n2")
        open_proposal_form(page)
        page.locator(".form").get_by_label("Value").fill("fig")
        page.locator(".commands").get_by_role("button", name="Apply", exact=True).dblclick()
        started(page, "fig")
        page.keyboard.press("End")
        expect(page.locator(".ring .node.down")).to_have_count(0)


class TestFaults:
    def test_dragging_across_the_ring_partitions_the_sandbox(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=43, nodes=5, commands=[propose("apple")]))
        for key in ("Shift+Digit4", "Shift+Digit5", "x"):
            page.keyboard.press(key)
        expect(answer(page)).to_contain_text("partition n4 n5 | n1 n2 n3")
        expect(page.locator(".ring path.wall")).to_have_count(1)
        do(page, "Heal all")
        expect(page.locator(".ring path.wall")).to_have_count(0)

    def test_every_fault_is_available(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=46, nodes=5, commands=[propose("apple")]))
        select(page, "n5")
        do(page, "Disk…")
        expect(page.get_by_role("button", name="Corrupt a byte")).to_be_disabled()
        do(page, "Power loss")
        expect(answer(page)).to_contain_text("cut the power of n5")
        expect(page.locator(".ring .node.down")).to_have_count(1)
        do(page, "Start")
        expect(page.locator(".ring .node.down")).to_have_count(0)
        do(page, "Crash at…")
        do(page, "Apply")
        done(page, "kill n5 before its next write")

    def test_a_new_run_resets_the_forms(self, sandbox: Page) -> None:
        for seed, crash, expected in ((47, "power", "cut the power of n2"), (48, None, "kill n2")):
            page = open_recipe(sandbox, recipe(seed=seed, nodes=3, commands=[propose("apple")]))
            select(page, "n2")
            do(page, "Crash at…")
            if crash is not None:
                page.locator(".form").get_by_label("How").select_option(crash)
            do(page, "Apply")
            done(page, f"{expected} before its next write")
