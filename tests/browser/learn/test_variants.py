"""The broken variants and the repair exercise, in a browser."""

import contextlib
import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.course.assets.stories import variants_json
from paxos.events.rules import rule_label
from paxos.variants import VARIANTS
from tests.support.thorough import THOROUGH
from tests.support.web.lessons import (
    VISIT,
    at_event,
    go,
    replace_code,
    stage,
)
from tests.support.web.page import VIEWPORT, awaited, visiting
from tests.support.web.sandbox import (
    answer_here,
    answering,
    offering,
    with_fake_engine,
    without_engine,
)

__all__ = ["VISIT"]

ALL_VARIANTS = [*variants_json()["variants"], *variants_json()["multi_variants"]]


@pytest.fixture(scope="module")
def wide(browser: Browser, address: str) -> Iterator[Page]:
    """A shared page. Tests must reset the filter that they set."""
    with visiting(browser, address) as open_page:
        yield open_page("#story=basic", **VISIT)


def repairing(page: Page, name: str = "promise-omits-accepted") -> Page:
    """Open a variant's editor with the broken source in it."""
    go(page, f"#variant={name}")
    expect(stage(page).locator(".guide-name")).to_have_text(name)
    if page.locator(".editor").count() == 0:
        stage(page).get_by_role("button", name="Fix the bug").click()
        expect(page.locator(".editor")).to_be_in_viewport()
    stage(page).get_by_role("button", name="Reset").click()
    return page


def test_the_list_of_variants_is_filtered(wide: Page) -> None:
    page = go(wide, "#variants")
    entries = stage(page).locator(".variant-list li")
    expect(entries).to_have_count(len(ALL_VARIANTS))
    page.get_by_label("Violates").select_option("R3")
    wanted = [variant["name"] for variant in ALL_VARIANTS if variant["breaks"] == "R3"]
    expect(entries.locator("strong")).to_have_text(wanted)
    page.get_by_label("Violates").select_option("")
    page.locator("#variant-text").fill("scylladb")
    expect(entries.locator("strong")).to_have_text(["promise-not-raised", "accepted-forgotten"])
    page.locator("#variant-text").fill("no such word")
    expect(stage(page)).to_contain_text("No variant matches this filter.")
    page.locator("#variant-text").fill("")
    page.get_by_label("Lesson", exact=True).select_option("schemes")
    expect(entries).to_have_count(1)
    page.get_by_label("Lesson", exact=True).select_option("")
    expect(entries).to_have_count(len(ALL_VARIANTS))


def test_a_variant_shows_its_change_at_the_violation(wide: Page) -> None:
    name = "promise-omits-accepted"
    page = go(wide, f"#variant={name}&cause")
    (variant,) = [v for v in variants_json()["variants"] if v["name"] == name]
    for kind, mark, word in (("add", "+", "added"), ("del", "\N{MINUS SIGN}", "removed")):
        rows = stage(page).locator(f".diff-row.{kind}")
        texts = [text for change, text in variant["diff"] if change == kind]
        expect(rows.locator("code")).to_have_text(texts)
        expect(rows.locator(".diff-mark").first).to_have_text(mark)
        expect(rows.locator(".visually-hidden").first).to_have_text(f"{word}:")
    page.locator(".variant-more > summary").click()
    expect(stage(page)).to_contain_text("Violates R2 (honest promise)")
    expect(stage(page)).to_contain_text(f"Shortest counterexample: {variant['steps']} steps")
    stage(page).get_by_role("button", name="Shortest counterexample").click()
    expect(page.locator(".variant-aspect")).to_contain_text("ends before")
    expect(page.locator("#now-title")).to_contain_text("Violation")
    proof = stage(page).locator(".violations").locator(".link")
    expect(proof.first).to_contain_text("n2 has written to disk")
    proof.first.click()
    expect(page.locator(".sentence")).to_contain_text("n2 has written to disk")
    stage(page).get_by_role("button", name="Go to the start").click()
    at_event(page, 0)
    stage(page).locator("[data-aspect=cause]").click()
    expect(page.locator("#now-title")).to_contain_text("Violation")
    stage(page).get_by_role("button", name="Full scenario").click()
    expect(page.locator("#now-title")).to_contain_text("of 185")


