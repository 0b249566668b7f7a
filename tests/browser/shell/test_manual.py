"""The manual of the static site, served from a sub-path."""

import re
from collections import Counter
from html import unescape
from urllib.parse import unquote, urlsplit

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from markdown_it import MarkdownIt
from playwright.sync_api import expect

from orchestrator.course.assets.docs import table_rows
from orchestrator.course.manual import build, sources
from orchestrator.utils.errors import LabError
from paxos.events.rules import LOG_RULES, RULEBOOK, rule_label
from tests.support.paths import ROOT
from tests.support.skips import missing_tool
from tests.support.thorough import THOROUGH
from tests.support.web.static_site import served, small_site

pytestmark = pytest.mark.needs("npm")

PHONE = {"width": 390, "height": 800}
LAPTOP = {"width": 1366, "height": 650}
SETTINGS = (ROOT / "web/manual/zensical.yml").read_text("utf-8")
REDIRECTS = dict(re.findall(r"^ +(\S+\.md): (\S+\.md)$", SETTINGS, re.MULTILINE))
"""Each removed page, and the page that replaces it."""


@pytest.fixture(scope="module", autouse=True)
def generator():
    if not build.has_generator():
        missing_tool("Zensical is not installed: run `make setup-manual`")


@pytest.fixture(scope="module")
def manual(tmp_path_factory):
    out = tmp_path_factory.mktemp("published") / "course"
    assert small_site(out, "tour", with_manual=True).manual_warning is None
    return (out / "manual").resolve()


@pytest.fixture
def tab(manual, browser):
    """A tab that must request nothing outside the site."""
    requested = []
    with (
        served(manual.parents[1]) as url,
        browser.new_context(base_url=f"{url}course/", viewport=LAPTOP) as context,
    ):
        context.on("request", lambda request: requested.append(request.url))
        yield context.new_page()
    assert [address for address in requested if f"{url}course/" not in address] == []


@pytest.fixture
def project(tmp_path):
    """The pages that every build needs: the top pages, and the targets of the redirects."""
    for name in [*sources.TOP_PAGES, *(f"docs/{page}" for page in REDIRECTS.values())]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("# Title")
    return tmp_path


def test_every_link_anchor_and_picture_exists(manual):
    """Zensical checks only the links that are written in Markdown."""
    pages = {path: path.read_text("utf-8") for path in manual.rglob("*.html")}
    assert len(pages) > 40
    for path, html in pages.items():
        for tag, link in set(re.findall(r'<(\w+) [^>]*?\b(?:href|src|srcset)="([^"]*)"', html)):
            url = urlsplit(unescape(link))
            if url.netloc:
                assert tag == "a", (path, link)
                continue
            target = (path.parent / url.path).resolve() if url.path else path
            assert target.exists(), (path, link)
            if url.fragment and target in pages:
                assert f'id="{unquote(url.fragment)}"' in pages[target], (path, link)


def test_pages_have_the_structure_that_they_have_on_github(manual, root):
    def blocks(html):
        return Counter(re.findall(r"<(ol|ul|li|table|td|pre|h[1-4]|img|em|strong)\b", html))

    files = {path: path.relative_to(root / "docs") for path in root.glob("docs/**/*.md")}
    files |= {root / name: page for name, page in sources.TOP_PAGES.items()}
    expected, actual = {}, {}
    for path, page in files.items():
        expected[page] = blocks(MarkdownIt().enable("table").render(path.read_text("utf-8")))
        html = (manual / page).with_suffix(".html").read_text("utf-8")
        actual[page] = blocks(html[html.index("<article") : html.index("</article>")])
    assert actual == expected


@pytest.mark.parametrize("size", [LAPTOP, PHONE], ids=["laptop", "phone"])
def test_web_ui_links_to_the_manual(tab, size):
    tab.set_viewport_size(size)
    tab.goto("index.html")
    if size == PHONE:
        tab.locator(".menu-place > button").click()
    with tab.context.expect_page() as opened:
        tab.locator('a[href^="manual/"]:visible').click()
    expect(opened.value.locator("h2#learn")).to_be_visible()


