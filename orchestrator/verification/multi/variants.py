"""The commands that describe and test the broken variants of Multi-Paxos.

A broken variant is a version of the protocol with one deliberate bug. ``paxos-lab variant NAME``
explains a variant, and ``paxos-lab variants`` tests that each bug is detected. This module also
generates their part of ``docs/reference/variants.md``.

A new variant needs an entry in :data:`VARIANTS`, an entry in :mod:`paxos.variants.clauses` that
names the rule of Paxos that it contradicts, and a scenario (a scripted run) that exposes the bug,
in ``scenarios/broken-multi/NAME.yaml``.
"""

import inspect
import textwrap
from collections.abc import Iterator, Sequence
from contextlib import closing
from dataclasses import asdict, dataclass
from functools import partial
from typing import Final

import click
from rich.table import Column
from rich.text import Text

from orchestrator.console.console import make_console
from orchestrator.console.layout import new_table, paragraph, show_table
from orchestrator.console.reporters import SCREEN
from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import LabPaths
from orchestrator.utils.repeat_hints import command_to_repeat
from orchestrator.utils.signals import interruptible
from orchestrator.verification import parallel
from orchestrator.verification.implementations import implementation_of
from orchestrator.verification.simulation import play_sim
from orchestrator.verification.source_diff import print_diff, source_diff
from orchestrator.verification.variant_docs import source_without_comments
from paxos.checker import check_lines
from paxos.events.multi.rules import LOG_RULES
from paxos.events.rules import RULEBOOK, rule_label
from paxos.multi_protocol.replica import Replica
from paxos.protocols import ProtocolName
from paxos.scenario import Scenario
from paxos.simulator.multi.fuzz import run_seed, violated_rules
from paxos.simulator.player import play
from paxos.simulator.seed_loop import first_failure
from paxos.variants.clauses import contradiction, rule_links
from paxos.variants.multi import VARIANTS
from paxos.worlds import WorldName

SEED_LIMIT: Final = 1_000
"""The fuzzer gives up on a variant after this many seeds."""
SCENARIO_SEED: Final = 1

_RULES_WIDTH: Final = 17
"""Two columns of rules of this width fit a terminal of 80 columns."""
_RULE_NAMES: Final = (*RULEBOOK, *LOG_RULES)
_INTRODUCTION: Final = """\
Multi-Paxos has {count} broken variants of its own, defined in `paxos/variants/multi/`.
Each has a scenario of the same name in `scenarios/broken-multi/`, which shows the harm.

`variant` explains one variant, with its consequence and its diff, and simulates its scenario.
`variants` simulates each scenario and fuzzes each variant.
`broken` runs the scenarios on local processes:

```sh
paxos-lab variant no-sessions
paxos-lab variants --protocol multi
paxos-lab broken --protocol multi
```

Each row lists the rules that the scenario violates in the simulator, earliest first."""


@dataclass(frozen=True, slots=True)
class Detection:
    """The rules that catch one variant, in the order of their first violations.

    Attributes:
        breaks: the rule that the variant's scenario should violate first.
        seed: the fuzzer's first seed in which the variant violates a safety rule, if any.
    """

    variant: str
    breaks: str | None
    scenario_rules: tuple[str, ...]
    fuzzer_rules: tuple[str, ...]
    seed: int | None

    @property
    def caught(self) -> bool:
        """Whether the scenario violated the expected rule first, and the fuzzer found the bug."""
        return self.scenario_rules[:1] == (self.breaks,) and self.seed is not None


def detect(name: str) -> Detection:
    """Simulate a variant's scenario, and fuzz the variant until a seed violates safety."""
    implementation = implementation_of(name, protocol=ProtocolName.MULTI)
    scenario = read_scenario(find_scenario(name))
    expected_rule = scenario.breaks
    scenario_rules = _scenario_rules(name, scenario)
    unsafe = first_failure(
        range(1, SEED_LIMIT + 1),
        partial(run_seed, implementation=implementation),
        skips=lambda failure: not failure.verdict.violations,
    )
    if unsafe is None:
        return Detection(name, expected_rule, scenario_rules, (), None)
    fuzzer_rules = violated_rules(unsafe.verdict)
    return Detection(name, expected_rule, scenario_rules, fuzzer_rules, unsafe.plan.seed)


def _scenario_rules(name: str, scenario: Scenario) -> tuple[str, ...]:
    implementation = implementation_of(name, protocol=ProtocolName.MULTI)
    record = play(scenario, scenario.node_counts[0], SCENARIO_SEED, implementation)
    return violated_rules(check_lines(record.events))


