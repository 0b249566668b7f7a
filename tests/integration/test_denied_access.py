"""Commands that may not look somewhere say so, and never report that nothing is there."""

import io
import json
import os
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path
from unittest.mock import Mock

import pytest

from orchestrator.admin.current import make_current
from orchestrator.admin.unchecked import unchecked_newer_containers
from orchestrator.backends.docker import disk_commands, probe
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.offer import WantedCluster
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths

NO_PERMISSION = "no permission to use the Docker engine: run as a user in the group docker"
# File modes apply to root only without these capabilities.
OBEY_MODES = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"]
IS_ROOT = os.geteuid() == 0

pytestmark = [pytest.mark.needs("setpriv")] if IS_ROOT else []


def lab(home, words, code=0):
    """Run a command that obeys file modes, and return its output as one line."""
    done = subprocess.run(
        [*OBEY_MODES * IS_ROOT, sys.executable, "-m", "orchestrator", *words.split()],
        cwd=home,
        env={**os.environ, "PAXOS_LAB_HOME": str(home), "WORLD": ""},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
        timeout=240,
    )
    assert done.returncode == code, done.stdout + done.stderr
    if "--json" in words:
        json.loads(done.stdout)
    return " ".join(f"{done.stdout} {done.stderr}".split())


@pytest.fixture(autouse=True)
def engine(monkeypatch):
    """The path of the engine's socket, which does not exist yet. It must be short."""
    with tempfile.TemporaryDirectory(dir="/tmp") as folder:
        monkeypatch.setenv("DOCKER_HOST", f"unix://{folder}/engine")
        yield Path(folder, "engine")


@pytest.fixture
def silent_engine(engine):
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(engine))
        listener.listen()
        yield engine


@pytest.fixture
def denied_engine(silent_engine):
    silent_engine.chmod(0)


@pytest.fixture(scope="module")
def decided(tmp_path_factory):
    """A lab directory with one run, and with disks on which a value is chosen."""
    home = tmp_path_factory.mktemp("decided")
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DOCKER_HOST", f"unix://{home}/none")
        lab(home, "scenario basic --world local")
    return home


@pytest.fixture
def home(decided, tmp_path):
    return shutil.copytree(decided, tmp_path / "home", symlinks=True)


@pytest.fixture
def deny(home):
    """A function that makes paths unreadable. Root also gives them to another user."""
    modes = {}

    def deny(pattern):
        for path in home.glob(pattern):
            modes[path] = path.stat().st_mode
            path.chmod(0)
            if IS_ROOT:
                os.chown(path, 65_534, -1)
        return "fix it with `sudo chown -R root" if IS_ROOT else "permissions"

    yield deny
    for path, mode in modes.items():
        path.chmod(mode)


@pytest.mark.usefixtures("denied_engine")
class TestDeniedEngine:
    @pytest.mark.parametrize(
        ("words", "code"), [("down", 0), ("clean --force", 0), ("status", 2), ("kill n1", 2)]
    )
    def test_command_names_the_permission(self, tmp_path, words, code):
        output = lab(tmp_path, words, code)
        assert NO_PERMISSION in output
        for claim in ("Nothing is running", "nothing to remove", "found no", "no cluster is up"):
            assert claim not in output

    def test_scenario_says_why_it_runs_on_local_processes(self, tmp_path):
        assert NO_PERMISSION in lab(tmp_path, "scenario basic")

    def test_local_disks_are_shown_with_a_warning(self, home):
        output = lab(home, "state --json")
        assert NO_PERMISSION in output
        assert "apple" in output

    @pytest.mark.parametrize("words", ["demo --quiet", "down --world local"])
    def test_command_for_local_processes_does_not_mention_docker(self, tmp_path, words):
        assert "Docker" not in lab(tmp_path, words)


