"""A live run's saved verdict is that of ``paxos-lab check``, whatever the live checker did."""

import json
import threading

import pytest
from click.testing import CliRunner

from orchestrator.backends.local.cluster import LocalCluster
from orchestrator.backends.spec import ClusterSpec
from orchestrator.cli.main import app
from orchestrator.live.recording import closer, recorder
from orchestrator.utils.paths import LabPaths
from tests.support.multi.stale_read import PART_SIZE, UNSAFE, VARIANT, live_verdict, recording

pytestmark = pytest.mark.timeout(600)


def opened(paths, spec):
    cluster = LocalCluster(paths, spec)
    cluster.open()
    return cluster


def request(run, verb, **fields):
    run.command({verb: fields})
    run.wait({"await": run.last_request_name, "limit_s": 120})


def checked(folder):
    return json.loads(CliRunner().invoke(app, ["check", str(folder), "--json"]).stdout)


def saved_verdict(folder):
    """Return the result in ``verdict.json``, and assert that the command gives the same file."""
    saved = json.loads((folder / "verdict.json").read_bytes())
    for expectation in saved["expectations"]:
        # The log does not record an expectation's kind.
        del expectation["kind"]
    assert saved == checked(folder)
    return saved["verdict"]


@pytest.mark.parametrize(
    ("protocol", "is_long", "live_checker"),
    [
        ("single", False, "unused"),
        ("single", True, "killed"),
        ("multi", False, "killed"),
        ("multi", True, "unused"),
    ],
)
def test_correct_run_passes(tmp_path, monkeypatch, protocol, is_long, live_checker):
    paths = LabPaths(tmp_path)
    monkeypatch.setattr(recorder.Recorder, "is_short", not is_long)
    verb, fields = (
        ("put", {"key": "k"}) if protocol == "multi" else ("propose", {"instance": "new"})
    )
    with recording(paths, opened(paths, ClusterSpec("local", 3, protocol=protocol))) as run:
        request(run, verb, at="n1", value="apple", **fields)
        if live_checker == "killed":
            live_verdict(run, lambda live: live["chosen"])
            run.recorder.part.checker._process.kill()
        request(run, verb, at="n2", value="pear", **fields)
        run.end()
    assert bool(run.live.verdict) is (live_checker == "killed")
    assert saved_verdict(paths.logs / run.live.run) == "ok"


def test_violation_that_no_viewer_saw_is_found(tmp_path):
    paths = LabPaths(tmp_path)
    with recording(paths, opened(paths, UNSAFE), VARIANT) as run:
        request(run, "put", at="n1", key="k", value="apple")
        run.command({"isolate": "n1"})
        request(run, "put", at="n2", key="k", value="pear")
        request(run, "get", at="n1", key="k")
        run.end()
    assert not run.live.verdict
    assert saved_verdict(paths.logs / run.live.run) == "violated"


def test_earlier_part_is_not_ok_until_it_is_checked(tmp_path, monkeypatch):
    paths = LabPaths(tmp_path)
    may_check = threading.Event()
    check = closer._outcomes_of
    monkeypatch.setattr(closer, "_outcomes_of", lambda part: may_check.wait(120) and check(part))
    monkeypatch.setenv(PART_SIZE, "100")
    with recording(paths, opened(paths, ClusterSpec("local", 3))) as run:
        while "part" not in run.state():
            request(run, "propose", at="n1", value="apple", instance="new")
            run.look()
        before = run.state()["part"]["verdict"]
        may_check.set()
        run.end()
    assert (before, run.recorder.current_part()["verdict"]) == ("checking", "ok")


def test_truncated_log_is_unknown_although_the_live_verdict_was_ok(tmp_path):
    paths = LabPaths(tmp_path)
    with recording(paths, opened(paths, ClusterSpec("local", 3, protocol="multi"))) as run:
        request(run, "put", at="n1", key="k", value="apple")
        assert live_verdict(run, lambda live: live["operation_count"])["verdict"] == "ok"
        run.recorder.part.fail(OSError(28, "No space left on device"))
        request(run, "put", at="n1", key="k", value="pear")
        result = run.end()
    folder = paths.logs / run.live.run
    assert not (folder / "verdict.json").exists()
    assert (result["verdict"], checked(folder)["verdict"]) == ("unknown", "unknown")
