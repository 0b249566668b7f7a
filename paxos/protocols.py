"""The names of the two protocols, and the plain data in which they differ.

Function arguments and stored formats give a protocol by its name. :func:`protocol_info` returns
the record for a name.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import StrEnum
from typing import Final

PROTOCOL_LABEL: Final = "lab.paxos.protocol"
"""The label of a node's container that names its protocol."""


class ProtocolName(StrEnum):
    """The value of ``--protocol``, and of ``protocol`` in arguments and files.

    A member equals its text, and prints like it. Write ``str(protocol)`` into a log event or
    a YAML file, because ``marshal`` and the YAML writer refuse a subclass of ``str``.
    """

    SINGLE = "single"
    """Single-decree Paxos."""
    MULTI = "multi"
    """Multi-Paxos."""

    def __repr__(self) -> str:
        """Return the quoted text, so that a message shows the name as the user writes it."""
        return repr(self.value)


@dataclass(frozen=True, slots=True, eq=False, kw_only=True)
class ProtocolInfo:
    """The description of a protocol.

    Single-decree Paxos is the default, so no path, command, container or file names it.
    For that protocol, every attribute from ``title_prefix`` on is empty.

    Attributes:
        name: the name in options, arguments and files.
        title: the name in a sentence.
        request_noun: the word for what a client sends.
        wait_step: the scenario step that waits until nodes know a decision.
        has_instances: whether scenarios and runs name their instances. A replicated log has
            numbered slots instead.
        title_prefix: precedes a noun, as in "a Multi-Paxos run".
        path_suffix: ends the name of a directory of disks.
        volume_prefix: precedes the node in the name of a Docker volume.
        make_setting: follows a ``make`` target to select the protocol.
        option: follows a ``paxos-lab`` command to select the protocol.
        environment: the variables that select the protocol for a node or its disks.
        labels: the labels of a node's container.
        json_fields: the fields that mark a run, a scenario or a report.
    """

    name: ProtocolName
    title: str
    request_noun: str
    wait_step: str
    has_instances: bool
    title_prefix: str
    path_suffix: str
    volume_prefix: str
    make_setting: str
    option: str
    environment: Mapping[str, str]
    labels: Mapping[str, str]
    json_fields: Mapping[str, str]


SINGLE: Final = ProtocolInfo(
    name=ProtocolName.SINGLE,
    title="single-decree Paxos",
    request_noun="proposal",
    wait_step="learned",
    has_instances=True,
    title_prefix="",
    path_suffix="",
    volume_prefix="",
    make_setting="",
    option="",
    environment={},
    labels={},
    json_fields={},
)
MULTI: Final = ProtocolInfo(
    name=ProtocolName.MULTI,
    title="Multi-Paxos",
    request_noun="request",
    wait_step="applied",
    has_instances=False,
    title_prefix="Multi-Paxos ",
    path_suffix="-multi",
    volume_prefix="multi-",
    make_setting=" PROTOCOL=multi",
    option=" --protocol multi",
    environment={"PAXOS_PROTOCOL": "multi"},
    labels={PROTOCOL_LABEL: "multi"},
    json_fields={"protocol": "multi"},
)
PROTOCOL_NAMES: Final = tuple(ProtocolName)


def protocol_info(name: str) -> ProtocolInfo:
    """Return the protocol that has this name.

    Raises:
        ValueError: there is no such protocol.
    """
    for protocol in (SINGLE, MULTI):
        if protocol.name == name:
            return protocol
    raise ValueError(f"unknown protocol {name!r}: use {' or '.join(map(repr, PROTOCOL_NAMES))}")
