"""The parts of a trial that test an acceptor. A failure is rerun alone before it is reported.

A trial is one run of ``try`` against a user's program, and a part is one of its tests. The outcomes
``KEPT`` and ``BROKEN`` mean passed and failed. Rule R1 forbids granting a request below the
promised ballot, and R2 requires a Promise to report the highest accepted proposal.
"""

import random
import time
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final

from orchestrator.trial import values
from orchestrator.trial.acceptor import failures, kill_at_write, power_loss, sequences, traced_power
from orchestrator.trial.acceptor.driver import AcceptorDriver, BatchTranscript, Silence
from orchestrator.trial.acceptor.failures import Failure
from orchestrator.trial.acceptor.sequences import PLAIN, TRICKY, Crash, Questions
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.trial.runner import Part, Trial
from orchestrator.trial.targets.base import TimeIsUp, TrialError
from orchestrator.trial.targets.process import LocalProgram
from orchestrator.utils.paths import LabPaths
from paxos.protocol import Ballot
from paxos.worlds import WorldName

_MAX_KILLS: Final = 20
_MIN_KILLED_WRITES: Final = 3
_MAX_KILLED_WRITES: Final = 12
_BATCH_SIZE: Final = 300
_LARGE_BALLOTS: Final = (Ballot(2**31 - 1, 101), Ballot(2**32, 101), Ballot(2**52 + 1, 101))
"""Legal ballots whose rounds do not all fit in a 32-bit integer or a 32-bit float."""
_HINTS: Final[dict[Sequence[Ballot], str]] = {
    TRICKY: "Ballots are ordered by round, as a number, and then by node ID.",
    _LARGE_BALLOTS: "A round can be any number below 2^53, so it needs more than 32 bits.",
}
_MULTI_PAXOS_HINT: Final = (
    "Does one promise cover all instances, as in Multi-Paxos? That is safe, but this test needs a "
    "separate promise per instance. Create one acceptor for each instance."
)


def short_sequences(trial: Trial) -> PartResult:
    """Test all sequences of up to three requests, with and without kills between them.

    Then test late repeated Accepts, large rounds, unusual values, pairs of values, and concurrent
    requests for one instance.
    """
    count = 0
    for batch in (sequences.every(1) + sequences.every(2), sequences.every(3)):
        if failed := _test_batch(trial, batch):
            return failed
        count += len(_allowed(trial, batch))
    repeated = sequences.repeated_accepts()
    if failed := (
        _test_batch(trial, repeated)
        or _test_batch(trial, sequences.every(2), _LARGE_BALLOTS)
        or _test_values(trial)
        or _test_batch(trial, sequences.value_pairs())
        or _test_races(trial)
    ):
        return failed
    kills = "" if trial.restarts else " without kills"
    other_tests = "unusual values; concurrent requests"
    return PartResult(
        Outcome.KEPT, f"all {count} sequences of up to 3 requests{kills}; {other_tests}"
    )


def killed_at_reply(trial: Trial) -> PartResult:
    """Kill the acceptor as it replies, to catch a program that replies before it saves.

    The kill races with the program's write, so the test is repeated many times.
    """
    if trial.program.world == WorldName.DOCKER:
        return PartResult(Outcome.NOT_CHECKED, "Docker cannot kill a container fast enough")
    cases = sequences.around(Crash.AT_REPLY)
    count = 0
    with trial.program.node() as node:
        driver = AcceptorDriver(trial, node, PLAIN)
        while count < len(cases) or (count < _MAX_KILLS and trial.has_time()):
            if failure := _failure(trial, driver.play([cases[count % len(cases)]])):
                node.kill()
                return _reproduce(trial, failure, [PLAIN] * 3)
            count += 1
    return PartResult(Outcome.KEPT, f"killed right after a reply, {count} times")


