"""Released names of what stands in ``orchestrator.worker``."""

import sys
from pathlib import Path

from orchestrator.worker import Judgement, follow, serve

__all__ = ["Judgement", "main", "serve"]


def main() -> None:
    """Judge the feed whose path is given."""
    follow(Path(sys.argv[1]))
