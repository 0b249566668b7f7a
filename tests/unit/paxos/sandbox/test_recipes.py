"""The sandbox in CPython: recipes, forks, limits, refusals, export."""

import json
from typing import Any

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from paxos.checker import merge
from paxos.events import encode
from paxos.runner.recipe_commands import MAX_COMMANDS
from paxos.sandbox import SandboxError, check_jsonl, run
from paxos.sandbox.api import answer
from paxos.sandbox.recipe import read_recipe, recipe_of_export
from paxos.sandbox.running import played as played_recipe
from paxos.sandbox.world import Full, SandboxWorld
from paxos.scenario import parse
from paxos.simulator.player import play
from paxos.variant_lookup import implementation_of
from tests.support.core.sandbox_recipes import APPLE, MANY, PEAR, fork, played, recipe
from tests.support.thorough import THOROUGH

LINK_ONLY = {"one message", "one", "by hand from there"}
"""Recipes that no scenario can express."""


def events_of(result: dict[str, Any]) -> list[dict[str, Any]]:
    return [json.loads(line) for line in result["lines"].splitlines()]


def names(result: dict[str, Any], event: str) -> list[str]:
    """The names of a run's lines of one event, in order."""
    return [
        f"{x['node']}/{x['incarnation']}/{x['seq']}"
        for x in events_of(result)
        if x["event"] == event
    ]


def shared(a: dict[str, Any], b: dict[str, Any]) -> int:
    """How many lines two runs begin with that are the same."""
    first, second = a["lines"].splitlines(), b["lines"].splitlines()
    pairs = zip(first, second, strict=False)
    return next((n for n, (x, y) in enumerate(pairs) if x != y), min(len(first), len(second)))


class TestRuns:
    @pytest.mark.parametrize("name", MANY)
    def test_the_same_recipe_gives_the_same_bytes(self, name: str) -> None:
        """A link must show everyone the run that its sender saw."""
        first, second = (run(MANY[name], scenario_data()) for _ in range(2))
        assert first == second
        assert first["line_count"] == first["lines"].count("\n")

    def test_another_seed_gives_other_bytes(self) -> None:
        """Otherwise the previous test would pass for a sandbox that does nothing."""
        assert played((6, PEAR), seed=1)["sha256"] != played((6, PEAR), seed=2)["sha256"]

    def test_cluster_is_idle_without_commands(self) -> None:
        result = played()
        assert result["stopped"] == "rest"
        assert result["closing"] == 1
        events = {event["event"] for event in events_of(result)[:-1]}
        assert events == {"run_started", "gate_changed"}

    def test_a_proposal_is_chosen_and_every_rule_holds(self) -> None:
        """This shows that the safety checks below are not vacuous."""
        result = played((6, PEAR))
        assert result["verdict"]["verdict"] == "ok"
        assert result["verdict"]["conformance"]["verdict"] == "ok"
        assert result["verdict"]["chosen"]["1"]["value"] == "pear"
        assert len(names(result, "value_learned")) == 5

    def test_result_includes_explanations(self) -> None:
        assert played((6, PEAR))["why"]["v"] == 1

    def test_scenario_gives_the_same_log_as_the_simulator(self) -> None:
        """The sandbox shows what ``paxos-lab scenario --world sim`` runs."""
        data = scenario_data()["partition"]
        events = merge(play(parse("partition", data), 5, 7).events)
        assert played(scenario="partition")["lines"].encode() == b"".join(map(encode, events))

    def test_log_is_checked_to_its_end(self) -> None:
        """The disk of a node that stays down is read at the end, so nothing is unknown."""
        result = played((6, PEAR), (60, {"kill": ["n3", "n4"]}))
        assert result["verdict"]["verdict"] == "ok"
        assert result["closing"] == 3
        ends = [event["event"] for event in events_of(result)[-3:]]
        assert ends == ["disk_read", "disk_read", "log_closed"]
        assert result["down"] == ["n3", "n4"]

    @pytest.mark.parametrize("lines", [20, 30, 40, 50, 60])
    def test_closing_events_come_last(self, lines: int) -> None:
        """Even if the previous events have the same timestamp."""
        result = played((6, {"kill": "n1"}), (15, PEAR), limits={"lines": lines})
        assert result["closing"] == 2
        events = [event["event"] for event in events_of(result)]
        assert events[-2:] == ["disk_read", "log_closed"]
        assert events.count("disk_read") == 1


