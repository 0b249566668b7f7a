"""Plain descriptions of a disk's records, and of the state that a restart would restore."""

from typing import Final

from node.state.multi.disk_swap import with_replace_advice
from orchestrator.admin.multi.state_report import batch_summary
from paxos.events.multi.slots import slot_name
from paxos.multi_protocol.marker import marked_values
from paxos.multi_protocol.records import Checkpoint, MarkedRecord, recover
from paxos.protocol import AcceptorRecord, Ballot, Proposal, RoundRecord, Stored, node_name
from paxos.protocols import ProtocolName
from paxos.storage.errors import StorageError, advised
from paxos.storage.format import FormatRecord
from paxos.storage.records import Entry, IncarnationRecord, SealedRecord
from paxos.storage.recovery import Recovered

_VALUE_WIDTH: Final = 24
_RESTORED_COUNT: Final = 3


def count(number: int, noun: str) -> str:
    """Return a number with its noun, such as "2 records"."""
    return f"{number:,} {noun}{'' if number == 1 else 's'}"


def entry(record: Entry, protocol: ProtocolName) -> str:
    """Describe a record in one line."""
    match record:
        case FormatRecord():
            kind = "" if record.votes else ", as a replacement disk"
            return f"formatted for {node_name(record.node_id)} of {record.cluster!r}{kind}"
        case IncarnationRecord():
            return f"started (incarnation {record.incarnation})"
        case SealedRecord():
            return f"continues in {record.next!r}"
        case RoundRecord():
            text = f"reserved round {record.round} for its own ballot"
        case AcceptorRecord(accepted=Proposal() as accepted):
            value = (batch_summary if protocol == ProtocolName.MULTI else _quoted)(accepted.value)
            text = f"accepted {accepted.ballot} {value}"
            if accepted.ballot != record.promised:
                text = f"promised {record.promised}; last {text}"
            if protocol == ProtocolName.MULTI:
                return f"slot {slot_name(record.instance)}: {text}{_mark(record)}"
        case AcceptorRecord():
            text = f"{_promise(record.promised)}{_mark(record)}"
        case _:
            text = f"learned {_quoted(record.value)}, chosen at {record.ballot}"
    return (
        f"all slots: {text}"
        if protocol == ProtocolName.MULTI
        else f"instance {record.instance}: {text}"
    )


def _mark(record: AcceptorRecord) -> str:
    if not isinstance(record, MarkedRecord):
        return ""
    learned = "".join(
        f"; learned {batch_summary(value)} in slot {slot_name(slot)}"
        for slot, value in record.chosen.learned
    )
    return f"{learned}; chosen up to slot {slot_name(record.chosen.slot)}"


def replica(state: Checkpoint) -> str:
    """Summarise the state of a Multi-Paxos node."""
    store = f"the store after slot {slot_name(state.slot)}" if state.slot else "an empty store"
    return f"{store}, {_promise(state.promised)}, {count(len(state.accepted), 'accepted slot')}"


def restored(recovered: Recovered) -> list[str]:
    """Describe what a restart would restore: a heading, and then its items."""
    if recovered.protocol == ProtocolName.MULTI:
        state = recover(recovered.checkpoint, recovered.instances, recovered.chosen)
        items = [replica(state)]
        if marked := dict(marked_values(state)):
            items.append(f"the chosen values up to slot {slot_name(max(marked))}")
        items.append("(the node applies later slots to the store as it learns them again)")
    else:
        latest = list(recovered.instances.items())[-_RESTORED_COUNT:]
        items = [f"instance {number}: {_instance(stored)}" for number, stored in latest]
        if earlier_count := len(recovered.instances) - len(latest):
            items.insert(0, count(earlier_count, "earlier instance"))
        if not recovered.votes:
            items.append("a non-voting node, because this disk replaces a lost one")
    discard = "discard the torn write and " if recovered.torn else ""
    return [f"A restart would {discard}restore:", *(items or ["no promise and no value"])]


def refused(node: str, error: StorageError, protocol: ProtocolName) -> list[str]:
    """Describe why a node would not start: a heading, and then the reason."""
    reason = (
        with_replace_advice(advised(error), node)
        if protocol == ProtocolName.MULTI
        else advised(error)
    )
    return [f"{node} would refuse to start:", reason]


def _instance(stored: Stored) -> str:
    accepted = stored.accepted
    parts = [
        _promise(stored.promised),
        f"accepted {accepted.ballot} {_quoted(accepted.value)}" if accepted else "accepted nothing",
        *([f"learned {_quoted(stored.learned.value)}"] if stored.learned else []),
    ]
    return ", ".join(parts)


def _promise(ballot: Ballot) -> str:
    return f"promised {'nothing' if ballot == Ballot.ZERO else ballot}"


def _quoted(value: str) -> str:
    return repr(value if len(value) <= _VALUE_WIDTH else f"{value[:_VALUE_WIDTH]}…")
