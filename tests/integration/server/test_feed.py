"""The live run's feed and event stream deliver every log event exactly once."""

import asyncio
import contextlib
import os
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from orchestrator.live.bells import Bell
from orchestrator.live.controller import LiveController
from orchestrator.results.feed import BATCH_BYTES, Feed, follow_file
from orchestrator.results.streaming import live_verdict
from orchestrator.utils.errors import LabError
from orchestrator.web.live import sse
from orchestrator.web.live.sse import EventStream, message
from tests.benchmarks.feed_load import (
    Simulated,
    SimulatedRunSource,
    serving_controller,
    serving_feed,
)
from tests.support.thorough import THOROUGH
from tests.support.web.server import Listener

LINES = [b'{"line":%d}\n' % number for number in range(1, 1001)]
COUNT = 60_000 if THOROUGH else 20_000
"""The size of a long run: many batches, and more than the socket buffers hold."""
FULL_BYTES = (20 if THOROUGH else 12) * BATCH_BYTES


@pytest.fixture
def feed(tmp_path: Path) -> Iterator[Feed]:
    new_feed = Feed(tmp_path / "feed.jsonl")
    yield new_feed
    new_feed.close()


def read(feed: Feed, after: int, limit_bytes: int = BATCH_BYTES) -> tuple[bytes, int]:
    """Return the batch that a client gets when it resumes, and its cursor afterwards."""
    reader = feed.follow(after)
    return reader.read(limit_bytes), max(reader.cursor, after)


