"""Early detection of an acceptor that rejects a request by not replying.

The paper allows that, but a trial cannot tell silence from a slow reply, and would wait until the
time limit. This check ends the trial early, with the same outcome: a timeout, never a failure.
"""

import contextlib
import time
from collections.abc import Sequence
from dataclasses import replace
from typing import Final

import grpc

from node.wire.errors import WireError
from orchestrator.trial.acceptor.driver import Silence
from orchestrator.trial.acceptor.sequences import PLAIN
from orchestrator.trial.capture import codec
from orchestrator.trial.report import PartResult
from orchestrator.trial.runner import Part, Trial
from orchestrator.trial.targets.base import TrialError, connected
from paxos.protocol import Accept, Prepare

_GRANTED: Final = Prepare(1, PLAIN[1])
_REJECTED: Final = (Prepare(1, PLAIN[0]), Accept(1, PLAIN[0], "apple"))
_MIN_WAIT_S: Final = 2.0
_SLOWDOWN: Final = 20
"""A Nack may take this many times as long as the Promise before it."""
_TIME_SHARE: Final = 0.01
"""A Nack may also take this fraction of the remaining time.

A trial needs hundreds of Nacks, so with slower Nacks it would time out anyway.
"""
_DEADLINE_SHARE: Final = 0.9
"""A server knows a call's deadline, and may end the call slightly earlier with its own status."""


class _RejectsBySilence(Silence):
    """The acceptor sends no Nacks, so later parts would only wait for them too."""

    ends_trial = True


def guarded(parts: Sequence[Part]) -> list[Part]:
    """Wrap the acceptor parts so that the first of them to run starts with :func:`check`."""
    is_checked = False

    def wrap(part: Part) -> Part:
        def play(trial: Trial) -> PartResult:
            nonlocal is_checked
            if not is_checked:
                is_checked = True
                check(trial)
            return part.play(trial)

        return replace(part, play=play)

    return [wrap(part) if part.name.startswith("acceptor.") else part for part in parts]


def check(trial: Trial) -> None:
    """Raise ``Silence`` if the acceptor promises quickly, but then ignores a lower ballot.

    The check runs twice, each time with a new process, and raises only if both processes ignore a
    request. A single stall of the machine is therefore not mistaken for silence.
    """
    # The parts themselves report every other problem, in more detail.
    try:
        ignored = _ignored_request(trial) and _ignored_request(trial)
    except TrialError, grpc.RpcError:
        return
    if ignored:
        raise _RejectsBySilence(
            f"The acceptor answered Prepare({_GRANTED.ballot}), but then did not answer {ignored}. "
            "In a second attempt it ignored a lower ballot too. Reject with a Nack instead of "
            "staying silent: the paper allows silence, but a test cannot tell it from a slow reply."
        )


def _ignored_request(trial: Trial) -> str | None:
    """Start a new node, and describe the first request below its promise that it ignores."""
    with trial.program.node() as node:
        node.start()
        node.await_ready(trial.deadline)
        with connected(node.address) as stub:
            began = time.monotonic()
            with contextlib.suppress(WireError):
                codec.ask(stub, _GRANTED, _MIN_WAIT_S)
            took_s = time.monotonic() - began
            wait_s = max(_MIN_WAIT_S, _SLOWDOWN * took_s, _TIME_SHARE * trial.left_s())
            for request in _REJECTED:
                if wait_s > trial.left_s() / 2:
                    return None
                began = time.monotonic()
                try:
                    with contextlib.suppress(WireError):
                        codec.ask(stub, request, wait_s)
                except grpc.RpcError:
                    if time.monotonic() - began < _DEADLINE_SHARE * wait_s:
                        raise
                    return f"{type(request).__name__}({request.ballot}) within {wait_s:.0f} s"
    return None
