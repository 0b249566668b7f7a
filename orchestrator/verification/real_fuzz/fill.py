"""Writes that nearly fill a store of the usual size.

Lowered limits cannot show whether the codec and the streams carry the largest batches and snapshots.
"""

import itertools
import time
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from queue import SimpleQueue
from typing import Final

from orchestrator.backends.multi.kv_client import call_store
from orchestrator.backends.rpc import Clients
from orchestrator.backends.timeouts import LabTimeout
from paxos.multi_protocol.data import MAX_VALUE_BYTES
from paxos.multi_protocol.kv.keys import entry_bytes
from paxos.multi_protocol.limits import MAX_STORE_BYTES
from paxos.runner.multi.kv_interface import KvReply, KvRequest

_FREE_BYTES: Final = 300
"""Enough for two short keys."""
_ESCAPED_CHARACTER: Final = "\x01"
_ESCAPED_BYTES: Final = 6
"""The size of that character in JSON."""
_TIMEOUT_S: Final = 10.0
_RETRY_PAUSE_S: Final = 0.2


def fill_requests() -> list[KvRequest]:
    """Return the puts that fill the store. Each is safe to repeat."""
    requests: list[KvRequest] = []
    remaining_bytes = MAX_STORE_BYTES - _FREE_BYTES
    while (value_bytes := remaining_bytes - entry_bytes(key := f"fill-{len(requests)}", "")) > 0:
        value = _ESCAPED_CHARACTER * min(MAX_VALUE_BYTES, value_bytes // _ESCAPED_BYTES)
        requests.append(KvRequest("", "put", key, _TIMEOUT_S, value))
        remaining_bytes -= entry_bytes(key, value)
    return requests


def fill_store(members: Sequence[str], rpc: Clients, stall_limit_s: float) -> None:
    """Send the writes as an external client, until each has succeeded.

    Raises:
        LabTimeout: none succeeded for ``stall_limit_s``.
    """
    pending = fill_requests()
    nodes = itertools.cycle(members)
    last_progress_s = time.monotonic()
    replies: SimpleQueue[tuple[KvRequest, KvReply]] = SimpleQueue()

    def note(request: KvRequest, reply: KvReply) -> None:
        replies.put((request, reply))

    while pending:
        for request in pending:
            call_store(rpc, replace(request, node=next(nodes)), None, partial(note, request))
        failed = [pair for pair in (replies.get() for _ in pending) if pair[1].outcome != "ok"]
        if len(failed) < len(pending):
            last_progress_s = time.monotonic()
        elif time.monotonic() - last_progress_s > stall_limit_s:
            raise LabTimeout(f"the store could not be filled: {failed[0][1].reason}")
        else:
            time.sleep(_RETRY_PAUSE_S)
        pending = [request for request, _ in failed]
