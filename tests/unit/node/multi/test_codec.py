"""Encoding and validation of Multi-Paxos messages."""

import json
import random
from dataclasses import replace

import pytest

from node.multi import codec
from node.multi.codec import MAX_NUMBER, MAX_VALUE_COUNT, Decoder, encode
from node.multi.snapshots import snapshot_limit_bytes
from node.rpc.outbox import BATCH_LIMIT_BYTES, OUTBOX_LIMIT_BYTES
from node.wire.errors import WireError
from paxos.multi_protocol import data, effects, recorder, store
from paxos.multi_protocol import messages as m
from paxos.multi_protocol.commands import (
    MAX_BATCH_BYTES,
    MAX_TTL_S,
    Command,
    Entry,
    Result,
    Status,
    encode_batch,
)
from paxos.multi_protocol.context import Context, Settings
from paxos.multi_protocol.kv import keys
from paxos.multi_protocol.kv.transactions import Operation, Txn
from paxos.multi_protocol.limits import (
    EPOCH_SLOT_COUNT,
    MAX_CLIENT_SESSION_COUNT,
    MAX_LEASE_COUNT,
    MAX_OPEN_CALL_COUNT,
    MAX_STORE_BYTES,
    Limits,
)
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.replica import Replica
from paxos.protocol import Ballot, Proposal

MEMBERS = (1, 2, 3)
OURS, THEIRS = Ballot(1, 1), Ballot(2, 2)
PUT = Command("s", 1, "put", "k\n", 'é"\n\u2028')
BATCH = encode_batch([PUT])
ROUTE = m.Route(7, Ballot(3, 3), (2, 3), is_cut_off=False, votes=True)
NEW_WRITES = Operation("put", b"\xff", b"\xfe", lease="7"), Operation("delete", "k", end="l")


def store_text(**changes):
    """Return a store with one key as JSON, with some fields replaced."""
    made = store.Store()
    made.run(PUT)
    return data.to_json(json.loads(made.dump()) | changes)


def leased_text():
    """Return a store with a lease, binary data and the new fields of sessions, as JSON."""
    made = store.Store()
    made.run(Command("a", 1, "grant", "", lease="7", ttl_s=5))
    for command in (PUT, Command("b", 1, "txn", "", txn=Txn(then=NEW_WRITES))):
        made.run(command)
    return made.dump()


def decode(data):
    """Decode as n1, from n2."""
    return Decoder(1, MEMBERS).decode(2, data, applied=0)


VALID = [
    m.Prepare(1, THEIRS),
    m.Promise(1, OURS, ()),
    m.Promise(1, OURS, ((1, Proposal(THEIRS, BATCH)), (3, Proposal(OURS, "[]"))), last=3),
    m.Accept(2, THEIRS, BATCH, 1),
    m.Accept(EPOCH_SLOT_COUNT + 1, THEIRS, BATCH, 0),
    m.Accepted(1, OURS),
    m.Nack(1, OURS, Ballot(3, 3)),
    m.Commit(2, THEIRS),
    m.Have(0, lacks=True),
    m.Ping(0, 0),
    m.Ping(7, 0, offered_bytes=5_000),
    m.Pong(7, 70_000),
    m.Pong(7, 70_000, source=3),
    m.Entries(1, (BATCH, "[]"), more=True),
    m.Entries(1, (encode_batch([Command("s", 2, "admit", "n3", "new", expected=0)]),)),
    m.Snapshot(2, store_text()),
    m.Snapshot(3, leased_text()),
    m.Forward(0, (PUT,)),
    m.Forward(0, (PUT,), hop_count=2),
    m.PreVote(0, 0),
    m.PreVote(7, 2),
    m.Route(0, Ballot.ZERO, (), is_cut_off=True, votes=False),
    ROUTE,
    replace(ROUTE, ballot=THEIRS, path=(2,)),
    replace(ROUTE, ballot=OURS, path=(2, 3, 1)),
]


@pytest.mark.parametrize("message", VALID)
def test_message_survives_the_wire(message):
    """Line breaks and quotes in a value do not split it."""
    assert decode(encode(message)) == message


def test_valid_messages_include_every_kind():
    assert set(map(type, VALID)) == m.KINDS.keys()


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
    (m.Ping(0, codec.MAX_OFFSET_BYTES + 1, 0), "bad number"),
    (m.Entries(1, ()), "bad values"),
    (m.Entries(1, ("[]",) * (MAX_VALUE_COUNT + 1)), "too large"),
    (m.Forward(0, (PUT._replace(op="drop"),)), "bad batch"),
    (b'{"kind":"forward","slot":0,"relayed":true}\n[]', "bad message"),
    *(
        (message, "bad number")
        for hop_count in (-1, True, 1.0, "1", None, MAX_NUMBER + 1)
        for message in (m.Forward(0, (PUT,), hop_count), m.PreVote(0, hop_count))
    ),
    (b'{"kind":"forward","slot":0,"relayed":true,"hop_count":0}\n[]', "bad message"),
    (m.PreVote(-1, 0), "bad number"),
    (encode(ROUTE) + b"\n[]", "bad values"),
    *(
        (replace(ROUTE, path=path), "bad values")
        for path in (None, "23", (3,), (2, 4), (2, 3, 2), (2, True), (2, [3]))
    ),
    (replace(ROUTE, ballot=Ballot(3, 4)), "bad ballot"),
    (encode(ROUTE).replace(b"[3,3]", b"[0,3]"), "bad number"),
    (replace(ROUTE, is_cut_off=0), "bad message"),
    (replace(ROUTE, votes=None), "bad message"),
    (m.Snapshot(1, ""), "bad snapshot"),
    (m.Snapshot(1, store_text(epoch=2**40)), "bad snapshot"),
    (m.Snapshot(1, store_text(entries={"k": {"value": 1}})), "bad snapshot"),
    (m.Snapshot(1, store_text().replace('"ok"', "[]")), "bad snapshot"),
    (m.Snapshot(1, store_text().replace("é", "\\ud800")), "bad snapshot"),
    (m.Snapshot(1, store_text(disks={"n1": None})), "bad snapshot"),
    *(
        (m.Snapshot(1, leased_text().replace(*change)), "bad snapshot")
        for change in [
            ('"version":1,"lease":"7"', '"version":1,"lease":"8"'),
            ('"/w=="', '"YQ=="'),
            ('"/g=="', '"/g"'),
            ('"stamp":1', '"stamp":0'),
            ('"stamp"', '"stamps"'),
            ("[5,1]", "[1,1]"),
            ("[5,1]", '[5,1],"8":[5,1]'),
            ('"7"', '"07"'),
        ]
    ),
]


