"""``paxos-lab site``: the web UI as a directory that any static web server can serve.

Everything that the server normally generates on demand is written to files: stories, variants,
the core archive, Pyodide and the selected runs. Live runs need the server, so ``live.json``
reports them as unavailable.
"""

import re
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

import click

from orchestrator.results.index.file import ColumnsError, write_columns
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import compact
from orchestrator.web.assets import stories
from orchestrator.web.assets.core_archive import core_zip
from orchestrator.web.assets.pyodide import pyodide_files, sandbox_json
from orchestrator.web.assets.pyodide_snapshot import NAME as STARTED
from orchestrator.web.derived import CannotMake, Derived
from orchestrator.web.files import PageError, find_run, list_runs, page_files
from orchestrator.web.security import policy_of
from paxos.events import CATALOGUE
from paxos.scenario import verbs

MARK: Final = ".paxos-lab-site"
"""The marker file of a generated site. Only a directory that contains it is ever emptied."""

_NOT_LIVE: Final[Mapping[str, Any]] = {
    "v": 1,
    "available": False,
    "why": "This is a published copy of the page, and no cluster is behind it: "
    "in a clone of the project, `make up` and `make web` show a live one.",
    "world": None,
    "members": [],
    "run": None,
    "state": "none",
    "line_count": 0,
    "epoch": None,
    "instances": {},
    "instance": None,
    "down": [],
    "paused": [],
    "faults": [],
    "commands": [],
}
_HEADER_ONLY: Final = frozenset({"frame-ancestors"})
"""Policy directives that browsers accept only in a header, and warn about in a meta tag."""

_README: Final = """\
# Paxos Lab, to be published

This folder is a whole web site. It needs no program behind it:

    python3 -m http.server --directory {name} 8000

and then <http://127.0.0.1:8000/>. To publish it, copy the folder to any static
web server, into any folder of a site: every address in it is relative. The
server should send `.wasm` as `application/wasm` and `.mjs` as `text/javascript`
(most do). Opened as a file, without a server, the page cannot load its parts.

It holds {stories} stories in virtual time, {runs}, and {sandbox}
A live cluster is not part of it.{licence}

Made by `paxos-lab site`; making it again replaces it.
"""


_LICENCE: Final = """

`pyodide/` holds Pyodide as its makers published it, under the Mozilla Public
License 2.0, with Python's standard library under the PSF License."""


@dataclass(frozen=True, slots=True)
class Site:
    """A generated site.

    Attributes:
        core_byte_count: the size of the core archive.
        sandbox: the content of ``sandbox.json``.
    """

    folder: Path
    byte_count: int
    file_count: int
    core_byte_count: int
    sandbox: Mapping[str, Any]


def make_site(out: Path, logs: Path, runs: Sequence[str] = ()) -> Site:
    """Write the site to ``out``, replacing a site that was generated there before.

    Args:
        logs: the directory that contains the run directories.
        runs: the names of the runs to include.

    Raises:
        LabError: ``out`` contains other files, or a run does not exist.
    """
    chosen = [_chosen(logs, run) for run in runs]
    _empty(out)
    _write_page(out)
    _place(out, "catalogue.json").write_bytes(compact(CATALOGUE))
    _place(out, "verbs.json").write_bytes(compact(verbs.for_page()))
    _place(out, "live.json").write_bytes(compact(_NOT_LIVE))
    _write_runs(out, logs, chosen)
    story_count = _write_stories(out)
    sandbox = _write_sandbox(out)
    _write_readme(out, story_count, len(chosen), sandbox)
    core = (out / "core.zip").stat().st_size if sandbox["available"] else 0
    sizes = [path.stat().st_size for path in out.rglob("*") if path.is_file() and path.name != MARK]
    return Site(out, sum(sizes), len(sizes), core, sandbox)


def _chosen(logs: Path, run: str) -> Path:
    folder = find_run(logs, run)
    if folder is None and run == "latest":
        linked = (logs / run).resolve()
        folder = find_run(logs, linked.name)
    if folder is None:
        raise LabError(f"there is no run {run!r} in {logs}; `paxos-lab web` lists those there are")
    return folder


