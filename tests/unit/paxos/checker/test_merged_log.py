"""Tests of a single merged log, which describes its own extent without ``run.json``."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.course.assets.core_archive import scenario_data
from paxos.checker import Run, check_lines, check_path, load_run, run_from_log
from paxos.events import Event, LogFormatError, event_id_of
from paxos.rng import Rng
from paxos.sandbox import check_jsonl, run, whatif
from tests.support.core.sandbox_recipes import MANY, PEAR, events_of, played, recipe

FIG = {"propose": {"at": "n1", "value": "fig"}}
EMPTY = {"rest"}
"""Recipes in whose runs nothing happens that could be judged."""


SHORTEST = sorted(name for name in scenario_data() if name.endswith("-shortest"))
"""For each broken variant the shortest run in which it breaks a rule."""


def closing_name(event: Event) -> str:
    """Return the event ID of a ``log_closed``."""
    assert event["event"] == "log_closed"
    return event_id_of(event)


def saved(result: dict[str, Any], folder: Path) -> str:
    """Save the log alone, as the web UI exports it."""
    path = folder / "events.jsonl"
    path.write_text(result["lines"], encoding="utf-8")
    return str(path)


def ask(*words: str) -> tuple[int, str]:
    """Run the CLI, and return its exit code and output."""
    done = CliRunner().invoke(app, words)
    return done.exit_code, done.output


class TestSandbox:
    @pytest.mark.parametrize("name", MANY)
    def test_an_exported_log_gets_the_verdict_of_its_run(self, name: str) -> None:
        """The log alone proves what the web UI showed."""
        result = run(MANY[name], scenario_data())
        alone = check_jsonl(result["lines"])["verdict"]
        assert alone == result["verdict"]
        if name not in EMPTY:
            assert alone["verdict"] in {"ok", "violated"}

    @pytest.mark.parametrize("at", [0, 31, 90, 300])
    def test_exported_fork_gets_the_verdict_of_its_run(self, at: int) -> None:
        """A fork begins with its parent's events."""
        result = played((at, {"kill": "n5"}), scenario="partition")
        assert check_jsonl(result["lines"])["verdict"] == result["verdict"]

    def test_check_command_finds_an_exported_log_safe(self, tmp_path: Path) -> None:
        code, output = ask("check", saved(played((6, PEAR)), tmp_path))
        assert code == 0
        assert "Safety held: 9 rules" in output
        assert "The nodes did exactly what Paxos Lab's own protocol code does" in " ".join(
            output.split()
        )

    def test_the_command_line_finds_a_planted_violation(self, tmp_path: Path) -> None:
        """A sync that does nothing loses an acceptor's promised state."""
        moments = (6, PEAR), (60, {"power_loss": "all"}), (60, {"start": "all"})
        code, output = ask("check", saved(played(*moments, variant="sync-lies"), tmp_path))
        assert code == 1
        assert output.startswith("Safety was violated: a node's disk did not hold")
        assert output.split("\n\n")[1].startswith("R6 (durable before reply)")

    def test_whatif_answers_for_an_exported_log(self, tmp_path: Path) -> None:
        code, output = ask(
            "whatif", saved(played((6, PEAR)), tmp_path), "--at", "40", "--ballots=1"
        )
        assert code == 0, output
        assert "safe within bounds" in output

    def test_whatif_knows_the_variant(self, tmp_path: Path) -> None:
        """Only the orchestrator's events name the variant in this log."""
        result = played((6, PEAR), (60, FIG), nodes=3, variant="ignore-accepted")
        assert not any(event["event"] == "node_started" for event in events_of(result))
        code, output = ask("whatif", saved(result, tmp_path), "--at", "chosen", "--json")
        assert json.loads(output)["variant"] == "ignore-accepted"
        assert code == 1

    def test_sandbox_answers_for_an_uploaded_log(self) -> None:
        made = recipe((6, PEAR))
        lines = run(made, scenario_data())["lines"]
        dropped = whatif({"jsonl": lines, "at": 40, "ballots": 1}, scenario_data())
        assert dropped == whatif({"recipe": made, "at": 40, "ballots": 1}, scenario_data())


