"""A directory's record of its own starts, and of those of its peers. It does no I/O.

Each start stores a random token with the number of its first record. A running node sends its
*position* with its messages: that token, and the number of its last durable record. So a peer is a
*witness* that a certain start of a certain directory wrote a certain record. A directory whose own
list of starts says otherwise is an older copy, or another copy of it has run. It may lack votes.
A *memory* is the last position that a node has heard from one disk of a peer.

A correct node is never refused, because of these rules:

1. A position names only a durable record, so no crash can take that record away.
2. Whatever is unknown contradicts nothing, so any start or memory may be missing from the file.
3. A peer remembers only positions. A copy that is stopped before it sends one leaves no trace that
   could be held against the real directory.
4. Clocks, paths and addresses play no part in a lasting refusal.
"""

from collections.abc import Iterable, Mapping
from typing import Any, Final, NamedTuple

from paxos.multi.copy_detection.checksummed import decode_line, encode_line
from paxos.storage import StorageError

POSITION_PREFIX: Final = b"#"
"""The start of a position. A protocol message starts with a hexadecimal digit."""
RECOVERY_GUIDE: Final = "docs/how-to/operate-a-service.md#recover-after-a-copy-has-run"

_FILE_VERSION: Final = 1
_KEPT_START_COUNT: Final = 100
_MAX_START_COUNT: Final = 200
_MAX_DISK_COUNT: Final = 10
_REJOIN: Final = "move this one aside, and start the node once on an empty one with rejoin=True"


class Start(NamedTuple):
    """One start of a directory. ``incarnation`` counts its starts."""

    incarnation: int
    token: str
    first_record: int


class Memory(NamedTuple):
    """The last position that was heard from one disk of a peer."""

    directory_id: str
    incarnation: int
    token: str
    record: int


class Witness:
    """One running node's starts and memories.

    Args:
        disk: the name under which this directory votes. A founder that is created again has the
            same name, but another ``directory_id``.
        stored: the last :meth:`content` in this directory, or no bytes.

    Attributes:
        has_lost_memories: whether ``stored`` was damaged, or belongs to other records.
    """

    def __init__(
        self, node: int, disk: str, directory_id: str, start: Start, stored: bytes
    ) -> None:
        self._node = node
        self._disk = disk
        self._directory_id = directory_id
        words = map(str, (node, disk, directory_id, *start))
        self._position = POSITION_PREFIX + " ".join(words).encode()
        self._starts: list[Start] = []
        # For each peer, the memory of each of its disks.
        self._memories: dict[int, dict[str, Memory]] = {}
        try:
            self._load(stored, start)
            self.has_lost_memories = False
        except ValueError, LookupError, TypeError, AttributeError:
            self.has_lost_memories = bool(stored)
        # A full list keeps its oldest starts, or a loop of restarts would erase the evidence.
        self._starts[_MAX_START_COUNT - 1 :] = [start]

    def content(self) -> bytes:
        """Return what to store. This start must be stored before the node meets a peer."""
        fields = self.own_fields() | {"version": _FILE_VERSION, "memories": self._memories}
        return encode_line(fields)

    def own_fields(self) -> dict[str, Any]:
        """Return this directory's names and starts, as the file and each introduction have them."""
        return {"disk": self._disk, "directory_id": self._directory_id, "starts": self._starts}

    def known_directories(self) -> dict[tuple[int, str], str]:
        """Return the ID of this directory and of each remembered one, by node and disk."""
        remembered = {
            (peer, disk): memory.directory_id
            for peer, memories in self._memories.items()
            for disk, memory in memories.items()
        }
        return remembered | {(self._node, self._disk): self._directory_id}

    def introduction(self, peer: int) -> dict[str, Any]:
        """Return what a peer needs for :meth:`why_refuse`."""
        return self.own_fields() | {"memories": self._memories.get(peer, {})}

    def why_refuse(
        self, peer: int, introduction: Mapping[str, Any], *, has_voted: bool, durable_record: int
    ) -> str:
        """Return why this node must not talk to a peer, or an empty text if it may.

        Raises:
            StorageError: the peer has shown that this node must stop.
        """
        try:
            starts = _starts_in(introduction)
            directory_id = introduction["directory_id"]
            memory_of_peer = self._memories.get(peer, {}).get(introduction["disk"])
            memory_of_this_node = _memories_in(introduction["memories"]).get(self._disk)
        except ValueError, LookupError, TypeError, AttributeError:
            return f"the starts of n{peer} are malformed: run one release on all nodes"
        # This comes first, because a peer that is wrong itself must not stop this node.
        if memory_of_peer and memory_of_peer.directory_id != directory_id:
            return (
                f"n{peer} runs on another directory than n{self._node} remembers. If it belongs to "
                "another cluster of the same name, switch it off. If it was created again, start it "
                "on its earlier directory, or if that is lost, once on an empty one with rejoin=True"
            )
        if memory_of_peer and _contradicts(starts, memory_of_peer):
            return (
                f"n{peer} lacks records that n{self._node} remembers. Either it runs on a copy of "
                f"its directory, or n{self._node} has talked to such a copy, as in a drill. Keep "
                f"all directories, and follow {RECOVERY_GUIDE}"
            )
        if memory_of_this_node is None:
            return ""
        if memory_of_this_node.directory_id != self._directory_id:
            return self._why_refuse_other_directory(peer, has_voted=has_voted)
        # A snapshot of a VM can take a running node back without a new start.
        has_gone_back = (
            memory_of_this_node.token == self._starts[-1].token
            and memory_of_this_node.record > durable_record
        )
        if has_gone_back or _contradicts(self._starts, memory_of_this_node):
            raise StorageError(
                f"n{peer} remembers records of n{self._node} that this directory lacks. Either this "
                f"directory is a copy, or n{peer} has talked to a copy of it, as in a drill or after "
                "a second start. Any directory may hold writes that the others lack, so keep them "
                "all. Before you start any node again, even with rejoin=True, follow "
                f"{RECOVERY_GUIDE}"
            )
        return ""

    def position(self, record: int) -> bytes:
        """Return the position to send, given the number of the last durable record."""
        return b"%b %d" % (self._position, record)

    def on_position(self, position: bytes) -> bool:
        """Remember an accepted peer's position, and return whether it is the first of that start.

        Raises:
            ValueError: it is malformed.
            ConnectionError: another copy has sent a position since this one was checked.
        """
        peer, disk, directory_id, incarnation, token, first, record = (
            position[1:].decode().split(" ")
        )
        new = Memory(directory_id, int(incarnation), token, int(record))
        memories = self._memories.setdefault(int(peer), {})
        old = memories.get(disk)
        if old and old.token == token:
            memories[disk] = max(old, new)
            return False
        start = Start(new.incarnation, token, int(first))
        if old and (old.directory_id != directory_id or _contradicts([start], old)):
            raise ConnectionError(f"n{peer} must introduce itself again")
        memories[disk] = new
        if len(memories) > _MAX_DISK_COUNT:
            del memories[next(iter(memories))]
        return True

    def on_met_all_members(self) -> None:
        """Shorten the list of starts, which no member has contradicted."""
        del self._starts[:-_KEPT_START_COUNT]

    def _why_refuse_other_directory(self, peer: int, *, has_voted: bool) -> str:
        if has_voted:
            # A node that is left from an earlier cluster must not stop a working one.
            return (
                f"n{peer} remembers another directory of n{self._node}. If n{peer} is left from an "
                f"earlier cluster of the same name, switch it off. If n{self._node} was created "
                f"again, it has voted in a second cluster: follow {RECOVERY_GUIDE}"
            )
        raise StorageError(
            f"n{peer} remembers another directory of n{self._node}, so this one was created by "
            f"mistake, or n{peer} is left from an earlier cluster of the same name. If that "
            f"directory exists, start the node on it. If it is lost, {_REJOIN}. For a new "
            "cluster, create all nodes on empty directories, with a fresh name"
        )

    def _load(self, stored: bytes, start: Start) -> None:
        fields = decode_line(stored)
        identity = fields["version"], fields["disk"], fields["directory_id"]
        if identity != (_FILE_VERSION, self._disk, self._directory_id):
            raise ValueError("it is another directory's")
        starts = _starts_in(fields)
        self._memories = {
            int(peer): _memories_in(rows) for peer, rows in fields["memories"].items()
        }
        # If only the records were put back, the later starts are no longer this directory's.
        self._starts = [old for old in starts if old.incarnation < start.incarnation]


