"""The refusals that have stopped a node, which outlive its restart. This module does no I/O.

A node stops if a peer remembers records that its directory lacks. Without a stored *refusal*, its
next start would vote whenever that peer is down.

A refusal names one start of each of the two directories. It ends only if one of them turns out to
have another history, so that the refusal was about a different copy:

1. This directory never made the refused start. The operator has put other records in its place.
2. The peer accepts this directory, and never made the refusing start. So a copy of the peer had
   refused it, as after a drill.

A peer that has only forgotten, in a crash or with its disk, ends no refusal. The records are still
missing then, and only the operator can decide to go on without them, by deleting the file.
"""

from collections.abc import Mapping
from typing import Any, Final, NamedTuple, Self

from paxos.multi.copy_detection.checksummed import decode_line, encode_line
from paxos.multi.copy_detection.witness import RECOVERY_GUIDE, Memory, last_start_in, rules_out

_FILE_VERSION: Final = 1


class Refusal(NamedTuple):
    """The two starts that met when a peer stopped this node, and the error's text."""

    own_start: Memory
    peer_disk: str
    peer_start: Memory
    reason: str

    @classmethod
    def from_json(cls, row: Any) -> Self:
        """Parse a stored refusal, or raise ``ValueError`` or ``TypeError``."""
        own_start, peer_disk, peer_start, reason = row
        return cls(Memory(*own_start), peer_disk, Memory(*peer_start), reason)


class Refusals:
    """The refusals of one directory that have not ended. It must not vote while there is any.

    Args:
        own_fields: this directory's :meth:`Witness.own_fields`.
        stored: the last :meth:`content` in this directory.
    """

    def __init__(self, own_fields: Mapping[str, Any], stored: bytes | None) -> None:
        self._own_start = last_start_in(own_fields)
        self._by_peer: dict[int, Refusal] = {}
        self._unreadable_content: bytes | None = None
        try:
            self._by_peer = {
                peer: refusal
                for peer, refusal in _decode(stored).items()
                if refusal.own_start.directory_id == own_fields["directory_id"]
                and not rules_out(own_fields, refusal.own_start)
            }
        except ValueError, LookupError, TypeError, AttributeError:
            self._unreadable_content = stored

    def __bool__(self) -> bool:
        return bool(self._by_peer) or self._unreadable_content is not None

    def add(self, peer: int, introduction: Mapping[str, Any], reason: str) -> None:
        """Note that a peer with this introduction has stopped this node."""
        peer_start = last_start_in(introduction)
        self._by_peer[peer] = Refusal(self._own_start, introduction["disk"], peer_start, reason)

    def on_accepted_by(self, peer: int, introduction: Mapping[str, Any]) -> bool:
        """Note that a peer has nothing against this directory. Return whether a refusal ends."""
        refusal = self._by_peer.get(peer)
        if refusal is None:
            return False
        directory = introduction["disk"], introduction["directory_id"]
        is_same_directory = directory == (refusal.peer_disk, refusal.peer_start.directory_id)
        if not (is_same_directory and rules_out(introduction, refusal.peer_start)):
            return False
        del self._by_peer[peer]
        return True

    def content(self) -> bytes | None:
        """Return what to store, or ``None`` if there must be no file."""
        if self._unreadable_content is not None:
            return self._unreadable_content  # It may name a peer that this start has not met.
        if not self._by_peer:
            return None
        return encode_line({"version": _FILE_VERSION, "refusals": self._by_peer})

    def why_no_vote(self) -> str:
        """Return the error for a start that has found refusals of earlier starts."""
        if not self._by_peer:
            return (
                "a peer has refused this directory at an earlier start. The file `refusals`, which "
                "says why, is damaged or from a later release. The directory may lack votes, so "
                f"keep all directories, and follow {RECOVERY_GUIDE}"
            )
        peer, refusal = min(self._by_peer.items())
        return f"the file `refusals` says why n{peer} stopped an earlier start: {refusal.reason}"


def _decode(stored: bytes | None) -> dict[int, Refusal]:
    if stored is None:
        return {}
    fields = decode_line(stored)
    if fields["version"] != _FILE_VERSION:
        raise ValueError("it has another version")
    return {int(peer): Refusal.from_json(row) for peer, row in fields["refusals"].items()}