class TestForks:
    @pytest.mark.parametrize("at", [0, 6, 7, 31, 64, 100, 109])
    def test_a_fork_begins_with_the_bytes_of_its_parent(self, at: int) -> None:
        parent = recipe((6, PEAR))
        forked = fork(parent, at, {"kill": "n3"})
        a, b = (run(r, scenario_data()) for r in (parent, forked))
        assert shared(a, b) >= at
        assert a["sha256"] != b["sha256"]
        assert any(event.get("fault") == "kill" for event in events_of(b))

    @pytest.mark.parametrize("at", [1, 50, 117, 200])
    def test_a_fork_of_a_scenario_begins_with_its_bytes(self, at: int) -> None:
        """The first command interrupts the scenario at that event."""
        parent = recipe(scenario="partition")
        a, b = (run(r, scenario_data()) for r in (parent, fork(parent, at, {"kill": "n5"})))
        assert shared(a, b) >= at
        assert a["sha256"] != b["sha256"]
        # What happens in one step happens together, and not much more.
        assert at <= b["given"][0] < at + 30

    def test_a_fork_drops_what_was_done_later(self) -> None:
        """A command after the fork belongs to the other branch."""
        forked = fork(recipe((6, PEAR), (40, {"kill": "n1"})), 20, APPLE)
        assert [command["after"] for command in forked["commands"]] == [6, 20]

    def test_fork_after_the_closing_events_comes_when_idle(self) -> None:
        """Events that only close the log are not part of the run."""
        parent = recipe((6, PEAR), (60, {"kill": "n3"}))
        a = run(parent, scenario_data())
        b = run(fork(parent, a["line_count"], {"start": "n3"}), scenario_data())
        assert shared(a, b) == a["line_count"] - a["closing"]
        assert b["given"][-1] == a["line_count"] - a["closing"]

    def test_time_does_not_pass_while_the_cluster_is_idle(self) -> None:
        """The command follows the last event, not the expiry of the last timer."""
        result = played((6, PEAR), (10_000, APPLE))
        asked = [
            event["at_ns"] for event in events_of(result) if event["event"] == "propose_invoked"
        ]
        assert asked[1] < 1_000_000_000


