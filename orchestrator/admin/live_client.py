"""The process that holds a live run, a keeper or a page's server: found, asked and started.

It says where it listens, and its token, in a note in ``state/live/`` that only its user can
read. The note is locked as long as the process lives: so that of one that was killed is never
believed, whoever has its port or its process id by now.
"""

import contextlib
import fcntl
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, Final

from orchestrator.utils import interpreter
from orchestrator.utils.errors import LabError
from orchestrator.utils.locks import lock, writing
from orchestrator.utils.paths import HOME_VARIABLE, Places

TOKEN_HEADER: Final = "X-Paxos-Lab-Token"  # noqa: S105 - the name of a header
READY: Final = "ready"
"""What a keeper says to who started it, or else why it is not."""
_GREETING_LIMIT_S: Final = 20.0


@dataclass(frozen=True, slots=True)
class KeeperPlan:
    """What a keeper is to hold.

    Attributes:
        port_base: above which local nodes listen.
        lender: the process id of the page's server that it is for, and ends with unless a
            terminal has commanded; 0: none.
        unsafe: ``disk-faults`` or ``manual``, where nodes and disks are made for this run alone.
    """

    world: str
    node_count: int
    port_base: int | None = None
    lender: int = 0
    unsafe: str = ""


@dataclass(frozen=True, slots=True)
class LiveClient:
    """What a note says; ``port`` is the holder's own, ``port_base`` that of its :class:`KeeperPlan`."""

    run: str
    world: str
    node_count: int
    port_base: int | None
    is_keeper: bool
    process: int
    port: int
    token: str = field(repr=False)
    unsafe: str = ""

    @property
    def cluster(self) -> str:
        """In words."""
        return f"{self.node_count} {'containers' if self.world == 'docker' else 'local processes'}"

    def request(self, path: str, data: Mapping[str, Any] | None = None) -> bytes:
        """A GET, or with data a POST; in HTTP/1.0, whose answer ends with the connection."""
        host = f"127.0.0.1:{self.port}"
        if data is None:
            return f"GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n".encode()
        body = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
        content = body.encode(errors="backslashreplace")
        return (
            f"POST {path} HTTP/1.0\r\nHost: {host}\r\nOrigin: http://{host}\r\n"
            f"{TOKEN_HEADER}: {self.token}\r\nContent-Type: application/json\r\n"
            f"Content-Length: {len(content)}\r\n\r\n"
        ).encode() + content

    def ask(self, path: str, data: Mapping[str, Any] | None = None) -> dict[str, Any]:
        """Have something done, however long it takes; ``ok``, ``sentence``, and more.

        Raises:
            LabError: the holder stands still, or has ended.
        """
        # One that stands still must not find an order later that was given up long ago.
        self.state()
        return self._exchange(self.request(path, data or {}), None)

    def state(self) -> dict[str, Any]:
        """The content of its ``live.json``."""
        return self._exchange(self.request("/live.json"), _GREETING_LIMIT_S)

    def look(self) -> dict[str, Any]:
        """The nodes' ``conditions`` and ``exit_codes``, and the orders that are ``standing``."""
        found = self.ask("/terminal/look")
        if not found["ok"]:
            raise LabError(found["sentence"])
        return found

    def _exchange(self, request: bytes, limit_s: float | None) -> dict[str, Any]:
        try:
            with socket.create_connection(("127.0.0.1", self.port), limit_s) as connection:
                connection.sendall(request)
                with connection.makefile("rb") as answer:
                    return dict(json.loads(answer.read().partition(b"\r\n\r\n")[2]))
        except TimeoutError:
            raise LabError(
                f"process {self.process}, which controls the live run, does not answer, so nothing "
                f"was done; resume it with `kill -CONT {self.process}`, "
                f"or end it with `kill -9 {self.process}`"
            ) from None
        except (OSError, ValueError) as error:
            raise LabError(
                f"the live run {self.run} ended before it answered; check with `make status`"
            ) from error


def _folder(places: Places) -> Path:
    return places.state / "live"


@contextlib.contextmanager
def noted(places: Places, holder: LiveClient) -> Iterator[Path]:
    """Let this process be found; the note."""
    folder = _folder(places)
    folder.mkdir(parents=True, exist_ok=True)
    # For this user alone, and whole and locked before it has the name by which it is found.
    handle, draft = tempfile.mkstemp(dir=folder, prefix=f"{holder.run}-")
    path = Path(draft)
    try:
        lock(handle, fcntl.LOCK_EX)
        os.write(handle, json.dumps(asdict(holder)).encode())
        path = path.rename(f"{draft}.json")
        yield path
    finally:
        path.unlink(missing_ok=True)
        os.close(handle)


