"""Routes into and through Live cluster, from the printed URL, with animations on.

tests/unit/web/live/test_playback_walks.py takes many more walks, without a browser.
"""

import functools
import random

import pytest

from tests.support.thorough import if_thorough
from tests.support.web.live_user import User
from tests.support.web.live_web import live_web
from tests.support.web.page import visiting

pytestmark = pytest.mark.timeout(900)

PROTOCOLS = ["single", "multi"]
SEEDS = range(3)
STEP_COUNT = 30


@pytest.fixture
def user(browser, tmp_path, protocol):
    """A user who has opened the printed URL, and has started three nodes in Live cluster."""
    with (
        live_web(tmp_path, world="local", nodes=3) as site,
        visiting(browser, site.url) as visit,
    ):
        open_tab = functools.partial(
            visit,
            f"#token={site.token}",
            details=False,
            viewport={"width": 1366, "height": 650},
        )
        user = User(open_tab, site, tmp_path, protocol)
        user.start_nodes()
        yield user


# The journey takes these steps with single-decree Paxos.
@pytest.mark.parametrize("protocol", [*if_thorough("single"), "multi"])
def test_ring_and_details_show_faults_that_follow_the_first_decision(user):
    user.request()
    user.details()
    user.rest()
    user.request()
    user.rest()
    user.fault("Pause")
    user.partition_or_heal()
    user.rest()


@pytest.mark.parametrize("protocol", ["single"])
def test_events_that_arrive_during_the_tour_are_shown_afterwards(user):
    user.visit("Tour")
    user.rest()


@pytest.mark.parametrize("protocol", ["single"])
def test_the_active_run_opens_from_runs_with_its_latest_decision(user):
    user.request()
    user.decide_next()
    user.open_from_runs()
    user.rest()


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_reloaded_tab_and_second_tab_show_the_latest_of_several_decisions(user):
    user.decide_next()
    user.decide_next()
    user.reload()
    user.rest()
    user.switch_tab()
    user.rest()


@pytest.mark.thorough
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_random_walk_comes_to_rest_in_the_present(user, protocol, seed):
    rng = random.Random(f"{protocol} {seed}")
    steps = {
        "section": lambda: user.visit(rng.choice(["Tour", "Sandbox"])),
        "Back": lambda: user.press(on_stage=0, in_details=1),
        "Play or Pause": lambda: user.press(on_stage=1, in_details=0),
        "Next": lambda: user.press(on_stage=2, in_details=4),
        "Go live": user.go_live,
        "Details": user.details,
        "request": user.request,
        "fault": lambda: user.fault(rng.choice(["Kill", "Pause"])),
        "partition or heal": user.partition_or_heal,
        "next decision": user.decide_next,
        "reload": user.reload,
        "other tab": user.switch_tab,
        "rest": user.rest,
    }
    # Every walk ends with several decisions in a reloaded tab and in a second one.
    ending = ["next decision", "rest", "reload", "rest", "other tab", "rest"]
    for name in ["request", *rng.choices(list(steps), k=STEP_COUNT), *ending]:
        steps[name]()
