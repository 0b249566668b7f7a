"""The server's routes: they serve the web UI and runs to this machine, and nothing else."""

import gzip
import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import urllib.parse
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from orchestrator.course.generated import CachedValue
from orchestrator.web import PAGE, PageError, find_file, list_runs, serve
from orchestrator.web.files import page_files
from paxos.events import CATALOGUE
from tests.support.paths import ROOT
from tests.support.web.nodejs import node_path
from tests.support.web.server import recorded, scripted, serving, write_run


@pytest.fixture(scope="module")
def logs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder of runs, with what must not be served beside and among them."""
    base = tmp_path_factory.mktemp("lab")
    (base / "secret.json").write_text('{"secret": true}', encoding="utf-8")
    folder = base / "logs"
    run = write_run(folder, "20260101-partition", recorded("local-partition"), title="Split")
    (run / ".hidden.json").write_text("{}", encoding="utf-8")
    (run / "notes.txt").write_text("no log", encoding="utf-8")
    (run / "leak.json").symlink_to(base / "secret.json")
    (run / "folder.json").mkdir()
    (folder / "latest").symlink_to("20260101-partition")
    (folder / "README.md").write_text("no run", encoding="utf-8")
    (folder / "no-logs").mkdir()
    return folder


@pytest.fixture(scope="module")
def address(logs: Path) -> Iterator[str]:
    """Where the server listens: host and port."""
    with serving(logs) as url:
        yield urllib.parse.urlsplit(url).netloc


def ask(
    address: str, path: str, method: str = "GET", **headers: str
) -> tuple[int, http.client.HTTPMessage, bytes]:
    """Send one request as it is, without any client tidying its path."""
    connection = http.client.HTTPConnection(address, timeout=120)
    try:
        connection.request(method, path, headers=headers)
        response = connection.getresponse()
        return response.status, response.headers, response.read()
    finally:
        connection.close()


class TestServedFiles:
    @pytest.mark.parametrize(
        ("path", "kind"),
        [
            ("/", "text/html"),
            ("/main.js", "text/javascript"),
            ("/style.css", "text/css"),
            ("/icon.svg", "image/svg+xml"),
            ("/vendor/lit-html/lit-html.js", "text/javascript"),
        ],
    )
    def test_static_files_are_served(self, address: str, path: str, kind: str) -> None:
        status, headers, body = ask(address, path)
        assert (status, headers.get_content_type()) == (200, kind)
        assert body

    def test_catalogue_is_the_one_python_uses(self, address: str) -> None:
        """The web UI and the terminal then describe events in the same words."""
        _, _, body = ask(address, "/catalogue.json")
        assert json.loads(body) == CATALOGUE

    def test_runs_are_listed(self, address: str) -> None:
        _, _, body = ask(address, "/runs.json")
        (entry,) = json.loads(body)["runs"]
        assert entry["run"] == "20260101-partition"
        assert (entry["title"], entry["world"], entry["verdict"]) == ("Split", "local", "unknown")
        nodes = [f"n{number}.jsonl" for number in range(1, 6)]
        logs = ["events.jsonl", "history.jsonl", *nodes, "orchestrator.jsonl"]
        assert entry["files"] == [*logs, "run.json", "verdict.json"]
        assert entry["bytes"] > 10_000
        assert entry["protocol"] == "single"

    def test_log_is_served_exactly_and_compressed_if_accepted(
        self, address: str, logs: Path
    ) -> None:
        original = (logs / "20260101-partition" / "events.jsonl").read_bytes()
        _, _, plain = ask(address, "/runs/20260101-partition/events.jsonl")
        assert plain == original
        _, headers, packed = ask(
            address, "/runs/20260101-partition/events.jsonl", **{"Accept-Encoding": "gzip"}
        )
        assert headers["Content-Encoding"] == "gzip"
        assert gzip.decompress(packed) == original
        assert len(packed) * 5 < len(plain)

    def test_range_of_a_log_is_never_compressed(self, address: str, logs: Path) -> None:
        """The range refers to the file, not to its compressed form."""
        original = (logs / "20260101-partition" / "events.jsonl").read_bytes()
        status, headers, body = ask(
            address,
            "/runs/20260101-partition/events.jsonl",
            **{"Range": "bytes=100-8000", "Accept-Encoding": "gzip"},
        )
        assert status == 206
        assert headers["Content-Range"] == f"bytes 100-8000/{len(original)}"
        assert "Content-Encoding" not in headers
        assert body == original[100:8001]

    @pytest.mark.parametrize(
        ("given", "first", "last"), [("bytes=-50", -50, None), ("bytes=200-", 200, None)]
    )
    def test_range_may_be_open_at_either_end(
        self, address: str, logs: Path, given: str, first: int, last: int | None
    ) -> None:
        original = (logs / "20260101-partition" / "events.jsonl").read_bytes()
        path = "/runs/20260101-partition/events.jsonl"
        status, _, body = ask(address, path, Range=given)
        assert (status, body) == (206, original[first:last])

    def test_a_range_beyond_the_end_is_refused(self, address: str) -> None:
        """The response has the file's length, so that the client can correct its request."""
        path = "/runs/20260101-partition/events.jsonl"
        status, headers, _ = ask(address, path, Range="bytes=99999999-")
        assert status == 416
        assert headers["Content-Range"].startswith("bytes */")

    def test_the_newest_run_comes_first(self, tmp_path: Path) -> None:
        for number, run in enumerate(("b", "c", "a")):
            folder = write_run(tmp_path, run, scripted("legal-resent-accept"), title=run)
            for path in folder.iterdir():
                os.utime(path, (number, number))
        (tmp_path / "a" / "run.json").unlink()
        (tmp_path / "b" / "run.json").write_text("{", encoding="utf-8")
        os.utime(tmp_path / "b" / "run.json", (0, 0))
        entries = list_runs(tmp_path)
        assert [entry["run"] for entry in entries] == ["a", "c", "b"]
        assert [entry["title"] for entry in entries] == ["", "c", ""]

    def test_invalid_metadata_does_not_hide_other_runs(self, tmp_path: Path) -> None:
        """The verdict is a list, and a string has a lone surrogate that cannot be sent."""
        for run in ("a", "b"):
            write_run(tmp_path, run, scripted("legal-resent-accept"), title=run)
        (tmp_path / "a" / "verdict.json").write_text('{"verdict": []}', encoding="utf-8")
        (tmp_path / "a" / "run.json").write_text('{"title": "\\ud800"}', encoding="utf-8")
        entries = {entry["run"]: entry for entry in list_runs(tmp_path)}
        assert entries["a"]["verdict"] is None
        assert entries["a"]["title"] == "?"
        assert entries["b"]["title"] == "b"

    def test_missing_logs_directory_has_no_runs(self, tmp_path: Path) -> None:
        assert list_runs(tmp_path / "logs") == []


