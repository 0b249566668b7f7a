"""The arguments of the commands that add a message filter, such as ``drop`` and ``hold``.

The first argument is the filter's optional name. A word that looks like a node, a kind of message
or a number is never taken as the name, because the filter would then match every message. Such a
command is refused, with the command that was probably meant.
"""

import re
import shlex
from collections.abc import Mapping, Sequence
from enum import Enum, auto
from typing import Any, Final

from orchestrator.utils.errors import LabError
from paxos.scenario import model, shapes
from paxos.scenario.multi import actions
from paxos.scenario.shapes import Field
from paxos.scenario.verb import Verb

ONE_WAY: Final = "cut_one_way"
_KINDS: Final = frozenset({*model.MESSAGE_KINDS, *actions.MESSAGE_KINDS})
_NODE: Final = re.compile(rf"n\d+|{actions.LEADER}")
_LINK: Final = re.compile(r"(n\d+)(?:-|->|:|-to-)(n\d+)")
_NUMBER: Final = re.compile(r"\d*\.?\d+(?:%|ms|s|x)?")
_WHOLE_NUMBER: Final = re.compile(r"[+-]?\d{1,18}")

type _Fields = dict[str, Any]


class _Word(Enum):
    """What an argument looks like."""

    NAME = auto()
    NODES = auto()
    KINDS = auto()
    NUMBER = auto()


_DESCRIPTIONS: Final = {
    _Word.NODES: "a node",
    _Word.KINDS: "a kind of message",
    _Word.NUMBER: "a number",
}


def number_field(verb: Verb) -> Field | None:
    """Return the field that a filter's last argument gives, such as the percentage of ``drop``."""
    required = (field for field in verb.fields if field.default is shapes.REQUIRED)
    return next((field for field in required if field.name != "name"), None)


def read_filter(verb: Verb, arguments: Sequence[str], options: Mapping[str, Any]) -> _Fields:
    """Return the fields of a filter's step, from the command's arguments and options.

    Raises:
        LabError: the arguments do not fit the command.
    """
    words = list(arguments)
    fields: _Fields = {}
    if number := number_field(verb):
        if not _WHOLE_NUMBER.fullmatch(words[-1]):
            problem = f"{number.name.upper()} must be a whole number, not {words[-1]!r}"
            raise _refusal(verb, problem, arguments, options)
        fields[number.name] = int(words.pop())
    if verb.name == ONE_WAY and len(words) >= 2 and all(map(_is_end, words[-2:])):
        if options.keys() & {"from", "to"}:
            raise LabError("cut-one-way: give either FROM and TO, or --from and --to")
        fields["to"] = _end(words.pop())
        fields["from"] = _end(words.pop())
    if words:
        name, *extra = words
        look = _look_of(name)
        if look is not _Word.NAME and not _describes(name, {**fields, **options}):
            problem = f"{name!r} looks like {_DESCRIPTIONS[look]}, so it cannot name the filter"
            raise _refusal(verb, problem, arguments, options)
        if extra:
            raise _refusal(verb, f"unexpected argument {extra[0]!r}", arguments, options)
        fields = {"name": name, **fields}
    return {**fields, **options}


def _items(word: str) -> list[str]:
    return [item.strip() for item in word.lower().strip(",").split(",")]


def _look_of(word: str) -> _Word:
    items = _items(word)
    if all(map(_NODE.fullmatch, items)) or _LINK.fullmatch(word.lower()):
        return _Word.NODES
    if all(item in _KINDS or item.removesuffix("s") in _KINDS for item in items):
        return _Word.KINDS
    return _Word.NUMBER if _NUMBER.fullmatch(word) else _Word.NAME


def _describes(name: str, fields: Mapping[str, Any]) -> bool:
    """Return whether a name only describes the fields, as in ``hold accepts --kinds accept``."""
    name = name.lower()
    if _LINK.fullmatch(name):
        return fields.keys() >= {"from", "to"}
    return "kinds" in fields and name not in _KINDS and name.removesuffix("s") in _KINDS


