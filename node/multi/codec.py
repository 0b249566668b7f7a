"""Encoding and validation of the messages between Multi-Paxos nodes.

A message is lines of UTF-8. The first is a JSON object with the kind and the small fields. Each
further line is a batch of commands or a snapshot of the key-value store. Both are JSON already,
so they need no escaping::

    {"kind":"accept","slot":7,"ballot":[2,1],"chosen":6}
    [{"session":"s","number":1,"op":"put","key":"a","value":"1"}]

Incoming bytes either become a message that the core can handle, or raise ``WireError``. A member
that sends a well-formed lie is not detected, because Paxos assumes that members do not lie.

To add a field, follow the recipe "A message field" in ``docs/internals/extending.md``.
"""

import json
from dataclasses import dataclass, fields
from typing import Any, Final

from node.config import BOUNDS
from node.multi.snapshots import are_members, check_store, snapshot_limit_bytes
from node.rpc.outbox import BATCH_LIMIT_BYTES
from node.wire.errors import WireError
from paxos.multi_protocol import messages
from paxos.multi_protocol.commands import READS, WRITES, decode_batch, encode_batch
from paxos.multi_protocol.data import InvalidCommand, to_json
from paxos.multi_protocol.limits import LIMITS, MAX_MESSAGE_BYTES, Limits
from paxos.multi_protocol.messages import KINDS, Message
from paxos.protocol import Ballot, NodeId, Proposal

MAX_NUMBER: Final = 2**52
"""The highest slot or round that a message may contain.

Log readers may parse numbers as doubles, which are exact only up to 2^53. This limit is lower,
so that a node can still increment a number that it has received.
"""
MAX_OFFSET_BYTES: Final = 2**62
"""The highest count of the bytes sent on a link. A busy link could pass ``MAX_NUMBER`` in years."""
MAX_VALUE_COUNT: Final[int] = BOUNDS["message_value_count"][1]
MAX_HEADER_BYTES: Final = 256 * 1024
"""Enough for the slots and ballots of a Promise with ``MAX_VALUE_COUNT`` proposals."""
MAX_LEAD_SLOT_COUNT: Final = 1_000_000
"""How far a proposal may be ahead of the last applied slot.

If a Promise reports a slot, the new leader must fill every earlier slot. A far higher slot would
therefore exhaust the leader's memory. A node that really is this far behind catches up when it
gets a Commit.
"""

_FIELD_AFTER_HEADER: Final = {
    "accept": "value",
    "entries": "values",
    "snapshot": "store",
    "forward": "commands",
}


def _header_fields(message_class: type[Message]) -> set[str]:
    kind = KINDS[message_class]
    names = {field.name for field in fields(message_class)}
    names -= {"slot", _FIELD_AFTER_HEADER.get(kind)}
    return names | {"relayed"} if message_class is messages.Forward else names


_FIELDS: Final = {kind: _header_fields(message_class) for message_class, kind in KINDS.items()}
"""The fields that each kind's header must have, besides ``kind`` and ``slot``.

They come from the classes, so if ``encode`` omits a new field, the receiver rejects the message
instead of using the field's default.
"""
OPS: Final = READS | WRITES | {"renew", "expire", "admit", "voters"}
"""The commands that a gRPC node takes from its peers."""
_KINDS_WITH_APPLIED_SLOT: Final = ("have", "forward", "ping", "pong", "prevote", "route")
_LINE_COUNTS: Final = {"accept": 1, "snapshot": 1, "forward": 1}
_decode_json: Final = json.JSONDecoder().decode


def stream_limit_bytes(member_count: int) -> int:
    """Return the size of the largest gRPC message: a nearly full batch plus a snapshot."""
    return BATCH_LIMIT_BYTES + MAX_HEADER_BYTES + snapshot_limit_bytes(member_count)


def encode(message: Message) -> bytes:
    """Return the bytes of a message."""
    header: dict[str, Any] = {"kind": KINDS[type(message)], "slot": message.slot}
    lines: tuple[str, ...] = ()
    match message:
        case messages.Accept():
            header |= {"ballot": _pair(message.ballot), "chosen": message.chosen}
            lines = (message.value,)
        case messages.Accepted() | messages.Commit() | messages.Prepare():
            header["ballot"] = _pair(message.ballot)
        case messages.Have():
            header["lacks"] = message.lacks
        case messages.Forward():
            header |= {"relayed": bool(message.hop_count), "hop_count": message.hop_count}
            lines = (encode_batch(message.commands),)
        case messages.Promise():
            accepted = [(slot, _pair(proposal.ballot)) for slot, proposal in message.accepted]
            header |= {"ballot": _pair(message.ballot), "accepted": accepted, "last": message.last}
            lines = tuple(proposal.value for _, proposal in message.accepted)
        case messages.Nack():
            header |= {"ballot": _pair(message.ballot), "promised": _pair(message.promised)}
        case messages.Entries():
            header["more"] = message.more
            lines = message.values
        case messages.Snapshot():
            lines = (message.store,)
        case messages.PreVote():
            header["hop_count"] = message.hop_count
        case messages.Route():
            header |= {"ballot": _pair(message.ballot), "path": message.path}
            header |= {"is_cut_off": message.is_cut_off, "votes": message.votes}
        case messages.Ping():
            header |= {"offset": message.offset, "offered_bytes": message.offered_bytes}
        case messages.Pong():
            header |= {"offset": message.offset, "source": message.source}
    return "\n".join((to_json(header), *lines)).encode()


