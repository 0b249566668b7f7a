"""The outcomes of Multi-Paxos scenarios and recipes, which later releases must reproduce.

An outcome is what the clients and the user see. It leaves out the number and order of events,
so that the protocol can be improved.
"""

import json
import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, Final

from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.course.assets.stories import SEED
from paxos.events import Event
from paxos.sandbox import run
from tests.released.played import events_of, play_scenario
from tests.support.multi.etcdctl import etcdctl

Outcome = dict[str, Any]

_WORKLOAD_KEY: Final = re.compile(r"k\d+")


def scenario_outcome(path: Path, home: Path) -> Outcome:
    """Simulate a scenario file, and return its outcome."""
    events, facts = play_scenario(path, SEED, home)
    violated = [rule for rule, _ in facts["verdict"]["broken"]]
    return {"replies": replies(events), "first_violation": violated[:1], "met": facts["met"]}


def recipe_outcome(recipe: Mapping[str, Any]) -> tuple[list[Event], Outcome]:
    """Run a recipe, and return its events and its outcome."""
    result = run(recipe, scenario_data())
    events = events_of(result["lines"].encode())
    # drop_message names an event by its ID, which changes if a node logs more events before it.
    steps = [command["do"] for command in recipe["commands"]]
    refused = [one["command"] for one in result["refused"]]
    return events, {
        "replies": replies(events),
        "verdict": result["verdict"]["verdict"],
        "refused": [index for index in refused if "drop_message" not in steps[index]],
        "stopped": result["stopped"],
        "failure": result["failure"],
    }


def served_store(port: int) -> Outcome:
    """Return the revision, the keys and the leases that ``etcdctl`` reads from a node."""

    def read(*words: str) -> Any:
        return json.loads(etcdctl(port, *words, "--write-out", "json")[0])

    everything = read("get", "", "--prefix")
    leases = {}
    for name in etcdctl(port, "lease", "list")[1:]:
        lease = read("lease", "timetolive", name, "--keys")
        leases[name] = {"ttl_s": lease["granted-ttl"], "keys": lease["keys"]}
    return {
        "revision": everything["header"]["revision"],
        "keys": everything.get("kvs", []),
        "leases": leases,
    }


def replies(events: Sequence[Event]) -> list[list[Any]]:
    """Return each successful request with its result, in the order of the requests.

    The requests of a workload are left out, because their results depend on races. So are failed
    attempts, which a client repeats at another node.
    """
    results = {
        event["operation"]: [event["status"], event.get("value")]
        for event in events
        if event["event"] == "command_completed" and event["outcome"] == "ok"
    }
    return [
        [event["op"], event["key"], *results[event["operation"]]]
        for event in events
        if event["event"] == "command_invoked"
        and event["operation"] in results
        and not _WORKLOAD_KEY.fullmatch(event["key"])
    ]
