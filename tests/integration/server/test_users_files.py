"""Commands that delete or replace files leave the user's files, copies and symlinks unchanged."""

import json
import os
import shutil
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from node.wire import generate
from orchestrator.admin import live_client
from orchestrator.backends.docker.images import builder
from orchestrator.cli.main import app
from orchestrator.course.site_files.names import MARK
from orchestrator.course.site_files.replacement import claim, replacing, users_entries
from orchestrator.results import announcements
from orchestrator.results.store_trials import new_store_trial
from orchestrator.utils import resources
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE, LabPaths

SCENARIO = ("scenario", "late-proposer", "--world", "sim")
OLD_APP, OLD_RUNS = "app-0123456789ab", "runs-0123456789ab"


def write(folder, *names, text="mine"):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, "utf-8")


def contents(folder):
    """Return each file's bytes and each symlink's target, and ``None`` for an empty folder."""
    files = {}
    for path in folder.rglob("*"):
        name = str(path.relative_to(folder))
        if path.is_symlink():
            files[name] = path.readlink()
        elif path.is_file():
            files[name] = path.read_bytes()
        elif not any(path.iterdir()):
            files[name] = None
    return files


def plant(folder, *names):
    """Add files, and a symlink and an empty folder beside each. Return what was added."""
    before = contents(folder)
    write(folder, *names)
    for name in names:
        (folder / f"{name}.link").symlink_to(folder)
        (folder / f"{name}.empty").mkdir()
    return {name: content for name, content in contents(folder).items() if name not in before}


@pytest.fixture
def lab(tmp_path):
    def call(*words, answer=""):
        done = CliRunner(env={HOME_VARIABLE: str(tmp_path)}).invoke(app, words, input=answer)
        assert done.exit_code == 0, (done.output, done.exception)
        return done.output

    return call


class TestSite:
    USERS = (".git/HEAD", "CNAME", "handouts/1.html", "manual/notes.html", ".new-students/a.txt")

    @pytest.fixture
    def site(self, tmp_path):
        return tmp_path / "site"

    def export(self, site, *names):
        claim(site)
        with replacing(site) as new:
            write(new, "index.html", *names, text="exported")

    def assert_next_export_leaves_only(self, site, planted):
        self.export(site)
        files = contents(site)
        assert json.loads(files.pop(MARK))["files"] == ["index.html"]
        assert files == {**planted, "index.html": b"exported"}

    def test_export_deletes_only_the_listed_files(self, site):
        self.export(site, "manual/old.html", f"{OLD_APP}/a/b.js", f"{OLD_RUNS}/runs.json")
        planted = plant(site, *self.USERS, f"{OLD_APP}/a/mine.js", f"{OLD_APP}.bak/a/b.js")
        self.assert_next_export_leaves_only(site, planted)
        assert {".git", "CNAME"} <= set(users_entries(site))

    @pytest.mark.parametrize("mark", ["Made by paxos-lab site, which may empty this folder.", "{}"])
    def test_site_without_a_list_of_its_files_is_refused_and_unchanged(self, site, mark):
        """The first marker is that of the releases up to 0.11.0."""
        write(site, MARK, text=mark)
        write(site, "main.js", *self.USERS)
        before = contents(site)
        with pytest.raises(LabError, match=MARK):
            self.export(site)
        assert contents(site) == before

    @pytest.mark.parametrize("kind", ["file", "file for folder", "symlink"])
    def test_export_changes_nothing_if_the_users_entry_is_in_the_way(self, site, kind):
        self.export(site, "old.js")
        if kind == "symlink":
            (site.parent / "elsewhere").mkdir()
            (site / "manual").symlink_to(site.parent / "elsewhere")
        else:
            write(site, "manual/index.html" if kind == "file" else "manual")
        before = contents(site.parent)
        with pytest.raises(LabError, match="manual"):
            self.export(site, "manual/index.html")
        assert contents(site.parent) == before

    def test_listed_name_that_leads_out_of_the_site_is_not_deleted(self, site):
        write(site.parent, "elsewhere/a")
        names = ["moved/a", "../elsewhere/a", str(site.parent / "elsewhere/a")]
        write(site, MARK, text=json.dumps({"files": names}))
        (site / "moved").symlink_to(site.parent / "elsewhere")
        self.export(site)
        assert (site.parent / "elsewhere/a").exists()

    def test_interrupted_export_is_cleaned_by_the_next(self, site, monkeypatch):
        self.export(site, "first.js")
        with monkeypatch.context() as patch:
            patch.setattr(Path, "unlink", lambda _path: sys.exit())
            with pytest.raises(SystemExit):
                self.export(site, "second.js")
        self.assert_next_export_leaves_only(site, {})


