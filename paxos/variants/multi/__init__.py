"""Broken variants of Multi-Paxos. Each overrides one rule of :mod:`paxos.multi_protocol`.

Part: the bug finders.
"""

from typing import Final

from paxos.variants.multi import disks, locks, store, voters, voting
from paxos.variants.multi.variant import MultiVariant

VARIANTS: Final[dict[str, MultiVariant]] = {
    variant.name: variant
    for variant in (
        store.LEADER_READS_ALONE,
        store.NO_SESSIONS,
        voting.PROMISE_ONE_SLOT,
        voting.COMMIT_ANY_BALLOT,
        voting.VOTES_AFTER_COMPACTION,
        voting.APPLIED_SLOT_REUSED,
        disks.SNAPSHOT_WITHOUT_SESSIONS,
        disks.CHECKPOINT_DROPS_TAIL,
        disks.MARK_COVERS_LOST_VOTE,
        disks.NEW_DISK_VOTES,
        disks.PAST_THE_STOP,
        *locks.LOCK_VARIANTS,
        *voters.VOTER_VARIANTS,
    )
}
