"""Tests of the output and exit codes of ``paxos-lab whatif`` and ``check --why``."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from orchestrator.cli.main import app
from orchestrator.console.explanations import why_text
from orchestrator.course.assets.stories import story_files
from orchestrator.utils.errors import LabError
from orchestrator.utils.paths import HOME_VARIABLE
from paxos.checker import explain_path
from paxos.scenario import parse


@pytest.fixture
def home(tmp_path: Path) -> Path:
    """A home with two runs: one of the correct protocol, one of a broken one."""
    for name in ("late-proposer", "broken--ignore-accepted"):
        folder = tmp_path / "logs" / name
        folder.mkdir(parents=True)
        files = story_files(name)
        for file in ("events.jsonl", "run.json"):
            (folder / file).write_bytes(files[file])
    return tmp_path


def call(home: Path, *words: str) -> Result:
    return CliRunner(env={HOME_VARIABLE: str(home)}).invoke(app, list(words))


def before_the_violation() -> str:
    """The number of a line shortly before n5 proposes pear."""
    raw = story_files("broken--ignore-accepted")["events.jsonl"].splitlines()
    lines = [json.loads(line) for line in raw]
    return str(
        next(
            place
            for place, event in enumerate(lines)
            if event["event"] == "accept_sent" and event["node"] == "n5"
        )
        - 6
    )


def test_chosen_value_is_safe(home: Path) -> None:
    result = call(home, "whatif", "late-proposer", "--at", "chosen")
    assert result.exit_code == 0, result.output
    output = " ".join(result.output.split())
    assert "'apple' is chosen, and no other value can be chosen." in output
    assert "the search is complete." in output
    assert "\x1b" not in result.output
    assert max(map(len, result.output.splitlines())) <= 80


def test_node_without_a_promise_has_promised_nothing(home):
    result = call(home, "whatif", "late-proposer", "--at", "12")
    assert "promised nothing" in result.output
    assert "0.n0" not in result.output


def test_scenario_without_a_version_is_kept_and_the_error_names_the_field(home):
    text = "title: Mine\nsteps:\n  - propose: {at: n1, value: apple}\n"
    path = home / "mine.yaml"
    path.write_text(text, encoding="utf-8")
    result = call(home, "whatif", "late-proposer", "--at", "chosen", "--save", str(path))
    assert "the fields version, title and steps" in str(result.exception)
    assert path.read_text("utf-8") == text


def test_counterexample_is_printed_replayed_and_saved(home: Path, tmp_path: Path) -> None:
    way = tmp_path / "way.yaml"
    result = call(
        home,
        "whatif",
        "broken--ignore-accepted",
        "--at",
        before_the_violation(),
        "--save",
        str(way),
    )
    assert result.exit_code == 1, result.output
    output = " ".join(result.output.split())
    assert "can go wrong: R4 (justified accept) " in output
    assert "Shortest counterexample:" in output
    assert "A replay in the simulator confirms it. R4 (justified accept) was violated: n5" in output
    # A path is not broken.
    rows = [
        row
        for row in result.output.splitlines()
        if not row.startswith("Saved the counterexample to")
    ]
    assert max(map(len, rows)) <= 80
    # What is saved is a scenario like any other, and caught.
    again = call(home, "scenario", str(way), "--world", "sim", "--seed", "3")
    assert again.exit_code == 1
    assert "Caught: R4 (justified accept) was violated first" in again.output


def cut_within_a_line(home: Path, name: str = "events.jsonl") -> Path:
    """A log without a table that ends in half a line, which no other line quotes."""
    lines = story_files("late-proposer")["events.jsonl"].splitlines(keepends=True)
    path = home / name
    path.write_bytes(b"".join(lines[:40]) + lines[40][:25])
    return path


def test_truncated_log_is_reported_as_an_assumption(home: Path) -> None:
    """Nodes log before they act, so the lost events had not happened yet."""
    path = cut_within_a_line(home)
    result = call(home, "whatif", str(path), "--at", "end", "--ballots", "0")
    assert result.exit_code == 0, result.output
    output = " ".join(result.output.split())
    assert (
        "Assumptions: events.jsonl ends in a partial line, and the lost events had not happened yet."
    ) in output


def test_truncation_is_irrelevant_at_an_earlier_event(home: Path) -> None:
    result = call(home, "whatif", str(cut_within_a_line(home)), "--at", "30", "--ballots", "0")
    assert "partial line" not in " ".join(result.output.split())


def test_truncated_node_log_matters_only_from_its_last_event(home: Path) -> None:
    """One node's file may end long before the others."""
    files = story_files("late-proposer")["events.jsonl"].splitlines(keepends=True)[:60]
    own: dict[str, list[bytes]] = {}
    for raw in files:
        own.setdefault(json.loads(raw)["node"], []).append(raw)
    folder = home / "own"
    folder.mkdir()
    for node, lines in own.items():
        (folder / f"{node}.jsonl").write_bytes(
            b"".join(lines) + (b'{"v":1' if node == "n3" else b"")
        )
    last, before = (json.loads(raw)["seq"] for raw in (own["n3"][-1], own["n3"][-2]))
    for seq, concerns in ((last, True), (before, False)):
        asked = ("whatif", str(folder), "--at", f"n3/1/{seq}", "--ballots", "0")
        assert ("n3.jsonl ends in a partial line" in call(home, *asked).output) is concerns


