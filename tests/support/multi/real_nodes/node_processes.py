"""A cluster of ``paxos.multi.Node`` in which each node is a process; see ``node_program.py``."""

import asyncio
import json
import os
import sys
from asyncio.subprocess import PIPE
from collections import Counter
from contextlib import asynccontextmanager
from itertools import count
from pathlib import Path

from tests.support.multi.library_nodes import reserved_addresses
from tests.support.paths import ROOT

_PROGRAM = Path(__file__).with_name("node_program.py")
_LIMIT_S = 120
_WRITE_COUNT = 5


def run_processes(scenario, root, *, has_machine, **settings):
    """Run ``scenario(cluster)``, and kill the processes that it has left."""

    async def main():
        try:
            async with asyncio.timeout(_LIMIT_S):
                await scenario(cluster)
        finally:
            await cluster.kill(*cluster.processes)

    with reserved_addresses(5) as addresses:
        cluster = Processes(root, addresses, {"has_machine": has_machine} | settings)
        asyncio.run(main())


class Processes:
    """Three founders, and the nodes that are added to them.

    Attributes:
        written: the names of the acknowledged writes.
    """

    def __init__(self, root, addresses, options):
        self.root = root
        self.addresses = dict(enumerate(addresses, start=1))
        self.founders = addresses[:3]
        self.tickets = {}
        self.processes = {}
        self.written = []
        self._options = options
        self._turns = {number: asyncio.Lock() for number in self.addresses}
        self._names = (f"p{number}" for number in count(1))
        self._has_new_write = asyncio.Event()

    async def try_start(self, number, code=ROOT, **options):
        """Start a node with the ``paxos`` in a folder, and return its storage error, if any."""
        if number in self.tickets:
            options |= {"ticket": self.tickets[number]}
        else:
            options |= {"node": number, "addresses": self.founders, "cluster": "shop"}
        options = {"path": str(self.root / f"n{number}")} | self._options | options
        process = self.processes[number] = await asyncio.create_subprocess_exec(
            *(sys.executable, "-P", _PROGRAM, json.dumps(options)),
            stdin=PIPE,
            stdout=PIPE,
            env=os.environ | {"PYTHONPATH": str(code)},
            limit=1 << 24,
        )
        line = await process.stdout.readline()
        assert line, f"n{number} exited during its start; see the captured output"
        source, error = json.loads(line)
        assert Path(source).is_relative_to(code / "paxos")
        if error:
            await self.processes.pop(number).communicate(b"")
        return error

    async def start(self, *numbers, **options):
        async with asyncio.TaskGroup() as group:
            starts = [group.create_task(self.try_start(number, **options)) for number in numbers]
        assert [start.result() for start in starts] == [None] * len(numbers)

    async def kill(self, *numbers):
        for number in numbers:
            process = self.processes.pop(number)
            if process.returncode is None:
                process.kill()
            await process.communicate(b"")

    async def call(self, number, name, *arguments, timeout_ms=60_000):
        """Return a property of a node, or the status of a call and its result or reason."""
        async with self._turns[number]:
            process = self.processes[number]
            line = json.dumps([name, arguments, {"timeout_ms": timeout_ms}])
            process.stdin.write(f"{line}\n".encode())
            return json.loads(await process.stdout.readline())

    async def must(self, number, name, *arguments):
        status, text = await self.call(number, name, *arguments)
        assert status == "ok", (name, status, text)
        return text

    async def join(self, number, *, at):
        """Invite and start a node. Its first write waits until it votes."""
        self.tickets[number] = await self.must(at, "add", number, self.addresses[number])
        await self.start(number)
        await self.write(number)

    async def try_write(self, number, **timeout):
        """Send a write whose repetition would show, and return its status."""
        name = next(self._names)
        words = ("submit", name) if self._options["has_machine"] else ("cas", name, None, name)
        status, _ = await self.call(number, *words, **timeout)
        if status == "ok":
            self.written.append(name)
            self._has_new_write.set()
        return status

    async def write(self, *numbers):
        for number in numbers:
            assert await self.try_write(number) == "ok"

    @asynccontextmanager
    async def writing(self, *numbers):
        """Keep writing at these nodes, from before the block until after it. Each write must succeed."""

        async def keep_writing(number):
            while is_writing:
                await self.write(number)

        is_writing = True
        async with asyncio.TaskGroup() as writers:
            for number in numbers:
                writers.create_task(keep_writing(number))
            await self._more_writes()
            yield
            await self._more_writes()
            is_writing = False

    async def _more_writes(self):
        for _ in range(_WRITE_COUNT):
            self._has_new_write.clear()
            await self._has_new_write.wait()

    async def check(self, *numbers):
        """Check that each of these nodes serves, and has each acknowledged write once."""
        await self.write(*numbers)
        if self._options["has_machine"]:
            journals = [json.loads(await self.must(number, "submit", "read")) for number in numbers]
            assert journals == [journals[0]] * len(numbers)
            counts = Counter(journals[0])
            assert [name for name in self.written if counts[name] != 1] == []
            return
        # Each read takes a slot, so the nodes share them.
        await asyncio.gather(
            *(
                self._check_keys(number, self.written[place :: len(numbers)])
                for place, number in enumerate(numbers)
            )
        )

    async def _check_keys(self, number, names):
        assert [await self.must(number, "get", name) for name in names] == names
