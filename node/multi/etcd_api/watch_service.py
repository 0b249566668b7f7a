"""etcd's Watch service. ``paxos/multi_protocol/kv/watches.py`` decides what a watch reports.

A stream takes its next reply from the node's history only when gRPC has sent the previous one. So a
slow client costs one reply of memory, and if it falls too far behind, its watch ends as compacted.
Streams never wait for each other.
"""

import asyncio
import contextlib
import itertools
from collections.abc import AsyncIterator, Container
from dataclasses import dataclass
from typing import Any, Final

from node.log import Log
from node.multi.driver import Driver
from node.multi.etcd_api import kv_names
from node.multi.etcd_api.kv_calls import Context, Submitter, check_known_fields
from node.multi.etcd_api.kv_responses import key_value
from node.multi.etcd_api.kv_streams import Send, Streams
from node.multi.etcd_api.pulse import PULSE, Pulse
from node.multi.inputs import OutcomeUnknown
from node.runtime.tasks import Tasks
from node.wire import kv_pb2 as kv_wire
from node.wire import kv_streams_pb2 as wire
from paxos.multi_protocol.calls import CallRefused
from paxos.multi_protocol.data import MAX_KEY_BYTES, bytes_of, data_of
from paxos.multi_protocol.kv.history import Change
from paxos.multi_protocol.kv.watches import Compacted, Watch
from paxos.multi_protocol.recorder import watch_event

MAX_WATCH_COUNT: Final = 1024
NOTICE_INTERVAL_S: Final = 10.0
BATCH_BYTES: Final = 80 * 1024
"""The limit on a reply with several revisions."""

_NO_WATCH: Final = -1
_FILTERED: Final = {
    wire.WatchCreateRequest.NOPUT: wire.Event.PUT,
    wire.WatchCreateRequest.NODELETE: wire.Event.DELETE,
}


@dataclass(slots=True)
class _Served:
    """A watch with its client's options.

    Attributes:
        number: names it in the event log.
        client_position: the revision after which the client would resume.
    """

    number: int
    watch: Watch
    filtered_types: Container[int]
    wants_notices: bool
    client_position: int
    is_notice_due: bool = False


class WatchService:
    """The state that all watch streams of one node share."""

    def __init__(
        self, driver: Driver, submitter: Submitter, pulse: Pulse, log: Log, tasks: Tasks
    ) -> None:
        self.driver = driver
        self.pulse = pulse
        self.log = log
        self.header = submitter.header
        self.numbers = itertools.count(1)
        self.has_last_revision = asyncio.Event()
        streams = Streams(pulse, tasks, wire.WatchRequest, self._serve, reports_no_leader=True)
        self.handlers: dict[str, Any] = {kv_names.WATCH: streams.handler}
        self._streams: set[_Stream] = set()
        driver.on_revision = self.wake_streams

    def wake_streams(self) -> None:
        """Let every stream look for something to send."""
        for stream in self._streams:
            stream.wake.set()

    async def send_positions(self, timeout_s: float) -> None:
        """Bring all clients up to date, after the driver has stopped."""
        self.has_last_revision.set()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(timeout_s):
                for stream in list(self._streams):
                    await stream.finished.wait()

    async def _serve(self, requests: AsyncIterator[wire.WatchRequest], context: Context) -> None:
        stream = _Stream(self, context.write)
        self._streams.add(stream)
        try:
            # As in etcd, the watches go on after the client's last request.
            async with asyncio.TaskGroup() as group:
                group.create_task(stream.send_changes())
                group.create_task(stream.time_notices())
                group.create_task(stream.finish())
                async for request in requests:
                    await stream.handle(request)
        finally:
            stream.finished.set()
            self._streams.remove(stream)
            self.pulse.watch_count -= len(stream.watches)


