"""Opening runs from lists, resuming the tour, predictions, copying links and the overview."""

import re

import pytest
from playwright.sync_api import Page, expect

from paxos.events import Event
from tests.support.web.lessons import VISIT, stage
from tests.support.web.page import choose, drop, settled
from tests.support.web.replay import reopened, shared
from tests.support.web.sandbox import played, recipe
from tests.support.web.server import scripted, text_of

__all__ = ["VISIT", "shared"]


def followed(page: Page, hash_: str) -> Page:
    """Open a run, and then follow a link."""
    reopened(page, "#story=basic")
    page.evaluate("hash => { location.hash = hash; }", hash_)
    return page


def choose_story(page: Page, text: str) -> None:
    """Open the list of runs and click the entry with this name."""
    settled(page)
    choose(page, "Runs")
    entry = page.locator(".chooser .story", has=page.get_by_text(text, exact=True))
    if text.startswith("broken"):
        expect(entry).to_be_attached()
        expect(entry).to_be_hidden()
        page.locator(".broken-stories summary").click()
    entry.click()
    expect(page.locator(".sheet")).to_have_count(0)


class TestLists:
    @pytest.mark.parametrize(
        ("entry", "hash_", "title"),
        [
            ("partition", "#story=partition", "only the majority side can choose"),
            ("broken/number-reused-shortest", "#story=broken--number-reused", "number-reused"),
        ],
    )
    def test_an_entry_opens_its_story(
        self, shared: Page, entry: str, hash_: str, title: str
    ) -> None:
        page = reopened(shared, "#story=basic")
        expect(page.locator(".run-title")).to_contain_text("chosen in two phases")
        choose_story(page, entry)
        expect(page.locator(".run-title")).to_contain_text(title)
        expect(page).to_have_url(re.compile(re.escape(hash_)))

    def test_an_entry_opens_its_variant(self, shared: Page) -> None:
        page = followed(shared, "#variants")
        stage(page).locator(".variant", has_text="number-reused").first.click()
        expect(stage(page).locator(".guide-name")).to_have_text("number-reused")
        expect(stage(page).locator(".variant-aspect")).to_be_visible()
        expect(page).to_have_url(re.compile("#variant=number-reused$"))
        expect(page.locator("#now-title")).to_contain_text("Violation")

    @pytest.mark.parametrize("hash_", ["#intro=10", "#exhibit=binding", "#variants"])
    def test_choosing_another_run_closes_the_guide(self, shared: Page, hash_: str) -> None:
        """The caption would describe a run that is no longer shown."""
        # Only a scene that has come can be left: its run closes what is open.
        page = (followed if hash_ == "#variants" else reopened)(shared, hash_)
        expect(stage(page)).to_be_visible()
        choose_story(page, "partition")
        expect(page.locator(".run-title")).to_contain_text("only the majority side")
        expect(stage(page)).to_have_count(0)
        expect(page).to_have_url(re.compile("#story=partition"))

    def test_dropping_a_file_or_switching_mode_closes_the_guide(self, shared: Page) -> None:
        page = followed(shared, "#intro=10")
        expect(stage(page)).to_be_visible()
        drop(page, {"mine.jsonl": text_of(scripted("R4-ignores-reported-values"))})
        expect(page.locator(".run-title")).to_have_text("mine.jsonl")
        expect(stage(page)).to_have_count(0)
        for leaves in (
            lambda: page.evaluate("location.hash = '#story=basic'"),
            lambda: choose(page, "Live cluster"),
        ):
            page.evaluate("location.hash = '#intro=6.2'")
            expect(stage(page)).to_be_visible()
            expect(page.locator(".guess").first).to_be_visible()
            leaves()
            expect(stage(page)).to_have_count(0)


class TestTour:
    def test_the_tour_resumes_where_it_was_left(self, shared: Page) -> None:
        page = followed(shared, "#intro=2")
        expect(stage(page).locator("[aria-current=step]")).to_have_text("2")
        page.keyboard.press("n")
        expect(page).to_have_url(re.compile(r"#intro=2\.2$"))
        page.keyboard.press("Escape")
        expect(stage(page)).to_have_count(0)
        choose(page, "Tour")
        expect(page).to_have_url(re.compile(r"#intro=2\.2$"))
        expect(stage(page).locator("[aria-current=step]")).to_have_text("2")


