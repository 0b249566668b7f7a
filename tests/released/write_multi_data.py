"""The Multi-Paxos half of ``write_data.py``. It fills the folder ``multi`` of a release."""

import json
import shutil
import sys
from collections.abc import Iterator, Mapping, Sequence
from importlib.metadata import version
from pathlib import Path
from typing import Any, Final

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import SEED, story_files
from orchestrator.utils.paths import PROJECT
from orchestrator.verification.explore import write_scenario
from paxos.events import Event, encode, event_id_of
from paxos.events.multi.slots import slot_name
from paxos.sandbox import run
from paxos.scenario.multi.protocols import verbs_of
from paxos.scenario.verb import Place
from tests.released import stored_multi
from tests.released.lab_home import install_runs, lab
from tests.released.library import write_library_data
from tests.released.library_members import write_member_data
from tests.released.library_nodes import write_backup_data, write_node_data
from tests.released.played import events_of
from tests.released.played_multi import recipe_outcome, scenario_outcome, served_store
from tests.released.random_recipes import FILE_NAME, write_random_recipes
from tests.released.recording import (
    copy_container_runs,
    copy_latest_run,
    recording,
    run_to_verdict,
    write_disk_contents,
    write_export,
    write_links,
    write_parts,
    write_rows,
)
from tests.support.multi.etcdctl import etcdctl

MULTI: Final = ("--protocol", "multi")
EXPORTED: Final = "variant"
"""The recipe whose log and scenario are recorded as the web UI exports them."""
CORRECT_EXPORTS: Final = ("requests", "failover", "leader crash", "isolated leader", "voters")
"""Recipes of correct Multi-Paxos with automatic delivery, whose scenarios are recorded too."""
COMMAND_EXPORTS: Final = ("manual from there", "after a scenario")
"""Recipes that steps cannot repeat, so that their scenarios have the field ``sandbox``."""
STORY: Final = "multi-leader-crash"
EPOCH_SLOT_COUNT: Final = 1_000_000_000


def write_multi_data(made: Path, home: Path, containers: Path) -> None:
    """Record the Multi-Paxos data in the new folder ``made``."""
    used = {verb for data in stored_multi.SCENARIOS.values() for verb in _verbs(data["steps"])}
    unused = verbs_of("multi", Place.FILE).keys() - used
    assert not unused, f"no Multi-Paxos scenario uses {unused}"
    (made / "scenarios").mkdir(parents=True)
    for name, data in stored_multi.SCENARIOS.items():
        write_scenario(made / "scenarios" / f"{name}.yaml", data)
    _write_exports(made)
    _write_runs(made, home)
    stores = _write_live_runs(made, home / "live", stored_multi.LIVE_ON_THE_SAME_DISKS)
    stores |= _write_live_runs(made, home / "spares", stored_multi.LIVE_WITH_SPARES)
    write_rows(made / "stores.json", stores)
    _write_vote_for_change(made, home / "vote")
    served = _write_leases(made, home / "leases") | _write_revisions(made, home / "revisions")
    write_rows(made / "served.json", served)
    write_library_data(made)
    write_node_data(made)
    write_backup_data(made, home / "key")
    write_member_data(made)
    copy_container_runs(containers, made)
    _write_histories(made, home / "histories")
    write_parts(made, home / "parts", stored_multi.LIVE_PARTS, *MULTI)
    write_disk_contents(made)
    files = sorted((made / "scenarios").iterdir())
    outcomes = {path.name: scenario_outcome(path, home / "played") for path in files}
    write_rows(made / "scenarios.json", outcomes)
    _write_recipes_and_links(made, home / "linked")
    write_random_recipes(version("paxos-lab"), made / FILE_NAME)


def _verbs(steps: list[dict[str, Any]]) -> Iterator[str]:
    for step in steps:
        yield from step
        if "repeat" in step:
            yield from _verbs(step["repeat"]["steps"])


def _write_exports(made: Path) -> None:
    """Record a log and the scenarios that the sandbox exports."""
    recipes = stored_multi.recipes()
    for name in (*CORRECT_EXPORTS, *COMMAND_EXPORTS):
        scenario = write_export(made, name, recipes[name])
        assert ("sandbox" in scenario) == (name in COMMAND_EXPORTS), name
    result = run(recipes[EXPORTED], scenario_data())
    write_scenario(made / "scenarios" / "sandbox.yaml", result["scenario"])
    (made / "exported").mkdir()
    events = events_of(result["lines"].encode())
    (made / "exported" / "sandbox.jsonl").write_bytes(b"".join(map(encode, events)))
    write_rows(made / "exported.json", {"sandbox.jsonl": result["verdict"]})


def _write_runs(made: Path, home: Path) -> None:
    """Record the runs of scenarios, and a counterexample of the fuzzer, which is a run too."""
    for name in stored_multi.SCENARIOS:
        world = "sim" if name in ("faults", "manual") else "local"
        file = made / "scenarios" / f"{name}.yaml"
        seed = ["--seed", str(SEED)] if world == "sim" else []
        own = home / f"{name}-{world}"
        words = ("scenario", str(file), "--world", world, "--nodes", "3", *seed)
        lab(own, *words, exit_codes=(1,) if name == "broken" else (0,))
        copy_latest_run(own, made, own.name)
    # This run's verdict has ``rival_quorums``.
    words = ("scenario", "broken-multi/edited-lists", "--world", "sim", "--seed", str(SEED))
    run_to_verdict(home / "edited-lists", *words)
    copy_latest_run(home / "edited-lists", made, "edited-lists-sim")
    search = ("--seeds", "1..60", "--nodes", "3", "--jobs", "1")
    run_to_verdict(home / "fuzz", "fuzz", *MULTI, "--variant", stored_multi.VARIANT, *search)
    copy_latest_run(home / "fuzz", made, "fuzz-counterexample")


