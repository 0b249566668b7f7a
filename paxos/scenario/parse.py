"""The parser that turns plain data from YAML or JSON into a validated scenario."""

from contextlib import suppress
from dataclasses import replace
from typing import Any, Final

from paxos._protocols import MULTI, PROTOCOL_NAMES, SINGLE
from paxos.events.rules import RULEBOOK
from paxos.scenario import contents, shapes
from paxos.scenario import model as do
from paxos.scenario._multi import fields as multi_fields
from paxos.scenario._multi.actions import Reply
from paxos.scenario._multi.replies import REPLY, describe_reply
from paxos.scenario.model import Answer, Knows, Measured, Scenario
from paxos.scenario.patterns import SIGHT
from paxos.scenario.reading import DataNode, Errors, Fields, Names, ScenarioError
from paxos.scenario.references import OPERATION, ROW, FileNames
from paxos.scenario.shapes import NUMBER, TEXT, TRUTH, Field, choice, listed, record, several
from paxos.scenario.steps import _MULTI_STEPS, STEPS

NODE_COUNTS = (3, 4, 5, 7, 9)
"""The supported cluster sizes. 4 shows the drawback of even sizes, and has no Docker set-up."""
RULES = (*RULEBOOK, "liveness")
"""The allowed values of ``breaks``."""


def _node_counts(node: DataNode, _names: Names) -> tuple[int, ...]:
    entries = list(node.items()) if isinstance(node.data, list) else [node]
    counts = tuple(entry.whole(min(NODE_COUNTS), max(NODE_COUNTS)) for entry in entries)
    for entry, count in zip(entries, counts, strict=True):
        if count not in NODE_COUNTS:
            raise entry.error(f"a cluster must have 3, 4, 5, 7 or 9 nodes, not {count}")
    if not counts or len(set(counts)) != len(counts):
        raise node.error("give one cluster size, or a list of different ones")
    return counts


def _check_bounds(given: Fields) -> None:
    if "least" not in given and "most" not in given:
        raise given.error("give `least`, `most` or both")


def _check_expectation(given: Fields) -> None:
    if sum(one.name in given for one in _EXPECTED) != 1:
        raise given.error(f"give exactly one of {', '.join(one.name for one in _EXPECTED)}")


def _check_file(top: Fields) -> None:
    if "variant" in top and "breaks" not in top:
        raise top.error("'breaks' is missing; name the rule that the `variant` violates first")
    if "breaks" in top and "variant" not in top:
        raise top["breaks"].error("only a scenario with a `variant` may have `breaks`")


def _instances(node: DataNode, _names: Names) -> tuple[str, ...]:
    found = node.texts()
    if len(set(found)) != len(found):
        raise node.error("two instances have the same name; rename one")
    return found


def _must_happen(node: DataNode, names: Names) -> tuple[do.MustHappen, ...]:
    if not node.data:
        raise node.error("list at least one event that must happen, or leave this field out")
    return node.each(lambda entry: do.MustHappen(**MUST_HAPPEN.read(entry, names)))


_ANSWER: Final = record(
    Field("of", OPERATION, "The name of the proposal."),
    Field(
        "outcome",
        several(choice(do.OUTCOMES)),
        "The allowed outcomes. With unknown, the value may still be chosen later.",
        kept_as="outcomes",
    ),
    Field("value", TEXT, "The chosen value in the reply.", None),
    Field("yours", TRUTH, "Whether the chosen value is the one that this client proposed.", None),
    Field("reason", TEXT, "A substring of the reason in the reply.", None),
)
_KNOWS: Final = record(
    Field("by", shapes.NODES, "The nodes that must have learned it (default: all).", ()),
    Field("value", TEXT, "The chosen value."),
    shapes.IN_INSTANCE,
)
_MEASURED: Final = record(
    Field("row", ROW, "The row name of a measure step."),
    Field(
        "figure", choice(do.FIGURES), "The statistic to check, as named in the run's figures.json."
    ),
    Field("least", NUMBER, "The lower bound, inclusive.", None),
    Field("most", NUMBER, "The upper bound, inclusive.", None),
    check=_check_bounds,
    anyOf=[{"required": ["least"]}, {"required": ["most"]}],
)
_EXPECTED: Final = (
    Field("answer", _ANSWER, "The reply that a client must receive.", None),
    Field("learned", _KNOWS, "The value that nodes must have learned by the end.", None),
    Field("measured", _MEASURED, "Bounds on a measured statistic.", None),
)
EXPECTATION: Final = record(
    *_EXPECTED,
    Field("fact", TEXT, "A description of the expectation, for the report.", ""),
    check=_check_expectation,
    oneOf=[{"required": [one.name]} for one in _EXPECTED],
)
MUST_HAPPEN: Final = record(
    Field("fact", TEXT, "A description of the events, for the report."),
    Field("lines", SIGHT, "The events that the log must contain, in order.", kept_as="sight"),
)
_COUNT: Final = shapes.Shape("whole", {"enum": list(NODE_COUNTS)}, _node_counts)
_COUNTS: Final = replace(several(_COUNT, uniqueItems=True), read=_node_counts)
_VERSION: Final = Field(
    "version", shapes.whole(do.VERSION, do.VERSION), "The version of the file format.", do.VERSION
)
_NODES: Final = Field(
    "nodes",
    _COUNTS,
    "The number of nodes (default: 5). With a list, the scenario runs once for each size. "
    "Docker does not support 4.",
    (5,),
    kept_as="node_counts",
)
_INSTANCES: Final = Field(
    "instances",
    replace(several(TEXT, uniqueItems=True), read=_instances),
    "Names for the instances, each of which chooses one value (default: fruit).",
    ("fruit",),
)
_MANUAL: Final = Field(
    "manual", TRUTH, "Manual delivery: messages and timers wait for deliver and fire steps.", False
)
_PROTOCOL: Final = Field(
    "protocol",
    choice(PROTOCOL_NAMES),
    "single for single-decree Paxos (the default), or multi for Multi-Paxos.",
    SINGLE.name,
)
FILE: Final = record(
    _VERSION,
    _PROTOCOL,
    Field("title", TEXT, "A one-line description of the scenario."),
    Field("predict", TEXT, "A question for the reader to answer before the run.", ""),
    _NODES,
    _INSTANCES,
    Field("settings", contents.SETTINGS, "Protocol settings for the run, on every node.", ()),
    Field(
        "steps",
        replace(STEPS, schema={**STEPS.schema, "minItems": 1}),
        "The steps to run, in order.",
    ),
    Field("expectations", listed(EXPECTATION), "Conditions to check after the last step.", ()),
    Field(
        "must_happen",
        replace(listed(MUST_HAPPEN, minItems=1), read=_must_happen),
        "Events that the log must contain. The run fails without them.",
        (),
    ),
    Field("notice", TEXT, "The lesson to print after the run.", ""),
    Field("broken_by", several(TEXT), "The variants that break the property shown here.", ()),
    Field("variant", TEXT, "The broken variant to run instead of the correct protocol.", None),
    Field(
        "breaks",
        choice(RULES),
        "The rule that the variant violates first. Required with variant.",
        None,
    ),
    _MANUAL,
    Field(
        "show",
        listed(SIGHT),
        "Event patterns. The terminal always shows the first events that match each entry, "
        "even when it shortens a long run.",
        (),
    ),
    check=_check_file,
    dependencies={"variant": ["breaks"], "breaks": ["variant"]},
)
"""The fields of a scenario file. Only ``title`` and ``steps`` are required."""

