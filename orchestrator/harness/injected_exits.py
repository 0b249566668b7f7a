"""Retries an action that failed because an injected fault made a node exit.

Two faults end a node some time after they are injected: a failpoint (a place in the node's code
at which it has been told to crash), and a disk sync that has been made to fail.

A scenario step that lets messages through, such as ``resume`` or ``heal``, can trigger either. That
exit is part of the scenario, and must not make the step fail.
"""

from collections.abc import Callable
from typing import Final

from orchestrator.backends.base import Cluster
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import NodeSilent
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.runner.backend import KILLED
from paxos.runner.errors import TimedOut

_DISK_FAILED_EXIT_CODE: Final = 4
_EXIT_TIMEOUT_S: Final = 1.0


def has_injected_exit(cluster: Cluster, node: str) -> bool:
    """Return whether a node has exited, or is exiting, with the code of an injected fault."""
    exit_ = cluster.wait_exit(node, _EXIT_TIMEOUT_S)
    return exit_ is not None and exit_.code in {KILLED, _DISK_FAILED_EXIT_CODE}


def retry_after_injected_exits[Result](cluster: Cluster, action: Callable[[], Result]) -> Result:
    """Call ``action``, and call it again each time that it fails because of such an exit."""
    for _ in cluster.members:
        nodes = running(cluster)
        try:
            return action()
        except (LabError, NodeSilent) as error:
            if isinstance(error, TimedOut):
                raise
            if not any(at_once(lambda node: has_injected_exit(cluster, node), nodes)):
                raise
    return action()
