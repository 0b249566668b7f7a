"""The stage of a live run: pausing, links to a moment, and the current rule on a small laptop."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.web.live_web import live_web
from tests.support.web.page import choose, settled, visiting
from tests.support.web.stage import CALM, control, expect_moment, node, ready

LIMIT_MS = 60_000


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with live_web(tmp_path_factory.mktemp("home"), world="local") as site:
        yield site


@pytest.fixture
def site(server, protocol):
    status, reply = server.post("live/begin", {"protocol": protocol})
    assert status == 200, reply
    yield server
    if server.live()["run"] is not None:
        assert server.post("live/end", {})[0] == 200


@pytest.fixture
def visit(browser, site):
    with visiting(browser, site.url) as open_page:
        yield open_page


def link_of(page):
    """Make the link to the current moment, and return its hash."""
    choose(page, "Export")
    expect(page.get_by_role("textbox", name="Link")).to_have_count(0)
    page.get_by_role("button", name="Make the link").click()
    link = page.get_by_role("textbox", name="Link").input_value()
    choose(page, "Export")
    return link[link.index("#") :]


def event_of(link):
    return re.search(r"&at=([^&]+)", link)[1]


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_moving_messages_can_be_paused_and_linked_to(site, visit, protocol):
    run = site.live()["run"]
    page = visit(f"#live&token={site.token}", details=False)
    ready(page)
    control(page, "#tool-put" if protocol == "multi" else "#tool-propose").click()
    node(page, "n1").click()
    button = page.locator(".go .primary")
    expect(page.locator("#ring .flight").first).to_be_attached(timeout=LIMIT_MS)
    expect(button).to_have_text("Pause")
    button.click()
    expect(button).to_have_text("Play")
    expect(page.locator("[data-lag=rewound]")).to_be_visible()
    link = link_of(page)
    settled(page)
    assert link_of(page) == link

    active = visit(link, **CALM)
    expect(active.locator("[data-lag=rewound]")).to_be_visible(timeout=LIMIT_MS)
    assert link_of(active) == link

    button.click()
    expect(button).to_have_text("Pause")
    assert site.post("live/end", {})[0] == 200
    saved = visit(link, **CALM)
    expect(saved.locator("header .title")).to_have_attribute("data-run", run)
    expect(saved).to_have_url(re.compile(f"#run={run}&"))
    assert event_of(link_of(saved)) == event_of(link)


@pytest.mark.parametrize("protocol", ["multi"])
def test_the_values_of_a_long_rule_are_in_view_on_a_small_laptop(site, visit):
    page = visit(f"#live&token={site.token}", viewport={"width": 1366, "height": 650}, **CALM)
    site.command(put={"key": "fruit", "value": "apple"})
    expect_moment(page, "all_learned", "apple")
    ready(page)
    rule = page.locator("[data-rule=learn]")
    expect(rule).to_be_in_viewport(ratio=0.98)
    # The rule no longer fits.
    page.set_viewport_size({"width": 1366, "height": 610})
    expect(rule).not_to_be_in_viewport(ratio=0.9)
    expect(rule.locator(".algorithm-now")).to_be_in_viewport(ratio=0.95)
