"""Typed access to plain data from YAML or JSON, with errors that carry their location.

Every accessor raises :class:`ScenarioError` if the data does not have the requested type.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from difflib import get_close_matches
from typing import Any, Final

from paxos.limits import MAX_ERROR_COUNT
from paxos.protocols import ProtocolName
from paxos.scenario.multi.actions import LEADER, LEADER_VERBS

Path = tuple[str | int, ...]

_SYNONYMS: Final = {
    "chosen": "learned",
    "crash": "kill",
    "from": "source",
    "name": "title",
    "node": "at",
    "source": "from",
    "success": "ok",
}
"""Maps words that users often write to this format's names. A spelling check would miss these."""


class ScenarioError(ValueError):
    """A mistake in a scenario.

    Attributes:
        path: the keys and list indexes that lead to the mistake.
        reason: what is wrong and how to fix it.
        others: the other mistakes in the same data.
    """

    def __init__(self, path: Path, reason: str) -> None:
        self.path = path
        self.reason = reason
        self.others: tuple[ScenarioError, ...] = ()
        super().__init__(f"{dotted(path)}: {reason}")


class NoTextError(ScenarioError):
    """A string was expected.

    If the value is a number, the YAML loader can retry with the number's text as it was written.
    """


class _NumberError(NoTextError):
    """A string was expected, but a number was found."""


class NotManualError(ScenarioError):
    """A step needs ``manual: true``. This is reported once, however many steps need it."""


class Errors:
    """A collector that lets parsing continue, so that all mistakes are reported together."""

    def __init__(self) -> None:
        self._errors: dict[object, ScenarioError] = {}
        self._mistake_count = 0

    def __bool__(self) -> bool:
        return bool(self._errors)

    def _is_full(self) -> bool:
        """Return whether there are so many mistakes that looking for more is a waste of time."""
        return self._mistake_count >= MAX_ERROR_COUNT

    def add(self, error: ScenarioError) -> None:
        """Record an error and its ``others``, without duplicates."""
        for err in (error, *error.others):
            key = NotManualError if isinstance(err, NotManualError) else (err.path, err.reason)
            # A number in place of a string does not count towards the limit on mistakes. The
            # YAML loader converts such numbers to strings, so it needs the complete list.
            if key not in self._errors and not isinstance(err, _NumberError):
                self._mistake_count += 1
            self._errors.setdefault(key, err)
        error.others = ()

    @contextmanager
    def collecting(self) -> Iterator[None]:
        """Record a ``ScenarioError`` from the block instead of propagating it."""
        try:
            yield
        except ScenarioError as error:
            self.add(error)

    def raise_any(self) -> None:
        """Raise the first recorded error, if any, with the rest as its ``others``."""
        if self._errors:
            first, *others = self._errors.values()
            first.others = tuple(others)
            raise first


def closest(word: object, valid_names: Iterable[str]) -> str | None:
    """Return the valid name that ``word`` most likely misspells, ignoring case."""
    by_lower = {name.lower(): name for name in sorted(valid_names)}
    typo = str(word)[:100].lower()
    # Node names are too short for fuzzy matching, so rewrite "node 3" to "n3".
    typo = re.sub(r"^node[ _-]?(?=\d)", "n", typo)
    if typo not in by_lower and _SYNONYMS.get(typo) in by_lower:
        typo = _SYNONYMS[typo]
    matches = get_close_matches(typo, by_lower, 1, cutoff=0.65)
    return by_lower[matches[0]] if matches else None


def hint(word: object, valid_names: Iterable[str], *, fall_back_to_all: bool = False) -> str:
    """Return a suffix such as "; did you mean kill?". ``fall_back_to_all`` falls back to all choices."""
    choices = list(valid_names)
    if correction := closest(word, choices):
        return f"; did you mean {correction}?"
    return f"; choose from {', '.join(choices)}" if fall_back_to_all and choices else ""


