"""Playing scenarios from the command line: which world, which cluster, and what is shown."""

import contextlib
from collections.abc import Iterator, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Final

from rich.status import Status
from rich.text import Text

from orchestrator.backends.base import Cluster, Unsafe
from orchestrator.backends.readiness import make_whole
from orchestrator.backends.rpc import Clients
from orchestrator.backends.topology import DEFAULT_NODE_COUNT
from orchestrator.console import report
from orchestrator.console._flow_text import account_of
from orchestrator.console.narrator import Narrator, make_console
from orchestrator.harness.preflight import ONLY_VIRTUAL, NodesUnavailable, cast, is_virtual
from orchestrator.harness.runner import Runner
from orchestrator.results.writer import Result, collect, new_run_name
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.utils.signals import UNDONE, braked
from paxos.events import Line, narrate
from paxos.lab.run import RunRecord
from paxos.scenario import Scenario

VERDICT: Final = -1
"""Only the verdict is told."""
BRIEF: Final = 0
"""What decided the run is told, once it is done; above it every line, as it arrives."""

SCREEN: Final = 45
"""The number of rows above which the message flow of a run leaves out whole ballots."""


@dataclass(eq=False)
class Session:
    """One cluster at a time, kept while scenarios want the same.

    Args:
        detail: how much is told: ``VERDICT``, ``BRIEF``, 1 for every line with
            details, 2 for everything.
        in_full: every verdict is told rule by rule, not only in the table at the end.
        rows: how many rows of a brief run tell its turning points; without any, it has
            one row in all.
        alone: there is one run, and :func:`show_end` tells its verdict, as the last thing.
        seed: decides all chance in the world ``sim``; no other world takes one.
        is_demo: each run has a numbered title and its own verdict, and no table follows.
        keeps_disks: whether those of local processes stay, to be looked at.
    """

    places: Places
    detail: int = BRIEF
    _: KW_ONLY
    silent: bool = False
    in_full: bool = False
    rows: int = SCREEN
    alone: bool = False
    seed: int = 0
    keeps_disks: bool = True
    is_demo: bool = False

    def __post_init__(self) -> None:
        self.name_width = 0
        self._planned_count = 1
        self.console = make_console(stderr=self.silent)
        self.results: list[Result] = []
        self.state_places: list[str] = []
        is_told = not self.silent and self.detail > BRIEF
        self._narrator = Narrator(self.console, self.detail) if is_told else None
        self._warned: list[str] = []
        self._status: Status | None = None
        self._key: tuple[str, int, Unsafe] | None = None
        self._cluster: Cluster | None = None
        self._clients: Clients | None = None

    def say(self, text: str, style: str = "") -> None:
        """Print a sentence, unless only a program listens, or somebody who wants the verdict."""
        if not self.silent and self.detail > VERDICT:
            report.paragraph(self.console, text, style)

    def play_all(self, plays: Sequence[tuple[Scenario, str, int]]) -> None:
        """Play one after another; of several, those are left out that need a node that lacks.

        Raises:
            LabError: as :meth:`play`, or none could be played.
        """
        ways_out = []
        self._planned_count = len(plays)
        for play in plays:
            try:
                self.play(*play)
            except NodesUnavailable as miscast:
                if len(plays) == 1:
                    raise
                self._warn(f"Skipped: {miscast.lack}")
                ways_out.append(miscast.way_out)
        if ways_out:
            told = f"{len(ways_out)} of {len(plays)} scenarios were skipped. {ways_out[0]}"
            if not self.results:
                raise LabError(told)
            self._warn(told)

    def _warn(self, text: str) -> None:
        """Print what a verdict can't be understood without; beside JSON, to standard error."""
        report.paragraph(self.console, text, "yellow")

    def play(self, scenario: Scenario, world: str, node_count: int) -> Result:
        """Play one scenario, and judge it.

        Raises:
            LabError: the world is not as it must be.
            KeyboardInterrupt: it was interrupted; what had happened has a folder like any run.
        """
        is_shown = not self.silent and self.detail > (VERDICT if self.rows else BRIEF)
        is_brief_demo = self.is_demo and self.detail == BRIEF
        if is_shown and is_brief_demo:
            title = f"{len(self.results) + 1}/{self._planned_count}  {scenario.title}"
            self.console.print()
            self.console.rule(Text(title, "bold"), align="left")
        elif is_shown:
            asks = self.alone or self.detail > BRIEF
            report.show_opening(self.console, scenario, world, node_count, asks=asks)
        with self._waiting(scenario):
            result, played = self._play(scenario, world, node_count)
        self.results.append(result)
        if self._narrator is not None:
            self._narrator.flush()
        elif is_shown:
            hidden = self._print_flow(played, result)
            if is_brief_demo and not result.exit_code:
                held = f"Safety held over {result.verdict.event_count:,} events."
                report.paragraph(self.console, f"{held} {hidden}", "green")
            elif hidden:
                report.paragraph(self.console, hidden, "dim")
        if is_shown:
            report.show_closing(
                self.console,
                scenario,
                result,
                in_full=self.detail > BRIEF,
                with_notice=self.detail > BRIEF or self.alone,
            )
            if not self.alone and (self.detail > BRIEF or result.exit_code):
                # Of those that went well a table tells at the end.
                self.console.print()
                report.show_verdict(self.console, result, in_full=self.in_full)
        elif not self.silent and self.detail == BRIEF:
            report.show_row(self.console, result, self.name_width)
        return result

    def _play(self, scenario: Scenario, world: str, node_count: int) -> tuple[Result, RunRecord]:
        run = new_run_name(self.places, scenario.name)
        if world == "sim":
            return self._play_sim(scenario, node_count, run)
        if any(is_virtual(step.action) for step in scenario.steps):
            raise LabError(ONLY_VIRTUAL)
        unsafe = Unsafe.of(scenario)
        cluster, clients = self._open(world, node_count, unsafe)
        scenario = cast(scenario, cluster.roster)
        runner = Runner(cluster, clients, self._tell)
        with braked() as brake:
            played = runner.play(scenario, run, self._begin, brake)
            result = collect(self.places, cluster, played)
        if played.is_interrupted or brake.is_on:
            if self._narrator is not None:
                self._narrator.flush()
            elif self.detail == BRIEF and not self.silent:
                self._print_flow(played, result)
            self.say(f"Interrupted. The run so far is saved in {Places.shown(result.folder)}.")
            raise KeyboardInterrupt(UNDONE)
        if self.alone or not unsafe:
            # Of many runs, what hurt its disks had some of its own, which no command reads.
            self.state_places.append(cluster.state_place + _reading(world, node_count, unsafe))
        return result, played

    def _print_flow(self, played: RunRecord, result: Result) -> str:
        """Print the message flow of a run, and return a sentence on what it leaves out."""
        account = account_of(
            played.scenario,
            [line for own in played.world.logs().values() for line in own],
            self.rows or SCREEN,
            self.console.width,
            evidence=[violation.at for violation in result.verdict.violations[:1]],
            ascii_only=self.console.options.ascii_only,
        )
        if account.text and not self.is_demo:
            self.console.print()
        for row in account.text:
            self.console.print(row, soft_wrap=True)
        count = account.hidden_count
        return f"Not shown: {count:,} more message{'s' * (count > 1)} (use -v)." if count else ""

    @contextlib.contextmanager
    def _waiting(self, scenario: Scenario) -> Iterator[None]:
        """Show on a terminal that it goes on, where no line says so."""
        if self._narrator is not None:
            yield
            return
        try:
            with self.console.status(f"{scenario.name} ...") as self._status:
                yield
        finally:
            self._status = None

    def close(self) -> None:
        """Let go of the cluster."""
        try:
            if self._narrator is not None:
                self._narrator.flush()
        finally:
            if self._clients is not None:
                self._clients.close()
            if self._cluster is not None:
                self._cluster.close()
            self._key = self._cluster = self._clients = None

    def _play_sim(self, scenario: Scenario, node_count: int, run: str) -> tuple[Result, RunRecord]:
        from orchestrator.harness.simulation import play_sim  # noqa: PLC0415 - one world is loaded

        place, played = play_sim(scenario, node_count, self.seed, run)
        result = collect(self.places, place, played)
        if self._narrator is not None:
            # At once, and in the order of the world's own clock.
            lines = [line for own in played.world.logs().values() for line in own]
            named = [played.instances[name] for name in scenario.instances]
            self._narrator.begin(named, began_ns=min(line["at_ns"] for line in lines))
            self._narrator.put(lines)
        return result, played

    def _tell(self, lines: list[Line]) -> None:
        if self._narrator is not None:
            self._narrator.put(lines)
        elif self._status is not None:
            for line in lines:
                if line["event"] == "step_started":
                    self._status.update(Text(narrate(line)))

    def _begin(self, instances: Sequence[int]) -> None:
        if self._narrator is not None:
            self._narrator.begin(instances)

    def _open(self, world: str, node_count: int, unsafe: Unsafe) -> tuple[Cluster, Clients]:
        key = (world, node_count, unsafe)
        # A cluster whose disks were hurt serves one run.
        if self._key != key or unsafe.apart:
            self.close()
            if world == "local" and self.detail > BRIEF:
                self.say(f"Starting {node_count} processes.", "dim")
            self._cluster = self._make(world, node_count, unsafe)
            self._clients = Clients(self._cluster)
            self._key = key
        assert self._cluster is not None, "a cluster was made above"
        assert self._clients is not None, "and so were its clients"
        for done in make_whole(self._cluster, self._clients):
            self.say(f"Before the run: {done}.")
        lacks = self._cluster.roster.sentences()
        if lacks and lacks != self._warned:
            self._warned = lacks
            for sentence in lacks:
                self._warn(sentence)
        return self._cluster, self._clients

    def _make(self, world: str, node_count: int, unsafe: Unsafe) -> Cluster:
        if world == "local":
            from orchestrator.backends.local.cluster import LocalCluster  # noqa: PLC0415 - one world is loaded

            cluster = LocalCluster(self.places, node_count, unsafe, keeps_disks=self.keeps_disks)
            # Before it is opened: a start that fails half-way ends what has begun.
            self._cluster = cluster
            cluster.open()
            return cluster
        if unsafe:
            from orchestrator.backends.docker.provision import UnsafeDockerCluster  # noqa: PLC0415

            self.say(
                f"Starting {node_count} temporary containers with unsafe settings, for this run only."
            )
            return UnsafeDockerCluster(self.places, node_count, unsafe, lambda _sentence: None)
        from orchestrator.backends.docker.cluster import DockerCluster  # noqa: PLC0415

        return DockerCluster(self.places, node_count)


