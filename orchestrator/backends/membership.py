"""The membership of a cluster: the nodes that take part and vote, and why the others do not."""

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Final, Self

from orchestrator.utils.cluster_hints import ClusterHints
from orchestrator.utils.command_hints import command
from orchestrator.utils.errors import LabError
from paxos.protocol import majority, node_name
from paxos.protocols import ProtocolName
from paxos.worlds import WorldName

if TYPE_CHECKING:
    from node.state.inspection import Survey

NO_CONTAINER: Final = "no container"
OLDER_DISK_FLAG: Final = "--unsafe-older-disk"
_REPAIRED_BY_UP: Final = frozenset({NO_CONTAINER, "prepared"})
"""The causes of absence that `make up` repairs without loss of the node's vote."""
_NEW_DISKS: Final = "The disks are throwaway: for new ones, run {} and start the cluster again."


def voters_sentence(members: Collection[str], spares: Collection[str]) -> str:
    """Name a Multi-Paxos cluster's voters, their majority, and the spares."""
    voters = [node for node in members if node not in spares]
    return (
        f"Voters: {', '.join(voters)}; a majority is {majority(len(voters))}. "
        f"Spares: {', '.join(spares) or 'none'}."
    )


@dataclass(frozen=True, slots=True)
class Absence:
    """The reason why a node is not started.

    Attributes:
        cause: the health of its disk (``node/state/inspection.py``), or :data:`NO_CONTAINER`.
        reason: the text that follows "n3 is unavailable: ".
    """

    cause: str
    reason: str


class Uninspected:
    """The mark of a disk that could not be inspected, because the nodes' image is missing.

    It is a base class of both the ``Finding`` and the ``Absence`` for such a disk.
    """

    __slots__ = ()


class _UninspectedAbsence(Absence, Uninspected):
    __slots__ = ()


