"""Untrusted text in Markdown and in Mermaid, written so that neither reads it as syntax."""

import re
from collections.abc import Sequence
from typing import Final

from orchestrator.utils.terminal import replaced

_SYNTAX: Final = re.compile(
    r"""[!"#$%&*;<>@\\^_`{|}~]"""
    r"|:(?! )|(?<=wrap):"  # Mermaid reads `wrap:` as an option, and `style…:#…;` as a style
    r"|[°¶]"  # Mermaid replaces character references with these while it parses
)


def _literal(text: str, reference: str) -> str:
    # Both formats would show a series of spaces as one.
    line = re.sub(r"(?<= ) ", "\N{NO-BREAK SPACE}", replaced(re.sub(r"\s", " ", text)))
    return _SYNTAX.sub(lambda match: reference.format(ord(match[0])), line)


def mermaid_text(text: str) -> str:
    """Return text for one line of a label."""
    return _literal(text, "#{};")


def markdown_text(text: str) -> str:
    """Return text for a heading, a table's cell, or the rest of a line that starts with a word."""
    return _literal(text, "&#{};").replace("[", "&#91;")


def markdown_table(heading: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return a table of text."""
    lines = [heading, ["---"] * len(heading), *rows]
    return "\n".join(f"| {' | '.join(map(markdown_text, cells))} |" for cells in lines)
