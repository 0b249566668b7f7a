"""The plumbing that ``try --skeleton store`` writes."""

import json
import math
import os
import random
import subprocess
import sys
from types import SimpleNamespace

import pytest

from examples.skeletons.store import store
from examples.skeletons.store.store import IO, Disk, Store

# A Disk keeps its file open for as long as the program runs.
pytestmark = pytest.mark.filterwarnings("ignore::ResourceWarning")


def request(kind, **fields):
    return {"src": "c1", "dest": "n0", "body": {"type": kind, "msg_id": 1, **fields}}


@pytest.fixture
def world():
    world = SimpleNamespace(now=0, lines=[])
    names = ["n0", "n1", "n2"]
    world.io = IO("n0", names, None, world.lines.append, lambda: world.now, random.Random(1))
    return world


def test_store_reads_writes_and_compares():
    copy = Store()
    steps = [
        (request("read", key=1), {"code": 20}),
        (request("cas", key=1, to=3, **{"from": 2}), {"code": 20}),
        (request("write", key=1, value=2), {"type": "write_ok"}),
        (request("cas", key=1, to=4, **{"from": 3}), {"code": 22}),
        (request("cas", key=1, to=3, **{"from": 2}), {"type": "cas_ok"}),
        (request("read", key=1), {"type": "read_ok", "value": 3}),
    ]
    for command, expected in steps:
        assert copy.apply(command).items() >= expected.items()


def test_broadcast_reaches_the_sender_later_and_without_the_network(world):
    received = []
    node = SimpleNamespace(on_hello=lambda *source, **fields: received.append((*source, fields)))
    # These names are also parameters of `send`, and a key of every message.
    fields = {"dest": 1, "kind": 2, "type": 3}
    world.io.broadcast("hello", **fields)
    assert [json.loads(line)["dest"] for line in world.lines] == ["n1", "n2"]
    assert (received, world.io.due_at()) == ([], 0)
    world.io.run_due(node)
    assert received == [("n0", fields)]


@pytest.mark.parametrize("ballot", [(1, "n0"), {1: "n0"}])
def test_message_that_json_would_change_is_refused(ballot, world):
    with pytest.raises(TypeError):
        world.io.send("n1", "prepare", ballot=ballot)
    assert not world.lines


def test_timer_fires_once_and_replaces_the_earlier_timer(world):
    calls = []

    def method():
        calls.append(world.now)

    world.io.set_timer(method, 1)
    world.io.set_timer(method, 2, 3)
    for now in range(5):
        world.now = now
        world.io.run_due(None)
    assert (calls, world.io.due_at()) == ([3], math.inf)


def test_disk_drops_a_write_that_is_torn_at_any_byte(tmp_path):
    path = tmp_path / "store.log"
    records = [["promised", [1, "n0"]], 12345]
    disk = Disk(path)
    for record in records:
        disk.save(record)
    content = path.read_bytes()
    for size_bytes in range(len(content) + 1):
        path.write_bytes(content[:size_bytes])
        Disk(path).save("next")
        assert Disk(path).records == [*records[: content.count(b"\n", 0, size_bytes)], "next"]


def test_disk_refuses_and_keeps_a_damaged_file(tmp_path):
    path = tmp_path / "store.log"
    content = b'1\n["prom\n3\n4'
    path.write_bytes(content)
    with pytest.raises(SystemExit, match=r"store\.log"):
        Disk(path)
    assert path.read_bytes() == content


def test_save_syncs_what_it_wrote_unless_told_not_to(tmp_path, monkeypatch):
    path = tmp_path / "store.log"
    disk, synced = Disk(path), []
    monkeypatch.setattr(os, "fsync", lambda _: synced.append(path.read_bytes()))
    disk.save(1, sync=False)
    disk.save(2)
    assert synced == [b"1\n2\n"]


def test_program_needs_no_package_and_answers_requests_that_arrive_with_init(tmp_path):
    value = "longer than one read " * 500
    messages = [
        request("init", node_id="n0", node_ids=["n0"]),
        request("write", key=1, value=value),
        request("read", key=1),
    ]
    output = subprocess.check_output(
        [sys.executable, "-I", "-S", store.__file__],
        input="".join(json.dumps(message) + "\n" for message in messages),
        text=True,
        cwd=tmp_path,
    )
    replies = [json.loads(line)["body"] for line in output.splitlines()]
    assert [reply["type"] for reply in replies] == ["init_ok", "write_ok", "read_ok"]
    assert replies[-1]["value"] == value
