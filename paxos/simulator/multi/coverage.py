"""The rare events that fuzzing should reach, and how to count them in a run's log."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from paxos.events import Event
from paxos.multi_protocol.commands import WRITES
from paxos.multi_protocol.kv.lease_clock import EXPIRY_SESSION
from paxos.multi_protocol.limits import Limits

COUNTED: Final = {
    "slots": "slots applied",
    "operations": "operations checked",
    "ballots": "ballots started",
    "restarts": "restarts",
    "snapshots": "snapshots installed",
    "replacements": "replacements finished",
    "late_messages": "stalled messages delivered",
    "lasting_answers": "answers under lasting faults",
    "reproposals": "reported values proposed again",
    "no_ops": "gaps filled with a no-op",
    "checkpoints": "checkpoints written",
    "paged_promises": "Promises sent in pages",
    "paged_entries": "Entries sent in pages",
    "contested_slots": "slots with rival values",
    "tied_rounds": "rival ballots with the same round",
    "late_own_messages": "stalled messages of a node to itself",
    "messages_across_restarts": "messages delivered after their receiver restarted",
    "messages_across_epochs": "messages delivered two epochs late",
    "contradicted_leaders": "leaders that learned a rival's value",
    "leader_snapshots": "snapshots that ended a ballot",
    "pre_votes": "PreVotes sent",
    "indirect_routes": "routes to the leader through two or more peers",
    "missing_routes": "PreVotes answered without a route",
    "forced_elections": "elections forced without a pre-vote",
    "refused_votes": "Accepts ignored by a node that is far behind",
    "relays": "commands relayed for a peer",
    "pings": "Pings sent for flow control",
    "repeated_writes": "writes applied in several slots",
    "repeated_results": "results taken from a session",
    "superseded": "superseded writes",
    "store_full": "writes refused by a full store",
    "too_many_sessions": "writes refused for lack of sessions",
    "transactions": "transactions received",
    "renewals": "leases renewed",
    "expiries": "leases expired",
    "outdated_expiries": "expiries that a renewal overtook",
    "too_many_leases": "leases refused at their limit",
    "watch_replies": "replies to watches",
    "resumed_watches": "replies to resumed watches",
    "compacted_watches": "watches cancelled as compacted",
    "refused_calls": "calls refused by their node",
    "malformed_calls": "malformed commands refused",
    "external_calls": "calls of external clients",
    "failpoints": "failpoints hit",
    "disk_faults": "disk faults",
    "unfinished_replacements": "replacements left unfinished",
    "failed_replacements": "replacements refused or failed",
    "kept_disks": "new disks kept by a rerun",
    "restored_disks": "previous disks put back",
    "epochs": "epochs started",
}
"""The display text of each count, by its JSON key. Each must be above 0 in some seed."""

COUNTED_CHANGES: Final = {
    "voter_changes": "changes of the voters",
    "returned_voters": "removed nodes that were added again",
    "removed_leaders": "leaders that removed themselves",
    "disjoint_voters": "changes that replaced every voter",
    "skipped_changes": "changes that a node skipped with a snapshot",
    "admissions_with_spares": "disks admitted while there were spares",
}
"""The further counts of a run that changes the voters."""

COUNTED_FULL_EPOCHS: Final = {
    "full_epochs": "full epochs ended",
    "changes_in_last_slots": "changes in an epoch's last slot",
    "pipelined_last_slots": "last slots opened behind an open slot",
    "reproposed_last_slots": "last slots proposed again by a new leader",
    "snapshots_past_full_epochs": "snapshots that skipped the end of a full epoch",
    "restarts_after_full_epochs": "restarts from the checkpoint of a full epoch",
}
"""The further counts of a run with short epochs."""

SUMMARY: Final = tuple(COUNTED)[:8]
"""The counts that the terminal shows. It names the others only if no seed reached them."""

_POSITION_EVENTS: Final = frozenset(
    {"slot_applied", "epoch_started", "snapshot_installed", "multi_recovered"}
)
"""The events whose ``slot`` is the one that their node has reached."""
_REPLACEMENT_COUNTS: Final = {
    "ok": "replacements",
    "unknown": "unfinished_replacements",
    "failed": "failed_replacements",
}
_EVENT_COUNTS: Final = {
    "multi_round_persisted": "ballots",
    "checkpoint_persisted": "checkpoints",
    "snapshot_installed": "snapshots",
    "multi_ping_sent": "pings",
    "multi_prevote_sent": "pre_votes",
    "election_forced": "forced_elections",
    "failpoint_hit": "failpoints",
    "watch_replied": "watch_replies",
}
_REASON_COUNTS: Final = {
    # The texts of logged reasons never change, because stored scenarios match them.
    "another leader's value was chosen": "contradicted_leaders",
    "it fell behind and installed a snapshot": "leader_snapshots",
    "this node must catch up": "refused_votes",
}


def count_events(events: Iterable[Event]) -> Counter[str]:
    """Count the events of :data:`COUNTED` that a log shows."""
    counts: Counter[str] = Counter()
    writes: dict[str, list[tuple[str, int]]] = {}
    applied: dict[int, str] = {}
    rounds: Counter[tuple[int, int]] = Counter()
    proposed: set[tuple[int, str]] = set()
    for event in events:
        counts.update(_names(event))
        match event["event"]:
            case "slot_opened":
                proposed.add((event["slot"], str(event["value"])))
                commands = (cmd for cmd in event["commands"] if cmd["op"] in WRITES)
                writes[str(event["value"])] = [(cmd["session"], cmd["number"]) for cmd in commands]
            case "slot_applied" if event["slot"] not in applied:
                applied[event["slot"]] = str(event["value"])
            case "multi_round_persisted":
                rounds[event["slot"], event["round"]] += 1
            case "epoch_started":
                counts["epochs"] = max(counts["epochs"], event["epoch"])
            case _:
                pass
    names = Counter(name for value in applied.values() for name in writes.get(value, ()))
    counts["slots"] = len(applied)
    counts["repeated_writes"] = sum(count > 1 for count in names.values())
    counts["contested_slots"] = len(proposed) - len({slot for slot, _ in proposed})
    counts["tied_rounds"] = sum(count > 1 for count in rounds.values())
    return counts


def count_changes(events: Sequence[Event], members: frozenset[str], limits: Limits) -> Counter[str]:
    """Count the events of :data:`COUNTED_CHANGES` that a log shows."""
    counts: Counter[str] = Counter()
    voters = {0: members}
    disks: dict[int, Event] = {0: {}}
    epochs: dict[str, int] = {}
    for event in events:
        if event["event"] not in {"epoch_started", "snapshot_installed", "multi_recovered"}:
            continue
        epoch = limits.epoch_of(event["slot"])
        if event["event"] == "epoch_started" and epoch not in voters:
            # The first node to enter an epoch is the leader that has counted the votes.
            old = voters.get(epoch - 1, members)
            new = voters[epoch] = frozenset(event.get("voters", members))
            disks[epoch] = event["disks"]
            counts["voter_changes"] += new != old
            counts["returned_voters"] += len(new - old)
            counts["removed_leaders"] += event["node"] in old - new
            counts["disjoint_voters"] += not new & old
            is_admission = disks[epoch] != disks.get(epoch - 1)
            counts["admissions_with_spares"] += is_admission and new != members
        elif event["event"] == "snapshot_installed":
            counts["skipped_changes"] += voters.get(epoch) != voters.get(
                epochs.get(event["node"], 0)
            )
        epochs[event["node"]] = epoch
    return counts


def count_full_epochs(events: Sequence[Event], limits: Limits) -> Counter[str]:
    """Count the events of :data:`COUNTED_FULL_EPOCHS` that a log shows."""

    def is_last(slot: int) -> bool:
        return limits.epoch_of(slot + 1) > limits.epoch_of(slot)

    applied = {event["slot"] for event in events if event["event"] == "slot_applied"}
    last_slots = set(filter(is_last, applied))
    counts = Counter(full_epochs=len(last_slots))
    positions: dict[str, int] = {}
    configurations: dict[int, tuple[Event, list[str] | None]] = {0: ({}, None)}
    for event in events:
        position = positions.get(event["node"], 0)
        match event["event"]:
            case "slot_opened" if is_last(event["slot"]):
                counts["pipelined_last_slots"] += event["slot"] > position + 1
                counts["reproposed_last_slots"] += event["origin"] == "reported"
            case "snapshot_installed":
                skipped = range(position + 1, event["slot"] + 1)
                counts["snapshots_past_full_epochs"] += any(slot in skipped for slot in last_slots)
            case "multi_recovered":
                counts["restarts_after_full_epochs"] += event["slot"] - 1 in last_slots
            case "epoch_started" if event["epoch"] not in configurations:
                configuration = event["disks"], event.get("voters")
                configurations[event["epoch"]] = configuration
                is_change = configuration != configurations.get(event["epoch"] - 1)
                counts["changes_in_last_slots"] += is_change and position in last_slots
            case _:
                pass
        if event["event"] in _POSITION_EVENTS:
            positions[event["node"]] = event["slot"]
    return counts


def _names(log_event: Event) -> list[str]:
    """Return the counts to which one event adds."""
    match log_event["event"]:
        case "slot_opened":
            return {"gap": ["no_ops"], "reported": ["reproposals"]}.get(log_event["origin"], [])
        case "multi_promise_sent":
            return ["paged_promises"] * ("last" in log_event)
        case "multi_entries_sent":
            return ["paged_entries"] * log_event["more"]
        case "multi_forward_sent":
            return ["relays"] * log_event["relayed"]
        case "multi_route_sent":
            path = log_event["path"].split()
            return ["indirect_routes"] * (len(path) > 2) if path else ["missing_routes"]
        case "leader_resigned" | "multi_accept_received":
            reason = log_event.get("reason") or log_event.get("ignored")
            reasons = _REASON_COUNTS.items() if reason else ()
            return [name for start, name in reasons if str(reason).startswith(start)]
        case "commands_received":
            external = ["external_calls" for cmd in log_event["commands"] if "cause" not in cmd]
            return external + ["transactions" for cmd in log_event["commands"] if "txn" in cmd]
        case "commands_answered":
            return list(_result_names(log_event["results"]))
        case "node_started":
            return ["restarts"] * (log_event["incarnation"] > 1)
        case "fault_applied":
            return ["disk_faults"] * (log_event["fault"] == "disk_fault")
        case "replacement_finished":
            return [_REPLACEMENT_COUNTS[log_event["outcome"]]]
        case "disk_changed" if log_event["change"] != "new":
            return [f"{log_event['change']}_disks"]
        case event:
            return [_EVENT_COUNTS[event]] if event in _EVENT_COUNTS else []


def _result_names(results: Iterable[Event]) -> Iterator[str]:
    for result in results:
        if result["status"] in COUNTED:
            yield result["status"]
        if "repeated" in result:
            yield "repeated_results"
        if "ttl_s" in result:
            yield "renewals"
        if result["session"] == EXPIRY_SESSION and result["status"] != "no_lease":
            yield "expiries" if result["status"] == "ok" else "outdated_expiries"
