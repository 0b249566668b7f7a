"""``paxos-lab diagram``, whose output is read back from the pictures that Mermaid renders."""

import json
import random
import re
import shutil
from unittest import mock

import pytest
from click.testing import CliRunner
from rich.cells import cell_len

from orchestrator.cli.main import app
from orchestrator.console.rows import Kind, Row
from orchestrator.console.slides.markup import markdown_table, markdown_text
from orchestrator.console.slides.mermaid import SequenceDiagrams
from orchestrator.utils.errors import LabError
from tests.released.lab_home import install_runs
from tests.support.diagrams import lab, rendered
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH
from tests.support.transcripts import assert_transcript

HOSTILE = (
    *(";", "#", "#59;", "&amp;", "&#35;", "%%", "%%{init: {}}%%", "<br>", "<b>", "</svg>", "\\n"),
    *("$$x^2$$", "`", "```", '"`**a**`"', "|", "\\|", "\\", "'", '"', "_a_", "*a*", "~~a~~"),
    *("end", "wrap:", "nowrap: ", ":wrap:", "style a:#f00;", "classDef a:#b;", "fa:fa-car"),
    *("[a](b)", "![a](b)", "<http://a.example>", "---", "->>", "@{a}", "ﬂ°°60¶ß", "ﬂ°lt¶ß"),
    *("\n", "\r", "\t", "\0", "\x1b[31m", "\u2028", "\u202e", "  ", " ", "é", "値", "🍐"),
    *("1. a", "1)", "- a", "+ a", "# a", "> a", "Note: a"),
)
CONTROL = re.compile("[\0\x1b\u202e]")
MEMBERS = ["n1", "n2", "n3"]
ARROW = Row(Kind.MESSAGE, "first", hub="n1", peers={"n2"})


def visible(text):
    """Return a text without white space, which line breaks change, and without look-alikes."""
    text = text.translate(str.maketrans("\u037e\u266f\u2217", ";#*", "\u2060\ufeff"))
    return "".join(CONTROL.sub("\N{REPLACEMENT CHARACTER}", text).split())


def drawn(home, scenario):
    """Simulate a scenario, and return the terminal's text and the diagram."""
    terminal = lab(home, "scenario", scenario, "--world", "sim", "--seed", 1)
    return terminal, rendered(lab(home, "diagram"))


def scenario_file(home, **fields):
    path = home / "own.yaml"
    path.write_text(json.dumps({"title": "Own"} | fields, ensure_ascii=False), "utf-8")
    return path


def arrivals(document, node):
    """Return the labels of the Prepares and Accepts at a node, from top to bottom."""
    labels = (item.text for item in document.items if item.ends.endswith(f">{node}"))
    return [visible(label) for label in labels if label.startswith(("Prepare(", "Accept("))]


def all_visible(*texts):
    return list(map(visible, texts))


def note(document, text):
    return next(item for item in document.items if text in item.text and not item.ends)


def test_late_accept_is_drawn_after_the_higher_promise(tmp_path):
    path = ROOT / "tests/data/late-accept.yaml"
    _, document = drawn(tmp_path, path)
    assert arrivals(document, "n3") == all_visible(
        "Prepare(3.n1) [promised]",
        "Prepare(4.n5) [promised]",
        "Accept(3.n1, 'X') [sent earlier; refused: promised 4.n5]",
        "Accept(4.n5, 'Y') [sent earlier; accepted]",
    )
    assert arrivals(document, "n4") == all_visible(
        "Prepare(4.n5) [promised]", "Accept(4.n5, 'Y') [sent earlier; accepted]"
    )
    assert_transcript("diagram-late-accept", lab(tmp_path, "diagram"))


@pytest.mark.parametrize("name", ["lossy", "duplicate", "multi-leader-crash"])
def test_diagram_has_the_captions_and_requests_of_the_terminal(tmp_path, name):
    terminal, document = drawn(tmp_path, name)
    shown = visible("".join([*document.texts, *(item.text for item in document.items)]))
    captions = re.findall(r"(?m)^> (.*)", terminal)
    requests = re.findall(r"→ .*  ((?:Prepare|Accept)\(.*?\))", terminal)
    assert requests
    assert [text for text in captions + requests if visible(text) not in shown] == []
    assert set(re.findall(r"Instance(\d+)", shown)) <= set(re.findall(r"Instance (\d+)", terminal))