class TestDerivedFiles:
    @pytest.fixture
    def made(self, tmp_path: Path) -> Iterator[tuple[str, Path]]:
        """A server of one run, and the run's folder."""
        folder = write_run(tmp_path / "logs", "one", recorded("local-partition"))
        # Its table names no instance as its own.
        (folder / "run.json").unlink()
        with serving(tmp_path / "logs") as url:
            yield urllib.parse.urlsplit(url).netloc, folder

    def test_missing_explanations_are_computed_and_cached(self, made: tuple[str, Path]) -> None:
        address, folder = made
        before = {path.name for path in folder.iterdir()}
        status, _, body = ask(address, "/runs/one/why.json")
        assert status == 200
        assert any(why["kind"] == "accept" for why in json.loads(body)["whys"])
        assert (folder / "why.json").read_bytes() == body
        assert {path.name for path in folder.iterdir()} == before | {"why.json"}

    def test_explanations_are_recomputed_only_when_the_log_is_newer(
        self, made: tuple[str, Path]
    ) -> None:
        address, folder = made
        (folder / "why.json").write_text('{"v": 1, "whys": []}', encoding="utf-8")
        assert ask(address, "/runs/one/why.json")[2] == b'{"v": 1, "whys": []}'
        os.utime(folder / "why.json", (1, 1))
        assert json.loads(ask(address, "/runs/one/why.json")[2])["whys"]

    def test_malformed_log_gets_an_error_message(self, made: tuple[str, Path]) -> None:
        address, folder = made
        (folder / "events.jsonl").write_text("no log\n", encoding="utf-8")
        status, headers, body = ask(address, "/runs/one/why.json")
        assert (status, headers.get_content_type()) == (422, "text/plain")
        assert b"events.jsonl" in body
        assert not (folder / "why.json").exists()

    def test_index_of_an_earlier_release_is_not_served(self, made: tuple[str, Path]) -> None:
        address, folder = made
        (folder / "columns.bin").write_bytes(b"PXLCOL01")
        assert ask(address, "/runs/one/columns.bin")[0] == 404
        (entry,) = json.loads(ask(address, "/runs.json")[2])["runs"]
        assert "columns.bin" not in entry["files"]

    def test_symlink_in_place_of_a_derived_file_is_not_followed(
        self, made: tuple[str, Path], tmp_path: Path
    ) -> None:
        address, folder = made
        secret = tmp_path / "secret.json"
        secret.write_text('{"secret": 1}', encoding="utf-8")
        (folder / "why.json").symlink_to(secret)
        status, _, body = ask(address, "/runs/one/why.json")
        assert status == 422
        assert b"secret" not in body
        assert secret.read_text("utf-8") == '{"secret": 1}'

    @pytest.mark.parametrize("log", ["events.jsonl", "n1.jsonl", "run.json"])
    def test_nothing_is_derived_from_a_symlink_or_a_pipe(
        self, made: tuple[str, Path], tmp_path: Path, log: str
    ) -> None:
        """A link could lead out of the directory, and opening a pipe would block forever."""
        address, folder = made
        secret = tmp_path / "secret.jsonl"
        secret.write_text('{"secret": 1}\n', encoding="utf-8")
        (folder / log).unlink(missing_ok=True)
        (folder / log).symlink_to(secret)
        status, _, body = ask(address, "/runs/one/why.json")
        assert (status, b"a symbolic link" in body) == (422, True)
        (folder / log).unlink()
        os.mkfifo(folder / log)
        status, _, body = ask(address, "/runs/one/why.json")
        assert (status, b"not a regular file" in body) == (422, True)

    @pytest.mark.parametrize("run", ["latest", "..", "no-such-run"])
    def test_nothing_is_derived_outside_the_logs_directory(self, address: str, run: str) -> None:
        assert ask(address, f"/runs/{run}/why.json")[0] == 404

    def test_stories_are_served(self, address: str) -> None:
        stories = json.loads(ask(address, "/stories.json")[2])["stories"]
        entry = next(story for story in stories if story["name"] == "late-proposer")
        assert {"events.jsonl", "why.json", "run.json"} <= set(entry["files"])
        for file in entry["files"]:
            status, _, body = ask(address, f"/stories/late-proposer/{file}")
            assert (status, body) == (200, ask(address, f"/stories/late-proposer/{file}")[2])
        log = ask(address, "/stories/late-proposer/events.jsonl")[2].splitlines()
        assert json.loads(log[0])["event"] == "run_started"

    def test_pending_request_gets_503_at_shutdown(
        self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
    ) -> None:
        """Stories take seconds to generate. That is not an error, and must not delay the exit."""
        asked, never = threading.Event(), threading.Event()

        def endless() -> None:
            asked.set()
            never.wait()

        monkeypatch.setattr("orchestrator.course.assets.stories.stories_json", endless)
        with ThreadPoolExecutor(1) as pool:
            with serving(tmp_path) as url:
                answer = pool.submit(ask, urllib.parse.urlsplit(url).netloc, "/stories.json")
                assert asked.wait(60)
            status, _, body = answer.result()
        never.set()
        assert (status, body) == (503, b"The server is shutting down.\n")
        assert not [record for record in caplog.records if record.exc_info]

    def test_failed_generation_is_retried(self) -> None:
        tries: list[int] = []

        def make() -> int:
            tries.append(1)
            if len(tries) == 1:
                raise OSError
            return 7

        kept = CachedValue(make)
        with pytest.raises(OSError):
            kept.begin().result(60)
        assert [kept.begin().result(60) for _ in range(3)] == [7, 7, 7]
        assert len(tries) == 2

    @pytest.mark.parametrize(
        "path",
        [
            "/stories/no-such-story/run.json",
            "/stories/..%2f..%2fsecret/run.json",
            "/stories/late-proposer/secret.json",
            "/pyodide/package.json",
            "/pyodide/..%2fpackage.json",
        ],
    )
    def test_unknown_story_or_sandbox_file_is_not_found(self, address: str, path: str) -> None:
        assert ask(address, path)[0] == 404

    def test_variants_are_served_with_their_handlers(self, address: str) -> None:
        variants = json.loads(ask(address, "/variants.json")[2])["variants"]
        assert {"ignore-accepted", "small-quorum"} <= {variant["name"] for variant in variants}

    def test_sandbox_reports_whether_it_is_available(self, address: str) -> None:
        state = json.loads(ask(address, "/sandbox.json")[2])
        assert isinstance(state["available"], bool)
        assert state["why"].endswith(".")
        _, headers, body = ask(address, "/core.zip", **{"Accept-Encoding": "gzip"})
        assert (headers.get_content_type(), body[:2]) == ("application/zip", b"PK")
        assert "Content-Encoding" not in headers


