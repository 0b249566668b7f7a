"""Which of the tests' mistakes `try store.py` finds, and how long each check takes.

python -m tests.benchmarks.simulated_stores [SEED]
"""

# ruff: noqa: T201

import re
import sys
import tempfile
import time
from pathlib import Path

from orchestrator.trial.store import launcher
from paxos.grading.exercises.grade import Grade
from tests.support.trial.store_project import mistakes, stage_4
from tests.support.trial.store_project.running import write_program


def main(seed):
    for name, node in {"correct": stage_4.Node, **mistakes.MISTAKES}.items():
        with tempfile.TemporaryDirectory() as folder:
            began_s = time.monotonic()
            path = write_program(node, Path(folder))
            # A store without a leader fails stage 3 even without a mistake.
            parts = ["store.stage1", "store.stage2", "store.stage4"]
            results = (result for _, result in launcher.play(path, parts, seed=seed))
            failure = next((x for x in results if x.grade is not Grade.PASSED), None)
            verdict = "passed"
            if failure:
                options = re.search(r"--only.*--seed \d+", failure.hint)[0]
                verdict = f"{failure.detail}, {len(failure.story)} steps, {options}"
            print(f"{name:<32}{time.monotonic() - began_s:5.1f} s  {verdict}", flush=True)


if __name__ == "__main__":
    main(int(sys.argv[1]) if sys.argv[1:] else None)
