"""Before and after a run on real nodes: the cluster made whole, and the run's piece of each log."""

import contextlib
import secrets
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from node.wire.control_pb2 import InfoReply
from orchestrator.backends.base import Cluster, Condition, Sink
from orchestrator.backends.readiness import running
from orchestrator.backends.rpc import Clients, NodeSilent, at_once
from orchestrator.harness.instances import first_free
from orchestrator.harness.log_watcher import Start, Watch
from orchestrator.harness.world import RealWorld, write_disk_read
from orchestrator.results.journal import NODE as LAB
from orchestrator.utils.errors import LabError
from orchestrator.utils.signals import Brake, braked
from paxos.events import Line, closing_fields, ends_together
from paxos.lab.run import Player, RunRecord
from paxos.lab.script import number_instances, rows_of
from paxos.scenario import Scenario

_DRAIN_LIMIT_S: Final = 10.0
_EXIT_LIMIT_S: Final = 1.0
_NOT_STARTED: Final = -1
"""Stands for the exit code of a node that has no process in a run."""


class RealRun(RunRecord):
    """A run whose lines arrive from other processes."""

    def __init__(
        self, scenario: Scenario, run: str, instances: dict[str, int], world: RealWorld
    ) -> None:
        super().__init__(scenario, run, instances, Player(world, rows_of(scenario)))
        self.watch, self.journal = world.watch, world.journal


def _was_read(played: RealRun, node: str) -> bool:
    """Whether the log says already what a node's last incarnation left on its disk."""
    own = played.watch.of_node(node)
    last = own[-1]["incarnation"] if own else int(played.pieces[node][-1]["incarnation"] or 0)
    return any(
        line["event"] == "disk_read" and line["of"] == node and line["incarnation_read"] >= last
        for line in played.watch.of_node(LAB)
    )