def test_link_into_the_tour_opens_the_tour_of_this_site(tab):
    tab.goto("manual/how-to/teach-a-class.html")
    tab.locator('a[href="../../index.html#intro=2"]').first.click()
    expect(tab.locator("nav [aria-current]")).to_have_text("Tour")


def test_address_of_a_removed_page_leads_to_its_replacement(tab):
    tab.goto("manual/how-to/teach-multi-paxos.html")
    expect(tab.locator("h2#week-2-multi-paxos")).to_be_visible()


def test_every_removed_page_has_a_redirect(manual, root):
    assert len(REDIRECTS) > 40
    for removed, replacement in REDIRECTS.items():
        assert not (root / "docs" / removed).exists()
        html = (manual / removed).with_suffix(".html").read_text("utf-8")
        assert (manual / replacement).with_suffix(".html").name in html, removed


def test_first_result_of_a_search_answers_the_question(tab):
    tab.goto("manual/reference/glossary.html")
    tab.locator(".md-search__button").click()
    tab.get_by_role("combobox").fill("How do I publish on GitHub Pages?")
    tab.locator('ol a[href*="?h="]').first.click()
    expect(tab.locator("#github-pages")).to_be_visible()


def test_search_for_a_glossary_term_finds_its_definition_first(tab, root):
    glossary = root / "docs/reference/glossary.md"
    sections = re.findall(r"^## (.*)", glossary.read_text("utf-8"), re.MULTILINE)
    terms = [row[0] for row in table_rows(glossary, *sections)]
    assert len(terms) > 70
    if not THOROUGH:
        # These start a longer term or the title of a page, or consist of several words.
        terms = ["Accept", "Learn", "node", "run", "checker", "no-op", "power loss"]
    tab.goto("manual/index.html")
    tab.locator(".md-search__button").click()
    first = tab.get_by_role("option").first
    questions = {term: term for term in terms} | {"Why should there be a quorum?": "quorum"}
    for question, term in questions.items():
        tab.get_by_role("combobox").fill(question)
        expect(first.locator("h2")).to_have_text(term)
        assert "/glossary.html" in first.get_attribute("href")
    first.click()
    expect(tab.locator("tr:target td").first).to_have_text("quorum")
    expect(tab.locator("tr:target")).to_be_in_viewport()


def test_search_finds_names_that_are_also_function_words(tab):
    tab.goto("manual/index.html")
    tab.locator(".md-search__button").click()
    for name, text in {"Why?": "why", "--at": "--at"}.items():
        tab.get_by_role("combobox").fill(name)
        results = tab.get_by_role("option").filter(has_text=re.compile(text, re.IGNORECASE))
        expect(results.first).to_be_visible()


@pytest.mark.parametrize("shortcut", ["Control+k", "/"])
def test_search_shows_the_nearest_sections_if_none_has_every_word(tab, shortcut):
    tab.goto("manual/how-to/install.html")
    tab.keyboard.press(shortcut)
    tab.keyboard.type("byzantine failures <xyzzy>")
    expect(tab.locator("[data-status]:visible")).to_have_attribute("data-status", "nearest")
    expect(tab.locator("dialog xyzzy")).to_have_count(0)
    tab.keyboard.press("ArrowDown")
    expect(tab.get_by_role("option").nth(1)).to_have_attribute("aria-selected", "true")
    tab.keyboard.press("ArrowUp")
    tab.keyboard.press("Enter")
    expect(tab.locator("h2:target mark")).to_have_text("Byzantine")


@pytest.mark.parametrize("key", ["n", "p", ".", ","])
def test_theme_obeys_single_keys_only_while_such_shortcuts_are_on(tab, key):
    tab.goto("manual/how-to/install.html")
    # The theme turns the page by clicking a link or by setting the location.
    tab.evaluate("""() => {
        window.targets = [];
        navigation.addEventListener("navigate", event => {
            targets.push(event.destination.url);
            event.preventDefault();
        });
    }""")
    for setting, count in (("on", 1), ("off", 1), ("on", 2)):
        tab.evaluate("setting => localStorage.setItem('shortcuts', setting)", setting)
        tab.keyboard.press(key)
        assert tab.evaluate("targets.length") == count


