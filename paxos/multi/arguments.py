"""Validation of the public classes' arguments, and their conversion to internal types.

An invalid value raises ``ValueError``, and the name of an unknown setting raises ``TypeError``.
"""

from dataclasses import replace
from typing import Final, SupportsIndex

from paxos.multi_protocol.context import ScaledSlotCount, Settings
from paxos.multi_protocol.replica import Replica
from paxos.protocols import ProtocolName
from paxos.storage.format import FormatRecord, original_format
from paxos.variants import multi as broken

VARIANTS: Final[tuple[str, ...]] = tuple(broken.VARIANTS)
"""The names of the deliberately broken variants."""

MAX_NODE_COUNT: Final = 99
NODE_NUMBERS: Final = tuple(range(1, MAX_NODE_COUNT + 1))
"""The numbers that a cluster can give to its nodes in its whole life."""
MAX_SNAPSHOT_LIMIT_BYTES: Final = 1 << 30
_MAX_SETTINGS: Final = {
    "checkpoint_slot_count": 100_000,
    "election_timeout_ms": 600_000,
    "resend_interval_ms": 600_000,
    "snapshot_limit_bytes": MAX_SNAPSHOT_LIMIT_BYTES,
}
_MAX_TIME_MS: Final = 2**53


def members_of(node_count: int) -> tuple[int, ...]:
    """Return the nodes of a cluster of this size."""
    if type(node_count) is not int or not 1 <= node_count <= MAX_NODE_COUNT:
        raise _not_in_range("node_count", MAX_NODE_COUNT, node_count)
    return tuple(range(1, node_count + 1))


def check_node(node: object, members: tuple[int, ...]) -> None:
    """Reject anything but a member's number."""
    if type(node) is not int or node not in members:
        raise ValueError(f"there is no node {node!r:.40}: give an int from 1 to {len(members)}")


def check_time(name: str, time_ms: object) -> None:
    """Reject anything but a time or a duration."""
    if not isinstance(time_ms, (int, float)) or not 0 <= time_ms <= _MAX_TIME_MS:
        raise ValueError(
            f"{name} must be a number of milliseconds from 0 to 2**53, not {time_ms!r:.40}"
        )


def check_seed(seed: object) -> None:
    """Reject anything but an integer."""
    if not isinstance(seed, SupportsIndex):
        raise ValueError(f"seed must be an int, not {seed!r:.40}")  # noqa: TRY004


def format_record_of(node: int, node_count: int, cluster: str) -> FormatRecord:
    """Return the first record of a node's disk, which identifies the node and its cluster."""
    check_node(node, members := members_of(node_count))
    if type(cluster) is not str:
        raise ValueError(f"the cluster's name must be text, not {cluster!r:.40}")
    return original_format(cluster, node, members, "", ProtocolName.MULTI)


def format_record_of_added_node(node: int, founder_count: int, cluster: str) -> FormatRecord:
    """Return that record for a node that joined after the *founders*, the cluster's first nodes."""
    founder = format_record_of(1, founder_count, cluster)
    return replace(founder, node_id=node, members=(*founder.members, node))


def check_settings(**settings: int) -> None:
    """Reject a setting that is unknown or out of range."""
    for name, number in settings.items():
        if name not in _MAX_SETTINGS:
            raise TypeError(f"there is no setting {name}; use {', '.join(_MAX_SETTINGS)}")
        limit = _MAX_SETTINGS[name]
        if type(number) not in (int, ScaledSlotCount) or not 1 <= number <= limit:
            raise _not_in_range(name, limit, number)


def _not_in_range(name: str, limit: int, number: object) -> ValueError:
    advice = "" if type(number) is int else ": give an int"
    return ValueError(f"{name} must be from 1 to {limit}, not {number!r:.40}{advice}")


def settings_of(**settings: int) -> Settings:
    """Return the default settings with these changes."""
    check_settings(**settings)
    return Settings(**settings)


def replica_class_of(variant: str | None) -> type[Replica]:
    """Return the class that runs the protocol: the correct one, or that of a broken variant."""
    if variant is None:
        return Replica
    if variant not in VARIANTS:
        raise ValueError(f"there is no variant {variant!r:.40}: use one of {', '.join(VARIANTS)}")
    return broken.VARIANTS[variant].replica
