"""Worker pool on an existing Dask cluster. Dask reassigns the tasks of a worker that dies."""

import asyncio
import contextlib
import logging
import math
import pickle
import time
from collections.abc import Callable
from concurrent.futures import CancelledError, Future, wait
from typing import Any, Final

import click
import distributed

from orchestrator.utils.errors import LabError
from orchestrator.verification.parallel import serialization

CONNECT_S: Final = 10.0
_ANSWER_TIMEOUT_S: Final = 15.0
"""How long the scheduler may take to answer a call."""
_PROBE_TIMEOUT_S: Final = 60.0
"""How long the workers may take to import Paxos Lab."""
_CLOSE_TIMEOUT_S: Final = 3.0
_POLL_INTERVAL_S: Final = 1.0
_WRONG_CODE_ERRORS: Final = (ImportError, serialization.OtherCode)


class _Client(distributed.Client):
    """A Dask client whose connection attempt cannot hang."""

    def start(self, **options: Any) -> None:
        """Connect. Dask's own timeout does not cover the handshake with a frozen scheduler."""
        start: Any = super().start
        start(callback_timeout=1.5 * CONNECT_S, **options)


class DaskCluster:
    """The workers of a Dask scheduler, which may join and leave at any time.

    Raises:
        LabError: the scheduler is unreachable or does not answer, or a worker has different Paxos Lab code.
    """

    def __init__(self, address: str) -> None:
        self._address = address
        self._worker_count = 0
        self._polled_at = -math.inf
        self._note = ""
        # Silence Dask's long error logs, because this class reports each failure in one sentence.
        logging.getLogger("distributed.client").setLevel(logging.CRITICAL)
        connect: Any = _Client  # Dask's constructor has no type annotations.
        try:
            self._client: Any = connect(address, timeout=CONNECT_S, set_as_default=False)
        except (OSError, ValueError, TypeError, RuntimeError) as error:
            raise LabError(
                f"cannot connect to a Dask scheduler at {address} "
                f"({str(error) or 'it does not answer'}); "
                "check that it is running, and use the address that `dask scheduler` prints"
            ) from error
        try:
            self._check_workers()
        except BaseException:
            self.close()
            raise

    def ahead(self) -> int:
        """Return how many tasks to submit in advance: 8 per worker, as their speeds may differ."""
        self._poll_workers()
        return 8 * max(self._worker_count, 1)

    def submit[T](self, task: Callable[[], T]) -> Future[T]:
        """Submit a task; its result is fetched as soon as it is ready."""
        if self._client.status != "running":
            raise self._scheduler_gone_error()
        # Without fifo_timeout=0, Dask runs tasks that are submitted together in any order.
        dask_future = self._client.submit(
            pickle.loads, serialization.packed(task), pure=False, fifo_timeout=0
        )
        return asyncio.run_coroutine_threadsafe(
            self._fetch(dask_future), self._client.loop.asyncio_loop
        )

    def wait[T](self, future: Future[T], deadline: float) -> bool:
        """Wait for a task until the deadline, even if the cluster has no workers."""
        while not future.done() and (remaining_s := deadline - time.monotonic()) > 0:
            self._poll_workers()
            wait([future], min(remaining_s, _POLL_INTERVAL_S))
        if future.cancelled():
            raise self._scheduler_gone_error()
        return future.done()

    def close(self) -> None:
        """Disconnect, which makes the scheduler cancel this client's tasks."""
        # A frozen scheduler cannot confirm the disconnect, so ignore the timeout. If the scheduler
        # recovers, it notices the closed connection.
        with contextlib.suppress(TimeoutError):
            self._client.close(timeout=_CLOSE_TIMEOUT_S)

    def _check_workers(self) -> None:
        """Raise ``LabError`` unless every current worker has this Paxos Lab code."""
        try:
            answers = self._client.run(
                pickle.loads,
                serialization.probe(),
                on_error="return",
                callback_timeout=_PROBE_TIMEOUT_S,
            )
        except TimeoutError as error:
            raise LabError(
                f"the scheduler at {self._address} or one of its workers did not answer within "
                f"{_PROBE_TIMEOUT_S:g} s; see their logs, and restart the one that is stuck"
            ) from error
        except OSError as error:
            raise self._scheduler_gone_error() from error
        for worker, answer in sorted(answers.items()):
            if isinstance(answer, _WRONG_CODE_ERRORS):
                raise _wrong_code_error(f"the worker at {worker}", answer)

    async def _fetch(self, dask_future: Any) -> Any:
        try:
            return pickle.loads(await dask_future)  # noqa: S301 - Dask unpickles all results anyway
        except _WRONG_CODE_ERRORS as error:
            raise _wrong_code_error("a worker", error) from error
        except distributed.KilledWorker as error:
            raise LabError(
                f"the same task killed several workers, most recently {error.last_worker.address}"
                "; see its log. A model may need a higher --memory-limit for `dask worker`"
            ) from error
        except (CancelledError, OSError) as error:
            raise self._scheduler_gone_error() from error

    def _poll_workers(self) -> None:
        """Count the workers periodically, and print once what is delaying the work."""
        if time.monotonic() < self._polled_at + _POLL_INTERVAL_S:
            return
        if self._client.status != "running":
            raise self._scheduler_gone_error()
        try:
            threads = self._client.nthreads(callback_timeout=_ANSWER_TIMEOUT_S)
        except TimeoutError as error:
            raise LabError(
                f"the scheduler at {self._address} did not answer within {_ANSWER_TIMEOUT_S:g} s; "
                "see its log, and restart it if it is stuck"
            ) from error
        except OSError as error:
            raise self._scheduler_gone_error() from error
        self._worker_count = len(threads)
        self._polled_at = time.monotonic()
        note = ""
        if not threads:
            note = f"Waiting for a worker: `dask worker {self._address} --nthreads 1`."
        elif max(threads.values()) > 1:
            note = (
                "Workers run one task at a time: start them with `--nworkers CORES --nthreads 1`."
            )
        if note and note != self._note:
            click.echo(note, err=True)
        self._note = note

    def _scheduler_gone_error(self) -> LabError:
        return LabError(
            f"the scheduler at {self._address} is gone or cancelled the work; see its log"
        )


def _wrong_code_error(worker: str, error: Exception) -> LabError:
    problem = f"cannot import Paxos Lab ({error})"
    if isinstance(error, serialization.OtherCode):
        problem = "has different Paxos Lab code, so its results might differ"
    return LabError(f"{worker} {problem}; install the same paxos-lab there and restart the worker")
