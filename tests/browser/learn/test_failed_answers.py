"""The feedback on a student's wrong answer. Python runs in this process, in place of Pyodide."""

import contextlib
import json

import pytest
from playwright.sync_api import expect

from tests.support.core.exercise_answers import OTHER_STYLE, SOLUTIONS, edited
from tests.support.thorough import if_thorough
from tests.support.web.accessibility import assert_accessible
from tests.support.web.lessons import replace_code
from tests.support.web.sandbox import answer_here, offering
from tests.support.web.stage import CALM

CHECK_MS = 110_000
FAKE_WORKER = """
const started = new Promise((resolve) => { window.startWorker = resolve; });
window.Worker = new Proxy(Worker, {
  construct(Real, [url, options]) {
    if (!String(url).endsWith("sandbox/worker.js")) return new Real(url, options);
    const worker = {
      terminate() {},
      async postMessage({ id, request }) {
        const data = request.includes("# never returns")
          ? { check: "tests" }
          : { answer: await answerHere(request), lines: new ArrayBuffer(0) };
        worker.onmessage({ data: { id, ...data } });
      },
    };
    started.then(() => worker.onmessage({ data: { kind: "ready" } }));
    return worker;
  },
});
"""


@pytest.fixture
def open_page(visit):
    """Return a function that opens a link for a student whose ``solutions`` have passed."""

    def open_link(link, solutions=None):
        saved = {
            prefix + name: source
            for name, source in (solutions or {}).items()
            for prefix in ("code-of-", "code-of-passed-")
        }
        script = f"{FAKE_WORKER} Object.assign(localStorage, {json.dumps(saved)});"
        script += offering({"available": True})
        page = visit(link, script=script, viewport={"width": 1366, "height": 650}, **CALM)
        exposed.enter_context(page.expose_function("answerHere", answer_here))
        page.evaluate("startWorker()")
        return page

    with contextlib.ExitStack() as exposed:
        yield open_link


def run(page, source):
    replace_code(page, source)
    page.keyboard.press("ControlOrMeta+Enter")


def test_the_failing_call_comes_first_and_its_run_shows_the_crash(open_page):
    page = open_page("#write=1")
    changes = "return state, [state.persist(), ", "print('<b>hi</b>')\n    return state, ["
    run(page, edited("on_prepare", *changes)[1])
    expect(page.locator("[data-call=input]")).to_contain_text("Prepare", timeout=CHECK_MS)
    expect(page.locator("[data-call=returned]")).to_contain_text("Promise")
    expect(page.locator("[data-call=required]")).to_be_in_viewport()
    expect(page.locator("[data-call=printed]")).to_have_text("<b>hi</b>")
    expect(page.locator("[data-rule='1b'] mark")).to_be_in_viewport()
    assert_accessible(page)

    page.locator("[data-action=show-run]").click()
    crash = page.locator(".proofs li").filter(has_text="restarts without its promise")
    blamed = page.locator("#ring .exhibit.fault").get_attribute("data-of")
    expect(crash).to_contain_text(f"{blamed} crashes")


def test_a_fix_shows_its_call_and_its_run_and_returns_to_the_variant(open_page):
    page = open_page("#variant=promise-omits-accepted")
    page.locator("#repair-start").click()
    page.get_by_role("button", name="Run", exact=True).click()
    expect(page.locator("[data-call=returned]")).to_contain_text("Promise", timeout=CHECK_MS)
    expect(page.locator("[data-rule='1b'] mark")).to_be_visible()
    page.locator("[data-action=show-run]").click()
    expect(page.locator(".proofs li").first).to_be_visible()
    page.locator("#back-to-code").click()
    page.get_by_role("button", name="Close the editor").click()
    expect(page.locator(".variant-aspect")).to_be_visible()


@pytest.mark.parametrize(
    ("name", "change", "marked"),
    [
        # The answer to on_accept uses methods that were defined beside on_prepare.
        ("on_accept", ("on_prepare", SOLUTIONS["on_prepare"]), ".error-line"),
        ("pick_value", edited("pick_value", "max(", "min("), ".write-rule mark"),
    ],
    ids=["removed method", "unsafe"],
)
def test_a_failure_before_the_download_leads_to_its_exercise(open_page, name, change, marked):
    page = open_page("#write", OTHER_STYLE | dict([change]))
    downloads = []

    def record(download):
        downloads.append(download.url)

    page.on("download", record)
    page.get_by_role("button", name="Download").click()
    page.locator("[data-at-fault]").click(timeout=CHECK_MS)
    expect(page.locator(f"[data-exercise={name}] {marked}")).to_be_visible()
    page.remove_listener("download", record)
    assert downloads == []


FAILING_LINE = {"pick_value": SOLUTIONS["pick_value"] + "print(pick_value(None, [], 'a'))\n"}


@pytest.mark.parametrize(
    ("link", "button"), [("#write=4", "Run"), *if_thorough(("#write=6", "Download"))]
)
def test_a_failing_line_that_passed_in_an_earlier_release_can_be_corrected(open_page, link, button):
    page = open_page(link, SOLUTIONS | FAILING_LINE)
    page.get_by_role("button", name=button).and_(page.locator(".primary")).click()
    page.locator("[data-at-fault=pick_value]").click(timeout=CHECK_MS)
    expect(page.locator("[data-exercise=pick_value] .error-line")).to_contain_text("print(")
    run(page, SOLUTIONS["pick_value"])
    page.locator("[data-verdict=passed]").wait_for(timeout=CHECK_MS)


