"""The browser's Back and Forward buttons keep the work in the sandbox."""

import re

from playwright.sync_api import expect

from tests.support.web.page import awaited, choose
from tests.support.web.sandbox import (
    branches,
    do,
    open_recipe,
    packed,
    place,
    propose,
    recipe,
    select,
    slow_engine,
)
from tests.support.web.stage import CALM


def open_lessons(page):
    choose(page, "Lessons")
    expect(page).to_have_url(re.compile("#lessons$"))


def test_back_and_forward_keep_the_branches_of_several_runs(sandbox):
    page, places = sandbox, {}
    for seed in (51, 52, 53):
        open_recipe(page, recipe(seed=seed, commands=[propose("apple")]))
        page.keyboard.press("Home")
        page.keyboard.press("Shift+ArrowRight")
        select(page, "n2")
        do(page, "Pause")
        expect(branches(page)).to_have_count(2)
        places[seed] = place(page)
    open_lessons(page)
    back, forward = page.go_back, page.go_forward
    for move, seed in (back, 53), (back, 52), (back, 51), (forward, 52), (forward, 53):
        move()
        expect(page.locator(".run-bar")).to_contain_text(f"Seed {seed}")
        expect(branches(page)).to_have_count(2)
        assert place(page) == places[seed]


def test_back_keeps_the_first_challenge(visit):
    page = visit("#sandbox", **CALM)
    page.locator("#tool-propose").click()
    page.locator(".tool-nodes").get_by_role("button", name="n1").click()
    expect(page.locator("#ring .result-chosen")).to_be_visible()
    open_lessons(page)
    page.go_back()
    expect(page.locator("#ring .result-chosen")).to_be_visible()
    expect(page.locator("#challenge-title")).to_be_visible()


def test_entry_from_before_a_reload_opens_its_own_link(visit):
    page = visit(f"#sandbox={packed(recipe(seed=54))}")
    awaited(page, "history.state !== null")
    open_recipe(page, recipe(seed=55))
    page.reload()
    expect(page.locator(".run-bar")).to_contain_text("Seed 55")
    page.go_back()
    expect(page.locator(".run-bar")).to_contain_text("Seed 54")


def test_screen_that_is_opened_while_a_link_loads_gets_its_own_entry(sandbox):
    page, link = sandbox, f"#sandbox={packed(recipe(seed=56))}"
    with slow_engine(page) as release:
        page.evaluate("hash => { location.hash = hash; }", link)
        page.evaluate("window.asked")
        open_lessons(page)
        page.go_back()
        assert page.url.endswith(link)
        release()
        expect(page.locator(".run-bar")).to_contain_text("Seed 56")
    page.go_forward()
    expect(page).to_have_url(re.compile("#lessons$"))
