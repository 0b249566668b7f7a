"""The names of Multi-Paxos slots in displayed text. ``web/log/slots.js`` gives the same names."""

import re
from typing import Final

from paxos.events.multi.epochs import EPOCH_SLOT_COUNT

_NAME: Final = re.compile(r"(?:e([0-9]{1,9}):|([0-9]{1,9})\.)([0-9]{1,9})|([0-9]{1,18})")
_IN_TEXT: Final = re.compile(r"\b(slot|is at) ([0-9]{10,15})\b")


def slot_name(slot: int) -> str:
    """Return a slot's number, or after epoch 0 its epoch and number, such as ``e2:17``.

    The fuzzer's short epochs have short numbers, so their slots need no other name.
    """
    epoch, number = divmod(slot, EPOCH_SLOT_COUNT)
    return f"e{epoch}:{number}" if epoch > 0 else str(slot)


def parse_slot(name: str) -> int | None:
    """Parse ``e2:17``, the full number ``2000000017`` or ``2.17``, as version 0.3 wrote it."""
    match = _NAME.fullmatch(name.strip())
    if match is None:
        return None
    if match[4]:
        return int(match[4])
    return int(match[1] or match[2]) * EPOCH_SLOT_COUNT + int(match[3])


def with_slot_names(text: str) -> str:
    """Replace the full slot numbers in a logged text, whose wording is frozen, by their names."""
    return _IN_TEXT.sub(lambda match: f"{match[1]} {slot_name(int(match[2]))}", text)
