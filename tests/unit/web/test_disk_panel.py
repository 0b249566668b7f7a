"""The rows of the web UI's disk panel, computed in Node.js and compared with simulated disks."""

from collections import Counter

import pytest

from orchestrator.admin.records.disks import DiskCopy, Disks
from orchestrator.course.assets.stories import story_files
from paxos.events import decode
from paxos.simulator import World, fuzz
from paxos.simulator.disk import CLUSTER, SimulatedDisk
from paxos.simulator.multi import fuzz as multi_fuzz
from tests.support.core.sandbox_recipes import PEAR, events_of, played
from tests.support.web.disks import compare_with_disks, panels


@pytest.mark.parametrize(
    ("protocol", "seeds", "expected"),
    [
        ("single", range(20), {"survived row", "lost row", "unsynced row", "recovered"}),
        # In seeds 23 and 26, a node crashes before it answers a Prepare.
        (
            "multi",
            [*range(6), 23, 26],
            {"checkpoint_persisted", "multi_persisted", "replaced", "value in a mark"},
        ),
    ],
)
def test_every_record_shown_as_synced_survives_a_power_loss(protocol, seeds, expected, monkeypatch):
    disks, create = {}, SimulatedDisk.__init__

    def remember(disk, storage_ops, node_id, *more, **named):
        create(disk, storage_ops, node_id, *more, **named)
        disks[f"n{node_id}"] = disk

    def copy(node):
        files = disks[node].files
        files.power_loss(lambda _count: 0)
        return DiskCopy(node, CLUSTER, {name: files.read(name) for name in files.names()})

    monkeypatch.setattr(SimulatedDisk, "__init__", remember)
    seen = Counter()
    for seed in seeds:
        disks.clear()
        if protocol == "multi":
            events = multi_fuzz.run_seed(seed, replaces=seed % 4 == 0).events
        else:
            events = fuzz.run_seed(seed, recovers=seed % 4 == 0).events
        seen += compare_with_disks(events, Disks(tuple(disks), protocol, copy))
    assert {"synced row", "power_lost", "read back", *expected} <= set(+seen)


def test_an_unsynced_vote_stays_until_the_restart_reads_or_misses_it():
    events = [decode(row) for row in story_files("power-loss")["events.jsonl"].splitlines()]
    own = [
        (number, event["event"]) for number, event in enumerate(events, 1) if event["node"] == "n3"
    ]
    votes = []
    for hit in (number for number, event in own if event == "failpoint_hit"):
        start = next(number for number, event in own if number > hit and event == "node_ready")
        down, up = (panels(events[:end])["n3"]["rows"] for end in (hit, start))
        vote = down[-2]
        (after,) = (row["status"] for row in up if row["at"] == vote["at"])
        votes.append((vote["text"], vote["status"], after))
    assert votes == [
        ("instance 1: accepted 1.n1 'apple'", "unsynced", "survived"),
        ("instance 2: accepted 1.n1 'pear'", "unsynced", "lost"),
        ("instance 3: accepted 1.n1 'kiwi'", "synced", "synced"),
    ]


@pytest.mark.parametrize("protocol", ["single", "multi"])
@pytest.mark.parametrize(
    ("point", "then", "may_have_more"),
    [
        ("before_sync", [], True),
        ("before_write", [], False),
        ("after_reply", [], False),
        ("before_sync", [{"start": "n3"}], False),
    ],
)
def test_write_may_have_reached_the_disk_of_a_node_killed_before_its_sync(
    protocol, point, then, may_have_more
):
    request = {"single": PEAR, "multi": {"put": {"at": "n2", "key": "x", "value": "1"}}}[protocol]
    steps = [{"failpoint": {"node": "n3", "point": point}}, request, *then]
    result = played(*((9_999, step) for step in steps), nodes=3, protocol=protocol)
    shown = panels(events_of(result), protocol)
    assert [panel["mayHaveMore"] for panel in shown.values()] == [False, False, may_have_more]


def decided(instance_count):
    """Return the log of a run in which n1 gets a value chosen in each instance."""
    world = World(1, 3)
    for instance in range(1, instance_count + 1):
        world.propose(100, 1, "apple", instance=instance)
    world.run()
    return world.lines


def test_a_promise_is_shown_as_synced_only_after_the_node_reports_it():
    events = decided(1)
    sync = [(event["node"], event["event"]) for event in events].index(("n2", "state_persisted"))
    before, after = (panels(events[:end])["n2"]["rows"][-1] for end in (sync, sync + 1))
    assert (before["status"], after["status"]) == ("unsynced", "synced")
    assert before["text"] == after["text"] == "instance 1: promised 1.n1"
    assert before["cause"] == after["cause"]
    assert after["cause"]["event"] == "prepare_received"


def test_pages_have_every_record_once_and_each_leads_to_its_own_instance():
    events = decided(30)
    panel = panels(events)["n2"]
    rows = [row for row in panel["rows"] if "number" in row]
    own = [
        event for event in events if (event["node"], event["event"]) == ("n2", "state_persisted")
    ]
    assert panel["pageCount"] > 1
    assert [row["line"] for row in rows] == own
    assert [row["cause"]["instance"] for row in rows] == [event["instance"] for event in own]


def test_a_log_without_the_first_start_of_a_node_is_marked_as_partial():
    shown = panels([event for event in decided(1) if event["node"] != "n2" or event["seq"] > 2])
    assert (shown["n1"]["isPartial"], shown["n2"]["isPartial"]) == (False, True)