class _Stream:
    """One client's watches, by their IDs."""

    def __init__(self, service: WatchService, send: Send) -> None:
        self.watches: dict[int, _Served] = {}
        self.wake = asyncio.Event()
        self.finished = asyncio.Event()
        self._service = service
        self._replica = service.driver.replica
        self._write = send
        self._writing = asyncio.Lock()
        self._free_ids = (number for number in itertools.count() if number not in self.watches)
        self._owes_progress = False

    # --- requests ---------------------------------------------------------------------

    async def handle(self, request: wire.WatchRequest) -> None:
        """Create or cancel a watch, or note that the client asks for the stream's progress."""
        if request.HasField("create_request"):
            await self._create(request.create_request)
        elif request.HasField("cancel_request"):
            async with self._writing:
                await self._cancel(request.cancel_request.watch_id)
        self._owes_progress |= request.HasField("progress_request")
        self.wake.set()

    async def _create(self, request: wire.WatchCreateRequest) -> None:
        check_known_fields(request)
        service = self._service
        pulse = self._service.pulse
        if reason := self._reason_to_refuse(request):
            revision = service.driver.logged_revision
            async with self._writing:
                await self._send(
                    revision, _NO_WATCH, created=True, canceled=True, cancel_reason=reason
                )
            return
        pulse.watch_count += 1
        try:
            current_revision = await self._current_revision()
            start = request.start_revision or current_revision + 1
            end = data_of(request.range_end) if request.range_end else None
            key = data_of(request.key or b"\0")
            watch = self._replica.watch_class(key, end, start, with_old=request.prev_kv)
            filtered = {event for kind, event in _FILTERED.items() if kind in request.filters}
            # The Go client resumes a watch without a start revision at that of its creation.
            position = (request.start_revision or current_revision) - 1
            served = _Served(
                next(service.numbers), watch, filtered, request.progress_notify, position
            )
            watch_id = request.watch_id or next(self._free_ids)
            async with self._writing:
                await self._send(min(current_revision, watch.next - 1), watch_id, created=True)
                self.watches[watch_id] = served
        except BaseException:
            pulse.watch_count -= 1
            raise

    async def _current_revision(self) -> int:
        """Read the store's revision through the log, because this node may be behind."""
        try:
            return (await self._service.driver.submit(PULSE, None)).revision
        except CallRefused, OutcomeUnknown:
            if self._service.pulse.is_stopping:
                # The node will end this stream when the client can no longer open it here again.
                await asyncio.Future()
            raise

    def _reason_to_refuse(self, request: wire.WatchCreateRequest) -> str | None:
        # The first two texts are etcd's.
        if request.range_end not in (b"", b"\0") and request.range_end <= request.key:
            return "mvcc: watcher range is empty"
        if request.watch_id and request.watch_id in self.watches:
            return "mvcc: duplicate watch ID provided on the WatchStream"
        if request.watch_id < 0 or request.start_revision < 0:
            return "a watch's ID and start revision must not be negative"
        # A client ends a range after a key by appending a zero byte.
        if max(len(request.key), len(request.range_end) - 1) > MAX_KEY_BYTES:
            return f"a watch's key is longer than the limit of {MAX_KEY_BYTES:,} bytes"
        if self._service.pulse.watch_count >= MAX_WATCH_COUNT:
            return f"this node already serves {MAX_WATCH_COUNT:,} watches; cancel one first"
        return None

    async def _cancel(self, watch_id: int, **fields: Any) -> None:
        if served := self.watches.pop(watch_id, None):
            self._service.pulse.watch_count -= 1
            position = min(served.watch.next - 1, self._service.driver.logged_revision)
            await self._send(position, watch_id, canceled=True, **fields)

    # --- replies ----------------------------------------------------------------------

    async def time_notices(self) -> None:
        """Make progress notices due at intervals."""
        while True:
            await asyncio.sleep(NOTICE_INTERVAL_S)
            for served in self.watches.values():
                served.is_notice_due = served.wants_notices
            self.wake.set()

    async def finish(self) -> None:
        """When the node stops, send each watch its remaining changes and then its position.

        An idle watch would otherwise resume at its start, which may have left every node's history.
        A watch with an event in the last revision gets no notice: old Go clients resume *at* the
        revision of a notice, and would see that event twice.
        """
        await self._service.has_last_revision.wait()
        last = self._service.driver.logged_revision
        async with self._writing:
            for watch_id, served in list(self.watches.items()):
                while watch_id in self.watches and served.watch.next <= last:
                    await self._advance(watch_id, last)
                    await asyncio.sleep(0)
                if watch_id in self.watches and served.client_position < last:
                    await self._send(last, watch_id)
        self.finished.set()

    async def send_changes(self) -> None:
        """Serve the watches in turn, with one reply each."""
        while True:
            await self.wake.wait()
            self.wake.clear()
            # The store may be ahead of this, while the driver waits for the disk.
            last = self._service.driver.logged_revision
            for watch_id, served in list(self.watches.items()):
                if served.watch.next > last and not served.is_notice_due:
                    continue
                async with self._writing:
                    if watch_id in self.watches:
                        await self._advance(watch_id, last)
                # Yield, so that many watches with long histories cannot starve the driver.
                await asyncio.sleep(0)
            async with self._writing:
                # The client may resume all its watches after this revision.
                watches = self.watches.values()
                if self._owes_progress and all(other.watch.next == last + 1 for other in watches):
                    self._owes_progress = False
                    await self._send(last, _NO_WATCH)

    async def _advance(self, watch_id: int, last: int) -> None:
        service = self._service
        served = self.watches[watch_id]
        watch = served.watch
        try:
            reply = watch.take(self._replica.learner.store, last, BATCH_BYTES)
        except Compacted as error:
            reason = f"{error}; read the keys again, and watch from the revision after that read"
            await self._cancel(watch_id, compact_revision=error.revision, cancel_reason=reason)
            return
        if reply is None:
            if served.is_notice_due and watch.next == last + 1:
                served.is_notice_due = False
                served.client_position = last
                await self._send(last, watch_id)
            return
        if watch.next <= last:
            self.wake.set()
        service.log.gather(watch_event(served.number, watch, reply))
        service.log.flush()
        data = self._serialised(reply.through, watch_id, reply.changes)
        # The changes must not stay in memory for a slow client after the history has dropped them.
        del reply
        if data:
            served.is_notice_due = False
            await self._write(data)

    def _serialised(self, position: int, watch_id: int, changes: list[tuple[int, Change]]) -> bytes:
        """Return the reply with these changes, or nothing if the client filters all of them out."""
        served = self.watches[watch_id]
        events = (_event(*pair, with_old=served.watch.with_old) for pair in changes)
        kept = [event for event in events if event.type not in served.filtered_types]
        if not kept:
            return b""
        served.client_position = kept[-1].kv.mod_revision
        return self._response(position, watch_id, events=kept)

    async def _send(self, position: int, watch_id: int, **fields: Any) -> None:
        await self._write(self._response(position, watch_id, **fields))

    def _response(self, position: int, watch_id: int, **fields: Any) -> bytes:
        # Some clients resume after the header's revision, so it must not be the store's.
        header = self._service.header(position)
        return wire.WatchResponse(header=header, watch_id=watch_id, **fields).SerializeToString()


def _event(revision: int, change: Change, *, with_old: bool) -> wire.Event:
    old = key_value(change.key, change.old) if with_old and change.old else None
    if change.new:
        return wire.Event(kv=key_value(change.key, change.new), prev_kv=old)
    deleted = kv_wire.KeyValue(key=bytes_of(change.key), mod_revision=revision)
    return wire.Event(type=wire.Event.DELETE, kv=deleted, prev_kv=old)
