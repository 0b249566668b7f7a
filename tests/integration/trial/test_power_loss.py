"""``acceptor.power`` passes storage designs that sync, and no others."""

import ctypes
import os

import pytest

from orchestrator.trial.acceptor import checks, power_loss, traced_power
from orchestrator.trial.report import Outcome
from tests.support.skips import missing_tool
from tests.support.thorough import if_thorough
from tests.support.trial.bounds import one_crash
from tests.support.trial.programs import HERE, python, trial


@pytest.fixture(autouse=True)
def _setting(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    if not traced_power.works():
        missing_tool("needs strace")
    one_crash(monkeypatch)


def _result(design):
    return checks.power_lost(trial(python(HERE / "storing_acceptor.py", *design.split())))


@pytest.mark.parametrize(
    "design",
    [
        "sqlite journal_mode=wal synchronous=full",
        "append O_DSYNC",
        "append fdatasync debug-log tries-io_uring",
        "append child",
        "append syncfs",
        "rename file directory from-tmpdir",
        *if_thorough("sqlite", "append O_SYNC", "append reopened", "append thread", "append sync"),
    ],
)
def test_design_that_syncs_passes(design):
    result = _result(design)
    assert result.outcome is Outcome.KEPT, result


@pytest.mark.parametrize(
    "design",
    [
        "rename file",
        "rename directory",
        "sqlite journal_mode=wal synchronous=normal",
        "mmap",
        *if_thorough("rename", "append only-directory", "sqlite synchronous=off"),
    ],
)
def test_design_with_a_missing_sync_fails_and_names_the_file(design):
    """The first attempt fails, even where the real file system would hide the mistake."""
    result = _result(design)
    assert (result.outcome, result.detail) == (Outcome.BROKEN, "reproduced"), result
    assert result.rule in ("R1", "R2")
    assert "(unsynced: 'state" in "\n".join(result.story)


def test_mmap_with_msync_is_not_checked():
    """The trace does not show which writes came before the sync."""
    result = _result("mmap msync")
    assert result.outcome is Outcome.NOT_CHECKED, result
    assert "'state' is written through mmap" in result.detail


def test_program_that_needs_io_uring_is_not_checked():
    """The trial disables io_uring, so the failure to start is not the program's mistake."""
    if (ring := ctypes.CDLL(None).syscall(425, 1, ctypes.create_string_buffer(120))) < 0:
        pytest.skip("this system has no io_uring")
    os.close(ring)
    result = _result("append fdatasync needs-io_uring")
    assert result.outcome is Outcome.NOT_CHECKED, result
    assert "io_uring" in result.detail


def test_without_strace_a_program_can_fail_but_not_pass(monkeypatch, tmp_path):
    """The page cache can prove that a sync is missing, but not that none is."""
    monkeypatch.setenv("PATH", "/nowhere")
    result = _result("append fdatasync")
    assert result.outcome is Outcome.NOT_CHECKED, result
    assert "needs strace" in result.detail
    if power_loss.can_be_lost(tmp_path):
        # A sync by any other process spoils an attempt.
        assert any(_result("append").outcome is Outcome.BROKEN for _ in range(10))
