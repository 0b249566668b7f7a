"""The catalogue of bundled scenarios.

Shell completion and ``list`` must be fast, so this module does not import the scenario parser.
It loads only the YAML before ``steps`` if that contains the title and the node count.
"""

import re
from pathlib import Path
from typing import Any, Final

from orchestrator.scenarios.multi_catalog import (
    BROKEN_MULTI,
    broken_multi_names,
    multi_paths,
    name_of,
)
from orchestrator.utils.command_hints import typed
from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import indented
from orchestrator.utils.paths import PROJECT
from orchestrator.utils.text_io import read_text
from paxos.protocols import ProtocolName

FOLDER: Final = PROJECT / "scenarios"
BROKEN: Final = FOLDER / "broken"
DEMO: Final = ("basic", "two-proposers", "partition", str(FOLDER / "demo/demo-restart-all.yaml"))
"""The scenarios that ``demo`` runs, in teaching order."""
DISJOINT_QUORUMS: Final = "disjoint-quorums"
"""The bundled scenario whose quorum sizes are unsafe.

It violates agreement without a broken variant, so neither ``scenarios`` nor ``broken`` runs it.
"""

_STEPS: Final = re.compile(r"^steps:", re.MULTILINE)
_DEFAULT_NODE_COUNT: Final = 5
"""The parser's default for ``nodes``, repeated here because the parser is slow to import."""


def scenario_names() -> list[str]:
    """Return the names of the scenarios for the correct protocol, in teaching order."""
    names = [path.stem for path in FOLDER.glob("*.yaml") if path.stem != DISJOINT_QUORUMS]
    order = {name: position for position, name in enumerate(ORDER)}
    return sorted(names, key=lambda name: (order.get(name, len(order)), name))


def broken_names() -> list[str]:
    """Return the names of the scenarios for deliberately broken variants."""
    return sorted(path.stem for path in BROKEN.glob("*.yaml"))


ORDER: Final = (
    "basic",
    "competing",
    "late-proposer",
    "convergence",
    "majority-not-chosen",
    "crash-proposer",
    "crash-minority",
    "crash-majority",
    "crash-after-promise",
    "crash-after-accept",
    "restart-all",
    "power-loss",
    "disk-faults",
    "partition",
    "bridge",
    "isolate-proposer",
    "pause",
    "lossy",
    "duplicate",
    "reorder",
    "duel",
    "ranges",
    "degrade",
    "sizes",
    "flexible-quorums",
    "tour",
    "intro",
)
"""The teaching order, easiest first. Scenarios that are not listed here sort last."""


def print_scenarios(*, as_json: bool, _brief: bool = False) -> None:
    """Print every scenario's name and title, with the broken variants in their own section.

    With ``_brief``, the text only counts the scenarios of broken variants.
    """
    entries = [_entry(FOLDER / f"{name}.yaml") for name in scenario_names()]
    entries += map(_entry, FOLDER.glob(f"{DISJOINT_QUORUMS}.yaml"))
    multi = [
        _entry(path) | {"protocol": ProtocolName.MULTI.value} for path in multi_paths().values()
    ]
    entries += [_entry(BROKEN / f"{name}.yaml") for name in broken_names()]
    broken_multi = [
        _entry(BROKEN_MULTI / f"{name}.yaml") | {"protocol": ProtocolName.MULTI.value}
        for name in broken_multi_names()
    ]
    if as_json:
        print(indented([*entries, *multi, *broken_multi]))
        return
    width = max(len(entry["name"]) for entry in entries)
    for entry in entries:
        if entry["variant"] is None:
            print(f"{entry['name']:<20} {entry['title']}")
    if multi:
        print("\nScenarios for Multi-Paxos:\n")
    for entry in multi:
        print(f"{entry['name']:<21} {entry['title']}")
    if _brief:
        count = len(broken_multi) + sum(entry["variant"] is not None for entry in entries)
        print(
            typed(f"\n`paxos-lab list --all` adds {count} scenarios of deliberately broken Paxos.")
        )
        return
    if any(entry["variant"] for entry in entries):
        print("\nScenarios for deliberately broken variants:\n")
    for entry in entries:
        if entry["variant"] is not None:
            # The title of a recorded counterexample only repeats its name.
            shortest = entry["name"].endswith("-shortest")
            title = "Shortest counterexample" if shortest else entry["title"]
            print(f"{entry['name']:<{width}}  {entry['breaks']}  {title}")
    if broken_multi:
        print("\nScenarios for deliberately broken variants of Multi-Paxos:\n")
    for entry in broken_multi:
        print(f"{entry['name']:<25} {entry['title']}")


def _entry(path: Path) -> dict[str, Any]:
    """Return a scenario's name, title, cluster sizes and variant.

    Raises:
        LabError: the file is unreadable or invalid.
    """
    from ruamel.yaml.error import YAMLError  # noqa: PLC0415 - names alone need no reader

    from orchestrator.scenarios.yaml_limits import FILE_BYTES, load  # noqa: PLC0415

    try:
        text = read_text(path, FILE_BYTES)
        top = load(_STEPS.split(text, maxsplit=1)[0]) or {}
        if "title" not in top or "nodes" not in top:
            top = load(text)  # These fields may follow the steps.
        nodes = top.get("nodes", _DEFAULT_NODE_COUNT)
        return {
            "name": name_of(path),
            "title": str(top["title"]),
            "nodes": nodes if isinstance(nodes, list) else [nodes],
            "variant": top.get("variant"),
            "breaks": top.get("breaks"),
        }
    except (YAMLError, ValueError, KeyError, TypeError, AttributeError) as error:
        reason = " ".join(str(error).split())
        raise LabError(f"{path.stem} cannot be listed: {path}: {reason}") from error
