"""Local nodes whose wall clock differs from the orchestrator's, as in a VM with clock drift.

``python -m tests.support.shifted_clock`` is a fork server whose nodes have such a clock.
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
_SERVER: Final = "orchestrator.backends.local.fork_server"


@contextlib.contextmanager
def nodes_shifted(ahead_s: float, step_s: float = 0, after: int = 0) -> Iterator[None]:
    """Shift the wall clock of local nodes that start within the context.

    Args:
        ahead_s: how far their clock is ahead of the orchestrator's.
        step_s: how far it jumps forward during the run.
        after: how many times each node reads the clock before the jump.
    """
    begun = subprocess.Popen

    def begin(command: list[str], **how: Any) -> subprocess.Popen[bytes]:
        if _SERVER in command:
            command = ["tests.support.shifted_clock" if arg == _SERVER else arg for arg in command]
            how["env"] = {**how["env"], _SHIFT: f"{ahead_s} {step_s} {after}"}
        return begun(command, **how)

    with pytest.MonkeyPatch.context() as patch, contextlib.closing(ForkServer()) as tether:
        patch.setattr("orchestrator.backends.local.cluster.FORK_SERVER", tether)
        patch.setattr("orchestrator.backends.local.fork_server.subprocess.Popen", begin)
        yield


def _main() -> None:
    ahead_s, step_s, after = map(float, os.environ.pop(_SHIFT).split())
    real, looks = time.time_ns, itertools.count()

    def shifted() -> int:
        return real() + int((ahead_s + (step_s if next(looks) >= after else 0)) * 1e9)

    # Patch before node.log is imported, because it keeps a reference to the function.
    time.time_ns = shifted
    runpy.run_module(_SERVER, run_name="__main__")


if __name__ == "__main__":
    _main()