class TestRefusedRequests:
    @pytest.mark.parametrize(
        "path",
        [
            "/runs/20260101-partition/../../secret.json",
            "/runs/20260101-partition/..%2f..%2fsecret.json",
            "/runs/20260101-partition/%2e%2e%2f%2e%2e%2fsecret.json",
            "/runs/../secret.json",
            "/runs/%2e%2e/secret.json",
            "/runs/..%2f/secret.json",
            "/runs//secret.json",
            "/runs/20260101-partition/leak.json",
            "/runs/20260101-partition/folder.json",
            "/runs/20260101-partition/.hidden.json",
            "/runs/20260101-partition/notes.txt",
            "/runs/20260101-partition/events.jsonl%00.json",
            "/runs/latest/events.jsonl",
            "/runs/no-such-run/events.jsonl",
            "/package.json",
            "/jsconfig.json",
            "/biome.json",
            "/types.d.ts",
            "/vendor/lit-html/LICENSE",
            "/node_modules/lit-html/lit-html.js",
            "/../orchestrator/utils/paths.py",
            "/..%2forchestrator/places.py",
            "//etc/passwd",
        ],
    )
    def test_other_files_are_not_served(self, address: str, path: str) -> None:
        status, _, body = ask(address, path)
        assert status == 404
        assert b"secret" not in body

    def test_file_name_cannot_escape_the_run_directory(self, logs: Path) -> None:
        """This tests the check itself, without the router's path normalisation."""
        assert find_file(logs, "20260101-partition", "events.jsonl") is not None
        for run, file in (
            ("..", "secret.json"),
            (".", "README.md"),
            ("20260101-partition", "../../secret.json"),
            ("20260101-partition/..", "secret.json"),
            ("20260101-partition", "leak.json"),
            ("20260101-partition", "events.jsonl\n"),
            ("latest", "events.jsonl"),
        ):
            assert find_file(logs, run, file) is None, (run, file)

    @pytest.mark.parametrize("method", ["POST", "PUT", "DELETE", "PATCH", "OPTIONS"])
    @pytest.mark.parametrize(
        "path",
        ["/", "/runs.json", "/runs/20260101-partition/events.jsonl", "/live.json", "/live/events"],
    )
    def test_read_routes_accept_only_get(self, address: str, path: str, method: str) -> None:
        status, _, _ = ask(address, path, method)
        assert status == 405

    @pytest.mark.parametrize("host", ["evil.example", "127.0.0.1.evil.example", "10.0.0.1", ""])
    def test_unknown_host_is_rejected(self, address: str, host: str) -> None:
        """This prevents DNS rebinding, for runs as well as for commands."""
        status, _, body = ask(address, "/runs.json", Host=host)
        assert status == 400
        assert b"partition" not in body

    def test_localhost_is_accepted(self, address: str) -> None:
        """A tunnel may change the port, so any port is accepted."""
        status, _, _ = ask(address, "/runs.json", Host="localhost:9999")
        assert status == 200

    @pytest.mark.parametrize(
        ("path", "host", "expected"),
        [("/", "localhost", 200), ("/nothing", "localhost", 404), ("/", "evil.example", 400)],
    )
    def test_every_response_has_the_content_security_policy(
        self, address: str, path: str, host: str, expected: int
    ) -> None:
        status, headers, _ = ask(address, path, Host=host)
        assert status == expected
        policy = headers["Content-Security-Policy"]
        assert "default-src 'none'" in policy
        assert "require-trusted-types-for 'script'" in policy
        assert "unsafe" not in policy
        assert "worker-src 'self'" in policy
        assert headers["X-Content-Type-Options"] == "nosniff"
        assert headers["Cross-Origin-Resource-Policy"] == "same-origin"
        assert "Access-Control-Allow-Origin" not in headers


