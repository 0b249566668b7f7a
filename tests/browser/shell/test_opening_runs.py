"""Opening a Docker run's log, leaving a list by a link, and exporting a deleted log."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.support.paths import DATA
from tests.support.web.page import choose, drop, settled, visiting
from tests.support.web.replay import reopened, shared
from tests.support.web.sample_logs.long_log import EVENT_COUNT, long_log
from tests.support.web.server import recorded, serving, write_run

__all__ = ["shared"]

VISIT = {"reduced_motion": "reduce"}
RUN = "20260101-a-run"
LONG = "20260102-a-long-one"
DOCKER = DATA / "fixtures" / "whatif" / "docker-late-proposer"


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    logs = tmp_path_factory.mktemp("logs")
    write_run(logs, RUN, recorded("local-partition"))
    write_run(logs, LONG, long_log(), title="A long one")
    with serving(logs) as url:
        yield url


@pytest.mark.parametrize("beside", [True, False])
def test_a_dropped_docker_log_names_its_world_only_with_run_json(
    shared: Page, beside: bool
) -> None:
    log = DOCKER.with_suffix(".jsonl").read_text("utf-8")
    files = {"events.jsonl": log}
    if beside:
        files["run.json"] = DOCKER.with_suffix(".json").read_text("utf-8")
    page = reopened(shared, "#story=basic")
    drop(page, files)
    expect(page.locator("#now-title")).to_contain_text(f"of {len(log.splitlines())}")
    expect(page.locator(".run-title")).to_contain_text("late")
    expect(page.locator(".run-bar").get_by_text("Docker containers")).to_have_count(int(beside))
    page.locator("h1").click()
    page.keyboard.press("End")
    expect(page.locator(".choice .value").first).to_have_attribute("title", "apple")
    expect(page.locator(".acceptors tbody tr")).to_have_count(5)


@pytest.mark.parametrize(
    ("room", "link", "title"),
    [
        ("variants", f"run={RUN}", "Three nodes here"),
        ("variants", "story=basic", "One proposer"),
        ("intro=10", "story=basic", "One proposer"),
    ],
)
def test_a_link_to_a_run_closes_the_current_section(
    shared: Page, room: str, link: str, title: str
) -> None:
    page = reopened(shared, "#story=partition")
    page.evaluate("hash => { location.hash = hash; }", f"#{room}")
    expect(page.locator(".stage")).to_be_visible()
    page.evaluate("hash => { location.hash = hash; }", f"#{link}")
    expect(page.locator(".run-title")).to_contain_text(title)
    expect(page.locator(".stage")).to_have_count(0)
    expect(page.locator(".sentence")).to_be_visible()
    settled(page)
    assert page.evaluate("location.hash").startswith(f"#{link}")


@pytest.mark.parametrize("what", ["Log", "Chrome trace"])
def test_exporting_a_deleted_log_shows_an_error(browser: Browser, address: str, what: str) -> None:
    # The browser writes each answer that does not come to its console.
    with visiting(browser, address, complains=False) as visit:
        saved: list[object] = []
        page = visit(
            f"#run={LONG}",
            prepare=lambda page: page.on("download", lambda download: saved.insert(0, download)),
        )
        expect(page.locator("#now-title")).to_contain_text(f"of {EVENT_COUNT:,}")
        page.route("**/events.jsonl", lambda route: route.abort())
        export(page, what)
        said = page.locator(".share-said")
        expect(said).to_have_text("The server is not responding. Retrying.")
        expect(said).to_have_class("share-said bad")
        assert saved == []
        page.unroute("**/events.jsonl")
        if what == "Log":
            # Only the log can be retried at once. Reads of single events wait before a retry.
            with page.expect_download() as come:
                export(page, what)
            assert come.value.suggested_filename
            expect(said).to_contain_text("Exported")


def export(page: Page, what: str) -> None:
    """Click a button of the export sheet, which is opened if necessary."""
    if page.locator(".share").count() == 0:
        choose(page, "Export")
    page.locator(".share-files").get_by_role("button", name=what, exact=True).click()
