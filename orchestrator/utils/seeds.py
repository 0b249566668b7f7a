"""Random seeds for the simulator and the fuzzers."""

import secrets
from typing import Final

MOST_SEED: Final = 2**32 - 1
"""The largest seed that is picked at random. It is short enough to type."""


def new_seed() -> int:
    """Return a random seed."""
    return secrets.randbelow(MOST_SEED) + 1
