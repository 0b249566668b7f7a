"""Tests of writing a run directory: staging, clean-up and parallel checking of long runs."""

import fcntl
import json
import os
import re
import subprocess
import sys
import tomllib
from collections.abc import Callable
from pathlib import Path

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.results import writer as collecting
from orchestrator.results.checking import Replay, check_and_explain, replaying
from orchestrator.results.staging import aside_of, clear_leftovers, held, made, part_of
from orchestrator.results.writer import Result, collect
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.simulation import play_sim
from paxos.check import check_and_replay_path
from paxos.checker import explain_path

RUN = "20261128-010203-live"


@pytest.fixture(scope="module")
def gone() -> int:
    """Return the ID of a process that has exited."""
    done = subprocess.Popen([sys.executable, "-c", ""])
    done.wait()
    return done.pid


def collected(home: Path, report_progress: Callable[[str], None] = lambda _: None) -> Result:
    """Simulate, check and write a run."""
    place, played = play_sim(read_scenario(find_scenario("disk-faults")), 5, 7, RUN)
    return collect(LabPaths(home), place, played, report_progress)


def test_run_json_and_the_command_line_name_the_version_of_the_project(root, tmp_path):
    version = tomllib.loads((root / "pyproject.toml").read_text("utf-8"))["project"]["version"]
    assert re.fullmatch(r"\d+\.\d+\.\d+", version)
    table = json.loads((collected(tmp_path).folder / "run.json").read_bytes())
    assert table["lab_version"] == version
    assert CliRunner().invoke(app, ["--version"]).output.split()[-1] == version


@pytest.mark.parametrize(("name", "protocol"), [("basic", None), ("multi-leader-crash", "multi")])
def test_run_json_names_the_protocol_only_for_multi_paxos(tmp_path, name, protocol):
    scenario = read_scenario(find_scenario(name))
    result = collect(LabPaths(tmp_path), *play_sim(scenario, scenario.node_counts[0], 1, RUN))
    assert json.loads((result.folder / "run.json").read_bytes()).get("protocol") == protocol
    assert result.exit_code == 0


