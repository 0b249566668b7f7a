"""Finds unused instance numbers for a run."""

from collections.abc import Sequence
from functools import partial

from node.wire.limits import NUMBER_LIMIT
from orchestrator.backends.rpc import Clients
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once


def first_free(clients: Clients, nodes: Sequence[str], count: int) -> int:
    """Return the first of ``count`` consecutive instances that no node has seen.

    The range starts right after the highest instance in use. If too few numbers are left above
    that instance, the search is repeated in the lower half of all numbers, then in the lowest
    quarter, and so on.

    Raises:
        LabError: there is no such range.
    """
    limit = NUMBER_LIMIT + 1
    highest = 0
    while limit > count:
        infos = at_once(partial(clients.info, below=limit), nodes)
        highest = max((info.highest_instance for info in infos), default=0)
        if highest + count < limit:
            return highest + 1
        limit //= 2
    raise LabError(
        f"the run needs {count} consecutive unused instances, but none were found (the nodes have "
        f"used instances up to {highest}); run `make down` and `make clean` to start a new cluster"
    )
