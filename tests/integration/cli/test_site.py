"""``paxos-lab site`` and its contents: the core archive, Pyodide and the memory snapshot."""

import hashlib
import io
import json
import os
import queue
import re
import shutil
import signal
import subprocess
import sys
import zipfile
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.course import static_site
from orchestrator.course.assets import bundler, npm, pyodide, pyodide_snapshot
from orchestrator.course.assets.background_download import BackgroundDownload
from orchestrator.course.assets.core_archive import core_zip, scenario_data
from orchestrator.course.site_files.names import MARK
from orchestrator.utils.errors import LabError
from paxos.sandbox import run
from tests.support.core.sandbox_recipes import MANY
from tests.support.web.nodejs import node_path
from tests.support.web.sandbox import need_engine
from tests.support.web.server import recorded, write_run
from tests.support.web.static_site import folder_of, made

__all__ = ["made"]


class TestFolder:
    def test_site_has_every_file_the_web_ui_requests(self, made: Path) -> None:
        app, runs = folder_of(made, "app"), folder_of(made, "runs")
        lists = "catalogue", "verbs", "stories", "variants", "algorithm", "exercises", "scenarios"
        for path in (
            *(app / f"{name}.json" for name in (*lists, "live", "sandbox", "code")),
            app / "core.zip",
            app / "vendor/lit-html/LICENSE",
            folder_of(made, "pyodide") / "pyodide.asm.wasm",
            runs / "runs.json",
            runs / "runs/20260101-a-run/events.jsonl",
            runs / "runs/20260101-a-run/why.json",
        ):
            assert path.is_file(), path

    def test_only_the_pages_have_fixed_names(self, made: Path) -> None:
        names = {re.sub(r"-[0-9a-f]{12}$", "-*", path.name) for path in made.iterdir()}
        pages = {"index.html", "questions.html", "README.md", MARK}
        assert names == {*pages, "app-*", "runs-*", "pyodide-*"}

    def test_pages_and_bundles_name_only_files_that_exist(self, made: Path) -> None:
        """A bundle is in another folder than its modules, which can break a relative URL."""
        link, url = r'<(?:link|script) [^>]*(?:href|src)="([^"]+)"', r'new URL\("([^"]+)",import'
        named = {
            (path.parent / name).resolve()
            for files, pattern in (("*.html", link), ("app-*/**/*.js", url))
            for path in made.glob(files)
            for name in re.findall(pattern, path.read_text("utf-8"))
        }
        app = folder_of(made, "app").resolve()
        assert {app / name for name in ("bundle/main.js", *bundler.WORKERS)} <= named
        # That is a route of the lab's own server.
        assert {path for path in named if not path.is_file()} == {app / "sandbox/compute"}

    def test_only_selected_runs_are_included(self, made: Path) -> None:
        """A run may contain private data."""
        runs = json.loads((folder_of(made, "runs") / "runs.json").read_bytes())["runs"]
        assert [entry["run"] for entry in runs] == ["20260101-a-run"]
        assert not list(made.rglob("20260102-another"))
        assert runs[0]["files"]

    def test_site_has_every_file_of_every_story(self, made: Path) -> None:
        app = folder_of(made, "app")
        stories = json.loads((app / "stories.json").read_bytes())["stories"]
        assert len(stories) > 40
        for story in stories:
            for name in story["files"]:
                assert (app / "stories" / story["name"] / name).is_file(), (story["name"], name)

    def test_site_reports_that_live_runs_are_unavailable(self, made: Path) -> None:
        live = json.loads((folder_of(made, "app") / "live.json").read_bytes())
        assert live["available"] is False
        assert "make web" in live["why"]

    def test_readme_says_how_to_publish_the_site(self, made: Path) -> None:
        text = (made / "README.md").read_text("utf-8")
        assert "python3 -m http.server" in text
        assert "1 recorded run," in text
        assert "Mozilla Public" in text

    def test_no_file_reveals_a_local_path(self, made: Path) -> None:
        """The site is meant to be published."""
        home = str(pyodide.FOLDER.parent.parent).encode()
        for path in made.rglob("*"):
            if path.is_file() and not path.parent.name.startswith("pyodide-"):
                assert home not in path.read_bytes(), path

    def test_every_url_is_relative(self, made: Path) -> None:
        """The site must work under any path of any host."""
        html = (made / "index.html").read_text("utf-8")
        assert not re.findall(r'(?:href|src)="(?:/|https?:)', html)

    def test_content_security_policy_allows_only_own_files(self, made: Path) -> None:
        """The policy is in the HTML, because a static server sends no header."""
        html = (made / "index.html").read_text("utf-8")
        policy = re.search(r'http-equiv="Content-Security-Policy" content="([^"]*)"', html)
        assert policy is not None
        assert html.index("http-equiv") < html.index("<link")
        parts = dict(part.strip().split(" ", 1) for part in policy.group(1).split(";"))
        assert parts["default-src"] == "'none'"
        assert parts["script-src"] == "'self'"
        assert "frame-ancestors" not in parts


