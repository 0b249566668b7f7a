"""A web service that gives each name its own ticket number, replicated with paxos.multi.

docs/how-to/replicate-a-service.md shows how to create a cluster of three, and how to run it.
docs/how-to/operate-a-service.md shows how to deploy it, change its members and back it up.
"""

import argparse
import asyncio
import json
import logging
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

import uvicorn
from starlette.applications import Starlette
from starlette.responses import PlainTextResponse
from starlette.routing import Route

from paxos import multi
from paxos.storage import StorageError

# Together these keep a snapshot below the default limit of 8 MiB.
MAX_NAME_BYTES = 64
MAX_TICKET_COUNT = 20_000

ACTIONS = """actions:
  create   format a node's directory for a new cluster, once
  restore  like create, but with the data of --backup
  run      run the node; with --cluster, a missing or empty directory is an error
  rejoin   replace a disk that is known to be lost, and wait until the new one votes
"""


class Tickets:
    def __init__(self):
        self.numbers = {}

    def apply(self, command):
        # A name keeps its number, so a client that got no answer can safely ask again.
        name = command.decode(errors="replace")
        if name not in self.numbers and len(self.numbers) >= MAX_TICKET_COUNT:
            return b"sold out"
        return b"%d" % self.numbers.setdefault(name, len(self.numbers) + 1)

    def snapshot(self):
        return json.dumps(self.numbers).encode()

    def restore(self, data):
        self.numbers = json.loads(data)


def web_app(node, backup_path):
    async def ticket(request):
        name = request.path_params["name"].encode()
        if len(name) > MAX_NAME_BYTES:
            return PlainTextResponse(f"a name has at most {MAX_NAME_BYTES} bytes\n", 400)
        try:
            reply = await node.submit(name)
        except StorageError:  # The process is about to exit with this error.
            return PlainTextResponse("unknown: this node's disk has failed\n", 503)
        if reply.status != "ok":
            return PlainTextResponse(f"{reply.status}: {reply.reason}\n", 503)
        return PlainTextResponse(reply.result + b"\n", 200 if reply.result.isdigit() else 409)

    async def change_member(request):
        number = request.path_params["number"]
        try:
            if request.method == "PUT":
                reply = await node.add(number, (await request.body()).decode())
            else:
                reply = await node.remove(number)
        except ValueError as error:
            return PlainTextResponse(f"{error}\n", 400)
        if reply.status != "ok":
            return PlainTextResponse(f"{reply.status}: {reply.reason}\n", 503)
        # After `add`, the value is the new node's join ticket.
        return PlainTextResponse(f"{reply.value or 'ok'}\n")

    async def members(_request):
        numbers = {"members": list(node.members), "voters": node.voters}
        return PlainTextResponse(json.dumps(numbers) + "\n")

    async def backup(_request):
        try:
            reply = await node.backup(backup_path)
        except OSError as error:
            return PlainTextResponse(f"{error}\n", 500)
        if reply.status != "ok":
            return PlainTextResponse(f"{reply.status}: {reply.reason}\n", 503)
        return PlainTextResponse(f"{backup_path}\n")

    async def status(_request):
        return PlainTextResponse(json.dumps({"votes": node.votes, **asdict(node.status())}) + "\n")

    async def health(_request):
        # A node without a vote stays up, so its supervisor cannot see that a voter is missing.
        if not node.votes:
            return PlainTextResponse("this node does not vote; its log says why\n", 503)
        if not node.status().has_majority:
            return PlainTextResponse("this node is not connected to a majority\n", 503)
        return PlainTextResponse("ok\n")

    return Starlette(
        routes=[
            Route("/tickets/{name}", ticket, methods=["PUT"]),
            # These have no authentication, so never forward them to the service's clients.
            Route("/members/{number:int}", change_member, methods=["PUT", "DELETE"]),
            Route("/backup", backup, methods=["POST"]),
            Route("/members", members),
            Route("/status", status),
            Route("/health", health),
        ]
    )


def node_of(given, **options):
    options |= {
        "machine": Tickets(),
        # Never at an ordinary start: an empty directory may be a volume that is not mounted.
        "rejoin": given.action == "rejoin",
        "listen": given.listen,
        "key_file": given.key_file,
        "peers": dict(given.peer),
    }
    if given.join_ticket is not None:
        return multi.Node.from_ticket(given.join_ticket, given.data, **options)
    return multi.Node(given.node, given.addresses, given.data, cluster=given.cluster, **options)


