"""The directory and the environment in which `try --kv` starts a node."""

import sys

import pytest

from orchestrator.trial.kv.cluster import StoreCluster
from orchestrator.trial.kv.node import absolute
from orchestrator.trial.targets.process import LocalProgram

STORE = """\
import json, sys
open(sys.argv[2] + "/state", "x").close()
input()
print(json.dumps({"dest": "c0", "body": {"type": "init_ok"}}), flush=True)
input()
"""


@pytest.mark.parametrize("directory", [".", "./data"])
def test_module_is_found_and_each_node_has_its_own_data_directory(directory, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "data").mkdir()
    (tmp_path / "my_store.py").write_text(STORE)
    command = absolute([sys.executable, "-S", "-m", "my_store", "--data-dir", directory])
    with StoreCluster(3, 1) as cluster:
        cluster.create(LocalProgram(command))
        for name in cluster.names:
            cluster.start(name)
        nodes = cluster.nodes.values()
        assert cluster.run(60, lambda: all(node.is_ready for node in nodes))
        assert all((node.process.state_dir / directory / "state").exists() for node in nodes)
    assert not list(tmp_path.rglob("state"))
