"""The explanation of a run in which a student's exercise violates a rule."""

from collections.abc import Sequence
from itertools import takewhile
from typing import Any, Final, NamedTuple

from paxos.checker import Violation
from paxos.checker.history import order_of
from paxos.events import Line, line_id
from paxos.sandbox._checks import Run

_HARMS: Final = ("agreement", "R7")
"""The rules about what learners and clients observe, the graver one first."""
_LISTED_COUNT: Final = 6
_REJECT: Final = "if you promised a higher ballot, reply Nack"
_COUNT_PROMISES: Final = "Wait for Promises for b from a majority, counting each acceptor once"
_PICK: Final = "the value reported with the highest ballot, or the client's if none is reported"
_COUNT_VOTES: Final = "for the same b from a majority, counting each acceptor once"


class _Mistake(NamedTuple):
    """An event, a sentence about it, and the printed rule with the clause that it contradicts."""

    at: Line
    text: str
    clause: tuple[str, str] | None


def explained(run: Run, exercise: str) -> dict[str, Any]:
    """Return a run with its harm, if it has one, and with the mistake and the clause it breaks."""
    violations = sorted(run.violations, key=lambda one: one.place)
    harm = next((one for rule in _HARMS for one in violations if one.rule == rule), None)
    causes = [one for one in violations if one.rule not in _HARMS] or violations
    # Of several unjustified Accepts, the first may have been harmless.
    accepts = [one for one in causes if one.rule == "R4" and harm and one.place <= harm.place]
    cause = accepts[-1] if accepts and causes[0].rule == "R4" else causes[0]
    mistake = _mistake(cause, run.lines, exercise)
    return {
        **run.files(),
        "harm": harm and {"at": line_id(harm.at), "text": harm.sentence},
        "cause": {"at": line_id(mistake.at), "text": mistake.text},
        "clause": mistake.clause,
    }


def _mistake(violation: Violation, lines: Sequence[Line], exercise: str) -> _Mistake:
    at, text, clause = violation.at, violation.sentence, None
    before = takewhile(lambda one: line_id(one) != line_id(at), lines)
    own = [x for x in before if (x["node"], x.get("instance")) == (at["node"], at.get("instance"))]
    match violation.rule, at["event"]:
        case "R1", event:
            clause = "1b" if event == "promise_sent" else "2b", _REJECT
        case "R2", _:
            return _wrong_report(violation, own)
        case "R3", _:
            clause = "2a", "Pick v only once for b"
        case "R4", "accept_sent":
            return _wrong_accept(violation, _events(own, "promise_received"), exercise)
        case "R5", _:
            text += _received("Accepted", _events(own, "accepted_received"))
            clause = "learn", _COUNT_VOTES
        case "R6", "promise_sent":
            clause = "1b", "promise b, sync, then reply"
        case "R6", "accepted_sent":
            clause = "2b", "accept (b, v), also promise b, sync, then reply"
        case _:
            pass
    return _Mistake(at, text, clause)


def _events(lines: Sequence[Line], event: str) -> list[Line]:
    return [one for one in lines if one["event"] == event]


def _received(kind: str, lines: Sequence[Line]) -> str:
    messages = [f"{kind}({one['ballot']}) from {one['source']}" for one in lines[-_LISTED_COUNT:]]
    start = "The last that it received were" if lines[_LISTED_COUNT:] else "It had received"
    return f". {start} {', then '.join(messages)}" if messages else ""


def _wrong_report(violation: Violation, earlier: list[Line]) -> _Mistake:
    """Explain a Promise that does not report its acceptor's highest vote."""
    report, votes = violation.at["accepted"], _events(earlier, "accepted_sent")
    highest = max((one["ballot"] for one in votes), key=order_of, default=None)
    if not (report and votes and votes[-1]["ballot"] == report["ballot"] != highest):
        clause = "1b", "with the ballot and value that you last accepted"
        return _Mistake(violation.at, violation.sentence, clause)
    # It reports the last vote, so the mistake was to let that vote replace a higher one.
    text = (
        f"{votes[-1]['node']} accepted a proposal at {report['ballot']} in place of one at "
        f"the higher {highest}. So {violation.sentence}"
    )
    records = (
        x for x in _events(earlier, "state_persisted") if x.get("accepted", report) != report
    )
    had_promised = any(order_of(one["promised"]) > order_of(report["ballot"]) for one in records)
    return _Mistake(votes[-1], text, ("2b", _REJECT if had_promised else "also promise b"))


def _wrong_accept(violation: Violation, promises: list[Line], exercise: str) -> _Mistake:
    """Explain an Accept that its proposer's Promises do not justify."""
    at, text = violation.at, violation.sentence
    current = [one for one in promises if one["ballot"] == at["ballot"]]
    quorum = max((one.get("quorum", 1) for one in current), default=1)
    if len({one["source"] for one in current}) < quorum:
        return _Mistake(at, text + _received("Promise", promises), ("2a", _COUNT_PROMISES))
    if exercise == "on_promise":
        text += ". pick_value gets only the reports in the state on which you call start_phase_2"
    return _Mistake(at, text, ("2a", _PICK))
