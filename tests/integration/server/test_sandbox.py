"""``POST /sandbox/compute``: equal results, access control, limits, and no edited code."""

import contextlib
import http.client
import json
import os
import shutil
import signal
import subprocess
from dataclasses import replace

import pytest

from orchestrator.course import sandbox
from orchestrator.course.assets import pyodide, pyodide_hints
from orchestrator.course.assets.core_archive import scenario_data
from orchestrator.web.security import BODY_LIMIT_BYTES
from paxos.runner.recipe_commands import MAX_COMMANDS, MAX_ELEMENTS, MAX_TEXT_CHARS
from paxos.sandbox import run
from paxos.sandbox.api import answer
from tests.support.core.sandbox_recipes import ACCEPT, MANY, PEAR, need_pyodide, recipe
from tests.support.paths import ROOT
from tests.support.web.python_alone import LONG_SEARCH, Children, hide_pyodide
from tests.support.web.server import Page, lab_web, serving

pytestmark = pytest.mark.timeout(600)

SHORT = {"do": "run", "recipe": recipe((6, PEAR))}
VARIANT = "accept-below-promise"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """A server with the default limits."""
    with serving(tmp_path_factory.mktemp("logs")) as url:
        yield Page(url)


@pytest.fixture
def limited(tmp_path, monkeypatch):
    """Return a function that starts a server with other limits."""
    with contextlib.ExitStack() as stack:

        def start(**limits):
            monkeypatch.setattr(sandbox, "_LIMITS", replace(sandbox._LIMITS, **limits))
            return Page(stack.enter_context(serving(tmp_path)))

        yield start


@pytest.fixture
def children(monkeypatch):
    """The child processes that received requests."""
    return Children(monkeypatch)


def send(site, request, **headers):
    """Send a request as the web UI does, without a token, and return the open connection."""
    connection = http.client.HTTPConnection(site.host, timeout=300)
    given = {"Content-Type": "application/json", "Origin": site.url.rstrip("/")}
    given |= {name.replace("_", "-"): text for name, text in headers.items()}
    body = request if isinstance(request, bytes) else json.dumps(request).encode()
    connection.request("POST", "/sandbox/compute", body, {k: v for k, v in given.items() if v})
    return contextlib.closing(connection)


def compute(site, request, **headers):
    """Send a request, and return the status and the body."""
    with send(site, request, **headers) as connection:
        response = connection.getresponse()
        return response.status, response.read()


def refusal(site, request):
    """Send a request that is refused, and return the status and the message."""
    status, body = compute(site, request)
    return status, json.loads(body)["sentence"]


def expected(request):
    """Return what the web worker's entry point answers, in the format of the route."""
    text, log = answer(json.dumps(request), scenario_data())
    return 200, text.encode() + b"\n" + log


class TestSameBytes:
    @pytest.mark.parametrize("name", MANY)
    def test_recipe_gives_the_same_result_and_log_as_in_the_web_worker(self, site, name):
        request = {"do": "run", "recipe": MANY[name]}
        status, body = compute(site, request)
        assert (status, body) == expected(request)
        assert body.startswith(b'{"ok":true')

    def test_uploaded_log_can_be_checked_and_searched(self, site):
        result = run(recipe((6, PEAR), variant=VARIANT, nodes=3), scenario_data())
        log = {"jsonl": result["lines"], "run": result["run"]}
        for request in ({"do": "judge", **log}, {"do": "whatif", "at": 30, **log}):
            status, body = compute(site, request)
            assert (status, body) == expected(request)
            assert body.startswith(b'{"ok":true')

    @pytest.mark.parametrize("invalid", [{"v": 2}, {"\ud800": 1}, {"scenario": "../x"}])
    def test_invalid_recipe_gets_the_same_error(self, site, invalid):
        """The error may quote text that UTF-8 cannot encode."""
        request = {"do": "run", "recipe": recipe() | invalid}
        status, body = compute(site, request)
        assert status == 200
        assert json.loads(body) == json.loads(answer(json.dumps(request), scenario_data())[0])
        assert json.loads(body)["ok"] is False


