"""The part of a trial that tests a proposer. Cases share a node, and use one instance each.

A case says what the scripted acceptors have accepted and which messages reach them (``cases.py``).
The outcomes ``KEPT`` and ``BROKEN`` mean passed and failed.
"""

import contextlib
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from typing import Final

import grpc

from node.wire import paxos_pb2 as wire
from node.wire.errors import WireError
from orchestrator.trial import crashes
from orchestrator.trial.acceptor import traced_power
from orchestrator.trial.acceptor.failures import RESTART
from orchestrator.trial.acceptor.file_system import Unobservable
from orchestrator.trial.capture import codec
from orchestrator.trial.capture.recording import TrafficCapture
from orchestrator.trial.proposer.accepts import ObservedAcceptors, OwnCalls
from orchestrator.trial.proposer.cases import CASES, NODE_UNDER_TEST, Case
from orchestrator.trial.proposer.failures import sentence_of, story_of
from orchestrator.trial.proposer.fake_acceptors import serving
from orchestrator.trial.proposer.small_cases import small_cases
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.runner import Part, Trial
from orchestrator.trial.targets.base import ProgramNode, TimeIsUp, TrialError, connected
from orchestrator.trial.targets.process import LocalProgram, Processes
from orchestrator.trial.values import UNUSUAL
from orchestrator.utils.paths import LabPaths
from paxos import protocol
from paxos.checker import OK, Violation
from paxos.runner.outcomes import ClientAnswer

_CONCURRENT_CASES: Final = 4
"""Keep this small: a node whose threads all block in ``Propose`` could not answer its own calls."""
_BATCH_SIZE: Final = 40
_MAX_ATTEMPTS: Final = 3
_MAX_REQUESTS: Final = 3
"""The maximum number of client requests in a case without ``must_choose``."""
_SHORT_TIMEOUT_MS: Final = 250
_LONG_TIMEOUT_MS: Final = 3000
_GRACE_S: Final = 2.0
_LEARN_TIMEOUT_S: Final = 0.5
_PAUSE_S: Final = 0.02
PATIENCE_S: Final = 20.0
"""The time limit for one case. A case gets longer if this part's share of the time ends later.

When a case exceeds the limit, the trial goes on to its other parts.
"""


def play(trial: Trial, cases: Sequence[Case] = CASES) -> PartResult:
    """Test the proposer. Rerun the simplest failing case alone, and report it.

    Raises:
        TrialError: no case failed, but not all cases could be run.
    """
    cases = [case for case in cases if trial.restarts or not case.is_killed]
    memberships = sorted({case.members for case in cases})
    results = []
    for members in memberships:
        results.append(_test(trial, [case for case in cases if case.members == members]))
        if results[-1].outcome is Outcome.BROKEN:
            return results[-1]
    # A node may use one ballot counter for all instances, and wrongly reset it at a restart. If
    # other cases have raised the counter before the kill, the node's ballots before and after the
    # kill differ, and the bug stays hidden. So each case with a kill is rerun alone on a new node.
    killed = [case for case in cases if case.is_killed]
    for case in killed:
        if (alone := _test(trial, [case])).outcome is Outcome.BROKEN:
            return alone
    note = ""
    for case in killed:
        if (alone := _test_power_loss(trial, case)).outcome is Outcome.BROKEN:
            return alone
        if alone.outcome is Outcome.NOT_CHECKED:
            note = f". Not checked: power loss ({alone.detail})"
    if why := next((r.detail for r in results if r.outcome is Outcome.NOT_CHECKED), ""):
        return PartResult(Outcome.NOT_CHECKED, f"no violation in {len(cases)} cases, but {why}")
    counts = " or ".join(str(len(members)) for members in memberships)
    counts = counts.replace(" or ", ", ", len(memberships) - 2)
    return PartResult(Outcome.KEPT, f"{len(cases)} cases with {counts} scripted acceptors{note}")


