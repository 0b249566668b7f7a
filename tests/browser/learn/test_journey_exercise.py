"""A student solves the first exercise after three wrong attempts, and grades its file."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from playwright.sync_api import expect

from paxos.grading.exercises.file import assembled
from tests.support.core.exercise_answers import OTHER_STYLE, UNSAFE
from tests.support.web.lessons import replace_code
from tests.support.web.page import choose, visiting

pytestmark = pytest.mark.cold

LAPTOP = {"width": 1366, "height": 650}
STARTS_PYTHON_MS = 180_000


def run(page, source):
    replace_code(page, source)
    page.keyboard.press("ControlOrMeta+Enter")


def test_from_an_empty_exercise_to_a_file_that_passes_it(browser, sandbox_address, tmp_path):
    answer = OTHER_STYLE["on_prepare"]
    with visiting(browser, sandbox_address) as visit:
        page = visit(details=False, viewport=LAPTOP)
        choose(page, "Write")
        result = page.locator(".repair [role=status]")
        page.get_by_role("button", name="Run", exact=True).click()
        expect(result).to_contain_text("still empty", timeout=STARTS_PYTHON_MS)

        run(page, "def on_prepare(self, source, message):\n    return message.round\n")
        expect(page.locator(".error-line")).to_contain_text("round", timeout=STARTS_PYTHON_MS)

        _, source, (_, clause) = UNSAFE["promise-without-report"]
        run(page, source)
        page.locator(".failed-call [data-action=show-run]").click(timeout=STARTS_PYTHON_MS)
        expect(page.locator("#ring .result-broken")).to_be_visible()
        expect(page.locator(".write-run mark")).to_have_text(clause)
        expect(page.locator("#back-to-code")).to_be_focused()
        page.set_viewport_size({"width": 390, "height": 844})
        expect(page.locator("#ring .node").first).to_be_in_viewport(ratio=0.9)
        page.set_viewport_size(LAPTOP)
        page.keyboard.press("Enter")
        expect(page.locator(".cm-content")).to_be_focused()
        expect(page.locator(".cm-content")).to_contain_text("message.ballot, None")

        run(page, answer)
        page.locator("[data-verdict=passed] .next").click(timeout=STARTS_PYTHON_MS)
        expect(page.locator(".write")).to_have_attribute("data-exercise", "on_accept")
        page.reload()
        page.locator(".write-steps button").last.click()
        with page.expect_download(timeout=STARTS_PYTHON_MS) as download:
            page.get_by_role("button", name="Download").click()
        file = tmp_path / download.value.suggested_filename
        download.value.save_as(file)
        program, *words = page.locator(".write-last pre").first.inner_text().split()

    assert file.read_text() == assembled({"on_prepare": answer})[0]
    done = subprocess.run(
        [Path(sys.executable).with_name(program), *words, "--only=exercise.on_prepare", "--json"],
        cwd=tmp_path,
        env={**os.environ, "PAXOS_LAB_HOME": str(tmp_path)},
        capture_output=True,
        check=True,
    )
    assert [exercise["grade"] for exercise in json.loads(done.stdout)["exercises"]] == ["passed"]
