"""A table of acceptor states, read from the forms in which people write one."""

import re
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from paxos.protocol import node_name
from paxos.reach.acceptor_names import positions

NEVER: Final = -1
"""A number below every ballot, for an acceptor that has accepted or promised nothing."""
_ACCEPTOR_COUNTS: Final = range(2, 6)
_MAX_ACCEPTORS_TO_COMPARE: Final = 6
"""The limit for a table whose gaps are filled. With seven acceptors, a search can take seconds."""
_ROUND_LIMIT: Final = 1_000_000
_LIMIT_CHARS: Final = 500

_BALLOT: Final = r"[0-9]+(?:\.n?[1-9])?"
_NONE: Final = r"none|nothing|null|nil|empty|n/a|[-_⊥⟂∅⌀Ø\u2013\u2014]+"
_MAYBE_NONE: Final = r"[εϵɛ]|undef(?:ined)?|unset|nan|\$?\\(?:bot|perp|emptyset|epsilon)\$?"
_MAYBE_NONE_IN_ROUND_0: Final = (
    r"0+|-1|[φϕλ]|na|nul|void|blank|init(?:ial)?|bot(?:tom)?|eps(?:ilon)?|no[-_]?val(?:ue)?"
    r"|[^\w\U0001f300-\U0001faff]+"
)
"""Round 0 often stands for the initial state. The last pattern matches symbols, but not emoji."""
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
    (?P<separator>\.?[\s,;|]+(?:and\s+)?|$|(?=[(<\[⟨]))
    """,
    re.VERBOSE | re.IGNORECASE,
)
_IN_A_SHELL: Final = "in a shell, put single quotes around the whole table"
_WRITE_NONE: Final = "Write none for each acceptor that has accepted nothing"
_SAME_ANSWER: Final = "the verdict and the values that are or can be chosen stay the same"
_FORMS: Final = (
    "Write the ballot and then the value, as in 1:x, (1, x) or 2.n3:x, or write none. Add a promise "
    f'as in 1:x@4. A value with a space needs quotes, as in 1:"a b"; {_IN_A_SHELL}'
)


class QuestionError(ValueError):
    """A question that cannot be read, or is beyond the limits."""


class _Row(NamedTuple):
    """An entry as text, with "" for none, and ``None`` for a promise that is not given.

    Attributes:
        uncertainty: the error message for a vote that could also be a mark for nothing, such as (0, 0).
    """

    name: str
    ballot: str
    value: str
    promised: str | None
    is_in_brackets: bool = False
    uncertainty: str = ""

    def __str__(self) -> str:
        word = "none"
        if self.value:
            is_mark = _is_none(self.value) or _could_mean_nothing(self.ballot, self.value)
            is_plain = re.fullmatch(_WORD, self.value) and not is_mark
            word = f"{self.ballot}:{self.value}" if is_plain else f'{self.ballot}:"{self.value}"'
        return word if self.promised is None else f"{word}@{self.promised or 'none'}"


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
        return dict(sorted((entry.ballot, entry.value) for entry in self.entries if entry.value))

    def holders(self, ballot: int) -> frozenset[int]:
        """Return the acceptors, counted from 0, whose entry has this ballot."""
        return frozenset(i for i, entry in enumerate(self.entries) if entry.ballot == ballot)

    def name(self, ballot: int) -> str:
        """Write a ballot as the question does."""
        if ballot == NEVER:
            return "none"
        round_, owner = divmod(ballot, self.owner_count)
        return f"{round_}.{node_name(owner + 1)}" if self.owner_count > 1 else str(round_)

    def with_promise_below_vote(self) -> list[int]:
        """List the acceptors whose given promise is below the ballot that they have accepted."""
        return [i for i, e in enumerate(self.entries) if not e.may_have_promised(e.ballot)]

    def with_raised_promises(self) -> Question:
        """Return the table that results if accepting a ballot also promises it."""
        entries = (
            e if e.may_have_promised(e.ballot) else e._replace(promised=e.ballot)
            for e in self.entries
        )
        return replace(self, entries=tuple(entries))

    def __str__(self) -> str:
        rows = (
            _Row("", self.name(ballot), value, None if promised is None else self.name(promised))
            for ballot, value, promised in self.entries
        )
        return " ".join(map(str, rows))


class Readings(NamedTuple):
    """The tables that a text may mean.

    Attributes:
        question: the table to answer.
        notes: sentences that say how the text was read.
        alternatives: each other table, with the error message for the case that its answer differs.
    """

    question: Question
    notes: list[str]
    alternatives: list[tuple[Question, str]]


def read_table(text: str) -> Readings:
    """Read one entry for each acceptor, in each plausible way.

    Raises:
        QuestionError: an entry cannot be read, or the table is beyond the limits.
    """
    rows, notes = _with_votes_for_zero(_rows(text))
    by_place = _by_place(rows)
    has_gap = max(by_place, default=-1) >= len(rows)
    listed = rows if has_gap else [by_place[place] for place in sorted(by_place)]
    if len(rows) not in _ACCEPTOR_COUNTS:
        raise QuestionError(
            f"give an entry for each of 2 to 5 acceptors, not {len(rows)}, as in: 1:x 2:y none"
        )
    if renamed := [
        f"{row.name} is {node_name(number)}"
        for number, row in enumerate(listed, start=1)
        if row.name != node_name(number) and all(other.name for other in rows)
    ]:
        notes.append(f"In this answer, {', '.join(renamed)}, and there are no other acceptors.")
    alternatives = []
    if has_gap:
        alternatives.append((_without_marks(_filled(by_place)), _gap_message(by_place)))
        notes.append(
            f"If the acceptors that the names skip exist and have accepted nothing, {_SAME_ANSWER}."
        )
    if marks := sorted({f"({row.ballot}, {row.value})" for row in rows if row.uncertainty}):
        message = next(row.uncertainty for row in rows if row.uncertainty)
        tables = [listed, _filled(by_place)] if has_gap else [listed]
        alternatives += [(table, message) for table in tables]
        notes.append(
            f"This answer reads {' and '.join(marks)} as none. With votes instead, {_SAME_ANSWER}."
        )
    others = [(_question(table), message) for table, message in alternatives]
    return Readings(_question(_without_marks(listed)), notes, others)


def _question(rows: list[_Row]) -> Question:
    """Turn the ballots of a table into consecutive integers."""
    if not any(row.ballot == "0" for row in rows):
        # Many courses start each acceptor with the promise 0.
        rows = [row._replace(promised="") if row.promised == "0" else row for row in rows]
    ballots = [ballot for row in rows for ballot in (row.ballot, row.promised) if ballot]
    if any(int(ballot.partition(".")[0]) > _ROUND_LIMIT for ballot in ballots):
        raise QuestionError(f"ballots may be at most {_ROUND_LIMIT:,}; use smaller numbers")
    owners = [int(ballot[-1]) for ballot in ballots if "." in ballot]
    if owners and len(owners) < len(ballots):
        raise QuestionError("the ballots have two forms; write all like 2, or all like 2.n3")
    owner_count = max(len(rows), *owners) if owners else 1

    def number(ballot: str) -> int:
        round_, _, owner = ballot.partition(".")
        return int(round_) * owner_count + int(owner[-1:] or 1) - 1 if ballot else NEVER

    entries = tuple(
        Entry(number(ballot), value, None if promised is None else number(promised))
        for _, ballot, value, promised, *_ in rows
    )
    has_round_0 = any(number(ballot) < owner_count for ballot in ballots)
    return Question(entries, 0 if has_round_0 else owner_count, owner_count)


def _rows(text: str) -> list[_Row]:
    """Split a table into its entries."""
    rest = _without_frame(text)
    rows: list[_Row] = []
    while rest:
        place = f"entry {len(rows) + 1}, at {rest[:20]!r}"
        if not (match := _ENTRY.match(rest)):
            raise QuestionError(f"cannot read {place}. {_FORMS}")
        rows.append(_row(match, place))
        if len(re.findall("[,;|]", match["separator"])) > 1:
            raise QuestionError(f"entry {len(rows) + 1} is empty. {_WRITE_NONE}")
        rest = rest[match.end() :]
    return rows


def _without_frame(text: str) -> str:
    """Remove the brackets or bars around a table, and the punctuation that ends its sentence."""
    text = re.sub(r"\|\s*\n\s*\|", "|", text.replace("\ufeff", "").replace("\u2212", "-").strip())
    if not re.search(r"(?<!\|)\|(?!\|)", text):
        text = text.replace("||", "|")  # Some wikis double every bar.
    rest = " ".join(text.split())
    if len(rest) > _LIMIT_CHARS or not rest.isprintable():
        raise QuestionError(f"a question must have at most {_LIMIT_CHARS} printable characters")
    if re.search(r"[ ,;|][.?]$", rest):
        raise QuestionError(
            f"the final {rest[-1]!r} could be an acceptor. {_WRITE_NONE}, or remove the {rest[-1]!r}"
        )
    rest = rest.removesuffix("?").removesuffix(".")
    if re.search(r"^\| ?\||\| ?\|$", rest):
        raise QuestionError(f"the first or last entry is empty. {_WRITE_NONE}")
    rest = rest.strip(" |")
    if rest[:1] + rest[-1:] in ("[]", "{}") and not _ENTRY.match(rest):
        return rest[1:-1].strip()
    return rest


def _row(match: re.Match[str], place: str) -> _Row:
    """Decide whether an entry is a vote, or says that the acceptor has accepted nothing."""
    name, ballot, value, promised = match.group("name", "ballot", "value", "promised")
    uncertainty = ""
    has_ballot = not _is_none(ballot) and ballot != "-1"
    if _is_none(value) and (not has_ballot or ballot == "0"):
        ballot = ""
        value = ""
    elif _is_none(value) or not has_ballot:
        raise QuestionError(
            f"{place}, needs a ballot and a value. {_WRITE_NONE}, or none@4 if it has promised 4"
        )
    elif not re.fullmatch(_WORD, value):
        value = value[1:-1].strip()
        if not value:
            raise QuestionError(f"{place}, has a blank value. {_WRITE_NONE}")
    elif _could_mean_nothing(ballot, value):
        uncertainty = (
            f"{place}, could be a vote or a mark for nothing. {_WRITE_NONE}. For a vote, write "
            f'{ballot}:"{value}"; {_IN_A_SHELL}'
        )
        # A later ballot beside such a mark could also be a promise.
        if not _is_round_0(ballot):
            raise QuestionError(uncertainty)
    promised = promised and ("" if _is_none(promised) else promised)
    return _Row(name or "", ballot, value, promised, bool(match["open"]), uncertainty)


def _with_votes_for_zero(rows: list[_Row]) -> tuple[list[_Row], list[str]]:
    """Read 0:0 as a vote if the table writes nothing in another way, and return a note if so.

    Many courses write (0, 0) for nothing, so in brackets the other values must be numbers too.
    """
    zeros = [row for row in rows if row.uncertainty and row.value == "0"]
    if not zeros or all(row.value for row in rows):
        return rows, []
    has_only_numbers = all(row.value.isdecimal() for row in rows if row.value)
    if any(row.is_in_brackets for row in zeros) and not has_only_numbers:
        return rows, []
    note = f"This answer reads {zeros[0].ballot}:0 as a vote for the value 0. {_WRITE_NONE}."
    return [row._replace(uncertainty="") if row in zeros else row for row in rows], [note]


def _without_marks(rows: list[_Row]) -> list[_Row]:
    """Read each entry that could be a mark for nothing as none."""
    return [row._replace(ballot="", value="") if row.uncertainty else row for row in rows]


def _filled(by_place: dict[int, _Row]) -> list[_Row]:
    """Return the table in which the acceptors that the names skip have accepted nothing."""
    return [by_place.get(i, _Row("", "", "", None)) for i in range(max(by_place) + 1)]


def _by_place(rows: list[_Row]) -> dict[int, _Row]:
    """Give each entry the place that the number in its name says, counted from 0."""
    names = [row.name for row in rows if row.name]
    if repeated := [name for name in names if names.count(name) > 1]:
        raise QuestionError(
            f"{repeated[0]} has two entries. Give only the proposal that it has accepted last"
        )
    places = positions([row.name for row in rows])
    # A single name may be the title of the table.
    is_partly_named = 1 < len(names) < len(rows)
    if (is_partly_named and places != list(range(len(rows)))) or (
        places and len(set(places)) < len(rows)
    ):
        raise QuestionError(
            "cannot tell which entry belongs to which acceptor. Give each acceptor one entry, "
            "with a name and a number of its own, as in: A1: 1:x, A2: 2:y, A3: none"
        )
    by_place = dict(zip(places or range(len(rows)), rows, strict=True))
    misnamed = [
        (row.name, node_name(number))
        for number, row in enumerate(rows, start=1)
        if re.fullmatch("n[0-9]", row.name) and row.name != node_name(number)
    ]
    count = max(by_place, default=-1) + 1
    can_compare = len(rows) in _ACCEPTOR_COUNTS and count <= _MAX_ACCEPTORS_TO_COMPARE
    if count > len(rows) and (misnamed or not can_compare):
        raise QuestionError(_gap_message(by_place))
    if misnamed:
        given, shown = misnamed[0]
        raise QuestionError(
            f"{given} would be called {shown} in the answer. List all acceptors in order from n1"
        )
    return by_place


def _gap_message(by_place: dict[int, _Row]) -> str:
    """Show the table with and without the acceptors that its numbered names leave out."""
    rows = _without_marks([by_place[place] for place in sorted(by_place)])
    count = max(by_place) + 1
    names = ", ".join(row.name for row in rows if row.name)
    text = f"the names ({names}) skip a number, but each of 2 to 5 acceptors needs an entry."
    if count in _ACCEPTOR_COUNTS:
        filled = " ".join(map(str, _without_marks(_filled(by_place))))
        text += f" If the others have accepted nothing, write: {filled}."
    if len(rows) in _ACCEPTOR_COUNTS:
        text += f" If there are no others, write: {' '.join(map(str, rows))}."
    return text + (f" Note: {_IN_A_SHELL}." if '"' in text else "")


def _could_mean_nothing(ballot: str, value: str) -> bool:
    """Return whether some courses write this pair for an acceptor that has accepted nothing."""
    marks = f"{_MAYBE_NONE}|{_MAYBE_NONE_IN_ROUND_0}" if _is_round_0(ballot) else _MAYBE_NONE
    return bool(re.fullmatch(marks, value, re.IGNORECASE))


def _is_round_0(ballot: str) -> bool:
    return int(ballot.partition(".")[0]) == 0


def _is_none(text: str | None) -> bool:
    return text is None or bool(re.fullmatch(_NONE, text, re.IGNORECASE))
