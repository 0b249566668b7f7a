"""Every challenge can be solved on a small laptop, with Details closed and without scrolling."""

import json
import re

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from playwright.sync_api import expect

from tests.support.thorough import THOROUGH, if_thorough
from tests.support.web.accessibility import assert_accessible
from tests.support.web.challenges import CHALLENGES, LINKED_RECIPES, definitions
from tests.support.web.page import settled, visiting
from tests.support.web.sandbox import packed, recipe, unpacked
from tests.support.web.stage import CALM, control, labels, open_recipe, say

SOLVED = ".challenge-card[data-solved]"


@pytest.fixture(scope="module")
def page(browser, sandbox_address):
    with visiting(browser, sandbox_address) as visit:
        tab = visit(f"#sandbox={packed(recipe())}", viewport={"width": 1366, "height": 650}, **CALM)
        expect(say(tab)).to_be_visible(timeout=180_000)
        yield tab


def computed(page):
    settled(page)
    expect(page.locator(".busy-chip")).to_have_count(0)
    settled(page)


def click(target):
    """Click with the mouse, which cannot reach a control that is covered or out of view."""
    expect(target).to_be_in_viewport(ratio=0.99)
    box = target.bounding_box()
    target.page.mouse.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
    computed(target.page)


def card_button(page, action):
    return page.locator(f".challenge-card [data-action={action}]")


def show_all_controls(page, *, wanted=True):
    toggle = card_button(page, "controls")
    if toggle.count() and (toggle.get_attribute("aria-expanded") == "true") != wanted:
        click(toggle)


def click_among_all_controls(page, action):
    """Click a button that the simplified stage hides, and simplify the stage again."""
    show_all_controls(page)
    click(card_button(page, action))
    show_all_controls(page, wanted=False)


def open_challenge(page, name, linked=None):
    link = packed(linked or definitions()[name]["recipe"])
    field = "" if name == "first" else f"&challenge={name}"
    open_recipe(page, recipe(seed=1, manual=True))
    page.evaluate("hash => { location.hash = hash; }", f"#sandbox={link}{field}")
    expect(page.locator(".challenge-card")).to_have_attribute("data-challenge", name)
    computed(page)
    show_all_controls(page, wanted=False)


def perform(page, step):
    """Give a step through the toolbar. Only a CAS needs typing."""
    ((verb, body),) = step.items()
    click(control(page, f"#tool-{verb}"))
    if verb == "cas":
        for field in ("expected", "value"):
            click(control(page, f"#command-{field}"))
            control(page, f"#command-{field}").fill(body[field])
    if verb == "release":
        click(page.locator(f'[data-held="{body["from"][0]} {body["kinds"][0]}"]'))
    elif verb == "partition":
        for name in (*body[0], "Apply"):
            click(control(page, name))
    elif verb == "add":
        click(control(page, body["nodes"][0]))
    elif verb != "heal":
        click(control(page, body if isinstance(body, str) else body["at"]))


def expect_card_caption_and_play(page):
    is_simplified = page.locator(".challenge-card[data-simplified]").count() > 0
    for selector in (".challenge-card", "#say", *([] if is_simplified else [".go .primary"])):
        expect(page.locator(selector)).to_be_in_viewport(ratio=0.99)


@pytest.mark.parametrize("name", list(CHALLENGES)[:: 1 if THOROUGH else 8])
def test_challenge_is_solved_through_the_toolbar_and_by_show_me(page, name):
    open_challenge(page, name)
    page.keyboard.press("End")
    settled(page)
    expect(page.locator(SOLVED)).to_have_count(0)
    click_among_all_controls(page, "restart")
    click(card_button(page, "hint"))
    expect(page.locator("p.challenge-help")).not_to_be_empty()
    for index, step in enumerate(definitions()[name]["solution"]):
        expect(page.locator(SOLVED)).to_have_count(0)
        if index > 0:
            expect(page.locator("[data-advice=step]")).to_contain_text(
                next(iter(step)), ignore_case=True
            )
        perform(page, step)
        expect_card_caption_and_play(page)
    expect(page.locator(f"{SOLVED} .success")).to_be_visible()
    show_all_controls(page)
    expect(page.locator(".branch-bar")).to_have_count(0)

    click(card_button(page, "restart"))
    expect(page.locator(SOLVED)).to_have_count(0)
    click(card_button(page, "show"))
    expect(page.locator(f"{SOLVED} li").last).to_have_attribute("aria-current", "step")
    expect_card_caption_and_play(page)