@dataclass(frozen=True, slots=True)
class Decoder:
    """The validator of the messages that one node receives."""

    node_id: NodeId
    members: tuple[NodeId, ...]
    limits: Limits = LIMITS

    def decode(self, source: NodeId, data: bytes, applied: int) -> Message:
        """Return the message that a member sent, or raise ``WireError``.

        Args:
            applied: the last slot that this node has applied.
        """
        header, lines = self._split(data)
        kind = header["kind"]
        slot = _number(header["slot"], "slot", least=0 if kind in _KINDS_WITH_APPLIED_SLOT else 1)
        message: Message
        match kind:
            case "accept":
                # A node that has yet to reach the slot's epoch will skip to that epoch's start.
                _check_lead(slot, max(applied, self.limits.start_of(self.limits.epoch_of(slot))))
                ballot = self._ballot(header["ballot"], source)
                chosen = header["chosen"]
                message = messages.Accept(
                    slot, ballot, self._batch(lines[0]), _number(chosen, "chosen", least=0)
                )
            case "accepted":
                message = messages.Accepted(slot, self._ballot(header["ballot"], self.node_id))
            case "commit":
                message = messages.Commit(slot, self._ballot(header["ballot"], source))
            case "have":
                message = messages.Have(slot, _flag(header, "lacks"))
            case "forward":
                commands = decode_batch(self._batch(lines[0]))
                message = messages.Forward(slot, commands, _hop_count(header))
            case "prevote":
                message = messages.PreVote(slot, _hop_count(header))
            case "route":
                message = self._route(slot, header, source)
            case "prepare":
                message = messages.Prepare(slot, self._ballot(header["ballot"], source))
            case "promise":
                message = self._promise(slot, header, lines, applied)
            case "nack":
                ballot = self._ballot(header["ballot"], self.node_id)
                message = messages.Nack(slot, ballot, self._ballot(header["promised"]))
            case "entries":
                if not lines:
                    raise WireError("bad values", "this Entries message has no values")
                message = messages.Entries(
                    slot, tuple(map(self._batch, lines)), _flag(header, "more")
                )
            case "ping":
                offset = _offset(header)
                offered_bytes = _number(header["offered_bytes"], "offered_bytes", least=0)
                message = messages.Ping(slot, offset, offered_bytes)
            case "pong":
                offset = _offset(header)
                peer = (
                    None
                    if header["source"] is None
                    else _number(header["source"], "source", least=1)
                )
                message = messages.Pong(slot, offset, peer)
            case _:
                check_store(lines[0], MAX_NUMBER, self.members, self.limits)
                message = messages.Snapshot(slot, lines[0])
        return message

    def _batch(self, value: str) -> str:
        try:
            commands = decode_batch(value)
        except InvalidCommand as error:
            # The error may quote a field name, which can be long or invalid Unicode.
            text = str(error)[:200].encode(errors="backslashreplace").decode()
            raise WireError("bad batch", text) from None
        for command in commands:
            if command.op not in OPS:
                raise WireError("bad batch", f"a gRPC node cannot follow the command {command.op}")
            if command.op == "voters" and not are_members(str(command.value).split(), self.members):
                raise WireError("bad batch", "every voter must be a member of this cluster")
        return value

    def _split(self, data: bytes) -> tuple[dict[str, Any], list[str]]:
        """Return the header and the further lines, after checking their sizes."""
        first, newline, rest = data.partition(b"\n")
        header = _header(first)
        kind = header["kind"]
        count = rest.count(b"\n") + 1 if newline else 0
        if kind in ("promise", "entries"):
            if count > MAX_VALUE_COUNT:
                raise WireError("too large", f"{count} values; the limit is {MAX_VALUE_COUNT}")
        elif count != (wanted := _LINE_COUNTS.get(kind, 0)):
            raise WireError("bad values", f"{kind} needs {wanted} values, but has {count}")
        size = len(rest) - max(count - 1, 0)
        limit = snapshot_limit_bytes(len(self.members)) if kind == "snapshot" else MAX_MESSAGE_BYTES
        if size > limit:
            raise WireError("too large", f"{kind} carries {size:,} bytes; the limit is {limit:,}")
        try:
            return header, rest.decode().split("\n") if newline else []
        except UnicodeDecodeError:
            raise WireError("bad values", f"the values of this {kind} are not UTF-8") from None

    def _ballot(self, pair: object, owner: NodeId | None = None) -> Ballot:
        if type(pair) is not list or len(pair) != 2:
            raise WireError("bad ballot", f"a ballot must be [round, node] (got {pair!r:.40})")
        ballot = Ballot(_number(pair[0], "a round"), _number(pair[1], "a ballot's node"))
        if ballot.node_id not in self.members:
            raise WireError("bad ballot", f"the ballot {ballot} belongs to no member")
        if owner is not None and ballot.node_id != owner:
            raise WireError("bad ballot", f"the ballot {ballot} should belong to n{owner}")
        return ballot

    def _route(self, slot: int, header: dict[str, Any], source: NodeId) -> messages.Route:
        pair = header["ballot"]
        path = header["path"]
        if (
            type(path) is not list
            or not all(type(node) is int and node in self.members for node in path)
            or len(set(path)) < len(path)
            or path[:1] not in ([], [source])
        ):
            raise WireError("bad values", "a path must list distinct members, the sender first")
        ballot = Ballot.ZERO if pair == [0, 0] else self._ballot(pair)
        flags = _flag(header, "is_cut_off"), _flag(header, "votes")
        return messages.Route(slot, ballot, tuple(path), *flags)

    def _promise(
        self, first: int, header: dict[str, Any], values: list[str], applied: int
    ) -> messages.Promise:
        reported = header["accepted"]
        last = header["last"]
        if type(reported) is not list or len(reported) != len(values):
            raise WireError("bad values", "a Promise needs one value for each accepted proposal")
        pairs = []
        least = first
        for item, value in zip(reported, values, strict=True):
            if type(item) is not list or len(item) != 2:
                raise WireError("bad values", "an accepted proposal must be [slot, ballot]")
            slot = _number(item[0], "the slot of an accepted proposal", least=least)
            # Measure from this node's last applied slot, even if the reported slot is in a later
            # epoch, because a leader must fill all the slots in between.
            _check_lead(slot, applied)
            pairs.append((slot, Proposal(self._ballot(item[1]), self._batch(value))))
            least = slot + 1
        if last is not None:
            last = _number(last, "last", least=max(first, least - 1))
        ballot = self._ballot(header["ballot"], self.node_id)
        return messages.Promise(first, ballot, tuple(pairs), last)


