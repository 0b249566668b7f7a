"""Questions about acceptor states: their forms, their answers, the evidence, and the command."""

import io
import json
import os
import random

import pytest

from orchestrator.cli.main import run
from orchestrator.scenarios.reading import read_scenario
from paxos.reach import staging
from paxos.reach.answer import answer
from paxos.reach.question import QuestionError, read_table
from paxos.reach.search import find_history
from paxos.simulator.player import play
from tests.benchmarks.reach import random_table
from tests.support.thorough import THOROUGH


@pytest.mark.parametrize(
    ("text", "meaning"),
    [
        ("(1, x), (2, y), nothing.", "1:x 2:y none"),
        ("\ufeffA1: ⟨1,\xa0x⟩\r\nA2: <2, “y”>\r\nA3: (0, ⊥)\r\n", "1:x 2:y none"),
        ("[(1, 'x'), (2, 'y'), None]", "1:x 2:y none"),
        ("1:x, 2:y and 2:y.", "1:x 2:y 2:y"),
        ('1:"x." 2:1.5 2:1.5?', '1:"x." 2:1.5 2:1.5'),
        ("Acceptor 1: 2:y. Acceptor 2: 2:y. Acceptor 3: N/A.", "2:y 2:y none"),
        ("{n1: (1, x), a₂: (0, Ø), n3: (\u22121, ⊥)}", "1:x none none"),
        ("| 1: x | 2: y | - |", "1:x 2:y none"),
        ("(1,x)(2,y) and (-1, null)", "1:x 2:y none"),
        ("(3.1, X) promised 4.N5; none@0; 4.5:7", "3.n1:X@4.n5 none@none 4.n5:7"),
        ('0:"none" (2, "a, b") none@0', '0:"none" 2:"a, b" none@0'),
    ],
)
def test_question_is_read_as_people_write_it(text, meaning):
    assert str(read_table(text).question) == meaning
    assert read_table(meaning).question == read_table(text).question


@pytest.mark.parametrize(
    "text",
    [
        *("", "1:x", "none " * 6, "1:x 2.n1:y", "1000001:x none", "(x, 1) none", "x:1 none"),
        *("n2: 1:x n1: none", "1:x 2:y ..."),
        *("(4, 1, x) none", "(3, none) none", "1:x@ none", "1:\x1b none", f"1:{'x' * 999} none"),
    ],
    ids=lambda text: text[:30],
)
def test_unclear_or_large_question_is_refused(text):
    with pytest.raises(QuestionError):
        answer(text)


@pytest.mark.parametrize(
    ("table", "ballot", "rule"),
    [
        ("1:x 2:y 3:z", "3", "R4"),
        ("1:x 2:x 3:y", "3", "R4"),
        ("2:x 2:x 2:x 7:y 9:z", "7", "R4"),
        ("2.n1:x 2.n1:y none", "2.n1", "R3"),
        ("3:x@3 none@2 none@2", "3", "R4"),
    ],
)
def test_impossible_table_names_its_first_ballot(table, ballot, rule):
    reply = answer(table)
    assert (reply.possible, reply.scenario) == (False, None)
    assert reply.obstacle == {"ballot": ballot, "rule": rule}


@pytest.mark.parametrize(
    ("table", "ballots", "chosen", "choosable"),
    [
        ("1:x 2:y 3:z none none", "1 2 3", "no", "xyz"),
        ("1:x 2:y 3:x", "1 2 3", "no", "xy"),
        ("1:x 3:x 4:y", "1 2 3 4", "no", "xy"),
        ("1:x 2:x none", "1 2", "maybe", "x"),
        ("2:x 2:x none", "2", "yes", "x"),
        ("none none none", "", "no", "any"),
        ("none@2 none none", "2", "no", "any"),
        # An Accept of ballot 2 for any value may be on its way to n1, unless n1 would reject it.
        ("1:x none 3:y", "1 3", "no", "any"),
        ("1:x@3 none 3:y", "1 3", "no", "xy"),
        ("1.n3:x 1000000.n3:y none", "1.n3 1000000.n3", "no", "any"),
        ("0:x 1:y none@5", "0 1 5", "no", "xy"),
        ("1.n7:x 1.n7:x", "1.n7", "yes", "x"),
    ],
)
def test_possible_table_has_a_history_and_its_values(table, ballots, chosen, choosable):
    reply = answer(table)
    assert [row["ballot"] for row in reply.history] == ballots.split()
    assert reply.chosen["status"] == chosen
    future = reply.can_be_chosen
    assert ("any" if future["any"] else "".join(future["values"])) == choosable


