"""The message flow of a run: its log events as rows, with equal messages grouped.

A request is listed when it is sent, and a reply when it is received, because a proposer
acts only on the replies that reach it. :mod:`.flow_text` shortens and prints the rows.

A step is one action of the scenario. A message's fate is what a message filter did to it: held,
lost or released.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final

from orchestrator.console.acceptor_actions import add_action, unshown_actions
from orchestrator.console.fault_phases import IS_DELAYED, IS_LEAKED, STARTING, TRANSITIONS
from orchestrator.console.fault_text import delay_text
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
from paxos.events.class_errors import is_class_error
from paxos.events.event_format import NO_BALLOT
from paxos.events.faults import LINK_FAULTS
from paxos.events.fold import empty, fold, quorum
from paxos.events.narration import show
from paxos.events.quorums import phase_sizes
from paxos.events.rules import OWN_CLASSES
from paxos.events.wording import display_text
from paxos.runner.backend import KILLED

_REQUESTS: Final = frozenset({"prepare", "accept", "learn"})
_REPLIES: Final = frozenset({"promise", "accepted", "nack"})
_FATES: Final = {"message_held": "held", "message_dropped": "lost", "message_released": "released"}
_EFFECTS: Final = frozenset(
    {"state_persisted", "value_learned", "propose_answered", "timer_set", "timer_cancelled"}
    | {"message_held", "message_dropped", "message_delayed", "message_duplicated"}
)
"""Besides the ``*_sent`` events, the events that result from a node's latest input."""
_DISK_EVENTS: Final = frozenset(
    {"run_started", "node_started", "node_ready", "disk_read"}
    | {"state_recovered", "state_persisted", "accepted_sent"}
)
_GROUP_KEY: Final = attrgetter("text", "instance", "hub", "fate")
_BLANK_DISK: Final[Event] = {"promised": NO_BALLOT, "accepted": None}
LOST_DISKS: Final = {"lose": "disk lost", "corrupt": "disk damaged"}


