"""Retries, held messages and similar values do not crowd the stage or look alike."""

import pytest
from playwright.sync_api import expect

from tests.support.web.page import settled
from tests.support.web.python_alone import hide_pyodide
from tests.support.web.sandbox import packed, played, propose, recipe
from tests.support.web.server import serving
from tests.support.web.stage import CALM, SIZES

HELD_ACCEPTS = recipe({"hold": {"name": "wait", "kinds": ["accept"]}}, propose("apple")["do"])
RELEASE = {"release": {"name": "wait"}}


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    """The URL of a server that is the engine, which starts faster than Pyodide."""
    with pytest.MonkeyPatch.context() as patch, serving(tmp_path_factory.mktemp("logs")) as url:
        hide_pyodide(patch)
        yield url


def test_held_retries_have_one_label_and_can_all_be_shown(visit):
    page = visit(f"#sandbox={packed(HELD_ACCEPTS)}", **CALM)
    labels, dots = page.locator("#ring .message-label"), page.locator("#ring .flight")
    expect(labels).to_have_count(1)
    expect(dots).to_have_count(3)
    older_count = int(page.locator("#ring .collapsed").get_attribute("data-delayed"))
    assert older_count > 30
    expect(labels).to_contain_text(str(older_count + 3))
    expect(page.locator("#ring .collapsed")).to_contain_text(str(older_count + 3))
    page.locator("#ring .collapsed").click()
    expect(dots).to_have_count(older_count + 3)


def test_the_corner_counts_every_copy_of_a_held_learn(visit):
    made = recipe({"hold": {"name": "wait", "kinds": ["learn"]}}, propose("apple")["do"])
    held_count = sum(event["event"] == "message_held" for event in played(made)[1])
    page = visit(f"#sandbox={packed(made)}", **CALM)
    assert held_count > 3
    expect(page.locator("#ring .collapsed")).to_contain_text(f"{held_count:,} messages held")


def test_released_retries_share_an_arrow_until_they_arrive(visit):
    made = recipe(*[command["do"] for command in HELD_ACCEPTS["commands"]], RELEASE)
    events = played(made)[1]
    last = [event for event in events if event["event"] == "message_released"][-1]
    at = f"{last['node']}/{last['incarnation']}/{last['seq']}"
    page = visit(f"#sandbox={packed(made)}&at={at}", **CALM)
    expect(page.locator("#ring .collapsed")).to_contain_text("in flight")
    assert 0 < page.locator("#ring .flight").count() <= 6


def test_playback_passes_over_the_retries(visit):
    page = visit(f"#sandbox={packed(HELD_ACCEPTS)}", details=False, reduced_motion="no-preference")
    page.locator(".moment-button").nth(3).click()
    expect(page.locator("#say")).to_have_attribute("data-kind", "stuck")
    page.evaluate("""() => {
        window.promises = new Set();
        const ring = document.querySelector("#ring");
        new MutationObserver(() => promises.add(ring.querySelector(".promised").textContent))
            .observe(ring, { subtree: true, characterData: true, childList: true });
    }""")
    for _ in range(2):
        page.keyboard.press("]")
    page.get_by_role("button", name="Play", exact=True).click()
    expect(page.locator("#say")).to_have_attribute("data-kind", "answered", timeout=60_000)
    assert page.evaluate("promises.size") <= 5


def test_similar_batches_look_different_on_a_phone(visit):
    puts = [{"put": {"at": "n1", "key": "a-long-key", "value": f"owner-{n}"}} for n in (1, 2)]
    link = f"#sandbox={packed(recipe(*puts, protocol='multi'))}"
    page = visit(link, viewport=SIZES["phone"], **CALM)
    names = page.locator("[data-row=chosen] b")
    expect(names).to_have_count(2)
    settled(page)
    assert len(set(names.all_inner_texts())) == 2
    assert names.evaluate_all("names => names.every(one => one.scrollWidth <= one.clientWidth)")