def _write_live_runs(made: Path, home: Path, runs: Mapping[str, Sequence[str]]) -> dict[str, Any]:
    """Record live runs that each keep the disks of the last; return the store after each."""
    stores = {}
    for name, commands in runs.items():
        with recording(made, home, f"live-{name}", *MULTI):
            for command in commands:
                lab(home, *command.split())
            state = json.loads(lab(home, "state", "--json"))
        stores[name] = {"voting_disks": state["voting_disks"], "entries": state["store"]["entries"]}
        _copy_disks(home, made / "disks" / name)
    return stores


def _write_vote_for_change(made: Path, home: Path) -> None:
    """Record disks that hold a change of the voters only as a vote."""
    with recording(made, home, "live-vote-for-change", *MULTI, "--manual"):
        for command in stored_multi.LIVE_VOTE_FOR_CHANGE:
            lab(home, *command.split())
    _copy_disks(home, made / "disks" / "vote-for-change")


def _write_leases(made: Path, home: Path) -> dict[str, Any]:
    """Record live runs with leases, watches and transactions; return what ``etcdctl`` reads."""
    served = {}
    for name, commands in stored_multi.LIVE_WITH_LEASES.items():
        with recording(made, home, f"live-{name}", *MULTI):
            for command in commands:
                lab(home, *command.split())
            port = _port_of_n1(home)
            etcdctl(port, "put", "old/fruit", "apple")
            etcdctl(port, "txn", stdin=stored_multi.TRANSACTION)
            served[name] = served_store(port)
        _copy_disks(home, made / "disks" / name)
    return served


def _write_revisions(made: Path, home: Path) -> dict[str, Any]:
    """Record live runs with each request that needs format 5; return what ``etcdctl`` reads."""
    served = {}
    for name, slot_count in stored_multi.LIVE_WITH_REVISIONS.items():
        with recording(made, home, f"live-{name}", *MULTI):
            lab(home, "configure", "--checkpoint-slot-count", str(slot_count))
            lab(home, "put", "account", name, "--at", "n1")
            port = _port_of_n1(home)
            lease = etcdctl(port, "lease", "grant", "3600")[0].split()[1]
            etcdctl(port, "put", "account", "--ignore-value", "--lease", lease)
            etcdctl(port, "put", name, "old", "--lease", lease)
            etcdctl(port, "put", name, "new", "--ignore-lease")
            etcdctl(port, "get", "account", "--rev", "2")
            # The session of this last write keeps the status no_key.
            etcdctl(port, "put", "missing", "--ignore-value", code=1)
            served[name] = served_store(port)
            lab(home, "applied")
        _copy_disks(home, made / "disks" / name)
    return served


def _port_of_n1(home: Path) -> int:
    address = json.loads(lab(home, "status", "--json"))["nodes"][0]["paxos"]
    return int(address.rpartition(":")[2])


def _copy_disks(home: Path, target: Path) -> None:
    # The nodes' logs are already in the run.
    logs = shutil.ignore_patterns("*.log*", "*.stderr")
    (disks,) = home.glob("state/local/3-multi*/")
    shutil.copytree(disks, target, ignore=logs)


def _write_histories(made: Path, home: Path) -> None:
    """Record the histories of a passed and a failed ``try --kv``, and the latter's directory."""
    (made / "histories").mkdir()
    example = (sys.executable, str(PROJECT / "examples" / "lin_kv_node.py"))
    for name, exit_code, part, flags in (
        ("passed", 0, "kv.quiet", ()),
        ("failed", 1, "kv.partitions", ("--variant", "leader-reads-alone")),
    ):
        words = ("try", "--kv", "--only", part, "--", *example, *flags)
        lab(home / name, *words, exit_codes=(exit_code,))
        (history,) = (home / name / "logs").rglob("history.edn")
        shutil.copy(history, made / "histories" / f"{name}.edn")
    (run,) = (home / "failed" / "logs").glob("[0-9]*")
    shutil.copytree(run, made / "trials" / run.name)


def _write_recipes_and_links(made: Path, logs: Path) -> None:
    """Record the outcome of each recipe, and links into the recipes, a story and a live run."""
    outcomes, moments = {}, {}
    for name, recipe in stored_multi.recipes().items():
        events, outcomes[name] = recipe_outcome(recipe)
        moments[name] = {"recipe": recipe, **_moment(events)}
    stored = install_runs(made, logs)["live-replaced"]
    stored_log = (logs / stored / "events.jsonl").read_bytes()
    for kind, name, log in (
        ("story", STORY, story_files(STORY)["events.jsonl"]),
        ("run", stored, stored_log),
        ("live", stored, stored_log),
    ):
        moments[kind] = {"source": {"kind": kind, "name": name}, **_moment(events_of(log))}
    write_rows(made / "recipes.json", outcomes)
    write_links(made, moments)


def _moment(events: list[Event]) -> dict[str, Any]:
    """Return the event that first applies the first slot of the last epoch, and the slot's name."""
    applied = [event for event in events if event["event"] == "slot_applied"]
    first = min(applied, key=lambda event: (-(event["slot"] // EPOCH_SLOT_COUNT), event["slot"]))
    return {"at": event_id_of(first), "slot": slot_name(first["slot"])}
