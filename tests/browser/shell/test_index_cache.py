"""The browser keeps the index of a long run, and uses it only for the same log and code."""

import json
import os
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from orchestrator.web import files
from paxos.events import Event, encode, narrate
from tests.support.web.page import visiting
from tests.support.web.replay import reopened
from tests.support.web.sample_logs.long_log import EVENT_COUNT, long_log
from tests.support.web.server import serving

RUN = "20260101-a-long-one"

_RECORD_PROGRESS = """
    window.parts = [];
    new MutationObserver(() => {
        const bar = document.querySelector("progress");
        if (bar !== null && bar.value !== parts.at(-1)) parts.push(bar.value);
    }).observe(document, { subtree: true, childList: true, attributes: true });
"""
_DAMAGE = """async ([part, other]) => {
    const cache = await caches.open("paxos-lab-indexes");
    const [key] = await cache.keys();
    const response = await cache.match(key);
    const bytes = await response.bytes();
    const text = new TextDecoder("latin1").decode(bytes);
    const begin = 16 + new DataView(bytes.buffer).getUint32(8, true);
    const column = JSON.parse(text.slice(16, begin)).columns.find(([name]) => name === part);
    bytes.set(other, column === undefined ? text.indexOf(part) : begin + column[3]);
    await cache.put(key, new Response(bytes, { headers: response.headers }));
}"""
_FILL = """async (parts) => {
    const { LIMIT_BYTES } = await import("./open/index_cache.js");
    const cache = await caches.open("paxos-lab-indexes");
    for (const key of await cache.keys()) await cache.delete(key);
    for (const [name, part] of parts) {
        const headers = { "Content-Length": String(LIMIT_BYTES * part) };
        await cache.put(name, new Response("", { headers }));
    }
}"""
_CACHED = """async () => {
    const keys = await (await caches.open("paxos-lab-indexes")).keys();
    return keys.map(({ url }) => url.split("/").at(-1));
}"""


@dataclass
class Tab:
    """A tab that shows the long run."""

    page: Page
    folder: Path
    workers: list[str]
    last_event: Event

    def is_indexed_again(self, *, reload: bool = False) -> bool:
        """Open the run again, check that it is shown, and return whether the indexer started."""
        self.workers.clear()
        if reload:
            self.page.reload()
        else:
            reopened(self.page, f"#run={RUN}")
        expect(self.page.locator("#now-title")).to_contain_text(f"of {EVENT_COUNT:,}")
        self.page.keyboard.press("End")
        expect(self.page.locator(".sentence")).to_have_text(narrate(self.last_event))
        return any(url.endswith("index_worker.js") for url in self.workers)


@pytest.fixture(scope="module")
def events() -> list[Event]:
    return long_log()


@pytest.fixture
def tab(browser: Browser, events: list[Event], tmp_path: Path) -> Iterator[Tab]:
    folder = tmp_path / RUN
    folder.mkdir()
    (folder / "events.jsonl").write_bytes(b"".join(map(encode, events)))
    (folder / "columns.bin").write_bytes(b"PXLCOL01, as an earlier release left it")
    workers: list[str] = []

    def prepare(page: Page) -> None:
        page.add_init_script(_RECORD_PROGRESS)
        page.on("worker", lambda worker: workers.append(worker.url))

    # A damaged index is reported in the console.
    with serving(tmp_path) as address, visiting(browser, address, complains=False) as visit:
        page = visit(f"#run={RUN}", prepare=prepare, reduced_motion="reduce")
        expect(page.locator("#now-title")).to_contain_text(f"of {EVENT_COUNT:,}")
        yield Tab(page, folder, workers, events[-1])


def test_index_is_reused_until_the_log_its_members_or_the_code_change(
    tab: Tab, monkeypatch: pytest.MonkeyPatch
) -> None:
    parts = tab.page.evaluate("parts")
    assert parts == sorted(parts)
    assert 0 < parts[0] < 1
    assert not tab.is_indexed_again(reload=True)

    log = tab.folder / "events.jsonl"
    before = log.stat()
    log.write_bytes(log.read_bytes().replace(b'"at_ns":1', b'"at_ns":2', 1))
    os.utime(log, ns=(before.st_atime_ns, before.st_mtime_ns))
    assert tab.is_indexed_again()

    (tab.folder / "run.json").write_text(json.dumps({"members": ["n1", "n2", "n3", "n4", "n5"]}))
    assert tab.is_indexed_again(reload=True)

    monkeypatch.setattr(files, "code_json", lambda _files: {"sha256": "other"})
    assert tab.is_indexed_again(reload=True)
    assert not tab.is_indexed_again()
    assert tab.page.evaluate(_CACHED) == ["events.jsonl"]


def test_damaged_index_is_replaced(tab: Tab) -> None:
    for part, other in (
        ("PXLCOL01", b"PXLCOL00"),
        ('"members"', b'"nembers"'),
        ('"columns":[[', b'"dolumns":[['),
        ('"steps":[', b'"stops":['),
        ('"nodes":[', b'"modes":['),
        ("lines.event", b"\xff" * 40),
    ):
        tab.page.evaluate(_DAMAGE, [part, list(other)])
        assert tab.is_indexed_again(), part
    assert not tab.is_indexed_again()


def test_oldest_index_makes_room(tab: Tab) -> None:
    tab.page.evaluate(_FILL, [["oldest", 0.5], ["newer", 0.5]])
    assert tab.is_indexed_again()
    assert tab.page.evaluate(_CACHED) == ["newer", "events.jsonl"]


@pytest.mark.parametrize(
    "script",
    [
        "delete window.caches",
        "Cache.prototype.put = () => Promise.reject(new DOMException('', 'QuotaExceededError'))",
    ],
    ids=["absent", "full"],
)
def test_run_opens_without_the_cache(tab: Tab, script: str) -> None:
    tab.page.evaluate(_FILL, [])
    tab.page.add_init_script(script)
    assert tab.is_indexed_again(reload=True)
    assert tab.is_indexed_again()
