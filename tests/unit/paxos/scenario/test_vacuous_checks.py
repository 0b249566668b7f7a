"""Expectations and `absent` patterns that cannot fail, beside similar ones that can."""

import json
from dataclasses import replace
from functools import cache

import pytest
from click.testing import CliRunner
from ruamel.yaml import YAML

from orchestrator.cli.main import app
from orchestrator.scenarios.slips.search import find_slips
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.scenario import IndexedEvents, parse
from paxos.scenario.model import MustHappen
from paxos.scenario.pattern import Contains, Pattern
from tests.support.multi.transcripts import run_of

load = YAML(typ="safe").load
LONG = "long" * 70
FILES = {
    "single": f"""
        instances: [fruit, colour, unused]
        steps:
          - delay: {{name: slow, to: n3, delay_ms: 1}}
          - propose: {{at: n1, value: apple, name: first}}
          - propose: {{at: n2, value: pear}}
          - propose: {{at: n2, value: red, instance: colour}}
          - propose: {{at: n2, value: {LONG}, instance: colour}}
          - measure: {{row: few, at: n1, proposals: 2}}
    """,
    "sandbox": "sandbox: {commands: [{after: 0, do: {propose: {at: n1, value: apple}}}]}",
    "multi": f"""
        protocol: multi
        steps:
          - put: {{key: fruit, value: apple, name: first}}
          - put: {{key: large, value: {LONG[:250]}}}
          - cas: {{key: fruit, expected: fig, value: pear}}
    """,
    "locks": """
        protocol: multi
        steps:
          - lock: {key: door, holder: alice}
          - put: {key: fruit, value: apple, fence: alice}
          - renew: {holder: alice}
          - unlock: {holder: alice}
          - cas: {key: fruit, expected: null, value: pear}
          - delete: fruit
          - workload: {operations: 8, clients: 1}
    """,
    "voters": "{protocol: multi, steps: [remove: n3, add: n3]}",
}


def scenario_of(file, **fields):
    return parse("t", {"title": "t", "nodes": 3, **load(FILES[file]), **fields})


@cache
def backend_of(file):
    return run_of(scenario_of(file)).backend


def errors_of(scenario, backend, log=None):
    slips = find_slips(scenario, backend.members, log or backend.events())
    return [slip.text for slip in slips if slip.is_error]


def assert_advice(errors, advice):
    assert len(errors) == (advice is not None), errors
    assert all(advice in error for error in errors), errors


@pytest.mark.parametrize(
    ("file", "expectation", "advice"),
    [
        ("single", "not_chosen: {value: red}", "`instance: colour`"),
        ("single", "not_chosen: {value: any}", "leave out `value`"),
        ("single", "not_chosen: {value: “pear”}", "'apple', 'pear'"),
        ("single", "not_chosen: {instance: unused}", "propose one there"),
        ("single", "not_chosen: {value: pear}", None),
        ("single", "not_chosen: {value: red, instance: colour}", None),
        ("single", f"not_chosen: {{value: {LONG}, instance: colour}}", None),
        ("single", "not_chosen: {}", None),
        ("sandbox", "not_chosen: {value: pear}", "'apple'"),
        ("sandbox", "not_chosen: {value: apple}", None),
        ("single", "acceptor: {of: n1}", "add `promised`"),
        ("single", "acceptor: {of: n1, accepted: none, instance: unused}", "propose one there"),
        ("single", "acceptor: {of: n1, accepted: none}", None),
        ("single", "acceptor: {of: n1, promised: 1.n1, instance: unused}", None),
        ("single", "answer: {of: first, outcome: [ok, failed, unknown]}", "leave out an outcome"),
        ("single", "answer: {of: first, outcome: [ok, failed, unknown], yours: false}", None),
        ("single", "answer: {of: first, outcome: [ok, ok, unknown]}", None),
        ("multi", "answer: {of: first, outcome: [ok, failed, unknown]}", "leave out an outcome"),
        ("multi", "answer: {of: first, outcome: [ok, failed, unknown], found: false}", None),
        ("single", "measured: {row: few, figure: ok, least: 0}", "from 0 to 2"),
        ("single", "measured: {row: few, figure: failed, most: 2}", "from 0 to 2"),
        ("single", "measured: {row: few, figure: success_percent, most: 100}", "from 0 to 100"),
        ("single", "measured: {row: few, figure: failed, least: 0, most: 1}", None),
        ("single", "measured: {row: few, figure: failed, most: 0}", None),
        ("single", "measured: {row: few, figure: success_percent, least: 1, most: 100}", None),
        ("single", "measured: {row: few, figure: p50_ms, least: 0}", None),
        ("multi", "voters: [n1, n2, n3]", "no step changes the voters"),
        ("multi", "voters: [n1, n2]", None),
        ("voters", "voters: [n1, n2, n3]", None),
    ],
    ids=lambda value: str(value)[:60],
)
def test_expectation_is_an_error_only_if_it_cannot_fail(file, expectation, advice):
    scenario = scenario_of(file, expectations=[load(expectation)])
    assert_advice(errors_of(scenario, backend_of(file)), advice)


