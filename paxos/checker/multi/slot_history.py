"""The single-decree rules' view of one projected slot."""

import copy
from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from typing import Final

from paxos.checker.facts import FactSink
from paxos.checker.gaps import Gaps
from paxos.checker.history import Durable, History, InstanceHistory, value_key
from paxos.checker.log import Log
from paxos.checker.multi.labels import with_batch_labels
from paxos.checker.multi.log_facts import LogFacts
from paxos.checker.multi.projection import Slot
from paxos.checker.multi.rival_quorums import rival_quorums
from paxos.checker.multi.tally import Tally
from paxos.checker.multi.voters import Voters
from paxos.checker.order.happened_before import Order
from paxos.checker.order.keys import START
from paxos.checker.rules import RULES
from paxos.checker.rules.findings import Findings
from paxos.events import Event, event_id_of, node_key

SLOT_RULES: Final = tuple(name for name in RULES if name != "R7")
"""R7 is about the answer to a proposal. For the answer to a command, L3 takes its place."""


class _SlotOrder(Order):
    """The happened-before relation of the real log, applied to the events of one slot."""

    def __init__(self, real: Order, place_of: Callable[[Event], int], events: list[Event]) -> None:
        self.events = events
        self._place_of = place_of
        self._count_up_to = real._count_up_to
        self._changes = real._changes
        self._index = real._index

    def place(self, event: Event) -> int:
        # A rule also cites a real event: the start of a node whose disk does not vote.
        return int(event["place"]) if "place" in event else self._place_of(event)

    def before(self, earlier: Event, later: Event) -> bool:
        # An earlier part of the run passes on too few events to trace a chain of messages.
        if (place := self.place(earlier)) < 0:
            return place <= self.place(later)
        return super().before(earlier, later)


class SlotContext:
    """The data that the histories of all slots share."""

    def __init__(
        self, log: Log, tally: Tally, gaps: Gaps, log_facts: LogFacts, voters: Voters
    ) -> None:
        self.voters = voters
        self.log = log
        self.tally = tally
        self.log_facts = log_facts
        self.gaps = gaps
        # This copy adds a gap at the start of every node's log. With it, a rule concludes nothing
        # from the absence of an event.
        self.gaps_at_start = copy.copy(gaps)
        self.gaps_at_start.nodes = {
            node: replace(node_log, gaps=[(START, "the log begins later"), *node_log.gaps])
            for node, node_log in gaps.nodes.items()
        }
        self._non_voting: dict[int, dict[str, Event | None]] = {}

    def non_voting(self, epoch: int) -> dict[str, Event | None]:
        """Return each node's first start on a disk that has no vote in an epoch."""
        if epoch not in self._non_voting:
            starts: dict[str, Event | None] = {}
            self._non_voting[epoch] = starts
            for process, event in self.log_facts.starts.items():
                if not self.log_facts.may_vote(process, epoch):
                    starts.setdefault(process[0], event)
        return self._non_voting[epoch]


