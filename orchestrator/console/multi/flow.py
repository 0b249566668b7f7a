"""The message flow of a Multi-Paxos run, as rows with equal messages grouped.

As in the single-decree flow, a request is listed when it is sent and a reply when it is received.
A message that spreads chosen values is listed only if its receiver learned something from it.
A workload (a scenario step that generates many client calls) gets one summary instead of rows for
each of its slots.
"""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from itertools import takewhile
from typing import Final

from orchestrator.console.acceptor_actions import add_action, unshown_actions
from orchestrator.console.fault_phases import ENDING, IS_DELAYED, IS_LEAKED, STARTING, TRANSITIONS
from orchestrator.console.fault_text import delay_text
from orchestrator.console.multi import labels
from orchestrator.console.multi.facts import (
    CHANGE,
    FATES,
    REPLACEMENT,
    UPKEEP,
    Facts,
    kind_of,
    workload_of,
)
from orchestrator.console.multi.texts import (
    disk_text,
    epoch_text,
    failure_text,
    message_text,
    replacement_text,
)
from orchestrator.console.rows import (
    CRASHES,
    NEVER_REACHED,
    Kind,
    Row,
    crossings,
    fault_row,
    must_follow,
    names,
)
from paxos.events import Event, event_id_of, narrate
from paxos.events.faults import LINK_FAULTS
from paxos.events.multi.slots import slot_name
from paxos.events.quorums import majority
from paxos.runner.backend import KILLED

_REPLIES: Final = frozenset({"promise", "accepted", "nack", "route"})
_PHASE_2: Final = frozenset({"accept", "accepted", "commit"})
_INPUTS: Final = frozenset(
    {"commands_received", "multi_timer_fired", "link_up", "link_down", "node_started"}
)
"""The events that can make a node act, in addition to the receipt of a message."""
_FOLDED_KINDS: Final = frozenset({"forward", "entries", "have", "route"})
_KINDS_WITH_CHOSEN_VALUES: Final = frozenset({"commit", "entries"})
_MIN_FOLDED_COUNT: Final = 4
_NON_VOTING_REASON: Final = "this node's disk does not vote"


@dataclass(eq=False, slots=True)
class SlotRow(Row):
    """A row of the flow.

    Attributes:
        slot: set if the row shows a routine phase 2 message of a slot.
        message_kind: set if the row shows a message between nodes.
    """

    slot: int | None = None
    message_kind: str = ""


def _is_routine(opened: Event) -> bool:
    """Return whether a proposal holds only new commands of ordinary clients."""
    ends_epoch = any(command["op"] in labels.EPOCH_ENDS for command in opened["commands"])
    return opened["origin"] == "clients" and not ends_epoch


def _add_arrival(row: SlotRow, event: Event) -> None:
    row.messages |= {event["cause"]} if "cause" in event else set()
    if IS_DELAYED in event or IS_LEAKED in event:
        peer = event["source"] if row.is_reply else event["node"]
        row.remarks.setdefault(delay_text(event), set()).add(peer)


