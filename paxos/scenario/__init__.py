"""The scenario format: its model, parser, event patterns and expectations.

:func:`parse` validates plain data (from YAML in ``orchestrator/``, or from JSON in the web UI)
and returns a :class:`Scenario`. :func:`check_expectations` checks its expectations against the
events of a run. :func:`read_step` parses a single step from the command line or the web UI.
This package runs nothing; :mod:`paxos.runner` does that.

Part: the core.
"""

from paxos.scenario.expectations import Finding, Run, check_expectations, learners
from paxos.scenario.model import VERSION, Scenario, Step
from paxos.scenario.parse import describe, parse
from paxos.scenario.pattern import IndexedEvents, Pattern, Patterns, sentence
from paxos.scenario.reading import Names, Path, ScenarioError, dotted
from paxos.scenario.steps import read_step

__all__ = [
    "VERSION",
    "Finding",
    "IndexedEvents",
    "Names",
    "Path",
    "Pattern",
    "Patterns",
    "Run",
    "Scenario",
    "ScenarioError",
    "Step",
    "check_expectations",
    "describe",
    "dotted",
    "learners",
    "parse",
    "read_step",
    "sentence",
]
