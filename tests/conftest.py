"""Options, markers and fixtures that all tests share."""

import asyncio
import contextlib
import os
import signal
from collections.abc import Generator, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from hypothesis import settings
from playwright.sync_api import Browser, Page, expect

from tests.support import pace, skips, thorough
from tests.support.machine import browser_path, no_browser_reason, no_docker_reason
from tests.support.paths import ROOT
from tests.support.web import quiet_browser
from tests.support.web.page import LIMIT_MS, Visit, keep_pictures, visiting
from tests.support.web.sandbox import engine_started, need_engine
from tests.support.web.server import serving
from tests.support.web.tools import write_three_runs

BROWSER_LIMIT_S = 600

# A deadline in wall time would make a law depend on what else the machine does.
settings.register_profile("local", deadline=None)
# CI must say the same twice about one commit; new examples are found locally.
settings.register_profile("ci", deadline=None, derandomize=True, print_blob=True)
settings.load_profile("ci" if os.environ.get("CI") == "true" else "local")


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add ``--thorough`` and the options of :mod:`tests.support.pace`."""
    parser.addoption(
        "--thorough", action="store_true", help="run the full lists of cases, as CI does"
    )
    pace.add_options(parser)


def pytest_configure(config: pytest.Config) -> None:
    """Apply the options, and let Ctrl-C through however the tests were started."""
    thorough.THOROUGH |= config.getoption("--thorough")
    config.pluginmanager.register(skips)
    # A shell has its background jobs ignore SIGINT, and so would each process that a test starts.
    if signal.getsignal(signal.SIGINT) is signal.SIG_IGN:
        signal.signal(signal.SIGINT, signal.default_int_handler)
    if config.getoption("--pace") and not hasattr(config, "workerinput"):
        config.pluginmanager.register(pace.Pace(config))


@pytest.hookimpl(wrapper=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> Generator[None, int, int]:
    """One worker for each core, and one for the containers, which it mostly waits for."""
    workers = yield
    everything = config.args_source is pytest.Config.ArgsSource.TESTPATHS
    return workers + (everything and no_docker_reason() is None)


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark the tests in ``tests/browser/`` and ``tests/docker/`` with the folder's name."""
    kind = item.path.relative_to(ROOT / "tests").parts[0]
    if kind in {"browser", "docker"}:
        item.add_marker(kind)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Share the tests out between workers."""
    pace.share_out(items)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Make a test's fixtures, if this machine can run it."""
    _need_machine(item)
    with _loop_aside(item):
        return (yield)


def _need_machine(item: pytest.Item) -> None:
    """Skip a test that this machine cannot run, and fail it under CI=true.

    A check that silently did not run is the most expensive kind, so CI never
    skips for want of an engine or a browser.
    """
    for marker, no_reason in (("docker", no_docker_reason), ("browser", no_browser_reason)):
        if item.get_closest_marker(marker) is None:
            continue
        reason = no_reason()
        if reason is None:
            continue
        if os.environ.get("CI") == "true":
            pytest.fail(f"CI=true, and {reason}", pytrace=False)
        pytest.skip(reason)


@contextlib.contextmanager
def _loop_aside(item: pytest.Item) -> Iterator[None]:
    """Let a test have a loop of its own where a browser's waits in this thread for the next one."""
    waiting = asyncio._get_running_loop()
    if waiting is None or item.get_closest_marker("browser"):
        yield
        return
    # Nothing else tells asyncio that a loop is suspended.
    asyncio._set_running_loop(None)
    try:
        yield
    finally:
        asyncio._set_running_loop(waiting)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Run a test as if no browser were open."""
    with _loop_aside(item):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Keep how a page looked when its test failed, while it is still open."""
    report = yield
    if report.when == "call" and report.failed:
        keep_pictures(item.nodeid)
    return report


def pytest_collection_finish(session: pytest.Session) -> None:
    """Give every test in a browser the same generous limits, whatever module was imported last."""
    expect.set_options(timeout=LIMIT_MS)
    for item in session.items:
        if item.get_closest_marker("browser") and item.get_closest_marker("timeout") is None:
            item.add_marker(pytest.mark.timeout(BROWSER_LIMIT_S))


@pytest.fixture(scope="session")
def root() -> Path:
    """The project's folder."""
    return ROOT


@pytest.fixture(scope="session")
def browser_type_launch_args(browser_type_launch_args: dict[str, Any]) -> dict[str, Any]:
    """Start the machine's own Chromium, with nothing that asks the network.

    The flags keep it from look-ups of its own at every start; without a
    sandbox it also runs as root, where it only ever sees this project's page.
    """
    flags = [
        "--no-sandbox",
        "--disable-gpu",
        "--disable-quic",
        "--no-first-run",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
    ]
    return {
        **browser_type_launch_args,
        "executable_path": quiet_browser.__file__,
        "env": {**os.environ, quiet_browser.BROWSER_VARIABLE: str(browser_path())},
        "args": [*browser_type_launch_args.get("args", []), *flags],
    }


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The page, with no runs but the stories that it always has, unless a module has one of its own."""
    with serving(tmp_path_factory.mktemp("logs")) as url:
        yield url


@pytest.fixture(scope="session")
def three_runs(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The page with three recorded runs, made once: an ``address`` for each module that shows them."""
    logs = tmp_path_factory.mktemp("logs")
    write_three_runs(logs)
    with serving(logs) as url:
        yield url


@pytest.fixture(scope="session")
def sandbox_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The page with the sandbox's engine beside it, for whoever opens a tab of their own."""
    need_engine()
    with serving(tmp_path_factory.mktemp("logs")) as url:
        yield url


@pytest.fixture(scope="module")
def sandbox(browser: Browser, sandbox_address: str) -> Iterator[Page]:
    """One page whose engine has started, which takes seconds: each test opens a recipe in it.

    Another module gets another page: what is chosen or open in a room stays when one leaves it.
    Whoever changes its size, its theme or its motion changes them back.
    """
    with engine_started(browser, sandbox_address) as page:
        yield page


@pytest.fixture
def visit(request: pytest.FixtureRequest, browser: Browser, address: str) -> Iterator[Visit]:
    """Open the page of a module's ``address`` at a hash; its console must stay empty.

    A module's ``VISIT``, if it has one, holds what its pages are opened with.
    """
    with visiting(browser, address) as open_page:
        yield partial(open_page, **getattr(request.module, "VISIT", {}))
