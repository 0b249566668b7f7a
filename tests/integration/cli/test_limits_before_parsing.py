"""A huge scenario, or an excess at the end of a long log, is refused without parsing it."""

import gzip
import json
import re

import pytest
from click.testing import CliRunner

from orchestrator.cli.main import app
from orchestrator.scenarios import yaml_limits
from orchestrator.scenarios.reading import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.verification import whatif
from paxos.checker import LogFormatError, check_path, collector, run_description
from paxos.checker.input import blocks, file_events, reader
from paxos.checker.input.sources import raw_lines
from paxos.sandbox.api import answer

PROPOSE = {"after": 0, "do": {"propose": {"at": "n1", "value": "apple"}}}
RECIPE = {"v": 1, "seed": 1, "nodes": 3, "commands": [PROPOSE]}
LOG = answer(json.dumps({"do": "run", "recipe": RECIPE}), {})[1]
DEEP = "[" * 70 + "]" * 70
REPEAT = "repeat: {times: 1000, steps: [{repeat: {times: 1000, steps: [{kill: n1}]}}]}"
# These strings and comments look like excess, and must not hide the excess that follows them.
START = f"""\
--- # {DEEP}
title: it's {DEEP}
  - {DEEP} *a "
predict: |
  - {REPEAT}
  '{DEEP}
notice: "a \\" {DEEP}
  b: {DEEP}"
steps:
- &first
  kill: n1 # {DEEP}
- {{say: 'it''s {DEEP}', # {DEEP}
   start: n1}}
- <<: *first
  say: >-
    {DEEP}
"""
EXCESS = {
    "brackets": (f"- {DEEP}", "nested too deeply"),
    "dashes": ("- " * 70 + "x", "nested too deeply"),
    "keys": ("-\n" + "".join(f"{' ' * n}a:\n" for n in range(1, 70)), "nested too deeply"),
    "pairs": ("- " + "[a: " * 40 + "]" * 40, "nested too deeply"),
    "deep alias": (f"- &a {DEEP[30:-30]}\n- {'[' * 40}*a{']' * 40}", "nested too deeply"),
    "cycle": ("- &a [*a]", "refers to itself"),
    "aliases": (f"- &a [{'x,' * 400}]\n- [{'*a,' * 400}]", "aliases expand"),
    "long alias": (f"- &a |\n  {'x' * 20_000}\n- [{'*a,' * 900}]", "aliases expand"),
    "steps": (f"- say: x\n  {REPEAT}", "100,000 steps"),
    "merged": ("- &r {times: 1000}\n- {<<: *r, steps: [{<<: *r, steps: [x]}]}", "100,000 steps"),
    "entries": (f'- {{"times": 1000, "steps": [[{"x," * 2000}]]}}', "2,000,000 entries"),
}


def calls_of(monkeypatch, owner, name):
    """Return a list that grows with each call of a function."""
    calls, original = [], getattr(owner, name)

    def counted(*args, **options):
        calls.append(args)
        return original(*args, **options)

    monkeypatch.setattr(owner, name, counted)
    return calls


def scenario_error(path):
    """Return the error for an invalid scenario."""
    with pytest.raises(LabError) as caught:
        read_scenario(path)
    return str(caught.value)


@pytest.mark.parametrize("name", EXCESS)
def test_excess_in_a_scenario_is_refused_with_its_line(tmp_path, name):
    excess, expected = EXCESS[name]
    path = tmp_path / "s.yaml"
    path.write_text(f"{START}{excess}\n")
    line = re.search(rf"s\.yaml:(\d+): .*{expected}", scenario_error(path))[1]
    assert int(line) > START.count("\n")


@pytest.mark.parametrize(
    ("piece", "count", "expected"),
    [("x", 17 << 20, "16 MB"), ("- x\n", 200_000, "300,000 lines"), ("x", 1 << 20, "characters")],
)
def test_huge_scenario_is_refused_before_the_parser_starts(
    tmp_path, monkeypatch, piece, count, expected
):
    (tmp_path / "s.yaml").write_text(START + piece * count)
    parsers = calls_of(monkeypatch, yaml_limits, "YAML")
    assert expected in scenario_error(tmp_path / "s.yaml")
    assert parsers == []


def test_strings_and_comments_that_look_like_excess_open(tmp_path):
    """Brackets and steps count only where YAML reads them as structure."""
    (tmp_path / "s.yaml").write_text(START)
    assert len(read_scenario(tmp_path / "s.yaml").steps) == 3


RARE = {
    "tag": "- kill: !!str n1",
    "anchor on a key": "- &key kill: n1",
    "explicit key in brackets": "- {? kill : n1}",
    "escaped key": '- "ki\\x6cl": n1',
    "hexadecimal count": "- repeat: {times: 0x2, steps: [{kill: n1}, {start: n1}]}",
    "line separator": "- kill: n1 # \u2028",
}


@pytest.mark.parametrize("name", RARE)
def test_rare_syntax_opens_also_in_a_large_file(tmp_path, name):
    path, text = tmp_path / "s.yaml", f"title: t\nsteps:\n{RARE[name]}\n"
    path.write_text(text)
    steps = read_scenario(path).steps
    path.write_text(text + "#" * 250_000)
    assert read_scenario(path).steps == steps


