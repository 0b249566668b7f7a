"""Messages as bytes: a checksum, then JSON with the version, cluster, sender and receiver.

The checks detect damage and misdelivery. Like Paxos itself, they assume that no peer lies.
"""

import json
import zlib
from dataclasses import fields, is_dataclass
from typing import Any, Final

from paxos._multi.commands import Command
from paxos._multi.data import to_json
from paxos._multi.effects import Received
from paxos._multi.messages import KINDS, MESSAGE_VERSION, Message, version_mismatch
from paxos.multi._arguments import check_node
from paxos.protocol import Ballot, Proposal
from paxos.storage.records import FormatRecord

_CHECKSUM_BYTES: Final = 8
_TYPES: Final[dict[str, Any]] = {kind.__name__: kind for kind in (*KINDS, Ballot, Proposal)}


def encode_message(sender: FormatRecord, to: int, message: Message) -> bytes:
    """Encode a message for a peer."""
    parts = [MESSAGE_VERSION, sender.identity, sender.node_id, to, _to_data(message)]
    body = to_json(parts).encode()
    return _checksum(body) + body


def decode_message(receiver: FormatRecord, data: bytes) -> Received:
    """Decode a peer's message, or raise ``ValueError``."""
    try:
        return _decode(receiver, data)
    except (ValueError, TypeError, KeyError, RecursionError) as error:
        raise ValueError(f"node {receiver.node_id} ignored a message: {error}") from None


def _decode(receiver: FormatRecord, data: bytes) -> Received:
    if not isinstance(data, bytes | bytearray | memoryview):
        raise TypeError(f"it must be bytes, not {type(data).__name__}")
    body = bytes(data[_CHECKSUM_BYTES:])
    if data[:_CHECKSUM_BYTES] != _checksum(body):
        raise ValueError("its checksum is wrong; deliver each message complete and unchanged")
    version, *rest = json.loads(body)
    if version != MESSAGE_VERSION:
        raise ValueError(version_mismatch("its sender", version))
    identity, sender, to, content = rest
    if identity != receiver.identity:
        raise ValueError(
            "it is from another cluster; compare the nodes' cluster, node_count and machine"
        )
    if to != receiver.node_id:
        raise ValueError(f"it is addressed to node {to!r:.40}")
    check_node(sender, receiver.members)
    return Received(sender, _from_data(content))


def _checksum(body: bytes) -> bytes:
    return b"%08x" % zlib.crc32(body)


def _to_data(item: object) -> object:
    if isinstance(item, Command):
        return {"type": "Command", **item.fields()}
    if is_dataclass(item):
        parts = {one.name: _to_data(getattr(item, one.name)) for one in fields(item)}
        return {"type": type(item).__name__, **parts}
    return [_to_data(one) for one in item] if isinstance(item, tuple) else item


def _from_data(item: Any) -> Any:
    if not isinstance(item, dict):
        return tuple(map(_from_data, item)) if isinstance(item, list) else item
    if (kind := item.pop("type")) == "Command":
        return Command.from_fields(item)
    return _TYPES[kind](**{name: _from_data(one) for name, one in item.items()})
