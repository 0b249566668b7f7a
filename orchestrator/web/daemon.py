"""The daemon: a background server that holds one live run and exits when the run ends.

:mod:`orchestrator.admin.live_client` starts it as ``python -m orchestrator.web.daemon SPEC``.
The spec's ``classes`` arrive on standard input.
"""

import json
import sys

from orchestrator.admin.stored_spec import read_spec
from orchestrator.backends.spec import ClassesCode
from orchestrator.utils.command_hints import ignore_working_directory
from orchestrator.web.daemon_server import run_daemon


def main() -> None:
    """Hold a live run until it ends or SIGTERM arrives; report start-up on standard output."""
    ignore_working_directory()
    record = json.loads(sys.argv[1])
    spec, owner_pid = read_spec(record)
    if isinstance(spec.code, ClassesCode):
        spec, _ = read_spec(record | {"classes": json.load(sys.stdin)})
    run_daemon(spec, owner_pid, lambda _daemon: None)


if __name__ == "__main__":
    main()
