"""Renders the manual (the pages in ``docs/``) as HTML for the static site.

This uses Zensical, a static site generator and an optional dependency. The diagrams need the
JavaScript library Mermaid, which is downloaded on first use.
"""

import importlib.util
import json
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

import click

from orchestrator.course.assets.npm import fetch
from orchestrator.course.manual import examples, glossary, sources
from orchestrator.utils.errors import LabError
from orchestrator.utils.resources import IS_INSTALLED
from orchestrator.web.files import PAGE

_MANUAL_DIR: Final = PAGE / "manual"
_MERMAID_PACKAGE: Final = "@mermaid-js/tiny"
_MERMAID: Final = _MANUAL_DIR / "node_modules" / _MERMAID_PACKAGE
_SEARCH_LIBRARIES: Final = ("lit-html", "minisearch", "stemmer")
_DIAGRAM: Final = "```mermaid"
_WEB_UI: Final = "http://127.0.0.1:8642/#"
"""The start of the pages' links into the web UI."""
_RENDER_TIMEOUT_S: Final = 300
_INLINE_CODE: Final = re.compile(r'(?<!"mermaid"><code>)(?<=<code>)[^<]+(?=</code>)')
_HYPHENATED_NAME: Final = re.compile(r"(?<![\w-])(?=\w*-)[\w-]{2,32}(?![\w-])")
"""A name such as ``--timeout-ms``, if it is short enough for one line on a phone."""


def has_generator() -> bool:
    """Return whether Zensical is installed."""
    return importlib.util.find_spec("zensical") is not None


def write_manual(root: Path, out: Path) -> str | None:
    """Render a project's manual. Return what is missing and how to add it, or ``None``.

    Args:
        out: a new folder beside the web UI's ``index.html``. Without Zensical, it is not created.

    Raises:
        LabError: Zensical failed, for example because of a broken link.
    """
    if not has_generator():
        remedy = (
            "install Paxos Lab again with its extra, paxos-lab[manual]"
            if IS_INSTALLED
            else "run `make setup-manual`"
        )
        return (
            "The site has no manual, because Zensical is not installed.\n"
            f"To add it, {remedy}.\nThen export the site again."
        )
    why_no_diagrams = _install_mermaid()
    with tempfile.TemporaryDirectory() as temporary:
        work_dir = Path(temporary).resolve()
        _write_project(root, work_dir, has_mermaid=why_no_diagrams is None)
        _run_zensical(work_dir)
        # These two files would need the site's address, which is not known.
        shutil.copytree(
            work_dir / "site", out, ignore=shutil.ignore_patterns("404.html", "sitemap.*")
        )
    glossary.index_terms(out)
    for page in out.rglob("*.html"):
        web_ui = "../" * len(page.relative_to(out).parts) + "index.html#"
        html = page.read_text("utf-8").replace(f'href="{_WEB_UI}', f'href="{web_ui}')
        page.write_text(_with_unbroken_names(html), "utf-8")
    return why_no_diagrams and f"The manual shows its diagrams as text, because {why_no_diagrams}."


def _with_unbroken_names(html: str) -> str:
    """Mark the names with hyphens, because no style can forbid a line break only at a hyphen."""
    marked = r'<span class="unbroken">\g<0></span>'
    return _INLINE_CODE.sub(lambda code: _HYPHENATED_NAME.sub(marked, code[0]), html)


def _install_mermaid() -> str | None:
    """Fetch the pinned Mermaid unless it is present. Return why that failed, or ``None``."""
    pinned = json.loads((_MANUAL_DIR / "package.json").read_bytes())["dependencies"][
        _MERMAID_PACKAGE
    ]
    manifest = _MERMAID / "package.json"
    if manifest.is_file() and json.loads(manifest.read_bytes())["version"] == pinned:
        return None
    return fetch("Mermaid", _MANUAL_DIR)


def _write_project(root: Path, work_dir: Path, *, has_mermaid: bool) -> None:
    docs = work_dir / "docs"
    shutil.copytree(root / "docs", docs)
    shutil.copyfile(PAGE / "icon.svg", docs / "icon.svg")
    shutil.copyfile(_MANUAL_DIR / "manual.css", docs / "manual.css")
    _write_search(work_dir)
    (docs / "examples").mkdir()
    for name, text in examples.pages(root).items():
        (docs / name).write_text(text, "utf-8")
    if has_mermaid:
        shutil.copyfile(_MERMAID / "dist/mermaid.tiny.js", docs / "mermaid.js")
        shutil.copyfile(_MERMAID / "LICENSE", docs / "mermaid.LICENSE")
    pages = sources.pages(root)
    for name, text in pages.items():
        # If a page has a diagram but not Mermaid, the theme loads Mermaid from another host.
        adapted = _with_mermaid(text, name) if has_mermaid else text.replace(_DIAGRAM, "```text")
        (docs / name).write_text(adapted, "utf-8")
    navigation = [*sources.navigation(pages["index.md"]), {"Open the web UI": _WEB_UI}]
    settings = (_MANUAL_DIR / "zensical.yml").read_text("utf-8")
    (work_dir / "mkdocs.yml").write_text(f"{settings}\nnav: {json.dumps(navigation)}\n", "utf-8")


def _write_search(work_dir: Path) -> None:
    """Add the files that replace the theme's search, which finds only sections with every word."""
    partials = work_dir / "overrides/partials"
    search = work_dir / "docs/search"
    partials.mkdir(parents=True)
    # The source has another suffix, because every HTML file in web/ is a page of the web UI.
    shutil.copyfile(_MANUAL_DIR / "search.jinja", partials / "search.html")
    search.mkdir()
    for path in [_MANUAL_DIR / "search.css", *_MANUAL_DIR.glob("search_*.js")]:
        shutil.copyfile(path, search / path.name)
    for library in _SEARCH_LIBRARIES:
        vendored = work_dir / "docs/vendor" / library
        vendored.mkdir(parents=True)
        for name in (f"{library}.js", "LICENSE"):
            shutil.copyfile(PAGE / "vendor" / library / name, vendored / name)


def _with_mermaid(text: str, name: str) -> str:
    """Add Mermaid to a page only if it has a diagram, because the script is large."""
    top = "../" * name.count("/")
    return f'{text}\n\n<script src="{top}mermaid.js"></script>\n' if _DIAGRAM in text else text


def _run_zensical(work_dir: Path) -> None:
    try:
        subprocess.run(
            [sys.executable, "-m", "zensical", "build", "--strict"],
            cwd=work_dir,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            timeout=_RENDER_TIMEOUT_S,
            check=True,
        )
    except subprocess.TimeoutExpired as error:
        raise LabError(
            f"Zensical did not render the manual in {_RENDER_TIMEOUT_S} s: try again"
        ) from error
    except subprocess.CalledProcessError as error:
        raise LabError(
            "Zensical could not render the manual. Fix what it reports, and export the site "
            f"again:\n{click.unstyle(error.stdout)}"
        ) from error
