"""The message flow that the terminal prints for a run: complete enough, and never false."""

import re
from dataclasses import replace
from functools import cache

import pytest

from orchestrator.console.flow_text import required_events, transcript_of
from orchestrator.scenarios.catalog import broken_names, scenario_names
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.verification.simulation import play_sim
from paxos.checker import check_lines, merge
from paxos.events import event_id_of, narrate
from paxos.scenario import parse

NO_ROOM = 1
"""A row limit at which everything that may be left out is left out."""
PLENTY = 10_000


@cache
def run_of(name, seed=7):
    """Return a shipped scenario and the merged events of one simulated run."""
    scenario = read_scenario(find_scenario(name))
    return scenario, events_of(scenario, seed)


def events_of(scenario, seed=7):
    """Run a scenario in the simulator."""
    _, played = play_sim(scenario, scenario.node_counts[0], seed, "run")
    return merge(event for log in played.backend.logs().values() for event in log)


def rows_of(scenario, events, limit=PLENTY, **options):
    """Return the printed rows, with runs of spaces reduced to one."""
    transcript = transcript_of(scenario, events, limit, 80, **options)
    return [" ".join(row.plain.split()) for row in transcript.text]


def assert_in_order(rows, *patterns):
    """Assert that rows match these regular expressions in this order."""
    rest = iter(rows)
    for pattern in patterns:
        assert any(re.search(pattern, row) for row in rest), f"{pattern}\n" + "\n".join(rows)


def test_one_proposal_shows_both_phases_with_equal_messages_grouped():
    rows = [row for row in rows_of(*run_of("basic")) if not row.startswith(">")]
    assert rows == [
        "Instance 1",
        "client → n1 propose 'apple'",
        "n1 → all Prepare(1.n1)",
        "n1 ← n1 n2 n3 Promise(1.n1), nothing accepted [3 of 5: a majority]",
        "n1 → all Accept(1.n1, 'apple')",
        "n1 ← n1 n4 n5 Accepted(1.n1) [3 of 5: 'apple' is chosen]",
        "n1 → client 'apple' is chosen",
        "n1 → n2 n3 n4 n5 Learn(1.n1, 'apple')",
        "On disk at the end",
        "n1 n2 n3 n4 n5 promised 1.n1, accepted (1.n1, 'apple'), learned 'apple'",
    ]
    # Two Promises and two Accepted replies came after the majority.
    assert transcript_of(*run_of("basic"), PLENTY, 80).hidden_count == 4


@pytest.mark.parametrize("name", scenario_names())
def test_every_scenario_shows_the_events_that_it_names_even_when_shortened(name):
    """Each ``show`` entry matches, and its ballots and values are in the printed text."""
    scenario, events = run_of(name)
    matches = required_events(scenario, events)
    assert matches, "a shipped scenario must have a `show` field"
    assert None not in matches
    transcript = transcript_of(scenario, events, NO_ROOM, 80)
    text = " ".join(" ".join(row.plain for row in transcript.text).split())
    for event in (event for matched in matches for event in matched):
        assert event_id_of(event) in transcript.shown
        if event["event"].endswith(("_sent", "_received")):
            assert f"{event['event'].partition('_')[0].title()}({event['ballot']}" in text


@pytest.mark.parametrize("name", [*scenario_names(), *broken_names()])
def test_every_chosen_value_appears_under_its_own_instance(name):
    scenario, events = run_of(name)
    verdict = check_lines(events)
    shown, instance = {}, None
    for row in transcript_of(scenario, events, NO_ROOM, 80).text:
        assert len(row.plain) <= 80
        if heading := re.match(r"Instance (\d+)", row.plain):
            instance = heading[1]
            shown.setdefault(instance, set())
        elif "client" not in row.plain and not row.plain.startswith(">"):
            for value in re.findall(r"'([^']*)' is (?:ALSO )?chosen", row.plain):
                shown[instance].add(value)
    chosen = verdict.as_json()["chosen"]
    for number, values in shown.items():
        first = {chosen[number]["value"]} if chosen.get(number) else set()
        assert values == first if verdict.rules["agreement"].verdict == "ok" else values >= first


def test_competing_shows_the_first_proposer_and_both_instances():
    """Two different chosen values must not look like a violation."""
    assert_in_order(
        rows_of(*run_of("competing"), NO_ROOM),
        "^Instance 1$",
        r"n1 → all Accept\(1.n1, 'apple'\) \[held",
        r"n1 ← .* Nack\(1.n1\), already promised 1.n5",
        "3 of 5: 'pear' is chosen",
        "^Instance 2$",
        "3 of 5: 'mango' is chosen",
    )


def test_partition_shows_the_minority_waiting_and_the_healing():
    assert_in_order(
        rows_of(*run_of("partition"), NO_ROOM),
        r"n5 → all Prepare\(1.n5\) .* n1 n2 n3",
        "'apple' is chosen",
        "n5 times out in ballot 2.n5: it needs 3 Promises and has 2",
        "^[^>]*heal",
        "n5 → client 'apple' is chosen; 'pear' is not",
        "n4 n5 promised 2.n5, accepted nothing, learned 'apple'",
    )


