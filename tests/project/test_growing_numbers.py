"""The table of growing numbers in docs/reference/limits.md, compared with the code.

A number that a busy cluster raises must last for 100 years at ten times a measured rate. The
tests allow each command ten records, and 100 events at a gRPC node.
"""

import re

import pytest

from node.multi import codec
from node.multi.network import check_event_id
from node.multi.services import LAST_CHANGE_SLOT
from node.wire.limits import NUMBER_LIMIT
from paxos.events import encode
from paxos.multi.copy_detection.witness import Start, Witness
from paxos.multi_protocol.calls import NUMBERS_PER_INCARNATION, Calls
from paxos.multi_protocol.commands import Command, validate
from paxos.multi_protocol.data import InvalidCommand, validate_lease_id
from paxos.multi_protocol.kv.leases import FIRST_LEASE_ID
from paxos.multi_protocol.limits import LIMITS
from paxos.multi_protocol.messages import Ping, Pong, Prepare
from paxos.protocol import AcceptorRecord, Ballot
from paxos.storage import format_directory, open_storage
from paxos.storage.records import decode_line, encode_line
from paxos.storage.segment_names import segment_indexes, segment_name
from paxos.storage.virtual import VirtualFiles
from tests.support.core.log_builder import build
from tests.support.paths import ROOT
from tests.support.web.indexer import column_of, index_of

TEN_CENTURIES_S = 1000 * 366 * 24 * 3600
"""100 years at ten times a rate."""
COMMAND_COUNT = 78_313 * TEN_CENTURIES_S
GRPC_COMMAND_COUNT = 2_766 * TEN_CENTURIES_S
PUT = Command("", 0, "put", "k", "v")


def highest(number):
    """Return the column "Highest" of the row that begins with this text."""
    page = (ROOT / "docs/reference/limits.md").read_text(encoding="utf-8")
    rows = page.partition("## Numbers that only grow")[2].splitlines()
    (row,) = (row for row in rows if row.startswith(f"| {number}"))
    cell = row.split(" | ")[-2].replace(",", "")
    base, exponent, less = re.fullmatch(r"(\d+)(?:\^(\d+))?(?: - (1))?", cell).groups()
    return int(base) ** int(exponent or 1) - int(less or 0)


def survives_the_wire(message):
    return codec.Decoder(1, (1, 2)).decode(2, codec.encode(message), applied=0) == message


def test_slots_rounds_and_revisions():
    limit = highest("Slots, rounds")
    assert COMMAND_COUNT < limit == codec.MAX_NUMBER
    assert survives_the_wire(Prepare(limit, Ballot(limit, 2)))
    assert COMMAND_COUNT < highest("Single-decree") == NUMBER_LIMIT


def test_epochs():
    assert highest("Slots of one epoch") == LIMITS.epoch_slot_count - 1
    assert LIMITS.start_of(highest("Epochs")) == LAST_CHANGE_SLOT
    assert LAST_CHANGE_SLOT + GRPC_COMMAND_COUNT < codec.MAX_NUMBER


def test_disk_keeps_any_slot_and_round():
    """The library has no limit on changes, each of which skips up to 10^9 slots."""
    files = VirtualFiles()
    format_directory(files, "test", 1, (1,), protocol="multi")
    storage, _ = open_storage(files, "test", 1, (1,), protocol="multi")
    storage.append([AcceptorRecord(10**30, Ballot(10**30, 1), None)])
    storage.sync()
    _, recovered = open_storage(files, "test", 1, (1,), protocol="multi")
    assert recovered.instances[10**30].promised.round == 10**30


def test_lease_ids():
    limit = highest("Lease IDs")
    assert limit > FIRST_LEASE_ID + COMMAND_COUNT
    validate_lease_id(f"{limit:x}")
    with pytest.raises(InvalidCommand):
        validate_lease_id(f"{limit + 1:x}")


def test_records_and_segments():
    limit = highest("Records")
    assert limit > 10 * COMMAND_COUNT
    record = AcceptorRecord(1, Ballot(1, 1), None)
    assert decode_line(encode_line(limit, record, limit - 1).rstrip(), limit) == record
    indexes = [999_999, 1_000_000, limit]
    assert segment_indexes(map(segment_name, indexes)) == indexes


def test_link_offsets():
    limit = highest("Link offsets")
    assert 21_375_000 * TEN_CENTURIES_S < limit == codec.MAX_OFFSET_BYTES
    assert survives_the_wire(Ping(0, limit, 0))
    assert survives_the_wire(Pong(0, limit, None))


def test_events():
    limit = highest("Events since a start |")
    assert 100 * GRPC_COMMAND_COUNT < limit == NUMBER_LIMIT
    check_event_id(1, f"n1/1/{limit}")


def test_events_in_the_web_ui():
    limit = highest("Events since a start, in the web UI")
    event = build("client n1 apple")[0]
    assert column_of(index_of(encode(event | {"seq": limit})), "lines.seq") == [limit]
    assert str(limit) in index_of(encode(event | {"seq": limit + 1}))


def test_starts():
    calls = Calls("n1", "original", highest("Starts of a Multi-Paxos node"))
    command = calls.open(PUT, None, votes=True)
    validate(command._replace(number=command.number + NUMBERS_PER_INCARNATION + codec.MAX_NUMBER))
    with pytest.raises(InvalidCommand):
        validate(Calls("n1", "original", 462_000_000).open(PUT, None, votes=True))


def test_remembered_starts():
    limit = highest("Starts that a library node remembers")
    stored = b""
    for number in range(1, limit + 3):
        witness = Witness(1, "original", "id", Start(number, f"token{number}", number), stored)
        stored = witness.content()
    incarnations = [start.incarnation for start in witness.own_fields()["starts"]]
    assert incarnations == [*range(1, limit), limit + 2]