class Flow:
    """The rows of a run, and what its acceptors have on disk at the end.

    Args:
        events: the run's events, as :class:`.fault_phases.FaultPhases` arranges them.
        instances: the instances to show.
        required: the IDs of events that must have a row, even if their kind is usually hidden.
        is_manual: whether messages are delivered only by steps of the scenario.
    """

    def __init__(
        self,
        events: Sequence[Event],
        instances: Collection[int],
        required: Collection[str] = (),
        *,
        is_manual: bool = False,
    ) -> None:
        self.required = required
        self.instances = sorted(instances)
        events = [e for e in events if e.get("instance", 0) in {0, *instances}]
        self._sent = {event_id_of(e): e for e in events if _kind_of(e, "_sent")}
        self._received = {e.get("cause") for e in events if _kind_of(e, "_received")}
        # A node does not log the receipt of the message on which a user's class failed.
        self._failed_nodes = {e["node"] for e in events if is_class_error(e)}
        self._crossings = crossings(events)
        causes = {e.get("cause") for e in events}
        self._unreceived = {
            request["operation"]: request["to"]
            for request in events
            if request["event"] == "propose_invoked" and event_id_of(request) not in causes
        }
        self._filtered_messages = {e["message"] for e in events if e["event"] in _FATES}
        self._is_manual = is_manual
        self._actions = unshown_actions(events) if is_manual else {}
        self._may_lose = is_manual
        self._runs_own_classes = any(e.get("variant") == OWN_CLASSES for e in events)
        self._state = empty()
        self._lost_disks: dict[str, str] = {}
        # The learned records on disk, by node and instance.
        self._learned: dict[str, dict[int, Event | None]] = {}
        self._recovered: set[str] = set()
        # Each step and each fault starts a section. Rows are grouped only within a section.
        self._sections: list[list[Row]] = [[]]
        self._last_fault = 0
        # Maps an event ID to that event's section. Also maps (node, instance) to the section of
        # the node's latest event in that instance.
        self._section_of: dict[object, int] = {}
        self._input_section: dict[str, int] = {}
        self._latest_instance: int | None = None
        self._first_stuck_learn: dict[int | None, object] = {}
        self._down: set[str] = set()
        self._section = self._sections[0]
        for event in events:
            self._add(event)

    @property
    def members(self) -> list[str]:
        """The nodes of the cluster."""
        return list(self._state["members"])

    @property
    def message_count(self) -> int:
        """The number of protocol messages that were sent in the shown instances."""
        return len(self._sent)

    def rows(self) -> Iterator[Row]:
        """Yield the rows. Instances are independent, so each section lists them one by one."""
        for section in self._sections:
            # A row that has no instance stays directly after the row before it.
            instance_of_row = {}
            instance = 0
            for row in section:
                instance = row.instance or instance
                instance_of_row[row] = instance
            for _, part in groupby(section, attrgetter("is_restart")):
                yield from sorted(part, key=instance_of_row.__getitem__)

    def disks(self, instance: int) -> dict[str, list[str]]:
        """Return each final state of an instance, with the nodes that have it on disk."""
        disks = self._state["instances"].get(str(instance), {}).get("disks", {})
        nodes_by_text: dict[str, list[str]] = {}
        for node in self.members:
            disk = disks.get(node, _BLANK_DISK)
            disk = {**disk, "learned": self._learned.get(node, {}).get(instance)}
            nodes_by_text.setdefault(self._lost_disks.get(node) or disk_text(disk), []).append(node)
        return nodes_by_text

    def _add(self, event: Event) -> None:
        if event["event"] in TRANSITIONS:
            self._fault(event)
            return
        self._section = self._sections[self._section_index(event)]
        row = self._row_for(event)
        if row is None and event_id_of(event) in self.required:
            row = self._append(Row(Kind.NOTE, narrate(event), event.get("instance")))
        if row is not None:
            row.events.add(event_id_of(event))
        if event["event"] in _DISK_EVENTS:
            self._follow_disks(event)
        self._follow_learned(event)

    def _section_index(self, event: Event) -> int:
        """Return the section of an event.

        The scenario may start its next step while the previous step's proposal is still running.
        A message then stays with the step that caused it, unless a fault came in between.
        The events of one node in one instance always keep their order.
        """
        name = event["event"]
        node = event["node"]
        latest = len(self._sections) - 1
        node_and_instance = (node, event.get("instance"))
        if self._is_manual:
            section = latest
        elif name.endswith("_sent") or name in _EFFECTS:
            section = self._input_section.get(node, latest)
        else:
            section = self._section_of.get(event.get("cause"), latest)
        section = max(section, self._section_of.get(node_and_instance, 0), self._last_fault)
        if not name.endswith("_sent") and name not in _EFFECTS:
            self._input_section[node] = section
        if name == "node_started":
            self._last_fault = latest
            self._down.discard(node)
        self._section_of[node_and_instance] = section
        self._section_of[event_id_of(event)] = section
        return section

    def _row_for(self, event: Event) -> Row | None:
        name = event["event"]
        node = event["node"]
        instance = event.get("instance")
        if _kind_of(event, "_sent") in {"prepare", "accept"}:
            return self._request(event)
        if _kind_of(event, "_received") in {*_REPLIES, "learn"}:
            return self._receipt(event)
        if action := self._actions.get(event_id_of(event)):
            row = Row(Kind.NOTE, action, instance, ballot=event["ballot"], peers={node})
            return add_action(self._section, row)
        if name in _FATES and event["message"] in self._sent:
            return self._filter_row(event)
        match name:
            case "step_started":
                if event.get("stop"):
                    # The earlier sections are already printed, so they must get no further rows.
                    self._last_fault = len(self._sections)
                return self._start_section(Row(Kind.STEP, narrate(event)))
            case "fault_applied" | "fault_undone" | "failpoint_hit":
                return self._fault(event)
            case "node_exited" if event["exit_code"] not in {0, KILLED}:
                return self._start_section(Row(Kind.FAULT, narrate(event)))
            case "state_recovered" | "node_ready":
                return self._restart(event)
            case "propose_invoked":
                self._latest_instance = instance
                text = f"propose {show('value', event['value'])}"
                return self._append(
                    Row(Kind.MESSAGE, text, instance, "client", peers={event["to"]})
                )
            case "propose_completed" if event["operation"] in self._unreceived:
                text = f"The request did not reach {self._unreceived[event['operation']]}."
                return self._append(Row(Kind.NOTE, text, instance))
            case "propose_answered":
                row = Row(Kind.MESSAGE, _answer_text(event), instance, node, peers={"client"})
                return self._append(row)
            case "timeout_fired" if event["timer"] == "patience" and "have" in event:
                text = _timeout_text(event)
                return self._append(Row(Kind.NOTE, text, instance, ballot=event["ballot"]))
            case "wish_passed":
                return self._append(Row(Kind.NOTE, narrate(event), instance))
            case _:
                return None

    def _append(self, row: Row) -> Row:
        self._section.append(row)
        return row

    def _start_section(self, row: Row) -> Row:
        self._sections.append([row])
        return row

    def _group(self, row: Row, *, moves: bool = False) -> Row:
        """Merge a row into an equal row of this section, or else append it. Return the row kept.

        Args:
            moves: whether the merged row moves to the end of the section. Replies move, because
                the last reply of a group is the one that can complete a quorum.
        """
        for other in reversed(self._section):
            if _GROUP_KEY(other) == _GROUP_KEY(row):
                other.peers |= row.peers
                if moves:
                    self._section.remove(other)
                    self._section.append(other)
                return other
            if not moves and must_follow(row, other):
                break
        return self._append(row)

    def _request(self, sent: Event) -> Row:
        row = self._group(message_row(sent, sent["node"], sent["to"]))
        if "wanted" in sent and not row.messages:
            # The key moment of Paxos: the proposer gives up its own value.
            note = Row(Kind.NOTE, _adoption_text(sent), row.instance, ballot=row.ballot)
            note.events.add(event_id_of(sent))
            self._section.insert(self._section.index(row), note)
        name = event_id_of(sent)
        row.messages.add(name)
        may_have_arrived = name in self._received or sent["to"] in self._failed_nodes
        if self._may_lose and not may_have_arrived and name not in self._filtered_messages:
            row.remarks.setdefault(NEVER_REACHED, set()).add(sent["to"])
        elif name in self._crossings:
            row.remarks.setdefault(self._crossings[name], set()).add(sent["to"])
        return row

    def _receipt(self, event: Event) -> Row | None:
        kind = _kind_of(event, "_received")
        is_ignored = "ignored" in event
        if self._runs_own_classes and kind in {"promise", "accepted"}:
            # A user's code may ignore a reply without giving a reason.
            is_ignored |= "after" not in event
        is_required = event_id_of(event) in self.required
        if is_ignored and kind != "nack" and not is_required:
            return None
        new = message_row(event, event["source"], event["node"])
        if is_ignored and kind != "nack":
            new.text += ", ignored"
        row = self._group(new, moves=new.is_reply and not is_ignored)
        row.messages |= {event["cause"]} if "cause" in event else set()
        if IS_DELAYED in event or IS_LEAKED in event:
            row.remarks.setdefault(delay_text(event), set()).update(new.peers)
        if kind in {"promise", "accepted"} and not is_ignored:
            self._count_towards_majority(event, row)
        return row

    def _count_towards_majority(self, reply: Event, row: Row) -> None:
        count = len(set(reply.get("have", ())))
        if count != reply.get("quorum"):
            return
        share = f"{count} of {len(self.members)}"
        phase = 1 if reply["event"] == "promise_received" else 2
        name = f"a phase {phase} quorum" if "quorums" in self._state else "a majority"
        if count < phase_sizes(self._state)[phase - 1]:
            row.remarks[f"{share}: not {name}"] = set()
            return
        if phase == 1:
            row.remarks[f"{share}: {name}"] = set()
            return
        if all(chosen["value"] != reply["value"] for chosen in self._chosen(row.instance)):
            # The value is not chosen: a broken learner has counted replies that form no quorum.
            return
        self._join_choice(row)
        row.remarks[f"{share}: {self._chosen_text(row.instance, reply['value'])}"] = set()

    def _join_choice(self, row: Row) -> None:
        """Let a quorum's row replace the row of its choice, if the proposer learned of it at once."""
        for note in reversed(self._section):
            is_same_ballot = (note.instance, note.ballot) == (row.instance, row.ballot)
            if note.kind is Kind.CHOSEN and is_same_ballot:
                self._section.remove(note)
                row.events |= note.events
                row.kind = Kind.CHOSEN
                return
            if self._is_manual and note.ballot and not is_same_ballot:
                # The scenario has let another ballot act first, so the order is its point.
                return

    def _filter_row(self, event: Event) -> Row | None:
        """Record that a message filter held, dropped or released a message."""
        name = event["message"]
        fate = _FATES[event["event"]]
        sent = self._sent[name]
        new = message_row(sent, sent["node"], sent["to"])
        peers = set(new.peers)
        row = None
        if fate == "released":
            # The message's effects belong to the step that released it, not the step that sent it.
            self._section_of[name] = self._section_of[event_id_of(event)]
        else:
            earlier = (row for section in reversed(self._sections) for row in section)
            row = next((row for row in earlier if name in row.messages), None)
        if row is None:
            new.fate = fate
            if sent["event"] == "learn_sent" and event_id_of(event) not in self.required:
                # A Learn is resent until it arrives. Show only the first held or lost broadcast.
                broadcast = (id(self._section), _GROUP_KEY(new))
                if self._first_stuck_learn.setdefault(new.instance, broadcast) != broadcast:
                    return None
            row = self._group(new)
        row.remarks.setdefault(fate, set()).update(peers)
        row.messages.add(name)
        return row

    def _fault(self, event: Event) -> Row | None:
        self._may_lose = True
        fault = event.get("fault", "")
        is_applied = event["event"] == "fault_applied"
        is_undone = event["event"] == "fault_undone"
        if is_applied and (lost := LOST_DISKS.get(event["detail"].get("fault"))):
            self._lost_disks |= dict.fromkeys(event["targets"], lost)
        # Other rows show these: held messages, a restart, or the failpoint that killed a node.
        is_shown_elsewhere = (
            fault == "hold"
            or (fault in CRASHES and is_undone and self._down.isdisjoint(event["targets"]))
            or event.get("mechanism") == "failpoint"
        )
        if is_shown_elsewhere:
            return None
        if fault in CRASHES and is_applied:
            self._down.update(event["targets"])
        # A cut already loses messages while it is starting.
        if event["event"] != STARTING or fault in LINK_FAULTS:
            self._last_fault = len(self._sections)
        return self._start_section(fault_row(Row, event))

    def _restart(self, event: Event) -> Row | None:
        node = event["node"]
        self._lost_disks.pop(node, None)
        if event["event"] == "state_recovered":
            if (
                event["instance"] != self._latest_instance
                and event_id_of(event) not in self.required
            ):
                # The scenario has moved on from this instance.
                return None
            self._recovered.add(node)
            text = f"restarted from disk: {disk_text(event)}"
            row = Row(Kind.NOTE, text, event["instance"], peers={node}, is_restart=True)
            return self._group(row)
        if node in self._recovered:
            self._recovered.remove(node)
            return None
        if event["incarnation"] == 1 and len(self._sections) == 1:
            # The log of a trial includes each node's first start.
            return None
        return self._group(Row(Kind.NOTE, "restarted", peers={node}, is_restart=True))

    def _chosen(self, instance: int | None) -> list[Event]:
        return list(self._state["instances"].get(str(instance), {}).get("chosen", []))

    def _chosen_text(self, instance: int | None, value: object) -> str:
        is_first = self._chosen(instance)[0]["value"] == value
        return f"{show('value', value)} is {'' if is_first else 'ALSO '}chosen"

    def _follow_learned(self, event: Event) -> None:
        match event["event"]:
            case "node_started":
                self._learned.pop(event["node"], None)
            case "state_recovered":
                self._learned.setdefault(event["node"], {})[event["instance"]] = event["learned"]
            case "value_learned":
                self._learned.setdefault(event["node"], {})[event["instance"]] = event
            case "disk_read":
                learned = {row["instance"]: row.get("learned") for row in event["instances"]}
                self._learned.setdefault(event["of"], {}).update(learned)
            case _:
                pass

    def _follow_disks(self, event: Event) -> None:
        """Track the disks, and add a row when a quorum has accepted a value."""
        chosen_counts = {instance: len(self._chosen(instance)) for instance in self.instances}
        self._state = fold(self._state, event)
        for instance, count in chosen_counts.items():
            for choice in self._chosen(instance)[count:]:
                text = (
                    f"{self._chosen_text(instance, choice['value'])}: {names(choice['acceptors'])} "
                    f"({quorum(self._state)} of {len(self.members)}) have accepted it "
                    f"in ballot {choice['ballot']}."
                )
                row = Row(Kind.CHOSEN, text, instance, ballot=choice["ballot"])
                row.events.add(event_id_of(event))
                latest = max(
                    self._section_of.get((node, instance), 0) for node in choice["acceptors"]
                )
                self._sections[max(latest, self._section_of[event_id_of(event)])].append(row)