def test_student_undoes_a_dead_end_solves_reloads_and_continues(visit):
    page = visit("#exhibit=one-value.99", viewport={"width": 1366, "height": 650}, **CALM)
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator("#tool-release")).to_be_visible()
    expect(card_button(page, "undo")).to_be_disabled()
    propose, release = definitions()["one-value"]["solution"]
    perform(page, release)
    expect(page.locator("[data-wrong=dead-end]")).to_contain_text("apple")
    expect_card_caption_and_play(page)
    click(card_button(page, "undo"))
    expect(page.locator("[data-wrong]")).to_have_count(0)
    show_all_controls(page)
    # Heal must leave the challenge's holds, or there would be nothing to release.
    for step in ({"partition": [["n2"]]}, {"heal": "all"}, propose, release):
        perform(page, step)
    click(card_button(page, "next"))
    expect(page).to_have_url(re.compile("#exhibit=binding$"))
    page.locator(".guide > .guide-ways button").last.click()  # Skip the question.
    open_challenge(page, "schemes")
    click(card_button(page, "hint"))
    click(card_button(page, "show"))
    expect(page.locator(SOLVED)).to_be_visible()

    page.evaluate("location.hash = '#lessons'")
    expect(page.locator("#continue")).to_be_visible()
    page.reload()
    expect(page.locator("[data-result]")).to_have_count(2)
    expect(page.locator("[data-lesson=one-value] [data-result=solved]")).to_be_visible()
    expect(page.locator("[data-lesson=schemes] [data-result=shown]")).to_be_visible()
    page.locator("#continue").click()
    expect(page).to_have_url(re.compile("#exhibit=binding$"))
    page.go_back()
    page.locator(".course-progress summary").click()
    page.locator("[data-action=reset-progress]").click()
    expect(page.locator("[data-result]")).to_have_count(0)


def test_names_of_the_rings_buttons_contain_their_visible_labels(page):
    open_challenge(page, "minority")
    for step in definitions()["minority"]["solution"]:
        perform(page, step)
    page.evaluate(AXE_SCRIPT)
    audit = page.evaluate("axe.run('#ring', { runOnly: ['label-content-name-mismatch'] })")
    assert [node["html"] for rule in audit["violations"] for node in rule["nodes"]] == []
    assert audit["passes"]


def test_add_waits_until_the_previous_change_has_ended(page):
    open_challenge(page, "voters")
    for step in ({"kill": "n1"}, {"kill": "n2"}, {"add": {"nodes": ["n4"]}}):
        perform(page, step)
    expect(page.locator("[data-wrong]")).to_be_visible()
    expect(page.locator("[data-changing]")).to_be_visible()
    expect(page.locator("#tool-add")).to_be_disabled()
    for _ in range(2):
        click(card_button(page, "undo"))
    perform(page, {"add": {"nodes": ["n4"]}})
    expect(page.locator("[data-wrong], [data-changing]")).to_have_count(0)
    expect(page.locator("#tool-add")).to_be_enabled()


def test_correct_local_read_is_called_lucky(page):
    open_challenge(page, "reads")
    perform(page, {"get": {"at": "n1"}})
    expect(say(page)).to_contain_text("only by luck")


def test_why_shows_its_explanation_between_the_card_and_the_slot_grid(page):
    open_challenge(page, "reads")
    for step in definitions()["reads"]["solution"][:-1]:
        perform(page, step)
    show_all_controls(page)
    why = page.locator(".go > button[aria-expanded]")
    click(why)
    try:
        expect(page.locator(".more p")).to_be_in_viewport(ratio=0.99)
        expect_card_caption_and_play(page)
    finally:
        click(why)


def test_animation_plays_past_the_first_violation_to_the_goal(page):
    open_challenge(page, "two-phases")
    show_all_controls(page)
    page.emulate_media(reduced_motion="no-preference")
    try:
        for _ in range(2):
            click(page.locator(".stage-speed button").last)
        click(card_button(page, "show"))
        expect(page.locator(SOLVED)).to_be_visible()
    finally:
        page.emulate_media(reduced_motion="reduce")
    assert_accessible(page)


