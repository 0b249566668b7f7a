"""The lab around the nodes: worlds, faults, scenarios and the command line.

Every process of the lab loads this package first, so what surroundings could do to
any of them is set right here.
"""

import os
import sys


def _ours_first() -> None:
    """Let what is installed stand before what ``PYTHONPATH`` names.

    Somebody's own ``paxos.py`` or ``click.py`` there is not what the lab means, and what
    is found nowhere else still is.
    """
    theirs = {os.path.realpath(one) for one in os.environ["PYTHONPATH"].split(os.pathsep)}
    # Python's own library and the lab may be named there, too.
    for ours in (os.__file__, __path__[0]):
        theirs.discard(os.path.realpath(f"{ours}/.."))
    sys.path.sort(key=lambda one: os.path.realpath(one) in theirs)


if sys.platform == "darwin":
    # The lab forks there only to start a program, and gRPC's care for forks ends that one:
    # github.com/grpc/grpc/issues/43062.
    os.environ.setdefault("GRPC_ENABLE_FORK_SUPPORT", "false")
if os.environ.get("PYTHONPATH"):
    _ours_first()

# This import must follow _ours_first(), or it could find a user's own paxos.py.
from paxos import _compat  # noqa: E402

_compat.install(__name__)
