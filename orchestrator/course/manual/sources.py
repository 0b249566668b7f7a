"""The manual's pages, which are written for GitHub, adapted to the site generator Zensical."""

import posixpath
import re
from pathlib import Path
from typing import Any, Final

from markdown_it import MarkdownIt

from orchestrator.course.manual import examples

TOP_PAGES: Final = {
    # Zensical would take a README.md for the front page.
    "README.md": "overview.md",
    "CHANGELOG.md": "changelog.md",
    "CONTRIBUTING.md": "contributing.md",
}
"""The pages outside ``docs/``, and their paths in the manual."""

_LIST_INDENT: Final = 4
_CODE: Final = re.compile(r"(`+).+?\1", re.DOTALL)
_CODE_OR_LINK: Final = re.compile(
    _CODE.pattern + r"|\[(?P<text>[^\[\]]*)\]\((?P<path>[^)#:]+)(?P<anchor>#[^)]*)?\)", re.DOTALL
)
_PICTURE: Final = re.compile(r'( (?:src|srcset)=")docs/')


def pages(root: Path) -> dict[str, str]:
    """Return the Markdown of each page of a project, by its path in the manual."""
    in_docs = [path.relative_to(root).as_posix() for path in root.glob("docs/**/*.md")]
    published = TOP_PAGES | examples.paths(root)
    return {
        _manual_path(name): _with_links(
            _with_blocks((root / name).read_text("utf-8")), name, published
        )
        for name in sorted([*in_docs, *TOP_PAGES])
    }


def navigation(front_page: str) -> list[Any]:
    """Return Zensical's ``nav``: the front page's headings, and the links that start its items."""
    sections: list[list[Any]] = [[{"Contents": "index.md"}]]
    for line in front_page.splitlines():
        if heading := re.match(r"#(#+) (.*)", line):
            del sections[len(heading[1]) :]
            entries: list[Any] = []
            sections[-1].append({heading[2]: entries})
            sections.append(entries)
        elif link := re.match(r"- \[(.*?)\]\((.*?)\)", line):
            sections[-1].append({link[1].replace("`", ""): link[2]})
    return sections[0]


def _manual_path(name: str) -> str:
    return TOP_PAGES.get(name, name.removeprefix("docs/"))


def _with_links(text: str, page: str, published: dict[str, str]) -> str:
    """Point a page's links into the manual. Replace a link to any other file with its path.

    Args:
        published: the files outside ``docs/`` that the manual shows, and their paths in it.
    """

    def rewrite(link: re.Match[str]) -> str:
        if link["path"] is None:
            return link[0]
        target = posixpath.normpath(posixpath.join(posixpath.dirname(page), link["path"]))
        if not target.startswith("docs/") and target not in published:
            return link["text"] if target in link["text"] else f"{link['text']} (`{target}`)"
        in_manual = published.get(target) or _manual_path(target)
        path = posixpath.relpath(in_manual, posixpath.dirname(_manual_path(page)) or ".")
        return f"[{link['text']}]({path}{link['anchor'] or ''})"

    return _PICTURE.sub(r"\1", _CODE_OR_LINK.sub(rewrite, text))


def _with_blocks(text: str) -> str:
    """Write lists and tables as Python-Markdown, Zensical's parser, requires them.

    Unlike GitHub, it needs a blank line before them and four spaces for the content of a list item,
    and it would show the backslash of an escaped bar in a table's code.
    """
    lines = text.split("\n")
    starts = set()
    for token in MarkdownIt().enable("table").disable("inline").parse(text):
        first, end = token.map or (0, 0)
        if token.type == "list_item_open":
            starts.add(first)
            missing = " " * (_LIST_INDENT - len(f"{token.info}{token.markup} "))
            lines[first + 1 : end] = [missing + line for line in lines[first + 1 : end]]
        elif token.type == "table_open":
            starts.add(first)
        elif token.type == "tr_open":
            lines[first] = _CODE.sub(lambda code: code[0].replace(r"\|", "|"), lines[first])
    return "\n".join(f"\n{line}" if index in starts else line for index, line in enumerate(lines))