def _play_all(trial: Trial) -> PartResult:
    """Run the fixed cases and generated cases of every kind, then as many others as time allows."""
    required, others = small_cases()
    result = play(trial, [*CASES, *required])
    if result.outcome is Outcome.BROKEN:
        return result
    count = 0
    took_s = 0.0
    for batch in _batches(others):
        began = time.monotonic()
        if began + took_s >= trial.share_ends:
            break
        try:
            if (extra := _test(trial, batch)).outcome is Outcome.BROKEN:
                return extra
        except TimeIsUp:
            if time.monotonic() < trial.deadline:
                raise
            break
        count = count + len(batch)
        took_s = time.monotonic() - began
    summary = f"Time allowed {count:,} of {len(others):,} further cases"
    return replace(result, detail=f"{result.detail}. {summary}")


def _batches(cases: Sequence[Case]) -> list[list[Case]]:
    """Split cases into batches with the same members. The cluster sizes take turns."""
    memberships = sorted({case.members for case in cases})
    groups = [[case for case in cases if case.members == members] for members in memberships]
    return [
        group[start : start + _BATCH_SIZE]
        for start in range(0, len(cases), _BATCH_SIZE)
        for group in groups
        if start < len(group)
    ]


def _test(trial: Trial, cases: Sequence[Case]) -> PartResult:
    """Run cases that have the same members on one new node."""
    session = _Session(trial, cases)
    verdict = session.play().verdict()
    if verdict.violations:
        simplest = sorted({violation.instance for violation in verdict.violations})
        for instance in simplest[:_MAX_ATTEMPTS]:
            alone = _Session(trial, [cases[instance - 1]]).play()
            if reproduced := alone.verdict().violations:
                return _failed_result(alone, reproduced[0], "simplest failing case, reproduced")
        # A race may not recur, but the recorded traffic still proves the violation.
        first = next(v for v in verdict.violations if v.instance == simplest[0])
        return _failed_result(session.recording, first, f"in case {first.instance}, not reproduced")
    if session.trouble is not None:
        raise session.trouble
    for rule in (verdict.rules[name] for name in ("R3", "R4", "R7")):
        if rule.verdict != OK:
            return PartResult(Outcome.NOT_CHECKED, rule.reason or verdict.unknown[0].reason)
    return PartResult(Outcome.KEPT)


def _test_power_loss(trial: Trial, case: Case, attempt: int = 1) -> PartResult:
    """Run a case that has passed with a kill again, with a power loss in place of the kill."""
    if not isinstance(trial.program, LocalProgram):
        return PartResult(Outcome.NOT_CHECKED, "needs direct access to the state directory")
    if not traced_power.works():
        return PartResult(Outcome.NOT_CHECKED, "needs strace, and permission to trace")
    session = _PowerLossSession(trial, [case])
    violations = session.play().verdict().violations
    lost = ", ".join(map(repr, session.lost[:3]))
    hint = lost and (
        f"Unsynced writes were lost in: {lost}. Before you send a Prepare, flush and fsync the "
        "file that holds its round. If you renamed the file, also fsync its directory."
    )
    if violations:
        return replace(_failed_result(session.recording, violations[0], "power loss"), hint=hint)
    if session.unobserved:
        return PartResult(Outcome.NOT_CHECKED, session.unobserved)
    if (error := session.trouble) is None:
        return PartResult(Outcome.KEPT)
    if not lost or not str(error):
        raise error
    if isinstance(error, TimeIsUp):
        raise TimeIsUp(f"{error} This followed a power loss. {hint}", error.output)
    # A busy port or a lack of memory can also end a node, so a crash counts only if it recurs.
    if attempt < _MAX_ATTEMPTS:
        return _test_power_loss(trial, case, attempt + 1)
    run = session.recording.keep(LabPaths.from_environment())
    detail = "power loss, reproduced"
    sentence = f"After a power loss, {error}"
    return PartResult(Outcome.BROKEN, detail, RESTART, sentence, (), run, error.output, hint)


PART: Final = Part("proposer.cases", _play_all, 20, frozenset({"Propose"}))


def _failed_result(recording: TrafficCapture, violation: Violation, detail: str) -> PartResult:
    sentence = sentence_of(violation)
    count = len(recording.recorder.members) - 1
    return PartResult(
        Outcome.BROKEN,
        detail,
        violation.rule,
        f"Your node ran as {NODE_UNDER_TEST}, and Paxos Lab as the other {count} nodes: {sentence}.",
        story_of(recording.events(), violation),
        recording.keep(LabPaths.from_environment()),
    )


