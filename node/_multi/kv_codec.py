"""Translation of etcd's requests to the store's commands, and of results to etcd's responses.

Each request option is either implemented or refused, never ignored. Ignoring an option such as a
lease or an old revision would mislead the client, because the reply would look like a success.
"""

import sys
from bisect import bisect_left
from collections.abc import Sequence
from typing import Final

from google.protobuf.message import Message
from google.protobuf.unknown_fields import UnknownFieldSet

from node.wire import _kv_pb2 as wire
from paxos._multi.commands import Command, Entry, Result, Status
from paxos._multi.data import MAX_KEY_BYTES, MAX_NUMBER, Data, InvalidCommand, byte_count, bytes_of

_NO_END: Final = b"\0"
_SURROGATES: Final = range(0xD800, 0xE000)
_TXN_SHAPE: Final = (
    "a transaction must be a compare-and-swap of one key: one comparison, one put or delete of "
    "that key on success, and at most one get of that key on failure"
)
_REFUSED_FIELDS: Final[dict[type[Message], dict[str, str]]] = {
    wire.RangeRequest: {
        "revision": "the store keeps no old revisions",
        "serializable": "every read is linearizable",
        **dict.fromkeys(
            ("min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"),
            "filter the keys in the client",
        ),
    },
    wire.PutRequest: {
        "lease": "the store has no leases",
        "ignore_lease": "the store has no leases",
        "ignore_value": "send the value",
    },
    wire.DeleteRangeRequest: {"range_end": "delete one key at a time"},
    wire.AlarmRequest: {"action": "the store has no alarms"},
    wire.Compare: {"range_end": "compare one key", "lease": "the store has no leases"},
}
_COMPARED: Final = {
    # Each pair is (the ``Compare`` field with the expected value, the ``Entry`` field to compare).
    wire.Compare.VERSION: ("version", "version"),
    wire.Compare.CREATE: ("create_revision", "created"),
    wire.Compare.MOD: ("mod_revision", "modified"),
    wire.Compare.VALUE: ("value", "value"),
}
_SORTED_BY: Final = {
    wire.RangeRequest.VERSION: "version",
    wire.RangeRequest.CREATE: "created",
    wire.RangeRequest.MOD: "modified",
    wire.RangeRequest.VALUE: "value",
}


class Unsupported(Exception):
    """The request uses a part of etcd's API that this store does not have."""


class PreviousValueLost(Exception):
    """The response needs the key's previous value, but a retried write's result omits it."""


# --- requests ---------------------------------------------------------------------


def check_fields(request: Message) -> None:
    """Raise :class:`Unsupported` if a message sets an unknown or refused field."""
    unknown = UnknownFieldSet(request)
    if len(unknown):
        raise Unsupported(
            f"field {unknown[0].field_number} of {request.DESCRIPTOR.name} is not supported"
        )
    for name, hint in _REFUSED_FIELDS.get(type(request), {}).items():
        if getattr(request, name):
            raise Unsupported(f"{request.DESCRIPTOR.name}.{name} is not supported; {hint}")


def range_command(request: wire.RangeRequest) -> Command:
    """Return the ``get`` or ``range`` for a request."""
    check_fields(request)
    if request.sort_order not in wire.RangeRequest.SortOrder.values():
        raise Unsupported(f"sort order {request.sort_order} is not supported")
    if request.sort_target not in wire.RangeRequest.SortTarget.values():
        raise Unsupported(f"sort target {request.sort_target} is not supported")
    if not request.key or not request.range_end:
        return Command("", 0, "get", _key(request.key))
    first = _first_key_from(request.key)
    if first is None:
        # The range starts above all possible keys. Any empty range gives the same result.
        return Command("", 0, "range", "\0", end="\0")
    end = None if request.range_end == _NO_END else _first_key_from(request.range_end)
    return Command("", 0, "range", first, end=end)


def put_command(request: wire.PutRequest) -> Command:
    """Return the ``put`` for a request."""
    check_fields(request)
    return Command("", 0, "put", _key(request.key), _text("value", request.value))


def delete_command(request: wire.DeleteRangeRequest) -> Command:
    """Return the ``delete`` for a request."""
    check_fields(request)
    return Command("", 0, "delete", _key(request.key))


def txn_command(request: wire.TxnRequest) -> Command:
    """Return the ``cas`` for a transaction."""
    for part in (request, *request.compare, *request.success, *request.failure):
        check_fields(part)
    if len(request.compare) != 1 or len(request.success) != 1 or len(request.failure) > 1:
        raise Unsupported(_TXN_SHAPE)
    compare, then = request.compare[0], request.success[0]
    if then.HasField("request_put"):
        write = put_command(then.request_put)
    elif then.HasField("request_delete_range"):
        write = delete_command(then.request_delete_range)
    else:
        raise Unsupported(_TXN_SHAPE)
    if _key(compare.key) != write.key:
        raise Unsupported(_TXN_SHAPE)
    get = Command("", 0, "get", write.key)
    for otherwise in request.failure:
        if not otherwise.HasField("request_range") or range_command(otherwise.request_range) != get:
            raise Unsupported(_TXN_SHAPE)
    field, expected = _comparison(compare)
    return write._replace(op="cas", compare=field, expected=expected)


