"""Comments and document markers do not change what a scenario file says."""

import random

import pytest
from ruamel.yaml import YAML
from ruamel.yaml.error import YAMLError

from orchestrator.scenarios.yaml_parser import Document
from orchestrator.utils.errors import LabError
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH

FILES = sorted((ROOT / "scenarios").rglob("*.yaml"))
TEXT = "title: A comment\npredict:  # ask the class\n  Which value?\n\nsteps:\n  - kill: n1\n"
DATA = {"title": "A comment", "predict": "Which value?", "steps": [{"kill": "n1"}]}


def document_of(text, folder):
    (folder / "s.yaml").write_text(text, encoding="utf-8")
    return Document(folder / "s.yaml")


def with_comments(text, draw):
    """Add comments above a line, after it, or between its key and its value."""
    rows = text.split("\n")
    for index in draw.sample(range(len(rows)), 6):
        row = rows[index]
        key, colon, value = row.partition(": ")
        indent = " " * (len(row) - len(row.lstrip("- ")) + 2)
        rows[index] = draw.choice(
            [
                f"{' ' * draw.randrange(6)}# above\n{row}",
                f"{row}  # after",
                f"{key}:  # between\n{indent}{value}\n" if colon else f"{row}\n",
            ]
        )
    return "\n".join(rows)


def test_valid_file_with_random_comments_has_the_data_that_a_plain_parser_finds(tmp_path):
    draw, valid_count = random.Random(1), 0
    paths = FILES * 5 if THOROUGH else draw.sample(FILES, 20)
    for path in paths:
        text = with_comments(path.read_text(encoding="utf-8"), draw)
        try:
            expected = YAML(typ="safe").load(text)
        except YAMLError:
            with pytest.raises(LabError):
                document_of(text, tmp_path)
        else:
            valid_count += 1
            assert document_of(text, tmp_path).plain(()) == expected, text
    assert valid_count >= len(paths) // 4


@pytest.mark.parametrize("end", ["", "---", "---\n", "---\n# notes\n\n---\n", "...\n---\n...\n"])
def test_empty_documents_at_the_end_are_skipped(end, tmp_path):
    document = document_of(TEXT + end, tmp_path)
    assert document.plain(()) == DATA
    assert document.line_of(("steps", 0)) == 6


@pytest.mark.parametrize("second", ["title: Another\n", "notes\n", "- kill: n2\n"])
def test_second_document_is_refused_at_its_line(second, tmp_path):
    with pytest.raises(LabError, match=r"s\.yaml:7: a second YAML document"):
        document_of(f"{TEXT}---\n{second}", tmp_path)
