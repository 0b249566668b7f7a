"""The installed wheel works in an empty directory, without a clone."""

import json
import os
import re
import shlex
import signal
import subprocess
import sys
import sysconfig
import urllib.request
import zipfile
from importlib.metadata import entry_points
from pathlib import Path

import pytest

from orchestrator.utils.command_hints import command, typed
from orchestrator.utils.resources import CODE, enclosing_clone
from tests.support.core.scenarios import schema_of
from tests.support.library_scripts import SCRIPTS, printed
from tests.support.watchdog import marked

LIMIT_S = 120


@pytest.fixture(scope="module")
def python(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A Python with the installed wheel, which uses this environment's dependencies."""
    folder = tmp_path_factory.mktemp("installed")
    build = [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", str(folder)]
    subprocess.run(build, cwd=CODE, check=True, capture_output=True, timeout=LIMIT_S)
    (wheel,) = folder.glob("*.whl")
    home = folder / "env"
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", str(home)], check=True)
    (place,) = home.glob("lib/python*/site-packages")
    with zipfile.ZipFile(wheel) as packed:
        packed.extractall(place)
    # A path that a .pth file names is searched, and its own .pth files are not read.
    (place / "libraries.pth").write_text(sysconfig.get_path("purelib") + "\n", encoding="utf-8")
    return home / "bin" / "python"


def lab(python: Path, empty: Path, *words: str) -> subprocess.CompletedProcess[str]:
    """Run the installed command line, isolated in a folder."""
    known = {"PATH": os.environ["PATH"], "HOME": str(empty / "home"), "LANG": "C.UTF-8"}
    command = [str(python), "-m", "orchestrator", *words]
    return subprocess.run(
        command,
        cwd=empty,
        env=known,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=False,
    )


def test_scenarios_run_and_report_where_their_logs_are(python: Path, tmp_path: Path) -> None:
    for world in ("sim", "local"):
        done = lab(python, tmp_path, "scenario", "basic", "--world", world)
        assert done.returncode == 0, done.stderr
        assert "Safety held" in done.stdout
        assert "`make " not in done.stdout
        assert "home/.local/share/paxos-lab/logs" in "".join(done.stdout.split())
    assert [path.name for path in tmp_path.iterdir()] == ["home"]
    checked = lab(
        python, tmp_path, "check", str(tmp_path / "home/.local/share/paxos-lab/logs/latest")
    )
    assert "Safety held" in checked.stdout


def test_a_new_scenario_names_the_schema_of_the_package(python: Path, tmp_path: Path) -> None:
    """It must not name the cached copy, which an upgrade removes."""
    assert "\n  paxos-lab scenario mine.yaml" in lab(python, tmp_path, "new", "mine").stdout
    schema = schema_of(next(tmp_path.rglob("mine.yaml")))
    assert schema.is_file()
    assert "carried" in schema.parts


def test_the_package_has_the_whole_manual(python: Path) -> None:
    (carried,) = python.parents[1].glob("lib/python*/site-packages/orchestrator/carried")
    for path in (*CODE.glob("docs/**/*.md"), *CODE.glob("docs/pictures/*.*")):
        assert (carried / path.relative_to(CODE)).read_bytes() == path.read_bytes()


def test_links_of_the_installed_manual_lead_to_installed_files(python: Path) -> None:
    """A page may link only to what the wheel carries. It names other files by their path."""
    (carried,) = python.parents[1].glob("lib/python*/site-packages/orchestrator/carried")
    links = [
        (page, name)
        for page in carried.rglob("*.md")
        for name in re.findall(r"\]\(([^)#:]+)[)#]", page.read_text("utf-8"))
    ]
    assert len(links) > 100
    assert [
        f"{page.name}: {name}" for page, name in links if not (page.parent / name).exists()
    ] == []


@pytest.mark.parametrize(
    "words",
    ["--help-all", "try -h", "explore -h", "put -h", "new mine", "try empty.py"],
)
def test_named_pages_of_the_manual_exist(python: Path, tmp_path: Path, words: str) -> None:
    (tmp_path / "empty.py").write_text("import paxos\n", "utf-8")
    done = lab(python, tmp_path, *words.split())
    written = [path.read_text("utf-8") for path in tmp_path.glob("*.yaml")]
    text = "\n".join([done.stdout, done.stderr, *written])
    pages = re.findall(r"\S+\.md\b", text)
    assert pages, text
    for page in pages:
        assert Path(page).is_relative_to(python.parents[1])
        assert Path(page).is_file()


def test_web_ui_is_served_while_npm_hangs(python: Path, tmp_path: Path) -> None:
    """Stopping the server also stops npm and removes the unfinished download."""
    os.mkfifo(tmp_path / "pid")
    (tmp_path / "npm").write_text(
        '#!/bin/sh\necho $$ > "$HOME/pid"\nexec /bin/sleep 600\n', "utf-8"
    )
    (tmp_path / "npm").chmod(0o755)
    with subprocess.Popen(
        [python, "-m", "orchestrator", "web", "--port", "0", "--world", "local"],
        cwd=tmp_path,
        env=marked({"PATH": str(tmp_path), "HOME": str(tmp_path)}),
        stdout=subprocess.PIPE,
        text=True,
    ) as server:
        try:
            url = server.stdout.readline().split()[-1]
            npm = int((tmp_path / "pid").read_text("utf-8"))
            with urllib.request.urlopen(url, timeout=LIMIT_S) as page:  # noqa: S310 - our own server
                assert b"Paxos" in page.read()
            assert list(tmp_path.rglob("node_modules/*"))
        finally:
            server.send_signal(signal.SIGTERM)
            server.communicate(timeout=LIMIT_S)
    assert not list(tmp_path.rglob("node_modules/*"))
    with pytest.raises(ProcessLookupError):
        os.kill(npm, 0)


def test_a_skeleton_comes_from_the_package(python: Path, tmp_path: Path) -> None:
    """It includes the proto file, which is not a Python module."""
    done = lab(python, tmp_path, "try", "--skeleton", "python", "mine")
    assert done.returncode == 0, done.stderr
    names = {path.name for path in (tmp_path / "mine").iterdir()}
    assert names == {"README.md", "acceptor.py", "paxos.proto"}


def test_the_store_skeleton_comes_from_the_package(python: Path, tmp_path: Path) -> None:
    done = lab(python, tmp_path, "try", "--skeleton", "store", "mine")
    assert done.returncode == 0, done.stderr
    assert {path.name for path in (tmp_path / "mine").iterdir()} == {"README.md", "store.py"}


def test_user_modules_do_not_shadow_ours(python: Path, tmp_path: Path) -> None:
    for name in ("orchestrator", "paxos", "node"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('not the lab')\n", "utf-8")
    (command,) = entry_points(group="console_scripts", name="paxos-lab")
    begin = f"import {command.module} as start; start.{command.attr}()"
    done = subprocess.run(
        [str(python), "-P", "-c", begin, "scenario", "basic", "--world", "local"],
        cwd=tmp_path,
        env={
            "PATH": os.environ["PATH"],
            "HOME": str(tmp_path / "home"),
            "PYTHONPATH": str(tmp_path),
        },
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    assert "Safety held" in done.stdout


def test_unwritable_home_directory_works(python: Path, tmp_path: Path) -> None:
    """Services and containers may have one. Runs then need an explicit directory."""
    (tmp_path / "file").touch()
    (tmp_path / "temporary").mkdir()
    done = subprocess.run(
        [str(python), "-m", "orchestrator", "scenario", "basic", "--world", "local"],
        cwd=tmp_path,
        env={
            "PATH": os.environ["PATH"],
            "HOME": str(tmp_path / "file"),
            "TMPDIR": str(tmp_path / "temporary"),
            "PAXOS_LAB_HOME": str(tmp_path / "runs"),
        },
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=False,
    )
    assert done.returncode == 0, done.stderr
    (kept,) = (tmp_path / "temporary").iterdir()
    assert kept.name == f"paxos-lab-{os.geteuid()}"
    assert kept.stat().st_mode & 0o077 == 0


def test_web_ui_and_broken_variants_are_included(python: Path, tmp_path: Path) -> None:
    done = lab(python, tmp_path, "site", "--out", "site")
    assert done.returncode == 0, done.stderr
    assert (tmp_path / "site" / "index.html").is_file()
    caught = lab(python, tmp_path, "variants", "one-promise", "--json")
    assert json.loads(caught.stdout)[0]["caught"]


def mypy(python: Path) -> list[str]:
    """Return the command that checks types against the wheel. Its runs share one cache."""
    options = f"--python-executable={python}", f"--cache-dir={python.parents[2] / 'mypy'}"
    return [sys.executable, "-m", "mypy", "--strict", *options]


def test_library_ships_its_types(python: Path, tmp_path: Path) -> None:
    """Without a py.typed marker, mypy would treat the whole package as Any."""
    program = "from paxos.checker import check_path\nreveal_type(check_path('log').verdict)\n"
    (tmp_path / "mine.py").write_text(program, encoding="utf-8")
    done = subprocess.run(
        [*mypy(python), "mine.py"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
        timeout=LIMIT_S,
    )
    assert 'Revealed type is "str"' in done.stdout
    assert done.returncode == 0, done.stdout


def test_scripts_in_the_docs_print_their_documented_output(python: Path, tmp_path: Path) -> None:
    """They need only the package. Those that are not tests also pass the type check."""
    assert len(SCRIPTS) == 7
    for name, code, output in SCRIPTS:
        (tmp_path / name).write_text(code, encoding="utf-8")
        if output:
            assert printed(tmp_path, python, name) == output
        else:
            assert "21 passed" in printed(tmp_path, python, "-m", "pytest", name)
    typed = [name for name, _, output in SCRIPTS if output]
    printed(tmp_path, *mypy(python), *typed)


def test_runs_go_to_the_clone_that_contains_the_working_directory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(CODE / "docs")
    assert enclosing_clone() == CODE
    monkeypatch.chdir(tmp_path)
    assert enclosing_clone() is None


@pytest.mark.parametrize(
    ("in_clone", "without"),
    [
        ("`make up` starts one.", "`paxos-lab up` starts one."),
        ("`make up NODES=3`", "`paxos-lab up --nodes 3`"),
        (
            "`make scenario-crash-majority WORLD=local`",
            "`paxos-lab scenario crash-majority --world local`",
        ),
        ("`make web DISK_FAULTS=1`", "`paxos-lab web --disk-faults`"),
        ("`make clean FORCE=1`", "`paxos-lab clean --force`"),
        ("play on local processes (WORLD=local)", "play on local processes (--world local)"),
        ("FORCE=1 does not ask", "--force does not ask"),
        ("PAXOS_LAB_HOME=FOLDER", "PAXOS_LAB_HOME=FOLDER"),
        (
            "`make check RUN='logs/a run' WHY=n1/1/20`",
            "`paxos-lab check 'logs/a run' --why n1/1/20`",
        ),
        ("make do", "make do"),
    ],
)
def test_command_hints_are_rewritten_for_an_installed_package(in_clone: str, without: str) -> None:
    """There is no make without a clone."""
    assert typed(in_clone, installed=True) == without
    assert typed(in_clone, installed=False) == in_clone


def test_command_hints_in_a_clone_name_the_venv_script() -> None:
    """There ``paxos-lab`` is not on PATH. Make variables are passed on as flags."""
    assert typed("`paxos-lab runs` lists them", installed=False).startswith("`.venv/bin/paxos-lab ")
    assert typed("`paxos-lab runs`", installed=True) == "`paxos-lab runs`"
    commands = {
        command("make check RUN=logs/one WHY=n1/1/20"): "check 'logs/one' --why 'n1/1/20'",
        command("make scenario-basic WORLD=sim VARIANT=one-promise SEED=7"): (
            "scenario 'basic' --world 'sim'  --variant 'one-promise' --seed '7'"
        ),
    }
    for typed_here, words in commands.items():
        dry = subprocess.run(
            [*shlex.split(typed_here), "--dry-run"],
            cwd=CODE,
            capture_output=True,
            text=True,
            check=True,
        )
        assert words in dry.stdout


def test_library_and_its_examples_need_no_dependencies(python: Path, tmp_path: Path) -> None:
    """The service guides install with ``--no-deps``, and copy the example from this place."""
    (place,) = python.parents[1].glob("lib/python*/site-packages")
    examples = place / "orchestrator/carried/examples"
    for name in ("replicate-a-service.md", "operate-a-service.md"):
        guide = (CODE / "docs/how-to" / name).read_text("utf-8")
        assert (place / re.findall(r"site-packages/(\S+)", guide)[0]).is_file()
    # Without the site module, only the standard library and the wheel can be imported.
    done = subprocess.run(
        [python, "-S", examples / "bank.py"],
        cwd=tmp_path,
        env={"PYTHONPATH": str(place), "TMPDIR": str(tmp_path)},
        capture_output=True,
        text=True,
        timeout=LIMIT_S,
        check=False,
    )
    assert "Every balance matches" in done.stdout, done.stderr
