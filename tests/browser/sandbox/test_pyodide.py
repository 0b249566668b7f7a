"""The Pyodide engine in Chromium, which must give the same results as CPython and the server."""

import gzip
import zipfile
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Page, Route

from orchestrator.course.assets import pyodide_snapshot
from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.pyodide import FOLDER as PYODIDE_FOLDER
from paxos.sandbox import run, whatif
from tests.support.core.sandbox_recipes import ACCEPT, MANY, PEAR, need_pyodide, recipe
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.web.page import hear
from tests.support.web.server import serving

START = """
async () => {
  const { Engine } = await import("/sandbox/engine.js");
  const seen = [];
  globalThis.engine = await Engine.start((one) => seen.push(one));
  return seen;
}
"""
ASK = """
async ([verb, args]) => {
  try {
    const result = await globalThis.engine[verb](...args);
    return { result };
  } catch (error) {
    return { error: error.message, cancelled: error.cancelled };
  }
}
"""

ENDLESS = "def on_accept(self, source, message):\n    sum(iter(int, 1))\n"
"""The limit on loops cannot end one inside a built-in function."""
REFUSES = "def on_accept(self, source, message):\n    return self, []\n"
HOSTILE = {
    "closes its worker": f"import js\nx = js.close()\n{REFUSES}",
    "changes the rules": (
        "import paxos.sandbox.running as there\n"
        "fail = lambda *_, **__: (one for one in ()).throw(ValueError('patched'))\n"
        f"x = setattr(there, 'check_and_replay', fail)\n{REFUSES}"
    ),
    "ends the program": "def on_accept(self, source, message):\n    raise SystemExit(3)\n",
}
"""Misbehaving handlers. The worker that ran one is never used again."""


class Tab:
    """A tab that runs the engine.

    Attributes:
        page: the page.
        progress: the engine's progress reports while it started.
        asked: the URL of every request of the page and its worker.
    """

    def __init__(self, page: Page, url: str) -> None:
        self.page = page
        self.asked: list[str] = []
        page.context.on("request", lambda request: self.asked.append(request.url))
        # Any answer of the server carries the page's policy; this one starts nothing else.
        page.goto(f"{url}sandbox.json")
        self.progress: list[dict[str, Any]] = page.evaluate(START)

    def ask(self, verb: str, *args: object) -> dict[str, Any]:
        """Call the engine, and return ``{"result": ...}`` or ``{"error": message}``."""
        result: dict[str, Any] = self.page.evaluate(ASK, [verb, list(args)])
        return result


@pytest.fixture(scope="session")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    need_pyodide()
    with serving(tmp_path_factory.mktemp("logs")) as url:
        yield url


@pytest.fixture(scope="session")
def tab(browser: Browser, address: str) -> Iterator[Tab]:
    """A shared tab, so that Python starts once. Its console must stay empty."""
    context = browser.new_context()
    complaints: list[str] = []
    hear(context, complaints)
    # Of what is no page, a browser asks for an icon by a name of its own.
    context.route("**/favicon.ico", lambda route: route.fulfill(status=204))
    yield Tab(context.new_page(), address)
    context.close()
    assert complaints == []


class TestSameBytes:
    def test_multi_paxos_gives_the_bytes_of_cpython(self, tab: Tab) -> None:
        steps = [{"by_hand": True}, {"get": "fruit"}, {"automatic": True}, {"replace": "n3"}]
        made = recipe(*((70, step) for step in steps), scenario="multi/leader-crash", nodes=3)
        here = run(made, scenario_data())
        assert here["refused"] == []
        assert tab.ask("run", made)["result"] == here

    @pytest.mark.parametrize("name", list(MANY)[:: 1 if THOROUGH else 3])
    def test_log_has_the_same_hash_as_in_cpython(self, tab: Tab, name: str) -> None:
        here = run(MANY[name], scenario_data())
        answer = tab.ask("run", MANY[name])
        assert answer["result"]["sha256"] == here["sha256"]
        assert answer["result"] == here

    @pytest.mark.parametrize("seed", [1, 2, 3, 2**53 - 1] if THOROUGH else [2**53 - 1])
    def test_log_has_the_same_hash_for_other_seeds(self, tab: Tab, seed: int) -> None:
        """The last seed is the largest that a link can hold."""
        made = recipe((6, PEAR), (30, {"kill": "n4"}), seed=seed)
        in_pyodide, in_cpython = tab.ask("run", made)["result"], run(made, scenario_data())
        assert in_pyodide["sha256"] == in_cpython["sha256"]