class TestServe:
    def test_server_prints_its_url_responds_and_stops_on_ctrl_c(self, logs: Path) -> None:
        command = (
            "import sys; from pathlib import Path; from orchestrator.web import serve;"
            " serve(Path(sys.argv[1]), 0)"
        )
        with subprocess.Popen(
            [sys.executable, "-c", command, str(logs)],
            cwd=ROOT,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
        ) as process:
            try:
                assert process.stdout is not None
                first = process.stdout.readline()
                url = first.split()[5]
                assert url.startswith("http://127.0.0.1:"), first
                status, _, _ = ask(urllib.parse.urlsplit(url).netloc, "/runs.json")
                assert status == 200
                process.send_signal(signal.SIGINT)
                _, errors = process.communicate(timeout=120)
            finally:
                process.kill()
        assert (process.returncode, errors) == (0, "")

    def test_slow_response_does_not_delay_the_exit(self, logs: Path) -> None:
        command = (
            "import sys, threading; from pathlib import Path;"
            " from orchestrator.web import serve; import orchestrator.web.serve as module;"
            " import orchestrator.web.derived as derived;"
            " module._END_LIMIT_S = 0.2;"
            " derived._why = lambda _: (print('begun', flush=True), threading.Event().wait());"
            " serve(Path(sys.argv[1]), 0)"
        )
        with (
            ThreadPoolExecutor(1) as pool,
            subprocess.Popen(
                [sys.executable, "-c", command, str(logs)],
                cwd=ROOT,
                stdout=subprocess.PIPE,
                text=True,
            ) as process,
        ):
            try:
                assert process.stdout is not None
                netloc = urllib.parse.urlsplit(process.stdout.readline().split()[5]).netloc
                # Whether it is still answered is a matter of luck.
                pool.submit(ask, netloc, "/runs/20260101-partition/why.json")
                assert process.stdout.readline() == "begun\n"
                process.send_signal(signal.SIGINT)
                assert process.wait(timeout=120) == 0
            finally:
                process.kill()

    def test_a_port_in_use_is_named(self, logs: Path) -> None:
        with socket.create_server(("127.0.0.1", 0)) as taken:
            port = taken.getsockname()[1]
            with pytest.raises(PageError, match=rf"127.0.0.1:{port} .*--port"):
                serve(logs, port)


