"""Benchmark of the web UI in Chromium: opening, panning, zooming, live feeds and memory.

Run it manually: ``python -m tests.benchmarks.web_ui`` prints the results as tables.
``--live SECONDS`` sets the duration of each live feed (0 skips them), ``--sizes`` the run sizes,
and ``--rounds`` the repetitions, whose median is printed.
Simulated logs are cached in the temporary directory.

Frame intervals depend on the machine's load. The main thread's time per frame depends on it less.
"""

import argparse
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any, Final

from playwright.sync_api import Browser, CDPSession, Page, sync_playwright

from tests.support.core.big_log import write_log
from tests.support.machine import browser_path
from tests.support.web.page import choose
from tests.support.web.server import serving

FLAGS: Final = [
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
SIZES: Final = (100, 10_000, 100_000, 1_000_000)
RATES: Final = (5_000, 20_000)
_FRAMES: Final = 120
_LIMIT_MS: Final = 60_000
_MB: Final = 1_000_000

# Return the frame intervals while a wheel event is dispatched in every frame.
_WATCH: Final = """
  async ([count, deltaX, deltaY]) => {
    const canvas = document.getElementById("spacetime");
    const box = canvas.getBoundingClientRect();
    const frames = [];
    let last = await new Promise(requestAnimationFrame);
    for (let at = 0; at < count; at += 1) {
      if (deltaX || deltaY) {
        const turn = deltaY === 0 ? 1 : at < count / 2 ? 1 : -1;
        canvas.dispatchEvent(new WheelEvent("wheel", {
          deltaX, deltaY: deltaY * turn, clientX: box.left + box.width / 2, clientY: box.top + 90,
          bubbles: true, cancelable: true, ctrlKey: deltaY !== 0,
        }));
      }
      const now = await new Promise(requestAnimationFrame);
      frames.push(now - last);
      last = now;
    }
    return frames;
  }
"""


@dataclass(frozen=True, slots=True)
class Moves:
    """The frames of one interaction.

    Attributes:
        apart_ms: the intervals between frames.
        busy_ms: the main thread's total time for all frames.
    """

    apart_ms: list[float]
    busy_ms: float

    def at(self, percent: int) -> float:
        """Return a percentile of the frame intervals, in ms."""
        return percentile(self.apart_ms, percent)

    @property
    def busy_each_ms(self) -> float:
        """The main thread's time per frame."""
        return self.busy_ms / len(self.apart_ms)

    def __str__(self) -> str:
        """Format p50, p95 and the main thread's time per frame."""
        return f"{self.at(50):.1f} / {self.at(95):.1f} ms, {self.busy_each_ms:.1f}"


def main() -> None:
    asked = argparse.ArgumentParser(description=__doc__)
    asked.add_argument("--sizes", type=int, nargs="*", default=list(SIZES))
    asked.add_argument("--rounds", type=int, default=3)
    asked.add_argument("--live", type=float, default=30.0, metavar="SECONDS")
    asked.add_argument("--rates", type=int, nargs="*", default=list(RATES))
    options = asked.parse_args()
    home = Path(tempfile.gettempdir()) / "paxos-page-bench"
    for size in options.sizes:
        write_log(home / str(size) / "events.jsonl", size)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=browser_path(), args=FLAGS)
        if options.sizes:
            with serving(home) as url:
                # Stories are generated on the first request, which must not be measured.
                first = browser.new_page()
                first.request.get(f"{url}stories.json", timeout=_LIMIT_MS)
                first.close()
                say("\n| Run | First | Again | From file | Pan | Pan, far out | Zoom | Memory |")
                say("|---|---|---|---|---|---|---|---|")
                for size in options.sizes:
                    say(recorded(browser, url, home, size, options.rounds))
        if options.live and options.rates:
            say(
                "\n| Feed | Seconds | Events | Frame p50/p95/p99 | Computing | Memory, begin and end |"
            )
            say("|---|---|---|---|---|---|")
            for rate in options.rates:
                say(live(browser, rate, options.live))
        browser.close()


def recorded(browser: Browser, url: str, home: Path, size: int, rounds: int) -> str:
    """Open twice, pan, zoom and load from a file a run of ``size`` events. Return a table row."""
    served_ms: list[float] = []
    again_ms: list[float] = []
    dropped_ms: list[float] = []
    moves: list[tuple[Moves, Moves, Moves]] = []
    memory: list[float] = []
    for _ in range(rounds):
        page = opened(browser)
        page.goto(f"{url}#run={size}")
        served_ms.append(drawn(page, size))
        page.reload()
        again_ms.append(drawn(page, size))
        moves.append((pans(page), far_pans(page), frames(page, 0, -60)))
        memory.append(memory_of(browser, page))
        page.context.close()
        dropped_ms.append(dropped(browser, url, home, size))
    near, far, zooms = (middle([triple[place] for triple in moves]) for place in range(3))
    return (
        f"| {size:,} events | {median(served_ms) / 1000:.2f} s | {median(again_ms) / 1000:.2f} s "
        f"| {median(dropped_ms) / 1000:.2f} s "
        f"| {near} | {far} | {zooms} | {median(memory):.0f} MB |"
    )


def dropped(browser: Browser, url: str, home: Path, size: int) -> float:
    """Return the ms from choosing a log file until it is drawn."""
    page = opened(browser)
    page.goto(url)
    # Wait for the first story, because it would close anything opened before it.
    page.locator(".happening h2").wait_for()
    choose(page, "Runs")
    page.locator("input[type=file]").first.wait_for(state="attached", timeout=_LIMIT_MS)
    began: float = page.evaluate("performance.now()")
    page.locator("input[type=file]").first.set_input_files(home / str(size) / "events.jsonl")
    until = drawn(page, size)
    page.context.close()
    return until - began


