"""Format versions 4 and 5: a release refuses exactly the disks that use what it lacks."""

import io
import shutil
import subprocess
import sys
import zipfile
from contextlib import suppress
from itertools import count

import pytest

from paxos.multi_protocol.commands import Command, encode_batch
from paxos.multi_protocol.kv.transactions import Operation, Txn
from paxos.multi_protocol.records import Checkpoint
from paxos.multi_protocol.store import Store
from paxos.protocol import Proposal
from paxos.storage import format_directory, open_storage, read_storage
from paxos.storage.virtual import Killed, VirtualFiles
from tests.support.core.disks import SECOND, contents
from tests.support.core.multi_disks import LOW, MEMBERS, accepted, crashes, formatted, start, state
from tests.support.paths import ROOT

SIGNS = b'"kind":"acceptor_v4"', b'"format":{"version":4,'
# Users have disks with these bytes. Never change them; add a new version instead.
GOLDEN = r"""{"number":3,"crc":"021ac013","record":{"kind":"checkpoint","slot":1,"promised":"1.n1","round":1,"format":{"version":4,"cluster":"lab","node":"n1","members":["n1","n2","n3"],"protocol":"multi","disk":"original","epoch":0,"identity":"13305d1dd053fea6","votes":true,"starts":0},"segment":"segment-000002.jsonl","accepted":[],"incarnation":1,"store":{"revision":1,"entries":{},"sessions":{"g":{"number":1,"status":"ok","revision":1,"found":false,"lease":"100000001"}},"epoch":0,"disks":{},"stamp":1,"leases":{"100000001":[5,1]}}},"synced":2}
{"number":4,"crc":"f35ca3de","record":{"kind":"acceptor_v4","instance":2,"promised":"1.n1","accepted":{"ballot":"1.n1","value":"[{\"session\":\"q\",\"number\":1,\"op\":\"renew\",\"key\":\"\",\"lease\":\"7\"}]"}},"synced":3}"""


def txn(*operations):
    """Return a transaction without comparisons."""
    return Command("t", 1, "txn", "", txn=Txn(then=operations))


GRANT = Command("g", 1, "grant", "", ttl_s=5)
WRITES = {
    "lease": GRANT,
    "binary key": txn(Operation("put", b"\xff", "")),
    "binary value": txn(Operation("put", "k", b"\xff")),
    "range delete": txn(Operation("delete", "a", end="z")),
    "missing lease": Command("r", 1, "revoke", "", lease="7"),
}
OTHERS = [
    Command("q", 1, "query", "", txn=Txn()),
    Command("q", 1, "leases", ""),
    *(Command("q", 1, op, "", lease="7") for op in ("renew", "expire")),
]
NAMES = ["value", "base64", "binary", "stamp", "status", "deleted_count", "key"]
LOOKALIKE = ',"key":"","stamp":1,"binary":[,"value":{"base64":,"status":"no_lease"'
LOOKALIKE += ',"revision":1,"ignore_value":true,"status":"no_key"'
OLD = [
    *(Command(name, 1, "put", name, "") for name in NAMES),
    Command("s", 1, "put", LOOKALIKE, LOOKALIKE),
]


def vote(*commands):
    """Return the record of a vote for these commands."""
    return accepted(2, Proposal(LOW, encode_batch(commands)))


def checkpoint(applied=(), voted=()):
    """Return a checkpoint after `OLD` and further commands, with one vote."""
    store = Store()
    for command in (*OLD, *applied):
        store.run(command)
    return Checkpoint(1, store.dump(), 1, LOW, ((2, vote(*voted).accepted),))


def write(files, record):
    """Start the node, and durably write a record."""
    storage, _ = start(files)
    if isinstance(record, Checkpoint):
        storage.checkpoint(record)
    else:
        storage.append([record])
        storage.sync()


def has_sign(files):
    """Return whether a disk has a record of version 4."""
    return any(sign in data for sign in SIGNS for data in contents(files).values())