class TestIncompleteLogs:
    """``run_started`` says where logs begin, but cannot hide missing events."""

    def test_missing_event_after_the_beginning_is_a_gap(self) -> None:
        """Only events from before the run may be absent."""
        events = events_of(played((6, PEAR)))
        lost = next(n for n, event in enumerate(events) if event["event"] == "prepare_received")
        verdict = check_lines(events[:lost] + events[lost + 1 :])
        assert verdict.verdict == "unknown"
        assert "is missing" in verdict.unknown[0].reason

    def test_missing_first_event_is_a_gap(self) -> None:
        """Otherwise the start of a log could be removed unnoticed."""
        events = [
            event for event in events_of(played((6, PEAR))) if event["event"] != "gate_changed"
        ]
        verdict = check_lines(events)
        assert verdict.verdict == "unknown"
        assert "is missing" in verdict.unknown[0].reason

    def test_node_without_events_is_missing(self) -> None:
        """``run_started`` says that its log began."""
        events = [event for event in events_of(played((6, PEAR))) if event["node"] != "n4"]
        assert "the log of n4 is missing" in {gap.reason for gap in check_lines(events).unknown}

    def test_a_lost_incarnation_is_missing(self) -> None:
        """Incarnations must be consecutive."""
        result = played((6, PEAR), (60, {"restart": "n3"}), (60, {"restart": "n3"}))
        events = [
            event
            for event in events_of(result)
            if (event["node"], event["incarnation"]) != ("n3", 2)
        ]
        assert check_lines(events).verdict == "unknown"
        reasons = {gap.reason for gap in check_lines(events).unknown}
        assert "the log of n3 has no event of its incarnation 2" in reasons

    def test_log_closed_reveals_missing_last_events(self) -> None:
        """No other event refers to a node's last events."""
        events = events_of(played((6, PEAR), (60, FIG), nodes=3))
        last = max(n for n, event in enumerate(events) if event["node"] == "n2")
        verdict = check_lines(events[:last] + events[last + 1 :])
        assert any("but the run recorded events up to n2/" in gap.reason for gap in verdict.unknown)

    def test_log_closed_records_the_end_of_each_incarnation(self) -> None:
        """Otherwise events lost before a kill would be undetectable."""
        events = events_of(played((6, PEAR), (60, {"restart": "n3"})))
        assert check_lines(events).verdict == "ok"
        first = [event for event in events if (event["node"], event["incarnation"]) == ("n3", 1)]
        verdict = check_lines([event for event in events if event != first[-1]])
        assert any(
            "but the run recorded events up to n3/1/" in gap.reason for gap in verdict.unknown
        )

    @pytest.mark.parametrize("scenario", [None, "partition"])
    def test_log_without_log_closed_is_unknown(self, scenario: str | None) -> None:
        """The run may have continued."""
        events = events_of(played((6, PEAR)) if scenario is None else played(scenario=scenario))
        verdict = check_lines([event for event in events if event["event"] != "log_closed"])
        assert verdict.verdict == "unknown"
        assert "has no log_closed event" in verdict.unknown[0].reason

    def test_missing_orchestrator_event_is_a_gap(self) -> None:
        """Only these events record disk reads and the replies that clients received."""
        events = events_of(played((6, PEAR), (60, {"kill": "n3"})))
        assert check_lines(events).verdict == "ok"
        for place, event in enumerate(events):
            if event["node"] == "orchestrator":
                verdict = check_lines(events[:place] + events[place + 1 :])
                assert verdict.verdict == "unknown", event["event"]

    def test_run_event_before_the_recorded_beginning_is_a_gap(self) -> None:
        """Every run uses fresh instances, so none of its events can precede it."""
        events = events_of(played((6, PEAR)))
        late = next(event for event in events if event["event"] == "promise_sent")
        begins = {**events[0]["begins"], late["node"]: event_id_of(late)}
        # The closing line agrees, as if it had been forged with the first.
        (closing,) = (event for event in events if event["event"] == "log_closed")
        closing["pieces"][late["node"]][0]["first"] = late["seq"]
        verdict = check_lines([{**events[0], "begins": begins}, *events[1:]])
        assert any("says that the run began later" in gap.reason for gap in verdict.unknown)
        # Nor does it help to cut them: other nodes quote what was cut.
        later = next(
            event
            for event in events
            if event["node"] == late["node"] and event["seq"] > late["seq"] and "cause" in event
        )
        closing["pieces"][late["node"]][0]["first"] = later["seq"]
        begins[late["node"]] = event_id_of(later)
        cut = [
            event
            for event in events[1:]
            if event["node"] != late["node"] or event["seq"] >= later["seq"]
        ]
        verdict = check_lines([{**events[0], "begins": begins}, *cut])
        assert any(" refers to " in gap.reason for gap in verdict.unknown)

    def test_run_started_and_log_closed_must_agree(self) -> None:
        """An edit to one is exposed by the other."""
        events = events_of(played((6, PEAR), (60, FIG), nodes=3))
        (closing,) = (event for event in events if event["event"] == "log_closed")
        later = {**events[0]["begins"], "n1": f"n1/1/{closing['pieces']['n1'][0]['last']}"}
        fewer = {node: begin for node, begin in later.items() if node != "n2"}
        forged: list[dict[str, Any]] = [
            {"begins": later},
            {"begins": fewer},
            {"instances": {"other": 7}},
            {"members": ["n1"]},
            {"begins": {}},
        ]
        for change in forged:
            verdict = check_lines([{**events[0], **change}, *events[1:]])
            reasons = {gap.reason for gap in verdict.unknown}
            assert any(closing_name(closing) in reason for reason in reasons), change
            assert verdict.verdict in {"unknown", "violated"}

    def test_log_closed_must_list_every_instance_with_a_request(self) -> None:
        """A live run adds instances that ``run_started`` cannot list, and one may be unsafe."""
        events = events_of(
            played(
                (6, PEAR),
                (60, {"propose": {**FIG["propose"], "instance": "b"}}),
                instances=["a", "b"],
                variant="small-quorum",
                nodes=3,
            )
        )
        events[0]["instances"] = {"a": 1}
        (closing,) = (event for event in events if event["event"] == "log_closed")
        assert closing["instances"] == {"a": 1, "b": 2}
        whole = check_lines(events)
        assert {violation.instance for violation in whole.violations} == {1, 2}
        for instances in ({"a": 1}, {"a": 1, "b": 3}):
            closing["instances"] = instances
            (asked,) = (
                event
                for event in events
                if event["event"] == "propose_invoked" and event["instance"] == 2
            )
            reason = f"{event_id_of(asked)} belongs to an instance that {closing_name(closing)} does not list"
            assert reason in {gap.reason for gap in check_lines(events).unknown}
        # Nor does it help to cut what was asked: the runner's lines are counted.
        kept = [
            event
            for event in events
            if event["node"] != "orchestrator" or event.get("instance") != 2
        ]
        assert check_lines(kept).unknown

    def test_two_log_closed_events_make_the_verdict_unknown(self) -> None:
        """It is unclear which one belongs to the run."""
        events = events_of(played((6, PEAR)))
        verdict = check_lines([*events, {**events[-1], "seq": 9999, "instances": {}}])
        assert "both close this log" in verdict.unknown[0].reason
        assert check_lines([*events, events[-1]]).verdict == "ok"

    def test_an_event_may_be_spelled_with_escapes(self, tmp_path: Path) -> None:
        """Escapes mean the same in a file as in memory."""
        events = events_of(played((6, PEAR)))
        path = tmp_path / "events.jsonl"
        rows = [json.dumps(event) for event in events]
        assert '"log_closed"' in rows[-1]
        rows[-1] = rows[-1].replace('"log_closed"', '"log_cl\\u006fsed"')
        path.write_text("\n".join(rows) + "\n", encoding="utf-8")
        assert check_path(path).verdict == "ok"
        second = json.dumps({**events[0], "seq": 9999, "run": "other"})
        rows.append(second.replace('"run_started"', '"run_st\\u0061rted"'))
        path.write_text("\n".join(rows) + "\n", encoding="utf-8")
        assert load_run([path]) is None
        assert check_path(path).verdict == "unknown"

    @pytest.mark.parametrize(
        "wrong",
        [
            {"pieces": []},
            {"pieces": {"n1": []}},
            {"pieces": {"n1": [{"incarnation": 1, "first": 15, "last": None}]}},
            {"pieces": {"n1": [{"incarnation": 1, "first": 15}]}},
            {"pieces": {"n1": [{"incarnation": 1, "first": 1 << 70, "last": 1 << 70}]}},
            {"instances": {"fruit": 0}},
            {"instances": []},
        ],
    )
    def test_malformed_log_closed_is_rejected(self, wrong: dict[str, Any]) -> None:
        """The log may be untrusted."""
        events = events_of(played((6, PEAR)))
        events[-1] |= wrong
        with pytest.raises(LogFormatError, match=f"{closing_name(events[-1])} does not say where"):
            check_lines(events)

    def test_reference_past_the_end_of_a_log_is_a_gap(self) -> None:
        """Other nodes' events can reveal that a log is truncated."""
        events = events_of(played((6, PEAR)))
        last = next(n for n, event in enumerate(events) if event["event"] == "prepare_sent")
        cut = [event for n, event in enumerate(events) if event["node"] != "n2" or n < last]
        assert any("has no event after" in gap.reason for gap in check_lines(cut).unknown)

    def test_killed_node_needs_evidence_of_its_disk(self) -> None:
        """A pending record may or may not have been written."""
        result = played((6, PEAR), (60, {"kill": "n3"}))
        events = [event for event in events_of(result) if event["event"] != "disk_read"]
        assert any("without a disk_read" in gap.reason for gap in check_lines(events).unknown)

    def test_older_log_without_begins_stays_unknown(self) -> None:
        """Without a recorded beginning, a log must start with the node's first event ever."""
        events = events_of(played((6, PEAR)))
        del events[0]["begins"]
        assert run_from_log(events) is None
        assert check_lines(events).verdict == "unknown"

    def test_two_runs_in_one_log_give_no_description(self) -> None:
        """It is unclear which run the log describes."""
        events = events_of(played((6, PEAR)))
        assert run_from_log([*events, {**events[0], "seq": 9999}]) is None
        assert run_from_log([*events, events[0]]) is not None

    @pytest.mark.parametrize(
        "wrong",
        [
            {"n1": "n2/1/15"},
            {"n1": "n1/1"},
            {"n1": 15},
            {"n1": "n1/1/0"},
            {"n1": f"n1/1/{1 << 70}"},
            {"nobody": "nobody/1/1"},
            ["n1/1/15"],
        ],
    )
    def test_malformed_begins_is_rejected(self, wrong: Any) -> None:
        """The log may be untrusted."""
        events = events_of(played((6, PEAR)))
        events[0]["begins"] = wrong
        with pytest.raises(LogFormatError, match="orchestrator/1/1"):
            check_lines(events)

    def test_run_started_matches_run_json(self) -> None:
        """The ends are the exception, because they are unknown when a run starts."""
        result = played((6, PEAR), (60, {"restart": "n3"}))
        from_log, table = run_from_log(events_of(result)), Run.parse(result["run"])
        assert from_log is not None
        assert from_log.is_from_log
        assert not table.is_from_log
        for name in ("run", "members", "instances", "settings", "variant", "world"):
            assert getattr(from_log, name) == getattr(table, name)
        for node, (piece, *_) in from_log.pieces.items():
            known = table.pieces[node][0]
            assert (piece.incarnation, piece.first) == (known.incarnation, known.first)