def _empty(out: Path) -> None:
    """Create the output directory, or empty it if it contains a generated site."""
    if out.is_dir() and any(out.iterdir()):
        if not (out / MARK).is_file():
            raise LabError(f"{out} is not empty, and was not made by this command: choose another")
        shutil.rmtree(out)
    elif out.exists() and not out.is_dir():
        raise LabError(f"{out} is no folder: choose another with --out")
    out.mkdir(parents=True, exist_ok=True)
    (out / MARK).write_text("Made by paxos-lab site, which may empty this folder.\n", "utf-8")


def _place(out: Path, name: str) -> Path:
    """Return the path of a file in the site, and create its directory."""
    path = out / name
    path.parent.mkdir(parents=True, exist_ok=True)
    return path


def policy() -> str:
    """Return the content security policy in the form that a meta tag may contain.

    A worker obeys only the headers of its own script, and a static site sends none. So the
    worker can compile WebAssembly, while the page cannot.
    """
    parts = [part.strip() for part in policy_of("/").split(";")]
    return "; ".join(part for part in parts if part.split(" ", 1)[0] not in _HEADER_ONLY)


def _write_page(out: Path) -> None:
    try:
        files = page_files()
    except PageError as error:
        raise LabError(str(error)) from error
    for name, path in sorted(files.items()):
        if name == "index.html":
            _place(out, name).write_bytes(
                with_policy(path.read_text(encoding="utf-8")).encode("utf-8")
            )
        else:
            shutil.copyfile(path, _place(out, name))


def with_policy(html: str) -> str:
    """Insert the content security policy into the HTML, before anything that it applies to."""
    meta = f'<meta http-equiv="Content-Security-Policy" content="{policy()}" />'
    written, count = re.subn(r"(<meta charset=[^>]*>)", rf"\1\n    {meta}", html, count=1)
    assert count == 1, "index.html begins with its character set"
    return written


def _write_runs(out: Path, logs: Path, chosen: Sequence[Path]) -> None:
    names = {folder.name for folder in chosen}
    derived = Derived()
    for folder in chosen:
        try:
            write_columns(folder)
            derived.find(folder, "why.json")
        except (CannotMake, ColumnsError) as error:
            click.echo(f"{folder.name}: {error}", err=True)
        for path in sorted(folder.iterdir()):
            if path.is_file() and not path.is_symlink() and not path.name.startswith("."):
                shutil.copyfile(path, _place(out, f"runs/{folder.name}/{path.name}"))
    entries = [entry for entry in list_runs(logs) if entry["run"] in names]
    _place(out, "runs.json").write_bytes(compact({"runs": entries}))


def _write_stories(out: Path) -> int:
    _place(out, "stories.json").write_bytes(compact(stories.stories_json()))
    _place(out, "variants.json").write_bytes(compact(stories.variants_json()))
    _place(out, "scenarios.json").write_bytes(compact(stories.scenarios_json()))
    entries = stories.list_stories()
    for entry in entries:
        for name, content in stories.story_files(entry["name"]).items():
            _place(out, f"stories/{entry['name']}/{name}").write_bytes(content)
    return len(entries)


def _write_sandbox(out: Path) -> Mapping[str, Any]:
    state = sandbox_json()
    files = pyodide_files()
    _place(out, "sandbox.json").write_bytes(compact(state))
    if not isinstance(files, str):
        _place(out, "core.zip").write_bytes(core_zip())
        for name, path in files.items():
            shutil.copyfile(path, _place(out, f"pyodide/{name}"))
        # Downloading the snapshot takes longer than starting Python. An empty file means none.
        _place(out, f"pyodide/{STARTED}").write_bytes(b"")
    return state


def _write_readme(out: Path, story_count: int, runs: int, sandbox: Mapping[str, Any]) -> None:
    recorded = f"{runs or 'no'} recorded {'run' if runs == 1 else 'runs'}"
    held = (
        f"a sandbox (Pyodide {sandbox['pyodide']})."
        if sandbox["available"]
        else f"no sandbox. {sandbox['why']}"
    )
    text = _README.format(
        name=out.name,
        stories=story_count,
        runs=recorded,
        sandbox=held,
        licence=_LICENCE if sandbox["available"] else "",
    )
    # A directory name may contain bytes that are not valid UTF-8.
    _place(out, "README.md").write_bytes(text.encode("utf-8", "replace"))
