"""Which records of a Multi-Paxos disk need format version 4.

Release 0.3.0 has no transactions, leases or binary data. It would start from a disk that holds them
and then fail to apply a slot, or silently drop a part of the store. So a vote or a checkpoint with
such content is written in a form that 0.3.0 refuses. The sign is a part of the record itself, so
no crash can keep the content and lose the sign.

A store can be megabytes long, so it is searched, not parsed. Keys and values cannot imitate the
patterns: JSON escapes the quotes in a string, and a key is always followed by ``{"value":``.
"""

import re
from dataclasses import dataclass
from typing import Final

from paxos._multi.records import Checkpoint
from paxos.protocol import AcceptorRecord, Record

_NEW_COMMAND: Final = ',"key":""'
"""Exactly the commands that 0.3.0 lacks have no key."""
_NEW_FIELDS: Final = tuple(
    map(
        re.compile,
        (
            r',"binary":\[',
            r'"value":\{"base64":',
            # The first grant sets the stamp, and every other field about leases needs a grant.
            r',"stamp":[0-9]',
            r',"deleted_count":[0-9]',
            r',"status":"(?:no_lease|too_many_leases)"',
        ),
    )
)


@dataclass(frozen=True, slots=True)
class AcceptorRecordV4(AcceptorRecord):
    """An acceptor record that is written with a kind which 0.3.0 does not know."""


def versioned(record: Record) -> Record:
    """Return a record of a Multi-Paxos disk in the oldest version that can hold it."""
    if (
        isinstance(record, AcceptorRecord)
        and record.accepted is not None
        and _NEW_COMMAND in record.accepted.value
    ):
        return AcceptorRecordV4(record.instance, record.promised, record.accepted)
    return record


def needs_version_4(checkpoint: Checkpoint) -> bool:
    """Return whether a checkpoint's store or votes hold anything that 0.3.0 lacks."""
    return any(_NEW_COMMAND in proposal.value for _, proposal in checkpoint.accepted) or any(
        pattern.search(checkpoint.store) for pattern in _NEW_FIELDS
    )
