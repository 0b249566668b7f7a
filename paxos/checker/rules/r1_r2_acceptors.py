"""R1 (promise kept) and R2 (honest promise): the rules for an acceptor's replies.

If an acceptor accepts without raising its promise, the violation is its next Promise or Accepted
for a lower ballot. It is reported under R1, not R6.

A node that lost its disk is non-voting for good, from its first ``node_started`` with ``votes:
false``, or from the start if ``run.json`` says so. It may forget everything and skip incarnation
numbers. Its earlier acceptances still count towards a chosen value.
"""

from collections.abc import Iterable, Mapping
from typing import Final

from paxos.checker.facts import FactSink, Refused, Reported
from paxos.checker.history import (
    BallotKey,
    Durable,
    History,
    InstanceHistory,
    Pair,
    ValueKey,
    ballot_name,
    order_of,
    pair_of,
    quoted_value,
    shown_value,
    value_key,
)
from paxos.checker.rules.before_run import first_state
from paxos.checker.rules.findings import (
    NO_BALLOT,
    Findings,
    acceptors_of,
    checks_rule,
    events_of,
    proposal_text,
    reply_name,
)
from paxos.checker.rules.relaxations import is_acknowledged_again
from paxos.events import Event, event_id_of

_REPLIES: Final = ("promise_sent", "accepted_sent", "nack_sent")


