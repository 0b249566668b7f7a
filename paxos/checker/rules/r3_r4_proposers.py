"""R3 (one value per ballot) and R4 (justified accept): the rules for proposers."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import itemgetter
from typing import Final

from paxos.checker.facts import Begun, FactSink, JustifiedByEarlier, Outbid
from paxos.checker.history import (
    BallotKey,
    History,
    InstanceHistory,
    ValueKey,
    ballot_name,
    order_of,
    quoted_value,
    shown_value,
    value_key,
)
from paxos.checker.order.keys import parse_event_id
from paxos.checker.rules.before_run import continues_ballot, may_have_been_proposed
from paxos.checker.rules.findings import NO_BALLOT, Findings, checks_rule, events_of
from paxos.checker.rules.justification import (
    accept_events,
    justification,
    reported_pairs,
    who_reported_at_most,
)
from paxos.checker.rules.relaxations import earlier_proposal
from paxos.events import Event, event_id_of, node_key, show

_PROMISED: Final = itemgetter("instance", "ballot", "accepted")


@checks_rule("R3")
def one_value_per_ballot(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R3: all Accepts of a ballot carry one value, and each ballot is started once.

    Requests are taken from the events of both senders and receivers, so a guest, which keeps no
    log, is checked too. Resending a request is not a second use. A ballot is reused if a later
    incarnation of its proposer sends a Prepare for it, if the proposer returns to it from
    another ballot, or if any log shows a node using another node's ballot. A node that lost its
    disk may have used any ballot before, so it must use none.
    """
    findings = Findings("R3", history, on_fact)
    for instance in history.instances.values():
        values: dict[BallotKey, dict[ValueKey, Event]] = {}
        for event in accept_events(instance):
            values.setdefault(order_of(event["ballot"]), {}).setdefault(
                value_key(event["value"]), event
            )
        uses = {
            node: _check_ballot_starts(findings, instance, node, events)
            for node, events in instance.proposers.items()
        }
        started = {
            ballot: event for first_uses in uses.values() for ballot, event in first_uses.items()
        }
        borrowed = _check_senders(findings, instance, uses)
        findings.checked_count += len(started.keys() | values.keys() | borrowed)
        if on_fact is not None:
            _explain_nacks(findings, instance, started)
        for ballot, by_value in values.items():
            if len(by_value) > 1:
                first, second = sorted(by_value.values(), key=history.order.place)[:2]
                findings.broken(
                    instance,
                    second,
                    f"the Accept requests at {ballot_name(ballot)} carry two values: "
                    f"{quoted_value(first['value'])} ({event_id_of(first)}) and "
                    f"{quoted_value(second['value'])} ({event_id_of(second)})",
                    [first],
                )
    return findings


def _explain_nacks(
    findings: Findings, instance: InstanceHistory, started: Mapping[BallotKey, Event]
) -> None:
    """Report, for each received Nack, where the higher ballot was started."""
    for events in instance.proposers.values():
        for event in events_of(events, "nack_received"):
            findings.report_fact(instance, event, Outbid(started.get(order_of(event["promised"]))))


def _check_ballot_starts(
    findings: Findings, instance: InstanceHistory, node: str, events: Iterable[Event]
) -> dict[BallotKey, Event]:
    """Report a ballot that a node starts twice, or that belongs to another node.

    Returns:
        Every ballot that the node started, with its first use.
    """
    first_use: dict[BallotKey, Event] = {}
    reported: set[BallotKey] = set()
    current: tuple[BallotKey, int] | None = None
    for event in events_of(events, "prepare_sent", "accept_sent"):
        ballot = order_of(event["ballot"])
        use = ballot, event["incarnation"]
        if node in findings.history.witnessed:
            # A node may make a ballot durable by sending a Prepare to its own acceptor first.
            if event["event"] == "prepare_sent" and event["to"] == node:
                continue
            # Requests can be reordered in transit, so only a restart proves a second use.
            current = ballot, first_use.get(ballot, event)["incarnation"]
        if findings.on_fact is not None and ballot not in first_use:
            before = first_use[max(first_use)] if first_use else None
            findings.report_fact(instance, event, Begun(before))
        earlier = first_use.setdefault(ballot, event)
        if ballot in reported:
            continue
        if not findings.history.votes_at(node, event):
            reported.add(ballot)
            findings.voted(instance, node, event, f"used ballot {event['ballot']}")
        elif event["event"] == "prepare_sent" and earlier is not event and use != current:
            reported.add(ballot)
            again = (
                "after a restart"
                if earlier["incarnation"] != event["incarnation"]
                else f"after {ballot_name(current[0]) if current else 'another ballot'}"
            )
            findings.broken(
                instance,
                event,
                f"{node} started ballot {event['ballot']} ({event_id_of(earlier)}) and started it "
                f"again {again} ({event_id_of(event)})",
                [earlier],
            )
        elif earlier is event and _owner(event) != node:
            reported.add(ballot)
            findings.broken(
                instance,
                event,
                f"{node} used ballot {event['ballot']} ({event_id_of(event)}), which belongs to "
                "another node",
                _own_use(instance, event),
            )
        current = use
    return first_use


