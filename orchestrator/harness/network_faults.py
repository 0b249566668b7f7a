"""Network faults on real nodes, through Docker networks or the nodes' message filters.

A cut disables links, and a ``Pair`` is the two nodes of a link. A ``Way`` is one direction of a
link, as (from, to). A gate is a node's message filter, which applies the installed rules. A probe
is a test call from one node to another.
"""

import contextlib
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from node.wire import control_pb2
from orchestrator.backends.base import Cluster, Pair, disconnected_links
from orchestrator.backends.readiness import await_links, pair_of, running
from orchestrator.backends.rpc import Clients, NodeSilent
from orchestrator.backends.timeouts import WAIT_LIMIT_S, LabTimeout
from orchestrator.harness.injected_exits import retry_after_injected_exits
from orchestrator.harness.message_filters import GateTable, rules_of, rules_of_cut
from orchestrator.utils.errors import LabError
from orchestrator.utils.threads import at_once
from paxos.runner.backend import Way, both_ways
from paxos.runner.errors import TimedOut
from paxos.scenario.model import GateRule, Release

LINKS_LIMIT_S: Final = 60.0
_VERIFY_TIMEOUT_S: Final = WAIT_LIMIT_S
_FIRST_PROBE_TIMEOUT_MS: Final = 150
_MAX_PROBE_TIMEOUT_MS: Final = 10_000