def search(tab, query):
    """Open the search on a page that has a next one, type a query, and return the first result."""
    tab.goto("manual/how-to/install.html")
    tab.keyboard.press("Control+k")
    tab.get_by_role("combobox").fill(query)
    first = tab.get_by_role("option").first
    expect(first).to_be_visible()
    return first


def test_search_finds_a_word_while_it_is_typed(tab):
    first = search(tab, "paxos")
    for word in ("majority", "election", "implementation"):
        for length in range(3, len(word)):
            tab.get_by_role("combobox").fill(word[:length])
            expect(first).to_be_visible()
            expect(tab.locator("[data-status]:visible")).to_have_count(0)


def test_search_puts_a_page_before_sections_with_the_same_title(tab):
    search(tab, "Multi-Paxos")
    links = tab.get_by_role("option").evaluate_all("links => links.map(link => link.href)")
    first_outside_glossary = next(link for link in links if "/glossary.html" not in link)
    assert urlsplit(first_outside_glossary).fragment == ""


@pytest.mark.parametrize("name", ["--take-over", "leader_elected", "paxos.multi"])
def test_first_result_for_a_name_shows_that_name(tab, name):
    expect(search(tab, name)).to_contain_text(name)


def result_links(tab, query):
    """Replace the query of a search whose index has loaded, and return the results' links."""
    tab.get_by_role("combobox").fill(query)
    return tab.get_by_role("option").evaluate_all("links => links.map(link => link.href)")


def test_search_for_a_numbered_rule_finds_its_name_and_a_link_to_its_definition(tab):
    first = search(tab, "paxos")
    numbered = [rule for rule in [*RULEBOOK, *LOG_RULES] if rule[-1].isdigit()]
    assert {"R1", "R7", "L1", "L6"} <= set(numbered)
    for rule in numbered:
        assert "/glossary.html" in result_links(tab, rule)[0], rule
        expect(first).to_contain_text(rule_label(rule))
    result_links(tab, "R4")
    first.click()
    tab.locator("tr:target a").click()
    expect(tab.locator("#the-rules:target")).to_be_visible()


def test_search_puts_pages_for_users_before_pages_for_maintainers(tab):
    search(tab, "paxos")
    for_maintainers = re.compile(r"/manual/(internals/|contributing)")
    for question in ("simulate network partition", "my solution fails the checker"):
        assert not for_maintainers.search(result_links(tab, question)[0]), question
    for question in ("architecture", "making a release"):
        assert for_maintainers.search(result_links(tab, question)[0]), question


def test_capitals_do_not_change_the_results(tab):
    search(tab, "paxos")
    for question in ("does it work on windows", "why do we need a majority", "what if"):
        expected = result_links(tab, question)
        assert expected
        assert result_links(tab, question.upper()) == expected
        assert result_links(tab, question.title()) == expected


def press_enter_before_the_index_loads(tab, query):
    """The index loads only when the test calls ``releaseIndex()`` in the page."""
    tab.goto("manual/how-to/install.html")
    tab.evaluate(
        """() => {
            const released = new Promise(resolve => { window.releaseIndex = resolve; });
            const realFetch = fetch;
            window.fetch = url => released.then(() => realFetch(url));
        }"""
    )
    tab.keyboard.press("Control+k")
    tab.keyboard.type(query)
    tab.keyboard.press("Enter")
    expect(tab.locator("[data-status]:visible")).to_have_attribute("data-status", "loading")


def test_enter_opens_the_first_result_once_the_index_has_loaded(tab):
    press_enter_before_the_index_loads(tab, "quorum")
    tab.evaluate("releaseIndex()")
    expect(tab.locator("tr:target td").first).to_have_text("quorum")


