"""Many tasks that need nothing of each other: in this process, on its cores, or on a cluster.

``base``           the interface of a pool of workers;
``processes``      a pool of local processes;
``dask``           the client of a Dask cluster;
``serialization``  how a task is sent to a Dask worker and run there.

Results come in the order of the tasks, so an answer does not depend on who did the work.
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
from orchestrator.verification.parallel.base import T, Workers
from orchestrator.verification.parallel.processes import Cores


def results(
    tasks: Iterable[Callable[[], T]],
    jobs: int = 1,
    scheduler: str | None = None,
    seconds: float | None = None,
) -> Generator[T, None, None]:
    """What the tasks return, in their order. Close it: that cancels what is still out.

    Args:
        tasks: each can be pickled, and may be run twice. A list is handed out at once,
            an iterator only as workers become free.
        jobs: how many processes; with 1 there is none but this.
        scheduler: the address of a Dask cluster that works instead of them.
        seconds: after how long no further task is begun.

    Raises:
        LabError: the cluster cannot do the work.
    """
    deadline = time.monotonic() + (math.inf if seconds is None else seconds)
    in_time = takewhile(lambda _: time.monotonic() <= deadline, tasks)
    if scheduler is None and jobs == 1:
        yield from (task() for task in in_time)
        return
    with closing(Cores(jobs) if scheduler is None else _cluster(scheduler)) as workers:
        out: deque[Future[T]] = deque()
        while True:
            has_room = isinstance(tasks, Sized) or len(out) <= workers.ahead()
            if has_room and (task := next(in_time, None)) is not None:
                out.append(workers.submit(task))
            elif out and workers.wait(out[0], deadline):
                yield out.popleft().result()
            else:
                return


def _cluster(scheduler: str) -> Workers:
    try:
        with Loading():
            from orchestrator.verification.parallel.dask import DaskCluster  # noqa: PLC0415 - an extra
    except ModuleNotFoundError as error:
        raise LabError(
            f"--scheduler needs Dask ({error}): install the lab with its extra, "
            "paxos-lab[dask]; in a clone: .venv/bin/pip install -e '.[dask]'"
        ) from error
    return DaskCluster(scheduler)
