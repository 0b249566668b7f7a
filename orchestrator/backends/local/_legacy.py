"""Names that only programs written for release 0.1.0 use. See docs/reference/compatibility.md."""

import ctypes
import os
import signal
import sys
import threading
import time
from typing import Final

_PR_SET_PDEATHSIG: Final = 1
_POLL_INTERVAL_S: Final = 0.5


def tie_to(parent: int) -> None:
    """Kill this process when its parent, whose process ID is ``parent``, exits."""
    if sys.platform == "linux":
        libc = ctypes.CDLL(None, use_errno=True)
        if libc.prctl(_PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0) != 0:
            sys.exit(f"prctl failed: {os.strerror(ctypes.get_errno())}")
    else:
        threading.Thread(target=_poll_parent, args=(parent,), daemon=True).start()
    # The parent may have exited before the call above.
    if os.getppid() != parent:
        os.kill(os.getpid(), signal.SIGKILL)


def _poll_parent(parent: int) -> None:
    while os.getppid() == parent:
        time.sleep(_POLL_INTERVAL_S)
    os._exit(128 + signal.SIGKILL)