@pytest.mark.parametrize("keys", [["s"], ["Escape"], ["Escape", "/"]], ids="+".join)
def test_typing_or_closing_cancels_an_early_enter(tab, keys):
    press_enter_before_the_index_loads(tab, "quorum")
    tab.evaluate("addEventListener('click', event => { event.preventDefault(); clicked = true })")
    for key in keys:
        tab.keyboard.press(key)
    tab.evaluate("releaseIndex()")
    expect(tab.locator("#search-result-0")).to_be_attached()
    assert tab.evaluate("window.clicked") is None


def test_count_of_results_is_visible_and_announced(tab):
    search(tab, "paxos")
    count = tab.locator("#search-dialog").get_by_role("status").locator("[data-count]")
    expect(count).to_be_in_viewport()
    shown_count, total_count = map(int, re.findall(r"\d+", count.inner_text()))
    assert total_count > shown_count == tab.get_by_role("option").count()
    links = result_links(tab, "byzantine")
    assert re.findall(r"\d+", count.inner_text()) == [str(len(links))]
    for query in ("xyzzy", ""):
        assert result_links(tab, query) == []
        expect(count).to_be_hidden()


@pytest.mark.parametrize(("colors", "scheme"), [("light", "default"), ("dark", "slate")])
def test_search_results_have_enough_contrast(tab, colors, scheme):
    tab.emulate_media(color_scheme=colors, reduced_motion="reduce")
    first = search(tab, "quorum")
    expect(tab.locator("body")).to_have_attribute("data-md-color-scheme", scheme)
    expect(first.locator("p mark").first).to_be_visible()
    tab.evaluate(AXE_SCRIPT)
    findings = tab.evaluate(
        "axe.run(['#search-result-0', '[data-count]'], { runOnly: ['color-contrast'] })"
    )
    assert findings["violations"] == []
    assert any("<mark" in node["html"] for node in findings["passes"][0]["nodes"])


def test_search_stays_open_until_the_reader_closes_it(tab):
    search(tab, "quorum")
    dialog, field = tab.locator("#search-dialog"), tab.get_by_role("combobox")
    field.hover()
    tab.mouse.down()
    tab.mouse.move(5, 300)
    tab.mouse.up()
    expect(dialog).to_be_visible()
    # Outside the field, n is the theme's shortcut for the next page.
    tab.evaluate("addEventListener('keydown', event => document.title += event.key)")
    title = tab.title()
    tab.keyboard.press("Tab")
    tab.keyboard.press("n")
    assert tab.title() == title
    tab.keyboard.press("Control+k")
    expect(dialog).to_be_hidden()
    tab.keyboard.press("/")
    expect(field).to_have_value("quorum")
    tab.mouse.click(5, 300)
    expect(dialog).to_be_hidden()


def test_theme_sets_each_variable_that_our_styles_use(manual):
    ours = "".join(path.read_text("utf-8") for path in (ROOT / "web/manual").glob("*.css"))
    theme = "".join(css.read_text("utf-8") for css in manual.glob("assets/stylesheets/**/*.css"))
    used = set(re.findall(r"var\((--[\w-]+)", ours))
    assert used
    assert used <= set(re.findall(r"(--[\w-]+):", theme))


def test_front_page_links_students_into_the_web_ui_of_this_site(manual):
    links = re.findall(r'href="\.\./index\.html#(\w+)', (manual / "index.html").read_text("utf-8"))
    assert links == ["intro", "lessons", "write"]


def copied_blocks(tab, selector):
    """Press the copy button of each of these blocks, and return the texts from the clipboard."""
    tab.context.grant_permissions(["clipboard-read"])
    texts = []
    for block in tab.locator(selector).all():
        block.locator("[data-clipboard-target]").click()
        texts.append(tab.evaluate("navigator.clipboard.readText()"))
    return texts


def test_example_that_a_guide_names_can_be_copied(tab, root):
    tab.goto("manual/how-to/replicate-a-service.html")
    tab.get_by_role("link", name="tickets.py").click()
    tab.wait_for_url("**/examples/*")
    source = (root / "examples/tickets.py").read_text("utf-8")
    assert copied_blocks(tab, ".highlight") == [source.rstrip()]