def test_every_card_names_its_rule_and_gives_one_figure(wide: Page) -> None:
    """Ballot counts from two different models would seem to contradict each other."""
    cards = stage(go(wide, "#variants")).locator(".variant-list li")
    labels = [f"Violates {rule_label(variant.violates)}" for variant in VARIANTS.values()]
    labels += [f"Violates {v['rule_label']}" for v in variants_json()["multi_variants"]]
    expect(cards.locator(".chip.violation")).to_have_text(labels)
    expect(cards.filter(has_text="promise-not-raised").locator(".chip")).to_have_text(
        ["Violates R1 (promise kept)", "Shortest counterexample: 8 steps"]
    )


def test_number_reused_shows_its_diff_and_the_reused_ballot(visit: Callable[..., Page]) -> None:
    page = visit("#variant=number-reused", details=False, **VISIT)
    stage(page).locator("[data-aspect=cause]").click()
    expect(stage(page).locator(".diff-row.del code")).to_have_text("return stored")
    expect(stage(page).locator(".diff-note")).to_contain_text("recover() at each restart")
    for name in ("n2", "n3"):
        expect(page.locator(f"#ring .node[aria-label^={name}]")).to_contain_text("1.n1")
    expect(page.locator("#ring")).to_contain_text("Prepare(1.n1)")
    page.locator(".variant-more > summary").click()
    stage(page).locator('[data-lesson="numbers"]').click()
    expect(page).to_have_url(re.compile("#exhibit=numbers$"))


def test_a_reused_ballot_counts_only_promises_since_the_restart(visit: Callable[..., Page]) -> None:
    """The Promises that n1 received for 1.n1 before its crash are lost with its memory."""
    page = visit("#variant=number-reused", details=False, **VISIT)
    stage(page).locator("[data-aspect=cause]").click()
    proposer = page.locator("#ring .node[aria-label^=n1]")
    expect(proposer).to_have_attribute("aria-label", re.compile(r"Promises for 1\.n1: 0 received"))
    page.evaluate("location.hash = '#story=broken--number-reused-by-hand&at=n1/2/13'")
    expect(proposer).to_have_attribute("aria-label", re.compile(r"Promises for 1\.n1: 1 received"))


@pytest.mark.parametrize("size", [(1366, 650), (390, 664)])
def test_editor_and_run_need_no_scrolling(visit: Callable[..., Page], size) -> None:
    viewport = {"width": size[0], "height": size[1]}
    page = visit("#variant=skips-phase-1", details=False, **{**VISIT, "viewport": viewport})
    expect(page.locator("#ring .result-broken")).to_be_visible()
    expect(page.locator("#repair-start")).to_be_in_viewport(ratio=1)
    page.locator("#repair-start").click()
    expect(stage(page).get_by_role("button", name="Run", exact=True)).to_be_in_viewport(ratio=1)
    assert page.locator(".cm-scroller").evaluate("one => one.scrollWidth <= one.clientWidth")
    stage(page).get_by_role("button", name="Close the editor").click()
    expect(page.locator("#ring .result-broken")).to_be_visible()


def test_repair_on_the_server_engine_says_how_to_get_pyodide(visit: Callable[..., Page]) -> None:
    offer = {"available": True, "engine": "server", "why": "", "pyodide": None}
    page = visit("#variant=number-reused", script=offering(offer), **VISIT)
    stage(page).get_by_role("button", name="Fix the bug").click()
    expect(stage(page).locator(".needs-pyodide code")).to_have_text("make pyodide")
    expect(stage(page).get_by_role("button", name="Run", exact=True)).to_be_disabled()
    stage(page).get_by_role("button", name="Close the editor").click()
    page.locator(".variant-more > summary").click()
    stage(page).get_by_role("button", name="Open in the sandbox").click()
    expect(page).to_have_url(re.compile("#sandbox="))
    expect(page.locator("#ring .result-broken")).to_be_visible()
    expect(page.locator(".run-bar")).to_contain_text("number-reused")


