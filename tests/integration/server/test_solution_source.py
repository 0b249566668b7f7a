"""A user's source code is served only with the token, and is left out of an exported site."""

import json
from urllib.request import Request, urlopen

import pytest

from orchestrator.course import static_site
from orchestrator.web.security import TOKEN_HEADER
from orchestrator.web.user_source import json_without_source
from paxos.grading.exercises.file import assembled
from tests.support.core.exercise_answers import SOLUTIONS
from tests.support.terminal import terminal_in
from tests.support.web.server import lab_web

MARK = b"a_mark_in_the_solution"


def opened(site, path, token=""):
    request = Request(site.url + path, headers={TOKEN_HEADER: token})  # noqa: S310
    return urlopen(request, timeout=60)  # noqa: S310 - the test's own server


def fetched(site, path, token=""):
    with opened(site, path, token) as response:
        return response.read()


def test_no_route_and_no_site_has_the_source_without_the_token(tmp_path):
    file = tmp_path / "mine.py"
    file.write_bytes(assembled(SOLUTIONS)[0].encode() + b"# " + MARK)
    with terminal_in(tmp_path) as terminal, lab_web(tmp_path) as (site, _):
        terminal.done(f"up --world local --classes {file}")
        terminal.done("scenario basic")
        (scenario,) = json.loads(fetched(site, "live/scenarios.json"))["scenarios"]
        for path in ("live.json", "live/scenarios.json", f"runs/{scenario['run']}/run.json"):
            assert MARK in fetched(site, path, site.token)
            for token in ("", "wrong"):
                content = fetched(site, path, token)
                assert (b"mine.py" in content, MARK in content) == (True, False)
        with opened(site, "live/events") as stream:
            state = json.loads(next(row[5:] for row in stream if row.startswith(b"data:")))
        assert state["classes"].keys() == {"name", "sha256"}
        content = fetched(site, f"live/scenario-events?epoch={scenario['id']}")
        assert (b'"sha256"' in content, MARK in content) == (True, False)
        for run in json.loads(fetched(site, "runs.json"))["runs"]:
            for name in run["files"]:
                assert MARK not in fetched(site, f"runs/{run['run']}/{name}")
    logs, out = tmp_path / "logs", tmp_path / "site"
    static_site._write_runs(out, logs, [logs / scenario["run"]])
    exported = b"".join(path.read_bytes() for path in out.rglob("*") if path.is_file())
    assert (b'"sha256"' in exported, MARK in exported) == (True, False)


@pytest.mark.parametrize("data", [b'{"classes": {"text": "%s', b'[{"classes": {"text": "%s"}}]'])
def test_damaged_description_does_not_reveal_the_source(data):
    assert MARK not in json_without_source(data % MARK)
