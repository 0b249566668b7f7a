"""Pages of the manual that show the programs in ``examples/``."""

from pathlib import Path
from typing import Final

_FOLDER: Final = "examples"
_LANGUAGES: Final = {".py": "python", ".js": "javascript", ".proto": "protobuf"}
_NOT_SEARCHED: Final = "---\nsearch:\n  exclude: true\n---\n"
"""Source code contains so many words that it would match most searches."""


def paths(root: Path) -> dict[str, str]:
    """Return the path in the manual of each example and of their folder, by the source's path."""
    programs = {f"{_FOLDER}/{file.name}": f"{_FOLDER}/{_page(file)}" for file in _files(root)}
    return {_FOLDER: f"{_FOLDER}/index.md", **programs}


def pages(root: Path) -> dict[str, str]:
    """Return the Markdown of each example's page and of their list, by its path in the manual."""
    links = "".join(f"- [`{file.name}`]({_page(file)})\n" for file in _files(root))
    texts = {"index.md": f"# Examples\n\n{links}"}
    for file in _files(root):
        code = f"````{_LANGUAGES[file.suffix]}\n{file.read_text('utf-8').rstrip()}\n````"
        texts[_page(file)] = f"# `{_FOLDER}/{file.name}`\n\n{code}\n"
    return {f"{_FOLDER}/{name}": _NOT_SEARCHED + text for name, text in texts.items()}


def _files(root: Path) -> list[Path]:
    return sorted(file for file in root.glob(f"{_FOLDER}/*") if file.suffix in _LANGUAGES)


def _page(file: Path) -> str:
    return f"{file.name.replace('.', '-')}.md"
