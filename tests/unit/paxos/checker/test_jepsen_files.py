"""Jepsen's history.edn: reading it, writing it, and ``paxos-lab check`` on it."""

import json
import random
import re

import pytest
from click.testing import CliRunner

from orchestrator.cli.commands.check import history as history_module
from orchestrator.cli.main import app
from orchestrator.results.latest import newer_unfinished_run
from orchestrator.utils.errors import LabError
from paxos.checker.registers import Fault, History, Operation, Status, check_history, to_edn
from paxos.checker.registers.edn import FormatError, entries
from paxos.checker.registers.jepsen import from_edn
from tests.support.multi.public_histories import FOLDER, known_histories, needs_histories

STALE = """\
{:type :invoke, :f :write, :value [3 78], :time 1, :process 0, :index 0}
{:type :ok, :f :write, :value [3 78], :time 2, :process 0, :index 1}
{:type :info, :f :start-partition, :value [:isolated {"n0" #{"n1"}}], :process :nemesis}
{:type :invoke, :f :cas, :value [3 [78 87]], :process 1}
{:type :ok, :f :cas, :value [3 [78 87]], :process 1}
{:type :invoke, :f :read, :value [3 nil], :process 0}
{:type :ok, :f :read, :value [3 78], :process 0}
"""
GOOD = STALE.replace(":read, :value [3 78]", ":read, :value [3 87]")
EXTRA = r""":e #error {:via [{:at [a.B$c "B.java" 1]}]}, :o #object[a.B 0x1f "}"], #_ #_ :x 1
  :n (##Inf -1.5e3 2/3 4N \} \newline #"\d\"" #inst "2020" #:a{:b true}), ; a comment }
  :process"""
FORMS = {
    "lines": str.encode,
    "vector": lambda text: f"; saved\n[{text}]".encode(),
    "list on one line": lambda text: f"({text})".replace("\n", "").encode(),
    "records": lambda text: text.replace("{:type", "#jepsen.history.Op{:type").encode(),
    "extra fields": lambda text: text.replace(":process", EXTRA).encode(),
    "one register": lambda text: re.sub(r"\[3 (\[.*?\]|\w+)\]", r"\1", text).encode(),
    "BOM, CRLF, blank lines": lambda text: f"\n{text}".replace("\n", "\r\n\r\n").encode(
        "utf-8-sig"
    ),
    "UTF-16": lambda text: text.encode("utf-16"),
}


def check(*words, text=None):
    return CliRunner().invoke(app, ["check", *map(str, words)], input=text, catch_exceptions=False)


def refusal(*words):
    with pytest.raises(LabError) as caught:
        check(*words)
    return str(caught.value)


@pytest.mark.parametrize("form", FORMS)
def test_check_reads_each_form_of_a_history_from_a_pipe(form):
    assert check("-", text=FORMS[form](GOOD)).exit_code == 0
    done = check("-", "--json", text=FORMS[form](STALE))
    report = json.loads(done.stdout)
    assert (done.exit_code, report["verdict"], report["operation_count"]) == (1, "violated", 3)
    assert report["violation"]["anomaly"] == "stale read"
    assert [op["value"] for op in report["violation"]["operations"]] == [78, 87, 78]


def test_check_finds_the_history_in_a_directory_and_prints_the_steps(tmp_path):
    (tmp_path / "history.edn").write_text(STALE)
    report, _, pages = check(tmp_path).stdout.rpartition("\n\n")
    assert "docs/reference/stored-formats.md" in pages
    assert report.splitlines() == [
        "Not linearizable (stale read): a read returned an overwritten value.",
        "",
        "  1. process 0: write key 3 = 78      ok",
        "  2. nemesis :start-partition [:isolated, {n0: [n1]}]",
        "  3. process 1: cas key 3, 78 to 87   ok",
        "  4. process 0: read key 3            78, although step 3 had finished",
    ]


def test_history_without_observations_is_not_checked():
    assert check("-", text=STALE.replace(":type :ok", ":type :info")).exit_code == 3


def test_search_at_its_limit_is_not_checked(monkeypatch):
    monkeypatch.setattr(history_module, "check_history", lambda history: check_history(history, -3))
    done = check("-", "--json", text=STALE)
    assert (done.exit_code, json.loads(done.stdout)["unchecked_keys"]) == (3, [3])


