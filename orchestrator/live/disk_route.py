"""The handler of ``live/disk``, which lists the records on a live node's real disk."""

import threading
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Final

from orchestrator.admin.clients.replies import DiskReply
from orchestrator.live.refusal import Refusal, sentence
from orchestrator.utils.errors import LabError

if TYPE_CHECKING:
    from orchestrator.admin.records.disks import Disks

_RECORDS_PER_PAGE: Final = 50
_RAW_BYTES: Final = 2000
_LOCK_TIMEOUT_S: Final = 10
# A read holds whole disks in memory, so only one runs at a time.
_READ_LOCK: Final = threading.Lock()


def read_live_disk(disks: Disks, data: Mapping[str, Any]) -> DiskReply:
    """Return one page of records. Page 0 has the newest.

    Raises:
        Refusal: the request is invalid, or the disk cannot be read.
    """
    # The daemon starts faster without the storage and gRPC modules.
    from orchestrator.admin.records.listing import list_records  # noqa: PLC0415

    node = data.get("node")
    page = data.get("page", 0)
    if not isinstance(node, str) or node not in disks.members:
        raise Refusal(400, f"`node` must be one of {', '.join(disks.members)}.")
    if type(page) is not int or page < 0:
        raise Refusal(400, "`page` must be a whole number, 0 or more.")
    if not _READ_LOCK.acquire(timeout=_LOCK_TIMEOUT_S):
        raise Refusal(429, "Another disk is still being read: try again.")
    try:
        disk = list_records(
            disks, node, _RECORDS_PER_PAGE, skip=page * _RECORDS_PER_PAGE, raw_bytes=_RAW_BYTES
        )
    except LabError as error:
        raise Refusal(503, sentence(f"Cannot read the disk: {error}")) from error
    finally:
        _READ_LOCK.release()
    return {"sentence": f"Read from the {disk['place']}.", "disk": disk}
