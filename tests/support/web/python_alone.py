"""Test support for a machine without Pyodide, where the server computes the sandbox."""

import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any, Final

import pytest

from orchestrator.course import sandbox
from orchestrator.course.assets import pyodide, pyodide_hints
from tests.support.core.sandbox_recipes import PEAR, recipe

LONG_SEARCH: Final = {
    "do": "whatif",
    "recipe": recipe((6, PEAR)),
    "at": 20,
    "ballots": 4,
    "crashes": 2,
    "disk_faults": 1,
    "limit": 500_000,
}
"""A request that takes several seconds and more than 100 MB."""


def hide_pyodide(patch: pytest.MonkeyPatch) -> None:
    """Make this process find no Pyodide, as on a machine without npm."""
    for module in (pyodide, pyodide_hints):
        patch.setattr(module, "PACKAGE", Path("not-fetched"))


class Children:
    """Records the child processes to which a server in this process sends requests."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.asked: list[subprocess.Popen[bytes]] = []
        self._changed = threading.Condition()
        ask: Callable[..., Any] = sandbox._Child.ask

        def record(child: sandbox._Child, request: bytes) -> Any:
            with self._changed:
                self.asked.append(child.process)
                self._changed.notify_all()
            return ask(child, request)

        patch.setattr(sandbox._Child, "ask", record)

    def of_request(self, number: int) -> subprocess.Popen[bytes]:
        """Wait for the request with this number, counted from 1, and return its process."""
        with self._changed:
            assert self._changed.wait_for(lambda: len(self.asked) >= number, timeout=120)
            return self.asked[number - 1]
