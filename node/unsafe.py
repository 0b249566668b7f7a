"""The single entry point for features that make a node unsafe for real data.

Broken variants, role classes from a file, quorum sizes, manual delivery and disk faults cannot be
enabled by accident. Each needs a ``PAXOS_UNSAFE_*`` setting and an installation that
includes ``paxos.variants``. The image that ``make up`` starts does not include it.
"""

import base64
import importlib
import importlib.util
import sys
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from node.config import BadConfiguration, Config
from node.runtime.bad_class import BadClass
from paxos.protocol import ROLES, Roles
from paxos.protocols import ProtocolName
from paxos.storage import STORAGE_OPS, StorageOps


@dataclass(frozen=True, slots=True)
class NodeImplementation:
    """The replaceable parts of a node: roles, storage and protocol settings.

    Attributes:
        settings: overrides for fields of the core's ``Settings``.
    """

    roles: Roles = ROLES
    storage_ops: StorageOps = STORAGE_OPS
    settings: Mapping[str, Any] = field(default_factory=dict)


CORRECT: Final = NodeImplementation()
_VARIANTS: Final = "paxos.variants"


def select_implementation(config: Config) -> NodeImplementation:
    """Return the implementation that the settings select: the correct protocol by default.

    Raises:
        BadConfiguration: an unsafe setting is used in an installation without the
            variants, or the variant or classes cannot be loaded.
    """
    unsafe_settings = {
        "PAXOS_UNSAFE_VARIANT": config.unsafe_variant,
        "PAXOS_UNSAFE_CLASSES": config.unsafe_classes,
        "PAXOS_UNSAFE_MANUAL": config.unsafe_manual,
        "PAXOS_UNSAFE_NO_PRE_VOTE": config.unsafe_no_pre_vote,
        "PAXOS_UNSAFE_FAULTS": config.unsafe_faults,
        "PAXOS_UNSAFE_LIMITS": config.unsafe_limits,
        "PAXOS_UNSAFE_QUORUMS": config.unsafe_quorums,
    }
    enabled = [name for name, text in unsafe_settings.items() if text]
    if enabled and importlib.util.find_spec(_VARIANTS) is None:
        raise BadConfiguration(
            f"{enabled[0]} is set, but this installation does not support unsafe settings: "
            "use the image built with --target unsafe"
        )
    if config.protocol == ProtocolName.MULTI:
        return CORRECT  # A Multi-Paxos variant replaces the replica; see node.multi.unsafe.
    if config.unsafe_classes:
        return _load_classes(config)
    if config.unsafe_quorums:
        return NodeImplementation(Roles(quorums=config.unsafe_quorums))
    return _load(config.unsafe_variant) if config.unsafe_variant else CORRECT


def _load_classes(config: Config) -> NodeImplementation:
    if not config.unsafe_variant:
        raise BadConfiguration(
            "PAXOS_UNSAFE_CLASSES requires PAXOS_UNSAFE_VARIANT: "
            "set it to the name that the log should use for these classes"
        )
    from node.custom_roles import load_guarded  # noqa: PLC0415 - other nodes start sooner

    # Keep the classes' print() output out of the log, which is written directly to descriptor 1.
    sys.stdout = sys.stderr
    path = Path(config.unsafe_classes)
    if config.unsafe_classes_base64:
        path = Path(tempfile.mkdtemp(), path.name)
        path.write_bytes(base64.b64decode(config.unsafe_classes_base64))
    try:
        return NodeImplementation(
            Roles(**load_guarded(path.resolve()), quorums=config.unsafe_quorums)
        )
    except BadClass as error:
        raise BadConfiguration(f"PAXOS_UNSAFE_CLASSES: {error}") from error


def _load(name: str) -> NodeImplementation:
    variants = importlib.import_module(_VARIANTS)
    if name not in variants.VARIANTS:
        raise BadConfiguration(
            f"PAXOS_UNSAFE_VARIANT: unknown variant {name!r}; "
            f"choose from {', '.join(variants.VARIANTS)}"
        )
    variant = variants.load(name)
    return NodeImplementation(variant.roles, variant.storage_ops, variant.settings)
