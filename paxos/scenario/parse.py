"""From plain data, as YAML or JSON give it, to a checked scenario."""

from dataclasses import replace
from typing import Final

from paxos.events.rules import RULEBOOK
from paxos.scenario import contents, shapes
from paxos.scenario import model as do
from paxos.scenario.model import Answer, Knows, Measured, Scenario
from paxos.scenario.patterns import SIGHT
from paxos.scenario.reading import Fields, Names, Node, ScenarioError
from paxos.scenario.shapes import NUMBER, TEXT, TRUTH, Field, choice, listed, record, several
from paxos.scenario.steps import STEPS

NODE_COUNTS = (3, 4, 5, 7, 9)
"""The sizes of cluster; 4 shows what is wrong with even ones, and has no containers."""
RULES = (*RULEBOOK, "liveness")
"""What a scenario with a broken variant may break first."""


def _node_counts(node: Node, _names: Names) -> tuple[int, ...]:
    entries = list(node.items()) if isinstance(node.data, list) else [node]
    counts = tuple(entry.whole(min(NODE_COUNTS), max(NODE_COUNTS)) for entry in entries)
    for entry, count in zip(entries, counts, strict=True):
        if count not in NODE_COUNTS:
            raise entry.error(f"a cluster has 3, 4, 5, 7 or 9 nodes, not {count}")
    if not counts or len(set(counts)) != len(counts):
        raise node.error("this must name one number of nodes, or several different ones")
    return counts


def _check_bounds(given: Fields) -> None:
    if "least" not in given and "most" not in given:
        raise given.error("give `least`, `most` or both")


def _check_expectation(given: Fields) -> None:
    if sum(one.name in given for one in _EXPECTED) != 1:
        raise given.error(f"an expectation is one of {', '.join(one.name for one in _EXPECTED)}")


def _check_file(top: Fields) -> None:
    if "variant" in top and "breaks" not in top:
        raise top.error("'breaks' is missing")
    if "breaks" in top and "variant" not in top:
        raise top["breaks"].error("only a scenario with a `variant` breaks a rule")
    if not top["must_happen"].data:
        raise top["must_happen"].error(
            "say what must happen for a run to have shown anything: a run without it fails"
        )


_ANSWER: Final = record(
    Field("of", TEXT, "The name of the client's operation."),
    Field("outcome", several(choice(do.OUTCOMES)), "How it may end.", kept_as="outcomes"),
    Field("value", TEXT, "The value that the client is told.", None),
    Field("yours", TRUTH, "Whether that is its own.", None),
    Field("reason", TEXT, "A part of the reason that it is given.", None),
)
_KNOWS: Final = record(
    Field("by", shapes.NODES, "Which nodes; else all.", ()),
    Field("value", TEXT, "The chosen value."),
    shapes.IN_INSTANCE,
)
_MEASURED: Final = record(
    Field("row", TEXT, "A row that a step measures."),
    Field("figure", choice(do.FIGURES), "Which of its figures."),
    Field("least", NUMBER, "It is at least this.", None),
    Field("most", NUMBER, "It is at most this.", None),
    check=_check_bounds,
    anyOf=[{"required": ["least"]}, {"required": ["most"]}],
)
_EXPECTED: Final = (
    Field("answer", _ANSWER, "What a client is told.", None),
    Field("learned", _KNOWS, "What nodes know in the end.", None),
    Field("measured", _MEASURED, "The bounds of a figure.", None),
)
_EXPECTATION: Final = record(
    *_EXPECTED,
    Field("fact", TEXT, "The same in words.", ""),
    check=_check_expectation,
    oneOf=[{"required": [one.name]} for one in _EXPECTED],
)
_MUST_HAPPEN: Final = record(
    Field("fact", TEXT, "What happens, in words."),
    Field("lines", SIGHT, "The lines that show it.", kept_as="sight"),
)
_COUNT: Final = shapes.Shape("whole", {"enum": list(NODE_COUNTS)}, _node_counts)
_COUNTS: Final = replace(several(_COUNT, uniqueItems=True), read=_node_counts)
_VERSION: Final = Field("version", shapes.whole(do.VERSION, do.VERSION), "Of the file's format.")
_NODES: Final = Field("nodes", _COUNTS, "How many; it runs on each size.", kept_as="node_counts")
_INSTANCES: Final = Field(
    "instances", several(TEXT, uniqueItems=True), "Their names; else one, fruit.", ("fruit",)
)
_MANUAL: Final = Field("manual", TRUTH, "No message and no timer moves by itself.", False)
FILE: Final = record(
    _VERSION,
    Field("title", TEXT, "What it is about, in one line."),
    Field("predict", TEXT, "What to ask oneself before it runs.", ""),
    _NODES,
    _INSTANCES,
    Field("settings", contents.SETTINGS, "Of its instances, at every node.", ()),
    Field("steps", replace(STEPS, schema={**STEPS.schema, "minItems": 1}), "One verb each."),
    Field("expectations", listed(_EXPECTATION), "What holds in the end."),
    Field("must_happen", listed(_MUST_HAPPEN, minItems=1), "Without it a run has shown nothing."),
    Field("notice", TEXT, "What to look at afterwards."),
    Field("broken_by", several(TEXT), "Broken variants that break what it shows.", ()),
    Field("variant", TEXT, "The broken variant that it runs with.", None),
    Field("breaks", choice(RULES), "What that variant breaks first.", None),
    _MANUAL,
    check=_check_file,
    dependencies={"variant": ["breaks"], "breaks": ["variant"]},
)
"""The fields of a scenario file."""


def parse(name: str, data: object) -> Scenario:
    """Read and check a scenario.

    Args:
        name: what it is called: the file's name without its suffix.
        data: mappings, lists, texts, numbers and truths, as read from the file.

    Raises:
        ScenarioError: the first thing that is wrong, with its place.
    """
    top = Node(data).fields(*(one.name for one in FILE.fields))
    # These say what the others may speak of.
    head = shapes.read_fields((_VERSION, _NODES, _INSTANCES, _MANUAL), top, Names((), ()))
    if len(set(head["instances"])) != len(head["instances"]):
        raise top["instances"].error("two instances have one name")
    members = tuple(f"n{number}" for number in range(1, min(head["node_counts"]) + 1))
    values = FILE.read(Node(data), Names(members, head["instances"], head["manual"]))
    del values["version"]
    actions = [step.action for step in values["steps"]]
    values["expectations"] = tuple(
        _expectation(node, found, actions)
        for node, found in zip(top["expectations"].items(), values["expectations"], strict=True)
    )
    values["must_happen"] = tuple(do.MustHappen(**found) for found in values["must_happen"])
    return Scenario(name, **values)


def _expectation(node: Node, values: shapes.Values, actions: list[do.Action]) -> do.Expectation:
    what: Answer | Knows | Measured
    if values["answer"]:
        what = Answer(**values["answer"])
        if what.of not in {one.name for one in actions if isinstance(one, do.Propose)}:
            reason = f"no step begins an operation {what.of!r}"
            raise ScenarioError((*node.path, "answer", "of"), reason)
    elif values["measured"]:
        what = Measured(**values["measured"])
        if what.row not in {one.row for one in actions if isinstance(one, do.Measure)}:
            reason = f"no step measures a row {what.row!r}"
            raise ScenarioError((*node.path, "measured", "row"), reason)
    else:
        what = Knows(**values["learned"])
    return do.Expectation(what, values["fact"] or describe(what))


def describe(what: Answer | Knows | Measured) -> str:
    """The sentence of an expectation that brings none of its own."""
    match what:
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
