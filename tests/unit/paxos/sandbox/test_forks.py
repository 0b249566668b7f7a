"""A fork at any event keeps the log up to there, and drops the parent's later commands."""

import json
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any, Final

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from orchestrator.course.assets.core_archive import scenario_data
from paxos.checker import merge
from paxos.events import encode
from paxos.sandbox import SandboxError, run
from paxos.sandbox.recipe import forked, kept, read_recipe, rewound
from paxos.sandbox.running import commanded, played
from tests.support.core.sandbox_recipes import APPLE, MANY, PEAR, recipe
from tests.support.thorough import THOROUGH, if_thorough
from tests.support.web.nodejs import ask_node

QUINCE: Final = {"propose": {"at": "n1", "value": "quince"}}
CRASHES: Final = recipe(
    (6, PEAR),
    (12, {"kill": ["n1", "n4"]}),
    (30, {"start": "all"}),
    (30, {"partition": [["n1", "n2"], ["n3", "n4", "n5"]]}),
    (60, APPLE),
    (75, {"restart": "n3"}),
    (75, {"heal": "all"}),
    (110, {"power_loss": "all"}),
    (110, {"start": "all"}),
)
EARLY: Final = recipe((6, PEAR), (10_000, {"kill": "n3"}), (20_000, APPLE))
NOT_DONE: Final = recipe((6, {"start": "n1"}), (9, PEAR), (20, {"resume": "n2"}), (40, APPLE))
RECIPES: Final = {**MANY, "crashes": CRASHES, "early": EARLY, "not done": NOT_DONE}
# By nobody but who plays a story; a client is answered in its own time.
OF_A_STORY: Final = frozenset({"step_started", "propose_invoked", "run_finished"})


def story_recipes() -> dict[str, dict[str, Any]]:
    """A recipe of each single-decree scenario that the sandbox plays."""
    recipes: dict[str, dict[str, Any]] = {}
    for name, data in scenario_data().items():
        if data.get("protocol") == "multi":
            continue
        counts = data["nodes"] if isinstance(data["nodes"], list) else [data["nodes"]]
        made = recipe(scenario=name, nodes=counts[0])
        try:
            read_recipe(made, scenario_data())
        except SandboxError:
            continue
        recipes[f"story {name}"] = made
    return recipes


STORIES: Final = story_recipes()
ALL: Final = RECIPES | STORIES
COUNTEREXAMPLE: Final = "story broken/number-reused-shortest"


@cache
def whole(name: str) -> dict[str, Any]:
    """The run of a recipe or of a story, by its name."""
    return run(ALL[name], scenario_data())


def length(result: Mapping[str, Any]) -> int:
    """How many lines a run has without those that only close it."""
    return int(result["line_count"] - result["closing"])


def cut(name: str, at: int) -> tuple[list[str], dict[str, Any]]:
    """Return a run's first events, and the unchecked log of a fork after them."""
    parent = whole(name)
    play = played(read_recipe(forked(ALL[name], parent, at, QUINCE), scenario_data()))
    merged = merge(play.events)
    lines = b"".join(map(encode, merged)).decode()
    return parent["lines"].splitlines()[:at], {"lines": lines, **commanded(play, merged)}


def between(fork: Mapping[str, Any], at: int) -> Iterator[dict[str, Any]]:
    """Return the events between the fork point and the fork's own command."""
    for line in fork["lines"].splitlines()[at : fork["stood"][-1]]:
        yield json.loads(line)


