"""The orchestrator: it starts nodes, injects faults, runs scenarios and provides the CLI.

Every orchestrator process imports this package first. This module therefore holds the workarounds
that must apply before any other import: one for ``PYTHONPATH`` and one for gRPC on macOS.

Part: the core, except the subpackages that name another part.
"""

import os
import sys


def _ours_first() -> None:
    """Move the ``PYTHONPATH`` entries to the end of ``sys.path``.

    A user's own ``paxos.py`` or ``click.py`` then cannot shadow an installed package, and modules
    that exist only on ``PYTHONPATH`` can still be imported.
    """
    theirs = {os.path.realpath(path) for path in os.environ["PYTHONPATH"].split(os.pathsep)}
    # PYTHONPATH may also name the standard library or this project. Those keep their place.
    for ours in (os.__file__, __path__[0]):
        theirs.discard(os.path.realpath(f"{ours}/.."))
    sys.path.sort(key=lambda path: os.path.realpath(path) in theirs)


if sys.platform == "darwin":
    # On macOS the orchestrator forks only to exec, and gRPC's fork handlers kill that child:
    # github.com/grpc/grpc/issues/43062.
    os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "false")
if os.environ.get("PYTHONPATH"):
    _ours_first()
