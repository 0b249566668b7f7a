"""The exercises in a browser, from an empty one to a file that ``try`` passes."""

import json
import os
import re
import runpy
import subprocess
import sys
from pathlib import Path

import pytest
from playwright.sync_api import expect

from orchestrator.utils.paths import PROJECT
from paxos.grading.exercises.file import assembled
from tests.support.core.exercise_answers import OTHER_STYLE
from tests.support.web.lessons import EXHIBITS, replace_code
from tests.support.web.page import visiting
from tests.support.web.sandbox import without_engine
from tests.support.web.stage import CALM

LAPTOP = {"viewport": {"width": 1366, "height": 650}, **CALM}
STARTS_PYTHON_MS = 180_000


def run(page, source):
    replace_code(page, source)
    page.keyboard.press("ControlOrMeta+Enter")


@pytest.mark.thorough
@pytest.mark.timeout(900)
def test_all_exercises_lead_to_a_file_that_passes(browser, sandbox_address, tmp_path):
    """In the short list, the journey solves one exercise, and test_released_answers.py checks all."""
    with visiting(browser, sandbox_address) as visit:
        page = visit("#write", fresh=True, **LAPTOP)
        for name, source in OTHER_STYLE.items():
            expect(page.locator(f".write[data-exercise={name}]")).to_be_visible()
            run(page, source)
            page.locator("[data-verdict=passed] .next").click(timeout=STARTS_PYTHON_MS)
        page.goto("about:blank")
        page.goto(f"{sandbox_address}#write")
        with page.expect_download(timeout=STARTS_PYTHON_MS) as download:
            page.get_by_role("button", name="Download").click()
        file = tmp_path / download.value.suggested_filename
        download.value.save_as(file)
        command = page.locator(".write-last pre").first.inner_text().split()
        page.get_by_role("button", name="Lessons").click()
        expect(page.locator("[data-learn=write] [data-result=solved]")).to_be_visible()

    assert file.read_text() == assembled(OTHER_STYLE)[0]
    done = subprocess.run(
        [Path(sys.executable).with_name(command[0]), *command[1:], "--json", "--time", "600"],
        cwd=tmp_path,
        env={**os.environ, "PAXOS_LAB_HOME": str(tmp_path)},
        capture_output=True,
        check=True,
    )
    assert [part["outcome"] for part in json.loads(done.stdout)["parts"]] == ["kept"] * 4


def test_the_last_single_decree_lesson_leads_here_and_only_then_the_editor_loads(visit):
    urls = []

    def prepare(page):
        page.on("request", lambda request: urls.append(request.url))

    page = visit(f"#exhibit={EXHIBITS[-1]}.99", script=without_engine(), prepare=prepare, **LAPTOP)
    expect(page.locator(".guide[data-arrived]")).to_be_visible()
    assert not any("codemirror" in url for url in urls)
    page.locator(".guide .next").click()
    expect(page.locator(".cm-content")).to_contain_text("def on_prepare")
    expect(page).to_have_url(re.compile("#write=1$"))
    expect(page.locator(".needs-pyodide")).to_contain_text("--skeleton classes")


def test_typing_indents_is_undone_and_survives_a_reload(visit):
    page = visit("#write=3", script=without_engine(), **LAPTOP)
    lines = page.locator(".cm-line")
    page.locator(".cm-content").focus()
    page.keyboard.type("if reports:\nreturn d")
    assert lines.all_inner_texts()[2:4] == ["    if reports:", "        return d"]
    page.reload()
    expect(lines.nth(3)).to_have_text("return d")
    page.get_by_role("button", name="Reset").click()
    expect(lines.nth(2)).to_have_text("...")
    page.locator(".cm-content").press("ControlOrMeta+z")
    expect(lines.nth(3)).to_have_text("return d")


def test_a_second_tab_continues_the_draft_of_the_first(visit):
    older = visit("#write=3", script=without_engine(), **LAPTOP)
    replace_code(older, "# old")
    with older.context.new_page() as newer:
        newer.add_init_script(without_engine())
        newer.goto(older.url)
        replace_code(newer, "# new")
        expect(older.locator(".cm-content")).to_have_text("# new")
        older.keyboard.press("End")
        older.keyboard.type("er")
        expect(newer.locator(".cm-content")).to_have_text("# newer")


def test_a_tab_that_missed_a_newer_draft_does_not_overwrite_it(visit):
    page = visit("#write=3", script=without_engine(), **LAPTOP)
    replace_code(page, "# old")
    # A tab gets no storage event for its own write.
    page.evaluate("localStorage.setItem('code-of-pick_value', '# new')")
    page.keyboard.type("x")
    expect(page.locator(".cm-content")).to_contain_text("# new")


def test_without_pyodide_imports_and_functions_stay_outside_the_class(visit):
    source = (
        "from functools import cache\nEND = '!'\n"
        "def pick_value(self, reports, client_value):\n    return loud(client_value)\n"
        "@cache\ndef loud(value):\n    return value + END\n"
    )
    page = visit("#write=6", script=without_engine(), **LAPTOP)
    page.evaluate("source => localStorage.setItem('code-of-passed-pick_value', source)", source)
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    proposer = runpy.run_path(str(download.value.path()))["MyProposer"]
    assert proposer.pick_value(None, [], "apple") == "apple!"


def test_the_hint_comes_before_the_solution(visit):
    page = visit("#write=4", script=without_engine(), **LAPTOP)
    page.get_by_role("button", name="Hint").click()
    expect(page.locator("[data-help]")).to_have_attribute("data-help", "hint")
    page.get_by_role("button", name="Show the solution").click()
    expect(page.locator("[data-help=solution]")).to_contain_text("self.config.quorum")
    expect(page.locator(".cm-content")).not_to_contain_text("quorum")


def test_the_editor_is_small_and_has_its_licence():
    folder = PROJECT / "web" / "vendor" / "codemirror"
    bundle = (folder / "codemirror.js").read_bytes()
    assert len(bundle) < 500_000
    assert (folder / "LICENSE").read_bytes().strip() in bundle
