"""The ``state`` command's output for Multi-Paxos: the leader, the slots and the store."""

from collections.abc import Sequence
from typing import Final

from rich.console import Console
from rich.text import Text

from node.state.multi.disk_swap import with_replace_advice
from orchestrator.admin.multi import replicas, wording
from orchestrator.admin.state import KEY_LIMIT, ClusterState, show_state
from orchestrator.backends.ballots import promise_text
from orchestrator.backends.membership import voters_sentence
from orchestrator.backends.multi import reports
from orchestrator.backends.multi.reports import Data
from orchestrator.console.layout import new_table, paragraph, show_table
from orchestrator.utils.command_hints import typed
from orchestrator.utils.option_hints import option
from paxos.events.multi.commands import lease_text, txn_text
from paxos.events.multi.slots import slot_name
from paxos.multi_protocol.commands import Command, decode_batch
from paxos.multi_protocol.data import InvalidCommand, unpacked
from paxos.protocols import ProtocolName

_SHOWN_KEY_COUNT: Final = 20
_TEXT_WIDTH: Final = 40


def describe(state: ClusterState, last: int, slot: int | None) -> Data:
    """Return the cluster's state as JSON data.

    Args:
        last: how many of the latest slots to list; 0 lists all that the disks hold.
        slot: list only this slot.
    """
    disks = {node.node: node.disk_contents for node in state.nodes if node.disk_contents}
    replies = {node.node: node.replica for node in state.nodes if node.replica is not None}
    memories = {node: reports.in_memory(reply) for node, reply in replies.items()}
    slots = replicas.slots_on_disks(disks, len(state.nodes))
    on_disks = replicas.store_on_disks(disks, slots, KEY_LIMIT)
    stores = [replicas.store_in_memory(node, reply) for node, reply in replies.items()]
    for member in state.nodes:
        if member.remark and not member.disk_contents:
            member.remark = typed(with_replace_advice(member.remark, member.node)).rstrip(".")
    data = state.as_json([])
    del data["instances"], data["disagreements"]
    for node in data["nodes"]:
        disk = disks.get(node["node"])
        node["on_disk"] = disk and reports.on_disk(disk)
        node["in_memory"] = memories.get(node["node"])
    voting = replicas.voting_disks(disks, [node.node for node in state.nodes])
    # A disk votes if its own checkpoint names it too. Until then its admission is not durable.
    non_voting = [
        node
        for node, disk in disks.items()
        if not disk["disk"] == voting[node] == replicas.voting_disks({node: disk}, [node])[node]
    ]
    return data | {
        "protocol": ProtocolName.MULTI.value,
        "leader": reports.leader_of(memories),
        "epoch": max(
            (row["on_disk"]["epoch"] for row in data["nodes"] if row["on_disk"]), default=0
        ),
        "voting_disks": voting,
        "non_voting": non_voting,
        "spares": replicas.spares_on_disks(disks, list(voting)),
        "slot_count": len(slots),
        "slots": slots[-last:] if slot is None else [row for row in slots if row["slot"] == slot],
        # Show the newest store. That may be the one rebuilt from the disks, because a restarted
        # node's memory is out of date until the next request makes the node catch up.
        "store": max([*stores, on_disks], key=lambda store: store["slot"]),
    }


def show(console: Console, state: ClusterState, data: Data) -> None:
    """Print the result of :func:`describe`."""
    show_state(console, state, [])
    memories = reports.memories_of(data["nodes"])
    if memories:
        paragraph(console, wording.leader_sentence(memories))
    disks = {row["node"]: row["on_disk"]["disk"] for row in data["nodes"] if row["on_disk"]}
    sentence = wording.disks_sentence(data["epoch"], disks, data["non_voting"])
    if sentence != wording.NO_REPLACEMENT:
        paragraph(console, sentence)
    if data["epoch"]:
        paragraph(console, voters_sentence(data["voting_disks"], data["spares"]))
    headings = "on disk:\npromised", "checkpoint\nat slot", "accepted\nslots", "in memory:\nrole"
    table = new_table("", *headings, "applied\nto slot", "revision")
    for node in data["nodes"]:
        disk = node["on_disk"]
        memory = node["in_memory"]
        table.add_row(
            node["node"],
            promise_text(disk["promised"]) if disk else "-",
            slot_name(disk["checkpoint_slot"]) if disk and disk["checkpoint_slot"] else "-",
            _ranges(disk["accepted_slots"]) if disk else "-",
            memory["role"] if memory else "-",
            slot_name(memory["applied_slot"]) if memory else "-",
            str(memory["revision"]) if memory else "-",
        )
    show_table(console, table)
    if not disks and not memories:
        paragraph(console, "No disk could be read, so the log and the store are unknown.")
        return
    disks_qualifier = "" if len(disks) == len(state.nodes) else " that could be read"
    _show_slots(console, data, disks_qualifier)
    _show_store(console, data["store"], disks_qualifier)


