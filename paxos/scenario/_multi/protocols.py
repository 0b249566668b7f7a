"""The steps of each protocol. Both have the same faults; Multi-Paxos uses slots for instances."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from paxos.scenario import contents, shapes, verbs
from paxos.scenario._multi import actions, fields
from paxos.scenario._multi.actions import MULTI, SINGLE
from paxos.scenario._multi.verbs import OWN_VERBS
from paxos.scenario.shapes import Field
from paxos.scenario.verb import Place, Verb

_REPLACEMENTS: Final = {
    "propose": "put, get, delete or cas",
    "learned": "applied",
    "measure": "workload",
}
"""The steps that only single-decree Paxos has, and what Multi-Paxos offers instead."""


def _field_for_multi(one: Field) -> Field:
    if one.name == "instance":
        return Field("slot", fields.SLOT, "Match only this slot (default: any).", None)
    if one.name == "kinds":
        return replace(one, shape=fields.KINDS)
    return one


def _for_multi(verb: Verb) -> Verb:
    """Return the Multi-Paxos form of a step that both protocols have."""
    names = {one.name for one in verb.fields}
    own = [_field_for_multi(one) for one in verb.fields]
    match verb.name:
        case "await":
            return replace(verb, help="Wait for background requests, workloads and replacements.")
        case "configure":
            return replace(verb, content=replace(own[0], shape=fields.SETTINGS))
        case "deliver":
            return replace(verb, content=fields.MESSAGE)
        case "fire":
            timer = Field("timer", shapes.choice(actions.TIMERS), "The kind of timer.")
            return replace(verb, content=shapes.record(own[0], timer))
        case "failpoint":
            return replace(verb, content=shapes.record(*own), fixed={"instance": ""})
        case "release":
            needs = verb.shape.schema["dependencies"]
            shape = shapes.record(*own, check=contents.check_release, dependencies=needs)
            return replace(verb, content=shape)
        case _ if "kinds" in names:
            return replace(verb, content=shapes.record(*own, check=contents.check_delay))
        case _:
            return verb


_VERBS: Final = {
    SINGLE: verbs.VERBS,
    MULTI: OWN_VERBS
    | {
        name: _for_multi(verb)
        for name, verb in verbs.VERBS.items()
        if name not in _REPLACEMENTS and verb.places != (Place.RECIPE,)
    },
}


def verbs_of(protocol: str, place: Place | None = None) -> Mapping[str, Verb]:
    """Return a protocol's steps by name: all of them, or those that a context allows."""
    table = _VERBS[protocol]
    return {name: verb for name, verb in table.items() if place is None or place in verb.places}


def wrong_protocol(verb: object, protocol: str) -> str | None:
    """Return the reason to refuse a step that belongs to the other protocol, or ``None``."""
    if protocol == MULTI and verb in _REPLACEMENTS:
        return f"{verb} is for single-decree Paxos; in Multi-Paxos use {_REPLACEMENTS[str(verb)]}"
    if protocol == SINGLE and verb in OWN_VERBS:
        return f"{verb} needs Multi-Paxos (`protocol: multi`), but this is single-decree Paxos"
    return None
