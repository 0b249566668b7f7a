"""The manual's Markdown and navigation, as Zensical gets them."""

import json

import pytest

from orchestrator.course.manual import sources


def test_navigation_has_every_page_once(root):
    """If this fails, correct the lists in docs/index.md."""
    pages = sources.pages(root)
    navigation = json.dumps(sources.navigation(pages["index.md"]))
    assert [name for name in pages if navigation.count(f'"{name}"') != 1] == []


def test_navigation_follows_the_headings():
    index = "# Top\n- **See** [X](x.md)\n## A\n### B\n- [`X`](x.md)\n## C\n- [D](d.md)"
    assert sources.navigation(index)[1:] == [
        {"A": [{"B": [{"X": "x.md"}]}]},
        {"C": [{"D": "d.md"}]},
    ]


@pytest.mark.parametrize(
    ("written", "adapted"),
    [
        ("[CI](../../CONTRIBUTING.md#ci)", "[CI](../contributing.md#ci)"),
        ("[`b`](b.md)", "[`b`](b.md)"),
        ("[a node](../../node/serve.py)", "a node (`node/serve.py`)"),
        ("[a node](../../examples/node.py)", "[a node](../examples/node-py.md)"),
        ("[all](../../examples)", "[all](../examples/index.md)"),
        ("[`paxos/`](../../paxos/)", "`paxos/`"),
        ("`calls[0](../../x)`", "`calls[0](../../x)`"),
        ("1. a\n   - b", "1. a\n\n    - b"),
        ("```\n- a\n  b\n```", "```\n- a\n  b\n```"),
        ("| a |\n|---|\n| `b\\|c` \\| |", "| a |\n|---|\n| `b|c` \\| |"),
    ],
)
def test_markdown_for_github_is_adapted(tmp_path, written, adapted):
    (tmp_path / "docs/how-to").mkdir(parents=True)
    (tmp_path / "docs/how-to/a.md").write_text(written)
    (tmp_path / "examples").mkdir()
    for name in [*sources.TOP_PAGES, "examples/node.py"]:
        (tmp_path / name).touch()
    assert sources.pages(tmp_path)["how-to/a.md"].strip() == adapted
