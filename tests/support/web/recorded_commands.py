"""Fixtures for a web server whose simulated live run records the commands that it receives."""

from collections.abc import Iterator
from typing import Any

import pytest

from tests.benchmarks.feed_load import Simulated, serving_feed
from tests.support.web.server import Page


@pytest.fixture(scope="module")
def served(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Page, Simulated]]:
    """A page whose live run notes what it is commanded."""
    with serving_feed(tmp_path_factory.mktemp("feed"), 0, 100) as (site, run):
        yield site, run


@pytest.fixture
def site(served: tuple[Page, Simulated]) -> Iterator[Page]:
    """The page's server; a test ends with nothing commanded unless it says so."""
    found, run = served
    run.commands.clear()
    yield found
    run.commands.clear()


@pytest.fixture
def commands(served: tuple[Page, Simulated]) -> list[Any]:
    """What was carried out."""
    return served[1].commands
