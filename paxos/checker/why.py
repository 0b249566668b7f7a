"""Explanations of individual events, as stored in ``why.json``.

They answer questions such as: why was this request rejected, why may this value be proposed,
which quorum justified learning it, and what is this proposal waiting for? Most come from the
rules' own evidence (:mod:`paxos.checker.facts`), and a violation is explained by its own
sentence. Ignored messages and stuck proposals (:mod:`paxos.checker.stuck`) concern no rule, so
they are explained directly from the events.

The time is linear in the number of events. Above a limit, the least informative kinds of
explanation are dropped and counted.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any, Final

from paxos.checker import facts
from paxos.checker.history import (
    Durable,
    History,
    ballot_name,
    order_of,
    pair_of,
    quoted,
    value_key,
)
from paxos.checker.judged import Judged, apply_rules
from paxos.checker.log import Log
from paxos.checker.reader import collect, load
from paxos.checker.rules import Violation
from paxos.checker.stuck import find_stuck
from paxos.checker.table import Run
from paxos.events import Line, line_id, show
from paxos.events.rules import RULEBOOK

LIMIT: Final = 20_000
"""The default maximum number of explanations."""

SCHEMA_VERSION: Final = 1
_EVENT_LIMIT: Final = 24
"""The maximum number of events that one explanation cites."""

ALSO: Final = frozenset(
    {
        "timeout_fired",
        "fault_undone",
        "gate_changed",
        "message_dropped",
        "message_held",
        "message_released",
    }
)
"""Types of event that no rule uses but :func:`explain_log` needs to explain stuck proposals."""

KINDS: Final = (
    "stuck",
    "accept",
    "refusal",
    "chosen",
    "learned",
    "answer",
    "nack",
    "ballot",
    "promise",
    "accepted",
    "recovered",
    "ignored",
    "durable",
)
"""All kinds of explanation, most informative first. Later kinds are dropped first."""

_KIND_OF_FACT: Final = {
    facts.Refused: "refusal",
    facts.Reported: "promise",
    facts.Begun: "ballot",
    facts.Outbid: "nack",
    facts.Justified: "accept",
    facts.Learnt: "learned",
    facts.OnDisk: "durable",
    facts.Recovered: "recovered",
    facts.OneChosen: "chosen",
    facts.Wished: "chosen",
    facts.Answered: "answer",
}
_KIND_OF_EVENT: Final = {
    "promise_sent": "promise",
    "accepted_sent": "accepted",
    "prepare_sent": "ballot",
    "prepare_received": "ballot",
    "accept_sent": "accept",
    "accept_received": "accept",
    "state_persisted": "accepted",
    "state_recovered": "recovered",
    "disk_read": "recovered",
}
_MESSAGE_NAMES: Final = {
    "prepare_received": "Prepare",
    "promise_received": "Promise",
    "accept_received": "Accept",
    "accepted_received": "Accepted",
    "nack_received": "Nack",
    "learn_received": "Learn",
}


@dataclass(frozen=True, slots=True)
class _Explanation:
    """An explanation whose text is built only if it is kept.

    Attributes:
        place: the index of its event in the merged log.
        kind, rule, instance, line: as in the result. ``rule`` is ``None`` if none applies.
        is_ok: false if the explanation reports a violation.
        tell: builds the sentence and its evidence.
    """

    place: int
    kind: str
    rule: str | None
    instance: int
    line: Line
    is_ok: bool
    tell: Callable[[], tuple[str, Iterable[Line]]]


def explain(
    lines: Iterable[Line],
    run: Mapping[str, Any] | None = None,
    *,
    trusted: bool = False,
    limit: int = LIMIT,
) -> dict[str, Any]:
    """Explain every event of a log for which there is an explanation.

    Args:
        lines: the events of all nodes and the orchestrator, in any order. They are not
            modified.
        run: the content of ``run.json``, if there is one.
        trusted: skip validation of the events.
        limit: the maximum number of explanations; see :data:`KINDS`.

    Returns:
        ``{"v", "whys", "left_out"}``: the explanations in merged order, and the number
        dropped of each kind. An explanation is ``{"line", "also", "kind", "rule",
        "instance", "sentence", "events", "ok"}``. ``also`` lists further events that it
        applies to (the rest of a broadcast), ``events`` lists the evidence, and ``ok`` is
        false exactly if a rule is violated.

    Raises:
        LogFormatError: an event or ``run`` is malformed.
    """
    table = None if run is None else Run.parse(run)
    return explain_log(collect(lines, table, trusted=trusted, also=ALSO), limit)


def explain_path(*paths: str | Path, limit: int = LIMIT) -> dict[str, Any]:
    """Explain a run directory, or one or more log files, as :func:`explain` does.

    Raises:
        LogFormatError: the input is not a log. The message names the file and line.
    """
    return explain_log(load(*paths, also=ALSO), limit)


def explain_log(log: Log, limit: int = LIMIT) -> dict[str, Any]:
    """Explain a log that was read with :data:`ALSO`. The log can still be checked afterwards."""
    if log.is_mixed:
        # Event IDs are ambiguous, so neither the writer nor the order of an event is known.
        return {"v": SCHEMA_VERSION, "whys": [], "left_out": {}}
    judged = apply_rules(log, tells=True)
    kept, left_out = _bounded(_answers(judged), limit)
    broadcasts = _broadcasts(judged.history)
    return {
        "v": SCHEMA_VERSION,
        "whys": [_as_json(answer, broadcasts) for answer in kept],
        "left_out": left_out,
    }


def _answers(judged: Judged) -> list[_Explanation]:
    history = judged.history
    return [
        *(_of_violation(violation) for violation in judged.violations),
        *(_of_fact(history, fact) for fact in judged.facts),
        *_ignored(history),
        *_stuck(history),
    ]


def _bounded(answers: list[_Explanation], limit: int) -> tuple[list[_Explanation], dict[str, int]]:
    """Return at most ``limit`` explanations in merged order, and the counts of those dropped."""
    rank = {kind: number for number, kind in enumerate(KINDS)}
    # The sort is stable: it keeps the first of each kind, and rule order within one event.
    ranked = sorted(answers, key=lambda answer: (answer.is_ok, rank[answer.kind]))
    left_out: dict[str, int] = {}
    for answer in ranked[limit:]:
        left_out[answer.kind] = left_out.get(answer.kind, 0) + 1
    return sorted(ranked[:limit], key=lambda answer: answer.place), left_out


Broadcast = tuple[int, str, str, int, str]


def _broadcast_of(line: Line) -> Broadcast | None:
    if line["event"] not in {"prepare_sent", "accept_sent"}:
        return None
    return line["instance"], line["node"], line["event"], line["incarnation"], line["ballot"]


def _broadcasts(history: History) -> dict[Broadcast, list[str]]:
    """Return the event IDs of the requests in each broadcast."""
    found: dict[Broadcast, list[str]] = {}
    for instance in history.instances.values():
        for lines in instance.proposers.values():
            for line in lines:
                key = _broadcast_of(line)
                if key is not None:
                    found.setdefault(key, []).append(line_id(line))
    return found


def _as_json(answer: _Explanation, broadcasts: Mapping[Broadcast, list[str]]) -> dict[str, Any]:
    sentence, events = answer.tell()
    name = line_id(answer.line)
    key = _broadcast_of(answer.line)
    also = broadcasts.get(key, []) if key is not None else []
    names = dict.fromkeys(line_id(line) for line in events)
    return {
        "line": name,
        # The explanation also covers later sends of the same request.
        "also": also[also.index(name) + 1 :] if name in also else [],
        "kind": answer.kind,
        "rule": answer.rule,
        "instance": answer.instance,
        "sentence": sentence,
        "events": [other for other in names if other != name][:_EVENT_LIMIT],
        "ok": answer.is_ok,
    }


def _of_violation(violation: Violation) -> _Explanation:
    if (violation.rule, violation.part) == ("R6", "b"):
        kind = "recovered"
    else:
        kind = RULEBOOK[violation.rule].kind or _KIND_OF_EVENT[violation.at["event"]]
    return _Explanation(
        violation.place,
        kind,
        violation.rule,
        violation.instance,
        violation.at,
        is_ok=False,
        tell=lambda: (violation.sentence, violation.lines),
    )


def _of_fact(history: History, fact: facts.Fact) -> _Explanation:
    return _Explanation(
        history.order.place(fact.line),
        _KIND_OF_FACT[type(fact.found)],
        fact.rule,
        fact.instance,
        fact.line,
        is_ok=True,
        tell=lambda: _explain_fact(history, fact),
    )


def _ignored(history: History) -> Iterator[_Explanation]:
    for line in history.order.lines:
        if "ignored" in line and line["event"] in _MESSAGE_NAMES:
            yield _Explanation(
                history.order.place(line),
                "ignored",
                None,
                line["instance"],
                line,
                is_ok=True,
                tell=lambda line=line: _explain_ignored(history, line),  # type: ignore[misc]
            )


def _stuck(history: History) -> Iterator[_Explanation]:
    for one in find_stuck(history):
        yield _Explanation(
            history.order.place(one.line),
            "stuck",
            None,
            one.instance,
            one.line,
            is_ok=True,
            tell=lambda one=one: (one.sentence, one.events),  # type: ignore[misc]
        )


# --- sentences ------------------------------------------------------------------------------


def _explain_fact(history: History, fact: facts.Fact) -> tuple[str, Iterable[Line]]:
    line, found = fact.line, fact.found
    match found:
        case facts.Refused():
            return _explain_rejection(history, line, found)
        case facts.Reported(None) if history.witnessed:
            below = f"nothing below {line['ballot']}"
            return f"{line['node']} reports nothing: it was seen to accept {below}", ()
        case facts.Reported(accepted):
            return _explain_promise(line, accepted)
        case facts.Begun(before):
            if before is None:
                return f"{line['node']} starts {line['ballot']}, its first ballot", ()
            used = f"{before['ballot']}, which it used before ({line_id(before)})"
            return f"{line['node']} starts {line['ballot']}, above {used}", [before]
        case facts.Outbid(begun):
            return _explain_nack(line, begun)
        case facts.Justified():
            return _explain_accept(history, line, found)
        case facts.Learnt(known, acceptances):
            return _explain_learned(line, known, acceptances)
        case facts.OnDisk(record):
            what = "Promise" if line["event"] == "promise_sent" else "Accepted"
            text = (
                f"{line['node']} synced its state to disk before it sent {what}({line['ballot']})"
            )
            return (text, ()) if record is None else (f"{text} ({line_id(record)})", [record])
        case facts.Recovered(back, record):
            return _explain_recovery(line, back, record)
        case facts.OneChosen(chosen):
            who = show("acceptors", list(chosen.acceptances))
            text = f"with this event {quoted(chosen.value)} is chosen at {chosen.ballot}"
            return f"{text}: {who} have accepted it", chosen.acceptances.values()
        case facts.Wished(client_request, value):
            return f"a client had proposed {quoted(value)} before ({line_id(client_request)})", [
                client_request
            ]
        case facts.Answered(acceptances, client_request):
            return _explain_client_reply(line, acceptances, client_request)


def _explain_rejection(
    history: History, nack: Line, found: facts.Refused
) -> tuple[str, Iterable[Line]]:
    node, ballot = nack["node"], nack["ballot"]
    request = {"accept": f"Accept({ballot})", "prepare": f"Prepare({ballot})"}
    subject = f"{node} rejects {request.get(nack.get('request', ''), ballot)}"
    reply, disk = found.reply, found.disk
    if reply is not None and order_of(reply["ballot"]) > order_of(ballot):
        verb = "promised" if reply["event"] == "promise_sent" else "accepted at"
        return f"{subject}: it has {verb} {reply['ballot']} ({line_id(reply)})", [reply]
    if node in history.witnessed:
        claim = f"it reports that it has promised {nack['promised']}"
        return f"{subject}: {claim}; rejecting a request is always safe", ()
    if disk is not None and order_of(disk.promised) > order_of(ballot):
        held = f"its disk holds the promise {disk.promised} ({line_id(disk.line)})"
        return f"{subject}: {held}, although it never sent that Promise", [disk.line]
    if not history.is_whole_until(nack):
        return f"{subject}; the events that would show its promise are missing", ()
    highest = "it has promised nothing" if reply is None else f"it has promised {reply['ballot']}"
    shown = [reply] if reply is not None else []
    return f"{subject}, although {highest}: this violates no rule, but may block progress", shown


def _explain_promise(promise: Line, accepted: Line | None) -> tuple[str, Iterable[Line]]:
    node, ballot = promise["node"], promise["ballot"]
    if accepted is None:
        return f"{node}'s Promise({ballot}) reports nothing: it has accepted nothing", ()
    report = promise["accepted"]
    pair = f"{quoted(report['value'])} at {report['ballot']}"
    text = f"{node}'s Promise({ballot}) reports {pair}: it has accepted that"
    return f"{text} ({line_id(accepted)}), and nothing higher", [accepted]


def _explain_nack(nack: Line, begun: Line | None) -> tuple[str, Iterable[Line]]:
    source, promised = nack["source"], nack["promised"]
    owner = promised.rpartition(".")[2]
    text = f"{source} rejected {nack['node']}'s {nack['ballot']} because it has promised {promised}"
    if begun is None:
        return f"{text}, a ballot of {owner}", ()
    return f"{text}, which {begun['node']} started ({line_id(begun)})", [begun]


def _explain_accept(
    history: History, accept: Line, found: facts.Justified
) -> tuple[str, Iterable[Line]]:
    node, value = found.node, quoted(accept["value"])
    wanted = value_key(accept["value"])
    pair = next((pair for pair in found.allowed if pair[1] == wanted), None)
    if pair is None:
        who = show("nodes", list(found.free))
        sentence = (
            f"{node} may propose any client's value: {who} promised {accept['ballot']} "
            "and reported nothing"
        )
        lines = [line for name in found.free for line in found.promises[name]]
        return sentence, [*lines, *history.causes_of(lines)]
    ballot = ballot_name(pair[0])
    lines = [line for name in found.allowed[pair] for line in found.promises[name]]
    reported = [line for line in lines if line["accepted"] and pair_of(line["accepted"]) == pair]
    names = dict.fromkeys(_sender(line) for line in reported)
    sentence = f"{value}: {show('nodes', list(names))} reported it at {ballot}"
    if len({other for other, _ in found.allowed}) > 1 or any(
        line["accepted"] and pair_of(line["accepted"]) != pair for line in lines
    ):
        sentence += ", the highest ballot that was reported"
    is_only = not found.free and all(key == wanted for _, key in found.allowed)
    if "wanted" in accept:
        sentence += f"; it cannot propose its client's {quoted(accept['wanted'])}"
    if not is_only:
        sentence += " (a different quorum of its Promises would have allowed another value)"
    prefix = f"{node} must propose" if is_only else f"{node} may propose"
    ordered = [*reported, *lines]
    return f"{prefix} {sentence}", [*ordered, *history.causes_of(ordered)]


def _sender(promise: Line) -> str:
    name: str = promise["source"] if promise["event"] == "promise_received" else promise["node"]
    return name


def _explain_learned(
    line: Line, known: Line, acceptances: Mapping[str, Line]
) -> tuple[str, Iterable[Line]]:
    pair = f"that {quoted(known['value'])} is chosen"
    verb = "had learned" if line["event"] == "state_recovered" else "may learn"
    who = show("acceptors", known["acceptors"])
    text = f"{line['node']} {verb} {pair}: {who} have accepted it at {known['ballot']}"
    unseen = [node for node in known["acceptors"] if node not in acceptances]
    if unseen:
        text += f" (the log does not show this for {show('acceptors', unseen)})"
    return text, acceptances.values()


def _explain_client_reply(
    line: Line, acceptances: Mapping[str, Line], client_request: Line | None
) -> tuple[str, Iterable[Line]]:
    node = line["node"]
    if client_request is None:
        who = show("acceptors", list(acceptances))
        text = f"{node} may reply to its client that {quoted(line['value'])} is chosen"
        return f"{text}: {who} had accepted it", acceptances.values()
    value = quoted(client_request["value"])
    text = (
        f"{node} may reply to its client that {value} failed: it was never chosen for this request"
    )
    return text, [client_request]


def _explain_recovery(
    line: Line, back: Durable, record: Durable | None
) -> tuple[str, Iterable[Line]]:
    # A node that is down has recovered nothing: the orchestrator read its disk.
    is_read = line["event"] == "disk_read"
    node = line["of"] if is_read else line["node"]
    if record is None:
        found = "its disk holds" if is_read else "it recovered"
        return f"{node} had logged no sync before: what {found} was written but not logged", ()
    holds = f"the disk of {node} holds" if is_read else f"{node} recovered"
    its = node if is_read else "it"
    same = (back.promised, back.accepted) == (record.promised, record.accepted)
    text = (
        f"{holds} the state that {its} had synced ({line_id(record.line)})"
        if same
        else f"{holds} a newer state than {its} had logged as synced "
        f"({line_id(record.line)}): unsynced writes survive a process kill"
    )
    return text, [record.line]


def _explain_ignored(history: History, line: Line) -> tuple[str, Iterable[Line]]:
    what = _MESSAGE_NAMES[line["event"]]
    about = f" of {line['ballot']}" if "ballot" in line else ""
    text = f"{line['node']} ignores {line['source']}'s {what}{about}: {line['ignored']}"
    return text, history.causes_of([line])