class TestFaults:
    def test_power_loss_exposes_a_lying_sync(self) -> None:
        """A sync that does nothing loses an acknowledged promise, and a real sync does not."""
        moments = (6, PEAR), (60, {"power_loss": "all"}), (60, {"start": "all"})
        assert played(*moments, variant="sync-lies")["verdict"]["violations"][0]["rule"] == "R6"
        assert played(*moments)["verdict"]["verdict"] == "ok"

    def test_power_is_lost_between_a_write_and_its_sync(self) -> None:
        """The unsynced write is lost, and no rule is violated."""
        armed = {"failpoint": {"node": "n1", "point": "before_sync", "power": True}}
        result = played((6, armed), (6, PEAR), (80, {"start": "n1"}))
        assert names(result, "failpoint_hit")
        assert any(event.get("exit_code") == 137 for event in events_of(result))
        assert result["verdict"]["verdict"] == "ok"

    def test_every_spontaneous_exit_is_logged(self) -> None:
        """Even for a node that was killed and restarted before."""
        armed = {"failpoint": {"node": "n1", "point": "before_sync"}}
        result = played(
            (6, {"restart": "n1"}),
            (30, armed),
            (31, PEAR),
            (90, {"start": "n1"}),
            (110, armed),
            (111, APPLE),
            (111, {"propose": {"at": "n1", "value": "fig", "instance": "other"}}),
            instances=["fruit", "other"],
        )
        assert len(names(result, "failpoint_hit")) == 2
        assert [event["of"] for event in events_of(result) if event["event"] == "node_exited"] == [
            "n1"
        ] * 3

    def test_damaged_disk_is_refused_at_start_up(self) -> None:
        hurt = {"disk_fault": {"node": "n2", "fault": "corrupt"}}
        result = played((6, PEAR), (70, {"kill": "n2"}), (70, hurt), (70, {"start": "n2"}))
        assert [refusal["command"] for refusal in result["refused"]] == [3]
        assert "n2 did not start" in result["refused"][0]["sentence"]
        assert result["down"] == ["n2"]

    def test_command_to_several_nodes_is_atomic(self) -> None:
        """No node is killed if another one turns out to be down."""
        result = played((6, {"kill": "n3"}), (6, {"kill": ["n1", "n3"]}))
        assert result["down"] == ["n3"]
        assert result["refused"][0]["sentence"] == "n3 is down."

    def test_active_faults_have_names_for_healing(self) -> None:
        walls = (6, {"isolate": "n1"}), (6, {"isolate": "n2"})
        assert [fault["name"] for fault in played(*walls)["faults"]] == ["isolate", "isolate-2"]
        healed = played(*walls, (20, {"heal": ["isolate"]}))
        assert [fault["name"] for fault in healed["faults"]] == ["isolate-2"]

    def test_cut_link_is_described_by_its_two_ends(self) -> None:
        """It does not list the nodes that they still reach."""
        faults = played((6, {"cut": ["n4", "n2"]}))["faults"]
        assert faults == [{"name": "cut", "verb": "cut", "text": "n4-n2"}]

    def test_new_partition_replaces_the_old(self) -> None:
        walls = [[["n1"], ["n2", "n3", "n4", "n5"]], [["n1", "n2"], ["n3", "n4", "n5"]]]
        result = played(*((6, {"partition": wall}) for wall in walls))
        assert [fault["text"] for fault in result["faults"]] == ["n1, n2 | n3, n4, n5"]
        assert len(names(result, "fault_undone")) == 1

    @pytest.mark.parametrize(
        ("do", "sentence"),
        [
            ({"kill": "n3"}, "n3 is down."),
            ({"start": "n1"}, "n1 is already running."),
            ({"resume": "n1"}, "n1 is not paused."),
            ({"heal": "all"}, "no network fault is active."),
            ({"release": {"name": "x"}}, "no network fault is active."),
            ({"drop_message": "n1/1/999"}, "no message n1/1/999 is in flight now."),
            ({"resume": "all"}, "there is no node to resume."),
        ],
    )
    def test_impossible_command_is_reported_and_logs_nothing(
        self, do: dict[str, Any], sentence: str
    ) -> None:
        """A fork may take away what a later command relied on: that is no error."""
        before = (6, PEAR), (60, {"kill": "n3"})
        without, result = played(*before), played(*before, (1_000, do))
        assert [refusal["sentence"] for refusal in result["refused"]] == [sentence]
        assert result["line_count"] == without["line_count"]

    def test_command_that_a_scenario_would_skip_is_still_refused(self) -> None:
        """A stored link must replay as it did."""
        result = played((6, {"kill": ["n3", "n3"]}))
        assert [refusal["sentence"] for refusal in result["refused"]] == ["n3 is down."]