def test_measured_instances_are_left_out(tmp_path):
    steps = [{"measure": {"at": "n1", "row": "a", "proposals": 3}}]
    _, document = drawn(tmp_path, scenario_file(tmp_path, steps=steps))
    assert "Not shown: 2 of 3 instances." in document.texts


def test_message_that_does_not_arrive_has_a_note_and_no_arrow(tmp_path):
    _, document = drawn(tmp_path, "partition")
    assert note(document, "n1 sends Prepare(1.n1) [does not reach n4 n5]")
    assert arrivals(document, "n4") == all_visible(
        "Prepare(1.n5) [promised]", "Prepare(2.n5) [promised]"
    )


def test_note_about_one_node_is_over_that_node(tmp_path):
    lab(tmp_path, "scenario", "crash-after-accept", "--world", "sim", "--seed", 1)
    notes = re.findall(
        r"Note over (\S+): (n\d) (?:must|is killed|restarted|sends)", lab(tmp_path, "diagram")
    )
    assert len(notes) > 5
    assert [(place, node) for place, node in notes if place != node] == []


def test_held_request_is_drawn_when_it_is_released_and_a_crash_hides_no_vote(tmp_path):
    _, document = drawn(tmp_path, "crash-after-accept")
    at_n4 = arrivals(document, "n4")
    assert at_n4.index(visible("Accept(1.n5, 'apple') [accepted]")) < at_n4.index(
        visible("Accept(1.n1, 'apple') [sent earlier; refused: promised 1.n5]")
    )
    for value in ("apple", "kiwi"):
        assert visible(f"Accept(1.n1, '{value}') [accepted, no reply]") in arrivals(document, "n3")


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_request_of_a_client_is_drawn_when_a_paused_node_gets_it(tmp_path, protocol):
    request = {
        "single": {"propose": {"name": "x", "at": "n1", "value": "X"}},
        "multi": {"put": {"name": "x", "at": "n1", "key": "k", "value": "X", "background": True}},
    }
    steps = [{"pause": "n1"}, request[protocol], {"resume": "n1"}, {"await": "x"}]
    _, document = drawn(tmp_path, scenario_file(tmp_path, protocol=protocol, steps=steps))
    assert "n1 resumed" in document.texts[2]
    assert document.items[0].ends == "client>n1"


def test_multi_paxos_lists_the_requests_of_each_acceptor_and_the_slots(tmp_path):
    _, document = drawn(tmp_path, "multi-leader-crash")
    assert not any("2.n2" in label for label in arrivals(document, "n1"))
    assert document.texts[document.texts.index("n3") + 1] == (
        "promised 1.n1 → accepted (1.n1, slot 1) → accepted (1.n1, slot 3) → promised 2.n2 → "
        "accepted (2.n2, slots 2 to 5)"
    )
    row = document.texts.index("no-op") - 1
    assert document.texts[row : row + 5] == ["2", "no-op", "applied", "applied", "applied"]


def test_expectation_that_was_not_met_is_listed_apart(tmp_path):
    steps = [{"propose": {"name": "x", "at": "n1", "value": "X"}}, {"await": "x"}]
    expectations = [{"chosen": {"value": "X"}}, {"chosen": {"value": "Y"}}]
    _, document = drawn(tmp_path, scenario_file(tmp_path, steps=steps, expectations=expectations))
    start = document.texts.index("These expectations were met:")
    assert document.texts[start + 1 : start + 4] == [
        *("'X' is chosen", "These expectations were not met:", "'Y' is chosen")
    ]


