"""Short names for commands, batches, results and ranges of slots."""

import re
from collections.abc import Sequence
from typing import Final

from paxos._multi.records import ORIGINAL_DISK
from paxos.events import Line
from paxos.events._multi.slots import slot_name
from paxos.events.narration import show

_BARE: Final = re.compile(r"[A-Za-z0-9_./-]+")
_MAX_CHARS: Final = 20
_DISK_CHARS: Final = 4
_REFUSALS: Final = {
    "store_full": "refused, the store is full",
    "too_many_sessions": "refused, the store has no room for another session",
    "superseded": "outcome unknown, its session has sent a later write",
}


def word(text: object) -> str:
    """Return a key or a value: bare if it is one short word, or else quoted and shortened."""
    if isinstance(text, dict):
        return f"<{text['bytes']:,} bytes>"
    text = str(text)
    if len(text) > _MAX_CHARS:
        return show("value", text[:_MAX_CHARS]) + "..."
    return text if _BARE.fullmatch(text) else show("value", text)


def counted(count: int, noun: str) -> str:
    """Return a number with its noun, such as ``2 slots``."""
    return f"{count:,} {noun}{'s' * (count != 1)}"


def slot_range(first: int, last: int) -> str:
    """Return ``slot 3`` or ``slots 3 to 5``."""
    if first == last:
        return f"slot {slot_name(first)}"
    return f"slots {slot_name(first)} to {slot_name(last)}"


def disk_name(disk: str) -> str:
    """Return ``the original disk``, or a replacement with the start of its random name."""
    return "the original disk" if disk == ORIGINAL_DISK else f"disk {word(disk[:_DISK_CHARS])}"


def command_label(command: Line) -> str:
    """Return a command as a client would write it, such as ``put fruit=apple``."""
    if command["op"] == "admit":
        return f"admit {word(command['key'])} on {disk_name(command['value'])}"
    label = f"{word(command['op'])} {_operands(command)}"
    if "value" not in command and command["op"] == "cas":
        label += " (delete)"
    if "compare" not in command:
        return label
    compare, expected = command["compare"], command.get("expected")
    if compare == "value":
        return f"{label} if {word(expected)}"
    return f"{label} if {'missing' if expected == 0 else f'{word(compare)} is {word(expected)}'}"


def _operands(command: Line) -> str:
    return word(command["key"]) + (f"={word(command['value'])}" if "value" in command else "")


def batch_label(commands: Sequence[Line]) -> str:
    """Return a batch's first command and the number of others, such as ``fruit=apple +3``."""
    if not commands:
        return "no-op"
    # An admit ends the epoch, so it matters more than the other commands of its batch.
    shown = next((one for one in commands if one["op"] == "admit"), commands[0])
    first = {name: field for name, field in shown.items() if name != "compare"}
    label = _operands(first) if first["op"] == "put" else command_label(first)
    return label if len(commands) == 1 else f"{label} +{len(commands) - 1}"


def result_label(command: Line, result: Line) -> str:
    """Return a command with the result that a node replied, from ``commands_answered``."""
    op, status = command["op"], result["status"]
    held = word(result["entry"]["value"]) if "entry" in result else None
    if status in _REFUSALS:
        text = _REFUSALS[status]
    elif op == "admit":
        text = "ok" if status == "ok" else "refused, its epoch is over"
    elif status == "mismatch":
        text = "not swapped" + (f", the value is {held}" if held else "")
        text += "" if result["found"] else ", no such key"
    elif op == "range":
        text = counted(result.get("key_count", 0), "key")
    elif op in {"get", "delete"} and not result["found"]:
        text = "no such key"
    else:
        text = str(held) if op == "get" else f"ok, revision {result['revision']}"
    return f"{command_label(command)}: {text}"
