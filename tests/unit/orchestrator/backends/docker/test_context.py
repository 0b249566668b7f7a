"""The orchestrator uses the same engine as the ``docker`` command."""

import contextlib
import gc
import hashlib
import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from orchestrator.backends.docker.cluster import DockerCluster
from orchestrator.backends.docker.context import engine_address, other_machine
from orchestrator.backends.docker.engine import _address, connect
from orchestrator.backends.docker.inventory import running_containers
from orchestrator.backends.docker.probe import engine_answers, may_have_lab_containers
from orchestrator.backends.docker.provision import start_majority, start_temporary
from orchestrator.backends.docker.teardown import take_down
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from tests.support.fakes import pretended_engine


@pytest.fixture
def engine() -> Iterator[str]:
    with pretended_engine() as engine:
        yield engine.address


@pytest.fixture(autouse=True)
def config(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder for Docker's own settings, and nothing in the environment."""
    for name in ("DOCKER_HOST", "DOCKER_CONTEXT", "DOCKER_TLS_VERIFY", "DOCKER_CERT_PATH"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path))
    return tmp_path


def add_context(config: Path, name: str, address: str, *, is_current: bool = False) -> None:
    """Write the files of `docker context create` and `docker context use`."""
    folder = config / "contexts" / "meta" / hashlib.sha256(name.encode()).hexdigest()
    folder.mkdir(parents=True)
    endpoints = {"docker": {"Host": address, "SkipTLSVerify": False}}
    meta = {"Name": name, "Metadata": {}, "Endpoints": endpoints}
    (folder / "meta.json").write_text(json.dumps(meta), encoding="utf-8")
    settings = {"currentContext": name} if is_current else {}
    (config / "config.json").write_text(json.dumps(settings), encoding="utf-8")


def test_a_context_names_the_engine(config: Path, engine: str) -> None:
    """Docker Desktop, Colima and rootless engines are found this way."""
    add_context(config, "colima", engine, is_current=True)
    assert engine_answers()
    with contextlib.closing(connect()) as api:
        assert api.ping()


def test_context_is_found_without_a_config_file(
    config: Path, engine: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """`docker context create` does not write that file; only `docker context use` does."""
    add_context(config, "colima", engine)
    (config / "config.json").unlink()
    monkeypatch.setenv("HOME", str(config))
    monkeypatch.setenv("DOCKER_CONTEXT", "colima")
    with contextlib.closing(connect()) as api:
        assert api.ping()


def test_certificates_of_a_context_are_used_and_verified(config: Path) -> None:
    add_context(config, "secure", "tcp://127.0.0.1:2376", is_current=True)
    assert not _address()["tls"]
    folder = config / "contexts" / "tls" / hashlib.sha256(b"secure").hexdigest() / "docker"
    folder.mkdir(parents=True)
    files = [str(folder / name) for name in ("ca.pem", "cert.pem", "key.pem")]
    for file in files:
        Path(file).touch()
    tls = _address()["tls"]
    assert ([tls.ca_cert, *tls.cert], tls.verify) == (files, True)


def test_the_environment_comes_first(
    config: Path, engine: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The order is that of the ``docker`` command."""
    add_context(config, "other", "unix:///nowhere.sock", is_current=True)
    assert not engine_answers()
    monkeypatch.setenv("DOCKER_HOST", engine)
    assert engine_answers()
    with contextlib.closing(connect()) as api:
        assert api.ping()
    monkeypatch.delenv("DOCKER_HOST")
    monkeypatch.setenv("DOCKER_CONTEXT", "default")
    assert engine_address() == "unix:///var/run/docker.sock"


def test_only_an_empty_list_from_the_engine_rules_out_containers(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    with pretended_engine() as engine:
        monkeypatch.setenv("DOCKER_HOST", engine.address)
        assert not may_have_lab_containers()
        engine.add("containers", "paxos-lab-5_n1", {"lab.paxos": "1"}, "exited")
        assert may_have_lab_containers()
        monkeypatch.setattr(engine, "answer", lambda *_: None)
        assert may_have_lab_containers(), "the engine replied with an error"
    assert may_have_lab_containers(), "the engine has stopped"


def test_missing_context_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DOCKER_CONTEXT", "gone")
    assert not engine_answers()
    with pytest.raises(LabError, match="context 'gone' does not exist: `docker context ls`"):
        connect()


# The SDK leaves its socket to the collector where nobody answers.
@pytest.mark.filterwarnings("ignore::pytest.PytestUnraisableExceptionWarning")
def test_an_engine_that_does_not_answer_is_named(config: Path) -> None:
    add_context(config, "stopped", "unix:///nowhere.sock", is_current=True)
    with pytest.raises(LabError, match=r"no Docker engine answers at unix:///nowhere\.sock"):
        connect()
    gc.collect()


@pytest.mark.parametrize(
    ("address", "machine"),
    [
        (None, None),
        ("unix:///var/run/docker.sock", None),
        ("npipe:////./pipe/docker_engine", None),
        ("tcp://127.0.0.1:2375", None),
        ("localhost:2375", None),
        ("tcp://192.0.2.7:2376", "192.0.2.7"),
        ("ssh://ann@192.0.2.7", "192.0.2.7"),
    ],
)
def test_address_shows_whether_the_engine_is_local(
    address: str | None, machine: str | None
) -> None:
    """The check uses only local information and sends nothing."""
    assert other_machine(address) == machine


def test_nothing_starts_on_a_remote_engine(
    engine: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its nodes would be unreachable, but existing clusters can be taken down."""
    monkeypatch.setenv("DOCKER_HOST", engine)
    for module in ("backends.docker.engine", "backends.docker.inventory"):
        monkeypatch.setattr(f"orchestrator.{module}.other_machine", lambda _address: "nas")
    paths = LabPaths(tmp_path)
    refusal = r"another machine, nas, .*`docker context ls` .*--world local"
    with pytest.raises(LabError, match=refusal):
        start_majority(paths, ClusterSpec("docker", 3), print)
    with pytest.raises(LabError, match=refusal):
        DockerCluster(paths, 3)
    with pytest.raises(LabError, match=refusal):
        start_temporary(
            paths, ClusterSpec("docker", 3, disks=DiskUse.TEMPORARY, manual=True), print
        )
    assert running_containers() == []
    assert not take_down(paths, [3], print)
