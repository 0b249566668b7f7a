"""The proposer: phases 1(a) and 2(a) of "Paxos Made Simple" §2.2.

In phase 1 it sends Prepare with a ballot that it has never used. When a majority
has replied Promise for that ballot, phase 2 sends Accept with the value of the
reported proposal that has the highest ballot, or with the client's value if no Promise
reported one. If the ballot cannot reach a majority, it retries with a higher ballot.

With ``Config.quorums``, read "majority" as a quorum of the phase in question.
"""

from dataclasses import dataclass, replace
from enum import StrEnum

from paxos.protocol.ballot import Ballot, NodeId, Proposal, RangeExhausted, next_round, node_name
from paxos.protocol.config import Config
from paxos.protocol.effects import (
    Answer,
    CancelTimer,
    Effect,
    Ignore,
    Outcome,
    Persist,
    ProposeRequested,
    RoundRecord,
    Send,
    SetTimer,
    Timer,
)
from paxos.protocol.messages import Accept, Nack, Prepare, Promise


class Phase(StrEnum):
    """The stage that a proposer has reached."""

    IDLE = "idle"
    PREPARING = "preparing"
    ACCEPTING = "accepting"
    BACKING_OFF = "backing_off"
    DONE = "done"


@dataclass(frozen=True, slots=True)
class PendingRequest:
    """A pending client request to propose a value.

    Attributes:
        request: the number that the driver gave the request.
        sent: whether this proposer remembers sending an Accept with this value. If so, the value
            may be chosen, so the client must not be told that the request failed.
        answered: whether the request timed out and the client got ``UNKNOWN``.
            The proposer keeps proposing the value.
    """

    request: int
    value: str
    sent: bool = False
    answered: bool = False


@dataclass(frozen=True, slots=True)
class Report:
    """A Promise for the current ballot: the acceptor, and the proposal that it had accepted."""

    node: NodeId
    accepted: Proposal | None


