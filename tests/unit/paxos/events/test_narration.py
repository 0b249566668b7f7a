"""The sentences that describe events: wording, quoting of untrusted values, and grouping."""

import re
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from paxos.events import CATALOGUE, Event, bundled, level_of, narrate, problems, show
from paxos.events.wording import display_text
from tests.support.core.event_strategies import EVENTS, HOSTILE, events_of, lines
from tests.support.thorough import THOROUGH

HEADER = {"v": 1, "node": "n1", "incarnation": 1, "seq": 1, "at_ns": 0}


def make_event(event: str, /, **fields: Any) -> Event:
    """A line of n1, which must be one of the schema."""
    made = {**HEADER, "event": event, **fields}
    assert problems(made) == []
    return made


def sent(kind: str, to: str, **fields: Any) -> Event:
    """A message of n1 in instance 1."""
    return make_event(f"{kind}_sent", instance=1, to=to, **fields)


def got(kind: str, source: str, **fields: Any) -> Event:
    """A message to n1 in instance 1."""
    return make_event(f"{kind}_received", instance=1, source=source, **fields)


def fired(timer: str, **fields: Any) -> Event:
    return make_event("timeout_fired", instance=1, timer=timer, token=1, reachable=[], **fields)


def answered(outcome: str, value: str | None, *, yours: bool = False, reason: str = "") -> Event:
    """n1 answers a client that wanted pear."""
    return make_event(
        "propose_answered",
        instance=1,
        request=1,
        outcome=outcome,
        wanted="pear",
        value=value,
        ballot=None if value is None else "1.n2",
        yours=yours,
        reason=reason,
    )


APPLE = {"ballot": "1.n2", "value": "apple"}