class SlotHistory(History):
    """The history of one slot, as the only instance of a run.

    Args:
        is_partial: whether events from before the log may matter.
    """

    def __init__(self, context: SlotContext, slot: Slot, *, is_partial: bool) -> None:
        self._context = context
        self._slot = slot
        self._is_partial = is_partial
        self._epoch = context.log_facts.epochs.of(slot.number)
        self.other_implementations = frozenset()
        self.logs_requests = True
        self.internal_senders = set()
        super().__init__(context.log)

    def _survey(self, log: Log, *, silence_is_gap: bool) -> tuple[Order, Gaps, list[int]]:
        del log, silence_is_gap
        context = self._context
        gaps = copy.copy(context.gaps_at_start if self._is_partial else context.gaps)
        # Without members, the rules count no quorum.
        gaps.members = voters = context.voters.of(self._epoch)  # type: ignore[misc]
        self.spares = tuple(node for node in context.gaps.members if voters and node not in voters)
        gaps.non_voting = context.non_voting(self._epoch) | dict.fromkeys(self.spares)
        order = _SlotOrder(context.tally.order, context.tally.place, self._slot.events)
        return order, gaps, [self._slot.number]

    def _fill(self) -> None:
        number = self._slot.number
        for event in self._slot.events:
            if event["event"] in {"state_persisted", "state_recovered"}:
                durable = Durable(event, event["promised"], event["accepted"])
                self._take_durable(event["node"], number, durable)
            else:
                self._take(event)
        instance = self.instances[number]
        instance.has_learner_input_without_cause |= any(map(_has_no_source, instance.learned))

    @cached_property
    def all_complete(self) -> bool:
        """Whether the logs of the voters and of the spares are complete."""
        members = self._context.gaps.members
        return bool(members) and all(self.nodes[node].is_complete for node in members)

    @property
    def has_two_choices(self) -> bool:
        """Whether two different values are chosen."""
        return len({value_key(c.value) for c in self.instances[self._slot.number].chosen}) > 1

    @cached_property
    def rivals(self) -> Event | None:
        """Two quorums for different values, if a wrong list of voters explains them."""
        context = self._context
        if not self.members or not context.voters.has_changed:
            return None
        quorums = rival_quorums(self._slot, self.members, context.gaps.members)
        return quorums and quorums | {"sentence": self.reworded(quorums["sentence"])}

    def votes_at(self, node: str, step: Event | Durable) -> bool:
        """Return whether a node is a voter of this slot's epoch, and took a step on its voting disk."""
        if node not in self.non_voting:
            return True
        if node in self.spares:
            return False
        event = step.event if type(step) is Durable else step
        return self._context.log_facts.may_vote((node, event["incarnation"]), self._epoch)

    def had_nothing_before(self, node: str, event: Event) -> bool:
        """Return whether the log accounts for everything that a disk holds in this slot."""
        log_facts = self._context.log_facts
        return not self._is_partial and (node, event["incarnation"]) not in log_facts.joined_late

    def reworded(self, sentence: str) -> str:
        """Return a rule's sentence with this slot's batches in their short form."""
        return with_batch_labels(sentence, self._slot.opened + self._slot.replayed)

    def trigger_of(self, rule: str, event: Event) -> tuple[str, str] | None:
        """Return the message that made a node propose (R4) or learn (R5), if the log shows it.

        Returns:
            The ID of the event that sent it, and a clause that names it and its sender.
        """
        kind, verb = ("promise", "propose") if rule == "R4" else ("accepted", "learn the value")
        causes = [
            log_event["cause"]
            for log_event in self._slot.events
            if log_event["event"] == f"{kind}_received"
            and "cause" in log_event
            and "ignored" not in log_event
            if (log_event["node"], log_event["ballot"]) == (event["node"], event["ballot"])
            if log_event["place"] < event["place"]
        ]
        cause = event.get("learned_from") or (causes[-1] if causes else "")
        if not cause or not self._context.tally.is_in_log(cause):
            return None
        sent = self._context.tally.event(cause)
        message = sent["event"].removeprefix("multi_").removesuffix("_sent").title()
        return cause, f"the {message} from {sent['node']} ({cause}) made {event['node']} {verb}"

    @cached_property
    def _sent(self) -> dict[str, Event]:
        return {event_id_of(event): event for event in self._slot.events if "to" in event}

    def find(self, name: str) -> Event | None:
        """Return the message that the event with this ID sent in this slot, if any."""
        return self._sent.get(name)


def _has_no_source(learned: Event) -> bool:
    return not learned["acceptors"] and "learned_from" not in learned


def has_earlier_ballot(slot: Slot, log_facts: LogFacts) -> bool:
    """Return whether a value was proposed at a ballot whose phase 1 began before the log."""
    epoch = log_facts.epochs.of(slot.number)
    return log_facts.has_past and any((epoch, b) not in log_facts.begun for b in slot.proposed)


def apply_slot_rules(
    context: SlotContext, slot: Slot, on_fact: FactSink | None = None
) -> tuple[SlotHistory, list[Findings]]:
    """Apply the single-decree rules to a slot. The findings are in the order of ``SLOT_RULES``."""
    history = SlotHistory(context, slot, is_partial=slot.began_earlier)
    _supply_quorums(history.instances[slot.number])
    findings = []
    for name in SLOT_RULES:
        if name == "R4" and not slot.began_earlier and has_earlier_ballot(slot, context.log_facts):
            rule_findings = RULES[name][1](SlotHistory(context, slot, is_partial=True), on_fact)
            rule_findings.checked_count = 0
        else:
            rule_findings = RULES[name][1](history, on_fact)
        if name == "R5":
            rule_findings.violations = [
                v for v in rule_findings.violations if _is_proven(history, v.at)
            ]
        if name == "agreement" and rule_findings.violations and history.rivals:
            first = rule_findings.violations[0]
            lead = f"{first.sentence}." if history.has_two_choices else "two values are learned:"
            sentence = f"{lead} {history.rivals['sentence']}"
            rule_findings.violations[0] = replace(first, sentence=sentence)
        findings.append(rule_findings)
    return history, findings


def _supply_quorums(instance: InstanceHistory) -> None:
    """Fill in the quorum of each learned value that lacks one: the first quorum to choose it."""
    for event in instance.learned:
        # A Commit names no acceptors, so R5 lists the quorum that the sender counted. Those
        # acceptors voted at that ballot, but not necessarily for this value.
        event["is_quorum_indirect"] = True
        if event["acceptors"]:
            continue
        for chosen in instance.chosen:
            if chosen.value == event["value"]:
                event["ballot"] = chosen.ballot
                event["acceptors"] = sorted(chosen.acceptances, key=node_key)
                break


def _is_proven(history: History, learned: Event) -> bool:
    """Return whether a violation of R5 stands even if the sender's quorum is among lost events."""
    is_direct = "learned_from" not in learned and learned["acceptors"]
    return bool(is_direct or (history.all_complete and history.lost_before(learned) is None))