def pans(page: Page) -> Moves:
    """Pan back and forth in the middle of the run, at the initial zoom."""
    strip = page.locator("#overview").bounding_box()
    assert strip is not None, "a run that is shown has its strip"
    page.mouse.click(strip["x"] + strip["width"] / 2, strip["y"] + strip["height"] / 2)
    return both(frames(page, 25, 0), frames(page, -25, 0))


def far_pans(page: Page) -> Moves:
    """Pan back and forth with about half of the run visible."""
    page.keyboard.press("0")
    page.keyboard.press("+")
    page.keyboard.press("+")
    return both(frames(page, 5, 0), frames(page, -5, 0))


def live(browser: Browser, rate: int, seconds: float) -> str:
    """Watch a live feed of ``rate`` events per second. Return a table row."""
    with feed(rate, seconds + 20) as address:
        page = opened(browser)
        page.goto(address)
        choose(page, "Live cluster")
        page.wait_for_function(
            "() => Number(/of ([\\d,]+)/.exec(document.querySelector('.happening h2')?.textContent)?.[1]"
            ".replaceAll(',', '')) > 2000"
        )
        before = memory_of(browser, page)
        began = time.monotonic()
        samples: list[Moves] = []
        while time.monotonic() - began < seconds:
            samples.append(frames(page, 0, 0))
        after = memory_of(browser, page)
        count = page.locator(".happening h2").inner_text()
        page.context.close()
    events = count.split(" of ")[1].split()[0]
    seen = both(*samples)
    return (
        f"| {rate:,} events/s | {seconds:.0f} | {events} "
        f"| {seen.at(50):.1f} / {seen.at(95):.1f} / {seen.at(99):.1f} ms | {seen.busy_each_ms:.1f} ms "
        f"| {before:.0f} MB, {after:.0f} MB |"
    )


@contextlib.contextmanager
def feed(rate: int, seconds: float) -> Iterator[str]:
    """Start a server process with a live feed at this rate, and yield its address."""
    command = [sys.executable, "-m", "tests.benchmarks.feed_load", "--rate", str(rate)]
    command += ["--seconds", str(int(seconds))]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    try:
        assert process.stdout is not None
        for line in process.stdout:
            words = line.split()
            urls = [word for word in words if word.startswith("http://")]
            if urls:
                break
        else:
            raise SystemExit("the feed did not begin")
        yield urls[0].rstrip(".,")
    finally:
        process.terminate()
        process.wait(timeout=30)


def opened(browser: Browser) -> Page:
    """Open a browser page with the details panel open, and print its errors."""
    page = browser.new_context(viewport={"width": 1360, "height": 900}).new_page()
    page.add_init_script("localStorage.setItem('details', 'open')")
    page.set_default_timeout(_LIMIT_MS)
    page.on("pageerror", lambda error: say(f"error in the page: {error}"))
    return page


def drawn(page: Page, size: int) -> float:
    """Return the page's time, in ms, at which the ring and space-time view were first drawn."""
    page.wait_for_function(
        "count => document.querySelector('.happening h2')?.textContent.includes(count)"
        " && performance.getEntriesByName('run drawn').length > 0",
        arg=f"of {size:,}",
        polling=10,
    )
    moment: float = page.evaluate("performance.getEntriesByName('run drawn').at(-1).startTime")
    return moment


def frames(page: Page, delta_x: int, delta_y: int) -> Moves:
    """Measure frames while a wheel event is dispatched in each."""
    session = page.context.new_cdp_session(page)
    session.send("Performance.enable")
    before = busy_ms(session)
    apart_ms: list[float] = page.evaluate(_WATCH, [_FRAMES, delta_x, delta_y])
    spent = busy_ms(session) - before
    session.detach()
    return Moves(apart_ms, spent)


def busy_ms(session: CDPSession) -> float:
    """Return the time that a page's main thread has used so far."""
    metrics: dict[str, Any] = session.send("Performance.getMetrics")
    seconds = next(m["value"] for m in metrics["metrics"] if m["name"] == "TaskDuration")
    return float(seconds) * 1000


def both(*moves: Moves) -> Moves:
    """Combine several measurements."""
    return Moves(
        [gap_ms for part in moves for gap_ms in part.apart_ms], sum(part.busy_ms for part in moves)
    )


def middle(moves: list[Moves]) -> Moves:
    """Return the round with the median p95."""
    return sorted(moves, key=lambda sample: sample.at(95))[len(moves) // 2]


def memory_of(browser: Browser, page: Page) -> float:
    """Return the memory of the page's process in megabytes, including its typed arrays."""
    page.evaluate("() => window.gc?.()")
    session = browser.new_browser_cdp_session()
    info: Any = session.send("SystemInfo.getProcessInfo")
    session.detach()
    sizes = [
        resident(process["id"]) for process in info["processInfo"] if process["type"] == "renderer"
    ]
    return max(sizes, default=0) / _MB


def resident(process: int) -> int:
    """Return the resident memory of a process in bytes, or 0 if it has exited."""
    with contextlib.suppress(OSError, ValueError, IndexError):
        pages = int(Path(f"/proc/{process}/statm").read_text("ascii").split()[1])
        return pages * os.sysconf("SC_PAGE_SIZE")
    return 0


def say(text: str) -> None:
    """Print a line at once."""
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def percentile(values: list[float], part: int) -> float:
    """Return a percentile of the values."""
    ordered = sorted(values)
    return ordered[min(len(ordered) * part // 100, len(ordered) - 1)] if ordered else 0.0


if __name__ == "__main__":
    if shutil.which("chromium") is None and browser_path() is None:
        raise SystemExit("no Chromium is installed")
    main()
