"""The daemon: a background server that holds one live run and exits when the run ends.

:mod:`orchestrator.admin.live_client` starts it as ``python -m orchestrator.web.daemon PLAN``.
"""

import json
import sys

from orchestrator.admin.live_client import DaemonPlan
from orchestrator.web._daemon_server import run_daemon


def main(plan: DaemonPlan) -> None:
    """Hold a live run until it ends or SIGTERM arrives; report start-up on standard output."""
    run_daemon(plan, lambda _shared: None)


if __name__ == "__main__":
    main(DaemonPlan(**json.loads(sys.argv[1])))
