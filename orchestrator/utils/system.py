"""A portable query for the memory that this process uses."""

import resource
import sys


def peak_mib() -> int:
    """Return the peak resident memory of this process, in MiB."""
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    # ru_maxrss is in bytes on macOS, and in KiB elsewhere.
    return peak >> (20 if sys.platform == "darwin" else 10)