def test_a_choice_that_no_node_knows_is_shown_before_the_crash():
    """Chosen is a fact about the disks."""
    assert_in_order(
        rows_of(*run_of("crash-after-accept")),
        r"^'apple' is chosen: n1 n2 n3 \(3 of 5\)",
        r"n3 restarted from disk: promised 1.n1, accepted \(1.n1, 'apple'\)",
        r"n5 ← n3 Promise\(1.n5\), reports \(1.n1, 'apple'\)",
        "n5 must propose 'apple'",
    )


def test_a_value_is_not_chosen_before_its_held_accepts_are_released():
    """Rows follow the step that released a message, not the one that sent it."""
    rows = rows_of(*run_of("duel"))
    last_release = max(index for index, row in enumerate(rows) if row.endswith("[released]"))
    assert not any("is chosen" in row for row in rows[:last_release])
    assert any("is chosen" in row for row in rows[last_release:])


def test_a_shortened_run_names_the_ballots_that_it_leaves_out():
    """``show`` decides which ballots stay besides the first ones and the deciding one."""
    scenario, events = run_of("duel")
    full = transcript_of(scenario, events, PLENTY, 80)
    short = transcript_of(scenario, events, NO_ROOM, 80)
    bare = transcript_of(replace(scenario, show=()), events, NO_ROOM, 80)
    assert len(bare.text) < len(short.text) < len(full.text) / 2
    assert full.hidden_count < short.hidden_count < bare.hidden_count
    assert not any("not shown" in row.plain for row in full.text)
    assert_in_order(
        [row.plain for row in bare.text],
        r"\[not shown: ballot 2.n1]",
        r"\[not shown: 9 ballots, 3.n5 to 11.n5]",
    )


def test_a_broken_quorum_is_not_called_a_majority():
    """The flow reports what is true, not what a broken node believes."""
    rows = rows_of(*run_of("half-quorum-shortest"))
    assert_in_order(rows, r"Promise.* \[2 of 4: not a majority")


def test_a_second_chosen_value_in_one_instance_is_marked():
    """This is the real violation that two instances must not be confused with."""
    rows = rows_of(*run_of("number-reused-by-hand"))
    assert_in_order(rows, "'apple' is chosen", "'pear' is ALSO chosen")


def test_the_event_that_violates_a_rule_is_shown():
    """This Promise is never delivered, so it would not have a row otherwise."""
    scenario, events = run_of("promise-omits-accepted-shortest")
    violation = check_lines(events).violations[0].at
    assert event_id_of(violation) not in transcript_of(scenario, events, PLENTY, 80).shown
    assert (
        event_id_of(violation)
        in transcript_of(scenario, events, PLENTY, 80, evidence=[violation]).shown
    )


def test_lost_and_damaged_disks_are_not_shown_with_their_old_contents():
    """The last record in the log is no longer on those disks."""
    assert_in_order(rows_of(*run_of("disk-faults")), "^n4 disk damaged$", "^n5 disk lost$")


def test_values_stay_text_and_arrows_have_an_ascii_form():
    """A value cannot inject terminal escapes or markup."""
    steps = [{"propose": {"name": "p", "at": "n1", "value": "[red]\x1b[2J"}}]
    scenario = parse("own", {"title": "Own", "steps": steps})
    rows = rows_of(scenario, events_of(scenario), ascii_only=True)
    assert "client -> n1 propose '[red]\N{REPLACEMENT CHARACTER}[2J'" in rows
    assert_in_order(rows, "^n1 <- ")


def test_a_restart_is_shown_before_the_node_replies_in_an_earlier_instance():
    """Listing the instances one by one must not make a killed node appear to reply."""
    steps = [
        {"propose": {"at": "n1", "value": "apple", "instance": "first"}},
        {"propose": {"at": "n1", "value": "pear", "instance": "second"}},
        {"kill": "n1"},
        {"start": "n1"},
        {"propose": {"at": "n1", "value": "kiwi", "instance": "first"}},
    ]
    scenario = parse("own", {"title": "Own", "instances": ["first", "second"], "steps": steps})
    rows = rows_of(scenario, events_of(scenario))
    assert_in_order(rows, "^n1 killed", "^n1 restarted", "propose 'kiwi'", "'kiwi' is not")


def test_request_to_a_node_that_is_down_has_an_outcome():
    """No node logs a reply, so the client's own event must be shown."""
    steps = [{"kill": "n2"}, {"propose": {"name": "p", "at": "n2", "value": "pear"}}]
    scenario = parse("own", {"title": "Own", "steps": steps})
    assert_in_order(rows_of(scenario, events_of(scenario)), "client → n2", "did not reach n2")


def test_frozen_evidence_of_faults_is_shown_in_plain_words():
    """The log keeps its released wording, and only the display differs."""
    scenario, events = run_of("pause")
    paused = next(event for event in events if event.get("evidence") == "it stands still")
    assert "n1 paused: it handles no messages." in rows_of(scenario, events)
    on_docker = paused | {"evidence": "docker pause, Docker shows it paused"}
    assert narrate(on_docker) == "n1 paused: Docker confirms that the container is paused."


def test_disk_of_a_killed_node_keeps_its_learned_value():
    scenario, _ = run_of("restart-all")
    until_kill = replace(scenario, steps=scenario.steps[:4])
    assert rows_of(until_kill, events_of(until_kill))[-2:] == [
        "n1 promised 1.n1, accepted (1.n1, 'apple'), learned 'apple'",
        "n2 n3 n4 n5 promised 1.n1, accepted (1.n1, 'apple')",
    ]
