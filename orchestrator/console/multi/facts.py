"""Facts about a whole run, which the message flow needs before it places the first row.

A workload is a scenario step that generates many client calls. An epoch is a range of slots with
fixed voters and disks.
"""

from collections import Counter
from collections.abc import Sequence
from typing import Final

from orchestrator.console.multi.labels import EPOCH_ENDS, batch_label, counted, slot_range
from orchestrator.console.multi.pre_votes import shown_pre_votes
from orchestrator.console.multi.upkeep import is_upkeep
from paxos.events import Event, event_id_of
from paxos.events.multi.epochs import Epochs
from paxos.events.multi.slots import slot_name
from paxos.runner.multi.replace_interface import READ_KEY, VOTERS_READ_KEY
from paxos.runner.multi.workload import CLIENT_PREFIX

FATES: Final = {"message_held": "held", "message_dropped": "lost"}
REPLACEMENT: Final = "replacement"
"""The name under which the reads of replacements count as a workload, so that they get no rows."""
CHANGE: Final = "change"
"""The same for the reads of ``add`` and ``remove``."""
UPKEEP: Final = "upkeep"
"""The same for the renewals of external clients, and for pulses (see ``upkeep``)."""


def kind_of(event: Event, suffix: str) -> str | None:
    """Return the kind of message that an event sends or receives, such as ``prepare``."""
    name: str = event["event"]
    is_message = name.startswith("multi_") and name.endswith(suffix)
    return name.removeprefix("multi_").removesuffix(suffix) if is_message else None


def workload_of(invoked: Event) -> str | None:
    """Return the workload that a ``command_invoked`` event belongs to, if any."""
    client: str = invoked["client"]
    return client.partition(".")[0] if client.startswith(CLIENT_PREFIX) else None


def _external_workload(command: Event) -> str | None:
    if is_upkeep(command):
        return UPKEEP
    reads = {("get", READ_KEY): REPLACEMENT, ("get", VOTERS_READ_KEY): CHANGE}
    key = command["key"]
    return reads.get((command["op"], key)) if isinstance(key, str) else None