@pytest.mark.parametrize(("message", "rule"), INVALID, ids=range(len(INVALID)))
def test_invalid_message_is_rejected(message, rule):
    with pytest.raises(WireError) as refused:
        decode(message if isinstance(message, bytes) else encode(message))
    assert refused.value.rule == rule


def with_one_part_replaced(item):
    """Yield copies of JSON data in which one part, at any depth, is wrong, repeated or missing."""
    yield from (None, True, -1, 2**70, 1.5, "", "é", "\ud800", [], [[]], {}, {"base64": 1})
    if isinstance(item, dict):
        for name, part in item.items():
            yield {other: kept for other, kept in item.items() if other != name}
            yield from (item | {name: wrong} for wrong in with_one_part_replaced(part))
    elif isinstance(item, list):
        yield item * 2
        for index, part in enumerate(item):
            for wrong in with_one_part_replaced(part):
                yield [*item[:index], wrong, *item[index + 1 :]]


@pytest.mark.parametrize("length", [2, EPOCH_SLOT_COUNT])
def test_node_in_epoch_0_takes_an_accept_and_a_snapshot_of_the_last_epoch(length):
    limits = Limits(epoch_slot_count=length)
    epoch = limits.epoch_of(MAX_NUMBER - 1)
    start = limits.start_of(epoch)
    for message in (
        m.Accept(start + 1, THEIRS, BATCH, start),
        m.Snapshot(start, store_text(epoch=epoch)),
    ):
        assert Decoder(1, MEMBERS, limits).decode(2, encode(message), applied=0) == message


def test_changed_snapshot_is_rejected_or_gives_a_working_store():
    everything = Txn(then=(Operation("delete", "\0", end=data.NO_END),))
    accepted = []
    for changed in with_one_part_replaced(json.loads(leased_text())):
        try:
            loaded = store.Store.load(decode(encode(m.Snapshot(1, json.dumps(changed)))).store)
        except WireError:
            accepted.append(False)
            continue
        accepted.append(True)
        decode(encode(m.Snapshot(1, loaded.dump())))
        for op in ("renew", "leases", "expire", "revoke"):
            loaded.run(Command("new", 1, op, "", lease="7"))
        loaded.run(Command("new", 2, "txn", "", txn=everything))
        assert loaded.byte_count == 0
    assert 10 < sum(accepted) < len(accepted) / 5


def largest(kind, extra):
    """Return a message whose values have ``extra`` bytes more than the limit."""
    if kind is m.Forward:
        many = [PUT._replace(value="v" * 30_000)] * 17
        rest = MAX_BATCH_BYTES - len(encode_batch([*many, PUT._replace(value="")]).encode())
        return m.Forward(0, (*many, PUT._replace(value="v" * (rest + extra))))
    count = 1 if kind is m.Accept else MAX_VALUE_COUNT
    values = ("[]",) * (count - 1) + ("[]".ljust(MAX_BATCH_BYTES - 2 * (count - 1) + extra),)
    ballot = Ballot(MAX_NUMBER, 3)
    pairs = tuple((slot, Proposal(ballot, value)) for slot, value in enumerate(values, 2**51))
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
    """A store's size grows linearly, so one key, session and lease of the worst size decide."""
    big, lease = 10**15, "7" * 16

    def added_bytes(table, names, item):
        full = store.Store()
        sizes = []
        for name in names:
            getattr(full, table)[name] = item
            sizes.append(len(full.dump()))
        return sizes[1] - sizes[0]

    for names in (["k", "l"], [b"\xfe", b"\xff"]):
        for entry in (Entry("", big, big, big), Entry(b"\xff", big, big, big, lease)):
            counted_bytes = keys.entry_bytes(names[1], entry.value, entry.lease)
            assert added_bytes("entries", names, entry) <= counted_bytes
    session_bytes = max(
        added_bytes("sessions", ["s" * 64, "t" * 64], (data.MAX_NUMBER, result))
        for result in (
            Result(Status.TOO_MANY_SESSIONS, big),
            Result(Status.OK, big, lease=lease),
            Result(Status.MISMATCH, big, deleted_count=MAX_STORE_BYTES),
        )
    )
    lease_bytes = added_bytes("leases", ["6" * 16, lease], keys.Lease(MAX_TTL_S, big))
    for count in (1, 3, 9):
        # Each member also has one entry in the table of disks.
        session_count = MAX_CLIENT_SESSION_COUNT + count * (MAX_OPEN_CALL_COUNT + 1)
        most = len(leased_text()) + MAX_STORE_BYTES + session_count * session_bytes
        most += MAX_LEASE_COUNT * lease_bytes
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
