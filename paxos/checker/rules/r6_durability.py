"""R6 (durable before reply): a reply's content is on disk first and survives a restart.

State that was written before the log began is not checked. A ``disk_read`` shows the disk's state
only while the node stays down, because reading does not sync the data.
"""

from collections.abc import Iterable, Mapping

from paxos.checker.facts import FactSink, OnDisk, Recovered
from paxos.checker.history import (
    BallotKey,
    Durable,
    History,
    InstanceHistory,
    Pair,
    ballot_name,
    order_of,
    pair_of,
)
from paxos.checker.rules.before_run import first_state
from paxos.checker.rules.findings import (
    NO_BALLOT,
    Findings,
    acceptors_of,
    checks_rule,
    proposal_text,
    reply_name,
)
from paxos.events import Event, event_id_of


@checks_rule("R6")
def durable_before_reply(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check both parts of R6: (a) state is synced before a reply, (b) a restart recovers it."""
    findings = reply_was_durable(history, on_fact)
    recovered = disk_is_honest(history, on_fact)
    findings.checked_count += recovered.checked_count
    findings.violations += recovered.violations
    findings.uncertainties += recovered.uncertainties
    return findings


def reply_was_durable(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R6 (a): the content of a Promise or an Accepted was durable when it was sent.

    A Promise states its ballot and the pair (ballot and value) that it reports; an Accepted
    states its pair. Reporting a pair that the acceptor never had is left to R2, and sending an
    Accepted below a promised ballot is left to R1.
    """
    findings = Findings("R6", history, on_fact)
    for instance, node, steps in acceptors_of(history):
        disk: Durable | None = None
        pairs: dict[Pair, Event] = {}
        requested: set[Pair] = set()
        replied = NO_BALLOT
        for index, step in enumerate(steps):
            if type(step) is Durable:
                if step.is_recovery:
                    pairs.clear()
                disk = step
                if step.accepted is not None:
                    pairs.setdefault(pair_of(step.accepted), step.event)
                    if node in history.other_implementations:
                        # Another implementation need keep only its highest accepted pair (§2.2).
                        replied = max(replied, order_of(step.accepted["ballot"]))
                continue
            if step["event"] == "accept_received":
                requested.add(pair_of(step))
            if step["event"] not in {"promise_sent", "accepted_sent"}:
                continue
            findings.checked_count += 1
            ballot = order_of(step["ballot"])
            lacking = _not_on_disk(step, disk, pairs, requested, is_below=ballot < replied)
            replied = max(replied, ballot)
            # The record may be among the missing events.
            if lacking is None or not history.is_complete_until(step):
                if lacking is None and on_fact is not None:
                    findings.report_fact(instance, step, OnDisk(_record_of(step, disk, pairs)))
                continue
            evidence = [disk.event] if disk is not None else []
            late = _written_later(steps[index + 1 :], step)
            if late is not None:
                evidence.insert(0, late)
                lacking += f" until {event_id_of(late)}"
            findings.broken(
                instance,
                step,
                f"{node} sent {reply_name(step)} at {step['ballot']} ({event_id_of(step)}) before "
                f"it was durable: {lacking}",
                evidence,
                "a",
            )
            if on_fact is None:
                break
    return findings


def _record_of(reply: Event, disk: Durable | None, pairs: Mapping[Pair, Event]) -> Event | None:
    """Return the event that shows a reply's content to be on disk."""
    if reply["event"] == "accepted_sent":
        return pairs.get(pair_of(reply))
    return None if disk is None else disk.event


def _not_on_disk(
    reply: Event,
    disk: Durable | None,
    pairs: Mapping[Pair, Event],
    requested: set[Pair],
    *,
    is_below: bool,
) -> str | None:
    """Describe the part of a reply that is not on disk, or return ``None`` if all of it is."""
    if reply["event"] == "accepted_sent":
        if pair_of(reply) in pairs or is_below:
            return None
        return f"its disk did not hold {proposal_text(reply)}"
    held = NO_BALLOT
    if disk is not None:
        held = order_of(disk.promised)
        if disk.accepted is not None:
            # Accepting a pair also promises its ballot.
            held = max(held, order_of(disk.accepted["ballot"]))
    if held < order_of(reply["ballot"]):
        return f"its disk held {'no promise' if held == NO_BALLOT else f'the promise {ballot_name(held)}'}"
    report = reply["accepted"]
    if report is not None and pair_of(report) in requested and pair_of(report) not in pairs:
        return f"its disk did not hold {proposal_text(report)}, which it reports"
    return None


def _written_later(steps: Iterable[Event | Durable], reply: Event) -> Event | None:
    """Return the record that was written after the reply, in the same incarnation, if any."""
    for step in steps:
        if type(step) is Durable:
            if step.is_recovery:
                return None
            if reply["event"] == "promise_sent":
                if order_of(step.promised) >= order_of(reply["ballot"]):
                    return step.event
            elif step.accepted is not None and pair_of(step.accepted) == pair_of(reply):
                return step.event
    return None


def disk_is_honest(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R6 (b): requests explain all state on a disk, and a restart loses no synced state.

    A node may recover newer state than it logged as synced, because unsynced writes in the page
    cache survive a process kill. A received request must still explain that state. If a node logs
    no recovered state for an instance before ``node_ready``, its disk held nothing for that
    instance. The orchestrator's ``disk_read`` counts as the recovery of a node that stayed down.
    A non-voting node may have forgotten everything.
    """
    findings = Findings("R6", history, on_fact)
    for instance, node, steps in acceptors_of(history):
        disk: Durable | None = None
        ballots: dict[BallotKey, Event] = {}
        requested: set[Pair] = set()
        for step in steps:
            if type(step) is not Durable:
                if step["event"] in {"prepare_received", "accept_received"}:
                    ballots.setdefault(order_of(step["ballot"]), step)
                if step["event"] == "accept_received":
                    requested.add(pair_of(step))
                continue
            # State from before the beginning of the log is not checked.
            if disk is None and step.event is first_state(instance, node):
                disk = step
                continue
            is_known = disk is not None or (
                history.logs_requests and history.had_nothing_before(node, step.event)
            )
            if not step.is_recovery:
                if is_known:
                    _check_source(findings, instance, node, disk, step, ballots, requested)
            elif (ballots or is_known) and history.votes_at(node, step):
                findings.checked_count += 1
                violations_before = len(findings.violations)
                _check_recovery(findings, instance, node, disk, step, ballots, requested)
                if on_fact is not None and len(findings.violations) == violations_before:
                    findings.report_fact(instance, step.event, Recovered(step, disk))
            disk = step
    return findings


def _check_source(
    findings: Findings,
    instance: InstanceHistory,
    node: str,
    disk: Durable | None,
    state: Durable,
    ballots: Mapping[BallotKey, Event],
    requested: set[Pair],
) -> None:
    """Report state on a disk that no request to the acceptor explains."""
    event = state.event
    is_complete = (
        findings.history.nodes[node].is_complete
        if event["event"] == "disk_read"
        else findings.history.is_complete_until(event)
    )
    unexplained = _unexplained(disk, state, ballots, requested) if is_complete else []
    if unexplained:
        findings.broken(
            instance,
            event,
            f"{_disk_clause(node, state)}, but it had never received {' or '.join(unexplained)}",
            [disk.event] if disk is not None else [],
            "b",
        )


def _disk_clause(node: str, durable: Durable) -> str:
    verbs = {"disk_read": "has on its disk", "state_persisted": "wrote to its disk"}
    verb = verbs.get(durable.event["event"], "recovered")
    return f"{node} {verb} {_state_text(durable.promised, durable.accepted)} ({event_id_of(durable.event)})"


def _unexplained(
    disk: Durable | None,
    state: Durable,
    ballots: Mapping[BallotKey, Event],
    requested: set[Pair],
) -> list[str]:
    """List the requests that would explain the state on disk but were never received."""
    had_promised = order_of(disk.promised) if disk is not None else NO_BALLOT
    had_accepted = pair_of(disk.accepted) if disk is not None and disk.accepted else None
    promised = order_of(state.promised)
    missing = []
    if promised not in {had_promised, NO_BALLOT} and promised not in ballots:
        missing.append(f"a request at {state.promised}")
    if state.accepted is not None:
        accepted = pair_of(state.accepted)
        if accepted != had_accepted and accepted not in requested:
            missing.append(f"a request to accept {proposal_text(state.accepted)}")
    return missing


def _check_recovery(
    findings: Findings,
    instance: InstanceHistory,
    node: str,
    disk: Durable | None,
    recovered: Durable,
    ballots: Mapping[BallotKey, Event],
    requested: set[Pair],
) -> None:
    had_promised = order_of(disk.promised) if disk is not None else NO_BALLOT
    had_accepted = pair_of(disk.accepted) if disk is not None and disk.accepted else None
    promised = order_of(recovered.promised)
    accepted = pair_of(recovered.accepted) if recovered.accepted is not None else None
    if disk is not None and (
        promised < had_promised
        or (had_accepted is not None and (accepted is None or accepted[0] < had_accepted[0]))
    ):
        held = _state_text(disk.promised, disk.accepted)
        findings.broken(
            instance,
            recovered.event,
            f"{_disk_clause(node, recovered)}, but its disk had held {held} ({event_id_of(disk.event)})",
            [disk.event],
            "b",
        )
        return
    _check_source(findings, instance, node, disk, recovered, ballots, requested)


def _state_text(promised: str, accepted: Event | None) -> str:
    promise = "no promise" if order_of(promised) == NO_BALLOT else f"the promise {promised}"
    return f"{promise} and {proposal_text(accepted) if accepted else 'no accepted value'}"
