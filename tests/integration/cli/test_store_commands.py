"""The arguments and messages of the key-value commands, and ``down`` beside a Docker engine."""

import shlex
from types import SimpleNamespace

import click
import pytest
from rich.console import Console

from node.multi import services
from node.wire.control_pb2 import ReplicaStateReply
from orchestrator.admin.clients.http_client import LiveClient
from orchestrator.admin.live_client import noted
from orchestrator.admin.multi import replicas, state_report
from orchestrator.backends.docker import probe, teardown
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.commands.kept_volumes import describe_kept_volumes
from orchestrator.cli.commands.steps import command_of, step_of
from orchestrator.cli.main import app
from orchestrator.live.kv_commands import _describe
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths
from paxos.checker.multi.labels import command_text
from paxos.multi_protocol.commands import Command, encode_batch
from paxos.multi_protocol.kv.transactions import Operation, Txn
from paxos.multi_protocol.store import Store
from paxos.runner.multi.kv_interface import KvReply, KvRequest
from paxos.scenario.multi.verbs import MULTI_VERBS


def cas(words):
    """Return the content of the step for a ``cas`` command."""
    verb = MULTI_VERBS["cas"]
    return step_of(verb, command_of(verb).make_context("cas", shlex.split(words)).params)["cas"]


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("k v --absent", None),
        ("--absent k v", None),
        ("k '' v", ""),
        ("k null v", "null"),
        ("-- k -5 v", "-5"),
    ],
)
def test_cas_expects_a_value_or_no_key(words, expected):
    """No text stands for a missing key, so every value can be expected."""
    assert cas(words) == {"key": "k", "expected": expected, "value": "v"}


@pytest.mark.parametrize("words", ["k v", "k old v --absent", "k a b c"])
def test_cas_needs_exactly_one_expectation(words):
    """A forgotten argument must not change the comparison."""
    with pytest.raises(click.UsageError, match="KEY VALUE with --absent"):
        cas(words)


def test_long_value_is_printed_when_read_but_not_when_written():
    value, reply = "é" * 100, KvReply("ok", "ok", 2, True, "é" * 100)
    assert "a value of 200 bytes" in _describe(KvRequest("n1", "put", "k", 1, value), reply, "n1")
    assert value in _describe(KvRequest("n1", "get", "k", 1), reply, "n1")


def test_timeout_is_explained_without_a_status_code():
    reply = KvReply(
        "unknown", reason="DEADLINE_EXCEEDED: Deadline Exceeded", error_code="DEADLINE_EXCEEDED"
    )
    text = _describe(KvRequest("n1", "put", "k", 1, "v"), reply, "n1")
    assert text.startswith("Outcome unknown: no reply came before the timeout; `paxos-lab status`")


@pytest.mark.parametrize(
    ("compare", "expected", "shown"),
    [("value", "a", "if 'a'"), ("version", 0, "if absent"), ("modified", 7, "if modified 7")],
)
def test_state_shows_the_comparison_of_a_cas(compare, expected, shown):
    """Otherwise a cas would look like a put."""
    command = Command("s", 1, "cas", "k", "b", compare=compare, expected=expected)
    assert state_report.batch_summary(encode_batch([command])) == f"cas 'k' 'b' {shown}"


def test_state_shows_leases_and_binary_data_from_memory_and_from_disks():
    store, put = Store(), Txn(then=(Operation("put", b"a\xff", b"\xfe", lease="7"),))
    commands = [
        Command("s", 1, "grant", "", lease="7", ttl_s=5),
        Command("s", 2, "txn", "", txn=put),
        Command("s", 3, "put", "b", ""),
    ]
    for command in commands:
        store.run(command)
    reply = ReplicaStateReply(applied_slot=1, revision=3, key_count=2, lease_count=1)
    reply.entries.extend(services._first_entries(store, 9))
    on_disks = replicas.store_on_disks({}, [{"slot": 1, "chosen": encode_batch(commands)}], 9)
    assert replicas.store_in_memory("disks", reply) == on_disks
    binary, text = on_disks["entries"]
    assert (binary["key"], binary["lease"], "lease" in text) == ({"base64": "Yf8="}, "7", False)
    console = Console(record=True, width=80)
    state_report._show_store(console, on_disks)
    assert r"1 lease. key value modified at revision lease b'a\xff' b'\xfe' 2 7" in " ".join(
        console.export_text().replace("─", "").split()
    )
    assert (
        state_report.batch_summary(encode_batch(commands[1:2]))
        == r"put b'a\xff' b'\xfe' with lease 7"
    )


def test_get_says_that_a_value_is_binary():
    assert "binary data" in _describe(
        KvRequest("n1", "get", "k", 1), KvReply("ok", "ok", 2, True), "n1"
    )


@pytest.mark.parametrize("text", ["x" * 40, "x" * 41, "\x01" * 20, "\x1b" * 4000])
def test_state_shortens_a_text_after_escaping_it(text):
    shown = state_report._quoted(text)
    assert len(shown) <= 42
    assert shown.endswith("…'") == (text != "x" * 40)


@pytest.mark.parametrize("containers", [(), ("n1",)])
def test_down_of_a_local_cluster_mentions_docker_only_if_it_removed_containers(
    containers, tmp_path, monkeypatch, capsys
):
    """Old volumes and the clusters of other directories have nothing to do with a local cluster."""
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    monkeypatch.setenv("DOCKER_HOST", "unix:///nowhere/docker.sock")
    ended = {"ok": True, "sentence": "Safety held.", "exit_code": 0}
    monkeypatch.setattr(LiveClient, "ask", lambda *_: ended)
    monkeypatch.setattr(probe, "engine_answers", lambda: True)
    owned = teardown.LabResources(containers, volumes=("v",), others=("another directory owns it",))
    monkeypatch.setattr(teardown, "take_down", lambda *_: owned)
    with noted(LabPaths(tmp_path), LiveClient("run", ClusterSpec("local", 3), 1, 1, "")):
        app.main(["down"], standalone_mode=False)
    printed = capsys.readouterr().out
    assert "have stopped" in printed
    assert ("volume" in printed, "owns" in printed) == (bool(containers), bool(containers))


@pytest.mark.parametrize(
    ("stopped", "live_protocol", "kept", "ending"),
    [
        (3, None, ["3_n"], "3 volumes are kept: `make up NODES=3` reuses them."),
        (3, None, ["3_n", "5_n"], "8 volumes are kept: `make up NODES=3` reuses 3 of them."),
        (None, None, ["3_n", "5_n"], "`make up` reuses 5 of them."),
        (5, None, ["5_multi-n"], "`make up PROTOCOL=multi` reuses them."),
        (5, "multi", ["5_n", "5_multi-n"], "`make up PROTOCOL=multi` reuses 5 of them."),
    ],
)
def test_down_names_the_command_that_reuses_the_volumes(
    stopped, live_protocol, kept, ending, monkeypatch
):
    monkeypatch.setenv("PAXOS_LAB_PROJECT", "lab")
    volumes = [f"lab-{name}{node + 1}" for name in kept for node in range(int(name[0]))]
    containers = [f"lab-{stopped}_n1"] if stopped else []
    ended = [SimpleNamespace(node_count=stopped, protocol=live_protocol)] if live_protocol else []
    assert describe_kept_volumes(volumes, containers, ended).endswith(ending)


def test_verdict_shortens_a_long_key():
    """A key of 1,024 bytes would fill 14 lines."""
    assert command_text({"op": "get", "key": "k" * 1024}) == f"get '{'k' * 59}…'"
