"""Fixes that a student might try in each repair exercise: wrong ones, and correct ones unlike ours.

Exercises that edit the same handler share their fixes.
"""

from textwrap import indent
from typing import NamedTuple


class Fixes(NamedTuple):
    """Source code by a short description."""

    correct: dict[str, str]
    wrong: dict[str, str]


FIXES: dict[str, Fixes] = {}
"""The fixes by variant."""


def add(variants, header, correct, wrong):
    """Record function bodies as fixes of the variants, whose names are separated by spaces."""

    def sources(bodies):
        return {name: f"{header}:\n{indent(body, '    ')}\n" for name, body in bodies.items()}

    FIXES.update(dict.fromkeys(variants.split(), Fixes(sources(correct), sources(wrong))))


NOTHING = {"does nothing": "return self, []"}


def _accept(rejects="b < self.promised", promise="max(b, self.promised)", effects="write, reply"):
    return f"""\
b, old = message.ballot, self.accepted
if {rejects}:
    return self, [self._nack(source, b)]
new = replace(self, promised={promise}, accepted=Proposal(b, message.value))
write, reply = new._persist(), Send(source, Accepted(self.instance, b, message.value))
return new, [{effects}]"""


add(
    "accept-below-promise promise-not-raised strict-accept accepts-once",
    "def on_accept(self, source, message)",
    {
        "compares with both ballots": _accept(
            "b < self.promised or (old and b < old.ballot)", "self.promised"
        ),
        "accepts only the promised ballot": _accept("b != self.promised"),
        "sends no Nack": _accept().replace("self._nack(source, b)", ""),
    },
    NOTHING
    | {
        "compares rounds only": _accept("b.round < self.promised.round"),
        "compares with the accepted ballot": _accept("old and b < old.ballot"),
        "leaves the promise": _accept(promise="self.promised"),
        "raises only the first promise": _accept(promise="self.promised if old else b"),
        "keeps its first value": _accept("b < self.promised or old and old.value != message.value"),
        "replies first": _accept(effects="reply, write"),
    },
)


def _prepare(report="old", rejects="b < self.promised", effects="new._persist(), reply"):
    return f"""\
b, old = message.ballot, self.accepted
if {rejects}:
    return self, [self._nack(source, b)]
new, reply = replace(self, promised=b), Send(source, Promise(self.instance, b, {report}))
return new, [{effects}]"""


add(
    "promise-omits-accepted promised-as-accepted",
    "def on_prepare(self, source, message)",
    {
        "rejects a repeated Prepare": _prepare(rejects="b <= self.promised"),
        "reports only lower ballots": _prepare(
            "old if old and old.ballot < b else None", "b <= self.promised"
        ),
    },
    NOTHING
    | {
        "reports the new ballot": _prepare("old and Proposal(b, old.value)"),
        "reports once": _prepare("old if old and old.ballot == self.promised else None"),
        "rejects after accepting": _prepare(rejects="old or b < self.promised"),
        "compares rounds only": _prepare(rejects="b.round < self.promised.round"),
        "does not write": _prepare(effects="reply"),
    },
)


def _begin(before="self", keeps="True"):
    return f"new, effects = Proposer.begin({before})\nreturn new, [e for e in effects if {keeps}]"


add(
    "skips-phase-1 number-shared",
    "def begin(self)",
    {"skips a round": _begin("replace(self, last_round=max(self.last_round, 0) + 1)")},
    NOTHING
    | {
        "does not write the round": _begin(keeps="not isinstance(e, Persist)"),
        "sets no timer": _begin(keeps="not isinstance(e, SetTimer)"),
        "fixed round": _begin("replace(self, last_round=-1, highest=Ballot.ZERO)"),
        "asks a fixed majority": _begin(keeps="getattr(e, 'to', 0) <= self.config.quorum"),
    },
)


def _report(key):
    return (
        f"return max((r for r in self.promises if r.accepted), key=lambda r: {key}, default=None)"
    )


add(
    "ignore-accepted lowest-report most-reported",
    "def highest_report(self)",
    {"last of the highest": _report("(r.accepted.ballot, r.node)")},
    {
        "does nothing": "return None",
        "first": _report("-r.node"),
        "last": _report("r.node"),
        "lowest": _report("r.accepted.ballot").replace("max", "min"),
        "by value": _report("r.accepted.value"),
        "by round": _report("r.accepted.ballot.round"),
        "by ballot as text": _report("str(r.accepted.ballot)"),
    },
)


def _promise(
    ballot="message.ballot == self.ballot",
    phase="self.phase is Phase.PREPARING",
    is_new="all(r.node != source for r in self.promises)",
    needed="self.config.quorum",
):
    return f"""\
if not ({ballot} and {phase} and {is_new}):
    return self, []
new = replace(self, promises=(*self.promises, Report(source, message.accepted)))
return new._push() if len(new.promises) >= {needed} else (new, [])"""