class TestEveryEvent:
    @pytest.mark.parametrize("name", RECIPES)
    def test_fork_of_a_recipe_has_the_same_prefix(self, name: str) -> None:
        """A command is kept only if it has an event in the prefix."""
        full_run = whole(name)
        end = length(full_run)
        near = {
            n + more for n in (*full_run["given"], *full_run["stood"]) for more in (-1, 0, 1, 2)
        }
        for position in sorted(
            {n for n in {*near, *range(1, end, end // 6 + 1), end} if 0 < n <= end}
        ):
            before, fork = cut(name, position)
            assert fork["lines"].splitlines()[:position] == before, f"at {position}"

    @pytest.mark.parametrize("name", sorted(set(STORIES) - {"story degrade"}))
    def test_fork_of_a_story_has_the_same_prefix(self, name: str) -> None:
        """The next test forks at random events."""
        end = length(whole(name))
        for position in (end // 2, *if_thorough(1, end)):
            before, fork = cut(name, position)
            assert fork["lines"].splitlines()[:position] == before, f"at {position}"

    @settings(max_examples=40 if THOROUGH else 15, deadline=None)
    @given(
        name=st.sampled_from(sorted(STORIES)),
        part=st.integers(1, 9_999),
    )
    def test_no_story_step_starts_after_the_fork(self, name: str, part: int) -> None:
        """Every step before the new command was already in progress or due."""
        count = max(1, length(whole(name)) * part // 10_000)
        before, fork = cut(name, count)
        assert fork["lines"].splitlines()[:count] == before
        moment = max(json.loads(line)["at_ns"] for line in before)
        # In the very moment of the line a step may still begin, for it may stand before it.
        late = [x for x in between(fork, count) if x["at_ns"] > moment and x["event"] in OF_A_STORY]
        assert late == []

    def test_story_step_with_the_same_timestamp_still_starts(self) -> None:
        """A client request starts in the same microsecond in which the previous one times out."""
        lines = [json.loads(line) for line in whole("story degrade")["lines"].splitlines()]
        moments = {x["at_ns"] for x in lines if x["event"] == "timeout_fired"}
        asked = {n: x for n, x in enumerate(lines) if x["event"] == "propose_invoked"}
        together = next(n for n, x in asked.items() if x["at_ns"] in moments)
        fired = next(n for n in range(together, len(lines)) if lines[n]["event"] == "timeout_fired")
        for count in range(together, fired + 3):
            before, fork = cut("story degrade", count)
            assert fork["lines"].splitlines()[:count] == before, f"at {count}"

    def test_fork_interrupts_a_step_between_nodes(self) -> None:
        """A step that kills all nodes spares those that it has not reached."""
        name = "story restart-all"
        lines = [json.loads(line) for line in whole(name)["lines"].splitlines()]
        exits = [n for n, x in enumerate(lines) if x["event"] == "node_exited"]
        _, fork = cut(name, exits[0] + 2)
        ended = [json.loads(x)["of"] for x in fork["lines"].splitlines() if '"node_exited"' in x]
        assert ended == [lines[exits[0]]["of"]]

    def test_finished_story_undoes_faults_up_to_the_fork(self) -> None:
        """The events after its last step can be forked too."""
        name = "story partition"
        end = length(whole(name))
        for position in range(end - 12, end + 1):
            before, fork = cut(name, position)
            assert fork["lines"].splitlines()[:position] == before
            assert [x for x in between(fork, position) if x["event"] == "run_finished"] == []


class TestKeptCommands:
    def test_command_without_events_in_the_prefix_is_dropped(self) -> None:
        """It was given after the fork, whatever its ``after`` was."""
        made = recipe((6, PEAR), (20, {"kill": "n3"}))
        parent = run(made, scenario_data())
        shows = parent["stood"][1]
        assert shows >= 20
        kept = [len(forked(made, parent, n, APPLE)["commands"]) for n in (shows, shows + 1)]
        assert kept == [2, 3]

    def test_early_command_keeps_its_actual_position(self) -> None:
        """Its ``after`` was higher than the number of events."""
        parent = whole("early")
        fork = forked(EARLY, parent, length(parent), APPLE)
        assert [command["after"] for command in fork["commands"]][1:3] == parent["given"][1:]
        assert parent["given"][1] < 10_000
        again = run({**fork, "commands": fork["commands"][:-1]}, scenario_data())
        assert again["lines"] == parent["lines"]

    def test_manual_story_can_be_rewound(self) -> None:
        """The first command ends the story, even if that command logs no event."""
        made, parent = STORIES[COUNTEREXAMPLE], whole(COUNTEREXAMPLE)
        back = rewound(made, parent, 16, is_manual=True)
        result = run(back, scenario_data())
        assert result["refused"] == []
        lines = result["lines"].splitlines()
        assert lines[:16] == parent["lines"].splitlines()[:16]
        assert not any("node_started" in line for line in lines[16:])

    def test_web_ui_keeps_the_same_commands(self) -> None:
        asked: list[dict[str, Any]] = []
        expected: list[list[dict[str, Any]]] = []
        for name in (*RECIPES, "story partition", COUNTEREXAMPLE):
            full_run = whole(name)
            is_manual = read_recipe(ALL[name], scenario_data()).manual
            made = {"scenario": None, **ALL[name], "manual": is_manual}
            cuts = list(range(1, length(full_run) + 2, 2))
            page = {"recipe": made, "given": full_run["given"], "stood": full_run["stood"]}
            asked.append({"run": page, "cuts": cuts})
            expected.append([])
            for position in cuts:
                takes_over = (
                    "by_hand" in command["do"] for command in kept(made, full_run, position)
                )
                expected[-1].append(
                    {
                        "forked": forked(made, full_run, position, QUINCE),
                        "rewound": rewound(made, full_run, position, is_manual=is_manual),
                        "byHand": is_manual or any(takes_over),
                    }
                )
        actual = ask_node("recipes.mjs", {"runs": asked, "step": QUINCE})
        assert actual == expected
