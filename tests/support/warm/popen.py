"""The replacement for ``Popen.__init__`` that decides which commands are forked."""

import json
import os
import subprocess
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Final

from tests.support.paths import ROOT

FORKED_MODULES: Final = {
    "orchestrator",
    "orchestrator.backends.local.fork_server",
    "orchestrator.live.recording.close_part",
    "orchestrator.results.worker",
    "orchestrator.web.daemon",
    "orchestrator.web.live.child_daemon",
}
_STUB: Final = str(Path(__file__).with_name("stub.py"))
_STUB_ONLY_OPTIONS: Final = ("executable", "extra_groups", "group", "preexec_fn", "shell", "user")
"""Options of ``Popen`` whose effect would not reach the fork."""
_START_UP_PREFIXES: Final = ("GRPC_", "LANG", "LC_", "PAXOS_LAB_IN_CONTAINER", "PYTHON", "TZ")
"""Environment variables that are read once, by the interpreter or during an import."""
_APPLIED_BY_FORK: Final = ("PYTHONPATH", "PYTHONUNBUFFERED")

is_enabled = True
"""Whether commands are forked now. ``conftest.py`` sets it for each test."""


def install(server_address: Callable[[], str]) -> None:
    """Make ``Popen`` use the server for each command that a fork can imitate."""
    real_init = subprocess.Popen.__init__
    server_settings = _start_up_settings(os.environ)

    def init(self: subprocess.Popen, args: Any, *positional: Any, **options: Any) -> None:
        if is_enabled and _runs_forked_module(args) and _fork_can_imitate(options, server_settings):
            args = [sys.executable, "-I", "-S", _STUB, server_address(), *args[1:]]
        real_init(self, args, *positional, **options)

    subprocess.Popen.__init__ = init


def _runs_forked_module(args: Any) -> bool:
    match args:
        case [*_, "-m", "orchestrator.web.daemon", spec] if json.loads(spec).get("lender"):
            # This daemon exits unless its owner is its parent, and a fork's parent is the server.
            return False
        case [python, "-m", module, *_] | [python, "-P", "-m", module, *_]:
            return str(python) == sys.executable and module in FORKED_MODULES
        case _:
            return False


def _fork_can_imitate(options: Mapping[str, Any], server_settings: Mapping[str, str]) -> bool:
    environment = os.environ if options.get("env") is None else options["env"]
    return (
        all(options.get(name) is None for name in _STUB_ONLY_OPTIONS)
        and _start_up_settings(environment) == server_settings
        and not _may_import_other_code(environment, Path(options.get("cwd") or "."))
    )


def _start_up_settings(environment: Mapping[str, str]) -> dict[str, str]:
    return {
        name: value
        for name, value in environment.items()
        if name.startswith(_START_UP_PREFIXES) and name not in _APPLIED_BY_FORK
    }


def _may_import_other_code(environment: Mapping[str, str], directory: Path) -> bool:
    """Return whether a real start could find a ``sitecustomize`` or a copy of the project."""
    search_path = environment.get("PYTHONPATH", "").split(os.pathsep)
    has_new_entry = any(entry and entry not in sys.path for entry in search_path)
    is_in_copy = (directory / "orchestrator").exists() and directory.resolve() != ROOT
    return has_new_entry or is_in_copy
