"""The choice of a broken Multi-Paxos variant.

Call :func:`node.unsafe.select_implementation` first. That function rejects the setting in an
installation without the variants.
"""

import importlib
import importlib.util

from node.config import BadConfiguration, Config
from paxos.multi_protocol.replica import Replica
from paxos.protocols import ProtocolName


def select_replica(config: Config) -> type[Replica]:
    """Return the Multi-Paxos replica that the settings select, or raise ``BadConfiguration``."""
    name = config.unsafe_variant
    if config.protocol != ProtocolName.MULTI or not name:
        return Replica
    variants = importlib.import_module("paxos.variants.multi").VARIANTS
    if name not in variants:
        raise BadConfiguration(
            f"PAXOS_UNSAFE_VARIANT: unknown Multi-Paxos variant {name!r}; "
            f"choose from {', '.join(variants)}"
        )
    replica: type[Replica] = variants[name].replica
    return replica
