"""The JSON Schema of a scenario file, for editors. ``make schema`` writes it.

It is built from the same shapes as the parser. Only the parser checks references across the file,
such as whether ``n7`` or a named filter exists, or whether manual delivery is on.
"""

import json
from typing import Any

from paxos.protocols import ProtocolName
from paxos.scenario.file import FILE, MULTI_FILE
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.patterns import pattern_schema
from paxos.scenario.steps import step_schema
from paxos.scenario.verb import Place
from paxos.scenario.verbs import VERBS


def json_schema() -> dict[str, Any]:
    """Return the schema in draft 7, which most editors support."""
    return {
        "$schema": "http://json-schema.org/draft-07/schema#",
        "$comment": "Written by `make schema` from paxos/scenario/.",
        "title": "Paxos Lab scenario",
        **_file(),
        "definitions": {
            "step": step_schema(),
            "multi_step": step_schema(protocol=ProtocolName.MULTI),
            "pattern": pattern_schema(),
            "command": _command(),
        },
    }


def _file() -> dict[str, Any]:
    """Return the top level, with the fields that depend on the protocol in two branches."""
    single = FILE.schema["properties"]
    multi = MULTI_FILE.schema["properties"]
    differing = [name for name in single if single[name] != multi.get(name)]
    described = {name: {"description": single[name]["description"]} for name in differing}
    return {
        **FILE.schema,
        "properties": single | described,
        "if": {
            "properties": {"protocol": {"const": ProtocolName.MULTI.value}},
            "required": ["protocol"],
        },
        "then": {"properties": {name: multi.get(name, False) for name in differing}},
        "else": {"properties": {name: single[name] for name in differing}},
    }


def _command() -> dict[str, Any]:
    """List the steps that are also CLI commands. ``paxos-lab --help`` reads this list."""
    verbs = [verb for verb in VERBS.values() if verb.places != (Place.RECIPE,)]
    verbs += MULTI_VERBS.values()
    return {"oneOf": [{"const": verb.name, "description": verb.help} for verb in verbs]}


def schema_text() -> str:
    """Return the contents of ``scenarios/schema.json`` without the final newline."""
    return json.dumps(json_schema(), indent=1)