class TestBuild:
    @pytest.fixture
    def bare(self, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
        """A site directory. The stories and the manual are left out, because they take seconds."""
        monkeypatch.setitem(sys.modules, "zensical", None)
        monkeypatch.setattr(static_site, "_write_stories", lambda _out: 0)
        return tmp_path / "site"

    def test_site_without_pyodide_has_no_sandbox_and_says_so(
        self, bare: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        why = "Pyodide is not here."
        monkeypatch.setattr(static_site, "pyodide_files", lambda: why)
        state = {"available": False, "why": why, "pyodide": "1"}
        monkeypatch.setattr(static_site, "sandbox_json", lambda: state)
        made = static_site.make_site(bare, bare.parent / "logs")
        why = f"This site was built without the sandbox. {why} Then run `make site` again."
        app = folder_of(bare, "app")
        assert json.loads((app / "sandbox.json").read_bytes()) == {**state, "why": why}
        assert not (app / "core.zip").exists()
        assert not list(bare.glob("pyodide*"))
        text = (bare / "README.md").read_text("utf-8")
        assert f"no sandbox.\n{why}" in text
        assert "Mozilla" not in text
        assert made.core_byte_count == 0

    def test_second_build_replaces_the_site_and_keeps_the_users_files(self, bare, monkeypatch):
        monkeypatch.setenv("PAXOS_LAB_LOGS", str(bare.parent / "logs"))
        static_site.make_site(bare, bare.parent / "logs")
        old = folder_of(bare, "app")
        for path in (bare / "CNAME", old / "mine.js"):
            path.write_text("mine", "utf-8")
        monkeypatch.setattr(static_site, "CATALOGUE", {})
        done = CliRunner().invoke(app, ["site", "--out", str(bare)])
        assert f"  CNAME\n  {old.name}\n" in done.output
        assert list(old.iterdir()) == [old / "mine.js"]
        assert old.name not in (bare / "index.html").read_text("utf-8")

    def test_only_a_folder_whose_content_changes_gets_a_new_name(self, bare, monkeypatch):
        def build(*runs):
            static_site.make_site(bare, logs, runs)
            return {path.name for path in bare.iterdir()}

        logs = bare.parent / "logs"
        write_run(logs, "a-run", recorded("local-crash-after-promise"))
        first = build()
        assert build() == first
        assert build("a-run") - first == {folder_of(bare, "runs").name}
        monkeypatch.setattr(static_site, "CATALOGUE", {})
        assert build() - first == {folder_of(bare, "app").name}

    def test_run_is_published_without_the_files_that_the_user_added(self, bare):
        logs = bare.parent / "logs"
        run = write_run(logs, "a-run", recorded("local-crash-after-promise"))
        for name in ("grades.csv", "notes.json"):
            (run / name).write_text("private", "utf-8")
        static_site.make_site(bare, logs, ["a-run"])
        runs = folder_of(bare, "runs")
        files = [path for path in runs.rglob("*") if path.is_file()]
        assert not [path for path in files if b"private" in path.read_bytes()]
        (entry,) = json.loads((runs / "runs.json").read_bytes())["runs"]
        assert {"events.jsonl", "verdict.json"} <= set(entry["files"]) <= {p.name for p in files}

    def test_rebuild_keeps_an_unchanged_folder_in_place_and_repairs_it(self, bare):
        static_site.make_site(bare, bare.parent / "logs")
        folder = folder_of(bare, "app")
        inode = folder.stat().st_ino
        (folder / "catalogue.json").unlink()
        static_site.make_site(bare, bare.parent / "logs")
        assert folder.stat().st_ino == inode
        assert (folder / "catalogue.json").is_file()

    def test_failed_build_leaves_the_old_site(self, bare, monkeypatch):
        static_site.make_site(bare, bare.parent / "logs")
        before = {path: path.is_file() and path.read_bytes() for path in bare.rglob("*")}
        monkeypatch.setattr(bundler, "WORKERS", ("missing.js",))
        with pytest.raises(LabError, match=r"(?s)esbuild could not bundle.*missing\.js"):
            static_site.make_site(bare, bare.parent / "logs")
        assert {path: path.is_file() and path.read_bytes() for path in bare.rglob("*")} == before

    def test_command_says_that_it_cannot_bundle_without_node_js(self, bare, monkeypatch):
        monkeypatch.setenv("PAXOS_LAB_LOGS", str(bare.parent / "logs"))
        monkeypatch.setenv("PATH", str(bare.parent))
        done = CliRunner().invoke(app, ["site", "--out", str(bare)])
        assert done.exit_code == 0, done.output
        assert "not bundled, because Node.js is not installed" in done.output
        assert (folder_of(bare, "app") / "app/page.js").is_file()

    @pytest.mark.parametrize(
        ("is_installed", "remedy"), [(False, "make setup-manual"), (True, "paxos-lab[manual]")]
    )
    def test_command_says_how_to_add_the_manual(self, bare, monkeypatch, is_installed, remedy):
        monkeypatch.setenv("PAXOS_LAB_LOGS", str(bare.parent / "logs"))
        monkeypatch.setattr("orchestrator.course.manual.build.IS_INSTALLED", is_installed)
        done = CliRunner().invoke(app, ["site", "--out", str(bare)])
        assert done.exit_code == 0, done.output
        assert remedy in done.output
        assert "data-manual" not in (bare / "index.html").read_text("utf-8")

    def test_other_directory_is_never_emptied(self, bare: Path) -> None:
        bare.mkdir()
        (bare / "thesis.tex").write_text("years", "utf-8")
        with pytest.raises(LabError, match="is not a generated site"):
            static_site.make_site(bare, bare.parent / "logs")
        assert (bare / "thesis.tex").exists()

    @pytest.mark.parametrize("name", ["nonsense", "../logs", "/etc", ""])
    def test_unknown_run_is_refused_before_anything_is_written(self, bare: Path, name: str) -> None:
        with pytest.raises(LabError, match="there is no run"):
            static_site.make_site(bare, bare.parent / "logs", [name])
        assert not bare.exists()

    def test_command_prints_the_size_the_sandbox_state_and_how_to_serve(
        self, bare: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        monkeypatch.setenv("PAXOS_LAB_LOGS", str(bare.parent / "logs"))
        done = CliRunner().invoke(app, ["site", "--out", str(bare)])
        assert done.exit_code == 0, done.output
        assert re.search(r"\d+ files, [\d.]+ MB", done.output)
        assert "Sandbox: " in done.output
        assert "python3 -m http.server" in done.output


def test_make_site_leaves_the_description_of_the_sandbox_to_the_export(root):
    need_engine()
    # Run the target's own steps, without the set-up and the slow export.
    command = ["make", "--old-file=setup", "site", "LAB=true", "install_zensical=false"]
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=True)
    assert "Traceback" not in done.stderr
    assert pyodide.sandbox_json()["why"] not in done.stdout


class TestCore:
    def test_equal_sources_give_equal_bytes(self) -> None:
        """The archive is built in another process, with another hash seed, at another time."""
        code = "import sys; from orchestrator.course.assets.core_archive import core_zip; sys.stdout.buffer.write(core_zip())"
        env = {**os.environ, "PYTHONHASHSEED": "7", "TZ": "Asia/Tokyo"}
        done = subprocess.run(
            [sys.executable, "-c", code], capture_output=True, env=env, check=True
        )
        here = core_zip.__wrapped__()
        assert hashlib.sha256(done.stdout).digest() == hashlib.sha256(here).digest()

    def test_archive_contains_only_the_core(self) -> None:
        with zipfile.ZipFile(io.BytesIO(core_zip())) as archive:
            names = archive.namelist()
            assert {info.date_time for info in archive.infolist()} == {(1980, 1, 1, 0, 0, 0)}
            assert json.loads(archive.read("paxos/sandbox/scenarios.json")) == scenario_data()
        assert names == sorted(names)
        assert all(name.startswith("paxos/") for name in names)
        others = [name for name in names if not name.endswith((".py", ".json"))]
        assert others == ["paxos/grading/exercises/my_paxos.txt"]
        assert "paxos/events/catalogue.json" in names
        assert "paxos/variants/gallery.py" in names
        assert "paxos/explorer/arrays.py" not in names

    def test_core_runs_from_the_archive_with_only_the_standard_library(
        self, tmp_path: Path
    ) -> None:
        with zipfile.ZipFile(io.BytesIO(core_zip())) as archive:
            archive.extractall(tmp_path)
        request = json.dumps({"do": "run", "recipe": MANY["fork of a scenario"]})
        code = (
            "import sys, json; from paxos.sandbox.api import answer;"
            "text, lines = answer(sys.argv[1]); print(json.loads(text)['result']['sha256'])"
        )
        command = [sys.executable, "-I", "-S", "-c", f"import sys; sys.path.insert(0, '.'); {code}"]
        done = subprocess.run(
            [*command, request], cwd=tmp_path, capture_output=True, text=True, check=False
        )
        assert done.stderr == ""
        here = run(MANY["fork of a scenario"], scenario_data())
        assert done.stdout.strip() == here["sha256"]


class TestPin:
    @pytest.fixture
    def folder(self, tmp_path: Path) -> Path:
        """A folder like ``web/pyodide``, with small files in it."""
        folder = tmp_path / "web" / "pyodide"
        place = folder / "node_modules" / "pyodide"
        place.mkdir(parents=True)
        sums = []
        for name in ("pyodide.mjs", "pyodide.asm.wasm"):
            content = f"this is {name}".encode()
            (place / name).write_bytes(content)
            sums.append(f"{hashlib.sha256(content).hexdigest()}  {name}\n")
        (folder / "SHA256SUMS").write_text("".join(sums), "utf-8")
        (folder / "package.json").write_text('{"dependencies":{"pyodide":"1.2.3"}}', "utf-8")
        return folder

    def test_files_with_the_pinned_hashes_are_found(self, folder: Path) -> None:
        files = pyodide.pyodide_files(folder)
        assert isinstance(files, dict)
        assert sorted(files) == ["pyodide.asm.wasm", "pyodide.mjs"]
        assert pyodide.sandbox_json(folder)["available"] is True

    def test_modified_file_is_refused(self, folder: Path) -> None:
        path = folder / "node_modules" / "pyodide" / "pyodide.asm.wasm"
        content = bytearray(path.read_bytes())
        content[3] ^= 1
        path.write_bytes(content)
        reason = pyodide.pyodide_files(folder)
        assert isinstance(reason, str)
        assert "pyodide.asm.wasm does not match its pinned SHA-256" in reason
        assert pyodide.sandbox_json(folder) == {
            "available": False,
            "why": reason,
            "pyodide": "1.2.3",
        }

    def test_missing_file_is_reported_with_the_fix(self, folder: Path) -> None:
        (folder / "node_modules" / "pyodide" / "pyodide.mjs").unlink()
        assert "make pyodide" in str(pyodide.pyodide_files(folder))

    def test_missing_npm_is_reported(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        (folder / "node_modules" / "pyodide" / "pyodide.mjs").unlink()
        monkeypatch.setenv("PATH", "")
        assert "npm is not installed" in str(pyodide.fetch(folder))

    def test_modified_file_is_fetched_again(
        self, folder: Path, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
    ) -> None:
        """Npm must not see the old files, because it trusts its own metadata."""
        path = folder / "node_modules" / "pyodide" / "pyodide.mjs"
        right = path.read_bytes()
        path.write_bytes(b"wrong")
        tool = tmp_path / "npm"
        wasm = path.with_name("pyodide.asm.wasm").read_bytes()
        tool.write_text(
            "#!/bin/sh\n[ -e node_modules ] && exit 1\n/bin/mkdir -p node_modules/pyodide\n"
            f"printf %s '{right.decode()}' > node_modules/pyodide/pyodide.mjs\n"
            f"printf %s '{wasm.decode()}' > node_modules/pyodide/pyodide.asm.wasm\n",
            "utf-8",
        )
        tool.chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path))
        assert pyodide.fetch(folder) is None
        assert path.read_bytes() == right

    @pytest.mark.parametrize(
        ("ending", "reason"),
        [
            ("echo ENOTFOUND >&2; echo details >&2; exit 1", "ENOTFOUND"),
            ("exit 0", "SHA-256"),
            ("/bin/sleep 600", "timed out"),
        ],
    )
    def test_failed_download_is_reported_in_one_line_and_changes_nothing(
        self, folder, monkeypatch, tmp_path, ending, reason
    ) -> None:
        (folder / "node_modules/pyodide/pyodide.mjs").unlink()
        before = set(folder.rglob("*"))
        partial = "/bin/mkdir -p node_modules/pyodide; echo > node_modules/pyodide/pyodide.mjs"
        (tmp_path / "npm").write_text(f"#!/bin/sh\n{partial}\n{ending}\n", "utf-8")
        (tmp_path / "npm").chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path))
        if reason == "timed out":
            monkeypatch.setattr(npm, "DOWNLOAD_TIMEOUT_S", 0)
        reports = queue.SimpleQueue()
        BackgroundDownload(reports.put, folder).start()
        (line,) = reports.get(timeout=60).splitlines()
        assert reason in line
        assert set(folder.rglob("*")) == before

    def test_closed_terminal_stops_npm_and_removes_the_download(
        self, folder, monkeypatch, tmp_path
    ) -> None:
        (folder / "node_modules/pyodide/pyodide.mjs").unlink()
        before = set(folder.rglob("*"))
        (tmp_path / "npm").write_text("#!/bin/sh\nexec /bin/sleep 600\n", "utf-8")
        (tmp_path / "npm").chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path))
        started, start = [], subprocess.Popen

        def start_npm(*args, **options):
            started.append(start(*args, **options))
            return started[0]

        def hang_up(_limit_s):
            assert callable(signal.getsignal(signal.SIGHUP)), "SIGHUP would end this process"
            signal.raise_signal(signal.SIGHUP)

        monkeypatch.setattr(subprocess, "Popen", start_npm)
        with pytest.raises(KeyboardInterrupt):
            pyodide.fetch(folder, _cancelled=SimpleNamespace(wait=hang_up))
        assert started[0].returncode == -signal.SIGKILL
        assert set(folder.rglob("*")) == before

    def test_the_pin_is_exact_and_names_no_registry(self) -> None:
        """The user's npm configuration decides where packages come from."""
        pinned = json.loads((pyodide.FOLDER / "package.json").read_text("utf-8"))
        lock = (pyodide.FOLDER / "package-lock.json").read_text("utf-8")
        version = pinned["dependencies"]["pyodide"]
        assert re.fullmatch(r"\d+\.\d+\.\d+", version)
        assert json.loads(lock)["packages"]["node_modules/pyodide"]["version"] == version
        assert '"resolved"' not in lock
        assert "://" not in lock
        assert len(pyodide.sums()) == 5