class TestOneMessage:
    def moment(self, event_type: str) -> tuple[str, int]:
        """The second message of a kind in a plain run: its name, and how many lines it takes."""
        events = events_of(played((6, PEAR)))
        index = [number for number, event in enumerate(events) if event["event"] == event_type][1]
        event = events[index]
        return f"{event['node']}/{event['incarnation']}/{event['seq']}", index + 1

    def after(self, event: str, do: Any) -> tuple[str, list[dict[str, Any]]]:
        """A run in which something happens to that message: its name, and the lines."""
        name, position = self.moment(event)
        result = played((6, PEAR), (position, do(name)))
        assert not result["refused"]
        assert result["verdict"]["verdict"] == "ok"
        assert "sandbox" in result["scenario"]
        assert "a single message in flight" in result["scenario_why"]
        return name, events_of(result)

    @pytest.mark.parametrize("event", ["prepare_sent", "promise_sent", "accept_sent"])
    def test_dropped_message_never_arrives(self, event: str) -> None:
        """The drop is logged, and no event has the message as its cause."""
        name, events = self.after(event, lambda name: {"drop_message": name})
        assert [x["rule"] for x in events if x["event"] == "message_dropped"] == ["by hand"]
        assert not [x for x in events if x.get("cause") == name]

    def test_duplicated_message_arrives_twice(self) -> None:
        """The protocol tolerates that."""
        name, events = self.after("promise_sent", lambda name: {"duplicate_message": name})
        assert len([x for x in events if x.get("cause") == name]) == 2
        assert [x["message"] for x in events if x["event"] == "message_duplicated"] == [name]

    def test_delayed_message_arrives_later(self) -> None:
        name, position = self.moment("promise_sent")
        plain = events_of(played((6, PEAR)))
        delay = {"delay_message": {"message": name, "delay_ms": 250}}
        late = events_of(played((6, PEAR), (position, delay)))
        times = [next(x["at_ns"] for x in run if x.get("cause") == name) for run in (plain, late)]
        assert times[1] - times[0] == 250_000_000

    def test_delivered_message_arrives_at_once(self) -> None:
        """It overtakes the messages that were due earlier."""
        name, position = self.moment("promise_sent")
        events = events_of(played((6, PEAR), (position, {"deliver_message": name})))
        assert any(event.get("cause") == name for event in events[position : position + 4])


@pytest.mark.parametrize("protocol", ["single", "multi"])
class TestQueuedMessage:
    """The message has reached n3, which is paused. The log still shows it in flight."""

    def outcome(self, protocol, do):
        """Return the refusals of a command, and when n3 handles the message after it resumes."""
        request = PEAR if protocol == "single" else {"put": {"at": "n2", "key": "k", "value": "v"}}
        start = (0, {"pause": "n3"}), (0, request)
        events = events_of(played(*start, protocol=protocol))
        position, sent = next(
            (index, event)
            for index, event in enumerate(events)
            if event["event"].endswith("accept_sent") and event["to"] == "n3"
        )
        name = f"{sent['node']}/{sent['incarnation']}/{sent['seq']}"
        arrived = next(
            index
            for index in range(position, len(events))
            if events[index]["at_ns"] > sent["at_ns"] + 3_000_000
        )
        later = (arrived, do(name)), (arrived, {"resume": "n3"})
        result = played(*start, *later, protocol=protocol)
        times_ms = [
            (event["at_ns"] - sent["at_ns"]) / 1e6
            for event in events_of(result)
            if event["event"].endswith("accept_received") and event["cause"] == name
        ]
        return [refusal["sentence"] for refusal in result["refused"]], times_ms

    def test_it_can_be_dropped(self, protocol):
        assert self.outcome(protocol, lambda name: {"drop_message": name}) == ([], [])

    def test_it_can_be_duplicated(self, protocol):
        refused, times_ms = self.outcome(protocol, lambda name: {"duplicate_message": name})
        assert (refused, len(times_ms)) == ([], 2)

    def test_it_can_be_delayed(self, protocol):
        refused, (time_ms,) = self.outcome(
            protocol, lambda name: {"delay_message": {"message": name, "delay_ms": 250}}
        )
        assert refused == []
        assert time_ms > 250

    def test_delivering_it_again_is_refused_with_the_reason(self, protocol):
        (sentence,), (time_ms,) = self.outcome(protocol, lambda name: {"deliver_message": name})
        assert "n3 is resumed" in sentence
        assert time_ms < 250


