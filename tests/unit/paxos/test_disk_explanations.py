"""What is read from the disk of a node that is down is said of its disk: nobody is back."""

from typing import Any

from paxos.checker import explain
from paxos.parts import parts_of
from paxos.simulator.fuzz import run_seed
from tests.support.core.sandbox_recipes import played


def recovered(*steps: dict[str, Any]) -> list[str]:
    """The answers about what was found on disks, of a run that rests after each step."""
    result = played(*((9_999, step) for step in steps), nodes=3)
    assert result["refused"] == []
    return [why["sentence"] for why in result["why"]["whys"] if why["kind"] == "recovered"]


PROPOSE = {"propose": {"at": "n1", "value": "pear", "background": True}}


def test_of_a_node_that_is_down_the_disk_is_spoken_of() -> None:
    """It has nothing back, for it was not started."""
    (found,) = recovered(PROPOSE, {"kill": "n3"})
    assert found.startswith("the disk of n3 holds the state that n3 had synced (n3/1/")


def test_a_node_that_was_started_has_it_back() -> None:
    """The same record, read by the node itself."""
    (found,) = recovered(PROPOSE, {"kill": "n3"}, {"start": "n3"})
    assert found.startswith("n3 recovered the state that it had synced (n3/1/")


def test_a_promise_that_a_node_without_a_vote_recovers_is_explained() -> None:
    """It breaks R1 at a line that is neither a reply nor a write."""
    lines = run_seed(3, parts_of("promises-copied"), recovers=True).lines
    told = [why for why in explain(lines)["whys"] if "losing its disk" in why["sentence"]]
    assert ("R1", "recovered") in {(why["rule"], why["kind"]) for why in told}