@pytest.mark.parametrize(
    ("error", "exit_code"),
    [('[:key-does-not-exist "no"]', 1), (":precondition-failed", 1), (":timeout", 0), ("nil", 0)],
)
def test_only_two_errors_are_observations(error, exit_code):
    text = STALE.replace(":type :ok, :f :cas", f":type :fail, :error {error}, :f :cas")
    assert check("-", text=text).exit_code == exit_code


@pytest.mark.parametrize(
    ("last", "problem"),
    [
        ("{:type :ok,\n:f", "ends inside"),
        ("[{:process :nemesis :type :info :f :kill}\n", "ends before the closing ]"),
        ('{:a "b}', "no closing quote"),
        (r'{:a "\q"}', "invalid escape"),
        ("{:a [1}", "unexpected }"),
        ("{:a}", "without a value"),
        pytest.param("{:a " + "[" * 9999, "nested too deeply", id="brackets"),
        pytest.param("#a " * 9999, "nested too deeply", id="tags"),
        pytest.param("#_ " * 9999, "nested too deeply", id="discards"),
        ("INFO jepsen", "expected a map"),
        ("{:valid? true}", "no :process"),
        ("{:process [1] :type :ok :f :read}", "must be a number"),
        ("{:process 0 :type :done :f :read}", ":type must be"),
        ("{:process 0 :type :invoke :f :txn}", 'not ":txn"'),
        ("{:process 0 :type :ok :f :read}", "has not invoked"),
        ("{:process 0 :type :invoke :f :write :value 1}", "or none"),
        ("{:process 0 :type :invoke :f :read :value [1 nil]}" * 2, "before its last one has ended"),
    ],
)
def test_bad_input_is_refused_with_its_line(tmp_path, last, problem):
    (tmp_path / "h.edn").write_text(GOOD + last)
    message = refusal(tmp_path / "h.edn")
    assert "h.edn, line 8: " in message
    assert problem in message


def test_check_refuses_an_empty_or_large_history_and_options_for_logs(tmp_path, monkeypatch):
    (empty := tmp_path / "empty.edn").touch()
    (good := tmp_path / "good.edn").write_text(GOOD)
    assert "no operations" in refusal(empty)
    assert check(good).exit_code == 0
    assert "check it alone" in refusal(good, good)
    assert "--why" in refusal(good, "--why", "all")
    monkeypatch.setattr(history_module, "_MAX_BYTES", 100)
    assert "PAXOS_LAB_LIMIT_FACTOR" in refusal(good)


def test_damaged_text_is_read_or_refused_but_never_crashes():
    rng, refused_count = random.Random(0), 0
    for _ in range(500):
        parts = re.findall(r"[\w:-]+|.", STALE, re.DOTALL)
        for _ in range(rng.randint(1, 3)):
            parts[rng.randrange(len(parts))] = rng.choice([*parts, "[]", "{}", "#", "\\", "1e999"])
        try:
            check_history(from_edn("".join(parts)))
        except FormatError:
            refused_count += 1
    assert 100 < refused_count < 500


def test_saved_history_keeps_answers_order_and_faults():
    rng, operations = random.Random(0), []
    for start in range(200):
        f = rng.choice(["read", "write", "cas"])
        status = rng.choice(list(Status))
        op = Operation(process=start % 3, node="n1", f=f, key=start % 2, status=status, start=start)
        op.value = rng.choice([1, 'é"\n']) if f != "read" or status is Status.OK else None
        op.expected = 2 if f == "cas" else None
        op.end = None if status is Status.UNKNOWN and start % 2 else start + rng.randint(0, 5)
        operations.append(op)
    faults = [Fault(3, "n0 is paused"), Fault(9, "n0 is resumed", is_repair=True)]

    def facts(history):
        return [(fault.text, fault.is_repair) for fault in history.faults], [
            (
                x.node,
                x.f,
                x.key,
                x.value,
                x.expected,
                x.status,
                [*map(x.precedes, history.operations)],
            )
            for x in history.operations
        ]

    history = History(operations, faults)
    assert facts(from_edn(to_edn(history))) == facts(history)


def from_jepsen_log(text):
    """Convert the lines of Jepsen's log. In these files, a cas that failed found another value."""
    for process, kind, f, value in re.findall(r"- (\d+)\s+(:\w+)\s+(:\w+)\s+(.*)", text):
        error = ":precondition-failed" if (kind, f) == (":fail", ":cas") else "nil"
        yield f"{{:process {process} :type {kind} :f {f} :value {value} :error {error}}}"