add(
    "one-promise stale-promises promise-counted-twice late-promise",
    "def on_promise(self, source, message)",
    {"keeps the order of arrival": _promise()},
    NOTHING
    | {
        "counts older ballots": _promise(ballot="message.ballot <= self.ballot"),
        "counts in phase 2": _promise(phase="self.phase in (Phase.PREPARING, Phase.ACCEPTING)"),
        "skips only adjacent duplicates": _promise(
            is_new="all(r.node != source for r in self.promises[-1:])"
        ),
        "needs two": _promise(needed="2"),
        "needs all": _promise(needed="len(self.config.members)"),
    },
)

add(
    "half-quorum",
    "@property\ndef quorum(self)",
    {"all but a minority": "return len(self.members) - (len(self.members) - 1) // 2"},
    {
        "all": "return len(self.members)",
        "three": "return 3",
        "half, rounded down": "return len(self.members) // 2",
        "half rounded up, plus one": "return (len(self.members) + 1) // 2 + 1",
        "two thirds": "return -(-2 * len(self.members) // 3)",
    },
)


def _nack(condition, result):
    return f"if {condition}:\n    return {result}\nreturn super().on_nack(source, message)"


OLD = "message.ballot < self.ballot"
add(
    "stale-nack",
    "def on_nack(self, source, message)",
    {
        "notes the old Nack's promise": _nack(
            OLD, "replace(self, highest=max(self.highest, message.promised)), []"
        ),
        "gives up at the first Nack": _nack(
            "message.ballot == self.ballot and self.phase in (Phase.PREPARING, Phase.ACCEPTING)",
            "replace(self, highest=message.promised)._back_off()",
        ),
    },
    NOTHING
    | {
        "backs off": _nack(f"{OLD} and self.phase is Phase.ACCEPTING", "self._back_off()"),
        "cancels the timer": _nack(OLD, "self, [self._cancel_patience()]"),
        "counts it": "return super().on_nack(source, replace(message, ballot=self.ballot))",
    },
)

IDLE = "(replace(self, phase=Phase.IDLE), [])"
WAITS = "(replace(self, phase=Phase.BACKING_OFF), [SetTimer(self.config.instance, Timer.RETRY, 0, 50, 500)])"
add(
    "never-retries",
    "def _back_off(self)",
    {"waits a random time": f"return {WAITS} if self.pending else {IDLE}"},
    NOTHING
    | {
        "sets no timer": "return replace(self, phase=Phase.BACKING_OFF), []",
        "stays idle": f"return {WAITS.replace('BACKING_OFF', 'IDLE')}",
        "three attempts": f"return super()._back_off() if self.attempt < 3 else {IDLE}",
    },
)

# These settings have no further values.
FIXES["no-backoff"] = Fixes({"no spaces": "backoff=True"}, {"does nothing": ""})
FIXES["ranges-starve"] = Fixes({"interleaved": "scheme = interleaved"}, {"does nothing": ""})


def _accepted(enough="2 * len(nodes) > count", collect="set"):
    return f"""\
if self.learned:
    return self, []
proposal, count = Proposal(message.ballot, message.value), len(self.config.members)
nodes = tuple(sorted({collect}([*self.counted(proposal), source])))
if {enough}:
    return self._learn_and_announce(proposal, nodes)
others = [tally for tally in self.tallies if tally.proposal != proposal]
return replace(self, tallies=(*others, Tally(proposal, nodes))), []"""


add(
    "small-quorum accepted-counted-twice",
    "def on_accepted(self, source, message)",
    {"more than half": _accepted()},
    NOTHING
    | {
        "half": _accepted("2 * len(nodes) >= count"),
        "two": _accepted("len(nodes) >= 2"),
        "all": _accepted("len(nodes) == count"),
        "counts duplicates": _accepted(collect="list"),
    },
)


def _counted(condition):
    return f"return tuple(sorted({{n for t in self.tallies if {condition} for n in t.acceptors}}))"


add(
    "across-ballots",
    "def counted(self, proposal)",
    {"by ballot alone": _counted("t.proposal.ballot == proposal.ballot")},
    {
        "does nothing": "return ()",
        "lower ballots too": _counted("t.proposal.ballot <= proposal.ballot"),
        "higher ballots too": _counted("t.proposal.ballot >= proposal.ballot"),
        "same proposer": _counted("t.proposal.ballot.node_id == proposal.ballot.node_id"),
    },
)


def _push(condition, outcome):
    return f"""\
new, effects = super()._push()
if not (new.pushing and {condition}):
    return new, effects
learned = new.pushing if Outcome.{outcome} is Outcome.CHOSEN else None
for one in new.pending:
    if not one.answered:
        effects += [Answer(self.config.instance, one.request, Outcome.{outcome}, one.value, learned, "")]
return replace(new, wishes=tuple(replace(one, answered=True) for one in new.pending)), effects"""


add(
    "answer-when-promised",
    "def _push(self)",
    {"another order": "new, effects = super()._push()\nreturn new, effects[::-1]"},
    NOTHING
    | {
        "replies if a value was reported": _push("new.reported", "CHOSEN"),
        "replies unknown": _push("True", "UNKNOWN"),
        "only drops the reply": _push("True", "CHOSEN").replace("effects +=", "unused ="),
    },
)


