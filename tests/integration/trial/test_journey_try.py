"""A user runs ``paxos-lab try`` on a correct and on a wrong implementation, with all its defaults."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.trial.programs import EXAMPLES, HERE

pytestmark = [pytest.mark.cold, pytest.mark.timeout(400)]


@pytest.fixture
def lab(tmp_path):
    """Return a function that runs the installed command and verifies that it leaves only logs."""

    def run(*words):
        (temporary := tmp_path / "tmp").mkdir(exist_ok=True)
        done = subprocess.run(
            [Path(sys.executable).with_name("paxos-lab"), *words],
            cwd=tmp_path,
            env={**os.environ, "TMPDIR": str(temporary), "PAXOS_LAB_HOME": str(tmp_path)},
            capture_output=True,
            text=True,
            check=False,
        )
        assert not [*temporary.iterdir(), *tmp_path.glob("__pycache__"), *tmp_path.glob("state")]
        return done

    return run


def test_acceptor_from_the_paper_passes(lab, tmp_path):
    """The paper's acceptor refuses a repeated Prepare, always writes, and accepts 1 after 2."""
    source = (EXAMPLES / "acceptor_class.py").read_text()
    (tmp_path / "mine.py").write_text(source)
    done = lab("try", "mine.py")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "Passed: 4 of 4 parts." in done.stdout
    run = tmp_path / "logs/latest"
    assert json.loads((run / "run.json").read_text())["classes"]["text"] == source
    checked = lab("check", run)
    assert checked.returncode == 0
    assert "broken" not in checked.stdout


def test_program_that_forgets_its_vote_fails_and_check_confirms_it(lab):
    done = lab("try", "--", sys.executable, HERE / "acceptor.py", "log", "forgets-pair")
    assert done.returncode == 1, done.stdout + done.stderr
    assert "The acceptor forgets the proposal it accepted when it is killed." in done.stdout
    checked = lab("check")
    assert checked.returncode == 1
    assert "reports nothing" in " ".join(checked.stdout.split())
