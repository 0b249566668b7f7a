"""Paths of the manual's pages in messages. The source writes them relative to a clone."""

import re
from typing import Final

from orchestrator.utils.resources import IS_INSTALLED, SCHEMA

_ROOT: Final = SCHEMA.parents[1]
"""The parent of ``docs``. It is not the cached copy, which an upgrade removes."""
# In a help text, click may have wrapped the path after a hyphen.
_PAGE: Final = re.compile(r"(?<!\S)docs/(?:[a-z/]|-(?:\n *)?){1,80}\.md\b")


def with_manual_paths(text: str) -> str:
    """Replace each page that a text names with its absolute path, in an installed package."""
    return with_absolute_pages(text) if IS_INSTALLED else text


def with_absolute_pages(text: str) -> str:
    """Replace each page that a text names with its absolute path."""
    return _PAGE.sub(_absolute_path, text)


def _absolute_path(match: re.Match[str]) -> str:
    path = _ROOT / "".join(match[0].split())
    return str(path) if path.is_file() else match[0]
