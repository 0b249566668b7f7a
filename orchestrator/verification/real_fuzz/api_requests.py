"""Random requests with every field and operator of etcd's API that the nodes support.

Operands come from recent replies, because most mistakes show only at or next to a stored number.
"""

import itertools
from collections import deque
from typing import Any, Final

from google.protobuf.message import Message

from node.multi.etcd_api import kv_names
from node.wire import kv_pb2 as kv
from node.wire import kv_streams_pb2 as streams
from orchestrator.verification.real_fuzz.draw import Mix
from orchestrator.verification.real_fuzz.kv_texts import draw_key, draw_value
from paxos.multi_protocol.data import data_of, json_bytes
from paxos.rng import Rng

Drawn = tuple[str, list[Any]]
"""A method, and the requests of one call."""

RESERVED_LEASES: Final = range(0x10000, 0x20000)
"""The IDs that no random request renews or revokes."""

_KEYS: Final = (b"lock/a", b"lock/a\0", b"lock/b", "lock/é".encode(), b"lock/\x80", b"lock0")
_BOUNDS: Final = (*_KEYS, b"lock/", b"lock/\xc3", b"lock/\xff")
_MAX_INT64: Final = 2**63 - 1
_FIXED_LEASE_IDS: Final = (9, 0x10, _MAX_INT64)
_OPERANDS: Final = ("version", "create_revision", "mod_revision", "value", "lease")
"""The field that each ``Compare.target`` names, in the order of the enum."""
_FILTERS: Final = tuple(f"{a}_{b}_revision" for a in ("min", "max") for b in ("mod", "create"))
# The documented limits. They are repeated here, so that a change to the node's own is noticed.
_MAX_KEY_BYTES: Final = 1024
_MAX_VALUE_BYTES: Final = 32 * 1024
_MAX_PART_COUNT: Final = 128
_MAX_TTL_S: Final = 9_000_000_000
# Upper bounds on the JSON of a command and of a transaction's part, besides keys and values.
_COMMAND_BYTES: Final = 150
_PART_BYTES: Final = 85


class RecentReplies:
    """Data from the clients' recent replies. It need not be exact, so it has no lock."""

    def __init__(self) -> None:
        self.revision = 1
        self.entries: dict[bytes, kv.KeyValue] = {}
        self.leases = deque(_FIXED_LEASE_IDS[:1], 3)
        self.numbers = itertools.count(1)

    def add(self, reply: Any) -> None:
        """Record the revision, the entries and the leases in a reply."""
        self.revision = max(self.revision, reply.header.revision)
        self.entries.update({entry.key: entry for entry in getattr(reply, "kvs", ())})
        for part in getattr(reply, "responses", ()):
            self.add(part.response_range)
        listed = getattr(reply, "leases", ())[:2]
        self.leases.extend(lease.id for lease in listed if lease.id not in RESERVED_LEASES)
        if isinstance(reply, streams.LeaseResponse) and reply.ttl:
            self.leases.append(reply.id)