@pytest.mark.usefixtures("silent_engine")
class TestSilentEngine:
    @pytest.fixture(autouse=True)
    def short_wait(self, monkeypatch):
        monkeypatch.setattr(probe, "ANSWER_LIMIT_S", 0.01)

    def test_live_view_says_that_containers_were_not_checked(self, tmp_path):
        offer = WantedCluster(LabPaths(tmp_path), None, None).offer()
        assert offer.world == "local"
        assert "Containers were not checked" in offer.why

    def test_local_cluster_has_a_warning_only_if_containers_were_started_later(self, tmp_path):
        paths = LabPaths(tmp_path)
        local = ClusterSpec("local", 3)
        make_current(paths, local)
        make_current(paths, ClusterSpec("docker", 5))
        assert unchecked_newer_containers(paths, None, local)
        assert not unchecked_newer_containers(paths, "local", local)
        make_current(paths, local)
        assert not unchecked_newer_containers(paths, None, local)


def test_absent_engine_is_no_problem():
    assert not probe.engine_problem()


@pytest.mark.parametrize(
    ("pattern", "words", "code", "false_claim"),
    [
        ("state/local/5/n?/segment-*", "state", 0, "still empty"),
        ("state/local/5/n?/segment-*", "state --instance 1", 0, "No node has"),
        ("state/local/5/n?", "status", 2, "no state directories"),
        ("state/local", "clean --force", 0, "nothing to remove"),
        ("logs/*-basic", "check", 2, "no log"),
        ("logs/*-basic", "whatif logs/latest --at end", 2, "no log"),
        ("logs/*-basic/verdict.json", "runs", 0, "no runs"),
        ("logs", "runs", 2, "no runs"),
    ],
)
def test_unreadable_path_is_named_with_a_remedy(home, deny, pattern, words, code, false_claim):
    remedy = deny(pattern)
    output = lab(home, words, code)
    assert remedy in output
    assert false_claim not in output


def test_server_reports_a_run_that_its_list_leaves_out(home, deny):
    def run_list():
        code = (
            "import json, pathlib; from orchestrator.web.app import run_list; "
            "print(json.dumps(run_list(pathlib.Path('logs').resolve())))"
        )
        command = [*OBEY_MODES * IS_ROOT, sys.executable, "-c", code]
        return json.loads(subprocess.check_output(command, cwd=home))

    shutil.copytree(home / "logs/latest", home / "logs/renamed")
    assert list(run_list()) == ["runs"]
    remedy = deny("logs/renamed")
    content = run_list()
    assert [run["scenario"] for run in content["runs"]] == ["basic"]
    assert "logs/renamed" in content["read_problem"]
    assert remedy in content["read_problem"]


def test_down_does_not_take_unreadable_live_runs_for_none(home, deny):
    (home / "state/live").mkdir(exist_ok=True)
    remedy = deny("state/live")
    output = lab(home, "down")
    assert remedy in output
    assert "Nothing is running" not in output


def test_copy_of_a_volume_into_another_users_folder_gives_the_chown_command(tmp_path, monkeypatch):
    target = tmp_path / "state/docker/5/n1"
    target.mkdir(parents=True)
    archive = io.BytesIO()
    tarfile.open(fileobj=archive, mode="w").close()
    api = Mock(timeout=10, **{"get_archive.return_value": (iter([archive.getvalue()]), {})})
    real_lstat = Path.lstat
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(
        Path, "lstat", lambda path: Mock(st_uid=4_321) if path == target else real_lstat(path)
    )

    def remove(_path, *, ignore_errors=False):
        if not ignore_errors:
            raise PermissionError(13, "Permission denied", "segment-000001.jsonl")

    with monkeypatch.context() as patch:
        patch.setattr(shutil, "rmtree", remove)
        with pytest.raises(LabError, match=r"n1 belongs to .*`sudo chown -R"):
            disk_commands.copy_state(api, "n1", "/state", target)


def test_try_does_not_take_a_missing_program_for_a_directory_of_its_name(tmp_path):
    (tmp_path / "no-such-program").mkdir()
    (tmp_path / "x.js").touch()
    output = lab(tmp_path, "try -- no-such-program x.js", 2)
    assert "no-such-program" in output
    assert "is a directory" not in output