def download_and_open_an_exercise(page):
    """Do both in one task of the browser, so that the check cannot end in between."""
    page.get_by_role("button", name="Download").evaluate(
        "button => { button.click(); document.querySelector('.write-steps button').click(); }"
    )
    expect(page.locator("[data-exercise=on_prepare]")).to_be_visible()


def test_the_file_is_saved_if_an_exercise_is_opened_during_its_check(open_page):
    page = open_page("#write=6", {"pick_value": OTHER_STYLE["pick_value"]})
    with page.expect_download(timeout=CHECK_MS) as download:
        download_and_open_an_exercise(page)
    assert "best = report" in download.value.path().read_text()


def test_a_failed_download_is_reported_if_an_exercise_is_opened_during_its_check(open_page):
    page = open_page("#write=6", FAILING_LINE)
    download_and_open_an_exercise(page)
    expect(page.get_by_role("alert")).to_contain_text("my_paxos.py", timeout=CHECK_MS)
    page.locator(".write-steps button").last.click()
    page.get_by_role("button", name="Download").click()
    page.locator("[data-at-fault=pick_value]").wait_for(timeout=CHECK_MS)
    expect(page.get_by_role("alert")).to_have_count(0)


def test_the_download_names_an_answer_that_has_not_passed_and_can_include_it(open_page):
    page = open_page("#write=3", {"find_chosen": SOLUTIONS["find_chosen"]})
    replace_code(page, edited("pick_value", "max(", "min(")[1])
    page.locator(".write-steps button").last.click()
    expect(page.locator("[data-unpassed]")).to_have_attribute("data-unpassed", "3")
    assert_accessible(page)
    with page.expect_download(timeout=CHECK_MS) as download:
        page.get_by_role("button", name="Download").click()
    assert "min(" not in download.value.path().read_text()

    page.locator("[data-unpassed] input").check()
    page.get_by_role("button", name="Download").click()
    with page.expect_download(timeout=CHECK_MS) as download:
        page.locator("[data-action=save-anyway]").click(timeout=CHECK_MS)
    assert "min(" in download.value.path().read_text()
    page.locator("[data-at-fault=pick_value]").click()
    expect(page.locator("[data-action=show-run]")).to_be_visible()


def test_an_invalid_draft_does_not_spoil_the_helpers_of_the_other_answers(open_page):
    helper = "def label(self):\n    return {!r}\n"
    passed = {name: SOLUTIONS[name] + helper.format(name) for name in ("on_prepare", "on_accept")}
    page = open_page("#write=3", passed)
    replace_code(page, "def pick_value(self")
    page.locator(".write-steps button").last.click()
    page.locator("[data-unpassed] input").check()
    page.get_by_role("button", name="Download").click()
    with page.expect_download(timeout=CHECK_MS) as download:
        page.locator("[data-action=save-anyway]").click(timeout=CHECK_MS)
    text = download.value.path().read_text()
    assert (text.count("def label("), text.count("def pick_value(self\n")) == (1, 1)


def test_an_answer_that_passed_with_tabs_counts_as_passed(open_page):
    page = open_page("#write=3")
    run(page, SOLUTIONS["pick_value"].replace("    ", "\t"))
    page.locator("[data-verdict=passed]").wait_for(timeout=CHECK_MS)
    page.locator(".write-steps button").last.click()
    expect(page.locator("[data-unsolved]")).to_have_attribute("data-unsolved", "4")
    expect(page.locator("[data-unpassed]")).to_have_count(0)


def test_the_download_repeats_only_the_checks_that_an_edit_may_affect(open_page):
    page = open_page("#write=3")
    # Pass every check at once, and note what the page asks for.
    page.evaluate("""() => {
      const plain = setTimeout;
      window.setTimeout = (act, ms) => {
        if (ms >= 30_000) window.limitMs = ms;
        return plain(act, ms);
      };
      window.downloads = [];
      window.answerHere = (request) => {
        const { source, checked } = JSON.parse(request);
        if (checked) downloads.push(checked);
        return JSON.stringify({ ok: true, result: { passed: true, source, file: "# mine" } });
      };
    }""")
    steps = page.locator(".write-steps button")

    def solve(number, source):
        steps.nth(number - 1).click()
        expect(steps.nth(number - 1)).to_have_attribute("aria-current", "step")
        run(page, source)
        page.locator("[data-verdict=passed]").wait_for()

    def download():
        steps.last.click()
        with page.expect_download():
            page.get_by_role("button", name="Download").click()

    solve(3, "first = 1")
    solve(4, "second = 1")
    download()
    download()
    assert page.evaluate("[downloads, limitMs]") == [[["pick_value", "find_chosen"]], 300_000]
    solve(3, "first = 2")
    replace_code(page, "first = 3")
    download()
    assert page.evaluate("downloads[1]") == ["pick_value"]
    expect(page.locator("[data-unpassed='3']")).to_contain_text("has the version that passed")


def test_a_call_that_python_cannot_interrupt_ends_by_itself(open_page):
    page = open_page("#write=3")
    page.evaluate("""() => {
      const plain = setTimeout;
      window.setTimeout = (act, ms) => {
        if (ms === 30_000) window.timeOut = act;
        return plain(act, ms);
      };
    }""")
    status = page.locator(".check-status")
    run(page, "# never returns")
    expect(status).to_contain_text("Check 1")
    page.evaluate("timeOut()")
    expect(status).to_contain_text("more than 30 seconds")
    run(page, "def")
    expect(status).to_contain_text("not valid Python")
