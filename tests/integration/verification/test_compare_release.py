"""`make compare-release` notices what a change breaks, and generates the cases that it names."""

import base64
import json
import re
import shutil
import tomllib
import zlib

import pytest

from orchestrator.course.assets.core_archive import scenario_data
from tests.released.compare import __main__ as command
from tests.released.compare import cases, history
from tests.released.compare.losses import losses
from tests.support.paths import RELEASED, ROOT

REPLY = {"operation": 1, "outcome": "ok", "value": "a"}
OUTCOME = {"skipped": [], "replies": [REPLY], "verdict": "ok"}
VERSION = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["version"]
PLANTED = """
correct = Proposer.on_propose
Proposer.on_propose = lambda self, request: correct(self, replace(request, value="planted"))
"""


@pytest.mark.parametrize(
    ("change", "lost"),
    [
        ({}, []),
        ({"replies": [{"operation": 2}, {**REPLY, "new_field": 1}]}, []),
        ({"skipped": ["command 3"]}, ["move"]),
        ({"replies": []}, ["reply"]),
        ({"replies": [{**REPLY, "value": "b"}]}, ["reply"]),
        ({"verdict": "unknown"}, ["verdict"]),
        ({"error": "no such scenario"}, ["run"]),
    ],
)
def test_losses_are_named(change, lost):
    assert list(losses(OUTCOME, OUTCOME | change)) == lost


def test_step_that_failed_in_the_release_is_not_lost():
    failed = OUTCOME | {"skipped": ["step 3"]}
    assert not losses(failed, failed)


def test_every_pinned_release_has_a_commit():
    assert {path.name for path in RELEASED.glob("[0-9]*/")} <= history.release_commits().keys()


def test_cases_have_the_features_in_their_names():
    def case(*kind):
        _, user = cases.random_case(VERSION, 2, cases.KINDS.index(kind) + 1, scenario_data())
        return user.recipe, {verb for step in user.recipe["commands"] for verb in step["do"]}

    assert {"put", "by_hand", "deliver", "automatic"} <= case("multi", "fork", "handed-back")[1]
    assert {"propose", "deliver"} <= case("single", "new", "manual")[1]
    assert case("multi", "variant", "automatic")[0]["variant"]
    assert case("multi", "broken-scenario", "automatic")[0]["scenario"].startswith("broken-multi/")
    assert case("single", "fork", "taken-over") == case("single", "fork", "taken-over")


def test_fork_is_in_the_middle_of_a_run():
    user = cases.ForkingUser(VERSION, 1, is_manual=False)
    user.request()
    end = user.end
    user.fork()
    assert user.recipe["commands"][1]["after"] < end


def test_planted_change_is_noticed_and_the_case_can_be_replayed(tmp_path, monkeypatch, capsys):
    """The release is a copy of the working tree whose proposer proposes a wrong value."""

    def unpack(_commit, folder):
        for name in ("paxos", "orchestrator", "node", "scenarios"):
            shutil.copytree(ROOT / name, folder / name)
        shutil.copy(ROOT / "pyproject.toml", folder)
        with (folder / "paxos/protocol/proposer.py").open("a") as file:
            file.write(PLANTED)

    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    monkeypatch.setattr(command, "unpack", unpack)
    assert command.main(["planted", "--seed", "1", "--count", "2"]) == 1
    printed = capsys.readouterr().out
    # The change does not affect the first case, which uses Multi-Paxos.
    assert re.findall(r"make compare-release (.*)", printed) == ["RELEASE=planted SEED=1 CASE=2"]
    assert set(re.findall(r"(link|export) lost", printed)) == {"link", "export"}
    link, recipe, export = (next(tmp_path.rglob(f"2-*.{end}")) for end in ("link", "json", "yaml"))
    packed = base64.urlsafe_b64decode(link.read_text().strip().removeprefix("#sandbox=") + "==")
    assert zlib.decompress(packed, -zlib.MAX_WBITS) == recipe.read_bytes()
    seed = json.loads(recipe.read_bytes())["seed"]
    assert f"{export.name} --world sim --seed {seed}" in printed


def test_missing_history_is_not_run_but_an_unknown_release_is_an_error(tmp_path, monkeypatch):
    monkeypatch.setattr(history, "ROOT", tmp_path)
    assert command.main([]) == 77
    with pytest.raises(SystemExit, match="2"):
        command.main(["0.99.0"])