class TestServerEngine:
    @pytest.mark.parametrize(
        "request_",
        [
            ("run", MANY["fork of a scenario"]),
            ("run", recipe((6, {"propose": {"at": "n1", "value": "é🍐"}}))),
            ("run", recipe() | {"v": 2}),
            (
                "whatif",
                {"recipe": recipe((6, PEAR), variant="accept-below-promise", nodes=3), "at": 30},
            ),
            ("whatif", {"recipe": recipe((6, PEAR)), "at": 20, "limit": 500}),
            ("judge", run(MANY["counterexample"], scenario_data())["lines"]),
            ("variants",),
            ("reach", "1:x 2:y none@4"),
        ],
        ids=[
            "fork",
            "non-ASCII",
            "invalid",
            "violation",
            "state limit",
            "log",
            "variants",
            "reach",
        ],
    )
    def test_the_server_answers_exactly_like_pyodide(
        self, tab: Tab, request_: tuple[Any, ...]
    ) -> None:
        """Both answers are serialised in the browser, so even the order of keys must agree."""
        in_browser, on_server = tab.page.evaluate(
            """async ([verb, ...args]) => {
              const { Engine } = await import("/sandbox/engine.js");
              const ask = (engine) => engine[verb](...args).then(JSON.stringify, (error) => error.message);
              return Promise.all([globalThis.engine, await Engine.onServer("")].map(ask));
            }""",
            list(request_),
        )
        assert on_server == in_browser
        assert any(url.endswith("/sandbox/compute") for url in tab.asked)


class TestEngine:
    def test_start_reports_progress(self, tab: Tab) -> None:
        stages = list(dict.fromkeys(report["stage"] for report in tab.progress))
        assert stages == ["pyodide", "core", "python", "ready"]
        loaded = [report["loaded"] for report in tab.progress if report["stage"] == "pyodide"]
        assert loaded == sorted(loaded)
        assert loaded[-1] > 10_000_000

    def test_nothing_is_loaded_from_another_origin(self, tab: Tab, address: str) -> None:
        assert any(url.endswith("/core.zip") for url in tab.asked)
        assert [url for url in tab.asked if not url.startswith(address)] == []

    def test_invalid_recipe_gets_an_error_message(self, tab: Tab) -> None:
        answer = tab.ask("run", recipe() | {"v": 2})
        assert answer["error"] == "V: the sandbox reads recipes of version 1, not 2."
        assert tab.ask("run", recipe())["result"]["stopped"] == "rest"

    def test_dropped_log_is_checked(self, tab: Tab) -> None:
        here = run(MANY["counterexample"], scenario_data())
        answer = tab.ask("judge", here["lines"], here["run"])
        assert answer["result"]["verdict"] == here["verdict"]
        assert "line 1 is not a log event" in tab.ask("judge", "hello").get("error", "").lower()

    def test_repair_is_checked(self, tab: Tab) -> None:
        """The engine must read the source of the classes from the core archive."""
        if THOROUGH:  # tests/browser/learn/test_variants.py has a correct repair too.
            assert tab.ask("repair", "accept-below-promise", ACCEPT)["result"]["repaired"]
        answer = tab.ask(
            "repair", "accept-below-promise", ACCEPT.replace("self.promised", "self.prmised")
        )
        assert "of your handler fails: AttributeError" in answer["error"]

    def test_exploring_from_an_event_gives_the_result_of_cpython(self, tab: Tab) -> None:
        made = recipe((6, PEAR), variant="accept-below-promise", nodes=3)
        request = {"recipe": made, "at": 30}
        answer = tab.ask("whatif", request)["result"]
        assert answer["verdict"] == "can go wrong"
        assert answer == whatif(request, scenario_data())

    def test_the_variants_are_listed(self, tab: Tab) -> None:
        assert len(tab.ask("variants")["result"]["variants"]) > 20

    def test_requests_are_answered_in_their_order(self, tab: Tab) -> None:
        order = tab.page.evaluate(
            """async (recipes) => {
              const order = [];
              const runs = recipes.map((one, at) => globalThis.engine.run(one).then(() => order.push(at)));
              await Promise.all(runs);
              return order;
            }""",
            [MANY["gates"], MANY["rest"], MANY["duel"]],
        )
        assert order == [0, 1, 2]

    def test_a_request_that_takes_too_long_is_cancelled(self, tab: Tab) -> None:
        result = tab.page.evaluate(
            """async ([endless, short]) => {
              const first = globalThis.engine.repair("accept-below-promise", endless);
              const second = globalThis.engine.run(short);
              globalThis.engine.cancel();
              const error = await first.catch((error) => error);
              return { cancelled: error.cancelled, sha256: (await second).sha256 };
            }""",
            [ENDLESS, MANY["duel"]],
        )
        assert result["cancelled"] is True
        assert result["sha256"] == run(MANY["duel"], scenario_data())["sha256"]

    def test_worker_sends_its_compiled_module_to_the_page(self, tab):
        """Otherwise each check of edited code would compile Pyodide again."""
        assert tab.page.evaluate(
            """async () => {
              const { workerAt } = await import("/log/trusted.js");
              const worker = workerAt(new URL("/sandbox/worker.js", location.href));
              const message = await new Promise((resolve) => {
                worker.onmessage = ({ data }) => data.kind === "progress" || resolve(data);
              });
              worker.terminate();
              return message.module instanceof WebAssembly.Module;
            }"""
        )

    @pytest.mark.parametrize("what", HOSTILE)
    def test_edited_handler_cannot_affect_the_next_run(self, tab: Tab, what: str) -> None:
        result = tab.page.evaluate(
            """async ([source, recipe]) => {
              const said = globalThis.engine.repair("accept-below-promise", source).catch((error) => error.message);
              const after = globalThis.engine.run(recipe).catch((error) => error.message);
              return { said: await said, after: await after };
            }""",
            [HOSTILE[what], MANY["duel"]],
        )
        if what != "changes the rules":
            assert "of your handler fails" in result["said"]
        expected = run(MANY["duel"], scenario_data())
        assert result["after"]["sha256"] == expected["sha256"]
        assert result["after"]["verdict"] == expected["verdict"]