def dotted(path: Path) -> str:
    """Format a path, for example ``steps[2].propose.at``."""
    text = ""
    for part in path:
        text += f"[{part}]" if isinstance(part, int) else f".{part}" if text else part
    return text or "the file"


@dataclass(frozen=True, slots=True)
class DataNode:
    """A value in the data, with the path that leads to it."""

    data: Any
    path: Path = ()

    def error(self, reason: str) -> ScenarioError:
        """Return an error located at this value."""
        return ScenarioError(self.path, reason)

    def fields(self, *valid_names: str) -> Fields:
        """Return the data as a mapping that has only the ``known`` keys."""
        errors = Errors()
        fields = self.corrected_fields(valid_names, errors)
        errors.raise_any()
        return fields

    def corrected_fields(
        self,
        valid_names: tuple[str, ...],
        errors: Errors,
        guess: Callable[[DataNode], str | None] = lambda _: None,
    ) -> Fields:
        """Like :meth:`fields`, but record each unknown key as an error and try to correct it.

        A misspelt key then causes one error, and no second one for a missing field. If the
        spelling suggests nothing, ``guess`` can infer the field from the key's value.
        """
        if not isinstance(self.data, Mapping):
            raise self.error(f"this must be a mapping with fields from {', '.join(valid_names)}")
        data = {key: entry for key, entry in self.data.items() if key in valid_names}
        spelled = {}
        for key in (key for key in self.data if key not in valid_names):
            if errors._is_full():
                break
            child = self.at(key)
            unused_names = [name for name in valid_names if name not in data]
            word, colon, rest = str(key).partition(":")
            correction = closest(word, unused_names) or guess(child)
            advice = f"valid fields: {', '.join(valid_names)}"
            if child.data is None and data:
                advice += " (within {braces}, a string with a comma needs quotes)"
            if correction is not None and correction in unused_names:
                data[correction] = child.data
                spelled[correction] = str(key)
                advice = f"did you mean {correction}?"
                if colon and child.data is None:
                    data[correction] = int(rest) if re.fullmatch(r"\d{1,9}", rest) else rest
                    advice = "add a space after the colon"
            errors.add(child.error(f"there is no field {key!r} here; {advice}"))
        return Fields(data, self.path, spelled)

    def at(self, key: object) -> DataNode:
        """Return the value under a key. Its ``data`` is ``None`` if the key is missing."""
        data = self.data.get(key) if isinstance(self.data, Mapping) else None
        return DataNode(data, (*self.path, str(key)))

    def words(self) -> set[str]:
        """Return every word in the keys and values. In invalid data, any word may be a name."""
        if isinstance(self.data, Mapping):
            return DataNode([*self.data, *self.data.values()]).words()
        if isinstance(self.data, list):
            return {word for entry in self.items() for word in entry.words()}
        return {str(self.data).strip(), *re.findall(r"[\w-]+", str(self.data))}

    def each(self, read: Callable[[DataNode], Any]) -> tuple[Any, ...]:
        """Parse every entry of a list, continuing after an invalid one."""
        errors = Errors()
        parsed = []
        for entry in self.items():
            with errors.collecting():
                parsed.append(read(entry))
            if errors._is_full():
                break
        errors.raise_any()
        return tuple(parsed)

    def items(self) -> Iterator[DataNode]:
        """Yield the entries of a list."""
        if not isinstance(self.data, list):
            raise self.error("this must be a list: [a, b], or lines that begin with `- `")
        for position, entry in enumerate(self.data):
            yield DataNode(entry, (*self.path, position))

    def text(self, *, among: tuple[str, ...] = ()) -> str:
        """Return the data as a non-empty string, which must be in ``among`` if that is given."""
        if not isinstance(self.data, str) or not self.data.strip():
            actual = "but it is empty" if self.data is None else f"not {self.data!r}"
            mistake = _NumberError if isinstance(self.data, int | float) else NoTextError
            raise mistake(self.path, f"this must be a string, {actual}")
        if among and self.data not in among:
            advice = hint(self.data, among)
            if "," in self.data:
                advice = "; put a list in [brackets]"
            raise self.error(f"{self.data!r} is not one of {', '.join(among)}{advice}")
        try:
            self.data.encode()
        except UnicodeEncodeError as error:
            raise self.error(
                f"{self.data!r} contains a lone Unicode surrogate, which cannot be logged"
            ) from error
        return self.data.strip()

    def integer(self, minimum: int, maximum: int) -> int:
        """Return the data as an integer within inclusive bounds."""
        if not isinstance(self.data, int) or isinstance(self.data, bool):
            raise self.error(f"this must be a whole number, not {self.data!r}")
        if not minimum <= self.data <= maximum:
            raise self.error(f"{self.data} is out of range ({minimum} to {maximum})")
        return self.data

    def boolean(self) -> bool:
        """Return the data as a boolean."""
        if not isinstance(self.data, bool):
            raise self.error(f"this must be true or false, not {self.data!r}")
        return self.data

    def texts(self, *, among: tuple[str, ...] = ()) -> tuple[str, ...]:
        """Return one string or a non-empty list of strings as a tuple."""
        if isinstance(self.data, list):
            strings = self.each(lambda entry: entry.text(among=among))
            if not strings:
                raise self.error("this list is empty")
            return strings
        return (self.text(among=among),)


