"""Tests of the user's classes with the model checker, the fuzzer and real processes.

A counterexample from the model checker is not enough to fail a class. The model is simplified: for
example, it omits some timers, and a user's class may rely on those timers. So each counterexample
is replayed in the simulator, and the class fails only if the log checker finds a violation there.
"""

import contextlib
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, Final

from node.runtime.exit_codes import EXIT_BUG, EXIT_CONFIGURATION
from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.readiness import repair_cluster
from orchestrator.backends.rpc import Clients
from orchestrator.backends.spec import ClassesCode, ClusterSpec, DiskUse
from orchestrator.console.summary import digest
from orchestrator.harness.runner import Runner
from orchestrator.harness.simulator import SimulatedPlace
from orchestrator.results import writer
from orchestrator.trial.classes.purity import Guard
from orchestrator.trial.contract import explained
from orchestrator.trial.output import last_lines
from orchestrator.trial.report import Outcome, PartResult
from orchestrator.utils.paths import LabPaths
from paxos import explorer
from paxos.checker import check_lines
from paxos.checker.facts import REASON_FIELDS
from paxos.events import Event
from paxos.events.rules import OWN_CLASSES, rule_label
from paxos.explorer import counterexample
from paxos.explorer.delivery_orders import LatecomerSearch
from paxos.protocol import Roles
from paxos.runner.run import RunRecord
from paxos.scenario import ScenarioError, parse
from paxos.simulator import fuzz, shrink
from paxos.simulator.implementation import Implementation
from paxos.simulator.player import play
from paxos.simulator.seed_loop import LIVENESS, Tally
from paxos.variant_lookup import protocol_under_test
from paxos.worlds import WorldName

_MODELS: Final = (
    explorer.Model(3, proposing=1, values=1, ballots=1, crashes=1, whole_steps=True),
    explorer.Model(3, proposing=1, values=1, ballots=2, whole_steps=True),
    explorer.Model(3, proposing=2, values=2, ballots=2, whole_steps=True),
)
"""The models to search, smallest first. Usually only the smallest fits within the state limit."""
_LATE: Final = explorer.Model(3, proposing=1, values=1, ballots=3, whole_steps=True)
"""A model with three ballots.

It is too large for a full search, so the search tries different delivery orders only at node n3.
"""
_STATE_LIMIT_COUNT: Final = 100_000
"""After visiting this many states, the search finishes its current depth and stops.

A user's class may have infinitely many states, for example if it keeps a counter.
"""
_SEED_COUNT: Final = 200
"""The number of random runs. They catch every built-in broken variant but ``most-reported``."""
_SHRINK_LINE_COUNT: Final = 50_000
"""Roughly how many events may be simulated in total while a failing run is shrunk.

The limit counts events and not runs, because a run that never chooses a value is very long.
"""
_STORY_ROW_COUNT: Final = 12
_ONE_ROW: Final = 1_000
"""A width at which no line is wrapped."""

_ON_PROCESSES: Final = {
    "version": 1,
    "title": "competing proposers, power loss and a kill",
    "predict": "Does every client receive the same value?",
    "nodes": 3,
    "instances": ["fruit"],
    "steps": [
        {"say": "Learn messages are held back.", "hold": {"name": "news", "kinds": "learn"}},
        {"propose": {"name": "apple", "at": "n1", "value": "apple", "background": True}},
        {"propose": {"name": "pear", "at": "n2", "value": "pear"}},
        {"say": "All nodes lose power, and n1 stays down.", "power_loss": "all"},
        {"start": ["n2", "n3"]},
        {"propose": {"name": "plum", "at": "n3", "value": "plum"}},
        {"say": "n2 is killed, and n1 restarts.", "kill": "n2"},
        {"start": "n1"},
        {"release": {"name": "news"}},
        {"propose": {"name": "fig", "at": "n1", "value": "fig"}},
    ],
    "expectations": [{"answer": {"of": name, "outcome": "ok"}} for name in ("pear", "plum", "fig")],
    "must_happen": [{"fact": "a node read its disk", "lines": {"event": "state_recovered"}}],
    "notice": "The value survived the power loss only because it was on disk.",
}