NOT_TWO_CHOSEN = {
    "n1 replied to its client": "answer-when-promised unknown-as-failed",
    "n2 replied to its client": "own-value-told",
    "but the chosen value is": (
        "small-quorum accepted-counted-twice across-ballots applied-slot-reused mark-covers-lost-vote"
    ),
    "learned apple, and n4 pear": "half-quorum",
    "Two values are learned": "counts-once-accepted removed-node-votes snapshot-without-voters",
    "Stale read": "leader-reads-alone",
    "Write applied twice": "no-sessions snapshot-without-sessions",
    "Lost write": "commit-any-ballot",
    "the lock": "edited-lists expire-ignores-renewal expire-without-log",
    "skipped the change": "watch-skips-gap",
}
"""The unsafe variants whose harm is not two chosen values, by a phrase that describes it."""
HARMS = {name: phrase for phrase, names in NOT_TWO_CHOSEN.items() for name in names.split()}


def test_every_variant_opens_on_its_harm_with_the_cause_in_view(visit: Callable[..., Page]) -> None:
    page = visit(
        "#variants", details=False, **{**VISIT, "viewport": {"width": 1366, "height": 650}}
    )
    sentence, cause = page.locator(".variant-aspect"), page.locator("[data-aspect=cause]")
    for variant in ALL_VARIANTS[:: 1 if THOROUGH else 4]:
        name = variant["name"]
        page.evaluate(f"location.hash = '#variant={name}'")
        expect(stage(page).locator(".guide-name")).to_have_text(name)
        expect(page.locator("[data-aspect=harm][aria-pressed=true]")).to_be_enabled()
        if name in HARMS:
            expect(sentence).to_contain_text(HARMS[name])
        elif variant["breaks"] != "liveness":
            expect(page.locator("#ring .result-broken"), name).to_be_visible()
        expect(sentence, name).to_have_attribute("data-at", re.compile(r"\d"))
        expect(sentence, name).to_be_in_viewport(ratio=0.9)
        harm = sentence.inner_text()
        cause.click()
        expect(stage(page).locator(".diff-row")).to_have_count(len(variant["diff"]))
        expect(sentence).not_to_have_text(harm)
        expect(sentence).not_to_have_text(variant["change"])
        # A wrong reply to a client can be its own cause.
        if variant["breaks"] not in {"R7", "L3", "L6"} or name.startswith("expire"):
            expect(sentence, name).to_have_attribute("data-at", re.compile(r"\d"))


@pytest.mark.parametrize(
    ("story", "result"),
    [
        ("broken--stale-promises-by-hand", "agreement is violated"),
        ("broken--answer-when-promised", "pear"),
        ("broken-multi--expire-ignores-renewal", "account=B"),
    ],
)
def test_link_to_a_broken_story_opens_on_its_harm(
    visit: Callable[..., Page], story, result
) -> None:
    page = visit(f"#story={story}", details=False, **VISIT)
    expect(page.locator("#ring .results")).to_contain_text(result)


def test_editor_indents_on_tab_and_is_no_keyboard_trap(wide: Page) -> None:
    page = repairing(wide)
    editor = page.get_by_label("The handler's source")
    editor.focus()
    page.keyboard.press("Control+Home")
    page.keyboard.press("Tab")
    expect(editor).to_have_text(re.compile("^    def on_prepare"))
    page.keyboard.press("Shift+Tab")
    expect(editor).to_have_text(re.compile("^def on_prepare"))
    page.keyboard.type("nb1")
    expect(editor).to_have_text(re.compile("^nb1def"))
    page.keyboard.press("Escape")
    expect(editor).to_be_focused()
    page.keyboard.press("Tab")
    expect(editor).not_to_be_focused()
    stage(page).get_by_role("button", name="Reset").click()
    expect(editor).to_have_text(re.compile("^def on_prepare"))


