"""A user opens the URL that ``paxos-lab web`` prints, and works with a live cluster."""

import pytest
from playwright.sync_api import expect

from tests.support.web.live_user import User
from tests.support.web.page import action, expect_verdict, visiting
from tests.support.web.server import lab_web

pytestmark = pytest.mark.cold


def test_live_cluster_decides_takes_faults_and_is_shown_again_after_a_reload(browser, tmp_path):
    with lab_web(tmp_path, "--world", "local") as (site, _), visiting(browser, site.url) as visit:
        user = User(lambda: visit(f"#token={site.token}", details=False), site, tmp_path, "single")
        user.start_nodes()
        user.request()
        user.details()
        user.rest()
        user.request()
        user.rest()
        user.fault("Pause")
        user.partition_or_heal()
        user.rest()

        user.decide_next()
        user.reload()
        user.rest()
        action(user.page, "end-run").click()
        expect(user.page.locator(".ended")).to_be_visible()
        expect_verdict(user.page, "held")