class TestFiles:
    def test_deeply_nested_recipe_in_a_link_is_refused(self) -> None:
        """Deep nesting would overflow the stack, and real commands are shallow."""
        script = (
            "import { packRecipe, unpackRecipe } from './sandbox/recipe.js';"
            "const nested = (n) => (n ? [nested(n - 1)] : []);"
            "for (const depth of [3, 18, 19, 90]) {"
            " const commands = nested(depth);"
            " const link = await packRecipe({ v: 1, seed: 1, nodes: 3, commands });"
            " console.log(await unpackRecipe(link).then(() => 'ok', (error) => error.message));"
            "}"
        )
        done = subprocess.run(
            [node_path(), "--input-type=module", "-e", script],
            cwd=PAGE,
            capture_output=True,
            text=True,
            check=True,
        )
        fine, last, deep, deeper = done.stdout.splitlines()
        assert (fine, last) == ("ok", "ok")
        assert "it contains no valid recipe" in deep
        assert deeper == deep

    def test_the_vendored_library_is_the_one_that_the_lock_names(self) -> None:
        lock = json.loads((PAGE / "package-lock.json").read_text("utf-8"))
        package = json.loads((PAGE / "package.json").read_text("utf-8"))
        version = package["devDependencies"]["lit-html"]
        assert lock["packages"]["node_modules/lit-html"]["version"] == version
        vendored = PAGE / "vendor" / "lit-html"
        assert "BSD 3-Clause" in (vendored / "LICENSE").read_text("utf-8")
        installed = PAGE / "node_modules" / "lit-html"
        if installed.is_dir():
            for name in ("lit-html.js", "LICENSE"):
                assert (vendored / name).read_bytes() == (installed / name).read_bytes()

    def test_the_lock_names_no_registry(self) -> None:
        """Without one, npm uses the registry that the machine is configured for."""
        assert '"resolved"' not in (PAGE / "package-lock.json").read_text("utf-8")

    def test_web_ui_loads_nothing_from_other_hosts(self) -> None:
        own = [path for path in page_files().values() if "vendor" not in path.parts]
        assert len(own) > 100
        for path in own:
            text = path.read_text("utf-8")
            addresses = set(re.findall(r"\bhttps?:[^\s\"'`)<]*", text))
            # The name of a vocabulary is no address that anything asks.
            assert addresses <= {"http://www.w3.org/2000/svg"}, path
            sources = re.findall(r"""(?:\bfrom |\bimport[ (]|new URL\()"([^"]+)\"""", text)
            assert not [source for source in sources if source.startswith("/")], path
            assert not re.search(r"""url\(["']?/|(?:src|href)="/""", text), path
            for markup in (
                "unsafeHTML",
                "unsafeSVG",
                "innerHTML",
                "outerHTML",
                "insertAdjacentHTML",
            ):
                assert markup not in text, (path, markup)
            assert "document.write" not in text, path
