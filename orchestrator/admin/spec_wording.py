"""The phrases by which messages name a cluster."""

from orchestrator.backends.spec import ClassesCode, ClusterSpec, VariantCode
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName


def describe_cluster(spec: ClusterSpec) -> str:
    """Return a phrase such as ``5 containers with my_paxos.py``."""
    protocol = "Multi-Paxos " if spec.protocol == ProtocolName.MULTI else ""
    kind = "containers" if spec.world == WorldName.DOCKER else "local processes"
    nodes = f"{spec.node_count} {protocol}{kind}"
    if spec.classes:
        return f"{nodes} with {spec.classes.name}"
    return f"{nodes} with {describe_options(spec)}" if spec.is_throwaway else nodes


def describe_options(spec: ClusterSpec) -> str:
    """Return the options of ``up`` for a throwaway cluster. Each implies ``--disk-faults``."""
    options = ["--manual"] if spec.manual else []
    if isinstance(spec.code, VariantCode):
        options.append(f"--variant {spec.code.name}")
    elif isinstance(spec.code, ClassesCode):
        options.append("--classes")
    return " ".join(options) or "--disk-faults"


def world_sentence(spec: ClusterSpec) -> str:
    """Return the first line of ``status``, ``state`` and ``logs``, which names their cluster."""
    world = "docker" if spec.world == WorldName.DOCKER else "local processes"
    protocol = ", Multi-Paxos" if spec.protocol == ProtocolName.MULTI else ""
    return f"World: {world}, {spec.node_count} nodes{protocol}."