def _worse(events: list[Event], rng: Rng) -> Iterator[tuple[str, list[Event]]]:
    """Yield copies of a log, each truncated or edited in one plausible way."""
    head, rest = events[0], events[1:]
    for node in head["begins"]:
        own = [event for event in rest if event["node"] == node]
        for _ in range(6):
            index = rng.between(0, len(own) - 1)
            kept = {event_id_of(event) for event in own[:index]}
            name = event_id_of(own[index])
            begins = {**head["begins"], node: name}
            others = [event for event in rest if event["node"] != node]
            before = [event for event in own if event_id_of(event) in kept]
            behind = own[index:]
            yield f"{node}'s lines from {name} on are cut", [head, *others, *before]
            yield f"{node}'s lines before {name} are cut", [head, *others, *behind]
            yield f"{name} is cut", [event for event in events if event != own[index]]
            yield f"{node} begins with {name}", [{**head, "begins": begins}, *rest]
            yield (
                f"{node} begins with {name}, and what was before is cut",
                [{**head, "begins": begins}, *others, *behind],
            )


@pytest.mark.parametrize("name", SHORTEST)
def test_truncation_never_makes_an_unsafe_log_ok(name: str) -> None:
    """Neither removed events nor a forged beginning give the verdict ok."""
    nodes = scenario_data()[name]["nodes"]
    count = nodes if isinstance(nodes, int) else nodes[0]
    result = run(recipe(scenario=name, nodes=count), scenario_data())
    events = events_of(result)
    assert check_lines(events).verdict == "violated"
    for what, worse in _worse(events, Rng(7)):
        assert check_lines(worse).verdict in {"violated", "unknown"}, what
    for place in range(1, len(events), 3):
        assert check_lines(events[:place]).verdict in {"violated", "unknown"}, place


@pytest.mark.parametrize("name", ["proposals", "restarts", "partition"])
def test_truncation_never_makes_a_safe_log_violate_a_rule(name: str) -> None:
    result = {
        "proposals": lambda: played((6, PEAR), (16, FIG)),
        "restarts": lambda: played((6, PEAR), (40, {"restart": "n3"}), (60, {"kill": "n2"})),
        "partition": lambda: played(scenario="partition"),
    }[name]()
    events = events_of(result)
    assert check_lines(events).verdict == "ok"
    verdicts = [check_lines(worse).verdict for _, worse in _worse(events, Rng(3))]
    assert "unknown" in verdicts
    assert set(verdicts) <= {"ok", "unknown"}
