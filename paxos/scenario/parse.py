"""The parser that turns plain data from YAML or JSON into a validated scenario.

It reports all mistakes at once. To report each only once, it reads a misspelt key as the intended
one, and assumes that an invalid step defines every name in it. A wrong guess can add or hide an
error until the next attempt, but never lets an invalid file pass.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any, Final

from paxos.protocols import ProtocolName, protocol_info
from paxos.quorums import overlap_warning
from paxos.scenario import model as do
from paxos.scenario import shapes
from paxos.scenario.end_state import describe_state
from paxos.scenario.file import (
    FILE,
    INSTANCES,
    MANUAL,
    MULTI_FILE,
    NODE_COUNTS,
    NODES,
)
from paxos.scenario.model import Answer, LearnedExpectation, Measured, Scenario
from paxos.scenario.multi.actions import Reply
from paxos.scenario.multi.replies import describe_reply
from paxos.scenario.reading import DataNode, Errors, Names, ScenarioError
from paxos.scenario.references import FileNames
from paxos.scenario.shapes import Field
from paxos.worlds import WorldName

_FLAGS_IN_NOTICE: Final = re.compile(r"(?:Run|Play) it with --world sim --seed ([0-9]{1,100})\b")
"""Scenarios exported before 2.0.0 give their world and seed only in this sentence of ``notice``."""
_KINDS: Final[Mapping[str, type[do.Expected]]] = {
    "answer": Answer,
    "learned": LearnedExpectation,
    "measured": Measured,
    "chosen": do.Chosen,
    "not_chosen": do.NotChosen,
    "acceptor": do.Acceptor,
}


def parse(name: str, data: object) -> Scenario:
    """Parse and validate a scenario.

    Args:
        name: the scenario's name, which is the file name without its suffix.
        data: the mappings, lists, strings, numbers and booleans read from the file.

    Raises:
        ScenarioError: the first mistake and its location. ``others`` lists the rest.
    """
    names = _declared_names(DataNode(data))
    file_format = MULTI_FILE if names.protocol == ProtocolName.MULTI else FILE
    values = {"instances": (), **file_format.read(DataNode(data), names)}
    del values["version"]
    values["expectations"] = tuple(_expectation(entry, names) for entry in values["expectations"])
    flags = _FLAGS_IN_NOTICE.match(values["notice"])
    if flags and values["world"] is None and values["seed"] is None:
        values.update(world=WorldName.SIM, seed=int(flags[1]))
    sizes = values["quorums"]
    breaks = values["breaks"]
    quorums_may_be_disjoint = overlap_warning(sizes, min(values["node_counts"]))
    if sizes and breaks and not (breaks == "agreement" and quorums_may_be_disjoint):
        raise ScenarioError(
            ("breaks",),
            "quorum sizes can break only agreement, and only if their sum is at most the number "
            "of nodes; leave out `breaks`, or change the sizes",
        )
    return Scenario(name, **values)


def _declared_names(document: DataNode) -> FileNames:
    """Return the nodes and instances to which the file may refer.

    If the field that defines them is invalid, allow every name that the author might have meant.
    Otherwise that one mistake would be reported again at every step.

    Raises:
        ScenarioError: the file is not a mapping, or names an unknown protocol.
    """
    # Read a misspelt key as the field that it resembles. The full parse reports the errors.
    fields = document.corrected_fields(tuple(field.name for field in FILE.fields), Errors())

    def value_of(field: Field) -> Any:
        with suppress(ScenarioError):
            return field.read(fields, Names((), ()), {})
        return None

    count = min(value_of(NODES) or NODE_COUNTS[-1:])
    manual = value_of(MANUAL)
    # The protocol decides which steps exist, so after a mistake in it nothing else can be checked.
    (protocol_field,) = (field for field in FILE.fields if field.name == "protocol")
    protocol = protocol_info(protocol_field.read(fields, Names((), ()), {}))
    # Without valid `instances`, any word in the file may name an instance. Without a valid
    # `manual`, assume manual delivery if a step that needs it is mentioned. If `steps` is not a
    # list, any word may be a name that a step was meant to define.
    return FileNames(
        tuple(f"n{number}" for number in range(1, count + 1)),
        (value_of(INSTANCES) or tuple(sorted(document.words()))) if protocol.has_instances else (),
        bool(document.words() & {"deliver", "fire"}) if manual is None else manual,
        uncertain=set() if isinstance(fields.data.get("steps"), list) else document.words(),
        protocol=protocol.name,
    )


def _expectation(values: shapes.Values, names: Names) -> do.Expectation:
    expected: do.Expected
    if names.protocol == ProtocolName.MULTI:
        expected = do.Voters(values["voters"]) if values["voters"] else Reply(**values["answer"])
    else:
        (expected,) = (kind(**values[name]) for name, kind in _KINDS.items() if values[name])
    fact = values["fact"] or describe(expected)
    if not values["fact"] and isinstance(expected, do.Chosen | do.NotChosen | do.Acceptor):
        fact += f" in the instance {expected.instance}" * (len(names.instances) > 1)
    return do.Expectation(expected, fact)


def describe(expected: do.Expected) -> str:
    """Return the default description of an expectation that has no ``fact``."""
    match expected:
        case Reply():
            return describe_reply(expected)
        case Answer(of, outcomes, value, yours):
            text = f"the client of {of} is answered {' or '.join(outcomes)}"
            if value is not None:
                text += f" with {value}"
            if yours is not None:
                text += ", its own value" if yours else ", another's value"
            return text
        case LearnedExpectation(by, _, value):
            return f"{', '.join(by) if by else 'every node'} learned {value}"
        case Measured(row, figure, least, most):
            bounds = [
                *([] if least is None else [f"at least {least:g}"]),
                *([] if most is None else [f"at most {most:g}"]),
            ]
            return f"{row}: {figure} is {' and '.join(bounds)}"
        case _:
            return describe_state(expected)
