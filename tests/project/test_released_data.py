"""Data that users stored with a release still opens: disks, runs, scenarios, links and seeds.

Each folder in ``tests/released`` was written by one release (see ``write_data.py``) and is
never regenerated. If a test here fails, fix the code. The tests compare facts, not display text.
``records.py`` there says which records are kept. ``test_released_multi_data.py`` has the further
tests of Multi-Paxos data.
"""

import json
import shutil
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from typing import Any, Final

import grpc
import pytest

from node.state.files import RealFiles
from node.state.formatting import read_directory
from paxos.check import check_and_replay_path
from paxos.events import Event, node_key
from paxos.events.event_format import logged_value
from paxos.protocol import node_name
from paxos.recorder import stored_fields
from paxos.simulator.seed_loop import rare_collections
from paxos.storage import open_storage
from tests.released.lab_home import install_runs, lab, live_cluster
from tests.released.played import (
    as_released,
    departures,
    events_of,
    pin,
    play_recipe,
    play_scenario,
    play_seed,
    recorded,
    story_events,
    verdict_facts,
)
from tests.released.records import for_records, is_latest, kept, oldest_and_latest, version_of
from tests.support.node_cluster import accept, cluster, prepare
from tests.support.web.nodejs import ask_node
from tests.support.web.reducer import assert_terminal_agrees
from tests.support.web.server import Page, serving

BOTH_PROTOCOLS: Final = ("", "multi")
"""The folder with Multi-Paxos data has the same layout as a release's folder."""
SHOWN: Final = 10
"""The number of differences that a failure lists. Most share one cause."""
HIGHER: Final = 1_000
"""A round higher than any in the recorded data."""
Played = Iterable[tuple[str, tuple[list[Event], Mapping[str, Any]]]]


RELEASED_REASONS: Final = {
    "; learned so far:": "; known:",
    " s, but the log still lacks": " s in vain for",
    "expected n5 to refuse its disk, but it started; corrupt or lose the disk first": (
        "n5 was to refuse its disk, and serves"
    ),
}
"""The error messages in the digests that have been reworded, each with its wording up to 2.0.0."""


def with_released_reason(release: Path, event: Event) -> Event:
    if event["event"] != "run_finished" or version_of(release) > (2, 0, 0):
        return event
    reason = event["reason"]
    for now, then in RELEASED_REASONS.items():
        reason = reason.replace(now, then)
    return {**event, "reason": reason}


def assert_unchanged(release: Path, then: Mapping[str, Any], played: Played) -> None:
    """Assert that today's runs match the release's digests, and that none is missing."""
    fields = recorded(release, "fields")
    now = {
        name: pin([with_released_reason(release, event) for event in events], fields) | dict(more)
        for name, (events, more) in played
    }
    departed = departures(then, now)
    summary = [f"{len(departed)} runs differ from release {release.name}:", *departed[:SHOWN]]
    assert not departed, "\n".join(summary)


# --- simulated runs ------------------------------------------------------------------------


@pytest.fixture(scope="module")
def play_seed_once():
    """Return ``play_seed`` with a cache, because the releases have recorded the same seeds."""
    return cache(play_seed)


@pytest.fixture(scope="module")
def play_recipe_once():
    """Return ``play_recipe`` with a cache, because most recipes are in several releases."""
    play_json = cache(lambda text: play_recipe(json.loads(text)))
    return lambda recipe: play_json(json.dumps(recipe))


@pytest.fixture(scope="module")
def played_stories():
    with rare_collections():
        return [(f"story {name}", (events, {})) for name, events in story_events()]


@for_records("seeds.json")
def test_seeds_produce_the_same_events_and_disks(release: Path, play_seed_once) -> None:
    """Events may gain fields. Their count and order, and the bytes on disk, must not change."""
    seeds = recorded(release, "seeds")
    with rare_collections():
        played = {name: play_seed_once(int(name.removeprefix("seed "))) for name in seeds}
    assert_unchanged(release, seeds, played.items())


@for_records("stories.json")
def test_stories_produce_the_same_events(release: Path, played_stories) -> None:
    """Stored links refer to the events of a story by their IDs."""
    assert_unchanged(release, recorded(release, "stories"), played_stories)