@dataclass(frozen=True, slots=True)
class Membership:
    """The status of a cluster's members, ignoring temporary faults.

    Attributes:
        world: ``docker`` or ``local``.
        members: all nodes, in order. A quorum is a majority of those that are not spares.
        out: the nodes that are not started.
        non_voting: the nodes without a vote. A single-decree node has had its disk replaced. A
            Multi-Paxos node has a new disk that is not admitted yet, or an old one that was replaced.
        protocol: ``single`` or ``multi``.
        spares: the Multi-Paxos nodes that were removed from the voters.
    """

    world: WorldName
    members: tuple[str, ...]
    out: Mapping[str, Absence] = field(default_factory=dict)
    non_voting: tuple[str, ...] = ()
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)
    spares: tuple[str, ...] = field(default=(), kw_only=True)

    @classmethod
    def of(
        cls,
        world: WorldName,
        disks: Survey,
        removed: Collection[str] = (),
        *,
        protocol: ProtocolName = ProtocolName.SINGLE,
    ) -> Self:
        """Derive the membership from a disk survey and the nodes that have no container."""
        findings = {node_name(finding.node_id): finding for finding in disks.findings}
        out = {}
        for node, disk in findings.items():
            if disk in disks.out:
                kind = _UninspectedAbsence if isinstance(disk, Uninspected) else Absence
                out[node] = kind(str(disk.health), disk.reason)
            elif node in removed:
                out[node] = Absence(NO_CONTAINER, "its container was removed")
        non_voting = (node for node, f in findings.items() if f not in disks.out and not f.votes)
        spares = tuple(map(node_name, disks.spares))
        return cls(world, tuple(findings), out, tuple(non_voting), protocol=protocol, spares=spares)

    @property
    def present(self) -> tuple[str, ...]:
        """The nodes that take part."""
        return tuple(node for node in self.members if node not in self.out)

    @property
    def voters(self) -> tuple[str, ...]:
        """The nodes that take part and vote."""
        return tuple(node for node in self.present if node not in self.non_voting + self.spares)

    @property
    def quorum(self) -> int:
        """The size of a majority of the members that are not spares."""
        return majority(len(self.members) - len(self.spares))

    @property
    def is_complete(self) -> bool:
        """Whether every member takes part and votes."""
        return self.voters == self.members

    @property
    def can_choose(self) -> bool:
        """Whether a quorum of voters is left."""
        return len(self.voters) >= self.quorum

    def need_majority(self) -> None:
        """Require a quorum's number of usable disks; fewer cannot establish the cluster's ID.

        Raises:
            LabError: too few nodes take part.
        """
        if len(self.present) < self.quorum:
            raise LabError(" ".join(self.sentences()))

    def sentences(self) -> list[str]:
        """Describe each non-voter, then how many more failures are tolerated. Empty if all vote."""
        if not self.present and all(absence.cause == "lost" for absence in self.out.values()):
            # An empty disk is known to be lost only if another node has state. Compose 1 creates
            # the empty volumes as soon as it runs any service.
            return [f"No node has a formatted disk. `{self._start}` starts a new cluster."]
        spares = [voters_sentence(self.members, self.spares)] if self.spares else []
        lacking = [
            self.why_not_voting(n) for n in self.members if n in self.out or n in self.non_voting
        ]
        return [*spares, *lacking, self.margin()] if lacking else spares

    def why_not_voting(self, node: str, *, starter: str = "`paxos-lab up`") -> str:
        """Explain why a node does not vote, and what to do about it.

        Args:
            starter: the quoted command that can start the node on an outdated disk.
        """
        if node not in self.out and node in self.spares:
            return (
                f"The spare {node} cannot be added: its replacement is unfinished, or it has an old "
                f"disk. `{self._replace(node)}` repairs that."
            )
        if node not in self.out and self.protocol != ProtocolName.SINGLE:
            return (
                f"{node} does not vote: its replacement is unfinished, or it has an old disk. "
                f"`{self._replace(node)}` gives it its vote back."
            )
        if node not in self.out:
            return f"{node} never votes: its disk was replaced."
        next_command, sentence = self._remedy(node)
        advice = sentence.format(f"`{next_command}`")
        if self.out[node].cause == "outdated":
            advice += f" For an experiment, add {OLDER_DISK_FLAG} to {starter}."
        return f"{node} is unavailable: {self.out[node].reason}. {advice}"

    def margin(self) -> str:
        """Describe how many more failures the cluster tolerates."""
        count = len(self.voters)
        verb = "votes" if count == 1 else "vote"
        votes = f"{count} of {len(self.members)} nodes {verb}, and a quorum is {self.quorum}"
        if not self.can_choose:
            return f"{votes}, so no new value can be chosen."
        tolerated = count - self.quorum
        return f"{votes}: the cluster tolerates {tolerated or 'no'} more failure{'s' * (tolerated != 1)}."

    def repair_advice(self) -> str:
        """Explain how to get a cluster in which every member votes."""
        if self.spares and self.can_choose:
            return f"`{self._hints.make('add', ','.join(self.spares))}` makes the spares voters."
        if len(self._potential_voters) == len(self.members):
            return f"`{self._start}` brings back all nodes."
        only = "Only" if self.non_voting else "Unless each node gets its own disk back, only"
        return f"{only} a new cluster has all its voters: `{self._clean}` deletes all disks."

    def as_json(self) -> dict[str, Any]:
        """Return the membership as a JSON object."""
        of_multi = {"non_voting": list(self.non_voting), "spares": list(self.spares)}
        return {
            "out": [
                {
                    "node": node,
                    "cause": absence.cause,
                    "reason": absence.reason,
                    "next": command(self._remedy(node)[0]),
                }
                for node, absence in self.out.items()
            ],
            "never_vote": list(self.non_voting) if self.protocol == ProtocolName.SINGLE else [],
            **({} if self.protocol == ProtocolName.SINGLE else of_multi),
            "voters": list(self.voters),
            "quorum": self.quorum,
            "can_choose": self.can_choose,
        }

    @property
    def _potential_voters(self) -> set[str]:
        repairable = {
            node
            for node, absence in self.out.items()
            if absence.cause in _REPAIRED_BY_UP or isinstance(absence, Uninspected)
        }
        return {*self.voters, *repairable} - {*self.non_voting, *self.spares}

    @property
    def _hints(self) -> ClusterHints:
        # Always name the size, or the suggested command could act on other running clusters.
        return ClusterHints(
            WorldName.LOCAL if self.world == WorldName.LOCAL else None,
            len(self.members),
            self.protocol,
        )

    @property
    def _start(self) -> str:
        target = (
            "scenario-sizes"
            if (self.world, self.protocol) == (WorldName.LOCAL, ProtocolName.SINGLE)
            else "up"
        )
        return self._hints.make(target)

    @property
    def _clean(self) -> str:
        return ClusterHints(node_count=len(self.members)).make("clean")

    def _replace(self, node: str) -> str:
        return self._hints.make("replace", node)

    def _remedy(self, node: str) -> tuple[str, str]:
        """Return the command that helps an absent node, and a sentence with ``{}`` for it."""
        cause = self.out[node].cause
        causes = {absence.cause for absence in self.out.values()}
        if cause == NO_CONTAINER:
            return self._start, "{} recreates it."
        if cause == "prepared" or (not self.present and causes <= {"prepared", "lost"}):
            return self._start, "{} finishes formatting it."
        if cause == "unsupported":
            return self._start, "Run {} with the version of Paxos Lab that wrote the disk."
        if isinstance(self.out[node], Uninspected):
            return self._start, "{} builds the image."
        if cause == "unreadable":
            # Do not suggest `recover`: the disk may be intact, and a recovered node never votes
            # again.
            return self._start, "Make the disk readable, then run {}."
        if cause == "unwritable":
            fix = "Free some space on the disk, or make it writable, then run {}."
            return self._start, fix
        if len(self._potential_voters) < self.quorum:
            return (
                self._clean,
                "Restore its disk exactly as it last was, or delete all disks with {}.",
            )
        if self.protocol != ProtocolName.SINGLE:
            benefit = "a new disk" if node in self.spares else "a new disk and a vote"
            return self._replace(node), f"While the cluster is up, {{}} gives it {benefit}."
        return self._hints.make("recover", node), (
            "{} brings it back as a non-voting node. "
            "To keep its vote, restore its disk exactly as it last was."
        )


class ThrowawayMembership(Membership):
    """A membership that advises no command that is meant for the ordinary cluster's disks."""

    __slots__ = ()

    def repair_advice(self) -> str:
        """Explain how to get a cluster in which every member votes."""
        return f"For a new cluster, run `{self._hints.make('down')}` and start it again."

    def _remedy(self, node: str) -> tuple[str, str]:
        command, sentence = super()._remedy(node)
        if command == self._replace(node):
            return command, sentence
        return self._hints.make("down"), _NEW_DISKS
