"""The table of all kinds of steps, which the code calls verbs.

The table drives parsing and writing (:mod:`paxos.scenario.steps`), preconditions
(:mod:`paxos.scenario.obstacles`), the JSON Schema (:mod:`paxos.scenario.schema`), the CLI's step
commands, and the web UI's buttons, which appear in table order. It also says whether a file, a
live run or a recipe may use a step. A new step needs a row here, an action class in the model,
and code that performs the action. The steps of Multi-Paxos are in :mod:`paxos.scenario.multi`.
"""

from dataclasses import replace
from typing import Any, Final

from paxos.events.messages import CARRIED
from paxos.scenario import contents, shapes
from paxos.scenario import model as do
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.patterns import PATTERNS
from paxos.scenario.shapes import (
    BOOLEAN,
    IN_INSTANCE,
    MS,
    NODE,
    NODES,
    TEXT,
    Field,
    integer,
    record,
)
from paxos.scenario.verb import DOWN, PAUSED, RUNNING, UP, Button, Input, Option, Place, Role, Verb

_NODE: Final = Field("node", NODE, "The target node.")
_NODES: Final = Field("nodes", NODES, "The target nodes, or all.")
_AT: Final = Field("at", NODE, "The node that receives the client request.")
_FROM: Final = Field("from", NODES, "Match only these senders (default: any).", (), "sources")
_TO: Final = Field("to", NODES, "Match only these receivers (default: any).", ())
_KINDS: Final = Field(
    "kinds",
    shapes.several(shapes.choice(do.MESSAGE_KINDS)),
    "Match only these message kinds (default: any).",
    (),
)
_PERCENT: Final = Field(
    "percent", integer(1, 100), "The percentage of matching messages to affect.", 100
)
_MESSAGE: Final = Field("message", TEXT, "The ID of the event that sent it, such as n1/1/20.")

