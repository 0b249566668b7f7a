"""Scenarios with true and false expectations on the state, which every world must tell apart."""

from dataclasses import dataclass, field

from paxos.scenario import parse


def deliver(kind, source, to):
    return {"deliver": {"kind": kind, "from": source, "to": to}}


def accepted_by(acceptors, value="apple", at="n1", quorum=("n1", "n2")):
    """Return the steps of a ballot in which these nodes accept, and no Accepted is delivered."""
    return [
        {"propose": {"at": at, "value": value}},
        deliver("prepare", at, list(quorum)),
        deliver("promise", list(quorum), at),
        deliver("accept", at, acceptors),
    ]


@dataclass
class Case:
    steps: list
    true: list
    false: list
    fields: dict = field(default_factory=dict)

    @property
    def scenario(self):
        data = {"title": "State", "nodes": 3, "steps": self.steps, **self.fields}
        return parse("state", data | {"expectations": self.true + self.false})

    def assert_results(self, result):
        assert result.failure is None
        expected = [True] * len(self.true) + [False] * len(self.false)
        assert [finding.met for finding in result.expectations] == expected, result.expectations
        assert not any(finding.evidence.startswith("unknown") for finding in result.expectations)


MANUAL = {"manual": True}
UNNOTICED_CHOICE = Case(
    [*accepted_by(["n1", "n2"]), {"kill": "n2"}, {"pause": "n1"}],
    true=[
        {"chosen": {"value": "apple"}},
        {"not_chosen": {"value": "pear"}},
        {"acceptor": {"of": "n1", "value": "apple"}},
        {"acceptor": {"of": "n2", "promised": "1.n1", "accepted": "1.n1", "value": "apple"}},
        {"acceptor": {"of": "n3", "promised": "none", "accepted": "none"}},
    ],
    false=[
        {"chosen": {"value": "pear"}},
        {"not_chosen": {"value": "apple"}},
        {"not_chosen": {}},
        {"acceptor": {"of": "n2", "promised": "2.n1"}},
        {"acceptor": {"of": "n2", "accepted": "none"}},
        {"acceptor": {"of": "n2", "value": "pear"}},
        {"acceptor": {"of": "n3", "value": "apple"}},
    ],
    fields=MANUAL,
)
# When the run undoes its faults, the held Accepts arrive and apple is chosen.
HELD_ACCEPTS = Case(
    [
        {"hold": {"name": "late", "kinds": "accept", "to": ["n2", "n3"]}},
        {"propose": {"at": "n1", "value": "apple", "background": True}},
        {"wait": {"event": "accepted_sent", "node": "n1"}},
        {"wait": {"event": "message_held", "count": 2}},
    ],
    true=[
        {"not_chosen": {}},
        {"acceptor": {"of": "n1", "value": "apple"}},
        {"acceptor": {"of": "n2", "accepted": "none"}},
    ],
    false=[{"chosen": {"value": "apple"}}],
)
PAUSED_MAJORITY = Case(
    [
        {"pause": ["n2", "n3"]},
        {"propose": {"at": "n1", "value": "apple", "background": True}},
        {"wait": {"event": "promise_sent", "node": "n1"}},
    ],
    true=[{"not_chosen": {}}, {"acceptor": {"of": "n2", "promised": "none"}}],
    false=[{"acceptor": {"of": "n1", "promised": "none"}}],
)
CRASH_AFTER_SYNC = Case(
    [
        {"failpoint": {"node": "n2", "point": "after_sync", "kind": "accept"}},
        *accepted_by(["n1", "n2"]),
        {"exits": "n2"},
    ],
    true=[{"chosen": {"value": "apple"}}, {"acceptor": {"of": "n2", "value": "apple"}}],
    false=[{"not_chosen": {}}],
    fields=MANUAL,
)
LOST_DISKS = Case(
    [
        *accepted_by(["n1", "n2"]),
        {"kill": ["n1", "n2"]},
        {"disk_fault": {"node": "n1", "fault": "lose"}},
        {"disk_fault": {"node": "n2", "fault": "corrupt"}},
    ],
    true=[{"chosen": {"value": "apple"}}, {"acceptor": {"of": "n1", "accepted": "none"}}],
    false=[{"acceptor": {"of": "n1", "value": "apple"}}, {"acceptor": {"of": "n2"}}],
    fields=MANUAL,
)
REMOVED_VOTER = Case(
    [{"put": {"key": "fruit", "value": "apple"}}, {"remove": "n3"}, {"kill": "n1"}],
    true=[{"voters": ["n2", "n1"]}],
    false=[{"voters": ["n1", "n2", "n3"]}, {"voters": "n1"}],
    fields={"protocol": "multi"},
)
IN_EVERY_WORLD = {
    "unnoticed choice": UNNOTICED_CHOICE,
    "held accepts": HELD_ACCEPTS,
    "paused majority": PAUSED_MAJORITY,
    "crash after sync": CRASH_AFTER_SYNC,
    "lost disks": LOST_DISKS,
    "removed voter": REMOVED_VOTER,
}
