"""Encoding and validation of Multi-Paxos messages."""

import json
import random

import pytest

from node._multi import codec
from node._multi.codec import MAX_NUMBER, MAX_VALUE_COUNT, Decoder, encode
from node._multi.snapshots import snapshot_limit_bytes
from node.codec import WireError
from node.rpc.outbox import BATCH_LIMIT_BYTES, OUTBOX_LIMIT_BYTES
from paxos._multi import data, effects, keys, recorder, store
from paxos._multi import messages as m
from paxos._multi.commands import MAX_BATCH_BYTES, Command, Entry, Result, Status, encode_batch
from paxos._multi.context import Context, Settings
from paxos._multi.limits import MAX_CLIENT_SESSION_COUNT, MAX_OPEN_CALL_COUNT, MAX_STORE_BYTES
from paxos._multi.records import Checkpoint
from paxos._multi.replica import Replica
from paxos.protocol import Ballot, Proposal

MEMBERS = (1, 2, 3)
OURS, THEIRS = Ballot(1, 1), Ballot(2, 2)
PUT = Command("s", 1, "put", "k\n", 'é"\n\u2028')
BATCH = encode_batch([PUT])


def store_text(**changes):
    """Return a store with one key as JSON, with some fields replaced."""
    made = store.Store()
    made.run(PUT)
    return data.to_json(json.loads(made.dump()) | changes)


def decode(data):
    """Decode as n1, from n2."""
    return Decoder(1, MEMBERS).decode(2, data, applied=0)


VALID = [
    m.Prepare(1, THEIRS),
    m.Promise(1, OURS, ()),
    m.Promise(1, OURS, ((1, Proposal(THEIRS, BATCH)), (3, Proposal(OURS, "[]"))), last=3),
    m.Accept(2, THEIRS, BATCH, 1),
    m.Accept(m.EPOCH_SLOT_COUNT + 1, THEIRS, BATCH, 0),
    m.Accepted(1, OURS),
    m.Nack(1, OURS, Ballot(3, 3)),
    m.Commit(2, THEIRS),
    m.Have(0, lacks=True),
    m.Entries(1, (BATCH, "[]"), more=True),
    m.Entries(1, (encode_batch([Command("s", 2, "admit", "n3", "new", expected=0)]),)),
    m.Snapshot(2, store_text()),
    m.Forward(0, (PUT,), relayed=True),
]


@pytest.mark.parametrize("message", VALID)
def test_message_survives_the_wire(message):
    """Line breaks and quotes in a value do not split it."""
    assert decode(encode(message)) == message


INVALID = [
    (b"", "bad message"),
    (b"[" * 100_000, "bad message"),
    (b'{"kind":["have"]}', "bad message"),
    (b'{"kind":"have","slot":1}', "bad message"),
    (b'{"kind":"have","slot":1,"lacks":1}', "bad message"),
    (b'{"kind":"have","slot":true,"lacks":true}', "bad number"),
    (b'{"kind":"have","slot":1,"lacks":true}\n[]', "bad values"),
    (b'{"kind":"entries","slot":1,"more":true}\n\xff', "bad values"),
    (b" " * (codec.MAX_HEADER_BYTES + 1), "too large"),
    (m.Prepare(0, THEIRS), "bad number"),
    (m.Prepare(MAX_NUMBER + 1, THEIRS), "bad number"),
    (m.Prepare(1, Ballot(MAX_NUMBER + 1, 2)), "bad number"),
    (m.Prepare(1, OURS), "bad ballot"),
    (m.Accepted(1, THEIRS), "bad ballot"),
    (m.Nack(1, OURS, Ballot(3, 4)), "bad ballot"),
    (m.Accept(1, THEIRS, "[1]", 0), "bad batch"),
    (m.Accept(codec.MAX_LEAD_SLOT_COUNT + 1, THEIRS, "[]", 0), "too far ahead"),
    (m.Promise(1, OURS, ((10**9 + 1, Proposal(OURS, "[]")),)), "too far ahead"),
    (m.Promise(2, OURS, ((1, Proposal(OURS, "[]")),)), "bad number"),
    (m.Promise(1, OURS, ((3, Proposal(OURS, "[]")),), last=2), "bad number"),
    (m.Entries(1, ()), "bad values"),
    (m.Entries(1, ("[]",) * (MAX_VALUE_COUNT + 1)), "too large"),
    (m.Forward(0, (PUT._replace(op="drop"),)), "bad batch"),
    (m.Snapshot(1, ""), "bad snapshot"),
    (m.Snapshot(1, store_text(epoch=2**40)), "bad snapshot"),
    (m.Snapshot(1, store_text(entries={"k": {"value": 1}})), "bad snapshot"),
    (m.Snapshot(1, store_text().replace('"ok"', "[]")), "bad snapshot"),
    (m.Snapshot(1, store_text().replace("é", "\\ud800")), "bad snapshot"),
    (m.Snapshot(1, store_text(disks={"n1": None})), "bad snapshot"),
]


