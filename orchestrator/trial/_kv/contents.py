"""What the page of a failure reads from a message, whose format only the program knows.

These are guesses from common field names. They choose labels and highlights, and never a verdict.
"""

import contextlib
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, Final

_BALLOT: Final = re.compile(r"(ballot|bal|b|term|view|round|epoch|proposal|n)(_?(num\w*|no|id))?")
_SLOT: Final = re.compile(r"(slot|instance|inst|index|idx)(_?(num\w*|no|id))?")
_REFUSAL: Final = re.compile(r"nack|nak|reject|refus|den[yi]|preempt|error", re.IGNORECASE)
_ROUTING: Final = frozenset({"type", "msg_id", "in_reply_to"})
_WRITE_WORDS: Final = frozenset({"key", "k", "write", "put", "cas"})
_BRACKET: Final = re.compile(r"[\[{]")
_DEPTH_LIMIT_COUNT: Final = 12
_FIELD_LIMIT_COUNT: Final = 8


@dataclass(frozen=True, slots=True)
class Content:
    """The parts of a message that the diagram uses.

    Attributes:
        kind: its ``type``.
        fields: its first fields, as short text.
        ballot: the name and the value of its ballot or term. The values can be compared.
        slot: its slot, as in ``slot=7``.
        values: those of the wanted values that it carries together with the key.
        state: the fields in which a repeat does not differ: ballots and booleans.
    """

    kind: str
    fields: str
    ballot: tuple[str, list[Any]] | None = field(compare=False)
    slot: str
    values: frozenset[str]
    state: tuple[str, ...]

    @property
    def is_refusal(self) -> bool:
        """Whether its type is that of a Nack."""
        return bool(_REFUSAL.search(self.kind))


def read(line: bytes, key: str, values: frozenset[str]) -> Content:
    """Read a message, and look in it for writes of these values to this key."""
    body: dict[str, Any] = {}
    with contextlib.suppress(ValueError, RecursionError):
        body = _unwrapped(json.loads(line)["body"], 0)
    carried = frozenset(value for one in _containers(body) for value in _written(one, key) & values)
    # An envelope such as {"type": "paxos", "data": ...} says nothing, so use the message in it.
    # A client's request or a ballot may have a type too, but is no such message.
    if len(rest := [body[name] for name in body if name not in _ROUTING]) == 1:
        typed = (one for one in _containers(rest[0]) if isinstance(one, dict) and "type" in one)
        if (inner := next(typed, None)) and "key" not in inner and "round" not in inner:
            body = inner
    fields = {name: value for name, value in body.items() if name not in _ROUTING}
    ballots = [name for name in fields if _BALLOT.fullmatch(name.lower())]
    fields |= {name: _ordered(fields[name]) for name in ballots if isinstance(fields[name], dict)}
    slots = [name for name in fields if _SLOT.fullmatch(name.lower())]
    flags = [name for name in fields if isinstance(fields[name], bool)]
    ordered = [*ballots, *slots, *sorted(fields, key=lambda name: len(_text(fields[name])) > 16)]
    shown = {
        name: f"{cut(name, 20)}={cut(_text(fields[name]), 90)}"
        for name in list(dict.fromkeys(ordered))[:_FIELD_LIMIT_COUNT]
    }
    return Content(
        cut(_text(body.get("type", "(no type)")), 24),
        " ".join(shown.values()),
        (ballots[0], _ordered(fields[ballots[0]])) if ballots else None,
        shown.get(slots[0], "") if slots else "",
        carried,
        tuple(shown.get(name, "") for name in (*ballots, *flags)),
    )


def cut(text: str, limit_count: int) -> str:
    """Shorten a text to a number of characters, and mark the cut."""
    return text if len(text) <= limit_count else text[: limit_count - 1] + "…"


def _unwrapped(item: Any, depth: int) -> Any:
    """Decode the JSON inside strings, and drop what is nested too deeply."""
    if depth > _DEPTH_LIMIT_COUNT:
        return "…"
    if isinstance(item, str) and (bracket := _BRACKET.search(item, 0, 16)):
        with contextlib.suppress(ValueError, RecursionError):
            item = json.loads(item[bracket.start() :])
    if isinstance(item, dict):
        return {name: _unwrapped(value, depth + 1) for name, value in item.items()}
    return [_unwrapped(one, depth + 1) for one in item] if isinstance(item, list) else item


def _containers(item: Any) -> Iterator[Any]:
    if isinstance(item, dict | list):
        yield item
        for one in item.values() if isinstance(item, dict) else item:
            yield from _containers(one)


def _written(item: Any, key: str) -> set[str]:
    """Return what may be a value of the key, if an object or a list looks like a write to it."""
    if isinstance(item, dict):
        if key in item:
            return {_text(item[key])}
        is_write = any(str(item.get(name)) == key for name in ("key", "k"))
        return {_text(item[x]) for x in ("value", "to", "val", "v") if is_write and x in item}
    words = {str(one) for one in item if isinstance(one, int | str)}
    return words if key in words and words & _WRITE_WORDS else set()


def _ordered(ballot: Any) -> list[Any]:
    """Return the parts of a ballot, with its round first."""
    if isinstance(ballot, dict):
        names = sorted(ballot, key=lambda name: not _BALLOT.fullmatch(name.lower()))
        return [ballot[name] for name in names if name != "type"]
    if isinstance(ballot, str):
        return [int(number) for number in re.findall(r"[0-9]{1,18}", ballot[:40])]
    return ballot if isinstance(ballot, list) else [ballot]


def _text(item: Any) -> str:
    """Return a value without quotation marks, which would take much of a label."""
    if isinstance(item, dict):
        return "{" + " ".join(f"{x}:{_text(item[x])}".removeprefix("type:") for x in item) + "}"
    if isinstance(item, list):
        return "[" + ",".join(map(_text, item)) + "]"
    return item if isinstance(item, str) else json.dumps(item)
