"""Conversion of client requests to the core's commands, and of its results to replies."""

from dataclasses import dataclass, replace
from typing import Final, Literal

from paxos.multi_protocol.commands import Command, Result, Status, validate
from paxos.multi_protocol.data import MAX_VALUE_BYTES, InvalidCommand, validate_text

TIMEOUT_MS: Final = 5_000

_MAY_TAKE_EFFECT: Final = "may still take effect"
TIMED_OUT: Final = (
    f"the request timed out, and {_MAY_TAKE_EFFECT}. It needs a majority of the voters, and a "
    "longer timeout_ms if they are slow"
)


@dataclass(frozen=True, slots=True)
class Reply:
    """The outcome of a request.

    Attributes:
        request: the number that the request's method, such as ``put``, returned.
        status: ``mismatch`` (the comparison of a ``cas`` was false) and ``failed`` mean that the
            request changes no key. With ``unknown``, it may have taken effect, or may do so later.
        value: the value that a ``get`` read; ``None`` for a missing key and for other requests.
        found: for ``ok`` and ``mismatch``, whether the key existed before the request.
        reason: for ``failed`` and ``unknown``, an explanation. Its wording may change.
        result: for a ``submit`` that is ``ok``, what the machine's ``apply`` returned.
    """

    request: int
    status: Literal["ok", "mismatch", "failed", "unknown"]
    value: str | None = None
    found: bool = False
    reason: str = ""
    result: bytes | None = None


def as_failed(probe_reply: Reply) -> Reply:
    """Return the reply to a call that has only sent a probe, which changes nothing even if chosen."""
    reason = probe_reply.reason.replace(_MAY_TAKE_EFFECT, "has no effect")
    return replace(probe_reply, status="failed", reason=reason)


def command_of(op: str, key: str, value: str | None = None, expected: str | None = None) -> Command:
    """Return a valid command without a session, or raise ``ValueError``."""
    command = Command("", 0, op, key, value)
    if op == "cas" and expected is None:
        command = command._replace(compare="version", expected=0)
    elif op == "cas":
        command = command._replace(compare="value", expected=expected)
    try:
        if op in {"put", "cas"}:
            # The core would take a `cas` without a value for a deletion.
            validate_text("value", value, MAX_VALUE_BYTES)
        validate(command._replace(session="none"))
    except InvalidCommand as error:
        raise ValueError(f"invalid {op}: {error}") from None
    return command


def reply_to(request: int, command: Command, result: Result) -> Reply:
    """Convert the result of a command."""
    match result.status:
        case Status.OK:
            value = result.entry.value if command.op == "get" and result.entry else None
            if isinstance(value, bytes):
                reason = "the key's value is not text: replace it with put, or delete the key"
                return Reply(request, "failed", reason=reason)
            return Reply(request, "ok", value, result.found)
        case Status.MISMATCH:
            return Reply(request, "mismatch", found=result.found)
        case _:
            return refusal(request, result)


def refusal(request: int, result: Result) -> Reply:
    """Convert the result of a command that the store has not run."""
    match result.status:
        case Status.STORE_FULL:
            reason = "the store is full: delete keys or shorten values, and try again"
            return Reply(request, "failed", reason=reason)
        case Status.SUPERSEDED:
            reason = (
                "the write may have taken effect, but its result is gone, because this node's disk "
                "has lost its vote or a copy of it has run. Read the state at another node"
            )
            return Reply(request, "unknown", reason=reason)
        case _:
            return Reply(request, "unknown", reason=f"the store replied {result.status}")
