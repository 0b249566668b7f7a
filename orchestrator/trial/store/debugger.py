"""``try --pdb``: finds a failing run, and repeats its short form under Python's debugger.

It is a process of its own, on the user's terminal, because the order of sets must be that of the
worker. Its arguments are the file, the seed, and the name of a stage.
"""

import bdb
import contextlib
import pdb  # noqa: T100 - this module's purpose
import sys
from pathlib import Path

from orchestrator.trial.store.cluster import NodeRaised, SimulatedCluster
from orchestrator.trial.store.loading import StoreCode
from orchestrator.trial.store.runs import FailedRun
from orchestrator.trial.store.search import search
from orchestrator.trial.store.stages import STAGES
from orchestrator.trial.store.surroundings import Surroundings


def _main(path: Path, seed: int, name: str) -> None:
    stage = next(stage for stage in STAGES if stage.name == name)
    code, surroundings = StoreCode(path), Surroundings(f"{path.parent}/")
    with code.importable(), surroundings.simulated():
        with surroundings.guarded():
            outcomes = (search(code, surroundings, x, seed, 0) for x in (stage.runs, *stage.needs))
            failed = next((outcome.failed for outcome in outcomes if outcome.failed), None)
        if failed:
            _debug(failed, path)
        else:
            print("There is no run to debug. Use the --only and --seed that a failure has printed.")


def _debug(failed: FailedRun, path: Path) -> None:
    sys.path.append(str(path.parent))  # The command `break` looks for files there.
    debugger = pdb.Pdb(skip=["orchestrator.*", "paxos.checker.*"])
    print(
        f"\nThe debugger stops before the first step. Type `break {path.name}:LINE`, and then\n"
        "`continue`. It also stops at `breakpoint()`, and at an exception. `quit` ends it."
    )
    try:
        debugger.runcall(_repeat, failed)
    except NodeRaised as raised:
        # The command `quit` raises one of these inside the student's method.
        if not isinstance(raised.error, bdb.BdbQuit | SystemExit):
            print(f"{raised.error!r}")
            pdb.post_mortem(raised.error.__traceback__)


def _repeat(failed: FailedRun) -> None:
    cluster = SimulatedCluster(failed.cluster.setup)
    for step in failed.cluster.steps:
        cluster.repeat(step)
    print("The run has ended.")


if __name__ == "__main__":
    with contextlib.suppress(KeyboardInterrupt):
        _main(Path(sys.argv[1]), int(sys.argv[2]), sys.argv[3])
