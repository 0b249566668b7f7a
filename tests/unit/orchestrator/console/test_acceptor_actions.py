"""An acceptor's action is shown under its caption, whenever its reply is delivered."""

from orchestrator.console.flow import Flow
from orchestrator.console.flow_text import shortened
from orchestrator.console.flow_text import transcript_of as single_transcript_of
from orchestrator.console.rows import Kind
from tests.support.expected_state import MANUAL, Case, deliver
from tests.support.multi.transcripts import events_of, run_of, transcript_of
from tests.support.transcripts import assert_transcript


def _steps(first, second):
    return [
        first,
        {"say": "n1 and n2 promise.", **deliver("prepare", "n1", ["n1", "n2"])},
        {"say": "Their Promises arrive.", **deliver("promise", ["n1", "n2"], "n1")},
        *second,
        {"say": "n1 accepts.", **deliver("accept", "n1", "n1")},
        {"say": "n2 accepts, and its reply arrives.", **deliver("accept", "n1", "n2")},
        deliver("accepted", "n2", "n1"),
    ]


def test_single_decree_actions():
    steps = [
        *_steps({"propose": {"at": "n1", "value": "apple"}}, []),
        {"say": "n3 starts a higher ballot.", "propose": {"at": "n3", "value": "pear"}},
        deliver("prepare", "n3", "n3"),
        {"say": "n3 rejects the old Accept.", **deliver("accept", "n1", "n3")},
    ]
    run = run_of(Case(steps, [], [], MANUAL).scenario)
    assert run.failure is None
    rows = single_transcript_of(run.scenario, events_of(run), 100, 80).text
    assert_transcript("acceptor-actions", "".join(f"{row.plain}\n" for row in rows))


def test_choice_is_shown_before_a_later_ballot_even_if_its_replies_arrive_after():
    steps = [
        {"propose": {"at": "n1", "value": "apple"}},
        deliver("prepare", "n1", ["n1", "n2"]),
        deliver("promise", ["n1", "n2"], "n1"),
        deliver("accept", "n1", ["n1", "n2"]),
        {"propose": {"at": "n3", "value": "pear"}},
        deliver("accepted", ["n1", "n2"], "n1"),
    ]
    run = run_of(Case(steps, [], [], MANUAL).scenario)
    rows = shortened(Flow(events_of(run), {1}, set(), is_manual=True), 100)
    choice = [row.kind for row in rows].index(Kind.CHOSEN)
    assert choice < [row.ballot for row in rows].index("1.n3")


def test_multi_paxos_actions():
    put = {"put": {"key": "fruit", "value": "apple", "at": "n1"}}
    steps = _steps({"fire": {"node": "n1", "timer": "election"}}, [put])
    run = run_of(Case(steps, [], [], MANUAL | {"protocol": "multi"}).scenario)
    assert run.failure is None
    assert_transcript("acceptor-actions-multi", transcript_of(run))