def _kind_of(event: Event, suffix: str) -> str | None:
    """Return the protocol message that an event sends or receives, such as ``prepare``."""
    kind = event["event"].removesuffix(suffix)
    return kind if kind in _REQUESTS | _REPLIES else None


def message_row(event: Event, source: str, to: str) -> Row:
    """Return the row of one message, given the event that sends or receives it."""
    kind = event["event"].partition("_")[0]
    ballot = event["ballot"]
    if kind == "promise":
        report = "nothing accepted" if event["accepted"] is None else "reports "
        text = f"Promise({ballot}), {report}{proposal_text(event['accepted'])}"
    elif kind == "nack":
        text = f"Nack({ballot}), already promised {display_text('promised', event['promised'])}"
    elif kind in {"accept", "learn"}:
        text = kind.title() + proposal_text(event)
    else:
        text = f"{kind.title()}({ballot})"
    is_reply = kind in _REPLIES
    hub, peer = (to, source) if is_reply else (source, to)
    return Row(Kind.MESSAGE, text, event["instance"], hub, is_reply, ballot, {peer})


def proposal_text(proposal: Event | None) -> str:
    """Return a ballot and a value in parentheses, or an empty text for ``None``."""
    return "" if proposal is None else f"({proposal['ballot']}, {show('value', proposal['value'])})"


def disk_text(disk: Event | None) -> str:
    """Describe a node's state on disk. ``None`` means that it has no record."""
    disk = disk or _BLANK_DISK
    promised = display_text("promised", disk["promised"])
    learned = f", learned {show('value', disk['learned']['value'])}" if disk.get("learned") else ""
    return f"promised {promised}, accepted {proposal_text(disk['accepted']) or 'nothing'}{learned}"


def _adoption_text(sent: Event) -> str:
    value = show("value", sent["value"])
    return f"{sent['node']} must propose {value}, the value of the highest ballot reported."


def _timeout_text(event: Event) -> str:
    replies = "Promises" if event["phase"] == "preparing" else "Accepted replies"
    return (
        f"{event['node']} times out in ballot {event['ballot']}: "
        f"it needs {event['quorum']} {replies} and has {len(event['have'])}."
    )


def _answer_text(event: Event) -> str:
    wanted = show("value", event["wanted"])
    if event["outcome"] == "failed":
        return f"failed: this request will not get {wanted} chosen"
    if event["outcome"] == "unknown":
        return f"outcome unknown: {wanted} may still be chosen"
    chosen = f"{show('value', event['value'])} is chosen"
    return chosen if event["yours"] else f"{chosen}; {wanted} is not"