class TestAccess:
    @pytest.mark.parametrize(
        ("headers", "status"),
        [
            ({"Origin": None}, 403),
            ({"Origin": "http://other.example"}, 403),
            ({"Sec_Fetch_Site": "cross-site"}, 403),
            ({"Sec_Fetch_Site": "same-site"}, 403),
            ({"Host": "other.example", "Origin": "http://other.example"}, 400),
            ({"Content_Type": "text/plain"}, 415),
        ],
    )
    def test_other_sites_start_no_process(self, site, children, headers, status):
        """The route needs no token, so each of the other defences must hold."""
        assert compute(site, SHORT, **headers)[0] == status
        assert children.asked == []

    @pytest.mark.parametrize(
        "body", [b"", b"\xff", b"[]", b"[" * 100_000, b'{"do":[]}', b'{"do":"run","x":1}'], ids=len
    )
    def test_malformed_request_gets_status_400(self, site, body):
        assert refusal(site, body)[0] == 400


class TestEditedCode:
    @pytest.fixture
    def code(self, tmp_path):
        """An edited handler that creates a file when it is loaded."""
        trace = tmp_path / "ran"
        source = f"x = open({str(trace)!r}, 'w').close()\n{ACCEPT}"
        yield source
        assert not trace.exists()

    def test_every_request_with_code_is_refused(self, site, code):
        edit = {"variant": VARIANT, "source": code}
        for request in (
            {"do": "repair", **edit},
            {"do": "repair"},
            {**SHORT, "source": code},
            {**SHORT, "repair": edit},
            {"do": "run", "recipe": recipe(repair=edit)},
            {"do": "run", "recipe": recipe(**edit)},
            {"do": "whatif", "recipe": recipe(repair=edit), "at": 3},
            {"do": "judge", "jsonl": "", **edit},
            b'{"do":"variants",' + json.dumps({"do": "repair", **edit}).encode()[1:],
        ):
            status, sentence = refusal(site, request)
            assert status == 403, request
            assert "never runs edited code" in sentence
            assert "make pyodide" in sentence

    def test_code_elsewhere_in_a_recipe_or_log_is_invalid(self, site, code, tmp_path):
        file = tmp_path / "edited.py"
        file.write_text(code)
        log = run(recipe((6, PEAR)), scenario_data())
        for request in (
            {"do": "run", "recipe": recipe((6, {"repair": {"source": "x = 1"}}))},
            {"do": "run", "recipe": recipe(settings={"source": "x = 1"})},
            {"do": "run", "recipe": recipe(variant=str(file))},
            {"do": "run", "recipe": recipe(scenario=str(file))},
            {"do": "whatif", "jsonl": log["lines"], "run": log["run"] | {"variant": str(file)}},
        ):
            assert json.loads(compute(site, request)[1])["ok"] is False, request


class TestLimits:
    def test_size_limit_fits_every_legal_recipe(self, site):
        longest_part = len(json.dumps("🍐" * MAX_TEXT_CHARS) + ", ")
        assert sandbox._LIMITS.body_bytes > MAX_ELEMENTS * longest_part + 1000
        propose = {"propose": {"at": "n1", "value": "🍐" * MAX_TEXT_CHARS}}
        made = recipe(*[(6, propose)] * MAX_COMMANDS, nodes=1, limits={"lines": 50})
        request = {"do": "run", "recipe": made}
        assert len(json.dumps(request)) > 655_360 > BODY_LIMIT_BYTES
        status, body = compute(site, request)
        assert (status, body) == expected(request)
        assert body.startswith(b'{"ok":true')

    def test_oversized_body_never_reaches_a_child_process(self, limited, children):
        request = {"do": "judge", "jsonl": "x" * 3_000_000}
        status, sentence = refusal(limited(body_bytes=1_000_000), request)
        assert status == 413
        assert "size limit of 1 MB" in sentence
        assert children.asked == []

    def test_child_is_killed_at_the_time_limit(self, limited, children):
        status, sentence = refusal(limited(time_s=1.0), LONG_SEARCH)
        assert status == 504
        assert "time limit of 1 s" in sentence
        assert children.of_request(1).poll() == -signal.SIGKILL

    def test_child_over_the_memory_limit_is_replaced(self, limited):
        site = limited(memory_bytes=70_000_000)
        status, sentence = refusal(site, LONG_SEARCH)
        assert status == 507
        assert "memory limit of 70 MB" in sentence
        assert compute(site, SHORT) == expected(SHORT)

    def test_concurrent_requests_are_limited(self, limited, children):
        """Both children are suspended, so that they cannot finish too early."""
        site = limited(wait_s=0.1)
        with send(site, LONG_SEARCH), send(site, LONG_SEARCH):
            for number in (1, 2):
                children.of_request(number).send_signal(signal.SIGSTOP)
            status, sentence = refusal(site, SHORT)
        assert status == 429
        assert "at most 2 sandbox requests at once" in sentence
        assert len(children.asked) == 2