def test_ring_shows_held_accepts_and_releases_one(page):
    open_challenge(page, "one-value")
    perform(page, definitions()["one-value"]["solution"][0])
    assert labels(page) == ["Accept(1.n1, apple) / stale, held"]
    expect(page.locator("#ring .collapsed")).to_have_attribute("data-delayed", "4")
    expect(page.locator("#ring")).not_to_contain_text("phase timeout")
    accepts = page.locator("#ring .flight.held.accept")
    expect(accepts).to_have_count(5)
    click(accepts.last)
    click(page.locator("#at .message-acts button"))
    expect(accepts).to_have_count(4)


def test_release_works_for_a_hold_on_several_links(page):
    open_challenge(page, "minority")
    show_all_controls(page)
    perform(page, {"release": {"from": ["n1"], "kinds": ["accept"]}})
    expect(page.locator("#ring .flight.held.accept")).to_have_count(0)


def test_released_link_of_the_tour_keeps_its_card_and_leads_to_the_challenge(page):
    open_challenge(page, "tour", LINKED_RECIPES["tour"])
    page.keyboard.press("End")
    settled(page)
    expect(page.locator(SOLVED)).to_have_count(0)
    click(card_button(page, "restart"))
    expect(card_button(page, "hint")).to_be_visible()
    card_button(page, "back").click()
    expect(page).to_have_url(f"{page.url.partition('#')[0]}#intro=11.2")


def test_sandbox_offers_no_way_back_to_a_run_that_only_a_lesson_opened(page):
    page.evaluate("location.hash = '#exhibit=degradation.3'")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator(".challenge-card")).to_have_attribute("data-challenge", "degradation")
    computed(page)
    show_all_controls(page)
    expect(page.get_by_role("button", name="Back to the recorded run")).to_have_count(0)
    click(card_button(page, "close"))
    expect(page.locator(".challenge-card")).to_have_count(0)


def test_challenge_offers_only_its_tools_until_all_controls_are_asked_for(page):
    open_challenge(page, "intro")
    others = page.locator(".go, .strip, .verdict-sign, [data-action=new-run], #tool-partition")
    expect(page.locator(".toolbar button")).to_have_text(["Propose", "Kill"])
    expect(others).to_have_count(0)
    height = page.locator("#ring").bounding_box()["height"]
    assert_accessible(page)
    show_all_controls(page)
    expect(others).to_have_count(5)
    assert page.locator("#ring").bounding_box()["height"] < height


def test_evidence_is_numbered_only_while_its_list_is_shown(page):
    open_challenge(page, "one-value")
    for step in definitions()["one-value"]["solution"]:
        perform(page, step)
    expect(page.locator("#ring .exhibit")).to_have_count(2)
    expect(page.locator("#ring .pin, .proofs li")).to_have_count(0)
    show_all_controls(page)
    for numbered in ("#ring .pin", ".proofs li"):
        expect(page.locator(numbered)).to_have_count(2)


def test_hint_follows_the_moves_and_offers_undo(page):
    open_challenge(page, "intro")
    click(card_button(page, "hint"))
    for node, advice in (("n3", "Kill n2"), ("n2", "Propose at n5")):
        perform(page, {"kill": node})
        expect(page.locator("[data-advice=step]")).to_contain_text(advice)
    perform(page, {"kill": "n1"})
    expect(page.locator("[data-advice=undo]")).to_be_visible()
    expect(page.locator("[data-wrong=dead-end]")).to_have_count(0)
    perform(page, {"propose": {"at": "n5"}})
    expect(page.locator("[data-stall]")).to_be_visible()
    for _ in range(2):
        click(card_button(page, "undo"))
    expect(page.locator("[data-advice=step]")).to_contain_text("Propose at n5")


