"""Directories of the project that tests read."""

from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[2]
DATA: Final = ROOT / "tests" / "data"
RELEASED: Final = ROOT / "tests" / "released"