async def run(given, backup_path):
    async with node_of(given) as node:
        config = uvicorn.Config(
            web_app(node, backup_path), port=given.http_port, lifespan="off", log_level="warning"
        )
        # If the node fails, exit with its error, so that the supervisor restarts the process.
        tasks = map(asyncio.create_task, [node.serve_forever(), uvicorn.Server(config).serve()])
        await next(asyncio.as_completed(tasks))


async def restore(given):
    async with node_of(given, create=True, backup=given.backup):
        pass  # The data is on the disk now.


async def rejoin(given):
    async with node_of(given) as node:
        if node.votes:
            raise SystemExit(f"error: {given.data} already holds a disk: use the action run")
        while not node.votes:
            with suppress(TimeoutError):
                await asyncio.wait_for(node.serve_forever(), 0.1)


def explained(error):
    """Return an error's message, with the actions for the library options that it names."""
    text = f"error: {error}"
    for options in ("backup= and create=True", "create=True"):
        text = text.replace(f"without {options}", "with the action `run`")
        text = text.replace(f"leave out {options}", "use the action `run`")
    for action in ("create", "rejoin"):
        text = text.replace(f"{action}=True", f"the action `{action}`")
    text = text.replace("key_file=", "--key-file")
    return text.replace("pass the action", "use the action")


def peer(text):
    number, address = text.split("=")
    return int(number), address


def main():
    parser = argparse.ArgumentParser(
        description=__doc__.splitlines()[0],
        epilog=ACTIONS,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("action", choices=["create", "restore", "run", "rejoin"], help="see below")
    parser.add_argument("node", type=int, help="its place in --addresses, or its added number")
    origin = parser.add_mutually_exclusive_group(required=True)
    origin.add_argument("--cluster", help="a name that no earlier cluster had")
    origin.add_argument("--join-ticket", help="for an added node: the reply to PUT /members/NODE")
    parser.add_argument("--data", required=True, help="this node's directory")
    parser.add_argument(
        "--addresses",
        nargs="+",
        default=["127.0.0.1:9001", "127.0.0.1:9002", "127.0.0.1:9003"],
        metavar="HOST:PORT",
        help="where the first nodes reach each other (default: 127.0.0.1:9001 to 9003)",
    )
    parser.add_argument("--listen", metavar="HOST:PORT", help="listen here for the other nodes")
    parser.add_argument("--key-file", help="the cluster's key; required beyond 127.0.0.1")
    parser.add_argument(
        "--peer",
        type=peer,
        action="append",
        default=[],
        metavar="NODE=HOST:PORT",
        help="another node's present address, after a move; may be repeated",
    )
    parser.add_argument("--backup", metavar="FILE", help="for restore: a file from POST /backup")
    parser.add_argument("--http-port", type=int, help="on 127.0.0.1 (default: 8000 + node)")
    given = parser.parse_args()
    if given.join_ticket is not None and given.action in {"create", "restore"}:
        parser.error(f"an added node needs no {given.action}: use the action run")
    if (given.action == "restore") != (given.backup is not None):
        parser.error("the action restore needs --backup, and no other action takes it")
    if given.join_ticket is not None and f"/n{given.node}-" not in given.join_ticket:
        parser.error(f"--join-ticket is not the reply to PUT /members/{given.node}")
    given.http_port = given.http_port or 8000 + given.node
    logging.basicConfig(level=logging.INFO, format="%(levelname)s %(message)s")
    try:
        if given.action == "create":
            count = len(given.addresses)
            multi.Disk(given.data, given.node, count, cluster=given.cluster, create=True).close()
        elif given.action == "restore":
            asyncio.run(restore(given))
        elif given.action == "rejoin":
            asyncio.run(rejoin(given))
        else:
            with suppress(KeyboardInterrupt):
                asyncio.run(run(given, f"{Path(given.data).absolute()}.backup"))
    except (OSError, StorageError, ValueError) as error:
        raise SystemExit(explained(error)) from None


if __name__ == "__main__":
    main()
