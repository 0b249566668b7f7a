"""A live run's record is complete when the run ends, and shows no false violation before that."""

import json
import random
import shutil

import pytest

from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live.recording import recorder
from orchestrator.results.streaming.part_logs import events_in
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from tests.support.core.open_runs import arrived, write_copy
from tests.support.multi.stale_read import port_of, recording
from tests.support.multi.writers import writing
from tests.support.thorough import THOROUGH

pytestmark = pytest.mark.timeout(600)


def opened(paths, protocol):
    cluster = LocalCluster(paths, ClusterSpec("local", 3, protocol=protocol))
    cluster.open()
    return cluster


def lines_in(folder):
    return [event for event, _ in events_in(folder / "events.jsonl")]


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_copy_of_an_open_part_is_never_violated(tmp_path, monkeypatch, protocol):
    paths, copies, rng = LabPaths(tmp_path), [], random.Random(1)
    verb, fields = (
        ("put", {"key": "k"}) if protocol == "multi" else ("propose", {"instance": "new"})
    )
    with recording(paths, opened(paths, protocol)) as run:
        for part, node in enumerate(["n3", "n1"]):
            if part:
                with monkeypatch.context() as patch:
                    patch.setattr(recorder.Recorder, "is_full", True)
                    run.look()
            else:
                run.command({"kill": "n3"})
            run.command({"start": "n3"})
            for target in (node, "n2"):
                run.command({verb: {"at": target, "value": f"{target}-{part}", **fields}})
                run.wait({"await": run.last_request_name, "limit_s": 120})
            run.command({"kill": node})
            drafts = shutil.ignore_patterns(".*")
            folder = paths.logs / run.live.run
            copies.append(shutil.copytree(folder, tmp_path / str(part), ignore=drafts))
        assert run.end()["verdict"] == "ok"
    for copy in copies:
        lines, table = lines_in(copy), json.loads((copy / "run.json").read_bytes())
        for _ in range(300 if THOROUGH else 15):
            verdict = check_and_replay_path(copy)
            assert (verdict.verdict, verdict.departed) == ("unknown", False), verdict.as_text()
            write_copy(copy, arrived(lines, rng), table if rng.random() < 0.8 else None)


@pytest.mark.parametrize("is_long", [False, True], ids=["short", "long"])
def test_writes_during_the_end_of_a_run_are_checked(tmp_path, monkeypatch, is_long):
    paths = LabPaths(tmp_path)
    monkeypatch.setattr(recorder.Recorder, "is_short", not is_long)
    cluster = opened(paths, "multi")
    # The long run stands for one on the containers of `make up`, which stop only on request.
    cluster.outlives_run = is_long
    ports = [port_of(cluster, node) for node in cluster.members]
    with recording(paths, cluster) as run, writing(ports) as writers:
        writers.await_more()
        if is_long:
            run.stop_nodes_at_end()
        result = run.end()
    (part,) = result["parts"]
    assert (part["verdict"], part["exit_code"], part["not_checked"]) == ("ok", 0, [])
    assert part["operations"] >= len(writers.acknowledged)
    events = lines_in(paths.logs / part["run"])
    logged = {command["key"] for event in events for command in event.get("commands", ())}
    assert logged >= writers.acknowledged.keys()
    assert not {"node_stopped", "fault_applied"} & {event["event"] for event in events}
    assert "still running" not in result["sentence"]


def test_result_says_that_it_does_not_cover_nodes_that_stay_up(tmp_path):
    paths = LabPaths(tmp_path)
    cluster = opened(paths, "multi")
    cluster.outlives_run = True
    with recording(paths, cluster) as run:
        assert "still running" in run.end()["sentence"]