@pytest.mark.parametrize(("message", "rule"), INVALID, ids=range(len(INVALID)))
def test_invalid_message_is_rejected(message, rule):
    with pytest.raises(WireError) as refused:
        decode(message if isinstance(message, bytes) else encode(message))
    assert refused.value.rule == rule


def largest(kind, extra):
    """Return a message whose values have ``extra`` bytes more than the limit."""
    if kind is m.Forward:
        many = [PUT._replace(value="v" * 30_000)] * 17
        rest = MAX_BATCH_BYTES - len(encode_batch([*many, PUT._replace(value="")]).encode())
        return m.Forward(0, (*many, PUT._replace(value="v" * (rest + extra))))
    count = 1 if kind is m.Accept else MAX_VALUE_COUNT
    values = ("[]",) * (count - 1) + ("[]".ljust(MAX_BATCH_BYTES - 2 * (count - 1) + extra),)
    ballot = Ballot(MAX_NUMBER, 3)
    pairs = tuple((slot, Proposal(ballot, one)) for slot, one in enumerate(values, 2**51))
    return {
        m.Accept: m.Accept(2**51, THEIRS, values[0], 0),
        m.Entries: m.Entries(1, values),
        m.Promise: m.Promise(2**51, OURS, pairs),
    }[kind]


@pytest.mark.parametrize("kind", [m.Accept, m.Promise, m.Entries, m.Forward])
def test_largest_message_is_valid_and_one_more_byte_is_not(kind):
    """It fits a gRPC message even at the end of a nearly full batch."""
    decoder, data = Decoder(1, MEMBERS), encode(largest(kind, 0))
    assert decoder.decode(2, data, applied=2**51) == largest(kind, 0)
    assert BATCH_LIMIT_BYTES + len(data) < codec.stream_limit_bytes(1)
    with pytest.raises(WireError, match="the limit is"):
        decoder.decode(2, encode(largest(kind, 1)), applied=2**51)


def test_fullest_store_fits_a_snapshot_and_a_snapshot_fits_the_outbox():
    """A store's size grows linearly, so one key and one session of the worst size decide."""
    full, big = store.Store(), 10**15
    empty_bytes = len(full.dump())
    full.entries["k"] = Entry("", big, big, big)
    entry_bytes = len(full.dump()) - empty_bytes + len(",")
    assert entry_bytes <= keys.entry_bytes("k", "")
    full.sessions["s" * 64] = data.MAX_NUMBER, Result(Status.TOO_MANY_SESSIONS, big)
    session_bytes = len(full.dump()) - empty_bytes - entry_bytes + len(",,")
    for count in (1, 3, 9):
        # Each member also has one entry in the table of disks.
        session_count = MAX_CLIENT_SESSION_COUNT + count * (MAX_OPEN_CALL_COUNT + 1)
        most = empty_bytes + MAX_STORE_BYTES + session_count * session_bytes
        assert most < snapshot_limit_bytes(count) < OUTBOX_LIMIT_BYTES


@pytest.mark.parametrize("seed", range(5))
def test_no_decoded_message_crashes_a_replica(seed):
    """The messages are valid ones with random numbers, in an order that no member would send."""
    rng = random.Random(seed)
    taken_count = 0
    for _ in range(20):
        replica = Replica(Context(1, MEMBERS, Settings(checkpoint_slot_count=2)), Checkpoint())
        replica.step(effects.Requested((PUT._replace(session="own"),)))
        for _ in range(60):
            data = bytearray(encode(rng.choice(VALID)))
            digits = [index for index, byte in enumerate(data) if chr(byte).isdigit()]
            data[rng.choice(digits)] = ord(rng.choice("0123456789-"))
            try:
                message = Decoder(1, MEMBERS).decode(2, bytes(data), replica.learner.applied)
            except WireError:
                continue
            given = effects.Received(2, message)
            done = replica.step(given)
            recorder.input_event(given, done)
            for effect in done:
                recorder.effect_event(effect)
            taken_count += 1
    assert taken_count > 500
