"""``paxos-lab diagram``, whose output is read back from the pictures that Mermaid renders."""

import json
import random
import re
import shutil

import pytest

from orchestrator.console.markup import markdown_table, markdown_text
from orchestrator.console.mermaid import SequenceDiagrams
from orchestrator.console.rows import Kind, Row
from orchestrator.utils.errors import LabError
from tests.released.lab_home import install_runs
from tests.support.diagrams import Item, lab, rendered
from tests.support.paths import ROOT
from tests.support.thorough import THOROUGH

HOSTILE = (
    *(";", "#", "#59;", "&amp;", "&#35;", "%%", "%%{init: {}}%%", "<br>", "<b>", "</svg>", "\\n"),
    *("$$x^2$$", "`", "```", '"`**a**`"', "|", "\\|", "\\", "'", '"', "_a_", "*a*", "~~a~~"),
    *("end", "wrap:", "nowrap: ", ":wrap:", "style a:#f00;", "classDef a:#b;", "fa:fa-car"),
    *("[a](b)", "![a](b)", "<http://a.example>", "---", "->>", "@{a}", "ﬂ°°60¶ß", "ﬂ°lt¶ß"),
    *("\n", "\r", "\t", "\0", "\x1b[31m", "\u2028", "\u202e", "  ", " ", "é", "値", "🍐"),
)
CONTROL = re.compile("[\0\x1b\u202e]")
MEMBERS = ["n1", "n2", "n3"]


def visible(text):
    """Return a text without the white space, which line breaks change."""
    return "".join(CONTROL.sub("\N{REPLACEMENT CHARACTER}", text).split())


def drawn(home, scenario):
    """Simulate a scenario, and return the terminal's text and the diagram."""
    terminal = lab(home, "scenario", scenario, "--world", "sim", "--seed", 1)
    return terminal, rendered(lab(home, "diagram"))


def scenario_file(home, **fields):
    path = home / "own.yaml"
    path.write_text(json.dumps({"title": "Own"} | fields, ensure_ascii=False), "utf-8")
    return path


def fan(document, label):
    """Return whether each arrow of the first group with this text has a cross, by its ends."""
    items = document.items
    start = next(index for index, item in enumerate(items) if label in item.text)
    end = next(index for index in range(start + 1, len(items)) if items[index].text)
    return {item.ends: item.is_crossed for item in items[start:end]}


def assert_like_terminal(terminal, document):
    """Assert that the pictures have the text of the terminal's flow, in the same order."""
    flow = re.search(
        r"^(Instance|> ).*?(?=^(On disk|Replicated log))", terminal, re.MULTILINE | re.DOTALL
    )[0]
    ends = r"(all|client|n\d( n\d)*)"
    flow = re.sub(rf"^Instance.*|^> |^  \w+ [→←] {ends}  ", "", flow, flags=re.MULTILINE)
    labels = (re.sub(rf"^(to|from) {ends}: |^Instance \d+$", "", i.text) for i in document.items)
    assert visible("".join(labels)) == visible(flow)
    hidden = re.search(r"Not shown: (\d+) more message", terminal)
    assert document.texts[-1].startswith(f"Not shown: {hidden[1]} of ")


@pytest.mark.parametrize("name", ["basic", "lossy", "crash-after-accept", "multi-leader-crash"])
def test_diagram_has_the_rows_of_the_terminal(tmp_path, name):
    assert_like_terminal(*drawn(tmp_path, name))


@pytest.mark.parametrize("name", ["duplicate", "degrade"])
def test_diagram_follows_show_and_leaves_out_measured_instances(tmp_path, name):
    assert_like_terminal(*drawn(tmp_path, name))


@pytest.mark.parametrize(
    "between",
    [
        {"say": "Later", "next_round": {"node": "n5", "round": 2}},
        {"kill": "n5"},
        {"propose": {"at": "n5", "value": "Y"}},
    ],
)
def test_request_that_is_delivered_after_another_step_says_so(tmp_path, between):
    steps = [
        {"propose": {"name": "x", "at": "n1", "value": "X"}},
        {"deliver": {"kind": "prepare", "from": "n1", "to": "n2"}},
        between,
        {"deliver": {"kind": "prepare", "from": "n1", "to": "n3"}},
    ]
    _, document = drawn(tmp_path, scenario_file(tmp_path, manual=True, steps=steps))
    arrows = {"n1>n2": False, "n1>n3": False, "n1>n4": True, "n1>n5": True}
    assert fan(document, "reached n3 later") == arrows