def test_copy_button_copies_only_the_commands(tab, root):
    pages = sources.pages(root)
    for name in pages if THOROUGH else ["overview.md", "tutorial/your-own-paxos.md"]:
        expected = []
        for block in MarkdownIt().parse(pages[name]):
            if block.info == "console":
                expected.append(re.findall(r"^\$ (.*)", block.content, re.MULTILINE))
            elif block.info == "sh":
                expected.append(re.sub(r"(?m)(^| )# .*", "", block.content).splitlines())
        if expected:
            tab.goto(f"manual/{name.removesuffix('.md')}.html")
            texts = copied_blocks(tab, ".language-console, .language-sh")
            assert [commands(text.splitlines()) for text in texts] == [*map(commands, expected)]
            expect(tab.locator(".language-text button:visible")).to_have_count(0)


def commands(lines):
    return [line.strip() for line in lines if line.strip()]


@pytest.mark.parametrize("size", [LAPTOP, PHONE], ids=["laptop", "phone"])
@pytest.mark.parametrize("name", ["settings", "cli"] if THOROUGH else ["settings"])
def test_no_name_breaks_across_lines(tab, size, name):
    tab.set_viewport_size(size)
    tab.goto(f"manual/reference/{name}.html")
    broken = tab.locator("article :not(pre) > code").evaluate_all(
        """all => all.filter(code => /^[\\w-]+$/.test(code.textContent))
            .filter(code => new Set([...code.getClientRects()].map(box => box.top)).size > 1)
            .map(code => code.textContent)"""
    )
    assert broken == []
    assert tab.evaluate("document.documentElement.scrollWidth") <= size["width"]


def test_descriptions_of_settings_fit_on_a_phone(tab):
    tab.set_viewport_size(PHONE)
    tab.goto("manual/reference/settings.html")
    boxes = tab.locator("article td:nth-child(4)").evaluate_all(
        "all => all.map(cell => cell.getBoundingClientRect().toJSON())"
    )
    assert min(box["width"] for box in boxes) > PHONE["width"] * 0.55
    assert max(box["right"] for box in boxes) <= PHONE["width"]


def test_rules_get_most_of_the_width_of_a_phone(tab):
    tab.set_viewport_size(PHONE)
    tab.goto("manual/explanation/paxos.html")
    rule = tab.locator("#the-rules ~ div table").first.locator("td").last.bounding_box()
    assert rule["width"] > PHONE["width"] * 0.55
    assert rule["x"] + rule["width"] <= PHONE["width"]


@pytest.mark.parametrize(("colors", "scheme"), [("light", "default"), ("dark", "slate")])
def test_diagram_is_drawn_on_a_phone(tab, colors, scheme):
    tab.set_viewport_size(PHONE)
    tab.emulate_media(color_scheme=colors)
    tab.goto("manual/explanation/paxos.html")
    # The theme replaces the <pre> with a <div> when Mermaid has drawn the diagram.
    expect(tab.locator("div.mermaid")).to_be_visible()
    expect(tab.locator("body")).to_have_attribute("data-md-color-scheme", scheme)
    assert tab.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


@pytest.mark.parametrize("link", ["absent.md", "../README.md#absent"])
def test_broken_link_fails_the_build(project, link):
    (project / "docs/index.md").write_text(f"See [this]({link}).")
    with pytest.raises(LabError, match=r"(?s)index\.md.*absent"):
        build.write_manual(project, project / "manual")
    assert not (project / "manual").exists()


def test_diagram_stays_text_without_mermaid(project, monkeypatch):
    """Otherwise the theme would load Mermaid from another host."""
    monkeypatch.setattr(build, "_MERMAID", project / "absent")
    monkeypatch.setenv("PATH", str(project))
    (project / "docs/index.md").write_text("```mermaid\nsequenceDiagram\n```")
    assert "npm" in build.write_manual(project, project / "manual")
    html = (project / "manual/index.html").read_text("utf-8")
    assert "sequenceDiagram" in html
    assert "mermaid" not in html