class TestManualDelivery:
    def test_waiting_items_come_with_their_steps(self) -> None:
        """Repeatedly delivering what is listed gets a value chosen."""
        made = recipe((6, PEAR), manual=True)
        result: dict[str, Any] = {}
        for _ in range(200):
            result = run(made, scenario_data())
            messages = [held for held in result["held"] if held["what"] == "message"]
            if not messages:
                break
            made = fork(made, result["line_count"], messages[0]["step"])
        assert not result["refused"]
        assert result["verdict"]["chosen"]["1"]["value"] == "pear"
        assert result["verdict"]["verdict"] == "ok"

    def test_waiting_message_is_listed_with_its_fields(self) -> None:
        result = played((6, PEAR), manual=True)
        assert result["stopped"] == "waits"
        first = result["held"][0]
        assert (first["kind"], first["from"], first["ballot"]) == ("prepare", "n2", "1.n2")
        assert first["line"] in names(result, "prepare_sent")
        assert {"fire": {"node": "n2", "timer": "patience", "instance": "fruit"}} in [
            held["step"] for held in result["held"]
        ]

    def test_unsent_message_cannot_be_delivered(self) -> None:
        ghost = {"kind": "accept", "from": "n1", "to": "n2", "ballot": "9.n1"}
        result = played((6, PEAR), (17, {"deliver": ghost}), manual=True)
        assert "no accept at 9.n1 from n1 to n2" in result["refused"][0]["sentence"]
        assert events_of(result)[-1]["at_ns"] < 1_000_000_000

    def test_held_message_is_listed_with_its_release(self) -> None:
        """With automatic delivery, only a hold rule makes messages wait."""
        hold = {"hold": {"name": "wait", "kinds": ["accept"], "to": ["n1", "n3"]}}
        made = recipe((6, hold), (11, PEAR))
        result = run(made, scenario_data())
        assert [message["to"] for message in result["held"]] == ["n1", "n3"]
        for held in result["held"]:
            made = fork(made, 10_000, held["step"])
        after = run(made, scenario_data())
        assert not after["held"]
        assert not after["refused"]
        assert len(names(after, "message_released")) == 2


class TestLimits:
    def test_run_stops_at_its_event_limit(self) -> None:
        """Otherwise an endless duel would hang the tab."""
        result = played((6, PEAR), (6, APPLE), limits={"lines": 50})
        assert result["stopped"] == "lines"
        assert result["stopped_why"] == "The log has reached its limit of 50 events."
        assert 50 <= result["line_count"] < 80

    def test_run_stops_at_its_time_limit(self) -> None:
        """A minority retries forever."""
        wall = {"partition": [["n1", "n2"], ["n3", "n4", "n5"]]}
        result = played((6, wall), (20, PEAR), limits={"ms": 5_000})
        assert result["stopped"] == "time"
        assert events_of(result)[-1]["at_ns"] < 6_000_000_000

    def test_a_limit_cuts_commands_off(self) -> None:
        """Those that were not reached are not in ``given``."""
        result = played((6, PEAR), (60, {"kill": "n1"}), limits={"lines": 30})
        assert result["given"] == [6]

    def test_steps_that_log_nothing_count_towards_the_limit(self) -> None:
        """Each simulator step counts as a fraction of an event."""
        world = SandboxWorld(read_recipe(recipe(limits={"lines": 50}), {}))

        def again() -> None:
            world.after(1, again)

        again()
        with pytest.raises(Full):
            world.run_until(lambda _line: False, until_ms=10**9)


