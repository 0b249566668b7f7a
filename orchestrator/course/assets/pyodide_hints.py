"""The directory in which npm installs Pyodide, and the advice for a user who lacks it."""

from pathlib import Path
from typing import Final

from orchestrator.utils.command_hints import typed

PACKAGE: Final = Path("node_modules") / "pyodide"
HOW_TO_FETCH: Final = typed("run `make pyodide` (needs npm) to fetch it")


def why_not_used(folder: Path, files: dict[str, Path] | str) -> str:
    """Say what needs Pyodide and how to get it. Only a damaged copy is reported as a problem.

    Args:
        files: the result of ``pyodide_files`` for ``folder``.
    """
    if isinstance(files, str) and (folder / PACKAGE).exists():
        return f"Running edited code needs Pyodide. {files}"
    return f"Running edited code needs Pyodide, which is optional: {HOW_TO_FETCH}."
