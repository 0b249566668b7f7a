"""The message flow and the scenario preflight of a cluster with spares."""

import re

import pytest

from orchestrator.backends.membership import Absence, Membership
from orchestrator.console.multi.transcript import multi_transcript_of
from orchestrator.console.reporters import SCREEN
from orchestrator.harness.preflight import NodesUnavailable, cast
from orchestrator.scenarios.finding import find_scenario
from orchestrator.scenarios.reading import read_scenario
from orchestrator.verification.dry_run import rehearse
from tests.support.multi.full_epochs import run_with_short_epochs
from tests.support.multi.transcripts import run_of, scenario_of, transcript_of

MEMBERS = ("n1", "n2", "n3", "n4", "n5")
PUT = {"put": {"key": "fruit", "value": "apple", "at": "n1"}}


def membership_with(spares, lost=()):
    out = dict.fromkeys(lost, Absence("lost", "its disk is lost"))
    return Membership("local", MEMBERS, out, protocol="multi", spares=spares)


def test_flow_counts_each_slots_voters_and_hides_the_reads_of_the_steps():
    steps = {"remove": ["n4", "n5"]}, PUT, {"add": ["n4", "n5"]}
    text = transcript_of(run_of(scenario_of(*steps, nodes=5)))
    assert re.findall(r"\[(\d of \d): chosen\]", text) == ["3 of 5", "2 of 3", "2 of 3"]
    assert re.findall(r"\[(\d of \d): n. leads\]", text) == ["3 of 5", "2 of 3", "3 of 5"]
    assert "paxos-lab/voters" not in text


def test_flow_lists_the_commit_before_the_followers_enter_the_epoch():
    text = transcript_of(run_of(scenario_of(PUT, {"remove": ["n4", "n5"]}, nodes=5)))
    rows = re.findall(r"(?m)(Commit)\(|^  (n1|n2 .*) entered epoch 1", text)
    assert ["".join(row) for row in rows] == ["n1", "Commit", "n2 n3 n4 n5"]


def test_flow_tells_a_full_epoch_from_a_change_in_its_last_slot():
    transcript = multi_transcript_of(*run_with_short_epochs(), SCREEN, 80)
    text = "\n".join(row.plain for row in transcript.text)
    rows = re.findall(r"n1 entered epoch (\d)(.*)", text)
    assert [(epoch, "is full" in rest) for epoch, rest in rows] == [
        ("1", True),
        ("2", False),
        ("3", True),
    ]
    assert re.findall(r"\[(\d of \d): n. leads\]", text) == ["2 of 3"] * 2 + ["2 of 2"] * 2
    assert "wrong list" not in text
    assert max(map(len, text.splitlines())) <= 80


def test_flow_marks_a_majority_of_a_wrong_list():
    text = transcript_of(run_of(read_scenario(find_scenario("edited-lists"))))
    assert re.findall(r"\[(\d of \d): chosen, by a wrong list", text) == ["3 of 5"]


def test_closing_table_of_five_different_nodes_fits_the_width():
    text = transcript_of(run_of(read_scenario(find_scenario("snapshot-without-voters"))))
    assert max(map(len, text.splitlines())) <= 80
    headings = " ".join(re.findall(r"(?m)^  slot +batch(.*)", text))
    assert sorted(headings.split()) == list(MEMBERS)


@pytest.mark.parametrize(
    ("lost", "can_choose"), [(("n3", "n4", "n5"), True), (("n2", "n3"), False)]
)
def test_lost_disks_of_spares_do_not_count(lost, can_choose):
    assert membership_with(("n4", "n5"), lost).can_choose is can_choose


def test_scenario_is_refused_only_if_it_needs_the_vote_of_a_spare():
    membership = membership_with(("n4", "n5"))
    put = {"put": PUT["put"] | {"name": "write"}}
    expected = [{"answer": {"of": "write", "outcome": "ok"}, "fact": "the write succeeds"}]
    cast(scenario_of({"kill": "n3"}, put, nodes=5, expectations=expected), membership, rehearse)
    with pytest.raises(NodesUnavailable, match="NODE=n4,n5"):
        cast(
            scenario_of({"kill": ["n2", "n3"]}, put, nodes=5, expectations=expected),
            membership,
            rehearse,
        )
