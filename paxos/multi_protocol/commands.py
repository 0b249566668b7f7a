"""Client commands, their results, and the batches that the slots hold."""

import json
import re
from collections.abc import Iterable, Iterator
from enum import StrEnum
from functools import lru_cache
from typing import Any, Final, NamedTuple, Self

from paxos.multi_protocol.data import (
    MAX_KEY_BYTES,
    MAX_VALUE_BYTES,
    Data,
    InvalidCommand,
    byte_count,
    json_bytes,
    to_json,
    validate_lease_id,
    validate_number,
    validate_text,
)
from paxos.multi_protocol.kv.transactions import Txn, validate_txn
from paxos.multi_protocol.long_json import LONG_LENGTH, long_json

MAX_BATCH_BYTES: Final = 512 * 1024
"""The limit on a batch's size as JSON. Any one command fits, even if all its bytes are escaped."""
MIN_TTL_S: Final = 2
MAX_TTL_S: Final = 9_000_000_000

NO_OP: Final = "[]"
"""The batch that fills a gap: it has no commands."""

WRITES: Final = frozenset({"put", "delete", "cas", "txn", "grant", "revoke"})
"""The commands that need a session, because they must take effect at most once."""
READS: Final = frozenset({"get", "range", "query", "leases"})
WITHOUT_KEY: Final = frozenset(
    {"txn", "query", "grant", "renew", "revoke", "expire", "leases", "voters"}
)
"""The commands whose ``key`` is empty."""
CHANGES: Final = frozenset({"invite", "retire"})
"""The commands that change the members; see ``configuration``."""
COMPARED: Final = ("value", "created", "modified", "version")
"""The fields of an :class:`Entry` that ``cas`` can compare."""

Name = tuple[str, int]
"""A command's session and number. No two different commands have the same name."""

_ARGUMENTS: Final = {
    # Each operation's required and optional arguments, besides its key.
    "put": ({"value"}, set()),
    "delete": (set(), set()),
    "cas": ({"compare", "expected"}, {"value"}),
    "get": (set(), set()),
    "range": (set(), {"end"}),
    "admit": ({"value", "expected"}, set[str]()),
    "txn": ({"txn"}, set()),
    "query": ({"txn"}, set()),
    "grant": ({"ttl_s"}, {"lease"}),
    "renew": ({"lease"}, set()),
    "revoke": ({"lease"}, set()),
    "expire": ({"lease"}, set()),
    "leases": (set(), {"lease"}),
    "invite": ({"value", "expected"}, set()),
    "retire": ({"value", "expected"}, set()),
    "voters": ({"value", "expected"}, set()),
}
_MAX_OVERHEAD_BYTES: Final = 256
"""More than the JSON of a command's field names, session, operation and numbers."""
_SESSION: Final = re.compile(r"[A-Za-z0-9._/-]{1,64}")
_NODE_OR_DISK: Final = re.compile(r"[A-Za-z0-9._-]{1,32}")
_MEMBER: Final = re.compile(r"n[1-9][0-9]?")


class Command(NamedTuple):
    """One request to the store.

    Attributes:
        session: identifies the sender. A session has at most one write in progress.
        number: increases with each command of the session.
        op: ``put``, ``delete``, ``cas`` (compare-and-swap), ``get``, ``range``, or ``admit``,
            which lets a node vote with a new disk in place of its old disk. The others take no
            key: ``txn``, ``query`` (a transaction that only reads), and for leases ``grant``,
            ``renew``, ``revoke``, ``expire`` and ``leases`` (which reads one or all).
            ``invite`` and ``retire`` add and remove a member, and take the arguments of ``admit``.
            ``voters`` names the members that vote in the next epoch, and takes no key.
        key: the key; for ``range`` the first key; for ``admit`` the node's name.
        value: the new value. A ``cas`` without one deletes. For ``admit``, the disk's name. For
            ``invite`` and ``retire``, the address of each member afterwards, as a JSON object.
            For ``voters``, the sorted names, such as ``n1 n2 n3``.
        compare: the field that ``cas`` compares. For a missing key, the numeric fields count as 0.
        expected: what that field must equal. For ``admit`` and ``voters``, the current epoch.
        end: the key before which ``range`` stops, if any.
        lease: a lease's ID, in hexadecimal.
        ttl_s: the time to live of a new lease.
    """

    session: str
    number: int
    op: str
    key: str
    value: str | None = None
    compare: str | None = None
    expected: str | int | None = None
    end: str | None = None
    txn: Txn | None = None
    lease: str | None = None
    ttl_s: int | None = None

    @property
    def name(self) -> Name:
        """The session and the number."""
        return self.session, self.number

    def fields(self) -> dict[str, Any]:
        """Return the fields that are set, as they appear in JSON."""
        present = {name: v for name, v in zip(self._fields, self, strict=True) if v is not None}
        return present if self.txn is None else present | {"txn": self.txn.fields()}

    @classmethod
    def from_fields(cls, fields: Any) -> Self:
        """Undo :meth:`fields`. Raise ``ValueError``, ``TypeError`` or the like if that fails."""
        return cls(
            **fields | {"txn": Txn.from_fields(fields["txn"])} if "txn" in fields else fields
        )


