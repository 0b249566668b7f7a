"""The exported pictures and report of a run. See ``test_exports.py`` for other formats."""

import base64
import hashlib
import json
import re
import xml.etree.ElementTree as ET
from collections import Counter
from html.parser import HTMLParser
from typing import Any

import pytest

from orchestrator.scenarios.catalog import FOLDER
from paxos.events import Event, event_id_of, narrate
from paxos.sandbox import run as run_in_python
from tests.released.random_recipes import User
from tests.support.core.big_log import log_lines
from tests.support.web.drawing import SVG
from tests.support.web.server import recorded, scripted
from tests.support.web.tools import (
    ask,
    verdict_json,
)

MARKUP = "</title></style></text></svg></script><img src=x onerror=alert(1)> & 'so' \"on\""

OF_VALUES = ["#B17A00", "#438DB7", "#B86D97", "#8E8727", "#00986E", "#D55E00"]
# How each kind is drawn: its ink or its value, width, dash. As STROKES in web/spacetime/arrows.js.
STROKES = {
    "prepare": ("prepare", "1.5", None),
    "promise": ("prepare", "1.5", "6 4"),
    "accept": ("value", "3", None),
    "accepted": ("value", "3", "7 4"),
    "nack": ("nack", "1.8", "1.5 3.5"),
    "learn": ("value", "1.8", "12 3 2 3"),
}


def arrows(picture: str) -> Counter[str]:
    """Count a picture's arrows by kind, identified by their strokes."""
    palette = ask("palette")
    kinds = {
        (colour, width, dash): kind
        for kind, (name, width, dash) in STROKES.items()
        for colour in (OF_VALUES if name == "value" else [palette[name]])
    }
    counts: Counter[str] = Counter()
    root = ET.fromstring(picture)  # noqa: S314 - it is ours
    # The legend's arrows belong to no message.
    for path in root.iterfind(f".//{SVG}g[@data-line]/{SVG}path"):
        stroke = (path.get("stroke"), path.get("stroke-width"), path.get("stroke-dasharray"))
        # A hollow head is stroked, too, and closed.
        if stroke in kinds and not path.get("d", "").endswith("Z"):
            counts[kinds[stroke]] += 1
    return counts


