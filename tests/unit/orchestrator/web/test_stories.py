"""Stories: the list in ``stories.json``, and that each story matches its entry."""

import json
import re
from typing import Any

import pytest

from orchestrator.course.assets.stories import (
    FILES,
    UnknownStory,
    _simulated_files,
    list_stories,
    scenarios_json,
    story_files,
    variants_json,
)
from orchestrator.scenarios.catalog import BROKEN, FOLDER, broken_names, scenario_names
from orchestrator.scenarios.multi_catalog import BROKEN_MULTI, broken_multi_names, multi_paths
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import PROJECT
from orchestrator.verification.variant_docs import diff
from paxos.checker import check_lines
from paxos.events import decode
from paxos.scenario import parse
from paxos.variants import LIVENESS, VARIANTS
from paxos.variants.multi import VARIANTS as MULTI_VARIANTS

_NAME = re.compile(r"[a-z0-9][a-z0-9-]*")


@pytest.fixture(scope="module")
def stories() -> dict[str, dict[str, Any]]:
    """The list, by name."""
    return {entry["name"]: entry for entry in list_stories()}


def events_of(name: str) -> list[dict[str, Any]]:
    return [decode(raw) for raw in story_files(name)["events.jsonl"].splitlines()]


def test_every_scenario_is_a_story(stories: dict[str, dict[str, Any]]) -> None:
    assert stories.keys() >= {*scenario_names(), *(f"broken--{name}" for name in broken_names())}
    assert all(_NAME.fullmatch(name) for name in stories)


def test_list_matches_the_story_files(stories: dict[str, dict[str, Any]]) -> None:
    """The list is built without running anything, yet its verdicts match the checker's."""
    for name, entry in stories.items():
        files = story_files(name)
        assert sorted(files) == sorted(FILES) == sorted(entry["files"])
        assert files["events.jsonl"]
        assert json.loads(files["verdict.json"])["verdict"] == entry["verdict"]
        assert json.loads(files["run.json"])["members"] == [
            f"n{number}" for number in range(1, entry["nodes"] + 1)
        ]


def test_story_of_the_correct_protocol_meets_its_expectations(
    stories: dict[str, dict[str, Any]],
) -> None:
    for name in scenario_names():
        verdict = json.loads(story_files(name)["verdict.json"])
        assert stories[name]["verdict"] == "ok", name
        assert verdict["expectations"], name
        assert all(expectation["met"] for expectation in verdict["expectations"]), name
        assert verdict["conformance"]["verdict"] == "ok", name


def test_multi_paxos_stories_meet_their_expectations(stories: dict[str, dict[str, Any]]) -> None:
    names = [*multi_paths(), *(f"broken-multi--{name}" for name in sorted(MULTI_VARIANTS))]
    assert [name for name, entry in stories.items() if entry["protocol"] == "multi"] == names
    for name in names:
        expectations = json.loads(story_files(name)["verdict.json"])["expectations"]
        assert {expectation["met"] for expectation in expectations} == {True}, name


def test_broken_story_first_violates_its_declared_rule(stories: dict[str, dict[str, Any]]) -> None:
    """A liveness bug violates no rule, but a client request fails or stays pending."""
    broken = [entry for entry in stories.values() if entry["variant"] is not None]
    assert len(broken) > len(broken_names())
    for entry in broken:
        verdict = json.loads(story_files(entry["name"])["verdict.json"])
        if entry["breaks"] == LIVENESS:
            assert entry["verdict"] == "ok", entry["name"]
            assert not all(expected["met"] for expected in verdict["expectations"]), entry["name"]
        else:
            assert verdict["violations"][0]["rule"] == entry["breaks"], entry["name"]


def test_story_is_reproducible() -> None:
    for name in ("lossy", "broken--number-reused"):
        assert _simulated_files.__wrapped__(name) == story_files(name)


def test_a_story_can_be_played_from_its_scenario(stories: dict[str, dict[str, Any]]) -> None:
    """The scenario parser accepts the file, which names the variant that ran."""
    for name, entry in stories.items():
        scenario = parse(name, json.loads(story_files(name)["scenario.json"]))
        assert (scenario.title, scenario.variant) == (entry["title"], entry["variant"])
        assert entry["nodes"] in scenario.node_counts


