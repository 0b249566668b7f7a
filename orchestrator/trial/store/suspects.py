"""The choice of the keys that are read at the end of a run.

Reading every key at every node would take most of the time. So this looks into the nodes for keys
that may be wrong. It only directs the clients: a run fails by their replies alone.
"""

from typing import Any, Final

from orchestrator.trial.store.cluster import SimulatedCluster
from orchestrator.trial.store.faults import SHARED_KEY
from paxos.checker.registers import Status

_KEY_LIMIT_COUNT: Final = 4


def suspect_keys(cluster: SimulatedCluster) -> list[int]:
    """Return the keys with one write on which the nodes' copies, or a copy and a reply, disagree."""
    copies = [_values_in(cluster.io(name).node) for name in cluster.names]
    suspects: dict[int, None] = {}
    for operation in cluster.clients.operations:
        if isinstance(key := operation.key, int) and key > SHARED_KEY:
            is_applied = {copy is not None and copy.get(key) == operation.value for copy in copies}
            allowed = {Status.OK: [{True}], Status.FAILED: [{False}]}
            if None in copies or is_applied not in allowed.get(operation.status, [{True}, {False}]):
                suspects[key] = None
    return list(suspects)[:_KEY_LIMIT_COUNT]


def _values_in(holder: object, depth: int = 2) -> dict[Any, Any] | None:
    """Find the ``values`` of the skeleton's ``Store`` among the attributes of a node or its parts."""
    for part in getattr(holder, "__dict__", {}).values():
        if type(part).__name__ == "Store" and isinstance(getattr(part, "values", None), dict):
            return dict(part.values)
        if depth > 1 and (values := _values_in(part, depth - 1)) is not None:
            return values
    return None
