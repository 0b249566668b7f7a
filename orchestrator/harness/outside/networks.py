"""The comparison of the containers' networks with the recorded network faults."""

from collections.abc import Collection, Mapping
from typing import Final

from orchestrator.backends.base import Pair
from orchestrator.backends.docker.engine import Container
from orchestrator.harness.outside.record import Record
from paxos.scenario import model as do

_DISCONNECT: Final = "disconnect"


class NetworkChanges:
    """Records links and control connections that were disconnected or reconnected.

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
        cuts = self._record.faults.cuts.values()
        return {pair for cut in cuts for pair in cut.pairs(self._members)}

    def compare(self, containers: Mapping[str, Container]) -> None:
        """Record the differences. The links of a node without a container stay as recorded."""
        for node, container in containers.items():
            self._note_control(node, works=self._wiring.control[node].works(container))
        unknown = {pair for pair in self.cut_links if not containers.keys() >= set(pair)}
        broken = unknown.union(self._wiring.broken_links(containers))
        cuts = {cut: set(cut.pairs(self._members)) for cut in self._record.faults.cuts.values()}
        # A partition with a reconnected link is over, and its other links become separate cuts.
        ended = [cut for cut, pairs in cuts.items() if not pairs <= broken]
        explained = {pair for cut, pairs in cuts.items() if cut not in ended for pair in pairs}
        for pair in sorted(broken - explained):
            self._note_cut(pair, next((cut.name for cut in ended if pair in cuts[cut]), ""))
        for cut in ended:
            self._record.backend.links.observe_cut(cut.name, ())
            self._record.faults.observe_cut(cut, self._record.origin, is_active=False)
            self._record.add_heal(cut.name)

    def reconnect(self, nodes: Collection[str]) -> None:
        """Give these nodes their addresses on the control network again."""
        if wanted := sorted(self.off_control.intersection(nodes)):
            self._wiring.repair([self._wiring.control[node] for node in wanted])
        for node in wanted:
            address = self._wiring.control[node].address
            self._note_control(node, works=True, by_lab=f"its address is {address}")

    def _note_cut(self, pair: Pair, rest_of: str) -> None:
        record = self._record
        cut = do.Cut.link(f"cut {'-'.join(pair)}", *pair, self._members)
        origin = f"left over from {rest_of!r}" if rest_of else record.origin
        record.backend.links.observe_cut(cut.name, [pair])
        record.faults.observe_cut(cut, origin, is_active=True)
        record.add_cut(cut, pair)

    def _note_control(self, node: str, *, works: bool, by_lab: str = "") -> None:
        if works != (node in self.off_control):
            return
        self.off_control ^= {node}
        self._record.log(_DISCONNECT, node, is_active=not works, by_lab=by_lab)
        if works:
            self._record.add_heal(control_fault(node))
        else:
            # This cut has no link between two nodes, and no step repeats it.
            self._record.add_cut(do.Cut(_DISCONNECT, control_fault(node), ((node,), self._members)))


def control_fault(node: str) -> str:
    """Return the name by which ``heal`` refers to a node's lost control connection."""
    return f"{_DISCONNECT} {node}"
