"""Directories of the project that tests read."""

from pathlib import Path
from typing import Final

ROOT: Final = Path(__file__).resolve().parents[2]
DATA: Final = ROOT / "tests" / "data"
RELEASED: Final = ROOT / "tests" / "released"


def released_folders(subfolder: str = "") -> list[Path]:
    """Return each release's folder, or its subfolder if it has one. The oldest release is first."""
    releases = RELEASED.glob("[0-9]*/")
    in_order = sorted(releases, key=lambda path: [int(part) for part in path.name.split(".")])
    return [path / subfolder for path in in_order if (path / subfolder).is_dir()]