def _is_end(word: str) -> bool:
    return word == shapes.ALL or all(map(_NODE.fullmatch, _items(word)))


def _end(word: str) -> str | list[str]:
    return word if word == shapes.ALL else _items(word)


# --- the command that was probably meant ----------------------------------------------


def _refusal(
    verb: Verb, problem: str, arguments: Sequence[str], options: Mapping[str, Any]
) -> LabError:
    command = verb.name.replace("_", "-")
    guesses = [f"`paxos-lab {command} {guess}`" for guess in _guesses(verb, arguments, options)]
    advice = f"`paxos-lab {command} --help` has an example."
    if guesses:
        advice = f"Did you mean {' or '.join(guesses)}?"
    if any(actions.LEADER in _items(word) for word in arguments):
        advice += " A filter needs a node's name; `status` shows which node is the leader."
    return LabError(f"{command}: {problem}. {advice}")


def _guesses(verb: Verb, arguments: Sequence[str], options: Mapping[str, Any]) -> list[str]:
    """Return each plausible command line, without the command. There may be none."""
    names, nodes, kinds, numbers = (
        [word for word in arguments if _look_of(word) is look] for look in _Word
    )
    if len(names) > 1:
        return []
    of_kinds: _Fields = {}
    if kinds:
        items = [item for word in kinds for item in _items(word)]
        of_kinds["kinds"] = [item if item in _KINDS else item.removesuffix("s") for item in items]
    return [
        _command_line(verb, names, {**amount, **of_kinds, **route, **options})
        for amount in _amounts(verb, numbers)
        for route in _routes(nodes, options)
    ]


def _routes(words: Sequence[str], options: Mapping[str, Any]) -> list[_Fields]:
    """Return the senders and receivers that the nodes among the arguments may stand for."""
    ends: list[str] = []
    for word in words:
        link = _LINK.fullmatch(word.lower())
        ends += link.groups() if link else [",".join(_items(word)).replace(actions.LEADER, "NODE")]
    free = [end for end in ("from", "to") if end not in options]
    given = [_text(options[end]) for end in ("from", "to") if end in options]
    match ends:
        case []:
            return [{}]
        case [node] if node in given:  # It only repeats an option, as in `hold n3 --to n3`.
            return [{}]
        case [node]:
            return [{end: node} for end in free] or [{}]
        case _:
            return [{"from": ends[0], "to": ",".join(ends[1:])}]


def _amounts(verb: Verb, words: Sequence[str]) -> list[_Fields]:
    """Return the fields that the numbers among the arguments may stand for."""
    amounts = [word.removesuffix("%").removesuffix("ms").removesuffix("x") for word in words]
    number = number_field(verb)
    if not all(amount.isdecimal() for amount in amounts):
        return []
    match verb.name, amounts:
        case _, []:
            return [{number.name: number.name.upper()} if number else {}]
        case _, [amount] if number:
            return [{number.name: amount}]
        case "delay", [least, most]:
            return [{"delay_ms": least, "delay_most_ms": most}]
        case "duplicate", [amount]:
            return [{"percent": amount}, *([{"copies": amount}] if len(amount) == 1 else [])]
        case _:
            return []


def _command_line(verb: Verb, names: Sequence[str], fields: _Fields) -> str:
    texts = {name: _text(value) for name, value in fields.items()}
    words = list(names)
    if number := number_field(verb):
        words.append(texts.pop(number.name))
    if verb.name == ONE_WAY and texts.keys() >= {"from", "to"}:
        words += [texts.pop("from"), texts.pop("to")]
    for name, text in texts.items():
        words += [f"--{name.replace('_', '-')}", text]
    return shlex.join(words)


def _text(value: object) -> str:
    return ",".join(value) if isinstance(value, list) else str(value)
