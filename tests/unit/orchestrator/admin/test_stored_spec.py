"""The stored form of a cluster's description, which other releases read and write too."""

import json
from pathlib import Path

import pytest

from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.spec_wording import describe_options
from orchestrator.admin.stored_spec import discovery_record, read_client, read_spec, spec_record
from orchestrator.backends.spec import BUILT_IN, ClassesCode, ClusterSpec, DiskUse, VariantCode
from orchestrator.utils.classes_file import ClassesFile
from tests.support.paths import ROOT

MINE = ClassesCode(ClassesFile.of(Path("mine.py"), b"pass\n"))


@pytest.mark.parametrize(
    ("code", "manual", "stored", "options"),
    [
        (BUILT_IN, False, "disk-faults", "--disk-faults"),
        (BUILT_IN, True, "manual", "--manual"),
        (VariantCode("x"), False, "disk-faults --variant x", "--variant x"),
        (VariantCode("x"), True, "manual --variant x", "--manual --variant x"),
        (MINE, False, "classes", "--classes"),
        (MINE, True, "manual --classes", "--manual --classes"),
    ],
)
def test_throwaway_cluster_keeps_its_stored_form(code, manual, stored, options):
    spec = ClusterSpec("local", 3, code=code, disks=DiskUse.THROWAWAY, manual=manual)
    record = json.loads(json.dumps(spec_record(spec, 7)))
    assert (record["unsafe"], record["lender"]) == (stored, 7)
    assert read_spec(record) == (spec, 7)
    assert describe_options(spec) == options


def test_released_discovery_file_is_read_and_written_unchanged():
    record = json.loads((ROOT / "tests/released/2.0.0/live.json").read_bytes())
    client = read_client(LiveClient, record)
    assert client.spec == ClusterSpec("local", 3, port_base=12000)
    assert list(discovery_record(client).items()) == list(record.items())


@pytest.mark.parametrize("record", [{}, [], None, {"world": "local", "node_count": 3, "other": 1}])
def test_other_json_is_refused(record):
    with pytest.raises(TypeError):
        read_spec(record)
    with pytest.raises(TypeError):
        read_client(LiveClient, record)
