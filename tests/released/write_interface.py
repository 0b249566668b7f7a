"""Record the interface of this checkout in ``interface.json``.

Run this in the root of a clean checkout of the release, then commit the file:

    .venv/bin/python -m tests.released.write_interface

Nothing is written if this checkout lacks something in the existing record, because each
release must keep the interface of the earlier ones.
"""

import json
import sys
from pathlib import Path
from typing import Any, Final

from tests.released.interface import read_interface
from tests.released.interface_kept import lost

RECORD: Final = Path(__file__).with_name("interface.json")
REMOVED: Final[frozenset[str]] = frozenset()
"""The names in the record that were removed on purpose. Each has an upgrade step in the changelog."""


def read_record() -> dict[str, dict[str, Any]]:
    """Return the interface of the last release, without the names that were removed on purpose."""
    record: dict[str, dict[str, Any]] = json.loads(RECORD.read_text(encoding="utf-8"))
    return {
        section: {name: fact for name, fact in facts.items() if name not in REMOVED}
        for section, facts in record.items()
    }


def record_text(interface: dict[str, dict[str, Any]]) -> str:
    """Format the record as JSON with one fact per line, so that a diff lists the changes."""
    sections = []
    for section, facts in interface.items():
        lines = [f"  {json.dumps(name)}: {json.dumps(fact)}" for name, fact in facts.items()]
        sections.append(f" {json.dumps(section)}: {{\n" + ",\n".join(lines) + "\n }")
    return "{\n" + ",\n".join(sections) + "\n}\n"


def main() -> None:
    """Write the record, or exit with the list of breaking changes."""
    interface = read_interface()
    record = read_record() if RECORD.exists() else {}
    missing = [
        sentence
        for section, facts in record.items()
        for sentence in lost(facts, interface.get(section, {}))
    ]
    if missing:
        sys.exit("\n".join(["Nothing was written. Since the last release:", *missing]))
    RECORD.write_text(record_text(interface), encoding="utf-8")


if __name__ == "__main__":
    main()
