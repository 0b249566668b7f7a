"""A cluster under the page's commands: one run, from make-whole to its folder.

It is played by what plays scenarios (:class:`~orchestrator.harness.runner.Runner`,
:class:`~paxos.lab.run.Player`): the same faults, confirmed and undone the
same way, and in the end the same folder. Used by the lab's thread alone, but for waits.
"""

import contextlib
import shutil
import sys
import time
import traceback
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

from orchestrator.backends.base import Cluster, Condition, Follower
from orchestrator.backends.readiness import make_whole, running
from orchestrator.backends.rpc import Clients, NodeSilent, at_once
from orchestrator.harness.instances import first_free
from orchestrator.harness.log_watcher import Watch
from orchestrator.harness.runner import RealRun, Runner
from orchestrator.harness.world import RealWorld, write_disk_read
from orchestrator.results.checking import Judge
from orchestrator.results.journal import NODE as LAB
from orchestrator.results.metrics import Figures, figures
from orchestrator.results.staging import aside_of, held, rename_held
from orchestrator.results.writer import collect, new_run_name
from orchestrator.scenarios.files import schema_comment
from orchestrator.utils import json_io
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import undisturbed
from orchestrator.web.live.commands import (
    InForce,
    Order,
    Situation,
    read_orders,
    read_wait,
    said_of,
)
from orchestrator.web.live.controller import Live
from orchestrator.web.live.feed import Bells, Feed
from orchestrator.web.live.scenario_export import Notes, as_yaml
from orchestrator.web.live.wait_conditions import Seen, Sight, cut_off
from orchestrator.web.security import Refusal, sentence
from paxos.events import Line, encode, narrate
from paxos.lab.errors import StepFailed
from paxos.lab.script import Cue
from paxos.lab.world import KILLED, ClientAnswer
from paxos.scenario import model as do

FIRST: Final = "live-1"
FEED: Final = "events.jsonl"
_DRAIN_LIMIT_S: Final = 5.0
_NOTICE_LIMIT_S: Final = 1.0
_TOLD: Final = frozenset({"fault_applied", "fault_undone"})
_DONE_TO_DISK: Final = {
    "corrupt": "its disk was damaged",
    "lose": "its disk was emptied",
    "fail_sync": "its next sync still fails",
    "tear": "its next power loss still tears a record",
}
_KEEPS_DOWN: Final = frozenset({"corrupt", "lose"})
_ARMED: Final = frozenset({"fail_sync", "tear"})


class _Watch(Watch):
    """A watch whose run may begin further instances."""

    def grow(self) -> None:
        """Take in the instances that the mapping holds now."""
        with self._changed:
            # No line of theirs can have come: their numbers are above all that nodes know of.
            self.lines._numbers = frozenset(self.lines.instances.values())