BAD: list[tuple[Any, str]] = [
    ([], "the recipe: this must be a mapping with fields from v, seed"),
    (recipe() | {"v": 2}, "v: the sandbox reads recipes of version 1, not 2"),
    (recipe(seed=-1), "seed: -1 is out of range (0 to"),
    (recipe(seed=2**53), "is out of range (0 to 9007199254740991)"),
    (recipe(seed="7"), "seed: this must be a whole number"),
    (recipe(nodes=10), "nodes: 10 is out of range (1 to 9)"),
    (recipe(nodes=0), "nodes: 0 is out of range (1 to 9)"),
    (recipe(variant="nonsense"), "unknown variant 'nonsense'"),
    (recipe(scenario="nonsense"), "there is no scenario 'nonsense'"),
    (recipe(scenario="../../etc/passwd"), "there is no scenario '../../etc/passwd'"),
    (recipe(scenario="partition", nodes=3), "nodes: partition is written for 5 nodes, not 3"),
    (recipe(scenario="partition", manual=True), "manual: must be false, as in partition"),
    (recipe(scenario="partition", settings={"backoff": False}), "settings: partition has its own"),
    (recipe(settings={"lies": True}), "there is no field 'lies' here"),
    (recipe(instances=["a", "a"]), "list at most 9 names, all different"),
    (recipe(limits={"lines": 10**9}), "limits.lines: 1000000000 is out of range (1 to 200000)"),
    (recipe(extra=1), "there is no field 'extra' here"),
    (recipe((9, PEAR), (6, PEAR)), "commands[1]: its `after` is 6"),
    (recipe((-1, PEAR)), "commands[0].after: -1 is out of range"),
    (recipe(*[(6, PEAR)] * (MAX_COMMANDS + 1)), "at most 500 commands, not 501"),
    (recipe((6, {"propose": {"at": "n9", "value": "x"}})), "do.propose.at: 'n9' is not one of n1"),
    (recipe((6, {"propose": {"at": "n1", "value": "x" * 201}})), "a string of 201 characters"),
    (recipe((6, {"kill": "n1", "start": "n2"})), "a step takes one action"),
    (recipe((6, {"wait": {"event": "node_started"}})), "cannot use wait, because that step waits"),
    (recipe((6, {"measure": {}})), "cannot use measure, because that step waits"),
    (recipe((6, {"deliver": {"kind": "accept"}})), "only a scenario with `manual: true`"),
    (recipe((6, {"isolate": "n1"}), manual=True), "isolate cannot be used with"),
    (recipe((6, {"drop_message": "n1/1/2"}), manual=True), "drop_message is not available"),
    (
        recipe((6, {"delay_message": {"message": "n1/1/2", "delay_ms": 0}})),
        "0 is out of range (1 to",
    ),
    (
        recipe() | {"commands": [{"after": 6, "do": "kill n1"}]},
        "a command must be one scenario step",
    ),
    (recipe((6, {"heal": [str(n) for n in range(70_000)]})), "it has more than 60,000 elements"),
]
_DEEP: Any = "x"
for _ in range(20):
    _DEEP = [_DEEP]
BAD.append((recipe((6, {"heal": _DEEP})), "nested more than 12 levels deep"))


class TestBadRecipes:
    @pytest.mark.parametrize(("bad", "sentence"), BAD)
    def test_invalid_recipe_is_rejected(self, bad: Any, sentence: str) -> None:
        """A link is untrusted, so nothing runs before the whole recipe is validated."""
        with pytest.raises(SandboxError) as refused:
            run(bad, scenario_data())
        assert sentence in str(refused.value)

    def test_largest_recipe_terminates(self) -> None:
        """500 commands on nine nodes with loss, duplication and reordering, in bounded time."""
        rules: list[dict[str, Any]] = [
            {"duplicate": {"name": "echo", "percent": 100, "copies": 9}},
            {"reorder": {"name": "mix", "percent": 100, "delay_most_ms": 600_000}},
        ]
        asked: list[dict[str, Any]] = [
            {"propose": {"at": f"n{1 + n % 9}", "value": f"v{n}"}} for n in range(490)
        ]
        result = played(*((20, do) for do in [*rules, *asked]), nodes=9, limits={"lines": 3_000})
        assert result["stopped"] == "lines"

    def test_json_interface_returns_errors_as_json(self) -> None:
        for request in ("[]", '{"do":"dance"}', '{"do":"judge"}', '{"do":"run"}', "[" * 5_000):
            text, lines = answer(request, scenario_data())
            reply = json.loads(text)
            assert reply["ok"] is False
            assert reply["error"].endswith(".")
            assert lines == b""