def _answers(call, changed="e", keeps="True"):
    return f"""\
new, effects = super().{call}
answers = [{changed} for e in effects if isinstance(e, Answer) and {keeps}]
return new, answers + [e for e in effects if not isinstance(e, Answer)]"""


def _give_up(is_unknown):
    outcome = f"Outcome.UNKNOWN if {is_unknown} else Outcome.FAILED"
    return _answers("on_give_up(request)", f"replace(e, outcome={outcome})")


add(
    "unknown-as-failed",
    "def on_give_up(self, request)",
    {"always unknown": _give_up("True")},
    NOTHING
    | {
        "unknown only in phase 2": _give_up("self.phase is Phase.ACCEPTING"),
        "forgets earlier ballots": _give_up("self.pushing"),
        "silent if unknown": _answers("on_give_up(request)", keeps="e.outcome is Outcome.FAILED"),
    },
)

LEARNED = "on_learned(learned)"
add(
    "own-value-told",
    "def on_learned(self, learned)",
    {"replies first": _answers(LEARNED)},
    NOTHING
    | {
        "replies only to the winner": _answers(LEARNED, keeps="e.wanted == learned.value"),
        "replies with its last proposal": _answers(
            LEARNED, "replace(e, learned=self.pushing or learned)"
        ),
        "replies unknown": _answers(LEARNED, "replace(e, outcome=Outcome.UNKNOWN, learned=None)"),
    },
)

for variant, function in (
    ("number-reused", "forget_round"),
    ("promise-forgotten", "forget_promise"),
    ("accepted-forgotten", "forget_accepted"),
):
    add(
        variant,
        f"def {function}(s)",
        {
            "learns again": "return Stored(s.promised, s.accepted, s.round)",
            "skips rounds": "return replace(s, round=s.round + 2) if s.round >= 0 else s",
        },
        {
            "recovers nothing": "return Stored()",
            "round from the promise": "return replace(s, round=s.promised.round)",
            "round at most one": "return replace(s, round=min(s.round, 1))",
            "promise from the proposal": "return replace(s, promised=s.accepted.ballot) if s.accepted else s",
            "proposal only if promised": (
                "return replace(s, accepted=None) if s.accepted and s.accepted.ballot < s.promised else s"
            ),
        },
    )

add(
    "reply-before-write",
    "def reply_first(effects)",
    {"writes first": "return sorted(effects, key=lambda e: not isinstance(e, Persist))"},
    {
        "does nothing": "return []",
        "reversed": "return effects[::-1]",
        "no writes": "return [e for e in effects if not isinstance(e, Persist)]",
        "Accepted first": "return sorted(effects, key=lambda e: type(getattr(e, 'message', 0)) is not Accepted)",
        "drops timers": "return [e for e in effects if not isinstance(e, SetTimer)]",
    },
)

add(
    "sync-lies sync-retried",
    "def sync(self)",
    {"syncs twice": "super().sync()\nsuper().sync()"},
    {
        "does nothing": "pass",
        "syncs the directory": "self._files.sync_directory()",
        "every other record": "if self._record_count % 2:\n    super().sync()",
        "ignores a failure": "try:\n    super().sync()\nexcept StorageFailed:\n    self._failure = None",
        "always fails": "raise StorageFailed('no sync')",
    },
)


def _open(error, reaction="format_again(*arguments)"):
    return f"""\
from paxos.storage import Damaged, NotFormatted, StorageError
try:
    return open_storage(*arguments)
except {error}:
    {reaction}
    return open_storage(*arguments)"""


for variant, function in (
    ("disk-reformatted", "open_or_format"),
    ("corrupt-skipped", "open_leaving_out"),
):
    add(
        variant,
        f"def {function}(*arguments)",
        {"reads again": _open("StorageError", "pass")},
        {
            "never starts": "raise Damaged('refused')",
            "formats an empty disk": _open("NotFormatted"),
            "formats a damaged disk": _open("Damaged"),
            "always formats": "format_again(*arguments)\nreturn open_storage(*arguments)",
        },
    )

# This exercise has a second function to fix.
COPIES_NOTHING = "def copy_promises(storage, recovered, peers):\n    return recovered\n"
OPENING = FIXES["disk-reformatted"]
FIXES["promises-copied"] = Fixes(
    {name: source + COPIES_NOTHING for name, source in OPENING.correct.items()},
    OPENING.wrong | {"only stops copying": COPIES_NOTHING},
)

REWRITE = """\
held = self._files.read(self._name)
{}
return super().append(records)"""
RENAME = "self._files.write('new', 0, held)\n{}\nself._files.rename('new', self._name)\nself._files.sync_directory()"
add(
    "written-in-place",
    "def append(self, records)",
    {"renames a synced copy": REWRITE.format(RENAME.format("self._once(self._files.sync, 'new')"))},
    {
        "does nothing": "return [0] * len(records)",
        "renames an unsynced copy": REWRITE.format(RENAME.format("")),
        "syncs after rewriting": REWRITE.format(
            "_truncate(self._files, self._name)\nself._files.write(self._name, 0, held)\nself.sync()"
        ),
    },
)
