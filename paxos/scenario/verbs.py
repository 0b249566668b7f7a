"""Every verb of a step, said once.

From this table a step is read and written (:mod:`paxos.scenario.steps`), allowed in a file, a
live run or a recipe, held against the nodes (:mod:`paxos.scenario.obstacles`), described to
editors (:mod:`paxos.scenario.schema`), and told and offered on the page, in the order in which
it stands here. A new verb needs a row, its action in the model, and whoever carries that out.
"""

from dataclasses import replace
from typing import Any, Final

from paxos.scenario import contents, shapes
from paxos.scenario import model as do
from paxos.scenario.patterns import SIGHT
from paxos.scenario.shapes import IN_INSTANCE, MS, NODE, NODES, TEXT, TRUTH, Field, record, whole
from paxos.scenario.verb import DOWN, PAUSED, RUNNING, UP, Button, Input, Option, Place, Role, Verb

_NODE: Final = Field("node", NODE, "Which node.")
_NODES: Final = Field("nodes", NODES, "Which nodes, or all.")
_AT: Final = Field("at", NODE, "The node that is asked.")
_FROM: Final = Field("from", NODES, "Messages from these nodes; else from any.", (), "sources")
_TO: Final = Field("to", NODES, "Messages to these nodes; else to any.", ())
_KINDS: Final = Field(
    "kinds", shapes.several(shapes.choice(do.MESSAGE_KINDS)), "These kinds; else every kind.", ()
)
_PERCENT: Final = Field("percent", whole(1, 100), "The share of the messages that it hits.", 100)
_MESSAGE: Final = Field("message", TEXT, "The line that sent it, n1/1/20 say.")

_WAY: Final = "[{kinds}|messages][ from {from}][ to {to}]"
_WITH_BALLOT: Final = tuple(Option(kind, kind) for kind, has in do.CARRIED.items() if has)
_ASK_PERCENT: Final = Input("percent", "Percent", first="100")
_YES_OR_NO: Final = (Option("yes", "yes", value=True), Option("no", "no", value=False))
_SCHEMES: Final = (
    Option("rounds", "round and node"),
    Option("interleaved", "interleaved"),
    Option("ranges", "a range for each"),
)
_DISK_FAULTS: Final = (
    Option("fail_sync", "Fail its next sync", "The next fdatasync fails, and the node must end."),
    Option("tear", "Tear its last write", "Of what its next power loss takes, a first part stays."),
    Option(
        "corrupt", "Corrupt a byte", "A byte of its last record is another. The node must be down."
    ),
    Option("lose", "Lose its disk", "Its directory is empty. The node must be down."),
)
_FAILPOINTS: Final = (
    Option("before_write", "Before its next write"),
    Option("before_sync", "Before its next sync"),
    Option("after_sync", "After its next sync"),
    Option("between_sends", "Between two messages"),
    Option("after_reply", "After its next reply"),
)
_CRASHES: Final = (Option("kill", "kill", value=False), Option("power", "power loss", value=True))


def _label(name: str) -> str:
    return name.replace("_", " ").capitalize()


def _process(name: str, does: str, needs: tuple[str, ...], told: str = "", **button: Any) -> Verb:
    """A verb for the processes of some nodes."""
    return Verb(
        name,
        Role.FAULT if RUNNING in needs else Role.REPAIR,
        does,
        _NODES,
        do.Command,
        {"verb": name},
        told=f"{told or name} {{nodes}}",
        button=Button("node", _label(name), **button),
        needs=needs,
    )


def _cut(name: str, does: str, content: Field, told: str, button: Button) -> Verb:
    """A verb that cuts links; the cut is called as the verb is."""
    groups, fixed = replace(content, kept_as="groups"), {"fault": name, "name": name}
    return Verb(name, Role.FAULT, does, groups, do.Cut, fixed, told, button, manual=False)


