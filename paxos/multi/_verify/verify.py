"""The checks of :func:`verify_machine`, in the order that finds the most specific cause first."""

import time
from collections.abc import Callable, Iterable
from typing import Final

from paxos.multi._machine import StateMachine
from paxos.multi._verify.other_process import check_importable, check_in_other_process
from paxos.multi._verify.sample import Sample

_HASH_SEEDS: Final = (1, 2, 3)
"""A small set often has the same order with two seeds."""
_PROCESS_LIMIT_S: Final = 120
_PROCESS_LIMIT_FACTOR: Final = 10


def verify_machine(factory: Callable[[], StateMachine], commands: Iterable[bytes]) -> None:
    """Check that every node with this machine would give the same results for some commands.

    The commands run twice in a row: on several machines, with snapshots and restores between them,
    and in new processes with another hash seed and a later clock. Only a mistake that changes one of
    their results is found, so include commands that write, delete and read each part of the state.

    Args:
        factory: a class or function at the top level of a file, which returns a new machine.

    Raises:
        AssertionError: the machine has a mistake. The text names the command, both results and the
            likely cause.
        ValueError: another process cannot import the factory, or the commands show no state.
    """
    __tracebackhide__ = True  # pytest then shows the user's call instead of this code.
    _check_factory(factory)
    given = list(commands)
    if not given or not all(isinstance(command, bytes) for command in given):
        raise ValueError('commands must be a list of bytes, such as [b"add 5", b"get"]')
    try:
        _check(Sample(factory, given * 2))
    except AssertionError as error:
        # The text says where the check was. Keep only the traceback of the machine's own exception.
        raise AssertionError(str(error)) from error.__cause__


def _check_factory(factory: object) -> None:
    if not callable(factory):
        kind = type(factory).__name__
        raise ValueError(f"factory must create machines: pass the class {kind}, not an instance")  # noqa: TRY004
    check_importable(factory)


def _check(sample: Sample) -> None:
    began_s = time.monotonic()
    sample.record_results()
    sample.record_snapshots()
    sample.check_restarts()
    sample.check_catch_ups()
    sample.check_later_snapshots()
    limit_s = _PROCESS_LIMIT_S + _PROCESS_LIMIT_FACTOR * (time.monotonic() - began_s)
    for hash_seed in _HASH_SEEDS:
        check_in_other_process(sample, hash_seed, limit_s)
    if not sample.shows_state():
        raise ValueError(
            "no result depends on an earlier command, so a lost state would not show; "
            "add a command that reads the state"
        )
