"""One slot of a Multi-Paxos log as a log that the complete single-decree checker accepts."""

from collections import Counter
from collections.abc import Iterable
from operator import itemgetter

from paxos.checker.multi.log_facts import LogFacts, Process, process_of
from paxos.checker.multi.projection import Placed, project
from paxos.checker.order.happened_before import merge
from paxos.events import SCHEMA_VERSION, Event, event_id_of
from paxos.events.multi.epochs import EPOCH_SLOT_COUNT


def project_slot(events: Iterable[Event], slot: int) -> tuple[list[Event], dict[str, str]]:
    """Return a slot's events as a log that the single-decree checker and reducer accept.

    The returned log has one instance, whose number is the slot's number within its epoch.
    Besides the slot's projection, the log has the nodes' starts and stops, and a Learn for each
    value that a node learned from another node.

    Args:
        events: valid events of a Multi-Paxos log, in any order.

    Returns:
        The events in merged order, renumbered, and a mapping from each new ID to the original ID.
    """
    merged = merge(events)
    begins = {e["node"]: (e["incarnation"], e["seq"]) for e in reversed(merged)}
    log_facts = LogFacts(
        {node: begin for node, begin in begins.items() if node != "orchestrator"}, {}
    )
    for event in merged:
        log_facts.add(event)
    (projected,) = project(list(enumerate(merged)), [slot], log_facts)
    by_id = {event_id_of(event): (place, event) for place, event in enumerate(merged)}
    placed = _with_learns(projected.events, by_id) + _lifecycle(merged, log_facts, slot)
    placed.sort(key=itemgetter(0))
    return _renumbered([event for _, event in placed], slot % EPOCH_SLOT_COUNT)


def _with_learns(events: list[Event], by_id: dict[str, Placed]) -> list[Placed]:
    """Add the Learn that stands for each Commit, Accept or Entries from which a node learned."""
    placed: list[Placed] = []
    place = 0
    for event in events:
        # A promise is written to disk once for all slots, so its record may be older than this
        # slot's Prepare. The returned log must still have the record after the Prepare.
        place = max(place, event["place"])
        if (source := by_id.get(event.get("learned_from", ""))) is not None:
            known = {name: event[name] for name in ("instance", "ballot", "value", "acceptors")}
            sent = _header(source[1]) | known | {"event": "learn_sent", "to": event["node"]}
            fields = {"event": "learn_received", "source": sent["node"], "cause": event_id_of(sent)}
            placed += [(source[0], sent), (place, _header(event) | known | fields)]
        placed.append((place, event))
    return placed


def _lifecycle(merged: list[Event], log_facts: LogFacts, slot: int) -> list[Placed]:
    """Return the starts and stops of the nodes, in the terms of a single-decree log.

    In a single-decree log, a node never regains its vote. A node is therefore marked as
    non-voting only after its last start on the disk that may vote in this slot.

    In such a log, ``node_ready`` also means that the node has logged all the votes on its disk.
    That event is therefore left out if the node started on a different disk, or from a checkpoint
    that covers the slot.
    """
    placed: list[Placed] = []
    voters = {
        voter for voter in log_facts.starts if log_facts.may_vote(voter, log_facts.epochs.of(slot))
    }
    without_slot = log_facts.starts.keys() - voters
    for place, event in enumerate(merged):
        process, event_type = process_of(event), event["event"]
        if event_type == "node_started":
            start = {name: v for name, v in event.items() if name not in {"protocol", "disk"}}
            if not any(node == process[0] and since >= process[1] for node, since in voters):
                start["votes"] = False
            placed.append((place, start))
        elif event_type == "multi_recovered" and event["slot"] >= slot:
            without_slot.add(process)
        elif event_type == "node_stopped" or (
            event_type == "node_ready" and process not in without_slot
        ):
            placed.append((place, event))
    return placed


def _header(event: Event) -> Event:
    return {name: event[name] for name in ("node", "incarnation", "seq", "at_ns")}


def _renumbered(log_events: list[Event], instance: int) -> tuple[list[Event], dict[str, str]]:
    counts: Counter[Process] = Counter()
    # One real message can become two, because an Accept also says what is chosen, as a Learn does.
    new_ids: dict[tuple[str, str], str] = {}
    events, real_ids = [], {}
    for event in log_events:
        counts[process_of(event)] += 1
        new = {"v": SCHEMA_VERSION, **event, "seq": counts[process_of(event)]}
        for name in ("place", "learned_from", "cause"):
            new.pop(name, None)
        if "instance" in new:
            new["instance"] = instance
        kind = event["event"].rpartition("_")[0]
        if "to" in event:
            new_ids[event_id_of(event), kind] = event_id_of(new)
        elif (cause := new_ids.get((event.get("cause", ""), kind))) is not None:
            new["cause"] = cause
        events.append(new)
        real_ids[event_id_of(new)] = event_id_of(event)
    return events, real_ids