class MultiFlow:
    """The rows of a run.

    Args:
        events: the run's events, as :class:`..fault_phases.FaultPhases` arranges them.
        required: the IDs of events that must have a row, even if their kind is usually hidden.
        is_manual: whether messages are delivered only by steps of the scenario.
    """

    def __init__(
        self,
        events: Sequence[Event],
        facts: Facts,
        required: Collection[str],
        *,
        is_manual: bool = False,
    ) -> None:
        self._actions = unshown_actions(events) if is_manual else {}
        self._is_manual = is_manual
        self._facts = facts
        self._required = required
        # Each step and each fault starts a section. Rows are grouped only within a section.
        self._sections: list[list[SlotRow]] = [[]]
        self._section = self._sections[0]
        self._section_of: dict[object, int] = {}
        self._groups: dict[tuple[int, str, str, str], SlotRow] = {}
        # No row may be moved above a repair or the start of a cut, whose effect it could be.
        self._first_open_section = 0
        self._crossings = crossings(events)
        self._is_fault_starting = False
        self._fault_count = 0
        self._down: set[str] = set()
        self._with_unused_disk: set[str] = set()
        self._failed_at: dict[SlotRow, str] = {}
        self._unreached: dict[SlotRow, dict[str, str]] = {}
        self._first_sends: dict[tuple[str, str, str], str] = {}
        self._last_replies: dict[str, SlotRow] = {}
        self._opened: dict[tuple[int, str], Event] = {}
        self._votes: dict[tuple[int, str], set[str]] = {}
        self._applied: dict[str, int] = {}
        self._commands: dict[tuple[str, int], Event] = {}
        self._open_calls: set[int] = set()
        self._writes: Counter[tuple[str, int]] = Counter()
        self._workloads: set[str] = set()
        self._workload_starts: dict[str, SlotRow] = {}
        self._open_workload_calls = Counter(map(workload_of, facts.calls.values()))
        self._workload_slots: set[int] = set()
        self._change_slots: set[int] = set()
        self._open_changes: set[tuple[str, int]] = set()
        self._requests: dict[str, Event] = {}
        for event in events:
            self._add(event)
        for row, fates in self._unreached.items():
            for peer, fate in fates.items():
                if fate:
                    row.remarks.setdefault(fate, set()).add(peer)

    def rows(self) -> Iterator[SlotRow]:
        """Yield the rows in order."""
        for section in self._sections:
            yield from self._folded(section)

    def _folded(self, section: list[SlotRow]) -> list[SlotRow]:
        """Shorten a series of Forwards, equal Routes or catch-up messages to one row with a count."""
        series: dict[tuple[object, ...], list[SlotRow]] = {}
        for row in section:
            if row.message_kind in _FOLDED_KINDS and row.events.isdisjoint(self._required):
                subject = row.text if row.message_kind == "route" else row.message_kind
                key = subject, row.hub, frozenset(row.peers), frozenset(row.remarks)
                series.setdefault(key, []).append(row)
        left_out: set[SlotRow] = set()
        for first, *rest in series.values():
            if 1 + len(rest) >= _MIN_FOLDED_COUNT:
                first.remarks[f"{len(rest):,} more follow"] = set()
                left_out.update(rest)
        return [row for row in section if row not in left_out]

    def _add(self, event: Event) -> None:
        if event["event"] in TRANSITIONS:
            self._fault(event)
            return
        self._section = self._sections[self._section_index(event)]
        row = self._message(event) or self._client(event) or self._change(event)
        if row is None and event_id_of(event) in self._required:
            row = self._note(narrate(event))
        if row is not None:
            row.events.add(event_id_of(event))

    def _section_index(self, event: Event) -> int:
        """Return an event's section. A message stays with the step that caused it."""
        name = event["event"]
        node = event["node"]
        latest = len(self._sections) - 1
        section = max(self._section_of.get(node, 0), self._first_open_section)
        if name == "message_released":
            self._section_of[event["message"]] = latest
        elif node == "orchestrator" or name in _INPUTS or self._is_manual:
            section = latest
        elif kind_of(event, "_received"):
            section = max(section, self._section_of.get(event.get("cause"), latest))
        self._section_of[node] = section
        self._section_of[event_id_of(event)] = section
        return section

    def _append(self, row: SlotRow) -> SlotRow:
        self._section.append(row)
        return row

    def _note(self, text: str, kind: Kind = Kind.NOTE) -> SlotRow:
        return self._append(SlotRow(kind, text))

    def _group(self, row: SlotRow, *, moves: bool = False) -> SlotRow:
        """Merge a row into an equal row of this section. With ``moves``, put the result last."""
        key = id(self._section), row.hub, row.text, row.fate
        kept = self._groups.setdefault(key, row)
        if kept is not row and not moves:
            between = takewhile(lambda other: other is not kept, reversed(self._section))
            if any(must_follow(row, other) for other in between):
                kept = row
                self._groups[key] = row
        kept.peers |= row.peers
        if kept is not row and moves:
            self._section.remove(kept)
        return self._append(kept) if kept is row or moves else kept

    # --- messages ---------------------------------------------------------------------

    def _message(self, event: Event) -> SlotRow | None:
        if kind := kind_of(event, "_sent"):
            return self._sent(event, kind)
        if kind := kind_of(event, "_received"):
            return self._received(event, kind)
        sent = self._facts.sent.get(event["message"]) if event["event"] in FATES else None
        kind = None if sent is None else kind_of(sent, "_sent")
        if sent is None or kind not in _REPLIES or self._is_hidden(sent, kind):
            return None
        row = self._row(sent, kind, sent["node"], sent["to"])
        row.fate = FATES[event["event"]]
        row = self._group(row)
        row.remarks[row.fate] = set()
        row.messages.add(event["message"])
        return row

    def _sent(self, sent: Event, kind: str) -> SlotRow | None:
        facts = self._facts
        name = event_id_of(sent)
        peer = sent["to"]
        if kind == "entries" and self._has_only_reads_of_change(sent):
            return None
        if kind in {"entries", "snapshot"} and name in facts.useful:
            self._show_request_for_slots(sent)
        elif kind not in {"prepare", "accept", "forward", "prevote"}:
            return None
        if self._is_hidden(sent, kind):
            return None
        row = self._row(sent, kind, sent["node"], peer)
        first = self._first_sends.setdefault((row.hub, row.text, peer), name)
        is_repeated = self._section_of[first] != self._section_of[name]
        if is_repeated and kind not in {"forward", "prevote"}:
            # The leader repeats a message until it is answered. Show the one that arrived.
            if first in facts.received or name not in facts.received:
                return None
            self._first_sends[row.hub, row.text, peer] = name
        elif kind == "forward" and self._is_new_forward(sent):
            self._groups.pop((id(self._section), row.hub, row.text, ""), None)
        row = self._group(row)
        row.messages.add(name)
        fate = facts.fates.get(name, "")
        may_lose = self._fault_count or self._is_fault_starting
        if not fate and may_lose and name not in facts.received and peer not in self._down:
            fate = NEVER_REACHED
        fates = self._unreached.setdefault(row, {})
        fates[peer] = self._crossings.get(name) or (fate and fates.get(peer, fate))
        return row

    def _has_only_reads_of_change(self, entries: Event) -> bool:
        return self._change_slots.issuperset(range(entries["slot"], entries["last"] + 1))

    def _is_new_forward(self, sent: Event) -> bool:
        """Return whether a Forward starts a row, rather than continuing a broadcast."""
        last = self._section[-1] if self._section else None
        return last is None or last.hub != sent["node"] or sent["to"] in last.peers

    def _show_request_for_slots(self, reply: Event) -> None:
        request = self._requests.get(reply["node"])
        if request is not None and request["source"] == reply["to"] and request.get("lacks"):
            row = self._group(self._row(request, "have", reply["to"], reply["node"]))
            _add_arrival(row, request)

    def _received(self, event: Event, kind: str) -> SlotRow | None:
        self._requests[event["node"]] = event
        self._last_replies.pop(event["node"], None)
        if action := self._actions.get(event_id_of(event)):
            return add_action(self._section, SlotRow(Kind.NOTE, action, peers={event["node"]}))
        if event.get("ignored") == _NON_VOTING_REASON and not self._is_hidden(event, kind):
            text = f"ignores {kind.title()}({event['ballot']}): its disk does not vote"
            return self._group(SlotRow(Kind.NOTE, text, peers={event["node"]}))
        is_shown = (
            kind == "nack"
            or (kind in _REPLIES and "ignored" not in event)
            or (kind == "commit" and event.get("cause") in self._facts.useful)
        )
        if not is_shown or self._is_hidden(event, kind):
            return None
        row = self._row(event, kind, event["source"], event["node"])
        row = self._group(row, moves=kind in {"promise", "accepted"})
        self._last_replies[event["node"]] = row
        _add_arrival(row, event)
        return row

    def _is_hidden(self, event: Event, kind: str) -> bool:
        """Return whether a message concerns only a workload, or is a detail of a pre-vote."""
        if event_id_of(event) in self._required:
            return False
        if kind in {"prevote", "route"}:
            return event_id_of(event) not in self._facts.pre_votes
        if kind == "forward":
            return bool(self._workloads) and not (self._open_calls or self._open_changes)
        return kind in _PHASE_2 and event["slot"] in self._workload_slots

    def _row(self, event: Event, kind: str, source: str, to: str) -> SlotRow:
        is_reply = kind in _REPLIES
        hub, peer = (to, source) if is_reply else (source, to)
        row = SlotRow(Kind.MESSAGE, message_text(event, kind, self._facts), None, hub, is_reply)
        row.peers.add(peer)
        row.message_kind = kind
        row.ballot = event.get("ballot")
        opened = self._opened.get((event["slot"], event.get("ballot", "")))
        if kind in _PHASE_2 and opened is not None and _is_routine(opened):
            row.slot = event["slot"]
        return row

    # --- clients ----------------------------------------------------------------------

    def _client(self, event: Event) -> SlotRow | None:
        match event["event"]:
            case "command_invoked":
                return self._invoked(event)
            case "commands_received":
                self._commands |= {(c["session"], c["number"]): c for c in event["commands"]}
                workloads = map(self._facts.workload_of_command, event["commands"])
                self._workloads |= {UPKEEP, CHANGE}.intersection(workloads)
                for change in (c for c in event["commands"] if c["op"] in labels.EPOCH_ENDS):
                    self._open_changes.add((change["session"], change["number"]))
                    row = SlotRow(Kind.MESSAGE, labels.command_label(change), None, "client")
                    row.peers.add(event["node"])
                    return self._append(row)
            case "commands_answered":
                rows = [self._answered(event["node"], result) for result in event["results"]]
                return next(filter(None, rows), None)
            case "watch_replied":
                row = SlotRow(Kind.MESSAGE, labels.watch_label(event), None, event["node"])
                row.peers.add("client")
                return self._append(row)
            case "command_completed" if event["operation"] in self._open_calls:
                self._open_calls.remove(event["operation"])
                if event["outcome"] != "ok":
                    row = self._note(failure_text(event, self._facts))
                    self._failed_at[row] = self._facts.calls[event["operation"]]["to"]
                    return row
            case "command_completed" if event["operation"] in self._facts.calls:
                return self._workload_call_ended(self._facts.calls[event["operation"]])
            case _:
                pass
        return None

    def _invoked(self, event: Event) -> SlotRow | None:
        if workload := workload_of(event):
            if workload in self._workloads:
                return None
            self._workloads.add(workload)
            self._workload_starts[workload] = self._note("A workload starts.")
            return self._workload_starts[workload]
        self._open_calls.add(event["operation"])
        row = SlotRow(Kind.MESSAGE, labels.command_label(event), None, "client")
        row.peers.add(event["to"])
        if "session" in event:
            name = event["session"], event["number"]
            self._writes[name] += 1
            if self._writes[name] > 1:
                row.remarks["retry: same session and number"] = set()
        return self._append(row)

    def _workload_call_ended(self, invoked: Event) -> SlotRow | None:
        """Summarise a workload after its last call."""
        workload = workload_of(invoked)
        self._open_workload_calls[workload] -= 1
        if workload is None or self._open_workload_calls[workload]:
            return None
        summary = self._facts.workload_summary(workload)
        start = self._workload_starts[workload]
        if self._section[-1:] != [start]:
            return self._note(summary)
        start.text = summary
        return start

    def _answered(self, node: str, result: Event) -> SlotRow | None:
        self._open_changes.discard((result["session"], result["number"]))
        command = self._commands.get((result["session"], result["number"]))
        if command is None or self._facts.workload_of_command(command):
            return None
        row = SlotRow(Kind.MESSAGE, labels.result_label(command, result), None, node)
        row.peers.add("client")
        if result.get("repeated"):
            row.remarks["stored result"] = set()
        return self._append(row)

    # --- leaders, slots and faults ----------------------------------------------------

    def _change(self, event: Event) -> SlotRow | None:
        match event["event"]:
            case "step_started":
                if event.get("stop"):
                    # The earlier sections are already printed, so they must get no further rows.
                    self._first_open_section = len(self._sections)
                self._sections.append([SlotRow(Kind.STEP, narrate(event))])
                return self._sections[-1][0]
            case "fault_applied" | "fault_undone" | "failpoint_hit":
                return self._fault(event)
            case "leader_elected":
                return self._remark_on_reply(event, f"{event['node']} leads")
            case "node_exited" if event["exit_code"] not in {0, KILLED}:
                return self._note(narrate(event), Kind.FAULT)
            case "leader_resigned" | "leases_timed_out":
                return self._note(narrate(event))
            case "replacement_started" | "disk_changed" | "replacement_finished":
                self._workloads.add(REPLACEMENT)
                if event.get("change") == "new":
                    self._with_unused_disk.add(event["of"])
                elif event.get("change") == "restored":
                    self._with_unused_disk.discard(event["of"])
                self._sections.append([SlotRow(Kind.FAULT, replacement_text(event))])
                return self._sections[-1][0]
            case "epoch_started":
                self._applied[event["node"]] = event["slot"]
                return self._epoch_started(event)
            case "multi_recovered" | "snapshot_installed":
                self._applied[event["node"]] = event["slot"]
                return self._storage(event)
            case "checkpoint_persisted":
                return self._storage(event)
            case _:
                return self._slot_change(event)

    def _epoch_started(self, event: Event) -> SlotRow:
        """Group the nodes that enter an epoch. List none above the message that makes it do so."""
        row = SlotRow(Kind.NOTE, epoch_text(event, self._facts), peers={event["node"]})
        key = id(self._section), row.hub, row.text, row.fate
        kept = self._groups.get(key)
        later = takewhile(lambda other: other is not kept, reversed(self._section))
        is_reported_later = any(
            o.message_kind in _KINDS_WITH_CHOSEN_VALUES and row.peers <= o.peers for o in later
        )
        if is_reported_later and self._keeps_disks(event["epoch"]):
            self._groups.pop(key, None)
        return self._group(row)

    def _keeps_disks(self, epoch: int) -> bool:
        """Return whether an epoch began with a change of voters, or after a full epoch."""
        return epoch in self._facts.changed_epochs or epoch in self._facts.rolled_epochs

    def _slot_change(self, event: Event) -> SlotRow | None:
        match event["event"]:
            case "slot_opened":
                return self._slot_opened(event)
            case "multi_persisted" if event["accepted"] is not None:
                return self._voted(event)
            case "slot_learned" if "acceptors" in event:
                return self._chosen(event)
            case "slot_applied":
                self._applied[event["node"]] = event["slot"]
            case _:
                pass
        return None

    def _slot_opened(self, event: Event) -> SlotRow | None:
        node = event["node"]
        slot = event["slot"]
        self._opened[slot, event["ballot"]] = event
        workload = self._facts.workload_of_batch(event["value"])
        (self._change_slots.add if workload == CHANGE else self._change_slots.discard)(slot)
        if workload:
            self._workload_slots.add(slot)
            return None
        self._workload_slots.discard(slot)
        if event["origin"] == "gap":
            return self._note(
                f"No Promise reported slot {slot_name(slot)}: {node} fills the gap with a no-op."
            )
        if event["origin"] == "reported":
            label = self._facts.label(event["value"])
            return self._note(
                f"{node} must propose {label} in slot {slot_name(slot)} again: it may be chosen."
            )
        return None

    def _voted(self, event: Event) -> SlotRow | None:
        """Point out a value that is chosen although its leader never finds out."""
        facts = self._facts
        slot = event["slot"]
        ballot = event["accepted"]["ballot"]
        votes = self._votes.setdefault((slot, ballot), set())
        voters = facts.voters(slot, ballot)
        if event["node"] not in voters:
            return None
        is_new = event["node"] not in votes
        votes.add(event["node"])
        is_shown = (slot, ballot) not in facts.counted_votes and slot not in self._workload_slots
        if not (is_new and is_shown and len(votes) == majority(len(voters))):
            return None
        text = (
            f"Slot {slot_name(slot)} is chosen: {names(votes)} accepted it in one ballot. "
            "No node knows that yet."
        )
        return self._note(text, Kind.CHOSEN)

    def _chosen(self, event: Event) -> SlotRow | None:
        node = event["node"]
        slot = event["slot"]
        row = self._remark_on_reply(event, "chosen")
        if row is not None:
            row.kind = Kind.CHOSEN
            awaited = self._applied.get(node, 0) + 1
            earlier = awaited, event["ballot"]
            if awaited < slot and earlier not in self._facts.counted_votes:
                note = self._note(
                    f"{node} cannot apply slot {slot_name(slot)} before slot {slot_name(awaited)}."
                )
                note.events.add(event_id_of(event))
        return row

    def _remark_on_reply(self, event: Event, remark: str) -> SlotRow | None:
        """Mark the reply that completed a quorum."""
        row = self._last_replies.get(event["node"])
        if row is not None:
            voters = self._facts.counted_voters(event["slot"], event["ballot"])
            if voters != self._facts.voters(event["slot"], event["ballot"]):
                remark += ", by a wrong list"
            vote_count = len(set(event["acceptors"]).intersection(voters))
            remark += " without a majority" * (vote_count < majority(len(voters)))
            row.remarks[f"{vote_count} of {len(voters)}: {remark}"] = set()
        return row

    def _storage(self, event: Event) -> SlotRow | None:
        node = event["node"]
        slot = event["slot"]
        if event["event"] == "checkpoint_persisted":
            epochs = self._facts.epochs
            is_implied = epochs.is_start(slot) and self._keeps_disks(epochs.of(slot))
            if slot in self._workload_slots or is_implied:
                return None
            text = f"wrote a checkpoint at slot {slot_name(slot)}"
        elif event["event"] == "snapshot_installed":
            text = f"installed the snapshot and jumped to slot {slot_name(slot)}"
        elif event["incarnation"] == 1:
            return None
        else:
            self._down.discard(node)
            text = f"restarted from disk: {disk_text(event)}"
            if node in self._with_unused_disk:
                self._with_unused_disk.remove(node)
                text = "started on the new disk, with no record of earlier promises or votes"
        is_restart = event["event"] == "multi_recovered"
        return self._group(SlotRow(Kind.NOTE, text, peers={node}, is_restart=is_restart))

    def _fault(self, event: Event) -> SlotRow | None:
        name = event["event"]
        fault = event.get("fault", "")
        is_undone = name == "fault_undone"
        is_repair = name in {"fault_undone", ENDING}
        if event.get("mechanism") == "failpoint":
            return None
        self._is_fault_starting = name == STARTING
        if name not in TRANSITIONS:
            self._fault_count += -1 if is_undone else 1
        # Two cases need no row. A filter rule for selected message kinds is visible in the rows of
        # the affected messages. The end of a crash is visible in the row of the node's restart.
        is_selective = fault in {"hold", "cut one way"} and "kinds" in event["detail"]
        if (is_selective and not (is_repair and fault == "hold")) or (
            is_undone and fault in CRASHES and self._down.isdisjoint(event["targets"])
        ):
            return None
        row = fault_row(SlotRow, event)
        if is_undone and fault == "hold":
            row.text = "The held messages are released."
        elif is_undone and fault in CRASHES:
            self._down.difference_update(event["targets"])
        self._down |= row.peers
        if is_repair or (name == STARTING and fault in LINK_FAULTS):
            self._first_open_section = len(self._sections)
        # A client notices a crash before the orchestrator logs it, even in the simulator.
        section = [row]
        latest = self._sections[-1]
        while latest and self._failed_at.get(latest[-1]) in row.peers:
            section.insert(1, latest.pop())
        self._sections.append(section)
        return row