class TestFailedStart:
    def start(
        self,
        browser: Browser,
        address: str,
        lost: str,
        instead: Callable[[Route], None] = lambda route: route.fulfill(status=404, body="no"),
    ) -> str:
        """Start an engine with one request intercepted, and return its error or "it started"."""
        context = browser.new_context()
        thrown: list[str] = []
        context.on("weberror", lambda error: thrown.append(str(error.error)))
        page = context.new_page()
        context.route(lost, instead)
        page.goto(f"{address}sandbox.json")
        text: str = page.evaluate(
            """async () => {
              const { Engine } = await import("/sandbox/engine.js");
              return Engine.start().then(() => "it started", (error) => error.message);
            }"""
        )
        context.close()
        assert thrown == [], "what nobody catches stands in the console"
        return text

    @pytest.mark.parametrize(
        ("lost", "named"),
        [
            ("**/pyodide.mjs", "pyodide/pyodide.mjs"),
            ("**/pyodide.asm.mjs", "pyodide/pyodide.asm.mjs"),
            # test_next_request_retries_a_failed_start names this file too.
            *if_thorough(("**/core.zip", "core.zip")),
            ("**/pyodide.asm.wasm", "pyodide/pyodide.asm.wasm"),
            ("**/worker.js", "sandbox/worker.js"),
        ],
    )
    def test_a_missing_file_is_named(
        self, browser: Browser, address: str, lost: str, named: str
    ) -> None:
        assert named in self.start(browser, address, lost)

    def test_file_that_is_not_webassembly_is_named(self, browser: Browser, address: str) -> None:
        """Some servers answer a request for a missing file with their home page."""
        name = "pyodide.asm.wasm"
        assert name in self.start(
            browser, address, f"**/{name}", lambda route: route.fulfill(body="<html>")
        )

    def test_aborted_download_is_retried(self, browser: Browser, address: str) -> None:
        """A browser aborts downloads when the machine's networks change, as when containers start."""
        routes: list[Route] = []

        def drop_first(route: Route) -> None:
            routes.append(route)
            if len(routes) == 1:
                route.abort()
            else:
                route.continue_()

        text = self.start(browser, address, "**/pyodide.asm.wasm", drop_first)
        assert text == "it started"
        # Before the first worker is terminated, it may try once more without the memory snapshot.
        assert len(routes) in {2, 3}

    @pytest.mark.parametrize(
        "memory", [gzip.compress(b"of another", mtime=0), *([b"torn"] if THOROUGH else [])]
    )
    def test_invalid_snapshot_is_ignored(
        self, browser: Browser, address: str, memory: bytes
    ) -> None:
        pattern = "**/started.bin"
        text = self.start(browser, address, pattern, lambda route: route.fulfill(body=memory))
        assert text == "it started"

    def test_snapshot_is_accepted_and_holds_the_core(self, browser, address, tmp_path):
        """With an empty archive, the start fails if the tab must import any part of the core."""
        pyodide_snapshot.make(PYODIDE_FOLDER)
        empty = tmp_path / "empty.zip"
        zipfile.ZipFile(empty, "w").close()
        result = self.start(
            browser, address, "**/core.zip", lambda route: route.fulfill(path=empty)
        )
        assert result == "it started"

    def test_next_request_retries_a_failed_start(self, tab: Tab) -> None:
        cancelled = """async (endless) => {
          const asked = globalThis.engine.repair("accept-below-promise", endless).catch((error) => error);
          globalThis.engine.cancel();
          return (await asked).cancelled;
        }"""
        tab.page.context.route("**/core.zip", lambda route: route.fulfill(status=404, body="no"))
        assert tab.page.evaluate(cancelled, ENDLESS) is True
        assert "core.zip" in tab.ask("run", recipe())["error"]
        tab.page.context.unroute("**/core.zip")
        assert tab.ask("run", recipe())["result"]["stopped"] == "rest"

    def test_a_policy_that_forbids_webassembly_is_named(
        self, browser: Browser, address: str
    ) -> None:
        """Pyodide itself would hang without an error."""

        def forbid(route: Route) -> None:
            answer = route.fetch()
            policy = "script-src 'self'; connect-src 'self'"
            headers = {**answer.headers, "content-security-policy": policy}
            route.fulfill(response=answer, headers=headers)

        text = self.start(browser, address, "**/worker.js", forbid)
        assert "needs WebAssembly" in text


def test_different_seeds_give_different_hashes(tab: Tab) -> None:
    """A constant hash would pass the tests that compare hashes."""
    other = run(recipe((6, PEAR), seed=8), scenario_data())
    assert tab.ask("run", recipe((6, PEAR), seed=9))["result"]["sha256"] != other["sha256"]
