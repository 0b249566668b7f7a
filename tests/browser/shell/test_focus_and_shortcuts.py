"""Single-key shortcuts, and the keyboard focus around sheets and after navigation."""

from playwright.sync_api import expect

from tests.support.web.page import choose, settled, text_from
from tests.support.web.stage import CALM, SIZES, node, ready

VISIT = {**CALM, "viewport": {"width": 1366, "height": 650}}

IS_COVERED = """() => {
    const focused = document.activeElement;
    const cover = document.querySelector(".menu") ?? document.querySelector(".sheet");
    if (cover === null || cover.contains(focused) || focused === document.body) return false;
    const [one, other] = [focused.getBoundingClientRect(), cover.getBoundingClientRect()];
    return one.left < other.right && other.left < one.right && one.top < other.bottom && other.top < one.bottom;
}"""


def header_button(page, name):
    return page.locator(".line").get_by_role("button", name=name)


def test_shortcuts_can_be_turned_off_and_the_choice_is_remembered(visit):
    page = visit("#intro=1")
    guide = page.locator(".guide[data-arrived]")
    place = guide.get_attribute("data-place")
    page.keyboard.press("?")
    expect(page.locator("#shortcuts")).to_be_checked()
    page.locator("#shortcuts").press("Space")
    expect(page.locator("#shortcuts")).not_to_be_checked()
    page.keyboard.press("Escape")
    expect(page.locator(".sheet")).to_have_count(0)

    page.reload()
    expect(guide).to_be_visible()
    page.keyboard.type("nd?")
    settled(page)
    expect(guide).to_have_attribute("data-place", place)
    expect(page.locator(".sheet, .deep")).to_have_count(0)
    page.keyboard.press("PageDown")
    expect(guide).not_to_have_attribute("data-place", place)

    choose(page, "Shortcuts")
    page.locator("#shortcuts").check()
    page.keyboard.press("d")
    expect(page.locator(".deep")).to_be_visible()


def test_shortcuts_do_not_fire_from_the_header_but_work_after_a_click_in_it(visit):
    page = visit("#story=tour")
    ready(page)
    for name in ("Lessons", "Export"):
        header_button(page, name).press("1")
        settled(page)
        expect(node(page, "n1")).to_have_attribute("aria-pressed", "false")
    choose(page, "Details")
    expect(page.locator(".deep")).to_be_visible()
    page.keyboard.press("1")
    expect(node(page, "n1")).to_have_attribute("aria-pressed", "true")


def test_a_dismissed_menu_returns_the_focus_only_if_it_was_opened_by_keyboard(visit):
    page = visit("#story=tour", viewport=SIZES["phone"])
    ready(page)
    more = header_button(page, "More")
    more.press("Enter")
    expect(page.locator(".line .menu")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(".line .menu")).to_have_count(0)
    expect(more).to_be_focused()

    more.click()
    expect(page.locator(".line .menu")).to_be_visible()
    page.keyboard.press("Escape")
    expect(page.locator(".line .menu")).to_have_count(0)
    page.keyboard.press("d")
    expect(page.locator(".deep")).to_be_visible()


def test_shortcuts_work_after_a_click_on_the_link_to_the_manual(visit):
    page = visit("#story=tour")
    ready(page)
    # Only a static site has this attribute. The link appears with the next render.
    page.evaluate("document.documentElement.dataset.manual = './'")
    page.keyboard.press("ArrowRight")
    with page.expect_popup() as popup:
        page.locator(".line").get_by_role("link").click()
    popup.value.close()
    page.keyboard.press("d")
    expect(page.locator(".deep")).to_be_visible()


def test_a_sheet_takes_the_focus_returns_it_and_never_covers_it(visit):
    page = visit("#story=tour")
    ready(page)
    for name in ("Export", "Compare", "Shortcuts", "Runs"):
        opener = header_button(page, name)
        opener.press("Enter")
        expect(page.locator("#sheet-title")).to_be_focused()
        page.keyboard.press("Escape")
        expect(opener).to_be_focused()

        opener.press("Enter")
        expect(page.locator("#sheet-title")).to_be_focused()
        node(page, "n1").focus()
        expect(page.locator(".sheet")).to_have_count(0)
        expect(node(page, "n1")).to_be_focused()


def test_tab_past_the_menu_and_a_sheet_reaches_nothing_covered_on_a_phone(visit):
    page = visit("#story=tour", viewport=SIZES["phone"])
    ready(page)
    for opener, cover in (("More", ".menu"), ("Runs", ".sheet")):
        header_button(page, opener).press("Enter")
        page.locator(f"{cover} :is(button, summary):visible").last.focus()
        for _ in range(4):
            page.keyboard.press("Tab")
            settled(page)
            assert not page.evaluate(IS_COVERED)
        expect(page.locator(cover)).to_have_count(0)


def test_navigation_moves_the_focus_into_the_new_view(visit):
    page = visit("#story=tour")
    focused = page.locator("main:focus-within")
    steps = [
        (header_button(page, "Lessons"), ".run.lesson"),
        (header_button(page, "Broken variants"), ".run.variant"),
        (page.locator(".run.variant").first, "#ring .node"),
        (page.locator(".guide-close"), "main:not(:has(#guide-title))"),
        (header_button(page, "Runs"), ".run.story"),
        (page.locator(".run.story").first, "main:not(:has(.sheet)) #ring .node"),
        (header_button(page, "Live cluster"), ".mode-live"),
        (header_button(page, "Lessons"), ".run.lesson"),
    ]
    for control, view in steps:
        control.press("Enter")
        expect(page.locator(view).first).to_be_visible()
        settled(page)
        expect(focused).to_have_count(1)
    page.go_back()
    expect(page.locator(".run.lesson")).to_have_count(0)
    expect(focused).to_have_count(1)


def test_the_hint_precedes_the_editor_and_describes_it(visit):
    page = visit("#write=1")
    hint = text_from(page, "learn/words.js", "words.editorHelp")
    expect(page.locator(".cm-content")).to_have_accessible_description(hint)
    expect(page.locator(".editor-keys:has(+ .editor)")).to_have_text(hint)
    expect(page.locator(".editor-keys")).to_be_visible()
