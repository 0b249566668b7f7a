"""Every release's directories can be backed up, and every release's backups restored."""

import asyncio
import json
import zipfile
from hashlib import sha256

import pytest

from paxos import multi
from tests.released.library import MACHINE_STARTS, Journal
from tests.support.multi.library_nodes import reserved_addresses
from tests.support.multi.real_nodes.backups import files_in
from tests.support.paths import ROOT

ARCHIVES = sorted(
    path
    for pattern in (
        "library-*",
        "node-store-*",
        "node-machine-*",
        "members-store",
        "members-machine",
    )
    for path in ROOT.glob(f"tests/released/*/multi/disks/{pattern}.zip")
)
VERSION_1 = {
    "store": b'{"cluster":"a","data":{"revision":2,"entries":{"fruit":{"value":"pear",'
    b'"created":2,"modified":2,"version":1}}}}\n',
    "machine": b'{"cluster":"a","data":{"machine":{"base64":"cGVhcg=="}}}\n',
}


def restored(folder, keys=None):
    """Return the values of keys after a restore, or without keys the state of a ``Journal``."""

    async def run(addresses):
        machine = None if keys else Journal()
        options = {"machine": machine, "create": True, "backup": folder / "backup"}
        async with multi.Node(1, addresses, folder / "new", cluster="new", **options) as node:
            return machine.data if machine else {key: (await node.get(key)).value for key in keys}

    with reserved_addresses(1) as addresses:
        return asyncio.run(run(addresses))


@pytest.mark.parametrize("archive", ARCHIVES, ids=lambda path: f"{path.parts[-4]}-{path.stem}")
def test_directories_of_a_release_have_every_acknowledged_write(archive, tmp_path):
    with zipfile.ZipFile(archive) as files:
        files.extractall(tmp_path / "old")
    before = files_in(tmp_path / "old")
    has_machine = "machine" in archive.stem
    directories = sorted({path.parent for path in tmp_path.rglob("segment-*")})
    machine = Journal() if has_machine else None
    multi.backup_directory(directories, tmp_path / "backup", machine=machine)
    assert files_in(tmp_path / "old") == before
    store = {"fruit": "pear", "grüße": "你好", "lock": "mine", "nut": "pecan"}
    journal = b"".join(command for start in MACHINE_STARTS for command in start)
    if archive.stem.startswith("members"):
        words = json.loads((archive.parents[1] / "members.json").read_bytes())[archive.stem][
            "words"
        ]
        store = {word: word.upper() for word in words}
        journal = "".join(words).encode()
    assert restored(tmp_path) == journal if has_machine else restored(tmp_path, store) == store


@pytest.mark.parametrize("kind", VERSION_1)
def test_backup_of_version_1_is_restored(kind, tmp_path):
    body = VERSION_1[kind]
    header = f"paxos-backup 1 {sha256(body).hexdigest()}\n"
    (tmp_path / "backup").write_bytes(header.encode() + body)
    if kind == "store":
        assert restored(tmp_path, ["fruit"]) == {"fruit": "pear"}
    else:
        assert restored(tmp_path) == b"pear"
