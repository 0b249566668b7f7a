"""Reading plain data (of YAML or JSON) with errors that know their place.

Whatever finds the data to be other than it asks for raises a :class:`ScenarioError`.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from difflib import get_close_matches
from typing import Any, Final

Path = tuple[str | int, ...]

_OUR_WORDS: Final = {
    "chosen": "learned",
    "crash": "kill",
    "from": "source",
    "name": "title",
    "node": "at",
    "source": "from",
    "success": "ok",
}
"""What people write, and what it is called here, where no spelling would tell."""


class ScenarioError(ValueError):
    """A scenario that cannot be read.

    Attributes:
        path: the keys and positions that lead to the fault.
        reason: what is wrong there, and what would be right.
        others: what else is wrong in the same data.
    """

    def __init__(self, path: Path, reason: str) -> None:
        self.path = path
        self.reason = reason
        self.others: tuple[ScenarioError, ...] = ()
        super().__init__(f"{dotted(path)}: {reason}")


class NoTextError(ScenarioError):
    """A text must stand here. Who knows how a number was spelled there may take it for one."""


class NotManualError(ScenarioError):
    """`manual: true` is missing: one mistake, however many steps need it."""


class Errors:
    """Gathers what is wrong, so that reading goes on and all is told at once."""

    def __init__(self) -> None:
        self._found: dict[object, ScenarioError] = {}

    def __bool__(self) -> bool:
        return bool(self._found)

    def add(self, error: ScenarioError) -> None:
        """Keep an error and those that it brings, each once."""
        for one in (error, *error.others):
            key = NotManualError if isinstance(one, NotManualError) else (one.path, one.reason)
            self._found.setdefault(key, one)
        error.others = ()

    @contextmanager
    def kept(self) -> Iterator[None]:
        """An error ends this block and nothing else."""
        try:
            yield
        except ScenarioError as error:
            self.add(error)

    def raise_any(self) -> None:
        """Raise the first, which brings the others."""
        if self._found:
            first, *others = self._found.values()
            first.others = tuple(others)
            raise first


def closest(word: object, known: Iterable[str]) -> str | None:
    """The known word of which this is most likely a slip; capitals don't count."""
    by_lower = {one.lower(): one for one in sorted(known)}
    slip = str(word)[:100].lower()
    # Nodes have names too short to be like anything: "node 3" is told by its number.
    slip = re.sub(r"^node[ _-]?(?=\d)", "n", slip)
    if slip not in by_lower and _OUR_WORDS.get(slip) in by_lower:
        slip = _OUR_WORDS[slip]
    close = get_close_matches(slip, by_lower, 1, cutoff=0.65)
    return by_lower[close[0]] if close else None


def hint(word: object, known: Iterable[str], *, else_all: bool = False) -> str:
    """The end of a reason: "; did you mean kill?", else perhaps all that there are."""
    words = list(known)
    if meant := closest(word, words):
        return f"; did you mean {meant}?"
    return f"; choose from {', '.join(words)}" if else_all and words else ""


def dotted(path: Path) -> str:
    """A path as it is written: ``steps[2].propose.at``."""
    text = ""
    for part in path:
        text += f"[{part}]" if isinstance(part, int) else f".{part}" if text else part
    return text or "the file"


