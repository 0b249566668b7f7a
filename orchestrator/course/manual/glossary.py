"""Adds each term of the glossary to the manual's search index.

The manual is rendered by Zensical, a static site generator. It indexes each table as one long text,
so a search could not otherwise lead to a single term.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Final

_PAGE: Final = "reference/glossary.html"
_ROW: Final = re.compile(r"<tr>(\s*<td>(?P<term>[^<]+)</td>.*?)</tr>", re.DOTALL)


def index_terms(manual: Path) -> None:
    """Give each row of the rendered glossary an anchor and its own entry in the search index."""
    page = manual / _PAGE
    index_file = manual / "search.json"
    if not page.is_file():
        return
    html = page.read_text("utf-8")
    with_anchors = _ROW.sub(lambda row: f'<tr id="{_anchor(row["term"])}">{row[1]}</tr>', html)
    page.write_text(with_anchors, "utf-8")

    terms = list(_entries(html))
    index = json.loads(index_file.read_bytes())
    other_pages = [item for item in index["items"] if not item["location"].startswith(f"{_PAGE}#")]
    index_file.write_text(json.dumps({**index, "items": terms + other_pages}), "utf-8")


def _entries(html: str) -> Iterator[dict[str, Any]]:
    for table in re.findall(r"<table>.*?</table>", html, re.DOTALL):
        _, *columns = re.findall(r"<th>(.*?)</th>", table)
        for row in _ROW.finditer(table):
            term, *cells = re.findall(r"<td>(.*?)</td>", row[0])
            parts = [f"{column}: {cell}" for column, cell in zip(columns, cells, strict=True)]
            # web/manual/search_index.js recognises a term by its path.
            yield {
                "location": f"{_PAGE}#{_anchor(term)}",
                "level": 3,
                "title": term,
                "path": ["Glossary", term],
                "text": " ".join([f"{term}.", *parts]),
                "tags": [],
            }


def _anchor(term: str) -> str:
    return term.lower().replace(",", "").replace(" ", "-")
