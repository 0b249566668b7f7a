"""Another site in the same browser can neither control nor read a live cluster."""

import contextlib
import http.client
import http.server
import json
from pathlib import Path
from typing import Any

import pytest

from orchestrator.utils.command_hints import typed
from orchestrator.web.files import PageError
from orchestrator.web.security import BODY_LIMIT_BYTES, host_name, json_reply, policy_of
from tests.support.web.recorded_commands import commands, served, site
from tests.support.web.server import Listener, Page, lab_web, serving

__all__ = ["commands", "served", "site"]

KILL = {"kill": "n1"}


def test_web_ui_may_send_commands(site: Page, commands: list[Any]) -> None:
    """This shows that the rejections below are meaningful."""
    status, answer = site.post("live/commands", KILL)
    assert (status, answer["ok"]) == (200, True)
    assert commands == [KILL]


@pytest.mark.parametrize("verb", ["begin", "commands", "end"])
@pytest.mark.parametrize(
    ("status", "headers"),
    [
        pytest.param(403, {"Origin": None}, id="no origin"),
        pytest.param(403, {"Origin": "null"}, id="an opaque origin"),
        pytest.param(403, {"Origin": "https://evil.example"}, id="another origin"),
        pytest.param(403, {"Origin": "http://127.0.0.1:1"}, id="another port of this machine"),
        pytest.param(403, {"Origin": "http://127.0.0.1"}, id="no port"),
        pytest.param(403, {"Sec_Fetch_Site": "cross-site"}, id="the browser says another site"),
        pytest.param(403, {"Sec_Fetch_Site": "same-site"}, id="the browser says another port"),
        pytest.param(403, {"Sec_Fetch_Site": "none"}, id="the browser says no page"),
        pytest.param(403, {"X_Paxos_Lab_Token": None}, id="no token"),
        pytest.param(403, {"X_Paxos_Lab_Token": "another"}, id="another token"),
        pytest.param(403, {"X_Paxos_Lab_Token": ""}, id="an empty token"),
        pytest.param(415, {"Content_Type": "text/plain"}, id="what a form can send"),
        pytest.param(
            415, {"Content_Type": "application/x-www-form-urlencoded"}, id="what a form does send"
        ),
        pytest.param(415, {"Content_Type": None}, id="no type"),
        pytest.param(400, {"Host": "evil.example"}, id="DNS rebinding"),
    ],
)
def test_unauthorised_command_has_no_effect(
    site: Page,
    commands: list[Any],
    verb: str,
    status: int,
    headers: dict[str, str | None],
) -> None:
    before = site.live()
    actual_status, answer = site.post(f"live/{verb}", KILL, **headers)
    assert actual_status == status
    assert answer
    assert commands == []
    assert site.live()["epoch"] == before["epoch"]
    assert site.live()["state"] == "running"


def test_matching_foreign_host_and_origin_are_rejected(site: Page, commands: list[Any]) -> None:
    """With DNS rebinding, Host and Origin agree, but both are the other site's."""
    status, _ = site.post("live/commands", KILL, Host="evil.example", Origin="http://evil.example")
    assert (status, commands) == (400, [])


def test_unknown_host_error_lists_the_alternatives(site: Page) -> None:
    status, _, body = site.get("", Host="lab.example:8642")
    port = site.host.partition(":")[2]
    assert status == 400
    for help_ in (f"ssh -L {port}:127.0.0.1:{port}", "--host-name NAME", "site`"):
        assert help_ in body.decode()


def test_web_ui_in_a_frame_gets_a_hint_to_use_a_tab(site: Page) -> None:
    """The browser that is built into VS Code uses a frame."""
    frame = {"Sec-Fetch-Mode": "navigate", "Sec-Fetch-Dest": "iframe"}
    status, _, body = site.get("", **{"Sec-Fetch-Site": "cross-site", **frame})
    assert status == 403
    assert "in a normal browser tab" in body.decode()


def test_configured_host_name_is_accepted_and_other_checks_remain(
    tmp_path: Path,
) -> None:
    with lab_web(tmp_path, "--world", "local", "--host-name", "Lab.example") as (named, _):
        site = Page(named.url, named.token)
        assert site.get("", Host="lab.example:99")[0] == 200
        assert site.get("")[0] == 200
        for other in ("example", "x.lab.example", "evil.example", "*"):
            assert site.get("", Host=other)[0] == 400
        own = {"Host": "lab.example", "Origin": "http://lab.example"}
        # No live run is active, which is checked only after all the security checks.
        assert site.post("live/commands", KILL, **own)[0] == 409
        assert site.post("live/commands", KILL, **own, X_Paxos_Lab_Token=None)[0] == 403
        assert site.post("live/commands", KILL, **{**own, "Origin": "http://x.example"})[0] == 403
        secure = {**own, "Origin": "https://lab.example"}
        assert site.post("live/commands", KILL, **secure)[0] == 409
        assert site.post("live/commands", KILL, **{**secure, "Host": "lab.example:99"})[0] == 403
        loopback = {"Host": "localhost", "Origin": "https://localhost"}
        assert site.post("live/commands", KILL, **loopback)[0] == 403
        assert site.get("live.json", **own, **{"Sec-Fetch-Site": "cross-site"})[0] == 403


@pytest.mark.parametrize("name", ["*", "*.example", "", "http://lab.example", "lab.example:80"])
def test_invalid_host_name_is_rejected_at_start_up(name: str) -> None:
    """A wildcard would admit untrusted sites."""
    with pytest.raises(PageError, match="--host-name takes a name"):
        host_name(name)


