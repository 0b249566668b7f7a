"""The child process in which the server answers sandbox requests.

It calls the same function as the web worker, :func:`paxos.sandbox.api.answer`, so it returns
the same bytes. It refuses edited code, and it exits as soon as its standard input is closed,
which also happens when the server is killed.

Both directions use frames: an 8-byte length, and then that many bytes. The first frame that the
child receives holds the scenarios as JSON. Each further frame is a request, and gets two frames
back: a JSON header, and the body of the response.

The file is run as a script, with the memory limit in bytes as its argument.
"""

import contextlib
import importlib
import json
import os
import queue
import resource
import sys
import threading
import time
from collections.abc import Mapping
from pathlib import Path
from typing import IO, Any, Final

from paxos.limits import LimitError, check_json

OUT_OF_MEMORY: Final = 3
"""The exit code after the memory limit was exceeded."""

_FIELDS: Final = {
    "run": {"recipe"},
    "judge": {"jsonl", "run"},
    "whatif": {"recipe", "jsonl", "run", "at", "instance"}
    | {"ballots", "crashes", "disk_faults", "limit"},
    "variants": set(),
    "reach": {"question"},
}
"""The allowed requests and their fields. ``repair`` is absent, because it runs edited code."""
_CODE_FIELDS: Final = frozenset({"repair", "source"})
_NO_CODE: Final = (
    "The server never runs edited code. To run it in your browser, fetch Pyodide with "
    "`make pyodide` (needs npm), and reload the page."
)
_LENGTH_BYTES: Final = 8
_CHECK_EVERY_S: Final = 0.05
_REUSE_LIMIT_BYTES: Final = 200_000_000
"""A larger process is not reused, because Python seldom returns memory to the system."""
_UNUSED_ADDRESSES_BYTES: Final = 500_000_000
"""An allowance for address space that is mapped but not resident, such as thread stacks."""


def write_frame(stream: IO[bytes], content: bytes) -> None:
    """Write one frame, and flush the stream."""
    stream.write(len(content).to_bytes(_LENGTH_BYTES))
    stream.write(content)
    stream.flush()


def read_frame(stream: IO[bytes]) -> bytes:
    """Read one frame.

    Raises:
        EOFError: the other process has closed the stream.
    """
    head = stream.read(_LENGTH_BYTES)
    content = stream.read(int.from_bytes(head))
    if len(head) < _LENGTH_BYTES or len(content) < int.from_bytes(head):
        raise EOFError
    return content


def _refusal(request: bytes) -> tuple[int, str] | None:
    """Return the HTTP status and the message if the request is not allowed."""
    try:
        check_json(request)
        asked = json.loads(request.decode())
    except LimitError as error:
        return 400, f"The body cannot be read: {error}."
    except ValueError, RecursionError:
        return 400, "The body is not valid JSON."
    if not isinstance(asked, dict):
        return 400, "The body must be a JSON object."
    verb = asked.get("do")
    parts = (asked, asked.get("recipe"))
    if verb == "repair" or any(isinstance(p, dict) and p.keys() & _CODE_FIELDS for p in parts):
        return 403, _NO_CODE
    if not isinstance(verb, str) or verb not in _FIELDS:
        return 400, f"The field `do` must be one of {', '.join(_FIELDS)}."
    allowed = {"do", *_FIELDS[verb]}
    if asked.keys() - allowed:
        return 400, f"A `{verb}` request may have only these fields: {', '.join(sorted(allowed))}."
    return None


def _respond(request: bytes, stories: Mapping[str, Any]) -> tuple[int, bytes]:
    """Return the HTTP status and the body, which is the answer or the reason for a refusal."""
    # Only the child process loads the sandbox.
    from paxos.sandbox.api import OUT_OF_MEMORY_RESPONSE, answer  # noqa: PLC0415

    if refused := _refusal(request):
        return refused[0], refused[1].encode()
    text, log = answer(request.decode(), stories)
    if text == OUT_OF_MEMORY_RESPONSE:
        raise MemoryError
    # A lone surrogate becomes \udXXX, which is also its escape in a JSON string.
    return 200, b"\n".join((text.encode(errors="backslashreplace"), log))


def _resident_bytes() -> int:
    if sys.platform == "linux":
        # Do not use ru_maxrss: on Linux, it starts at the parent process's value.
        size = int(Path("/proc/self/statm").read_bytes().split()[1]) * resource.getpagesize()
    else:
        size = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return size


def _watch_memory(limit_bytes: int, busy: threading.Event) -> None:
    """Exit if a request uses too much memory. macOS does not enforce ``RLIMIT_AS``."""
    with contextlib.suppress(MemoryError):
        while busy.wait() and _resident_bytes() <= limit_bytes:
            time.sleep(_CHECK_EVERY_S)
    os._exit(OUT_OF_MEMORY)


def _read_frames(frames: queue.SimpleQueue[bytes]) -> None:
    """Queue incoming frames, and exit at the end of the input, even during a request."""
    try:
        while True:
            frames.put(read_frame(sys.stdin.buffer))
    except MemoryError:
        os._exit(OUT_OF_MEMORY)
    finally:
        os._exit(0)


def _main(limit_bytes: int) -> None:
    # The browser has no numpy, and the model checker must use the same engine as in the browser.
    sys.modules["numpy"] = None  # type: ignore[assignment]
    # This stops one huge allocation, which could happen between two checks of _watch_memory.
    with contextlib.suppress(ValueError, OSError):
        resource.setrlimit(resource.RLIMIT_AS, (limit_bytes + _UNUSED_ADDRESSES_BYTES,) * 2)
    frames: queue.SimpleQueue[bytes] = queue.SimpleQueue()
    busy = threading.Event()
    threading.Thread(target=_read_frames, args=(frames,), daemon=True).start()
    threading.Thread(target=_watch_memory, args=(limit_bytes, busy), daemon=True).start()
    try:
        # Load the sandbox now, because the process may have been started ahead of its first request.
        importlib.import_module("paxos.sandbox.api")
        stories = json.loads(frames.get())
        while True:
            request = frames.get()
            busy.set()
            status, body = _respond(request, stories)
            busy.clear()
            header = {"status": status, "reusable": _resident_bytes() < _REUSE_LIMIT_BYTES}
            write_frame(sys.stdout.buffer, json.dumps(header).encode())
            write_frame(sys.stdout.buffer, body)
    except MemoryError:
        os._exit(OUT_OF_MEMORY)
    except BrokenPipeError:
        os._exit(0)


if __name__ == "__main__":
    _main(int(sys.argv[1]))
