"""Sandbox branches: forking, renaming, comparing and deleting."""

import re

from playwright.sync_api import Page, expect

from tests.support.web.page import settled
from tests.support.web.sandbox import branches, do, open_recipe, place, propose, recipe, select


class TestBranches:
    def test_a_command_in_the_past_forks_the_run(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=41, nodes=5, commands=[propose("apple")]))
        expect(branches(page)).to_have_count(0)
        page.keyboard.press("Home")
        for _ in range(2):
            page.keyboard.press("Shift+ArrowRight")
        position = place(page)
        expect(page.locator("#panel")).to_contain_text("a command here starts a branch")
        page.keyboard.press("3")
        page.keyboard.press("k")
        expect(branches(page)).to_have_count(2)
        expect(branches(page).nth(1)).to_have_class("current")
        expect(page.locator(".branch-origin")).to_contain_text(f"after event {position};")
        expect(branches(page).nth(1).locator(".fork")).to_have_count(1)
        expect(branches(page).nth(1).locator(".differs")).to_have_count(1)
        page.get_by_role("button", name="Go to the first difference").click()
        expect(page.locator(".sentence")).to_contain_text("n3")
        # A node's links may go down before its exit is logged.
        page.keyboard.press("Shift+ArrowRight")
        expect(page.locator(".ring .node.down")).to_have_count(1)
        page.get_by_role("button", name="original run", exact=True).click()
        expect(page.locator(".ring .node.down")).to_have_count(0)

    def test_branches_are_renamed_compared_and_deleted(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=42, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        select(page, "n2")
        do(page, "Pause")
        expect(branches(page)).to_have_count(2)
        page.get_by_role("button", name="Rename branch 1").click()
        page.get_by_label("Name of the branch").fill("n2 sleeps")
        page.keyboard.press("Enter")
        expect(branches(page).nth(1)).to_contain_text("n2 sleeps")
        page.get_by_role("button", name="Compare original run").click()
        expect(page.locator(".sheet")).to_contain_text("n2 sleeps")
        page.keyboard.press("Escape")
        page.get_by_role("button", name="Delete n2 sleeps").click()
        expect(branches(page)).to_have_count(0)
        expect(page.locator(".ring .node.paused")).to_have_count(0)

    def test_deleted_branches_are_restored_with_their_forks(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=43, commands=[propose("apple")]))
        for count, node in enumerate(("n2", "n3"), start=2):
            page.keyboard.press("Home")
            page.keyboard.press("Shift+ArrowRight")
            select(page, node)
            do(page, "Kill")
            expect(branches(page)).to_have_count(count)
            page.locator("h1").click()
        names = page.locator(".branch-name")
        before = names.evaluate_all("names => names.map((name) => name.className + name.innerText)")
        origin = page.locator(".branch-origin").inner_text()
        for name in ("original run", "branch 1"):
            page.get_by_role("button", name=f"Delete {name}").click()
        expect(branches(page)).to_have_count(0)
        restore = page.locator("#restore-branch")
        expect(restore).to_be_focused()
        for count in (2, 3):
            restore.click()
            expect(branches(page)).to_have_count(count)
        expect(restore).to_have_count(0)
        after = names.evaluate_all("names => names.map((name) => name.className + name.innerText)")
        assert after == before
        names.last.get_by_role("button").click()
        expect(page.locator(".branch-origin")).to_have_text(origin, use_inner_text=True)

    def test_name_is_saved_when_its_field_loses_the_focus(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=44, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        select(page, "n2")
        do(page, "Pause")
        expect(branches(page)).to_have_count(2)
        for typed, key in (("<b>kept</b>", "Tab"), ("discarded", "Escape")):
            branches(page).last.locator("[data-action=rename]").click()
            page.get_by_label("Name of the branch").fill(typed)
            page.keyboard.press(key)
            expect(page.locator(".branch-name button").last).to_have_text("<b>kept</b>")

    def test_two_branches_are_compared_at_their_first_difference(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=45, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        for _ in range(2):
            page.keyboard.press("Shift+ArrowRight")
        select(page, "n3")
        do(page, "Kill")
        expect(branches(page)).to_have_count(2)
        origin = re.search(
            r"first difference is event (\d+)", page.locator(".branch-origin").inner_text()
        )
        assert origin is not None
        alike = int(origin[1]) - 1
        page.get_by_role("button", name="Compare original run with the current branch").click()
        summary = page.locator(".compare-told")
        expect(summary).to_contain_text(f"The first {alike} events are the same.")
        expect(summary).to_contain_text("n1 has lost its link to n3")
        slider = page.get_by_role("slider", name="Row", exact=True)
        expect(slider).to_have_value(str(alike))
        here = page.locator(".compare-here")
        expect(page.locator(".compare-here.differs")).to_have_count(2)
        slider.press("ArrowLeft")
        expect(page.locator(".compare-here.differs")).to_have_count(0)
        settled(page)
        same = here.all_inner_texts()
        assert same[0] == same[1]
        assert "= the same here" in same[0]
        slider.press("ArrowRight")
        settled(page)
        left, right = here.all_inner_texts()
        assert ("lost its link to n3" in left) != ("lost its link to n3" in right)
        assert "≠ different here" in left
        assert "≠ different here" in right
        # Both are offered in the lists, and another choice is compared at once.
        first = page.get_by_label("First run", exact=True)
        expect(first.locator("optgroup[label=Branches] option")).to_have_count(2)
        first.select_option(label=page.locator("#compare-title-b").inner_text().split(": ")[1])
        expect(summary).to_contain_text("No difference")
        page.keyboard.press("Escape")

    def test_a_story_is_forked_at_its_moment(self, sandbox: Page) -> None:
        page = sandbox
        page.evaluate("location.hash = '#story=partition'")
        expect(page.locator(".run-title")).to_contain_text("only the majority side can choose")
        page.locator("h1").click()
        for _ in range(3):
            page.keyboard.press("Shift+ArrowRight")
        settled(page)
        said = page.locator(".sentence").inner_text()
        page.get_by_role("button", name="Fork into the sandbox").first.click()
        expect(page.locator(".run-bar")).to_contain_text("Seed 7")
        expect(page.locator(".sentence")).to_have_text(said, use_inner_text=True)
        page.keyboard.press("1")
        page.keyboard.press("k")
        expect(branches(page)).to_have_count(2)
        expect(page.locator(".ring .node.down")).to_have_count(1)
