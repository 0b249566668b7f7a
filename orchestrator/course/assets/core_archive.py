"""A reproducible zip archive of the Python core, which the web UI's sandbox loads."""

import zipfile
from functools import cache
from io import BytesIO
from typing import Any, Final

from orchestrator.course.assets.stories import scenarios_json
from orchestrator.utils.json_io import compact
from orchestrator.utils.paths import PROJECT

_CORE: Final = PROJECT / "paxos"
_SCENARIOS: Final = "paxos/sandbox/scenarios.json"
_SUFFIXES: Final = frozenset({".py", ".json", ".txt"})
_LEFT_OUT: Final = frozenset({"paxos/explorer/arrays.py"})
"""Files that cannot run in the browser, because they need numpy."""
_EPOCH: Final = (1980, 1, 1, 0, 0, 0)
"""The timestamp of every entry: the earliest that zip allows, so that builds are reproducible."""


@cache
def scenario_data() -> dict[str, Any]:
    """Return every scenario as plain data, keyed by name, such as ``broken/number-reused``.

    Raises:
        LabError: a shipped scenario is not valid YAML.
    """
    scenarios: dict[str, Any] = scenarios_json()["scenarios"]
    return scenarios


@cache
def core_zip() -> bytes:
    """Build the archive that the web worker unpacks: ``paxos/`` and the scenarios as JSON.

    Timestamps, order and modes are fixed, so the same sources give the same bytes.
    """
    entries = {_SCENARIOS: compact(scenario_data())}
    for path in _CORE.rglob("*"):
        name = path.relative_to(PROJECT).as_posix()
        if path.suffix in _SUFFIXES and name not in _LEFT_OUT:
            entries[name] = path.read_bytes()
    buffer = BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED, compresslevel=9) as archive:
        for name in sorted(entries):
            info = zipfile.ZipInfo(name, _EPOCH)
            info.compress_type = zipfile.ZIP_DEFLATED
            info.external_attr = 0o644 << 16
            # Always record Unix as the creating system, so that the bytes are the same everywhere.
            info.create_system = 3
            archive.writestr(info, entries[name])
    return buffer.getvalue()
