"""The description of a cluster: where its nodes run, on which code, and with which disks."""

from dataclasses import KW_ONLY, dataclass, replace
from enum import Enum, auto
from pathlib import Path

from orchestrator.utils.classes_file import ClassesFile
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import ProtocolName, protocol_info
from paxos.worlds import WorldName


@dataclass(frozen=True, slots=True)
class BuiltInCode:
    """The lab's own, correct implementation."""


@dataclass(frozen=True, slots=True)
class VariantCode:
    """An implementation that is broken on purpose."""

    name: str


@dataclass(frozen=True, slots=True)
class ClassesCode:
    """A user's role classes.

    Attributes:
        file: a copy of their file, or ``None`` if only a discovery file describes the cluster.
        path: the place from which local nodes load them, if there is no copy.
    """

    file: ClassesFile | None = None
    path: Path | None = None


type NodeCode = BuiltInCode | VariantCode | ClassesCode

BUILT_IN = BuiltInCode()


class DiskUse(Enum):
    """The disks on which a cluster's nodes start."""

    KEPT = auto()
    """The ordinary disks, which outlast ``down``."""
    THROWAWAY = auto()
    """The new, empty disks of a live cluster. They allow disk faults, and last until it stops."""
    BORROWED = auto()
    """The throwaway disks that ``up`` has created, with their data."""
    TEMPORARY = auto()
    """New, empty disks for a scenario or the fuzzer, which starts the nodes and stops them."""


@dataclass(frozen=True, slots=True)
class ClusterSpec:
    """A cluster of real nodes, whether it is requested, running or stopped.

    Settings that make the nodes unsafe for real data need a separate cluster with throwaway disks.

    Attributes:
        world: ``docker`` or ``local``.
        manual: whether messages and timers wait for manual delivery.
        port_base: local node *i* listens on port ``port_base + i``. With ``None``, local nodes
            take any free ports.
        quorums: the quorum sizes, as for ``--unsafe-quorums``, or ``None`` for majorities.
        limits: the lowered Multi-Paxos limits, as for ``--unsafe-limits``.
        pre_vote: whether correct Multi-Paxos nodes run the pre-vote under automatic delivery.
        disk_faults: whether temporary disks allow disk faults. Other throwaway disks always do.
        run_name: the name of the run that has the temporary disks to itself. Without it,
            consecutive scenarios with equal settings share a cluster.
    """

    world: WorldName
    node_count: int
    _: KW_ONLY
    protocol: ProtocolName = ProtocolName.SINGLE
    code: NodeCode = BUILT_IN
    disks: DiskUse = DiskUse.KEPT
    manual: bool = False
    port_base: int | None = None
    quorums: tuple[int, int] | None = None
    limits: str = ""
    pre_vote: bool = True
    disk_faults: bool = False
    run_name: str = ""

    def __post_init__(self) -> None:
        is_unsafe = any(self._unsafe_settings().values())
        assert self.is_throwaway or not is_unsafe, "unsafe nodes must not run on kept disks"

    @property
    def is_throwaway(self) -> bool:
        """Whether the disks are apart from those of the ordinary cluster."""
        return self.disks is not DiskUse.KEPT

    @property
    def is_ordinary_docker(self) -> bool:
        """Whether these are the containers whose volumes ``down`` keeps."""
        return self.world == WorldName.DOCKER and not self.is_throwaway

    @property
    def needs_daemon(self) -> bool:
        """Whether the nodes stop with their daemon. Containers keep running without one."""
        return self.world != WorldName.DOCKER

    @property
    def classes(self) -> ClassesFile | None:
        """The file of the user's classes, if the nodes run them and the file is known."""
        return self.code.file if isinstance(self.code, ClassesCode) else None

    @property
    def variant(self) -> str:
        """The name of the code in the nodes' settings and logs; empty for built-in code."""
        match self.code:
            case BuiltInCode():
                return ""
            case VariantCode(name):
                return name
            case ClassesCode():
                return OWN_CLASSES

    @property
    def is_live_throwaway(self) -> bool:
        """Whether the disks are the throwaway disks of a live cluster, borrowed or not."""
        return self.disks in {DiskUse.THROWAWAY, DiskUse.BORROWED}

    @property
    def reserved_for(self) -> str:
        """The name of the only run that may use the disks, or "" if runs can share them."""
        return "live" if self.is_live_throwaway else self.run_name

    @property
    def environment(self) -> dict[str, str]:
        """The environment variables that pass the protocol and the unsafe settings to a node."""
        variables = self._unsafe_settings() | dict(protocol_info(self.protocol).environment)
        return {name: text for name, text in variables.items() if text}

    def _unsafe_settings(self) -> dict[str, str]:
        classes_path = self.code.path if isinstance(self.code, ClassesCode) else None
        return {
            "PAXOS_UNSAFE_VARIANT": self.variant,
            "PAXOS_UNSAFE_CLASSES": str(classes_path or ""),
            "PAXOS_UNSAFE_MANUAL": "yes" if self.manual else "",
            "PAXOS_UNSAFE_NO_PRE_VOTE": "" if self.pre_vote else "yes",
            "PAXOS_UNSAFE_FAULTS": "yes" if self.disk_faults or self.is_live_throwaway else "",
            "PAXOS_UNSAFE_LIMITS": self.limits,
            "PAXOS_UNSAFE_QUORUMS": ",".join(map(str, self.quorums or ())),
        }

    def matches(
        self, world: WorldName | None, node_count: int | None, protocol: ProtocolName | None = None
    ) -> bool:
        """Return whether the cluster fits a user's options. ``None`` stands for any value."""
        return (
            world in {None, self.world}
            and node_count in {None, self.node_count}
            and protocol in {None, self.protocol}
        )

    def has_options_of(self, other: ClusterSpec) -> bool:
        """Compare the kind of disks, the delivery and the code, but not the files of classes."""
        return (
            self.is_throwaway == other.is_throwaway
            and self.manual == other.manual
            and self.variant == other.variant
        )

    def borrowed(self) -> ClusterSpec:
        """Return this throwaway cluster for a run that continues on its disks."""
        return replace(self, disks=DiskUse.BORROWED)


def code_of(variant: str | None, classes: ClassesFile | None) -> NodeCode:
    """Return the code that ``--variant`` and ``--classes`` select."""
    if classes:
        return ClassesCode(classes)
    return VariantCode(variant) if variant else BUILT_IN