def test_syntax_suits_older_mermaid_marp_and_reveal(tmp_path):
    lab(tmp_path, "scenario", "crash-after-accept", "--world", "sim", "--seed", 1)
    blocks = re.findall(r"(?s)```mermaid\n(.*?)\n```", lab(tmp_path, "diagram"))
    statement = r"  (n\d|client)--?>>\w+: \S.*|  Note over [\w,]+: \S.*|  RECT \S+|  END"
    assert blocks
    for block in blocks:
        assert len(block) < 2_000, "GitLab would ask for a click"
        first, settings, *lines = (line for line in block.split("\n") if "participant" not in line)
        assert (first, settings[:9]) == ("sequenceDiagram", "  %%{init")
        assert ">>" in lines[0]
        assert [line for line in lines if not re.fullmatch(statement, line)] == []


def test_terminal_says_how_to_see_the_pictures(tmp_path):
    lab(tmp_path, "scenario", "basic", "--world", "sim")
    with mock.patch("click.testing._NamedTextIOWrapper.isatty", return_value=True):
        at_terminal = CliRunner().invoke(app, ["diagram"], env={"PAXOS_LAB_HOME": str(tmp_path)})
    piped = CliRunner().invoke(app, ["diagram"], env={"PAXOS_LAB_HOME": str(tmp_path)})
    assert "diagram > slides.md" in at_terminal.stderr
    assert "slides.md" not in piped.output + at_terminal.stdout


def test_violation_is_named_only_if_there_is_one(tmp_path):
    assert any("Violated" in text for text in drawn(tmp_path, "disjoint-quorums")[1].texts)
    assert not any("Violated" in text for text in drawn(tmp_path, "basic")[1].texts)


@pytest.mark.parametrize("seed", range(20 if THOROUGH else 2))
def test_any_text_is_read_back_from_labels_notes_and_cells(seed):
    rng = random.Random(seed)
    texts = [*HOSTILE, *("".join(rng.choices(HOSTILE, k=rng.randint(2, 12))) for _ in range(30))]
    texts = list(filter(visible, texts))
    blocks = []
    for text in texts:
        caption = Row(Kind.STEP, text)
        rows = [caption, Row(Kind.MESSAGE, text, hub="n1", peers={"n2"}), caption]
        blocks += [f"# {markdown_text(text)}", markdown_table([text], [[text]])]
        blocks += [f"- {markdown_text(text)}", *SequenceDiagrams(rows, MEMBERS).slides()]
    document = rendered("\n\n".join(blocks))
    drawn_texts = [visible("".join(item.text for item in picture)) for picture in document.pictures]
    assert drawn_texts == [visible(text) * 2 for text in texts]
    assert list(map(visible, document.texts)) == [visible(text) for text in texts for _ in range(5)]


def test_values_that_differ_in_their_spaces_look_different():
    rows = [ARROW, Row(Kind.NOTE, "'a b'"), Row(Kind.NOTE, "'a  b'")]
    (slide,) = SequenceDiagrams(rows, MEMBERS).slides()
    assert [len(item.text) for item in rendered(slide).items[1:]] == [5, 6]


def test_chinese_caption_is_wrapped_by_its_width():
    (slide,) = SequenceDiagrams([ARROW, Row(Kind.STEP, "値" * 90)], MEMBERS).slides()
    assert [cell_len(item.text) for item in rendered(slide).items[1:]] == [60, 60, 60]


@pytest.mark.parametrize("protocol", ["single", "multi"])
def test_title_caption_and_value_of_a_scenario_stay_text(tmp_path, protocol):
    text = "a;#|<br>`$$`%%🍐"
    steps = {
        "single": [
            {"say": text, "propose": {"name": "x", "at": "n1", "value": text}},
            {"await": "x"},
        ],
        "multi": [{"say": text, "put": {"at": "n1", "key": "k", "value": text}}],
    }
    path = scenario_file(tmp_path, title=text, protocol=protocol, steps=steps[protocol])
    _, document = drawn(tmp_path, path)
    assert document.texts[:2] == [text, text]
    assert visible(text) in visible(document.items[0].text)
    assert any(text in cell for cell in document.texts[2:])


