"""Multi-Paxos on containers: changes of the voters, locks, a full store and the scenarios."""

import re
from dataclasses import replace

import pytest

from orchestrator.backends.docker.engine import layouts_of, volumes_of
from orchestrator.scenarios.multi_catalog import multi_paths
from orchestrator.scenarios.reading import read_scenario
from tests.support.docker_lab import lab_of
from tests.support.multi.etcdctl import ETCDCTLS, etcdctl, needs_etcdctl
from tests.support.multi.full_store import FULL_KEY_COUNT, fill_and_list
from tests.support.multi.locks import Etcdctl, show_locks_under_faults
from tests.support.terminal import latest_verdict
from tests.support.thorough import THOROUGH
from tests.support.views import assert_views_are_true

pytestmark = pytest.mark.timeout(900)

UP = ("up", "--nodes", "3", "--protocol", "multi")


@pytest.fixture
def lab(tmp_path):
    """A lab without a cluster."""
    with lab_of(3, tmp_path) as new_lab:
        yield new_lab
        new_lab.run("down", "--nodes", "3")


def one_line(text):
    """Undo the wrapping of a command's output."""
    return " ".join(text.split())


@pytest.fixture(scope="class")
def running(tmp_path_factory):
    """A cluster that a class shares. Its live run must pass the checker at the end."""
    with lab_of(3, tmp_path_factory.mktemp("home")) as new_lab:
        new_lab.done(*UP)
        yield new_lab
        new_lab.done("down", "--nodes", "3")
        assert latest_verdict(new_lab.home)["verdict"] == "ok"


@needs_etcdctl
class TestOnOneCluster:
    """Each test leaves three voters running."""

    def test_single_decree_commands_are_refused(self, running):
        for words, error in (
            (("up",), "already running Multi-Paxos"),
            (("scenario", "sizes", "--world", "docker"), "not support Multi-Paxos"),
        ):
            refused = running.run(*words, "--nodes", "3")
            assert refused.returncode == 2
            assert error in one_line(refused.stderr)

    def test_added_voters_choose_without_the_former_only_voter(self, running):
        running.done("remove", "n2", "n3")
        running.done("put", "colour", "green")
        status = running.json("status")
        assert (status["voters"], status["spares"], status["quorum"]) == (["n1"], ["n2", "n3"], 1)
        running.done("add", "n2", "n3")
        running.done("kill", "n1")
        assert running.json("get", "colour", "--at", "n2")["answers"][0]["value"] == "green"
        running.done("start", "n1")

    @pytest.mark.thorough
    def test_locks_and_watches_outlast_a_killed_an_isolated_and_a_replaced_leader(self, running):
        ports = [running.layout.paxos_port(number) for number in (1, 2, 3)]
        with Etcdctl([*ETCDCTLS.values()][-1], ports, running.home) as newest:
            show_locks_under_faults(
                newest,
                lambda words: running.done(*words.split()),
                lambda: running.json("status")["leader"],
            )

    def test_running_node_and_removed_volume_are_replaced(self, running):
        port, layout = running.layout.paxos_port, running.layout
        epoch = running.json("status")["epoch"]
        etcdctl(port(1), "put", "fruit", "apple")
        assert re.search(r"aside-\d/ of the volume", one_line(running.done("replace", "n3")))
        for name in (layout.container_name(2), f"{layout.project}_format"):
            running.api.remove_container(name, force=True)
        running.api.remove_volume(replace(layout, protocol="multi").volume_name(2))
        assert "replace NODE=n2" in running.json("status")["out"][0]["next"]
        running.done("replace", "n2")
        status = running.json("status")
        assert (status["epoch"], status["voters"]) == (epoch + 2, ["n1", "n2", "n3"])
        running.done("kill", "n1")
        assert etcdctl(port(2), "get", "fruit") == ["fruit", "apple"]
        running.done("start", "n1")


@pytest.mark.thorough
def test_node_survives_200_clients_that_list_a_full_store_at_once(lab):
    lab.done(*UP)
    before = lab.inspect(1)
    assert before["HostConfig"]["Memory"] == 512 * 1024 * 1024
    key_counts, write_count = fill_and_list(f"127.0.0.1:{lab.layout.paxos_port(1)}", 200)
    assert key_counts == [FULL_KEY_COUNT] * 200
    assert write_count > 3, "small requests must not wait until all ranges have ended"
    after = lab.inspect(1)["State"]
    assert (after["Running"], after["StartedAt"]) == (True, before["State"]["StartedAt"])


@pytest.mark.parametrize("name", multi_paths() if THOROUGH else ["multi-replace"])
def test_scenario_passes_on_temporary_containers(tmp_path, name):
    with lab_of(read_scenario(multi_paths()[name]).node_counts[0], tmp_path) as lab:
        (result,) = lab.json("scenario", name)
        assert (result["verdict"], result["exit_code"]) == ("ok", 0)
        assert_views_are_true(lab.home / "logs/latest")
        layouts = layouts_of(lab.layout.node_count)
        assert [volumes_of(lab.api, layout) for layout in layouts] == [[], []]
