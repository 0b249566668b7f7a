"""Messages as bytes: a checksum, then JSON with the version, cluster, sender and receiver.

A long batch or snapshot is JSON already, and escaping it again is slow. So it follows the message's
JSON unchanged, as an *attachment*, after a control character that JSON never contains.

The checks detect damage and misdelivery. Like Paxos itself, they assume that no peer lies.
"""

import json
import zlib
from dataclasses import fields
from typing import Any, Final

from paxos.multi.arguments import check_node
from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.data import to_json
from paxos.multi_protocol.effects import Received
from paxos.multi_protocol.limits import MAX_STORE_BYTES
from paxos.multi_protocol.messages import (
    KINDS,
    MESSAGE_VERSION,
    Accept,
    Entries,
    Forward,
    Message,
    Promise,
    Snapshot,
    version_mismatch,
)
from paxos.multi_protocol.records import has_voters
from paxos.protocol import Ballot, Proposal
from paxos.storage.format import FormatRecord

_CHECKSUM_BYTES: Final = 8
_TYPES: Final[dict[str, Any]] = {kind.__name__: kind for kind in (*KINDS, Ballot, Proposal)}
_FIELDS: Final = {kind: [field.name for field in fields(kind)] for kind in _TYPES.values()}
_SEPARATOR: Final = "\x1f"
_MIN_ATTACHMENT_LENGTH: Final = 1024


def max_message_bytes(node_count: int, snapshot_limit_bytes: int) -> int:
    """Return a bound on the largest message: a snapshot, with the sessions of every node."""
    state_bytes = max(snapshot_limit_bytes, MAX_STORE_BYTES)
    # Encoding at most doubles any state, and a node has 1,024 sessions with one result each.
    without_packs = 2 * state_bytes + node_count * (2 << 20)
    # Packs keep as many results again. Only a machine has packs, and its state is in Base64.
    with_packs = state_bytes * 4 // 3 + node_count * (3 << 20)
    return max(without_packs, with_packs)


class MessageEncoder:
    """Encodes one node's messages. It reuses the content of a message that goes to several peers."""

    def __init__(self, sender: FormatRecord) -> None:
        self._sender = to_json([sender.identity, sender.node_id]).encode()[1:-1]
        self._last_message: Message | None = None
        self._tail = b""

    def encode(self, to: int, message: Message) -> bytes:
        """Encode a message for a peer."""
        if message is not self._last_message:
            attachments: list[str] = []
            content = to_json(_to_data(message, attachments))
            self._tail = _SEPARATOR.join([f"{content}]", *attachments]).encode()
            self._last_message = message
        body = b"[%d,%b,%d,%b" % (MESSAGE_VERSION, self._sender, to, self._tail)
        return _checksum(body) + body


def decode_message(receiver: FormatRecord, data: bytes) -> Received:
    """Decode a peer's message, or raise ``ValueError``."""
    try:
        return _decode(receiver, data)
    except (ValueError, TypeError, LookupError, RecursionError) as error:
        raise ValueError(f"node {receiver.node_id} ignored a message: {error}") from None


def _decode(receiver: FormatRecord, data: bytes) -> Received:
    if not isinstance(data, bytes | bytearray | memoryview):
        raise TypeError(f"it must be bytes, not {type(data).__name__}")
    body = bytes(data[_CHECKSUM_BYTES:])
    if data[:_CHECKSUM_BYTES] != _checksum(body):
        raise ValueError("its checksum is wrong; deliver each message complete and unchanged")
    text, *attachments = body.decode().split(_SEPARATOR)
    version, *rest = json.loads(text)
    if version != MESSAGE_VERSION:
        raise ValueError(version_mismatch("its sender", version))
    identity, sender, to, content = rest
    if identity != receiver.identity:
        raise ValueError(
            "it is from another cluster; compare the nodes' cluster, node_count and machine"
        )
    if to != receiver.node_id:
        raise ValueError(f"it is addressed to node {to!r:.40}; deliver it to that node")
    check_node(sender, receiver.members)
    message = _from_data(content, attachments)
    if _names_voters(message):
        raise ValueError(
            "only the lab's nodes can follow the command voters; use only the library's nodes in "
            "this cluster"
        )
    return Received(sender, message)


def _names_voters(message: Message) -> bool:
    """Return whether a message holds the lab's command ``voters``, or a store that applied it."""
    match message:
        case Forward():
            return any(command.op == "voters" for command in message.commands)
        case Accept():
            return has_voters(message.value)
        case Promise():
            return any(has_voters(vote.value) for _, vote in message.accepted)
        case Entries():
            return any(map(has_voters, message.values))
        case _:
            return isinstance(message, Snapshot) and has_voters(message.store)


def _checksum(body: bytes) -> bytes:
    return b"%08x" % zlib.crc32(body)


def _to_data(item: object, attachments: list[str]) -> object:
    if names := _FIELDS.get(type(item)):
        parts = {name: _to_data(getattr(item, name), attachments) for name in names}
        return {"type": type(item).__name__, **parts}
    if isinstance(item, Command):
        return {"type": "Command", **item.fields()}
    if isinstance(item, str) and len(item) >= _MIN_ATTACHMENT_LENGTH:
        attachments.append(item)
        return {"type": "Attachment", "index": len(attachments) - 1}
    return [_to_data(part, attachments) for part in item] if isinstance(item, tuple) else item


def _from_data(item: Any, attachments: list[str]) -> Any:
    if isinstance(item, list):
        return tuple([_from_data(part, attachments) for part in item])
    if not isinstance(item, dict):
        return item
    if (kind := item.pop("type")) == "Command":
        return Command.from_fields(item)
    if kind == "Attachment":
        return attachments[item["index"]]
    return _TYPES[kind](**{name: _from_data(part, attachments) for name, part in item.items()})