class _Session:
    """A run of some cases on one node with an empty disk. ``trouble`` is why it stopped early."""

    def __init__(self, trial: Trial, cases: Sequence[Case]) -> None:
        names = {f"case-{number}": number for number in range(1, len(cases) + 1)}
        self.recording: Final = TrafficCapture(
            "try-proposer",
            "Your proposer, as n3",
            names,
            NODE_UNDER_TEST,
            world=trial.program.world,
            members=cases[0].members,
        )
        self.trouble: TrialError | None = None
        self._trial = trial
        self._recorder = self.recording.recorder
        self._wire_errors: list[str] = []
        self._unanswered: list[str] = []
        """The requests that failed since the node's last reply, to explain a crash."""
        call_own_acceptor = (
            self._call_own_acceptor if {"Prepare", "Accept"} <= trial.serves else None
        )
        self._own_calls = OwnCalls()
        self._cases = {
            number: ObservedAcceptors(
                case, number, self._recorder, call_own_acceptor, self._own_calls
            )
            for number, case in enumerate(cases, 1)
        }

    def play(self) -> TrafficCapture:
        killed = [acceptors for acceptors in self._cases.values() if acceptors.case.is_killed]
        try:
            with self._trial.program.node(NODE_UNDER_TEST) as node:
                fault = self._until_fault(node)
                if killed:
                    self.recording.killed(fault)
                    self.recording.started()
                    self._run_incarnation(node, killed, self._after_kill)
        except TrialError as error:
            self.trouble = error
        return self.recording

    def _until_fault(self, node: ProgramNode) -> str:
        """Run the cases on the node's first start, and return the fault that ended the node."""
        self._run_incarnation(node, list(self._cases.values()), self._before_kill)
        return "kill"

    def _start(self, node: ProgramNode, addresses: Mapping[str, str]) -> None:
        node.start(addresses)
        node.await_ready(self._trial.deadline)

    def _run_incarnation(
        self,
        node: ProgramNode,
        cases: list[ObservedAcceptors],
        play_case: Callable[[ProgramNode, ObservedAcceptors], None],
    ) -> None:
        """Start the node, run the cases, and kill it."""
        with contextlib.ExitStack() as stack:
            addresses = stack.enter_context(serving(self._cases, self._wire_errors))
            self._stub = stack.enter_context(connected(node.address))
            clients = ThreadPoolExecutor(_CONCURRENT_CASES)
            stack.callback(clients.shutdown, cancel_futures=True)
            # Callbacks run in reverse order. The kill must come before those above, which wait for
            # pending calls, because the kill ends those calls.
            stack.callback(node.kill)
            stack.callback(self._recorder.ended, NODE_UNDER_TEST)
            self._start(node, addresses)
            list(clients.map(lambda case: play_case(node, case), cases))
            if any(case.has_accept for case in cases):
                self._own_calls.await_accept()

    def _before_kill(self, node: ProgramNode, acceptors: ObservedAcceptors) -> None:
        acceptors.set_up()
        wanted = acceptors.case.wanted
        self._propose_until_done(node, acceptors, "cherry" if wanted is None else wanted)
        if not acceptors.case.is_killed:
            acceptors.end()
            if len(self._cases) == 1:
                # A Learn may follow the answer to the client, so wait before killing the node.
                acceptors.learn_received.wait(_LEARN_TIMEOUT_S)

    def _after_kill(self, node: ProgramNode, acceptors: ObservedAcceptors) -> None:
        acceptors.ballots.clear()
        self._propose_until_done(node, acceptors, "date")

    def _propose_until_done(
        self, node: ProgramNode, acceptors: ObservedAcceptors, value: str
    ) -> None:
        """Repeat a client request until the case is complete, because the node need not retry."""
        case = acceptors.case
        deadline = max(time.monotonic() + PATIENCE_S, self._trial.share_ends)
        timeout_ms = _LONG_TIMEOUT_MS if case.must_choose else _SHORT_TIMEOUT_MS
        request_count = 0
        while (answer := self._propose(acceptors.instance, value, timeout_ms)).outcome != "ok":
            if self._wire_errors:
                raise TrialError(
                    f"{NODE_UNDER_TEST} sent an invalid message: {self._wire_errors[0]}."
                )
            if why := node.ended():
                unanswered = crashes.unanswered(self._unanswered)
                raise TrialError(
                    f"{NODE_UNDER_TEST} {why} during a proposal.{unanswered}", node.output()
                )
            if case.wanted in UNUSUAL and not acceptors.ballots:
                # It is safe to refuse a client's value, such as the empty one.
                return
            request_count += bool(acceptors.ballots)
            is_exhausted = (
                len(acceptors.ballots) > len(case.reached) or request_count >= _MAX_REQUESTS
            )
            is_late = time.monotonic() > deadline
            # The timeout may have stopped a slow node before the Accept that this case tests.
            needs_time = acceptors.is_accept_due() and timeout_ms < _LONG_TIMEOUT_MS and not is_late
            if is_exhausted and not case.must_choose and not needs_time:
                return
            if is_late:
                reachable = case.reached[0][0].replace(" ", ", ")
                problem = (
                    f"got no value chosen, although {reachable} replied"
                    if acceptors.ballots
                    else "called none of the addresses in PAXOS_ACCEPTORS"
                )
                message = (
                    f"{NODE_UNDER_TEST} received a proposal but {problem}. "
                    f"Its last reply to the client: {answer.reason!r:.200}."
                )
                raise TimeIsUp(message, node.output())
            if needs_time or not acceptors.ballots:
                timeout_ms = min(2 * timeout_ms, _LONG_TIMEOUT_MS)
            time.sleep(_PAUSE_S)

    def _propose(self, instance: int, value: str, timeout_ms: int) -> ClientAnswer:
        limit_s = min(timeout_ms / 1000 + _GRACE_S, self._trial.left_s())
        request = wire.ProposeRequest(
            instance=instance, value=value.encode(), timeout_ms=timeout_ms
        )
        received = self._recorder.requested(NODE_UNDER_TEST, instance, value, timeout_ms)
        try:
            answer = codec.answer_of(self._stub.Propose(request, timeout=limit_s))
        except grpc.RpcError as error:
            if error.code() is grpc.StatusCode.UNAVAILABLE:
                self._unanswered.append(crashes.describe_propose(instance, value))
            return ClientAnswer("unknown", reason=f"{error.code().name}: {error.details()}")
        self._unanswered.clear()
        self._recorder.answered(received, answer)
        return answer

    def _call_own_acceptor(self, request: codec.Request) -> protocol.Message | None:
        try:
            # Use all remaining time: the next request must not overtake this one inside the node.
            return codec.ask(self._stub, request, self._trial.left_s())
        except WireError as error:
            self._wire_errors[:] = [str(error)]
        except grpc.RpcError as error:
            if error.code() is grpc.StatusCode.UNAVAILABLE:
                self._unanswered.append(crashes.describe(request))
        except TimeIsUp:
            pass
        return None


class _PowerLossSession(_Session):
    """A session whose node first runs under ``strace``, and loses its unsynced writes when killed.

    Attributes:
        lost: the files that lost data.
        unobserved: the reason why the power loss could not be simulated.
    """

    lost: Sequence[str] = ()
    unobserved = ""
    _is_traced = True

    def _until_fault(self, node: ProgramNode) -> str:
        assert node.state_dir, "tracing requires a node that runs as a local process"
        try:
            super()._until_fault(node)
            self.lost = traced_power.lose(node.state_dir)
        except Unobservable as reason:
            self.unobserved = str(reason)
            return "kill"
        except TrialError:
            is_late = time.monotonic() > self._trial.deadline
            self.unobserved = (
                "no time left" if is_late else traced_power.why_it_stopped(node.state_dir)
            )
            raise
        finally:
            self._is_traced = False
        return "power_loss"

    def _start(self, node: ProgramNode, addresses: Mapping[str, str]) -> None:
        if self._is_traced and isinstance(node, Processes):
            node.start(addresses, traced_power.tracing(node.state_dir))
            # A program that hangs under strace must leave time for the later parts.
            node.await_ready(min(self._trial.deadline, time.monotonic() + PATIENCE_S))
        else:
            super()._start(node, addresses)
