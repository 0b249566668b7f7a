"""Default limits of a search, in a module that ``--help`` can import quickly."""

from typing import Final

STATE_LIMIT: Final = 50_000_000
"""The number of states at which a search stops, unless ``--limit`` is given."""