class TestLongRun:
    def test_parallel_and_serial_writing_give_the_same_files(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        messages: list[str] = []
        short = collected(tmp_path / "short", messages.append).folder
        monkeypatch.setattr(collecting, "LONG_COUNT", 1)
        long = collected(tmp_path / "long").folder
        names = {path.name for path in short.iterdir()}
        assert {path.name for path in long.iterdir()} == names
        for name in names:
            assert (long / name).read_bytes() == (short / name).read_bytes(), name
        assert [re.sub(r"\d+", "N", sentence) for sentence in messages] == [
            "Merging and writing N events.",
            "Checking N events.",
        ]

    def test_huge_run_has_the_same_files_and_no_index(self, tmp_path, monkeypatch) -> None:
        """The index is built in memory, so it waits until the web UI opens the run."""
        short = collected(tmp_path / "short").folder
        monkeypatch.setattr(collecting, "LONG_COUNT", 1)
        monkeypatch.setattr("paxos.check._LONG_BYTES", 1)
        huge = collected(tmp_path / "huge").folder
        assert {path.name: path.read_bytes() for path in huge.iterdir()} == {
            path.name: path.read_bytes() for path in short.iterdir()
        }

    def test_single_read_gives_the_same_verdict_and_explanations(self, tmp_path: Path) -> None:
        folder = collected(tmp_path).folder
        verdict, whys = check_and_explain(folder, is_long=False)
        assert verdict.as_json() == check_and_replay_path(folder).as_json()
        assert whys == explain_path(folder)

    def test_failed_job_is_redone_by_the_caller(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """A worker may run out of memory, for example. The verdict is the same."""
        folder = collected(tmp_path).folder
        monkeypatch.setattr(Replay, "result", lambda _work: None)
        verdict, _ = check_and_explain(folder, is_long=True)
        assert verdict.as_json() == check_and_replay_path(folder).as_json()

    def test_worker_ignores_modules_in_the_current_directory(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """A student's ``paxos.py`` in the current directory must not shadow the package."""
        folder = collected(tmp_path).folder
        for name in ("orchestrator", "paxos"):
            (tmp_path / f"{name}.py").write_text("raise SystemExit('not the lab')\n", "utf-8")
        monkeypatch.chdir(tmp_path)
        with replaying(folder) as work:
            assert work.result() is not None

    def test_job_stops_when_its_context_exits(self, tmp_path: Path) -> None:
        with replaying(tmp_path) as work:
            assert work.result() is None
        with pytest.raises(RuntimeError), replaying(collected(tmp_path).folder) as work:
            raise RuntimeError
        assert work._process.returncode is not None


class TestLeftovers:
    @pytest.fixture
    def logs(self, tmp_path: Path) -> Path:
        """Create an empty directory for runs."""
        return tmp_path

    def test_leftovers_of_a_dead_process_are_removed(self, logs: Path, gone: int) -> None:
        """The events of its live run become a run again, unless that run was written."""
        (logs / f".{RUN}.lab-part.{gone}").mkdir()
        (logs / f".{RUN}.lab-feed.{gone}").mkdir()
        (logs / f".{RUN}.lab-feed.{gone}" / "events.jsonl").write_text("{}")
        (logs / f".{RUN}-2.lab-feed.{gone}").mkdir()
        (logs / f"{RUN}-2").mkdir()
        (logs / f".latest-{gone}").symlink_to(RUN)
        clear_leftovers(logs)
        assert sorted(path.name for path in logs.iterdir()) == [RUN, f"{RUN}-2"]
        assert (logs / RUN / "events.jsonl").exists()

    def test_directories_in_use_or_not_ours_are_kept(self, logs: Path, gone: int) -> None:
        elsewhere = logs / "elsewhere"
        elsewhere.mkdir()
        (elsewhere / "kept").touch()
        part_of(logs, RUN).mkdir()
        aside_of(logs, RUN).mkdir()
        for name in (
            f".cache.{gone}",
            f"{RUN}.lab-part.{gone}",
            f".{RUN}.lab-part.mine",
            f".{RUN}.lab-part.{gone}.x",
            # A person's own, which merely looks alike.
            f".{RUN}.{gone}",
            f".{RUN}.feed.{gone}",
            f".{RUN}-my.notes.{gone}",
        ):
            (logs / name).mkdir()
        (logs / f".latest-{gone}").symlink_to(elsewhere)
        (logs / f".{RUN}-2.lab-part.{gone}").symlink_to(elsewhere)
        (logs / f".{RUN}-3.lab-part.{gone}").write_text("a file")
        locked = logs / f".{RUN}-4.lab-part.{gone}"
        locked.mkdir()
        before = sorted(logs.iterdir())
        with held(locked):
            clear_leftovers(logs)
        assert sorted(logs.iterdir()) == before
        assert (elsewhere / "kept").exists()
        clear_leftovers(logs)
        assert not locked.exists()

    def test_lock_survives_the_rename(self, logs: Path) -> None:
        (logs / "a").mkdir()
        with held(logs / "a"):
            (logs / "a").rename(logs / "b")
            handle = os.open(logs / "b", os.O_RDONLY)
            with pytest.raises(BlockingIOError):
                fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
            os.close(handle)

    def test_directory_removed_before_locking_is_recreated(
        self, logs: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """Another orchestrator removes it before the lock is taken, or while it is awaited."""
        flock, removals = fcntl.flock, iter([True, False])

        def flock_late(handle: int, how: int) -> None:
            if how == fcntl.LOCK_SH and next(removals):
                (logs / "part").rmdir()
            flock(handle, how)

        monkeypatch.setattr(fcntl, "flock", flock_late)
        with made(logs / "part"):
            assert (logs / "part").is_dir()
            handle = os.open(logs / "part", os.O_RDONLY)
            with pytest.raises(BlockingIOError):
                fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
            os.close(handle)
        with pytest.raises(FileExistsError), made(logs / "part"):
            pass

    def test_directory_removed_before_opening_is_recreated(
        self, logs: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """This is the same race, a moment earlier."""
        opened, removals = os.open, iter([True, False])

        def open_late(path: Path, flags: int) -> int:
            if next(removals):
                path.rmdir()
            return opened(path, flags)

        monkeypatch.setattr(os, "open", open_late)
        with made(logs / "part"):
            assert (logs / "part").is_dir()

    def test_writing_a_run_clears_leftovers_first(self, tmp_path: Path, gone: int) -> None:
        clear_leftovers(tmp_path / "nowhere")
        left = tmp_path / "logs" / f".{RUN}-9.lab-part.{gone}"
        left.mkdir(parents=True)
        collected(tmp_path)
        assert not left.exists()
