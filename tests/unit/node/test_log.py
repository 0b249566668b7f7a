"""Gathered lines are the reference's bytes, in order, in one write."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from node.log import Log
from paxos.events import CATALOGUE, SCHEMA_VERSION, LogFormatError, decode, encode

READY = {"event": "node_ready", "instance_count": 0}
PLAIN = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(),
    lambda inner: st.lists(inner, max_size=2) | st.dictionaries(st.text(), inner, max_size=2),
    max_leaves=3,
)


class Writes(list):
    """An output that keeps each write."""

    write = list.append


@st.composite
def lines(draw):
    """A line of any event, its fields in any order."""
    event = draw(st.sampled_from(sorted(CATALOGUE["events"])))
    fields = draw(st.permutations(list(CATALOGUE["events"][event]["fields"].items())))
    return {
        name.removesuffix("?"): [1e-7] if kind in ("object", "fault", "rules") else draw(PLAIN)
        for name, kind in fields
        if not name.endswith("?") or draw(st.booleans())
    } | {"event": event}


@given(lines())
@example(READY | {"instance_count": 2**64})
@example({"event": "node_stopped", "reason": "".join(map(chr, range(0x2030))) + "😀"})
def test_a_gathered_line_has_the_bytes_of_the_reference(line):
    """Whatever a field holds: wide integers, control characters, floats in free fields."""
    log = Log(2, 3, writes := Writes(), now_ns=lambda: 7)
    log.gather(line)
    assert str(log.last) == "n2/3/1"
    log.flush()
    head = {"v": SCHEMA_VERSION, "node": "n2", "incarnation": 3, "seq": 1, "at_ns": 7}
    assert writes == [encode(line | head)]


def test_gathered_lines_leave_together_and_ahead_of_a_written_one():
    """The order of lines is that of their numbers, whichever way they take."""
    log = Log(1, 1, writes := Writes())
    log.gather(READY)
    log.gather(READY)
    assert writes == []
    log.write_last(READY)
    log.flush()
    assert [[decode(one)["seq"] for one in data.splitlines()] for data in writes] == [[1, 2], [3]]


@pytest.mark.parametrize(
    "line", [{"event": "none"}, READY | {"more": 1}, {"event": "node_stopped", "reason": "\ud800"}]
)
def test_what_the_reference_refuses_is_not_gathered(line):
    """An unknown event or field, or half a character."""
    with pytest.raises(LogFormatError):
        Log(1, 1, Writes()).gather(line)
