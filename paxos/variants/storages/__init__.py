"""Broken storages, which silently ignore damage or lose data that they reported as durable.

They modify the real storage and work on its real files. The model checker has only a model of the
disk, so each variant's ``Keeping.faults`` describes the same bug in terms of that model.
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

# Released names.
NeverSyncs = sync_lies.NeverSyncs
RetriesSync = sync_retried.RetriesSync
WritesInPlace = written_in_place.WritesInPlace
open_or_format = disk_reformatted.open_or_format
copy_promises = promises_copied.copy_promises
open_leaving_out = corrupt_skipped.open_leaving_out
open_lying = sync_lies.open_lying
open_retrying = sync_retried.open_retrying
open_in_place = written_in_place.open_in_place
LIES = sync_lies.LIES
REFORMATS = disk_reformatted.REFORMATS
COPIES = promises_copied.COPIES
LEAVES_OUT = corrupt_skipped.LEAVES_OUT
RETRIES = sync_retried.RETRIES
IN_PLACE = written_in_place.IN_PLACE