def test_past_violation_is_reported_as_already_wrong(home: Path) -> None:
    result = call(home, "whatif", "broken--ignore-accepted", "--at", "end")
    assert result.exit_code == 1
    assert (
        "already wrong: R4 (justified accept) was violated: n5 sent Accept(1.n5, 'pear')"
        in " ".join(result.output.split())
    )


def test_state_limit_gives_unknown(home: Path) -> None:
    result = call(home, "whatif", "late-proposer", "--at", "20", "--limit", "1")
    assert result.exit_code == 3
    assert "the search is incomplete" in " ".join(result.output.split())


def test_json_includes_the_replay_result(home: Path) -> None:
    event_id = before_the_violation()
    result = call(home, "whatif", "broken--ignore-accepted", "--at", event_id, "--json")
    assert result.exit_code == 1
    report = json.loads(result.output)
    assert report["verdict"] == "can go wrong"
    assert report["played"]["first_broken"] == "R4"
    assert parse("way", report["scenario"]).variant == "ignore-accepted"


def test_log_file_without_run_json_is_accepted(home: Path) -> None:
    """A log that does not say where it begins must start with the first event."""
    folder = home / "logs" / "late-proposer"
    path = folder / "events.jsonl"
    result = call(home, "whatif", str(path), "--at", "chosen")
    assert result.exit_code == 0
    (folder / "run.json").unlink()
    alone = call(home, "whatif", str(path), "--at", "chosen")
    assert (alone.exit_code, alone.output) == (0, result.output)
    first, *others = path.read_text("utf-8").splitlines(keepends=True)
    silent = {name: said for name, said in json.loads(first).items() if name != "begins"}
    path.write_text("".join([json.dumps(silent) + "\n", *others]), "utf-8")
    older = call(home, "whatif", str(path), "--at", "n5/1/20")
    assert older.exit_code == 3
    assert "is not known" in older.output


@pytest.mark.parametrize(
    ("words", "sentence"),
    [
        (["nowhere", "--at", "end"], "there is no run 'nowhere'"),
        (["late-proposer", "--at", "n9/9/9"], "there is no event 'n9/9/9' in the log"),
        (["late-proposer", "--at", "end", "--ballots", "9"], "ballots must be from 0 to 4, not 9"),
        (["late-proposer", "--at", "end", "--instance", "melon"], "there is no instance melon"),
        (["late-proposer", "--at", "end", "--variant", "nonsense"], "unknown variant"),
        (["late-proposer"], "Missing option '--at'"),
    ],
)
def test_invalid_argument_gives_an_error_message(
    home: Path, words: list[str], sentence: str
) -> None:
    result = call(home, "whatif", *words)
    shown = result.output if result.exit_code == 2 else str(result.exception)
    assert sentence in shown
    assert result.exit_code in {1, 2}
    assert result.exception is None or type(result.exception).__name__ in {"LabError", "SystemExit"}


def test_save_without_counterexample_still_prints_the_answer(home: Path) -> None:
    asked = ["whatif", "late-proposer", "--at", "chosen"]
    answer = call(home, *asked)
    saved = call(home, *asked, "--save", str(home / "way.yaml"))
    assert (saved.exit_code, answer.exit_code) == (0, 0)
    assert answer.output in saved.output
    assert "Nothing was saved: no counterexample was found." in saved.output
    assert not (home / "way.yaml").exists()


def test_malformed_run_json_is_rejected(home: Path) -> None:
    (home / "logs" / "late-proposer" / "run.json").write_text("[1", encoding="utf-8")
    result = call(home, "whatif", "late-proposer", "--at", "end")
    assert "is not a valid run description" in (str(result.exception) + result.output)


def test_check_why_explains_events(home: Path) -> None:
    folder = home / "logs" / "broken--ignore-accepted"
    raw = (folder / "events.jsonl").read_bytes().splitlines()
    accept = next(
        event
        for event in map(json.loads, raw)
        if event["event"] == "accept_sent" and event["node"] == "n5"
    )
    name = f"n5/1/{accept['seq']}"
    result = call(home, "check", str(folder), "--why", name)
    assert result.exit_code == 1
    assert f"{name}    ! n5 sent Accept(1.n5, 'pear')" in result.output
    everything = why_text([folder], "all").splitlines()
    assert len(everything) > 40
    assert max(map(len, everything)) <= 80
    # A line that is only quoted says what it shows.
    why = next(w for w in explain_path(folder)["whys"] if w["line"] == name)
    explained_ids = {w["line"] for w in explain_path(folder)["whys"]}
    quoted = next(line for line in why["events"] if line not in explained_ids)
    cited = why_text([folder], quoted).splitlines()
    assert cited[0] == f"{quoted} is evidence for:"
    assert any(row.startswith(f"{name}    ! n5 sent Accept(1.n5, 'pear')") for row in cited)
    with pytest.raises(LabError, match="no explanation for the event 'n1/9/9'"):
        why_text([folder], "n1/9/9")
    # The rest of the broadcast has the same answer.
    assert why_text([folder], f"n5/1/{accept['seq'] + 1}") == why_text([folder], name)
