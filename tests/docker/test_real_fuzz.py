"""Random faults on containers."""

import json

import pytest

from orchestrator.backends.docker.engine import containers_of, layout_for, layouts_of, volumes_of
from orchestrator.backends.spec import ClusterSpec, DiskUse
from orchestrator.utils.paths import LabPaths
from orchestrator.verification.real_fuzz.command import run_real_fuzz
from orchestrator.verification.real_fuzz.options import Options
from tests.support.docker_lab import lab_of
from tests.support.thorough import THOROUGH

pytestmark = pytest.mark.timeout(600)


def test_correct_containers_pass_and_only_their_own_volumes_are_removed(tmp_path):
    """The volume has the name that `make up` would give it."""
    with lab_of(3, tmp_path) as lab:
        users_volume = lab.api.create_volume(lab.layout.volume_name(1))["Name"]
        try:
            options = Options("docker", seed=1, rate=2, seconds=10 if THOROUGH else 4, node_count=3)
            code = run_real_fuzz(options, LabPaths(lab.home), as_json=False)
            assert lab.api.inspect_volume(users_volume)
        finally:
            lab.api.remove_volume(users_volume)
        layout = layouts_of(3)[1]
        assert [*containers_of(lab.api, layout), *volumes_of(lab.api, layout)] == []
    summary = json.loads((tmp_path / "logs/latest/summary.json").read_text())
    assert (code, summary["verdict"], summary["world"]) == (0, "ok", "docker")
    assert sum(summary["faults"].values()) > 0
    assert [check["met"] for check in summary["expectations"]] == [True, True]


def test_multi_paxos_containers_pass_with_every_rule_checked(tmp_path):
    """The log must include the start of each container, or some rules are checked only in part."""
    with lab_of(3, tmp_path) as lab:
        options = Options("docker", seed=1, rate=2, seconds=2, node_count=3, protocol="multi")
        code = run_real_fuzz(options, LabPaths(lab.home), as_json=False)
        layout = layout_for(ClusterSpec("docker", 3, protocol="multi", disks=DiskUse.THROWAWAY))
        assert [*containers_of(lab.api, layout), *volumes_of(lab.api, layout)] == []
    summary = json.loads((tmp_path / "logs/latest/summary.json").read_text())
    assert (code, summary["verdict"], summary["not_checked"]) == (0, "ok", [])
    assert summary["operations_checked"] > 3
    assert [check["met"] for check in summary["expectations"]] == [True, True, True]
