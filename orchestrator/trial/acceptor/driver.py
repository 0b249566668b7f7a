"""The driver that sends request sequences to one acceptor.

A step of a sequence (a ``Question``) is a Prepare or an Accept, and the crash that follows it, if
any (``then``). Each sequence uses its own instance, so many sequences can share the same kills.
"""

import contextlib
import shutil
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from typing import Final

import grpc

from node.wire.errors import WireError
from node.wire.paxos_pb2_grpc import PaxosStub
from orchestrator.trial import crashes
from orchestrator.trial.acceptor import kill_at_reply, kill_at_write, power_loss, traced_power
from orchestrator.trial.acceptor.file_system import Unobservable
from orchestrator.trial.acceptor.sequences import Crash, Question, Questions
from orchestrator.trial.capture import codec
from orchestrator.trial.capture.recording import TrafficCapture
from orchestrator.trial.runner import Trial
from orchestrator.trial.targets import base
from orchestrator.trial.targets.process import Processes
from paxos import protocol

_EXIT_WAIT_S: Final = 1.0
_MIN_SILENCE_S: Final = 3.0


class Silence(base.TimeIsUp):
    """The time limit was reached while one call had been waiting for a long time."""


@dataclass
class Exchange:
    """One request and its result.

    Attributes:
        line: the ID of the log event that records the reply.
        instead: the error that came instead of a reply.
        lost: the files that lost data in a power loss.
    """

    step: Question
    request: protocol.Prepare | protocol.Accept
    reply: protocol.Message | None = None
    line: str | None = None
    instead: str = ""
    lost: Sequence[str] = ()


@dataclass
class BatchTranscript:
    """The observations from a batch of sequences.

    Attributes:
        exchanges: the exchanges of each instance.
        unanswered: the instances whose last request should have got a reply but did not.
        trouble: the reason why no further requests could be sent.
        refuses_disk: whether ``trouble`` arose because the program cannot restart from its disk.
        unobserved: the reason why a power loss could not undo the program's unsynced changes.
    """

    recording: TrafficCapture
    exchanges: dict[int, list[Exchange]]
    unanswered: list[int] = field(default_factory=list)
    trouble: base.TrialError | None = None
    refuses_disk: bool = False
    output: str = ""
    unobserved: str = ""


