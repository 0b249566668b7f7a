"""The web UI opens compressed logs and logs with unexpected proposer state."""

import gzip
from collections.abc import Callable
from pathlib import Path

from playwright.sync_api import Page, expect

from tests.support.core.log_formats import PLAIN
from tests.support.web.page import choose, drop
from tests.support.web.sample_logs.malformed_logs import ODD, text_of, with_proposer


class TestOtherImplementations:
    def test_unexpected_proposer_state_is_displayed(self, visit: Callable[..., Page]) -> None:
        page = visit("#story=basic")
        for number, odd in enumerate(ODD):
            events, position = with_proposer(odd)
            (begun,) = [
                place for place, event in enumerate(events) if event["event"] == "run_started"
            ]
            events[begun] = {**events[begun], "title": f"Odd {number}"}
            drop(page, {"mine.jsonl": text_of(events)})
            expect(page.locator(".run-title")).to_have_text(f"Odd {number}")
            page.get_by_label("Event", exact=True).fill(str(position))
            expect(page.locator("#now-title")).to_contain_text(f"event {position + 1} of")
            expect(page.locator(".detail")).to_contain_text("Changes in memory")


def named_gzip(data: bytes, name: bytes) -> bytes:
    """Compress data, with a file name in the gzip header."""
    packed = gzip.compress(data)
    return packed[:3] + b"\x08" + packed[4:10] + name + b"\0" + packed[10:]


class TestForms:
    """The formats themselves are tested in tests/unit/paxos/checker/test_input_formats.py."""

    def test_a_log_compressed_in_parts_is_opened(
        self, visit: Callable[..., Page], tmp_path: Path
    ) -> None:
        """Unlike Node.js, browsers reject the data after the first gzip member."""
        first, *rows = PLAIN.splitlines(keepends=True)
        path = tmp_path / "mine.jsonl.gz"
        # The bytes that start a gzip member can also occur inside one.
        packed = [named_gzip(first, b"\x1f\x8b\x08\x01"), *map(gzip.compress, rows)]
        path.write_bytes(b"".join(packed))
        page = visit("#story=basic")
        choose(page, "Runs")
        page.locator("input[type=file]").first.set_input_files(path)
        expect(page.locator(".happening")).to_contain_text(f"of {len(packed)}")
