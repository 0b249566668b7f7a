"""A smoke test of the web UI in Firefox and WebKit. All other browser tests use Chromium."""

from collections.abc import Iterator

import pytest

from tests.support.web.lessons import OUT_OF_VIEW
from tests.support.web.sandbox import need_engine
from tests.support.web.webdriver import Session, firefox, webkit

RECORD_ERRORS = """["error", "unhandledrejection", "securitypolicyviolation"].forEach(kind => {
    window.errors = [];
    window.addEventListener(kind, event =>
        window.errors.push(`${kind}: ${event.message ?? event.reason ?? event.blockedURI}`));
})"""


@pytest.fixture(scope="module", params=[firefox, webkit])
def session(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory, address: str
) -> Iterator[Session]:
    """A browser with the window of a small laptop."""
    with request.param(tmp_path_factory.mktemp("browser")) as started:
        # Resize first: after a later resize, WebKit moves the welcome card during a click on it.
        started.resize(1366, 650)
        started.send("Navigate", {"url": address})
        started.evaluate(RECORD_ERRORS)
        started.find(".welcome")
        for _ in range(2):
            started.click(".stage-speed button", "+")
        yield started


@pytest.fixture
def window(session: Session) -> Iterator[Session]:
    """The browser, for a test that must cause no uncaught error."""
    yield session
    assert session.evaluate("window.errors.splice(0)") == []
    # One deliberate error shows that errors are recorded at all.
    session.evaluate("window.setTimeout(window.reportError, 0, 'deliberate')")
    session.until("window.errors.pop()")


def follow(window: Session, link: str) -> None:
    """Follow a link in the open page."""
    window.evaluate(f"location.hash = '{link}'")


def style(window: Session, selector: str, name: str) -> str:
    """Return a computed style of the first matching element."""
    window.find(selector)
    return str(window.evaluate(f"getComputedStyle(document.querySelector('{selector}')).{name}"))


def test_the_welcome_screen_plays_and_leads_to_the_tour(window: Session) -> None:
    window.find("#ring .result-chosen", "lemon")
    for underlined in (".welcome .term", ".welcome .link"):
        assert style(window, underlined, "textDecorationLine") == "underline"
    window.click('[data-action="tour"]')
    window.find('.guide[data-arrived][data-place^="intro/"]')


def test_an_answered_question_stays_in_view(window: Session) -> None:
    follow(window, "intro=7.2")
    window.click(".guide[data-arrived] .guess", "cherry")
    window.find(".guide[data-arrived] .reveal .good")
    window.find('.algorithm .active[data-rule="2a"]', "v = cherry")
    assert style(window, "#ring .node tspan", "dominantBaseline") == "central"
    window.until(f"({OUT_OF_VIEW})().length === 0")


def test_a_multi_paxos_lesson_shows_the_log_and_the_store(window: Session) -> None:
    follow(window, "exhibit=lock.4")
    window.find(".slot-grid .applied", "balance=150")
    window.find(".lock-data", "150")


def test_the_sandbox_chooses_a_value_and_shows_the_details(window: Session) -> None:
    need_engine()
    follow(window, "sandbox")
    window.click("#tool-propose")
    window.click(".tool-nodes button", "n1")
    window.find("#ring .result-chosen", "apple")
    window.click(".run-row button", "Details")
    window.find("#spacetime")
    window.find(".events li")


@pytest.mark.thorough
def test_pyodide_checks_an_unchanged_bug(window: Session) -> None:
    need_engine()
    follow(window, "variant=promise-omits-accepted")
    window.click("#repair-start")
    window.click(".repair button:enabled", "Run")
    window.find("[data-call=returned]", "Promise")
