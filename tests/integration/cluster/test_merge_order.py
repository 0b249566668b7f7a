"""Python and the web UI merge the log of a real cluster in the same order, despite clock skew."""

from pathlib import Path

import pytest

from orchestrator.harness.planned_run import plan_run
from orchestrator.harness.session import Session
from orchestrator.results.journal import NODE as LAB
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.paths import LabPaths
from paxos.checker.order.happened_before import merge
from paxos.events import Event, decode, event_id_of
from tests.support.shifted_clock import nodes_shifted
from tests.support.thorough import if_thorough
from tests.support.web.event_order import mixed, page_merged


@pytest.fixture(scope="module")
def real_run(tmp_path_factory: pytest.TempPathFactory) -> list[Event]:
    """The merged log of local processes whose clocks were set back by ten seconds."""
    session = Session(LabPaths(tmp_path_factory.mktemp("lab")), silent=True)
    with nodes_shifted(0, -10, after=40):
        try:
            folder = session.run_and_print(
                plan_run(read_scenario(FOLDER / "partition.yaml"), "local", 5)
            ).folder
        finally:
            session.close()
    return [decode(row) for row in Path(folder, "events.jsonl").read_bytes().splitlines()]


class TestJavaScriptPort:
    """The merge order in Python and in the web UI."""

    @pytest.mark.parametrize("off_s", [0.05, -1800, *if_thorough(0, -0.05, 30, -30, 1800)])
    @pytest.mark.parametrize("of", ["all", "n2"])
    def test_real_log_is_merged_identically_despite_clock_skew(
        self, real_run: list[Event], off_s: float, of: str
    ) -> None:
        """This includes events under a microsecond apart, which a double cannot distinguish."""
        events = [
            {**event, "at_ns": event["at_ns"] + int(off_s * 1e9)}
            if event["node"] == of or (of == "all" and event["node"] != LAB)
            else event
            for event in real_run
        ]
        near = [{**event, "at_ns": events[0]["at_ns"] + event["at_ns"] % 200} for event in events]
        for log in (events, near):
            assert page_merged(mixed(log)) == [event_id_of(event) for event in merge(log)]