def test_error_names_commands_that_exist(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without a clone, ``make`` is not available."""
    monkeypatch.setitem(typed.__kwdefaults__, "installed", True)
    answer = json_reply(503, sentence="No live run can be begun: `make clean` removes all of them.")
    assert "`paxos-lab clean` removes" in json.loads(answer.body)["sentence"]


def test_localhost_is_a_valid_origin(site: Page, commands: list[Any]) -> None:
    name = "localhost:9999"
    status, _ = site.post("live/commands", KILL, Host=name, Origin=f"http://{name}")
    assert (status, commands) == (200, [KILL])


@pytest.mark.parametrize(
    ("status", "body"),
    [
        (400, b""),
        (400, b"{"),
        (400, b"[]"),
        (400, b'"kill"'),
        (400, b"\xff"),
        (400, b"[" * 60_000),
        (413, b" " * (BODY_LIMIT_BYTES + 1)),
    ],
)
def test_invalid_or_oversized_body_is_rejected(
    site: Page, commands: list[Any], status: int, body: bytes
) -> None:
    actual_status, answer = site.post("live/commands", body)
    assert (actual_status, answer["ok"], commands) == (status, False, [])


def test_a_body_of_the_largest_size_is_read(site: Page, commands: list[Any]) -> None:
    body = json.dumps(KILL).encode().ljust(BODY_LIMIT_BYTES)
    assert site.post("live/commands", body)[0] == 200
    assert commands == [KILL]


@pytest.mark.parametrize("method", ["GET", "HEAD", "PUT", "DELETE", "OPTIONS"])
def test_no_method_but_post_has_an_effect(site: Page, commands: list[Any], method: str) -> None:
    for verb in ("begin", "commands", "end"):
        connection = http.client.HTTPConnection(site.host, timeout=20)
        with contextlib.closing(connection):
            headers = {"Origin": site.url.rstrip("/"), "X-Paxos-Lab-Token": site.token}
            connection.request(method, f"/live/{verb}", json.dumps(KILL), headers)
            response = connection.getresponse()
            assert response.status in {404, 405}
            assert not [
                name for name, _ in response.getheaders() if "access-control" in name.lower()
            ]
    assert commands == []
    assert site.live()["state"] == "running"


@pytest.mark.parametrize("path", ["live.json", "live/events", "runs.json", "sandbox.json", ""])
@pytest.mark.parametrize("asked_by", ["cross-site", "same-site"])
def test_cross_site_requests_are_rejected(site: Page, path: str, asked_by: str) -> None:
    """Another site could otherwise load scripts or images, or use up the event streams."""
    status, _, body = site.get(path, **{"Sec-Fetch-Site": asked_by, "Sec-Fetch-Mode": "no-cors"})
    assert status == 403
    assert b"live-1" not in body


@pytest.mark.parametrize(("dest", "expected"), [("document", 200), ("iframe", 403), ("embed", 403)])
def test_other_sites_may_link_to_the_web_ui_but_not_frame_it(
    site: Page, dest: str, expected: int
) -> None:
    headers = {
        "Sec-Fetch-Site": "cross-site",
        "Sec-Fetch-Mode": "navigate",
        "Sec-Fetch-Dest": dest,
    }
    assert site.get("", **headers)[0] == expected


def test_no_response_has_cors_headers(site: Page) -> None:
    for path in ("", "live.json", "runs.json", "no-such-file"):
        _, headers, _ = site.get(path, Origin="https://evil.example")
        assert not [name for name in headers if name.lower().startswith("access-control")]
        assert headers["Cross-Origin-Resource-Policy"] == "same-origin"


def test_token_is_in_no_response(site: Page) -> None:
    for path in ("", "main.js", "live.json", "runs.json", "sandbox.json"):
        _, headers, body = site.get(path)
        assert site.token.encode() not in body
        assert site.token not in str(headers)


def test_policy_allows_only_own_scripts_and_requires_trusted_types() -> None:
    policy = policy_of("/")
    assert "script-src 'self';" in policy
    assert "worker-src 'self'" in policy
    assert "require-trusted-types-for 'script'" in policy
    assert "unsafe" not in policy
    worker = policy_of("/sandbox/worker.js")
    assert "script-src 'self' 'wasm-unsafe-eval'" in worker
    assert "default-src 'none'" in worker
    assert "unsafe-inline" not in worker


def test_streams_are_bounded(site: Page) -> None:
    with contextlib.ExitStack() as open_ones:
        listeners = [open_ones.enter_context(Listener(site)) for _ in range(12)]
        for listener in listeners:
            assert listener.message("live").content["state"] == "running"
        assert site.get("live/events")[0] == 503
        listeners[0].cut()
        # The server finds out by itself that one has gone: nothing is written meanwhile.
        assert any(_has_place(site) for _ in range(2_000)), "its place is never given away"


def _has_place(site: Page) -> bool:
    try:
        with Listener(site):
            return True
    except AssertionError:
        return False


def test_live_run_cannot_start_without_a_cluster(tmp_path: Path) -> None:
    with serving(tmp_path) as url:
        site = Page(url)
        why = "This server has no cluster to show."
        live = site.live()
        assert (live["available"], live["why"], live["run"]) == (False, why, None)
        status, answer = site.post("live/begin", {})
        assert (status, answer["ok"]) == (503, False)
        assert why in answer["sentence"]
        assert site.post("live/commands", KILL)[0] == 409
        assert site.post("live/end", {})[0] == 409
        assert site.get("live/events")[0] == 409
        assert site.get("runs.json")[0] == 200
