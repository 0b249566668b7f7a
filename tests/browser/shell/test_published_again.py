"""A static site that is published again while students use it, and its download of Python."""

import os
import re
import shutil
import time

import pytest
from playwright.sync_api import expect

from tests.support.core.sandbox_recipes import need_pyodide
from tests.support.web.accessibility import assert_clean
from tests.support.web.lessons import replace_code
from tests.support.web.page import LIMIT_MS, action, choose
from tests.support.web.static_site import folder_of, served, small_site

STORIES = "tour", "broken--intro-without-phase-1", "multi-leader-crash"
SAVE_DATA = 'Object.defineProperty(navigator, "connection", { value: { saveData: true } })'
DRAFT = "# my unfinished answer"


@pytest.fixture(scope="module")
def old_site(tmp_path_factory):
    """A site that is a month old, so that a browser uses its cached files without asking."""
    need_pyodide()
    folder = small_site(tmp_path_factory.mktemp("old") / "lab", *STORIES).folder
    for path in folder.rglob("*"):
        os.utime(path, (time.time() - 30 * 86_400,) * 2)
    return folder


@pytest.fixture
def site(old_site, tmp_path):
    return shutil.copytree(old_site, tmp_path / "lab")


@pytest.fixture
def url(site):
    with served(site.parent) as address:
        yield f"{address}lab/"


@pytest.fixture
def page(browser):
    with browser.new_context(reduced_motion="reduce") as context:
        context.set_default_timeout(LIMIT_MS)
        yield context.new_page()


def publish_again(site):
    small_site(site, *STORIES, "basic")
    return folder_of(site, "app").name


def requests_of(page):
    urls = []
    page.context.on("request", lambda request: urls.append(request.url))
    return urls


def versions_in(urls):
    return set(re.findall(r"app-[0-9a-f]+", " ".join(urls)))


def test_returning_visitor_gets_one_version_and_is_offered_the_new_one(site, url, page):
    old, urls = folder_of(site, "app").name, requests_of(page)
    page.goto(url)
    expect(action(page, "tour")).to_be_visible()
    page.goto("about:blank")
    new = publish_again(site)
    page.goto(url)
    expect(action(page, "tour")).to_be_visible()
    expect(page.locator(".new-version")).to_be_visible()
    assert_clean(page, "light")
    assert versions_in(urls) == {old}
    with page.expect_navigation():
        page.locator(".new-version .primary").click()
    urls.clear()
    action(page, "multi-paxos").click()
    page.evaluate("location.hash = '#exhibit=gaps.4'")
    expect(page.locator(".slot-grid")).to_be_visible()
    assert versions_in(urls) == {new} != {old}
    expect(page.locator(".new-version")).to_have_count(0)


def test_open_tab_offers_a_reload_that_keeps_the_place_and_the_code(site, url, page):
    page.add_init_script(SAVE_DATA)
    page.goto(f"{url}#write=1")
    replace_code(page, DRAFT)
    publish_again(site)
    page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
    page.locator(".new-version").get_by_role("button", name="Not now").click()
    expect(page.locator(".new-version")).to_have_count(0)
    page.evaluate("location.hash = '#exhibit=gaps.4'")
    expect(page.locator(".guide [role=alert]")).to_contain_text("has been updated")
    action(page, "reload").click()
    expect(page.locator(".slot-grid")).to_be_visible()
    expect(page).to_have_url(f"{url}#exhibit=gaps.4")
    choose(page, "Write")
    expect(page.locator(".cm-content")).to_have_text(DRAFT)


def test_tour_starts_the_download_of_python(url, page):
    page.goto(url)
    with page.context.expect_event("request", lambda request: request.url.endswith(".wasm")):
        action(page, "tour").click()


def test_browser_that_saves_data_downloads_python_only_on_demand_and_shows_progress(url, page):
    page.add_init_script(SAVE_DATA)
    urls, held = requests_of(page), []
    page.context.route("**/python_stdlib.zip", lambda route: held.append(route))  # noqa: PLW0108
    page.goto(f"{url}#intro=1")
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    choose(page, "Write")
    replace_code(page, DRAFT)
    assert [address for address in urls if "worker" in address or "pyodide" in address] == []
    page.keyboard.press("ControlOrMeta+Enter")
    expect(page.locator(".check-status")).to_contain_text(re.compile(r"\b[1-8]\d %"))
    page.context.unroute_all(behavior="ignoreErrors")
