"""What users stored with a release opens: disks, runs, scenarios, links, and what a seed means.

Each folder of ``tests/released`` is what one release wrote (``write_data.py``).
It is never made anew: where a test here fails, it is the code that must follow.
"""

import json
import shutil
from collections.abc import Iterable, Mapping
from functools import reduce
from pathlib import Path
from typing import Any, Final

import pytest

from node.state.files import RealFiles
from node.state.formatting import read_directory
from paxos.events import Line, node_key
from paxos.events.fold import empty, fold
from paxos.judging import judge_path
from paxos.recorder import stored_fields
from paxos.simulator.fuzz import rare_collections
from paxos.storage import open_storage
from tests.released.played import (
    as_released,
    departures,
    judged,
    lines_of,
    pin,
    play_recipe,
    play_scenario,
    play_seed,
    story_lines,
)
from tests.support.node_cluster import cluster, prepare
from tests.support.paths import RELEASED
from tests.support.web.nodejs import ask_node

RELEASES: Final = sorted(path.parent for path in RELEASED.glob("*/fields.json"))
SHOWN: Final = 10
"""Whoever mends the first few has mostly mended all."""
HIGHER: Final = 1_000
"""A round above all that were used."""
Played = Iterable[tuple[str, tuple[list[Line], Mapping[str, Any]]]]


@pytest.fixture(scope="module", params=RELEASES, ids=lambda path: path.name)
def release(request: pytest.FixtureRequest) -> Path:
    """The folder of a release."""
    folder: Path = request.param
    return folder


def told(release: Path, name: str) -> dict[str, Any]:
    """What a release said of what it wrote."""
    found: dict[str, Any] = json.loads((release / f"{name}.json").read_text(encoding="utf-8"))
    return found


def as_it_was(release: Path, kind: str, played: Played) -> None:
    """What is played today has the lines that were released, and nothing is missing."""
    fields = told(release, "fields")
    now = {name: pin(lines, fields) | dict(more) for name, (lines, more) in played}
    departed = departures(told(release, kind), now)
    told_first = [f"{len(departed)} are not as {release.name} had them:", *departed[:SHOWN]]
    assert not departed, "\n".join(told_first)


# --- what a seed means ---------------------------------------------------------------------


def test_a_seed_has_the_lines_and_the_disks_that_it_had(release: Path) -> None:
    """Lines may have gained fields; their count and order, and every record's bytes, are kept."""
    names = told(release, "seeds")
    with rare_collections():
        played = {name: play_seed(int(name.removeprefix("seed "))) for name in names}
    as_it_was(release, "seeds", played.items())


def test_a_story_has_the_lines_that_it_had(release: Path) -> None:
    """A link to a moment of it names one of them."""
    with rare_collections():
        as_it_was(
            release, "stories", ((f"story {name}", (lines, {})) for name, lines in story_lines())
        )


def test_a_recipe_has_the_lines_that_it_had_and_each_command_its_place(release: Path) -> None:
    """A recipe counts lines: one more before a command, and it comes at another moment."""
    links = {
        name: link["recipe"] for name, link in told(release, "links").items() if "recipe" in link
    }
    assert links.keys() == told(release, "recipes").keys()
    as_it_was(release, "recipes", ((name, play_recipe(recipe)) for name, recipe in links.items()))


def test_a_scenario_file_is_read_and_ends_as_it_did(release: Path, tmp_path: Path) -> None:
    """One with every verb, one of the explorer and one of the fuzz among them."""
    scenarios = told(release, "scenarios")
    played = (
        (name, play_scenario(release / "scenarios" / name, then["seed"], tmp_path))
        for name, then in scenarios.items()
    )
    as_it_was(release, "scenarios", played)


def test_a_link_leads_to_the_moment_that_it_led_to(release: Path) -> None:
    """Today's page reads from it what the page of the release wrote into it."""
    links = told(release, "links")
    read = ask_node("../../released/page.mjs", {"links": [link["link"] for link in links.values()]})
    for (name, then), now in zip(links.items(), read["read"], strict=True):
        assert (now.get("at"), now.get("instance")) == (then["at"], then["instance"]), name
        if "recipe" in then:
            assert as_released(then["recipe"], now["recipe"]) == then["recipe"], name
        else:
            assert now[then["source"]["kind"]] == then["source"]["name"], name


# --- runs ----------------------------------------------------------------------------------


def test_a_run_is_judged_as_it_was(release: Path) -> None:
    """Rule by rule, of real processes and of virtual time; each verdict is there once at least."""
    seen = set()
    for folder in sorted((release / "runs").iterdir()):
        then = json.loads((folder / "verdict.json").read_text(encoding="utf-8"))
        now = judge_path(folder).as_json()
        assert as_released(judged(then), judged(now)) == judged(then), folder.name
        assert now["verdict"] == then["verdict"], folder.name
        seen.add(then["verdict"])
    assert seen == {"ok", "violated", "unknown"}


def test_an_exported_log_is_judged_as_it_was(release: Path) -> None:
    """It has no table beside it, and says all by itself."""
    for name, then in told(release, "exported").items():
        now = judged(judge_path(release / "exported" / name).as_json())
        assert as_released(then, now) == then, name


def test_the_page_reads_a_run_that_was_released(release: Path) -> None:
    """Nothing that a later line has is missed in an old one, and both twins come to one state."""
    runs = {
        folder.name: lines_of((folder / "events.jsonl").read_bytes())
        for folder in sorted((release / "runs").iterdir())
    }
    read = ask_node("../../released/page.mjs", {"runs": list(runs.values())})
    for (name, lines), found in zip(runs.items(), read["folded"], strict=True):
        assert found["problems"] == [], name
        assert found["state"] == json.loads(json.dumps(reduce(fold, lines, empty()))), name


# --- disks ---------------------------------------------------------------------------------


def test_a_state_directory_holds_what_it_held_and_begins_its_next_incarnation(
    release: Path, tmp_path: Path
) -> None:
    """Every promise and accepted pair is recovered; a torn record, of which nobody was told, is not."""
    for name, then in told(release, "disks").items():
        copy = shutil.copytree(release / "disks" / name, tmp_path / name)
        assert as_released(then, read_directory(copy)) == then, name
        files = RealFiles(copy)
        members = tuple(node_key(member) for member in then["members"])
        _, found = open_storage(files, then["cluster"], node_key(then["node"]), members)
        files.close()
        assert found.incarnation == then["incarnation"] + 1, name
        instances = [stored_fields(number, stored) for number, stored in found.instances.items()]
        assert as_released(then["instances"], instances) == then["instances"], name


def test_a_node_serves_what_its_disk_held_when_it_was_released(
    release: Path, tmp_path: Path
) -> None:
    """A real process on such a directory: it reports each accepted pair to whoever prepares."""
    then = told(release, "disks")["disks/n2"]
    with cluster(tmp_path) as made:
        node = made["n2"]
        shutil.rmtree(node.state_dir)
        shutil.copytree(release / "disks" / "disks" / "n2", node.state_dir)
        node.start(PAXOS_CLUSTER=then["cluster"])
        for held in then["instances"]:
            recovered = node.wait_for("state_recovered", instance=held["instance"])
            assert as_released(held, recovered) == held
            reply = prepare(node, held["instance"], HIGHER)
            assert reply.HasField("promise"), reply
            accepted = reply.promise.accepted
            pair = {
                "ballot": f"{accepted.ballot.round}.n{accepted.ballot.node_id}",
                "value": accepted.value.decode(),
            }
            assert held["accepted"] == (pair if reply.promise.HasField("accepted") else None)
