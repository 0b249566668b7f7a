"""Generator of ``web/learn/glossary_words.js`` from ``docs/reference/glossary.md``.

``make glossary`` runs it. The result is committed, so the wheel and a static site have the
glossary without the docs.
"""

import json
import re
import sys
from collections.abc import Iterator
from typing import Final

_EXPORTS: Final = {"glossary": ("Paxos", "Faults"), "multiGlossary": ("Multi-Paxos",)}
"""The sections in each exported list. The rest of the glossary describes the lab's tools."""

_HEADER: Final = "// Generated from docs/reference/glossary.md by `make glossary`. Do not edit.\n"
_TYPE: Final = "/** @type {{term: string, meaning: string, paper?: string}[]} */"


def _entries(markdown: str, headings: tuple[str, ...]) -> Iterator[dict[str, str]]:
    for section in re.split(r"^## ", markdown, flags=re.MULTILINE):
        heading, *lines = section.splitlines()
        if heading in headings:
            # The first two rows of a table are its header and the rule below it.
            for row in [line for line in lines if line.startswith("|")][2:]:
                cells = (cell.strip() for cell in row.strip("|").split("|"))
                yield dict(zip(("term", "meaning", "paper"), cells, strict=False))


def module_text(markdown: str) -> str:
    """Return the JavaScript module that holds the terms of a glossary page."""
    text = _HEADER
    for name, headings in _EXPORTS.items():
        entries = _entries(markdown, headings)
        rows = "".join(f"  {json.dumps(entry, ensure_ascii=False)},\n" for entry in entries)
        text += f"\n{_TYPE}\nexport const {name} = [\n{rows}];\n"
    return text


if __name__ == "__main__":
    sys.stdout.write(module_text(sys.stdin.read()))
