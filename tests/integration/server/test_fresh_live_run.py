"""A live run's first instance, and the files that its daemon has open afterwards."""

import os

import pytest

from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.bells import Bells
from orchestrator.live.run_source import start_run
from orchestrator.utils.paths import LabPaths


@pytest.fixture
def start(tmp_path):
    return lambda: start_run(LabPaths(tmp_path), ClusterSpec("local", 3), Bells())[0]


def instance_of(run, instance="new"):
    run.command({"propose": {"at": "n1", "value": "v", "instance": instance}})
    run.wait({"await": run.last_request_name, "limit_s": 120})
    return run.answer_to(run.last_request_name)["instance"]


def test_new_instances_leave_no_gap(start):
    run = start()
    try:
        run.command({"kill": "n3"})
        assert [instance_of(run), instance_of(run)] == [1, 2]
    finally:
        assert run.end()["verdict"] == "ok"
    run = start()
    try:
        assert [instance_of(run, 1), instance_of(run), instance_of(run)] == [1, 3, 4]
    finally:
        run.end()


@pytest.mark.parametrize(
    "use",
    [
        lambda run: run._clients.propose("n1", 1, "external", 60_000, None),
        lambda run: run.command({"failpoint": {"node": "n3", "point": "after_sync"}}),
    ],
    ids=["external client", "failpoint"],
)
def test_first_instance_is_not_new_once_it_is_used(start, use):
    run = start()
    try:
        use(run)
        assert instance_of(run) == 2
    finally:
        run.end()


def test_finished_run_keeps_no_pipe_of_its_nodes_open(start):
    run = start()
    pipes = [process._status_pipe for process in run._cluster._processes.values()]
    inodes = {os.fstat(pipe).st_ino for pipe in pipes}
    run.end()
    assert len(inodes) == 3
    assert inodes.isdisjoint(map(inode_of, pipes))


def inode_of(descriptor):
    try:
        return os.fstat(descriptor).st_ino
    except OSError:
        return None