def test_without_a_sandbox_all_but_repair_and_running_works(visit: Callable[..., Page]) -> None:
    page = visit("#variant=promise-omits-accepted", script=without_engine("Pyodide is not here."))
    stage(page).get_by_role("button", name="Fix the bug").click()
    expect(stage(page).locator(".needs-pyodide code")).to_have_text("make pyodide")
    expect(stage(page).locator(".needs-pyodide")).to_contain_text("needs npm")
    expect(stage(page).get_by_role("button", name="Run", exact=True)).to_be_disabled()
    stage(page).get_by_role("button", name="Show the solution").click()
    expect(page.locator(".cm-content")).to_contain_text("ballot, self.accepted")
    page.evaluate("location.hash = '#exhibit=binding.6'")
    stage(page).locator("[data-learn=sandbox]").click()
    expect(page.get_by_text("Pyodide is not here.").first).to_be_visible()


def test_open_in_sandbox_waits_for_the_list_of_stories(visit: Callable[..., Page]) -> None:
    """The list has the seed and the node count, without which a different run would open."""
    hold = "const released = new Promise((resolve) => { window.release = resolve; });"
    hold += answering("stories.json", "await released; return real();")
    page = visit("#variant=small-quorum", script=hold)
    page.locator(".variant-more > summary").click()
    fork = stage(page).get_by_role("button", name="Open in the sandbox")
    expect(fork).to_be_disabled()
    page.evaluate("release()")
    expect(fork).to_be_enabled()


@contextlib.contextmanager
def with_stand_in(browser: Browser, address: str, repair: str, **settings: Any) -> Iterator[Page]:
    """Open a page with a fake engine that has this ``repair`` method and needs no Pyodide."""
    with visiting(browser, address) as open_page:
        page = open_page("#story=basic", script=with_fake_engine(repair), **{**VISIT, **settings})
        with page.expose_function("answerHere", answer_here):
            yield page


@pytest.fixture(scope="module")
def stand_in(browser: Browser, address: str) -> Iterator[Page]:
    """A page whose engine answers a repair when the test calls ``answerNow``."""
    repair = "repair() { return new Promise((done) => { window.answerNow = done; }); }"
    with with_stand_in(browser, address, repair) as page:
        yield page


def asked(page: Page) -> Any:
    """Submit the source to the fake engine, and return the element for the result."""
    repairing(page)
    page.evaluate("window.answerNow = undefined")
    stage(page).get_by_role("button", name="Run", exact=True).click()
    awaited(page, "window.answerNow !== undefined")
    return stage(page).locator(".repair [role=status]")


def test_incomplete_search_is_reported_as_incomplete(stand_in: Page) -> None:
    answer = asked(stand_in)
    model = {"bounds": "3 nodes", "distinct": 182_564, "complete": False, "broken": []}
    sentence = "None of the first states breaks a rule."
    grade = {"repaired": True, "sentence": sentence, "model": model}
    stand_in.evaluate("found => window.answerNow(found)", grade)
    expect(answer.locator("h4")).to_contain_text("Fixed in all states that were checked")
    expect(answer).to_contain_text("182,564 states")
    expect(answer).not_to_contain_text("every interleaving")


@pytest.mark.parametrize("meanwhile", ["nothing", "types on", "a link", "the list"])
def test_result_is_discarded_if_the_source_or_variant_changed(
    stand_in: Page, meanwhile: str
) -> None:
    """A check takes seconds, and the user may move on meanwhile."""
    page = stand_in
    answer = asked(page)
    if meanwhile == "types on":
        page.get_by_label("The handler's source").press("Space")
    elif meanwhile == "a link":
        page.evaluate("location.hash = '#variant=number-reused'")
        expect(stage(page).locator(".guide-name")).to_have_text("number-reused")
    elif meanwhile == "the list":
        page.evaluate("location.hash = '#variants'")
        stage(page).locator(".variant-list button").filter(has_text="number-shared").click()
        expect(stage(page).locator(".guide-name")).to_have_text("number-shared")
    if meanwhile in {"a link", "the list"}:
        page.locator("#repair-start").click()
    model = {"bounds": "3 nodes", "distinct": 1, "complete": True, "broken": []}
    grade = {"repaired": True, "sentence": "This was found.", "model": model}
    page.evaluate("found => window.answerNow(found)", grade)
    expect(stage(page).get_by_role("button", name="Run", exact=True)).to_be_visible()
    if meanwhile == "nothing":
        expect(answer).to_contain_text("This was found.")
        page.evaluate("location.hash = '#variant=number-reused'")
        expect(stage(page).locator(".guide-name")).to_have_text("number-reused")
        page.locator("#repair-start").click()
    expect(answer).to_be_empty()


