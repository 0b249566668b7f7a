"""The answers that each release saved in a browser, and the file that it let students download."""

import json
import shutil

import pytest
from playwright.sync_api import expect

from paxos.grading.exercises.file import assembled
from paxos.grading.exercises.texts import EXERCISES
from tests.released.lab_home import lab
from tests.released.write_exercises import REPLACED_DRAFT
from tests.support.paths import released_folders
from tests.support.thorough import THOROUGH
from tests.support.web.page import visiting
from tests.support.web.sandbox import without_engine
from tests.support.web.stage import CALM


def oldest_of_each(name):
    """Return the oldest release's folder for each distinct content of a stored file."""
    folders = released_folders("exercises")
    oldest = {(folder / name).read_bytes(): folder for folder in reversed(folders)}
    return [folder for folder in folders if folder in oldest.values()]


def cases(folders, short_count=None):
    """Run a test for these folders. The short list has only the first ``short_count``."""
    chosen = folders if THOROUGH else folders[:short_count]
    return pytest.mark.parametrize("folder", chosen, ids=lambda path: path.parent.name)


STORAGES = oldest_of_each("local-storage.json")
FILES = oldest_of_each("my_paxos.py.txt")
pytestmark = pytest.mark.timeout(900)


def saved_in(folder):
    return json.loads((folder / "local-storage.json").read_bytes())


def restoring(folder):
    """Return a script that fills the browser's storage as a release left it."""
    return f"Object.assign(localStorage, {json.dumps(saved_in(folder))});"


@cases(STORAGES, short_count=1)
def test_saved_answers_are_solved_and_pass_again(browser, sandbox_address, folder):
    with visiting(browser, sandbox_address) as visit:
        page = visit("#write", script=restoring(folder), **CALM)
        expect(page.locator(".write-last")).to_be_visible()
        # The last exercise runs with all earlier answers.
        page.goto(f"{sandbox_address}#write={len(EXERCISES)}")
        page.get_by_role("button", name="Run", exact=True).click()
        page.locator("[data-verdict=passed] .next").click(timeout=180_000)
        with page.expect_download(timeout=180_000) as download:
            page.get_by_role("button", name="Download").click()
        assert download.value.path().read_text() == file_of(folder)


def file_of(folder):
    """Return the file that holds the answers that a release saved."""
    saved = saved_in(folder)
    sources = {exercise.name: saved[f"code-of-passed-{exercise.name}"] for exercise in EXERCISES}
    return assembled(sources)[0]


@cases(STORAGES)
def test_saved_answers_are_downloaded_without_pyodide(visit, folder):
    page = visit("#write", script=restoring(folder) + without_engine(), **CALM)
    expect(page.locator(".write-last")).to_contain_text("Without Pyodide")
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert download.value.path().read_text() == file_of(folder)


@cases([folder for folder in STORAGES if "code-replaced-on_prepare" in saved_in(folder)])
def test_replaced_draft_is_listed(visit, folder):
    """Releases before 2.0.0 kept no replaced drafts."""
    page = visit("#write=1", script=restoring(folder), **CALM)
    page.locator(".earlier-code summary").click()
    expect(page.locator(".earlier-code pre")).to_have_text([REPLACED_DRAFT])


def try_file(folder, tmp_path, *flags):
    """Grade the file that a release let students download, and return the report."""
    shutil.copy(folder / "my_paxos.py.txt", tmp_path / "my_paxos.py")
    words = ("try", "my_paxos.py", "--json", "--time", "600", *flags)
    return json.loads(lab(tmp_path, *words, cwd=tmp_path))


@cases(FILES, short_count=1)
def test_downloaded_file_passes_try(folder, tmp_path):
    assert {part["outcome"] for part in try_file(folder, tmp_path)["parts"]} == {"kept"}


@cases(FILES[1:])
def test_downloaded_file_of_a_later_release_passes_an_exercise(folder, tmp_path):
    (exercise,) = try_file(folder, tmp_path, "--only=exercise.pick_value")["exercises"]
    assert exercise["grade"] == "passed"