class TestPicture:
    @pytest.mark.parametrize("name", ["local-partition", "local-late-proposer"])
    def test_picture_has_an_arrow_for_each_message(self, name: str) -> None:
        events = recorded(name)
        sent = Counter(event["event"][:-5] for event in events if event["event"].endswith("_sent"))
        wanted = {kind: sent[kind] for kind in STROKES if sent[kind]}
        picture = ask("picture", lines=events)
        assert arrows(picture) == wanted
        # The count notices an arrow that is missing.
        assert (
            arrows(re.sub(r"<path[^>]*stroke-dasharray=\"6 4\"[^>]*/>", "", picture, count=1))
            != wanted
        )

    def test_text_stays_text_and_a_halo_does_not_duplicate_it(self) -> None:
        """A text search of the picture must find each word once."""
        root = ET.fromstring(ask("picture", lines=recorded("local-partition")))  # noqa: S314
        texts = [element.text for element in root.iter(f"{SVG}text")]
        assert texts.count("request: pear") == 1
        assert {"n1", "n2", "n3", "n4", "n5"} <= set(texts)
        (label,) = [text for text in root.iter(f"{SVG}text") if text.text == "request: pear"]
        assert label.get("paint-order") == "stroke"
        assert label.get("stroke") is not None

    def test_messages_up_to_the_cursor_are_named_and_in_the_legend(self) -> None:
        events = recorded("local-late-proposer")

        def texts(**change: Any) -> set[str | None]:
            root = ET.fromstring(ask("picture", lines=events, change=change))  # noqa: S314
            return {element.text for element in root.iter(f"{SVG}text")}

        names = {"Prepare(1.n1)", "Accept(1.n1, apple)", "Accepted(1.n1, apple)"}
        names |= {"Promise(1.n1, none)", "Promise(1.n5, (1.n1, apple))"}
        legend = {"Prepare", "Promise", "Accept", "Accepted", "accepted, on disk"}
        assert names | legend <= texts()
        assert not (names | legend) & texts(cursor=0, future=False)

    def test_each_message_has_its_event_id_and_title(self) -> None:
        events = recorded("local-late-proposer")
        root = ET.fromstring(ask("picture", lines=events))  # noqa: S314
        titles = {
            group.get("data-line"): group.findtext(f"{SVG}title")
            for group in root.iter(f"{SVG}g")
            if group.get("data-line")
        }
        sent = [event for event in events if event["event"].endswith("_sent")]
        assert titles == {event_id_of(event): narrate(event) for event in sent}

    def test_future_events_are_faint_as_on_the_screen(self) -> None:
        events = recorded("local-partition")
        now = arrows(ask("picture", lines=events, change={"cursor": 120, "future": False}))
        faint = ask("picture", lines=events, change={"cursor": 120, "future": True})
        assert sum(now.values()) < sum(arrows(faint).values())
        assert 'stroke-opacity="' in faint

    def test_visible_part_is_as_wide_as_the_screen_and_the_whole_run_has_a_limit(self) -> None:
        """A run of thousands of events is drawn more densely."""
        events = recorded("local-partition")
        seen = ET.fromstring(ask("picture", lines=events, whole=False))  # noqa: S314
        assert seen.get("width") == "1000"
        whole = ET.fromstring(ask("picture", lines=events, change={"scale": 60}))  # noqa: S314
        assert float(whole.get("width", "0")) <= 6000

    def test_clips_are_known_and_names_are_safe(self) -> None:
        events = recorded("local-partition")
        evil = [
            {**event, "value": MARKUP} if event.get("value") == "pear" else event
            for event in events
        ]
        picture = ask("picture", lines=evil)
        used = set(re.findall(r"clip-path=\"url\(#([^)]+)\)\"", picture))
        assert used
        assert used <= set(re.findall(r"<clipPath id=\"([^\"]+)\"", picture))
        assert "<img" not in picture
        ET.fromstring(picture)  # noqa: S314

    def test_control_character_in_a_value_does_not_break_the_file(self) -> None:
        """XML cannot represent it, so a replacement character is written."""
        events = [
            {**event, "value": "a\x00b\ud800"} if event.get("value") == "pear" else event
            for event in recorded("local-partition")
        ]
        ET.fromstring(ask("picture", lines=events))  # noqa: S314


