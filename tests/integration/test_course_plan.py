"""The commands of docs/how-to/teach-a-class.md work as written, in a lecturer's own folder."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from orchestrator.trial.classes.confinement import can_confine
from tests.support.core.submissions import RIGHT, write_submissions
from tests.support.paths import ROOT

PAGE = (ROOT / "docs/how-to/teach-a-class.md").read_text("utf-8")
DRAW, GRADE_EXERCISES, GRADE_STORE = re.findall(r"(?s)```sh\n(.*?)```", PAGE)


@pytest.fixture(autouse=True)
def _in_course_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("PATH", str(Path(sys.executable).parent), prepend=os.pathsep)


def run(script, exit_code=0):
    done = subprocess.run(["sh", "-ec", script], capture_output=True, text=True, check=False)
    assert done.returncode == exit_code, done.stdout + done.stderr
    return done.stdout


def test_trace_of_the_guide_becomes_a_slide():
    guide = (ROOT / "docs/how-to/write-a-scenario.md").read_text("utf-8")
    trace = re.search(r"(?s)`trace\.yaml`:\n\n```yaml\n(.*?)```", guide)[1]
    Path("trace.yaml").write_text(trace, "utf-8")
    run(DRAW)
    slide = Path("slide.md").read_text("utf-8")
    assert "```mermaid" in slide
    assert "Prepare(4.n3)" in slide


@pytest.mark.skipif(not can_confine(), reason="needs Linux with Landlock")
def test_each_student_gets_a_grade_and_feedback():
    write_submissions(Path("submissions"), {"ada": RIGHT})
    run(GRADE_EXERCISES)
    assert "passed" in Path("grades.csv").read_text("utf-8")
    assert "passed" in Path("feedback/ada.md").read_text("utf-8")


@pytest.mark.skipif(not can_confine(), reason="needs Linux with Landlock")
def test_each_store_gets_a_result_for_each_stage():
    run("paxos-lab try --skeleton store stores/ada")
    assert run(GRADE_STORE, exit_code=1).count("FAILED") == 4
    assert "store.stage4" in Path("stores.csv").read_text("utf-8")
