"""The check that neither this node nor a peer runs on an outdated copy of its directory.

``witness`` has the rules, and defines *token*, *position* and *memory*. This module connects them
to a running node: its disk, its peers and its clock. A peer was *tried* once an attempt to connect
to it has succeeded or failed.

When a peer connects, the first case that applies decides:

1. Another start of the peer's disk is connected, and was heard in the last 3 s. The node refuses
   the connection for now, and believes nothing that the peer says. This case is for a copy of an
   idle node. After a power cut, which closes no connection, it can also delay a correct node for
   those 3 s.
2. The peer's starts or its directory's ID contradict this node's memory. The node refuses the
   connection, and believes nothing that the peer says.
3. The peer remembers records that this directory lacks. The node stores that refusal, and stops
   with ``StorageError``.
4. The peer remembers another directory for this disk, and this node has never voted. The node
   stores the refusal and stops too, because ``create=True`` was a mistake.
5. Likewise, but this node has voted. It refuses only the connection, so that a leftover node cannot
   stop a working cluster.

Changed memories are stored every 5 s, and at once after a peer's new start, a lost connection, a
refusal and a stop.
"""

import asyncio
import logging
import secrets
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, Final

from paxos.multi.copy_detection.presence import Presence
from paxos.multi.copy_detection.refusals import Refusals
from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.copy_detection.witness import Start, Witness, why_refuse_second_start
from paxos.multi.driver import ReplicaDriver
from paxos.multi.network.routes import Routes
from paxos.multi.worker import Worker
from paxos.multi_protocol.effects import LinkChanged
from paxos.storage import StorageError

_log: Final = logging.getLogger("paxos.multi")

STARTS_PART: Final = "starts"
"""The name of this check's part of an introduction."""

_WAIT_TIMEOUT_S: Final = 2.0
_STORE_INTERVAL_S: Final = 5.0
"""Storing the memories takes two syncs, which is too much for each write."""
_LOST_MEMORIES: Final = (
    "%s: replaced the file `starts`, which was damaged, another directory's or from a later release. "
    "It holds no vote, so the node runs on. If that happens again, check the disk"
)
_NOT_STORED: Final = (
    "turn off this node's automatic restarts, because it could not store the following refusal "
    "({error}). {failure}"
)


def new_token() -> str:
    """Return the random token of a start."""
    return secrets.token_hex(8)


