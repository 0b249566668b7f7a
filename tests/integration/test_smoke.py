"""A short test of a live Multi-Paxos cluster and the real etcdctl, for ``make test``."""

import pytest

from tests.support.multi.etcdctl import etcdctl, needs_etcdctl
from tests.support.terminal import UP, terminal

__all__ = ["terminal"]

pytestmark = pytest.mark.cold

UP_MULTI = f"{UP} --protocol multi"


@needs_etcdctl
def test_etcdctl_reads_its_write_after_the_leader_is_killed(terminal):
    base = terminal.port_base
    assert f"127.0.0.1:{base + 1}" in terminal.done(UP_MULTI)
    assert etcdctl(base + 1, "put", "fruit", "apple") == ["OK"]
    terminal.done("kill n1")
    assert etcdctl(base + 2, "get", "fruit") == ["fruit", "apple"]
    read = terminal.answer("get fruit")
    assert (read["value"], read["revision"]) == ("apple", 2)
    verdict = terminal.down()
    assert (verdict["verdict"], verdict["operation_count"]) == ("ok", 3)
