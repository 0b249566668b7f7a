"""``paxos-lab check``: what comes through a pipe, and what is too much for a terminal."""

import json
import os
import subprocess
import sys
import threading
from pathlib import Path

from click.testing import CliRunner

from orchestrator.__main__ import app
from paxos.checker import check_lines
from paxos.events import encode
from tests.support.core.checker_cases import GOOD
from tests.support.core.log_builder import build

PLAIN = b"".join(map(encode, build(GOOD)))


class TestPipes:
    def test_a_log_can_be_piped_in(self) -> None:
        """It is read once, and judged and replayed and asked why all the same."""
        for words in (["check", "-"], ["check", "-", "--why", "all"]):
            done = CliRunner().invoke(app, words, input=PLAIN)
            assert done.exit_code == 0, done.output
            assert "Safety held: 9 rules checked over" in done.output

    def test_so_can_one_by_a_name_in_the_file_system(self, tmp_path: Path) -> None:
        """As ``check <(...)`` gives it."""
        pipe = tmp_path / "63"
        os.mkfifo(pipe)
        writer = threading.Thread(target=pipe.write_bytes, args=(PLAIN,))
        writer.start()
        done = CliRunner().invoke(app, ["check", str(pipe)])
        writer.join()
        assert done.exit_code == 0, done.output

    def test_what_is_wrong_with_it_is_told_of_the_pipe(self) -> None:
        """And not of where it was kept."""
        command = [sys.executable, "-m", "orchestrator", "check", "/dev/stdin"]
        done = subprocess.run(command, input=b"<html>", capture_output=True, check=False)
        assert done.returncode == 2
        assert done.stderr.startswith(b"error: standard input is not a log: it is a page")


def test_what_is_too_much_for_the_text_is_where_it_says(tmp_path: Path) -> None:
    """A run has its verdict.json; who checks a log gets all as JSON."""
    path = tmp_path / "events.jsonl"
    lines = [line for line in build(GOOD) if line["seq"] % 3]
    path.write_bytes(b"".join(map(encode, lines)))
    told = CliRunner().invoke(app, ["check", str(path)]).output
    hidden = len(check_lines(lines).unknown) - 5
    assert hidden > 0
    assert f"- and {hidden} more (--json shows all)" in told
    assert "verdict.json" not in told
    assert f"- and {hidden} more in verdict.json" in check_lines(lines).as_text()
    asked = CliRunner().invoke(app, ["check", str(path), "--json"]).output
    assert len(json.loads(asked)["unknown"]) == hidden + 5
