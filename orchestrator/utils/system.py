"""Portable queries about processes."""

import os
import resource
import sys


def is_running(process: int) -> bool:
    """Return whether a process with this ID exists, or ``True`` if that cannot be determined.

    The ID of a process in another container means nothing here.
    """
    try:
        os.kill(process, 0)
    except ProcessLookupError:
        return False
    except PermissionError, OverflowError:
        pass
    return True


def peak_mib() -> int:
    """Return the peak resident memory of this process, in MiB."""
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    # ru_maxrss is in bytes on macOS, and in KiB elsewhere.
    return peak >> (20 if sys.platform == "darwin" else 10)