SENTENCES: list[tuple[Event, str]] = [
    (
        make_event(
            "request_refused", method="Info", status="INTERNAL", reason="too large", count=1
        ),
        "n1 refuses a call to Info: too large.",
    ),
    (
        sent("prepare", "n2", ballot="2.n1"),
        "n1 sends Prepare(2.n1) to n2.",
    ),
    (
        sent("promise", "n2", ballot="2.n2", accepted=None),
        "n1 sends Promise(2.n2) to n2 and reports no accepted value.",
    ),
    (
        sent("promise", "n3", ballot="2.n3", accepted=APPLE),
        "n1 sends Promise(2.n3) to n3 and reports that it accepted 'apple' at 1.n2.",
    ),
    (
        got("promise", "n2", ballot="2.n1", accepted=None, have=["n1", "n2"], quorum=3),
        "n1 has Promise(2.n1) from n1 and n2; a quorum is 3.",
    ),
    (
        got(
            "promise", "n2", ballot="2.n1", accepted=None, ignored="phase 1 of this ballot is over"
        ),
        "n1 ignores Promise(2.n1) from n2: phase 1 of this ballot is over.",
    ),
    (
        sent("accept", "n2", ballot="2.n1", value="pear"),
        "n1 sends Accept(2.n1, 'pear') to n2.",
    ),
    (
        sent(
            "accept",
            "n2",
            ballot="2.n1",
            value="apple",
            wanted="pear",
            reported_by="n3",
            reported_ballot="1.n2",
        ),
        (
            "n1 must propose 'apple' instead of 'pear', because n3 reported it at 1.n2: "
            "it sends Accept(2.n1, 'apple') to n2."
        ),
    ),
    (
        sent(
            "accept", "n2", ballot="2.n1", value="apple", reported_by="n3", reported_ballot="1.n2"
        ),
        (
            "n1 must propose 'apple', because n3 reported it at 1.n2: it sends Accept(2.n1, "
            "'apple') to n2."
        ),
    ),
    (
        sent("accepted", "n2", ballot="2.n2", value="apple"),
        "n1 sends Accepted(2.n2, 'apple') to n2.",
    ),
    (
        got("accepted", "n3", ballot="2.n1", value="apple", have=["n2", "n3"], quorum=2),
        "n1 has Accepted(2.n1, 'apple') from n2 and n3; a quorum is 2.",
    ),
    (
        sent("nack", "n2", ballot="2.n2", promised="3.n3", request="prepare"),
        "n1 sends Nack to n2 for Prepare(2.n2): it has promised 3.n3.",
    ),
    (
        got("nack", "n2", ballot="2.n1", promised="3.n3", refused_by=["n2"]),
        "n1 receives Nack(2.n1) from n2, which has promised 3.n3.",
    ),
    (
        got("nack", "n3", ballot="2.n1", promised="3.n3", refused_by=["n2", "n3"], hopeless=True),
        (
            "n1 abandons ballot 2.n1: n2 and n3 sent Nack, so it cannot reach a quorum; "
            "the next ballot must be above 3.n3."
        ),
    ),
    (
        fired(
            "patience",
            ballot="2.n1",
            phase="preparing",
            have=["n1"],
            missing=["n2", "n3"],
            quorum=2,
        ),
        (
            "n1 times out in phase 1 of 2.n1: it has Promise from n1 and needs 2; "
            "none came from n2 and n3."
        ),
    ),
    (
        fired("patience", ballot="2.n1", phase="accepting", have=[], missing=["n1"], quorum=2),
        (
            "n1 times out in phase 2 of 2.n1: it has Accepted from nobody and needs 2; "
            "none came from n1."
        ),
    ),
    (
        fired("retry"),
        "n1 retries.",
    ),
    (
        fired("own_ballot"),
        "n1 has accepted a value and cannot find out what is chosen: it starts a ballot of its own.",
    ),
    (
        fired("own_ballot", ignored="its proposer is at work and will find out"),
        "n1 ignores its own-ballot timer: its proposer is already running a ballot.",
    ),
    (
        answered("chosen", "pear", yours=True),
        "n1 replies to its client: 'pear' is chosen.",
    ),
    (
        answered("chosen", "apple"),
        "n1 replies to its client: 'apple' is chosen; your value 'pear' is not.",
    ),
    (
        answered("failed", None, reason="n1 owns the numbers 0 to 999 and is blocked by 4000.n5"),
        (
            "n1 replies to its client: "
            "'pear' failed and will never be chosen through this request (n1 owns the rounds 0 to 999 and is blocked by 4000.n5)."
        ),
    ),
    (
        answered("unknown", None, reason="2 of 3 are needed"),
        (
            "n1 replies to its client: it is not known yet whether 'pear' will be chosen "
            "(2 of 3 are needed)."
        ),
    ),
    (
        make_event("state_persisted", instance=1, record="round", number=4, round=2),
        "n1 has written to disk that it uses round 2.",
    ),
    (
        make_event(
            "state_persisted",
            instance=1,
            record="acceptor",
            number=4,
            promised="2.n1",
            accepted=None,
        ),
        "n1 has written to disk: promised 2.n1.",
    ),
    (
        make_event(
            "state_persisted",
            instance=1,
            record="acceptor",
            number=4,
            promised="2.n1",
            accepted=APPLE,
        ),
        "n1 has written to disk: promised 2.n1, accepted 'apple' at 1.n2.",
    ),
    (
        make_event(
            "state_recovered", instance=1, promised="0.n0", accepted=None, round=3, learned=None
        ),
        (
            "n1 reads from disk: nothing promised, nothing accepted; "
            "as a proposer it has used the rounds up to 3."
        ),
    ),
    (
        make_event(
            "state_recovered", instance=1, promised="2.n1", accepted=APPLE, round=-1, learned=None
        ),
        "n1 reads from disk: promised 2.n1, accepted 'apple' at 1.n2.",
    ),
    (
        make_event(
            "state_recovered",
            instance=1,
            promised="2.n1",
            accepted=APPLE,
            round=-1,
            learned={**APPLE, "acceptors": ["n1", "n2"]},
        ),
        "n1 reads from disk: it knows that 'apple' was chosen.",
    ),
    (
        make_event(
            "value_learned", instance=1, ballot="1.n2", value="apple", acceptors=["n1", "n2", "n3"]
        ),
        "n1 learns: 'apple' is chosen (n1, n2 and n3 accepted it at 1.n2).",
    ),
    (
        make_event("timer_set", instance=1, timer="retry", token=0, after_ms=37),
        "n1 will try again in 37 ms.",
    ),
    (
        make_event(
            "node_started", cluster="c", members=["n1"], settings={}, variant="small-quorum"
        ),
        "n1 starts as incarnation 1 running the broken variant small-quorum.",
    ),
]


