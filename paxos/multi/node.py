"""A complete node: a replica with its own :class:`Disk`, timers and TCP connections.

Start-up (``__aenter__``) binds the port, opens the disk, rebuilds the replica from the disk's
records, and connects to the peers. ``_run`` then syncs the replica's records and sends its output.

A node that runs on an outdated copy of its directory may have forgotten promises. ``StartCheck``
(see ``copy_detection``) guards against that. A node sends its *position* with its messages: a random
token for this start, and the number of its last durable record. Peers remember the position, and
refuse a later start whose directory lacks that record. So a starting node ignores its links until
it has tried to connect to every member, or for two seconds at most. A refusal is stored, so a restart
does not undo it.
"""

import asyncio
import logging
import os
import time
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import replace
from functools import partial
from os import PathLike
from pathlib import Path
from typing import Any, Final, Self

from paxos.multi.arguments import (
    NODE_NUMBERS,
    check_node,
    check_settings,
    check_time,
    format_record_of,
    format_record_of_added_node,
)
from paxos.multi.backup_file import Backup
from paxos.multi.backup_writer import file_version, write_backup
from paxos.multi.backups import OriginCheck, open_restored
from paxos.multi.change import Change, current_members, probe_command
from paxos.multi.copy_detection.start_check import STARTS_PART, StartCheck, new_token
from paxos.multi.copy_detection.witness import POSITION_PREFIX
from paxos.multi.disk import AddedDisk, Disk, check_create_or_rejoin
from paxos.multi.driver import ReplicaDriver
from paxos.multi.fork import raise_fork_error, refuse_calls_after_fork
from paxos.multi.machine import StateMachine, check_machine
from paxos.multi.network.addresses import parse_address, parse_addresses, parse_member_address
from paxos.multi.network.handshake import Handshake
from paxos.multi.network.key import load_key
from paxos.multi.network.routes import Routes
from paxos.multi.network.tcp import Network
from paxos.multi.outputs import Output, Write
from paxos.multi.requests import TIMEOUT_MS, Reply, as_failed, command_of
from paxos.multi.status import Status
from paxos.multi.step_guard import interruption_error
from paxos.multi.ticket import Ticket
from paxos.multi.worker import Worker, wait_shielded
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.effects import LinkChanged
from paxos.storage import StorageError
from paxos.storage.format import FormatRecord

_log: Final = logging.getLogger("paxos.multi")

_CLOSED: Final = "the node was closed"
_LAST_WRITE_FAILED: Final = (
    "n%d could not finish its last write, on which no reply or message has relied: %s"
)
_MOVED: Final = (
    "n%d runs at %s, but the members have recorded %s. Its directory may be a copy, so it dials no "
    "address from its log. If the node has moved, pass peers= with each added node's present "
    "address, and at an added node also with the founders' addresses"
)