class TestCanvas:
    """The object that writes down what is drawn on it."""

    def drawn(self, *calls: list[Any]) -> ET.Element:
        root: ET.Element = ET.fromstring(ask("drawn", calls=calls))  # noqa: S314
        return root

    def test_restore_brings_back_the_saved_state(self) -> None:
        root = self.drawn(
            ["strokeStyle", "#111111"],
            ["save"],
            ["strokeStyle", "#222222"],
            ["setLineDash", [1, 2]],
            ["beginPath"],
            ["rect", 1, 2, 30, 40],
            ["clip"],
            ["strokeRect", 0, 0, 5, 5],
            ["restore"],
            ["strokeRect", 0, 0, 5, 5],
        )
        first, second = root.iter(f"{SVG}path"), None
        paths = list(first)
        second = paths[-1]
        assert (paths[-2].get("stroke"), paths[-2].get("stroke-dasharray")) == ("#222222", "1 2")
        assert (second.get("stroke"), second.get("stroke-dasharray")) == ("#111111", None)
        (group,) = root.findall(f"{SVG}g")
        assert group.get("clip-path") == "url(#clip1)"
        assert second not in list(group)

    def test_nested_clips_intersect(self) -> None:
        root = self.drawn(
            ["beginPath"], ["rect", 0, 0, 50, 50], ["clip"],
            ["beginPath"], ["rect", 30, 10, 50, 20], ["clip"],
            ["fillRect", 0, 0, 99, 99],
        )  # fmt: skip
        last = root.findall(f".//{SVG}clipPath/{SVG}rect")[-1]
        box = [last.get(name) for name in ("x", "y", "width", "height")]
        assert box == ["30", "10", "20", "20"]

    def test_fill_and_stroke_of_one_path_are_one_shape(self) -> None:
        root = self.drawn(["beginPath"], ["rect", 0, 0, 5, 5], ["fill"], ["stroke"])
        (path,) = root.iter(f"{SVG}path")
        assert path.get("fill") == path.get("stroke") == "#000"
        root = self.drawn(["beginPath"], ["rect", 0, 0, 5, 5], ["stroke"], ["fill"])
        assert len(list(root.iter(f"{SVG}path"))) == 2

    def test_alpha_applies_only_to_shapes_drawn_with_it(self) -> None:
        root = self.drawn(
            ["globalAlpha", 0.25], ["fillRect", 0, 0, 1, 1],
            ["globalAlpha", 0], ["fillRect", 0, 0, 1, 1],
        )  # fmt: skip
        (path,) = root.iter(f"{SVG}path")
        assert path.get("fill-opacity") == "0.25"

    def test_a_whole_circle_is_drawn_in_two_halves(self) -> None:
        """An arc that ends where it begins would not be drawn."""
        root = self.drawn(["beginPath"], ["arc", 10, 10, 5, 0, 6.283185307179586], ["fill"])
        (path,) = root.iter(f"{SVG}path")
        assert re.findall(r"A5 5 0 0 1 (\S+) (\S+?)(?=A|$)", path.get("d", "")) == [
            ("5", "10"),
            ("15", "10"),
        ]

    def test_transforms_apply_to_coordinates_and_line_widths(self) -> None:
        root = self.drawn(["translate", 10, 20], ["scale", 2, 2], ["strokeRect", 1, 1, 3, 3])
        (path,) = root.iter(f"{SVG}path")
        assert path.get("d") == "M12 22L18 22L18 28L12 28Z"
        assert path.get("stroke-width") == "2"

    def test_fonts_are_parsed(self) -> None:
        root = self.drawn(
            ["font", "italic 600 12.5px system-ui, sans-serif"],
            ["textAlign", "center"],
            ["fillText", "a < b", 3, 4],
        )
        (text,) = root.iter(f"{SVG}text")
        names = ("font-style", "font-weight", "font-size", "font-family", "text-anchor")
        assert [text.get(name) for name in names] == [
            "italic", "600", "12.5", "system-ui, sans-serif", "middle",
        ]  # fmt: skip
        assert text.text == "a < b"

    def test_shapes_of_a_message_are_grouped_under_its_title(self) -> None:
        root = self.drawn(
            ["about", "n1/1/2"], ["fillRect", 0, 0, 1, 1], ["about", None], ["fillRect", 1, 1, 1, 1]
        )
        (group,) = root.findall(f"{SVG}g")
        assert group.get("data-line") == "n1/1/2"
        assert group.findtext(f"{SVG}title") == "tells <n1/1/2>"
        assert len(list(group.iter(f"{SVG}path"))) == 1


@pytest.mark.parametrize(
    ("protocol", "step", "name", "other_name"),
    [
        ("single", {"propose": {"at": "n1", "value": "X"}}, "Learn", "Commit"),
        ("multi", {"put": {"at": "n1", "key": "k", "value": "X"}}, "Commit", "Learn"),
    ],
)
def test_exports_name_the_message_of_the_protocol(protocol, step, name, other_name) -> None:
    user = User("3.0.0", 1, is_manual=False, protocol=protocol)
    user.move(step)
    exports = ask("named", protocol=protocol, log=user.result["lines"])
    assert name in exports["picture"]
    assert name in exports["report"]
    for export, text in exports.items():
        assert not re.findall(
            rf".{{0,40}}\b(?:{other_name}\b|{other_name.lower()} sent).{{0,40}}", text
        ), export