@for_records("links.json")
def test_recipes_produce_the_same_events_and_command_positions(
    release: Path, play_recipe_once
) -> None:
    """A recipe positions commands by event count, so an extra event would shift them."""
    links = {
        name: link["recipe"]
        for name, link in recorded(release, "links").items()
        if "recipe" in link
    }
    assert links.keys() == recorded(release, "recipes").keys()
    assert_unchanged(
        release,
        recorded(release, "recipes"),
        ((name, play_recipe_once(recipe)) for name, recipe in links.items()),
    )


@for_records("links.json", since=(0, 10))
@pytest.mark.parametrize("name", ["title and captions", "question"])
def test_recipes_show_their_title_and_captions(release, name):
    """The digests omit display text."""
    recipe = recorded(release, "links")[name]["recipe"]
    events, _ = play_recipe(recipe)
    titles = [event["title"] for event in events if event["event"] == "run_started"]
    assert titles == [recipe["title"]]
    captions = [event["say"] for event in events if event["event"] == "step_started"]
    assert captions == [step["say"] for step in recipe["commands"] if "say" in step] != []


@for_records("scenarios")
def test_scenario_files_produce_the_same_events_and_verdicts(release: Path, tmp_path: Path) -> None:
    """The files cover every verb, and the exports of ``explore``, ``fuzz`` and live runs."""
    scenarios = kept(release, "scenarios")
    played = (
        (name, play_scenario(release / "scenarios" / name, then["seed"], tmp_path))
        for name, then in scenarios.items()
    )
    assert_unchanged(release, scenarios, played)


@for_records("links.json")
def test_links_open_the_same_event(release: Path) -> None:
    links = recorded(release, "links")
    read = ask_node("../../released/page.mjs", {"links": [link["link"] for link in links.values()]})
    for (name, then), now in zip(links.items(), read["read"], strict=True):
        assert (now.get("at"), now.get("instance")) == (then["at"], then["instance"]), name
        if "recipe" in then:
            assert as_released(then["recipe"], now["recipe"]) == then["recipe"], name
        else:
            assert now[then["source"]["kind"]] == then["source"]["name"], name


# --- runs ----------------------------------------------------------------------------------


@for_records("runs")
def test_runs_get_the_same_verdict(release: Path, tmp_path: Path) -> None:
    """Every rule has the same result. The runs of a release cover all three verdicts."""
    seen = set()
    for run in install_runs(release, tmp_path).values():
        folder = tmp_path / run
        then = json.loads((folder / "verdict.json").read_text(encoding="utf-8"))
        now = check_and_replay_path(folder).as_json()
        assert as_released(verdict_facts(then), verdict_facts(now)) == verdict_facts(then), (
            folder.name
        )
        assert now["verdict"] == then["verdict"], folder.name
        assert set(then.get("coverage", ())) <= set(now["coverage"]), folder.name
        seen.add(then["verdict"])
    if is_latest(release):
        assert seen == {"ok", "violated", "unknown"}


@for_records("runs/live-outside-docker.zip", subfolders=BOTH_PROTOCOLS)
def test_runs_include_faults_from_outside_the_lab(release: Path, tmp_path: Path) -> None:
    """Since 0.5.0, the tests of stored runs cover each of these faults and its repair."""
    shutil.unpack_archive(release / "runs" / "live-outside-docker.zip", tmp_path)
    events = events_of((tmp_path / "events.jsonl").read_bytes())
    outside = [event for event in events if event.get("mechanism") == "outside"]
    for event_type in ("fault_applied", "fault_undone"):
        faults = {event["fault"] for event in outside if event["event"] == event_type}
        assert faults == {"kill", "pause", "cut"}


