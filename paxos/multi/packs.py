"""How the log holds submits: as a ``put`` whose value is their commands in Base64, with commas.

A *submit* is one command for a user's state machine. A ``put`` with several submits is a *pack*.
They share its session, validation and JSON, which cost far more than a small command itself. A pack
takes effect at most once, so each of its submits does.

``Replica`` starts each request at once, and so does not pack. A lone submit uses an ordinary
session.
"""

from binascii import a2b_base64, b2a_base64
from collections.abc import Iterable, Sequence
from itertools import islice
from typing import Final

from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.data import MAX_VALUE_BYTES

MAX_COMMAND_BYTES: Final = MAX_VALUE_BYTES * 3 // 4

# A session keeps all results of its last pack, so these two bound the size of a snapshot.
MAX_PACK_SUBMIT_COUNT: Final = 32
MAX_OPEN_PACK_COUNT: Final = 32


def encode_submit(command: bytes) -> str:
    """Return the text of a submit, or raise ``ValueError``."""
    if not isinstance(command, bytes):
        raise ValueError(  # noqa: TRY004
            f"invalid submit: the command must be bytes, not {type(command).__name__}; convert it "
            "first, as with text.encode()"
        )
    if len(command) > MAX_COMMAND_BYTES:
        raise ValueError(
            f"invalid submit: the command has {len(command):,} bytes; "
            f"the limit is {MAX_COMMAND_BYTES:,}, so split it into several commands"
        )
    return b2a_base64(command, newline=False).decode()


def fitting_count(texts: Iterable[str]) -> int:
    """Return how many of the first submits fit in one pack. The first one always fits."""
    count = 0
    size_bytes = 0
    for text in islice(texts, MAX_PACK_SUBMIT_COUNT):
        if size_bytes + len(text) > MAX_VALUE_BYTES:
            break
        count = count + 1
        size_bytes = size_bytes + len(text) + 1
    return count


def pack(texts: Sequence[str]) -> Command:
    """Return the core's command, without a session, for one or more submits."""
    return Command("", 0, "put", "machine" if len(texts) == 1 else "pack", ",".join(texts))


def unpack(command: Command) -> list[bytes]:
    """Return the machine's commands, in the order in which it must apply them."""
    return [a2b_base64(text) for text in str(command.value).split(",")]