def test_partition_crosses_the_messages_to_the_other_side(tmp_path):
    _, document = drawn(tmp_path, "partition")
    prepares = {"n1>n2": False, "n1>n3": False, "n1>n4": True, "n1>n5": True}
    assert fan(document, "Prepare(1.n1)") == prepares
    assert fan(document, "Promise(1.n1)") == {"n2>n1": False, "n3>n1": False}
    assert document.texts[-5:-1] == [
        *("n1 n2 n3", "promised 1.n1, accepted (1.n1, 'apple'), learned 'apple'"),
        *("n4 n5", "promised 2.n5, accepted nothing, learned 'apple'"),
    ]


def test_held_message_is_crossed_until_it_is_released(tmp_path):
    _, document = drawn(tmp_path, "crash-after-accept")
    assert fan(document, "Accept(1.n1, 'apple') [held")["n1>n4"]
    assert fan(document, "Accept(1.n1, 'apple') [released") == {"n1>n4": False, "n1>n5": False}
    assert Item("Instance 2") in document.items


def test_multi_paxos_crosses_a_message_to_a_dead_node_and_lists_the_slots(tmp_path):
    _, document = drawn(tmp_path, "multi-leader-crash")
    assert fan(document, "Prepare(2.n2)") == {"n2>n1": True, "n2>n3": False}
    assert fan(document, "Accept(1.n1, slot 2") == {"n1>n2": True, "n1>n3": True}
    row = document.texts.index("no-op") - 1
    assert document.texts[row : row + 5] == ["2", "no-op", "applied", "applied", "applied"]


def test_violation_is_named_only_if_there_is_one(tmp_path):
    assert any("Violated" in text for text in drawn(tmp_path, "disjoint-quorums")[1].texts)
    assert not any("Violated" in text for text in drawn(tmp_path, "basic")[1].texts)


@pytest.mark.parametrize("seed", range(20 if THOROUGH else 2))
def test_any_text_is_read_back_from_labels_notes_and_cells(seed):
    rng = random.Random(seed)
    texts = [*HOSTILE, *("".join(rng.choices(HOSTILE, k=rng.randint(2, 12))) for _ in range(100))]
    texts = list(filter(visible, texts))
    rows = [
        row
        for text in texts
        for row in (Row(Kind.STEP, text), Row(Kind.MESSAGE, text, hub="n1", peers={"n2"}))
    ]
    blocks = [f"# {markdown_text(text)}\n\n{markdown_table([text], [[text]])}" for text in texts]
    document = rendered("\n\n".join([*blocks, *SequenceDiagrams(rows, MEMBERS, []).blocks()]))
    assert [visible(item.text) for item in document.items] == [visible(row.text) for row in rows]
    assert list(map(visible, document.texts)) == [visible(text) for text in texts for _ in range(3)]


def test_values_that_differ_in_their_spaces_look_different():
    rows = [Row(Kind.NOTE, "'a b'"), Row(Kind.NOTE, "'a  b'")]
    (block,) = SequenceDiagrams(rows, MEMBERS, []).blocks()
    assert [len(item.text) for item in rendered(block).items] == [5, 6]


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
    assert document.texts[0] == document.items[0].text == text
    assert text in document.items[1].text
    assert any(text in cell for cell in document.texts[1:])


def test_rows_beyond_the_limits_of_mermaid_are_split_and_a_shortened_label_is_marked():
    members = [f"n{number}" for number in range(1, 10)]
    row = Row(
        Kind.MESSAGE, "~" * 60_000, hub="n1", peers=set(members), remarks={"~" * 9_000: set()}
    )
    rows = [row, *(Row(Kind.NOTE, f"{number} {'~' * 100}") for number in range(200))]
    document = rendered("\n\n".join(SequenceDiagrams(rows, members, []).blocks()))
    assert document.items[0].text.count("[...]") == 2
    assert [item.text for item in document.items[8:]] == [row.text for row in rows[1:]]
    assert max(map(len, document.pictures)) <= 24


def test_long_run_is_split_before_a_caption():
    rows = [Row(Kind.NOTE if number % 10 else Kind.STEP, str(number)) for number in range(40)]
    document = rendered("\n\n".join(SequenceDiagrams(rows, MEMBERS, []).blocks()))
    assert [picture[0].text for picture in document.pictures] == ["0", "20"]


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
