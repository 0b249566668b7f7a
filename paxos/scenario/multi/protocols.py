"""The steps of each protocol. Both have the same faults; Multi-Paxos uses slots for instances."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final

from paxos.protocols import ProtocolName
from paxos.scenario import contents, shapes, verbs
from paxos.scenario.multi import actions, fields, leader
from paxos.scenario.multi.verbs import MULTI_VERBS
from paxos.scenario.shapes import Field
from paxos.scenario.verb import Button, Input, Option, Place, Role, Verb

_REPLACEMENTS: Final = {
    "propose": "put, get, delete or cas",
    "learned": "applied",
    "measure": "workload",
    "next_round": "fire with the election timer",
}
"""The steps that only single-decree Paxos has, and what Multi-Paxos offers instead."""

AUTOMATIC: Final = Verb(
    "automatic",
    Role.MANUAL,
    "Return to automatic delivery.",
    Field("on", shapes.BOOLEAN, "Always true."),
    template="switch to automatic delivery",
    button=Button(
        "all",
        "Automatic delivery",
        "The pending messages are delivered, and timers fire by themselves again.",
    ),
    manual=True,
    only=(Place.RECIPE,),
)
"""The opposite of ``by_hand``, which only a Multi-Paxos recipe has."""

_KIND_OPTIONS: Final = tuple(Option(kind, kind) for kind in actions.MESSAGE_KINDS)
_SETTING_LABELS: Final = {
    "election_timeout_ms": "Election timeout (ms)",
    "resend_interval_ms": "Resend interval (ms)",
    "window_slot_count": "Slots in flight",
    "batch_command_count": "Commands per slot",
    "checkpoint_slot_count": "Slots per checkpoint",
}


def _field_for_multi(field: Field) -> Field:
    if field.name == "instance":
        return Field("slot", fields.SLOT, "Match only this slot (default: any).", None)
    if field.name == "kinds":
        return replace(field, shape=fields.KINDS)
    return field


def _accepting_leader(verb: Verb) -> Verb:
    (target,) = verb.fields
    shape = leader.TARGETS if target.shape.many else leader.ISOLATED
    return replace(verb, content=replace(target, shape=shape))


def _button_for_multi(verb: Verb) -> Button | None:
    """Return a step's button, with the settings, message kinds and slots of Multi-Paxos."""
    if verb.button is None:
        return None
    if verb.name == "configure":
        help_texts = {field.name: field.help for field in fields.SETTINGS.fields}
        inputs = [
            Input(name, label, blank="as it is", hint=help_texts[name])
            for name, label in _SETTING_LABELS.items()
        ]
    else:
        inputs = [
            replace(control, options=_KIND_OPTIONS)
            if control.field in {"kind", "kinds"}
            else control
            for control in verb.button.inputs
        ]
    if verb.button.group == "rule":
        inputs.append(Input("slot", "Slot", blank="any"))
    return replace(verb.button, inputs=tuple(inputs))


def _for_multi(verb: Verb) -> Verb:
    """Return the Multi-Paxos form of a step that both protocols have."""
    names = {field.name for field in verb.fields}
    multi_fields = [_field_for_multi(field) for field in verb.fields]
    verb = replace(verb, button=_button_for_multi(verb))
    if "instance" in names and verb.name != "fire":
        verb = replace(verb, template=verb.template + "[ in slot {slot}]")
    if verb.name in actions.LEADER_VERBS:
        return _accepting_leader(verb)
    match verb.name:
        case "await":
            return replace(verb, help="Wait for background requests, workloads and replacements.")
        case "configure":
            return replace(verb, content=replace(multi_fields[0], shape=fields.SETTINGS))
        case "deliver":
            return replace(verb, content=fields.MESSAGE)
        case "fire":
            timer = Field("timer", shapes.choice(actions.TIMERS), "The kind of timer.")
            help_text = (
                "Fire a node's timer. If it is the election timer and is not set, the node starts "
                "phase 1, unless it is a leader or does not vote."
            )
            return replace(verb, help=help_text, content=shapes.record(multi_fields[0], timer))
        case "failpoint":
            return replace(verb, content=shapes.record(*multi_fields), fixed={"instance": ""})
        case "release":
            needs = verb.shape.schema["dependencies"]
            shape = shapes.record(*multi_fields, check=contents.check_release, dependencies=needs)
            return replace(verb, content=shape)
        case _ if "kinds" in names:
            return replace(verb, content=shapes.record(*multi_fields, check=contents.check_delay))
        case _:
            return verb


_VERBS: Final = {
    ProtocolName.SINGLE: verbs.VERBS,
    ProtocolName.MULTI: MULTI_VERBS
    | {name: _for_multi(verb) for name, verb in verbs.VERBS.items() if name not in _REPLACEMENTS}
    | {AUTOMATIC.name: AUTOMATIC},
}


def verbs_of(protocol: ProtocolName, place: Place | None = None) -> Mapping[str, Verb]:
    """Return a protocol's steps by name: all of them, or those that a context allows."""
    verbs_by_name = _VERBS[protocol]
    return {
        name: verb for name, verb in verbs_by_name.items() if place is None or place in verb.places
    }


def page_verbs() -> list[dict[str, Any]]:
    """Return the contents of ``verbs.json``: the steps of both protocols, except the waits.

    An entry lists its ``protocols``. A step that differs between them has an entry for each.
    """
    entries: list[dict[str, Any]] = []
    for name in {**MULTI_VERBS, **verbs.VERBS, **_VERBS[ProtocolName.MULTI]}:
        forms = {
            protocol: verbs_by_name[name].as_json()
            for protocol, verbs_by_name in _VERBS.items()
            if name in verbs_by_name and verbs_by_name[name].role is not Role.WAITS
        }
        for protocol, form in forms.items():
            protocols = [other for other in forms if forms[other] == form]
            if protocol == protocols[0]:
                entries.append({**form, "protocols": protocols})
    return entries


def wrong_protocol(verb: object, protocol: ProtocolName) -> str | None:
    """Return the reason to refuse a step that belongs to the other protocol, or ``None``."""
    if protocol == ProtocolName.MULTI and verb in _REPLACEMENTS:
        return f"{verb} is for single-decree Paxos; in Multi-Paxos use {_REPLACEMENTS[str(verb)]}"
    if protocol == ProtocolName.SINGLE and verb in MULTI_VERBS:
        return f"{verb} needs Multi-Paxos (`protocol: multi`), but this is single-decree Paxos"
    return None
