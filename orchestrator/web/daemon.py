"""The keeper: a page's server in the background, which holds one live run and ends with it.

``python -m orchestrator.web.daemon PLAN`` is the process; :mod:`orchestrator.admin.live_client` starts it.
"""

import contextlib
import json
import os
import sys
from concurrent.futures import Future
from typing import Any

from orchestrator.admin.live_client import READY, KeeperPlan, complaints_of, drop_empty
from orchestrator.results.staging import clear_leftovers
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import Places
from orchestrator.web.live.backend import LabWorld
from orchestrator.web.live.controller import LiveController
from orchestrator.web.live.terminal_api import SharedWorld
from orchestrator.web.security import Refusal
from orchestrator.web.serve import serve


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

    def begin(_address: str, desk: LiveController) -> None:
        desk.ask("begin", {}).add_done_callback(begun)

    serve(places.logs, 0, shared.desk, begin, shared=shared)
    drop_empty(complaints_of(places, plan))


if __name__ == "__main__":
    main(KeeperPlan(**json.loads(sys.argv[1])))
