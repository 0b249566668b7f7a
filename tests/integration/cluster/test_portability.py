"""Behaviour on other platforms, tested by removing the features that they lack."""

import contextlib
import errno
import fcntl
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import weakref
from pathlib import Path
from types import SimpleNamespace

import pytest

from node.state.files import NoLock, RealFiles
from node.state.formatting import format_all
from orchestrator.__main__ import main
from orchestrator.backends.base import Condition
from orchestrator.backends.local import cluster as local
from orchestrator.backends.local import fork_server
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import await_serving
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils import locks, system
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from orchestrator.utils.signals import interruptible_once
from paxos.explorer import Ended, Model, ModelError, explore, search
from paxos.explorer.plain_engine import PlainSearch
from paxos.storage import fsync

NOBODY = 65_534


class Apple:
    """The calls of a macOS whose file system has, or has not, ``F_FULLFSYNC``."""

    COMMAND = 51

    def __init__(self, monkeypatch: pytest.MonkeyPatch, refusal: int = 0) -> None:
        self.flushed: list[int] = []
        self.synced: list[int] = []
        self.refusal = refusal
        monkeypatch.delattr(os, "fdatasync", raising=False)
        monkeypatch.setattr(os, "fsync", self.synced.append)
        monkeypatch.setattr(fcntl, "F_FULLFSYNC", self.COMMAND, raising=False)
        monkeypatch.setattr(fcntl, "fcntl", self.fcntl)
        fsync._warn_of_weaker_sync.cache_clear()

    def fcntl(self, descriptor: int, command: int) -> int:
        """Apple's call, as far as it concerns a disk."""
        assert command == self.COMMAND
        if self.refusal:
            raise OSError(self.refusal, os.strerror(self.refusal))
        self.flushed.append(descriptor)
        return 0