def _comparison(compare: wire.Compare) -> tuple[str, str | int]:
    if compare.result != wire.Compare.EQUAL or compare.target not in _COMPARED:
        raise Unsupported(
            "a comparison must test a key's value, version, create revision or mod revision "
            "for equality"
        )
    operand, field = _COMPARED[compare.target]
    given = compare.WhichOneof("target_union")
    if given not in (None, operand):
        raise InvalidCommand(f"the comparison's target is {operand}, but it gives {given}")
    if field == "value":
        return field, _text("expected value", compare.value)
    # A command cannot hold every 64-bit number. No key reaches MAX_NUMBER, so a comparison with it
    # fails, as it would with the client's number.
    number = getattr(compare, operand)
    return field, number if 0 <= number <= MAX_NUMBER else MAX_NUMBER


def _key(data: bytes) -> str:
    if not data:
        # etcd's clients recognise this error by its text.
        raise InvalidCommand("etcdserver: key is not provided")
    return _text("key", data)


def _text(what: str, data: bytes) -> str:
    try:
        return data.decode()
    except UnicodeDecodeError as error:
        raise InvalidCommand(
            f"the {what} is not valid UTF-8 at byte {error.start}; this store holds only text"
        ) from None


def _first_key_from(bound: bytes) -> str | None:
    """Return the first possible key that is not below ``bound``, or ``None`` if there is none.

    A bound may be longer than any key. For example, a client asks for the next page of a range by
    appending a zero byte to the last key that it got.
    """
    text = _first_text_from(bound[: MAX_KEY_BYTES + 1])
    while text is not None and byte_count(text) > MAX_KEY_BYTES:
        # No later character would fit in place of the last one, so skip all texts with this prefix.
        text = _first_text_from(text[:-1].encode() + b"\xff")
    return text


def _first_text_from(bound: bytes) -> str | None:
    """Return the first text whose UTF-8 is not below ``bound``, or ``None`` if there is none.

    To read all keys with a prefix, a client computes the end of the range by adding 1 to the
    prefix's last byte. The result may not be valid UTF-8. Texts sort in the same order as their
    UTF-8 bytes, so the returned text ends the range at the same key as ``bound``.
    """
    try:
        return bound.decode()
    except UnicodeDecodeError as error:
        head, rest = bound[: error.start].decode(), bound[error.start :]
    code = bisect_left(
        range(sys.maxunicode + 1), rest, key=lambda one: chr(one).encode(errors="surrogatepass")
    )
    while code > sys.maxunicode:
        if not head:
            return None
        head, code = head[:-1], ord(head[-1]) + 1
    return head + chr(_SURROGATES.stop if code in _SURROGATES else code)


# --- responses --------------------------------------------------------------------


def range_response(
    request: wire.RangeRequest, result: Result, header: wire.ResponseHeader
) -> wire.RangeResponse:
    """Return the keys that a read found, sorted and cut as the request asks."""
    count = len(result.entries) if request.range_end else int(result.found)
    if request.count_only or not count:
        return wire.RangeResponse(header=header, count=count)
    found: Sequence[tuple[Data, Entry]] = result.entries or [(request.key.decode(), _entry(result))]
    descends = request.sort_order == wire.RangeRequest.DESCEND
    if field := _SORTED_BY.get(request.sort_target):
        found = sorted(found, key=lambda pair: getattr(pair[1], field), reverse=descends)
    elif descends:
        found = found[::-1]
    if request.limit > 0:
        found = found[: request.limit]
    kvs = [_key_value(bytes_of(key), entry, keys_only=request.keys_only) for key, entry in found]
    return wire.RangeResponse(header=header, kvs=kvs, more=len(kvs) < count, count=count)


def put_response(
    request: wire.PutRequest, result: Result, header: wire.ResponseHeader
) -> wire.PutResponse:
    """Return the response to a put."""
    if request.prev_kv and result.found:
        return wire.PutResponse(header=header, prev_kv=_key_value(request.key, _entry(result)))
    return wire.PutResponse(header=header)


def delete_response(
    request: wire.DeleteRangeRequest, result: Result, header: wire.ResponseHeader
) -> wire.DeleteRangeResponse:
    """Return the response to a delete."""
    response = wire.DeleteRangeResponse(header=header, deleted=int(result.found))
    if request.prev_kv and result.found:
        response.prev_kvs.append(_key_value(request.key, _entry(result)))
    return response


def txn_response(
    request: wire.TxnRequest, result: Result, header: wire.ResponseHeader
) -> wire.TxnResponse:
    """Return the response of the branch that a compare-and-swap took."""
    response = wire.TxnResponse(header=header, succeeded=result.status is Status.OK)
    inner = wire.ResponseHeader(revision=result.revision)
    for op in request.success if response.succeeded else request.failure:
        if op.HasField("request_put"):
            response.responses.add(response_put=put_response(op.request_put, result, inner))
        elif op.HasField("request_range"):
            response.responses.add(response_range=range_response(op.request_range, result, inner))
        else:
            deleted = delete_response(op.request_delete_range, result, inner)
            response.responses.add(response_delete_range=deleted)
    return response


def _entry(result: Result) -> Entry:
    """Return what an existing key held before the command."""
    if result.entry is None:
        raise PreviousValueLost
    return result.entry


def _key_value(key: bytes, entry: Entry, *, keys_only: bool = False) -> wire.KeyValue:
    return wire.KeyValue(
        key=key,
        create_revision=entry.created,
        mod_revision=entry.modified,
        version=entry.version,
        value=b"" if keys_only else bytes_of(entry.value),
    )