BUSY_PYODIDE = """
import { openSync, writeSync } from "node:fs";
export function loadPyodide() {
  const pipe = openSync(process.env.LIFE_SIGN, "w");
  writeSync(pipe, "started");
  for (const end = Date.now() + 30_000; Date.now() < end; );
  writeSync(pipe, "outlived");
}
"""


def test_nodejs_exits_with_the_process_that_asked_for_a_snapshot(tmp_path):
    node_path()
    package = tmp_path / "node_modules/pyodide"
    package.mkdir(parents=True)
    (package / "pyodide.mjs").write_text(BUSY_PYODIDE, "utf-8")
    for name in ("started.mjs", "SHA256SUMS"):
        shutil.copy(pyodide.FOLDER / name, tmp_path)
    # Node.js keeps this pipe open until it exits.
    life_sign = tmp_path / "life-sign"
    os.mkfifo(life_sign)
    code = (
        f"import pathlib, {pyodide_snapshot.__name__} as s; s.make(pathlib.Path({str(tmp_path)!r}))"
    )
    environment = os.environ | {"LIFE_SIGN": str(life_sign)}
    with (
        subprocess.Popen([sys.executable, "-c", code], env=environment) as parent,
        life_sign.open("rb", buffering=0) as pipe,
    ):
        assert pipe.read(7) == b"started"
        parent.kill()
        assert pipe.read(8) == b""


