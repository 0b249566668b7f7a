"""A correct acceptor with a choice of storage: ``python storing_acceptor.py DESIGN [OPTION...]``."""

import ctypes
import json
import mmap
import os
import sqlite3
import subprocess
import sys
import tempfile
import threading
from concurrent import futures
from pathlib import Path

import grpc

sys.path.insert(0, str(Path(__file__).parents[3]))

from node.wire import paxos_pb2 as pb
from node.wire import paxos_pb2_grpc as rpc

DESIGN, *OPTIONS = sys.argv[1:]
FOLDER = Path(os.environ["PAXOS_STATE_DIR"])
FILE = FOLDER / "state"
LIBC = ctypes.CDLL(None)
SYS_IO_URING_SETUP = 425


def _fsync(path):
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def _in_thread(descriptor):
    thread = threading.Thread(target=os.fsync, args=(descriptor,))
    thread.start()
    thread.join()


SYNCS = {
    "fdatasync": lambda descriptor: os.fdatasync(descriptor),  # noqa: PLW0108 - not on macOS
    "reopened": lambda _: _fsync(FILE),
    "thread": _in_thread,
    "child": lambda _: subprocess.run(["sync", FILE], check=True),
    "sync": lambda _: subprocess.run(["sync"], check=True),
    "syncfs": lambda descriptor: LIBC.syncfs(descriptor),  # noqa: PLW0108 - not on macOS
    "only-directory": lambda _: _fsync(FOLDER),
}


class _Append:
    def load(self):
        flags = sum(getattr(os, option) for option in OPTIONS if option.startswith("O_"))
        self.descriptor = os.open(FILE, os.O_WRONLY | os.O_CREAT | os.O_APPEND | flags)
        return FILE.read_bytes().rpartition(b"\n")[2]

    def save(self, data):
        os.write(self.descriptor, b"\n" + data)
        for option in SYNCS.keys() & OPTIONS:
            SYNCS[option](self.descriptor)


class _Rename:
    def load(self):
        return FILE.read_bytes() if FILE.exists() else b""

    def save(self, data):
        descriptor, temporary = tempfile.mkstemp(dir=None if "from-tmpdir" in OPTIONS else FOLDER)
        os.write(descriptor, data)
        if "file" in OPTIONS:
            os.fsync(descriptor)
        os.close(descriptor)
        Path(temporary).replace(FILE)
        if "directory" in OPTIONS:
            _fsync(FOLDER)


class _Sqlite:
    def load(self):
        self.base = sqlite3.connect(FILE, check_same_thread=False, isolation_level=None)
        for option in OPTIONS:
            self.base.execute(f"pragma {option}")
        self.base.execute("create table if not exists states (n integer primary key, data)")
        return self.base.execute("select max(data) from states").fetchone()[0]

    def save(self, data):
        self.base.execute("replace into states values (1, ?)", (data,))


class _Mapped:
    def load(self):
        descriptor = os.open(FILE, os.O_RDWR | os.O_CREAT)
        os.ftruncate(descriptor, mmap.PAGESIZE)
        os.fsync(descriptor)
        self.pages = mmap.mmap(descriptor, mmap.PAGESIZE)
        return self.pages[:].rstrip(b"\0")

    def save(self, data):
        self.pages[:] = data.ljust(mmap.PAGESIZE, b"\0")
        if "msync" in OPTIONS:
            self.pages.flush()


class _Acceptor(rpc.PaxosServicer):
    def __init__(self):
        designs = {"append": _Append, "rename": _Rename, "sqlite": _Sqlite, "mmap": _Mapped}
        self.disk = designs[DESIGN]()
        self.states = json.loads(self.disk.load() or "{}")

    def _grant(self, request, accepted=None):
        """Save a request and return the proposal accepted before it, or return a Nack."""
        ballot = [request.ballot.round, request.ballot.node_id]
        promised, before = self.states.get(str(request.instance), ([0, 0], None))
        if ballot < promised:
            return pb.Nack(ballot=request.ballot, promised=_wire(promised))
        self.states[str(request.instance)] = ballot, accepted or before
        self.disk.save(json.dumps(self.states).encode())
        if "debug-log" in OPTIONS:
            with (FOLDER / "debug.log").open("a") as log:
                print("granted", ballot, file=log)
        return before and pb.Proposal(ballot=_wire(before[0]), value=bytes.fromhex(before[1]))

    def Prepare(self, request, _context):  # noqa: N802
        if isinstance(answer := self._grant(request), pb.Nack):
            return pb.PrepareReply(nack=answer)
        return pb.PrepareReply(promise=pb.Promise(ballot=request.ballot, accepted=answer))

    def Accept(self, request, _context):  # noqa: N802
        proposal = [request.ballot.round, request.ballot.node_id], request.value.hex()
        if isinstance(answer := self._grant(request, proposal), pb.Nack):
            return pb.AcceptReply(nack=answer)
        return pb.AcceptReply(accepted=pb.Accepted(ballot=request.ballot, value=request.value))


def _wire(ballot):
    return pb.Ballot(round=ballot[0], node_id=ballot[1])


if {"tries-io_uring", "needs-io_uring"} & set(OPTIONS):
    ring = LIBC.syscall(SYS_IO_URING_SETUP, 1, ctypes.create_string_buffer(120))
    if ring < 0 and "needs-io_uring" in OPTIONS:
        sys.exit("no io_uring")
server = grpc.server(futures.ThreadPoolExecutor(1))
rpc.add_PaxosServicer_to_server(_Acceptor(), server)
server.add_insecure_port(os.environ["PAXOS_LISTEN"])
server.start()
server.wait_for_termination()