def power_lost(trial: Trial) -> PartResult:
    """Simulate a power loss right after a reply, on a new disk for each sequence.

    If the system calls do not show the writes, the test falls back on inspecting the page cache.
    The page cache can prove that a sync is missing, but not that every write was synced. With the
    fallback, the outcome is therefore "failed" or "not checked", and never "passed".
    """
    if not isinstance(trial.program, LocalProgram):
        return PartResult(Outcome.NOT_CHECKED, "needs direct access to the state directory")
    cases = sequences.around(Crash.POWER)
    reason = "" if traced_power.works() else "needs strace, and permission to trace"
    for steps in cases:
        if reason:
            break
        with trial.program.node() as node:
            transcript = AcceptorDriver(trial, node, PLAIN, follows_calls=True).play([steps])
            if _stopped_before_power_loss(transcript):
                reason = traced_power.why_it_stopped(node.state_dir)
                break
        if failure := _failure(trial, transcript):
            return _reproduce(trial, failure, [PLAIN], follows_calls=True)
        reason = transcript.unobserved
    if not reason:
        return PartResult(Outcome.KEPT, f"power loss right after a reply, {len(cases)} times")
    with trial.program.node() as node:
        has_fallback = power_loss.can_be_lost(node.state_dir)
    for steps in cases if has_fallback else ():
        if failure := _failure(trial, _run_batch(trial, [steps], PLAIN)):
            return _reproduce(trial, failure, [PLAIN])
    return PartResult(Outcome.NOT_CHECKED, reason)


def killed_at_write(trial: Trial) -> PartResult:
    """Kill the acceptor just before its n-th write to an existing state file, for n = 1, 2, ..."""
    if not isinstance(trial.program, LocalProgram) or not kill_at_write.works():
        return PartResult(Outcome.NOT_CHECKED, "needs strace, and a program on this machine")
    count = 0
    while count < _MIN_KILLED_WRITES or (count < _MAX_KILLED_WRITES and trial.has_time()):
        transcript = _run_batch(trial, [sequences.OVERWRITING], PLAIN, nth_write=count + 1)
        if isinstance(transcript.trouble, TimeIsUp):
            # strace slows the program, so a timeout here must not count against it.
            return PartResult(Outcome.NOT_CHECKED, "no time left")
        if failure := _failure(trial, transcript):
            return _reproduce(trial, failure, [PLAIN], nth_write=count + 1)
        if all(exchange.reply for exchange in transcript.exchanges[1]):
            break
        count += 1
    detail = f"killed before {count} of its writes" if count else "never wrote to an existing file"
    return PartResult(Outcome.KEPT, detail)


def longer_sequences(trial: Trial) -> PartResult:
    """Test as many sequences of four requests as time allows, always in the same order."""
    all_sequences = _allowed(trial, sequences.every(4))
    randomness = random.Random(0)  # noqa: S311 - no secret
    randomness.shuffle(all_sequences)
    all_sequences.sort(key=lambda steps: max(1, sequences.fault_count(steps)))
    count = 0
    took_s = 0.0
    while not count or (
        count < len(all_sequences) and time.monotonic() + took_s < trial.share_ends
    ):
        began = time.monotonic()
        batch = all_sequences[count : count + _BATCH_SIZE]
        batch = [sequences.with_random_values(steps, randomness) for steps in batch]
        try:
            if failed := _test_batch(trial, batch):
                return failed
        except Silence:
            raise
        except TimeIsUp:
            break
        count = count + len(batch)
        took_s = time.monotonic() - began
    if not count:
        return PartResult(Outcome.NOT_CHECKED, "no time left")
    return PartResult(Outcome.KEPT, f"{count:,} of {len(all_sequences):,} sequences of 4 requests")


PARTS: Final = (
    Part("acceptor.sequences", short_sequences, 11),
    Part("acceptor.killed", killed_at_reply, 6, needs_restarts=True),
    Part("acceptor.power", power_lost, 5, needs_restarts=True),
    Part("acceptor.overwrite", killed_at_write, 4, needs_restarts=True),
    Part("acceptor.longer", longer_sequences, 5),
)


def _run_batch(
    trial: Trial, batch: Sequence[Questions], ballots: Sequence[Ballot], **driver_options: Any
) -> BatchTranscript:
    with trial.program.node() as node:
        return AcceptorDriver(trial, node, ballots, **driver_options).play(batch)


def _failure(trial: Trial, transcript: BatchTranscript) -> Failure | None:
    """Return the simplest failure, or ``None`` if every sequence ran to its end and passed."""
    failure = failures.shortest(transcript, proposes="Propose" in trial.serves)
    if failure is None and transcript.trouble:
        raise transcript.trouble
    return failure


