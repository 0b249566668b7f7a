"""The sheet "Can this happen?", from a question to its run in the sandbox."""

import re
import xml.etree.ElementTree as ET
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.support.core.sandbox_recipes import need_pyodide
from tests.support.web.page import action, visiting
from tests.support.web.sandbox import LINK, link_of, nothing_ran, played, unpacked
from tests.support.web.static_site import served, small_site


def expect_answer(page: Page, possible: str) -> None:
    expect(page.locator("[data-possible]")).to_have_attribute("data-possible", possible)


def watch_and_continue(page: Page) -> None:
    action(page, "reach-watch").click()
    expect(page).to_have_url(LINK)
    history = unpacked(page.url)
    page.keyboard.press("End")
    page.locator(".held-message button").first.click()
    page.wait_for_url(lambda url: unpacked(url) != history)
    continued = unpacked(link_of(page))
    assert continued["commands"][:-1] == history["commands"]
    assert "1:x 2:y none@4" in played(continued)[0]["scenario"]["title"]
    page.go_back()
    expect_answer(page, "true")


def test_typed_question_gets_an_answer_a_link_and_a_run(
    browser: Browser, sandbox_address: str
) -> None:
    with visiting(browser, sandbox_address) as visit:
        page = visit("#sandbox")
        action(page, "new-run").click()
        page.locator('a[href="#reach"]').click()
        field = page.locator(".sheet-reach input")
        field.fill("1:x <img src=x>")
        field.press("Enter")
        expect(page.locator(".sheet-reach [role=alert]")).to_contain_text("<img")
        expect(field).to_have_value("1:x <img src=x>")
        nothing_ran(page)
        field.fill("1:x 2:y none@4")
        field.press("Enter")
        expect_answer(page, "true")
        expect(page).to_have_url(re.compile(r"#reach=1:x\+2:y\+none@4$"))
        watch_and_continue(page)


def test_examples_ask_for_a_prediction_first(browser: Browser, sandbox_address: str) -> None:
    with visiting(browser, sandbox_address) as visit:
        page = visit("#reach", details=False)
        for index, possible in enumerate(["true", "false", "true"]):
            page.locator(".sheet-reach li a").nth(index).click()
            expect(action(page, "reach-yes")).to_be_visible()
            expect(page.locator("[data-possible]")).to_have_count(0)
            action(page, "reach-yes").click()
            expect_answer(page, possible)
            expect(page.locator("[data-right]")).to_have_attribute("data-right", possible)
            expect(action(page, "reach-watch")).to_have_count(int(possible == "true"))
            action(page, "reach-again").click()


def test_lessons_lead_to_an_answer_and_a_picture_of_its_run(
    browser: Browser, sandbox_address: str
) -> None:
    with visiting(browser, sandbox_address) as visit:
        page = visit("#lessons")
        page.locator("[data-step=exam] a").click()
        expect(page.locator(".sheet-reach input")).to_be_visible()
        page.evaluate("location.hash = '#reach=1:x+2:x@1+none'")
        action(page, "reach-no").click()
        expect(page.locator("[data-right]")).to_have_attribute("data-right", "either")
        expect(page.locator("[data-note=disagreement]")).to_be_visible()
        action(page, "reach-watch").click()
        expect(page).to_have_url(LINK)
        captions = [c["say"] for c in unpacked(page.url)["commands"] if "say" in c]
        page.keyboard.press("End")
        page.get_by_role("button", name="Export").click()
        page.get_by_label("the whole run").check()
        with page.expect_download() as download:
            page.get_by_role("button", name="SVG picture", exact=True).click()
        picture = ET.parse(download.value.path())  # noqa: S314
        texts = [element.text or "" for element in picture.iterfind(".//{*}text")]
        assert [caption for caption in captions if caption not in " ".join(texts)] == []
        assert sorted(text for text in texts if text.startswith("Promise(2.")) == [
            "Promise(2.n3, (1.n1, x))",
            "Promise(2.n3, none)",
        ]


@pytest.mark.thorough
def test_link_to_a_question_works_on_the_static_site(browser: Browser, tmp_path: Path) -> None:
    """In the short list, test_pyodide.py compares Pyodide's answer with the server's."""
    need_pyodide()
    small_site(tmp_path / "site", "tour")
    with served(tmp_path / "site") as address, visiting(browser, address) as visit:
        page = visit("#reach=1:x+2:y+none@4")
        action(page, "reach-skip").click(timeout=180_000)
        watch_and_continue(page)


def test_link_with_skipped_names_shows_its_reading(browser: Browser, sandbox_address: str) -> None:
    with visiting(browser, sandbox_address) as visit:
        page = visit("#reach=B:+1:x+C:+2:y+D:+none", details=False)
        expect(page.locator(".sheet-reach tbody tr")).to_have_count(3)
        action(page, "reach-skip").click()
        expect_answer(page, "true")
        expect(page.locator(".sheet-reach")).to_contain_text("B is n1")
