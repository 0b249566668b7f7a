"""The output of ``paxos-lab diagram``, read back with a Markdown parser and with Mermaid."""

from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from statistics import fmean
from xml.etree import ElementTree as ET

from click.testing import CliRunner
from markdown_it import MarkdownIt

from orchestrator.cli.main import app
from tests.support.paths import ROOT
from tests.support.skips import missing_tool
from tests.support.web.nodejs import ask_node


@dataclass(frozen=True)
class Item:
    """A note or an arrow of a rendered picture. ``ends`` is ``n1>n2`` for an arrow."""

    text: str
    ends: str = ""


@dataclass(frozen=True)
class Document:
    """``texts`` has the title, the cells and the paragraphs; ``pictures`` has the diagrams."""

    texts: list[str]
    pictures: list[list[Item]]

    @property
    def items(self) -> list[Item]:
        return [item for picture in self.pictures for item in picture]


def lab(home: Path, *arguments: object) -> str:
    """Run a command in this process, and return its standard output. A ``LabError`` propagates."""
    environment = {"PAXOS_LAB_HOME": str(home)}
    words = list(map(str, arguments))
    return CliRunner().invoke(app, words, env=environment, catch_exceptions=False).stdout


def rendered(markdown: str) -> Document:
    """Render Markdown and its diagrams. Fail on a warning of Mermaid, or on markup in a text."""
    if not (ROOT / "web/node_modules/mermaid").is_dir():
        missing_tool("Mermaid is not installed; `make page-types` fetches it")
    tokens = MarkdownIt("commonmark").enable(["table", "strikethrough"]).parse(markdown)
    texts = []
    for block, token in pairwise(tokens):
        if token.type == "inline":
            assert (block.tag, block.level) in {("h1", 0), ("p", 0), ("p", 2), ("th", 3), ("td", 3)}
            children = [child for child in token.children if child.content or child.type != "text"]
            kinds = [child.type for child in children]
            assert kinds in (["text"], ["strong_open", "text", "strong_close"]), token.content
            texts.append("".join(child.content for child in token.children))
    assert "html_block" not in {token.type for token in tokens}
    pictures = ask_node("diagram/mermaid.mjs", [t.content for t in tokens if t.info == "mermaid"])
    warnings = [warning for picture in pictures for warning in picture["warnings"]]
    assert not warnings, warnings
    return Document(texts, [_items(picture["svg"]) for picture in pictures])


def _items(svg: str) -> list[Item]:
    """Return the notes and arrows of a picture from top to bottom."""
    placed = []
    for group in ET.fromstring(svg).iterfind(".//{*}g"):  # noqa: S314 - Mermaid wrote it
        text = " ".join(line for label in group.iterfind("{*}text") for line in label.itertext())
        if group.get("class") == "note-over":
            placed.append((float(group.find("{*}rect").get("y")), Item(text)))
        elif group.get("class") == "message":
            head = group.find("*[@class='arrowhead']")
            ends = group.get("data-id").removeprefix("m:").partition("#")[0]
            top = fmean(float(point.split(",")[1]) for point in head.get("points").split())
            placed.append((top, Item(text, ends)))
    return [item for _, item in sorted(placed, key=lambda pair: pair[0])]