def test_histories_of_random_tables_run_with_their_own_ballot_numbers():
    generator = random.Random(1)
    sizes = [2, 3, 4, 5] * (100 if THOROUGH else 12)
    answers = [answer(random_table(generator, size)) for size in sizes]
    assert {reply.possible for reply in answers} == {False, True}
    for row in (row for reply in answers for row in reply.history):
        assert row["ballot_in_run"].partition(".")[0] == row["ballot"]


@pytest.mark.parametrize(
    "mistake", [{"promisers": {0, 1}}, {"promisers": {1}}, {"voters": {1, 2}}, {"voters": {2}}]
)
def test_confirmation_rejects_a_wrong_history(mistake):
    question = read_table("1:x 2:y none").question
    first, second = find_history(question)
    history = first, second._replace(**mistake)
    with pytest.raises(AssertionError):
        staging.confirm(question, history, staging.scenario_of(question, history, "Wrong."))


@pytest.mark.parametrize(("last", "code"), [("(20, no)", 0), ("20:z", 1), ("20", 2)])
def test_command_exits_with_the_answer_and_saves_a_possible_history(tmp_path, capsys, last, code):
    path = tmp_path / "table.yaml"
    with pytest.raises(SystemExit) as end:
        run(["reach", "1:no", "2:7", last, "--json", "--save", str(path)])
    assert (end.value.code, path.exists()) == (code, code == 0)
    if code < 2:
        assert json.loads(capsys.readouterr().out)["possible"] == (code == 0)
    if code == 0:
        world = play(read_scenario(path), 3, seed=2).world
        held = [world.instance(node).acceptor.accepted for node in (1, 2, 3)]
        assert [(p.ballot.round, p.value) for p in held] == [(1, "no"), (2, "7"), (20, "no")]


@pytest.mark.parametrize(
    ("arguments", "code", "has_note"),
    [
        ("1:x -- 2:x", 2, True),
        ("1:x 2:x --", 2, True),
        ("-- 1:x 2:x", 0, True),
        ("1:x -- -1:none", 0, False),
    ],
)
def test_command_never_drops_two_dashes_silently(capsys, arguments, code, has_note):
    with pytest.raises(SystemExit) as end:
        run(["reach", "--json", *arguments.split()])
    assert (end.value.code, "'--'" in capsys.readouterr().err) == (code, has_note)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be"])
@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_command_reads_a_table_from_standard_input(capsys, monkeypatch, encoding, line_end):
    data = line_end.join(["A: 1:é", "B: 2:y", "C: none", ""]).encode(encoding)
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO(data)))
    with pytest.raises(SystemExit):
        run(["reach", "--json", "-"])
    assert json.loads(capsys.readouterr().out) == answer("A: 1:é B: 2:y C: none").as_json()


@pytest.mark.parametrize("argument", ["-", os.fsdecode(b"\xff\xfe1:x 2:y")])
def test_command_names_the_encoding_of_an_undecodable_table(capsys, monkeypatch, argument):
    monkeypatch.setattr("sys.stdin", io.TextIOWrapper(io.BytesIO("1:é 2:y".encode("cp1252"))))
    with pytest.raises(SystemExit) as end:
        run(["reach", argument])
    assert end.value.code == 2
    assert "not valid UTF-8" in capsys.readouterr().err


def test_state_that_only_the_paper_allows_is_marked_before_its_history(capsys):
    reply = answer("2:x@1 2:x@2 none@2")
    assert reply.possible
    assert reply.scenario["title"].endswith("2:x@2 2:x@2 none@2")
    agreed = answer("2:x@2 2:x@2 none@2")
    assert agreed.disagreement is None
    assert agreed.headline != reply.headline
    with pytest.raises(SystemExit) as end:
        run(["reach", reply.question])
    assert end.value.code == 0
    assert capsys.readouterr().out.split("\n\n")[1].split() == reply.disagreement.split()


def test_client_requests_another_value_exactly_if_a_promise_reports_one():
    reply = answer("1:w 3:w 4:y")
    requested = [step["propose"]["value"] for step in reply.scenario["steps"] if "propose" in step]
    assert requested == ["w", "y", "v", "v"]
    assert [row["value"] for row in reply.history] == ["w", "y", "w", "y"]


def test_ballot_without_a_vote_is_not_said_to_have_sent_its_accept():
    assert "if ballot 2 completes phase 1" in answer("1:x none 3:y").explanation[1]


def test_answer_names_the_checker_only_if_there_were_events_to_check():
    assert "checker" in answer("none none@1 none").explanation[-1]
    assert "checker" not in answer("none none none").explanation[-1]
