"""The state machine: everything that each node builds from the commands in the log.

It is deterministic, so nodes that have applied the same slots have the same store.
"""

import json
from typing import Self

from paxos.multi_protocol.commands import WRITES, Command, Entry, Result, Status
from paxos.multi_protocol.configuration import CONFIGURATION_OPS, Configuration
from paxos.multi_protocol.data import bytes_of, to_json, unpacked
from paxos.multi_protocol.kv import leases
from paxos.multi_protocol.kv.keys import Lease
from paxos.multi_protocol.kv.store import KeyValueStore
from paxos.multi_protocol.limits import LIMITS, Limits


def session_owner(session: str) -> tuple[str, str] | None:
    """Return the node and disk of a session that a node lent, such as ``n1/original/7``."""
    node, slash, rest = session.partition("/")
    return (node, rest.partition("/")[0]) if slash else None


class Store(KeyValueStore):
    """The replicated state: the key-value store, and the following.

    Attributes:
        sessions: the number and result of each session's last write.
        configuration: the epoch, with its voters and their disks.
        origin: the checksum of the backup from which a library cluster was created, if any.
    """

    def __init__(self, limits: Limits = LIMITS, revision: int = 1) -> None:
        super().__init__(limits, revision)
        self.sessions: dict[str, tuple[int, Result]] = {}
        self.configuration = Configuration()
        self.origin = ""
        self.client_session_count = 0

    def run(self, command: Command) -> Result:
        """Run a command and return its result."""
        if command.op in WRITES:
            return self.earlier_result(command) or self._write_once(command)
        # A repeat of one of the following does no harm, so they need no session.
        if command.op in CONFIGURATION_OPS:
            return self._reconfigure(command)
        if command.op == "renew":
            return leases.renew(self, str(command.lease))
        if command.op == "expire":
            return self.expire(command)
        return self.read(command)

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
        is_replaced = owner and self.configuration.voting_disk(owner[0]) != owner[1]
        if command.number < number or is_replaced:
            return Result(Status.SUPERSEDED, self.revision)
        return None

    def _write_once(self, command: Command) -> Result:
        if command.session not in self.sessions and session_owner(command.session) is None:
            # The refusal below need not be remembered: client sessions never expire, so the store
            # stays at the limit and refuses every repeat of this command too.
            if self.client_session_count >= self.limits.client_session_count:
                return Result(Status.TOO_MANY_SESSIONS, self.revision)
            self.client_session_count += 1
        result = self.write(command)
        # A refusal is remembered too. Otherwise a repeat could succeed after the client was
        # told that the write had failed. A key's previous value is not remembered, because deleting
        # keys must free space in a full store.
        remembered = Result(
            result.status,
            result.revision,
            result.found,
            repeated=True,
            deleted_count=result.deleted_count,
            lease=result.lease,
        )
        self.sessions[command.session] = command.number, remembered
        return result

    def _reconfigure(self, command: Command) -> Result:
        """Change the configuration, and delete the sessions of a disk that no longer votes."""
        node = command.key
        old_disk = self.configuration.voting_disk(node)
        status = self.configuration.run(command)
        if self.configuration.voting_disk(node) != old_disk:
            self.sessions = {
                name: last
                for name, last in self.sessions.items()
                if session_owner(name) != (node, old_disk)
            }
        return Result(status, self.revision)

    def dump(self) -> str:
        """Return the store as JSON. Everything is sorted, so equal stores give equal text.

        A field that version 3 of the disk format lacks is left out while it is empty. A store
        without leases and binary data therefore has the same text and digest in all versions.
        """
        configuration = self.configuration
        sessions = {name: _session_fields(*last) for name, last in sorted(self.sessions.items())}
        entries = [(key, self.entries[key].fields()) for key in sorted(self.entries, key=bytes_of)]
        optional = {
            # A name in a JSON object must be text.
            "binary": [pair for pair in entries if isinstance(pair[0], bytes)],
            "stamp": self.stamp,
            "leases": dict(sorted(self.leases.items())),
            "addresses": dict(sorted(configuration.addresses.items())),
            "origin": self.origin,
            "voters": configuration.voters,
        }
        return to_json(
            {
                "revision": self.revision,
                "entries": dict(pair for pair in entries if isinstance(pair[0], str)),
                "sessions": sessions,
                "epoch": configuration.epoch,
                "disks": dict(sorted(configuration.disks.items())),
            }
            | {name: part for name, part in optional.items() if part}
        )

    @classmethod
    def load(cls, text: str, limits: Limits = LIMITS) -> Self:
        """Return the store that :meth:`dump` wrote, or an empty one for an empty text."""
        if not text:
            return cls(limits)
        data = json.loads(text)
        store = cls(limits, data["revision"])
        store.configuration = Configuration.from_fields(data)
        store.origin = data.get("origin", "")
        store.stamp = data.get("stamp", 0)
        for name, lease in data.get("leases", {}).items():
            store.leases[name] = Lease(*lease)
            store.leased[name] = set()
        for key, fields in (*data["entries"].items(), *data.get("binary", ())):
            store.insert(unpacked(key), Entry(**fields | {"value": unpacked(fields["value"])}))
        for name, last in data["sessions"].items():
            number = last.pop("number")
            status = Status(last.pop("status"))
            store.sessions[name] = number, Result(status, **last, repeated=True)
            store.client_session_count += session_owner(name) is None
        return store


def _session_fields(number: int, last: Result) -> dict[str, object]:
    fields = {"number": number, "status": last.status, "revision": last.revision}
    optional = {"deleted_count": last.deleted_count, "lease": last.lease}
    return fields | {"found": last.found} | {name: v for name, v in optional.items() if v}