@for_records(
    "runs/{name}.zip", name=["classes-passed", "classes-failed"], short_list=oldest_and_latest
)
def test_classes_stored_in_a_run_still_run(release, name, tmp_path):
    exit_code = 0 if name == "classes-passed" else 1
    shutil.unpack_archive(release / "runs" / f"{name}.zip", tmp_path / name)
    then = recorded(tmp_path / name, "run")
    file = tmp_path / then["classes"]["name"]
    file.write_text(then["classes"]["text"], encoding="utf-8")
    words = ("scenario", then["scenario"], "--world", "sim", "--classes", str(file))
    lab(tmp_path, *words, exit_codes=(exit_code,))
    now = recorded(tmp_path / "logs" / "latest", "run")
    assert as_released(then["classes"], now["classes"]) == then["classes"]


@for_records("runs/stops-local.zip", "scenarios/stops.yaml")
def test_scenario_has_the_same_stops(release, tmp_path):
    def stops(run):
        events = events_of((run / "events.jsonl").read_bytes())
        return [(event["step"], event["say"]) for event in events if event.get("stop")]

    shutil.unpack_archive(release / "runs" / "stops-local.zip", tmp_path / "then")
    lab(tmp_path, "scenario", str(release / "scenarios/stops.yaml"), "--world", "local", "--step")
    assert stops(tmp_path / "logs" / "latest") == stops(tmp_path / "then") != []


@for_records("exported")
def test_exported_logs_get_the_same_verdict(release: Path) -> None:
    """An exported log has no ``run.json``, so it must be self-contained."""
    for name, then in kept(release, "exported").items():
        now = verdict_facts(check_and_replay_path(release / "exported" / name).as_json())
        assert as_released(then, now) == then, name


@for_records("runs", subfolders=BOTH_PROTOCOLS)
def test_web_ui_reads_released_runs(release: Path, tmp_path: Path) -> None:
    """Old events pass validation, and the JavaScript and Python reducers agree."""
    runs = {
        name: events_of((tmp_path / run / "events.jsonl").read_bytes())
        for name, run in install_runs(release, tmp_path).items()
    }
    read = ask_node("../../released/page.mjs", {"runs": list(runs.values())})
    for (name, events), folded in zip(runs.items(), read["folded"], strict=True):
        assert folded["problems"] == [], name
        assert_terminal_agrees(events, folded["state"])


@for_records("runs", subfolders=BOTH_PROTOCOLS, short_list=oldest_and_latest)
def test_runs_are_listed_and_served(release: Path, tmp_path: Path) -> None:
    """The server lists each run, serves its files, and rebuilds ``why.json``."""
    names = install_runs(release, tmp_path)
    with serving(tmp_path) as url:
        page = Page(url)
        listed = {run["run"]: run for run in json.loads(page.get("runs.json")[2])["runs"]}
        assert listed.keys() == set(names.values())
        for name, run in names.items():
            folder = tmp_path / run
            own_verdict = listed[run].get("part_verdict", listed[run]["verdict"])
            assert own_verdict == recorded(folder, "verdict")["verdict"], name
            assert listed[run]["world"] == recorded(folder, "run")["world"], name
            for file in (folder / "events.jsonl", *folder.glob("scenario.yaml")):
                assert page.get(f"runs/{run}/{file.name}")[2] == file.read_bytes(), name
            (folder / "why.json").unlink()
            assert page.get(f"runs/{run}/why.json")[0] == 200, name


@for_records("runs.json", subfolders=BOTH_PROTOCOLS)
def test_runs_command_reports_the_same_facts(release: Path, tmp_path: Path) -> None:
    names = install_runs(release, tmp_path / "logs")
    listed = {run["run"]: run for run in json.loads(lab(tmp_path, "runs", "--json"))}
    assert listed.keys() == set(names.values())
    for name, then in kept(release, "runs").items():
        # Release 0.3.0 gave the label for recorded traffic to the later parts of a Multi-Paxos run.
        if release.name == "multi" and then["verdict"] == "wire held":
            del then["verdict"]
        now = listed[names[name]]
        # Releases before 3.1.0 gave a part its own verdict, instead of the whole run's.
        now["verdict"] = now.get("part_verdict", now["verdict"])
        assert as_released(then, now) == then, name


# --- disks ---------------------------------------------------------------------------------


