"""The function :func:`verify_machine`, and the samples that it makes from a user's commands."""

import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from itertools import cycle, islice, permutations
from random import Random
from typing import Final

from paxos.multi.machine import StateMachine
from paxos.multi.verify.other_process import check_importable, check_in_other_process
from paxos.multi.verify.sample import Factory, Sample

_HASH_SEEDS: Final = (1, 2, 3)
"""A small set often has the same order with two seeds."""
_PROCESS_TIMEOUT_S: Final = 120
_PROCESS_TIMEOUT_FACTOR: Final = 10
_SHUFFLE_COUNT: Final = 20
_SHUFFLE_LENGTH: Final = 12
_LONG_RUN_LENGTH: Final = 4000
_PAIRED_COMMAND_COUNT: Final = 30
_FURTHER_SAMPLES_BUDGET_S: Final = 5


def verify_machine(factory: Callable[[], StateMachine], commands: Iterable[bytes]) -> None:
    """Check that every node with this machine would give the same results for some commands.

    The commands run twice in a row: on several machines, with snapshots and restores between them,
    and in new processes with another hash seed and a later clock. They also run in other orders, and
    many times over. Only a mistake that changes one of their results or would stop a node is found,
    so include commands that write, delete and read each part of the state.

    Args:
        factory: a class or function at the top level of a file, which returns a new machine.

    Raises:
        AssertionError: the machine has a mistake. The text names the command, both results and the
            likely cause.
        ValueError: another process cannot run the factory, or the commands show no state.
    """
    __tracebackhide__ = True  # pytest then shows the user's call instead of this code.
    _check_factory(factory)
    command_list = list(commands) if hasattr(commands, "__iter__") else []
    if not command_list or not all(isinstance(command, bytes) for command in command_list):
        raise ValueError('commands must be a list of bytes, such as [b"add 5", b"get"]')
    try:
        _check(factory, command_list)
    except AssertionError as error:
        # The text says where the check was. Keep only the traceback of the machine's own exception.
        raise AssertionError(str(error)) from error.__cause__


def _check_factory(factory: object) -> None:
    if not callable(factory):
        raise ValueError(  # noqa: TRY004
            f"factory must create machines, but is {factory!r:.60}: pass a class, not an instance"
        )
    check_importable(factory)


def _check(factory: Factory, commands: list[bytes]) -> None:
    began_s = time.monotonic()
    sample = Sample(factory, commands * 2)
    with _described("the given ones, twice in a row"):
        sample.record_results()
        sample.check_in_this_process()
        timeout_s = _PROCESS_TIMEOUT_S + _PROCESS_TIMEOUT_FACTOR * (time.monotonic() - began_s)
        for hash_seed in _HASH_SEEDS:
            check_in_other_process(sample, hash_seed, timeout_s)
    _check_further_samples(_reordered_samples(factory, commands))
    _check_further_samples(_pair_samples(factory, commands))
    if not sample.shows_state():
        raise ValueError(
            "no result depends on an earlier command, so a lost state would not show; "
            "add a command that reads the state"
        )


def _check_further_samples(samples: Iterable[tuple[str, Sample]]) -> None:
    """Reach states that the given order does not, such as an empty one or one at a size limit."""
    end_s = time.monotonic() + _FURTHER_SAMPLES_BUDGET_S
    for description, sample in samples:
        if time.monotonic() > end_s:
            return
        try:
            sample.record_results()
        except AssertionError:
            continue  # The user's program may never send the commands in this order.
        with _described(description):
            sample.check_in_this_process()


def _reordered_samples(factory: Factory, commands: list[bytes]) -> Iterator[tuple[str, Sample]]:
    random = Random(0)  # noqa: S311 - each call must test the same orders
    for _ in range(_SHUFFLE_COUNT):
        shuffled = random.choices(commands, k=_SHUFFLE_LENGTH)
        yield f"{shuffled!r:.1000}", Sample(factory, shuffled)
    repeated = list(islice(cycle(commands), _LONG_RUN_LENGTH))
    yield "the given ones, many times in a row", Sample(factory, repeated, restore_point_count=2)


def _pair_samples(factory: Factory, commands: list[bytes]) -> Iterator[tuple[str, Sample]]:
    """Yield pairs, in which one command may undo the other and leave an empty part behind."""
    distinct = list(dict.fromkeys(commands))[:_PAIRED_COMMAND_COUNT]
    for first, second in permutations(distinct, 2):
        pair_twice = [first, second] * 2
        yield f"{pair_twice!r:.1000}", Sample(factory, pair_twice)


@contextmanager
def _described(commands: str) -> Iterator[None]:
    """Add to an error which commands ran, because its text counts them."""
    try:
        yield
    except AssertionError as error:
        error.args = (f"{error}\nThe commands were {commands}.",)
        raise
