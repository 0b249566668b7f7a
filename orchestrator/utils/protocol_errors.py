"""The errors for a command that does not fit the protocol of a cluster."""

from orchestrator.utils.errors import LabError
from paxos.protocols import ProtocolName, protocol_info


def need_single(what: str, protocol: ProtocolName, instead: str = "") -> None:
    """Reject something that only single-decree Paxos supports, with advice if there is any.

    Raises:
        LabError: the cluster runs Multi-Paxos.
    """
    if protocol != ProtocolName.SINGLE:
        advice = f"; {instead}" if instead else ""
        raise LabError(f"{what} does not support Multi-Paxos, which this cluster runs{advice}")


def other_is_running(cluster: str, running: str, wanted: str) -> LabError:
    """Return the error for starting a cluster, such as ``5 containers``, with another protocol."""
    old, new = protocol_info(running).title, protocol_info(wanted).title
    return LabError(
        f"{cluster} are already running {old}; to switch to {new}, stop "
        "them with `make down` and repeat this command (each protocol keeps its own disks)"
    )
