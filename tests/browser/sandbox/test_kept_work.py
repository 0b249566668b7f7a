"""Branches survive a reload, and what the sandbox says about them stays true."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.support.web.page import action, choose, settled
from tests.support.web.sandbox import (
    answer,
    branches,
    do,
    done,
    open_recipe,
    packed,
    place,
    propose,
    recipe,
    select,
    started,
    still,
)
from tests.support.web.stage import CALM


@pytest.fixture
def page(sandbox):
    with still(sandbox) as shared:
        yield shared


def fork(page, event, node):
    """Pause a node after an event, counted from 1."""
    page.get_by_role("slider", name="Event").first.fill(str(event - 1))
    select(page, node)
    do(page, "Pause")
    done(page, f"pause {node}")


def open_forks(page, seed):
    """Open a run with a fork after event 12, and a fork of that after event 30."""
    open_recipe(page, recipe(seed=seed, nodes=5, commands=[propose("apple")]))
    fork(page, 12, "n2")
    fork(page, 30, "n3")
    expect(branches(page)).to_have_count(3)


def names(page):
    settled(page)
    return page.locator(".branch-name").all_inner_texts()


def fork_point(page):
    """Return the numbers of the fork's event and of the first difference."""
    settled(page)
    text = page.locator(".branch-origin").inner_text()
    return [int(number) for number in re.findall(r"event (\d+)", text)]


def rename(page, index, name):
    action(page, "rename").nth(index).click()
    expect(page.locator(".branch-name input")).to_be_focused()
    page.keyboard.type(name)
    page.keyboard.press("Enter")


def test_deleting_a_middle_branch_moves_its_childs_fork_and_names_stay_unique(page):
    open_forks(page, 301)
    assert fork_point(page)[0] == 30
    page.get_by_role("button", name="branch 1", exact=True).click()
    inherited = fork_point(page)
    page.get_by_role("button", name="branch 2", exact=True).click()
    page.get_by_role("button", name="Delete branch 1").click()
    assert fork_point(page) == inherited
    fork(page, 20, "n4")
    assert names(page) == ["original run", "branch 2", "branch 3"]


def test_typed_name_gives_no_command_must_be_unique_and_names_the_export(page):
    open_forks(page, 302)
    rename(page, 2, "branch 1")
    expect(page.locator(".branch-name input:invalid")).to_be_visible()
    page.keyboard.press("Escape")
    expect(action(page, "rename").nth(2)).to_be_focused()
    select(page, "n1")
    rename(page, 2, "kick")
    assert names(page) == ["original run", "branch 1", "kick"]
    done(page, "pause n3")
    choose(page, "Export")
    with page.expect_download() as download:
        page.get_by_role("button", name="Log", exact=True).click()
    assert download.value.suggested_filename.startswith("kick")


def test_forms_open_with_the_focus_in_their_first_field(page):
    open_recipe(page, recipe(seed=303, commands=[propose("apple")]))
    action(page, "new-run").click()
    expect(page.locator("#new-seed")).to_be_focused()
    page.keyboard.press("Escape")
    expect(action(page, "new-run")).to_be_focused()
    select(page, "n1")
    do(page, "Propose…")
    expect(page.locator("#command-value")).to_be_focused()
    page.evaluate("location.hash = '#reach'")
    expect(page.locator("#reach-step")).to_be_focused()


def test_request_tool_opens_with_the_focus_in_its_key(visit):
    page = visit("#sandbox=multi", **CALM)
    page.locator("#tool-put").click()
    expect(page.locator("#command-key")).to_be_focused()