class StartCheck:
    """Stores this start, or raises ``StorageError``. Then checks each peer, and remembers it.

    Args:
        syncer: the thread that does all writes to the directory, in order.
        stop: stops the node with an error.

    Attributes:
        is_waiting: whether the node must not send or handle a protocol message, because a peer
            has refused this directory, or a member that it has not tried yet may do so.
        failure: the error of a refusal in this start. The node stops once that is stored.
    """

    def __init__(
        self,
        token: str,
        file: StartFile,
        replica: ReplicaDriver,
        routes: Routes,
        presence: Presence,
        syncer: Worker,
        stop: Callable[[Exception], None],
    ) -> None:
        self._file = file
        self._replica = replica
        self._routes = routes
        self._presence = presence
        self._syncer = syncer
        self._stop = stop
        start = Start(file.incarnation, token, file.first_record)
        self.witness = Witness(routes.node, file.disk, file.directory_id, start, file.read())
        if self.witness.has_lost_memories:
            _log.warning(_LOST_MEMORIES, file.folder)
        self._stored = self.witness.content()
        file.write(self._stored)
        stored_refusals = file.read_refusals()
        self._refusals = Refusals(self.witness.own_fields(), stored_refusals)
        if stored_refusals is not None and not self._refusals:
            file.write_refusals(None)
        self.failure: StorageError | None = None
        self.is_waiting = replica.holds_requests = True
        self._links: dict[int, LinkChanged] = {}
        self._may_end_wait = asyncio.Event()
        self._must_store = asyncio.Event()

    @property
    def is_refused(self) -> bool:
        """Whether a peer has refused this directory, in this start or in an earlier one."""
        return bool(self._refusals)

    def why_refuse(self, peer: int, introduction: Any) -> str:
        """Return the reason to refuse a peer, or an empty text. This may stop the node."""
        if self.failure:
            return self._why_stopped()
        # This comes first, because a copy's memories must not stop this node.
        connected = [other[STARTS_PART] for other in self._presence.introductions_of(peer)]
        if reason := why_refuse_second_start(peer, introduction, connected):
            return reason
        try:
            reason = self.witness.why_refuse(
                peer,
                introduction,
                has_voted=self._replica.has_voted,
                durable_record=self._file.durable_record,
            )
        except StorageError as error:
            self._on_refused(peer, introduction, str(error))
            return self._why_stopped()
        if reason:
            self._must_store.set()  # The memory behind this refusal may not be stored yet.
        elif self._refusals.on_accepted_by(peer, introduction):
            _log.info("n%d: n%d now accepts this directory", self._routes.node, peer)
            self._store_refusals()
            self._check_end_of_wait()
        return reason

    def position(self) -> bytes:
        """Return the message that precedes all others, or an empty one during the wait."""
        return b"" if self.is_waiting else self.witness.position(self._file.durable_record)

    def on_position(self, position: bytes) -> None:
        """Remember a peer's position. See :meth:`Witness.on_position` for the errors."""
        if self.witness.on_position(position):
            self._must_store.set()

    def on_link_changed(self, change: LinkChanged) -> None:
        """Note that a peer was tried."""
        self._links[change.peer] = change
        if not change.is_up:
            self._must_store.set()  # A peer goes back to an older copy only after it has stopped.
        self._check_end_of_wait()

    async def wait(self) -> list[LinkChanged]:
        """Wait until each member was tried, or the time is up. Return the links that are up.

        Raises:
            StorageError: a refusal from an earlier start has not ended in that time.
        """
        if self.is_refused or not self._has_tried_members():
            with suppress(TimeoutError):
                async with asyncio.timeout(_WAIT_TIMEOUT_S):
                    await self._may_end_wait.wait()
        if self.failure:
            return []
        if self.is_refused:
            raise StorageError(f"{self._file.folder}: {self._refusals.why_no_vote()}")
        self.is_waiting = self._replica.holds_requests = False
        return [link for link in self._links.values() if link.is_up]

    async def next_write(self) -> Callable[[], None]:
        """Wait until the memories should be stored, and return the job that stores them."""
        while True:
            with suppress(TimeoutError):
                async with asyncio.timeout(_STORE_INTERVAL_S):
                    await self._must_store.wait()
            self._must_store.clear()
            if job := self.take_write():
                return job

    def take_write(self) -> Callable[[], None] | None:
        """Return the job that stores the memories, if they have changed since the last one."""
        content = self.witness.content()
        if content == self._stored:
            return None
        self._stored = content
        return lambda: self._file.write(content)

    def _on_refused(self, peer: int, introduction: Any, reason: str) -> None:
        """Go silent at once. Stop only after the write, because an error may end the process."""
        self.is_waiting = self._replica.holds_requests = True
        self.failure = StorageError(f"{self._file.folder}: {reason}")
        self._refusals.add(peer, introduction, reason)
        self._store_refusals()

    def _why_stopped(self) -> str:
        return f"n{self._routes.node} has stopped, because its directory lacks records: see its log"

    def _store_refusals(self) -> None:
        write = self._syncer.run(self._file.write_refusals, self._refusals.content())
        write.add_done_callback(partial(self._on_refusals_stored, self.failure))

    def _on_refusals_stored(
        self, failure: StorageError | None, write: asyncio.Future[None]
    ) -> None:
        if error := write.exception():
            text = _NOT_STORED.format(error=error, failure=failure) if failure else str(error)
            self._stop(StorageError(text))
        elif failure:
            self._stop(failure)

    def _check_end_of_wait(self) -> None:
        if self._has_tried_members() and not self.is_refused:
            self._may_end_wait.set()
            if all(self._links[peer].is_up for peer in self._other_members()):
                self.witness.on_met_all_members()

    def _other_members(self) -> set[int]:
        return {*self._routes.members, *self._routes.to_dial()} - {self._routes.node}

    def _has_tried_members(self) -> bool:
        return self._other_members() <= self._links.keys()