@checks_rule("R1")
def promise_kept(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R1: after promising b, an acceptor sends no Promise and no Accepted below b.

    The acceptor has promised ballot b once it has *sent* a Promise or an Accepted at b, in any
    incarnation. Another reply at b is allowed, because a request whose reply was lost may be
    repeated. A promise that a crash destroyed before any reply was sent is not binding. The
    acceptor must also not write a new acceptance below b to its disk, even if it crashes before
    it replies.

    A node that lost its disk may have promised anything, so any vote by it violates R1.

    Another implementation is held only to "Paxos Made Simple": a Promise binds it, but an
    Accepted does not. It may also repeat the Accepted for a pair that it had accepted before it
    promised a higher ballot.
    """
    findings = Findings("R1", history, on_fact)
    for instance, node, steps in acceptors_of(history):
        highest: Event | None = None
        disk: Durable | None = None
        held: set[Pair] = set()
        unreplied: tuple[Durable, Event] | None = None
        is_external = node in history.other_implementations
        for event in events_of(steps, *_REPLIES) if is_external else steps:
            if history.non_voting and not history.votes_at(node, event):
                if _check_non_voter(findings, instance, node, event) and on_fact is None:
                    break
                continue
            if type(event) is Durable:
                is_first = disk is None and not history.had_nothing_before(node, event.event)
                if unreplied is None and highest is not None and not is_first:
                    is_below = _is_below(history, held, event, highest)
                    unreplied = (event, highest) if is_below else None
                disk = event
                if event.accepted is not None:
                    held.add(pair_of(event.accepted))
                continue
            if event["event"] not in {"promise_sent", "accepted_sent"}:
                if on_fact is not None and event["event"] == "nack_sent":
                    findings.report_fact(instance, event, Refused(highest, disk))
                continue
            findings.checked_count += 1
            if instance.earlier and _check_earlier_promise(findings, instance, node, event):
                break
            if highest is None or order_of(event["ballot"]) >= order_of(highest["ballot"]):
                if not is_external or event["event"] == "promise_sent":
                    highest = event
                continue
            is_accepted = event["event"] == "accepted_sent"
            if is_external and is_accepted and is_acknowledged_again(history, steps, event):
                continue
            findings.broken(
                instance,
                event,
                f"{node} had promised {highest['ballot']} ({event_id_of(highest)}), then sent "
                f"{reply_name(event)} at {event['ballot']} ({event_id_of(event)}), which is lower",
                [highest],
            )
            unreplied = None
            if on_fact is None:
                break
        if unreplied is not None:
            _report_unreplied(findings, instance, node, *unreplied)
    return findings


def _check_earlier_promise(
    findings: Findings, instance: InstanceHistory, node: str, reply: Event
) -> bool:
    """Report a reply below a promise from before the run. Return whether it is one."""
    first = first_state(instance, node)
    if first is None or order_of(reply["ballot"]) >= order_of(first.get("promised", "0.n0")):
        return False
    findings.broken(
        instance,
        reply,
        f"{node} had promised {first['promised']} before this run ({event_id_of(first)}), then sent "
        f"{reply_name(reply)} at {reply['ballot']} ({event_id_of(reply)}), which is lower",
        [first],
    )
    return True


def _check_non_voter(
    findings: Findings, instance: InstanceHistory, node: str, step: Event | Durable
) -> bool:
    """Report a vote by a non-voting node, on disk or in a reply. Return whether there was one."""
    if type(step) is not Durable:
        if step["event"] not in {"promise_sent", "accepted_sent"}:
            return False
        findings.voted(instance, node, step, f"sent {reply_name(step)} at {step['ballot']}")
    elif step.accepted is not None:
        findings.voted(instance, node, step.event, f"accepted {proposal_text(step.accepted)}")
    elif order_of(step.promised) != NO_BALLOT:
        findings.voted(instance, node, step.event, f"promised {step.promised}")
    else:
        return False
    findings.checked_count += 1
    return True


def _is_below(history: History, held: set[Pair], record: Durable, promised: Event) -> bool:
    """Return whether a record holds a newly accepted pair below the promised ballot."""
    if record.is_recovery or record.accepted is None or not history.is_complete_until(record.event):
        return False
    pair = pair_of(record.accepted)
    return pair not in held and pair[0] < order_of(promised["ballot"])


def _report_unreplied(
    findings: Findings, instance: InstanceHistory, node: str, record: Durable, promised: Event
) -> None:
    """Report an acceptance below a promised ballot that shows only on disk, not in any reply."""
    assert record.accepted is not None, "the record must hold an accepted pair"
    findings.broken(
        instance,
        record.event,
        f"{node} had promised {promised['ballot']} ({event_id_of(promised)}), then accepted "
        f"{proposal_text(record.accepted)} ({event_id_of(record.event)}), which is lower",
        [promised],
    )


@checks_rule("R2")
def honest_promise(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R2: a Promise reports the highest-ballot pair that its acceptor has accepted.

    A pair is accepted once it is on disk or an Accepted for it has been sent, whichever comes
    first. If a faulty proposer used one ballot for two values, the acceptor may report either,
    because it cannot prevent that.
    """
    findings = Findings("R2", history, on_fact)
    for instance, node, steps in acceptors_of(history):
        if node in history.other_implementations:
            _check_other_implementation(findings, instance, node, steps)
            continue
        highest = NO_BALLOT
        # The values accepted at the highest ballot, each with the event that proves it.
        accepted: dict[ValueKey, Event] = {}
        for step in steps:
            if type(step) is Durable:
                pair = step.accepted
                event = step.event
            elif step["event"] == "accepted_sent":
                pair = step
                event = step
            elif step["event"] == "promise_sent":
                findings.checked_count += 1
                is_broken = _check_report(findings, instance, node, step, highest, accepted)
                if is_broken and on_fact is None:
                    break
                continue
            else:
                continue
            if pair is None:
                continue
            ballot, value = pair_of(pair)
            if ballot > highest:
                highest = ballot
                accepted = {value: event}
            elif ballot == highest:
                accepted.setdefault(value, event)
    return findings


def _check_other_implementation(
    findings: Findings, instance: InstanceHistory, node: str, steps: Iterable[Event | Durable]
) -> None:
    """Check R2 for another implementation.

    A Promise must report the highest pair for which the acceptor has sent an Accepted. If a disk
    record was only inferred from traffic, the Promise may report its pair but need not. The
    acceptor may omit pairs at or above the ballot that it promises, because §2.2 of the paper
    requires a Promise to report only the highest pair below that ballot, if there is one.
    """
    claimed: dict[Pair, Event] = {}
    inferred: dict[Pair, Event] = {}
    for step in steps:
        if type(step) is Durable:
            if step.accepted is not None:
                inferred.setdefault(pair_of(step.accepted), step.event)
        elif step["event"] == "accepted_sent":
            claimed.setdefault(pair_of(step), step)
        elif step["event"] == "promise_sent":
            findings.checked_count += 1
            report = step["accepted"] and pair_of(step["accepted"])
            if report in inferred:
                claimed.setdefault(report, inferred[report])
            reportable = [
                pair[0] for pair in claimed if pair == report or pair[0] < order_of(step["ballot"])
            ]
            highest = max(reportable, default=NO_BALLOT)
            accepted = {value: event for (b, value), event in claimed.items() if b == highest}
            if (
                _check_report(findings, instance, node, step, highest, accepted)
                and findings.on_fact is None
            ):
                return


def _check_report(
    findings: Findings,
    instance: InstanceHistory,
    node: str,
    promise: Event,
    highest: BallotKey,
    accepted: Mapping[ValueKey, Event],
) -> bool:
    """Compare a Promise's report with what its acceptor accepted; return whether R2 is violated."""
    report = promise["accepted"]
    ballot = order_of(report["ballot"]) if report is not None else NO_BALLOT
    if report is None:
        is_honest = not accepted
    else:
        is_honest = ballot == highest and value_key(report["value"]) in accepted
    if is_honest:
        if findings.on_fact is not None:
            event = accepted[value_key(report["value"])] if report is not None else None
            findings.report_fact(instance, promise, Reported(event))
        return False
    report_text = proposal_text(report) if report is not None else "nothing"
    subject = (
        f"{node}'s Promise of {promise['ballot']} ({event_id_of(promise)}) reports {report_text}"
    )
    evidence = list(accepted.values())
    if ballot < highest:
        value, proof = next(iter(accepted.items()))
        highest_accepted = f"{quoted_value(shown_value(value))} at {ballot_name(highest)}"
        findings.broken(
            instance,
            promise,
            f"{subject}, but {node} had accepted {highest_accepted} ({event_id_of(proof)})",
            evidence,
        )
        return True
    # Missing events could show that the acceptor did accept this pair.
    if findings.history.is_complete_until(promise):
        findings.broken(instance, promise, f"{subject}, which {node} had not accepted", evidence)
        return True
    return False
