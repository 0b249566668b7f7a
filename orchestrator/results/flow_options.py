"""The key ``flow`` of ``run.json``: what a run's message flow needs from its scenario."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Self

from orchestrator.utils.errors import LabError
from orchestrator.utils.json_io import object_in
from paxos.events import Event, event_id_of
from paxos.runner.run import RunRecord
from paxos.scenario import IndexedEvents


@dataclass(frozen=True, slots=True)
class FlowOptions:
    """The options of a message flow. The defaults are for a run that stores none.

    Attributes:
        manual: whether only the scenario's steps delivered messages.
        instances: the instances that the scenario names, unlike those that it only measures.
        events: the IDs of the events that match the scenario's ``show``.
    """

    manual: bool = False
    instances: list[int] = field(default_factory=list)
    events: list[str] = field(default_factory=list)

    @classmethod
    def of(cls, record: RunRecord, events: Sequence[Event]) -> Self:
        """Return the options of a finished run, given its events in merged order."""
        scenario = record.scenario
        log = IndexedEvents(record.instances)
        log.extend(events if scenario.show else ())
        shown = [event_id_of(e) for patterns in scenario.show for e in log.find(patterns) or ()]
        return cls(scenario.manual, [record.instances[name] for name in scenario.instances], shown)

    @classmethod
    def read(cls, folder: Path) -> Self:
        """Read the options of a run directory."""
        path = folder / "run.json"
        match object_in(path).get("flow"):
            case None:
                return cls()
            case {"manual": bool(manual), "instances": [*instances], "events": [*events]} if all(
                isinstance(entry, int | str) for entry in instances + events
            ):
                return cls(manual, instances, events)
            case _:
                raise LabError(f"{path} has an invalid key 'flow'; remove that key")