class TestExport:
    def exact(self, made: dict[str, Any]) -> None:
        """Play a recipe as a scenario, and compare the lines."""
        result = run(made, scenario_data())
        scenario = parse("exported", result["scenario"])
        arguments = scenario, made["nodes"], made["seed"], implementation_of(scenario.variant)
        if result["paused"] or (result["held"] and not scenario.manual):
            again = played_recipe(recipe_of_export(*arguments))
        else:
            assert result["scenario_why"] == ""
            again = play(*arguments)
        assert again.failure is None
        lines = [encode(event) for event in merge(again.events)]
        mine = result["lines"].encode().splitlines(keepends=True)
        end = result["line_count"] - result["closing"]
        # The first line names the scenario; what a player says in closing is its own.
        assert lines[1:end] == mine[1:end]

    @pytest.mark.parametrize("name", sorted(MANY.keys() - LINK_ONLY))
    def test_exported_scenario_gives_the_same_log(self, name: str) -> None:
        """This lets a branch from the web UI be shared as a file."""
        self.exact(MANY[name])

    @pytest.mark.parametrize("name", ["basic", "partition", "crash-after-promise", "disk-faults"])
    def test_fork_of_a_scenario_can_be_exported_at_any_event(self, name: str) -> None:
        for n in range(1, 90, 4 if THOROUGH else 11):
            self.exact(recipe((n, {"kill": "n4"}), (n + 20, {"start": "n4"}), scenario=name))

    @pytest.mark.parametrize("verb", ["deliver_message", "drop_message", "duplicate_message"])
    def test_refused_message_command_keeps_the_export_exact(self, verb: str) -> None:
        """A refused command takes a microsecond, in the exported scenario too."""
        made = recipe((6, PEAR), (20, {verb: "n1/1/999"}), (20, {"kill": "n3"}))
        assert "in flight" in run(made, scenario_data())["refused"][0]["sentence"]
        self.exact(made)

    def test_unexportable_recipe_says_why(self) -> None:
        assert run(MANY["one"], scenario_data())["scenario"] is None
        assert "not 1" in run(MANY["one"], scenario_data())["scenario_why"]

    def test_two_isolations_give_the_same_log(self) -> None:
        self.exact(recipe((6, {"isolate": "n1"}), (6, {"isolate": "n2"}), (8, PEAR)))

    def test_export_after_the_scenario_ended_has_sandbox_commands(self) -> None:
        whole = played(scenario="basic")
        result = played((whole["line_count"], {"kill": "n1"}), scenario="basic")
        assert parse("exported", result["scenario"]).sandbox


class TestOpenedLogs:
    def test_opened_log_gets_the_verdict_of_its_run(self) -> None:
        """With its metadata, the verdict is identical."""
        result = played((6, PEAR), (60, {"kill": "n3"}))
        opened = check_jsonl(result["lines"], result["run"])
        assert opened["verdict"] == result["verdict"]
        assert opened["line_count"] == result["line_count"]

    def test_a_violation_is_found(self) -> None:
        result = run(MANY["counterexample"], scenario_data())
        assert check_jsonl(result["lines"])["verdict"]["violations"][0]["rule"] == "R3"

    @pytest.mark.parametrize("bad", ["hello", '{"v":1}', '\n\n{"v":1,"event":5}'])
    def test_malformed_log_is_rejected_with_the_line_number(self, bad: str) -> None:
        """The web UI shows the error instead of a run."""
        with pytest.raises(SandboxError, match=r"line \d+ is not a log event"):
            check_jsonl(bad)