class TestFeed:
    def test_read_resumes_at_the_cursor(self, feed: Feed) -> None:
        feed.append(LINES[:3])
        feed.append(LINES[3:5])
        assert read(feed, 0) == (b"".join(LINES[:5]), 5)
        assert read(feed, 2) == (b"".join(LINES[2:5]), 5)
        assert read(feed, 4) == (LINES[4], 5)
        assert read(feed, 5) == (b"", 5)
        assert read(feed, 99) == (b"", 99)

    @pytest.mark.parametrize("limit", [1, 13, 14, 100, 1_000])
    def test_batch_has_complete_lines_and_a_size_limit(self, feed: Feed, limit: int) -> None:
        feed.append(LINES)
        received, cursor = b"", 0
        while cursor < len(LINES):
            data, after = read(feed, cursor, limit)
            assert data.endswith(b"\n")
            assert data.count(b"\n") == after - cursor
            assert len(data) <= limit or after == cursor + 1
            received, cursor = received + data, after
        assert received == b"".join(LINES)

    @pytest.mark.parametrize("limit", [1, 14, BATCH_BYTES])
    def test_reader_of_a_file_waits_for_the_end_of_a_line(self, tmp_path: Path, limit: int) -> None:
        path = tmp_path / "feed.jsonl"
        long_line = b"x" * (2 * BATCH_BYTES) + b"\n"
        with path.open("wb", buffering=0) as writer, path.open("rb") as file:
            reader = follow_file(file)
            writer.write(LINES[0] + long_line[:-1])
            assert [reader.read(limit), reader.read(limit), reader.cursor] == [LINES[0], b"", 1]
            writer.write(b"\n" + LINES[1])
            assert [reader.read(limit), reader.read(limit)] == [long_line, LINES[1]]
            assert reader.cursor == 3

    def test_reader_ahead_of_the_feed_skips_lines_that_arrive_later(self, feed: Feed) -> None:
        feed.append(LINES[:2])
        reader = feed.follow(4)
        assert reader.read() == b""
        feed.append(LINES[2:6])
        assert (reader.read(), reader.cursor) == (b"".join(LINES[4:6]), 6)

    def test_feed_file_is_a_valid_log(self, feed: Feed, tmp_path: Path) -> None:
        feed.append(LINES)
        assert (tmp_path / "feed.jsonl").read_bytes() == b"".join(LINES)

    def test_renaming_the_directory_does_not_disturb_readers(self, tmp_path: Path) -> None:
        """The feed's directory becomes the run directory while clients still read it."""
        folder = tmp_path / "run"
        folder.mkdir()
        feed = Feed(folder / "feed.jsonl")
        feed.append(LINES[:2])
        folder.rename(tmp_path / "aside")
        assert read(feed, 0) == (b"".join(LINES[:2]), 2)
        feed.close()
        assert read(feed, 0) == (b"", 0)

    def test_a_line_that_cannot_be_written_is_never_published(
        self, feed: Feed, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """A full disk may leave half a line in the file, and nothing after it is published."""
        feed.append(LINES[:2])
        write = os.write

        def full(file: int, data: bytes) -> int:
            write(file, bytes(data)[:5])
            raise OSError(28, "No space left on device")

        monkeypatch.setattr(os, "write", full)
        feed.append(LINES[2:3])
        monkeypatch.undo()
        feed.append(LINES[3:4])
        assert (feed.count, read(feed, 0)) == (2, (b"".join(LINES[:2]), 2))
        assert "No space left" in feed.failure


class TestNotification:
    @pytest.mark.parametrize("moments", range(5))
    def test_reader_that_is_cancelled_during_a_notification_stops(self, moments: int) -> None:
        """A reader that kept running would block the server's shutdown."""

        async def cancel() -> None:
            bell = Bell()
            reader = asyncio.create_task(bell.wait(60))
            for _ in range(3):
                await asyncio.sleep(0)
            bell.ring()
            for _ in range(moments):
                await asyncio.sleep(0)
            if reader.cancel():
                with pytest.raises(asyncio.CancelledError):
                    await reader

        asyncio.run(cancel())


class TestMessage:
    def test_several_events_are_one_message(self) -> None:
        assert message("lines", b"one\ntwo", 7) == b"event: lines\nid: 7\ndata: one\ndata: two\n\n"

    def test_message_without_log_events_has_no_cursor(self) -> None:
        """A browser keeps the last ID that it received."""
        assert message("verdict", b"{}") == b"event: verdict\ndata: {}\n\n"


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("feed")


class TestStream:
    def test_reconnecting_client_gets_each_event_once(self, folder: Path) -> None:
        with serving_feed(folder, 0, COUNT) as (site, run):
            writer = threading.Thread(target=_bring_all, args=(run, COUNT))
            writer.start()
            got: list[str] = []
            cursor, connections = 0, 0
            while cursor < COUNT:
                connections += 1
                with Listener(site, cursor, resumed=connections > 1) as listener:
                    for update in listener:
                        if update.event != "lines":
                            continue
                        rows = update.data.split("\n")
                        assert update.cursor == cursor + len(rows)
                        got.extend(rows)
                        cursor = update.cursor
                        if cursor >= min(COUNT, connections * COUNT // 12):
                            break
            writer.join()
        written = (folder / f"simulated-{COUNT}.jsonl").read_text("utf-8").splitlines()
        assert connections > 5
        assert got == written

    def test_early_and_late_clients_get_the_same_events(self, folder: Path) -> None:
        with serving_feed(folder, 0, 100) as (site, run), Listener(site) as first:
            run.bring(40)
            with Listener(site, 10) as late:
                run.bring(60)
                early_lines, late_lines = _read(first, 100), _read(late, 100)
        assert len(early_lines) == 100
        assert late_lines == early_lines[10:]

    @pytest.mark.parametrize("after", ["-1", "x", "101", "1e3", "9" * 40, "٣"])
    def test_invalid_cursor_is_refused(self, folder: Path, after: str) -> None:
        with serving_feed(folder, 0, 100) as (site, run):
            run.bring(100)
            quoted = after.encode().hex()
            path = "live/events?after=" + "".join(
                f"%{quoted[i : i + 2]}" for i in range(0, len(quoted), 2)
            )
            assert site.get(path)[0] == 409

    def test_a_cursor_of_another_run_is_refused(self, folder: Path) -> None:
        """The same number would refer to different events in this run."""
        with serving_feed(folder, 0, 100) as (site, run):
            epoch = run.live.feed.epoch
            with Listener(site) as listener:
                assert listener.message("live").content["epoch"] == epoch
            assert site.get("live/events?after=0&epoch=another")[0] == 409

    def test_client_disconnected_just_before_the_end_misses_nothing(self, folder: Path) -> None:
        with serving_feed(folder, 0, 100) as (site, run):
            run.bring(100)
            with Listener(site) as listener:
                _read(listener, 30)
            assert site.post("live/end", {})[0] == 200
            with Listener(site, 30, resumed=True) as again:
                messages = list(again)
            lines = [row for m in messages if m.event == "lines" for row in m.data.split("\n")]
            assert len(lines) == 70
            assert messages[-1].event == "ended"
            assert messages[-1].content["sentence"] == "The simulated run has ended."

    def test_verdict_and_explanations_are_sent_when_they_change(self, folder: Path) -> None:
        with serving_feed(folder, 0, 100) as (site, run), Listener(site) as listener:
            run.publish({"verdict": "ok"}, run.bring(10))
            assert listener.message("verdict").content["prefix_count"] == 10
            run.bring(10)
            run.publish({"verdict": "ok"}, 10, ["new"])
            events = []
            while (update := listener.next()).event != "why" or not update.content["whys"]:
                events.append(update.event)
            assert "verdict" not in events

    @pytest.mark.parametrize("cursor", [0, 10], ids=["late", "returning"])
    @pytest.mark.parametrize("result", ["ok", "violated"])
    def test_verdict_that_lacks_arrived_events_is_not_sent(self, folder, cursor, result):
        with serving_feed(folder, 0, 100) as (site, run):
            run.publish({"verdict": "ok"}, run.bring(10))
            run.bring(10)
            with Listener(site, cursor) as listener:
                assert _results(listener) == [("safety", "checking")]
                run.publish({"verdict": result}, 20)
                assert _results(listener) == [("verdict", result), ("safety", result)]

    @pytest.mark.parametrize("earlier", ["checking", "unknown", "violated"])
    def test_safe_part_is_not_called_safe_unless_the_earlier_parts_are(self, folder, earlier):
        with serving_feed(folder, 0, 100) as (site, run):
            state = run.state() | {"part": {"number": 2, "previous": "r", "verdict": earlier}}
            run.state = lambda: state
            site.command(kill="n1")
            run.publish({"verdict": "ok"}, run.bring(10))
            with Listener(site) as listener:
                assert _results(listener) == [("safety", earlier)]

    def test_run_whose_log_cannot_be_written_is_unknown(self, folder):
        with serving_feed(folder, 0, 100) as (site, run):
            run.publish({"verdict": "ok"}, run.bring(10))
            run.live.feed.failure = "the disk is full"
            with Listener(site) as listener:
                assert _results(listener) == [("safety", "unknown")]

    def test_ok_expires_if_the_checker_stops(self, folder, monkeypatch):
        monkeypatch.setattr(live_verdict, "FALLEN_BEHIND_S", 0.01)
        monkeypatch.setattr(sse, "_EXPIRY_POLL_S", 0.02)
        monkeypatch.setattr(sse, "HEARTBEAT_S", 3600)
        with serving_feed(folder, 0, 100) as (site, run):
            run.publish({"verdict": "ok"}, run.bring(10))
            with Listener(site) as listener:
                assert _results(listener) == [("verdict", "ok"), ("safety", "ok")]
                run.bring(1)
                assert _results(listener) == [("safety", "checking")]

    def test_run_state_is_sent_first_and_on_every_change(self, folder: Path) -> None:
        """A client then need not poll ``live.json``."""
        with serving_feed(folder, 0, 100) as (site, _), Listener(site) as listener:
            first = listener.next()
            assert first is not None
            assert (first.event, first.content["state"]) == ("live", "running")
            assert first.content["members"] == site.live()["members"]
            site.post("live/end", {})
            assert listener.message("ended").content["run"] is None

    def test_server_stops_while_a_stream_is_open(self, folder: Path) -> None:
        """``serving`` fails if the server does not stop."""
        with contextlib.ExitStack() as left_open:
            with serving_feed(folder, 0, 100) as (site, run):
                run.bring(10)
                listener = left_open.enter_context(Listener(site))
                listener.message("safety")
            assert list(listener) == []

    def test_idle_stream_ends_when_its_client_disconnects(self, tmp_path: Path) -> None:
        """A generator that waited only for events would wait forever."""
        controller = LiveController(SimulatedRunSource(tmp_path, [], 0).begin)

        async def listen() -> list[str]:
            received: list[str] = []
            gone = asyncio.Event()

            async def receive() -> dict[str, str]:
                await gone.wait()
                return {"type": "http.disconnect"}

            async def send(sent: object) -> None:
                assert isinstance(sent, dict)
                received.append(sent["type"])
                if len(received) == 2:
                    gone.set()

            assert controller.live is not None
            stream = EventStream(controller, controller.live, 0, asyncio.Event())
            await asyncio.wait_for(stream({"type": "http"}, receive, send), 60)
            return received

        with serving_controller(tmp_path, controller) as site:
            site.post("live/begin", {})
            # On a thread of its own: a browser of other tests may have a loop on this one.
            with ThreadPoolExecutor(1) as pool:
                received = pool.submit(lambda: asyncio.run(listen())).result()
            assert received[0] == "http.response.start"
            assert len(controller.bells) == 0

    def test_failed_poll_does_not_stop_the_controller(
        self, folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
    ) -> None:
        looked = threading.Event()

        def look(_run: Simulated) -> bool:
            if looked.is_set():
                return False
            looked.set()
            raise RuntimeError("unforeseen")

        monkeypatch.setattr(Simulated, "look", look)
        with serving_feed(folder, 0, 100) as (site, _):
            assert looked.wait(60)
            assert site.post("live/end", {})[0] == 200
        assert "RuntimeError: unforeseen" in capsys.readouterr().err

    def test_an_interrupt_waits_for_the_end_of_a_run(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """Once the controller has detached the run, nothing else would end it."""
        real = Simulated.end

        def end(run: Simulated) -> dict[str, object]:
            os.kill(os.getpid(), signal.SIGINT)
            return real(run)

        monkeypatch.setattr(Simulated, "end", end)
        controller = LiveController(SimulatedRunSource(tmp_path, [], 0).begin)
        for verb in ("begin", "end"):
            controller.ask(verb, {})
        with pytest.raises(KeyboardInterrupt):
            controller.work()
        assert controller.live is not None
        assert controller.live.ended == {
            "run": None,
            "verdict": "unknown",
            "sentence": "The simulated run has ended.",
        }
        controller.close()

    def test_close_reports_a_run_that_cannot_be_ended(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
    ) -> None:
        def end(_run: Simulated) -> dict[str, object]:
            raise RuntimeError("unforeseen")

        monkeypatch.setattr(Simulated, "end", end)
        controller = LiveController(SimulatedRunSource(tmp_path, [], 0).begin)
        controller.ask("begin", {})
        controller.stop()
        controller.work()
        with pytest.raises(LabError, match="aborted by a bug in Paxos Lab"):
            controller.close()
        assert "RuntimeError: unforeseen" in capsys.readouterr().err

    def test_stalled_client_uses_no_memory_and_delays_no_other(self, folder: Path) -> None:
        with serving_feed(folder, 0, COUNT) as (site, run), Listener(site):
            with Listener(site) as reader:
                _bring_all(run, COUNT)
                assert len(_read(reader, COUNT)) == COUNT
            assert (folder / f"simulated-{COUNT}.jsonl").stat().st_size > FULL_BYTES


def _bring_all(run: Simulated, count: int) -> None:
    while run.bring(137) < count:
        pass


def _results(listener: Listener) -> list[tuple[str, str]]:
    """Return the name and the result of each message that has one, up to the next ``safety``."""
    results = []
    for update in listener:
        if update.event in {"verdict", "safety"}:
            results.append((update.event, update.content["verdict"]))
        if update.event == "safety":
            break
    return results


def _read(listener: Listener, until: int) -> list[str]:
    rows: list[str] = []
    for update in listener:
        if update.event == "lines":
            rows.extend(update.data.split("\n"))
            if listener.cursor >= until:
                break
    return rows