class NetworkFaults:
    """Cuts links and installs filter rules, and verifies each change by asking the nodes.

    Args:
        instances: maps each instance's name in the scenario to its number.
    """

    def __init__(self, cluster: Cluster, clients: Clients, instances: Mapping[str, int]) -> None:
        self._cluster = cluster
        self._clients = clients
        self._instances = instances
        self._gates = GateTable(clients)
        self._cuts: dict[str, Sequence[Pair]] = {}
        self._rules: dict[str, GateRule] = {}

    def cut(self, name: str, pairs: Sequence[Pair]) -> None:
        """Cut links: by disconnecting Docker networks, or else by filters at both ends.

        The cut replaces an active one of the same name.
        """
        replaced = self._cuts.get(name, ())
        self._cuts[name] = pairs
        if self._cluster.link_networks is None:
            self._gates.rules[name] = rules_of_cut(name, pairs)
            self._gates.set_at(running(self._cluster))
        else:
            self._cluster.link_networks.unplug(pairs)
            if restored := [pair for pair in replaced if pair not in self._cut_now()]:
                self._cluster.link_networks.plug(restored)
                self.await_links()
                # After a short cut, a connection can still count as ready while it loses packets.
                self.probe(self._open_ways(restored), answered=True)

    def observe_cut(self, name: str, pairs: Sequence[Pair]) -> None:
        """Record links that were cut from outside. Without ``pairs``, the cut has ended."""
        self._cuts[name] = pairs

    def remove_cut(self, name: str, pairs: Sequence[Pair]) -> list[Way]:
        """Undo a cut, wait for the restored links, and return them as (from, to) pairs."""
        with _without(self._cuts, name):
            restored = [pair for pair in pairs if pair not in self._cut_now()]
            if self._cluster.link_networks is None:
                self._gates.rules.pop(name, None)
                self._gates.set_at(running(self._cluster))
            else:
                self._cluster.link_networks.plug(restored)
            self.await_links()
        return self._open_ways(restored)

    def _open_ways(self, pairs: Sequence[Pair]) -> list[Way]:
        """Return both directions of each of these links, unless a rule cuts one direction."""
        return both_ways(pair for pair in pairs if pair not in self._cut_one_way_now())

    def set_rule(self, rule: GateRule) -> int:
        """Install a rule at every running node, and return the number of those nodes."""
        self._rules[rule.name] = rule
        self._gates.rules[rule.name] = rules_of(rule, self._instances)
        nodes = running(self._cluster)
        self._gates.set_at(nodes)
        for node, info in zip(nodes, at_once(self._clients.info, nodes), strict=True):
            if not self._gate_names(rule.name) <= {installed.name for installed in info.gate}:
                raise LabError(f"{node} did not install the message filter rule {rule.name}")
        return len(nodes)

    def end_rule(self, rule: GateRule) -> int:
        """Remove a rule, release the messages that it held, and return their number."""
        ended = self._gate_names(rule.name)
        with _without(self._rules, rule.name), _without(self._gates.rules, rule.name):
            nodes = running(self._cluster)
            at_once(self._update_rules, nodes)
            if rule.action == "cut":
                self.await_links()
            holding = nodes if rule.action == "hold" else []
            return sum(at_once(lambda n: self._release(n, ended, Release(rule.name)), holding))

    def release(self, release: Release) -> int:
        """Release the oldest matching held messages, node by node, and return their number."""
        assert release.first is not None, "to release all held messages, use end_rule()"
        count = 0
        rules = self._gate_names(release.name)
        for node in running(self._cluster):
            count += self._release(node, rules, replace(release, first=release.first - count))
        return count

    def probe(self, ways: Sequence[Way], *, answered: bool) -> int:
        """Probe links until each gives the expected result, and return how many were probed.

        Raises:
            LabError: a probe still gives the unexpected result when the time is up.
        """
        up = set(running(self._cluster))
        ways = [way for way in ways if way[0] in up and way[1] in up]
        deadline = time.monotonic() + _VERIFY_TIMEOUT_S
        unverified = ways
        timeout_ms = _FIRST_PROBE_TIMEOUT_MS
        while unverified:
            replies = at_once(partial(self._probe_once, timeout_ms), unverified)
            unverified = [
                way for way, reply in zip(unverified, replies, strict=True) if reply is not answered
            ]
            if unverified and answered:
                # Do not wait for a node or a link that a Docker command has taken away meanwhile.
                up = set(running(self._cluster))
                cut = disconnected_links(self._cluster)
                ways = [way for way in ways if up.issuperset(way) and pair_of(*way) not in cut]
                unverified = [way for way in unverified if way in ways]
            if unverified and time.monotonic() > deadline:
                directions = ", ".join(f"{source} to {to}" for source, to in unverified)
                state = "is still lost" if answered else "still gets through"
                # A reply proves that a link is open. Silence may only mean that a node is slow.
                raise (LabTimeout if answered else LabError)(
                    f"the network change could not be verified: a probe from {directions} {state}"
                )
            if answered:
                timeout_ms = min(2 * timeout_ms, _MAX_PROBE_TIMEOUT_MS)
        return len(ways)

    def _probe_once(self, timeout_ms: int, way: Way) -> bool:
        return self._clients.probe(*way, timeout_ms).answered

    def prepare_to_run(self, nodes: Sequence[str]) -> None:
        """Leave the active rules for nodes that are about to start or resume."""
        _write_pending_rules(self._cluster, nodes, self._gates.flat())

    def bring_up_to_date(self, nodes: Iterable[str]) -> None:
        """Send the active rules to nodes that were paused or have restarted."""
        self._gates.set_at(nodes)

    def catch_up(self, node: str, installed: Iterable[str]) -> list[str]:
        """Update a node that has the rules ``installed``, and return the faults that it lacked."""
        installed_names = set(installed)
        wanted = {rule.name for rule in self._gates.flat()}
        if installed_names or wanted:
            self._gates.set_at([node])
        if installed_names - wanted:
            self._release(node, installed_names - wanted, Release(""))
        return [name for name in self._rules if not self._gate_names(name) <= installed_names]

    def await_links(self) -> int:
        """Wait until every link that is not cut is ready, and return their number."""
        cut = self._cut_now() | self._cut_one_way_now()
        wait = partial(await_links, self._cluster, self._clients, cut, LINKS_LIMIT_S)
        return retry_after_injected_exits(self._cluster, wait)

    def _gate_names(self, name: str) -> set[str]:
        return {rule.name for rule in self._gates.rules.get(name, ())}

    def _release(self, node: str, rules: set[str], release: Release) -> int:
        numbers: list[int] = []
        with self._tolerating_exit(node):
            held = [message for message in self._clients.held(node) if message.rule in rules]
            numbers = [m.number for m in held if release.fits(m.kind, m.source, m.to)]
            numbers = numbers[: release.first]
            if numbers:
                return self._clients.release(node, numbers)
        return len(numbers)

    def _update_rules(self, node: str) -> None:
        with self._tolerating_exit(node):
            self._gates.set_at([node])

    @contextlib.contextmanager
    def _tolerating_exit(self, node: str) -> Iterator[None]:
        """Ignore a call that fails because a message that now gets through fires a failpoint."""
        try:
            yield
        except NodeSilent as error:
            if isinstance(error, TimedOut):
                raise
            # This call ends only when the node answers or its exit has been noticed.
            with contextlib.suppress(NodeSilent):
                self._clients.info(node)
            if node in running(self._cluster):
                raise

    def _cut_now(self) -> set[Pair]:
        return {pair for pairs in self._cuts.values() for pair in pairs}

    def _cut_one_way_now(self) -> set[Pair]:
        """Return the links that are cut in one direction. Neither end reports them as ready."""
        rules = [rule for rule in self._rules.values() if rule.loses_all]
        return {pair_of(*way) for rule in rules for way in rule.ways(self._cluster.members)}


@contextlib.contextmanager
def _without(entries: dict[str, Any], name: str) -> Iterator[None]:
    """Remove an entry, and put it back if the block raises.

    A heal that failed half-way or was interrupted is retried from the undo log (``UndoLog``),
    and the retry must still find the entry.
    """
    before = dict(entries)
    with contextlib.ExitStack() as on_error:
        on_error.callback(entries.update, before)
        entries.pop(name, None)
        yield
        on_error.pop_all()


def _write_pending_rules(
    cluster: Cluster, nodes: Sequence[str], rules: Sequence[control_pb2.GateRule]
) -> None:
    """Make these nodes apply the rules from the first message that they send when they run.

    An empty set of rules is written too. It replaces the rules that a paused node still has,
    and a file that a failed start has left behind. See :mod:`node.rpc.pending_rules`.
    """
    request = control_pb2.SetGateRequest(rules=rules).SerializeToString()
    try:
        at_once(lambda node: cluster.write_pending_rules(node, request), nodes)
    except LabError:
        # Without a fault to enforce, a full or missing volume is for the start itself to report.
        if rules:
            raise