class Runner:
    """Plays scenarios on one cluster, one after another.

    Args:
        tell: gets every line of a run as it arrives.
    """

    def __init__(self, cluster: Cluster, clients: Clients, tell: Sink | None = None) -> None:
        self._cluster = cluster
        self._clients = clients
        self._tell = tell

    @property
    def _present(self) -> tuple[str, ...]:
        return self._cluster.roster.present

    def play(
        self,
        scenario: Scenario,
        run: str,
        on_begin: Callable[[Sequence[int]], None] = lambda _instances: None,
        brake: Brake | None = None,
    ) -> RealRun:
        """Play one scenario; faults are undone when this returns, and when it raises.

        The first interrupt ends the steps, and the run is what had happened
        (``is_interrupted``). The second one ends this, too.

        Args:
            scenario: what to play; the cluster has a number of nodes that it is for.
            on_begin: called once with the numbers of the instances that the
                scenario names, before their first line.
            brake: of whoever goes on to keep the run.

        Raises:
            LabError: the cluster is not as it must be, or a fault could not be undone.
        """
        if brake is None:
            with braked() as own:
                return self.play(scenario, run, on_begin, own)
        # They get their numbers when the run begins.
        instances = number_instances(scenario, 1)
        watch = Watch(instances, self._tell)
        world = RealWorld(self._cluster, self._clients, watch, manual=scenario.manual)
        played = RealRun(scenario, run, instances, world)
        follower = self._cluster.follow(watch.put)
        started = time.monotonic()
        try:
            self._begin(played, on_begin)
            self._perform(played, brake)
            played.elapsed_s = time.monotonic() - started
            self._end(played, follower.drain)
        except NodeSilent as silent:
            if played.is_interrupted:
                raise KeyboardInterrupt from silent
            raise LabError(f"the run was aborted: {silent}{self._ends()}") from silent
        finally:
            follower.close()
            self._restore_settings(played)
        played.is_interrupted |= brake.is_on
        return played

    def _begin(
        self, played: RealRun, on_begin: Callable[[Sequence[int]], None] = lambda _instances: None
    ) -> None:
        # A line of this node must be written after the follower began to look:
        # the piece of its log begins with it, and says of which run it is.
        identity = secrets.token_hex(8)
        seqs = at_once(lambda node: self._clients.set_gate(node, [], identity), self._present)
        infos = self._number_instances(played)
        on_begin([played.instances[name] for name in played.scenario.instances])
        # Inside the piece, so that a replay through the core knows of it.
        if played.scenario.settings:
            played.world.control.configure(dict(played.scenario.settings))
        starts = {
            node: (info.incarnation, seq)
            for node, info, seq in zip(self._present, infos, seqs, strict=True)
        }
        # A replay must know them, and the piece may lack the line that names them.
        played.settings = {
            node: {field.name: value for field, value in info.settings.ListFields()}
            for node, info in zip(self._present, infos, strict=True)
        }
        roster = self._cluster.roster
        for node in played.settings.keys() & roster.voteless:
            played.settings[node]["votes"] = False
        played.watch.begin({node: Start(*start) for node, start in starts.items()})
        played.begin(starts, identity)
        for node, absence in roster.out.items():
            reason = f"it stays out: {absence.reason}"
            played.journal.write("node_exited", of=node, exit_code=_NOT_STARTED, reason=reason)

    def _number_instances(self, played: RealRun) -> list[InfoReply]:
        """Take instances that no node has heard of when its piece of the log begins.

        Returns:
            What each node said of itself just then.
        """
        nodes, count = self._present, len(played.instances)
        while True:
            first = first_free(self._clients, nodes, count)
            played.instances.update(number_instances(played.scenario, first))
            last = first + count - 1
            infos = at_once(partial(self._clients.info, below=last + 1), nodes)
            # Another client may have taken one of them meanwhile.
            if all(info.highest_instance < first for info in infos):
                return infos

    def _restore_settings(self, played: RealRun) -> None:
        """Let the run's settings end with it; a node that is down has none any more."""
        first, last = min(played.instances.values()), max(played.instances.values())
        for node in running(self._cluster):
            # What cannot be taken back now is, before the next run begins.
            with contextlib.suppress(NodeSilent):
                self._clients.restore_settings(node, first, last)

    def _perform(self, played: RealRun, brake: Brake) -> None:
        try:
            with brake.steps(), played.player.stage.faults as faults:
                if failed := played.player.play_steps(played.scenario.steps):
                    played.failure = f"{failed}{self._ends(faults.down)}"
        except KeyboardInterrupt:
            # Every fault is undone: what is left to do is to write down what happened.
            played.is_interrupted = True
            played.failure = "it was interrupted"
        played.player.finish(played.failure)

    def _end(self, played: RealRun, drain: Callable[[str, float], bool]) -> None:
        """Name the last line of each node, wait for it, and read the disks of those down."""
        lasts: dict[str, int | None] = dict.fromkeys(self._present)
        for node in self._present:
            info = self._last_word(node)
            if info is not None:
                lasts[node] = info.seq
                played.watch.wait_until_at(node, info.incarnation, info.seq, _DRAIN_LIMIT_S)
            # Its disk says how its last batch ended, but nothing of lines
            # that never came: without them its log must not count as whole.
            # A disk that was hurt was read before that.
            elif drain(node, _DRAIN_LIMIT_S) and not _was_read(played, node):
                write_disk_read(self._cluster, played.journal, node)
        played.end(lasts)
        self._let_ends_meet(played)
        self._close_log(played)

    def _last_word(self, node: str) -> InfoReply | None:
        """What a node says of itself; ``None`` if it is down, or ends just now."""
        if self._cluster.condition(node) is not Condition.RUNNING:
            return None
        try:
            return self._clients.info(node)
        except NodeSilent:
            if self._cluster.wait_exit(node, _EXIT_LIMIT_S) is None:
                raise
            return None

    def _let_ends_meet(self, played: RealRun) -> None:
        """Move the ends that nodes named to where no line within them quotes one behind them.

        A cluster may run on meanwhile: another client's wish, a proposer that goes on.
        """
        ends: dict[str, tuple[int, int]] = {}
        for node, pieces in played.pieces.items():
            if pieces and (last := pieces[-1]["last"]) is not None:
                ends[node] = int(pieces[-1]["incarnation"] or 0), last
        while True:
            lines = {node: played.watch.of_node(node) for node in self._cluster.members}
            later = ends_together(lines, ends)
            moved = {node: end for node, end in later.items() if end != ends[node]}
            # What is quoted was written before; a line that does not come leaves a doubt.
            if not moved or not all(
                played.watch.wait_until_at(node, *end, _DRAIN_LIMIT_S)
                for node, end in moved.items()
            ):
                break
            ends |= moved
            for node, (_, last) in moved.items():
                played.pieces[node][-1]["last"] = last

    def _close_log(self, played: RealRun) -> None:
        """Say in the log itself what the run's table says, for whoever has the log alone."""
        starts: dict[str, tuple[int, int]] = {}
        lines: list[Line] = []
        for node in self._present:
            pieces = played.pieces[node]
            own = played.watch.of_node(node)
            # Where it begins and ends, whether those lines have come or not. What came
            # from behind its end is hearsay.
            first, last = pieces[0]["first"], pieces[-1]["last"]
            assert first is not None, "every piece has a first line"
            starts[node] = (int(pieces[0]["incarnation"] or 0), first)
            if last is not None:
                end = int(pieces[-1]["incarnation"] or 0), last
                own = [line for line in own if (line["incarnation"], line["seq"]) < end]
                own.append({"node": node, "incarnation": end[0], "seq": last})
            lines += own
        played.journal.write(**closing_fields(lines, starts, played.instances))

    def _ends(self, expected: tuple[str, ...] = ()) -> str:
        """Which nodes have ended though nobody meant them to, as a part of a sentence."""
        text = ""
        for node in self._present:
            if node not in expected and self._cluster.condition(node) is Condition.EXITED:
                complaint = self._cluster.complaint(node)
                text += f"; {node} has ended" + (f": {complaint}" if complaint else "")
        return text
