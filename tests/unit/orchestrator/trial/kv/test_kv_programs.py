"""How `try --kv` treats a program's command, its leftover data and its crash report."""

import itertools

import pytest

from orchestrator.trial.kv.clients import FIRST_VALUE, StoreClients
from orchestrator.trial.kv.node import absolute
from orchestrator.trial.kv.protocol import ProtocolError
from orchestrator.trial.output import Excerpt
from orchestrator.trial.targets.base import TrialError
from paxos.checker.registers import History, check_history

WRITTEN, MISSING = {"type": "write_ok"}, {"type": "error", "code": 20}
REFUSED = {"type": "error", "code": 11}


def _holds(value):
    return {"type": "read_ok", "value": value}


def _exchange(*steps):
    """Send each request after the previous one's reply, and return the history's violation."""
    clients, clock = StoreClients(), itertools.count()
    for f, key, reply in steps:
        sent = clients.request("n0", f, key, next(clock))
        clients.on_reply(sent["src"], reply | {"in_reply_to": sent["body"]["msg_id"]}, next(clock))
    return check_history(History(clients.operations)).violation


def test_each_client_numbers_its_requests_from_one():
    clients = StoreClients()
    sent = [clients.request("n0", "write", 1, 0) for _ in range(2)]
    assert clients.on_reply("c2", WRITTEN | {"in_reply_to": 1}, 1)
    sent.append(clients.request("n0", "read", 1, 2))
    names = [(request["src"], request["body"]["msg_id"]) for request in sent]
    assert names == [("c1", 1), ("c2", 1), ("c2", 2)]


@pytest.mark.parametrize(
    "steps",
    [
        [("read", 1, _holds("text"))],
        [("write", 1, WRITTEN), ("read", 2, _holds(40))],
        [("write", 1, REFUSED), ("read", 1, _holds(40))],
        [("write", 1, REFUSED), ("read", 1, _holds(FIRST_VALUE))],
        [("write", 1, WRITTEN), ("read", 9, MISSING), ("read", 2, _holds(FIRST_VALUE))],
    ],
)
def test_value_that_may_be_left_from_an_earlier_run_is_an_error(steps):
    with pytest.raises(ProtocolError, match="must start empty"):
        _exchange(*steps)


@pytest.mark.parametrize(
    ("steps", "words"),
    [
        (
            [("read", 1, MISSING), ("write", 1, WRITTEN), ("read", 2, _holds(FIRST_VALUE))],
            "another key",
        ),
        (
            [("write", 1, WRITTEN), ("write", 2, WRITTEN), ("read", 2, _holds(FIRST_VALUE))],
            "another key",
        ),
        (
            [("read", 2, MISSING), ("write", 1, REFUSED), ("read", 1, _holds(FIRST_VALUE))],
            "had failed",
        ),
        ([("write", 1, WRITTEN), ("read", 1, _holds(40))], "no client"),
    ],
)
def test_wrong_value_that_cannot_be_left_over_is_a_violation(steps, words):
    assert words in _exchange(*steps).sentence


@pytest.mark.parametrize(
    ("command", "is_relative"),
    [
        ("sh store --data-dir .", True),
        ("sh store -dataDir ./data", True),
        ("sh store --raft_log_path data/", True),
        ("sh store --dir .", True),
        ("sh .", False),
        ("sh -cp .", False),
        ("sh --dir .", False),
        ("sh store --config ./data", False),
    ],
)
def test_only_a_data_directory_stays_relative(command, is_relative, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "data").mkdir()
    (tmp_path / "store").touch()
    words = command.split()
    assert absolute(words)[-1] == (words[-1] if is_relative else str(tmp_path / words[-1]))


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ("#!/missing/ruby -w", "interpreter `/missing/ruby`"),
        ("#!/usr/bin/env missing-ruby", "interpreter `missing-ruby`"),
        ("#!/bin/sh\r", "CRLF"),
        ("#! /bin/sh -e", None),
        ("#!/usr/bin/env sh", None),
        ("#!/usr/bin/env -S sh -e", None),
    ],
)
def test_missing_interpreter_is_named(line, words, tmp_path):
    (script := tmp_path / "store").write_bytes(f"{line}\n".encode())
    script.chmod(0o755)
    if words:
        with pytest.raises(TrialError, match=words):
            absolute([str(script)])
    else:
        assert absolute([str(script)]) == [str(script)]


@pytest.mark.parametrize(
    ("error", "frame"),
    [
        ("store.rb:7:in 'Log#at': no entry 0 (IndexError)", "\tfrom store.rb:9:in 'work'"),
        ("store.rb:7:in `at': no entry 0 (IndexError)", "    entries.fetch(0)"),
        ("TypeError: log is not iterable", "    at work (store.js:9:1)"),
        ("Unhandled exception. System.Exception: no entry", "   at Store.Work()"),
        ("** (KeyError) key 0 not found", "    store.ex:9: Store.work/1"),
    ],
)
def test_excerpt_has_the_error_above_a_long_stack(error, frame):
    output = "\n".join(["a log line"] * 20 + [error] + [frame] * 20)
    assert error in Excerpt.of(output.encode()).splitlines()