def _reading(world: str, node_count: int, unsafe: Unsafe) -> str:
    """How the disks are read: the command finds those of five nodes, and containers first."""
    if unsafe:
        return ""
    size = "" if node_count == DEFAULT_NODE_COUNT else f" NODES={node_count}"
    return f"; `make state{' WORLD=local' if world == 'local' else ''}{size}` reads them"


def show_end(session: Session, again: str | None = None) -> int:
    """The places, the verdict over all runs, and what to do next; the exit code of all together.

    Args:
        again: the command that plays the same bytes once more, if there is one.
    """
    results, console = session.results, session.console
    if not session.silent and results:
        is_told = session.detail > VERDICT
        if is_told:
            console.print()
            if len(results) > 1:
                with_table = session.name_width == 0 and not session.is_demo
                report.show_results(console, results, with_table=with_table)
            report.show_places(console, results, session.state_places)
            if not session.is_demo:
                console.print()
        if session.alone:
            report.show_verdict(
                console, results[0], in_full=session.in_full and is_told, with_proof=is_told
            )
        else:
            report.show_sum(console, results)
        if is_told and again is not None:
            report.whole(console, f"Again: {again}")
        elif is_told:
            report.show_next(console, results)
    codes = {result.exit_code for result in results}
    return next((code for code in (1, 3) if code in codes), 0)


def counts_for(scenario: Scenario, wanted: Sequence[int]) -> list[int]:
    """The sizes of cluster on which a scenario is to be played.

    Raises:
        LabError: it is for none of those that are wanted.
    """
    if not wanted:
        return list(scenario.node_counts)
    found = [count for count in wanted if count in scenario.node_counts]
    if not found:
        sizes = " or ".join(str(count) for count in scenario.node_counts)
        raise LabError(
            f"{scenario.name} is written for {sizes} nodes, not for {', '.join(map(str, wanted))}"
        )
    return found
