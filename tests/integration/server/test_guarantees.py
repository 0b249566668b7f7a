"""Server guarantees: the side effects of GET, tokens, event batching and accepted commands."""

import asyncio
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from pathlib import Path
from typing import Any, Final

import pytest

from orchestrator.course.generated import GeneratedContent
from orchestrator.course.routes import CourseRoutes
from orchestrator.live.controller import Live, LiveController
from orchestrator.results.feed import Feed
from orchestrator.web import serve
from orchestrator.web.live.sse import BATCH_S, EventStream
from paxos.scenario.steps import VERBS
from paxos.scenario.verbs import WAITS
from tests.support.virtual_loop import VirtualLoop
from tests.support.web.server import Page, lab_web, live_run, recorded, serving, write_run

RUN: Final = "20260101-a-run"
MADE: Final = ("why.json",)


class TestGet:
    @pytest.fixture
    def kept(self, tmp_path: Path) -> Iterator[tuple[Page, Path]]:
        """A server with one run that has no derived files yet, and the run's folder."""
        folder = write_run(tmp_path, RUN, recorded("local-partition"))
        with serving(tmp_path) as url:
            yield Page(url), folder

    @pytest.mark.parametrize(
        ("status", "headers"),
        [
            (403, {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "no-cors"}),
            (403, {"Sec-Fetch-Site": "same-site", "Sec-Fetch-Mode": "no-cors"}),
            (400, {"Host": "evil.example"}),
        ],
    )
    @pytest.mark.parametrize("name", MADE)
    def test_rejected_get_creates_no_file(
        self, kept: tuple[Page, Path], name: str, status: int, headers: dict[str, str]
    ) -> None:
        site, folder = kept
        before = contents(folder)
        assert site.get(f"runs/{RUN}/{name}", **headers)[0] == status
        assert contents(folder) == before

    def test_get_changes_no_existing_file(self, kept: tuple[Page, Path]) -> None:
        site, folder = kept
        before = contents(folder)
        for name in (*before, *MADE):
            assert site.get(f"runs/{RUN}/{name}")[0] == 200, name
        for path in ("", "runs.json", "live.json", "sandbox.json", "catalogue.json"):
            assert site.get(path)[0] == 200, path
        after = contents(folder)
        assert after.keys() - before.keys() == set(MADE)
        assert {name: after[name] for name in before} == before


def contents(folder: Path) -> dict[str, bytes]:
    """The bytes of each file of a folder, by its name."""
    return {path.name: path.read_bytes() for path in folder.iterdir()}


class TestToken:
    def test_each_start_has_a_new_token(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        printed: list[str] = []

        def interrupt(_content: GeneratedContent) -> None:
            raise KeyboardInterrupt

        monkeypatch.setattr(GeneratedContent, "warm", interrupt)
        for _ in range(2):
            serve(tmp_path, 0, on_ready=printed.append, extras=[CourseRoutes()])
        first, second = (address.partition("#token=")[2] for address in printed)
        assert first != second
        # Base 64 holds six bits in a letter.
        assert all(len(token) * 6 >= 24 * 8 for token in (first, second))

    @pytest.mark.parametrize("token", ["", None])
    def test_application_without_a_token_generates_one(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, token: str | None
    ) -> None:
        """Otherwise an empty or missing header could match."""
        monkeypatch.setattr("tests.support.web.server.TOKEN", "")
        with serving(tmp_path) as url:
            status, answer = Page(url).post("live/begin", {}, X_Paxos_Lab_Token=token)
        assert (status, "The token is missing" in answer["sentence"]) == (403, True)


class TestBatching:
    def test_events_are_batched_every_16_ms(self, tmp_path: Path) -> None:
        lines = [b'{"line":%d}\n' % number for number in range(100)]
        sent = stream(tmp_path, lines, every_s=0.001)
        moments = [time_s for time_s, _ in sent]
        # A message before has told of the state of the run.
        assert moments[0] == pytest.approx(0.0, abs=0.002)
        gaps = [after - before for before, after in pairwise(moments)]
        assert min(gaps) >= BATCH_S - 1e-9
        assert max(gaps) <= BATCH_S + 0.002
        assert 100 / 16 <= len(sent) <= 100 / 16 + 2
        assert b"".join(rows for _, rows in sent) == b"".join(lines)

    def test_event_after_a_pause_is_sent_at_once(self, tmp_path: Path) -> None:
        lines = [b'{"line":%d}\n' % number for number in range(5)]
        sent = stream(tmp_path, lines, every_s=0.5)
        assert [rows for _, rows in sent] == lines
        assert [t for t, _ in sent] == pytest.approx([0.5 * number for number in range(5)])


def stream(folder: Path, lines: list[bytes], every_s: float) -> list[tuple[float, bytes]]:
    """Stream events at a rate in virtual time. Return each message's time in s and its events."""
    controller = LiveController(lambda *_: pytest.fail("a run was started"))
    live = Live("a run", Feed(folder / "feed.jsonl", controller.bells.ring))
    sent: list[tuple[float, bytes]] = []

    async def send(message: Any) -> None:
        body = message.get("body", b"")
        rows = [
            row[6:] for row in body.split(b"\n") if row.startswith(b"data: {") and b'"line"' in row
        ]
        if rows:
            now = asyncio.get_running_loop().time()
            sent.append((now, b"".join(row + b"\n" for row in rows)))

    async def receive() -> dict[str, str]:
        await asyncio.Event().wait()
        raise AssertionError("nobody goes")

    async def bring() -> None:
        for line in lines:
            live.feed.append([line])
            await asyncio.sleep(every_s)
        live.ended = {"run": None}
        controller.bells.ring()

    async def both() -> None:
        await asyncio.gather(
            EventStream(controller, live, 0, asyncio.Event())({"type": "http"}, receive, send),
            bring(),
        )

    def run() -> None:
        with asyncio.Runner(loop_factory=VirtualLoop) as runner:
            runner.run(both())

    # On a thread of its own: a browser of other tests may have a loop on this one.
    with ThreadPoolExecutor(1) as pool:
        pool.submit(run).result(60)
    live.feed.close()
    return sent


@pytest.mark.timeout(300)
def test_live_run_rejects_steps_that_wait(tmp_path: Path) -> None:
    waits: dict[str, Any] = {
        "wait": {"event": "nack_sent"},
        "await": ["a proposal"],
        "learned": {"value": "apple"},
        "measure": {},
        "exits": {"node": "n1"},
        "refuses": {"start": "n1"},
    }
    assert set(waits) == set(WAITS)
    assert set(waits) <= set(VERBS)
    with lab_web(tmp_path, "--world", "local", "--nodes", "3") as (site, _), live_run(site):
        before = site.live()
        for verb, fields in waits.items():
            status, answer = site.post("live/commands", {verb: fields})
            assert status == 400, verb
            assert (
                f"cannot wait, so {verb} is not available: watch the events." in answer["sentence"]
            )
            assert verb not in site.live()["commands"]
        assert {**site.live(), "line_count": before["line_count"]} == before
