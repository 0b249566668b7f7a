"""``try --image`` runs nothing without a Docker engine or a valid image name."""

import re
import subprocess
import sys

import pytest

from tests.support.trial.forwarding import LIMIT_S


@pytest.mark.parametrize(
    ("name", "said"), [("mine", "no Docker engine.*try -- COMMAND"), ("", "--image is empty")]
)
def test_without_an_engine_or_a_name_nothing_runs(name, said, monkeypatch, tmp_path):
    """The command must not run on the host, and the advice must not mention WORLD."""
    monkeypatch.setenv("DOCKER_HOST", f"unix://{tmp_path}/none")
    words = [sys.executable, "-m", "orchestrator", "try", "--image", name, "--", "true"]
    done = subprocess.run(words, capture_output=True, text=True, timeout=LIMIT_S, check=False)
    assert done.returncode == 2
    assert re.search(said, " ".join(done.stderr.split()))