def _owner(event: Event) -> str:
    """Return the node that owns an event's ballot."""
    name: str = event["ballot"].rpartition(".")[2]
    return name


def _own_use(instance: InstanceHistory, event: Event) -> list[Event]:
    """Return the owner's first request at an event's ballot, as a list of at most one."""
    sent = events_of(instance.proposers.get(_owner(event), ()), "prepare_sent", "accept_sent")
    return [other for other in sent if other["ballot"] == event["ballot"]][:1]


def _check_senders(
    findings: Findings, instance: InstanceHistory, uses: Mapping[str, Mapping[BallotKey, Event]]
) -> set[BallotKey]:
    """Report ballots that acceptors received from a node other than their owner.

    If the sender's own events show the same ballot, ``_check_ballot_starts`` reports it instead.

    Returns:
        The reported ballots.
    """
    first: dict[tuple[str, str], Event] = {}
    for steps in instance.acceptors.values():
        for event in events_of(steps, "prepare_received", "accept_received"):
            source = event["source"]
            ballot = event["ballot"]
            if order_of(ballot) in uses.get(source, ()) or _owner(event) == source:
                continue
            earliest = first.setdefault((source, ballot), event)
            first[source, ballot] = min(earliest, event, key=findings.history.order.place)
    for (source, ballot), event in first.items():
        request_name = "a Prepare" if event["event"] == "prepare_received" else "an Accept"
        findings.broken(
            instance,
            event,
            f"{event['node']} received {request_name} at {ballot} from {source} ({event_id_of(event)}), "
            "but that ballot belongs to another node",
            [*_own_use(instance, event), *findings.history.causes_of([event])],
        )
    return {order_of(ballot) for _, ballot in first}


@checks_rule("R4")
def justified_accept(history: History, on_fact: FactSink | None = None) -> Findings:
    """Check R4: a quorum of Promises, and their highest reported pair, justify each Accept.

    The *first* Accept of a ballot is checked against the Promises of that ballot that the
    proposer had received by then. If there are more than a quorum, it is enough that some
    quorum among them justifies the value. A Promise counts only if its acceptor sent it. The
    event that the Promise names as its cause must match it. If the Promise names no cause, some
    ``promise_sent`` of the acceptor must match it. If that part of the acceptor's log is missing,
    the checker believes the proposer.

    If the proposer has no event for a ballot (it is a guest, or its log is missing), the ballot
    is checked against the Promises that acceptors sent to it, regardless of order.

    Another implementation may also use a value that was proposed at a lower ballot, if a quorum
    of the Promises reports nothing above that ballot. This allows a proposer to remember a value
    that was reported to it in an earlier ballot.
    """
    findings = Findings("R4", history, on_fact)
    if not history.promise_quorum:
        return findings
    for instance in history.instances.values():
        checked_ballots: set[BallotKey] = set()
        for node, events in instance.proposers.items():
            promises: dict[BallotKey, list[Event]] = {}
            for event in events_of(events, "promise_received", "accept_sent"):
                ballot = order_of(event["ballot"])
                if event["event"] == "promise_received":
                    promises.setdefault(ballot, []).append(event)
                elif ballot not in checked_ballots and not continues_ballot(instance, event):
                    checked_ballots.add(ballot)
                    findings.checked_count += 1
                    _check_accept(findings, instance, node, event, promises.get(ballot, []))
        for ballot, request in _unsent_requests(instance, checked_ballots):
            findings.checked_count += 1
            _check_from_acceptors(findings, instance, ballot, request)
    return findings