@dataclass(frozen=True, slots=True)
class Proposer:
    """The state of one proposer in one instance. Only ``last_round`` survives a crash.

    Attributes:
        config: the instance, this node, the acceptors and the settings.
        ballot: the latest ballot started since the node started; ``Ballot.ZERO`` if none.
        last_round: the highest round ever used in this instance; -1 if none.
        highest: the highest ballot that a Nack reported.
        attempt: the number of ballots started for the pending requests.
        promises: the promises for ``ballot``, one per acceptor, sorted by node.
        refused_by: the acceptors that sent Nack for ``ballot``, sorted.
        wishes: the field that holds :attr:`pending`. Users' code relies on this name.
        pushing: the proposal sent in phase 2, once that has started.
        reported: the Promise that determined the value of ``pushing``; ``None``
            if the proposer was free to use a client's value.
    """

    config: Config
    phase: Phase = Phase.IDLE
    ballot: Ballot = Ballot.ZERO
    last_round: int = -1
    highest: Ballot = Ballot.ZERO
    attempt: int = 0
    promises: tuple[Report, ...] = ()
    refused_by: tuple[NodeId, ...] = ()
    wishes: tuple[PendingRequest, ...] = ()
    pushing: Proposal | None = None
    reported: Report | None = None

    @property
    def pending(self) -> tuple[PendingRequest, ...]:
        """The pending client requests, oldest first. Empty if a ballot runs only to learn."""
        return self.wishes

    @property
    def needed_count(self) -> int:
        """The quorum size of the phase that the latest ballot has reached."""
        return self.config.accept_quorum if self.pushing else self.config.promise_quorum

    def on_propose(self, wish: ProposeRequested) -> tuple[Proposer, list[Effect]]:
        """Handle a client request: start a ballot, or add the request to the running one.

        Returns:
            The next state and the effects: ``SetTimer`` for the request's timeout,
            then the effects of :meth:`begin` if the proposer was idle.
        """
        call = wish  # Users' code relies on the parameter's name.
        # If an Accept for this value was already sent, this request counts as sent too.
        sent = any(req.sent and req.value == call.value for req in self.pending) or (
            self.pushing is not None and self.pushing.value == call.value
        )
        joined = replace(
            self, wishes=(*self.pending, PendingRequest(call.request, call.value, sent))
        )
        timer = SetTimer(
            call.instance, Timer.GIVE_UP, call.request, call.timeout_ms, call.timeout_ms
        )
        if self.phase is not Phase.IDLE:
            return joined, [timer]
        begun, effects = replace(joined, attempt=0).begin()
        return begun, [timer, *effects]

    def begin(self) -> tuple[Proposer, list[Effect]]:
        """Start phase 1 with a ballot above all that this proposer has used or seen in a Nack.

        Phase 1(a) of §2.2. The ballot needs Promises from a majority. This proposer
        sends its Prepare to all acceptors, so that any majority can answer.

        The round is persisted before any Prepare is sent (§2.5). Otherwise the
        proposer could reuse a ballot after a crash with a different value, and both
        values could be chosen.

        Returns:
            The next state and the effects: ``Persist`` of the round, a ``Prepare``
            to every acceptor in node order, and the phase timer. If no ballot is
            left (see :func:`next_round`), an ``Answer`` to every waiting client.
        """
        try:
            round_ = next_round(
                self.config.settings.scheme,
                self.config.node_id,
                len(self.config.members),
                self.last_round,
                self.highest,
            )
        except RangeExhausted as exhausted:
            return self._end_requests(str(exhausted))
        ballot = Ballot(round_, self.config.node_id)
        begun = replace(
            self,
            phase=Phase.PREPARING,
            ballot=ballot,
            last_round=round_,
            attempt=self.attempt + 1,
            promises=(),
            refused_by=(),
            pushing=None,
            reported=None,
        )
        instance = self.config.instance
        return begun, [
            Persist(RoundRecord(instance, round_)),
            *(Send(member, Prepare(instance, ballot)) for member in self.config.members),
            begun._patience(),
        ]

    def on_promise(self, source: NodeId, message: Promise) -> tuple[Proposer, list[Effect]]:
        """Handle Promise: count it, and start phase 2 once a majority has promised.

        Phase 2(a) of §2.2. The proposer may send Accept only after a majority has
        promised this ballot. If any of those Promises reports an accepted proposal,
        the Accept must carry the value of the reported proposal with the highest
        ballot. If none does, any value is safe, and the proposer uses a client's.
        Accept may go to any acceptors; this proposer sends it to all.

        A Promise counts only for the current ballot, once per acceptor, and only
        before phase 2 starts, because a ballot's value must never change.

        Returns:
            The next state and the effects: an ``Accept`` to every acceptor and a
            restarted phase timer. There are no effects until a majority has
            promised and there is a value to propose.
        """
        if message.ballot != self.ballot:
            return self, [Ignore(f"the ballot under way is {self.ballot}")]
        if self.phase is not Phase.PREPARING:
            return self, [Ignore("phase 1 of this ballot is over")]
        if source not in self.config.members:
            return self, [Ignore("it is no acceptor of this cluster")]
        report = Report(source, message.accepted)
        if report in self.promises:
            return self, [Ignore("its promise is counted already")]
        # A second Promise from the same acceptor replaces its first one, so it
        # does not count twice towards the majority.
        promises = {known.node: known for known in self.promises} | {source: report}
        counted = replace(self, promises=tuple(promises[node] for node in sorted(promises)))
        if len(counted.promises) < self.config.promise_quorum:
            return counted, []
        return counted._push()

    def start_phase_2(self) -> tuple[Proposer, list[Effect]]:
        """Pick the value from ``promises`` and send Accept, for a subclass that counts Promises."""
        return self._push()

    def _push(self) -> tuple[Proposer, list[Effect]]:
        reported = self.highest_report()
        if reported is not None and reported.accepted is not None:
            # This step makes Paxos safe. If a value was chosen at a lower ballot, a
            # majority accepted it. That majority shares an acceptor with the majority
            # that promised, and the shared acceptor has reported that proposal or a later
            # one. By induction, every later proposal carries the same value. So the value
            # of the highest reported proposal cannot contradict an earlier choice.
            value = reported.accepted.value
        elif self.pending:
            # A majority has accepted nothing below this ballot and has promised never to
            # do so. No lower ballot can choose a value, so the client's value is safe.
            value = self.pending[0].value
        else:
            # The ballot was started only to learn the chosen value, and no Promise has
            # reported a value yet. A later Promise may still do so: this node's own
            # acceptor holds the proposal that triggered the ballot. Keep waiting until
            # the phase timeout.
            return self, []
        pushing = Proposal(self.ballot, value)
        pushed = replace(
            self,
            phase=Phase.ACCEPTING,
            pushing=pushing,
            reported=reported,
            wishes=tuple(
                replace(req, sent=True) if req.value == value else req for req in self.pending
            ),
        )
        accept = Accept(self.config.instance, self.ballot, value)
        return pushed, [
            *(Send(member, accept) for member in self.config.members),
            pushed._patience(),
        ]

    def highest_report(self) -> Report | None:
        """Return the promise that reports the highest-numbered proposal, or ``None``."""
        highest: Report | None = None
        for report in self.promises:
            if report.accepted is None:
                continue
            if (
                highest is None
                or highest.accepted is None
                or report.accepted.ballot > highest.accepted.ballot
            ):
                highest = report
        return highest

    def on_nack(self, source: NodeId, message: Nack) -> tuple[Proposer, list[Effect]]:
        """Handle Nack: note the higher ballot, and abandon a ballot that cannot succeed.

        End of §2.2. A single Nack is not enough, because the other acceptors may
        still form a majority. The ballot is abandoned before its timeout only when too few
        acceptors remain for a majority. A Nack for an older ballot says nothing about the current
        ballot.

        Returns:
            The next state and, if the ballot is abandoned, the effects that cancel
            the phase timer and start the back-off.
        """
        if message.ballot != self.ballot:
            return self, [Ignore(f"the ballot under way is {self.ballot}")]
        if self.phase not in (Phase.PREPARING, Phase.ACCEPTING):
            return self, [Ignore("this ballot is over")]
        if source not in self.config.members:
            return self, [Ignore("it is no acceptor of this cluster")]
        refused = replace(
            self,
            highest=max(self.highest, message.promised),
            refused_by=tuple(sorted({*self.refused_by, source})),
        )
        if refused == self:
            return self, [Ignore("its refusal is counted already")]
        if len(self.config.members) - len(refused.refused_by) >= self.needed_count:
            return refused, []
        backed_off, effects = refused._back_off()
        return backed_off, [self._cancel_patience(), *effects]

    def on_patience(self, token: int) -> tuple[Proposer, list[Effect]]:
        """Handle the phase timeout: no majority replied in time, so back off and retry.

        A timeout does not show whether the acceptors promised or accepted, so
        the next ballot starts with phase 1 like any other.
        """
        if token != self.ballot.round or self.phase not in (Phase.PREPARING, Phase.ACCEPTING):
            return self, [Ignore("this ballot is over")]
        return self._back_off()

    def on_retry(self) -> tuple[Proposer, list[Effect]]:
        """Handle the end of the back-off: start the next ballot."""
        if self.phase is not Phase.BACKING_OFF:
            return self, [Ignore("it is not waiting to try again")]
        return self.begin()

    def on_give_up(self, request: int) -> tuple[Proposer, list[Effect]]:
        """Handle a client request's timeout: reply ``FAILED`` or ``UNKNOWN``.

        If the proposer has sent no Accept for the request (see ``PendingRequest.sent``), it drops
        the request and replies ``FAILED``. Otherwise the value may still be chosen, so the reply
        is ``UNKNOWN`` and the proposer keeps proposing the value.

        Returns:
            The next state and the effects: the ``Answer``, then ``CancelTimer``
            if the proposer has no work left.
        """
        waiting = next(
            (req for req in self.pending if req.request == request and not req.answered), None
        )
        if waiting is None:
            return self, [Ignore("the client has its answer")]
        instance = self.config.instance
        if waiting.sent:
            updated = tuple(
                replace(req, answered=True) if req is waiting else req for req in self.pending
            )
            return replace(self, wishes=updated), [
                Answer(instance, request, Outcome.UNKNOWN, waiting.value, None, self.lacking())
            ]
        dropped = replace(self, wishes=tuple(req for req in self.pending if req is not waiting))
        answer = Answer(instance, request, Outcome.FAILED, waiting.value, None, self.lacking())
        if dropped.pending or self.phase not in (Phase.PREPARING, Phase.BACKING_OFF):
            return dropped, [answer]
        stop = (
            self._cancel_patience()
            if self.phase is Phase.PREPARING
            else CancelTimer(instance, Timer.RETRY, 0)
        )
        return replace(dropped, phase=Phase.IDLE), [answer, stop]

    def on_learned(self, learned: Proposal) -> tuple[Proposer, list[Effect]]:
        """Finish, because a value is chosen: report it to every waiting client.

        Returns:
            The next state and the effects: a ``CancelTimer`` for each running
            timer and an ``Answer`` for each waiting client.
        """
        instance = self.config.instance
        effects: list[Effect] = []
        if self.phase in (Phase.PREPARING, Phase.ACCEPTING):
            effects.append(self._cancel_patience())
        if self.phase is Phase.BACKING_OFF:
            effects.append(CancelTimer(instance, Timer.RETRY, 0))
        for waiting in self.pending:
            if not waiting.answered:
                effects.append(CancelTimer(instance, Timer.GIVE_UP, waiting.request))
                effects.append(
                    Answer(instance, waiting.request, Outcome.CHOSEN, waiting.value, learned, "")
                )
        return replace(self, phase=Phase.DONE, wishes=()), effects

    def lacking(self) -> str:
        """Explain to a client why the current ballot has not succeeded. The text is logged."""
        if self.ballot == Ballot.ZERO:
            return "no ballot was begun"
        needed = f"{self.needed_count} of {len(self.config.members)} are needed"
        if self.refused_by:
            return f"{_names(self.refused_by)} refused {self.ballot}, having promised up to {self.highest}; {needed}"
        if self.pushing is not None:
            return f"no quorum was known to have accepted {self.ballot}; {needed}"
        have = tuple(report.node for report in self.promises)
        missing = tuple(member for member in self.config.members if member not in have)
        return f"promises of {self.ballot} came from {_names(have)}, none from {_names(missing)}; {needed}"

    def _back_off(self) -> tuple[Proposer, list[Effect]]:
        settings = self.config.settings
        if not self.pending or (
            self.attempt >= settings.attempt_limit and all(req.answered for req in self.pending)
        ):
            # No client is waiting, so stop. If this node has accepted a proposal and
            # `own_ballots` is on, `Timer.OWN_BALLOT` starts another ballot later.
            return replace(self, phase=Phase.IDLE, wishes=()), []
        most_ms = 0
        if settings.backoff:
            doublings = min(self.attempt - 1, 20)
            most_ms = min(settings.backoff_base_ms << doublings, settings.backoff_most_ms)
        # Jitter makes it unlikely that competing proposers collide again.
        timer = SetTimer(self.config.instance, Timer.RETRY, 0, most_ms // 2, most_ms)
        return replace(self, phase=Phase.BACKING_OFF), [timer]

    def _end_requests(self, reason: str) -> tuple[Proposer, list[Effect]]:
        instance = self.config.instance
        effects: list[Effect] = []
        for waiting in self.pending:
            if not waiting.answered:
                outcome = Outcome.UNKNOWN if waiting.sent else Outcome.FAILED
                effects.append(CancelTimer(instance, Timer.GIVE_UP, waiting.request))
                effects.append(
                    Answer(instance, waiting.request, outcome, waiting.value, None, reason)
                )
        return replace(self, phase=Phase.IDLE, wishes=()), effects or [Ignore(reason)]

    def _patience(self) -> SetTimer:
        patience_ms = self.config.settings.patience_ms
        return SetTimer(
            self.config.instance, Timer.PATIENCE, self.ballot.round, patience_ms, patience_ms
        )

    def _cancel_patience(self) -> CancelTimer:
        return CancelTimer(self.config.instance, Timer.PATIENCE, self.ballot.round)


def _names(nodes: tuple[NodeId, ...]) -> str:
    return ", ".join(node_name(node) for node in nodes) or "nobody"
