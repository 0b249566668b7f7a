"""The ring draws a client beside the node that it asked, with its request and the reply."""

import pytest
from playwright.sync_api import Page

from tests.support.web.accessibility import assert_accessible
from tests.support.web.page import Visit
from tests.support.web.sandbox import packed, propose, recipe
from tests.support.web.stage import CALM, flaws, labels, open_at, ready


def outcomes(page: Page) -> dict[str, str]:
    """Return the outcome of each client on the ring, by its node."""
    ready(page)
    script = "all => all.map(({ dataset }) => [dataset.of, dataset.outcome])"
    return dict(page.locator("#ring .client").evaluate_all(script))


def test_only_the_majority_side_has_a_reply_until_the_partition_heals(visit: Visit) -> None:
    page = open_at(visit, "partition", "propose_answered", "phone", node="n1")
    assert labels(page, ".client") == [
        "client / request: apple / reply: apple",
        "client / request: pear / waiting…",
    ]
    assert flaws(page) == []
    assert_accessible(page)
    page.keyboard.press("End")
    assert labels(page, '.client[data-of="n5"]') == ["client / request: pear / reply: apple"]
    page.keyboard.press("Home")
    assert outcomes(page) == {}


def test_reply_is_not_drawn_before_it_is_sent(visit: Visit) -> None:
    """The orchestrator's record of the reply precedes this event in the log."""
    page = open_at(visit, "partition", "value_learned", node="n1")
    assert outcomes(page) == {"n1": "waiting", "n5": "waiting"}


def test_client_of_a_crashed_node_gets_no_reply(visit: Visit) -> None:
    page = open_at(visit, "crash-proposer", "fault_applied", fault="kill")
    assert outcomes(page) == {"n1": "lost"}
    page = open_at(visit, "crash-proposer", "node_ready", node="n1")
    assert outcomes(page) == {"n1": "lost"}


@pytest.mark.parametrize(
    ("held", "outcome", "text"),
    [("prepare", "failed", "failed"), ("accept", "unknown", "outcome unknown")],
)
def test_timed_out_request_has_failed_only_if_no_accept_was_sent(
    visit: Visit, held: str, outcome: str, text: str
) -> None:
    made = recipe(
        {"hold": {"name": "all", "from": "n1", "to": ["n2", "n3"], "kinds": held}},
        {"propose": {"at": "n1", "value": "apple", "timeout_ms": 100}},
    )
    page = visit(f"#sandbox={packed(made)}", **CALM)
    ready(page)
    page.keyboard.press("End")
    assert outcomes(page) == {"n1": outcome}
    assert labels(page, ".client") == [f"client / request: apple / {text}"]


def test_one_client_shows_the_latest_request_and_counts_the_others(visit: Visit) -> None:
    made = recipe(manual=True, commands=[propose(value) for value in ("apple", "pear", "plum")])
    page = visit(f"#sandbox={packed(made)}", **CALM)
    ready(page)
    page.keyboard.press("End")
    assert labels(page, ".client") == ["client (2 more waiting) / request: plum / waiting…"]


def test_multi_paxos_client_waits_and_then_has_its_reply(visit: Visit) -> None:
    page = visit("#story=multi-log", **CALM)
    seen = []
    for _ in range(8):
        seen += outcomes(page).values()
        page.locator(".go").get_by_role("button", name="Next").click()
    assert seen[0] == "waiting"
    assert "ok" in seen