_ARGUMENT_INDEXES: Final = tuple(
    (name, Command._fields.index(name)) for name in Command._field_defaults
)
_NO_ARGUMENTS: Final = (None,) * len(Command._fields[5:])
_PUT_BYTES: Final = len('{"session":"","number":,"op":"put","key":,"value":},')


class Entry(NamedTuple):
    """A key's value, the revisions of its creation and last change, its number of writes, its lease."""

    value: Data
    created: int
    modified: int
    version: int
    lease: str = ""

    def fields(self) -> dict[str, Any]:
        """Return the fields as they appear in JSON, where an entry without a lease has none."""
        fields = self._asdict()
        if not self.lease:
            del fields["lease"]
        return fields


Found = tuple[tuple[Data, Entry], ...]
"""Keys with their entries, sorted by key."""


class LeaseState(NamedTuple):
    """A lease, as the command ``leases`` returns it."""

    lease: str
    ttl_s: int
    stamp: int
    keys: tuple[Data, ...]


class Status(StrEnum):
    """The outcome of a command."""

    OK = "ok"
    MISMATCH = "mismatch"
    """The comparison of a ``cas``, an ``admit`` or an ``expire`` failed, so nothing changed.

    For a transaction, a comparison failed, and so its second branch ran.
    """
    NO_KEY = "no_key"
    """A put was to keep the value or the lease of a key that does not exist."""
    FUTURE_REVISION = "future_revision"
    COMPACTED = "compacted"
    """A read needs a revision that is older than the answering node's history."""
    NO_LEASE = "no_lease"
    LEASE_EXISTS = "lease_exists"
    TOO_MANY_LEASES = "too_many_leases"
    STORE_FULL = "store_full"
    TOO_MANY_SESSIONS = "too_many_sessions"
    SUPERSEDED = "superseded"
    """The write was not run, because its session has a newer write or was deleted.

    An earlier copy of the write may have taken effect.
    """


class Result(NamedTuple):
    """The reply to a command.

    Attributes:
        revision: the store's revision after the command. Each command that changes a key adds one.
        found: whether the key existed before the command.
        entry: what the key held before the command. A repeated result has no entry: if sessions
            kept old values, deleting a key would not free its space.
        entries: the keys that a ``range`` found, sorted.
        repeated: whether the write was applied earlier and this result comes from its session.
        parts: for each operation of a transaction's branch, what its key or range held just before.
            A repeated result has none.
        deleted_count: how many keys a transaction deleted.
        lease: the ID of the lease that was granted.
        ttl_s: the time to live of the lease that was renewed.
        outputs: what a user's state machine (``paxos.multi``) returned for each submit in the
            command. A session keeps ``None`` in place of a large output.
    """

    status: Status
    revision: int
    found: bool = False
    entry: Entry | None = None
    entries: Found = ()
    repeated: bool = False
    parts: tuple[Found, ...] = ()
    deleted_count: int = 0
    lease: str = ""
    ttl_s: int = 0
    leases: tuple[LeaseState, ...] = ()
    outputs: tuple[bytes | None, ...] = ()


def validate(command: Command) -> None:
    """Raise :class:`InvalidCommand` unless the command is well formed and within the limits."""
    if type(command.op) is not str or command.op not in _ARGUMENTS:
        raise InvalidCommand(f"there is no operation {command.op!r:.40}")
    if type(command.session) is not str or not _SESSION.fullmatch(command.session):
        raise InvalidCommand("a session name has 1 to 64 letters, digits, dots, - or _")
    validate_number("the command's number", command.number)
    if not _is_plain_put(command):
        required, optional = _ARGUMENTS[command.op]
        arguments = {name for name, index in _ARGUMENT_INDEXES if command[index] is not None}
        if not required <= arguments <= required | optional:
            raise InvalidCommand(f"{command.op} has the wrong arguments: {sorted(arguments)}")
    _validate_key(command)
    if command.op in WITHOUT_KEY:
        _validate_txn_and_lease(command)
    if command.value is not None:
        validate_text("value", command.value, MAX_VALUE_BYTES)
    if command.op == "admit" and not all(
        _NODE_OR_DISK.fullmatch(str(name)) for name in (command.key, command.value)
    ):
        # Both names become part of the names of the sessions that the node lends.
        raise InvalidCommand("a node or disk name has 1 to 32 letters, digits, dots, - or _")
    if command.op in CHANGES:
        _validate_members(command)
    if command.op == "voters" and not are_voters(str(command.value).split(" ")):
        raise InvalidCommand("voters needs the sorted names of some nodes, such as 'n1 n2 n3'")
    if command.end is not None:
        validate_text("end of the range", command.end, MAX_KEY_BYTES)
    if command.compare is not None and command.compare not in COMPARED:
        raise InvalidCommand(f"cas cannot compare {command.compare!r:.40}")
    if command.compare == "value":
        validate_text("expected value", command.expected, MAX_VALUE_BYTES)
    elif command.expected is not None:
        validate_number("the expected number", command.expected)