def _header(data: bytes) -> dict[str, Any]:
    if len(data) > MAX_HEADER_BYTES:
        raise WireError("too large", f"the first line has more than {MAX_HEADER_BYTES:,} bytes")
    try:
        header = _decode_json(data.decode())
    except ValueError, RecursionError:
        raise WireError("bad message", "the first line of the message is not JSON") from None
    kind = header.get("kind") if type(header) is dict else None
    if type(kind) is not str or kind not in _FIELDS:
        raise WireError("bad message", f"there is no message of the kind {kind!r:.40}")
    wanted = {"kind", "slot", *_FIELDS[kind]}
    if header.keys() != wanted:
        raise WireError("bad message", f"{kind} must have the fields {', '.join(sorted(wanted))}")
    checked: dict[str, Any] = header
    return checked


def _pair(ballot: Ballot) -> tuple[int, int]:
    return ballot.round, ballot.node_id


def _number(number: object, what: str, least: int = 1, maximum: int = MAX_NUMBER) -> int:
    if type(number) is not int or not least <= number <= maximum:
        bounds = f"from {least} to 2^{maximum.bit_length() - 1}"
        raise WireError(
            "bad number", f"{what} must be a whole number {bounds} (got {number!r:.40})"
        )
    return number


def _offset(header: dict[str, Any]) -> int:
    return _number(header["offset"], "offset", least=0, maximum=MAX_OFFSET_BYTES)


def _hop_count(header: dict[str, Any]) -> int:
    count = _number(header["hop_count"], "hop_count", least=0)
    if "relayed" in header and _flag(header, "relayed") != (count > 0):
        raise WireError("bad message", f"relayed contradicts the hop_count {count}")
    return count


def _flag(header: dict[str, Any], name: str) -> bool:
    flag = header[name]
    if type(flag) is not bool:
        raise WireError("bad message", f"{name} must be true or false (got {flag!r:.40})")
    return flag


def _check_lead(slot: int, start: int) -> None:
    if slot - start > MAX_LEAD_SLOT_COUNT:
        raise WireError(
            "too far ahead",
            f"slot {slot} is more than {MAX_LEAD_SLOT_COUNT:,} slots ahead of this node",
        )
