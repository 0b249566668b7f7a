"""The events alone decide what the web UI shows, in whichever pieces and files they arrive."""

import json
import shutil
import zipfile

import pytest

from tests.support.paths import DATA, ROOT
from tests.support.thorough import THOROUGH
from tests.support.web.nodejs import ask_node

WEB = ROOT / "web"
RELEASED = ROOT / "tests" / "released" / "3.0.0"
SEEDS = range(18 if THOROUGH else 3)
FILES = {"events.jsonl", "run.json", "verdict.json", "why.json"}

KEPT_DISKS = DATA / "fixtures" / "live" / "kept-disks.zip"
"""Instances 1 and 2 are from an earlier run. Two nodes restart, and then a client proposes in 1."""
SINGLE = ["live-faults", "live-part-2", "promise-omits-accepted-shortest-local"]
MULTI = ["live-voters-kept", "live-replaced", "node-states-local", "broken-local"]
RUNS = [
    KEPT_DISKS,
    *(sorted(RELEASED.glob("runs/*.zip")) if THOROUGH else []),
    *(sorted(RELEASED.glob("multi/runs/*.zip")) if THOROUGH else []),
    *(RELEASED / "runs" / f"{name}.zip" for name in SINGLE),
    *(RELEASED / "multi" / "runs" / f"{name}.zip" for name in MULTI),
]

PLANTED_BUGS = {
    "only a timeline that is extended learns of new instances": [
        ("log/run_instances.js", '"propose_invoked", "propose_received", ', ""),
        (
            "live/reader.js",
            "  const timeline = withChecks(",
            """for (const { event, instance } of lines)
                if (event === "propose_invoked") shown?.core.runInstances.add("earlier_state", instance);
            const timeline = withChecks(""",
        ),
    ],
    "an instance joins the run without its earlier events": [
        ("log/core.js", "return affectsEarlier;", "return false;")
    ],
    "explanations that arrive before their events are lost": [
        ("log/timeline.js", "isOutdated ? readResults(core, results.checks) : results", "results")
    ],
}


def fed(run, web=WEB, without=()):
    """Feed a run to the web UI in every way, and return the report of pieces.mjs.

    The event types in ``without`` are left out of the log.
    """
    with zipfile.ZipFile(run) as archive:
        paths = {path.rpartition("/")[2]: path for path in archive.namelist()}
        files = {name: archive.read(paths[name]).decode() for name in FILES & paths.keys()}
    rows = files["events.jsonl"].splitlines(keepends=True)
    files["events.jsonl"] = "".join(row for row in rows if json.loads(row)["event"] not in without)
    return ask_node("live/pieces.mjs", {"web": web.as_uri(), "files": files, "seeds": list(SEEDS)})


@pytest.mark.parametrize(
    "run", dict.fromkeys(RUNS), ids=lambda run: f"{run.parent.parent.name}-{run.stem}"
)
def test_every_way_of_feeding_a_log_shows_the_same(run):
    assert fed(run)["differences"][:1] == []


def test_a_run_on_kept_disks_shows_each_instance_from_its_first_proposal_on():
    report = fed(KEPT_DISKS)
    for shown in report["shown"]:
        proposals = [each for each in report["proposals"] if each["at"] < shown["eventCount"]]
        assert {proposal["instance"] for proposal in proposals} <= set(shown["instances"])
    # The restarted nodes have also logged instance 2, in which this run never proposes.
    assert report["shown"][-1]["instances"] == [1, 3, 4, 5]


def test_an_external_clients_instance_is_shown_before_the_log_is_closed():
    report = fed(KEPT_DISKS, without=["propose_invoked", "log_closed"])
    assert report["shown"][-1]["instances"] == [1, 3, 4, 5]


@pytest.mark.parametrize("bug", PLANTED_BUGS)
def test_a_reload_differs_with_a_planted_bug(bug, tmp_path):
    ignored = shutil.ignore_patterns("node_modules", "pyodide")
    web = shutil.copytree(WEB, tmp_path / "web", ignore=ignored)
    for path, correct, wrong in PLANTED_BUGS[bug]:
        source = (web / path).read_text("utf-8")
        assert correct in source
        (web / path).write_text(source.replace(correct, wrong), "utf-8")
    assert any("reloaded" in each["way"] for each in fed(KEPT_DISKS, web)["differences"])