class TestRuns:
    @pytest.fixture
    def run(self, lab, tmp_path):
        lab(*SCENARIO)
        return (tmp_path / "logs" / "latest").resolve()

    def test_keep_deletes_neither_copies_nor_added_files(self, lab, run):
        logs = run.parent
        with new_store_trial(logs, {}, lambda: "ok") as trial:
            write(trial, "kv.quiet/history.edn")
        own = contents(logs)
        for folder in (run, trial):
            shutil.copytree(folder, f"{folder}.bak")
            shutil.copytree(folder, f"{folder}-KEEP")
        (logs / "20260101-120000-link").symlink_to(f"{run}.bak")
        plant(logs, "notes.txt", f"{run.name}/n1.jsonl.bak", f"{trial.name}/kv.quiet.bak/a")
        planted = {name: content for name, content in contents(logs).items() if name not in own}
        assert "except n1.jsonl.bak" in lab("runs", "--keep", "0", "--force")
        assert contents(logs) == planted

    def test_copy_does_not_count_as_kept_and_can_be_removed_by_name(self, lab, run):
        copy = shutil.copytree(run, run.with_name("29990101-120000-copy"))
        lab("runs", "--keep", "1", "--force")
        lab("runs", "--remove", copy.name, "--force")
        assert (run.exists(), copy.exists()) == (True, False)

    def test_question_names_every_run(self, lab, tmp_path):
        names = [f"20260101-1200{second}-basic" for second in range(10, 25)]
        for name in names:
            write(tmp_path / "logs" / name, "run.json", "verdict.json", text='{"verdict": "ok"}')
        assert set(names) <= set(lab("runs", "--keep", "0", answer="n\n").split())

    @pytest.mark.parametrize("name", ["logs/latest", "logs/latest/notes.txt"])
    def test_run_keeps_a_file_or_folder_named_latest(self, lab, tmp_path, name):
        write(tmp_path, name)
        assert "is not a symlink" in lab(*SCENARIO)
        lab("runs", "--keep", "0", "--force")
        assert (tmp_path / name).read_text("utf-8") == "mine"
        assert list((tmp_path / "logs").iterdir()) == [tmp_path / "logs" / "latest"]


def test_scenario_clears_only_its_own_leftovers(lab, tmp_path):
    old = [f"state/scenarios/{10**18 + number}-1" for number in range(announcements.KEPT_COUNT + 2)]
    staging = "logs/.20260101-120000-basic.lab-part.999999999"
    write(tmp_path, f"{staging}/run.json", *(f"{name}/events.jsonl" for name in old))
    users = f"{staging}.bak/a", f"{old[0]}/notes.txt", "state/scenarios/01-02/events.jsonl"
    planted = plant(tmp_path, *users)
    lab(*SCENARIO)
    # Only a run on real nodes does this, which would take seconds.
    announcements._remove_old(tmp_path / "state" / "scenarios")
    assert planted.items() <= contents(tmp_path).items()
    assert not (tmp_path / staging).exists()
    assert not (tmp_path / old[1]).exists()


def test_only_the_discovery_files_of_dead_runs_are_deleted(tmp_path):
    write(tmp_path, "state/live/20260101-120000-live-abcd1234.json", text="")
    planted = plant(tmp_path, "state/live/notes.json", "state/live/my.container")
    assert live_client.run_owners(LabPaths(tmp_path)) == []
    assert contents(tmp_path) == planted


def test_compose_saves_an_edited_file_and_names_both_files(lab, tmp_path, monkeypatch):
    monkeypatch.setattr("orchestrator.cli.commands.cluster.PROJECT", tmp_path)
    lab("compose")
    generated = contents(tmp_path)
    assert all(name in lab("compose") for name in generated)
    assert contents(tmp_path) == generated
    name = "docker-compose.multi.yml"
    for edit in ("first", "second"):
        write(tmp_path, name, text=edit)
        assert f"{name}.saved" in lab("compose")
    saved = {f"{name}.saved": b"first", f"{name}.saved.2": b"second"}
    assert contents(tmp_path) == generated | saved


def test_only_downloaded_wheels_are_deleted(tmp_path, monkeypatch):
    wheelhouse = tmp_path / "wheelhouse"
    write(tmp_path, "node/requirements.txt")
    planted = plant(wheelhouse, "mine.whl")
    monkeypatch.setattr(builder, "_python_version", lambda _image: "3.14")
    monkeypatch.setattr(builder, "_engine_machine", lambda: "x86_64")
    monkeypatch.setattr(builder, "run", lambda *_, **__: write(wheelhouse, "grpcio.whl"))
    builder.fill_wheelhouse(tmp_path, builder.BASE_IMAGE, print)
    assert (wheelhouse / "grpcio.whl").exists()
    builder.empty_wheelhouse(tmp_path)
    assert contents(wheelhouse) == planted


def test_new_installation_deletes_only_the_old_cache(tmp_path, monkeypatch):
    monkeypatch.setattr(resources, "IS_INSTALLED", True)
    monkeypatch.setattr(resources, "_CARRIED", tmp_path)
    monkeypatch.setattr(resources, "_cache", lambda: tmp_path)
    monkeypatch.setattr(resources, "_build_project_copy", Path.mkdir)
    old = resources.project()
    planted = plant(tmp_path, f"{old.name}.bak/notes.txt")
    os.utime(tmp_path, (1, 1))
    new = resources.project()
    assert contents(tmp_path) == {**planted, new.name: None}


def test_regenerating_the_stubs_keeps_a_copy(tmp_path, monkeypatch):
    monkeypatch.setattr(generate, "HERE", tmp_path)
    monkeypatch.setattr(generate, "generate", lambda _target: None)
    write(tmp_path, "old_pb2.py", "old_pb2_grpc.pyi")
    planted = plant(tmp_path, "old_pb2.py.bak")
    assert generate.main([]) == 0
    assert contents(tmp_path) == planted
