"""The manifest: the events that a complete log must contain.

A run describes them in ``run.json``, in its ``run_started`` and ``log_closed`` events
(:mod:`paxos.checker.run_description`), or not at all. Each form becomes a :class:`Manifest`. The
collector keeps the events that the manifest lists, and :mod:`paxos.checker.gaps` finds the
missing ones.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Final

from paxos.checker.order.keys import TOO_LARGE, Key, key_at
from paxos.checker.run_description import OpenRun, Piece, Run

_FIRST_EVER: Final = Piece(1, 1, None)
_NEVER: Final = key_at(TOO_LARGE, 0)
_NOT_ENDED: Final = "the run is still going or was aborted, so its last events may be missing"
_NOT_CLOSED: Final = (
    "the log has no log_closed event, so its end may be missing; the result holds only so far"
)


@dataclass(frozen=True, slots=True)
class Manifest:
    """The events that belong to a run. By default, all events since each node's first start.

    Attributes:
        instances: the instances to check; ``None`` for all.
        begins: the first piece (range of events in one incarnation) of each node's log.
        pieces: each node's events by incarnation, as recorded at the end of the run. Empty
            for a node that was down throughout.
        is_final: whether the manifest comes from ``run.json``, written after the run. Then
            no node is still running, and later events in a file belong to a later run.
        started, closed: the IDs of ``run_started`` and ``log_closed``, if the manifest
            comes from those two events. The two may have been edited, so they are checked
            against the other events.
        flaws: reasons why no log can be complete under this manifest.
    """

    instances: frozenset[int] | None = None
    begins: Mapping[str, Piece] = field(default_factory=dict)
    pieces: Mapping[str, tuple[Piece, ...]] = field(default_factory=dict)
    is_final: bool = False
    started: str | None = None
    closed: str | None = None
    flaws: tuple[str, ...] = ()

    @classmethod
    def of(cls, run: Run | None) -> Manifest:
        """Build the manifest from either form of run description, or from none."""
        if run is None:
            return _DEFAULT
        begins = {node: pieces[0] for node, pieces in run.pieces.items() if pieces}
        begun = cls(frozenset(run.instances.values()), begins)
        boundaries = run.boundaries
        if isinstance(run, OpenRun):
            absent = {node: pieces for node, pieces in run.pieces.items() if not pieces}
            return replace(begun, pieces=absent, flaws=(_NOT_ENDED,))
        if boundaries is None:
            return replace(begun, pieces=run.pieces, is_final=True)
        flaws = boundaries.complaints or (() if boundaries.closed else (_NOT_CLOSED,))
        return replace(
            begun,
            pieces=boundaries.pieces,
            started=boundaries.started,
            closed=boundaries.closed,
            flaws=flaws,
        )

    @property
    def is_in_log(self) -> bool:
        """Whether the manifest comes from the log's own events."""
        return self.started is not None

    @property
    def is_open(self) -> bool:
        """Whether the run has a beginning but no recorded end, so that any log may end early."""
        return bool(self.begins) and not self.is_final and self.closed is None

    def first_events(self) -> dict[str, Key]:
        """Return each listed node's first position in the run. Earlier events precede the run."""
        down = {node: _NEVER for node, pieces in self.pieces.items() if not pieces}
        return down | {node: piece.begin for node, piece in self.begins.items()}

    def first_piece(self, node: str) -> Piece:
        """Return the range of events with which a node's log must begin."""
        return self.begins.get(node, _FIRST_EVER)

    def due(self, node: str, logged: Collection[int]) -> dict[int, Piece]:
        """Return the events that each incarnation must have. ``logged`` lists those in the log."""
        first = self.first_piece(node)
        # Incarnations that the orchestrator never saw are known only from the file.
        pieces = {
            number: first if number == first.incarnation else Piece(number, 1, None)
            for number in sorted(logged)
        }
        return pieces | {piece.incarnation: piece for piece in self.pieces.get(node, ())}

    def recorded_end(self, node: str, last: Piece) -> Key | None:
        """Return the position of a node's last event that the orchestrator saw, if known.

        ``last`` is the last of the ranges that :meth:`due` returns.
        """
        recorded = self.pieces.get(node)
        if self.is_final and recorded and last.incarnation > recorded[-1].incarnation:
            # A restart after the end of the run shows how the last incarnation ended.
            return key_at(recorded[-1].incarnation + 1, 0)
        return None if last.last is None else key_at(last.incarnation, last.last)


_DEFAULT: Final = Manifest()