class TestPredictions:
    def test_later_events_can_be_hidden_for_a_prediction(self, shared: Page) -> None:
        page = reopened(shared, "#story=partition")
        page.keyboard.press("Home")
        shown = page.get_by_role("button", name="Show later events")
        expect(shown).to_have_attribute("aria-pressed", "false")
        page.keyboard.press("h")
        expect(shown).to_have_attribute("aria-pressed", "true")
        expect(page.locator(".predict")).to_contain_text(
            "Which client gets a reply, and what does the minority side lose?"
        )
        page.get_by_role("button", name="Hide later events and guess").click()
        expect(shown).to_have_attribute("aria-pressed", "false")
        expect(page.get_by_role("button", name="Hide later events")).to_have_count(0)
        expect(page.locator(".run-bar .verdict-ok")).to_have_count(0)
        page.keyboard.press("End")
        expect(page.locator(".run-bar .verdict-ok")).to_be_visible()


class TestLink:
    def test_the_link_is_copied_to_the_clipboard(self, shared: Page) -> None:
        page = reopened(shared, "#story=basic")
        page.context.grant_permissions(["clipboard-read", "clipboard-write"])
        page.keyboard.press("End")
        choose(page, "Export")
        page.get_by_role("button", name="Make the link").click()
        field = page.get_by_label("Link", exact=True)
        expect(field).to_have_value(re.compile("#story=basic&at="))
        page.get_by_role("button", name="Copy", exact=True).click()
        expect(page.locator(".share-said")).to_have_text("The link is copied.")
        assert page.evaluate("navigator.clipboard.readText()") == field.input_value()

    def test_a_link_is_discarded_when_the_cursor_moves(self, shared: Page) -> None:
        page = reopened(shared, "#story=basic")
        choose(page, "Export")
        page.get_by_role("button", name="Make the link").click()
        expect(page.get_by_label("Link", exact=True)).to_be_visible()
        choose(page, "Export")
        page.keyboard.press("ArrowRight")
        choose(page, "Export")
        expect(page.get_by_role("button", name="Make the link")).to_be_visible()
        expect(page.get_by_label("Link", exact=True)).to_have_count(0)


def many_instances(count: int) -> list[Event]:
    """Return a log with one client request in each of this many instances."""
    _, log_events = played(recipe({"propose": {"at": "n1", "value": "wish-1"}}))
    first = next(
        place for place, event in enumerate(log_events) if event["event"] == "propose_received"
    )
    named = {f"wish-{number}": number for number in range(1, count + 1)}
    events = [{**log_events[0], "instances": named}, *log_events[1 : first + 1]]
    asked = {name: value for name, value in log_events[first].items() if name != "cause"}
    for number in range(2, count + 1):
        own = {"instance": number, "seq": asked["seq"] + number, "value": f"wish-{number}"}
        events.append({**asked, **own})
    return events


class TestManyInstances:
    def test_an_instance_is_selected_by_its_number(self, shared: Page) -> None:
        """A list of 300 instances would be too long to choose from."""
        page = reopened(shared, "#story=basic")
        drop(page, {"many.jsonl": text_of(many_instances(310))})
        expect(page.locator(".run-title")).to_have_text("A sandbox of 3 nodes")
        number = page.get_by_role("spinbutton", name="Instance")
        rows = page.locator(".event-rows li")
        number.fill("250")
        number.press("Enter")
        expect(rows.filter(has_text="wish-250")).to_have_count(1)
        expect(rows.filter(has_text="wish-")).to_have_count(1)
        number.fill("9999")
        number.press("Enter")
        expect(rows.filter(has_text="wish-1'")).to_have_count(1)
        expect(rows.filter(has_text="wish-2'")).to_have_count(1)


class TestStrip:
    def test_dragging_on_the_overview_pans_the_view(self, visit) -> None:
        page = visit("#story=partition", fresh=True)
        page.locator("h1").click()
        # The first event asks for a prediction, which hides later events.
        page.keyboard.press("ArrowRight")
        for _ in range(6):
            page.keyboard.press("+")
        settled(page)
        strip = page.locator("#overview").bounding_box()
        assert strip is not None

        def at(part: float) -> tuple[float, float]:
            return strip["x"] + strip["width"] * part, strip["y"] + strip["height"] / 2

        def picture() -> str:
            settled(page)
            drawn: str = page.evaluate("document.getElementById('spacetime').toDataURL()")
            return drawn

        page.mouse.move(*at(0.2))
        page.mouse.down()
        early = picture()
        page.mouse.move(*at(0.8), steps=4)
        late = picture()
        assert late != early
        page.mouse.move(*at(0.2), steps=4)
        assert picture() == early
        page.mouse.move(*at(0.8))
        page.mouse.up()
        page.mouse.move(*at(0.2), steps=4)
        assert picture() == late