class TestWhatIf:
    def asked(self, **request: Any) -> dict[str, Any]:
        text, _ = answer(json.dumps({"do": "whatif", **request}), scenario_data())
        reply: dict[str, Any] = json.loads(text)
        return reply

    def test_a_broken_variant_can_go_wrong_from_here(self) -> None:
        """The model checker uses the recipe's variant."""
        made = recipe((6, PEAR), variant="accept-below-promise", nodes=3)
        reply = self.asked(recipe=made, at=30)["result"]
        assert reply["verdict"] == "can go wrong"
        assert reply["way"]

    def test_log_and_recipe_give_the_same_result(self) -> None:
        """An opened log with its metadata is compared with the recipe that produced it."""
        made = recipe((6, PEAR), nodes=3)
        played = run(made, scenario_data())
        bounds = {"at": 40, "ballots": 1, "limit": 3_000}
        from_log = self.asked(jsonl=played["lines"], run=played["run"], **bounds)
        assert from_log == self.asked(recipe=made, **bounds)
        assert from_log["result"]["verdict"] == "safe within bounds"

    @pytest.mark.parametrize(
        ("request_", "sentence"),
        [
            ({"recipe": recipe(), "at": 1, "ballots": 99}, "from 0 to 4, not 99"),
            ({"recipe": recipe(), "at": "n1/9/9"}, "There is no event 'n1/9/9'"),
            ({"at": 1}, "Give either a recipe or a log"),
            ({"recipe": 5}, "must be a mapping"),
            ({"jsonl": "hello", "at": 1}, "Line 1 is not a log event"),
            ({"recipe": recipe(), "at": [1]}, "At must be an event ID or number, not [1]"),
            ({"recipe": recipe(), "at": True}, "At must be an event ID or number, not True"),
            ({"recipe": recipe(), "at": "9" * 5000}, "There is no event '999"),
            ({"recipe": recipe(), "at": 1, "ballots": True}, "from 0 to 4, not True"),
            ({"recipe": recipe(), "at": 1, "limit": 0}, "from 1 to 500,000, not 0"),
            ({"recipe": recipe(), "at": 1, "instance": {}}, "a name or a number, not {}"),
            ({"recipe": recipe(), "at": 1, "instance": "9" * 5000}, "There is no instance 999"),
            ({"jsonl": "", "at": 1, "run": [1]}, "Run must be the content of a run.json, not [1]"),
        ],
    )
    def test_invalid_request_is_rejected(self, request_: dict[str, Any], sentence: str) -> None:
        """Bounds, places and logs are looked at before anything is explored."""
        assert sentence in self.asked(**request_)["error"]

    def test_lone_surrogate_is_rejected(self) -> None:
        """UTF-8 cannot encode it, so no node can have written it."""
        lines = played((6, PEAR), nodes=3)["lines"]
        hurt = lines.replace('"pear"', '"\\ud800"', 1)
        assert "is not a log event" in self.asked(jsonl=hurt, at="end")["error"]
        with pytest.raises(SandboxError, match="is not a log event"):
            check_jsonl(hurt)

    def test_malformed_state_does_not_crash_the_checker(self) -> None:
        """The schema does not validate that deep, and the checker must still answer."""
        lines = played((6, PEAR), nodes=3)["lines"]
        assert check_jsonl(lines.replace('"learned":null', '"learned":{"ballot":"1.n1","value":7}'))

    @pytest.mark.parametrize("member", ["orchestrator", "", None, 7])
    def test_invalid_member_is_rejected(self, member: object) -> None:
        """The member comes from the metadata of an opened log."""
        result = played((6, PEAR), nodes=3)
        with pytest.raises(SandboxError, match="not a valid run description"):
            check_jsonl(result["lines"], {**result["run"], "members": ["n1", member, "n3"]})
