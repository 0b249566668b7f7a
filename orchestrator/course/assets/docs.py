"""Generator of the web UI's texts that come from the docs: glossary, rules and common questions.

``make web-texts`` runs it in a clone. The results are committed, so the wheel and a static site
have these texts without the docs.
"""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from markdown_it import MarkdownIt

_GLOSSARY: Final = "docs/reference/glossary.md"
_GLOSSARY_EXPORTS: Final = {"glossary": ("Paxos", "Faults"), "multiGlossary": ("Multi-Paxos",)}
"""The sections in each exported list. The rest of the glossary describes the lab's tools."""

_RULES_EXPORTS: Final = {
    "singleRules": "docs/explanation/paxos.md",
    "multiRules": "docs/explanation/multi-paxos.md",
}
_DEFINITIONS: Final = r".+(?=\n\n\| Rule \| Role )"
"""The paragraph before the table of rules, which applies to both protocols."""

_QUESTIONS: Final = "docs/explanation/questions.md"
_DEFAULT_ADDRESS: Final = "http://127.0.0.1:8642/"
_NOTICE: Final = "Generated from {} by `make web-texts`. Do not edit."
_QUESTIONS_PAGE: Final = """\
<!doctype html>
<!-- {notice} -->
<html lang="en">
  <head>
    <meta charset="utf-8" />
    <meta name="viewport" content="width=device-width, initial-scale=1" />
    <title>Common questions · Paxos Lab</title>
    <link rel="icon" href="icon.svg" type="image/svg+xml" />
    <link rel="stylesheet" href="style.css" />
    <link rel="stylesheet" href="questions.css" />
    <script type="module" src="questions.js"></script>
  </head>
  <body>
    <nav><a href="./#lessons">← Paxos Lab</a></nav>
    <main>
{body}    </main>
  </body>
</html>
"""


def generated_files(root: Path) -> dict[Path, str]:
    """Return the text of each generated file of the clone at ``root``."""
    return {
        root / "web/learn/glossary_words.js": _glossary_module(root),
        root / "web/algorithm/rule_words.js": _rules_module(root),
        root / "web/questions.html": _questions_page(root),
    }


def table_rows(page: Path, *headings: str) -> Iterator[list[str]]:
    """Yield the cells of each table row in these sections of a page."""
    for section in re.split(r"^## ", page.read_text("utf-8"), flags=re.MULTILINE):
        heading, *lines = section.splitlines()
        if heading in headings:
            # The first two rows of a table are its header and the rule below it.
            for row in [line for line in lines if line.startswith("|")][2:]:
                yield [cell.strip() for cell in row.strip("|").split("|")]


def _glossary_module(root: Path) -> str:
    text = f"// {_NOTICE.format(_GLOSSARY)}\n"
    for name, headings in _GLOSSARY_EXPORTS.items():
        text += "\n/** @type {{term: string, meaning: string, paper?: string}[]} */\n"
        text += f"export const {name} = [\n"
        for cells in table_rows(root / _GLOSSARY, *headings):
            entry = dict(zip(("term", "meaning", "paper"), cells, strict=False))
            text += f"  {json.dumps(entry, ensure_ascii=False)},\n"
        text += "];\n"
    return text


def _rules_module(root: Path) -> str:
    text = f"// {_NOTICE.format(' and '.join(_RULES_EXPORTS.values()))}\n"
    for name, page in _RULES_EXPORTS.items():
        text += f"\nexport const {name} = {{\n"
        for rule, role, sentences in table_rows(root / page, "The rules"):
            entry = {"name": rule, "role": role, "text": sentences}
            text += f'  "{rule.lower()}": {json.dumps(entry, ensure_ascii=False)},\n'
        text += "};\n"
    definitions = re.search(_DEFINITIONS, (root / _RULES_EXPORTS["singleRules"]).read_text("utf-8"))
    assert definitions is not None, "paxos.md must define the terms of its rules"
    return f"{text}\nexport const definitions = {json.dumps(definitions[0].replace('*', ''))};\n"


def _questions_page(root: Path) -> str:
    # Links to the web UI become relative. It does not serve other pages of the docs, so links to
    # those become plain text.
    markdown = (root / _QUESTIONS).read_text("utf-8").replace(f"]({_DEFAULT_ADDRESS}", "](./")
    markdown = re.sub(r"\[([^]]+)\]\([^)]+\.md(#[^)]+)?\)", r"\1", markdown)
    body = MarkdownIt().render(markdown)
    return _QUESTIONS_PAGE.format(notice=_NOTICE.format(_QUESTIONS), body=body)


if __name__ == "__main__":
    for path, content in generated_files(Path()).items():
        path.write_text(content, "utf-8")