def _allowed(trial: Trial, batch: Sequence[Questions]) -> list[Questions]:
    """Leave out the sequences with a restart, if the trial allows none."""
    return [steps for steps in batch if trial.restarts or not sequences.fault_count(steps)]


def _stopped_before_power_loss(transcript: BatchTranscript) -> bool:
    (exchanges,) = transcript.exchanges.values()
    is_lost = any(exchange.reply and exchange.step.then is Crash.POWER for exchange in exchanges)
    return not is_lost and not isinstance(transcript.trouble, TimeIsUp)


def _test_batch(
    trial: Trial, batch: Sequence[Questions], ballots: Sequence[Ballot] = TRICKY
) -> PartResult | None:
    batch = _allowed(trial, batch)
    transcript = _run_batch(trial, batch, ballots)
    if transcript.trouble and len(transcript.unanswered) > 1:
        # The program crashed with several requests pending. Rerun the batch with one request at
        # a time, to find the request that caused the crash.
        sequential = _run_batch(trial, batch, ballots, caller_count=1)
        transcript = sequential if sequential.trouble and sequential.unanswered else transcript
    failure = _failure(trial, transcript)
    if failure and failure.rule == failures.CONTRACT:
        # A program may reject calls while it is busy, so retry with one caller.
        failure = _failure(trial, _run_batch(trial, batch, ballots, caller_count=1))
    return _reproduce(trial, failure, [PLAIN, ballots]) if failure else None


def _test_values(trial: Trial) -> PartResult | None:
    batches = [sequences.with_value(value) for value in values.UNUSUAL]
    together = _allowed(trial, [steps for batch in batches for steps in batch])
    if not _failure(trial, _run_batch(trial, together, PLAIN, caller_count=1)):
        return None
    # One value can damage a file that all instances share, so test each value alone to find it.
    return next(filter(None, (_test_batch(trial, batch) for batch in (*batches, together))), None)


def _test_races(trial: Trial) -> PartResult | None:
    races = _allowed(trial, sequences.races())
    failure = _failure(trial, _run_batch(trial, races, PLAIN, caller_count=1))
    if failure and failure.rule in ("R1", "R2"):
        # Do not try to reproduce it: a race may not recur, and the replies prove the violation.
        return _failed_result(failure, f"in instance {failure.exchanges[0].request.instance}", "")
    return _reproduce(trial, failure, [PLAIN] * 3) if failure else None


def _reproduce(
    trial: Trial, failure: Failure, ballot_sets: Sequence[Sequence[Ballot]], **driver_options: Any
) -> PartResult:
    """Try to reproduce a failure on a new disk with each set of ballots, and return the result."""
    note = "This happened once and could not be reproduced."
    if len(failure.played.exchanges) > 1:
        note = (
            f"This happened in instance {failure.exchanges[0].request.instance} while other instances "
            "were in use, but not in isolation. Check that each instance has its own state, and "
            "that the state is saved before the reply."
        )
    for ballots in ballot_sets:
        try:
            reproduced = _failure(
                trial, _run_batch(trial, [failure.steps], ballots, **driver_options)
            )
        except TrialError:
            note = "The attempt to reproduce this in isolation did not finish."
            break
        if reproduced:
            return _failed_result(reproduced, "reproduced", _HINTS.get(ballots, ""))
    result = _failed_result(failure, "seen once", note)
    if failure.rule == failures.USELESS and len(failure.played.exchanges) > 1:
        result = replace(result, hint=_MULTI_PAXOS_HINT)
    # Two contradictory replies are proof. Any other failure may have been caused by the machine.
    if failure.rule in ("R1", "R2"):
        return result
    is_late = time.monotonic() > trial.deadline
    return replace(result, outcome=Outcome.OUT_OF_TIME if is_late else Outcome.UNUSABLE, rule=None)


def _failed_result(failure: Failure, detail: str, note: str) -> PartResult:
    transcript = failure.played
    return PartResult(
        Outcome.BROKEN,
        detail,
        failure.rule,
        f"{failure.sentence} {note}".strip(),
        failure.story,
        transcript.recording.keep(LabPaths.from_environment(), failure.sentence),
        transcript.output if failure.rule in (failures.CONTRACT, failures.RESTART) else "",
        hint=failure.hint,
    )