def _check_accept(
    findings: Findings, instance: InstanceHistory, node: str, accept: Event, received: list[Event]
) -> None:
    history = findings.history
    genuine = [event for event in received if _is_genuine(history, instance, event)]
    reports: dict[str, list[Event | None]] = {}
    for event in genuine:
        if event["source"] in history.members:
            reports.setdefault(event["source"], []).append(event["accepted"])
    problem = _unjustified(history, instance, accept["value"], reports)
    if problem is not None and (
        earlier := _justifying_proposal(history, instance, accept, reports)
    ):
        if findings.on_fact is not None:
            ballot = earlier[0]["ballot"]
            below = [
                promise
                for promise in genuine
                if _ballot_of(promise["accepted"]) <= order_of(ballot)
            ]
            findings.report_fact(instance, accept, JustifiedByEarlier(ballot, earlier[1], below))
        return
    if problem is not None and (node, "prepare_sent") in history.internal_senders:
        assumed = [
            {**reports, node: [own_report]}
            for own_report in _unseen_reports(instance, node, accept)
        ]
        problems = [_unjustified(history, instance, accept["value"], case) for case in assumed]
        if None in problems or any(
            _justifying_proposal(history, instance, accept, case) for case in assumed
        ):
            return
        problem = f"{problems[0]} (assuming that it also promised itself)"
    # If the proposer's log has a gap, a Promise may be among the missing events.
    if problem is None or not history.is_complete_until(accept):
        if problem is None and findings.on_fact is not None:
            findings.report_fact(instance, accept, justification(history, node, "source", genuine))
        return
    forged = [event for event in received if event not in genuine]
    if forged:
        names = ", ".join(event_id_of(event) for event in forged)
        problem += f" (not counted, because no acceptor sent such a Promise: {names})"
    lacks_quorum = len(reports) < history.promise_quorum
    witness = forged[-1:] if lacks_quorum and forged else _witness(history, reports, genuine)
    findings.broken(
        instance,
        accept,
        f"{node} sent Accept({accept['ballot']}, {quoted_value(accept['value'])}) "
        f"({event_id_of(accept)}), but {problem}",
        [*witness, *received, *history.causes_of(received)],
    )


def _ballot_of(report: Event | None) -> BallotKey:
    return NO_BALLOT if report is None else order_of(report["ballot"])


def _justifying_proposal(
    history: History,
    instance: InstanceHistory,
    accept: Event,
    reports: Mapping[str, Sequence[Event | None]],
) -> tuple[Event, Event] | None:
    """Return the earlier proposal that justifies another implementation's Accept, and its event."""
    node = accept["node"]
    if node not in history.other_implementations or len(reports) < history.promise_quorum:
        return None
    lowest = sorted(min(map(_ballot_of, answers)) for answers in reports.values())
    # Include the pairs that Promises report. A node may have passed a proposal only to its own
    # acceptor, internally, and then no Accept in the log shows that proposal.
    proposals = [
        (event["accepted"], event)
        for event in events_of(instance.proposers[node], "promise_received")
        if event["accepted"] is not None and _is_genuine(history, instance, event)
    ]
    proposals += [(event, event) for event in accept_events(instance)]
    return earlier_proposal(history, accept, lowest[history.promise_quorum - 1], proposals)


def _unseen_reports(instance: InstanceHistory, node: str, accept: Event) -> list[Event | None]:
    """List the pairs that a node's own acceptor may have reported to it, unseen by the recorder.

    The first item is the last pair that the acceptor is known to have accepted. The acceptor may
    also have accepted any pair that was proposed between that pair's ballot and the Accept's
    ballot. That includes a pair that the node sent only to its own acceptor, at a ballot for
    which the node had received a Promise.
    """
    ballot = order_of(accept["ballot"])
    replies = events_of(instance.acceptors.get(node, ()), "accepted_sent")
    below = [event for event in replies if order_of(event["ballot"]) < ballot]
    last_accepted = max(below, key=lambda event: order_of(event["ballot"]), default=None)
    last_ballot = NO_BALLOT if last_accepted is None else order_of(last_accepted["ballot"])
    unseen = [
        {"ballot": event["ballot"], "value": accept["value"]}
        for event in events_of(instance.proposers[node], "promise_received")
    ]
    proposed = [*accept_events(instance), *unseen]
    return [
        last_accepted,
        *(pair for pair in proposed if last_ballot < order_of(pair["ballot"]) < ballot),
    ]