def _rule(name: str, does: str, told: str, *own: Field, ask: tuple[Input, ...] = ()) -> Verb:
    """A verb that puts a rule of the gates in force."""
    content = record(
        Field("name", TEXT, "Names the rule for release and heal."),
        _FROM,
        _TO,
        _KINDS,
        Field("instance", shapes.INSTANCE, "Messages of this instance; else of every one.", None),
        *own,
        check=contents.check_delay,
    )
    way = (
        Input("kinds", "Kind", _WITH_BALLOT, blank="every kind"),
        Input("from", "From", blank="any node"),
        Input("to", "To", blank="any node"),
    )
    fixed = {"action": name.removesuffix("_one_way")}
    button = Button("rule", _label(name), inputs=(*way, *ask))
    return Verb(name, Role.FAULT, does, content, do.GateRule, fixed, told, button, manual=False)


def _in_flight(name: str, does: str, told: str, content: shapes.Shape | Field = _MESSAGE) -> Verb:
    """A verb for one message in flight, which only the sandbox can name."""
    return Verb(name, Role.FAULT, does, content, told=told, manual=False, only=(Place.RECIPE,))


def _setting(name: str, label: str, options: tuple[Option, ...] = ()) -> Input:
    (field,) = (one for one in contents.SETTINGS.fields if one.name == name)
    return Input(name, label, options, blank="as it is", hint="" if options else field.help)


IN_FLIGHT: Final = (
    _in_flight("drop_message", "Lose one message.", "drop the message {message}"),
    _in_flight(
        "delay_message",
        "Let one message arrive later.",
        "delay the message {message} by {delay_ms} ms",
        record(_MESSAGE, Field("delay_ms", MS, "How much later.")),
    ),
    _in_flight("duplicate_message", "Double one message.", "duplicate the message {message}"),
    _in_flight("deliver_message", "Let one message arrive.", "deliver the message {message} now"),
)

