"""Builds and serves the static site, for tests with and without a browser."""

import functools
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from orchestrator.course import static_site
from tests.support.core.sandbox_recipes import need_pyodide
from tests.support.thorough import THOROUGH
from tests.support.web.sample_logs.latency import write_chart
from tests.support.web.server import recorded, write_run


@contextmanager
def served(folder: Path) -> Iterator[str]:
    """Serve a folder with ``http.server``, but without types for .mjs and .wasm. Yield its URL."""

    class Quiet(SimpleHTTPRequestHandler):
        extensions_map = dict.fromkeys((".mjs", ".wasm"), "application/octet-stream")

        def log_message(self, *_args: object) -> None:
            pass

    handler = functools.partial(Quiet, directory=str(folder))
    with ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        thread = threading.Thread(target=server.serve_forever, daemon=True)
        thread.start()
        yield f"http://127.0.0.1:{server.server_address[1]}/"
        server.shutdown()
        thread.join(timeout=20)


def folder_of(site: Path, kind: str) -> Path:
    """Return a site's folder ``app``, ``runs`` or ``pyodide``, whatever its content is."""
    (folder,) = site.glob(f"{kind}-*")
    return folder


def small_site(out: Path, *names: str, with_manual: bool = False) -> static_site.Site:
    """Build a site with only these stories, because each takes time."""
    entries = [story for story in static_site.stories.list_stories() if story["name"] in names]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(static_site.stories, "list_stories", lambda: entries)
        patch.setattr(static_site.stories, "stories_json", lambda: {"v": 1, "stories": entries})
        return static_site.make_site(out, out.parent / "logs", with_manual=with_manual)


def site_with_run(
    tmp_path_factory: pytest.TempPathFactory, has_story: Callable[[str], bool]
) -> Path:
    """Build a site with one recorded run, in a folder below a folder.

    It has the stories whose names ``has_story`` accepts, or all of them in the full lists.
    """
    need_pyodide()
    logs = tmp_path_factory.mktemp("logs")
    write_run(
        logs, "20260101-a-run", recorded("local-crash-after-promise"), title="A node is killed"
    )
    write_chart(logs / "20260101-a-run", 5, 1)
    write_run(logs, "20260102-another", recorded("local-crash-after-promise"))
    out = tmp_path_factory.mktemp("published") / "some" / "where"
    entries = [s for s in static_site.stories.list_stories() if THOROUGH or has_story(s["name"])]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(static_site.stories, "list_stories", lambda: entries)
        patch.setattr(static_site.stories, "stories_json", lambda: {"v": 1, "stories": entries})
        static_site.make_site(out, logs, ["20260101-a-run"])
    return out


@pytest.fixture(scope="module")
def made(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A site with one recorded run and the stories."""
    # A third of all lines is in one of them, which is written as others are.
    return site_with_run(tmp_path_factory, lambda name: name != "degrade")
