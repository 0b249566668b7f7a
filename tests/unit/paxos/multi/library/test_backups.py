"""The procedures of the guide to backups."""

import asyncio
import json
import re
import runpy
import shutil
import subprocess
import sys
from contextlib import AsyncExitStack

from paxos import multi
from tests.support.multi.library_nodes import reserved_addresses
from tests.support.paths import ROOT

Tickets = runpy.run_path(str(ROOT / "examples/tickets.py"))["Tickets"]


def tickets(folder, names, cluster="tickets-a41f", initial=b"{}"):
    """Start three nodes, get a ticket for each name through n1, and stop them."""

    async def run(addresses):
        options = {"cluster": cluster, "create": not folder.exists()}
        async with AsyncExitStack() as stack:
            for number in (3, 2, 1):
                machine = Tickets()
                machine.restore(initial)
                node = multi.Node(
                    number, addresses, folder / f"n{number}", machine=machine, **options
                )
                await stack.enter_async_context(node)
            replies = [await node.submit(name, timeout_ms=60_000) for name in names.split()]
        return [int(reply.result) for reply in replies]

    with reserved_addresses(3) as addresses:
        return asyncio.run(run(addresses))


def test_cold_backup_keeps_the_writes_before_it(tmp_path):
    assert tickets(tmp_path / "data", b"alice bob") == [1, 2]
    backup = shutil.copytree(tmp_path / "data", tmp_path / "backup")
    assert tickets(tmp_path / "data", b"carol") == [3]
    assert tickets(backup, b"dave bob") == [3, 2]


def test_new_cluster_continues_from_the_marked_slots_of_one_disk(tmp_path):
    assert tickets(tmp_path / "old", b"alice bob carol") == [1, 2, 3]
    shutil.copytree(tmp_path / "old/n1", tmp_path / "copy-of-n1")
    shutil.copy(ROOT / "examples/tickets.py", tmp_path)
    guide = (ROOT / "docs/how-to/back-up-a-service.md").read_text(encoding="utf-8")
    script, _for_added_node = re.findall(r"(?s)```python\n(.*?)```", guide)
    subprocess.run([sys.executable, "-c", script], cwd=tmp_path, check=True)
    snapshot = (tmp_path / "tickets.snapshot").read_bytes()
    assert tickets(tmp_path / "new", b"bob alice", "fresh", snapshot) == [2, 1]


def test_directory_of_an_added_node_is_read_without_its_peers(tmp_path):
    async def grow_and_write(first, second):
        options = {"cluster": "tickets-a41f", "machine": Tickets(), "create": True}
        async with multi.Node(1, [first], tmp_path / "n1", **options) as founder:
            ticket = (await founder.add(4, second, timeout_ms=60_000)).value
            (tmp_path / "n4.join").write_text(f"{ticket}\n", encoding="utf-8")
            async with multi.Node.from_ticket(ticket, tmp_path / "n4", machine=Tickets()) as added:
                for name in (b"alice", b"bob", b"alice"):
                    assert (await added.submit(name, timeout_ms=60_000)).status == "ok"

    shutil.copy(ROOT / "examples/tickets.py", tmp_path)
    guide = (ROOT / "docs/how-to/back-up-a-service.md").read_text(encoding="utf-8")
    _for_founder, script = re.findall(r"(?s)```python\n(.*?)```", guide)
    with reserved_addresses(3) as (first, second, free):
        asyncio.run(grow_and_write(first, second))
        shutil.copytree(tmp_path / "n4", tmp_path / "copy-of-n4")
        script = script.replace("127.0.0.1:9099", free)
        subprocess.run([sys.executable, "-c", script], cwd=tmp_path, check=True)
    assert json.loads((tmp_path / "tickets.snapshot").read_bytes()) == {"alice": 1, "bob": 2}