@dataclass(frozen=True, slots=True)
class Fields:
    """A mapping with validated keys. ``spelled`` has the original form of corrected keys."""

    data: Mapping[Any, Any]
    path: Path
    spelled: Mapping[str, str] = field(default_factory=dict)

    def __contains__(self, name: str) -> bool:
        return name in self.data

    def __getitem__(self, name: str) -> DataNode:
        """Return a required field."""
        if name not in self:
            raise self.error(f"{name!r} is missing")
        return DataNode(self.data[name], (*self.path, self.spelled.get(name, name)))

    def error(self, reason: str) -> ScenarioError:
        """Return an error located at the mapping itself."""
        return ScenarioError(self.path, reason)

    def text(self, name: str, default: str = "") -> str:
        """Return a string field, or the default if it is missing."""
        return self[name].text() if name in self else default

    def integer(self, name: str, default: int, minimum: int, maximum: int) -> int:
        """Return an integer field, or the default if it is missing."""
        return self[name].integer(minimum, maximum) if name in self else default

    def boolean(self, name: str, *, default: bool) -> bool:
        """Return a boolean field, or the default if it is missing."""
        return self[name].boolean() if name in self else default

    def texts(self, name: str, *, among: tuple[str, ...] = ()) -> tuple[str, ...]:
        """Return a field of one or more strings, or an empty tuple if it is missing."""
        return self[name].texts(among=among) if name in self else ()


@dataclass(frozen=True, slots=True)
class Names:
    """The nodes and instances to which a file may refer, and whether delivery is manual."""

    members: tuple[str, ...]
    instances: tuple[str, ...]
    manual: bool = False
    protocol: ProtocolName = field(default=ProtocolName.SINGLE, kw_only=True)

    def node(self, node: DataNode) -> str:
        """Parse the name of one node."""
        if node.data == LEADER:
            reason = "only Multi-Paxos has a leader, but this is single-decree Paxos"
            if self.protocol == ProtocolName.MULTI:
                reason = f"leader is a target only of {', '.join(LEADER_VERBS)}"
            raise node.error(f"{reason}; name one of {', '.join(self.members)}")
        return node.text(among=self.members)

    def nodes(self, fields: Fields, name: str) -> tuple[str, ...]:
        """Parse node names. ``all`` and a missing field both give an empty tuple."""
        if name not in fields or fields[name].data == "all":
            return ()
        return fields[name].texts(among=self.members)

    def instance(self, fields: Fields) -> str:
        """Return the named instance, or the first one by default."""
        if "instance" not in fields:
            return self.instances[0]
        return fields["instance"].text(among=self.instances)
