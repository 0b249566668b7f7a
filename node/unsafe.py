"""The only door to what makes a node unfit for data; nothing comes through it by accident.

Broken variants, classes from a file, manual mode and disks that fail need a setting that
says unsafe and an installation that holds the variants: the image that
`make up` starts is none.
"""

import importlib
import importlib.util
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

from node import custom_roles
from node.config import BadConfiguration, Config
from paxos.protocol import ROLES, Roles
from paxos.storage import KEEPING, Keeping


@dataclass(frozen=True, slots=True)
class NodeParts:
    """What a node is made of beside its own code.

    Attributes:
        settings: fields of the core's settings that differ.
    """

    roles: Roles = ROLES
    keeping: Keeping = KEEPING
    settings: Mapping[str, Any] = field(default_factory=dict)


CORRECT: Final = NodeParts()
_VARIANTS: Final = "paxos.variants"


def played_by(config: Config) -> NodeParts:
    """What a node plays under these settings: the correct protocol, unless they say unsafe.

    Raises:
        BadConfiguration: they do, and this installation is not for that; or
            there is no such variant, or class.
    """
    asked = {
        "PAXOS_UNSAFE_VARIANT": config.unsafe_variant,
        "PAXOS_UNSAFE_CLASSES": config.unsafe_classes,
        "PAXOS_UNSAFE_MANUAL": config.unsafe_manual,
        "PAXOS_UNSAFE_FAULTS": config.unsafe_faults,
    }
    given = [name for name, text in asked.items() if text]
    if given and importlib.util.find_spec(_VARIANTS) is None:
        raise BadConfiguration(
            f"{given[0]} is set, but this installation does not support unsafe settings: "
            "use the image built with --target unsafe"
        )
    if config.unsafe_classes:
        return _load_classes(config)
    return _load(config.unsafe_variant) if config.unsafe_variant else CORRECT


def _load_classes(config: Config) -> NodeParts:
    if not config.unsafe_variant:
        raise BadConfiguration(
            "PAXOS_UNSAFE_CLASSES requires PAXOS_UNSAFE_VARIANT, which names the classes in the log"
        )
    # What they print must not get into the log, which is written to the descriptor itself.
    sys.stdout = sys.stderr
    try:
        return NodeParts(Roles(**custom_roles.load(Path(config.unsafe_classes).resolve())))
    except custom_roles.BadClass as error:
        raise BadConfiguration(f"PAXOS_UNSAFE_CLASSES: {error}") from error


def _load(name: str) -> NodeParts:
    variants = importlib.import_module(_VARIANTS)
    if name not in variants.VARIANTS:
        raise BadConfiguration(
            f"PAXOS_UNSAFE_VARIANT: unknown variant {name!r}; "
            f"choose from {', '.join(variants.VARIANTS)}"
        )
    variant = variants.load(name)
    return NodeParts(variant.roles, variant.keeping, variant.settings)


Played = NodeParts  # Released under this name.
