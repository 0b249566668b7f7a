"""A live run on containers: the web UI's commands affect them, and no other containers."""

import contextlib
import json
import re
import signal
from collections.abc import Iterator
from typing import Final

import pytest
from playwright.sync_api import Browser, expect

from orchestrator.admin.live_client import run_owners
from orchestrator.backends.docker.engine import containers_of, layouts_of, volumes_of
from orchestrator.backends.docker.provision import start_majority
from orchestrator.backends.spec import ClusterSpec
from orchestrator.utils.paths import LabPaths
from paxos.check import check_and_replay_path
from paxos.checker import OK
from tests.support.docker_lab import Lab, lab_that_is_up
from tests.support.web.page import choose, visiting
from tests.support.web.sandbox import answer, do, done, select
from tests.support.web.server import Listener, Page, lab_web, live_run

pytestmark = pytest.mark.timeout(600)

NODE_COUNT: Final = 3


@pytest.fixture(scope="module")
def lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Lab]:
    """Three nodes in containers."""
    with lab_that_is_up(NODE_COUNT, tmp_path_factory.mktemp("home")) as new_lab:
        yield new_lab


@pytest.fixture(scope="module")
def site(lab: Lab) -> Iterator[Page]:
    """``make web`` beside the cluster."""
    with lab_web(lab.home, "--nodes", str(NODE_COUNT)) as (page, _):
        yield page


@pytest.fixture
def run(site: Page) -> Iterator[str]:
    """A live run, which is ended after the test unless the test did."""
    with live_run(site) as name:
        yield name


@contextlib.contextmanager
def foreign_container(lab: Lab, name: str) -> Iterator[str]:
    """The ID of a container that does not belong to the lab, despite its name."""
    image = lab.inspect(1)["Image"]
    made = lab.api.create_container(image, entrypoint=["sleep", "600"], name=name)["Id"]
    try:
        lab.api.start(made)
        yield made
    finally:
        lab.api.remove_container(made, force=True)


def is_running(lab: Lab, container: str) -> bool:
    """Whether a container runs, and has since it was started."""
    state = lab.api.inspect_container(container)["State"]
    return bool(state["Running"]) and not state["Paused"]


