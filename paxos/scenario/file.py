"""The fields of a scenario file, for the parser and for the schema."""

import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from paxos.events.multi.rules import LOG_RULES
from paxos.events.rules import RULEBOOK
from paxos.protocols import ProtocolName
from paxos.quorums import NOT_WITH_MULTI, NOT_WITH_VARIANT, problem_with
from paxos.scenario import contents, end_state, shapes
from paxos.scenario import model as do
from paxos.scenario.multi import fields as multi_fields
from paxos.scenario.multi.replies import REPLY
from paxos.scenario.patterns import PATTERNS
from paxos.scenario.reading import DataNode, Fields, Names
from paxos.scenario.references import OPERATION, ROW
from paxos.scenario.shapes import BOOLEAN, NUMBER, TEXT, Field, choice, listed, record, several
from paxos.scenario.steps import STEPS
from paxos.worlds import WorldName

NODE_COUNTS = (3, 4, 5, 7, 9)
"""The supported cluster sizes. 4 shows the drawback of even sizes, and has no Docker set-up."""
RULES = (*RULEBOOK, "liveness")
"""The allowed values of ``breaks``."""
_SIZES_AS_TEXT: Final = "^ *([0-9]{1,9}) *, *([0-9]{1,9}) *$"
_STEPS_HELP: Final = "The steps to run, in order."
_RELEASE_PATTERN: Final = r"^[0-9]{1,9}\.[0-9]{1,9}\.[0-9]{1,9}$"


def _node_counts(node: DataNode, _names: Names) -> tuple[int, ...]:
    entries = list(node.items()) if isinstance(node.data, list) else [node]
    counts = tuple(entry.integer(min(NODE_COUNTS), max(NODE_COUNTS)) for entry in entries)
    for entry, count in zip(entries, counts, strict=True):
        if count not in NODE_COUNTS:
            raise entry.error(f"a cluster must have 3, 4, 5, 7 or 9 nodes, not {count}")
    if not counts or len(set(counts)) != len(counts):
        raise node.error("give one cluster size, or a list of different ones")
    return counts


def _check_bounds(fields: Fields) -> None:
    if "least" not in fields and "most" not in fields:
        raise fields.error("give `least`, `most` or both")


def _expectation(kinds: tuple[Field, ...], refusals: Mapping[str, str]) -> shapes.Shape:
    """Return the shape of an expectation that has exactly one of these kinds.

    Args:
        refusals: the reason to refuse each kind of the other protocol.
    """
    names = [field.name for field in kinds]

    def check(fields: Fields) -> None:
        if sum(name in fields for name in names) != 1:
            raise fields.error(f"give exactly one of {', '.join(names)}")

    fact = Field("fact", TEXT, "A description of the expectation, for the report.", "")
    shape = record(*kinds, fact, check=check, oneOf=[{"required": [name]} for name in names])

    def read(node: DataNode, file_names: Names) -> shapes.Values:
        for name, reason in refusals.items():
            if isinstance(node.data, Mapping) and name in node.data:
                raise node.at(name).error(f"{name} {reason}")
        values: shapes.Values = shape.read(node, file_names)
        return values

    return replace(shape, read=read)


def _check_file(fields: Fields) -> None:
    if "steps" not in fields and "sandbox" not in fields:
        raise fields.error(f"'steps' is missing. {_STEPS_HELP}")
    if "quorums" in fields and "variant" in fields:
        raise fields["quorums"].error(NOT_WITH_VARIANT)
    if "breaks" in fields and "variant" not in fields and "quorums" not in fields:
        raise fields["breaks"].error(
            "only a scenario with a `variant` or `quorums` may have `breaks`"
        )


def _quorums(node: DataNode, names: Names) -> tuple[int, ...]:
    if names.protocol != ProtocolName.SINGLE:
        raise node.error(NOT_WITH_MULTI)
    match = re.match(_SIZES_AS_TEXT, node.data) if isinstance(node.data, str) else None
    sizes = tuple(map(int, match.groups())) if match else ()
    if problem := problem_with(sizes or node.data, len(names.members)):
        raise node.error(problem)
    return sizes or tuple(size.integer(1, len(names.members)) for size in node.items())


