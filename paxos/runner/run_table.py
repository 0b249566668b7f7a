"""The content of ``run.json``, as described in ``docs/reference/stored-formats.md``."""

from collections.abc import Iterable, Mapping
from typing import Any, Final

from paxos.events import Event
from paxos.events.election import OtherElection, election_field
from paxos.events.quorums import sizes_field
from paxos.protocols import ProtocolName, protocol_info
from paxos.version import VERSION
from paxos.worlds import WorldName

SCHEMA_VERSION: Final = 1

_Pieces = Mapping[str, Iterable[Mapping[str, int | None]]]


def run_table(
    *,
    run: str,
    scenario: str,
    title: str,
    world: WorldName,
    members: Iterable[str],
    instances: Mapping[str, int],
    pieces: _Pieces,
    settings: Mapping[str, Mapping[str, Any]],
    variant: str | None,
    protocol: ProtocolName,
    guests: Iterable[str] = (),
    quorums: tuple[int, int] | None = None,
    election: OtherElection | None = None,
) -> dict[str, Any]:
    """Return the content of ``run.json``."""
    return {
        "v": SCHEMA_VERSION,
        "lab_version": VERSION,
        "run": run,
        "scenario": scenario,
        "title": title,
        "world": str(world),
        "members": list(members),
        "guests": list(guests),
        # Copy, because a live run's checker reads these while its controller writes them.
        "instances": dict(instances),
        "pieces": {node: list(ranges) for node, ranges in dict(pieces).items()},
        "settings": settings,
        "variant": variant,
        **sizes_field(quorums),
        **election_field(election),
        **protocol_info(protocol).json_fields,
    }


def table_from_event(started: Event, pieces: _Pieces) -> dict[str, Any]:
    """Return the content of ``run.json`` for a run without guests, from its ``run_started``."""
    names = ("run", "scenario", "title", "members", "instances", "settings")
    return run_table(
        **{name: started[name] for name in names},
        world=WorldName(started["world"]),
        pieces=pieces,
        variant=started.get("variant"),
        protocol=ProtocolName(started.get("protocol", ProtocolName.SINGLE)),
        quorums=started.get("quorums"),
    )