@pytest.mark.parametrize("name", ["", "nothing", "../basic", "basic/../basic", "broken/ignore"])
def test_unknown_story_is_rejected(name: str) -> None:
    with pytest.raises(UnknownStory, match=r"^there is no story '"):
        story_files(name)


def test_scenarios_as_plain_data_are_those_of_the_files() -> None:
    plain = scenarios_json()["scenarios"]
    paths = {name: FOLDER / f"{name}.yaml" for name in (*scenario_names(), "disjoint-quorums")}
    paths |= {f"broken/{name}": BROKEN / f"{name}.yaml" for name in broken_names()}
    paths |= {"broken/liveness/stale-nack": BROKEN / "liveness" / "stale-nack.yaml"}
    paths |= {f"multi/{path.stem}": path for path in multi_paths().values()}
    paths |= {f"broken-multi/{n}": BROKEN_MULTI / f"{n}.yaml" for n in broken_multi_names()}
    assert list(plain) == list(paths)
    for name, path in paths.items():
        data = json.loads(json.dumps(plain[name]))
        scenario = read_scenario(path)
        assert parse(scenario.name, data) == scenario, name


class TestVariants:
    def test_every_variant_is_listed(self) -> None:
        catalogue = variants_json()
        assert [variant["name"] for variant in catalogue["variants"]] == list(VARIANTS)
        assert json.loads(json.dumps(catalogue)) == catalogue

    def test_multi_paxos_variants_are_listed_separately(
        self, stories: dict[str, dict[str, Any]]
    ) -> None:
        variants = variants_json()["multi_variants"]
        assert [entry["name"] for entry in variants] == list(MULTI_VARIANTS)
        for variant in variants:
            (story,) = (stories[name] for name in variant["stories"])
            assert (story["variant"], story["breaks"]) == (variant["name"], variant["breaks"])
            assert any(kind != "same" for kind, _ in variant["diff"]), variant["name"]

    def test_diff_matches_the_command_line(self) -> None:
        signs = {"add": "+", "del": "-", "same": " "}
        for variant in variants_json()["variants"]:
            rows = [signs[kind] + text for kind, text in variant["diff"]]
            assert rows == diff(VARIANTS[variant["name"]])
            assert any(kind != "same" for kind, _ in variant["diff"]), variant["name"]

    def test_handlers_are_in_the_named_files(self) -> None:
        for variant in variants_json()["variants"]:
            assert variant["handler"], variant["name"]
            for handler in variant["handlers"]:
                for side in filter(None, (handler, handler["correct"])):
                    source = (PROJECT / side["where"]).read_text(encoding="utf-8")
                    rows = [row.strip() for row in source.splitlines()]
                    first = side["source"].splitlines()[0].strip()
                    assert first in rows, (variant["name"], side["name"])
                    assert side["name"] in side["source"]
                    if side["class"] is not None:
                        assert re.search(rf"^class {side['class']}\b", source, re.MULTILINE)

    def test_a_broken_handler_is_valid_source(self) -> None:
        """The editor starts with this source."""
        for variant in variants_json()["variants"]:
            for handler in variant["handlers"]:
                compile(handler["source"], handler["where"], "exec")

    def test_stories_of_a_variant_run_it(self, stories: dict[str, dict[str, Any]]) -> None:
        for variant in variants_json()["variants"]:
            for name in variant["stories"]:
                shown = stories[name]
                assert shown["variant"] == variant["name"] or variant["settings"], (
                    variant["name"],
                    name,
                )

    def test_every_variant_has_a_story(self) -> None:
        without = [v["name"] for v in variants_json()["variants"] if not v["stories"]]
        assert without == []


def test_story_checked_again_gets_the_same_verdict() -> None:
    """The log and ``run.json`` are enough."""
    files = story_files("broken--ignore-accepted")
    verdict = check_lines(events_of("broken--ignore-accepted"), json.loads(files["run.json"]))
    assert verdict.verdict == "violated"
    violations = json.loads(files["verdict.json"])["violations"]
    assert [stored["sentence"] for stored in violations] == [v.sentence for v in verdict.violations]
