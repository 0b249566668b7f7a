"""A program that runs one ``paxos.multi.Node``, of this release or of an earlier one.

Its argument has the node's arguments. Each line of input is a call, and gets one line of output.
"""

import asyncio
import json
import sys

from paxos import multi, storage


class Journal:
    """Keeps every command but ``read``, so that a repetition shows."""

    def __init__(self):
        self.names = []

    def apply(self, command):
        if command == b"read":
            return self.snapshot()
        self.names.append(command.decode())
        return b""

    def snapshot(self):
        return json.dumps(self.names).encode()

    def restore(self, data):
        self.names = json.loads(data)


def send(answer):
    print(json.dumps(answer), flush=True)  # noqa: T201


async def call(node, name, arguments, options):
    member = getattr(node, name)
    if not callable(member):
        return member
    reply = await member(*([arguments[0].encode()] if name == "submit" else arguments), **options)
    return reply.status, reply.result.decode() if reply.result else reply.value or reply.reason


async def serve(has_machine, **options):
    create = multi.Node.from_ticket if "ticket" in options else multi.Node
    lines = asyncio.StreamReader()
    loop = asyncio.get_running_loop()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
    try:
        async with create(machine=Journal() if has_machine else None, **options) as node:
            send([multi.__file__, None])
            while line := await lines.readline():
                send(await call(node, *json.loads(line)))
    except storage.StorageError as error:
        send([multi.__file__, f"{type(error).__name__}: {error}"])


if __name__ == "__main__":
    asyncio.run(serve(**json.loads(sys.argv[1])))
