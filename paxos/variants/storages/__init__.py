"""Broken storages, which silently ignore damage or lose data that they reported as durable.

They modify the real storage and work on its real files. The model checker has only a model of the
disk, so each variant's ``StorageOps.faults`` describes the same bug in terms of that model.

Part: the bug finders.
"""

from paxos.variants.storages import (
    corrupt_skipped,
    disk_reformatted,
    promises_copied,
    sync_lies,
    sync_retried,
    written_in_place,
)

GROUP = (
    sync_lies.VARIANT,
    disk_reformatted.VARIANT,
    promises_copied.VARIANT,
    corrupt_skipped.VARIANT,
    written_in_place.VARIANT,
    sync_retried.VARIANT,
)