@dataclass
class AcceptorDriver:
    """The client of one acceptor under test.

    Attributes:
        caller_count: the number of instances that receive requests concurrently.
        nth_write: the write at which :attr:`Crash.AT_WRITE` kills the program.
        follows_calls: whether :attr:`Crash.POWER` is simulated from the program's system calls.
            If so, the power loss must be the first fault, because only the first start is traced.
    """

    trial: Trial
    node: base.ProgramNode
    ballots: Sequence[protocol.Ballot]
    caller_count: int = 4
    nth_write: int = 1
    follows_calls: bool = False
    _instance_count: int = field(default=0, init=False)
    _is_new: bool = field(default=True, init=False)

    def play(self, sequences: Sequence[Questions]) -> BatchTranscript:
        """Run sequences concurrently. A sequence with a fault other than a kill must run alone."""
        plans = dict(enumerate(sequences, self._instance_count + 1))
        names = {f"sequence-{instance}": instance for instance in plans}
        recording = TrafficCapture(
            "try-acceptor",
            "An acceptor alone",
            names,
            acceptors_only=True,
            world=self.trial.program.world,
        )
        transcript = BatchTranscript(recording, {instance: [] for instance in plans})
        try:
            if self._is_new:
                self._is_new = False
                self._start_first()
            self._instance_count += len(plans)
            while plans := self._until_faults(transcript, plans):
                instance, steps = next(iter(plans.items()))
                done_count = len(transcript.exchanges[instance])
                self.node.kill()
                if self.follows_calls and steps[done_count - 1].then is Crash.POWER:
                    self._lose_power(transcript, transcript.exchanges[instance][-1])
                recording.killed(
                    "power_loss" if steps[done_count - 1].then is Crash.POWER else "kill"
                )
                if _next_fault_is_at_write(steps[done_count:]):
                    self._start_traced()
                else:
                    self._start_again(transcript)
                recording.started()
        except base.TrialError as error:
            transcript.trouble = error
        transcript.output = transcript.trouble.output if transcript.trouble else self.node.output()
        return transcript

    def _start(self) -> None:
        self.node.start()
        self.node.await_ready(self.trial.deadline)

    def _start_first(self) -> None:
        if self.follows_calls and isinstance(self.node, Processes):
            self.node.start(before=traced_power.tracing(self.node.state_dir))
            self.node.await_ready(self.trial.deadline)
        else:
            self._start()

    def _lose_power(self, transcript: BatchTranscript, last: Exchange) -> None:
        assert self.node.state_dir, "tracing requires a node that runs as a local process"
        try:
            last.lost = traced_power.lose(self.node.state_dir)
        except Unobservable as reason:
            transcript.unobserved = str(reason)

    def _start_again(self, transcript: BatchTranscript) -> None:
        try:
            self._start()
        except base.TimeIsUp:
            raise
        except base.TrialError:
            # The cause may be a busy port or a lack of memory. Blame the disk's content only if
            # the program fails on that disk a second time, and then starts on an empty disk.
            with contextlib.suppress(base.TrialError):
                self._start()
                return
            if disk := self.node.state_dir:
                self.node.kill()
                with contextlib.suppress(base.TrialError, OSError):
                    shutil.rmtree(disk)
                    disk.mkdir()
                    self._start()
                    transcript.refuses_disk = True
            raise

    def _start_traced(self) -> None:
        node = self.node
        assert isinstance(node, Processes), "tracing requires a node that runs as a local process"
        files = [node.state_dir, *power_loss.files(node.state_dir)]
        node.start(before=kill_at_write.killing(files, self.nth_write))
        # The program may write during start-up, and be killed there.
        with contextlib.suppress(base.TrialError):
            node.await_ready(self.trial.deadline)

    def _until_faults(
        self, transcript: BatchTranscript, plans: dict[int, Questions]
    ) -> dict[int, Questions]:
        """Run each sequence up to its next fault, and return those that have steps left."""

        def advance(instance: int) -> None:
            exchanges = transcript.exchanges[instance]
            remaining = plans[instance][len(exchanges) :]
            for step, next_step in zip(remaining, (*remaining[1:], None), strict=True):
                if transcript.unanswered:
                    return
                if next_step and next_step.overlaps:
                    exchanges += self._race(transcript.recording, stub, instance, (step, next_step))
                    if exchanges[-1].step is not next_step:
                        plans[instance] = tuple(past.step for past in exchanges)
                    if exchanges[-1].step is not next_step or next_step.then:
                        return
                if step.overlaps or (next_step and next_step.overlaps):
                    continue
                exchange = Exchange(step, step.request(instance, self.ballots))
                self._exchange(transcript.recording, stub, exchange)
                exchanges.append(exchange)
                if exchange.reply is None and _next_fault_is_at_write(remaining):
                    exchange.step = replace(step, then=Crash.AT_WRITE)
                    plans[instance] = (*(past.step for past in exchanges), remaining[-1])
                elif exchange.reply is None:
                    transcript.unanswered.append(instance)
                if exchange.step.then:
                    return

        # The channel closes first, which cancels calls that are still waiting after an interrupt.
        with (
            ThreadPoolExecutor(self.caller_count) as pool,
            base.connected(self.node.address) as stub,
        ):
            list(pool.map(advance, plans) if len(plans) > 1 else map(advance, plans))
        if transcript.unanswered:
            self._raise_if_exited(transcript)
            return {}
        return {n: steps for n, steps in plans.items() if len(transcript.exchanges[n]) < len(steps)}

    def _raise_if_exited(self, transcript: BatchTranscript) -> None:
        """Raise ``TrialError`` if the program has exited or cannot be reached.

        Its connections close a moment before the exit is visible, so wait for that briefly.
        """
        is_disconnected = any(
            "UNAVAILABLE" in transcript.exchanges[n][-1].instead for n in transcript.unanswered
        )
        why = self.node.await_end(_EXIT_WAIT_S if is_disconnected else 0)
        if why or is_disconnected:
            why = why or "became unreachable"
            unanswered = [
                crashes.describe(transcript.exchanges[n][-1].request) for n in transcript.unanswered
            ]
            raise base.TrialError(
                f"The program {why} during a request.{crashes.unanswered(unanswered)}",
                self.node.output(),
            )

    def _exchange(self, recording: TrafficCapture, stub: PaxosStub, exchange: Exchange) -> None:
        request = exchange.request
        recorder = recording.recorder
        call = recorder.sent(protocol.node_name(request.ballot.node_id), self.node.name, request)
        delivered = call and recorder.delivered(call)
        assert delivered, "the node must be recorded as started before it is sent a request"
        try:
            if exchange.step.then in (Crash.AT_REPLY, Crash.POWER):
                exchange.reply = self._call_and_kill(exchange)
            else:
                exchange.reply = self._call(stub, request)
        except grpc.RpcError as error:
            exchange.instead = f"{error.code().name}: {(error.details() or '')[:120]!r}"
        except ConnectionError:
            exchange.instead = grpc.StatusCode.UNAVAILABLE.name
        except WireError as error:
            exchange.instead = str(error)
        else:
            reply_flight = recorder.replied(delivered, exchange.reply)
            exchange.line = reply_flight.line if reply_flight else None

    def _race(
        self, recording: TrafficCapture, stub: PaxosStub, instance: int, steps: Questions
    ) -> list[Exchange]:
        """Send two requests at once. Return their exchanges if both were granted, else nothing.

        The order in which the acceptor handled the requests is unknown. They are logged with the
        lower ballot first, because a correct acceptor can grant both only in that order. A Nack or
        an error proves nothing, because a program may reject a request while it is busy.
        """
        pair = [Exchange(step, step.request(instance, self.ballots)) for step in steps]
        is_sending = threading.Event()

        def call(exchange: Exchange) -> None:
            is_sending.set()
            with contextlib.suppress(grpc.RpcError, WireError):
                exchange.reply = self._call(stub, exchange.request)

        # Some races need the lower ballot to arrive first, and others the higher one.
        first, second = pair if instance % 2 else reversed(pair)
        with ThreadPoolExecutor(1) as pool:
            sent = pool.submit(call, first)
            is_sending.wait()
            call(second)
            sent.result()
        if not all(isinstance(e.reply, protocol.Promise | protocol.Accepted) for e in pair):
            return []
        for raced in pair:
            sender = protocol.node_name(raced.request.ballot.node_id)
            recorder = recording.recorder
            flight = recorder.sent(sender, self.node.name, raced.request)
            delivered = flight and recorder.delivered(flight)
            reply_flight = delivered and raced.reply and recorder.replied(delivered, raced.reply)
            raced.line = reply_flight.line if reply_flight else None
        return pair

    def _call_and_kill(self, exchange: Exchange) -> protocol.Message:
        with contextlib.ExitStack() as stack:
            disk = self.node.state_dir if exchange.step.then is Crash.POWER else None
            disk = None if self.follows_calls else disk
            power = stack.enter_context(power_loss.Power(disk)) if disk else None
            address = stack.enter_context(kill_at_reply.relay(self.node.address, self.node.kill))
            stub = stack.enter_context(base.connected(address))
            reply = self._call(stub, exchange.request)
            exchange.lost = power.lose() if power else ()
            return reply

    def _call(self, stub: PaxosStub, request: codec.Request) -> protocol.Message:
        # Use all remaining time: a shorter timeout could mistake a slow machine for a hang.
        left_s = self.trial.left_s()
        try:
            return codec.ask(stub, request, left_s)
        except grpc.RpcError as error:
            # The server knows the deadline too, and may end the call with a status of its own.
            if time.monotonic() < self.trial.deadline - _EXIT_WAIT_S:
                raise
            if left_s < _MIN_SILENCE_S:
                raise base.TimeIsUp("") from error
            raise Silence(
                f"The program had not answered {type(request).__name__}({request.ballot}) for "
                f"{left_s:.0f} s when the time limit was reached. Check that it does not hang, and "
                "that it rejects a request with a Nack instead of staying silent.",
                self.node.output(),
            ) from error


def _next_fault_is_at_write(remaining: Questions) -> bool:
    return next((step.then for step in remaining if step.then), None) is Crash.AT_WRITE
