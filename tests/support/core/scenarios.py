"""Helpers that build, run and inspect scenarios."""

from pathlib import Path
from typing import Any
from urllib.parse import unquote

from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.verification.implementations import implementation_of
from paxos.checker import merge
from paxos.events import encode
from paxos.simulator.player import SimulatedRun, play


def schema_of(path):
    """Return the schema file that a scenario's first line names."""
    first = path.read_text("utf-8").splitlines()[0]
    place = first.split("# yaml-language-server: $schema=")[1].removeprefix("file://")
    return (path.parent / unquote(place)).resolve()


SMALL: dict[str, Any] = {
    "version": 1,
    "title": "small",
    "predict": "what?",
    "nodes": 5,
    "steps": [
        {"propose": {"name": "apple", "at": "n1", "value": "apple"}},
        {"hold": {"name": "late", "from": "n1", "kinds": "accept"}},
    ],
    "expectations": [{"answer": {"of": "apple", "outcome": "ok"}}],
    "must_happen": [{"fact": "it was asked for", "lines": {"event": "propose_received"}}],
    "notice": "that.",
}


def changed(**fields: Any) -> dict[str, Any]:
    """Return a small scenario with some fields changed."""
    return {**SMALL, **fields}


def with_step(step: dict[str, Any]) -> dict[str, Any]:
    """Return a small scenario with a third step."""
    return changed(steps=[*SMALL["steps"], step])


def manual_scenario(*steps: dict[str, Any]) -> dict[str, Any]:
    """Return a small scenario with manual delivery."""
    return changed(manual=True, steps=[SMALL["steps"][0], *steps])


def delivery(**fields: Any) -> dict[str, Any]:
    """Return a step that delivers n1's Prepare to n2, or another message."""
    return {"deliver": {"kind": "prepare", "from": "n1", "to": "n2", "ballot": "1.n1", **fields}}


def played(name: str, seed: int, folder: Path = FOLDER) -> SimulatedRun:
    """Run a scenario on the first cluster size that it supports."""
    scenario = read_scenario(folder / f"{name}.yaml")
    return play(scenario, scenario.node_counts[0], seed, implementation_of(scenario.variant))


def log_of(run: SimulatedRun) -> bytes:
    """Return the bytes of a run's merged log."""
    return b"".join(encode(event) for event in merge(run.events))
