"""The contents of the web UI's grid of nodes by slots, computed in Node.js."""

from paxos.multi_protocol import effects, messages
from tests.support.multi.cluster import Cluster, random_run
from tests.support.web.nodejs import ask_node
from tests.support.web.sample_logs.multi_runs import steady, violating, with_gap, with_second_epoch
from tests.support.web.server import text_of

NODES = ("n1", "n2", "n3")


def ask(what, lines, **more):
    """Return what the web UI's modules answer about a log."""
    return ask_node("multi/log.mjs", {"ask": what, "text": text_of(lines), **more})


def position(lines, **fields):
    """Return the position of the first event with these fields."""
    return next(index for index, event in enumerate(lines) if fields.items() <= event.items())


def texts(cells):
    """Return each cell as its state, its batches and its ballot."""
    parts = (
        [cell["state"], *(batch["name"] for batch in cell["batches"]), cell.get("ballot", "")]
        for cell in cells
    )
    return [" ".join(words).strip() for words in parts]


def test_the_grid_shows_a_gap_and_its_repair():
    """The top row shows a choice before any node has learned it."""
    lines = with_gap()
    gap = position(lines, origin="gap")
    known = position(lines, event="slot_learned", slot=3)
    before, unknown, end = ask("grids", lines, positions=[gap, known - 1, len(lines) - 1])
    assert texts(before["chosen"]) == ["chosen fruit=plum", "empty", "empty", "empty"]
    assert texts(before["n2"]["cells"])[:3] == [
        "applied fruit=plum",
        "empty",
        "accepted fruit=pear 1.n1",
    ]
    assert before["n1"]["promise"] == {"ballot": "1.n1", "from": 1}
    assert before["n2"]["promise"] == {"ballot": "2.n2", "from": 2}
    assert texts(unknown["chosen"])[2] == "chosen fruit=pear"
    assert {unknown[node]["cells"][2]["state"] for node in NODES} <= {"accepted", "empty"}
    assert texts(end["n3"]["cells"])[1:3] == ["applied no-op", "applied fruit=pear"]
    assert ask("gridsOfFile", lines, positions=[gap]) == [before]


def test_a_slot_behind_a_gap_is_learned_but_not_applied():
    """A restart forgets what the node has learned beyond its chosen mark, but not its votes."""
    cluster = steady(["plum"])
    cluster.request(1, "put", "fruit", "lost")
    cluster.take(messages.Accept, to=2)
    cluster.take(messages.Accept, to=3)
    cluster.request(1, "put", "fruit", "pear")
    cluster.flush()
    learned = len(cluster.events) - 1
    cluster.start(1)
    before, after = ask("grids", cluster.events, positions=[learned, len(cluster.events) - 1])
    assert texts(before["chosen"]) == ["chosen fruit=plum", "gap", "chosen fruit=pear", "empty"]
    assert texts(before["n1"]["cells"])[2] == "learned fruit=pear"
    assert [cell["state"] for cell in after["n1"]["cells"]] == [
        "applied",
        "accepted",
        "accepted",
        "empty",
    ]
    assert (before["n1"]["leads"], after["n1"]["leads"]) == ("1.n1", None)


def test_only_a_cas_whose_comparison_fails_is_marked():
    cluster = steady(["plum"])
    for expected in ("apple", "plum", "plum"):
        cluster.request(1, "cas", "fruit", "pear", compare="value", expected=expected)
        cluster.flush()
    [grid] = ask("grids", cluster.events)
    failed = {"count": 1, "isAll": True}
    for cells in (grid["chosen"], grid["n1"]["cells"]):
        assert [cell.get("failures") for cell in cells] == [None, failed, None, failed]


def test_a_slot_that_was_chosen_before_the_log_starts_is_no_gap():
    events = steady(["plum", "pear"]).events
    started = [event for event in events if event["event"] == "node_started"]
    later = started + events[position(events, event="slot_applied", slot=1) :]
    [grid] = ask("grids", later, positions=[len(later) - 1])
    assert texts(grid["chosen"])[:2] == ["empty", "chosen fruit=pear"]