class Node:
    """One node of a cluster, which runs during an ``async with`` block.

    Call it on the event loop of that block. Other threads use ``asyncio.run_coroutine_threadsafe``.
    The loop may run in any thread, also after the main thread has returned.

    The end of the block releases the port and the directory. If it is cancelled, it still waits up
    to 5 s for a sync in progress, which keeps the directory locked until it ends.

    The node keeps running if the process uses up its file descriptors. Until some are free, it
    cannot open new connections to peers.

    If a sync fails, your state machine fails, or an exception such as ``KeyboardInterrupt``
    interrupts the node's work, the node stops and logs an error. Every waiting or later call raises
    that error. If no call has raised it, leaving the block normally raises it.

    Args:
        node: this node's place in ``addresses``, from 1.
        addresses: the ``host:port`` of each of the cluster's first nodes, in the same order
            everywhere. It stays the same after :meth:`add` and :meth:`remove`.
        path: this node's directory.
        cluster: a name that all nodes share. Give each new cluster a fresh one.
        machine: your own state machine, in its initial state, to replicate instead of the store.
        create: whether this is the node's first start in a new cluster, as for :class:`Disk`.
        rejoin: whether a missing or empty directory replaces a lost disk, as for :class:`Disk`.
            Pass it only if the disk is known to be lost. An ordinary start needs neither option.
        backup: a file from :meth:`backup` or ``backup_directory`` with the first data of a new
            cluster. Pass it to all founders, with ``create=True`` and a new name.
        listen: the ``host:port`` to listen on, if that is not this node's entry in ``addresses``,
            as behind a port mapping. The host may be ``0.0.0.0`` (IPv4) or ``[::]`` (IPv6 only).
        key_file: the PEM file, the same at all nodes, with which they authenticate each other and
            encrypt their connections. It is required unless the node listens only on loopback.
        peers: the present ``host:port`` of other nodes, by number. It outranks the addresses that
            :meth:`add` has recorded. A node that has moved dials none of those.
        settings: ``checkpoint_slot_count``, ``election_timeout_ms``, ``resend_interval_ms`` and
            ``snapshot_limit_bytes``, as for :class:`Replica`.
    """

    def __init__(
        self,
        node: int,
        addresses: Sequence[str],
        path: str | PathLike[str],
        *,
        cluster: str,
        machine: StateMachine | None = None,
        create: bool = False,
        rejoin: bool = False,
        backup: str | PathLike[str] | None = None,
        listen: str | None = None,
        key_file: str | PathLike[str] | None = None,
        peers: Mapping[int, str] | None = None,
        **settings: Any,
    ) -> None:
        parsed = parse_addresses(addresses)
        owner = format_record_of(node, len(parsed), cluster)
        check_create_or_rejoin(create=create, rejoin=rejoin)
        self._open_disk: Callable[[], Disk] = partial(
            Disk, path, node, len(parsed), cluster=cluster, create=create, rejoin=rejoin
        )
        if backup is not None:
            if not create:
                raise ValueError(
                    "backup= starts a new cluster, so it needs create=True. For any later start, "
                    "leave out both. To replace a lost disk, pass only rejoin=True"
                )
            self._open_disk = partial(open_restored, path, owner, Path(backup), machine, settings)
        self._set_up(
            owner, Routes.of_founder(node, parsed), machine, listen, key_file, peers, settings
        )

    @classmethod
    def from_ticket(
        cls,
        ticket: str,
        path: str | PathLike[str],
        *,
        machine: StateMachine | None = None,
        rejoin: bool = False,
        listen: str | None = None,
        key_file: str | PathLike[str] | None = None,
        peers: Mapping[int, str] | None = None,
        **settings: Any,
    ) -> Self:
        """Return a node that :meth:`add` has invited. Use the same call for each of its starts.

        A missing or empty directory is formatted. A node votes with only one directory: the new one
        starts to vote once it has caught up, unless the node already votes with another. Pass
        ``rejoin=True`` only if that other directory is known to be lost. The remaining arguments
        are those of :class:`Node`.
        """
        cluster, founder_count, number, address = Ticket.parse(ticket)
        owner = format_record_of_added_node(number, founder_count, cluster)
        node = cls.__new__(cls)
        node._open_disk = partial(AddedDisk, path, owner, rejoin=rejoin)
        routes = Routes(number, founder_count, {number: address})
        node._set_up(owner, routes, machine, listen, key_file, peers, settings)
        return node

    def _set_up(
        self,
        owner: FormatRecord,
        routes: Routes,
        machine: StateMachine | None,
        listen: str | None,
        key_file: str | PathLike[str] | None,
        peers: Mapping[int, str] | None,
        settings: dict[str, Any],
    ) -> None:
        self._listen = None if listen is None else parse_address(listen, "listen")
        if peers is not None:
            routes.set_peers(peers)
        check_settings(**settings)
        if machine is not None:
            check_machine(machine)
        self._owner = owner
        self._routes = routes
        self._machine = machine
        self._settings = settings
        key = None if key_file is None else load_key(key_file)
        self._handshake = Handshake(routes, owner.cluster, key)
        self._network = Network(
            routes, self._handshake, self._receive, self._on_link_changed, self._on_task_done
        )
        self._followed_epoch = 0
        self._was_entered = False
        self._syncer = Worker("paxos-sync")
        self._runner: asyncio.Task[None] | None = None
        self._start_checker: asyncio.Task[None] | None = None
        self._pid = 0
        self._has_input = asyncio.Event()
        self._has_stopped = asyncio.Event()
        self._backup_lock = asyncio.Lock()
        self._calls: dict[int, asyncio.Future[Reply]] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._timer_ms = 0.0
        self._unsynced_bytes = 0
        self._logged_leader: int | None = None
        self._why_no_vote = ""
        self._failure: Exception | None = None
        self._is_failure_reported = False

    async def __aenter__(self) -> Self:
        if self._was_entered:
            raise RuntimeError(
                "a Node starts only once, even if that fails: create a new one, with a new machine"
            )
        self._was_entered = True
        loop = asyncio.get_running_loop()
        self._loop = loop
        # The clock of uvloop stands still while a callback runs, which would shorten timeouts.
        self._clock = loop.time if isinstance(loop, asyncio.BaseEventLoop) else time.monotonic
        with ExitStack() as undo:
            undo.callback(self._network.close)
            await self._network.bind(self._listen)
            self._disk = self._open_disk()
            records = undo.enter_context(self._disk).records
            start_token = new_token()
            self._replica = ReplicaDriver(
                self._owner,
                records,
                machine=self._machine,
                founder_count=self._routes.founder_count,
                may_batch_submits=True,
                may_send_early=True,
                command_number_offset=int(start_token, 16),
                **self._settings,
            )
            origin_check = OriginCheck(self._replica.learner)
            self._handshake.add("origin", origin_check.introduce, origin_check.check)
            start_check = StartCheck(
                start_token,
                self._disk.start_file,
                self._replica,
                self._routes,
                self._handshake.presence,
                self._syncer,
                self._stop,
            )
            self._start_check = start_check
            self._handshake.add(
                STARTS_PART, start_check.witness.introduction, start_check.why_refuse
            )
            self._network.preamble = start_check.position
            await self._network.start(self._replica.max_message_bytes)
            self._follow_members()
            undo.pop_all()
        self._update_voting_status(self._replica.why_no_vote())
        self._pid = os.getpid()
        refuse_calls_after_fork(self)
        self._runner = asyncio.create_task(self._run())
        self._runner.add_done_callback(self._on_task_done)
        self._start_checker = asyncio.create_task(self._check_starts())
        self._start_checker.add_done_callback(self._on_task_done)
        self._has_input.set()
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if self._runner and os.getpid() != self._pid:
            return  # A forked process shares the node's sockets, and lacks its thread for syncs.
        self._stop(self._start_check.failure)
        last_write = None
        # After a failure, or a step that was interrupted, the replica's state may be half changed.
        with suppress(RuntimeError):
            last_write = None if self._failure else self._replica.last_write()
        # No failure of this node makes its memories of its peers wrong.
        store_starts = self._start_check.take_write()
        # The disk stays locked until a sync in progress has ended, even if this is cancelled.
        closed = self._syncer.run(self._close_disk, last_write, store_starts)
        self._syncer.close()
        await wait_shielded(closed)
        if self._failure and not self._is_failure_reported and kind is None:
            raise self._failure

    @property
    def leader(self) -> int | None:
        """The node that this one takes for the leader, or ``None``. It may be out of date."""
        return self._replica.leader if self._runner else None

    @property
    def votes(self) -> bool:
        """Whether this node runs, and its disk votes according to its synced records.

        After a rejoin, this is false until the disk is admitted, and requests wait for that.
        """
        is_running = bool(self._runner) and not self._has_stopped.is_set()
        return is_running and not self._why_no_vote and not self._start_check.is_refused

    @property
    def members(self) -> dict[int, str]:
        """The address of each voter and invited node, according to the slots applied here."""
        return current_members(self._replica.learner, self._routes) if self._runner else {}

    @property
    def voters(self) -> list[int]:
        """The members that count for a majority, in order. Like those, they may be out of date."""
        return sorted(self._replica.learner.membership.voters) if self.members else []

    def status(self) -> Status:
        """Return what this node knows of its cluster now. This sends nothing, and never waits."""
        if self._runner is None or self._has_stopped.is_set():
            return Status(connected=(), has_majority=False, leader=None, applied_slot=0)
        learner = self._replica.learner
        connected = self._network.connected_peers()
        present = connected | {self._owner.node_id} if self.votes else connected
        has_majority = bool(self.members) and learner.membership.is_quorum(present)
        leader = self.leader if has_majority and self.leader in present else None
        snapshot_bytes = self._replica.snapshot_bytes
        return Status(
            tuple(sorted(connected)), has_majority, leader, learner.applied, snapshot_bytes
        )

    async def add(self, node: int, address: str, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Invite a node with an unused number. An ``ok`` reply's value is its ticket.

        Start that node with :meth:`from_ticket`. It becomes a voter once it has caught up. Repeating
        this call is harmless, and returns the same ticket.
        """
        parsed = parse_member_address(address, "address")
        reply = await self._change(node, str(parsed), timeout_ms)
        ticket = Ticket(self._owner.cluster, self._routes.founder_count, node, parsed)
        return replace(reply, value=str(ticket)) if reply.status == "ok" else reply

    async def remove(self, node: int, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Remove a node or its invitation for good. Repeating this call is harmless.

        Switch that node off only after ``ok``, because the others may need it until then.
        """
        return await self._change(node, None, timeout_ms)

    async def submit(self, command: bytes, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Have the machine apply a command, at most once. If cancelled, it may still be applied."""
        self._check_running()
        self._has_input.set()
        return await self._reply(self._replica.submit(self._now_ms(), command, timeout_ms))

    async def put(self, key: str, value: str, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Write a key of the store."""
        return await self._request(command_of("put", key, value), timeout_ms)

    async def get(self, key: str, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Read a key of the store, linearizably."""
        return await self._request(command_of("get", key), timeout_ms)

    async def delete(self, key: str, *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Delete a key of the store."""
        return await self._request(command_of("delete", key), timeout_ms)

    async def cas(
        self, key: str, expected: str | None, value: str, *, timeout_ms: float = TIMEOUT_MS
    ) -> Reply:
        """Write a key if it has the expected value. ``None`` expects a missing key."""
        return await self._request(command_of("cas", key, value, expected), timeout_ms)

    async def backup(self, path: str | PathLike[str], *, timeout_ms: float = TIMEOUT_MS) -> Reply:
        """Write the cluster's data to a file, with every write that was acknowledged before the call.

        The file is replaced atomically, and only if the reply is ``ok``.

        Raises:
            OSError: the file could not be written, or it exists and is not known to be an earlier
                backup of this cluster. The node runs on.
        """
        check_time("timeout_ms", timeout_ms)
        self._check_running()
        target = Path(path)
        deadline_ms = self._now_ms() + timeout_ms
        retry_count = len(self.members)
        with closing(Worker("paxos-backup")) as writer:
            while True:
                version = await writer.run(file_version, target)
                try:
                    return await self._back_up(target, writer, deadline_ms)
                except FileExistsError:
                    # Each member's timer may have saved a later state to this file meanwhile.
                    if not retry_count or version == await writer.run(file_version, target):
                        raise
                    retry_count -= 1

    async def serve_forever(self) -> None:
        """Wait until the node stops, and raise the error if it has failed."""
        self._check_running()
        await self._has_stopped.wait()
        if self._failure:
            self._check_running()

    async def _request(self, command: Command, timeout_ms: float) -> Reply:
        self._check_running()
        self._has_input.set()
        return await self._reply(self._replica.request(self._now_ms(), command, timeout_ms))

    async def _back_up(self, target: Path, writer: Worker, deadline_ms: float) -> Reply:
        if self._has_stopped.is_set() and not self._failure:
            return Reply(0, "failed", reason=_CLOSED)
        # Once this command is applied here, so is every write that was acknowledged earlier.
        probe = probe_command(self._owner.node_id)
        reply = await self._request(probe, max(0, deadline_ms - self._now_ms()))
        if reply.status not in {"ok", "mismatch"}:
            return as_failed(reply)
        # Without the lock, an older state could replace the file of a later call.
        async with self._backup_lock:
            if self._has_stopped.is_set() and not self._failure:
                return Reply(reply.request, "failed", reason=_CLOSED)
            self._check_running()
            self._has_input.set()  # If the machine's snapshot fails, the next tick stops the node.
            directory_ids = self._start_check.witness.known_directories().values()
            learner = self._replica.learner
            backup = Backup.of_learner(self._owner.cluster, learner, directory_ids)
            await wait_shielded(writer.run(write_backup, target, backup, learner.applied))
        return Reply(reply.request, "ok")

    async def _change(self, node: int, address: str | None, timeout_ms: float) -> Reply:
        async def request(command: Command, remaining_ms: float) -> Reply:
            if self._has_stopped.is_set() and not self._failure:
                return Reply(0, "unknown", reason=_CLOSED)
            return await self._request(command, remaining_ms)

        async def pause(duration_ms: float) -> None:
            self._has_input.set()
            await asyncio.sleep(duration_ms / 1000)

        check_node(node, NODE_NUMBERS)
        check_time("timeout_ms", timeout_ms)
        self._check_running()
        deadline_ms = self._now_ms() + timeout_ms
        change = Change(
            node, address, deadline_ms, self._replica, self._routes, self._now_ms, request, pause
        )
        return await change.run()

    def _follow_members(self) -> None:
        """Notify the network of a change of members, and about the larger messages that follow."""
        network = self._network
        network.limit_bytes = max(network.limit_bytes, self._replica.max_message_bytes)
        learner = self._replica.learner
        if (
            not learner.store.configuration.addresses
            or learner.store.configuration.epoch == self._followed_epoch
        ):
            return
        self._followed_epoch = learner.store.configuration.epoch
        members = current_members(learner, self._routes)
        addresses = {n: parse_address(address, "the log") for n, address in members.items()}
        self._routes.set_members(addresses, learner.membership.removed)
        network.start_dialers()
        node = self._owner.node_id
        voters = sorted(learner.membership.voters)
        _log.info("n%d: the members are %s, and the voters %s", node, list(members), voters)
        if self._routes.has_moved:
            _log.warning(_MOVED, node, str(self._routes.given[node]), members[node])

    async def _reply(self, number: int) -> Reply:
        """Wait for the reply to a queued request, and add what the node knows about a failure."""
        self._calls[number] = self._loop.create_future()
        reply = await self._calls[number]
        if reply.status == "unknown" and self._why_no_vote:
            reply = replace(reply, reason=f"{reply.reason}; {self._why_no_vote}")
        may_lack_peers = reply.status == "unknown" or (reply.status == "failed" and not self.votes)
        if may_lack_peers and not self._has_stopped.is_set():
            missing = [f"not connected to {peer}" for peer in self._network.missing_peers()]
            return replace(reply, reason="; ".join([reply.reason, *missing]))
        return reply

    def _check_running(self) -> None:
        if self._failure:
            self._is_failure_reported = True
            # Clear the traceback, which would otherwise grow with each call.
            raise self._failure.with_traceback(None)
        if self._runner is None or self._has_stopped.is_set():
            raise RuntimeError("this Node is not running: use it inside `async with`")
        if asyncio.get_running_loop() is not self._loop:
            # This system call is not in every request's path, where it would cost 3% of the rate.
            if os.getpid() != self._pid:
                raise_fork_error()
            raise RuntimeError(
                "this Node runs on another event loop: from another thread, use "
                "asyncio.run_coroutine_threadsafe(call, loop).result() with the Node's loop"
            )

    def _now_ms(self) -> float:
        return self._clock() * 1000

    def _on_link_changed(self, change: LinkChanged) -> None:
        self._start_check.on_link_changed(change)
        if change.is_up:
            if self._start_check.is_waiting:
                return
            # This sends only the position, so that the peer remembers this start from now on.
            self._network.send(change.peer, [])
        self._has_input.set()
        try:
            self._replica.on_link_changed(self._now_ms(), change)
        except Exception as error:
            self._stop(error)

    def _receive(self, message: bytes) -> None:
        if message.startswith(POSITION_PREFIX):
            self._start_check.on_position(message)
            return
        if self._start_check.is_waiting:
            return
        if self._unsynced_bytes > self._replica.max_message_bytes:
            return  # The disk is too slow. Peers repeat what they still need.
        self._unsynced_bytes += len(message)
        self._has_input.set()
        try:
            self._replica.receive(self._now_ms(), message)
        except ValueError:
            raise  # The message was rejected. If it has changed anything, the next tick fails.
        except Exception as error:
            self._stop(error)

    async def _run(self) -> None:
        """Sync the records of all inputs so far, and then send what has waited for them.

        Each input wakes this task before the replica handles it. So if that step is interrupted,
        the next tick fails, and the node stops.
        """
        replica = self._replica
        try:
            while await self._has_input.wait():
                self._has_input.clear()
                replica.tick(self._now_ms())
                self._follow_members()
                self._send_messages(replica.take_early_messages())
                write = replica.to_sync()
                self._unsynced_bytes = 0
                why_no_vote = replica.why_no_vote()
                # A disk that does not vote yet writes no records. But before it asks to vote, the
                # node must notice if its path now names another directory, such as a volume that
                # was mounted late. A sync checks that, even without records.
                if write.records or why_no_vote:
                    await self._syncer.run(self._disk.sync, write)
                self._send(replica.synced(write))
                self._set_timer()
                self._log_leader()
                self._update_voting_status(why_no_vote)
        except Exception as error:
            self._stop(error)

    def _close_disk(
        self, last_write: Write | None, store_starts: Callable[[], None] | None
    ) -> None:
        with self._disk:
            try:
                if last_write and last_write.records:
                    self._disk.sync(last_write)
                if store_starts:
                    store_starts()
            except StorageError as error:
                _log.warning(_LAST_WRITE_FAILED, self._owner.node_id, error)

    async def _check_starts(self) -> None:
        """After the start check, give the replica its links. Then keep storing peers' positions."""
        try:
            for link in await self._start_check.wait():
                self._on_link_changed(link)
            self._has_input.set()
            while True:
                await self._syncer.run(await self._start_check.next_write())
        except Exception as error:
            self._stop(error)

    def _on_task_done(self, task: asyncio.Task[None]) -> None:
        """Stop the node if one of its tasks was cancelled or interrupted."""
        failure = None
        if not task.cancelled():
            failure = interruption_error(self._owner.node_id, task.exception())
        self._stop(failure)

    def _send_messages(self, messages: Sequence[tuple[int, bytes]]) -> None:
        if not messages or self._start_check.is_waiting:
            return  # The replica repeats what is needed when it hears that a link is up.
        by_peer = defaultdict(list)
        for peer, message in messages:
            by_peer[peer].append(message)
        for peer, group in by_peer.items():
            self._network.send(peer, group)

    def _send(self, output: Output) -> None:
        self._send_messages(output.messages)
        for reply in output.replies:
            # A call is removed only once it has its reply, so that `_stop` can still end it.
            if (call := self._calls.get(reply.request)) and not call.done():
                call.set_result(reply)
            self._calls.pop(reply.request, None)

    def _set_timer(self) -> None:
        """Wake up for the next tick. A timer that fires too early does no harm, so it stays."""
        due_ms = self._replica.next_tick_ms
        if due_ms is None:
            return
        if due_ms <= self._now_ms():
            self._has_input.set()
            return
        if self._timer and self._timer_ms <= due_ms:
            return
        if self._timer:
            self._timer.cancel()
        self._timer_ms = due_ms
        # A loop may round a shorter delay to zero, and would then spin until the tick is due.
        delay_ms = max(1, due_ms - self._now_ms())
        self._timer = self._loop.call_later(delay_ms / 1000, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        self._has_input.set()

    def _log_leader(self) -> None:
        if (leader := self._replica.leader) not in {None, self._logged_leader}:
            self._logged_leader = leader
            _log.info("n%d: takes n%d for the leader", self._owner.node_id, leader)

    def _update_voting_status(self, why_no_vote: str) -> None:
        """Update :attr:`votes`, and log a change."""
        if why_no_vote == self._why_no_vote:
            return
        self._why_no_vote = why_no_vote
        if why_no_vote:
            _log.warning("%s", why_no_vote)
        else:
            _log.info("n%d votes, because its new disk was admitted", self._owner.node_id)

    def _stop(self, failure: Exception | None) -> None:
        """Stop sending and receiving, and end the waiting calls."""
        if self._has_stopped.is_set():
            return
        self._has_stopped.set()
        self._failure = failure
        if failure:
            _log.error("n%d has stopped", self._owner.node_id, exc_info=failure)
        self._network.close()
        for pending in (self._runner, self._start_checker, self._timer):
            if pending:
                pending.cancel()
        for number, call in self._calls.items():
            if call.done():
                continue
            if failure:
                call.set_exception(failure)
                self._is_failure_reported = True
            else:
                call.set_result(Reply(number, "unknown", reason=_CLOSED))
