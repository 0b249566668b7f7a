"""The trial passes six safe but unusual programs, and fails six that are subtly wrong."""

import json
import re
import sys

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.trial import try_command
from tests.support.skips import missing_tool
from tests.support.thorough import THOROUGH
from tests.support.trial.bounds import bound, few_sequences
from tests.support.trial.programs import HERE

FOLDER = HERE / "dozen"
ROWS = re.findall(
    r"^\| `(\w+\.py)` \| (safe|wrong) \| .* \| `([\w.]+)` \| `paxos-lab try .*` \|$",
    (FOLDER / "README.md").read_text("utf-8"),
    re.MULTILINE,
)
SAMPLE = {
    "file_per_vote.py",
    "two_slots.py",
    "syncs_before_flush.py",
    "round_in_32_bits.py",
    "node_adds_up_promises.py",
}
"""The short list. The wrong class is in that of test_classes.py."""


def test_table_lists_every_program():
    """A row that the pattern misses would not be tested."""
    assert sorted(row[0] for row in ROWS) == sorted(file.name for file in FOLDER.glob("[a-z]*.py"))
    assert {row[0] for row in ROWS} >= SAMPLE


@pytest.mark.parametrize(
    ("name", "kind", "part"), [row for row in ROWS if THOROUGH or row[0] in SAMPLE]
)
def test_program_gets_the_grade_in_the_table(name, kind, part, tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    # The optional cases would use up the generous time limit.
    monkeypatch.setattr("orchestrator.trial.proposer.checks._batches", lambda _: [])
    few_sequences(monkeypatch)
    bound(monkeypatch, "acceptor.checks._MAX_KILLED_WRITES", 3)
    command = [] if name.startswith("class_") else ["--", sys.executable]
    words = ["--json", "--time=170", f"--only={part}", *command, str(FOLDER / name)]
    run = CliRunner().invoke(try_command, words, catch_exceptions=False)
    (result,) = (row for row in json.loads(run.stdout)["parts"] if row["name"] == part)
    if result["detail"].startswith("needs "):
        missing_tool(result["detail"])
    assert result["outcome"] == ("kept" if kind == "safe" else "broken"), result