class TestMemorySnapshot:
    """The memory snapshot, tested with a fake Node.js that only records its arguments."""

    @pytest.fixture
    def folder(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
        """A folder like ``web/pyodide``, with nothing to be checked."""
        folder = tmp_path / "pyodide"
        (folder / "node_modules").mkdir(parents=True)
        (folder / "SHA256SUMS").touch()
        (folder / "started.mjs").touch()
        node = tmp_path / "node"
        node.write_text('#!/bin/sh\nprintf %s "${2##*/}" > "$3"\n', "utf-8")
        node.chmod(0o755)
        monkeypatch.setenv("PATH", str(tmp_path))
        return folder

    def test_snapshot_is_built_once_for_each_core(
        self, folder: Path, monkeypatch: pytest.MonkeyPatch
    ) -> None:
        """A stale snapshot would run an old version of the protocol."""
        assert pyodide_snapshot.started_python(folder) is None
        pyodide.start_ahead(folder)
        first = pyodide_snapshot.started_python(folder)
        assert first is not None
        assert first.read_text("utf-8") == "core.zip"
        monkeypatch.setattr(pyodide_snapshot, "core_zip", lambda: b"another")
        assert pyodide_snapshot.started_python(folder) is None
        pyodide.start_ahead(folder)
        assert list(first.parent.iterdir()) == [pyodide_snapshot.started_python(folder)]

    @pytest.mark.parametrize("node", [None, "#!/bin/sh\nexit 1\n"])
    def test_no_snapshot_without_a_working_nodejs(
        self, folder: Path, tmp_path: Path, node: str | None
    ) -> None:
        if node is None:
            (tmp_path / "node").unlink()
        else:
            (tmp_path / "node").write_text(node, "utf-8")
        pyodide.start_ahead(folder)
        assert pyodide_snapshot.started_python(folder) is None
        assert not list(folder.glob("node_modules/.started/*"))
