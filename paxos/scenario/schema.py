"""The JSON Schema of a scenario file, for editors; ``make schema`` writes it.

It is made of the shapes that the reader reads by. What depends on other places of a file
(is there an ``n7``, a rule of that name, a hand to deliver?) only the reader can tell.
"""

import json
from typing import Any

from paxos.scenario.parse import FILE
from paxos.scenario.patterns import pattern_schema
from paxos.scenario.steps import step_schema
from paxos.scenario.verb import Place
from paxos.scenario.verbs import VERBS


def json_schema() -> dict[str, Any]:
    """The schema, in the draft that most editors read."""
    return {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "$comment": "Written by `make schema` from paxos/scenario/.",
        "title": "Paxos Lab scenario",
        **FILE.schema,
        "definitions": {"step": step_schema(), "pattern": pattern_schema(), "command": _command()},
    }


def _command() -> dict[str, Any]:
    """The verbs that are commands: ``paxos-lab --help`` lists them from here."""
    found = [verb for verb in VERBS.values() if verb.places != (Place.RECIPE,)]
    return {"oneOf": [{"const": verb.name, "description": verb.help} for verb in found]}


def schema_text() -> str:
    """What ``scenarios/schema.json`` holds, but for its last line break."""
    return json.dumps(json_schema(), indent=1)