_MULTI_RULES: Final = tuple(dict.fromkeys((*RULES, "L1", "L2", "L3", "L4", "linearizable")))
_MULTI_EXPECTATION: Final = record(
    Field("answer", REPLY, "The reply that a client must receive."), EXPECTATION.fields[-1]
)
_MULTI_SHAPES: Final = {
    "settings": multi_fields.SETTINGS,
    "steps": replace(_MULTI_STEPS, schema={**_MULTI_STEPS.schema, "minItems": 1}),
    "expectations": listed(_MULTI_EXPECTATION),
    "breaks": choice(_MULTI_RULES),
}
_MULTI_FILE: Final = record(
    *(
        replace(one, shape=_MULTI_SHAPES.get(one.name, one.shape))
        for one in FILE.fields
        if one is not _INSTANCES
    ),
    check=_check_file,
    dependencies=FILE.schema["dependencies"],
)


def parse(name: str, data: object) -> Scenario:
    """Parse and validate a scenario.

    Args:
        name: the scenario's name, which is the file name without its suffix.
        data: the mappings, lists, strings, numbers and booleans read from the file.

    Raises:
        ScenarioError: the first mistake and its location. ``others`` lists the rest.
    """
    names = _names(DataNode(data))
    file = _MULTI_FILE if names.protocol == MULTI.name else FILE
    values = {"instances": (), **file.read(DataNode(data), names)}
    del values["version"]
    values["expectations"] = tuple(map(_expectation, values["expectations"]))
    return Scenario(name, **values)


def _names(file: DataNode) -> FileNames:
    """Return the nodes and instances to which the file may refer.

    If the field that defines them is invalid, allow every name that the author might have meant.
    Otherwise that one mistake would be reported again at every step.
    """
    top = file.fields_as_meant(tuple(one.name for one in FILE.fields), Errors())

    def said(one: Field) -> Any:
        with suppress(ScenarioError):
            return one.read(top, Names((), ()), {})
        return None

    count, manual = min(said(_NODES) or NODE_COUNTS[-1:]), said(_MANUAL)
    protocol = MULTI if str(top.data.get("protocol")).lower().startswith("mu") else SINGLE
    return FileNames(
        tuple(f"n{number}" for number in range(1, count + 1)),
        (said(_INSTANCES) or tuple(sorted(file.words()))) if protocol.has_instances else (),
        bool(file.words() & {"deliver", "fire"}) if manual is None else manual,
        doubtful=set() if isinstance(top.data.get("steps"), list) else file.words(),
        protocol=protocol.name,
    )


def _expectation(values: shapes.Values) -> do.Expectation:
    kinds: dict[str, type[Answer | Knows | Measured | Reply]]
    if "learned" in values:
        kinds = {"answer": Answer, "learned": Knows, "measured": Measured}
    else:
        kinds = {"answer": Reply}
    (what,) = (kind(**values[name]) for name, kind in kinds.items() if values[name])
    return do.Expectation(what, values["fact"] or describe(what))


def describe(what: Answer | Knows | Measured | Reply) -> str:
    """Return the default description of an expectation that has no ``fact``."""
    match what:
        case Reply():
            return describe_reply(what)
        case Answer(of, outcomes, value, yours):
            text = f"the client of {of} is answered {' or '.join(outcomes)}"
            if value is not None:
                text += f" with {value}"
            if yours is not None:
                text += ", its own value" if yours else ", another's value"
            return text
        case Knows(by, _, value):
            return f"{', '.join(by) if by else 'every node'} learned {value}"
        case Measured(row, figure, least, most):
            bounds = [
                *([] if least is None else [f"at least {least:g}"]),
                *([] if most is None else [f"at most {most:g}"]),
            ]
            return f"{row}: {figure} is {' and '.join(bounds)}"