class TestReport:
    def test_report_has_no_script_and_makes_no_request(self) -> None:
        """Its content security policy forbids both, and allows only its own style."""
        events = scripted("R4-ignores-reported-values")
        report = ask("report", lines=events, verdict=verdict_json(events))
        assert "<script" not in report
        assert not re.search(r"(?:src|href)=|@import|url\((?!#)", report)
        (policy,) = re.findall(r'http-equiv="Content-Security-Policy" content="([^"]+)"', report)
        assert "default-src &#39;none&#39;" in policy
        (style,) = re.findall(r"<style>(.*?)</style>", report, re.DOTALL)
        digest = base64.b64encode(hashlib.sha256(style.encode()).digest()).decode()
        assert f"sha256-{digest}" in policy

    def test_report_pictures_use_the_colours_of_the_web_ui(self) -> None:
        """They are referenced by name, so that they change with the theme."""
        report = ask("report", lines=recorded("local-partition"))
        sheet = (FOLDER.parent / "web" / "style.css").read_text("utf-8")

        def colours(text: str, theme: str) -> dict[str, str]:
            block = text[text.index(theme) :].split("}", 1)[0]
            return dict(re.findall(r"--([a-z]+): (#[0-9a-f]+);", block))

        drawn = set(re.findall(r'"var\(--([a-z]+)\)"', report))
        assert drawn == {"card", "ink", "muted", "line", "lane", "bad"}
        for theme in (":root {", ':root[data-theme="dark"] {'):
            of_page, of_report = colours(sheet, theme), colours(report, theme)
            shown = drawn - {"good", "page"}
            assert {n: of_report.get(n) for n in shown} == {n: of_page[n] for n in shown}
        paper = colours(report[report.index("@media print") :], ':root[data-theme="dark"] {')
        assert paper == colours(report, ":root {")

    def test_report_picture_continues_from_row_to_row(self) -> None:
        """Each row is as wide as the text. A longer run has more rows, up to a limit."""
        events = recorded("local-partition")
        report = ask("report", lines=events)
        rows = [ET.fromstring(row) for row in re.findall(r"<svg .*?</svg>", report, re.DOTALL)]  # noqa: S314
        assert 2 <= len(rows) <= 8
        assert {row.get("width") for row in rows} == {"960"}
        titles = [row.findtext(f"{SVG}title", "") for row in rows]
        assert [title.split(", ")[-1] for title in titles] == [
            f"row {number} of {len(rows)}" for number in range(1, len(rows) + 1)
        ]
        named = {group.get("data-line") for row in rows for group in row.iter(f"{SVG}g")} - {None}
        whole = ET.fromstring(ask("picture", lines=events))  # noqa: S314
        assert named == {group.get("data-line") for group in whole.iter(f"{SVG}g")} - {None}
        clips = [clip.get("id") for row in rows for clip in row.iter(f"{SVG}clipPath")]
        assert len(clips) == len(set(clips))
        short = ask("report", lines=events[:12])
        assert short.count("<svg ") == 1
        long = ask("report", lines=list(log_lines(20_000)))
        assert 2 <= long.count("<svg ") <= 9

    def test_report_quotes_violations_and_narrates_the_run(self) -> None:
        events = scripted("R4-ignores-reported-values")
        verdict = verdict_json(events)
        report = ask("report", lines=events, verdict=verdict)
        assert "✗ violated" in report
        for violation in verdict["violations"]:
            assert escape(violation["sentence"]) in report
        accept = next(
            event
            for event in events
            if event["event"] == "accept_sent" and event["value"] == "pear"
        )
        assert escape(narrate(accept)) in report
        assert report.count("<svg ") == 1

    def test_report_includes_the_explanations_of_quoted_events(self) -> None:
        events = scripted("R4-ignores-reported-values")
        verdict = verdict_json(events)
        named = event_id_of(verdict["violations"][0]["events"][-1])
        why = {
            "line": named,
            "kind": "accept",
            "rule": "R4",
            "instance": 1,
            "events": [],
            "ok": False,
        }
        whys = {"v": 1, "whys": [{**why, "sentence": "n3 had to push apple & said pear"}]}
        report = ask("report", lines=events, verdict=verdict, why=whys)
        assert "n3 had to push apple &amp; said pear" in report
        assert "n3 had to push" not in ask("report", lines=events, verdict=verdict)

    def test_untrusted_text_is_escaped(self) -> None:
        events = recorded("local-partition")
        evil = [
            {**event, "value": MARKUP} if event.get("value") == "pear" else event
            for event in events
        ]
        evil = [
            {**event, "title": MARKUP} if event["event"] == "run_started" else event
            for event in evil
        ]
        report = ask("report", lines=evil, name=MARKUP)
        assert "&lt;img" in report
        elements = Elements.of(report)
        assert not {"img", "script"} & set(elements)
        assert elements == Elements.of(ask("report", lines=events))

    def test_acceptors_are_shown_at_the_cursor_and_at_the_end(self) -> None:
        events = recorded("local-partition")
        early = ask("report", lines=events, cursor=6)
        assert f"Acceptors at event 7 of {len(events)}" in early
        assert f"Acceptors at event {len(events)} of {len(events)}" in early
        last = early[early.index(f"Acceptors at event {len(events)}") :]
        # Three accepted it, in memory and on disk, and all five know it.
        assert last[: last.index("</table>")].count("apple") == 11
        assert ask("report", lines=events).count("Acceptors at event") == 1
        # A run with two decisions ends with both.
        two = recorded("local-crash-after-promise")
        assert ask("report", lines=two, cursor=6).count(f"Acceptors at event {len(two)}") == 2

    def test_memory_is_shown_beside_the_disk(self) -> None:
        events = recorded("local-crash-after-promise")
        position = next(i for i, event in enumerate(events) if event["event"] == "failpoint_hit")
        report = ask("report", lines=events, cursor=position)
        row, *_at_the_end = re.findall(r'<tr><th scope="row">n3.*?</tr>', report, re.DOTALL)
        assert row.count('class="lost"') >= 2
        assert "killed at a failpoint" in row


