"""The texts of the rows about messages, failed calls and disks."""

from typing import Final

from orchestrator.console._multi import labels
from orchestrator.console._multi.facts import Facts
from paxos.events import Line
from paxos.events.narration import show

_MAX_REPORTED_COUNT: Final = 3


def message_text(event: Line, kind: str, facts: Facts) -> str:
    """Return a message with its ballot, slot and contents."""
    slot, ballot = event["slot"], event.get("ballot")
    match kind:
        case "prepare":
            return f"Prepare({ballot}) for all slots from {slot}"
        case "promise":
            return f"Promise({ballot}), {_report_text(event, facts)}"
        case "accept":
            return f"Accept({ballot}, slot {slot}, {facts.label(event['value'])})"
        case "nack":
            return f"Nack({ballot}), already promised {event['promised']}"
        case "forward":
            return f"Forward({labels.counted(event['command_count'], 'command')})"
        case _:
            contents = {
                "accepted": f"{ballot}, slot {slot}",
                "commit": f"{ballot}, up to slot {slot}",
                "entries": f"chosen values of {labels.slot_range(slot, event.get('last', 0))}",
                "snapshot": f"the store after slot {slot}",
                "have": f"up to slot {slot}" if slot else "no slots",
            }
            return f"{kind.title()}({contents[kind]})" + ", asks for more" * (kind == "have")


def _report_text(promise: Line, facts: Facts) -> str:
    pairs = promise["accepted"]
    if len(pairs) > _MAX_REPORTED_COUNT:
        return f"reports {len(pairs)} slots, {pairs[0]['slot']} to {pairs[-1]['slot']}"
    reports = (
        f"({one['ballot']}, slot {one['slot']}, {facts.label(one['value'])})" for one in pairs
    )
    return f"reports {', '.join(reports)}" if pairs else "nothing accepted"


def failure_text(completed: Line, facts: Facts) -> str:
    """Describe a call that ended without a result."""
    call = facts.calls[completed["operation"]]
    label, node = labels.command_label(call), call["to"]
    if completed["outcome"] == "failed":
        return f"{label} failed at {node}: {show('reason', completed.get('reason'))}."
    return f"{label}: no result from {node}{'; outcome unknown' * (call['op'] != 'get')}."


def disk_text(recovered: Line) -> str:
    """Describe what a node found on its disk."""
    slots = [pair["slot"] for pair in recovered["accepted"]]
    parts = [f"checkpoint at slot {recovered['slot']}" if recovered["slot"] else "no checkpoint"]
    if slots and slots[-1] - slots[0] >= len(slots):
        parts.append(f"accepted {len(slots)} of {labels.slot_range(slots[0], slots[-1])}")
    elif slots:
        parts.append(f"accepted {labels.slot_range(slots[0], slots[-1])}")
    return ", ".join(parts)