def why_refuse_second_start(
    peer: int, introduction: Mapping[str, Any], connected: Iterable[Mapping[str, Any]]
) -> str:
    """Return a reason to refuse a peer while another start of its disk is connected.

    Args:
        connected: the peer's introductions on the connections that are still alive.
    """
    if any(
        other["disk"] == introduction["disk"] and other["starts"][-1] != introduction["starts"][-1]
        for other in connected
    ):
        return (
            f"another start of n{peer} is still connected. After a crash, that ends within seconds. "
            f"Otherwise n{peer} runs twice, as in a drill on a copy of its directory: stop the copy"
        )
    return ""


def last_start_in(fields: Mapping[str, Any]) -> Memory:
    """Return the first position of the present start in a valid introduction."""
    return Memory(fields["directory_id"], *_starts_in(fields)[-1])


def rules_out(fields: Mapping[str, Any], memory: Memory) -> bool:
    """Return whether the starts in a valid introduction show that it never had this position."""
    return _contradicts(_starts_in(fields), memory)


def _contradicts(starts: list[Start], memory: Memory) -> bool:
    """Return whether a directory with these starts cannot have the remembered record."""
    return starts[-1].incarnation < memory.incarnation or any(
        (start.incarnation == memory.incarnation and start.token != memory.token)
        or (start.incarnation > memory.incarnation and start.first_record <= memory.record)
        for start in starts
    )


def _starts_in(fields: Mapping[str, Any]) -> list[Start]:
    if not fields["starts"]:
        raise ValueError("there is no start")
    return [_checked(Start, row) for row in fields["starts"]]


def _memories_in(rows: Mapping[str, Any]) -> dict[str, Memory]:
    return {disk: _checked(Memory, row) for disk, row in rows.items()}


def _checked[Row: (Start, Memory)](kind: type[Row], row: list[Any]) -> Row:
    if list(map(type, row)) != list(kind.__annotations__.values()):
        raise TypeError(f"{row!r:.40} is no {kind.__name__}")
    return kind(*row)