def test_comparison_follows_its_branches_and_ends_with_their_run(page):
    open_recipe(page, recipe(seed=304, nodes=5))
    fork(page, 2, "n2")
    page.get_by_role("button", name="Compare original run").click()
    figures = page.locator(".compare-figures")
    expect(figures).not_to_contain_text("apple")
    page.keyboard.press("Escape")
    select(page, "n1")
    do(page, "Propose…")
    page.locator("#command-value").fill("apple")
    page.keyboard.press("Enter")
    started(page, "apple")
    choose(page, "Compare")
    expect(figures).to_contain_text("apple")
    rename(page, 1, "renamed")
    expect(page.locator("#compare-title-a")).to_contain_text("renamed")

    open_recipe(page, recipe(seed=305))
    expect(answer(page)).to_have_count(0)
    choose(page, "Compare")
    expect(page.locator("#compare-pick-a")).to_have_value("")
    expect(page.locator("#compare-pick-b")).to_have_value("")
    expect(figures).to_have_count(0)


def test_explored_answer_is_shown_only_for_its_run_and_bounds(page):
    open_recipe(page, recipe(seed=306, nodes=3, commands=[propose("apple")]))
    result, ballots = page.locator(".explore .answer"), page.locator("#bound-ballots")
    ballots.select_option("1")
    page.get_by_role("button", name="Explore from event").click()
    expect(result).to_be_visible()
    ballots.select_option("2")
    expect(result).to_have_count(0)
    ballots.select_option("1")
    expect(result).to_be_visible()
    page.evaluate("location.hash = '#story=partition'")
    expect(page.locator(".run-title")).to_contain_text("majority")
    page.get_by_role("tab", name="Commands").click()
    expect(ballots).to_be_visible()
    expect(result).to_have_count(0)


def test_reload_keeps_the_branches_of_this_run_and_of_earlier_runs(visit):
    page = visit(f"#sandbox={packed(recipe())}", reduced_motion="reduce")
    expect(page.locator(".sentence")).to_be_visible()
    open_forks(page, 307)
    open_forks(page, 308)
    rename(page, 1, "mine")
    before = names(page), fork_point(page), place(page)
    for _ in range(2):
        page.reload()
        expect(branches(page)).to_have_count(3)
        assert (names(page), fork_point(page), place(page)) == before
    page.go_back()
    expect(page.locator(".run-bar")).to_contain_text("Seed 307")
    assert names(page) == ["original run", "branch 1", "branch 2"]
    page.locator("button.back").click()
    expect(page.locator(".run-bar")).to_contain_text("Seed 308")

    choose(page, "Lessons")
    expect(page).to_have_url(re.compile("#lessons$"))
    page.reload()
    choose(page, "Sandbox")
    expect(branches(page)).to_have_count(3)
    fork(page, 20, "n4")
    assert names(page) == [*before[0], "branch 3"]


def test_reload_keeps_the_branches_of_a_multi_paxos_run(visit):
    made = recipe({"put": {"at": "n1", "key": "fruit", "value": "apple"}}, protocol="multi")
    page = visit(f"#sandbox={packed(made)}", reduced_motion="reduce")
    page.get_by_role("tab", name="Commands").click()
    fork(page, 2, "n2")
    before = names(page), fork_point(page), place(page)
    # A browser may lose this state in a reload.
    page.evaluate("addEventListener('beforeunload', () => history.replaceState(null, ''))")
    page.reload()
    expect(branches(page)).to_have_count(2)
    assert (names(page), fork_point(page), place(page)) == before


def test_saved_runs_have_a_limit_and_damaged_ones_are_ignored(page):
    def run(branch_id, title="", **fields):
        branch = {"id": branch_id, "name": "", "parent": None, "recipe": recipe(title=title)}
        return {"branches": [{**branch, **fields}], "current": branch_id}

    def restored(function, argument):
        return page.evaluate(
            f"""async argument => {{
                const {{ decodeRuns, encodeRuns }} = await import("./sandbox/saved_runs.js");
                return decodeRuns({function}(argument)).map(run => run.current);
            }}""",
            argument,
        )

    assert restored("encodeRuns", [run(number, "x" * 900_000) for number in (1, 2, 3)]) == [1, 2]
    for text in ("{", "[null]", json.dumps([run(1, parent=1)]), json.dumps([run(1, recipe={})])):
        assert restored("String", text) == []
