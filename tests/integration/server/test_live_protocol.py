"""The choice of a live run's protocol: by ``web --protocol``, and in the request that starts it."""

import pytest

from orchestrator.backends.base import Condition
from orchestrator.backends.docker import inventory
from orchestrator.backends.membership import Membership
from orchestrator.backends.spec import ClusterSpec
from orchestrator.live import choice, offer
from orchestrator.live.choice import Choice
from orchestrator.live.commands import Situation, read_orders
from orchestrator.live.refusal import Refusal
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import LabPaths
from tests.support.web.server import Listener, lab_web

MEMBERS = ("n1", "n2", "n3")


def test_flag_selects_multi_paxos_and_the_request_a_variant(tmp_path):
    with lab_web(tmp_path, "--world", "local", "--nodes", "3", "--protocol", "multi") as (site, _):
        assert (site.live()["protocol"], site.live()["has_choice"]) == ("multi", True)
        for body in ({"protocol": []}, {"variant": "x"}, {"protocol": "multi", "variant": "x"}):
            assert site.post("live/begin", body)[0] == 400
        assert site.live()["run"] is None
        assert site.post("live/begin", {"protocol": "multi", "variant": "no-sessions"})[0] == 200
        with Listener(site) as events:
            events.until("run_started", protocol="multi", variant="no-sessions")
            site.command(put={"key": "x", "value": "1"})
            events.until("command_completed", outcome="ok")


@pytest.mark.parametrize(("is_strict", "attaches"), [(False, True), (True, False)])
def test_server_attaches_to_the_other_protocol_only_without_the_flag(tmp_path, is_strict, attaches):
    source = offer.WantedCluster(LabPaths(tmp_path), None, None, is_strict=is_strict)
    assert source.means(ClusterSpec("local", 3, protocol="multi")) is attaches


def test_containers_that_are_up_keep_their_protocol(tmp_path, monkeypatch):
    monkeypatch.setattr(offer, "engine_answers", lambda: True)
    running = ClusterSpec("docker", 3, protocol="multi")
    monkeypatch.setattr(inventory, "running_containers", lambda: [running])
    default = offer.WantedCluster(LabPaths(tmp_path), None, None).offer()
    assert (default.world, default.protocol, default.has_choice) == ("docker", "multi", False)
    strict = offer.WantedCluster(LabPaths(tmp_path), None, None, is_strict=True).offer()
    assert (strict.world, strict.protocol, strict.has_choice) == ("local", "single", True)
    choice.check_containers_run(running, Choice("multi"))
    with pytest.raises(LabError, match="run correct Multi-Paxos"):
        choice.check_containers_run(running, Choice("multi", "no-sessions"))


@pytest.mark.parametrize(
    ("step", "hint"),
    [
        ({"fire": {"node": "n1", "timer": "election"}}, "up --protocol multi --manual`"),
        ({"disk_fault": {"node": "n1", "fault": "tear"}}, "`make web PROTOCOL=multi WORLD=local`"),
    ],
)
def test_hints_keep_the_protocol(step, hint):
    """Otherwise the advised command would start a single-decree cluster."""
    membership = Membership("docker", MEMBERS, protocol="multi")
    situation = Situation(MEMBERS, {}, hurts_disks=False, membership=membership)
    with pytest.raises(Refusal) as refused:
        read_orders(step, situation, dict.fromkeys(MEMBERS, Condition.RUNNING))
    assert hint in refused.value.sentence
