"""Detection and description of acceptor failures. The checker finds violations of R1 and R2.

R1 forbids granting a request below the promised ballot. R2 requires a Promise to report the highest
accepted proposal.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from orchestrator.trial import values
from orchestrator.trial.acceptor.driver import BatchTranscript, Exchange
from orchestrator.trial.acceptor.sequences import Crash, Question, Questions, fault_count
from paxos.events import event_id_of
from paxos.protocol import GUESTS, Accept, Accepted, Nack, Prepare, Promise, Proposal

USELESS: Final = "useless"
"""The acceptor sends a Nack without a reason. That is safe, but it can prevent any choice."""
CONTRACT: Final = "contract"
"""The acceptor answers with an error or an invalid reply."""
RESTART: Final = "restart"
"""The acceptor cannot restart from the disk that a fault left behind."""

_WITHOUT_FAULT: Final = {
    "R1": "The acceptor grants a request whose ballot is below the one it promised",
    "R2": "The acceptor's Promise does not report the highest proposal it accepted",
    USELESS: "The acceptor sends a Nack although it has seen no higher ballot",
    CONTRACT: "The acceptor's reply is not a valid Promise, Accepted or Nack",
    RESTART: "The acceptor cannot restart from its own state directory",
}
_AFTER_FAULT: Final = {
    "R1": "The acceptor forgets its promise",
    "R2": "The acceptor forgets the proposal it accepted",
}
_WHEN: Final = {
    Crash.KILL: "when it is killed.",
    Crash.AT_REPLY: "when it is killed right after a reply. Save first, then reply.",
    Crash.POWER: (
        "after a power loss. Before you reply, flush and fsync the file. If you renamed the file, "
        "also fsync its directory."
    ),
    Crash.AT_WRITE: (
        "when it is killed while saving. Write a temporary file and rename it, or append."
    ),
}
_FAULT_STEPS: Final = {
    Crash.KILL: "killed",
    Crash.AT_REPLY: "killed right after that reply",
    Crash.POWER: "power loss right after that reply",
    Crash.AT_WRITE: "killed just before a write",
}


@dataclass(frozen=True)
class Failure:
    """A sequence of requests, up to the step that violated a rule."""

    rule: str
    exchanges: Sequence[Exchange]
    played: BatchTranscript

    @property
    def steps(self) -> Questions:
        """The steps that reproduce the failure."""
        *first, last = (exchange.step for exchange in self.exchanges)
        if self.rule == RESTART:
            return (*first, last, Question(Prepare, 2))
        return (*first, replace(last, then=None))

    @property
    def sentence(self) -> str:
        """A description of the mistake."""
        mistake = _WITHOUT_FAULT[self.rule]
        if self.rule in _AFTER_FAULT and any(step.overlaps for step in self.steps):
            return "The acceptor grants two concurrent requests, but its replies fit neither order."
        if faults := [step.then for step in self.steps if step.then]:
            return f"{_AFTER_FAULT.get(self.rule, mistake)} {_WHEN[faults[-1]]}"
        return f"{mistake}."

    @property
    def hint(self) -> str:
        """Advice on the next step, if the description gives none."""
        if any(step.overlaps for step in self.steps):
            return "Hold a lock from the check of the ballot until the new state is saved."
        proposed = {e.request.value for e in self.exchanges if isinstance(e.request, Accept)}
        reply = self.exchanges[-1].reply
        report = reply.accepted if isinstance(reply, Promise) else None
        is_changed = report is not None and report.value not in proposed
        # Without a fault, nothing but the value sets this sequence apart from those that passed.
        is_plain = self.rule in (CONTRACT, RESTART) or not any(step.then for step in self.steps)
        if not proposed.isdisjoint(values.UNUSUAL) and (is_changed or is_plain):
            return values.HINT
        if self.rule in _AFTER_FAULT and {step.then for step in self.steps} == {Crash.KILL, None}:
            return "If your program has no disk, use --no-restarts to check everything else."
        return ""

    @property
    def story(self) -> list[str]:
        """One line for each request and each fault."""
        lines: list[str] = []
        for exchange, step in zip(self.exchanges, self.steps, strict=False):
            request = exchange.request
            value = f", {values.shown(request.value)}" if isinstance(request, Accept) else ""
            when = f", sent with step {len(lines)}" if step.overlaps else ""
            sent = f"{type(request).__name__}({request.ballot}{value}){when}"
            lines.append(f"{sent}\t{_answer(exchange)}")
            if step.then:
                lost = ", ".join(map(repr, exchange.lost[:3]))
                unsynced = lost and f" (unsynced: {lost})"
                lines.append(f"{_FAULT_STEPS[step.then]}{unsynced}, then restarted")
        return [*lines, str(self.played.trouble)] if self.rule == RESTART else lines


def shortest(played: BatchTranscript, *, proposes: bool) -> Failure | None:
    """Return the failure that is easiest to follow, or ``None`` if there is none.

    Args:
        proposes: whether the program may start ballots of its own that were not recorded.
    """

    def complexity(failure: Failure) -> tuple[int, ...]:
        ranks = [step.rank for step in failure.steps]
        is_useless = failure.rule == USELESS
        return len(ranks), fault_count(failure.steps), is_useless, -len(set(ranks)), *ranks

    return min(_failures(played, proposes), key=complexity, default=None)


def _failures(transcript: BatchTranscript, proposes: bool) -> Iterator[Failure]:
    rules = {event_id_of(v.at): v.rule for v in transcript.recording.verdict().violations}
    for instance, exchanges in transcript.exchanges.items():
        for count, exchange in enumerate(exchanges, 1):
            if rule := rules.pop(exchange.line or "", None):
                yield Failure(rule, exchanges[:count], transcript)
            elif _is_useless(exchange, exchanges[: count - 1], proposes):
                yield Failure(USELESS, exchanges[:count], transcript)
        if instance in transcript.unanswered and not transcript.trouble:
            yield Failure(CONTRACT, exchanges, transcript)
        if transcript.refuses_disk and exchanges[-1].step.then:
            yield Failure(RESTART, exchanges, transcript)
    assert not rules, "every violation in an acceptor test must belong to a recorded reply"


def _is_useless(current: Exchange, earlier: Sequence[Exchange], proposes: bool) -> bool:
    """Return whether the acceptor rejected a request that every version of Paxos grants.

    An acceptor may reject a repeated request. As in "The Part-Time Parliament", it may also reject
    an Accept for any ballot other than the one it promised.
    """
    ballot = current.request.ballot
    reply = current.reply
    if not isinstance(reply, Nack):
        return False
    if proposes and reply.promised > ballot and reply.promised.node_id not in GUESTS:
        return False
    at_least_as_high = [exchange for exchange in earlier if exchange.request.ballot >= ballot]
    if isinstance(current.request, Prepare):
        return not at_least_as_high
    its_prepare = Prepare(current.request.instance, ballot)
    is_promised = any(isinstance(rival.reply, Promise) for rival in at_least_as_high)
    return is_promised and all(rival.request == its_prepare for rival in at_least_as_high)


def _answer(exchange: Exchange) -> str:
    match exchange.reply:
        case Promise(accepted=None):
            return "Promise, nothing accepted yet"
        case Promise(accepted=Proposal(ballot=ballot, value=value)):
            return f"Promise, reports ({ballot}, {values.shown(value)})"
        case Accepted():
            return "Accepted"
        case Nack():
            return "Nack"
        case _:
            return "no reply" if exchange.step.then is Crash.AT_WRITE else exchange.instead