class TestProcess:
    def test_disconnect_kills_the_child_and_frees_its_slot(self, limited, children):
        """The Stop button closes the connection."""
        site = limited(process_count=1, wait_s=60)
        with send(site, LONG_SEARCH):
            process = children.of_request(1)
        assert compute(site, SHORT) == expected(SHORT)
        assert process.poll() == -signal.SIGKILL

    def test_child_is_reused_and_replaced_if_it_dies(self, limited, children):
        site = limited()
        assert compute(site, SHORT) == compute(site, SHORT)
        process = children.of_request(1)
        assert children.of_request(2) is process
        with send(site, LONG_SEARCH) as connection:
            children.of_request(3).kill()
            response = connection.getresponse()
            assert response.status == 500
            assert b"ended with exit code -9" in response.read()
        assert compute(site, SHORT) == expected(SHORT)

    def test_shutdown_kills_the_child(self, tmp_path, children):
        with contextlib.ExitStack() as stack:
            with serving(tmp_path) as url:
                connection = stack.enter_context(send(Page(url), LONG_SEARCH))
                process = children.of_request(1)
            assert connection.getresponse().status == 503
        assert process.poll() == -signal.SIGKILL

    @pytest.mark.cold
    def test_child_exits_when_the_server_is_killed(self, tmp_path):
        """The child shares the server's stderr, so that pipe ends only when both have exited."""
        with lab_web(tmp_path, "--world", "local") as (site, server):
            assert compute(site, SHORT)[0] == 200
            server.kill()
            assert server.communicate(timeout=120)[1] == ""

    def test_child_exits_during_a_request_when_its_input_closes(self):
        """The closed input is all that a child notices of a killed server."""
        child = sandbox._Child(sandbox._LIMITS.memory_bytes)
        try:
            assert child.ask(json.dumps(SHORT).encode())[0] == 200
            sandbox.write_frame(child.process.stdin, json.dumps(LONG_SEARCH).encode())
            child.process.stdin.close()
            assert child.process.stdout.read() == b""
            assert child.process.wait(60) == 0
        finally:
            child.kill()


class TestEngineChoice:
    def test_pyodide_is_preferred(self, site):
        """Only Pyodide can run edited code."""
        need_pyodide()
        assert json.loads(site.get("sandbox.json")[2])["engine"] == "pyodide"

    def test_server_is_the_engine_without_pyodide(self, site, monkeypatch):
        hide_pyodide(monkeypatch)
        state = json.loads(site.get("sandbox.json")[2])
        assert (state["available"], state["engine"]) == (True, "server")
        assert "which is optional: run `make pyodide`" in state["why"]

    def test_damaged_pyodide_is_reported(self, site, monkeypatch, tmp_path):
        monkeypatch.setattr(pyodide_hints, "PACKAGE", tmp_path)
        monkeypatch.setattr(pyodide, "pyodide_files", lambda *_: "A checksum is wrong.")
        state = json.loads(site.get("sandbox.json")[2])
        assert state["engine"] == "server"
        assert "A checksum is wrong." in state["why"]

    def test_make_web_runs_no_download_before_the_server(self, tmp_path):
        """``echo`` replaces both programs, so the output shows which of them make runs."""
        (tmp_path / "echo").symlink_to(shutil.which("echo"))
        make = [shutil.which("make"), "-s", "-f", ROOT / "Makefile", "-o", "setup", "web"]

        def printed():
            return subprocess.run(
                [*make, "PY=echo python", "LAB=echo paxos-lab"],
                cwd=tmp_path,
                env={"PATH": os.fspath(tmp_path)},
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                check=True,
            ).stdout

        assert printed() == "paxos-lab web\n"
        (tmp_path / "npm").symlink_to(shutil.which("echo"))
        assert printed() == "paxos-lab web\n"
