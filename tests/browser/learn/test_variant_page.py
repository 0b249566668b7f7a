"""A variant's page shows one thing at a time, and a reload shows the same thing."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.web.page import Visit
from tests.support.web.stage import CALM

LAPTOP = {"viewport": {"width": 1366, "height": 650}, **CALM}


@pytest.mark.parametrize("name", ["ignore-accepted", "promise-one-slot"])
def test_the_code_and_the_rule_come_only_with_the_cause(visit: Visit, name: str) -> None:
    page = visit(f"#variant={name}", **LAPTOP)
    expect(page.locator("#ring .majority-label")).to_have_count(2)
    for part in (".diff", ".algorithm", ".slot-grid", ".headline-link", ".variant-facts"):
        expect(page.locator(part), part).to_be_hidden()
    expect(page.locator("#ring .exhibit")).to_have_count(0)

    page.locator("[data-aspect=cause]").click()
    expect(page).to_have_url(re.compile("&cause$"))
    moment = page.locator(".variant-aspect").get_attribute("data-at")
    page.reload()
    expect(page.locator(".variant-aspect")).to_have_attribute("data-at", moment)
    expect(page.locator(".diff")).to_be_in_viewport()
    expect(page.locator(".algorithm")).to_be_visible()


def test_two_long_chosen_values_can_be_told_apart_by_a_word(visit: Visit) -> None:
    page = visit("#variant=promise-one-slot", **LAPTOP)
    values = page.locator("#ring .result-broken .on-value")
    expect(values).to_have_text([re.compile("^cas.*bob$"), re.compile("^cas.*alice$")])


def test_a_harm_that_spans_several_slots_keeps_the_grid(visit: Visit) -> None:
    page = visit("#variant=no-sessions", **LAPTOP)
    expect(page.locator(".slot-grid")).to_be_visible()


def test_edited_lists_opens_while_each_majority_holds_its_own_value(visit: Visit) -> None:
    page = visit("#variant=edited-lists", **LAPTOP)
    expect(page.locator("#ring path.majority")).to_have_count(2)
    for node, holder in {"n1": "alice", "n2": "alice", "n3": "bob", "n5": "bob"}.items():
        expect(page.locator(f"#ring .node[data-node={node}]")).to_contain_text(holder)


def test_the_editor_stays_open_after_a_reload(visit: Visit) -> None:
    page = visit("#variant=ignore-accepted", **LAPTOP)
    page.locator("#repair-start").click()
    expect(page).to_have_url(re.compile("&editor$"))
    page.reload()
    expect(page.locator(".cm-content")).to_be_visible()
    page.get_by_role("button", name="Close the editor").click()
    expect(page.locator("#ring .result-broken")).to_be_visible()


def test_a_link_to_an_editor_that_does_not_exist_shows_the_harm(visit: Visit) -> None:
    page = visit("#variant=promise-one-slot&editor", **LAPTOP)
    expect(page.locator("#ring .result-broken")).to_be_visible()


def test_the_solution_of_an_exercise_scrolls_into_view(visit: Visit) -> None:
    page = visit("#write=3", **LAPTOP)
    page.get_by_role("button", name="Hint", exact=True).click()
    page.get_by_role("button", name="Show the solution").click()
    expect(page.locator("[data-help=solution]")).to_be_in_viewport(ratio=0.95)