class TestClosingEvents:
    """A late disk read at the end of a log does not count towards the run's duration."""

    @pytest.fixture
    def lines(self) -> list[Event]:
        """A run of some milliseconds; at last the disk of the node that is down is read."""
        propose = {"propose": {"at": "n1", "value": "apple", "background": True}}
        commands = [{"after": 0, "do": propose}, {"after": 9_999, "do": {"kill": "n2"}}]
        made = run_in_python({"v": 1, "seed": 72, "nodes": 3, "commands": commands})
        events: list[Event] = [json.loads(line) for line in made["lines"].splitlines()]
        assert [event["event"] for event in events[-3:]] == [
            "fault_applied",
            "disk_read",
            "log_closed",
        ]
        assert events[-2]["at_ns"] > 100 * events[-3]["at_ns"]
        return events

    def test_closing_events_do_not_count_towards_the_duration(self, lines: list[Event]) -> None:
        lasted = re.search(r"<dt>Duration</dt><dd>(.*?)</dd>", ask("report", lines=lines))
        assert lasted is not None
        assert lasted[1] == dict(ask("figures", lines=lines))["Duration"]
        assert lasted[1] == f"{(lines[-3]['at_ns'] - lines[0]['at_ns']) / 1e6:.1f} ms"

    def test_closing_events_take_little_space_on_the_time_axis(self, lines: list[Event]) -> None:
        places = ask("axis", lines=lines)
        assert places == sorted(places)
        assert places[-3] < places[-2] <= places[-1] < 1.1 * places[-3]
        half = next(i for i, event in enumerate(lines) if 2 * event["at_ns"] > lines[-3]["at_ns"])
        passed = (lines[half]["at_ns"] - lines[0]["at_ns"]) / (
            lines[-3]["at_ns"] - lines[0]["at_ns"]
        )
        assert places[half] / places[-3] == pytest.approx(passed)


class Elements(HTMLParser):
    """Counts the elements of a page."""

    def __init__(self) -> None:
        super().__init__()
        self.counts: Counter[str] = Counter()

    @classmethod
    def of(cls, page: str) -> Counter[str]:
        parser = cls()
        parser.feed(page)
        return parser.counts

    def handle_starttag(self, tag: str, _attributes: list[tuple[str, str | None]]) -> None:
        self.counts[tag] += 1


def escape(text: str) -> str:
    for sign, entity in (
        ("&", "&amp;"),
        ("<", "&lt;"),
        (">", "&gt;"),
        ('"', "&quot;"),
        ("'", "&#39;"),
    ):
        text = text.replace(sign, entity)
    return text