def _show_slots(console: Console, data: Data, disks_qualifier: str = "") -> None:
    slots = data["slots"]
    count = data["slot_count"]
    if not slots:
        paragraph(
            console,
            f"Replicated log: no disk{disks_qualifier} holds {'this' if count else 'a'} slot.",
        )
        return
    limit_note = ""
    if len(slots) < count:
        limit_note = f" ({len(slots)} of {count:,} slots; {option('last', 0)} shows all)"
    paragraph(console, f"Replicated log on the disks{limit_note}:")
    table = new_table("slot", "ballot", "accepted by", "commands")
    for slot in slots:
        holders: dict[tuple[str, str], list[str]] = {}
        for node, proposal in slot["accepted"].items():
            holders.setdefault((proposal["ballot"], proposal["value"]), []).append(node)
        for (ballot, value), nodes in holders.items():
            holders_text = " ".join(nodes) + (" (chosen)" if value == slot["chosen"] else "")
            table.add_row(slot_name(slot["slot"]), ballot, holders_text, Text(batch_summary(value)))
        if learners := slot.get("learned_by"):
            holders_text = f"(learned by {' '.join(learners)})"
            table.add_row(
                slot_name(slot["slot"]), "-", holders_text, Text(batch_summary(slot["chosen"]))
            )
    show_table(console, table)


def _show_store(console: Console, store: Data, disks_qualifier: str = "") -> None:
    source = (
        f"rebuilt from the disks{disks_qualifier}"
        if store["from"] == "disks"
        else f"in {store['from']}'s memory"
    )
    count = store["key_count"]
    shown = store["entries"][:_SHOWN_KEY_COUNT]
    limit_note = (
        f" The first {len(shown)} (--json of `paxos-lab state` lists more):"
        if len(shown) < count
        else ""
    )
    paragraph(
        console,
        f"Store after slot {slot_name(store['slot'])}, {source}: revision {store['revision']}, "
        f"{wording.contents_text(store)}.{limit_note}",
    )
    if shown:
        has_leases = any("lease" in entry for entry in shown)
        table = new_table("key", "value", "modified at revision", *["lease"] * has_leases)
        for row in shown:
            table.add_row(
                Text(_quoted(row["key"])),
                Text(_quoted(row["value"])),
                str(row["modified"]),
                *[row.get("lease", "-")] * has_leases,
            )
        show_table(console, table)


def batch_summary(value: str) -> str:
    """Describe a slot's value by its first command."""
    try:
        commands = decode_batch(value)
    except InvalidCommand:
        return _quoted(value)
    if not commands:
        return "no-op"
    return _command(commands[0]) + (f" and {len(commands) - 1} more" if commands[1:] else "")


def _command(command: Command) -> str:
    if command.txn is not None:
        return txn_text(command.txn.fields(), _quoted, " ")
    if lease_label := lease_text(command.fields()):
        return lease_label
    texts = (_quoted(text) for text in (command.key, command.value) if text is not None)
    parts = [command.op, *texts]
    if command.compare == "value":
        parts.append(f"if {_quoted(str(command.expected))}")
    elif command.compare is not None:
        parts.append(
            f"if {command.compare} {command.expected}" if command.expected else "if absent"
        )
    return " ".join(parts)


def _quoted(data: str | Data) -> str:
    """Quote a text or binary data, shortened so that it fits its column even with escapes."""
    text = unpacked(data)
    kept = text[:_TEXT_WIDTH]
    while len(repr(kept)) + (kept != text) > _TEXT_WIDTH + len("''"):
        kept = kept[:-1]
    shown = repr(kept)
    return shown if kept == text else f"{shown[:-1]}…{shown[-1]}"


def _ranges(slots: Sequence[int]) -> str:
    """Format sorted slots like ``1-4 6``."""
    runs: list[list[int]] = []
    for slot in slots:
        if runs and runs[-1][1] == slot - 1:
            runs[-1][1] = slot
        else:
            runs.append([slot, slot])
    return " ".join("-".join(map(slot_name, dict.fromkeys(run))) for run in runs) or "-"
