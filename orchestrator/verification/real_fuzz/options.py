"""The settings of a run, and their defaults."""

from dataclasses import dataclass
from typing import Final

from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.utils.classes_file import ClassesFile
from orchestrator.utils.repeat_hints import command_to_repeat
from orchestrator.verification.real_fuzz.draw import draw_limits
from paxos.events.rules import OWN_CLASSES
from paxos.protocols import ProtocolName, protocol_info
from paxos.simulator.fuzz import LIVENESS_S
from paxos.worlds import WorldName

DEFAULT_SECONDS: Final = 30.0
DEFAULT_CLIENT_COUNT: Final = 8
DEFAULT_RATES: Final = {WorldName.LOCAL: 5.0, WorldName.DOCKER: 1.0}
"""Faults per second. Docker needs much longer to restart a node or to reconnect a link."""


@dataclass(frozen=True, slots=True)
class Options:
    """The settings of a run.

    Attributes:
        rate: the planned number of faults per second.
        seconds: for how long faults are injected.
        stall_limit_s: how long the healed cluster may go without any progress.
        replaces: whether the faults include replacements of disks.
        reconfigures: whether they include changes of the voters.
    """

    world: WorldName
    seed: int
    rate: float
    seconds: float = DEFAULT_SECONDS
    node_count: int = DEFAULT_NODE_COUNT
    client_count: int = DEFAULT_CLIENT_COUNT
    variant: str | None = None
    stall_limit_s: float = LIVENESS_S
    protocol: ProtocolName = ProtocolName.SINGLE
    replaces: bool = False
    classes: ClassesFile | None = None
    reconfigures: bool = False

    @property
    def logged_variant(self) -> str | None:
        """The name of the nodes' code in the log; ``None`` for our correct code."""
        return OWN_CLASSES if self.classes else self.variant

    @property
    def is_multi(self) -> bool:
        """Whether the nodes run Multi-Paxos."""
        return self.protocol == ProtocolName.MULTI

    @property
    def limits(self) -> dict[str, int]:
        """The nodes' limits that the seed lowers."""
        has_procedures = self.replaces or self.reconfigures
        return draw_limits(self.seed, has_procedures=has_procedures) if self.is_multi else {}

    @property
    def name(self) -> str:
        """The run's name, without its date."""
        nodes = f"{self.world}-{self.logged_variant or 'default'}"
        return f"fuzz{protocol_info(self.protocol).path_suffix}-{nodes}-seed-{self.seed}"

    @property
    def repeat_command(self) -> str:
        """The command that repeats the run, without the options that have their default."""
        values_and_defaults = [
            ("protocol", self.protocol, ProtocolName.SINGLE),
            ("world", self.world, None),
            ("seed", self.seed, None),
            ("time", f"{self.seconds:g}", None),
            ("nodes", self.node_count, DEFAULT_NODE_COUNT),
            ("clients", self.client_count, DEFAULT_CLIENT_COUNT),
            ("rate", self.rate, DEFAULT_RATES[self.world]),
            ("variant", self.variant, None),
            ("classes", self.classes and self.classes.path, None),
            ("replace", self.replaces, False),
            ("reconfigure", self.reconfigures, False),
        ]
        options = {name: value for name, value, default in values_and_defaults if value != default}
        return command_to_repeat(["fuzz"], options)