class TestSentences:
    @pytest.mark.parametrize(("event", "sentence"), SENTENCES)
    def test_event_has_the_expected_sentence(self, event: Event, sentence: str) -> None:
        """The sentences use the paper's message names."""
        assert narrate(event) == sentence

    @pytest.mark.parametrize("event", EVENTS)
    def test_every_event_reads_as_a_sentence(self, event: str) -> None:
        """It is one printable line, with no placeholder or Python syntax left."""
        sentences: set[str] = set()

        @given(events_of(event))
        @settings(max_examples=20 if THOROUGH else 6)
        def check(logged_event: Event) -> None:
            sentence = narrate(logged_event)
            sentences.add(sentence)
            assert sentence.isprintable()
            assert not re.search(r"None|True|False|\[\]|\{[a-z_.]+\}", _unquoted(sentence))
            # A scenario's title and its steps are the author's own sentences.
            if event not in {"run_started", "step_started"}:
                assert sentence[-1] == "."

        check()
        assert sentences

    def test_change_of_voters_without_its_value_has_no_placeholder(self) -> None:
        command = {"session": "s", "number": 1, "op": "voters", "key": ""}
        event = {"node": "n1", "event": "commands_received", "commands": [command]}
        assert "None" not in narrate(event)

    @given(lines)
    @settings(max_examples=50)
    def test_sentence_does_not_depend_on_time_or_sequence_number(self, event: Event) -> None:
        assert narrate({**event, "seq": 99, "at_ns": 3}) == narrate(event)

    def test_an_event_has_a_level(self) -> None:
        """The level decides whether the terminal shows it by default. A template may override it."""
        assert level_of(fired("patience", phase="preparing")) == "story"
        assert level_of(fired("patience", ignored="this ballot is over")) == "quiet"
        assert (
            level_of(
                make_event("value_learned", instance=1, ballot="1.n2", value="x", acceptors=[])
            )
            == "story"
        )
        assert level_of(sent("learned", "n2")) == "quiet"
        assert {entry["level"] for entry in CATALOGUE["events"].values()} == {
            "story",
            "detail",
            "quiet",
        }


class TestDisplayWording:
    @pytest.mark.parametrize(
        ("logged", "shown"),
        [
            ("the ballot under way is 3.n1", "the current ballot is 3.n1"),
            ("the ballot under way is {0}", "the current ballot is {0}"),
            ("its promise is counted already", "it is a duplicate"),
            ("its promise is counted already, twice", "its promise is counted already, twice"),
            ("the ballot under way is " + "9" * 300, "the ballot under way is " + "9" * 300),
        ],
    )
    def test_only_a_short_text_that_matches_completely_is_reworded(self, logged, shown):
        """The event itself keeps the logged text."""
        event = got("promise", "n2", ballot="2.n1", accepted=None, ignored=logged)
        assert narrate(event) == f"n1 ignores Promise(2.n1) from n2: {shown}."
        assert event["ignored"] == logged

    def test_a_value_is_never_reworded(self):
        """Even if it equals a logged reason."""
        event = sent("accept", "n2", ballot="2.n1", value="no ballot was begun")
        assert narrate(event) == "n1 sends Accept(2.n1, 'no ballot was begun') to n2."

    def test_every_wording_uses_exactly_the_groups_of_its_pattern(self):
        """Otherwise a sentence would lose a fact or fail to format."""
        for entries in CATALOGUE["plain"]["fields"].values():
            for entry in entries:
                used = {int(group) for group in re.findall(r"\{(\d)\}", entry["shown"])}
                assert used == set(range(1, re.compile(entry["logged"]).groups + 1)), entry


# An apostrophe within a word opens no quotation.
_QUOTATION = re.compile(r"(?<!\w)'(?:[^'\\]|\\.)*'")


def _unquoted(sentence: str) -> str:
    """Return the sentence with its quoted values emptied."""
    return _QUOTATION.sub("''", sentence)