def test_rows_beyond_the_limits_of_mermaid_are_split_and_a_shortened_label_is_marked():
    members = [f"n{number}" for number in range(1, 10)]
    row = Row(Kind.MESSAGE, "~" * 60_000, hub="n1", peers={"n9"}, remarks={"~" * 9_000: set()})
    rows = [row, *(Row(Kind.MESSAGE, f"{n} {'x' * 90}", hub="n1", peers={"n9"}) for n in range(99))]
    document = rendered("\n\n".join(SequenceDiagrams(rows, members).slides()))
    assert document.items[0].text.count("[...]") == 2
    assert [item.text for item in document.items[1:]] == [row.text for row in rows[1:]]
    assert max(map(len, document.pictures)) <= 14


def test_long_run_is_split_before_a_caption():
    rows = [ARROW if number % 10 else Row(Kind.STEP, str(number)) for number in range(30)]
    document = rendered("\n\n".join(SequenceDiagrams(rows, MEMBERS).slides()))
    assert document.texts == ["0", "10", "20"]
    assert list(map(len, document.pictures)) == [9, 9, 9]


def test_run_is_found_by_name_directory_or_file(tmp_path):
    lab(tmp_path, "scenario", "basic", "--world", "sim")
    folder = (tmp_path / "logs/latest").resolve()
    first = lab(tmp_path, "diagram")
    lab(tmp_path, "scenario", "competing", "--world", "sim")
    assert lab(tmp_path, "diagram") != first
    for name in (folder.name, folder, folder / "events.jsonl"):
        assert lab(tmp_path, "diagram", name) == first


def test_missing_run_and_other_file_are_refused(tmp_path):
    (tmp_path / "notes.txt").write_text("no log")
    for arguments, problem in (
        ([], "no run to draw yet"),
        (["absent"], "no run 'absent'"),
        ([tmp_path / "notes.txt"], "is not a log"),
    ):
        with pytest.raises(LabError, match=problem):
            lab(tmp_path, "diagram", *arguments)


@pytest.mark.parametrize("has_finished_run", [True, False])
def test_open_run_is_the_default_and_is_marked(tmp_path, has_finished_run):
    lab(tmp_path, "scenario", "basic", "--world", "sim")
    link = tmp_path / "logs/latest"
    assert "log ends" not in lab(tmp_path, "diagram")
    folder = tmp_path / "logs/29990101-000000-live"
    folder.mkdir()
    shutil.copy(link / "run.json", folder)
    log = (link / "events.jsonl").read_text("utf-8")
    (folder / "events.jsonl").write_text(log[: log.index("accept_sent")], "utf-8")
    if not has_finished_run:
        link.unlink()
    document = rendered(lab(tmp_path, "diagram"))
    assert "Promise" in "".join(item.text for item in document.items)
    assert "log ends" in document.texts[-1]


def test_run_that_lacks_the_log_of_a_node_is_marked(tmp_path):
    lab(tmp_path, "scenario", "basic", "--world", "sim")
    assert "incomplete" not in lab(tmp_path, "diagram")
    (tmp_path / "logs/latest/n1.jsonl").unlink()
    assert "incomplete" in lab(tmp_path, "diagram")


RELEASES = sorted(path.parent for path in (ROOT / "tests/released").glob("**/runs.json"))


@pytest.mark.parametrize(
    "release",
    [path for path in RELEASES if THOROUGH or path.match("0.2.0") or path.match("0.3.0/multi")],
    ids=lambda path: str(path.relative_to(ROOT / "tests/released")),
)
def test_runs_of_releases_are_drawn(tmp_path, release):
    (tmp_path / "logs").mkdir()
    for name in install_runs(release, tmp_path / "logs").values():
        markdown = lab(tmp_path, "diagram", name)
        assert rendered(markdown).texts, name
        log = (tmp_path / "logs" / name / "events.jsonl").read_text("utf-8")
        assert "restarted" not in markdown or re.search(r'"incarnation":(?!1,)', log), name
        assert "Prepare(" in markdown or "prepare_sent" not in log, name
