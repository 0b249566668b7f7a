"""The pieces of `try --kv` that need no process: framing, clients, the network and the journal."""

import itertools
import json
import random

import pytest

from orchestrator.trial.acceptor.file_system import FileSystem
from orchestrator.trial.acceptor.system_calls import STDOUT_PIPE, parse
from orchestrator.trial.kv import cluster, protocol
from orchestrator.trial.kv.clients import FIRST_VALUE, StoreClients
from orchestrator.trial.kv.journal import JOURNAL_LIMIT_BYTES
from orchestrator.trial.kv.network import Network, Packet
from orchestrator.trial.kv.node import absolute
from orchestrator.trial.targets.base import TrialError
from paxos.checker.registers import Status

MESSAGE = b'{"src": "n0", "dest": "n1", "body": {"type": "hello"}}'


def _read(*chunks):
    reader = protocol.Reader(itertools.count(1))
    return [message for chunk in chunks for message in reader.feed(chunk)]


def _answer(f, body):
    """Return a request on a key that holds a value, after this reply."""
    clients = StoreClients()
    for function, reply in (("write", {"type": "write_ok"}), (f, body)):
        sent = clients.request("n0", function, 1, 0)
        assert clients.on_reply(sent["src"], reply | {"in_reply_to": sent["body"]["msg_id"]}, 1)
    return clients.operations[-1]


def test_reader_accepts_split_lines_and_two_messages_on_one_line():
    messages = _read(MESSAGE[:9], MESSAGE[9:] + MESSAGE + b"\n\n", MESSAGE)
    assert [json.loads(message.line) for message in messages] == [
        json.loads(MESSAGE) | {"id": number} for number in (1, 2)
    ]


@pytest.mark.parametrize(
    "line",
    [b"hello", b"\xff", b"[1]", b'{"dest": "n1"}', b'{"dest": "n1", "body": 3}', b"[" * 100_000],
    ids=lambda line: repr(line[:30]),
)
def test_reader_rejects_what_is_no_message(line):
    with pytest.raises(protocol.ProtocolError):
        _read(line + b"\n")


@pytest.mark.parametrize(
    ("f", "body", "status"),
    [
        ("read", {"type": "read_ok", "value": FIRST_VALUE}, Status.OK),
        ("read", {"type": "read_ok", "value": None}, Status.NO_KEY),
        ("read", {"type": "error", "code": 20}, Status.NO_KEY),
        ("cas", {"type": "error", "code": 22}, Status.MISMATCH),
        ("write", {"type": "error", "code": 11}, Status.FAILED),
        ("write", {"type": "error", "code": 13}, Status.UNKNOWN),
        ("write", {"type": "error", "code": 1000}, Status.UNKNOWN),
        ("write", {"type": "error", "code": "11"}, Status.UNKNOWN),
        ("write", {"type": "error", "code": True}, Status.UNKNOWN),
        ("write", {"type": "error"}, Status.UNKNOWN),
    ],
)
def test_only_a_definite_error_counts_as_a_failure(f, body, status):
    assert _answer(f, body).status is status


@pytest.mark.parametrize(
    ("client", "body"),
    [
        ("node0", {"type": "read_ok", "value": None, "in_reply_to": 1}),
        ("c1", {"type": "read_ok", "value": None}),
        ("c1", {"type": "read_ok", "value": None, "in_reply_to": 2}),
        ("c1", {"type": "read_ok", "value": None, "in_reply_to": "1"}),
        ("c1", {"type": "write_ok", "in_reply_to": 1}),
        ("c1", {"type": "read_ok", "in_reply_to": 1}),
        ("c1", {"in_reply_to": 1}),
    ],
)
def test_reply_that_breaks_the_protocol_is_an_error(client, body):
    clients = StoreClients()
    clients.request("n0", "read", 1, 0)
    with pytest.raises(protocol.ProtocolError):
        clients.on_reply(client, body, 1)


def test_messages_have_no_spaces_like_maelstroms():
    assert b" " not in _read(MESSAGE + b"\n")[0].line


def test_value_of_another_type_is_a_protocol_error_and_no_violation():
    with pytest.raises(protocol.ProtocolError, match="integers"):
        _answer("read", {"type": "read_ok", "value": "1"})


def test_open_requests_have_their_own_clients_and_values():
    clients = StoreClients()
    sent = [clients.request("n0", "write", 1, 0) for _ in range(3)]
    assert len({r["src"] for r in sent}) == len({r["body"]["value"] for r in sent}) == 3


def test_cas_for_an_unseen_key_expects_a_value_that_is_never_written():
    body = StoreClients().request("n0", "cas", 1, 0)["body"]
    assert body["type"] == "cas"
    assert body["from"] < FIRST_VALUE


def test_second_reply_to_a_request_is_ignored():
    clients = StoreClients()
    clients.request("n0", "write", 1, 0)
    assert clients.on_reply("c1", {"type": "write_ok", "in_reply_to": 1}, 1)
    assert not clients.on_reply("c1", {"type": "error", "code": 11, "in_reply_to": 1}, 2)
    assert clients.operations[0].status is Status.OK


def test_network_cuts_by_the_real_sender_and_never_duplicates():
    network = Network(["n0", "n1", "n2"], random.Random(1), lambda *_: None)
    network.cut({("n2", "n1")})
    network.delay_s = 10
    for sender in ("n0", "n2", "n2"):
        network.send(Packet(sender, "n1", MESSAGE), 0)
    fates = sorted((packet.sender, arrives) for packet, arrives in network.due(1))
    assert fates == [("n0", True), ("n2", False), ("n2", False)]
    assert not list(network.due(2))
    assert network.busiest(["n0", "n1", "n2"]) == "n2"


def test_journal_keeps_only_the_most_recent_messages():
    journal = cluster.RecentMessages()
    for number in range(40):
        journal.add(0, "n0", "lost", bytes(1 << 20) + b"%d\n" % number)
    kept = journal.read()
    assert len(kept) <= JOURNAL_LIMIT_BYTES
    assert kept.startswith(b"[25 messages omitted]")
    assert kept.endswith(b"39\n")


def test_paths_become_absolute_but_bare_directory_names_do_not(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "run").mkdir()
    (tmp_path / "raft.py").touch(0o644)
    (tmp_path / "node").touch(0o755)
    assert absolute(["./node", "run", "raft.py", "./run", "x" * 5000]) == [
        *(str(tmp_path / "node"), "run", str(tmp_path / "raft.py"), str(tmp_path / "run")),
        "x" * 5000,
    ]
    with pytest.raises(TrialError, match="not executable"):
        absolute(["./raft.py"])
    with pytest.raises(TrialError, match="not found"):
        absolute(["./missing"])


def test_write_to_stdout_is_a_send_but_write_to_stderr_is_not():
    trace = f'7 write(1</n/{STDOUT_PIPE}>, "a", 1) = 1\n7 write(2<pipe:[5]>, "a", 1) = 1\n'
    assert [call.is_send for call in parse(trace)] == [True, False]


def test_empty_write_is_not_a_send():
    [call] = parse(f'7 write(1</n/{STDOUT_PIPE}>, "", 0) = 0\n')
    assert not call.is_send


def test_second_power_loss_keeps_what_the_first_one_left():
    disk = FileSystem.holding("/s", {"logs": None, "logs/a": b"old"})
    disk.find("/s/logs/a").write(3, b"new")
    assert disk.after_power_loss("/s") == {"logs": None, "logs/a": b"old"}