# --- with the engine ------------------------------------------------------------------------


LOW = {"width": 1360, "height": 700}
"""A window so low that the result needs scrolling."""


@pytest.fixture(scope="module")
def engine(sandbox: Page) -> Iterator[Page]:
    """A low page with Pyodide, which restarts for each repair."""
    sandbox.set_viewport_size({"width": LOW["width"], "height": LOW["height"]})
    sandbox.emulate_media(reduced_motion="reduce")
    yield sandbox
    sandbox.emulate_media(reduced_motion="no-preference")
    sandbox.set_viewport_size({"width": VIEWPORT["width"], "height": VIEWPORT["height"]})


@pytest.fixture(scope="module")
def python(request: pytest.FixtureRequest, browser: Browser, address: str) -> Iterator[Page]:
    """A low page whose repairs run in Pyodide with the full lists, and else in this process."""
    if THOROUGH:
        yield request.getfixturevalue("engine")
        return
    repair = """async repair(variant, source) {
        const request = JSON.stringify({ do: "repair", variant, source });
        const { ok, error, result } = JSON.parse(await window.answerHere(request));
        if (!ok) throw new Error(error);
        return result;
    }"""
    with with_stand_in(browser, address, repair, viewport=LOW) as page:
        yield page


BROKEN_LINE = "Promise(self.instance, message.ballot, None)"


def repaired(page: Page, change: Callable[[str], str]) -> Any:
    """Run an edited handler, and return the element with the result."""
    repairing(page)
    editor = page.get_by_label("The handler's source")
    broken = next(
        variant["handler"]
        for variant in variants_json()["variants"]
        if variant["name"] == "promise-omits-accepted"
    )
    expect(editor).to_have_text(broken.replace("\n", ""))
    assert change(broken) != broken
    replace_code(page, change(broken))
    answer = stage(page).locator(".repair [role=status]")
    expect(answer).to_be_empty()
    stage(page).get_by_role("button", name="Run", exact=True).click()
    expect(answer.locator("h4, .bad").first).to_be_visible(timeout=180_000)
    # The result scrolls into view, and the button keeps the focus for the next attempt.
    expect(answer.locator("h4, .bad").first).to_be_in_viewport(ratio=1)
    expect(stage(page).get_by_role("button", name="Run", exact=True)).to_be_focused()
    return answer


def test_a_correct_repair_is_accepted(engine: Page) -> None:
    answer = repaired(
        engine,
        lambda text: text.replace(
            BROKEN_LINE, "Promise(self.instance, message.ballot, self.accepted)"
        ),
    )
    expect(answer.locator("h4")).to_contain_text("✓ Fixed")
    expect(answer).to_contain_text("recorded runs")
    expect(answer).to_contain_text("): no violation")


def test_a_fix_is_recorded_and_its_code_survives_a_reload(browser: Browser, address: str) -> None:
    with with_stand_in(browser, address, "async repair() { return { repaired: true }; }") as page:
        replace_code(repairing(page), "# mine")
        stage(page).get_by_role("button", name="Run", exact=True).click()
        expect(stage(page).locator(".answer-card.ok")).to_be_visible()
        page.reload()
        expect(page.locator(".cm-content")).to_have_text("# mine")
        expect(stage(page).locator(".write-reference")).to_contain_text("round, node_id")
        stage(page).get_by_role("button", name="All variants").click()
        solved = stage(page).locator(".variant:has([data-result=solved]) strong")
        expect(solved).to_have_text(["promise-omits-accepted"])


def test_someone_who_came_to_fix_a_bug_sees_its_diff_only_on_request(visit) -> None:
    page = visit("#lessons")
    page.locator("[data-step=repair] a").click()
    stage(page).locator(".variant").filter(has_text="promise-omits-accepted").click()
    expect(page).to_have_url(re.compile("omits-accepted&fix$"))
    page.locator("[data-aspect=cause]").click()
    expect(page.locator(".hidden-change")).to_be_visible()
    expect(page.locator(".diff")).to_be_hidden()
    page.locator(".hidden-change summary").click()
    expect(page.locator(".diff")).to_be_visible()
    go(page, "#variant=one-promise&cause")
    expect(page.locator(".diff")).to_be_visible()


