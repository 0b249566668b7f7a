"""`etcdctl lock`, `elect` and `watch` on a live Multi-Paxos cluster of local processes."""

import pytest

from tests.support.multi.etcdctl import ETCDCTLS, needs_etcdctl
from tests.support.multi.locks import (
    FAULTS,
    Etcdctl,
    balance_after_a_paused_holder,
    show_locks_under_faults,
)
from tests.support.terminal import UP, terminal
from tests.support.thorough import THOROUGH

__all__ = ["terminal"]

pytestmark = [pytest.mark.timeout(400), needs_etcdctl]


@pytest.fixture(params=list(ETCDCTLS)[: None if THOROUGH else 1])
def etcdctl(request, terminal):
    """An etcdctl for a new cluster, whose log must pass the checker."""
    terminal.done(f"{UP} --protocol multi")
    ports = [terminal.port_base + number for number in (1, 2, 3)]
    with Etcdctl(ETCDCTLS[request.param], ports, terminal.home) as client:
        yield client
    assert terminal.down()["verdict"] == "ok"


def test_locks_and_watches_outlast_the_loss_of_the_leader(etcdctl, terminal):
    """Isolation is the hardest fault, because the clients' connections stay open."""
    faults = tuple(FAULTS) if THOROUGH else ("isolate",)
    show_locks_under_faults(
        etcdctl, terminal.done, lambda: terminal.json("status")["leader"], faults
    )


def test_paused_holder_overwrites_an_update_unless_its_write_is_fenced(etcdctl):
    assert balance_after_a_paused_holder(etcdctl, is_fenced=False) == 110
    assert balance_after_a_paused_holder(etcdctl, is_fenced=True) == 150
