"""The keeper: a page's server in the background, which holds one live run and ends with it.

``python -m orchestrator.terminal.keeper PLAN`` is the process; :mod:`.holder` starts it.
"""

import contextlib
import json
import os
import sys
from concurrent.futures import Future
from typing import Any

from orchestrator.lab_error import LabError
from orchestrator.leftovers import clear_leftovers
from orchestrator.places import Places
from orchestrator.terminal.holder import READY, KeeperPlan, complaints_of, drop_empty
from orchestrator.web.desk import Desk
from orchestrator.web.safety import Refusal
from orchestrator.web.serve import serve
from orchestrator.web.shared import SharedWorld
from orchestrator.web.world import LabWorld


def main(plan: KeeperPlan) -> None:
    """Hold a live run until it is ended, or SIGTERM; standard output says how it began."""
    # It was for this Python alone: Compose 1 is another, and breaks on the lab's libraries.
    os.environ.pop("PYTHONPATH", None)
    places = Places.from_environment()
    # Who started it reads until the pipe is closed, so no child may have it.
    starter = os.dup(1)
    os.dup2(2, 1)
    clear_leftovers(places.logs)
    world = LabWorld(
        places, plan.world, plan.node_count, port_base=plan.port_base, unsafe=plan.unsafe
    )
    shared = SharedWorld(places, world, plan)

    def begun(answer: "Future[dict[str, Any]]") -> None:
        refusal = answer.exception()
        said = READY
        if isinstance(refusal, Refusal):
            cause = refusal.__cause__
            said = str(cause) if isinstance(cause, LabError) else refusal.sentence
            shared.desk.stop()
        with contextlib.suppress(BrokenPipeError):
            os.write(starter, said.encode(errors="replace"))
        os.close(starter)

    def begin(_address: str, desk: Desk) -> None:
        desk.ask("begin", {}).add_done_callback(begun)

    serve(places.logs, 0, shared.desk, begin, shared=shared)
    drop_empty(complaints_of(places, plan))


if __name__ == "__main__":
    main(KeeperPlan(**json.loads(sys.argv[1])))
