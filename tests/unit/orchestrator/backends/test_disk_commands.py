"""Advice follows from what the node's disk commands really print, and streams have a timeout."""

import json
import os
import shutil
import threading
from pathlib import Path
from unittest.mock import Mock

import pytest

from node.__main__ import main
from node.state.failure_codes import FailureCode
from node.state.files import RealFiles
from node.state.formatting import make_ready
from orchestrator.backends.docker import cluster, provision
from orchestrator.backends.docker.disk_commands import (
    CommandFailed,
    answer_of,
    copy_state,
    parse_survey,
)
from orchestrator.backends.docker.images import container_code
from orchestrator.backends.docker.streams import with_timeout
from orchestrator.backends.multi.volume_swapper import VolumeSwapper
from orchestrator.backends.timeouts import LabTimeout
from orchestrator.backends.topology import Layout
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths

LAYOUT = Layout(3)


@pytest.fixture
def node(tmp_path, capsys):
    """Format three disks, and return a function that runs a disk command on them."""
    make_ready(tmp_path, "demo", (1, 2, 3))

    def run(*command):
        flags = ["--cluster", "demo", "--members", "n1,n2,n3", "--root", str(tmp_path)]
        code = main([*command, *flags])
        return code, *capsys.readouterr()

    return run


def engine_with(code, output, errors):
    """Return an engine whose container has exited with this code and output."""
    api = Mock(**{"wait.return_value": {"StatusCode": code}, "containers.return_value": []})
    api.logs = lambda _, stdout, stderr: (output * stdout + errors * stderr).encode()
    return api


def lose(folder, _monkeypatch):
    shutil.rmtree(folder)


def damage(folder, _monkeypatch):
    max(folder.glob("segment-*")).write_bytes(b"damaged")


def forbid_writes(folder, monkeypatch):
    access = os.access
    monkeypatch.setattr(os, "access", lambda path, mode: path != folder and access(path, mode))


def forbid_reads(folder, monkeypatch):
    read = RealFiles.read

    def checked(files, *arguments):
        if Path(str(files)) == folder:
            raise PermissionError(13, "Permission denied")
        return read(files, *arguments)

    monkeypatch.setattr(RealFiles, "read", checked)


def fill(folder, monkeypatch):
    usage = shutil.disk_usage
    monkeypatch.setattr(shutil, "disk_usage", lambda p: (1, 1, 0) if p == folder else usage(p))


@pytest.mark.parametrize(
    ("fault", "target"),
    [(lose, "clean"), (damage, "clean"), (forbid_writes, "state"), (forbid_reads, "state")],
)
def test_advice_for_too_few_disks_does_not_depend_on_the_message(
    node, tmp_path, monkeypatch, fault, target
):
    for name in ("n2", "n3"):
        fault(tmp_path / name, monkeypatch)
    code, output, _ = node("format-all", "--majority")
    for name in ("remove_stranded", "compose_up"):
        monkeypatch.setattr(provision, name, Mock())
    with pytest.raises(LabError, match=f"reworded. `make {target} "):
        provision.make_disks_ready(engine_with(code, output, "error: reworded"), LAYOUT, Mock())


@pytest.mark.parametrize("has_output", [True, False])
def test_failure_code_does_not_come_from_the_message(node, tmp_path, has_output):
    code, output, _ = node("format-all", "--identity-file", str(tmp_path / "missing" / "identity"))
    output = output if has_output else ""
    with pytest.raises(CommandFailed) as caught:
        answer_of(engine_with(code, output, "error: Fix those disks"), "format")
    assert caught.value.code is FailureCode.OTHER


@pytest.mark.parametrize(
    ("fault", "advised"), [(forbid_reads, [2]), (forbid_writes, [2]), (fill, []), (damage, [])]
)
def test_chown_is_advised_only_for_a_permission_error(node, tmp_path, monkeypatch, fault, advised):
    fault(tmp_path / "n2", monkeypatch)
    answer = json.loads(node("survey")[1])
    answer["findings"][1]["reason"] = "reworded"
    survey = parse_survey(answer, LAYOUT)
    assert [finding.node_id for finding in survey.out] == [2]
    assert [finding.node_id for finding in survey.findings if "chown" in finding.reason] == advised


def test_findings_have_only_the_fields_that_older_releases_accept(node):
    """Two checkouts share one image name, so an older release may run this code."""
    finding = json.loads(node("survey")[1])["findings"][0]
    assert finding.keys() == {"node_id", "health", "reason", "identity", "votes"}


def test_stream_passes_on_all_chunks_and_then_its_error():
    chunks = [bytes([number]) for number in range(100)]

    def failing():
        yield from chunks
        raise ConnectionResetError

    assert list(with_timeout(chunks, 60)) == chunks
    stream = with_timeout(failing(), 60)
    assert [next(stream) for _ in chunks] == chunks
    with pytest.raises(ConnectionResetError):
        next(stream)


@pytest.mark.parametrize(
    "read",
    [
        lambda api, home: copy_state(api, "n1", "/state", home / "n1"),
        lambda api, _: container_code._read_list(api, "n1"),
        lambda api, home: VolumeSwapper(api, LAYOUT, LabPaths(home)).logged_incarnation("n1"),
    ],
    ids=["disk", "checksums", "log"],
)
def test_stalled_stream_times_out(tmp_path, read):
    finished = threading.Event()

    def stalled():
        yield b"first"
        finished.wait(10)

    api = Mock(timeout=0.01)
    api.get_archive.return_value, api.logs.return_value = (stalled(), {}), stalled()
    with pytest.raises(LabTimeout):
        read(api, tmp_path)
    finished.set()


def test_removal_of_files_from_a_volume_has_a_timeout(monkeypatch):
    monkeypatch.setattr(cluster, "image_for", Mock())
    api = engine_with(0, "", "")
    cluster.DockerCluster._remove_from_volume(Mock(_api=api, _layout=LAYOUT), "n1", ["lock"])
    assert api.wait.call_args.kwargs["timeout"] is api.timeout
