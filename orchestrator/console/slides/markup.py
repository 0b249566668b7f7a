"""Untrusted text in Markdown and in Mermaid, written so that neither reads it as syntax."""

import re
from collections.abc import Sequence
from typing import Final

from orchestrator.utils.terminal import replaced

_MARKDOWN_SYNTAX: Final = re.compile(r"[#$&*<>@\[\\_`{|~]|:(?! )|^[-+]")
_LIST_NUMBER: Final = re.compile(r"^(\d+)([.)]\s|[.)]$)")
_LOOK_ALIKES: Final = str.maketrans(
    ";#*", "\N{GREEK QUESTION MARK}\N{MUSIC SHARP SIGN}\N{ASTERISK OPERATOR}"
)
"""Replaces the characters that are syntax on their own. Marp does not decode Mermaid's `#59;`."""
_MERMAID_SEQUENCES: Final = re.compile(
    r"(?<=[<&\\`°¶])"  # tags, references, `\n`, and Mermaid's placeholders for references
    r"|(?<=%)(?=%)|(?<=\$)(?=\$)|(?<=~)(?=~)"
    r"|(?=:\S)|(?<=wrap)(?=:)"  # icons, and the option `wrap:`
    r'|(?<=\])(?=\()|^(?=")'  # links, and quotes around a whole label
)
"""The places where an invisible character keeps a sequence from being syntax."""


def one_line(text: str) -> str:
    """Return a text without line breaks and control characters."""
    # Both formats would show a series of spaces as one.
    line = replaced(re.sub(r"\s", " ", text)).strip()
    return re.sub(r"(?<= ) ", "\N{NO-BREAK SPACE}", line)


def mermaid_text(text: str) -> str:
    """Return text for one line of a label."""
    line = _MERMAID_SEQUENCES.sub("\N{WORD JOINER}", one_line(text).translate(_LOOK_ALIKES))
    # Emphasis cannot begin before white space, which this invisible character is for JavaScript.
    return re.sub(r"(?<![A-Za-z0-9])_", "_\N{ZERO WIDTH NO-BREAK SPACE}", line)


def markdown_text(text: str) -> str:
    """Return text for a heading, a table's cell, a paragraph or an item of a list."""
    return _LIST_NUMBER.sub(r"\1\\\2", _MARKDOWN_SYNTAX.sub(r"\\\g<0>", one_line(text)))


def markdown_table(heading: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return a table of text."""
    lines = [" | ".join(map(markdown_text, cells)) for cells in (heading, *rows)]
    lines.insert(1, " | ".join(["---"] * len(heading)))
    return "\n".join(f"| {line} |" for line in lines)
