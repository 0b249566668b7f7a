"""The manifest: which lines a log must hold to be whole.

A run says so in ``run.json``, or in its lines ``run_started`` and ``log_closed``
(:mod:`paxos.checker.table`), or not at all. Each is read into one :class:`Manifest`:
the collector keeps the lines that it names, and :mod:`paxos.checker.gaps` finds
those that are not there.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from paxos.checker.order import Key, key_at
from paxos.checker.table import TOO_LARGE, Piece, Run

_FIRST_EVER: Final = Piece(1, 1, None)
_NEVER: Final = key_at(TOO_LARGE, 0)
_NOT_CLOSED: Final = (
    "the log has no log_closed event, so its end may be missing; the result holds only so far"
)


@dataclass(frozen=True, slots=True)
class Manifest:
    """Which lines are a run's. Where nothing is said: all, from the first line ever.

    Attributes:
        instances: those that are judged; ``None`` for all.
        begins: the piece with which each node's log begins.
        pieces: each node's lines by incarnation, as they were named at the end; none
            of a node that was down all the time.
        is_final: it was written beside the log when the run was over. Then no node runs
            on, and what follows in a file is a later run's.
        started, closed: the lines that say all this, if the log speaks for itself.
            Then it is as good as whoever handed it on, and the other lines must bear it out.
        flaws: why no log is whole by it, whatever lines are there.
    """

    instances: frozenset[int] | None = None
    begins: Mapping[str, Piece] = field(default_factory=dict)
    pieces: Mapping[str, tuple[Piece, ...]] = field(default_factory=dict)
    is_final: bool = False
    started: str | None = None
    closed: str | None = None
    flaws: tuple[str, ...] = ()

    @classmethod
    def of(cls, run: Run | None) -> "Manifest":
        """The manifest of a run, in whichever form it spoke."""
        if run is None:
            return _UNSAID
        begins = {node: pieces[0] for node, pieces in run.pieces.items() if pieces}
        begun, lines = cls(frozenset(run.instances.values()), begins), run.told
        if lines is None:
            return replace(begun, pieces=run.pieces, is_final=True)
        flaws = lines.complaints or (() if lines.closed else (_NOT_CLOSED,))
        return replace(
            begun, pieces=lines.pieces, started=lines.started, closed=lines.closed, flaws=flaws
        )

    @property
    def is_in_log(self) -> bool:
        """Whether the log speaks for itself."""
        return self.started is not None

    def first_lines(self) -> dict[str, Key]:
        """For the nodes that it names: what stands before this is from before the run."""
        down = {node: _NEVER for node, pieces in self.pieces.items() if not pieces}
        return down | {node: piece.begin for node, piece in self.begins.items()}

    def first_piece(self, node: str) -> Piece:
        """With which piece a node's log must begin."""
        return self.begins.get(node, _FIRST_EVER)

    def due(self, node: str, found: Collection[int]) -> dict[int, Piece]:
        """The lines that must be there, by incarnation, of a node of which some were found."""
        first = self.first_piece(node)
        # Incarnations that the runner never met are in the file only.
        pieces = {
            number: first if number == first.incarnation else Piece(number, 1, None)
            for number in sorted(found)
        }
        return pieces | {piece.incarnation: piece for piece in self.pieces.get(node, ())}

    def last_named(self, node: str, last: Piece) -> Key | None:
        """Up to where the runner saw a node, if it says so, by the last piece that is due."""
        named = self.pieces.get(node)
        if self.is_final and named and last.incarnation > named[-1].incarnation:
            # A start behind the run's end shows how the last incarnation ended.
            return key_at(named[-1].incarnation + 1, 0)
        return None if last.last is None else key_at(last.incarnation, last.last)


_UNSAID: Final = Manifest()