def holders(
    places: Places, world: str | None = None, node_count: int | None = None, *, tidies: bool = True
) -> list[LiveClient]:
    """Those that live, of this world and size if these are given.

    Args:
        tidies: whether the notes of others are removed, with a sentence.

    Raises:
        LabError: a note is another user's.
    """
    found = []
    for path in sorted(_folder(places).glob("*.json")):
        text = b""
        try:
            with path.open("rb") as note:
                text = note.read()
                lock(note, fcntl.LOCK_SH | fcntl.LOCK_NB)
            if tidies:
                path.unlink()
                _tell_gone(places, text)
        except BlockingIOError:
            found.append(LiveClient(**json.loads(text)))
        except FileNotFoundError:
            continue
        except PermissionError:
            raise LabError(
                f"the live run in {Places.shown(path)} belongs to another user, and only that user "
                f"can control it; set {HOME_VARIABLE} to a directory of your own"
            ) from None
    return [h for h in found if world in {None, h.world} and node_count in {None, h.node_count}]


def keeper_of(places: Places, world: str | None, node_count: int | None) -> LiveClient | None:
    """The keeper of such a cluster, if it has one."""
    return next((one for one in holders(places, world, node_count) if one.is_keeper), None)


def _tell_gone(places: Places, note: bytes) -> None:
    # A loss of power may have left any part of it.
    with contextlib.suppress(ValueError, TypeError):
        gone = LiveClient(**json.loads(note))
        drop_empty(complaints_of(places, gone))
        left = "ended with it" if gone.world == "local" else "will be repaired by the next run"
        print(
            "The process that controlled the live run was killed, or the machine was restarted. "
            f"Its {gone.cluster} {left}. Its log is in {Places.shown(places.logs / gone.run)}.",
            file=sys.stderr,
        )


def keep(places: Places, plan: KeeperPlan) -> LiveClient:
    """The keeper of a cluster, which is started unless somebody else was first.

    Raises:
        LabError: it could not begin its run, and has ended.
    """
    folder = _folder(places)
    with writing(places, folder), contextlib.ExitStack() as stack:
        folder.mkdir(parents=True, exist_ok=True)
        turn = os.open(folder, os.O_RDONLY)
        stack.callback(os.close, turn)
        lock(turn, fcntl.LOCK_EX)
        if keeper_of(places, plan.world, plan.node_count) is None:
            _start(places, plan)
        found = keeper_of(places, plan.world, plan.node_count)
    if found is None:
        raise LabError(f"the daemon exited at once; check that {folder} supports file locks")
    if found.unsafe != plan.unsafe:
        how = f"with --{found.unsafe}" if found.unsafe else f"without --{plan.unsafe}"
        raise LabError(f"{found.cluster} are already running {how}; stop them with `make down`")
    return found


def drop_empty(path: Path) -> None:
    """Remove a file unless it says something."""
    with contextlib.suppress(OSError):
        if not path.stat().st_size:
            path.unlink()


def complaints_of(places: Places, plan: KeeperPlan | LiveClient) -> Path:
    """Where a keeper's standard error goes."""
    return _folder(places) / f"{plan.world}-{plan.node_count}.stderr"


def _start(places: Places, plan: KeeperPlan) -> None:
    complaints = complaints_of(places, plan)
    with complaints.open("wb") as errors:
        process = subprocess.Popen(
            interpreter.command("orchestrator.web.daemon", json.dumps(asdict(plan))),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=errors,
            cwd=places.home,
            env={**interpreter.surroundings(), HOME_VARIABLE: str(places.home)},
            # Neither a Ctrl-C nor the end of the terminal is meant for it.
            start_new_session=True,
        )
    assert process.stdout is not None, "it is piped"
    said = ""
    with process.stdout:
        try:
            said = process.stdout.read().decode()
        except KeyboardInterrupt:
            process.terminate()
            raise
        finally:
            if said != READY:
                process.wait()
                drop_empty(complaints)
    if said != READY:
        raise LabError(said or f"the daemon crashed while starting; see {Places.shown(complaints)}")
    # A page's server outlives many keepers, and must not keep their remains.
    threading.Thread(target=process.wait, daemon=True).start()