_TABLE: Final = (
    Verb(
        "propose",
        Role.COMMAND,
        "A client asks a node to have a value chosen.",
        record(
            Field("name", TEXT, "Names the operation; else its value.", lambda of, _: of["value"]),
            _AT,
            Field("value", TEXT, "What the client wants."),
            IN_INSTANCE,
            # By hand no answer comes before the steps that bring it about.
            Field(
                "background",
                TRUTH,
                "Go on without the answer, as a manual scenario does unless this is false.",
                lambda _, names: names.manual,
            ),
            Field("timeout_ms", MS, "How long the client waits for its answer.", 30_000),
        ),
        do.Propose,
        told="ask {at} to have '{value}' chosen",
        button=Button("node", "Propose…", shown=UP),
    ),
    Verb(
        "await",
        Role.WAITS,
        "Wait for the answers to clients in the background.",
        Field("names", shapes.several(TEXT), "The names of their operations."),
        do.Await,
    ),
    Verb(
        "wait",
        Role.WAITS,
        "Wait until the log shows some lines.",
        Field("lines", SIGHT, "A pattern, or several that follow one another.", kept_as="sight"),
        do.Wait,
    ),
    Verb(
        "learned",
        Role.WAITS,
        "Wait until nodes know a chosen value.",
        record(
            Field("by", NODES, "Which nodes; else all.", ()),
            Field("value", TEXT, "Which value; else any.", None),
            IN_INSTANCE,
            Field("row", TEXT, "In every instance of this measured row instead.", None),
        ),
        do.Learned,
    ),
    _process(
        "kill",
        "End processes at once.",
        UP,
        hint="Its memory is lost, its disk stays.",
        confirmed=True,
    ),
    _process("start", "Start nodes that are down.", (DOWN,)),
    _process(
        "pause",
        "Let processes stand still.",
        (RUNNING,),
        hint="It stands still and keeps its memory. This is no crash.",
    ),
    _process("resume", "End a pause.", (PAUSED,)),
    _process(
        "stop",
        "Ask processes to end.",
        (RUNNING,),
        hint="It may finish what it does, then its memory is lost.",
        shown=UP,
        confirmed=True,
    ),
    Verb(
        "restart",
        Role.FAULT,
        "Stop nodes and start them again.",
        _NODES,
        told="restart {nodes}",
        button=Button(
            "node",
            "Restart",
            "It is stopped and started again: its memory is lost.",
            shown=UP,
            confirmed=True,
        ),
        only=(Place.LIVE, Place.RECIPE),
        stands_for=("stop", "start"),
    ),
    _process(
        "power_loss",
        "Undo what was not synced, and end the processes.",
        UP,
        told="cut the power of",
        hint="Its memory is lost, and what was not synced to its disk.",
        confirmed=True,
    ),
    _cut(
        "partition",
        "Cut the links between groups of nodes.",
        Field("groups", contents.SIDES, "Who can still talk; a node in two groups is a bridge."),
        "part {groups}",
        Button("network", "Partition…"),
    ),
    _cut(
        "isolate",
        "Cut every link of one node.",
        Field("node", contents.ISOLATED, "Which node."),
        "isolate {node}",
        Button("node", "Isolate", "Every cable of it is cut."),
    ),
    _cut(
        "cut",
        "Cut one link.",
        Field("ends", contents.LINK, "The two nodes at its ends."),
        "cut the cable between {ends}",
        Button("network", "Cut a cable…"),
    ),
    Verb(
        "heal",
        Role.REPAIR,
        "End faults of the network.",
        Field(
            "names",
            shapes.or_word(shapes.several(TEXT), shapes.ALL, (), "the network"),
            "Which faults, or all. A partition, isolate or cut is called as its verb is.",
        ),
        do.Heal,
        told="heal {names}",
        button=Button("network", "Heal all"),
        manual=False,
    ),
    _rule(
        "drop",
        "Lose a share of the messages.",
        "drop {percent} % of " + _WAY,
        replace(_PERCENT, default=shapes.REQUIRED),
        ask=(_ASK_PERCENT,),
    ),
    _rule(
        "delay",
        "Let messages arrive later.",
        "delay " + _WAY + " by {delay_ms} ms",
        Field("delay_ms", MS, "The shortest delay."),
        Field("delay_most_ms", MS, "The longest; else the same.", lambda of, _: of["delay_ms"]),
        ask=(Input("delay_ms", "Milliseconds", first="50"),),
    ),
    _rule(
        "duplicate",
        "Let messages arrive more than once.",
        "duplicate {percent} % of " + _WAY,
        _PERCENT,
        Field("copies", whole(1, 9), "How many times more.", 1),
        ask=(_ASK_PERCENT,),
    ),
    _rule(
        "reorder",
        "Let a message wait for the next one on its way, which passes first.",
        "reorder {percent} % of " + _WAY,
        _PERCENT,
        Field("delay_most_ms", MS, "How long it waits at most."),
        ask=(_ASK_PERCENT, Input("delay_most_ms", "Milliseconds", first="50", key="delay_ms")),
    ),
    _rule("hold", "Keep messages back until they are released.", "hold " + _WAY),
    _rule("cut_one_way", "Lose every message on a way, and none on the way back.", "lose " + _WAY),
    Verb(
        "release",
        Role.REPAIR,
        "Let held messages go on.",
        record(
            Field("name", TEXT, "The rule that holds them."),
            Field("first", whole(1, 10_000), "So many; else all, and the rule ends.", None),
            _KINDS,
            _FROM,
            _TO,
            check=contents.check_release,
            dependencies={name: ["first"] for name in contents.CHOOSING},
        ),
        do.Release,
        told="[let {first} of {name} go|release {name}]",
        button=Button("network", "Release…"),
        manual=False,
    ),
    Verb(
        "deliver",
        Role.BY_HAND,
        "Give the oldest such message that waits to its addressee.",
        contents.MESSAGE,
        do.Deliver,
        told="deliver the {kind} from {from} to {to}[ again{again?}]",
        manual=True,
        instead="hold messages, and release the first of them",
    ),
    Verb(
        "fire",
        Role.BY_HAND,
        "Let the newest such timer run out.",
        record(_NODE, Field("timer", shapes.choice(do.TIMERS), "Which timer."), IN_INSTANCE),
        do.Fire,
        told="let {node}'s timer '{timer}' run out",
        manual=True,
        instead="hold or drop messages until a node's patience runs out",
    ),
    Verb(
        "disk_fault",
        Role.FAULT,
        "Let a disk do what disks do.",
        record(
            _NODE,
            Field(
                "fault",
                shapes.choice(do.DISK_FAULTS),
                "fail_sync: its next sync fails. tear: of what its next power loss takes, a first "
                "part stays. At a node that is down, corrupt: a byte of its last record is another; "
                "lose: its directory is empty; recover (simulator only): a corrupt or lost disk is "
                "replaced by one without a vote.",
            ),
        ),
        do.DiskFault,
        told="{fault} at {node}",
        button=Button(
            "node", "Disk…", inputs=(Input("fault", "What", _DISK_FAULTS),), confirmed=True
        ),
    ),
    Verb(
        "failpoint",
        Role.FAULT,
        "Let a node kill itself when it next comes to a point.",
        record(
            _NODE,
            Field(
                "point",
                shapes.choice(do.FAILPOINTS),
                "Where; after_reply: the last message of a step is out.",
            ),
            Field("kind", TEXT, "At this kind of input, or of message sent; else at any.", ""),
            IN_INSTANCE,
            Field("power", TRUTH, "It is a power loss that strikes, not a kill.", False),
        ),
        do.Failpoint,
        told="[cut the power of{power?}|kill] {node} {point}[ of a {kind}]",
        button=Button(
            "node",
            "Crash at…",
            inputs=(
                Input("point", "When", _FAILPOINTS),
                Input("kind", "Kind", _WITH_BALLOT, blank="every kind"),
                Input("power", "How", _CRASHES, key="crash"),
            ),
        ),
        needs=UP,
    ),
    Verb("exits", Role.WAITS, "Wait until a node has ended by itself.", contents.EXIT, do.Exits),
    Verb(
        "refuses",
        Role.WAITS,
        "Start a node that must refuse its disk.",
        _NODE,
        do.Refuses,
    ),
    Verb(
        "configure",
        Role.COMMAND,
        "Change settings at every node that runs.",
        Field("settings", contents.SETTINGS, "Those that change."),
        do.Configure,
        told="set {settings} at every node",
        button=Button(
            "all",
            "Settings…",
            inputs=(
                _setting("number_scheme", "Numbers", _SCHEMES),
                _setting("patience_ms", "Patience (ms)"),
                _setting("backoff", "Back off", _YES_OR_NO),
                _setting("backoff_base_ms", "First wait (ms)"),
                _setting("backoff_most_ms", "Longest wait (ms)"),
                _setting("own_ballots", "Own ballots", _YES_OR_NO),
            ),
        ),
    ),
    Verb(
        "measure",
        Role.WAITS,
        "Propose many values, each in an instance of its own, and measure.",
        record(
            Field("row", TEXT, "Names the row of the table of figures."),
            _AT,
            Field("proposals", whole(1, 1_000), "How many values."),
            Field("every_ms", whole(0, 10_000), "The clients' pace; 0: one after another.", 0),
            Field("timeout_ms", MS, "How long each client waits.", 5_000),
        ),
        do.Measure,
        manual=False,
    ),
    Verb(
        "by_hand",
        Role.BY_HAND,
        "From now on nothing moves by itself.",
        Field("on", TRUTH, "Always true."),
        told="let every message and every timer wait for a hand",
        button=Button(
            "all",
            "By hand",
            "From here on every message and every timer waits until you let it go.",
        ),
        manual=False,
        only=(Place.RECIPE,),
    ),
    *IN_FLIGHT,
)

VERBS: Final = {verb.name: verb for verb in _TABLE}
WAITS: Final = tuple(verb.name for verb in _TABLE if verb.role is Role.WAITS)


def allowed(place: Place) -> dict[str, Verb]:
    """The verbs that may be given there, by name."""
    return {name: verb for name, verb in VERBS.items() if place in verb.places}


def verb_of(action: do.Action) -> Verb:
    """The verb by which an action is said."""
    return next(verb for verb in VERBS.values() if verb.makes(action))


def for_page() -> list[dict[str, Any]]:
    """``verbs.json``: all that can be commanded."""
    return [verb.as_json() for verb in VERBS.values() if verb.role is not Role.WAITS]