def test_moves_are_kept_and_the_focus_follows_the_task(visit):
    page = visit("#exhibit=two-phases.99", viewport={"width": 1366, "height": 650}, **CALM)

    def enter():
        page.locator("[data-learn=sandbox]").press("Enter")
        expect(page.locator("#tool-propose")).to_be_visible(timeout=180_000)
        expect(page.locator("#challenge-title")).to_be_focused()

    def press(*keys):
        for key in keys:
            page.keyboard.press(key)
            computed(page)

    enter()
    press("Tab", "Enter", "Tab", "Enter")
    expect(page.locator("#tool-propose")).to_be_focused()
    click(card_button(page, "back"))
    expect(page).to_have_url(re.compile("#exhibit=two-phases"))
    page.reload()
    enter()
    press("Tab", "Enter", *["Tab"] * 5, "Enter")
    expect(card_button(page, "next")).to_be_focused()
    press("Enter")
    expect(page.locator(".guide[data-arrived] #guide-title")).to_be_focused()

    page.evaluate("location.hash = '#exhibit=two-phases.99'")
    page.locator("[data-learn=sandbox]").click()
    expect(page.locator(SOLVED)).to_be_visible()
    click_among_all_controls(page, "restart")
    click(card_button(page, "back"))
    enter()
    expect(card_button(page, "undo")).to_be_disabled()


@pytest.mark.parametrize("is_old", [True, False])
def test_stored_moves_keep_their_release(visit, is_old):
    """Release 0.9.0 stored only the commands, and its nodes ran no pre-vote."""
    page = visit("#lessons", **CALM)
    start, (kill, put) = (definitions()["log"][part] for part in ("recipe", "solution"))

    def enter():
        page.evaluate("location.hash = '#exhibit=log.99'")
        page.locator("[data-learn=sandbox]").click()
        expect(page.locator(f"#tool-kill, {SOLVED}")).to_be_visible(timeout=180_000)
        computed(page)

    if is_old:
        stored = json.dumps([*start["commands"], {"after": 9_999, "do": kill}])
        page.evaluate("text => localStorage.setItem('moves-of-log', text)", stored)
    enter()
    for step in [put] if is_old else [kill, put]:
        perform(page, step)
    expect(page.locator(SOLVED)).to_be_visible()
    page.evaluate("location.hash = '#lessons'")
    page.reload()
    enter()
    expect(page.locator(SOLVED)).to_be_visible()
    expect(page).to_have_url(re.compile("challenge=log"))
    assert unpacked(page.url).get("release") == (None if is_old else start["release"])


def test_damaged_stored_moves_do_not_block_a_challenge(visit):
    page = visit("#lessons", **CALM)
    set_up = definitions()["binding"]["recipe"]["commands"]
    for stored in ("{", "[null]", json.dumps([*set_up, {"after": 0, "do": {"unknown": 1}}])):
        page.evaluate("text => localStorage.setItem('moves-of-binding', text)", stored)
        page.evaluate("location.hash = '#exhibit=binding.99'")
        page.locator("[data-learn=sandbox]").click()
        expect(page.locator("#tool-propose")).to_be_visible(timeout=180_000)
        expect(card_button(page, "undo")).to_be_disabled()
        expect(page).to_have_url(re.compile("challenge=binding"))


@pytest.mark.parametrize("name", ["first", "log", *if_thorough("two-phases")])
def test_shown_solution_is_no_success_after_a_reload_but_own_moves_are(visit, name):
    link = f"#sandbox={packed(definitions()[name]['recipe'])}"
    field = "" if name == "first" else f"&challenge={name}"
    page = visit(link + field, viewport={"width": 1366, "height": 650}, **CALM)
    success = page.locator(f"{SOLVED} .success")

    def reload():
        page.reload()
        expect(say(page)).to_be_visible(timeout=180_000)
        computed(page)

    expect(say(page)).to_be_visible(timeout=180_000)
    show_all_controls(page)
    before = page.url
    click(card_button(page, "show"))
    expect(page.locator(SOLVED)).to_be_visible()
    expect(page).not_to_have_url(before)
    if name != "first":
        reload()
        expect(page.locator(SOLVED)).to_be_visible()
        expect(success).to_have_count(0)
        show_all_controls(page)

    # Undo closes the list of the solution's steps, but the run is still the solution.
    perform(page, {"kill": "n3"})
    click(card_button(page, "undo"))
    expect(page.locator(SOLVED)).to_be_visible()
    expect(success).to_have_count(0)

    click_among_all_controls(page, "restart")
    for step in definitions()[name]["solution"]:
        perform(page, step)
    expect(success).to_be_visible()
    if name != "first":
        reload()
        expect(success).to_be_visible()