@for_records("disks")
def test_state_directories_open_with_the_same_contents(release: Path, tmp_path: Path) -> None:
    """Every promise and accepted value is read back. A torn, unacknowledged record is not."""
    for name, then in kept(release, "disks").items():
        copy = shutil.copytree(release / "disks" / name, tmp_path / name)
        assert as_released(then, read_directory(copy)) == then, name
        files = RealFiles(copy)
        members = tuple(node_key(member) for member in then["members"])
        _, disk = open_storage(files, then["cluster"], node_key(then["node"]), members)
        files.close()
        assert disk.incarnation == then["incarnation"] + 1, name
        instances = [stored_fields(number, stored) for number, stored in disk.instances.items()]
        assert as_released(then["instances"], instances) == then["instances"], name


@for_records("disks")
def test_nodes_start_from_released_disks(release: Path, tmp_path: Path) -> None:
    """A real node starts from each voter's disk, and its Promises report the accepted values."""
    for name, then in kept(release, "disks").items():
        if then.get("votes", True):
            (tmp_path / name).mkdir(parents=True)
            assert_node_serves(release / "disks" / name, then, tmp_path / name)


def assert_node_serves(disk: Path, then: Mapping[str, Any], tmp_path: Path) -> None:
    """Start a node on a copy of a disk, and compare its state with the recorded contents."""
    with cluster(tmp_path) as made:
        node = made[then["node"]]
        shutil.rmtree(node.state_dir)
        shutil.copytree(disk, node.state_dir)
        node.start(PAXOS_CLUSTER=then["cluster"])
        for held in then["instances"]:
            recovered = node.wait_for("state_recovered", instance=held["instance"])
            assert as_released(held, recovered) == held
            reply = prepare(node, held["instance"], HIGHER)
            assert reply.HasField("promise"), reply
            accepted = reply.promise.accepted
            pair = {
                "ballot": f"{accepted.ballot.round}.{node_name(accepted.ballot.node_id)}",
                "value": logged_value(accepted.value.decode()),
            }
            assert held["accepted"] == (pair if reply.promise.HasField("accepted") else None)


@for_records("disks/recovered")
def test_recovered_node_keeps_learned_values_and_does_not_vote(
    release: Path, tmp_path: Path
) -> None:
    then = recorded(release, "disks")["recovered/n3"]
    assert then["votes"] is False
    assert then["instances"]
    with cluster(tmp_path) as made:
        node = made["n3"]
        shutil.rmtree(node.state_dir)
        shutil.copytree(release / "disks" / "recovered" / "n3", node.state_dir)
        node.start(PAXOS_CLUSTER=then["cluster"])
        for held in then["instances"]:
            recovered = node.wait_for("state_recovered", instance=held["instance"])
            assert as_released(held, recovered) == held
        with pytest.raises(grpc.RpcError, match="FAILED_PRECONDITION"):
            prepare(node, 1, HIGHER)
        with pytest.raises(grpc.RpcError, match="FAILED_PRECONDITION"):
            accept(node, 1, HIGHER, "plum")


@for_records("disks/recovered")
def test_recovered_cluster_starts_and_chooses_a_new_value(release: Path, tmp_path: Path) -> None:
    """``up`` continues from the released state, despite the stale record of a live run."""
    state = shutil.copytree(release / "disks" / "recovered", tmp_path / "state" / "local" / "3")
    stale = tmp_path / "state" / "live" / "stale.json"
    stale.parent.mkdir()
    shutil.copy(release / "live.json", stale)
    with live_cluster(tmp_path):
        assert not stale.exists()
        status = json.loads(lab(tmp_path, "status", "--json"))
        assert (status["never_vote"], status["out"]) == (["n3"], [])
        lab(tmp_path, "propose", "n3", "plum")
        lab(tmp_path, "learned", "--value", "plum")
    assert recorded(tmp_path / "logs" / "latest", "verdict")["verdict"] == "ok"
    for node in ("n1", "n2", "n3"):
        now = read_directory(state / node)
        assert now["identity"] == recorded(release, "disks")[f"recovered/{node}"]["identity"]
    learned = [held["learned"]["value"] for held in read_directory(state / "n1")["instances"]]
    assert learned == ["apple", "pear", "plum"]