def test_faults_carry_over_into_the_next_part(lab: Lab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PAXOS_LAB_PART_EVENTS", "400")
    with lab_web(lab.home, "--nodes", str(NODE_COUNT)) as (site, _), live_run(site) as first:
        site.command(isolate="n3")
        site.command(pause="n3")
        while site.live()["run"] == first:
            site.command(propose={"at": "n1", "value": "v", "instance": "new"})
        live = site.live()
        assert ([f["name"] for f in live["faults"]], live["paused"]) == (["isolate n3"], ["n3"])
        site.command(resume="n3")
        assert site.command(heal="all")["live"]["faults"] == []
        status, result = site.post("live/end", {})
        assert (status, result["verdict"], result["exit_code"]) == (200, "ok", 0), result
        folders = [lab.home / "logs" / part["run"] for part in result["parts"]]
        assert {check_and_replay_path(folder).verdict for folder in folders} == {"ok"}
        rows = (folders[1] / "orchestrator.jsonl").read_bytes().splitlines()
        applied = [e["fault"] for e in map(json.loads, rows) if e["event"] == "fault_applied"]
        assert applied == ["isolate", "pause"]


def test_running_containers_are_offered_for_a_live_run(site: Page) -> None:
    live = site.live()
    assert (live["available"], live["world"], live["run"]) == (True, "docker", None)
    assert live["members"] == ["n1", "n2", "n3"]


@pytest.mark.browser
def test_kill_button_kills_a_container_and_the_web_ui_shows_it(
    browser: Browser, lab: Lab, site: Page
) -> None:
    with visiting(browser, site.url) as visit:
        page = visit(f"#token={site.token}")
        choose(page, "Live cluster")
        page.get_by_role("button", name="Start a live run").click()
        expect(page.locator(".run-title")).to_have_text("A live run of 3 containers")
        expect(page.locator("#panel")).to_contain_text("real containers")
        select(page, "n1")
        do(page, "Kill")
        expect(page.get_by_role("alertdialog")).to_contain_text("the container of n1")
        assert lab.inspect(1)["State"]["Running"]
        do(page, "Cancel")
        expect(page.get_by_role("alertdialog")).to_have_count(0)
        page.keyboard.press("k")
        expect(page.locator("#confirm")).to_be_focused()
        page.keyboard.press("Enter")
        expect(answer(page)).to_contain_text("exit code 137")
        state = lab.inspect(1)["State"]
        assert (state["Running"], state["ExitCode"]) == (False, 137)
        expect(page.locator(".ring .node[data-node=n1]")).to_have_class(re.compile(r"\bdown\b"))
        expect(page.locator(".acceptors tr.down th")).to_contain_text("n1")
        do(page, "Start")
        done(page, "start n1")
        assert lab.inspect(1)["State"]["Running"]
        lab.api.pause(lab.layout.container_name(2))
        expect(page.locator(".ring .node[data-node=n2]")).to_have_class(re.compile(r"\bpaused\b"))
        expect(page.locator("body")).to_contain_text("n2 paused: done outside the lab")
        page.get_by_role("button", name="End the run").click()
        expect(page.locator(".ended")).to_be_visible()


@pytest.mark.thorough
def test_kill_kills_the_container_and_the_web_ui_is_notified(
    lab: Lab, site: Page, run: str
) -> None:
    with Listener(site) as listener:
        answer = site.command(kill="n1")
        assert "exit code 137" in answer["sentence"]
        state = lab.inspect(1)["State"]
        assert (state["Running"], state["ExitCode"]) == (False, 137)
        exited = listener.until("node_exited", of="n1")
        assert (exited["exit_code"], exited["reason"]) == (137, "SIGKILL")
        site.command(propose={"at": "n2", "value": "pear"})
        assert listener.until("propose_completed")["value"] == "pear"
        site.command(start="n1")
        assert lab.inspect(1)["State"]["Running"]
        assert listener.until("node_started", node="n1")["incarnation"] > exited["incarnation"]
        assert listener.until("fault_undone")["targets"] == ["n1"]
    status, answer = site.post("live/end", {})
    assert (status, answer["run"], answer["verdict"]) == (200, run, "ok")
    folder = lab.home / "logs" / run
    assert check_and_replay_path(folder).verdict == OK
    assert json.loads((folder / "run.json").read_bytes())["world"] == "docker"


def test_partition_disconnects_links_and_the_end_of_the_run_reconnects_them(
    lab: Lab, site: Page, run: str
) -> None:
    assert run
    with Listener(site) as listener:
        site.command(propose={"at": "n2", "value": "pear"})
        listener.until("propose_completed")
    before = lab.addresses()
    assert "verified with 4 probes" in site.command(isolate="n3")["sentence"]
    assert len(lab.addresses()["n3"]) < len(before["n3"])
    site.command(pause="n2")
    assert lab.inspect(2)["State"]["Paused"]
    site.command(kill="n1")
    status, answer = site.post("live/end", {})
    assert (status, answer["verdict"]) == (200, "ok"), answer
    assert lab.addresses() == before
    assert lab.json("status")["faults"] == []


def test_faults_from_a_terminal_outlive_the_web_server(lab: Lab) -> None:
    size = ("--nodes", str(NODE_COUNT))
    for is_shared in (False, True):
        with lab_web(lab.home, *size) as (own, _):
            assert own.post("live/begin", {})[0] == 200
            own.command(pause="n3")
            if is_shared:
                assert "is chosen" in lab.done("propose", "n1", "apple")
        assert lab.inspect(3)["State"]["Paused"] is is_shared
    assert "n3 is paused. Nothing was done" in lab.run("scenario", "sizes", *size).stderr
    lab.done("resume")
    lab.done("scenario", "sizes", *size)
    lab.done("cut", "n1", "n2")
    assert {"fault": "unplugged", "cable": "n1-n2"} in lab.json("status")["faults"]
    assert run_owners(LabPaths(lab.home))[0].ask("/live/end")["is_undone"]


def test_disk_fault_on_a_persistent_disk_is_refused(site: Page, run: str) -> None:
    """The fault could not be undone."""
    assert run
    status, answer = site.post("live/commands", {"disk_fault": {"node": "n1", "fault": "lose"}})
    assert status == 400
    assert "cannot be undone" in answer["sentence"]
    assert "`make web DISK_FAULTS=1`" in answer["sentence"]


def test_throwaway_containers_allow_disk_faults(lab: Lab) -> None:
    layout = layouts_of(NODE_COUNT)[1]
    words = ("--nodes", str(NODE_COUNT), "--disk-faults")
    with lab_web(lab.home, *words) as (site, process):
        assert "removes them" in site.live()["why"]
        status, answer = site.post("live/begin", {})
        assert status == 200, answer
        run = answer["run"]
        with Listener(site) as listener:
            assert "disk_fault" in site.live()["commands"]
            site.command(propose={"at": "n2", "value": "fig"})
            listener.until("propose_completed", value="fig")
            site.command(disk_fault={"node": "n1", "fault": "fail_sync"})
            site.command(propose={"at": "n1", "value": "pear", "instance": "new"})
            assert listener.until("node_exited", of="n1")["exit_code"] == 4
            site.command(power_loss="n3")
            site.command(disk_fault={"node": "n3", "fault": "corrupt"})
        status, answer = site.post("live/commands", {"start": "n3"})
        assert status == 500
        assert "its checksum is" in answer["sentence"]
        assert containers_of(lab.api, layout)
        process.send_signal(signal.SIGINT)
        _, complaint = process.communicate(timeout=240)
    assert (process.returncode, complaint) == (0, "")
    assert [*containers_of(lab.api, layout), *volumes_of(lab.api, layout)] == []
    assert lab.inspect(3)["State"]["Running"], "the cluster that is up was not touched"
    folder = lab.home / "logs" / run
    assert json.loads((folder / "verdict.json").read_bytes())["verdict"] == "ok"
    assert "fail_sync" in (folder / "scenario.yaml").read_text("utf-8")


def test_container_without_our_label_is_refused_and_left_alone(
    lab: Lab, site: Page, run: str
) -> None:
    assert run
    with foreign_container(lab, f"{lab.layout.project}_n9") as foreign:
        for name in ("n9", f"{lab.layout.project}_n9", foreign):
            status, answer = site.post("live/commands", {"kill": name})
            assert status == 400
            assert "is not one of n1, n2, n3" in answer["sentence"]
        site.command(kill="all")
        site.command(start="all")
        assert is_running(lab, foreign)


def test_foreign_container_with_the_name_of_a_removed_node_is_left_alone(
    lab: Lab, site: Page, run: str
) -> None:
    assert run
    name = lab.layout.container_name(3)
    site.command(kill="n3")
    lab.api.remove_container(name, force=True)
    with foreign_container(lab, name) as foreign:
        for step in ({"start": "n3"}, {"kill": "n3"}, {"pause": "n3"}):
            status, reply = site.post("live/commands", step)
            assert status == 409, reply
        site.command(isolate="n3")
        # Undoing must not start it, plug it in, or end it either.
        status, reply = site.post("live/end", {})
        assert (status, "verdict" in reply) == (200, True)
        assert is_running(lab, foreign)
        assert list(lab.api.inspect_container(foreign)["NetworkSettings"]["Networks"]) == ["bridge"]
        # A run that begins now does not take it for one of ours.
        status, answer = site.post("live/begin", {})
        assert status == 200, answer
        status, answer = site.post("live/commands", {"kill": "n3"})
        assert (status, "n3 is unavailable" in answer["sentence"]) == (409, True)
        site.command(isolate="n3")
        assert site.post("live/end", {})[0] == 200
        assert is_running(lab, foreign)
        assert list(lab.api.inspect_container(foreign)["NetworkSettings"]["Networks"]) == ["bridge"]
    # What had come is kept, as a run that can be opened.
    assert (lab.home / "logs" / run / "events.jsonl").stat().st_size > 0
    start_majority(LabPaths(lab.home), ClusterSpec("docker", NODE_COUNT), print)


def test_local_nodes_are_offered_once_the_containers_are_gone(lab: Lab, site: Page) -> None:
    lab.done("down", "--nodes", str(NODE_COUNT))
    live = next(state for _ in range(1_000) if "local processes" in (state := site.live())["why"])
    assert live["available"]
    assert "`make up" in live["why"]
