"""The web UI's scripts and style sheets as a few minified files, for the static site.

The sources are in the ``web/`` directory (``PAGE``). They are bundled with esbuild, which
``web/esbuild/package-lock.json`` pins and npm fetches on first use.

Scripts find other files with ``new URL("../folder/file", import.meta.url)``. Every script bundle
is therefore written to a direct subfolder of the site, like the modules that it replaces.
"""

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Final

from orchestrator.course.assets.npm import DOWNLOAD_TIMEOUT_S, fetch
from orchestrator.utils.errors import LabError
from orchestrator.web.files import PAGE

ESBUILD_DIR: Final = PAGE / "esbuild"
WORKERS: Final = ("sandbox/worker.js", "log/index_worker.js", "log/compression_worker.js")
"""The scripts of the web workers. Each is bundled under its original path."""

_ESBUILD: Final = ESBUILD_DIR / "node_modules" / "esbuild" / "bin" / "esbuild"
_STYLE_SHEET: Final = re.compile(r'<link rel="stylesheet" href="([^"]+)" />\s*')
_SCRIPT: Final = re.compile(r'<script type="module" src="([^"]+)">')
_OPTIONS: Final = ("--bundle", "--minify", "--charset=utf8", "--log-level=error")
_SCRIPT_OPTIONS: Final = ("--format=esm", "--tsconfig-raw={}")


def install() -> str | None:
    """Fetch the pinned esbuild unless it is present. Return why it cannot be used, or ``None``."""
    if shutil.which("node") is None:
        return "Node.js is not installed"
    if _is_installed():
        return None
    if failure := fetch("esbuild", ESBUILD_DIR):
        return failure
    return None if _is_installed() else "esbuild does not run on this machine"


def _is_installed() -> bool:
    pinned: str = json.loads((ESBUILD_DIR / "package.json").read_bytes())["dependencies"]["esbuild"]
    try:
        return _esbuild("--version").strip() == pinned
    except LabError:
        return False


def bundle(pages: dict[str, str], out: Path) -> dict[str, str]:
    """Write the bundles to ``out``, and return the HTML of each page, changed to load them.

    Args:
        pages: the HTML of each page, by its file name.

    Raises:
        LabError: esbuild failed.
    """
    scripts = [name for html in pages.values() for name in _SCRIPT.findall(html)]
    # boot.js must stay a file of its own, which can report that main.js did not load.
    _esbuild(
        *(f"bundle/{name.removesuffix('.js')}={name}" for name in scripts),
        *(f"{name.removesuffix('.js')}={name}" for name in WORKERS),
        *_SCRIPT_OPTIONS,
        "--external:*/main.js",
        f"--outdir={out}",
    )
    preloaded = {"index.html": _bundle_main(out)}
    return {
        name: _with_bundled_script(_with_bundled_styles(html, name, out), preloaded.get(name, []))
        for name, html in pages.items()
    }


def _bundle_main(out: Path) -> list[str]:
    """Bundle ``main.js``, and return the files that it needs to start. The others load on demand."""
    with tempfile.TemporaryDirectory() as folder:
        report = Path(folder) / "report.json"
        _esbuild(
            "bundle/main=main.js",
            *_SCRIPT_OPTIONS,
            "--splitting",
            "--chunk-names=bundle/[name]-[hash]",
            f"--outdir={out}",
            f"--metafile={report}",
        )
        outputs = json.loads(report.read_bytes())["outputs"].values()
    (main,) = [output for output in outputs if output.get("entryPoint") == "main.js"]
    imported = [
        Path(link["path"]).name for link in main["imports"] if link["kind"] == "import-statement"
    ]
    return [f"bundle/{name}" for name in dict.fromkeys(["main.js", *imported])]


def _with_bundled_script(html: str, preloaded: list[str]) -> str:
    # Without these links, a browser would discover the files one after the other.
    links = "".join(f'<link rel="modulepreload" href="{name}" />\n    ' for name in preloaded)
    return _SCRIPT.sub(rf'{links}<script type="module" src="bundle/\1">', html)


def _with_bundled_styles(html: str, page: str, out: Path) -> str:
    # Unlike the scripts, the CSS bundle goes in the site's top folder, because style.css has a
    # relative URL for the font.
    name = page.replace(".html", ".bundle.css")
    imports = "".join(f'@import "./{sheet}";' for sheet in _STYLE_SHEET.findall(html))
    _esbuild("--loader=css", "--external:*.woff2", f"--outfile={out / name}", source=imports)
    first, *_, last = _STYLE_SHEET.split(html)
    return f'{first}<link rel="stylesheet" href="{name}" />\n    {last}'


def _esbuild(*arguments: str, source: str = "") -> str:
    command = ["node", str(_ESBUILD), *_OPTIONS, *arguments]
    try:
        return subprocess.run(
            command,
            cwd=PAGE,
            input=source,
            capture_output=True,
            encoding="utf-8",
            errors="replace",
            timeout=DOWNLOAD_TIMEOUT_S,
            check=True,
        ).stdout
    except subprocess.SubprocessError as error:
        details = getattr(error, "stderr", None) or error
        raise LabError(f"esbuild could not bundle the files in {PAGE}:\n{details}") from error
