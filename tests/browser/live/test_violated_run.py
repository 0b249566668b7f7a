"""No tab calls a live run on real nodes safe after it has violated safety."""

from playwright.sync_api import expect

from tests.support.terminal import terminal_in
from tests.support.web.live_web import live_web
from tests.support.web.page import expect_verdict, recorded_texts, recording, text_from, visiting
from tests.support.web.violated_runs import continue_in_new_part, kill_daemon

DOES_NOT_STORE_PEAR = """\
from paxos.protocol import Acceptor, Send


class DoesNotStorePear(Acceptor):
    def on_accept(self, source, message):
        state, effects = super().on_accept(source, message)
        return state, [e for e in effects if isinstance(e, Send) or message.value != "pear"]
"""


def test_tab_says_violated_in_a_safe_later_part_and_without_the_daemon(
    browser, tmp_path, monkeypatch
):
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "250")
    with terminal_in(tmp_path) as terminal:
        (terminal.home / "mine.py").write_text(DOES_NOT_STORE_PEAR)
        terminal.done(f"up --world local --nodes 3 --classes {terminal.home}/mine.py")
        terminal.done("propose n1 pear")
        continue_in_new_part(terminal, "single")
        with (
            live_web(terminal.home, world="local") as site,
            # The browser writes each failed request to its console.
            visiting(browser, site.url, complains=False) as visit,
        ):
            page = visit("#live", prepare=lambda tab: recording(tab, ".verdict-sign-text"))
            expect_verdict(page, "violated")
            kill_daemon(terminal)
            expect(page.locator(".ended")).to_be_visible()
            expect_verdict(page, "violated")
            assert text_from(page, "words.js", "words.header.verdicts.ok") not in recorded_texts(
                page
            )