def from_appends(text):
    """Convert a history of appends.

    If a read shows an appended text, it also shows the old value, so the append is a cas. Otherwise
    the append is a write of a value that nobody reads. Clients reuse their texts in later rounds,
    so each value that a read shows belongs to the last append of that text before the read.
    """
    rows = [row for _, row in entries(text)]
    latest, old_values, known = {}, {}, set()
    for index, row in enumerate(rows):
        key, value = row[":key"], row[":value"]
        if row[":f"] != ":get" and row[":type"] == ":invoke":
            latest[key, value] = index
        elif row[":f"] == ":get":
            for append in re.finditer(r"x \d+ \d+ y", value or ""):
                if (key, value[: append.end()]) not in known:
                    known.add((key, value[: append.end()]))
                    old_values[latest.get((key, append[0]))] = value[: append.start()]
    invoked = {}
    for index, row in enumerate(rows):
        process, value = row[":process"], row[":value"]
        if row[":type"] == ":invoke":
            invoked[process] = index
        f, argument = ":read" if row[":f"] == ":get" else ":write", value or None
        if row[":f"] == ":append":
            old = old_values.get(invoked[process])
            f, argument = (f, "unread") if old is None else (":cas", [old or None, old + value])
        pair = json.dumps([row[":key"], argument]).replace("null", "nil")
        yield f"{{:process {process} :type {row[':type']} :f {f} :value {pair}}}"


@needs_histories
def test_public_histories_get_their_known_answers():
    rows = known_histories()
    codes = {}
    for name, model, _ in rows:
        convert = from_jepsen_log if model == "register" else from_appends
        codes[name] = check("-", text="\n".join(convert((FOLDER / name).read_text()))).exit_code
    assert codes == {name: 0 if answer else 1 for name, _, answer in rows}
    assert set(codes.values()) == {0, 1}


@pytest.mark.parametrize("value", ["{0 10, 1 5}", "#{1 2 3}"])
def test_read_of_a_bank_or_set_is_refused_unless_the_history_has_a_write(tmp_path, value):
    def pair(f, argument):
        return (
            f"{{:process 0 :type :invoke :f {f} :value {argument}}}\n"
            f"{{:process 0 :type :ok :f {f} :value {value}}}\n"
        )

    (path := tmp_path / "h.edn").write_text(pair(":read", "nil"))
    assert "line 2: this read returns a collection" in refusal(path)
    assert check("-", text=pair(":write", value) + pair(":read", "nil")).exit_code == 0


def store_run(home, stamp, **parts):
    run = home / "logs" / f"{stamp}-try-kv-abc"
    for name, text in parts.items():
        (run / f"kv.{name}").mkdir(parents=True)
        (run / f"kv.{name}/history.edn").write_text(text)
    return run


@pytest.mark.parametrize(("text", "exit_code"), [(GOOD, 0), (STALE, 1), ("", 3)], ids="013")
def test_check_of_a_store_run_gives_the_worst_result_of_its_parts(tmp_path, text, exit_code):
    run = store_run(tmp_path, "20250101-000000", pauses=text, quiet=GOOD)
    done = check(run, "--json")
    report = json.loads(done.stdout)
    assert (done.exit_code, report["parts"]["kv.quiet"]["verdict"]) == (exit_code, "ok")
    assert report["verdict"] == report["parts"]["kv.pauses"]["verdict"]
    assert "kv.quiet: Linearizable" in check(run).stdout


def test_check_without_a_path_takes_the_newest_run_of_either_kind(tmp_path, monkeypatch):
    monkeypatch.setenv("PAXOS_LAB_HOME", str(tmp_path))
    older = store_run(tmp_path, "20250101-000000", quiet=GOOD)
    assert f"\nRun: {older.name}\n" in check().stdout
    (scenario := tmp_path / "logs/20250102-000000-scenario").mkdir()
    (link := tmp_path / "logs/latest").symlink_to(scenario)
    assert "latest contains no log" in refusal()
    store_run(tmp_path, "20250103-000000", quiet=STALE)
    assert check().exit_code == 1
    assert newer_unfinished_run(link) is None
