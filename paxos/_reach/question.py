"""A table of acceptor states, read from the forms in which people write one."""

import re
from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos.protocol import node_name

NEVER: Final = -1
"""A number below every ballot, for an acceptor that has accepted or promised nothing."""
_ACCEPTOR_COUNTS: Final = range(2, 6)
_ROUND_LIMIT: Final = 1_000_000
_LIMIT_CHARS: Final = 500

_BALLOT: Final = r"[0-9]+(?:\.n?[1-9])?"
_NONE: Final = r"none|nothing|null|nil|empty|n/a|[-_⊥∅Ø\u2013\u2014]+"
_WORD: Final = r"""[^\s,;:|@()<>\[\]{}⟨⟩'"\u2018\u2019“”]+(?<![.?])"""
"""A value without quotes. A final full stop or question mark belongs to the sentence."""
_VALUE: Final = rf"""{_WORD}|"[^"]+"|'[^'"]+'|“[^”"]+”|\u2018[^\u2019"]+\u2019"""
_ENTRY: Final = re.compile(
    rf"""
    (?:(?P<name>(?:acceptor|node|server)\s\w+|[a-z]\w*)\s*[:=]\s*)?
    (?P<open>[(<\[{{⟨]\s*)?
    (?:(?P<ballot>{_BALLOT}|-1|{_NONE})\s*(?(open)[,:;]|[:=])\s*(?P<value>{_VALUE})|{_NONE})
    (?(open)\s*[)>\]}}⟩])
    (?:[\s,]*(?:@|promised)\s*(?P<promised>{_BALLOT}|{_NONE}))?
    (?:\.?[\s,;|]+(?:and\s+)?|$|(?=[(<\[⟨]))
    """,
    re.VERBOSE | re.IGNORECASE,
)
_FORMS: Final = "Write the ballot and then the value, as in 1:x, (1, x) or 2.n3:x, or write none"


class QuestionError(ValueError):
    """A question that cannot be read, or is beyond the limits."""


class Entry(NamedTuple):
    """One acceptor's highest accepted proposal, and its promise if the question gives one."""

    ballot: int = NEVER
    value: str = ""
    promised: int | None = None

    def may_have_promised(self, ballot: int) -> bool:
        """Return whether the table allows that this acceptor has answered a ballot's Prepare."""
        return self.promised is None or self.promised >= ballot


@dataclass(frozen=True, slots=True)
class Question:
    """The table. Its ballots are consecutive integers, however the user wrote them.

    Attributes:
        lowest: the lowest ballot that may exist.
        owner_count: the number of ballots in a round, or 1 if they are plain numbers.
    """

    entries: tuple[Entry, ...]
    lowest: int = 1
    owner_count: int = 1

    @property
    def majority(self) -> int:
        """The number of acceptors in a quorum."""
        return len(self.entries) // 2 + 1

    @property
    def proposals(self) -> dict[int, str]:
        """The value of each ballot in the table, the lowest ballot first."""
        return dict(sorted((one.ballot, one.value) for one in self.entries if one.value))

    def holders(self, ballot: int) -> frozenset[int]:
        """Return the acceptors, counted from 0, whose entry has this ballot."""
        return frozenset(at for at, one in enumerate(self.entries) if one.ballot == ballot)

    def name(self, ballot: int) -> str:
        """Write a ballot as the question does."""
        if ballot == NEVER:
            return "none"
        round_, owner = divmod(ballot, self.owner_count)
        return f"{round_}.{node_name(owner + 1)}" if self.owner_count > 1 else str(round_)

    def __str__(self) -> str:
        words = []
        for ballot, value, promised in self.entries:
            is_plain = re.fullmatch(_WORD, value) and not _is_none(value)
            shown = value if is_plain else f'"{value}"'
            word = f"{self.name(ballot)}:{shown}" if value else "none"
            words.append(word if promised is None else f"{word}@{self.name(promised)}")
        return " ".join(words)


def read_question(text: str) -> Question:
    """Read one entry for each acceptor.

    Raises:
        QuestionError: an entry cannot be read, or the table is beyond the limits.
    """
    rows = _rows(text)
    ballots = [one for ballot, _, promised in rows for one in (ballot, promised) if one]
    if any(int(one.partition(".")[0]) > _ROUND_LIMIT for one in ballots):
        raise QuestionError(f"ballots may be at most {_ROUND_LIMIT:,}; use smaller numbers")
    owners = [int(one[-1]) for one in ballots if "." in one]
    if owners and len(owners) < len(ballots):
        raise QuestionError("the ballots have two forms; write all like 2, or all like 2.n3")
    owner_count = max(len(rows), *owners) if owners else 1

    def number(ballot: str) -> int:
        round_, _, owner = ballot.partition(".")
        return int(round_) * owner_count + int(owner[-1:] or 1) - 1 if ballot else NEVER

    entries = tuple(
        Entry(number(ballot), value, None if promised is None else number(promised))
        for ballot, value, promised in rows
    )
    has_round_0 = any(number(one) < owner_count for one in ballots)
    return Question(entries, 0 if has_round_0 else owner_count, owner_count)


def _rows(text: str) -> list[tuple[str, str, str | None]]:
    """Return each entry's ballot, value and promise as text, with "" for none."""
    rest = " ".join(text.replace("\ufeff", "").replace("\u2212", "-").split())
    rest = rest.removesuffix("?").removesuffix(".").strip(" |")
    if len(rest) > _LIMIT_CHARS or not rest.isprintable():
        raise QuestionError(f"a question must have at most {_LIMIT_CHARS} printable characters")
    if rest[:1] + rest[-1:] in ("[]", "{}") and not _ENTRY.match(rest):
        rest = rest[1:-1].strip()
    rows: list[tuple[str, str, str | None]] = []
    while rest:
        place = f"entry {len(rows) + 1}, at {rest[:20]!r}"
        if not (found := _ENTRY.match(rest)):
            raise QuestionError(f"cannot read {place}. {_FORMS}. Add a promise as in 1:x@4")
        name, ballot, value, promised = found.group("name", "ballot", "value", "promised")
        if re.fullmatch("n[0-9]", name or "") and name != node_name(len(rows) + 1):
            raise QuestionError(
                f"{place}, would be called {node_name(len(rows) + 1)} in the answer. List the "
                "acceptors in order from n1, or leave out their names"
            )
        has_ballot = not _is_none(ballot) and ballot != "-1"
        if _is_none(value) and (not has_ballot or ballot == "0"):
            ballot = value = ""
        elif _is_none(value) or not has_ballot:
            raise QuestionError(f"{place}, needs a ballot and a value. For a promise, write none@4")
        elif not re.fullmatch(_WORD, value):
            value = value[1:-1]
        rows.append((ballot, value, promised and ("" if _is_none(promised) else promised)))
        rest = rest[found.end() :]
    if len(rows) not in _ACCEPTOR_COUNTS:
        raise QuestionError(
            f"give an entry for each of 2 to 5 acceptors, not {len(rows)}, as in: 1:x 2:y none"
        )
    if any(ballot == "0" for ballot, _, _ in rows):
        return rows
    # Many courses start each acceptor with the promise 0.
    return [(ballot, value, "" if promise == "0" else promise) for ballot, value, promise in rows]


def _is_none(text: str | None) -> bool:
    return text is None or bool(re.fullmatch(_NONE, text, re.IGNORECASE))
