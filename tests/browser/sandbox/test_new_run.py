"""Starting a new sandbox run, and changing its settings."""

import yaml
from playwright.sync_api import Page, expect

from paxos.quorums import overlap_warning
from tests.support.web.page import action, choose
from tests.support.web.sandbox import (
    branches,
    do,
    done,
    link_of,
    open_proposal_form,
    open_recipe,
    place,
    propose,
    recipe,
    select,
    started,
    unpacked,
)


class TestNewRun:
    def test_the_form_starts_a_run_with_the_chosen_settings(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=32, nodes=5))
        action(page, "new-run").click()
        page.locator("#new-seed").fill("33")
        page.locator("#new-nodes").select_option("3")
        page.locator("#new-scheme").select_option("interleaved")
        page.locator("#new-conditions").select_option("slow")
        action(page, "make-run").click()
        expect(page.locator(".run-bar")).to_contain_text("Seed 33")
        expect(page.locator(".ring .node")).to_have_count(3)
        expect(page.locator(".network .warn")).to_contain_text("delay")
        select(page, "n2")
        open_proposal_form(page)
        page.locator(".form").get_by_label("Value").fill("apple")
        do(page, "Apply")
        started(page, "apple")
        page.keyboard.press("End")
        expect(page.locator(".choice")).to_contain_text("apple")

    def test_an_empty_run_is_described_as_idle(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=34, nodes=5))
        expect(page.locator(".run-bar")).to_contain_text("nothing to check yet")
        expect(page.locator(".sentence")).to_contain_text("has started and is idle")
        page.get_by_role("tab", name="Verdict").click()
        expect(page.locator("#panel")).to_contain_text("Propose a value")
        expect(page.locator("#panel")).not_to_contain_text("?")
        page.get_by_role("tab", name="Commands").click()
        select(page, "n1")
        open_proposal_form(page)
        do(page, "Apply")
        started(page, "ask n1")
        page.keyboard.press("End")
        expect(page.locator(".run-bar")).not_to_contain_text("nothing to check yet")

    def test_the_previous_run_is_kept(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=35, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("Home")
        select(page, "n2")
        do(page, "Kill")
        expect(branches(page)).to_have_count(2)
        position = place(page)
        action(page, "new-run").click()
        page.locator("#new-seed").fill("36")
        action(page, "make-run").click()
        expect(page.locator(".run-bar")).to_contain_text("Seed 36")
        expect(branches(page)).to_have_count(0)
        page.get_by_role("button", name="Previous run").click()
        expect(branches(page)).to_have_count(2)
        expect(page.locator(".ring .node.down")).to_have_count(1)
        assert place(page) == position
        page.get_by_role("button", name="Previous run").click()
        expect(page.locator(".run-bar")).to_contain_text("Seed 36")

    def test_a_broken_variant_is_offered_by_its_description(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=38, nodes=5))
        action(page, "new-run").click()
        choice = page.locator("#new-variant")
        sentence = "An acceptor accepts every proposal, even one below its promise."
        expect(choice.locator("option", has_text=sentence)).to_have_count(1)
        choice.select_option(label=sentence)
        expect(page.locator(".chosen-variant")).to_have_text(f"{sentence} accept-below-promise")
        choice.select_option(index=0)
        expect(page.locator(".chosen-variant")).to_have_count(0)
        action(page, "new-run").click()

    def test_settings_are_changed_at_every_node(self, sandbox: Page) -> None:
        page = open_recipe(sandbox, recipe(seed=37, nodes=5, commands=[propose("apple")]))
        page.keyboard.press("End")
        do(page, "Settings…")
        expect(page.get_by_role("button", name="Apply")).to_be_disabled()
        page.get_by_label("Phase timeout").fill("90")
        page.get_by_label("Back off").select_option("no")
        do(page, "Apply")
        done(page, "set phase timeout to 90 ms and back off to no")
        page.get_by_label("Show", exact=True).select_option("quiet")
        expect(page.locator(".event-rows")).to_contain_text("takes new settings")
        do(page, "Settings…")
        expect(page.get_by_label("Phase timeout")).to_have_value("")


def test_form_sets_quorum_sizes_that_the_link_and_the_export_keep(sandbox):
    page = open_recipe(sandbox, recipe(seed=41))
    action(page, "new-run").click()
    page.locator("#new-nodes").select_option("5")
    first, second = page.locator("#new-phase-1"), page.locator("#new-phase-2")
    first.fill("6")
    action(page, "make-run").click()
    expect(page.locator("[data-note=invalid]")).to_be_visible()
    first.fill("4")
    second.fill("2")
    expect(page.locator("[data-note]")).to_have_count(0)
    first.fill("3")
    expect(page.locator("[data-note=unsafe]")).to_have_text(overlap_warning((3, 2), 5))
    page.locator("#new-protocol").select_option("multi")
    expect(first).to_have_count(0)
    page.locator("#new-protocol").select_option("single")
    action(page, "make-run").click()

    expect(page.locator('[data-quorums="3,2"] [data-warning]')).to_be_visible()
    expect(page.locator("[data-refused=explore]")).to_be_visible()
    expect(page.locator("main")).not_to_contain_text("majorit", ignore_case=True)
    assert unpacked(link_of(page))["quorums"] == [3, 2]
    choose(page, "Export")
    with page.expect_download() as download:
        page.locator("[aria-describedby=share-scenario]").click()
    assert yaml.safe_load(download.value.path().read_text())["quorums"] == [3, 2]
