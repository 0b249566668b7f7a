"""What the tests of the explorer share: models by their bounds, and variants as it takes them."""

import json
from dataclasses import replace
from functools import lru_cache

from paxos.explorer import Accused, Explored, Model, explore
from paxos.explorer.plain import PlainSearch
from paxos.explorer.schedule import steps
from paxos.explorer.tables import Tables
from paxos.protocol import Settings
from paxos.variants import Size, load


def accused_of(name: str | None) -> Accused:
    """The correct protocol, or a broken variant by its name."""
    if name is None:
        return Accused()
    variant = load(name)
    settings = replace(Settings(own_ballots=False), **variant.settings)
    return Accused(variant.roles, settings, variant.keeping.faults, name)


def model_of(size: Size, *, whole_steps: bool = True) -> Model:
    """The model of a size at which the gallery says something."""
    return Model(
        size.nodes,
        size.proposing,
        size.values,
        size.ballots,
        size.crashes,
        size.disk_faults,
        whole_steps,
    )


@lru_cache(maxsize=16)
def explored(model: Model, variant: str | None = None) -> Explored:
    """What the engine with numpy finds when it visits every state."""
    return explore(model, accused_of(variant), engine="arrays")


def all_told() -> str:
    """All that both engines say of one model, the schedules move by move, as JSON."""
    told: list[object] = []
    for engine in ("plain", "arrays"):
        model, accused = Model(1, 1, 2, 2, crashes=1, whole_steps=True), accused_of("number-reused")
        found = explore(model, accused, engine=engine)
        told.append([found.distinct, found.progress.generated, found.call_count, found.verdicts])
        told.append({name: steps(found.traces[name], model, accused) for name in found.traces})
    return json.dumps(told)


@lru_cache(maxsize=4)
def visited(model: Model, variant: str | None = None) -> PlainSearch:
    """The plain engine after it has visited every state: they are in its ``reached``."""
    search = PlainSearch(Tables(model, accused_of(variant)))
    assert search.run((), 10**6, None).complete
    return search