class ClassChecks:
    """The checks that are run on a user's role classes.

    Each check stops after a fixed number of states or runs, so a slow machine gets the same result.

    Args:
        folder: the directory for the nodes' disks. The caller removes it.
    """

    def __init__(self, guard: Guard, classes: Mapping[str, Any], folder: Path) -> None:
        self._guard = guard
        self._folder = folder
        self._implementation = Implementation(Roles(**classes), name=OWN_CLASSES)
        self._under_test = protocol_under_test(self._implementation)
        self._paths = LabPaths.from_environment()

    def explore(self) -> PartResult:
        """Model-check several small models. In each model, try the shortest interleavings first."""
        searched: list[explorer.Explored] = []
        unconfirmed: list[str] = []
        for model in (*_MODELS, _LATE):
            while True:
                rules = [rule for rule in explorer.ALWAYS if rule not in unconfirmed]
                try:
                    search = self._searched(model, rules)
                except AssertionError, IndexError:
                    return PartResult(
                        Outcome.NOT_CHECKED,
                        "the model checker cannot represent the classes' behaviour",
                    )
                if not (broken := [rule for rule in rules if rule in search.traces]):
                    break
                rule = min(broken, key=lambda rule: len(search.traces[rule]))
                if result := self._confirmed(search, rule):
                    return result
                unconfirmed.append(rule)
            searched.append(search)
        if unconfirmed:
            labels = ", ".join(map(rule_label, unconfirmed))
            return PartResult(
                Outcome.NOT_CHECKED,
                f"the simulator did not reproduce the model checker's counterexample for {labels}",
            )
        if not any("chosen" in done.traces for done in searched):
            # Not a failure, because the model omits some timers. The fuzzer uses them all.
            return PartResult(Outcome.NOT_CHECKED, "no interleaving of the model chooses a value")
        return PartResult(Outcome.KEPT, _extent(searched))

    def fuzz(self) -> PartResult:
        """Simulate runs with random faults.

        A random run also fails if the nodes do not learn a value after the faults have ended.
        """
        tally = Tally(fuzz.SOMETIMES)
        failure = fuzz.find(range(1, _SEED_COUNT + 1), self._implementation, tally=tally)
        if failure is None:
            inconclusive = (
                f", {tally.unknown_count} of them inconclusive" if tally.unknown_count else ""
            )
            return PartResult(
                Outcome.KEPT, f"{tally.seed_count} runs with random faults{inconclusive}"
            )
        run_limit = _SHRINK_LINE_COUNT // len(failure.events)
        least = shrink.shrink(failure, self._implementation, run_limit=run_limit).outcome
        record = shrink.replayed(least, self._implementation)
        run = self._saved(SimulatedPlace(record.members), record.record)
        detail = f"seed {least.plan.seed}, {least.plan.node_count} nodes"
        if run.verdict.violations:
            return _broken(run, detail, _story(record.record, run))
        if least.rule != LIVENESS or record.failure is None:
            sentence = f"The fuzzer reported {rule_label(str(least.rule))}, but a replay did not."
            return PartResult(Outcome.UNUSABLE, detail, sentence=sentence, run=run.folder)
        is_chosen = all(run.verdict.chosen.values())
        lack = "not every node learns the value" if is_chosen else "an instance is still undecided"
        sentence = f"All faults have ended and a majority is up, but {lack}."
        story = _story(record.record, run)
        return PartResult(Outcome.BROKEN, detail, least.rule, sentence, story, run.folder)

    def processes(self) -> PartResult:
        """Run one scenario on real node processes, with real disks and gRPC."""
        if self._guard.replies_unasked:
            reason = "your class sends a reply without a request, which is impossible over gRPC"
            return PartResult(Outcome.NOT_CHECKED, reason)
        scenario = replace(parse(OWN_CLASSES, _ON_PROCESSES), variant=OWN_CLASSES)
        code = ClassesCode(path=self._guard.path)
        spec = ClusterSpec(WorldName.LOCAL, 3, code=code, disks=DiskUse.TEMPORARY)
        with contextlib.closing(LocalCluster(LabPaths(self._folder), spec)) as cluster:
            cluster.open()
            with contextlib.closing(Clients(cluster)) as clients:
                repair_cluster(cluster, clients)
                name = writer.new_run_name(self._paths, OWN_CLASSES)
                record = Runner(cluster, clients).record_run(scenario, name)
            run = writer.collect(self._paths, cluster, record, classes=self._guard.snapshot)
            ends = {node: cluster.wait_exit(node, 0) for node in cluster.members}
            failed = [
                node
                for node, end in ends.items()
                if end and end.code in (EXIT_BUG, EXIT_CONFIGURATION)
            ]
            complaint = cluster.complaint(failed[0]) if failed else ""
        if run.verdict.violations:
            return _broken(run, scenario.title, _story(record, run))
        if complaint:
            sentence = "A node process exited unexpectedly."
            return PartResult(
                Outcome.UNUSABLE,
                sentence=sentence,
                run=run.folder,
                output=last_lines(complaint.encode()),
            )
        if run.exit_code:
            # Whether the run finishes depends on the machine's speed, so this is not a failure.
            why = run.unmet[0].evidence if run.unmet else run.verdict.summary()
            sentence = f"The run on real processes did not finish: {why}"
            return PartResult(Outcome.OUT_OF_TIME, sentence=sentence, run=run.folder)
        return PartResult(Outcome.KEPT, scenario.title, run=run.folder)

    def _searched(self, model: explorer.Model, rules: Sequence[str]) -> explorer.Explored:
        if model is not _LATE:
            return explorer.explore(model, self._under_test, until=rules, limit=_STATE_LIMIT_COUNT)
        # This search needs much more time per state, so it gets a lower state limit.
        search = LatecomerSearch(explorer.Tables(model, self._under_test))
        return search.run(rules, _STATE_LIMIT_COUNT // 50, None)

    def _confirmed(self, explored: explorer.Explored, rule: str) -> PartResult | None:
        """Replay a counterexample, and return a failure if the checker confirms a violation."""
        trace = explored.traces[rule]
        model = explored.model
        self._guard.ask_again()
        title = f"{self._guard.path.name} violates {rule_label(rule)}"
        try:
            data = counterexample.scenario(trace, model, self._under_test, title=title, breaks=rule)
            record = play(parse(OWN_CLASSES, data), model.nodes, 1, self._implementation)
        except counterexample.NotPlayable, ScenarioError:
            return None
        if not check_lines(record.world.lines).violations:
            return None
        run = self._saved(SimulatedPlace(record.members), record.record)
        bounds = replace(model, whole_steps=False).bounds
        story = [counterexample.describe_move(move) for move in trace]
        way = "a counterexample" if model is _LATE else "shortest counterexample"
        return _broken(run, f"{way} within {bounds}", story)

    def _saved(self, place: SimulatedPlace, record: RunRecord) -> writer.Result:
        self._guard.ask_again()
        name = writer.new_run_name(self._paths, OWN_CLASSES)
        return writer.collect(
            self._paths, place, replace(record, run=name), classes=self._guard.snapshot
        )


def _broken(run: writer.Result, detail: str, story: Sequence[str]) -> PartResult:
    first = run.verdict.violations[0]
    return PartResult(Outcome.BROKEN, detail, first.rule, f"{explained(first)}.", story, run.folder)


def _story(record: RunRecord, run: writer.Result) -> list[str]:
    def request_of(event: Event) -> tuple[object, ...]:
        return tuple(map(event.get, ("event", "node", "instance", "ballot", "value")))

    # An `accept_sent` event also explains why the proposer picked the value. If the Accept violates
    # a rule, that explanation is wrong, so leave it out.
    wrong = {request_of(violation.at) for violation in run.verdict.violations}
    events = [
        {name: field for name, field in event.items() if name not in REASON_FIELDS}
        if event["event"] == "accept_sent" and request_of(event) in wrong
        else event
        for own in record.backend.logs().values()
        for event in own
    ]
    summary = digest(events, list(record.instances.values()), _STORY_ROW_COUNT, _ONE_ROW)
    return [row.strip() for row, is_heading in summary.rows if not is_heading]


def _extent(searched: Sequence[explorer.Explored]) -> str:
    """Describe the bounds of the search, so that it is not mistaken for a proof."""
    summary = [f"{sum(s.distinct for s in searched):,} states of 3 nodes"]
    for search in searched:
        model = search.model
        ballots = "a retry" if model.ballots > 1 else "one ballot"
        if model.proposing > 1:
            ballots = "competing proposers"
        if model is _LATE:
            ballots = "3 ballots that reach one acceptor in any order"
        crash = " and a crash" if model.crashes else ""
        depth = (
            "all interleavings" if search.complete else f"up to {search.progress.depth - 1} steps"
        )
        summary.append(f"{ballots}{crash}: {depth}")
    return "; ".join(summary)