def run_multi_variants(
    names: Sequence[str], *, as_json: bool, jobs: int, scheduler: str | None
) -> int:
    """Print which rules catch each variant. Return 0 if all were caught, and otherwise 1.

    Raises:
        LabError: there is no such variant.
    """
    for name in names:
        implementation_of(name, protocol=ProtocolName.MULTI)
    tasks = [partial(detect, name) for name in names or VARIANTS]
    with closing(parallel.results(tasks, jobs, scheduler)) as results:
        detections = list(results)
    if as_json:
        click.echo(indented([asdict(d) | {"caught": d.caught} for d in detections]))
    else:
        _print_table(detections)
    return 0 if all(detection.caught for detection in detections) else 1


def _print_table(detections: Sequence[Detection]) -> None:
    console = make_console()
    seed_column = Column("seed", justify="right")
    table = new_table(Column("variant", no_wrap=True), "caught", seed_column, "fuzzer", "scenario")
    for detection in detections:
        table.add_row(
            detection.variant,
            Text("yes", "green") if detection.caught else Text("NO", "bold red"),
            str(detection.seed or "-"),
            _rules_cell(detection.fuzzer_rules),
            _rules_cell(detection.scenario_rules),
        )
    show_table(console, table)
    paragraph(
        console,
        f"{sum(d.caught for d in detections)} of {len(detections)} caught. The table lists the violated "
        "rules, earliest first: in the fuzzer's first unsafe seed, and in the variant's scenario.",
    )
    violated = {rule for d in detections for rule in (*d.scenario_rules, *d.fuzzer_rules)}
    if labels := [rule_label(rule) for rule in _RULE_NAMES if rule in violated]:
        paragraph(console, f"Rules: {', '.join(labels)}.")
    paragraph(console, f"Next: `paxos-lab variant {detections[0].variant}` explains one.")


def _rules_cell(rules: Sequence[str]) -> str:
    return textwrap.fill(", ".join(rules), _RULES_WIDTH) or "nothing"


def describe(name: str) -> None:
    """Print a variant's mistake, its consequence and its code."""
    variant = VARIANTS[name]
    console = make_console()
    console.rule(Text(f"{name}, a broken variant of Multi-Paxos", "bold"), align="left")
    paragraph(console, f"{variant.title}.", "bold")
    paragraph(console, variant.consequence)
    paragraph(console, f"{contradiction(name)} See docs/explanation/multi-paxos.md.")
    print_diff(console, diff(name))


def diff(name: str) -> list[str]:
    """Return a variant's changes to the correct protocol, as the lines of a unified diff."""
    return list(_changed_lines(VARIANTS[name].replica, Replica))


def _changed_lines(broken: type, correct: type) -> Iterator[str]:
    """Yield the diff of each method that a class, or one of its roles, overrides."""
    for name, member in vars(broken).items():
        original = inspect.getattr_static(correct, name, None)
        if isinstance(member, type):
            yield from _changed_lines(member, original or member.__bases__[0])
        elif inspect.isfunction(member) or isinstance(member, property):
            before = [] if original is None else source_without_comments(original)
            after = [line.partition("  # noqa")[0] for line in source_without_comments(member)]
            yield f" # {correct.__name__}"
            yield from source_diff(before, after if len(after) > 1 else [*after, "    pass"])


def markdown() -> str:
    """Return the Multi-Paxos part of docs/reference/variants.md."""
    lines = ["", "## Broken Multi-Paxos", "", _INTRODUCTION.format(count=len(VARIANTS))]
    lines += ["", "| Variant | Bug | Contradicts | Violates |", "|---|---|---|---|"]
    for name, variant in VARIANTS.items():
        rules = rule_links(name, "../explanation/multi-paxos.md")
        scenario = read_scenario(find_scenario(name))
        violated = ", ".join(map(rule_label, _scenario_rules(name, scenario)))
        lines.append(f"| `{name}` | {variant.title}. | {rules} | {violated} |")
    return "\n".join(lines) + "\n"


def simulate(name: str) -> int:
    """Simulate the scenario of one broken variant. Return 0 if its violation was caught."""
    scenario = read_scenario(find_scenario(name))
    # A message flow longer than ``rows`` lines is shortened. ``alone`` marks this as the only run.
    session = Session(
        LabPaths.from_environment(),
        0,
        rows=SCREEN,
        alone=True,
        seed=SCENARIO_SEED,
        simulate=play_sim,
    )
    with interruptible(), closing(session):
        session.run_series([plan_run(scenario, WorldName.SIM, scenario.node_counts[0])])
        options = {"world": WorldName.SIM, "seed": SCENARIO_SEED}
        session.show_end(command_to_repeat(["scenario", name], options))
    return 0 if session.results and session.results[0].caught else 1
