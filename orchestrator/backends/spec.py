"""The description of a cluster: where its nodes run, on which code, and with which disks."""

from dataclasses import KW_ONLY, dataclass, replace
from enum import Enum, auto

from orchestrator.backends.base import SAFE, Unsafe
from orchestrator.utils.classes_file import ClassesFile
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import SINGLE


@dataclass(frozen=True, slots=True)
class BuiltInCode:
    """The lab's own, correct implementation."""


@dataclass(frozen=True, slots=True)
class VariantCode:
    """An implementation that is broken on purpose."""

    name: str


@dataclass(frozen=True, slots=True)
class ClassesCode:
    """A user's role classes. ``file`` is ``None`` if only a discovery file describes them."""

    file: ClassesFile | None = None


type NodeCode = BuiltInCode | VariantCode | ClassesCode

BUILT_IN = BuiltInCode()


class DiskUse(Enum):
    """The disks on which a cluster's nodes start."""

    KEPT = auto()
    """The ordinary disks, which outlast ``down``."""
    THROWAWAY = auto()
    """New, empty disks that allow disk faults, and are used only until the cluster is stopped."""
    BORROWED = auto()
    """The throwaway disks that ``up`` has created, with their data."""


@dataclass(frozen=True, slots=True)
class ClusterSpec:
    """A cluster of real nodes, whether it is requested, running or stopped.

    Only built-in code with automatic delivery may run on kept disks.

    Attributes:
        world: ``docker`` or ``local``.
        manual: whether messages and timers wait for manual delivery.
        port_base: local node *i* listens on port ``port_base + i``. With ``None``, local nodes
            take any free ports.
    """

    world: str
    node_count: int
    _: KW_ONLY
    protocol: str = SINGLE.name
    code: NodeCode = BUILT_IN
    disks: DiskUse = DiskUse.KEPT
    manual: bool = False
    port_base: int | None = None

    def __post_init__(self) -> None:
        is_safe = self.code == BUILT_IN and not self.manual
        assert is_safe or self.is_throwaway, "unsafe nodes must not run on kept disks"

    @property
    def is_throwaway(self) -> bool:
        """Whether the disks are apart from those of the ordinary cluster."""
        return self.disks is not DiskUse.KEPT

    @property
    def is_ordinary_docker(self) -> bool:
        """Whether these are the containers whose volumes ``down`` keeps."""
        return self.world == "docker" and not self.is_throwaway

    @property
    def needs_daemon(self) -> bool:
        """Whether the nodes stop with their daemon. Containers keep running without one."""
        return self.world != "docker"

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
    def unsafe(self) -> Unsafe:
        """The settings with which a backend starts these nodes."""
        if not self.is_throwaway:
            return SAFE
        return Unsafe(
            self.variant,
            manual=self.manual,
            faults=True,
            apart="live",
            protocol=self.protocol,
            snapshot=self.classes,
            reuses_disks=self.disks is DiskUse.BORROWED,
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