class RequestGenerator:
    """A source of requests for one client.

    Args:
        max_bytes: the size of a batch, which every command must fit.
    """

    def __init__(self, rng: Rng, mix: Mix, seen: RecentReplies, max_bytes: int) -> None:
        self._rng = rng
        self._mix = mix
        self._seen = seen
        self._max_bytes = max_bytes
        self._among = rng.among
        self._percent = rng.percent

    def read(self) -> Drawn:
        """Draw a range, or rarely a call for the node's status, alarms or members."""
        if self._percent(90):
            return kv_names.RANGE, [self._range(may_be_past=True)]
        status_calls: list[Drawn] = [
            (kv_names.STATUS, [kv.StatusRequest()]),
            (kv_names.ALARM, [kv.AlarmRequest(action=self._among((0, 2)))]),
            (kv_names.MEMBER_LIST, [kv.MemberListRequest(linearizable=self._percent(50))]),
        ]
        return self._among(status_calls)

    def write(self) -> Drawn:
        """Draw a transaction, or a put or a delete with any options."""
        if self._percent(25):
            return kv_names.PUT, [self._put()]
        if self._percent(6):
            return kv_names.DELETE_RANGE, [self._delete()]
        if self._percent(7):
            return kv_names.TXN, [self._at_limit()]
        txn = self._swap() if self._percent(30) else self._txn()
        while not self._fits(txn):
            parts: list[Any] = [txn.failure, txn.success, txn.compare]
            max(parts, key=len).pop()
        return kv_names.TXN, [txn]

    def lease(self) -> Drawn:
        """Draw a call of the Lease service."""
        among = self._among
        ttl_s = among((-1, 0, 1, 2, 2, 3, 5, 60, 60, _MAX_TTL_S, _MAX_TTL_S + 1))
        grant = streams.LeaseGrantRequest(ttl=ttl_s, id=among((0, 0, 0, 0, -1, *_FIXED_LEASE_IDS)))
        ids = [streams.LeaseId(id=self._lease()) for _ in range(among((1, 2, 4)))]
        read = streams.LeaseTimeToLiveRequest(id=self._lease(), keys=self._percent(70))
        calls: list[Drawn] = [
            (kv_names.LEASE_GRANT, [grant]),
            (kv_names.LEASE_KEEP_ALIVE, ids),
            (kv_names.LEASE_TIME_TO_LIVE, [read]),
            (kv_names.LEASE_REVOKE, ids[:1]),
            (kv_names.LEASE_LEASES, [streams.LeaseLeasesRequest()]),
        ]
        return among(calls[:3] * 2 + calls)

    def watch(self) -> streams.WatchRequest:
        """Draw a request for a watch stream. A watch starts at most two revisions ahead."""
        among = self._among
        percent = self._percent
        if percent(20):
            return streams.WatchRequest(progress_request=streams.WatchProgressRequest())
        if percent(25):
            cancel = streams.WatchCancelRequest(watch_id=among((0, 0, 1, 2)))
            return streams.WatchRequest(cancel_request=cancel)
        fields: dict[str, Any] = {
            **self._bounds(),
            "start_revision": among((0, 0, self._revision(), self._revision() + 1)),
            "filters": among(([], [], [], [0], [0], [1], [1], [1, 0])),
            "watch_id": among((1, 1, 2, 2, -2)) if percent(35) else 0,
            **{name: percent(50) for name in ("prev_kv", "progress_notify", "fragment")},
        }
        if percent(15):
            fields |= {"key": among((b"", b"\0")), "range_end": b"\0"}
        # A replay of a long history would make the log grow with the square of the run's length.
        if fields["start_revision"] > 0:
            fields["start_revision"] = max(fields["start_revision"], self._seen.revision - 30)
        return streams.WatchRequest(create_request=streams.WatchCreateRequest(**fields))

    def _key(self) -> bytes:
        return self._among(_KEYS) if self._percent(90) else self._shared_key()

    def _shared_key(self) -> bytes:
        return draw_key(self._rng, self._mix).encode()

    def _value(self) -> bytes:
        if self._percent(25):
            return self._among((b"", b"\xff", b"\x80v", b"v", "é".encode()))
        return draw_value(self._rng, self._mix, -next(self._seen.numbers)).encode()

    def _lease(self) -> int:
        return self._among(self._seen.leases if self._percent(85) else (0, -1, *_FIXED_LEASE_IDS))

    def _revision(self) -> int:
        entry = self._seen.entries.get(self._among(_KEYS), kv.KeyValue())
        recent = (self._seen.revision - age for age in (-1, 0, 1, 2, 3, 20))
        return self._among((*recent, entry.create_revision, entry.mod_revision))

    def _bounds(self) -> dict[str, Any]:
        among = self._among
        if self._percent(30):
            return {"key": self._key()}
        if self._percent(55):
            return {"key": b"lock/", "range_end": among((b"lock0", b"\0"))}
        return {"key": among(_BOUNDS), "range_end": among((b"\0", *_BOUNDS))}

    def _range(self, *, may_be_past: bool) -> kv.RangeRequest:
        among = self._among
        percent = self._percent
        fields = self._bounds()
        if percent(15):
            fields = {"key": self._shared_key(), "range_end": among((b"\0", self._shared_key()))}
        fields |= {name: self._revision() for name in _FILTERS if percent(15)}
        if percent(60):
            fields |= {"sort_order": among(range(3)), "sort_target": among(range(5))}
        return kv.RangeRequest(
            **fields,
            limit=among((0, 0, 0, 1, 2, 3, -1)),
            revision=self._revision() if percent(30 if may_be_past else 1) else 0,
            serializable=percent(20),
            keys_only=percent(20),
            count_only=percent(10),
        )

    def _put(self) -> kv.PutRequest:
        percent = self._percent
        keeps_value = percent(10)
        keeps_lease = percent(10)
        return kv.PutRequest(
            key=self._key(),
            value=self._value() if percent(10 if keeps_value else 100) else b"",
            lease=self._lease() if percent(10 if keeps_lease else 35) else 0,
            prev_kv=percent(50),
            ignore_value=keeps_value,
            ignore_lease=keeps_lease,
        )

    def _delete(self) -> kv.DeleteRangeRequest:
        bounds = self._bounds() if self._percent(50) else {"key": self._key()}
        return kv.DeleteRangeRequest(**bounds, prev_kv=self._percent(50))

    def _compare(self, key: bytes) -> kv.Compare:
        among = self._among
        target = among(range(len(_OPERANDS)))
        name = _OPERANDS[target]
        operand = getattr(self._seen.entries.get(key, kv.KeyValue()), name)
        if self._percent(50):
            if name in {"value", "lease"}:
                operand = self._value() if name == "value" else self._lease()
            else:
                operand = among((operand - 1, operand + 1, operand + 1, 0, -2, _MAX_INT64))
        fields = {"target": target, "result": among(range(4))}
        compare_fields: dict[str, Any] = fields | (
            {name: operand} if operand or self._percent(50) else {}
        )
        return kv.Compare(key=key, **compare_fields)

    def _operation(self, *, is_read: bool) -> kv.RequestOp:
        if is_read or self._percent(40):
            return kv.RequestOp(request_range=self._range(may_be_past=is_read))
        if self._percent(75):
            return kv.RequestOp(request_put=self._put())
        return kv.RequestOp(request_delete_range=self._delete())

    def _txn(self) -> kv.TxnRequest:
        is_read = self._percent(20)
        success, failure = (
            [self._operation(is_read=is_read) for _ in range(self._among((0, 1, 2, 2, 3, 4)))]
            for _ in range(2)
        )
        compare = [self._compare(self._key()) for _ in range(self._among((0, 1, 1, 1, 2, 3)))]
        return kv.TxnRequest(compare=compare, success=success, failure=failure)

    def _swap(self) -> kv.TxnRequest:
        """Draw a compare-and-swap, or nearly one, because a node has a special command for it."""
        put = self._put()
        get = self._range(may_be_past=False)
        txn = kv.TxnRequest(compare=[self._compare(put.key if self._percent(80) else self._key())])
        if self._percent(60):
            txn.compare[0].result = kv.Compare.EQUAL
        if self._percent(80):
            txn.success.add(request_put=put)
        else:
            txn.success.add(request_delete_range={"key": put.key, "prev_kv": put.prev_kv})
        if self._percent(70):
            get.key, get.range_end = put.key, b""
        if self._percent(70):
            txn.failure.add(request_range=get)
        return txn

    def _at_limit(self) -> kv.TxnRequest:
        """Draw a transaction that is unsupported, malformed, or at or just beyond a limit."""
        key = self._among(_KEYS)
        extra = self._among((0, 1))
        value = b"v" * (_MAX_VALUE_BYTES + extra)
        at_limits: list[dict[str, Any]] = [
            {"compare": [{"key": key}] * (_MAX_PART_COUNT + extra)},
            {"success": [{"request_range": {"key": b"k" * (_MAX_KEY_BYTES + extra)}}]},
            {"failure": [{"request_put": {"key": key, "value": value}}]},
            {"success": [{"request_range": {"key": key, "range_end": b"\0"}}] * (4 + extra)},
        ]
        refused: list[dict[str, Any]] = [
            {"compare": [{"key": key, "range_end": b"\0"}]},
            {"compare": [{"key": key, "mod_revision": 1}]},
            {"failure": [{"request_txn": {}}]},
            {"success": [{}]},
            {"failure": [{"request_delete_range": {"range_end": b"\0"}}]},
        ]
        txn = kv.TxnRequest(**self._among(at_limits * 2 + refused))
        return txn if extra or self._fits(txn) else kv.TxnRequest(**self._among(refused))

    def _fits(self, txn: kv.TxnRequest) -> bool:
        operations = (body for op in (*txn.success, *txn.failure) for _, body in op.ListFields())
        parts: list[Message] = [*txn.compare, *operations]
        data = (v for part in parts for _, v in part.ListFields() if isinstance(v, bytes))
        size = _PART_BYTES * len(parts) + sum(json_bytes(data_of(field)) for field in data)
        return _COMMAND_BYTES + size <= self._max_bytes


def may_write(method: str, request: Any) -> bool:
    """Return whether a request needs a session to be safe to repeat."""
    if method == kv_names.TXN:
        return not all(op.HasField("request_range") for op in (*request.success, *request.failure))
    writes = kv_names.PUT, kv_names.DELETE_RANGE, kv_names.LEASE_GRANT, kv_names.LEASE_REVOKE
    return method in writes