def assert_refused_unparsed(monkeypatch, path, expected):
    """Check that both commands refuse a log, and parse none of its events."""
    parsed = calls_of(monkeypatch, file_events, "parse_line")
    decoded = calls_of(monkeypatch, reader, "decode")
    with pytest.raises(LogFormatError, match=expected):
        check_path(path)
    with pytest.raises(LabError, match=expected):
        whatif._read(str(path))
    assert (len(parsed), len(decoded)) == (0, 0)


FORMS = {
    "plain": bytes,
    "gzip": gzip.compress,
    "utf-16": lambda data: data.decode().encode("utf-16"),
    "carriage returns": lambda data: data.replace(b"\n", b"\r"),
    "Windows": lambda data: data.replace(b"\n", b"\r\n"),
    "compose": lambda data: b"".join(b"n1-1  | " + row for row in data.splitlines(keepends=True)),
}
LOG_EXCESS = pytest.mark.parametrize(
    ("excess", "expected"),
    [
        (b'{"v":' + b"[" * 200 + b"]" * 200 + b"}\n", "nested too deeply"),
        (b'{"v":[' + b"0," * 2_000_000 + b"0]}\n", "2,000,000 entries"),
        (b"\n" * 102_000, "are blank"),
    ],
    ids=["nesting", "entries", "blank"],
)


@LOG_EXCESS
def test_excess_in_a_pipe_is_found_before_parsing(monkeypatch, excess, expected):
    """``check`` copies a pipe to a file, and scans the copy."""
    parsed = calls_of(monkeypatch, collector.Collector, "take_file")
    result = CliRunner().invoke(app, ["check", "-"], input=LOG + excess)
    assert re.match(rf"standard input:\d+.*{expected}", str(result.exception))
    assert not parsed


@pytest.mark.parametrize("form", FORMS)
@LOG_EXCESS
def test_excess_in_the_last_file_is_found_before_parsing(
    tmp_path, monkeypatch, form, excess, expected
):
    (tmp_path / "a.jsonl").write_bytes(LOG)
    (tmp_path / "b.jsonl").write_bytes(FORMS[form](LOG + excess))
    assert_refused_unparsed(monkeypatch, tmp_path, rf"b\.jsonl:\d+.*{expected}")


@pytest.mark.parametrize("form", FORMS)
def test_lines_do_not_depend_on_where_blocks_end(tmp_path, monkeypatch, form):
    data = LOG.replace(b"apple", "\N{RED APPLE}".encode()).rstrip()
    (tmp_path / "log").write_bytes(FORMS[form](data))
    monkeypatch.setattr(blocks, "BLOCK_BYTES", 37)
    assert list(raw_lines(tmp_path / "log")) == list(enumerate(data.splitlines(keepends=True), 1))


def test_empty_gzip_members_are_refused_at_the_limit(tmp_path, monkeypatch):
    (tmp_path / "log").write_bytes(gzip.compress(b"") * 500_000)
    reads = calls_of(monkeypatch, blocks.Unpacker, "read")
    with pytest.raises(LogFormatError, match=r"gzip members.*PAXOS_LAB_LIMIT_FACTOR=10"):
        check_path(tmp_path / "log")
    assert reads[-1][0].packed_bytes < 2 << 20


def test_gzip_with_one_member_for_each_event_opens(tmp_path, monkeypatch):
    """Members with content allow more members, and zeros may follow each."""
    monkeypatch.setattr(blocks, "BLOCK_BYTES", 1024)
    monkeypatch.setattr(blocks, "_FREE_PACKED_BYTES", 1 << 18)
    rows = LOG.splitlines(keepends=True)
    members = b"\0\0".join(map(gzip.compress, rows))
    (tmp_path / "log").write_bytes(members + b"\0" * 20_000)
    assert check_path(tmp_path / "log").verdict == "ok"
    (tmp_path / "log").write_bytes(members * 50)
    assert len(members) * 50 > 1 << 19
    assert len(list(raw_lines(tmp_path / "log"))) == 50 * len(rows)


def test_instances_are_limited_by_the_length_of_the_log(tmp_path, monkeypatch):
    """Each line allows one more instance, so the description of a long run opens."""
    monkeypatch.setattr(reader, "_BASE_INSTANCE_LIMIT", 10)
    instances = {f"i{n}": n for n in range(1, LOG.count(b"\n") + 12)}
    run = {"members": ["n1", "n2", "n3"], "instances": instances, "pieces": {}}
    (tmp_path / "events.jsonl").write_bytes(LOG)
    (tmp_path / "run.json").write_text(json.dumps(run))
    descriptions = calls_of(monkeypatch, run_description.Run, "parse")
    assert_refused_unparsed(monkeypatch, tmp_path, r"run\.json lists too many inst.*FACTOR=10")
    assert descriptions == []
    (tmp_path / "events.jsonl").write_bytes(LOG + LOG.splitlines(keepends=True)[-1])
    assert check_path(tmp_path).line_count > 0
