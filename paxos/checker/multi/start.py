"""The known state at the beginning of a log that does not start with an empty cluster.

A run directory keeps this in ``start.json``. A run on kept disks has what ``kept_disks`` derived
from them. A later part of a long run has what ``handover`` took from the part before it.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, NamedTuple, Self

from paxos.checker.log import ORCHESTRATOR, Log
from paxos.checker.multi.carried import CarriedState
from paxos.checker.multi.changes import SavedChanges
from paxos.checker.multi.model import Model
from paxos.checker.parsing import checked_event
from paxos.events import Event, LogFormatError
from paxos.limits import check_json, read_bytes

START_FILE: Final = "start.json"
_LIMIT_BYTES: Final = 256 << 20

Position = tuple[int, int]
"""An incarnation and a ``seq`` in a node's log."""


class StoreComparison(NamedTuple):
    """How a node's store compared with the disks when the run began.

    ``start.json`` stores the three fields as a list, so their order and their values are fixed.

    Attributes:
        slot: the last slot that the node had applied.
        checkpoint_slot: the slot of its disk's checkpoint; 0 if none was read.
        difference: the first thing in the store that differs from the model's, or "" if nothing
            does. ``None`` if the disks do not determine the store after ``slot``.
    """

    slot: int
    checkpoint_slot: int
    difference: str | None

    @classmethod
    def of(cls, slot: int, checkpoint_slot: int | None, expected: str | None, actual: str) -> Self:
        """Compare a node's store with the expected one, which is ``None`` if it is unknown."""
        if expected is None:
            difference = None
        elif actual == expected:
            difference = ""
        else:
            named = Model.load(expected).first_difference(Model.load(actual))
            difference = named or "the revision, the lease stamp or the list of voting disks"
        return cls(slot, checkpoint_slot or 0, difference)


@dataclass(frozen=True, slots=True)
class Start:
    """The state before a log's first event.

    Attributes:
        stores: by slot, the store after that slot, in the form of a checkpoint.
        ends: each node's last position in the earlier parts; empty if there are none.
        begins: each node's first position in the run.
        events: the events of the earlier parts that the rules still need, in merged order.
        first_slot: ``events`` has all events of this slot and the later ones.
        has_past: whether the run itself began in the middle of the cluster's history.
        has_all_writes: whether ``events`` has the arrival of every write that may yet run.
        changes: the latest changes up to the first of ``stores``.
        carried: the state of the rules for leases and watches.
        chosen: by slot, the digest of the value that was chosen according to the kept disks.
        memories: by node, the comparison with the kept disks, unless an earlier part reported it.
        voters: by epoch, the voters that the earlier parts derived, if there has been a spare.
            An empty list means that the slot which named them was disputed.
        limits: the limits that the fuzzer has lowered, as in ``node_started``.
    """

    stores: Mapping[int, str] = field(default_factory=dict)
    ends: Mapping[str, Position] = field(default_factory=dict)
    begins: Mapping[str, Position] = field(default_factory=dict)
    events: Sequence[Event] = ()
    first_slot: int = 0
    has_past: bool = False
    has_all_writes: bool = True
    changes: SavedChanges = field(default_factory=SavedChanges)
    carried: CarriedState = field(default_factory=CarriedState)
    chosen: Mapping[int, str] = field(default_factory=dict)
    memories: Mapping[str, StoreComparison] = field(default_factory=dict)
    voters: Mapping[int, Sequence[str]] = field(default_factory=dict)
    limits: Mapping[str, int] = field(default_factory=dict)

    def leads_to(self, log: Log) -> bool:
        """Return whether each node's log continues exactly where the earlier parts ended."""
        return all(
            node not in self.ends
            or first == (self.ends[node][0], self.ends[node][1] + 1)
            or (first[0] > self.ends[node][0] and first[1] == 1)
            for node, first in first_positions(log).items()
        )

    def write(self, folder: Path, run: str) -> None:
        """Write the file for a run or a part. A reader never sees it half written."""
        fields = {name: getattr(self, name) for name in self.__slots__}
        text = json.dumps({"v": 1, "run": run, **fields}, ensure_ascii=False, separators=(",", ":"))
        draft = folder / f".{START_FILE}"
        draft.write_text(text + "\n", encoding="utf-8")
        draft.replace(folder / START_FILE)


def first_positions(log: Log) -> dict[str, Position]:
    """Return the position of each node's first event in a log."""
    return {
        node: (min(spans), spans[min(spans)].numbers[0])
        for node, spans in log.spans.items()
        if spans and node != ORCHESTRATOR
    }


def read_start(folder: Path, run: str) -> Start | None:
    """Read the file in a directory. Return ``None`` if there is none for this run.

    Raises:
        LogFormatError: the file is damaged.
    """
    path = folder / START_FILE
    if not path.is_file():
        return None
    try:
        text = read_bytes(path, _LIMIT_BYTES)
        check_json(text)
        data = json.loads(text)
        return _parsed(data) if data["run"] == run else None
    except (
        ValueError,
        KeyError,
        TypeError,
        AttributeError,
        OverflowError,
        RecursionError,
    ) as error:
        raise LogFormatError(
            f"{path} is damaged ({error!s:.200}): delete it to check the log without the state "
            "that it began with"
        ) from error


def _parsed(data: Any) -> Start:
    stores = {int(slot): text for slot, text in data["stores"].items()}
    for text in stores.values():
        Model.load(text)
    ends, begins = (
        {node: (int(incarnation), int(seq)) for node, (incarnation, seq) in data[name].items()}
        for name in ("ends", "begins")
    )
    events = list(map(checked_event, data["events"]))
    flags = bool(data["has_past"]), bool(data["has_all_writes"])
    # Release 0.3.0 wrote neither of these two.
    changes = SavedChanges.parsed(data.get("changes", SavedChanges()))
    carried = CarriedState.parsed(data.get("carried", ()))
    # Releases up to 0.9.0 wrote neither of these two.
    chosen = {int(slot): str(digest) for slot, digest in data.get("chosen", {}).items()}
    memories = {
        node: StoreComparison(
            int(slot), int(checkpoint), None if difference is None else str(difference)
        )
        for node, (slot, checkpoint, difference) in data.get("memories", {}).items()
    }
    first = int(data["first_slot"])
    # Releases up to 1.1.0 did not write this.
    voters = {int(epoch): list(map(str, nodes)) for epoch, nodes in data.get("voters", {}).items()}
    # Releases up to 2.0.0 did not write this.
    limits = dict(data.get("limits", {}))
    return Start(
        stores,
        ends,
        begins,
        events,
        first,
        *flags,
        changes,
        carried,
        chosen,
        memories,
        voters,
        limits,
    )
