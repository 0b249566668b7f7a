"""The web UI compresses old events, and records when it first displays a run."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from playwright.sync_api import Browser

from tests.support.web.page import Visit, awaited, visiting
from tests.support.web.server import recorded, serving, write_run

RUN = "20260101-short"


@pytest.fixture
def visit(browser: Browser, tmp_path: Path) -> Iterator[Visit]:
    write_run(tmp_path, RUN, recorded("local-partition"), title="Three here, two there")
    with serving(tmp_path) as address, visiting(browser, address) as visit:
        yield visit


_SHELVED = """async () => {
  const { compressedStore } = await import("./log/compressed_store.js");
  const texts = Array.from({ length: 3 }, (_, run) => `${"so ".repeat(40_000)}${run} ä\\n`);
  const shelves = [compressedStore(), compressedStore()];
  texts.forEach((text, number) => shelves[number % 2].put(number, text));
  const at_once = await shelves[0].get(2);
  while (shelves.some((one) => one.waitingCount() > 0)) await new Promise(requestAnimationFrame);
  const packed = await Promise.all(texts.map((_, number) => shelves[number % 2].get(number)));
  const twice = await Promise.all([shelves[0].get(2), shelves[0].get(2)]);
  const same = twice.every((text) => text === texts[2]);
  return [at_once === texts[2], packed.every((text, number) => text === texts[number]), same];
}"""


def test_old_events_are_stored_compressed(visit: Visit) -> None:
    tab = visit(f"#run={RUN}")
    assert tab.evaluate(_SHELVED) == [True, True, True]


def test_the_first_drawing_of_a_run_sets_a_performance_mark(visit: Visit) -> None:
    tab = visit(f"#run={RUN}")
    marks = "performance.getEntriesByName('run drawn').length"
    awaited(tab, f"{marks} === 1")
    tab.keyboard.press("End")
    awaited(tab, "location.hash.includes('at=')")
    assert tab.evaluate(marks) == 1
