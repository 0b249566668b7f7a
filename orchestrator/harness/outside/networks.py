"""The comparison of the containers' networks with the recorded network faults."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Final

from orchestrator.backends.base import Pair
from orchestrator.backends.docker.engine import Container
from orchestrator.harness.outside.record import Record
from paxos.scenario import model as do

_DISCONNECT: Final = "disconnect"


@dataclass(frozen=True, slots=True)
class _RecordedCut:
    """A network fault that the record shows as active, and the links that it disconnects."""

    cut: do.Cut
    links: frozenset[Pair]


class NetworkChanges:
    """Records links and control connections that were disconnected or reconnected.

    A *link* is the Docker network of one pair of nodes. The *control network* connects the lab to
    every node. A user can change both with ``docker network``, without the lab's knowledge.

    Attributes:
        off_control: the nodes that lack their address on the control network.
    """

    def __init__(self, record: Record) -> None:
        self.off_control: set[str] = set()
        self._record = record
        self._members = record.cluster.members
        self._wiring = record.cluster.tracker.wiring

    @property
    def cut_links(self) -> set[Pair]:
        """The links that the recorded faults cut."""
        return _links_of(self._recorded_cuts())

    def compare(self, containers: Mapping[str, Container]) -> None:
        """Record the differences. The links of a node without a container stay as recorded."""
        for node, container in containers.items():
            is_connected = self._wiring.control[node].works(container)
            if is_connected and node in self.off_control:
                self._note_control_restored(node)
            elif not is_connected and node not in self.off_control:
                self._note_control_lost(node)
        unobservable = {link for link in self.cut_links if not all(n in containers for n in link)}
        self._compare_links(unobservable.union(self._wiring.broken_links(containers)))

    def reconnect(self, nodes: Collection[str]) -> None:
        """Give these nodes their addresses on the control network again."""
        if wanted := sorted(self.off_control.intersection(nodes)):
            self._wiring.repair([self._wiring.control[node] for node in wanted])
        for node in wanted:
            address = self._wiring.control[node].address
            self._note_control_restored(node, repair_evidence=f"its address is {address}")

    def _recorded_cuts(self) -> list[_RecordedCut]:
        cuts = self._record.faults.cuts.values()
        return [_RecordedCut(cut, frozenset(cut.pairs(self._members))) for cut in cuts]

    def _compare_links(self, broken: set[Pair]) -> None:
        """Update the record so that its cuts disconnect exactly the ``broken`` links."""
        cuts = self._recorded_cuts()
        active = [recorded for recorded in cuts if recorded.links <= broken]
        # A partition with a reconnected link is over, and its other links become separate cuts.
        ended = [recorded for recorded in cuts if not recorded.links <= broken]
        for link in sorted(broken - _links_of(active)):
            earlier = next((recorded.cut for recorded in ended if link in recorded.links), None)
            self._note_cut(link, left_over_from=earlier)
        for recorded in ended:
            self._note_heal(recorded.cut)

    def _note_cut(self, link: Pair, *, left_over_from: do.Cut | None) -> None:
        record = self._record
        cut = do.Cut.link(f"cut {'-'.join(link)}", *link, self._members)
        origin = f"left over from {left_over_from.name!r}" if left_over_from else record.origin
        record.backend.links.observe_cut(cut.name, [link])
        record.faults.observe_cut(cut, origin, is_active=True)
        record.on_change(cut)

    def _note_heal(self, cut: do.Cut) -> None:
        record = self._record
        record.backend.links.observe_cut(cut.name, ())
        record.faults.observe_cut(cut, record.origin, is_active=False)
        record.on_change(do.Heal((cut.name,)))

    def _note_control_lost(self, node: str) -> None:
        self.off_control.add(node)
        self._record.log(_DISCONNECT, node, is_active=True)
        # The second group holds every node, so this cut disconnects no link. No step repeats it.
        self._record.on_change(do.Cut(_DISCONNECT, control_fault(node), ((node,), self._members)))

    def _note_control_restored(self, node: str, *, repair_evidence: str = "") -> None:
        self.off_control.discard(node)
        self._record.log(_DISCONNECT, node, is_active=False, by_lab=repair_evidence)
        self._record.on_change(do.Heal((control_fault(node),)))


def _links_of(cuts: Iterable[_RecordedCut]) -> set[Pair]:
    return {link for recorded in cuts for link in recorded.links}


def control_fault(node: str) -> str:
    """Return the name by which ``heal`` refers to a node's lost control connection."""
    return f"{_DISCONNECT} {node}"