def test_the_shown_solution_is_accepted(python: Page) -> None:
    page = repairing(python)
    stage(page).get_by_role("button", name="Show the solution").click()
    editor = page.get_by_label("The handler's source")
    expect(editor).to_have_text(re.compile(re.escape("message.ballot, self.accepted)")))
    answer = stage(page).locator(".repair [role=status]")
    # What was found before was about another source.
    expect(answer).to_be_empty()
    stage(page).get_by_role("button", name="Run", exact=True).click()
    expect(answer.locator("h4")).to_contain_text("✓ Fixed", timeout=120_000)


@pytest.mark.parametrize(
    ("name", "label", "source"),
    [
        ("number-reused", "The handler's source", "def forget_round(stored: Stored) -> Stored:"),
        ("no-backoff", "The setting", "backoff = True"),
    ],
)
def test_solution_is_accepted_for_a_hook_and_a_setting(
    python: Page, name: str, label: str, source: str
) -> None:
    page = repairing(python, name)
    editor = page.get_by_label(label)
    expect(editor).not_to_have_text(re.compile("return stored$|True"))
    stage(page).get_by_role("button", name="Show the solution").click()
    expect(editor).to_have_text(re.compile("^" + re.escape(source)))
    answer = stage(page).locator(".repair [role=status]")
    expect(answer).to_be_empty()
    stage(page).get_by_role("button", name="Run", exact=True).click()
    expect(answer.locator("h4")).to_contain_text("✓ Fixed", timeout=180_000)


def test_wrong_repair_is_rejected(python: Page) -> None:
    answer = repaired(python, lambda text: text.replace("None)", "None and self.accepted)"))
    expect(answer.locator("[data-call=returned]")).to_contain_text("Promise")
    expect(answer.locator("[data-action=show-run]")).to_be_visible()


def test_refusing_everything_is_no_repair(python: Page) -> None:
    """A handler that rejects every message violates no rule, but no value can be chosen."""
    answer = repaired(
        python,
        lambda text: text.replace("if message.ballot < self.promised:", "if True:"),
    )
    expect(answer.locator("[data-call=returned]")).to_contain_text("Nack")


def test_syntax_error_is_reported_with_its_line(python: Page) -> None:
    answer = repaired(python, lambda text: text.replace("if message", "if if message", 1))
    expect(answer).to_contain_text("Line 3")
    expect(python.locator(".error-line")).to_contain_text("if if message")
    expect(answer.locator("h4")).to_have_count(0)


@pytest.mark.parametrize(
    ("room", "said"),
    [("variants", "variants"), ("variant=no-such", "There is no variant named “no-such”.")],
)
def test_closing_a_linked_list_of_variants_shows_a_run(
    visit: Callable[..., Page], room: str, said: str
) -> None:
    page = visit(f"#{room}")
    expect(stage(page)).to_contain_text(said)
    entries = stage(page).locator(".variant-list li")
    expect(entries).to_have_count(len(ALL_VARIANTS))
    expect(page.get_by_text("Loading")).to_have_count(0)
    assert page.evaluate("location.hash") == f"#{room}"
    stage(page).get_by_role("button", name="Close").click()
    expect(stage(page)).to_have_count(0)
    expect(page.locator(".sentence")).to_be_visible()
    expect(page.locator("#now-title")).to_be_attached()
    expect(page.locator(".run-title")).to_contain_text("survives rivals")


def test_a_link_to_an_unknown_variant_offers_the_others(wide: Page) -> None:
    page = go(wide, "#variant=no-such")
    stage(page).locator(".variant-list button").filter(has_text="number-shared").click()
    expect(stage(page).locator(".guide-name")).to_have_text("number-shared")
    expect(page.locator("#now-title")).to_contain_text("Violation")
    expect(page).to_have_url(re.compile("#variant=number-shared$"))
