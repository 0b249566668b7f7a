"""Sentences that describe log events, built from the templates in ``catalogue.json``.

An event uses the first template whose ``when`` conditions all hold. A condition compares
a dotted field path with a literal, with ``null`` (the field is null or absent) or with
``"*"`` (the field is present and not null). In the text, ``{path}`` is replaced by that field.
``web/log/narration.js`` is the JavaScript port; tests check that both give the same sentences.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, Final

from paxos.events.event_format import CATALOGUE, LONG_VALUE_BYTES, Event, node_key
from paxos.events.multi.commands import binary_size, lease_text, txn_text
from paxos.events.multi.slots import slot_name
from paxos.events.wording import display_text

_PLACEHOLDER: Final = re.compile(r"\{([a-z_.]+)\}")
_CAPTION_PLACEHOLDER: Final = re.compile(r"\{([A-Za-z_]+)\}")
# Values are always quoted. They come from untrusted clients, and must not be able
# to imitate one of these sentences.
_QUOTED: Final = frozenset({"value", "wanted", "key"})
_SLOTS: Final = frozenset({"slot", "last"})


def level_of(event: Event) -> str:
    """Return an event's verbosity level: ``story``, ``detail`` or ``quiet``.

    The matching template can override the level of the event type.
    """
    level: str = _choice(event).get("level", CATALOGUE["events"][event["event"]]["level"])
    return level


def weight_of(event: Event) -> int:
    """Return an event's importance: decisive (3 or 2), preparatory (1) or routine (0)."""
    weight: int = _choice(event).get("weight", 0)
    return weight


def narrate(event: Event) -> str:
    """Return the sentence that describes one event, without markup."""
    return _PLACEHOLDER.sub(
        lambda placeholder: display_text(
            placeholder[1], show(placeholder[1], _at(event, placeholder[1]))
        ),
        _choice(event)["text"],
    )


def narrate_key_moment(kind: str, **facts: Any) -> str:
    """Return the caption of a key moment, which may span several events.

    Args:
        kind: one of the kinds in the catalogue's ``key_moments``.
        facts: the values for its templates. Numbers below ten are spelt out.
    """
    numbers = CATALOGUE["key_moments"]["numbers"]

    def shown(placeholder: re.Match[str]) -> str:
        name = placeholder[1]
        fact = facts[name.lower()]
        if not isinstance(fact, int):
            return show(name, fact)
        word = numbers[fact] if fact < len(numbers) else str(fact)
        return word if name.islower() else word.capitalize()

    entries = CATALOGUE["key_moments"]["kinds"][kind]
    fitting = (
        entry["text"]
        for entry in entries
        if all(
            facts.get(name) is not None if want == "*" else facts.get(name) == want
            for name, want in entry.get("when", {}).items()
        )
    )
    return _CAPTION_PLACEHOLDER.sub(shown, next(fitting))


def show(path: str, field: Any) -> str:
    """Format a field for a sentence. ``path`` determines whether it is quoted as a value."""
    if field is None:
        return "nothing"
    if path.rsplit(".", 1)[-1] in _QUOTED or (path == "expected" and not isinstance(field, int)):
        if isinstance(field, dict) and {"bytes", "sha256"} <= field.keys():
            return f"a value of {field['bytes']} bytes (sha256 {str(field['sha256'])[:8]}…)"
        if isinstance(field, dict) and "base64" in field:
            return f"binary data of {binary_size(field)} bytes"
        # Escape quotes so that the value cannot end its quotation. Use `str`, because an
        # untrusted log can hold any type in nested state that the schema does not check.
        return "'" + _printable(str(field).replace("\\", "\\\\").replace("'", "\\'")) + "'"
    if path in {"commands", "results"} and isinstance(field, list):
        return _batch(path, field)
    if path == "txn" and isinstance(field, dict):
        return _printable(txn_text(field, _command_value, " = "))
    if field == []:
        return "nobody"
    if isinstance(field, list):
        names = [str(name) for name in field]
        return names[0] if len(names) == 1 else ", ".join(names[:-1]) + " and " + names[-1]
    is_slot = path in _SLOTS and isinstance(field, int)
    return slot_name(field) if is_slot else _printable(str(field))


def _batch(path: str, entries: list[Event]) -> str:
    """Describe the first of a list of Multi-Paxos commands or results, and count the others."""
    if not entries:
        return "nothing"
    first = entries[0]
    if path == "results":
        text = f"{show('status', first.get('status'))} at revision {first.get('revision')}"
        text += " (the stored result of an earlier attempt)" if first.get("repeated") else ""
    elif "txn" in first:
        text = show("txn", first["txn"])
    elif on_lease := lease_text(first):
        text = _printable(on_lease)
    else:
        text = f"{show('op', first.get('op'))} {show('key', first.get('key'))}"
        text += f" = {_command_value(first['value'])}" if "value" in first else ""
    return text if len(entries) == 1 else f"{text} and {len(entries) - 1} more"


def _command_value(value: Any) -> str:
    """Quote a command's value, or give only its size if it is long."""
    size = len(value.encode("utf-8", "surrogatepass")) if isinstance(value, str) else 0
    return f"a value of {size} bytes" if size > LONG_VALUE_BYTES else show("value", value)


def _printable(text: str) -> str:
    """Replace newlines and control characters, so that the text is safe for a terminal."""
    return "".join(c if c.isprintable() else "\N{REPLACEMENT CHARACTER}" for c in text)


@dataclass(frozen=True, slots=True)
class Bundle:
    """Consecutive events that differ only in one node, described by a single sentence.

    ``events`` are in log order. ``text`` is their :func:`narrate` sentence, with the
    differing field (the catalogue's ``bundle``) shown as a list.
    """

    events: tuple[Event, ...]
    text: str


def bundled(events: Iterable[Event]) -> Iterator[Bundle]:
    """Group the consecutive events of each broadcast, such as five ``prepare_sent``."""
    run: list[Event] = []
    for event in events:
        if run and not _same_fan_out(run[-1], event):
            yield _bundle(run)
            run = []
        run.append(event)
    if run:
        yield _bundle(run)


def _same_fan_out(first: Event, second: Event) -> bool:
    field = CATALOGUE["events"][first["event"]].get("bundle")
    if field is None or first["event"] != second["event"]:
        return False
    # A broadcast goes in ascending node order, so a lower or equal node starts a new broadcast.
    if node_key(first[field]) >= node_key(second[field]):
        return False
    # `message` differs because each event refers to its own send event.
    own = {field, "seq", "at_ns", "message"}
    return {k: v for k, v in first.items() if k not in own} == {
        k: v for k, v in second.items() if k not in own
    }


def _choice(event: Event) -> dict[str, Any]:
    choices: list[dict[str, Any]] = CATALOGUE["events"][event["event"]]["say"]
    for choice in choices:
        if all(_fits(_at(event, path), want) for path, want in choice.get("when", {}).items()):
            return choice
    raise AssertionError(f"{event['event']} has no sentence without a condition")


def _bundle(run: list[Event]) -> Bundle:
    if len(run) == 1:
        return Bundle((run[0],), narrate(run[0]))
    field = CATALOGUE["events"][run[0]["event"]]["bundle"]
    joined = dict(run[0])
    joined[field] = [event[field] for event in run]
    return Bundle(tuple(run), narrate(joined))


def _at(event: Any, path: str) -> Any:
    for name in path.split("."):
        if not isinstance(event, dict) or name not in event:
            return None
        event = event[name]
    return event


def _fits(field: Any, want: Any) -> bool:
    if want == "*":
        return field is not None
    return type(field) is type(want) and field == want
