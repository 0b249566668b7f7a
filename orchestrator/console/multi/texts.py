"""The texts of the rows about messages, failed calls and disks."""

from typing import Final

from orchestrator.console.multi import labels
from orchestrator.console.multi.facts import Facts
from orchestrator.console.rows import names
from paxos.events import Event, narrate
from paxos.events.multi.slots import slot_name
from paxos.events.narration import show
from paxos.events.quorums import majority

_MAX_REPORTED_COUNT: Final = 3


def message_text(event: Event, kind: str, facts: Facts) -> str:
    """Return a message with its ballot, slot and contents."""
    slot = slot_name(event["slot"])
    ballot = event.get("ballot")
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
        case "prevote":
            return "PreVote: any route to a leader?"
        case "route":
            return f"Route({show('path', event['path']) or 'none found'})"
        case "ping" | "pong":
            return f"{kind.title()}(after {event['offset']:,} bytes)"
        case _:
            last = event.get("last", 0)
            contents = {
                "accepted": f"{ballot}, slot {slot}",
                "commit": f"{ballot}, up to slot {slot}",
                "entries": f"chosen values of {labels.slot_range(event['slot'], last)}",
                "snapshot": f"the store after slot {slot}",
                "have": f"up to slot {slot}" if event["slot"] else "no slots",
            }
            return f"{kind.title()}({contents[kind]})" + ", asks for more" * (kind == "have")


def _report_text(promise: Event, facts: Facts) -> str:
    pairs = promise["accepted"]
    if len(pairs) > _MAX_REPORTED_COUNT:
        first, last = (slot_name(pairs[index]["slot"]) for index in (0, -1))
        return f"reports {len(pairs)} slots, {first} to {last}"
    reports = (
        f"({pair['ballot']}, slot {slot_name(pair['slot'])}, {facts.label(pair['value'])})"
        for pair in pairs
    )
    return f"reports {', '.join(reports)}" if pairs else "nothing accepted"


def failure_text(completed: Event, facts: Facts) -> str:
    """Describe a call that ended without a result."""
    call = facts.calls[completed["operation"]]
    label = labels.command_label(call)
    node = call["to"]
    if completed["outcome"] == "failed":
        return f"{label} failed at {node}: {show('reason', completed.get('reason'))}."
    return f"{label}: no result from {node}{'; outcome unknown' * (call['op'] != 'get')}."


def replacement_text(event: Event) -> str:
    """Describe a step of a replacement, or the return of an old disk."""
    node = event["of"]
    disk = labels.disk_name(event.get("disk") or "?")
    match event.get("change") or event.get("outcome"):
        case None:
            return f"Replacing {node}: reads through the other nodes check for a quorum."
        case "new":
            return (
                f"{node} gets the empty {disk}, which may not vote yet; the old one is set aside."
            )
        case "kept":
            return f"{node} keeps {disk} from an unfinished replacement."
        case "restored":
            return f"{node} gets {disk if event['disk'] else 'an unreadable disk'} back."
        case "ok" if event.get("spare"):
            return f"{node} is replaced: {disk} is admitted, and {node} is still a spare."
        case "ok":
            return f"{node} is replaced: it has synced a checkpoint that gives {disk} its vote."
        case _:
            return narrate(event)


def epoch_text(started: Event, facts: Facts) -> str:
    """Describe an ``epoch_started`` event, with the voters unless all nodes have always voted."""
    epoch = started["epoch"]
    if epoch in facts.rolled_epochs:
        return f"entered epoch {epoch} with the same voters: epoch {epoch - 1} is full"
    if "voters" not in started and epoch not in facts.changed_epochs:
        return f"entered epoch {epoch}, which begins with slot {slot_name(started['slot'] + 1)}"
    voters = started.get("voters", facts.members)
    return f"entered epoch {epoch}: a majority is {majority(len(voters))} of {names(voters)}"


def disk_text(recovered: Event) -> str:
    """Describe what a node found on its disk."""
    slots = [pair["slot"] for pair in recovered["accepted"]]
    parts = [
        f"checkpoint at slot {slot_name(recovered['slot'])}"
        if recovered["slot"]
        else "no checkpoint"
    ]
    if slots and slots[-1] - slots[0] >= len(slots):
        parts.append(f"accepted {len(slots)} of {labels.slot_range(slots[0], slots[-1])}")
    elif slots:
        parts.append(f"accepted {labels.slot_range(slots[0], slots[-1])}")
    elif not recovered["slot"]:
        parts.append("nothing accepted")
    if "chosen" in recovered:
        parts.append(f"chosen up to slot {slot_name(recovered['chosen'])}")
    return ", ".join(parts)