@pytest.mark.parametrize(
    ("file", "pattern", "advice"),
    [
        ("single", "value_learned, value: red, instance: fruit", "`instance: colour`"),
        ("single", "value_learned, value: [pear, red], instance: fruit", "`instance: colour`"),
        ("single", "value_learned, instance: unused", "propose one there"),
        ("single", "value_learned, value: banana", "'apple', 'pear'"),
        ("single", "promise_sent, accepted.value: {contains: nana}", "'apple', 'pear'"),
        ("single", "value_learned, value: {contains: long}", "sha256"),
        ("single", "value_learned, value: {contains: ear}", None),
        ("single", "value_learned, value: pear, instance: fruit", None),
        ("single", "nack_sent, instance: colour", None),
        ("sandbox", "value_learned, value: pear", "'apple'"),
        ("sandbox", "nack_received, instance: fruit", None),
        ("single", "message_held", "`hold`"),
        ("single", "failpoint_hit, node: n1", "`failpoint`"),
        ("single", "message_delayed, to: n2", None),
        ("single", "node_exited", None),
        ("single", "expectation_checked, met: false", "leave it out"),
        ("single", "step_started, step: 7", "up to 6"),
        ("multi", "epoch_started", "`replace`"),
        ("multi", "leases_timed_out", "`lock`"),
        ("locks", "leases_timed_out", None),
        ("multi", "slot_opened, commands.0.key: colour", "'fruit', 'large'"),
        ("multi", "slot_opened, commands.0.key: {contains: col}", "'fruit', 'large'"),
        ("multi", "command_completed, value: plum", "'apple'"),
        ("multi", "command_completed, value: pear", None),
        ("multi", "slot_applied, value: {contains: plum}", "'apple'"),
        ("multi", "slot_applied, value: {contains: long}", "`slot`"),
        ("multi", """slot_applied, value: {contains: '"op":"delete","key":"fruit"'}""", None),
        ("locks", "command_completed, value: v7", None),
        ("multi", "command_completed, value: v7", "'apple'"),
        ("voters", "slot_opened, commands.1.key: paxos-lab/voters", None),
    ],
    ids=lambda value: str(value)[:60],
)
def test_absent_is_an_error_only_if_it_cannot_fail(file, pattern, advice):
    lines = load(f"[event: run_started, absent: {{event: {pattern}}}]")
    scenario = scenario_of(file, must_happen=[{"fact": "f", "lines": lines}])
    assert_advice(errors_of(scenario, backend_of(file)), advice)


def test_every_logged_batch_counts_as_possible_in_another_run():
    backend = backend_of("locks")
    batches = [event["value"] for event in backend.events().of("slot_opened")]
    absences = [
        Pattern("slot_applied", (("value", Contains(batch)),), absent=True) for batch in batches
    ]
    must_happen = MustHappen((Pattern("run_started"), *absences), "f")
    scenario = replace(scenario_of("locks"), must_happen=(must_happen,))
    assert len(batches) > 8
    assert errors_of(scenario, backend, IndexedEvents({})) == []


def test_value_that_a_node_invents_is_not_called_impossible():
    lines = load("[event: run_started, absent: {event: value_learned, value: apple}]")
    scenario = scenario_of(
        "single",
        steps=[{"propose": {"at": "n1", "value": "pear"}}],
        expectations=[{"not_chosen": {"value": "apple"}}],
        must_happen=[{"fact": "f", "lines": lines}],
    )
    assert errors_of(scenario, backend_of("single")) == []


@pytest.mark.parametrize(
    ("fields", "met", "lines"),
    [
        ("value: red", [True, False, True, True], [8]),
        ("value: '[red, blue]', instance: colour", [True, False, True, True], [8]),
        ("value: red, instance: colour", [True, False, True, True], []),
        ("value: blue, instance: colour", [True, True, True, True], []),
    ],
)
def test_run_fails_at_the_expectation_and_names_its_line(fields, met, lines, tmp_path, monkeypatch):
    monkeypatch.setenv(HOME_VARIABLE, str(tmp_path))
    file = tmp_path / "mine.yaml"
    file.write_text(
        "title: t\ninstances: [fruit, colour]\nsteps:\n"
        "  - propose: {at: n1, value: apple}\n"
        "  - propose: {at: n1, value: red, instance: colour}\n"
        "  - propose: {at: n2, value: blue, instance: colour}\n"
        f"expectations:\n  - not_chosen: {{{fields}}}\n  - chosen: {{value: apple}}\n"
        "must_happen: [{fact: f, lines: {event: value_learned}}]\n"
    )
    done = CliRunner().invoke(
        app, ["scenario", str(file), "--world", "sim", "--seed", "1", "--json"]
    )
    (entry,) = json.loads(done.stdout)
    saved = json.loads((tmp_path / entry["folder"] / "verdict.json").read_bytes())
    assert [result["met"] for result in saved["expectations"]] == met
    assert [slip["line"] for slip in entry["warnings"]] == lines
    assert done.exit_code == (not all(met))