def _release(node: DataNode, _names: Names) -> str:
    if not isinstance(node.data, str) or not re.fullmatch(_RELEASE_PATTERN, node.data):
        raise node.error(f"must be a version such as 0.10.0, not {node.data!r:.40}")
    return node.data


def _seed(node: DataNode, _names: Names) -> int:
    # There is no upper limit, because the fuzzer takes any seed.
    if type(node.data) is not int or node.data < 0:
        raise node.error(f"must be an integer of at least 0, not {node.data!r:.40}")
    return node.data


def _refuse_pre_vote(node: DataNode, _names: Names) -> bool:
    raise node.error("only Multi-Paxos has a pre-vote; add `protocol: multi`, or leave this out")


def _instances(node: DataNode, _names: Names) -> tuple[str, ...]:
    instances = node.texts()
    if len(set(instances)) != len(instances):
        raise node.error("two instances have the same name; rename one")
    return instances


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
        model_name="outcomes",
    ),
    Field("value", TEXT, "The chosen value in the reply.", None),
    Field("yours", BOOLEAN, "Whether the chosen value is the one that this client proposed.", None),
    Field("reason", TEXT, "A substring of the reason in the reply.", None),
)
_LEARNED: Final = record(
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
_EXPECTATION_KINDS: Final = (
    Field("answer", _ANSWER, "The reply that a client must receive.", None),
    Field("learned", _LEARNED, "The value that nodes must have learned by the end.", None),
    Field("measured", _MEASURED, "Bounds on a measured statistic.", None),
    Field("chosen", end_state.CHOSEN, "A value that is chosen, even if no node knows it.", None),
    Field("not_chosen", end_state.NOT_CHOSEN, "A value that is not chosen; `{}` for any.", None),
    Field("acceptor", end_state.ACCEPTOR, "The state on an acceptor's disk.", None),
)
EXPECTATION: Final = _expectation(
    _EXPECTATION_KINDS,
    {"voters": "needs Multi-Paxos (`protocol: multi`), but this is single-decree Paxos"},
)
MUST_HAPPEN: Final = record(
    Field("fact", TEXT, "A description of the events, for the report."),
    Field(
        "lines", PATTERNS, "The events that the log must contain, in order.", model_name="patterns"
    ),
)
_COUNT: Final = shapes.Shape("whole", {"enum": list(NODE_COUNTS)}, _node_counts)
_COUNTS: Final = replace(several(_COUNT, uniqueItems=True), read=_node_counts)
_VERSION: Final = Field(
    "version", shapes.integer(do.VERSION, do.VERSION), "The version of the file format.", do.VERSION
)
NODES: Final = Field(
    "nodes",
    _COUNTS,
    "The number of nodes (default: 5). With a list, the scenario runs once for each size. "
    "Docker does not support 4.",
    (5,),
    model_name="node_counts",
)
INSTANCES: Final = Field(
    "instances",
    replace(several(TEXT, uniqueItems=True), read=_instances),
    "Names for the instances, each of which chooses one value (default: fruit).",
    ("fruit",),
)
MANUAL: Final = Field(
    "manual",
    BOOLEAN,
    "Manual delivery: messages and timers wait for deliver and fire steps.",
    False,
)
_SIZES: Final = listed(shapes.integer(1, max(NODE_COUNTS)), minItems=2, maxItems=2)
QUORUMS: Final = Field(
    "quorums",
    replace(
        _SIZES,
        read=_quorums,
        schema={"anyOf": [_SIZES.schema, {"type": "string", "pattern": _SIZES_AS_TEXT}]},
    ),
    "The quorum sizes of phase 1 and phase 2, as `[4, 2]` or `4,2`, each from 1 to the number of "
    "nodes (default: majorities). Not with variant or Multi-Paxos.",
    None,
)
_PROTOCOL: Final = Field(
    "protocol",
    shapes.member_of(ProtocolName),
    "single for single-decree Paxos (the default), or multi for Multi-Paxos.",
    ProtocolName.SINGLE,
)
_RELEASE: Final = Field(
    "release",
    replace(TEXT, read=_release, schema={"type": "string", "pattern": _RELEASE_PATTERN}),
    "The release that exported the file, such as 2.0.0. The simulator runs Multi-Paxos with that "
    "release's election.",
    None,
)
_PRE_VOTE: Final = Field(
    "pre_vote",
    replace(BOOLEAN, read=_refuse_pre_vote, schema={"not": {}}),
    "Multi-Paxos: whether a node runs the pre-vote before it starts a ballot. Broken variants and "
    "manual delivery never do.",
    None,
)
_WORLD: Final = Field(
    "world", shapes.member_of(WorldName), "The default of `--world` for this file.", None
)
_SEED: Final = Field(
    "seed",
    shapes.Shape("seed", {"type": "integer", "minimum": 0}, _seed),
    "The default of `--seed`, in the simulator.",
    None,
)
_SANDBOX: Final = Field(
    "sandbox",
    # The sandbox validates the content, because it is part of a recipe.
    shapes.Shape(
        "recipe", {"type": "object"}, lambda node, _: dict(node.fields("commands", "limits").data)
    ),
    "The commands of a sandbox run that steps cannot repeat. Only for the simulator. With this "
    "field, steps is optional.",
    None,
)
_STEPS: Final = replace(STEPS, schema={**STEPS.schema, "minItems": 1})
FILE: Final = record(
    _VERSION,
    _RELEASE,
    _PROTOCOL,
    _PRE_VOTE,
    Field("title", TEXT, "A one-line description of the scenario."),
    Field("predict", TEXT, "A question for the reader to answer before the run.", ""),
    _WORLD,
    _SEED,
    NODES,
    QUORUMS,
    INSTANCES,
    Field("settings", contents.SETTINGS, "Protocol settings for the run, on every node.", ()),
    Field("steps", _STEPS, _STEPS_HELP, ()),
    _SANDBOX,
    Field("expectations", listed(EXPECTATION), "Conditions to check after the last step.", ()),
    Field(
        "must_happen",
        replace(listed(MUST_HAPPEN, minItems=1), read=_must_happen),
        "Events that the log must contain. The run fails without them.",
        (),
    ),
    Field("notice", TEXT, "The lesson to print after the run.", ""),
    Field("broken_by", several(TEXT), "Some variants that break the property shown here.", ()),
    Field("variant", TEXT, "The broken variant to run instead of the correct protocol.", None),
    Field(
        "breaks",
        choice(RULES),
        "The rule that the run is expected to violate first. Needs variant, or for agreement, "
        "quorums that need not overlap.",
        None,
    ),
    MANUAL,
    Field(
        "show",
        listed(PATTERNS),
        "Event patterns. The terminal always shows the first events that match each entry, "
        "even when it shortens a long run.",
        (),
    ),
    check=_check_file,
    anyOf=[{"required": ["steps"]}, {"required": ["sandbox"]}],
    dependencies={
        "breaks": {"anyOf": [{"required": ["variant"]}, {"required": ["quorums"]}]},
        "quorums": {"not": {"required": ["variant"]}},
    },
)
"""The fields of a scenario file. Only ``title`` is required, and ``steps`` or ``sandbox``."""

_MULTI_RULES: Final = tuple(dict.fromkeys((*RULES, *LOG_RULES)))
MULTI_EXPECTATION: Final = _expectation(
    (
        Field("answer", REPLY, "The reply that a client must receive.", None),
        Field("voters", several(shapes.NODE), "All voters, in any order.", None),
    ),
    dict.fromkeys(
        ("learned", "measured", "chosen", "not_chosen", "acceptor"),
        "is for single-decree Paxos; in Multi-Paxos check the reply to a `get` with `answer`, "
        "or the events of a slot with `must_happen`",
    ),
)
_MULTI_SHAPES: Final = {
    "pre_vote": BOOLEAN,
    "settings": multi_fields.SETTINGS,
    "steps": multi_fields.with_multi_steps(_STEPS),
    "expectations": listed(MULTI_EXPECTATION),
    "breaks": choice(_MULTI_RULES),
    "quorums": replace(QUORUMS.shape, schema={"not": {}}),
}
MULTI_FILE: Final = record(
    *(
        replace(field, shape=_MULTI_SHAPES.get(field.name, field.shape))
        for field in FILE.fields
        if field is not INSTANCES
    ),
    check=_check_file,
    anyOf=FILE.schema["anyOf"],
    dependencies=FILE.schema["dependencies"],
)