@dataclass(frozen=True, slots=True)
class DataNode:
    """One place in the data, and how it was reached."""

    data: Any
    path: Path = ()

    def error(self, reason: str) -> ScenarioError:
        """The fault that is here."""
        return ScenarioError(self.path, reason)

    def fields(self, *known: str) -> "Fields":
        """The data as a mapping with no other keys than these."""
        errors = Errors()
        fields = self.fields_as_meant(known, errors)
        errors.raise_any()
        return fields

    def fields_as_meant(
        self,
        known: tuple[str, ...],
        errors: Errors,
        guess: Callable[["DataNode"], str | None] = lambda _: None,
    ) -> "Fields":
        """The same, but another key is kept as an error, and read as the one that was meant.

        So a slip is one error, and no field is missing because of it. Where the spelling
        does not tell what was meant, ``guess`` may, from what stands behind the key.
        """
        if not isinstance(self.data, Mapping):
            raise self.error(f"this must be a mapping with fields from {', '.join(known)}")
        data = {key: entry for key, entry in self.data.items() if key in known}
        spelled = {}
        for key in (key for key in self.data if key not in known):
            place = self.at(key)
            free = [name for name in known if name not in data]
            word, colon, rest = str(key).partition(":")
            meant = closest(word, free) or guess(place)
            advice = f"valid fields: {', '.join(known)}"
            if place.data is None and data:
                advice += " (within {braces}, a string with a comma needs quotes)"
            if meant is not None and meant in free:
                data[meant], spelled[meant] = place.data, str(key)
                advice = f"did you mean {meant}?"
                if colon and place.data is None:
                    data[meant] = int(rest) if re.fullmatch(r"\d{1,9}", rest) else rest
                    advice = "add a space after the colon"
            errors.add(place.error(f"there is no field {key!r} here; {advice}"))
        return Fields(data, self.path, spelled)

    def at(self, key: object) -> "DataNode":
        """What a mapping has under a key; its data is ``None`` where there is nothing."""
        data = self.data.get(key) if isinstance(self.data, Mapping) else None
        return DataNode(data, (*self.path, str(key)))

    def words(self) -> set[str]:
        """Every text in the data, keys too: all that it may name, however wrong it is."""
        if isinstance(self.data, Mapping):
            return DataNode([*self.data, *self.data.values()]).words()
        if isinstance(self.data, list):
            return {word for entry in self.items() for word in entry.words()}
        return {str(self.data).strip(), *re.findall(r"[\w-]+", str(self.data))}

    def each(self, read: Callable[["DataNode"], Any]) -> tuple[Any, ...]:
        """Read every entry of a list, also behind one that is wrong."""
        errors, found = Errors(), []
        for entry in self.items():
            with errors.kept():
                found.append(read(entry))
        errors.raise_any()
        return tuple(found)

    def items(self) -> Iterator["DataNode"]:
        """The entries of a list."""
        if not isinstance(self.data, list):
            raise self.error("this must be a list: [a, b], or lines that begin with `- `")
        for position, entry in enumerate(self.data):
            yield DataNode(entry, (*self.path, position))

    def text(self, *, among: tuple[str, ...] = ()) -> str:
        """The data as a text that is not empty; one of ``among`` when that is given."""
        if not isinstance(self.data, str) or not self.data.strip():
            found = "but it is empty" if self.data is None else f"not {self.data!r}"
            raise NoTextError(self.path, f"this must be a string, {found}")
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

    def whole(self, least: int, most: int) -> int:
        """The data as an integer within bounds."""
        if not isinstance(self.data, int) or isinstance(self.data, bool):
            raise self.error(f"this must be a whole number, not {self.data!r}")
        if not least <= self.data <= most:
            raise self.error(f"{self.data} is out of range ({least} to {most})")
        return self.data

    def truth(self) -> bool:
        """The data as true or false."""
        if not isinstance(self.data, bool):
            raise self.error(f"this must be true or false, not {self.data!r}")
        return self.data

    def texts(self, *, among: tuple[str, ...] = ()) -> tuple[str, ...]:
        """The data as one text or a list of several."""
        if isinstance(self.data, list):
            found = self.each(lambda entry: entry.text(among=among))
            if not found:
                raise self.error("this list is empty")
            return found
        return (self.text(among=among),)


@dataclass(frozen=True, slots=True)
class Fields:
    """The fields of a mapping whose keys are known; ``spelled`` has those written otherwise."""

    data: Mapping[Any, Any]
    path: Path
    spelled: Mapping[str, str] = field(default_factory=dict)

    def __contains__(self, name: str) -> bool:
        return name in self.data

    def __getitem__(self, name: str) -> DataNode:
        """A field that must be there."""
        if name not in self:
            raise self.error(f"{name!r} is missing")
        return DataNode(self.data[name], (*self.path, self.spelled.get(name, name)))

    def error(self, reason: str) -> ScenarioError:
        """The fault that is in the mapping as a whole."""
        return ScenarioError(self.path, reason)

    def text(self, name: str, default: str = "") -> str:
        """A text, or the default when the field is missing."""
        return self[name].text() if name in self else default

    def whole(self, name: str, default: int, least: int, most: int) -> int:
        """An integer, or the default when the field is missing."""
        return self[name].whole(least, most) if name in self else default

    def truth(self, name: str, *, default: bool) -> bool:
        """True or false, or the default when the field is missing."""
        return self[name].truth() if name in self else default

    def texts(self, name: str, *, among: tuple[str, ...] = ()) -> tuple[str, ...]:
        """One text or several; none when the field is missing."""
        return self[name].texts(among=among) if name in self else ()


@dataclass(frozen=True, slots=True)
class Names:
    """The nodes and instances that a file may speak of, and whether it delivers by hand."""

    members: tuple[str, ...]
    instances: tuple[str, ...]
    manual: bool = False

    def node(self, node: DataNode) -> str:
        """The name of one node."""
        return node.text(among=self.members)

    def nodes(self, fields: Fields, name: str) -> tuple[str, ...]:
        """The names of several nodes; ``all`` and a missing field are no names."""
        if name not in fields or fields[name].data == "all":
            return ()
        return fields[name].texts(among=self.members)

    def instance(self, fields: Fields) -> str:
        """The instance that is named, or the first one."""
        if "instance" not in fields:
            return self.instances[0]
        return fields["instance"].text(among=self.instances)


Node = DataNode  # Released under this name.
