"""Local nodes whose wall clock is not the lab's, as in a VM whose clock drifts.

``python -m tests.support.shifted_clock`` is a tether whose nodes have such a clock.
"""

import contextlib
import itertools
import os
import runpy
import subprocess
import time
from collections.abc import Iterator
from typing import Any, Final

import pytest

from orchestrator.backends.local.fork_server import ForkServer

_SHIFT: Final = "SHIFTED_CLOCK"


@contextlib.contextmanager
def nodes_shifted(ahead_s: float, step_s: float = 0, after: int = 0) -> Iterator[None]:
    """Give local nodes that begin meanwhile another wall clock.

    Args:
        ahead_s: how far it is ahead of the lab's.
        step_s: by how much it is set forward in the midst of a run.
        after: how often each node has looked at it by then.
    """
    begun = subprocess.Popen

    def begin(command: list[str], **how: Any) -> "subprocess.Popen[bytes]":
        if command[-1] == "orchestrator.backends.local.fork_server":
            command = [*command[:-1], "tests.support.shifted_clock"]
            how["env"] = {**os.environ, _SHIFT: f"{ahead_s} {step_s} {after}"}
        return begun(command, **how)

    with pytest.MonkeyPatch.context() as patch, contextlib.closing(ForkServer()) as tether:
        patch.setattr("orchestrator.backends.local.cluster.TETHER", tether)
        patch.setattr("orchestrator.backends.local.fork_server.subprocess.Popen", begin)
        yield


def _main() -> None:
    ahead_s, step_s, after = map(float, os.environ.pop(_SHIFT).split())
    real, looks = time.time_ns, itertools.count()

    def shifted() -> int:
        return real() + int((ahead_s + (step_s if next(looks) >= after else 0)) * 1e9)

    # Before a node's log is loaded, which keeps the function.
    time.time_ns = shifted
    runpy.run_module("orchestrator.backends.local.fork_server", run_name="__main__")


if __name__ == "__main__":
    _main()