class TestSync:
    def test_on_macos_the_drive_itself_is_flushed(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """Python on macOS has no fdatasync, and fsync there leaves data in the drive's cache."""
        apple = Apple(monkeypatch)
        assert format_all(tmp_path, "lab", (1, 2, 3))
        assert len(apple.flushed) >= 6
        assert apple.synced == []

    def test_file_system_without_full_sync_is_reported_once(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
    ) -> None:
        apple = Apple(monkeypatch, errno.ENOTSUP)
        assert format_all(tmp_path, "lab", (1, 2, 3))
        assert len(apple.synced) >= 6
        assert capsys.readouterr().err.count("does not support F_FULLFSYNC") == 1

    def test_failed_flush_is_not_retried_with_another_call(
        self, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """A second call could succeed falsely, because the pages may be marked clean."""
        apple = Apple(monkeypatch, errno.EIO)
        with pytest.raises(OSError, match="Input/output"):
            fsync.sync_content(7)
        assert apple.synced == []

    def test_no_other_code_syncs_directly(self, root: Path) -> None:
        """Only one module knows what each system guarantees."""
        calling = [
            str(path.relative_to(root))
            for package in ("node", "orchestrator", "paxos")
            for path in sorted((root / package).rglob("*.py"))
            if re.search(r"\bos\.f(data)?sync\b", path.read_text(encoding="utf-8"))
        ]
        assert calling == ["paxos/storage/fsync.py"]


class TestProcesses:
    def test_nodes_run_without_preloading_or_proc(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """As on macOS, where each node is a new interpreter."""
        other = fork_server.ForkServer(loads_ahead=False)
        monkeypatch.setattr(local, "FORK_SERVER", other)
        monkeypatch.setattr(local, "_PROCESSES", tmp_path / "none")
        cluster = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
        with contextlib.closing(other), contextlib.closing(cluster):
            cluster.open()
            with contextlib.closing(Clients(cluster)) as clients:
                await_serving(cluster, clients, cluster.members, 60)
            cluster.pause("n2")
            assert cluster.condition("n2") is Condition.PAUSED
            cluster.resume("n2")
            assert cluster.kill("n2").code == 137
            assert cluster.condition("n2") is Condition.EXITED

    def test_grpc_fork_support_is_disabled_on_macos(self) -> None:
        """Once a client has made a call, gRPC's fork handlers would kill new subprocesses."""
        program = (
            "import os, sys; sys.platform = 'darwin'; import orchestrator; "
            "print(os.environ['GRPC_ENABLE_FORK_SUPPORT'])"
        )
        done = subprocess.run(
            [sys.executable, "-c", program], capture_output=True, text=True, check=True, timeout=60
        )
        assert done.stdout == "false\n"

    def test_macos_reports_memory_in_bytes(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """Other systems report KiB."""
        assert system.peak_mib() > 10
        monkeypatch.setattr(resource, "getrusage", lambda _: SimpleNamespace(ru_maxrss=3 << 20))
        for platform, expected_mib in (("darwin", 3), ("linux", 3 * 1024)):
            monkeypatch.setattr(sys, "platform", platform)
            assert system.peak_mib() == expected_mib


class TestWithoutNumpy:
    @pytest.fixture(autouse=True)
    def _no_numpy(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """A machine that there is no wheel for."""
        monkeypatch.setitem(sys.modules, "numpy", None)
        monkeypatch.delitem(sys.modules, "paxos.explorer.arrays", raising=False)

    def test_model_checker_falls_back_to_the_plain_engine(self) -> None:
        model = Model(nodes=2, proposing=1, ballots=1)
        assert type(search(model)) is PlainSearch
        assert explore(model).ended is Ended.COMPLETE

    def test_requesting_the_arrays_engine_is_an_error(self) -> None:
        with pytest.raises(ModelError, match="`arrays` needs numpy, which is not installed"):
            search(Model(), engine="arrays")


class TestDirectories:
    @pytest.fixture
    def _no_locks(self, monkeypatch: pytest.MonkeyPatch) -> None:
        """A home on NFS without a lock service."""

        def flock(_handle: object, _how: int) -> None:
            raise OSError(errno.ENOLCK, os.strerror(errno.ENOLCK))

        monkeypatch.setattr(fcntl, "flock", flock)
        locks._warn_no_locks.cache_clear()

    @pytest.mark.usefixtures("_no_locks")
    def test_simulated_run_warns_and_continues_without_locks(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
    ) -> None:
        """A simulated run has no disks that another run could damage."""
        monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
        with pytest.raises(SystemExit) as ended:
            main(["scenario", "basic", "--world", "sim"])
        assert ended.value.code == 0
        assert capsys.readouterr().err.count("without locks") == 1
        main(["runs", "--keep", "0", "--force"])
        assert not list((tmp_path / "logs").glob("*-basic"))

    @pytest.mark.usefixtures("_no_locks")
    def test_disk_that_cannot_be_locked_is_reported(self, tmp_path: Path) -> None:
        """Two nodes on one directory could let two values be chosen."""
        cluster = LocalCluster(LabPaths(tmp_path), ClusterSpec("local", 3))
        refused = rf"3/n1 cannot be locked \(No locks available\).*{HOME_VARIABLE}=FOLDER"
        with contextlib.closing(cluster), pytest.raises(LabError, match=refused):
            cluster.open()
        # Where there are disks already each node finds out by itself.
        with pytest.raises(NoLock) as said:
            RealFiles(tmp_path / "state" / "local" / "3" / "n1").lock()
        cluster._stderr_path("n1").write_text(f"error: {said.value}\n", encoding="utf-8")
        assert re.search(refused, cluster.complaint("n1"))

    @pytest.mark.skipif(os.geteuid() != 0, reason="only root can leave files of root's behind")
    def test_files_owned_by_root_are_reported(self) -> None:
        with tempfile.TemporaryDirectory() as name:
            home = Path(name)
            os.chown(home, NOBODY, NOBODY)
            cluster = LocalCluster(LabPaths(home), ClusterSpec("local", 3))
            with contextlib.closing(cluster):
                cluster.own()
            os.seteuid(NOBODY)
            try:
                with pytest.raises(LabError) as refused:
                    cluster.own()
            finally:
                os.seteuid(0)
        assert re.search("belongs to root, probably after `sudo make`", str(refused.value))
        assert re.search(f"`sudo chown -R nobody {home}`", str(refused.value))

    @pytest.mark.skipif(os.geteuid() != 0, reason="only root can be somebody else for a moment")
    def test_checkout_of_another_user_is_rejected_for_runs(self) -> None:
        with tempfile.TemporaryDirectory() as name:
            paths = LabPaths(Path(name))
            os.seteuid(NOBODY)
            try:
                with pytest.raises(LabError) as refused, locks.writing(paths, paths.logs):
                    paths.logs.mkdir()
            finally:
                os.seteuid(0)
        assert re.search(
            f"logs cannot be written: Permission denied. Set {HOME_VARIABLE}=FOLDER",
            str(refused.value),
        )

    def test_unwritable_directory_is_reported_with_a_workaround(self, tmp_path: Path) -> None:
        error = OSError(errno.EROFS, os.strerror(errno.EROFS))
        message = locks.refusal(tmp_path, tmp_path / "state", error)
        assert re.search(f"Read-only file system. Set {HOME_VARIABLE}=FOLDER to store", message)


class TestClone:
    def test_clone_by_git_for_windows_has_the_same_bytes(self, root: Path, tmp_path: Path) -> None:
        """Such a clone is used in WSL, where scripts with CRLF do not run."""
        files = {
            ".gitattributes": (root / ".gitattributes").read_bytes(),
            "script": (root / ".ci" / "venv").read_bytes(),
            "picture.png": b"a picture that begins like text\r\nor two\n",
        }
        (tmp_path / "made").mkdir()
        for name, content in files.items():
            (tmp_path / "made" / name).write_bytes(content)
        someone = ["-c", "user.name=a", "-c", "user.email=a@localhost"]
        for words in (
            ["-C", "made", "init", "--quiet"],
            ["-C", "made", "add", "."],
            ["-C", "made", *someone, "commit", "--quiet", "-m", "All"],
            ["clone", "--quiet", "-c", "core.autocrlf=true", "made", "cloned"],
        ):
            subprocess.run(["git", *words], cwd=tmp_path, check=True, timeout=60)
        cloned = {name: (tmp_path / "cloned" / name).read_bytes() for name in files}
        assert cloned == files


class TestEnvironment:
    def test_user_modules_do_not_shadow_ours(self, tmp_path: Path) -> None:
        """A user's `PYTHONPATH` also reaches the orchestrator's subprocesses."""
        for name in ("orchestrator", "paxos", "node", "click", "grpc", "structlog"):
            (tmp_path / f"{name}.py").write_text("raise SystemExit('not the lab')\n", "utf-8")
        done = subprocess.run(
            [Path(sys.executable).with_name("paxos-lab"), "scenario", "basic", "--world", "local"],
            cwd=tmp_path,
            env={**os.environ, "PYTHONPATH": f":{tmp_path}", HOME_VARIABLE: str(tmp_path / "home")},
            capture_output=True,
            text=True,
            check=False,
            timeout=120,
        )
        assert done.returncode == 0, done.stderr
        assert "Safety held" in done.stdout

    def test_ctrl_c_during_start_up_is_silent(self) -> None:
        program = (
            "import os, signal, sys\n"
            "from importlib.metadata import entry_points\n"
            "class Interrupted:\n"
            "    def find_spec(name, *_):\n"
            "        if name == 'orchestrator': os.kill(os.getpid(), signal.SIGINT)\n"
            "(command,) = entry_points(group='console_scripts', name='paxos-lab')\n"
            "sys.meta_path.insert(0, Interrupted)\n"
            "command.load()()\n"
        )
        done = subprocess.run(
            [sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=60
        )
        assert (done.returncode, done.stdout, done.stderr) == (-signal.SIGINT, "", "")


def test_ctrl_c_is_not_lost_in_a_finalizer() -> None:
    """Otherwise the web server keeps running, and treats each later Ctrl-C as the second."""

    def serve() -> None:
        weakref.finalize(set(), signal.raise_signal, signal.SIGINT)
        threading.Event().wait(30)

    with pytest.raises(KeyboardInterrupt), interruptible_once():
        serve()


def test_two_runs_never_take_the_same_port(monkeypatch: pytest.MonkeyPatch) -> None:
    """Both search from the same port, and no node listens yet."""
    monkeypatch.setattr(local.random, "randrange", lambda _count: 0)
    with contextlib.ExitStack() as first, contextlib.ExitStack() as other:
        assert next(local.free_ports(first)) != next(local.free_ports(other))
