"""The protocols that a cluster can run, and the errors for using the wrong protocol."""

from typing import Final

from orchestrator.utils.errors import LabError

SINGLE: Final = "single"
MULTI: Final = "multi"
TITLES: Final = {SINGLE: "single-decree Paxos", MULTI: "Multi-Paxos"}
NODE_VARIABLE: Final = "PAXOS_PROTOCOL"


def node_environment(protocol: str) -> dict[str, str]:
    """Return the environment variables that select a protocol for a node or its disks."""
    return {} if protocol == SINGLE else {NODE_VARIABLE: protocol}


def suffix(protocol: str) -> str:
    """Return the end of the name of a directory that belongs to a protocol's cluster."""
    return "" if protocol == SINGLE else f"-{protocol}"


def make_setting(protocol: str) -> str:
    """Return the ``make`` setting that selects a protocol, with a leading space, or ``""``."""
    return "" if protocol == SINGLE else f" PROTOCOL={protocol}"


def need_single(what: str, protocol: str, instead: str = "") -> None:
    """Reject something that only single-decree Paxos supports, with advice if there is any.

    Raises:
        LabError: the cluster runs Multi-Paxos.
    """
    if protocol != SINGLE:
        advice = f"; {instead}" if instead else ""
        raise LabError(f"{what} does not support Multi-Paxos, which this cluster runs{advice}")


def other_is_running(cluster: str, running: str, wanted: str) -> LabError:
    """Return the error for starting a cluster, such as ``5 containers``, with another protocol."""
    return LabError(
        f"{cluster} are already running {TITLES[running]}; to switch to {TITLES[wanted]}, stop "
        "them with `make down` and repeat this command (each protocol keeps its own disks)"
    )