def test_two_nodes_that_believe_that_they_lead_are_both_marked():
    """The old leader has not heard of the new ballot."""
    cluster = steady(["plum"])
    cluster.request(2, "put", "fruit", "pear")
    cluster.take()
    cluster.fire(2, effects.Timer.ELECTION)
    cluster.flush(lambda packet: packet.to == 1)
    [grid] = ask("grids", cluster.events)
    assert [grid[node]["leads"] for node in NODES] == ["1.n1", "2.n2", None]


def test_the_top_row_has_two_batches_only_where_the_checker_finds_two():
    lines, verdict = violating("promise-one-slot", "agreement")
    slots = {v["instance"] for v in verdict["violations"] if v["rule"] == "agreement"}
    [grid] = ask("grids", lines, slot=min(slots), count=24)
    pairs = zip(grid["columns"], grid["chosen"], strict=True)
    conflicts = {column["slot"] for column, cell in pairs if cell["state"] == "conflict"}
    assert min(slots) in conflicts <= slots
    [safe] = ask("grids", random_run(0).events, count=24)
    assert "chosen" in (states := {cell["state"] for cell in safe["chosen"]})
    assert "conflict" not in states


def test_different_batches_in_one_column_never_share_a_colour():
    cluster = Cluster(size=9)
    events = cluster.events
    for number, node in enumerate(cluster.members):
        value = f'[{{"session":"s{number}","number":1,"op":"put","key":"k","value":"v"}}]'
        accepted = {"ballot": f"20.n{node}", "value": "[]" if node == 3 else value}
        header = {"v": 1, "node": f"n{node}", "incarnation": 1, "seq": 4, "at_ns": 10**9}
        fields = {"slot": 1, "promised": accepted["ballot"], "accepted": accepted, "number": 1}
        events.append(header | {"event": "multi_persisted"} | fields)
    [grid] = ask("grids", events)
    batches = [grid[f"n{node}"]["cells"][0]["batches"][0] for node in cluster.members]
    assert len({b["colour"] for b in batches}) == len({b["name"] for b in batches}) == 9


def test_slots_that_every_node_has_compacted_fold_into_one_column():
    """Selecting one of them unfolds the column."""
    cluster = Cluster(checkpoint_slot_count=4)
    for number in range(6):
        cluster.request(1, "put", "fruit", str(number))
        cluster.settle()
    [folded] = ask("grids", cluster.events, slot=5)
    assert [column["name"] for column in folded["columns"]] == ["1\N{EN DASH}4", "5", "6", "7"]
    assert texts(folded["n2"]["cells"])[:2] == ["snapshot", "applied fruit=4"]
    [unfolded] = ask("grids", cluster.events, slot=2)
    assert texts(unfolded["chosen"])[1] == "chosen fruit=1"


def test_a_new_disk_has_no_vote_until_its_epoch_starts():
    """The old disk has none afterwards."""
    lines = with_second_epoch()
    started, end = position(lines, event="node_ready", node="n3", incarnation=2), len(lines) - 1
    first = lines[position(lines, event="node_started", node="n3")]
    lines.append(first | {"incarnation": 3, "at_ns": 10**9})
    grids = ask("grids", lines, positions=[started - 3, started, end, end + 1])
    assert [grid["n3"]["replaced"] for grid in grids] == [None, "waiting", "new", "old"]
    assert texts(grids[1]["n3"]["cells"]) == ["empty"] * 4
    assert [column["name"] for column in grids[2]["columns"]] == ["1", "2", "e1:1", "e1:2"]
    ends = [[column["endsEpoch"] for column in grid["columns"]] for grid in grids[1:3]]
    assert ends == [[False] * 4, [False, True, False, False]]


def test_only_a_window_around_the_selected_slot_is_computed():
    [grid] = ask("grids", steady(["v"] * 40).events, slot=30, count=5)
    assert [column["slot"] for column in grid["columns"]] == [27, 28, 29, 30, 31]


def test_playback_returns_to_the_gap_when_the_new_leader_prepares():
    """It visits the slots in the order in which the run works on them."""
    assert ask("route", with_gap())[:5] == ["1", "2", "3", "2", "3"]


def test_following_a_growing_run_always_reaches_its_newest_event():
    lines = with_gap()
    assert ask("followed", lines) == list(range(1, len(lines)))
