"""The findings of all rules for a Multi-Paxos log."""

from collections import Counter
from collections.abc import Hashable
from typing import Any

from paxos.checker._multi.projection import Placed
from paxos.checker.gaps import Gaps
from paxos.checker.order import START, Order, key_of
from paxos.checker.rules.findings import Violation
from paxos.events import Line, line_id, show


class Tally:
    """The violations so far, and how many checks each rule made or had to skip.

    Attributes:
        skipped: the number of skipped checks, by rule and by what was not checked.
        is_whole: whether no event of any member is missing.
        wrong_answers: for each violation that is about one of an event's answers, which answer.
    """

    def __init__(self, order: Order, gaps: Gaps) -> None:
        self.order, self._nodes = order, gaps.nodes
        self.is_whole = bool(gaps.members) and all(one.is_whole for one in gaps.nodes.values())
        self.checked: Counter[str] = Counter()
        self.skipped: Counter[tuple[str, str]] = Counter()
        self.violations: list[Violation] = []
        self.wrong_answers: list[dict[str, Any]] = []
        self._reported: set[Hashable] = set()

    def is_whole_until(self, line: Line) -> bool:
        """Return whether the writer's log is complete up to an event."""
        own = self._nodes.get(line["node"])
        return own is not None and own.is_whole_until(key_of(line))

    def shows_all_before(self, line: Line) -> bool:
        """Return whether the log has every event that happened before this one."""
        return self.is_whole and not any(
            self.order.reach(line, node) > own.ends_at > START for node, own in self._nodes.items()
        )

    def broken(
        self,
        rule: str,
        case: str,
        at: Placed,
        sentence: str,
        *evidence: Line,
        slot: int = 0,
        answer: Line | None = None,
    ) -> None:
        """Report a violation, unless this node already has one of the same rule and case.

        Further violations of that kind are usually consequences of the first.

        Args:
            slot: the slot of the violation, if it differs from the slot of the event ``at``.
            answer: the fields for ``wrong_answers``, if one answer in that event is wrong.
        """
        place, line = at
        if (key := (rule, case, line["node"])) in self._reported:
            return
        self._reported.add(key)
        others = [one for one in evidence if one != line]
        lines = (*sorted([*others[:1], line], key=self.order.place), *others[1:])
        part = "b" if rule == "R6" else ""
        # A log from another program can have control characters in any text.
        sentence = show("sentence", sentence)
        slot = slot or line.get("slot", 0)
        self.violations.append(Violation(rule, part, slot, sentence, lines, line, place))
        if answer is not None:
            self.wrong_answers.append({"at": line_id(line), "sentence": sentence, **answer})