def are_voters(names: list[str]) -> bool:
    """Return whether these are the names of one or more nodes, sorted and without repeats."""
    if not names or not all(type(name) is str and _MEMBER.fullmatch(name) for name in names):
        return False
    return names == sorted(set(names), key=lambda name: int(name[1:]))


def _validate_key(command: Command) -> None:
    if command.op in WITHOUT_KEY:
        if command.key != "":
            raise InvalidCommand(f"{command.op} takes no key")
    elif not validate_text("key", command.key, MAX_KEY_BYTES):
        raise InvalidCommand("the key is empty")


def _validate_members(command: Command) -> None:
    try:
        addresses = json.loads(str(command.value))
    except ValueError, RecursionError:
        addresses = None
    if not (
        type(addresses) is dict
        and all(map(_MEMBER.fullmatch, [command.key, *addresses]))
        and all(type(address) is str and address for address in addresses.values())
        and (command.key in addresses) == (command.op == "invite")
    ):
        raise InvalidCommand(
            f"{command.op} needs a node, and the address of each member afterwards"
        )


def _validate_txn_and_lease(command: Command) -> None:
    if command.txn is not None:
        validate_txn(command.txn)
        if command.op == "query" and command.txn.may_write:
            raise InvalidCommand("a query must not write")
    if command.lease is not None:
        validate_lease_id(command.lease)
    if command.ttl_s is not None and not (
        type(command.ttl_s) is int and MIN_TTL_S <= command.ttl_s <= MAX_TTL_S
    ):
        raise InvalidCommand(f"a lease's TTL must be from {MIN_TTL_S} to {MAX_TTL_S:,} seconds")


def encode_batch(commands: Iterable[Command]) -> str:
    """Return the value of a slot that holds these commands."""
    batch = [command.fields() for command in commands]
    is_long = all(len(fields.get("value", "")) >= LONG_LENGTH for fields in batch)
    return long_json(batch) if is_long else to_json(batch)


# Cached, because a node decodes a batch when it arrives, and again when it is applied.
@lru_cache(maxsize=16)
def decode_batch(value: str) -> tuple[Command, ...]:
    """Return the commands of a slot's value, or raise :class:`InvalidCommand`."""
    try:
        if byte_count(value) > MAX_BATCH_BYTES:
            raise InvalidCommand(f"it is larger than {MAX_BATCH_BYTES:,} bytes")
        items = json.loads(value)
        if type(items) is not list:
            raise InvalidCommand("it is not a list")
        commands = tuple(map(Command.from_fields, items))
        for command in commands:
            validate(command)
    except (ValueError, TypeError, KeyError, AttributeError, RecursionError) as error:
        raise InvalidCommand(f"invalid batch: {error}") from None
    return commands


def encoded_bytes(command: Command) -> int:
    """Return the size that a command adds to a batch, with the comma or bracket that follows it."""
    if _is_plain_put(command):
        # Most commands are of this kind, and each is measured several times.
        names = len(command.session) + len(str(command.number))
        return _PUT_BYTES + names + json_bytes(command.key) + json_bytes(str(command.value))
    return byte_count(to_json(command.fields())) + 1


def _is_plain_put(command: Command) -> bool:
    return command.op == "put" and command.value is not None and command[5:] == _NO_ARGUMENTS


def split_into_batches(
    commands: Iterable[Command], max_count: int, max_bytes: int = MAX_BATCH_BYTES
) -> Iterator[tuple[Command, ...]]:
    """Split commands into groups of at most ``max_count`` commands and ``max_bytes``."""
    commands = tuple(commands)
    # Usually all commands fit, and an upper bound shows that without encoding them.
    if 0 < len(commands) <= max_count and sum(map(_size_bound, commands)) < max_bytes:
        yield commands
        return
    batch: list[Command] = []
    size = 1  # The opening bracket.
    for command in commands:
        added = encoded_bytes(command)
        if batch and (len(batch) == max_count or size + added > max_bytes):
            yield tuple(batch)
            batch = []
            size = 1
        batch.append(command)
        size += added
    if batch:
        yield tuple(batch)


def _size_bound(command: Command) -> int:
    """Return an upper bound on a valid command's size as JSON, at 6 bytes a character."""
    if command.txn is not None:
        return _MAX_OVERHEAD_BYTES + byte_count(to_json(command.txn.fields()))
    texts = command.key, command.value, command.expected, command.end
    return _MAX_OVERHEAD_BYTES + 6 * sum(len(text) for text in texts if isinstance(text, str))
