"""The commands of docs/tutorial/build-a-store.md, and the results that the page shows for them."""

import re
from dataclasses import dataclass

from examples.skeletons.store import store
from tests.support.paths import ROOT
from tests.support.trial.store_project import stage_1, stage_2, stage_3, stage_4

PAGE = (ROOT / "docs/tutorial/build-a-store.md").read_text(encoding="utf-8")
NODES = [store.Node, stage_1.Node, stage_2.Node, stage_3.Node, stage_4.Node]
"""The node of each stage. Stage 0 is the skeleton."""


@dataclass(frozen=True)
class Step:
    """A command that tests a stage. It is either the stage's check, or shows its next problem."""

    stage: int
    is_check: bool
    words: list[str]
    shown: str


def results_in(output):
    """Return the result of each part in a report."""
    row = r"^ ((?:kv|store)\.\w+) +(passed|FAILED|not checked|error)"
    return dict(re.findall(row, output, re.MULTILINE))


def _steps():
    for stage, section in enumerate(PAGE.split("\n## Stage ")):
        for topic in re.split(r"\n###? ", section):
            commands = re.findall(r"(?s)\$ (paxos-lab try [^\n]*store\.py)\n(.*?)```", topic)
            for command, shown in commands:
                yield Step(stage, topic.startswith("Check"), command.split(), shown)


*STEPS, REAL_PROCESSES = _steps()
CHECKS = {step.stage: step for step in STEPS if step.is_check}
PROBLEMS = {step.stage: step for step in STEPS if not step.is_check}
