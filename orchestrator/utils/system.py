"""What each system tells of itself in its own way."""

import os
import resource
import sys


def core_count() -> int:
    """How many cores this process may use; where the system does not say, how many there are."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


def peak_mib() -> int:
    """The most memory that this process has had."""
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    # In KiB, but for Apple's kernel, which counts bytes.
    return peak >> (20 if sys.platform == "darwin" else 10)
