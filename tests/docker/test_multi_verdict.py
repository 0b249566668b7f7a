"""On containers, the rule ``linearizable`` catches a stale read by ``etcdctl``."""

from dataclasses import replace

import pytest

from orchestrator.backends.docker.provision import start_temporary
from orchestrator.utils.paths import LabPaths
from tests.support.docker_lab import lab_of
from tests.support.multi.etcdctl import needs_etcdctl
from tests.support.multi.stale_read import PART_SIZE, UNSAFE, assert_stale_reads_are_caught

pytestmark = [pytest.mark.thorough, pytest.mark.timeout(900), needs_etcdctl]


@pytest.mark.parametrize("keeps_disks", [True, False])
def test_stale_read_is_caught_in_the_first_and_a_later_part(tmp_path, monkeypatch, keeps_disks):
    monkeypatch.setenv(PART_SIZE, "400")
    with lab_of(3, tmp_path):
        paths = LabPaths(tmp_path)
        cluster = start_temporary(paths, replace(UNSAFE, world="docker"), print, is_tracked=True)
        assert_stale_reads_are_caught(paths, cluster, keeps_disks=keeps_disks)
