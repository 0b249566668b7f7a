"""Execution of independent tasks in this process, in a process pool, or on a Dask cluster.

``base``           the interface of a pool of workers;
``processes``      a pool of local processes;
``dask``           the client of a Dask cluster;
``serialization``  how a task is sent to a Dask worker and run there.

Results are returned in task order, so they do not depend on which worker ran a task.

Part: the bug finders.
"""

import math
import time
from collections import deque
from collections.abc import Callable, Generator, Iterable, Sized
from concurrent.futures import Future
from contextlib import closing
from itertools import takewhile

from orchestrator.utils.errors import LabError
from orchestrator.utils.startup import Loading
from orchestrator.verification.parallel.base import Workers
from orchestrator.verification.parallel.processes import Cores


def results[T](
    tasks: Iterable[Callable[[], T]],
    jobs: int = 1,
    scheduler: str | None = None,
    seconds: float | None = None,
) -> Generator[T]:
    """Yield the tasks' results in order. Closing the generator cancels outstanding tasks.

    Args:
        tasks: each must be picklable and safe to run twice. A list is submitted at once, and an
            iterator only as workers become free.
        jobs: the number of processes; with 1, tasks run in this process.
        scheduler: the address of a Dask cluster to use instead of local processes.
        seconds: the time after which no further task starts.

    Raises:
        LabError: the cluster cannot run the tasks.
    """
    deadline = time.monotonic() + (math.inf if seconds is None else seconds)
    tasks_until_deadline = takewhile(lambda _: time.monotonic() <= deadline, tasks)
    if scheduler is None and jobs == 1:
        yield from (task() for task in tasks_until_deadline)
        return
    with closing(Cores(jobs) if scheduler is None else _cluster(scheduler)) as workers:
        pending: deque[Future[T]] = deque()
        while True:
            may_submit = isinstance(tasks, Sized) or len(pending) <= workers.ahead()
            if may_submit and (task := next(tasks_until_deadline, None)) is not None:
                pending.append(workers.submit(task))
            elif pending and workers.wait(pending[0], deadline):
                yield pending.popleft().result()
            else:
                return


def _cluster(scheduler: str) -> Workers:
    try:
        with Loading():
            from orchestrator.verification.parallel.dask import DaskCluster  # noqa: PLC0415 - an extra
    except ModuleNotFoundError as error:
        raise LabError(
            f"--scheduler needs Dask ({error}); install the extra "
            "paxos-lab[dask]; in a clone: .venv/bin/pip install -e '.[dask]'"
        ) from error
    return DaskCluster(scheduler)