def disks():
    """Yield disks, each with whether it holds anything new."""
    new = [
        *(vote(*OLD, command) for command in (*WRITES.values(), *OTHERS)),
        *(checkpoint([command]) for command in WRITES.values()),
        checkpoint(voted=[GRANT]),
    ]
    for record in (*new, vote(*OLD), checkpoint(voted=OLD)):
        write(files := formatted(), record)
        recovered = state(start(files)[1])
        assert recovered == record or recovered.accepted == ((2, record.accepted),)
        yield files, record in new


def crashed_disks():
    """Yield each disk that a crash during the first write of version 4 can leave."""
    for record in (vote(GRANT), checkpoint([GRANT])):
        for operation in count(1):
            files, is_done = formatted(), False
            files.kill_at(files.verb_count + operation, 150)
            with suppress(Killed):
                write(files, record)
                is_done = True
            for disk in crashes(files):
                yield disk, bool(state(read_storage(disk)).accepted)
            if is_done:
                break


def version_5_disks():
    """Yield disks, each with whether it holds anything that release 0.4.0 lacks."""
    keeps_value = txn(Operation("put", "key", ignore_value=True))
    missing = txn(Operation("put", "missing", "", ignore_lease=True))
    read = txn(Operation("get", "k", revision=1))._replace(op="query")
    new = [
        *map(vote, (keeps_value, missing, read)),
        checkpoint([missing]),
        checkpoint(voted=[read]),
    ]
    for record in (*new, checkpoint([keeps_value, GRANT]), vote(*OLD, *WRITES.values())):
        write(files := formatted(), record)
        recovered = state(start(files)[1])
        assert recovered == record or recovered.accepted == ((2, record.accepted),)
        yield files, record in new


def test_only_new_content_is_written_in_version_4():
    for files, is_new in disks():
        assert has_sign(files) == is_new


def test_version_4_is_written_byte_for_byte():
    storage, _ = start(files := formatted())
    (store := Store()).run(GRANT)
    storage.checkpoint(Checkpoint(1, store.dump(), 1, LOW))
    storage.append([vote(OTHERS[2])])
    assert contents(files)[SECOND].decode().rstrip() == GOLDEN


def test_single_decree_value_that_looks_like_a_new_command_is_just_a_value():
    format_directory(files := VirtualFiles(), "lab", 1, MEMBERS)
    open_storage(files, "lab", 1, MEMBERS)[0].append([vote(GRANT)])
    assert not has_sign(files)


RELEASED_START = """
import sys
from pathlib import Path
from node.state.files import RealFiles
from paxos._multi.store import Store
from paxos.storage import Unsupported, read_storage

assert Path("paxos/_multi/store.py").samefile(sys.modules[Store.__module__].__file__), "this is not the released code"
for folder in sys.argv[1:]:
    try:
        found = read_storage(RealFiles(Path(folder)))
    except Unsupported:
        print("refused")
    else:
        Store.load(found.checkpoint.store if found.checkpoint else "")
        print("opened")
"""
"""A program for the code of a release, so it uses that release's module names."""


@pytest.mark.parametrize(
    ("release", "sources", "least_count"),
    [("08768cc9", (disks, crashed_disks), 41), ("79faf708", (version_5_disks,), 7)],
)
def test_released_code_refuses_exactly_the_disks_with_new_content(
    tmp_path, release, sources, least_count
):
    words = ["git", "archive", "--format=zip", release, "paxos", "node"]
    archive = shutil.which("git") and subprocess.run(
        words, cwd=ROOT, capture_output=True, check=False
    )
    if not archive or archive.returncode != 0:
        pytest.skip("the git history with the releases is not available")
    with zipfile.ZipFile(io.BytesIO(archive.stdout)) as released:
        released.extractall(tmp_path)
    expected = {}
    for number, (files, is_new) in enumerate(disk for source in sources for disk in source()):
        (folder := tmp_path / f"disk-{number}").mkdir()
        for name, data in contents(files).items():
            (folder / name).write_bytes(data)
        expected[folder.name] = "refused" if is_new else "opened"
    argv = [sys.executable, "-c", RELEASED_START, *expected]
    done = subprocess.run(argv, cwd=tmp_path, stdout=subprocess.PIPE, text=True, check=True)
    assert dict(zip(expected, done.stdout.split(), strict=True)) == expected
    assert len(expected) >= least_count