def _witness(
    history: History, reports: Mapping[str, Sequence[Event | None]], promises: Sequence[Event]
) -> Iterable[Event]:
    """Return the Promise that is the strongest evidence against an Accept.

    If a quorum promised, return the Promise with the highest report, starting with its send
    event. In a tie, prefer a Promise from a node other than the proposer. If no quorum promised,
    return the last Promise received, because its event lists the acceptors that had promised.
    """
    if len(reports) < history.promise_quorum:
        return promises[-1:]

    def weight(event: Event) -> tuple[BallotKey, bool]:
        report = event["accepted"]
        other = event["source"] if event["event"] == "promise_received" else event["to"]
        return order_of(report["ballot"]) if report else NO_BALLOT, other != event["node"]

    highest = max(promises, key=weight)
    return [*history.causes_of([highest]), highest]


def _is_genuine(history: History, instance: InstanceHistory, received: Event) -> bool:
    """Return whether the acceptor's log is consistent with having sent this Promise."""
    source = received["source"]
    cause = received.get("cause")
    source_log = history.nodes.get(source)
    if source_log is None:
        return True
    if cause is None:
        return not source_log.is_complete or any(
            _is_same_promise(event, received)
            for event in events_of(instance.acceptors.get(source, []), "promise_sent")
        )
    sender, key = parse_event_id(cause)
    sent = history.find(cause)
    if sent is not None:
        return sender == source and _is_same_promise(sent, received)
    # The cause is not in the log. If the acceptor's log has no gap and extends to the position
    # of the cause, then the acceptor never sent this Promise.
    return not source_log.is_complete or key > source_log.ends_at


def _is_same_promise(sent: Event, received: Event) -> bool:
    if sent["event"] != "promise_sent" or sent["to"] != received["node"]:
        return False
    return bool(_PROMISED(sent) == _PROMISED(received))


def _unsent_requests(
    instance: InstanceHistory, sent: set[BallotKey]
) -> Iterator[tuple[BallotKey, Event]]:
    """Yield the first Accept of each ballot that only acceptors have logged."""
    seen = set(sent)
    for _, event in instance.accept_requests:
        ballot = order_of(event["ballot"])
        if ballot not in seen and not continues_ballot(instance, event):
            seen.add(ballot)
            yield ballot, event


def _check_from_acceptors(
    findings: Findings, instance: InstanceHistory, ballot: BallotKey, request: Event
) -> None:
    history = findings.history
    # An absent Promise proves nothing while an acceptor's log is incomplete.
    if not history.all_complete:
        return
    owner = request["source"]
    promises = [
        event
        for node in history.members
        for event in events_of(instance.acceptors.get(node, []), "promise_sent")
        if order_of(event["ballot"]) == ballot and event["to"] == owner
    ]
    reports: dict[str, list[Event | None]] = {}
    for event in promises:
        reports.setdefault(event["node"], []).append(event["accepted"])
    problem = _unjustified(history, instance, request["value"], reports)
    if problem is None and findings.on_fact is not None:
        findings.report_fact(instance, request, justification(history, owner, "node", promises))
    # The log of the proposer, or of an acceptor, may end earlier than the receiver's.
    unseen = history.members if "cause" not in request else ()
    if problem is not None and not findings.lacks_what_led_to(instance, request, unseen):
        findings.broken(
            instance,
            request,
            f"{owner} sent Accept({request['ballot']}, {quoted_value(request['value'])}) to "
            f"{request['node']} ({event_id_of(request)}), but {problem}",
            [*_witness(history, reports, promises), *promises],
        )


def _unjustified(
    history: History,
    instance: InstanceHistory,
    value: str | Event,
    reports: Mapping[str, list[Event | None]],
) -> str | None:
    """Return why no quorum of these Promises justifies a value, or ``None`` if one does."""
    quorum = history.promise_quorum
    if len(reports) < quorum:
        promisers = show("have", sorted(reports, key=node_key))
        voters = show("acceptors", list(history.members))
        among = f"among the voters ({voters}) " if history.spares else ""
        return f"{among}it had Promises of that ballot from {promisers}, and a quorum is {quorum}"
    proposed = value_key(value)
    pairs = reported_pairs(reports)
    for ballot in sorted(ballot for ballot, key in pairs if key == proposed):
        if len(who_reported_at_most(reports, ballot)) >= quorum:
            return None
    empty_count = len(who_reported_at_most(reports, NO_BALLOT))
    if empty_count >= quorum:
        if proposed in instance.client_values or not history.all_complete:
            return None
        if may_have_been_proposed(instance, proposed):
            return None
        return f"{empty_count} Promises reported no value, and no client proposed this value"
    ballot, key = max(pairs, key=lambda pair: pair[0])
    return (
        f"the highest-ballot value in the Promises of {show('have', sorted(reports, key=node_key))} "
        f"is {quoted_value(shown_value(key))} at {ballot_name(ballot)}"
    )