_WAY: Final = "[{kinds}|messages][ from {from}][ to {to}]"
_WITH_BALLOT: Final = tuple(Option(kind, kind) for kind, has in CARRIED.items() if has)
_ASK_PERCENT: Final = Input("percent", "Percent", first="100")
_YES_OR_NO: Final = (Option("yes", "yes", value=True), Option("no", "no", value=False))
_SCHEMES: Final = (
    Option("rounds", "round and node"),
    Option("interleaved", "interleaved"),
    Option("ranges", "a range for each"),
)
_DISK_FAULTS: Final = (
    Option(
        "fail_sync", "Fail its next sync", "The next fdatasync fails, and the node exits.", needs=UP
    ),
    Option(
        "tear",
        "Tear its last write",
        "The next power loss keeps part of the unsynced data.",
        needs=UP,
    ),
    Option(
        "corrupt",
        "Corrupt a byte",
        "Changes a byte of the last record. The node must be down.",
        needs=(DOWN,),
    ),
    Option(
        "lose",
        "Lose its disk",
        "Empties the state directory. The node must be down.",
        needs=(DOWN,),
    ),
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


def _process(
    name: str, does: str, needs: tuple[str, ...], template: str = "", **button: Any
) -> Verb:
    """Define a step that acts on node processes."""
    return Verb(
        name,
        Role.FAULT if RUNNING in needs else Role.REPAIR,
        does,
        _NODES,
        do.Command,
        {"verb": name},
        template=f"{template or name} {{nodes}}",
        button=Button("node", _label(name), **button),
        needs=needs,
    )


def _cut(name: str, does: str, content: Field, template: str, button: Button) -> Verb:
    """Define a step that cuts links. The cut is named after the step.

    Its argument must be one node or a flat list of nodes, because a live run names the cut after
    it, as in ``isolate n3``. A new step of this kind needs:

    - a shape like ``ISOLATED`` in ``paxos/scenario/contents.py``, whose ``read`` turns the argument
      into the groups of nodes that can still communicate, and whose ``write`` does the reverse;
    - its name in ``LINK_FAULTS`` (``paxos/events/faults.py``), and in ``PARTITION_FAULTS``
      (``web/log/partitions.js``);
    - its name beside ``isolate`` in ``web/app/commands.js`` and ``web/words.js``, so that the web
      UI can heal and label it. No test checks these two.

    The event's ``targets`` are all nodes that lose a link, unless ``_log_cut`` in
    ``paxos/runner/faults.py`` chooses others.
    """
    groups = replace(content, model_name="groups")
    fixed = {"fault": name, "name": name}
    return Verb(name, Role.FAULT, does, groups, do.Cut, fixed, template, button, manual=False)


def _rule(name: str, does: str, template: str, *own: Field, ask: tuple[Input, ...] = ()) -> Verb:
    """Define a step that adds a message filter rule."""
    content = record(
        Field("name", TEXT, "A name for this message filter, used by release and heal."),
        _FROM,
        _TO,
        _KINDS,
        Field("instance", shapes.INSTANCE, "Match only this instance (default: any).", None),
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
    return Verb(name, Role.FAULT, does, content, do.GateRule, fixed, template, button, manual=False)


def _in_flight(
    name: str, does: str, template: str, content: shapes.Shape | Field = _MESSAGE
) -> Verb:
    """Define a step for one message in flight, which only the sandbox can identify."""
    return Verb(
        name, Role.FAULT, does, content, template=template, manual=False, only=(Place.RECIPE,)
    )


def _setting(name: str, label: str, options: tuple[Option, ...] = ()) -> Input:
    (field,) = (setting for setting in contents.SETTINGS.fields if setting.name == name)
    return Input(name, label, options, blank="as it is", hint="" if options else field.help)


IN_FLIGHT: Final = (
    _in_flight("drop_message", "Drop one message.", "drop the message {message}"),
    _in_flight(
        "delay_message",
        "Delay one message.",
        "delay the message {message} by {delay_ms} ms",
        record(_MESSAGE, Field("delay_ms", MS, "The delay in milliseconds.")),
    ),
    _in_flight("duplicate_message", "Duplicate one message.", "duplicate the message {message}"),
    _in_flight("deliver_message", "Deliver one message now.", "deliver the message {message} now"),
)

_TABLE: Final = (
    Verb(
        "propose",
        Role.COMMAND,
        "Propose a value at a node, as a client.",
        record(
            Field(
                "name",
                TEXT,
                "A name for the proposal (default: its value).",
                lambda of, _: of["value"],
            ),
            _AT,
            Field("value", TEXT, "The value to propose."),
            IN_INSTANCE,
            # With manual delivery, no reply can arrive until later steps deliver the messages.
            Field(
                "background",
                BOOLEAN,
                "Do not wait for the reply (default: true only with manual delivery).",
                lambda _, names: names.manual,
            ),
            Field("timeout_ms", MS, "How long the client waits for the reply.", 30_000),
        ),
        do.Propose,
        template="ask {at} to have '{value}' chosen",
        button=Button("node", "Propose…", shown=UP),
    ),
    Verb(
        "await",
        Role.WAITS,
        "Wait for the replies to background proposals.",
        Field("names", shapes.several(TEXT), "The names of the proposals."),
        do.Await,
    ),
    Verb(
        "wait",
        Role.WAITS,
        "Wait until the log contains matching events.",
        Field(
            "lines",
            PATTERNS,
            "A pattern, or several that must match in order.",
            model_name="patterns",
        ),
        do.Wait,
    ),
    Verb(
        "learned",
        Role.WAITS,
        "Wait until nodes have learned the chosen value.",
        record(
            Field("by", NODES, "The nodes to wait for (default: all).", ()),
            Field("value", TEXT, "The value that they must learn (default: any).", None),
            IN_INSTANCE,
            Field("row", TEXT, "Wait for every instance of this measured row instead.", None),
        ),
        do.Learned,
    ),
    _process(
        "kill",
        "Kill nodes with SIGKILL. Their disks are kept.",
        UP,
        hint="The node loses its memory and keeps its disk.",
        confirmed=True,
    ),
    _process("start", "Start nodes that are down.", (DOWN,)),
    _process(
        "pause",
        "Freeze nodes without losing their memory.",
        (RUNNING,),
        hint="The node freezes and keeps its memory. This is not a crash.",
    ),
    _process("resume", "Resume paused nodes.", (PAUSED,)),
    _process(
        "stop",
        "Shut nodes down cleanly with SIGTERM.",
        (RUNNING,),
        hint="The node finishes its current work and exits, losing its memory.",
        confirmed=True,
    ),
    Verb(
        "restart",
        Role.FAULT,
        "Stop nodes and start them again.",
        _NODES,
        template="restart {nodes}",
        button=Button(
            "node",
            "Restart",
            "The node stops and starts again, losing its memory.",
            confirmed=True,
        ),
        needs=(RUNNING,),
        only=(Place.LIVE, Place.RECIPE),
        stands_for=("stop", "start"),
    ),
    _process(
        "power_loss",
        "Kill nodes and discard their unsynced writes.",
        UP,
        template="cut the power of",
        hint="The node loses its memory and its unsynced writes.",
        confirmed=True,
    ),
    _cut(
        "partition",
        "Partition the network into groups of nodes.",
        Field("groups", contents.SIDES, "The groups. A node in two groups can reach both."),
        "partition {groups}",
        Button("network", "Partition…"),
    ),
    _cut(
        "isolate",
        "Cut every link of one node.",
        Field("node", contents.ISOLATED, "The node to isolate."),
        "isolate {node}",
        Button("node", "Isolate", "Cuts every link of this node."),
    ),
    _cut(
        "cut",
        "Cut the link between two nodes.",
        Field("ends", contents.LINK, "The two nodes."),
        "cut the link between {ends}",
        Button("network", "Cut a link…"),
    ),
    Verb(
        "heal",
        Role.REPAIR,
        "Remove network faults.",
        Field(
            "names",
            shapes.or_word(shapes.several(TEXT), shapes.ALL, (), "the network"),
            "Fault names, or all. A message filter has the name that you gave it; the other "
            "faults are named partition, isolate and cut, unless their step has a name.",
        ),
        do.Heal,
        template="heal {names}",
        button=Button("network", "Heal all"),
        manual=False,
    ),
    _rule(
        "drop",
        "Drop a percentage of messages.",
        "drop {percent} % of " + _WAY,
        replace(_PERCENT, default=shapes.REQUIRED),
        ask=(_ASK_PERCENT,),
    ),
    _rule(
        "delay",
        "Delay messages.",
        "delay " + _WAY + " by {delay_ms} ms",
        Field("delay_ms", MS, "The minimum delay in milliseconds."),
        Field(
            "delay_most_ms",
            MS,
            "The maximum delay (default: the minimum).",
            lambda of, _: of["delay_ms"],
        ),
        ask=(Input("delay_ms", "Milliseconds", first="50"),),
    ),
    _rule(
        "duplicate",
        "Deliver messages more than once.",
        "duplicate {percent} % of " + _WAY,
        _PERCENT,
        Field("copies", integer(1, 9), "The number of extra copies.", 1),
        ask=(_ASK_PERCENT,),
    ),
    _rule(
        "reorder",
        "Swap a message with the next one on the same link.",
        "reorder {percent} % of " + _WAY,
        _PERCENT,
        Field("delay_most_ms", MS, "How many milliseconds a message waits for the next one."),
        ask=(_ASK_PERCENT, Input("delay_most_ms", "Milliseconds", first="50", key="delay_ms")),
    ),
    _rule("hold", "Hold messages until they are released.", "hold " + _WAY),
    _rule("cut_one_way", "Drop all messages in one direction only.", "lose " + _WAY),
    Verb(
        "release",
        Role.REPAIR,
        "Release held messages.",
        record(
            Field("name", TEXT, "The name of the hold filter."),
            Field(
                "first",
                integer(1, 10_000),
                "Release only this many, oldest first, and keep the filter "
                "(default: release all and remove it).",
                None,
            ),
            _KINDS,
            _FROM,
            _TO,
            check=contents.check_release,
            dependencies={name: ["first"] for name in contents.CHOOSING},
        ),
        do.Release,
        template="[release {first} of {name}|release {name}]",
        button=Button("network", "Release…"),
        manual=False,
    ),
    Verb(
        "deliver",
        Role.MANUAL,
        "Deliver the oldest pending message that matches.",
        contents.MESSAGE,
        do.Deliver,
        template="deliver the {kind} from {from} to {to}[ again{again?}]",
        manual=True,
        instead="hold messages and release them one at a time",
    ),
    Verb(
        "fire",
        Role.MANUAL,
        "Fire a node's newest timer of the given kind.",
        record(
            _NODE,
            Field(
                "timer",
                shapes.choice(do.TIMERS),
                "The kind of timer; patience is the phase timeout.",
            ),
            IN_INSTANCE,
        ),
        do.Fire,
        template="fire {node}'s timer '{timer}'",
        manual=True,
        instead="hold or drop messages until a node's phase timeout expires",
    ),
    Verb(
        "next_round",
        Role.COMMAND,
        "Choose the round of a node's next ballot.",
        record(
            _NODE,
            Field(
                "round",
                integer(0, 1_000_000_000),
                "The round. It must be above every round that the node has used, skipped or seen "
                "in a Nack, and the number scheme must allow it. The choice also applies to a "
                "retry. A restart cancels it, as does a Nack that reports this round or a higher one.",
            ),
            IN_INSTANCE,
        ),
        do.NextRound,
        template="set {node}'s next round to {round}",
        needs=(RUNNING,),
    ),
    Verb(
        "disk_fault",
        Role.FAULT,
        "Inject a disk fault: failed sync, torn write, corruption or loss.",
        record(
            _NODE,
            Field(
                "fault",
                shapes.choice(do.DISK_FAULTS),
                "fail_sync makes the next sync fail. tear makes the next power loss keep part of "
                "the unsynced data. The others need a node that is down: corrupt changes a byte "
                "of the last record, lose empties the state directory, and recover (simulator "
                "only) replaces a corrupt or lost disk and makes the node non-voting.",
            ),
        ),
        do.DiskFault,
        template="{fault} at {node}",
        button=Button(
            "node", "Disk…", inputs=(Input("fault", "What", _DISK_FAULTS),), confirmed=True
        ),
    ),
    Verb(
        "failpoint",
        Role.FAULT,
        "Make a node crash when it next reaches a given point.",
        record(
            _NODE,
            Field(
                "point",
                shapes.choice(do.FAILPOINTS),
                "Where to crash. after_reply is after the last message that an input causes.",
            ),
            Field(
                "kind",
                TEXT,
                "Crash only on this kind of input or, for between_sends, "
                "of outgoing message (default: any).",
                "",
            ),
            IN_INSTANCE,
            Field(
                "power", BOOLEAN, "Crash by power loss, which also discards unsynced writes.", False
            ),
        ),
        do.Failpoint,
        template="[cut the power of{power?}|kill] {node} {point}[ of a {kind}]",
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
    Verb(
        "exits",
        Role.WAITS,
        "Wait until a node exits on a failpoint or disk error.",
        contents.EXIT,
        do.Exits,
    ),
    Verb(
        "refuses",
        Role.WAITS,
        "Start a node and expect it to reject its damaged disk.",
        _NODE,
        do.Refuses,
    ),
    Verb(
        "configure",
        Role.COMMAND,
        "Change protocol settings on all running nodes.",
        Field("settings", contents.SETTINGS, "The settings to change."),
        do.Configure,
        template="set {settings} at every node",
        button=Button(
            "all",
            "Settings…",
            inputs=(
                _setting("number_scheme", "Ballot numbering", _SCHEMES),
                _setting("patience_ms", "Phase timeout (ms)"),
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
        "Propose many values and report their success rate and latency.",
        record(
            Field("row", TEXT, "A name for this row of the results table."),
            _AT,
            Field("proposals", integer(1, 1_000), "The number of proposals."),
            Field(
                "every_ms",
                integer(0, 10_000),
                "The interval between proposals. With 0, each waits for the previous reply.",
                0,
            ),
            Field("timeout_ms", MS, "How long each client waits for its reply.", 5_000),
        ),
        do.Measure,
        manual=False,
    ),
    Verb(
        "by_hand",
        Role.MANUAL,
        "Switch to manual delivery.",
        Field("on", BOOLEAN, "Always true."),
        template="switch to manual delivery",
        button=Button(
            "all",
            "Manual delivery",
            "From now on, messages wait until you deliver them and timers until you fire them.",
        ),
        manual=False,
        only=(Place.RECIPE,),
    ),
    *IN_FLIGHT,
)

VERBS: Final = {verb.name: verb for verb in _TABLE}
WAITS: Final = tuple(verb.name for verb in _TABLE if verb.role is Role.WAITS)
FILTERS: Final = tuple(verb.name for verb in _TABLE if verb.action is do.GateRule)


def allowed(place: Place) -> dict[str, Verb]:
    """Return the steps that a context allows, by name."""
    return {name: verb for name, verb in VERBS.items() if place in verb.places}


def verb_of(action: do.Action) -> Verb:
    """Return the kind of step to which an action belongs."""
    return next(verb for verb in (*_TABLE, *MULTI_VERBS.values()) if verb.makes(action))
