"""The latest state that the surviving directories of a cluster hold together.

The directory that has applied the most slots gives the start. Each later slot gets the value with
the highest ballot among all votes, as in phase 1 ("Paxos Made Simple" §2.2). If a survivor has voted
in the ballot that chose a value, that is the chosen value. The survivors may be no majority, so a
slot without a vote may have been chosen too. The state therefore ends before the first such slot.
"""

from collections.abc import Iterable, Sequence
from contextlib import closing
from dataclasses import dataclass
from itertools import combinations
from pathlib import Path
from typing import Final, Self

from paxos.multi.arguments import MAX_SNAPSHOT_LIMIT_BYTES
from paxos.multi.copy_detection.start_file import StartFile
from paxos.multi.copy_detection.witness import Start, Witness
from paxos.multi.driver import ReplicaDriver
from paxos.multi.files import LockedFiles
from paxos.multi.machine import StateMachine
from paxos.multi.records import encode_record, origin_of, reword
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.marker import marked_values
from paxos.multi_protocol.records import ORIGINAL_DISK, Checkpoint, recover
from paxos.protocol import Ballot, Proposal
from paxos.protocols import ProtocolName
from paxos.storage import ForeignDirectory, NotFormatted, Recovered, StorageError
from paxos.storage.format import FormatRecord
from paxos.storage.recovery import located, read_disk
from paxos.storage.segment_names import segment_indexes

_LEAVE_IT_OUT: Final = (
    "Keep this directory as it is, and back up the other nodes' directories without it. If there "
    "are none, restore an earlier backup"
)


@dataclass(frozen=True, slots=True)
class Survivor:
    """The content of a stopped node's directory.

    Attributes:
        chosen: the values that it marks as chosen after its checkpoint, by slot.
        known_directories: the ID of this directory and of those that it has met, by node and disk.
    """

    folder: Path
    owner: FormatRecord
    stored: Recovered
    state: Checkpoint
    chosen: dict[int, str]
    known_directories: dict[tuple[int, str], str]

    @classmethod
    def read(cls, folder: Path) -> Self:
        """Read a directory without changing it. Raise ``StorageError``."""
        try:
            with closing(LockedFiles(folder)) as files, located(files):
                if folder.is_dir():
                    files.lock()
                    if segment_indexes(files.names()):
                        disk = read_disk(files)
                        if disk.format and disk.recovered.protocol == ProtocolName.MULTI:
                            return cls._of(folder, files, disk.format, disk.recovered)
        except StorageError as error:
            reword(error, if_damaged=_LEAVE_IT_OUT)
            raise
        raise NotFormatted(
            f"{folder} is not the directory of a Multi-Paxos node. Check the path, and that its "
            "volume is mounted. If the directory is lost, leave it out"
        )

    @classmethod
    def _of(cls, folder: Path, files: LockedFiles, owner: FormatRecord, stored: Recovered) -> Self:
        state = recover(stored.checkpoint, stored.instances, stored.chosen)
        next_start = Start(stored.incarnation + 1, "", stored.record_count)
        starts = StartFile(files, stored).read()
        witness = Witness(stored.node_id, stored.disk, stored.directory_id, next_start, starts)
        chosen = dict(marked_values(state))
        return cls(folder, owner, stored, state, chosen, witness.known_directories())

    @property
    def applied(self) -> int:
        """The last slot that the directory holds as chosen."""
        return max(self.chosen, default=self.state.slot)

    @property
    def has_data(self) -> bool:
        """Whether it holds the cluster's first state, or a later one. A new disk starts without."""
        return self.applied > 0 or self.stored.disk == ORIGINAL_DISK

    def learner(self, machine: StateMachine | None, *, trust_restore: bool) -> Learner:
        """Return a learner that has applied the slots up to :attr:`applied`."""
        stored = self.stored
        records = [encode_record(stored.record_count, self.state, self.owner, stored.incarnation)]
        return ReplicaDriver(
            self.owner,
            records,
            machine=machine,
            trust_restore=trust_restore,
            snapshot_limit_bytes=MAX_SNAPSHOT_LIMIT_BYTES,
        ).learner


def latest_state(
    survivors: Sequence[Survivor], machine: StateMachine | None, *, trust_restore: bool
) -> Learner:
    """Return a learner with the latest state of these directories. Raise ``StorageError``."""
    for first, second in combinations(survivors, 2):
        if difference := _difference(first, second):
            raise ForeignDirectory(
                f"{first.folder} and {second.folder} are not from the same cluster, because they "
                f"{difference}. Back up the directories of each cluster to a file of its own"
            )
    with_data = [survivor for survivor in survivors if survivor.has_data]
    if not with_data:
        folders = ", ".join(str(survivor.folder) for survivor in survivors)
        raise NotFormatted(
            f"there is no data in {folders}, because a new disk is empty until it has caught up. "
            "Pass the other nodes' directories too, or restore an earlier backup"
        )
    furthest = max(with_data, key=lambda survivor: survivor.applied)
    learner = furthest.learner(machine, trust_restore=trust_restore)
    votes = [dict(survivor.state.accepted) for survivor in with_data]
    overruled = set[Ballot]()
    for slot, value in furthest.chosen.items():
        overruled |= _ballots_against(value, _votes_in(slot, votes))
    while not learner.has_epoch_ended():
        proposals = [p for p in _votes_in(learner.applied + 1, votes) if p.ballot not in overruled]
        if not proposals:
            break
        value = max(proposals, key=lambda proposal: proposal.ballot).value
        learner.apply(value, ())
        overruled |= _ballots_against(value, proposals)
    return learner


def _votes_in(slot: int, votes: Iterable[dict[int, Proposal]]) -> list[Proposal]:
    return [accepted[slot] for accepted in votes if slot in accepted]


def _ballots_against(value: str, proposals: Iterable[Proposal]) -> set[Ballot]:
    """Return the ballots that proposed another value for a slot.

    Their leaders were deposed before they could commit that slot or any later one. Their later
    proposals are left out, so that these cannot overwrite a newer leader's acknowledged writes.
    """
    return {proposal.ballot for proposal in proposals if proposal.value != value}


def _difference(first: Survivor, second: Survivor) -> str:
    """Return a proof that two directories have different logs, or an empty text."""
    if first.stored.cluster != second.stored.cluster:
        return f"have the names {first.stored.cluster!r} and {second.stored.cluster!r}"
    if first.stored.identity != second.stored.identity:
        return "have different founders"
    if first.has_data and second.has_data and origin_of(first.state) != origin_of(second.state):
        return "did not start from the same backup"
    for (node, disk), directory_id in first.known_directories.items():
        if second.known_directories.get((node, disk), directory_id) != directory_id:
            return f"know different directories of n{node}, which was created twice"
    for slot, value in first.chosen.items():
        if second.chosen.get(slot, value) != value:
            return f"hold different chosen values in slot {slot}, as after a drill on a copy"
    return ""
