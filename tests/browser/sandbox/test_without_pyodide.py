"""The sandbox in the web UI on a machine without Pyodide, where the server is the engine."""

import signal

import pytest
from playwright.sync_api import expect

from tests.support.web.page import drop
from tests.support.web.python_alone import Children, hide_pyodide
from tests.support.web.sandbox import answering, do, done, packed, recipe, select
from tests.support.web.server import scripted, serving, text_of

pytestmark = pytest.mark.timeout(600)

PROPOSAL = {"propose": {"at": "n1", "value": "pear"}}


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    """The URL of a server that finds no Pyodide."""
    with pytest.MonkeyPatch.context() as patch, serving(tmp_path_factory.mktemp("logs")) as url:
        hide_pyodide(patch)
        yield url


def open_link(visit, made, at=""):
    """Open a link to a recipe. Like every shared link, it has no token."""
    page = visit(f"#sandbox={packed(made)}{at}", reduced_motion="reduce")
    expect(page.locator(".run-bar")).to_contain_text("Seed 7", timeout=120_000)
    return page


def test_link_opens_and_takes_commands(visit):
    """A request for a file of Pyodide would fail the test with a 404 in the console."""
    page = open_link(visit, recipe(PROPOSAL))
    page.get_by_role("tab", name="Commands").click()
    select(page, "n2")
    do(page, "Kill")
    done(page, "n2")


def test_dropped_log_is_checked(visit):
    page = open_link(visit, recipe())
    drop(page, {"mine.jsonl": text_of(scripted("R4-ignores-reported-values"))})
    expect(page.locator(".run-bar .verdict-violated")).to_be_visible()


def test_stop_kills_the_search_and_the_next_one_works(visit, monkeypatch):
    """The child is suspended, so that it cannot finish before the click."""
    children = Children(monkeypatch)
    page = open_link(visit, recipe(PROPOSAL), "&at=12")
    page.get_by_role("tab", name="Commands").click()
    process = children.of_request(1)
    process.send_signal(signal.SIGSTOP)
    explore = page.locator(".explore")
    explore.get_by_role("button", name="Explore from event").click()
    assert children.of_request(2) is process
    explore.get_by_role("button", name="Stop").click()
    assert process.wait(60) == -signal.SIGKILL
    explore.get_by_label("Further ballots").select_option("1")
    explore.get_by_role("button", name="Explore from event").click()
    expect(explore.locator(".answer-ok")).to_be_visible(timeout=120_000)


def test_edited_code_is_never_sent(visit, monkeypatch):
    children = Children(monkeypatch)
    message = visit().evaluate(
        """async () => {
          const { makeEngine } = await import("/sandbox/engine_loader.js");
          const engine = await makeEngine(() => {}).engine();
          return engine.repair("accept-below-promise", "x = 1").catch((error) => error.message);
        }"""
    )
    assert "make pyodide" in message
    assert children.asked == []


@pytest.mark.parametrize(
    ("respond", "message"),
    [
        ("return Response.json({ sentence: 'Too slow.' }, { status: 504 });", "Too slow."),
        ("return new Response('a page of a proxy', { status: 502 });", "HTTP status 502"),
        ("throw new TypeError('Failed to fetch');", "is not responding"),
    ],
    ids=["limit", "proxy error", "no server"],
)
def test_failed_request_is_explained(visit, respond, message):
    page = visit(f"#sandbox={packed(recipe())}", script=answering("sandbox/compute", respond))
    expect(page.get_by_role("alert")).to_contain_text(message)
