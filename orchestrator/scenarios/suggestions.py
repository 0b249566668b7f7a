"""The scenario that a user probably meant by a misspelled name."""

from collections.abc import Iterable
from pathlib import Path

from orchestrator.scenarios.catalog import DISJOINT_QUORUMS, broken_names, scenario_names
from orchestrator.scenarios.multi_catalog import broken_multi_names, multi_paths
from paxos.scenario.reading import closest


def similar_scenario(name: str, files: Iterable[Path]) -> str | None:
    """Return the name of a bundled scenario, or the path of a file, that resembles ``name``."""
    bundled_names = (
        *scenario_names(),
        DISJOINT_QUORUMS,
        *multi_paths(),
        *broken_names(),
        *broken_multi_names(),
    )
    suggestions = {bundled: bundled for bundled in bundled_names}
    suggestions |= {path.stem: str(path) for path in files}
    match = closest(name, suggestions)
    return suggestions[match] if match else None
