"""A limit that is exceeded at the end of long input is found without parsing that input."""

import gzip
import json
import re

import pytest
from click.testing import CliRunner
from hypothesis import given, settings
from hypothesis import strategies as st
from ruamel.yaml import YAML

from orchestrator.cli.main import app
from orchestrator.live.scenario_export import as_yaml
from orchestrator.results.index import file as index_file
from orchestrator.scenarios import _yaml_limits, _yaml_outline, yaml_parser
from orchestrator.scenarios.catalog import FOLDER
from orchestrator.scenarios.files import read_scenario
from orchestrator.utils.errors import LabError
from orchestrator.verification import whatif
from paxos.checker import LogFormatError, check_path, collector, reader, table
from paxos.checker._input import blocks, loading
from paxos.checker.sources import raw_lines
from paxos.sandbox.border import answer
from paxos.scenario import _size
from tests.support.thorough import THOROUGH

PROPOSE = {"after": 0, "do": {"propose": {"at": "n1", "value": "apple"}}}
RECIPE = {"v": 1, "seed": 1, "nodes": 3, "commands": [PROPOSE]}
LOG = answer(json.dumps({"do": "run", "recipe": RECIPE}), {})[1]
PADDING = "#" * 250_000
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
def test_scenario_is_refused_before_the_parser_starts(tmp_path, monkeypatch, name):
    excess, expected = EXCESS[name]
    path = tmp_path / "s.yaml"
    path.write_text(f"{START}{excess}\n{PADDING}")
    parsers = calls_of(monkeypatch, _yaml_limits, "YAML")
    early = scenario_error(path)
    assert expected in early
    assert parsers == []
    monkeypatch.setattr(yaml_parser, "check_outline", lambda _: None)
    assert early in scenario_error(path)
    assert len(parsers) == 1


def test_strings_and_comments_that_look_like_excess_open(tmp_path):
    """Brackets and steps count only where YAML reads them as structure."""
    (tmp_path / "s.yaml").write_text(f"{START}{PADDING}")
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
def test_rare_syntax_is_allowed_only_in_a_small_file(tmp_path, monkeypatch, name):
    path, text = tmp_path / "s.yaml", f"title: t\nsteps:\n{RARE[name]}\n"
    path.write_text(text)
    steps = read_scenario(path).steps
    path.write_text(text + PADDING)
    parsers = calls_of(monkeypatch, _yaml_limits, "YAML")
    assert re.search(r"s\.yaml:3: .*rare syntax.*LIMIT_FACTOR=10$", scenario_error(path))
    assert parsers == []
    monkeypatch.setenv("PAXOS_LAB_LIMIT_FACTOR", "10")
    assert read_scenario(path).steps == steps


PIECES = [*"ab -?:,[]{}#&*!|>'\"%@`\\\n\t\x85\u2028\xe9\x01", "word " * 30, "steps", ": "]
TEXTS = st.lists(st.sampled_from(PIECES), max_size=6).map("".join)
DATA = st.recursive(
    st.none() | st.booleans() | st.integers() | TEXTS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS, inner, max_size=3),
    max_leaves=8,
)


@settings(derandomize=True, deadline=None, max_examples=200 if THOROUGH else 50)
@given(DATA)
def test_prescan_reads_all_that_the_project_exports(data):
    scenario = {"steps": [data, data], "last": json.loads(DEEP)}
    for text in (as_yaml(scenario), json.dumps(scenario), json.dumps(scenario, indent=1)):
        with pytest.raises(_yaml_limits.YamlLimitError, match="nested too deeply"):
            _yaml_outline.check_outline(f"{text}\n{PADDING}")
    _yaml_outline.check_outline(as_yaml({"steps": [data, data]}) + PADDING)


@pytest.mark.parametrize("name", ["intro", "tour"])
def test_prescan_counts_entries_exactly(monkeypatch, name):
    text = (FOLDER / f"{name}.yaml").read_text()
    data = YAML(typ="safe").load(text)
    count = sum(_size._expanded(step)[1] for step in data["steps"])
    for form in (text, as_yaml(data), json.dumps(data), json.dumps(data, indent=2)):
        monkeypatch.setattr(_size, "_MOST_ENTRIES", count)
        _yaml_outline.check_outline(f"{form}\n{PADDING}")
        monkeypatch.setattr(_size, "_MOST_ENTRIES", count - 1)
        with pytest.raises(_yaml_limits.YamlLimitError, match="entries"):
            _yaml_outline.check_outline(f"{form}\n{PADDING}")


def assert_refused_unparsed(monkeypatch, path, expected):
    """Check that both commands refuse a log, and parse none of its events."""
    parsed = calls_of(monkeypatch, collector, "parse_line")
    decoded = calls_of(monkeypatch, reader, "decode")
    searched = calls_of(monkeypatch, loading, "decode")
    with pytest.raises(LogFormatError, match=expected):
        check_path(path)
    with pytest.raises(LabError, match=expected):
        whatif._read(str(path))
    assert (len(parsed), len(decoded), len(searched)) == (0, 0, 0)


FORMS = {
    "plain": bytes,
    "gzip": gzip.compress,
    "utf-16": lambda data: data.decode().encode("utf-16"),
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
def test_web_server_finds_an_excess_before_indexing(monkeypatch, excess, expected):
    monkeypatch.setattr(blocks, "BLOCK_BYTES", 4096)
    parsed = calls_of(monkeypatch, index_file, "_parsed")
    event_count = LOG.count(b"\n")
    line = event_count + 1 + (100_000 + event_count if excess.isspace() else 0)
    with pytest.raises(index_file.ColumnsError, match=f"^log, line {line}: .*{expected}"):
        index_file.encode_columns(LOG + excess, [], "log")
    assert not parsed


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
    members = calls_of(monkeypatch, blocks.zlib, "decompressobj")
    with pytest.raises(LogFormatError, match=r"10,000 gzip members.*PAXOS_LAB_LIMIT_FACTOR=10"):
        check_path(tmp_path / "log")
    assert len(members) == 10_000


def test_gzip_with_one_member_for_each_event_opens(tmp_path, monkeypatch):
    """Members with content allow more members, and zeros may follow each."""
    monkeypatch.setattr(blocks, "_FREE_MEMBERS", 1)
    rows = LOG.splitlines(keepends=True)
    (tmp_path / "log").write_bytes(b"\0\0".join(map(gzip.compress, rows)) + b"\0" * 20_000)
    assert check_path(tmp_path / "log").verdict == "ok"


def test_instances_are_limited_by_the_length_of_the_log(tmp_path, monkeypatch):
    """Each line allows one more instance, so the description of a long run opens."""
    monkeypatch.setattr(loading, "_FREE_INSTANCES", 10)
    instances = {f"i{n}": n for n in range(1, LOG.count(b"\n") + 12)}
    run = {"members": ["n1", "n2", "n3"], "instances": instances, "pieces": {}}
    (tmp_path / "events.jsonl").write_bytes(LOG)
    (tmp_path / "run.json").write_text(json.dumps(run))
    descriptions = calls_of(monkeypatch, table.Run, "parse")
    assert_refused_unparsed(monkeypatch, tmp_path, r"run\.json lists too many inst.*FACTOR=10")
    assert descriptions == []
    (tmp_path / "events.jsonl").write_bytes(LOG + LOG.splitlines(keepends=True)[-1])
    assert check_path(tmp_path).line_count > 0
