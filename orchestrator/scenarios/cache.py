"""The cache of the bundled scenarios' plain data.

The web UI, ``list`` and ``try`` read up to a hundred bundled scenarios at every start, and parsing
that much YAML takes seconds. The cache is kept beside Python's bytecode. An installed package has
no cache, because pip would not remove it.
"""

import contextlib
import hashlib
import json
from pathlib import Path
from typing import Any, Final

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.utils.resources import IS_INSTALLED

_CACHE: Final = Path(__file__).with_name("__pycache__") / "parsed"
_PARSER: Final = Path(__file__).with_name("yaml_parser.py")
_LARGEST_CACHED_BYTES: Final = 64 << 10


class CacheEntry:
    """The cached data of one scenario file. It is valid until the file or the parser changes."""

    def __init__(self, scenario: Path) -> None:
        self._path = _CACHE / f"{scenario.parent.name}-{scenario.stem}.json"
        self._digest: str | None = None
        if not IS_INSTALLED and scenario.is_relative_to(FOLDER):
            with contextlib.suppress(OSError):
                if scenario.is_file() and scenario.stat().st_size <= _LARGEST_CACHED_BYTES:
                    sources = scenario.read_bytes() + _PARSER.read_bytes()
                    self._digest = hashlib.sha256(sources).hexdigest()

    def read(self) -> Any:
        """Return the data, or ``None`` if it is missing, outdated or only partly written."""
        if self._digest is None:
            return None
        try:
            digest, _, data = self._path.read_text("ascii").partition("\n")
            return json.loads(data) if digest == self._digest else None
        except OSError, ValueError:
            return None

    def write(self, data: dict[str, Any]) -> None:
        """Store the data, if the file is a bundled scenario and the clone is writable."""
        if self._digest is not None:
            with contextlib.suppress(OSError):
                _CACHE.mkdir(parents=True, exist_ok=True)
                self._path.write_text(f"{self._digest}\n{json.dumps(data)}", "ascii")
