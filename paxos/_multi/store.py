"""The state machine: a key-value store that every node builds from the same commands.

It is deterministic, so nodes that have applied the same slots have the same store. Refusals
are deterministic too: if a write does not fit in the store, every node refuses it.
"""

import json
from typing import Final, Self

from paxos._multi.commands import WRITES, Command, Entry, Result, Status, byte_count, to_json
from paxos._multi.limits import LIMITS, Limits
from paxos._multi.records import ORIGINAL_DISK

ENTRY_OVERHEAD_BYTES: Final = 100


def entry_bytes(key: str, value: str) -> int:
    """Return how much a key counts towards the limit: about its size in a snapshot."""
    return byte_count(to_json(key)) + byte_count(to_json(value)) + ENTRY_OVERHEAD_BYTES


def session_owner(session: str) -> tuple[str, str] | None:
    """Return the node and disk of a session that a node lent, such as ``n1/original/7``."""
    node, slash, rest = session.partition("/")
    return (node, rest.partition("/")[0]) if slash else None


class Store:
    """Everything that the replicated log decides.

    Attributes:
        revision: 1 plus the number of changes so far, as in etcd.
        sessions: the number and result of each session's last write.
        disks: the voting disk of each node whose disk was replaced.
        epoch: the number of such replacements.
    """

    def __init__(self, limits: Limits = LIMITS) -> None:
        self.limits = limits
        self.revision = 1
        self.entries: dict[str, Entry] = {}
        self.sessions: dict[str, tuple[int, Result]] = {}
        self.disks: dict[str, str] = {}
        self.epoch = 0
        self.byte_count = 0
        self.client_session_count = 0

    def run(self, command: Command) -> Result:
        """Run a command and return its result."""
        if command.op in WRITES:
            return self.earlier_result(command) or self._write_once(command)
        if command.op == "admit":
            return self._admit(command)
        return self.read(command)

    def read(self, command: Command) -> Result:
        """Run a ``get`` or a ``range``."""
        if command.op == "get":
            entry = self.entries.get(command.key)
            return Result(Status.OK, self.revision, entry is not None, entry)
        first, end = command.key, command.end
        keys = sorted(key for key in self.entries if first <= key and (end is None or key < end))
        return Result(Status.OK, self.revision, entries=tuple((k, self.entries[k]) for k in keys))

    def earlier_result(self, command: Command) -> Result | None:
        """Return the reply to a write that must not run (again), or ``None`` if it may.

        Clients, nodes and the network all repeat commands, so one command can be chosen in several
        slots. A session has one write in progress at a time, so a write is new only if its number
        is above the session's last number.
        """
        number, result = self.sessions.get(command.session, (-1, None))
        if command.number == number:
            return result
        owner = session_owner(command.session)
        # A replaced disk's sessions are deleted, so a repeat of one of its writes would look new.
        # All writes in those sessions are therefore refused.
        if command.number < number or (owner and self.voting_disk(owner[0]) != owner[1]):
            return Result(Status.SUPERSEDED, self.revision)
        return None

    def voting_disk(self, node: str) -> str:
        """Return the name of the only disk with which a node may vote."""
        return self.disks.get(node, ORIGINAL_DISK)

    def _write_once(self, command: Command) -> Result:
        if command.session not in self.sessions and session_owner(command.session) is None:
            # The refusal below need not be remembered: client sessions never expire, so the store
            # stays at the limit and refuses every repeat of this command too.
            if self.client_session_count >= self.limits.client_session_count:
                return Result(Status.TOO_MANY_SESSIONS, self.revision)
            self.client_session_count += 1
        before = self.entries.get(command.key)
        status, found = self._write(command, before), before is not None
        # A refusal is remembered too. Otherwise a repeat could succeed after the client was
        # told that the write had failed.
        remembered = Result(status, self.revision, found, repeated=True)
        self.sessions[command.session] = command.number, remembered
        return Result(status, self.revision, found, before)

    def _write(self, command: Command, before: Entry | None) -> Status:
        if command.compare is not None:
            missing = None if command.compare == "value" else 0
            if (getattr(before, command.compare) if before else missing) != command.expected:
                return Status.MISMATCH
        key, value = command.key, command.value
        size = self.byte_count - (entry_bytes(key, before.value) if before else 0)
        if value is not None:
            size += entry_bytes(key, value)
            if size > self.limits.store_bytes:
                return Status.STORE_FULL
            self.revision += 1
            created, version = (before.created, before.version) if before else (self.revision, 0)
            self.entries[key] = Entry(value, created, self.revision, version + 1)
        elif before:
            self.revision += 1
            del self.entries[key]
        self.byte_count = size
        return Status.OK

    def _admit(self, command: Command) -> Result:
        """Make a new disk the node's voting disk, and end the epoch.

        The command takes effect only in the epoch that its ``expected`` field names. Otherwise a
        delayed ``admit`` from an abandoned attempt could undo a later replacement. This check also
        makes a repeated ``admit`` harmless, so the store keeps no session for an ``admit``.

        The caller must not admit a disk again after it was replaced. That disk's sessions are gone,
        so a delayed repeat of one of its writes would run a second time.
        """
        node, disk = command.key, str(command.value)
        if self.is_current(command) and disk not in (ORIGINAL_DISK, self.voting_disk(node)):
            old = node, self.voting_disk(node)
            self.sessions = {
                k: last for k, last in self.sessions.items() if session_owner(k) != old
            }
            self.disks[node] = disk
            self.epoch += 1
        is_admitted = self.voting_disk(node) == disk
        return Result(Status.OK if is_admitted else Status.MISMATCH, self.revision)

    def is_current(self, admit: Command) -> bool:
        """Return whether an ``admit`` was issued for the current epoch."""
        return admit.expected == self.epoch

    def dump(self) -> str:
        """Return the store as JSON. Keys and sessions are sorted, so equal stores give equal text."""
        sessions = {
            name: {
                "number": n,
                "status": last.status,
                "revision": last.revision,
                "found": last.found,
            }
            for name, (n, last) in sorted(self.sessions.items())
        }
        return to_json(
            {
                "revision": self.revision,
                "entries": {key: entry._asdict() for key, entry in sorted(self.entries.items())},
                "sessions": sessions,
                "epoch": self.epoch,
                "disks": dict(sorted(self.disks.items())),
            }
        )

    @classmethod
    def load(cls, text: str, limits: Limits = LIMITS) -> Self:
        """Return the store that :meth:`dump` wrote, or an empty one for an empty text."""
        store = cls(limits)
        if not text:
            return store
        data = json.loads(text)
        store.revision, store.epoch, store.disks = data["revision"], data["epoch"], data["disks"]
        for key, fields in data["entries"].items():
            store.entries[key] = Entry(**fields)
            store.byte_count += entry_bytes(key, fields["value"])
        for name, last in data["sessions"].items():
            result = Result(Status(last["status"]), last["revision"], last["found"], repeated=True)
            store.sessions[name] = last["number"], result
            store.client_session_count += session_owner(name) is None
        return store