class Facts:
    """Indexes of a run's events.

    Attributes:
        sent: the events that send a message, by their ID.
        received: the IDs in ``sent`` whose message arrived.
        useful: the IDs in ``sent`` whose message made a node learn a slot or install a snapshot.
        pre_votes: the IDs of the sent PreVotes and the received Routes that get a row.
        fates: maps an ID in ``sent`` to what a message filter did to that message.
        calls: the ``command_invoked`` events, by operation number.
        counted_votes: the (slot, ballot) pairs for which the leader saw that a majority accepted.
        rolled_epochs: the epochs that began because the epoch before had no slot left.
        changed_epochs: the other epochs that a ``voters`` command was sent to start.
    """

    def __init__(self, events: Sequence[Event]) -> None:
        self._by_type: dict[str, list[Event]] = {}
        for event in events:
            self._by_type.setdefault(event["event"], []).append(event)
        started = self.of("run_started")
        self.members: list[str] = list(started[0]["members"]) if started else []
        self.epochs = Epochs.from_events(self.of("node_started"))
        self._voters_by_epoch = {
            event["epoch"]: event.get("voters", self.members)
            for event in reversed(self.of("epoch_started"))
        }
        self._voters_by_leader: dict[tuple[str, int], list[str]] = {
            (event["ballot"], self.epochs.of(event["slot"])): event.get("voters", self.members)
            for event in self.of("leader_elected", "slot_opened")
        }
        self.sent = {event_id_of(e): e for e in events if kind_of(e, "_sent")}
        self.received = {e.get("cause") for e in events if kind_of(e, "_received")}
        learned = self.of("slot_learned", "snapshot_installed")
        self.useful = {e["learned_from"] for e in learned if "learned_from" in e}
        self.pre_votes = shown_pre_votes(events)
        self.counted_votes = {(e["slot"], e.get("ballot")) for e in learned}
        self.fates = {e["message"]: FATES[e["event"]] for e in self.of(*FATES)}
        self.calls = {call["operation"]: call for call in self.of("command_invoked")}
        listing = [e for e in self.of("slot_opened", "slot_learned") if "commands" in e]
        self._batches = {str(e["value"]): e["commands"] for e in listing}
        self.rolled_epochs = {
            self.epochs.of(event["slot"]) + 1
            for event in self.of("slot_applied", "multi_recovered", "snapshot_installed")
            if self._fills_epoch(event)
        }
        self.changed_epochs = {
            command["expected"] + 1
            for receipt in self.of("commands_received")
            for command in receipt["commands"]
            if command["op"] == "voters"
        } - self.rolled_epochs
        causes = {event_id_of(call): workload_of(call) for call in self.calls.values()}
        self._workloads = {
            (command["session"], command["number"]): (
                causes.get(command["cause"]) if "cause" in command else _external_workload(command)
            )
            for receipt in self.of("commands_received")
            for command in receipt["commands"]
        }

    def of(self, *types: str) -> list[Event]:
        """Return the events of these types, grouped by type and in log order within each group."""
        return [event for name in types for event in self._by_type.get(name, ())]

    def _fills_epoch(self, event: Event) -> bool:
        """Return whether a node reaches an epoch's last slot, in which no command ends the epoch."""
        slot = event["slot"]
        return self.epochs.is_last(slot) and not any(
            command["op"] in EPOCH_ENDS and command["expected"] == self.epochs.of(slot)
            for command in self.commands(event.get("value")) or ()
        )

    def voters(self, slot: int, ballot: str) -> list[str]:
        """Return a slot's voters. If its epoch began before the log, take the leader's word."""
        return self._voters_by_epoch.get(self.epochs.of(slot)) or self.counted_voters(slot, ballot)

    def counted_voters(self, slot: int, ballot: str) -> list[str]:
        """Return the nodes that a ballot's leader takes for the voters of a slot."""
        return self._voters_by_leader.get((ballot, self.epochs.of(slot)), self.members)

    def commands(self, value: object) -> list[Event] | None:
        """Return the commands of a logged batch, or ``None`` if it was not proposed in this run."""
        return self._batches.get(str(value))

    def label(self, value: object) -> str:
        """Return the short name of a logged batch."""
        commands = self.commands(value)
        if commands is None:
            return "an earlier batch"
        return batch_label(
            sorted(commands, key=lambda c: _external_workload(c) in {UPKEEP, CHANGE})
        )

    def workload_of_command(self, command: Event) -> str | None:
        """Return the workload that sent a command, if any."""
        return self._workloads.get((command["session"], command["number"]))

    def workload_of_batch(self, value: object) -> str | None:
        """Return a batch's workload, or ``None`` unless all of its commands come from workloads."""
        workloads = [self.workload_of_command(command) for command in self.commands(value) or ()]
        if not workloads or not all(workloads):
            return None
        return min(
            workloads, key=lambda name: (name == UPKEEP, name == CHANGE, name == REPLACEMENT)
        )

    def workload_summary(self, workload: str) -> str:
        """Describe a workload's calls, their results, and the slots that they filled."""
        calls = {n: call for n, call in self.calls.items() if workload_of(call) == workload}
        ends = [event for event in self.of("command_completed") if event["operation"] in calls]
        clients = counted(len({call["client"] for call in calls.values()}), "client")
        operations = _tally([c["op"] for c in calls.values()], ("put", "get", "cas", "delete"))
        outcomes = _tally([end["outcome"] for end in ends], ("ok", "failed", "unknown"))
        text = f"Workload: {clients} made {counted(len(calls), 'call')} ({operations}): {outcomes}."
        applied = {event["slot"]: event["value"] for event in self.of("slot_applied")}
        sizes = {
            slot: len(self.commands(value) or ())
            for slot, value in applied.items()
            if self.workload_of_batch(value) == workload
        }
        if not sizes:
            return text
        text += (
            f" They went into {slot_range(min(sizes), max(sizes))},"
            f" with up to {counted(max(sizes.values()), 'command')} in a slot."
        )
        checkpoints = {event["slot"] for event in self.of("checkpoint_persisted")} & sizes.keys()
        if checkpoints:
            text += (
                f" Checkpoints: {len(checkpoints)}, the last at slot {slot_name(max(checkpoints))}."
            )
        return text


def _tally(labels: Sequence[str], order: Sequence[str]) -> str:
    counts = Counter(labels)
    return ", ".join(f"{counts[label]:,} {label}" for label in order if counts[label])
