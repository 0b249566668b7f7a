"""Portable queries for the CPU count and memory use."""

import os
import resource
import sys


def core_count() -> int:
    """Return the number of cores this process may use, or else the machine's total."""
    if hasattr(os, "sched_getaffinity"):
        return len(os.sched_getaffinity(0))
    return os.cpu_count() or 1


def peak_mib() -> int:
    """Return the peak resident memory of this process, in MiB."""
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    # ru_maxrss is in bytes on macOS, and in KiB elsewhere.
    return peak >> (20 if sys.platform == "darwin" else 10)