class LiveRun(Runner):
    """One live run. Implements ``AtWork``.

    Args:
        cluster: where; closed in the end, with ``clients``.
        bells: rung when there is something new.

    Raises:
        LabError: the cluster is not as it must be; it is let go of.
    """

    def __init__(
        self,
        places: Places,
        cluster: Cluster,
        clients: Clients,
        bells: Bells,
        *,
        hurts_disks: bool,
        manual: bool = False,
    ) -> None:
        super().__init__(cluster, clients)
        self._places = places
        self._bells = bells
        self._notes = Notes(cluster.members, manual=manual)
        self._sight = Sight()
        self._armed: set[str] = set()
        self._known: dict[str, Condition] = {}
        with contextlib.ExitStack() as opened:
            opened.callback(cluster.close)
            opened.callback(clients.close)
            try:
                make_whole(cluster, clients)
                # It gets its number when the run begins.
                self._situation = Situation(
                    cluster.members, {FIRST: 1}, hurts_disks, roster=cluster.roster, manual=manual
                )
                with contextlib.ExitStack() as made:
                    self._set_up(new_run_name(places, "live"), opened, made)
                    made.pop_all()
            except NodeSilent as silent:
                raise LabError(str(silent)) from silent
            self._open = opened.pop_all()

    def _set_up(self, run: str, opened: contextlib.ExitStack, made: contextlib.ExitStack) -> None:
        """Begin the run.

        Args:
            opened: closes in the end what is opened here.
            made: takes back what is made here, if it does not come to a run.
        """
        self._folder = self._places.logs / run
        self._folder.mkdir(parents=True)
        made.callback(shutil.rmtree, self._folder, ignore_errors=True)
        feed = Feed(self._folder / FEED, self._bells)
        made.callback(feed.close)
        self.live = Live(run, feed)
        self._watch = _Watch(self._situation.instances, self._take)
        self._world = RealWorld(
            self._cluster, self._clients, self._watch, manual=self._situation.manual
        )
        instances = self._situation.instances
        self._played = RealRun(self._notes.played(instances), run, instances, self._world)
        self._player = self._played.player
        self._faults = self._player.stage.faults
        opened.callback(self._restore_settings, self._played)
        self._judge = Judge(self._folder / FEED, lambda: feed.size, self._table, self._publish)
        opened.callback(self._judge.close)
        self._follower: Follower = self._cluster.follow(self._watch.put)
        opened.callback(self._follower.close)
        self._began = time.monotonic()
        self._begin(self._played)
        self._write_table()

    # --- what the desk asks ---------------------------------------------------

    def state(self) -> dict[str, Any]:
        """The part of ``live.json`` that is this run's own."""
        with contextlib.suppress(LabError):
            self._conditions()
        conditions = self._known
        world = self._cluster.world
        what = "containers" if world == "docker" else "local processes"
        roster = self._cluster.roster
        goes_on = f"A live run goes on, on {len(roster.present)} {what}."
        return {
            "v": 1,
            "available": True,
            "why": self.live.feed.failure or typed(" ".join([goes_on, *roster.sentences()])),
            "world": world,
            "members": list(self._cluster.members),
            "instances": dict(self._situation.instances),
            "instance": self._situation.current,
            "down": [
                n
                for n in roster.members
                if n in roster.out or conditions.get(n) is Condition.EXITED
            ],
            "paused": [n for n, found in conditions.items() if found is Condition.PAUSED],
            "faults": [fault.as_json() for fault in self._situation.in_force.values()],
            "commands": list(self._situation.verbs),
        }

    def command(self, data: Mapping[str, Any]) -> str:
        """Carry out one step; what was done, in a sentence."""
        try:
            # One that has just ended by itself is to be known as down.
            self.look()
        except LabError as error:
            raise Refusal(503, sentence(f"Nothing was done: {error}")) from error
        orders = read_orders(data, self._situation, self._known)
        sentences = [self._carry_out(order) for order in orders]
        self._notes.name(data)
        return " ".join(sentences)

    def look(self) -> bool:
        """Notice nodes that ended by themselves, or by another's hand."""
        noticed = False
        for node, condition in self._conditions().items():
            if condition is not Condition.EXITED or node in self._faults.down:
                continue
            struck = node in self._armed
            self._armed.discard(node)
            notice = self._faults.await_exit if struck else self._faults.notice
            exit_ = notice(node, _NOTICE_LIMIT_S)
            if exit_ is not None:
                noticed = True
                by_hand = "kill" if exit_.code == KILLED else "stop"
                step = {"exits": {"node": node, "code": exit_.code}}
                self._notes.add([step if struck else {by_hand: [node]}], self._seen())
                self._read_disks([node])
        return noticed

    def end(self) -> dict[str, Any]:
        """Undo every fault, write the run's folder."""
        with undisturbed(), self._open:
            self._tell_progress("Every fault is undone, and every node names its last line.")
            with contextlib.suppress(LabError, NodeSilent):
                # One that has just ended by itself is to be started, too.
                self.look()
            try:
                self._notes.end(self._seen())
            except Exception:  # Whatever is wrong with the notes, the faults are undone.
                traceback.print_exc(file=sys.stderr)
            down = self._faults.down
            self._played.failure = self._undo()
            self._played.left = self._left()
            # Where the file is played on such a cluster, nothing else would start them.
            started = [node for node in down if node not in self._faults.down]
            if started:
                self._notes.steps.append({"start": started})
            self._player.finish(self._played.failure)
            self._played.command_count = self._notes.command_count
            self._played.scenario = self._notes.played(self._situation.instances)
            self._played.elapsed_s = time.monotonic() - self._began
            try:
                self._end(self._played, self._follower.drain)
            except NodeSilent as silent:
                raise LabError(f"the run broke off: {silent}") from silent
            self._follower.close()
            # What it would say is said of the whole run now, with all of the machine.
            self._judge.close()
            return self._collect()

    # --- what a terminal asks besides -------------------------------------------

    def inside(self) -> dict[str, Any]:
        """How the nodes are, and which orders stand, each in a clause."""
        conditions = self._conditions()
        down = [node for node, found in conditions.items() if found is Condition.EXITED]
        exits = {node: self._cluster.wait_exit(node, _NOTICE_LIMIT_S) for node in down}
        faults = [fault.as_json() for fault in self._situation.in_force.values()]
        changed = [
            f"{name} is set to {value}"
            for name, value in self._world.settings.items()
            if any(usual.get(name) != value for usual in self._played.settings.values())
        ]
        return {
            "conditions": conditions,
            "exit_codes": {node: exit_.code for node, exit_ in exits.items() if exit_},
            "standing": [
                *(f"{node} is down" for node in down),
                *(f"{n} is paused" for n, found in conditions.items() if found is Condition.PAUSED),
                *(f"{node} is to crash" for node in sorted(self._armed.difference(down))),
                *(f"{fault['name']!r} ({fault['text']})" for fault in faults),
                *changed,
            ],
        }

    @property
    def last_wish(self) -> str:
        """The name of the newest wish; empty before the first."""
        wishes = self._played.operations.all
        return wishes[-1].name if wishes else ""

    def answer_to(self, name: str) -> dict[str, Any]:
        """What the client of a wish that has ended was told."""
        wish = self._played.operations.named(name)
        assert wish.outcome, "it was waited for"
        answer = ClientAnswer(wish.outcome, wish.told, wish.yours, wish.reason)
        return {"name": name, "wanted": wish.value, "instance": wish.instance, **asdict(answer)}

    @property
    def manual(self) -> bool:
        """Whether every message and timer waits for a hand."""
        return self._world.manual

    def read_wait(self, data: Mapping[str, Any]) -> do.Step:
        """A step that waits, checked against this run."""
        return read_wait(data, self._situation)

    def figures_of(self, wishes: Sequence[str]) -> Figures:
        """Those of some wishes, by their names."""
        operations = [self._played.operations.named(name) for name in wishes]
        return figures(operations, list(self._watch.lines.all))

    def see_refusal(self, step: do.Step, node: str) -> str:
        """Start a node that must refuse its disk; what it said."""
        if self._hurt_disks().get(node) not in _KEEPS_DOWN:
            raise Refusal(409, f"{node} has nothing to refuse: corrupt or lose its disk first.")
        self._carry_out(Order(step, ({"refuses": node},)))
        return sentence(f"{node} refuses its disk: {self._cluster.complaint(node)}")

    def wait(self, data: Mapping[str, Any]) -> do.Action:
        """Carry out a step that waits; its action. Safe to use from any thread.

        Raises:
            Refusal: it is no such step.
            TimeoutError: it was in vain; the text says what is so instead.
        """
        step = self.read_wait(data)
        if isinstance(step.action, do.Exits):
            # The stage would write it down, which is left to `look`, on the lab's thread.
            node, code = step.action.node, step.action.code
            is_present = node in self._present
            exit_ = self._cluster.wait_exit(node, step.limit_s) if is_present else None
            if exit_ is None or exit_.code != code:
                found = f"ended with {exit_.code}" if exit_ else "has not"
                raise TimeoutError(f"the node {node} was to end with exit code {code}, and {found}")
            return step.action
        try:
            self._player.stage.perform(1, step)
        except StepFailed as failed:
            raise TimeoutError(str(failed.__cause__ or failed)) from failed
        return step.action

    # --- commands -------------------------------------------------------------

    def _carry_out(self, order: Order) -> str:
        seen = self._seen()
        if order.new_instance:
            self._make_instance(order.new_instance)
        before = len(self._watch.of_node(LAB))
        action = order.step.action
        try:
            self._player.play([Cue(order.step)], self._player.give)
        except StepFailed as failed:
            self._mend(action)
            raise Refusal(500, sentence(f"Not done: {failed.__cause__ or failed}")) from failed
        except Exception:
            # Our own fault: it may be in force in part, and nothing would say so.
            self._mend(action)
            raise
        self._remember(order)
        told = [line for line in self._watch.of_node(LAB)[before:] if line["event"] in _TOLD]
        said = " ".join(narrate(line) for line in told) or said_of(action)
        if self._world.manual and isinstance(action, (do.Propose, do.Deliver, do.Fire)):
            waiting = self._world.hand.messages(action.instance)
            said += f" To be delivered: {'; '.join(waiting) or 'nothing'}."
        self._notes.add(order.file, seen)
        return said

    def _remember(self, order: Order) -> None:
        """What the next command is checked against."""
        in_force = self._situation.in_force
        match order.step.action:
            case do.Propose(name=name):
                self._situation.operations.add(name)
            case do.Cut() | do.GateRule() as fault:
                said = [next(iter(step.items())) for step in order.file]
                names = [rule["name"] if isinstance(rule, Mapping) else verb for verb, rule in said]
                in_force[fault.name] = InForce(fault, tuple(names))
            case do.Heal(names=names):
                for name in names or tuple(in_force):
                    del in_force[name]
            case do.Release(name=name, first=None):
                del in_force[name]
            case do.Command(verb=verb, nodes=nodes) if verb in {"kill", "power_loss", "stop"}:
                self._armed.difference_update(nodes)
                self._read_disks(nodes)
            case do.Failpoint(node=node) | do.DiskFault(node=node, fault="fail_sync"):
                self._armed.add(node)
            case _:
                pass

    def _mend(self, action: do.Action) -> None:
        """Take back a fault of the network that could not be confirmed."""
        if isinstance(action, do.Cut | do.GateRule):
            with contextlib.suppress(LabError, NodeSilent):
                self._faults.heal([action.name])

    def _make_instance(self, name: str) -> None:
        up = running(self._cluster)
        first = 0
        with contextlib.suppress(NodeSilent):
            first = first_free(self._clients, up, 1)
        # The last one may be the run's own though no node has heard of it.
        own = max(self._situation.instances.values())
        self._situation.instances[name] = max(first, own + 1)
        self._watch.grow()
        at_once(self._world.give_settings, up)
        self._write_table()

    def _read_disks(self, nodes: Sequence[str]) -> None:
        """Say what is on the disks of nodes that are down: how their last batch ended."""
        for node in nodes:
            with contextlib.suppress(LabError):
                if self._follower.drain(node, _DRAIN_LIMIT_S):
                    write_disk_read(self._cluster, self._played.journal, node)

    def _conditions(self) -> dict[str, Condition]:
        members = self._present
        found = at_once(self._cluster.condition, members)
        self._known = dict(zip(members, found, strict=True))
        return self._known

    def _seen(self) -> Seen:
        """What there is to be seen now, as far as a scenario could wait for it."""
        faults = [fault.action for fault in self._situation.in_force.values()]
        cuts = [fault for fault in faults if isinstance(fault, do.Cut)]
        alone = cut_off(self._cluster.members, self._known, cuts)
        operations = list(self._played.operations.all)
        seen = self._watch.wait_for(
            lambda lines: self._sight.look(
                lines, operations, alone, has_rules=len(cuts) < len(faults)
            ),
            0.0,
        )
        assert seen is not None, "one looks before one waits"
        return seen

    # --- lines ----------------------------------------------------------------

    def _take(self, lines: list[Line]) -> None:
        self.live.feed.append([encode(line) for line in lines])
        self._judge.notice()

    def _publish(self, found: dict[str, bytes]) -> None:
        # Another one, for a listener may be going through what was said before.
        self.live.judged = {**self.live.judged, **found}
        self._bells.ring()

    def _table(self) -> dict[str, Any]:
        played = self._played
        return {
            "v": 1,
            "run": played.run,
            "scenario": played.scenario.name,
            "title": played.scenario.title,
            "world": self._cluster.world,
            "members": list(self._cluster.members),
            "guests": [],
            "instances": dict(played.instances),
            # A copy: the run's beginning and its end enter them, and the judge asks meanwhile.
            "pieces": {node: list(own) for node, own in dict(played.pieces).items()},
            "settings": played.settings,
            "variant": None,
        }

    def _write_table(self) -> None:
        """So that the folder of a lab that is killed can be opened, too."""
        table = json_io.indented(self._table()) + "\n"
        fresh = self._folder / ".run.json"
        with contextlib.suppress(OSError):
            fresh.write_text(table, encoding="utf-8")
            fresh.replace(self._folder / "run.json")

    # --- the end ----------------------------------------------------------------

    def _undo(self) -> str | None:
        """Undo every fault; what could not be undone."""
        try:
            self._faults.undo_all()
            # A cluster that ends with its run gets no node back by that.
            self._start_those_down()
        except (LabError, NodeSilent) as error:
            return str(error)
        except Exception as error:  # Whatever it was, what has been logged makes a run.
            traceback.print_exc(file=sys.stderr)
            return f"the faults could not be undone: {error!r}"
        return None

    def _start_those_down(self) -> None:
        """Start the nodes that are down, but for those whose disk was changed while they were.

        They would refuse: an acceptor that forgets what it has promised may let two values be
        chosen.

        Raises:
            LabError: some could not be started; all others are.
        """
        failures = []
        changed = self._hurt_disks()
        for node, condition in self._conditions().items():
            if condition is not Condition.EXITED or changed.get(node) in _KEEPS_DOWN:
                continue
            try:
                self._faults.start([node])
            except (LabError, NodeSilent) as error:
                failures.append(f"{node} could not be started ({error})")
        if failures:
            raise LabError("not everything could be undone: " + "; ".join(failures))

    def _hurt_disks(self) -> dict[str, str]:
        """The nodes whose disk is not as it was, or is to fail; and what was done to it."""
        found: dict[str, str] = {}
        for line in self._watch.of_node(LAB):
            match line:
                case {"event": "node_exited", "of": node} if found.get(node) in _ARMED:
                    # What a process was told to do ends with it.
                    del found[node]
                case {"event": "fault_applied", "fault": "disk_fault", "targets": [node]}:
                    found[node] = line["detail"]["fault"]
                case _:
                    pass
        return found

    def _left(self) -> tuple[str, ...]:
        """What is in force still, whatever has been undone: each in a clause."""
        changed = self._hurt_disks()
        left = []
        try:
            conditions = self._conditions()
        except LabError as error:
            return (f"what the nodes do could not be asked: {error}",)
        for node, condition in conditions.items():
            why = _DONE_TO_DISK.get(changed.get(node, ""))
            if condition is Condition.EXITED:
                left.append(f"{node} stays down" + (f": {why}" if why else ""))
            elif condition is Condition.PAUSED:
                left.append(f"{node} stays paused")
            elif why:
                left.append(f"{node} runs, and {why}")
        return tuple(left)

    def _collect(self) -> dict[str, Any]:
        """Turn the feed's folder into a run's; readers of the feed go on reading it."""
        run = self.live.run
        aside = aside_of(self._places.logs, run)
        try:
            with self._set_aside(aside):
                result = collect(self._places, self._cluster, self._played, self._tell_progress)
            if self._notes.steps:
                data = self._notes.data(run, self._situation.instances)
                path = self._folder / "scenario.yaml"
                path.write_text(schema_comment(path) + as_yaml(data), encoding="utf-8")
        except BaseException:
            if self._folder.exists():
                shutil.rmtree(aside, ignore_errors=True)
            else:
                self.live.feed.rename_folder(self._folder)
            raise
        shutil.rmtree(aside, ignore_errors=True)
        left = self._played.failure
        told = (
            f"The run has ended and is in {Places.shown(self._folder)}: "
            f"safety is {result.verdict.verdict}."
        )
        stays = self._played.left
        if left is not None:
            told += f" But not all could be undone: {left}."
        elif stays:
            told += f" {'; '.join(stays)}."
        return {
            "run": run,
            "verdict": result.verdict.verdict,
            "sentence": told,
            "exit_code": result.exit_code,
            # The disks of a cluster that ends with its run are gone with it.
            "is_undone": left is None and not (stays and self._cluster.outlives_run),
        }

    def _set_aside(self, aside: Path) -> contextlib.ExitStack:
        """Give the feed's folder another name; it is held until what is returned is closed."""
        with contextlib.ExitStack() as holding:
            holding.enter_context(held(self._folder))
            rename_held(lambda: self.live.feed.rename_folder(aside), holding)
            # Once more, for it may have been let go of.
            holding.enter_context(held(aside))
            return holding.pop_all()

    def _tell_progress(self, sentence: str) -> None:
        self.live.progress = sentence
        self._bells.ring()