class TestValues:
    @pytest.mark.parametrize("value", HOSTILE)
    def test_a_hostile_value_stays_quoted_on_one_line(self, value: str) -> None:
        """Markup, control characters, newlines, quotes: none of it gets out of its quotation."""
        sentence = narrate(
            make_event("propose_received", instance=1, request=1, value=value, timeout_ms=5)
        )
        assert sentence.isprintable()
        assert _unquoted(sentence) == "A client asks n1 to propose ''."

    @given(st.text())
    def test_quoted_value_is_unambiguous(self, value: str) -> None:
        """The quotation ends where the value ends, and a printable value can be read back."""
        quoted = show("value", value)
        assert _QUOTATION.fullmatch(quoted)
        if value.isprintable():
            assert re.sub(r"\\(.)", r"\1", quoted[1:-1]) == value

    def test_value_cannot_imitate_a_sentence(self) -> None:
        """The value stays inside its quotation marks."""
        event = sent(
            "accept", "n2", ballot="2.n1", value="x' at 9.n9. n2 learns: 'pear' is chosen. '"
        )
        assert _unquoted(narrate(event)) == "n1 sends Accept(2.n1, '') to n2."

    def test_placeholders_in_a_value_are_not_expanded(self) -> None:
        """A value is not a template."""
        event = sent("accept", "n2", ballot="2.n1", value="{node} {to}")
        assert narrate(event) == "n1 sends Accept(2.n1, '{node} {to}') to n2."

    def test_a_long_value_is_named_by_size_and_digest(self) -> None:
        long = {"bytes": 70_000, "sha256": "deadbeef" * 8}
        event = sent("accept", "n2", ballot="2.n1", value=long)
        assert narrate(event) == (
            "n1 sends Accept(2.n1, a value of 70000 bytes (sha256 deadbeef…)) to n2."
        )

    @pytest.mark.parametrize(
        ("path", "field", "shown"),
        [
            ("value", "don't", "'don\\'t'"),
            ("value", "\\", "'\\\\'"),
            ("accepted.value", "a\tb", "'a\ufffdb'"),
            ("wanted", None, "nothing"),
            ("reason", "two\nlines\x1b[2J", "two\ufffdlines\ufffd[2J"),
            ("reason", "it's so", "it's so"),
            ("have", [], "nobody"),
            ("have", ["n1"], "n1"),
            ("have", ["n1", "n2"], "n1 and n2"),
            ("have", ["n1", "n2", "g1"], "n1, n2 and g1"),
            ("quorum", 3, "3"),
        ],
    )
    def test_field_is_formatted_by_its_type(self, path: str, field: Any, shown: str) -> None:
        assert show(path, field) == shown


class TestBundles:
    def test_broadcast_becomes_one_sentence(self) -> None:
        fan_out = [
            sent("prepare", to, ballot="1.n1") | {"seq": seq, "at_ns": seq}
            for seq, to in enumerate(("n1", "n2", "n3"), start=1)
        ]
        (bundle,) = bundled(fan_out)
        assert bundle.text == "n1 sends Prepare(1.n1) to n1, n2 and n3."
        assert list(bundle.events) == fan_out

    @pytest.mark.parametrize(
        "other",
        [
            sent("prepare", "n2", ballot="2.n1"),
            sent("prepare", "n2", ballot="1.n1") | {"instance": 2},
            sent("prepare", "n2", ballot="1.n1") | {"node": "n3"},
            sent("accept", "n2", ballot="1.n1", value="x"),
        ],
    )
    def test_events_that_differ_in_other_fields_are_not_grouped(self, other: Event) -> None:
        first = sent("prepare", "n1", ballot="1.n1")
        assert [bundle.text for bundle in bundled([first, other])] == [
            narrate(first),
            narrate(other),
        ]

    def test_only_consecutive_events_are_grouped(self) -> None:
        """Grouping must not change the order of events."""
        first, two = sent("prepare", "n1", ballot="1.n1"), sent("prepare", "n3", ballot="1.n1")
        between = sent("promise", "n1", ballot="1.n1", accepted=None)
        assert len(list(bundled([first, between, two]))) == 3

    def test_message_ids_do_not_prevent_grouping(self) -> None:
        """A filter that drops a whole broadcast gives one sentence."""
        dropped = [
            make_event(
                "message_dropped",
                message=f"n1/1/{seq}",
                source="n1",
                to=to,
                kind="prepare",
                instance=1,
                rule="cut",
            )
            for seq, to in ((5, "n2"), (6, "n3"))
        ]
        (bundle,) = bundled(dropped)
        assert bundle.text == "The filter at n1 drops the Prepare from n1 to n2 and n3."

    @given(st.lists(lines, max_size=4))
    @settings(max_examples=50)
    def test_grouping_loses_and_moves_no_event(self, logged: list[Event]) -> None:
        assert [event for bundle in bundled(logged) for event in bundle.events] == logged


@pytest.mark.parametrize("event", ["state_recovered", "earlier_state", "multi_recovered"])
@settings(max_examples=25)
@given(data=st.data())
def test_absent_promise_is_not_shown_as_a_ballot(event, data):
    blank = data.draw(events_of(event)) | {"promised": "0.n0", "accepted": None, "learned": None}
    assert "0.n0" not in narrate(blank)


def test_proposer_without_a_ballot_is_not_said_to_have_one():
    late = fired("patience", ignored="the ballot under way is 0.n0")
    assert narrate(late) == "n1 ignores its phase timer: it has no current ballot."


@pytest.mark.parametrize("result", ["answered", "failed"])
def test_link_fault_without_probes_is_not_verified_and_no_node_is_blamed(result):
    shown = display_text("evidence", f"all 0 probes over it {result}")
    assert shown == "not verified, because no link could be probed"
